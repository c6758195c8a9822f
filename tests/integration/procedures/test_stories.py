# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a user would ask for, on a real PostgreSQL and under load: `make test` tells it while it happens."""

from __future__ import annotations

import logging

import pytest

from lab import by_hand
from support.fleets.fleet import ACTIVE, INVALIDATED, STEPS, fleet, lab, without_variables

pytestmark = pytest.mark.quick

__all__ = ["lab"]

TELL = logging.getLogger("story").info


def test_two_services_move_to_timelock_whatever_happens_and_back(lab, tmp_path):
    with fleet(lab, tmp_path, 2, 1, managers=("sls", "command")) as services:
        services.set(timelock_waves=[2], timelock_quiet_seconds=1)
        moved, failing = services.services
        files = services.read_configurations()

        TELL("the plan says what would be done, and changes not one byte")
        services.rest()
        before = services.look()
        plan = services.play("plan.yml")
        assert plan.ok, plan.tail
        call = f"ansible-playbook -i {services.inventory} playbooks"
        assert list(map(without_variables, plan.commands)) == [f"{call}/rehearse.yml", f"{call}/migrate.yml"]
        assert services.look() == before
        services.load()

        TELL("a client of one service takes a new block in the window: the service is restored")
        before = services.look_at(failing)
        run = services.begin("migrate.yml", breakpoints=("begin-fast_forward", "begin-restart_first"))
        try:
            run.wait_at("begin-fast_forward")
            store = by_hand.store(lab, failing.name)
            store.write_bound(store.bound() + 1_000_000)
            run.go_on("begin-fast_forward")
            run.wait_at("begin-restart_first")
            assert "bound-moved" in run.codes, run.tail
            assert services.look_at(failing) == before
            TELL("the run is killed when the other service is invalidated, and none of its nodes is up")
        finally:
            run.kill()
        assert [node.process() for node in moved.nodes] == [None, None]
        assert (services.store(moved)[0], services.store(failing)[0]) == (INVALIDATED, ACTIVE)

        TELL("the next run goes on: both serve on TimeLock, and no timestamp went back")
        run = services.migrate()
        assert run.begun() == STEPS
        services.assert_migrated()

        TELL("it leaves a patch for each node, with which configuration management gets the new files")
        services.assert_patches_lead_from(files, run)
        migrated = services.read_configurations()

        TELL("another run changes nothing")
        run = services.migrate()
        assert run.changed == {}
        services.assert_patches_lead_from(migrated, run)

        TELL("the rollback: both serve as before, above all that TimeLock gave out")
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.read_configurations() == files
        services.assert_patches_lead_from(migrated, run)
