# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `bench` measures, on one migration: how often a node is called inside the window is counted."""

from __future__ import annotations

import pytest

from bench.cases import compare_with_budgets, render
from bench.observed import Figures, Timeline, beyond_one_restart, covered_seconds, figures
from bench.rounds import Bench, Measured, Shape
from support.fleets.fleet import new_lab

BUDGET = 2
PROOF_ON_TIMELOCK = 1


@pytest.mark.long("faults")
def test_a_migration_calls_a_node_twice_inside_the_window_and_is_measured_as_a_bare_restart_is(tmp_path, monkeypatch):
    # The bench reports no share of the lab for an outage as short as this one.
    monkeypatch.setattr("bench.rounds.SHARE_SECONDS", 0)
    with new_lab(tmp_path / "lab") as lab:
        played = next(Bench(lab, tmp_path / "round").restart_and_migrations(Shape(3)))
    bare, migration = played["bare"].seen, played["checkout"].seen
    assert set(bare.executions.values()) == {2}
    for calls in migration.executions.values():
        assert 2 <= calls <= BUDGET + PROOF_ON_TIMELOCK
    for found in (bare, migration):
        assert found.window >= found.outage > 0
        assert found.overhead > 0
    assert played["checkout"].processor > played["bare"].processor > 0
    assert 30 < played["checkout"].usage.memory < 1024
    assert 0 < played["checkout"].share_of_lab < 1


def test_a_budget_that_follows_from_the_release_is_compared_only_where_that_was_measured():
    def run(processor, overhead):
        return Measured(1, processor, Figures(1, 1, overhead, {}))

    played = {"ping": Measured(1, 4), "bare": run(1, 1), "checkout": run(24, 3)}
    compared = compare_with_budgets({"quick": [{**played, "release": run(20, 2)}]})
    assert "**Budgets missed: 1 of 1.**" in compared and "| 1.1.0 | this version | budget |" in compared
    assert "processor of the whole run, s | 20.00 | 24.00 | 18.00 | **missed** |" in compared
    assert "the bare playbook's | 2.00 | 3.00 | 2.00 | **missed** |" in compared
    assert "Every budget is met." in compare_with_budgets({"quick": [{**played, "release": run(27, 2)}]})
    alone = compare_with_budgets({"quick": [played]})
    assert "1.1.0 was not measured" in alone
    assert "processor of the whole run, s |  | 24.00 |  | not compared |" in alone


def test_the_last_release_is_printed_beside_this_version_and_is_not_on_the_page():
    seen = Figures(1, 2, 3, {})
    runs = {"bare": Measured(4, 5, seen), "checkout": Measured(6, 7, seen), "release": Measured(88, 99, seen)}
    page, printed = render({"quick": [runs]}, "local", 0), compare_with_budgets({"quick": [runs]})
    assert "| `quick` | 1 | collection | 1.0 |  | 2.0 | 3.0 | 6.0 | 7.0 |" in page
    assert "1.1.0" not in page and "| 88.0 |" not in page
    assert "| `quick` | 1 | 1.1.0 | 1.0 |  | 2.0 | 3.0 | 88.0 | 99.0 |" in printed
    assert "| `quick` | 1 | this version | 1.0 |  | 2.0 | 3.0 | 6.0 | 7.0 |" in printed


def test_overhead_is_the_window_without_what_the_service_itself_takes():
    timelines = {
        "a": Timeline(10.0, 11.0, 15.0, 17.0, [9.0, 9.9, 14.9, 20.0, 21.1]),
        "b": Timeline(10.5, 12.5, 18.0, 19.0, [9.8, 10.4, 13.0, 17.9]),
        "c": Timeline(10.0, 11.0, 18.0, 21.0, [9.9, 17.9]),
    }
    found = figures(timelines, "a")
    assert beyond_one_restart(timelines) == [(10.0, 10.5), (12.5, 15.0)]
    assert (found.outage, found.window) == (7.0, 11.0)
    assert found.overhead == pytest.approx(11.0 - 2.0 - 2.0 - 3.0)
    assert found.executions == {"a": 3, "b": 3, "c": 2}


def test_looks_at_several_hosts_count_once_where_they_overlap_and_only_inside_the_outage():
    assert covered_seconds([1, 11, 11.5, 15, 19], [2, 13, 12, 16, 25], (10, 20)) == 2 + 1 + 1
