# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of AtlasDB's punches (timestamps logged by wall clock): that clients use this store, and timestamps rose.

A configuration is no evidence for either. A punch is dated by the clock of the lock service: the node's own, the
leading node's, or that of TimeLock's leader. So the clock takes a step at each handover.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Iterable
from datetime import datetime, timezone
from operator import itemgetter

from ...bound import BUFFER
from ...client_config.reading import LEADER
from ...client_config.versions import parse_version
from ...findings import PROOF_BASIS, STORE_USE, WHOLE_FLEET, build_note, build_unchecked_note
from ...gate.second_service import SECOND_SERVICE_CODE
from ...refusal import Refusal
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..closed_store_punches import list_waiting_nodes
from ..facts import Findings, ServiceFacts
from ..nodes import EMBEDDED_MODES, Node
from ..store_snapshot import PunchedTimestamp
from .manual_migration import CONFIRM_ADVICE

IDLE_PUNCH_MIN_VERSION = (0, 158, 6)
"""The first AtlasDB version whose client writes punches even while it is idle (release notes)."""

_JUST_STARTED = "started too recently"
_DEFAULT_INTERVAL_MS = 60_000
_MINUTE_MS = 60_000
_SLACK_MS = 5 * _MINUTE_MS
_MAX_CLOCK_JUMP_MS = 24 * 60 * _MINUTE_MS
"""How much further apart the clocks may have been at a handover than they are now: they may have been set since."""


