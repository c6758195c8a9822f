# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the timestamps that clients punch by wall clock: that clients use this store, and timestamps only rose.

A configuration is no evidence for either. A punch is dated by the clock of the lock service: the node's own, the
leading node's, or that of TimeLock's leader. So the clock takes a step at each handover.
"""

from __future__ import annotations

from datetime import datetime, timezone

from ...client_config.reading import LEADER
from ...client_config.versions import parse_version
from ...findings import STORE_USE, WHOLE_FLEET, note, note_unchecked
from ...refusal import Refusal
from ..course import MOVES, Course
from ..facts import Findings, Service
from ..nodes import EMBEDDED_MODES, Node
from ..store_look import Punch

WHEN_IDLE_SINCE = (0, 158, 6)
"""From this version on, a client punches a timestamp even while it is idle (release notes)."""

_INTERVAL = 60_000
_MINUTE = 60_000
_SLACK = 5 * _MINUTE
_UNSEEN_STEP = 24 * 60 * _MINUTE
"""The step at a handover may have been this much larger than the clocks now tell: they may have been set since."""


def check_uses_this_store(service: Service, course: Course) -> Findings:
    """A refusal if a node should have written to this store and did not; a note if that cannot be determined."""
    if course.todo not in MOVES or "punches" not in service.store:
        return []
    silent = _silent(service)
    if not silent:
        what, why = "whether the running service writes to this very store", why_unseen(service)
        return [note_unchecked(f"{what}. {why}", STORE_USE)] if why else []
    identity, version = service.store["identity"], service.config["version"]
    where = f"{identity.get('schema') or identity.get('keyspace')}.{identity['table']}"
    probe = service.store["punches"]
    last = max((punch["at"] for punch in (*probe["nodes"].values(), *probe["punches"]) if punch), default=None)
    found = (
        f"{', '.join(silent)} runs with AtlasDB {version}, which writes a timestamp into its store each minute."
        f" In the store with the table {where}"
        f" {'there is none' if last is None else f'the last one is of {_time(last)}'}, so the service uses"
        " another table."
    )
    return [service.request.unless_accepted(Refusal("probe-blind", found, _FIND_IT))]


_FIND_IT = (
    "Learn from the service's configuration and log which database and table it uses, and name them with"
    " atlasdb_kvs_overrides. If it does use this table, timelock_accept_unproven takes the reason;"
    " nothing then proves it."
)


def why_unseen(service: Service) -> str | None:
    """Why nobody can tell whether the running service writes to the store that was read, as a sentence.

    Returns None if a write was seen, or no store was read.
    """
    probe, running = service.store.get("punches"), _running(service)
    if probe is None:
        return None
    if not running:
        return "No node that takes part runs." if service.absent else "No node of it runs."
    if probe["unread"]:
        return probe["unread"]
    unseen = [node for node in running if not _was_seen(service, node)]
    if not unseen or _bound_was_written(service):
        return None
    excuses = [f"{node.name} {_excuse(service, node) or 'must have written something, and did not'}" for node in unseen]
    return f"{'; '.join(excuses)}."


def _silent(service: Service) -> list[str]:
    """The names of nodes that must have written something here by now, and did not."""
    if service.store["punches"]["unread"]:
        return []
    unseen = [node for node in _running(service) if not _was_seen(service, node)]
    return [node.name for node in unseen if not _excuse(service, node)]


def _running(service: Service) -> list[Node]:
    """The nodes that run and whose configuration and clock are known."""
    return [node for node in service.read if node.running and "clock" in node.probe]


def _was_seen(service: Service, node: Node) -> bool:
    """Whether there is a punch of the last minutes, by any clock that may date those of ``node``."""
    probe = service.store["punches"]
    if node.runs_on_timelock and probe.get("servers"):
        return bool(_by_timelock(service, node))
    leaders = [one for one in _running(service) if one.own_mode == LEADER] if node.own_mode == LEADER else [node]
    latest = [(_clock(one), probe["nodes"].get(one.name)) for one in leaders]
    if node.runs_on_timelock:
        latest += [(probe["now"], punch) for punch in probe["punches"]]
    return any(punch and abs(clock - punch["at"]) <= _patience(node) for clock, punch in latest)


def _by_timelock(service: Service, node: Node) -> list[Punch]:
    """The punches of the last minutes by the clocks of TimeLock's servers, among which ``node`` must have one."""
    probe = service.store["punches"]
    clocks = (probe.get("servers") or {}).values()
    rows = probe.get("of_servers") or []
    return [punch for punch in rows if any(abs(clock - punch["at"]) <= _patience(node) for clock in clocks)]


