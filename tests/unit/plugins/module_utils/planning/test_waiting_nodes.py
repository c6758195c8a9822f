# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the status says of nodes that run and cannot serve, and of what they write into _punch."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.serving import WAITING
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import punches as punch_look
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import encode_time_as_punch_key
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_whose_clock import (
    Punched,
)

LAST, BOUND = 3_000_000, 13_000_000
FINISHED = fleets.record(holder=None, unfinished=False, outcome="migrated")
ROLLED_BACK = {
    **FINISHED, "direction": "reverse", "outcome": "reversed", "numbers": {"fresh": str(LAST), "bound": str(BOUND)},
}  # fmt: skip
WENT_BACK = "timestamps-went-back"


@pytest.fixture(autouse=True)
def _now(monkeypatch):
    monkeypatch.setattr(punch_look.time, "time", lambda: fleets.CLOCK)


def unchecked(*states: str, **probe) -> list:
    """Nodes without a health URL. The last one has what ``probe`` says besides."""
    nodes = fleets.nodes(*states)
    for node in nodes:
        node["look"]["probe"].update(health=None, start_timeout=300)
    nodes[-1]["look"]["probe"].update(probe)
    return nodes


def closed(**more) -> dict:
    return fleets.store(guarded=True, bound=BOUND + 1_000_000, **{"record": ROLLED_BACK, **more})


def status(nodes: list, store: dict, table: Punched | None = None, hours: int = 0) -> tuple[dict, str]:
    """The status of the service, with the codes of all its findings, and the screen."""
    if table:
        told = dict.fromkeys(fleets.SERVERS, 0)
        store = {**store, "punches": punch_look.read_punches(table, map(Node.of, nodes), hours, told, True)}
    shown = fleets.status(nodes, store, fleets.LISTED, playing=[node["name"] for node in nodes])
    return shown["services"]["orders"], "\n".join(shown["lines"])


def punched(*series: tuple[int, int, list[int]]) -> Punched:
    """Each series has its first row so many minutes and seconds ago, and then a row a minute."""
    table = Punched()
    table.rows = sorted(
        (encode_time_as_punch_key(int(fleets.CLOCK - 60 * (minutes - row) - seconds) * 1000), timestamp)
        for minutes, seconds, timestamps in series
        for row, timestamp in enumerate(timestamps)
    )
    return table


def rising(first: int, step: int, count: int) -> list[int]:
    return list(range(first + 1, first + step * count + 1, step))


EMBEDDED_ROWS = (60, 0, rising(BOUND, 500, 30))
WAITING_ROWS = (29, 0, rising(LAST, 1, 30))


def test_a_node_without_a_health_check_is_called_unverified_and_one_with_it_is_not(snapshot):
    now, screen = status(unchecked("leader", "leader", "leader"), fleets.store())
    assert now["unverified"] == ["orders-1", "orders-2", "orders-3"] and now["up"] == "3/3"
    assert "atlasdb_health_url" in screen and screen.splitlines()[1] == snapshot
    assert status(fleets.nodes("leader", "leader", "leader"), fleets.store())[0]["unverified"] == []


@pytest.mark.parametrize("evidence", [{"obstacle": WAITING}, {"switched": {"how": "reversed"}}])
@pytest.mark.parametrize("age", [20, 2000])
def test_a_node_that_waits_on_a_closed_store_is_to_be_restarted_with_its_embedded_file(evidence, age, snapshot):
    nodes = unchecked("timelock", **evidence)
    nodes[0]["look"]["probe"]["process"]["started_at"] = fleets.CLOCK - age
    now, _screen = status(nodes, closed(), punched(EMBEDDED_ROWS, WAITING_ROWS))
    assert (now["codes"], now["up"], now["conditions"]) == (["config-mixed-active"], "0/1", {"orders-1": "waiting"})
    assert now["first"]["do"] == snapshot


@pytest.mark.parametrize("age", [20, 2000])
def test_it_still_waits_with_its_embedded_file_back(age, snapshot):
    nodes = unchecked("embedded", obstacle=WAITING)
    process = nodes[0]["look"]["probe"]["process"]
    process.update(started_at=fleets.CLOCK - age, older_than_file=True, listening_anywhere=True)
    now, _screen = status(nodes, closed(), punched(EMBEDDED_ROWS, WAITING_ROWS))
    assert (now["up"], now["alarming"]) == ("0/1", False) and now["first"]["do"] == snapshot


