# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The immutable facts about a service that the plan's checks take as input."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Callable, Iterable, Mapping

from ..bound import ACTIVE, INVALIDATED
from ..node.files import switching
from ..refusal import Refusal
from ..timelock.servers import in_common, places

MIGRATE = "migrate"
REVERSE = "reverse"
RENAME = "rename"
NEW_LIST = "new list"
"""Another list of TimeLock's servers, for nodes that stay there."""
REHEARSE = "rehearse"
"""A migration up to its point of no return, after which the service is put back."""
GO_BACK = "put back"
"""The end of an unfinished run before its point of no return: the held nodes start as they were."""
START = "start"
"""The start of a migrated service's nodes that are down, by the procedure of NEW_LIST."""
MOVES = (MIGRATE, REVERSE, RENAME, NEW_LIST, REHEARSE, GO_BACK, START)
"""What a run can do with a service."""

WHOLE, ROLLING = "whole", "rolling"
"""The kinds of a rehearsal: all nodes together, or one at a time."""

EMBEDDED_MODES = ("embedded", "leader")
TIMELOCK = "timelock"
HELD = "held"


OF_TIMELOCK = "TimeLock: "
"""The prefix of a note about TimeLock itself, which applies to every service."""

NOTHING = "nothing"
NEW = "new"
REFUSED = "refused"
LEFT_ALONE = "left alone"
"""The other values of a service's ``todo`` in the plan."""

MIGRATED = "migrated"
RENAMED = "renamed"
REVERSED = "reversed"
REHEARSED = "rehearsed"
"""How a run ended, as the record has it."""

WAS_PUT_BACK = "put back"
"""How the outcome on record begins if a run has failed, and has given the nodes their previous files."""


_START_SECONDS = 120.0
"""For how long a node counts as starting, if its probe does not tell its atlasdb_start_timeout."""


@dataclass(frozen=True)
class Process:
    """The process of a node, as its probe saw it. ``seen`` is False where nobody could look."""

    seen: bool
    running: bool
    older_than_file: bool
    listening_anywhere: bool
    listening: tuple
    listening_own: tuple
    sockets: tuple
    connected: tuple
    connected_others: tuple
    suspended: tuple

    @classmethod
    def of(cls, facts: Mapping) -> Process:
        """Build from ``process`` in a result of node_info, which may be empty."""
        lists = ("listening", "listening_own", "sockets", "connected", "connected_others", "suspended")
        running, older, anywhere = (
            bool(facts.get(key)) for key in ("running", "older_than_file", "listening_anywhere")
        )
        return cls(bool(facts), running, older, anywhere, *(tuple(facts.get(key) or ()) for key in lists))


