# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries a TimeLock cluster for its leader and for a namespace's timestamp and use, and fast-forwards a namespace."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from typing import Any, TypedDict

from ..bound import out_of_range
from ..gate.numbers import is_above
from ..proofs import Stamp, since, stamp_now
from ..refusal import Refusal, Unproved
from .client import ServerState, TimeLock
from .namespace import require_namespace

NOT_QUIET = "timelock-not-quiet"


class ClusterSnapshot(TypedDict, total=False):
    """The state of a TimeLock cluster at one moment: the result of timelock_info."""

    nodes: list[ServerState]  # In the order of the list.
    leader: str | None  # Its URL.
    quorum: int  # How many servers are one.
    namespaces: list[str]  # As they were before a fresh timestamp was asked for.
    asked: bool  # Whether anything was asked that creates a namespace.
    fresh_timestamp: Any  # If so, the namespace's next timestamp; else None.
    requests: int  # How many requests were sent for it.
    moved: bool | None  # After ``wait_until_client_uses_namespace``: whether another client has taken a timestamp.
    quiet_from: Stamp  # The stamp from which the namespace counts as idle.


def create_timelock_client(params: Mapping[str, Any]) -> TimeLock:
    """Create a TimeLock client from a module's server, TLS and timeout options. Its deadline runs from now."""
    return TimeLock(
        params["servers"],
        ca_path=params["ca_path"],
        client_cert=params["client_cert"],
        client_key=params["client_key"],
        validate_certs=params["validate_certs"],
        deadline=params["timeout"],
    )


_MISCONFIGURED_SERVER_CODES = ("timelock-tls", "timelock-not-timelock")


def inspect_cluster(timelock: TimeLock, fresh_of: str | None = None) -> ClusterSnapshot:
    """Return a snapshot of a TimeLock cluster's servers, leader and namespaces.

    With ``fresh_of``, this creates that namespace and consumes its next timestamp.

    Raises Refusal as TimeLock does, and without ``fresh_of`` also when only a minority of the servers is not TimeLock,
    or refuses the certificate. With it, such a server is only reported: the leader's quorum has been proved, and a
    handover must be able to go on.
    """
    nodes = timelock.nodes()
    for node in nodes:
        if fresh_of is None and (code := node["code"] or "") in _MISCONFIGURED_SERVER_CODES:
            raise Refusal(code, f"{node['url']} {node['error']}.", node["do"])
    namespaces = timelock.namespaces()
    timestamp = None
    leader_by_url = {}
    if fresh_of is not None:
        pinged = timelock.ping(fresh_of)
        leader_by_url = {answer["url"]: answer["leader"] for answer in pinged["answers"]}
        timestamp = timelock.fresh_timestamp(fresh_of)
        leader = timelock.leader
        nodes = timelock.nodes()
    else:
        leader = next((node["url"] for node in nodes if node["is_leader"]), None)
    return {
        "nodes": [{**node, "leader_seen": leader_by_url.get(node["url"])} for node in nodes],
        "leader": leader,
        "quorum": timelock.quorum,
        "namespaces": namespaces,
        "fresh_timestamp": timestamp,
        "requests": timelock.requests,
        "asked": fresh_of is not None,
    }


def get_clock_offsets(snapshot: Mapping[str, Any]) -> dict[str, int]:
    """Return the seconds by which each server's clock is ahead of this machine's, by URL, where it was reported."""
    return {node["url"]: node["clock_ahead"] for node in snapshot["nodes"] if node["clock_ahead"] is not None}


def fast_forward_past_timestamp(
    timelock: TimeLock, namespace: str, timestamp: int, check_mode: bool = False
) -> dict[str, Any]:
    """Fast-forward ``namespace`` to issue only timestamps above ``timestamp``, unless it already does, and verify it.

    Returns ``changed``; ``before``, the fresh timestamp found, and ``fresh_timestamp``, the last of two read back (both
    are consumed); ``leader``; ``taken``, the stamp of the moment before the reading back; ``asked``, False in check
    mode, where none of these is known and ``changed`` means "might change".

    Raises Refusal: ``bound-out-of-range``; ``timelock-behind`` where a fresh timestamp read back is not above
    ``timestamp``; ``timelock-went-backwards``; and as TimeLock and ``inspect_cluster`` do.
    """
    require_namespace(namespace)
    problem = out_of_range(timestamp)
    if problem:
        raise Refusal("bound-out-of-range", f"TimeLock was not fast-forwarded, because {problem}")
    if check_mode:
        unknown = dict.fromkeys(("before", "fresh_timestamp", "taken"))
        return {"changed": True, "leader": inspect_cluster(timelock)["leader"], "asked": False, **unknown}
    leader = timelock.ping(namespace)["leader"]
    before = timelock.fresh_timestamp(namespace)
    changed = not is_above(before, timestamp)
    if changed:
        timelock.fast_forward(namespace, timestamp)
    taken = stamp_now()
    for _reading in range(2):
        fresh = timelock.fresh_timestamp(namespace)
        if not is_above(fresh, timestamp):
            raise Refusal(
                "timelock-behind",
                f"TimeLock issued {fresh} in namespace {namespace} after the fast-forward to {timestamp}. It must"
                " issue only higher timestamps.",
            )
    known = {"before": before, "fresh_timestamp": fresh, "taken": taken}
    return {"changed": changed, "leader": leader, "asked": True, **known}