@pytest.mark.parametrize(
    ("stale", "version", "alarms"),
    [
        (rising(LAST, 1, 20), "0.905.0", False),
        (rising(LAST, 1, 10) + rising(LAST + 1_000_000, 1, 10), "0.905.0", False),
        (rising(LAST, 50, 20), "0.905.0", True),
        (rising(LAST, 1, 20), "0.253.1", True),
        (rising(BOUND, 1, 20), "0.905.0", True),
    ],
    ids=["it waited", "TimeLock changed its leader", "it served", "its client cannot wait", "above the range"],
)
@pytest.mark.parametrize("has_run_since", [False, True])
def test_the_history_alarms_unless_the_punches_are_those_of_a_waiting_node(
    stale, version, alarms, has_run_since, snapshot
):
    nodes = unchecked("embedded")
    nodes[0]["look"]["config"]["version"] = version
    rehearsed = {
        **ROLLED_BACK, "direction": "migrate", "outcome": "rehearsed", "skipped": [[str(LAST), str(BOUND)]],
        "numbers": {"fresh": str(LAST), "bound": str(BOUND + 1_000_000)},
    }  # fmt: skip
    table = punched(EMBEDDED_ROWS, (29, 0, stale), (9, 0, rising(BOUND + 900_000, 500, 10)))
    now, screen = status(nodes, closed(record=rehearsed if has_run_since else ROLLED_BACK), table, hours=2)
    assert (WENT_BACK in now["codes"]) == alarms
    assert alarms or [line for line in screen.splitlines() if "_punch" in line] == snapshot


def test_a_node_that_serves_with_timelocks_old_timestamps_alarms_however_idle_it_is():
    now, _screen = status(fleets.nodes("timelock"), closed(), punched(EMBEDDED_ROWS, WAITING_ROWS))
    assert WENT_BACK in now["codes"]


def test_the_punches_of_waiting_nodes_hide_no_regression_of_the_others():
    waiting = [(29, seconds, rising(LAST + seconds, 3, 30)) for seconds in (1, 2, 3)]
    table = punched((60, 0, rising(BOUND + 900_000, 500, 30)), (29, 30, rising(BOUND, 500, 30)), *waiting)
    now, _screen = status(unchecked("leader", "leader", "timelock", obstacle=WAITING), closed(), table)
    assert WENT_BACK in now["codes"]


CLOSED_BY_REHEARSAL = {
    **FINISHED, "direction": "migrate", "outcome": "rehearsed", "closed": True, "skipped": [["0", "10000"]],
    "numbers": {"bound": str(BOUND - 3_000_000)},
}  # fmt: skip
COUNTERS = [1_000_000, BOUND - 1_500_000, BOUND + 800_000, BOUND + 5_000_000]
"""TimeLock's is below the closing's bound, in an earlier block, in the present one, and above the bound."""
BUSY_NODES = [(90, 0, rising(BOUND, 500, 91)), (90, 20, rising(BOUND - 170, 500, 91)[1:])]


def beside_waiting_node(*series: tuple[int, int, list[int]], hours: int = 0) -> tuple[dict, str]:
    """The status of two embedded nodes and a third, without a health check, that has waited for half an hour."""
    nodes = unchecked("leader", "leader", "timelock", switched={"how": "put back"})
    nodes[2]["look"]["probe"]["process"]["started_at"] = fleets.CLOCK - 1900
    highest = max(max(timestamps) for _minutes, _seconds, timestamps in series)
    store = closed(record=CLOSED_BY_REHEARSAL, corroboration=[{"source": "punch table", "number": highest}])
    return status(nodes, store, punched(*series), hours)