@dataclass(frozen=True)
class Node:
    """One node of a service.

    ``mode`` is the timestamp source in the current file, or HELD for a hold. ``own_mode`` is the source in the node's
    own file, which for a held node is the kept one. Both are None if no configuration was read. ``facts`` is the whole
    result of client_config_info, or empty.
    """

    name: str
    facts: Mapping
    process: Process
    addresses: tuple = ()

    @classmethod
    def of(cls, node: Mapping) -> Node:
        """From a node as fleet_plan takes it."""
        facts = node["look"] or {}
        process = Process.of((facts.get("probe") or {}).get("process") or {})
        return cls(node["name"], facts, process, tuple(node.get("addresses") or ()))

    @property
    def config(self) -> Mapping:
        """Its configuration, empty where none was read."""
        return self.facts.get("config") or {}

    @property
    def probe(self) -> Mapping:
        """The findings on the node other than its configuration."""
        return self.facts.get("probe") or {}

    @property
    def workload(self) -> Mapping:
        """What only a workload of Kubernetes has; empty for a host."""
        return self.probe.get("workload") or {}

    @property
    def replicas(self) -> int:
        """How many processes of the service it stands for."""
        return self.workload.get("replicas", 1)

    @property
    def mode(self) -> str | None:
        return self.config.get("mode")

    @property
    def own_mode(self) -> str | None:
        return self.config["shared"]["mode"] if self.config else None

    @property
    def namespace(self) -> str | None:
        return self.config.get("namespace")

    @property
    def running(self) -> bool:
        """Whether its process is known to run."""
        return self.process.running

    @property
    def healthy(self) -> bool | None:
        """What its health URL says; None where there is none."""
        health = self.probe.get("health")
        return None if health is None else health["ok"]

    @property
    def up(self) -> bool | None:
        """Whether the node runs and passes its health check, if it has one; None if the process was not inspected."""
        return self.running and self.healthy is not False if self.process.seen else None

    @property
    def serves(self) -> bool:
        """Whether the node is up, is not suspended, and listens on all its ports."""
        closed = set(self.facts.get("ports") or ()) - set(self.process.listening_own)
        return bool(self.up) and not closed and not self.process.suspended

    @property
    def is_down(self) -> bool:
        """Whether the node is seen not to serve. One that listens on other ports may be named wrongly, and serve."""
        hangs = self.process.suspended or not (self.serves or self.healthy or self.process.listening_anywhere)
        return self.process.seen and not self.serves_unseen and bool(not self.up or hangs)

    @property
    def was_seen(self) -> bool:
        """Whether its process runs, or a run has seen it before a stop and has kept that on the node."""
        return self.running or bool(self.probe.get("seen_before"))

    @property
    def up_for(self) -> float | None:
        """The age of the process in seconds, by the node's clock; None if no process runs or its age is unknown."""
        started, now = self.probe.get("process", {}).get("started_at"), self.probe.get("clock")
        return None if started is None or now is None else max(0.0, now - started)

    @property
    def may_be_starting(self) -> bool:
        """Whether its process began a moment ago, and is not yet both connected to something and listening."""
        young = self.up_for is not None and self.up_for <= self.probe.get("start_timeout", _START_SECONDS)
        at_work = (self.process.sockets or self.workload) and self.process.listening_anywhere
        return self.running and young and not at_work and not self.process.suspended

    @property
    def serves_unseen(self) -> bool:
        """Whether it serves although its service manager shows no process of it."""
        listening = set(self.process.listening) - set(self.probe.get("process", {}).get("lost_ports") or ())
        return self.process.seen and not self.running and bool(listening or self.healthy)

    @property
    def is_held_and_down(self) -> bool:
        """Whether its hold is intact, and no process of it runs."""
        return bool(self.probe.get("hold_intact")) and self.process.seen and not self.running

    @property
    def runs_old(self) -> bool:
        """Whether its process runs with its old configuration. A held one may not have stopped."""
        held_old = self.mode == HELD and self.own_mode != TIMELOCK
        return self.running and (self.mode in EMBEDDED_MODES or held_old)

    @property
    def runs_on_timelock(self) -> bool:
        """Whether its process runs with a configuration for TimeLock."""
        return self.running and self.own_mode == TIMELOCK

    @property
    def may_be_on_timelock(self) -> bool:
        """Whether the node runs on TimeLock, or that cannot be ruled out."""
        return not self.config or self.runs_on_timelock or (self.own_mode == TIMELOCK and self.serves_unseen)

    @property
    def obeyed_epoch(self) -> int:
        """The highest epoch that the node has obeyed; 0 if it has obeyed no run."""
        return (self.probe.get("epoch") or {}).get("epoch", 0)

    @property
    def switched(self) -> Mapping:
        """The last change that a run made to the node's file; empty if there was none."""
        return self.probe.get("switched") or {}

    @property
    def was_switched_back(self) -> bool:
        """Whether a run has brought it to TimeLock, and its file is for embedded timestamps now."""
        return self.switched.get("how") == switching.SWITCHED and self.mode in EMBEDDED_MODES