_FIRST_POLL_SECONDS = 0.03
_MAX_POLL_SECONDS = 1.0


def wait_until_client_uses_namespace(
    inspect: Callable[[], ClusterSnapshot], earlier: ClusterSnapshot, seconds: float
) -> ClusterSnapshot:
    """Poll for up to ``seconds``, until another client has taken a timestamp since the snapshot ``earlier``.

    Returns the last snapshot of ``inspect``, with ``moved`` saying whether that happened. Counting restarts when the
    leader changes, because a new leader skips up to 1,000,000 timestamps. A request of ours whose answer was lost may
    have taken a timestamp too. Raises Refusal as ``inspect`` does.
    """
    deadline, pause = time.monotonic() + seconds, _FIRST_POLL_SECONDS
    first, own_requests = earlier, 0
    while True:
        snapshot = inspect()
        own_requests += snapshot["requests"]
        if snapshot["leader"] != first["leader"]:
            first, own_requests = snapshot, 0
        moved = snapshot["fresh_timestamp"] - first["fresh_timestamp"] > own_requests
        if moved or time.monotonic() + pause > deadline:
            return {**snapshot, "moved": moved}
        time.sleep(pause)
        pause = min(2 * pause, _MAX_POLL_SECONDS)


def sleep_for_rest_of_idle_period(earlier: ClusterSnapshot, seconds: float) -> None:
    """Sleep for what remains of the ``seconds`` during which a TimeLock namespace must stay unused.

    The snapshot ``earlier`` says when they began. Raises Refusal ``timelock-not-quiet`` if the elapsed time is unknown.
    """
    passed = since(earlier["quiet_from"])
    if passed is None:
        found = "The check that no client uses the namespace began on another machine or before a reboot, so it failed."
        raise Unproved(found, NOT_QUIET)
    time.sleep(max(0.0, seconds - passed))


def is_namespace_idle(earlier: Mapping[str, Any], later: Mapping[str, Any]) -> bool:
    """Return whether no other client took a timestamp between two snapshots.

    That is so if their timestamps are consecutive, under one leader.
    """
    return bool(earlier["leader"] == later["leader"] and later["fresh_timestamp"] == earlier["fresh_timestamp"] + 1)


def require_namespace_idle(earlier: ClusterSnapshot, later: ClusterSnapshot) -> None:
    """Raise Refusal ``timelock-not-quiet`` unless it is proved that nobody took a timestamp between two snapshots.

    It is Unproved if the gap may have no client behind it: a new or restarted leader skips up to 1,000,000 timestamps,
    and a request of ours whose answer was lost may have taken one.
    """
    if is_namespace_idle(earlier, later):
        return
    taken = later["fresh_timestamp"] - earlier["fresh_timestamp"] - 1
    if earlier["leader"] != later["leader"]:
        mishap = f"TimeLock's leader changed from {earlier['leader']} to {later['leader']}"
    elif _has_leader_restarted(earlier, later):
        mishap = f"TimeLock's leader {later['leader']} restarted"
    elif 0 < taken < later.get("requests", 0):
        mishap = "An answer of TimeLock was lost"
    else:
        found = f"The namespace should be unused now, but a client took {taken} timestamps from it between two checks."
        raise Refusal(NOT_QUIET, found)
    raise Unproved(f"{mishap} during the check that no client uses the namespace.", NOT_QUIET)


def _has_leader_restarted(earlier: ClusterSnapshot, later: ClusterSnapshot) -> bool:
    """Return whether the leader has told two snapshots different UUIDs. A server draws a new one at each start."""
    servers = [*earlier.get("nodes", ()), *later.get("nodes", ())]
    return len({server["uuid"] for server in servers if server["url"] == later["leader"] and server["uuid"]}) > 1


PROOF_SCOPE_OPTIONS = {
    "service": {"type": "str"},
    "run_id": {"type": "str"},
    "epoch": {"type": "int"},
    "kvs_identity": {"type": "dict"},
}


def read_proof_scope_options(params: Mapping[str, Any]) -> dict[str, object]:
    """Return the module options that name the service, run, epoch and store for which a proof is to be valid.

    The result is empty if no proof is requested. Raises ValueError if only some are given.
    """
    given = {name: params[name] for name in PROOF_SCOPE_OPTIONS if params[name] is not None}
    if given and len(given) < len(PROOF_SCOPE_OPTIONS):
        raise ValueError(f"A proof needs all of {', '.join(PROOF_SCOPE_OPTIONS)}, but got only {', '.join(given)}.")
    return given


def build_fresh_timestamp_proof(
    timelock: TimeLock, namespace: str, scope: Mapping[str, object], fresh: int | None, taken: object
) -> dict[str, object] | None:
    """Return a dictionary that attests that a TimeLock ``namespace`` has issued the timestamp ``fresh``.

    Returns None without a ``scope`` or a timestamp. ``taken`` was stamped before ``fresh`` was read.
    """
    if not scope or fresh is None:
        return None
    return {
        "kind": "timelock",
        **scope,
        "servers": timelock.urls,
        "namespace": namespace,
        "fresh_timestamp": fresh,
        "taken": taken,
    }