def check_nodes_write_to_store(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a refusal if a running node should have written to this store and did not; a note if that is unknown."""
    if action_plan.todo not in RUN_ACTIONS or "punches" not in service.store:
        return []
    silent = _list_nodes_missing_punches(service)
    if not silent:
        question = "whether the service really uses the database that the run has read"
        reason = explain_why_no_write_was_seen(service)
        do = "Check yourself that atlasdb_config_path and any atlasdb_kvs_overrides match the service"
        return [build_unchecked_note(f"{question}. {reason} {do}", STORE_USE)] if reason else []
    identity, version = service.store["identity"], service.config["version"]
    table = f"{identity.get('schema') or identity.get('keyspace')}.{identity['table']}"
    snapshot = service.store["punches"]
    last = max((punch["at"] for punch in (*snapshot["nodes"].values(), *snapshot["punches"]) if punch), default=None)
    found = (
        f"{', '.join(silent)} seems to use another table than {table}. AtlasDB {version} records a timestamp in its "
        f"store each minute, but this store has {'none' if last is None else f'none after {_format_utc(last)}'}."
    )
    return [service.request.refuse_unless_accepted(Refusal("probe-blind", found, _FIND_TABLE_ADVICE))]


_FIND_TABLE_ADVICE = (
    "Find the right database and table in the service's configuration and log, and set them in atlasdb_kvs_overrides. "
    f"The run cannot check the table. If you are sure that it is already right, {CONFIRM_ADVICE}"
)


def explain_why_no_write_was_seen(service: ServiceFacts) -> str | None:
    """Return a sentence on why it cannot be confirmed that the running service writes to the store that was read.

    Returns None if a write was seen, or no store was read.
    """
    snapshot, running = service.store.get("punches"), _list_running_nodes(service)
    if snapshot is None:
        return None
    if not running:
        return "None of the nodes in this run is running." if service.absent else "No node is running."
    if snapshot["unread"]:
        return snapshot["unread"]
    unseen = _list_without_recent_punch(service, running)
    if not unseen or _was_bound_written_since_start(service):
        return None
    reasons = [
        f"{node.name} {_explain_missing_punch(service, node) or 'must have written something, and did not'}"
        for node in unseen
    ]
    return f"{'; '.join(reasons)}."


def has_served_on_this_store(service: ServiceFacts, node: Node) -> bool:
    """Return whether the store has a recent punch from after the start of the embedded ``node``.

    A store that was restored under a running node has none, until the node's next punch shows what the bound lacks.
    """
    punch = service.store.get("punches", {}).get("nodes", {}).get(node.name)
    if not punch or node.up_for is None:
        return False
    started = _get_node_clock_ms(node) - node.up_for * 1000
    return punch["at"] >= started and not _list_without_recent_punch(service, [node])


def must_punch(service: ServiceFacts, node: Node) -> bool:
    """Return whether the run would find a punch of the running ``node``, if that uses the store that was read."""
    is_readable = not service.store["punches"]["unread"] and "clock" in node.probe
    return is_readable and _explain_missing_punch(service, node) in (None, _JUST_STARTED)


def has_punched_within(service: ServiceFacts, node: Node, seconds: float) -> bool:
    """Return whether the ``node`` had a recent punch when it was inspected, and one at most that old."""
    return not _list_without_recent_punch(service, [node], seconds * 1000)


def _list_nodes_missing_punches(service: ServiceFacts) -> list[str]:
    """Return the names of the nodes that should have logged a timestamp (a punch) in this store by now, and did not."""
    if service.store["punches"]["unread"]:
        return []
    unseen = _list_without_recent_punch(service, _list_running_nodes(service))
    return [node.name for node in unseen if not _explain_missing_punch(service, node)]


def _list_running_nodes(service: ServiceFacts) -> list[Node]:
    """Return the nodes that run and whose configuration and clock are known."""
    return [node for node in service.readable_nodes if node.running and "clock" in node.probe]


def _list_without_recent_punch(service: ServiceFacts, nodes: list[Node], max_age_ms: float = math.inf) -> list[Node]:
    """Return those ``nodes`` of which the store has no recently logged timestamp (punch).

    Any clock that may date the punches of a node counts. With a leader block, that is the clock of any such node.
    """
    snapshot = service.store["punches"]
    leaders = [peer for peer in _list_running_nodes(service) if peer.own_mode == LEADER]
    age_by_leaders = min((_get_age_of_latest_punch(service, peer) for peer in leaders), default=math.inf)

    def has_recent_punch(node: Node) -> bool:
        allowed = min(_get_max_punch_gap_ms(node), max_age_ms)
        if node.timelock_use.is_possible and snapshot.get("servers"):
            return bool(_list_recent_timelock_punches(service, allowed))
        ages = [age_by_leaders if node.own_mode == LEADER else _get_age_of_latest_punch(service, node)]
        if node.timelock_use.is_possible:
            ages += [abs(snapshot["now"] - punch["at"]) for punch in snapshot["punches"]]
        return min(ages) <= allowed

    return [node for node in nodes if not has_recent_punch(node)]


def _get_age_of_latest_punch(service: ServiceFacts, node: Node) -> float:
    """Return the milliseconds between the clock of ``node`` and the latest punch by it; infinity if there is none."""
    punch = service.store["punches"]["nodes"].get(node.name)
    return abs(_get_node_clock_ms(node) - punch["at"]) if punch else math.inf


def _list_recent_timelock_punches(service: ServiceFacts, max_age_ms: float) -> list[PunchedTimestamp]:
    """Return the logged timestamps (punches) that are at most that old by the clock of any TimeLock server."""
    snapshot = service.store["punches"]
    clocks = (snapshot.get("servers") or {}).values()
    rows = snapshot.get("of_servers") or []
    return [punch for punch in rows if any(abs(clock - punch["at"]) <= max_age_ms for clock in clocks)]


def _explain_missing_punch(service: ServiceFacts, node: Node) -> str | None:
    """Return why ``node`` may rightly have logged no timestamp (punch) lately; None if it has no excuse.

    The text is worded to follow the node's name.
    """
    try:
        idle = parse_version(node.config["version"]) < IDLE_PUNCH_MIN_VERSION
    except Refusal:
        idle = True
    if idle:
        return f"runs with AtlasDB {node.config['version'] or '?'}, which may write nothing while it is idle"
    if _get_punch_interval(node) is None:
        return f"has a punchIntervalMillis that is not a number ({node.config['punch_interval']})"
    if node.timelock_use.is_possible and service.timelock.refusals:
        return "cannot write while TimeLock gives it no timestamps"
    if node.is_down:
        return "is not healthy"
    if node.timelock_use.is_possible and service.record.has_unfinished_run and node.probe.get("as_switched"):
        return "was started by an unfinished run, and may not serve yet"
    return _JUST_STARTED if (node.up_for or 0) * 1000 <= _get_max_punch_gap_ms(node) else None


def _get_punch_interval(node: Node) -> int | None:
    """Return the milliseconds between the node's timestamp logs (punches); None if the setting is not a number."""
    value = node.config.get("punch_interval")
    if value is None:
        return _DEFAULT_INTERVAL_MS
    return int(value) if value.isascii() and value.isdecimal() else None


def _get_max_punch_gap_ms(node: Node) -> int:
    """Return for how many milliseconds ``node`` may go without logging a timestamp (a punch) in the store.

    A failed write is retried at the next interval.
    """
    return 2 * (_get_punch_interval(node) or _DEFAULT_INTERVAL_MS) + _SLACK_MS


def _get_node_clock_ms(node: Node) -> int:
    return int(node.probe["clock"] * 1000)


def _was_bound_written_since_start(service: ServiceFacts) -> bool:
    """Return whether the store's live bound was written since the service started.

    That happens at the first embedded timestamp.
    """
    written = service.store["punches"].get("bound_written")
    embedded = [node for node in _list_running_nodes(service) if node.mode in EMBEDDED_MODES]
    if not written or not embedded:
        return False
    return written >= min(_get_node_clock_ms(node) - (node.up_for or 0) * 1000 for node in embedded)


def check_timestamps_rose(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a refusal if clients on TimeLock get smaller timestamps than the service had before.

    A run may have migrated the service from the wrong table, whose bound was too small. That run's record is stored
    beside that table.
    """
    messages, elsewhere = [], service.store.get("elsewhere") or []
    may_use_timelock = any(node.timelock_use.is_possible for node in service.nodes)
    regression = _find_current_timestamp_regression(service) if may_use_timelock else None
    if regression:
        messages.append(_describe_timestamp_regression(*regression))
    moved = [
        f"Run {run['run_id']} migrated the service using another timestamp table: {run['table']}."
        for run in elsewhere
        if run["moved"]
    ]
    if service.is_bound_live and service.timelock_node_names:
        messages += moved
    if messages:
        return [Refusal("timestamps-went-back", " ".join(messages))]
    if elsewhere and service.can_wait(action_plan) and (why := explain_why_no_write_was_seen(service)):
        found = f"Run {elsewhere[0]['run_id']} used another timestamp table: {elsewhere[0]['table']}. {why}"
        return service.demand_proof(action_plan, Refusal("probe-blind", found, _FIND_TABLE_ADVICE))
    do = "Check which table the service uses. If this run reads the wrong one, correct atlasdb_kvs_overrides"
    return [
        build_note(f"run {run['run_id']} used another timestamp table: {run['table']}. {do}", PROOF_BASIS)
        for run in elsewhere
    ]


def _find_current_timestamp_regression(service: ServiceFacts) -> tuple[PunchedTimestamp, PunchedTimestamp] | None:
    """Return two logged timestamps (punches) if an earlier one is larger than what clients get now; else None.

    The earlier one comes first, then the present one.
    """
    snapshot = service.store.get("punches")
    if not snapshot or not snapshot["punches"]:
        return None
    samples, clocks = [*snapshot.get("before", []), *snapshot["punches"]], (snapshot.get("servers") or {}).values()
    on_timelock = [node for node in _list_running_nodes(service) if node.timelock_use.is_possible]
    present = [punch for punch in samples if not (on_timelock and clocks) or punch["at"] <= max(clocks) + _MINUTE_MS][
        -1:
    ]
    # While TimeLock's clock repeats minutes that the nodes' clock had, the punches of both lie between each other.
    recent = _list_recent_timelock_punches(service, _get_max_punch_gap_ms(on_timelock[0])) if on_timelock else []
    highest = max(recent, key=itemgetter("timestamp"), default=None)
    if highest and highest["timestamp"] <= _get_handover_timestamp(service):
        present.append(min(recent, key=itemgetter("timestamp")))
    regression = _find_first_timestamp_regression(service, samples, present)
    if (
        regression
        or not highest
        or service.timelock.silent
        or all(_explain_missing_punch(service, node) for node in on_timelock)
    ):
        return regression
    # One of these punches is a present one. No other may be larger, whatever its date.
    larger = [punch for punch in samples if punch["timestamp"] > highest["timestamp"]]
    return next(((punch, highest) for punch in larger if abs(punch["at"] - highest["at"]) > _SLACK_MS), None)


def _find_first_timestamp_regression(
    service: ServiceFacts, earlier: list[PunchedTimestamp], later: list[PunchedTimestamp]
) -> tuple[PunchedTimestamp, PunchedTimestamp] | None:
    """Return the first pair of logged timestamps (punches) of which the ``later`` is smaller than the ``earlier``.

    A pair counts only if its dates are further apart than different clocks explain.
    """
    edge, snapshot = _get_handover_timestamp(service), service.store["punches"]
    of_nodes = [_get_node_clock_ms(node) for node in service.readable_nodes if "clock" in node.probe]
    of_servers = list((snapshot.get("servers") or {}).values())
    of_all = _measure_clock_skew([*of_nodes, *of_servers, snapshot["now"]])
    # The numbers of earlier handovers are not kept.
    until_edge = _measure_clock_skew(of_nodes) if service.record.epoch <= 1 else of_all
    since_edge = _measure_clock_skew(of_servers if service.timelock_node_names else of_nodes)
    # On each side of the edge, the earliest larger punch is the one that clocks explain least.
    sides = [_list_new_highs(one for one in earlier if (one["timestamp"] > edge) == side) for side in (False, True)]
    for after in later:
        places = [(highs, bisect_left(highs, (after["timestamp"] + 1,))) for highs in sides]
        for before in sorted((highs[at][1] for highs, at in places if at < len(highs)), key=itemgetter("at")):
            if before["timestamp"] <= edge:
                explained = until_edge
            else:
                explained = since_edge if after["timestamp"] > edge else of_all + _MAX_CLOCK_JUMP_MS
            if after["at"] - before["at"] > explained + _SLACK_MS:
                return before, after
    return None


def _list_new_highs(punches: Iterable[PunchedTimestamp]) -> list[tuple[int, PunchedTimestamp]]:
    """Return the punches that are larger than all earlier ones, each after its timestamp."""
    highs: list[tuple[int, PunchedTimestamp]] = []
    for punch in sorted(punches, key=itemgetter("at")):
        if not highs or punch["timestamp"] > highs[-1][0]:
            highs.append((punch["timestamp"], punch))
    return highs


def _get_handover_timestamp(service: ServiceFacts) -> int:
    """Return the timestamp at which the service last changed its timestamp source; 0 if it never did."""
    store, numbers = service.store, service.record.recorded_timestamps
    if service.is_bound_invalidated or service.timelock_node_names:
        return store["backup"] or max(store["bound"] or 0, int(numbers.get("bound", 0)))
    return int(numbers.get("fresh", 0))


def _measure_clock_skew(clocks: list[int]) -> int:
    return max(clocks, default=0) - min(clocks, default=0)


def _describe_timestamp_regression(before: PunchedTimestamp, after: PunchedTimestamp) -> str:
    return (
        f"The service's clients recorded the timestamp {before['timestamp']} at {_format_utc(before['at'])}, and the "
        f"lower timestamp {after['timestamp']} at {_format_utc(after['at'])}."
    )


def note_timestamp_history(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a note that timestamps only rose in the requested period, or that this could not be checked.

    There is none if they went back.
    """
    snapshot = service.store.get("punches")
    if (
        not snapshot
        or not snapshot["hours"]
        or find_past_timestamp_regression(service)
        or _find_current_timestamp_regression(service)
    ):
        return []
    punches = sorted(snapshot["punches"], key=itemgetter("timestamp"))
    if snapshot["unread"] or len(punches) < 2:
        reason = snapshot["unread"] or "Clients have recorded too few timestamps in the table _punch."
        reason += " If you suspect a fault, see 'Timestamps went back' in the manual. Otherwise no action is needed"
        return [build_unchecked_note(f"whether timestamps only rose in the last {snapshot['hours']} hours. {reason}")]
    first, last = punches[0], punches[-1]
    return [
        build_note(
            f"timestamps only rose, from {first['timestamp']} at {_format_utc(first['at'])} to {last['timestamp']} at "
            f"{_format_utc(last['at'])}. The check compared {len(punches)} timestamps that clients have recorded in "
            "the table _punch. No action is needed"
        )
    ]


def find_past_timestamp_regression(service: ServiceFacts) -> list[Refusal]:
    """Return a refusal if clients wrote a smaller timestamp after a larger one in the requested period.

    A clock that was set back since, or that is wrong on a machine that is gone, looks the same.
    """
    snapshot = service.store.get("punches")
    if not snapshot or not snapshot["hours"] or _find_current_timestamp_regression(service):
        return []
    regression = _find_first_timestamp_regression(
        service, [*snapshot.get("before", []), *snapshot["punches"]], snapshot["punches"]
    )
    return [Refusal("timestamps-went-back", _describe_timestamp_regression(*regression))] if regression else []


def find_two_blocks_in_use(service: ServiceFacts) -> list[Refusal]:
    """Return a refusal if a client still punches from a block of the live bound that others have left long before.

    A punch has a timestamp of the last interval, so the punches of one service lag by no more than that.
    """
    snapshot, bound = service.store.get("punches"), service.store.get("bound")
    intervals = [_get_punch_interval(node) for node in service.readable_nodes]
    if not (snapshot and snapshot.get("of_embedded") and bound and service.all_nodes_readable and all(intervals)):
        return []
    clocks = [_get_node_clock_ms(node) for node in service.nodes if "clock" in node.probe]
    lag = max(filter(None, intervals)) * 3 // 2 + _measure_clock_skew([*clocks, snapshot["now"]])
    # Up to the recorded bound, a timestamp may be that of a node which waits on a closed store.
    rows = [row for row in snapshot["of_embedded"] if row["timestamp"] > service.store_reading.final_bound]
    first = min((row for row in rows if bound - BUFFER < row["timestamp"] <= bound), key=itemgetter("at"), default=None)
    last = max((row for row in rows if row["timestamp"] <= bound - BUFFER), key=itemgetter("at"), default=None)
    if not (first and last and last["at"] > max(first["at"] + lag, snapshot["now"] - lag)):
        return []
    found = f"Two timestamp services use the store. {_describe_timestamp_regression(first, last)}"
    do = "Stop every node and every other client of the store now, and see 'Timestamps went back' in the manual."
    return [Refusal(SECOND_SERVICE_CODE, found, do)]


def note_punches_of_waiting_nodes(service: ServiceFacts) -> Findings:
    """Return a note on the punches that were not counted, if they lie in the period that the checks speak of."""
    snapshot = service.store.get("punches") or {}
    aside = snapshot.get("of_waiting")
    if not aside or snapshot["now"] - aside[-1]["at"] > max(snapshot["hours"] * 60 * _MINUTE_MS, _SLACK_MS):
        return []
    found = (
        "a client has recorded timestamps from TimeLock in the table _punch while the store was closed, last at "
        f"{_format_utc(aside[-1]['at'])}. They rise as slowly as on a node that waits and does not serve, so they do "
        "not count as going back."
    )
    waiting = list_waiting_nodes(service) if service.store.get("guarded") else []
    if names := ", ".join(node.name for node in waiting):
        return [build_note(f"{found} {names} waits, and does not serve: give it its embedded file, and stop it")]
    return [build_note(f"{found} If such a node still runs, give it its embedded file, and stop it")]


def note_timelock_clock_skew(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a note on the TimeLock servers whose clock is more than a minute off the controller's."""
    snapshot = service.store.get("punches") or {}
    ahead = {url: clock - snapshot["now"] for url, clock in (snapshot.get("servers") or {}).items()}
    skewed = [
        f"{url} is {round(abs(millis) / _MINUTE_MS)} min {'ahead of' if millis > 0 else 'behind'} the controller's"
        for url, millis in ahead.items()
        if abs(millis) > _MINUTE_MS
    ]
    if not skewed:
        return []
    found = (
        f"TimeLock: the clock of {', and that of '.join(skewed)}. Timestamps stay correct, but AtlasDB uses that clock "
        "to determine their age. Correct the wrong clock before you migrate more services"
    )
    return [build_note(found, WHOLE_FLEET)]


def _format_utc(millis: int) -> str:
    return datetime.fromtimestamp(millis / 1000, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
