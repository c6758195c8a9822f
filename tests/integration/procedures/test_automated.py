# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""timelock_migration: automated, where something goes wrong; as a user runs it, test_migrate.py tells it."""

from __future__ import annotations

import pytest

from lab import by_hand
from lab.callback.breakpoints import moment_of
from support.faults.kills import kill_before, kill_past, rare_effects
from support.fleets.fleet import ACTIVE, fleet, lab

__all__ = ["lab"]

NO_MIGRATION = "0.250.0"
"""A client on PostgreSQL that says so in its log, and leaves the store as it is."""

CLIENT_LOG = "{{ atlasdb_config_path | dirname | dirname }}/log/{{ atlasdb_service_name }}.log"
WAITING = "Wait until the node has invalidated the bound and uses TimeLock"


@pytest.mark.long("faults")
@pytest.mark.refuses("migration-not-done")
def test_a_client_that_does_nothing_is_noticed_and_the_collection_does_the_steps(lab, tmp_path):
    """It is said to be one that migrates, and is an older one: the bound stays live under a node on TimeLock."""
    with fleet(lab, tmp_path, 2) as services:
        (service,) = services.services
        first, other = service.nodes
        services.set(timelock_migration="automated", timelock_client_log=CLIENT_LOG)
        for node in service.nodes:
            script = node.script.read_text()
            node.script.write_text(script.replace("--atlasdb-version 0.905.0", f"--atlasdb-version {NO_MIGRATION}"))
        looking = moment_of("before", "own_migration", WAITING)
        with services.paused(looking) as run:
            before = services.look_at(service)
        assert not run.ok and "migration-not-done" in run.codes, run.tail
        assert services.look_at(service) == before
        assert services.store(service)[0] == ACTIVE
        assert (first.mode(), other.mode()) == ("timelock", None)

        by_hand.store(lab, service.name).punch(by_hand.fresh_timestamp(lab, service.name))
        status = services.play("status.yml")
        assert status.ok and any(" unfinished " in line for line in status.said()), status.tail
        services.set(timelock_migration="manual")
        services.migrate()
        services.assert_migrated()


@pytest.mark.long("kills")
@pytest.mark.kills_at("Open the store if a rollback has closed it")
def test_automated_runs_killed_around_opening_the_store_leave_what_the_next_one_finishes(lab, tmp_path):
    """A rollback has closed it."""
    (opening,) = (effect for effect in rare_effects("own_migration") if effect.module == "timestamp_open")
    with fleet(lab, tmp_path, 1) as services:
        services.set(timelock_migration="automated", timelock_quiet_seconds=1)
        services.migrate()
        assert services.play("reverse.yml").ok
        for kill in (kill_before, kill_past):
            kill(services, "migrate.yml", opening)
        services.migrate()
        services.assert_migrated()
