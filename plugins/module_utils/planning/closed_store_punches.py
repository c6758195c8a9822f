# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the punches of waiting nodes on a store that is closed now, wherever TimeLock's counter stands.

That counter may be below the embedded timestamps, among them or above the bound, and each restart of TimeLock adds up
to a million. So the numbers alone tell nothing. But a node that waits takes only one timestamp a minute, and does so
beside the embedded nodes' timestamps, not in their place.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from operator import itemgetter

from ..bound import BUFFER
from .checks.closed_store import was_timelock_blocked_since_rollback
from .facts import ServiceFacts
from .nodes import Node
from .store_snapshot import PunchedTimestamp, PunchHistory

Punches = list[PunchedTimestamp]
"""Punches in the order of their dates."""

_MINUTE_MS = 60_000
_TAKEN_BY_PLANS = 10
"""How many timestamps a minute are put down to plans and to the status, each of which takes one."""
_ONE_INTERVAL_MS = 50_000
"""Punches that are closer together may be those of two busy nodes, which differ by little."""
_LAG_MS = 90_000
"""A punch may have a timestamp that is this much older than its date."""


def list_waiting_nodes(service: ServiceFacts) -> list[Node]:
    """Return the nodes whose process has started for TimeLock, and does not serve. Its file may be another by now."""
    return [node for node in service.readable_nodes if _waits(node)]


def _waits(node: Node) -> bool:
    if node.timelock_use.is_proved:
        return not node.serving.is_up
    # Nothing tells which file an older process has read: it may have got its embedded one back while it waited.
    return bool(node.process.older_than_file and node.probe.get("obstacle"))


def find_punches_of_waiting_nodes(service: ServiceFacts, history: PunchHistory, punches: Punches) -> Punches:
    """Return those of the ``punches`` that waiting nodes have written into a closed store; none for another store."""
    # A node that has missed a rename waits with the old namespace.
    namespaces = {*service.record.namespaces, *(node.namespace for node in service.readable_nodes)}
    listed = namespaces.intersection(service.timelock.namespaces)
    may_have_asked_timelock = listed or service.timelock.refusals
    if not (may_have_asked_timelock and was_timelock_blocked_since_rollback(service)):
        return []

    slow = _find_slow_series(punches, service.replica_count)
    found = _find_of_ended_processes(service, history, punches, slow)
    if waiting := list_waiting_nodes(service):
        since = min(_list_clocks(history)) - max(_measure_process_age_ms(node, history) for node in waiting)
        found += _find_of_waiting_processes(service, punches, slow, since)

    fresh = [service.timelock.get_fresh_timestamp(namespace) or 0 for namespace in listed]
    if fresh and all(fresh):
        # The plan has asked TimeLock after it read the punches.
        found = [punch for punch in found if punch["timestamp"] < max(fresh)]
    if _is_block_in_order(service, punches):
        # Idle embedded nodes are as slow. Their punches stay, so that the checks can compare them with earlier ones.
        return [punch for punch in found if not _is_in_current_block(service, punch)]
    return found


def is_from_waiting_node(service: ServiceFacts, timestamp: int) -> bool:
    """Return whether a ``timestamp`` above the bound is that of a waiting node, and no sign that the bound has fallen.

    Idle embedded nodes punch as slowly. So they must be seen to have been within the bound at that time.
    """
    history = service.store.get("punches")
    aside = history.get("of_waiting", []) if history else []
    punch = next((punch for punch in aside if punch["timestamp"] == timestamp), None)
    if not (history and punch):
        return False
    if len(list_waiting_nodes(service)) == len(service.nodes):
        return True
    store = service.store_reading
    return any(
        store.final_bound < other["timestamp"] <= store.number and 0 < punch["at"] - other["at"] <= _LAG_MS
        for other in (*history.get("of_servers", []), *aside)
    )


def shows_use(punches: Punches, replicas: int) -> bool:
    """Return whether more timestamps were taken between the ``punches`` than they explain, twice in a row.

    Once is no sign: a new leader of TimeLock skips up to a million.
    """
    is_fast = [_is_fast(earlier, later, replicas) for earlier, later in zip(punches, punches[1:])]
    return any(first and second for first, second in zip(is_fast, is_fast[1:]))


def _is_fast(earlier: PunchedTimestamp, later: PunchedTimestamp, replicas: int) -> bool:
    minutes = max(1.0, (later["at"] - earlier["at"]) / _MINUTE_MS)
    return later["timestamp"] - earlier["timestamp"] > (replicas + _TAKEN_BY_PLANS) * minutes