@dataclass(frozen=True)
class Record:
    """The record of a service: its lock, and what runs wrote down."""

    document: Mapping

    def get(self, key: str, otherwise: Any = None) -> Any:
        return self.document.get(key, otherwise)

    @property
    def unfinished(self) -> bool:
        """Whether a run that did not finish is on record."""
        return bool(self.document.get("unfinished"))

    @property
    def began(self) -> str | None:
        """The direction of the unfinished run: MIGRATE, REVERSE or RENAME."""
        return self.document.get("direction", MIGRATE) if self.unfinished else None

    @property
    def is_being_put_back(self) -> bool:
        """Whether abort.yml has begun to put the unfinished run back."""
        return self.unfinished and bool(self.document.get("aborted"))

    @property
    def epoch(self) -> int:
        return self.document.get("epoch", 0)

    def holder_of_another(self, take_over: str | None, holder_gone: Callable[[dict], bool]) -> dict | None:
        """The holder of the service's lock, if it blocks this run."""
        holder = self.document.get("holder")
        if not holder or holder["run_id"] == take_over or holder_gone(holder):
            return None
        return holder

    @property
    def left_embedded(self) -> bool:
        """Whether the last run left the service with its embedded timestamps.

        That run was a rollback, or a migration that put the service back.
        """
        outcome, procedure = self.document.get("outcome"), self.document.get("direction", MIGRATE)
        return not self.unfinished and (
            outcome == REVERSED or (procedure == MIGRATE and outcome not in (None, MIGRATED))
        )

    @property
    def client_may_migrate(self) -> bool:
        """Whether an unfinished run has started a node that migrates its service itself, and may do so at any time."""
        return self.began == MIGRATE and bool(self.document.get("own_migration"))

    def is_ts(self, number: int | None) -> bool:
        """Whether ``number`` is the TS of a migration that did not finish."""
        ts = (self.document.get("numbers") or {}).get("bound")
        return self.began == MIGRATE and ts is not None and number is not None and int(ts) == int(number)


@dataclass(frozen=True)
class Timelock:
    """TimeLock's answers: why it cannot be used, its namespaces, and the next timestamp of each queried namespace.

    ``silent`` are the listed servers that do not answer, each with the reason.
    """

    refusals: tuple
    namespaces: tuple
    fresh: Mapping
    silent: tuple = ()

    @classmethod
    def of(cls, facts: Mapping) -> Timelock:
        silent = tuple(facts.get("silent", ()))
        return cls(tuple(facts["refusals"]), tuple(facts["namespaces"]), facts.get("fresh") or {}, silent)

    def asked(self, namespace: str | None) -> Any:
        """The next timestamp of ``namespace``, or the Refusal of that request; None if none was requested."""
        return self.fresh.get(namespace)

    def fresh_timestamp(self, namespace: str | None) -> int | None:
        found = self.asked(namespace)
        return found if isinstance(found, int) else None


@dataclass(frozen=True)
class Request:
    """What the operator asked for, and what the run knows besides."""

    direction: str
    servers: tuple
    repair: bool
    is_new: bool
    migration: str
    adopt_namespace: bool
    accept_unproven: str | None
    accept_identity: str | None
    rename_to: str | None
    highest_issued: str | None
    take_over: str | None
    holder_gone: Callable[[dict], bool]
    holder_lives: Callable[[dict], bool]
    is_young: Callable[[dict], bool]
    refuse_suspended: Callable[[dict, str], Refusal | None]
    known_clients: tuple
    other_clients: Mapping
    unidentified: tuple
    namespaces: Mapping
    """The namespaces of the other services, by name."""
    resolve: Callable[[str], list]
    """The addresses of a host."""
    rehearsal: str | None = None
    """WHOLE or ROLLING, if the migration is only rehearsed."""
    server_version: str | None = None
    puts_back: bool = False
    """Whether the unfinished run in this ``direction`` is put back."""
    starts_only: bool = False
    """Whether NEW_LIST is only to start the nodes that are down."""
    limit: str = ""
    """The pattern for --limit that selects the service's nodes."""

    @property
    def timelock_is_lost(self) -> bool:
        """Whether the rollback is to do without TimeLock, which cannot be asked what it gave out."""
        return self.direction == REVERSE and self.highest_issued is not None

    def unless_accepted(self, refusal: Refusal) -> Refusal | str:
        """The ``refusal``, or a note instead if the operator accepts missing proofs."""
        return note_accepted(self.accept_unproven, refusal) if self.accept_unproven else refusal


@dataclass(frozen=True)
class Course:
    """The actions that a run would take on a service unless refused, and the state that it therefore expects.

    ``stop`` are the nodes to stop, and ``watched`` those of them whose sessions the store must show now.
    ``changes_store`` says whether the run needs rights to change the store. ``held`` and ``down`` say whether nodes may
    already be held or down. ``turns`` is as in_turns gives it, if the run takes one node at a time. ``left_out``
    are the nodes that the run will not start, each with the reason. With ``only_back`` one of them cannot be proved
    gone, so the run can only put the others back.
    """

    todo: str
    stop: tuple
    watched: tuple
    changes_store: bool
    held: bool
    down: bool
    turns: tuple = ()
    left_out: Mapping[str, Refusal] = field(default_factory=dict)
    only_back: bool = False