def _excuse(service: Service, node: Node) -> str | None:
    """Why ``node`` need not have written anything lately, in words that follow its name; None where it must have."""
    try:
        idle = parse_version(node.config["version"]) < WHEN_IDLE_SINCE
    except Refusal:
        idle = True
    if idle:
        return f"runs with AtlasDB {node.config['version'] or '?'}, which may write nothing while it is idle"
    if _interval(node) is None:
        return f"has the punchIntervalMillis {node.config['punch_interval']}"
    if node.runs_on_timelock and service.timelock.refusals:
        return "has no timestamp to write while TimeLock gives it none"
    if node.up is False:
        return "is not healthy"
    if node.runs_on_timelock and service.record.unfinished and node.probe.get("as_switched"):
        return "was started by an unfinished run, and may not have come to serve"
    return "started a moment ago" if _runs_for(node) <= _patience(node) else None


def _interval(node: Node) -> int | None:
    """The node's punch interval in milliseconds; None if the configured value is not decimal digits."""
    said = node.config.get("punch_interval")
    if said is None:
        return _INTERVAL
    return int(said) if said.isascii() and said.isdecimal() else None


def _patience(node: Node) -> int:
    """The milliseconds that may pass without a new punch. A failed write is retried at the next interval."""
    return 2 * (_interval(node) or _INTERVAL) + _SLACK


def _clock(node: Node) -> int:
    return int(node.probe["clock"] * 1000)


def _runs_for(node: Node) -> float:
    """The age of the node's process in milliseconds."""
    started = node.probe["process"].get("started_at")
    return 0 if started is None else _clock(node) - started * 1000


def _bound_was_written(service: Service) -> bool:
    """Whether the live bound was written since the service started, as happens at the first embedded timestamp."""
    written = service.store["punches"].get("bound_written")
    embedded = [node for node in _running(service) if node.mode in EMBEDDED_MODES]
    if not written or not embedded:
        return False
    return written >= min(_clock(node) - _runs_for(node) for node in embedded)


def check_timestamps_rose(service: Service, _course: Course) -> Findings:
    """A refusal where clients on TimeLock get smaller timestamps than the service had before.

    A run may have migrated the service from the wrong table, whose bound was too small. That run's record is stored
    beside that table.
    """
    found, elsewhere = [], service.store.get("elsewhere") or []
    fall = _fall_until_now(service) if any(node.runs_on_timelock for node in service.nodes) else None
    if fall:
        found.append(_describe(*fall))
    moved = [f"Run {one['run_id']} has moved it by another table: {one['table']}." for one in elsewhere if one["moved"]]
    if service.live and service.on_timelock:
        found += moved
    if found:
        return [Refusal("timestamps-went-back", " ".join(found))]
    return [note(f"run {one['run_id']} has its record with another table, {one['table']}") for one in elsewhere]


def _fall_until_now(service: Service) -> tuple[Punch, Punch] | None:
    """(earlier punch, present punch) if an earlier punch has a larger timestamp than clients get now."""
    probe = service.store.get("punches")
    if not probe or not probe["punches"]:
        return None
    samples, clocks = [*probe.get("before", []), *probe["punches"]], (probe.get("servers") or {}).values()
    on_timelock = [node for node in _running(service) if node.runs_on_timelock]
    present = [punch for punch in samples if not (on_timelock and clocks) or punch["at"] <= max(clocks) + _MINUTE][-1:]
    # While TimeLock's clock repeats minutes that the nodes' clock had, the punches of both lie between each other.
    lately = _by_timelock(service, on_timelock[0]) if on_timelock else []
    highest = max(lately, key=_timestamp, default=None)
    if highest and highest["timestamp"] <= _handed_over_at(service):
        present.append(min(lately, key=_timestamp))
    fall = _first_fall(service, samples, present)
    if fall or not highest or service.timelock.silent or all(_excuse(service, node) for node in on_timelock):
        return fall
    # One of these punches is a present one. No other may be larger, whatever its date.
    larger = [one for one in samples if one["timestamp"] > highest["timestamp"]]
    return next(((one, highest) for one in larger if abs(one["at"] - highest["at"]) > _SLACK), None)


