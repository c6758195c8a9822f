# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service moves to a TimeLock whose clock is 20 minutes behind, and its way back is planned."""

from __future__ import annotations

import time

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import decode_time_from_punch_key

from lab import by_hand
from lab.lab import Lab
from support.fleets.fleet import fleet, wait_for

BEHIND = 1200


@pytest.fixture(scope="module")
def migrated(tmp_path_factory):
    """A service of two nodes with the past of an hour, and the run that has moved it."""
    lab = Lab.up(tmp_path_factory.mktemp("lab"), [], clock_ahead=-BEHIND)
    try:
        with fleet(lab, tmp_path_factory.mktemp("fleet"), 2) as services:
            for minute in range(1, 60):
                by_hand.store(lab, services.services[0].name).punch(1000 - minute, 60 * minute)
            run = services.migrate()
            services.assert_migrated()
            yield services, run
    finally:
        lab.down()


def test_timelocks_clock_dates_the_punches_and_is_named_and_its_step_is_no_alarm(migrated):
    services, run = migrated
    (service,) = services.services
    assert f"the clock of {services.lab.settings.timelock_urls[0]} is 20 min behind" in " ".join(run.said())
    with services.lab.postgres.connect(service.name) as session:
        above = ("SELECT row_name FROM _punch WHERE ts > %s", [services.store(service)[1]])
        for (key,) in wait_for(lambda: session.execute(*above).fetchall(), "no node punches"):
            assert decode_time_from_punch_key(key) / 1000 <= time.time() - BEHIND
    status = services.play("status.yml", "-e", "timelock_history_hours=1")
    said = " ".join(status.said())
    assert status.ok and "its timestamps only rose" in said and "20 min behind" in said, status.tail


def test_the_way_back_sees_the_nodes_at_their_store_and_misses_one_that_the_inventory_leaves_out(migrated):
    services, _run = migrated
    (service,) = services.services
    services.write(lambda all_: all_["children"]["atlasdb_services"]["children"][service.name]["hosts"].popitem())
    try:
        run = services.play("reverse.yml")
    finally:
        services.write()
    assert not run.ok and run.begun() == []
    assert any("inventory-node-missing" in one and "names 2 nodes, and the inventory 1" in one for one in run.reasons)
    assert services.report()[0]["services"][service.name]["use_unseen"] is None
