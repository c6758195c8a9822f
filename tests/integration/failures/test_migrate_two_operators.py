# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run still does after another one has taken its service over: nothing."""

from __future__ import annotations

import pytest

from support.fleets.fleet import Fleet, fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")


def _everything(services: Fleet) -> dict:
    """What a run can change. Each has reports of its own, asks TimeLock how far it is, and signs a node's lock."""
    found = services.look()
    found.pop("reports")
    found["namespaced calls"] = [target for target in found["namespaced calls"] if "/fast-forward" in target]
    found["files"] = {name: about for name, about in found["files"].items() if not name.endswith(".timelock-lock")}
    return found


@pytest.mark.refuses("operator-locked", "operator-lock-lost")
def test_a_service_is_moved_by_one_run_alone_and_one_that_lost_it_does_nothing_more_nor_does_its_rescue(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        with services.paused("begin-fast_forward") as first:
            refused = services.refused()
            assert [reason.split(": ")[1] for reason in refused.reasons] == ["operator-locked"], refused.tail
            (journal,) = services.reports.glob("*.jsonl")
            second = services.play("migrate.yml", "-e", f"timelock_take_over_run={journal.stem}")
            assert second.ok, second.tail
            services.assert_migrated()
            services.load(0)
            running = [node.process() for node in services.nodes]
            before = _everything(services)
        assert not first.ok
        assert "operator-lock-lost" in first.codes, first.tail
        assert _everything(services) == before
        assert [node.process() for node in services.nodes] == running
        services.load()
        services.assert_migrated()
