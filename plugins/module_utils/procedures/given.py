# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What goes from one step of a handover to the next. Between two tasks Ansible carries each as a dictionary."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Dict, NamedTuple

Result = Dict[str, Any]
"""What a module has returned, by the keys of its documentation."""

NOTHING: Result = {}


class ServicePlan(NamedTuple):
    """The part of a service's plan that the steps read. fleet_plan's documentation explains the keys."""

    todo: str | None = None
    refusals: Sequence[Result] = ()
    namespace: str | None = None
    version: str = ""
    nodes: Sequence[str] = ()
    nodes_to_stop: Sequence[str] = ()
    start_first: Sequence[str] = ()
    turns: Sequence[Sequence[str]] = ()
    embedded: Sequence[str] | None = None
    corrected: Sequence[str] = ()
    renamed: Sequence[str] = ()
    modes: Mapping[str, str] = NOTHING
    used_servers: Mapping[str, Sequence[str]] = NOTHING
    store: str | None = None
    bound: int | None = None
    backup: int | None = None
    live: bool = False
    identity: Result = NOTHING
    corroboration: Sequence[Result] = ()
    record: Result | None = None
    view: Result = NOTHING
    in_the_way: Mapping[str, Sequence[Result]] = NOTHING
    sessions_seen: Sequence[str] = ()
    sessions_recalled: bool = False
    fence: Result | None = None
    resuming: bool = False
    own_begun: bool = False
    has_served: bool = True
    rehearsal: str | None = None
    repair: str | None = None
    repairing: str | None = None
    renamed_from: str | None = None
    renames_back: bool = False
    highest_issued: str | None = None
    highest_proved: bool = False

    @classmethod
    def of(cls, plan: Result | None) -> ServicePlan:
        """Without a ``plan``, that of a service which has failed before it was planned again."""
        return cls(**{key: value for key, value in (plan or {}).items() if key in cls._fields and value is not None})


class Outage(NamedTuple):
    """What holds once every node has its new file staged."""

    down_since: float
    all_are_down: bool
    """False if nodes that an earlier run has started keep their sessions."""
    all_were_seen: bool
    may_miss_clients: bool
    quiet_wait: float


class Known(NamedTuple):
    """A service's settings, and what its preparation has found out. Holds the store's password."""

    service: str
    nodes: Sequence[str]
    run_id: str
    direction: str
    playbook: str
    timelock: Result
    """The options by which TimeLock is reached."""
    plan: ServicePlan
    kvs: Result
    epoch: int
    namespace: str
    left_namespace: str
    """The namespace that the service is on, which differs from ``namespace`` in a rename."""
    max_proof_age: float
    margin: str
    window_limit: float
    view: Result = NOTHING
    """Where the store's clients are seen, by the first plan."""
    session_wait: float = 0.0
    store_timeout: float = 0.0
    steady_seconds: float = 0.0
    take_over: str | None = None
    accept_unproven: str | None = None
    ignore_sessions: Sequence[Result] = ()
    other_clients: Sequence[str] = ()
    reverse_on_failure: bool = False
    first_nodes: Sequence[str] = ()
    """The nodes that start before the others."""
    fenced: bool = False
    has_stop_hook: bool = False
    obeyed_epoch: int = 0
    logins_in_wave: Sequence[str] = ()
    """The logins of the wave's other services in the same database. They stop together with this one."""
    run: Result | None = None
    """What a node is told of the run, once the lock is taken."""
    prepared: Outage | None = None

    @classmethod
    def of(cls, known: Result) -> Known:
        """From the result of known_so_far. An extra variable (-e) gives a number as text."""
        found = {key: known[key] for key in cls._fields if key in known}
        numbers = ("max_proof_age", "window_limit", "store_timeout", "steady_seconds")
        found.update({key: float(found[key]) for key in numbers if key in found})
        found["plan"] = ServicePlan.of(known["plan"])
        if "down_since" in known:
            found["prepared"] = Outage(*(known[key] for key in Outage._fields))
        return cls(**found)

    @property
    def outage(self) -> Outage:
        if self.prepared is None:
            raise ValueError("The service is not prepared: not every node has its new file staged.")
        return self.prepared

    @property
    def later_nodes(self) -> Sequence[str]:
        return self.plan.nodes[len(self.first_nodes) :]


