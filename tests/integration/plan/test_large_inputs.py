# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No line of the product runs much more often than an input grows. `bench.growth` has the times."""

from __future__ import annotations

import contextlib
import sys
from collections import Counter
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import fleet_plan

from bench.growth import fleets
from bench.growth.cases import CASES

PLUGINS = fleet_plan.__file__.partition("module_utils")[0]
GROWTH = 3
SIZES = {
    **dict.fromkeys(("services", "migrated", "rollback", "dependents", "saved", "nodes", "nodes-back"), 8),
    "stores": 2 * fleets.SERVICES_OF_A_CASSANDRA,
    **dict.fromkeys(("report", "failures", "nodes-report", "pods"), 5),
    **dict.fromkeys(("hosts", "processes", "record", "runs", "jars", "certificates", "secrets"), 21),
    **dict.fromkeys(("namespaces", "sessions", "connections", "journal", "sockets", "log", "keys", "scalar"), 60),
    "punches": 60,
}
"""Small sizes, at which a line that runs for each pair of items already stands out."""


def count_lines(work) -> Counter:
    counts = Counter()

    def count(frame, event, _value):
        counts[f"{frame.f_code.co_filename}:{frame.f_lineno}"] += event == "line"
        return count

    other = sys.gettrace()
    sys.settrace(lambda frame, *_: count if frame.f_code.co_filename.startswith(PLUGINS) else None)
    try:
        work()
    finally:
        sys.settrace(other)
    return counts


@pytest.mark.parametrize("name", CASES)
def test_three_times_the_input_runs_no_line_five_times_as_often(name, tmp_path_factory, monkeypatch):
    one_thread = contextlib.nullcontext(SimpleNamespace(map=map))
    monkeypatch.setattr(fleet_plan, "ThreadPoolExecutor", lambda _size: one_thread)
    size = SIZES[name]
    small = count_lines(CASES[name].prepare(size, tmp_path_factory.mktemp("small")))
    large = count_lines(CASES[name].prepare(GROWTH * size, tmp_path_factory.mktemp("large")))

    assert small
    # A line that the small input has not needed, or whose result was cached, may still run a few times for each item.
    excessive = {line: (small[line], count) for line, count in large.items() if count > 5 * max(small[line], 2 * size)}
    assert not excessive


def test_a_plan_knows_the_addresses_of_the_other_services_at_its_own_cassandra_and_of_no_others():
    fleet = fleets.Fleet()
    for cassandra in ("172.0.0.1", None, "172.0.0.2", "172.0.0.1"):
        fleet.add_service(nodes=1, cassandra=cassandra)
    plans = fleet.plan()["services"].values()
    assert [plan["known_clients"] for plan in plans] == [["10.0.0.4"], [], [], ["10.0.0.1"]]