def in_turns(down: list, nodes: list) -> tuple:
    """The nodes of each turn. Those that are ``down`` come first and together, so that none keeps another one down."""
    return (*([down] if down else []), *([node] for node in nodes if node not in down))


@dataclass(frozen=True)
class Service:
    """All that was read of one service.

    ``store`` joins the results of timestamp_info and kvs_sessions_info, or has a ``refusal``; it is empty where no
    configuration said where the store is. ``absent`` names further nodes, which the run goes on without.
    """

    name: str
    nodes: tuple
    store: Mapping
    timelock: Timelock
    request: Request
    absent: tuple = ()

    @cached_property
    def record(self) -> Record:
        return Record(self.store.get("record") or {})

    @cached_property
    def sides_on_record(self) -> Mapping[str, str]:
        """Where each node may live, as the unfinished run has written down: see sides.py.

        That says nothing once another run has had the lock without writing it anew, as an earlier release does. Nor
        does it after a failover, which may have lost the last write.
        """
        noted, timeline = self.record.get("sides") or {}, (self.store.get("identity") or {}).get("timeline")
        is_current = noted.get("epoch") == self.record.epoch and noted.get("timeline") == timeline
        return noted["nodes"] if self.record.unfinished and is_current else {}

    @cached_property
    def names(self) -> list:
        return [node.name for node in self.nodes]

    @property
    def replicas(self) -> int:
        return sum(node.replicas for node in self.nodes) + len(self.absent)

    @property
    def quorum(self) -> int:
        """The number of nodes that must be up before one leads and issues timestamps; all nodes if unknown."""
        return max(node.config.get("quorum", 1) or self.replicas for node in self.nodes)

    @cached_property
    def read(self) -> list:
        """The nodes whose configuration was read."""
        return [node for node in self.nodes if node.config]

    @property
    def whole(self) -> bool:
        """Whether the configuration of every node was read."""
        return len(self.read) == len(self.nodes)

    @property
    def is_down(self) -> bool:
        """Whether every node was looked at, and none serves."""
        return all(node.is_down and not node.workload.get("ready") for node in self.nodes)

    @property
    def config(self) -> Mapping:
        """The configuration of the first node that was read."""
        return self.read[0].config if self.read else {}

    @property
    def namespace(self) -> str | None:
        return self.config.get("namespace")

    @property
    def fresh_timestamp(self) -> int | None:
        """The next timestamp of its namespace, where TimeLock was asked and gave one."""
        return self.timelock.fresh_timestamp(self.namespace)

    @property
    def state(self) -> str | None:
        """The state of the store; None if it could not be read."""
        return self.store.get("state")

    @property
    def invalidated(self) -> bool:
        return self.state == INVALIDATED

    @property
    def live(self) -> bool:
        """Whether the bound can be used by embedded nodes."""
        return self.state == ACTIVE or bool(self.store.get("guarded"))

    @property
    def must_be_healthy(self) -> bool:
        """Whether every node must serve. Health proves nothing, so only a migration that has not begun asks for it."""
        return self.request.direction not in (REVERSE, RENAME) and not self.record.unfinished

    @cached_property
    def on_timelock(self) -> list:
        """The names of the nodes whose file is one for TimeLock."""
        return [node.name for node in self.read if node.mode == TIMELOCK]

    @cached_property
    def embedded(self) -> list:
        """The names of the nodes whose own file is for embedded timestamps."""
        return [node.name for node in self.read if node.own_mode != TIMELOCK]

    @property
    def all_on_timelock(self) -> bool:
        """Whether at least one configuration was read, and all that were read are for TimeLock."""
        return {node.mode for node in self.read} == {TIMELOCK}

    @cached_property
    def never_had_a_table(self) -> bool:
        """Whether a client that began on TimeLock has made no timestamp table.

        On PostgreSQL a client creates none before 0.253.2, or if it used to take timestamps from another service.
        """
        absent = self.store.get("code") == "bound-absent" and not self.store["empty_table"]
        unknown = self.request.direction in (MIGRATE, NEW_LIST) and not self.record.get("namespace")
        listed = self.namespace in self.timelock.namespaces
        return absent and unknown and listed and self.whole and self.all_on_timelock

    @cached_property
    def done(self) -> bool:
        """Whether the service is on TimeLock, whoever has brought it there."""
        on_timelock = self.invalidated and self.all_on_timelock and not self.record.unfinished
        return self.state is not None and (on_timelock or self.never_had_a_table)

    @cached_property
    def began_on_timelock(self) -> bool:
        """Whether the store looks as if its client never had an embedded timestamp service.

        An unfinished rollback or rename can have begun on such a store only if that was true.
        """
        elsewhere = self.record.began in (REVERSE, RENAME)
        return (never_held_a_bound(self.store) and (self.done or elsewhere)) or self.never_had_a_table

    @cached_property
    def no_run_switched(self) -> bool:
        """Whether no known run has brought the service to TimeLock, or left it there.

        The evidence is the record and the last change to each node's file.
        """
        left_embedded = self.record.left_embedded
        if self.record.get("namespace") and not left_embedded:
            return False
        unused = (None, switching.REVERSED, switching.PUT_BACK) if left_embedded else (None,)
        return all(node.switched.get("how") in unused for node in self.read)

    @property
    def same_cluster(self) -> bool:
        """Whether the TimeLock on record is the one that is listed.

        One server in common is enough: they are replaced one by one. It may go by another name for the same address.
        """
        lists = self.record.get("servers") or [], list(self.request.servers)
        return bool(in_common(*lists) or set.intersection(*map(self._endpoints, lists)))

    def _endpoints(self, urls: list) -> set:
        return {(address, port, path) for host, port, path in places(urls) for address in self.request.resolve(host)}

    @cached_property
    def holder(self) -> dict | None:
        """The holder of the service's lock, if it blocks this run."""
        return self.record.holder_of_another(self.request.take_over, self.request.holder_gone)

    @property
    def run_is_at_it(self) -> bool:
        """Whether a live run holds the service now.

        A run on another controller cannot be checked, so it counts as live while its lock is young.
        """
        return self.holder is not None and self.request.is_young(self.holder)

    @cached_property
    def renaming_to(self) -> str | None:
        """The target namespace of an unfinished rename."""
        return self.record.get("rename_to") if self.record.began == RENAME else None

    @cached_property
    def renamed(self) -> list:
        """The names of the nodes that already have the target namespace of an unfinished rename."""
        return [node.name for node in self.read if node.namespace == self.renaming_to]

    @property
    def is_to_be_renamed_back(self) -> bool:
        """Whether the request is to undo an unfinished rename, by a rename to the namespace that it was leaving.

        Only a namespace that was brought above the other one can be left, and a renamed node shows that it was.
        """
        asked = self.request.direction == RENAME and self.request.rename_to == self.record.get("renamed_from")
        return asked and self.renaming_to is not None and bool(self.renamed) and not self.record.get("renames_back")

    @cached_property
    def lost_its_invalidation(self) -> bool:
        """Whether the store is as an unfinished migration found it, although nodes are on TimeLock.

        A failover has lost the later writes, or an older copy was restored. No node that could use the store runs.
        """
        if not self.whole or not self.on_timelock or not self.record.is_ts(self.store.get("bound")):
            return False
        return not any(node.running for node in self.nodes if node.mode != TIMELOCK)


def never_held_a_bound(store: Mapping) -> bool:
    """Whether ``store`` (a result of timestamp_info) looks as if its client began on TimeLock."""
    return store.get("code") == "bound-unreadable" and bool(store.get("empty_table"))


def config_of(node: Mapping) -> Mapping:
    """The configuration of a ``node`` as fleet_plan takes it, empty where none was read."""
    return (node["look"] or {}).get("config") or {}


def note_accepted(reason: str | None, refusal: Refusal) -> str:
    """The note on a ``refusal`` that the operator has accepted for this ``reason``."""
    return f"{ACCEPTED} ({reason}): {refusal.found}"


ACCEPTED = "accepted unproven"
"""The prefix of a note that says what was accepted without a proof, and why."""


def asks_for_fence(store: Mapping) -> bool:
    """Whether the inventory names a new login for the ``store``, so that a migration shuts the old one out."""
    return bool((store.get("fence") or {}).get("new"))


def grouped(pairs: Iterable[tuple]) -> dict:
    """Each key of the (key, value) ``pairs`` with the list of its values, both in the order of the pairs."""
    found: dict = {}
    for key, value in pairs:
        found.setdefault(key, []).append(value)
    return found