def _first_fall(service: Service, earlier: list[Punch], later: list[Punch]) -> tuple[Punch, Punch] | None:
    """A punch of ``earlier`` and a smaller one of ``later``, dated further apart than different clocks explain."""
    edge, probe = _handed_over_at(service), service.store["punches"]
    of_nodes = [_clock(node) for node in service.read if "clock" in node.probe]
    of_servers = list((probe.get("servers") or {}).values())
    of_all = _spread([*of_nodes, *of_servers, probe["now"]])
    # The numbers of earlier handovers are not kept.
    until_edge = _spread(of_nodes) if service.record.epoch <= 1 else of_all
    since_edge = _spread(of_servers if service.on_timelock else of_nodes)
    for after in later:
        for before in (one for one in earlier if one["timestamp"] > after["timestamp"]):
            if before["timestamp"] <= edge:
                explained = until_edge
            else:
                explained = since_edge if after["timestamp"] > edge else of_all + _UNSEEN_STEP
            if after["at"] - before["at"] > explained + _SLACK:
                return before, after
    return None


def _handed_over_at(service: Service) -> int:
    """The timestamp after which the service's present lock service took over; 0 if it never had another."""
    store, numbers = service.store, service.record.numbers
    if service.invalidated or service.on_timelock:
        return store["backup"] or max(store["bound"] or 0, int(numbers.get("bound", 0)))
    return int(numbers.get("fresh", 0))


def _spread(clocks: list[int]) -> int:
    return max(clocks, default=0) - min(clocks, default=0)


def _timestamp(punch: Punch) -> int:
    return punch["timestamp"]


def _describe(before: Punch, after: Punch) -> str:
    return (
        f"At {_time(before['at'])} its clients wrote down the timestamp {before['timestamp']}, and at"
        f" {_time(after['at'])} {after['timestamp']}."
    )


def note_history(service: Service, _course: Course) -> Findings:
    """A note on the punches in the requested period, unless timestamps went back in it."""
    probe = service.store.get("punches")
    if not probe or not probe["hours"] or find_timestamps_going_back(service) or _fall_until_now(service):
        return []
    punches = sorted(probe["punches"], key=_timestamp)
    if probe["unread"] or len(punches) < 2:
        why = probe["unread"] or "Its clients wrote down too few."
        return [note_unchecked(f"whether its timestamps only rose in the last {probe['hours']} hours. {why}")]
    first, last = punches[0], punches[-1]
    return [
        note(
            f"its timestamps only rose, from {first['timestamp']} at {_time(first['at'])} to {last['timestamp']} at"
            f" {_time(last['at'])}: {len(punches)} of those were compared that its clients wrote down by wall clock"
        )
    ]


def find_timestamps_going_back(service: Service) -> list[Refusal]:
    """A refusal if a smaller timestamp was punched after a larger one in the requested period.

    A clock that was set back since, or that is wrong on a machine that is gone, looks the same.
    """
    probe = service.store.get("punches")
    if not probe or not probe["hours"] or _fall_until_now(service):
        return []
    fall = _first_fall(service, [*probe.get("before", []), *probe["punches"]], probe["punches"])
    return [Refusal("timestamps-went-back", _describe(*fall))] if fall else []


def note_timelock_clocks(service: Service, _course: Course) -> Findings:
    """A note on the TimeLock servers whose clock is far from the controller's."""
    probe = service.store.get("punches") or {}
    ahead = {url: clock - probe["now"] for url, clock in (probe.get("servers") or {}).items()}
    off = [
        f"{url} is {round(abs(millis) / _MINUTE)} min {'ahead of' if millis > 0 else 'behind'} the controller's"
        for url, millis in ahead.items()
        if abs(millis) > _MINUTE
    ]
    if not off:
        return []
    found = (
        f"TimeLock: the clock of {', and that of '.join(off)}. Timestamps do not depend on it, but it dates what"
        " clients write into _punch, by which AtlasDB tells their age. Set the wrong clock before more services move"
    )
    return [note(found, WHOLE_FLEET)]


def _time(millis: int) -> str:
    return datetime.fromtimestamp(millis / 1000, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
