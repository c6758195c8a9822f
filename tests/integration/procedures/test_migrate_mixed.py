# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of migrate.yml over services under load on PostgreSQL, on Palantir's Cassandra and on one without Thrift."""

from __future__ import annotations

import pytest

from lab.layout import POSTGRES
from support.fleets.fleet import STEPS, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("cassandra")

STORES = (POSTGRES, "cassandra-palantir")
"""One a service."""


def test_one_run_migrates_services_on_two_stores_and_their_clients_find_the_work_done(lab, tmp_path):
    cassandra_here.require("palantir")
    with fleet(lab, tmp_path, 1, 2, stores=STORES, rate=2) as services:
        services.set(timelock_waves=[2])
        run = services.migrate()
        assert run.begun() == STEPS
        assert list(run.outcomes.values()) == ["migrated"] * 2
        services.assert_migrated()
        for node in (node for node in services.nodes if node.service.store != POSTGRES):
            assert "Didn't backup, because there is already a valid backup of" in node.log(), node.name
            assert "Backed up the value" not in node.log(), node.name
