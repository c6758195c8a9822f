# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock of a run that has died is released by repair.yml, and nothing else is done."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_lives

from support.fleets.fleet import Fleet, fleet, lab, wait_for

__all__ = ["lab"]


def _record(services: Fleet) -> tuple[int, dict | None, dict]:
    with services.lab.postgres.connect(services.services[0].name) as session:
        (row,) = session.execute("SELECT epoch, holder, document FROM atlasdb_timelock.record").fetchall()
    return row


@pytest.mark.long("faults")
def test_the_lock_of_the_named_run_is_released_once_it_is_dead_and_its_service_stays_unfinished(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services:
        run = services.begin("migrate.yml", breakpoints=("begin-fast_forward",))
        try:
            run.wait_at("begin-fast_forward")
            before = epoch, holder, document = _record(services)
            release = ("repair.yml", "-e", f"timelock_release_lock={holder['run_id']}")
            alive = services.play(*release)
        finally:
            run.kill_with_workers()
        assert not alive.ok and _record(services) == before, alive.tail
        wait_for(lambda: not holder_lives(holder), "the end of the run")

        other = services.play("repair.yml", "-e", "timelock_release_lock=another")
        assert not other.ok and holder["run_id"] in other.said()[-1], other.tail
        checked = services.play(*release, "--check")
        assert checked.ok and checked.changed, checked.tail
        assert _record(services) == before

        released = services.play(*release, "--limit", services.services[0].name)
        assert released.ok, released.tail
        by = {"run_id": holder["run_id"], "epoch": epoch}
        after = (epoch, None, {"numbers": {}, **document, "released": by, "freed": by})
        assert document["unfinished"] and _record(services) == after

        again = services.play(*release)
        assert again.ok and not again.changed and _record(services) == after, again.tail
        (status,) = services.read_status()[1].values()
        assert (status["state"], status["up"], status["lock"]) == ("unfinished", "0/1", "free"), status