class Part(NamedTuple):
    """A node's part in the steps that follow the preparation: the role's ``timelock_part``."""

    run: Result | None
    stops: bool
    """False if an earlier run has switched the node, which is then neither held nor stopped again."""
    anew: bool
    """Whether its file is made anew, from a corrected inventory."""
    starts_first: bool
    has_stop_hook: bool
    """Whether any node of the service has atlasdb_before_stop_tasks."""
    fenced: bool
    watches_store: bool
    """Whether the stop is followed by a fence, or by a check on the store's hosts."""


class Seen:
    """What a step has seen, which it returns even if it fails; see handover_step's RETURN. False if it is empty."""

    failed = False
    skipped = False
    epoch: int | None = None
    holder: Result = NOTHING
    document: Result = NOTHING
    at = 0.0
    ended = 0.0
    steady_seconds = 0.0
    parts: Mapping[str, Result] = NOTHING
    ts = ""
    ts_above = ""
    store: Result = NOTHING
    proofs: Sequence[Result] = ()
    young = True
    fresh_timestamp: int | None = None
    leader: str | None = None
    timelock_proof: Result | None = None
    accepted_unproven: str | None = None
    handover: Result = NOTHING
    first_handover: Result = NOTHING
    left: Result | None = None
    written: Result | None = None
    configured: Sequence[Result] = ()
    bound: int | str | None = None
    set_to = ""
    given_out = ""
    turn: int | None = None
    way = ""
    nodes: Sequence[str] = ()
    turns_back = False
    as_it_was = False
    words = ""
    serving: None = None
    """Earlier releases returned this key. Only the last reading says which nodes serve."""
    untried: Sequence[Result] = ()
    hooks_undone: Sequence[str] = ()
    code: str | None = None

    @classmethod
    def of(cls, result: Result | None) -> Seen:
        seen = cls()
        vars(seen).update(result or {})
        return seen

    def __bool__(self) -> bool:
        return bool(vars(self))

    @property
    def succeeded(self) -> bool:
        return bool(self) and not (self.failed or self.skipped)


class Failure(NamedTuple):
    """The step that has failed. ``fate_unknown``: whether its effect may still happen."""

    step: str = ""
    code: str = ""
    fate_unknown: bool = False

    @classmethod
    def of(cls, failure: Result | None) -> Failure:
        return cls(**{key: value for key, value in (failure or {}).items() if key in cls._fields})


class Given(NamedTuple):
    """What a step is given: the options of handover_step."""

    known: Known
    turn: int
    failure: Failure
    let_in: Result
    # For each node that the step concerns, the result of a task on it.
    staged: Sequence[Result]
    stopped: Sequence[Result]
    configured: Sequence[Result]
    tried: Sequence[Result]
    started: Sequence[Result]
    put_back: Sequence[Result]
    sights: Sequence[Result]
    host_looks: Sequence[Result]
    # What earlier steps have seen.
    lock: Seen
    quiet: Seen
    read: Seen
    forwarded: Seen
    invalidated: Seen
    restored: Seen
    read_back: Seen
    serving: Seen
    chosen: Seen
    released: Seen

    @classmethod
    def of(cls, options: Result) -> Given:
        found: dict[str, Any] = {name: options.get(name) or [] for name in OF_NODES}
        found.update({name: Seen.of(options.get(name)) for name in OF_STEPS})
        failure, let_in = Failure.of(options.get("failure")), options.get("let_in") or {}
        return cls(Known.of(options["known"]), options.get("turn") or 0, failure, let_in, **found)

    @property
    def plan(self) -> ServicePlan:
        return self.known.plan


OF_NODES = ("staged", "stopped", "configured", "tried", "started", "put_back", "sights", "host_looks")
OF_STEPS = (
    "lock", "quiet", "read", "forwarded", "invalidated", "restored", "read_back", "serving", "chosen", "released",
)  # fmt: skip