@pytest.mark.parametrize("hours", [0, 2])
@pytest.mark.parametrize("punches_since_restart", [1, 2, 20])
@pytest.mark.parametrize("counter", COUNTERS)
def test_a_waiting_node_beside_busy_ones_is_named_wherever_timelock_has_gone_on(counter, punches_since_restart, hours):
    waiting = rising(0, 1, 30 - punches_since_restart) + rising(counter, 1, punches_since_restart)
    now, _screen = beside_waiting_node(*BUSY_NODES, (29, 10, waiting), hours=hours)
    assert set(now["codes"]) - {"kvs-client-waiting"} == {"config-mixed-active"}
    assert ("kvs-client-waiting" in now["codes"]) == (counter > BOUND + 1_000_000)
    assert now["conditions"] == {"orders-3": "waiting"}


def test_a_store_that_a_rehearsal_has_closed_is_not_said_to_be_rolled_back(snapshot):
    _now, screen = beside_waiting_node(*BUSY_NODES, (29, 10, rising(0, 1, 28) + rising(COUNTERS[0], 1, 2)))
    assert screen.splitlines()[2:] == snapshot


@pytest.mark.parametrize(
    ("seconds_since_read", "seconds_since_punch", "alarms"),
    [(20, 24, False), (20, 30, True), (3600, 100, True)],
    ids=["its first punch", "a punch from before its start", "the clock of another machine"],
)
def test_a_waiting_node_that_was_read_before_the_store_has_the_punches_since_its_start(
    seconds_since_read, seconds_since_punch, alarms
):
    nodes = unchecked("leader", "leader", "timelock", switched={"how": "put back"})
    look = nodes[2]["look"]
    look["taken"] = {"wall": fleets.CLOCK - seconds_since_read}
    look["probe"]["process"]["started_at"] = look["probe"]["clock"] - 5
    table = punched((30, 0, [BOUND + 22]), (0, seconds_since_punch, [1_000_003]))

    now, _screen = status(nodes, closed(record=CLOSED_BY_REHEARSAL), table)

    assert (WENT_BACK in now["codes"]) == alarms


@pytest.mark.parametrize(
    ("counter", "alarm"), [(COUNTERS[0], WENT_BACK), (COUNTERS[1], WENT_BACK), (COUNTERS[3], "bound-contradicted")]
)
def test_a_node_that_takes_many_timestamps_from_timelock_is_not_excused_by_a_closed_store(counter, alarm):
    now, _screen = beside_waiting_node(*BUSY_NODES, (29, 10, rising(counter, 50, 30)), hours=2)
    assert alarm in now["codes"]


@pytest.mark.parametrize("counter", COUNTERS)
def test_embedded_timestamps_that_go_back_alarm_wherever_the_waiting_node_counts(counter):
    embedded = rising(BOUND + 500_000, 500, 76) + rising(BOUND, 500, 15)
    now, _screen = beside_waiting_node((90, 0, embedded), (29, 10, rising(counter, 1, 30)))
    assert WENT_BACK in now["codes"]


@pytest.mark.parametrize(
    ("others", "up"), [(["leader", "leader down"], "2/3"), (["leader down"] * 2, "0/3"), (["leader down"], "1/2")]
)
def test_a_node_behind_a_leader_block_of_three_serves_unless_two_are_seen_to_be_down(others, up):
    nodes = unchecked("leader", *others)
    for node in nodes:
        node["look"]["config"]["quorum"], node["look"]["config"]["shared"]["leader_count"] = 2, 3
    assert status(nodes, fleets.store())[0]["up"] == up


@pytest.mark.parametrize(("age", "state"), [(60, "not serving"), (7200, "serving")])
def test_an_embedded_node_on_an_invalidated_store_serves_only_if_it_is_older_than_the_invalidation(age, state):
    nodes = unchecked("timelock", "timelock", "leader")
    nodes[2]["look"]["taken"] = {"wall": fleets.CLOCK}
    nodes[2]["look"]["probe"]["process"]["started_at"] = fleets.CLOCK - age
    an_hour_ago = {"time": "2026-09-21T13:13:20+00:00", "effect": "invalidate", "came": "changed", "node": "orders-1"}
    now, _screen = status(nodes, fleets.invalidated(record={**FINISHED, "journal": [an_hour_ago]}))
    assert now["nodes"]["orders-3"] == state and "node-on-old-service" in now["codes"]