def _measure_process_age_ms(node: Node, history: PunchHistory) -> float:
    """Return how old the node's process was when the ``history`` was read, which is later than the node was.

    The delay is limited, because the store may be read on another machine, whose clock is ahead.
    """
    taken = node.facts.get("taken")
    delay = history["now"] - 1000 * taken["wall"] if taken else 0.0
    return 1000 * (node.up_for or 0.0) + min(max(delay, 0.0), _LAG_MS)


def _list_clocks(history: PunchHistory) -> list[int]:
    """Return the present time by each clock that may date a waiting node's punches."""
    return list((history.get("servers") or {}).values()) or [history["now"]]


def _find_slow_series(punches: Punches, replicas: int) -> list[Punches]:
    """Return the series of punches that rise for a minute or more, by no more than their own writing explains."""
    groups: list[Punches] = []
    for punch in sorted(punches, key=itemgetter("timestamp")):
        last = groups[-1][-1] if groups else None
        if last and punch["at"] > last["at"] - _LAG_MS and not _is_fast(last, punch, replicas):
            groups[-1].append(punch)
        else:
            groups.append([punch])
    dated = [sorted(group, key=itemgetter("at")) for group in groups]
    return [series for series in dated if series[-1]["at"] - series[0]["at"] >= _ONE_INTERVAL_MS]


def _find_of_waiting_processes(service: ServiceFacts, punches: Punches, slow: list[Punches], since: float) -> Punches:
    """Return the punches of the nodes that are seen to wait, the oldest of them ``since`` that time."""
    found = [punch for series in slow for punch in series if punch["at"] >= since]
    dates = {punch["at"] for punch in found}

    # The first punch after a start of the node or of TimeLock is in no series yet.
    bound = service.store_reading.number
    too_high = [punch for punch in punches if punch["timestamp"] > bound]
    too_low = _list_out_of_order([punch for punch in punches if punch["timestamp"] <= bound])
    misfits = sorted([*too_high, *too_low], key=itemgetter("at"))
    single = [punch for punch in misfits if punch["at"] >= since and punch["at"] not in dates]
    return found if shows_use(single, service.replica_count) else [*found, *single]


def _find_of_ended_processes(
    service: ServiceFacts, history: PunchHistory, punches: Punches, slow: list[Punches]
) -> Punches:
    """Return the punches of nodes that have waited, and have since been stopped or restarted.

    Without the process, a slow series alone may be that of idle nodes whose timestamps went back.
    """
    until = max(_list_clocks(history)) - 1000 * min(node.up_for or 0.0 for node in service.nodes)
    dates = [punch["at"] for punch in punches]
    # The run that closed the store had stopped every node. None has had a timestamp up to its bound since.
    below_closing = {
        punch["at"] for punch in _list_out_of_order(punches) if punch["timestamp"] <= service.store_reading.final_bound
    }
    found: Punches = []
    for series in slow:
        is_beside_others = _alternates_with_others(series, dates)
        found += [one for one in series if one["at"] <= until and (is_beside_others or one["at"] in below_closing)]
    return found


def _alternates_with_others(series: Punches, dates: list[int]) -> bool:
    """Return whether another punch, of all with these ``dates``, lies between two that the ``series`` had in a row."""
    return any(
        later["at"] - earlier["at"] <= _LAG_MS and bisect_right(dates, earlier["at"]) < bisect_left(dates, later["at"])
        for earlier, later in zip(series, series[1:])
    )


def _list_out_of_order(punches: Punches) -> Punches:
    """Return the punches that are lower than an earlier one, by more time than a punch may lag."""
    found: Punches = []
    highest = 0
    passed = 0
    for punch in punches:
        while punches[passed]["at"] < punch["at"] - _LAG_MS:
            highest = max(highest, punches[passed]["timestamp"])
            passed += 1
        if punch["timestamp"] < highest:
            found.append(punch)
    return found


def _is_in_current_block(service: ServiceFacts, punch: PunchedTimestamp) -> bool:
    return service.store_reading.number - BUFFER < punch["timestamp"] <= service.store_reading.number


def _is_block_in_order(service: ServiceFacts, punches: Punches) -> bool:
    """Return whether the punches in the embedded nodes' present block can all be theirs."""
    return not _list_out_of_order([punch for punch in punches if _is_in_current_block(service, punch)])
