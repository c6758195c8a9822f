# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The immutable facts about a service that the plan's checks take as input."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Callable, List, Mapping

from ..bound import ACTIVE, INVALIDATED
from ..findings import Finding, note_accepted
from ..look import Config
from ..node.files import switching
from ..refusal import Refusal
from ..stores.record import Holder, Sides
from ..timelock.servers import in_common, places
from .nodes import TIMELOCK, Node
from .on_record import OnRecord
from .procedure import MIGRATION, Procedure, select_procedure
from .service_state import (
    BACKUP,
    MISPLACED,
    REST,
    Arrival,
    Handover,
    ServiceState,
    classify_arrival,
    classify_at_rest,
    classify_handover,
    classify_unfinished,
)
from .starts import timelock_side
from .store_look import StoreLook, never_held_a_bound

Findings = List[Finding]
"""What a check finds: refusals, and notes."""


@dataclass(frozen=True)
class Timelock:
    """TimeLock's answers: why it cannot be used, its namespaces, and the next timestamp of each queried namespace.

    ``silent`` are the listed servers that do not answer, each with the reason.
    """

    refusals: tuple[Refusal, ...]
    namespaces: tuple[str, ...]
    fresh: Mapping[str | None, int | Refusal]
    silent: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, facts: Mapping[str, Any]) -> Timelock:
        silent = facts.get("silent", {})
        return cls(tuple(facts["refusals"]), tuple(facts["namespaces"]), facts.get("fresh") or {}, silent)

    def asked(self, namespace: str | None) -> int | Refusal | None:
        """The next timestamp of ``namespace``, or the Refusal of that request; None if none was requested."""
        return self.fresh.get(namespace)

    def fresh_timestamp(self, namespace: str | None) -> int | None:
        found = self.asked(namespace)
        return found if isinstance(found, int) else None


@dataclass(frozen=True)
class Request:
    """What the operator asked for, and what the run knows besides."""

    direction: str
    servers: tuple[str, ...]
    repair: bool
    is_new: bool
    migration: str
    adopt_namespace: bool
    accept_unproven: str | None
    accept_identity: str | None
    rename_to: str | None
    highest_issued: str | None
    take_over: str | None
    holder_gone: Callable[[Holder], bool]
    holder_lives: Callable[[Holder], bool]
    is_young: Callable[[Holder], bool]
    refuse_suspended: Callable[[Holder, str], Refusal | None]
    known_clients: tuple[str, ...]
    other_clients: Mapping[str, list[str]]
    unidentified: tuple[str, ...]
    namespaces: Mapping[str, str | None]
    """The namespaces of the other services, by name."""
    resolve: Callable[[str], list[str]]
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
    task_file_options: str = ""
    """The -e that a command for the service needs: see checks/task_files.py."""
    hosts: Mapping[str, str] = field(default_factory=dict)
    """The host of each node, as the inventory has it."""

    @property
    def procedure(self) -> Procedure:
        """The procedure that is asked for, or with ``puts_back`` the one to undo."""
        return select_procedure(self.direction, self.rehearsal, self.repair)

    @property
    def timelock_is_lost(self) -> bool:
        """Whether the rollback is to do without TimeLock, which cannot be asked what it gave out."""
        return self.procedure.reactivates_bound and self.highest_issued is not None

    def unless_accepted(self, refusal: Refusal) -> Finding:
        """The ``refusal``, or a note instead if the operator accepts missing proofs."""
        return note_accepted(self.accept_unproven, refusal.found) if self.accept_unproven else refusal


@dataclass(frozen=True)
class Service:
    """All that was read of one service. ``absent`` names further nodes, which the run goes on without."""

    name: str
    nodes: tuple[Node, ...]
    store: StoreLook
    timelock: Timelock
    request: Request
    absent: tuple[str, ...] = ()
    confirmed_down: tuple[str, ...] = ()
    """The nodes for which the operator's confirmation stands in for a proof: see confirmation.py."""

    @cached_property
    def record(self) -> OnRecord:
        return OnRecord(self.store.get("record") or {})

    @cached_property
    def state(self) -> ServiceState:
        """Where the service stands, by its record, its store and its nodes' files."""
        if self.record.unfinished:
            return classify_unfinished(self.record.procedure, self.store_state, self.handover)
        return classify_at_rest(self.store_state, self.arrival, self.needed_repair, self._modes, self.embedded)

    @cached_property
    def handover(self) -> Handover:
        """What the record proves of the store's invalidation."""
        return classify_handover(self.store_state, self.store.get("backup"), self.store.get("bound"), self.record)

    @cached_property
    def arrival(self) -> Arrival:
        """How far the service has arrived on TimeLock."""
        if self.store_state is not None and self.never_had_a_table:
            return Arrival.COMPLETE
        return classify_arrival(self.handover, self.record.unfinished, self._modes, self.embedded)

    @property
    def has_arrived(self) -> bool:
        """Whether the service is on TimeLock with no node held, whoever has brought it there."""
        return self.arrival is Arrival.COMPLETE

    @cached_property
    def nodes_with_old_file(self) -> list[str]:
        """The names of the workloads that have an embedded file again, with which no pod can have had a timestamp."""
        is_migrated = self.handover is Handover.FINISHED and not self.state.is_leaving_namespace
        return [node.name for node in self.read if is_migrated and node.has_old_file_deployed]

    @property
    def _modes(self) -> list[str | None]:
        return [node.mode for node in self.nodes]

    @cached_property
    def noted_sides(self) -> Sides:
        """The record's sides; empty if there are none, or if a later write may be missing.

        A failover may have lost one. And an earlier release takes the lock without writing them: they then count only
        if nodes are still held, and none has obeyed that run.
        """
        noted = self.record.document.get("sides") or Sides()
        if not noted or noted.get("timeline") != (self.store.get("identity") or {}).get("timeline"):
            return {}
        is_untouched = any(node.hold for node in self.nodes) and self.record.unfinished
        is_untouched = is_untouched and max(node.obeyed_epoch for node in self.nodes) == noted.get("epoch")
        return noted if noted.get("epoch") == self.record.epoch or is_untouched else {}

    @cached_property
    def sides_on_record(self) -> Mapping[str, str]:
        """Where each node may live that the record knows. ``sides.sides_now`` narrows that by what was read."""
        sides = self.noted_sides.get("nodes") or self.record.sides_by_outcome
        return {name: side for name, side in sides.items() if name not in self.gone}

    @cached_property
    def gone(self) -> list[str]:
        """The nodes that leave the record: they could not be read, and the operator has confirmed them to be down."""
        return [name for name in self.confirmed_down if name not in (*self.names, *self.absent)]

    @cached_property
    def is_cornered(self) -> bool:
        """Whether an unfinished rollback or rename back waits for an absent node on the namespace that it leaves.

        It has then let no node start elsewhere, so the service can turn around and join that node.
        """
        document = self.record.document
        renames_back = self.state is ServiceState.RENAMING and document.get("renames_back")
        goes_back = self.state is ServiceState.ROLLING_BACK or renames_back
        if not goes_back or not self.invalidated or document.get("highest_issued"):
            return False
        present, left = [node.name for node in self.nodes if not node.is_absent], timelock_side(document["namespace"])
        return any(side == left for name, side in self.sides_on_record.items() if name not in present)

    @property
    def turns_around(self) -> bool:
        """Whether the request takes a cornered service to the namespace that its unfinished run was leaving."""
        migrates = self.request.procedure is MIGRATION
        is_asked = migrates if self.state is ServiceState.ROLLING_BACK else self.is_to_be_renamed_back
        return self.is_cornered and is_asked

    @cached_property
    def names(self) -> list[str]:
        return [node.name for node in self.nodes]

    @property
    def replicas(self) -> int:
        return sum(node.replicas for node in self.nodes) + len(self.absent)

    @property
    def quorum(self) -> int:
        """The number of nodes that must be up before one leads and issues timestamps; all nodes if unknown."""
        quorum = max(node.config.get("quorum", 1) or self.replicas for node in self.nodes)
        # The status weighs a rollback without the leader block that would come back. That needs a majority at least.
        is_read = self.embedded or self.leaderless or any("leaders_back" in node.config for node in self.read)
        return self.replicas // 2 + 1 if quorum == 1 and not is_read else quorum

    @cached_property
    def leaderless(self) -> list[str]:
        """The names of the nodes whose embedded file has no leader block. Each is a timestamp service of its own."""
        return [node.name for node in self.read if node.config.get("leaderless")]

    @property
    def has_rival_nodes(self) -> bool:
        """Whether its nodes must not all run embedded: there are several, and one has no leader block."""
        return self.live and bool(self.leaderless) and len(self.nodes) > 1

    @cached_property
    def read(self) -> list[Node]:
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
    def config(self) -> Config:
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
    def store_state(self) -> str | None:
        """The state of the store; None if it could not be read."""
        return self.store.get("state")

    @property
    def invalidated(self) -> bool:
        return self.store_state == INVALIDATED

    @property
    def live(self) -> bool:
        """Whether the bound can be used by embedded nodes."""
        return self.store_state == ACTIVE or bool(self.store.get("guarded"))

    @property
    def must_be_healthy(self) -> bool:
        """Whether every node must serve. Health proves nothing, so only a migration that has not begun asks for it."""
        return not (self.request.procedure.leaves_namespace or self.record.unfinished or self.is_joined)

    @cached_property
    def is_joined(self) -> bool:
        """Whether the request is to migrate further nodes of a service that a finished run has left on TimeLock."""
        record = self.record
        has_ended = self.handover in (Handover.FINISHED, Handover.WITHOUT_BOUND)
        is_there = has_ended and not (record.unfinished or record.left_embedded)
        return self.request.procedure.starts_embedded and is_there and bool(self.embedded or self.absent)

    @cached_property
    def on_timelock(self) -> list[str]:
        """The names of the nodes whose file is one for TimeLock."""
        return [node.name for node in self.read if node.mode == TIMELOCK]

    @cached_property
    def embedded(self) -> list[str]:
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
        unknown = not self.request.procedure.leaves_namespace and not self.record.document.get("namespace")
        listed = self.namespace in self.timelock.namespaces
        return absent and unknown and listed and self.whole and self.all_on_timelock

    @cached_property
    def needed_repair(self) -> str | None:
        """The repair needed: BACKUP, REST or None. An unfinished repair keeps its recorded kind.

        A service does not count as half migrated if a run has brought it to TimeLock and no later run took it back.
        Nor does it if its clients recorded timestamps above the backup, since those came from TimeLock.
        """
        store, record = self.store, self.record
        if self.store_state is None or not (self.whole or self.request.repair):
            return None
        if record.unfinished and record.document.get("repair"):
            return record.document.get("repair")
        if store["code"] == MISPLACED:
            return BACKUP
        if not self.invalidated or store["code"]:
            return None
        if any(int(one["number"]) > (store["backup"] or 0) for one in store["corroboration"]):
            return None
        switched = any(node.mode == TIMELOCK for node in self.read)
        return REST if not switched and self.no_run_switched else None

    @cached_property
    def began_on_timelock(self) -> bool:
        """Whether the store looks as if its client never had an embedded timestamp service.

        An unfinished rollback or rename can have begun on such a store only if that was true.
        """
        elsewhere = self.state.is_leaving_namespace
        return (never_held_a_bound(self.store) and (self.has_arrived or elsewhere)) or self.never_had_a_table

    @cached_property
    def no_run_switched(self) -> bool:
        """Whether no known run has brought the service to TimeLock, or left it there.

        The evidence is the record and the last change to each node's file.
        """
        left_embedded = self.record.left_embedded
        if self.record.document.get("namespace") and not left_embedded:
            return False
        unused = (None, switching.REVERSED, switching.PUT_BACK) if left_embedded else (None,)
        return all(node.switched.get("how") in unused for node in self.read)

    @cached_property
    def same_cluster(self) -> bool:
        """Whether the TimeLock on record is the one that is listed.

        One server in common is enough: they are replaced one by one. It may go by another name for the same address.
        """
        lists = self.record.document.get("servers") or [], list(self.request.servers)
        return bool(in_common(*lists) or set.intersection(*map(self._endpoints, lists)))

    def _endpoints(self, urls: list[str]) -> set[tuple[str, int, str]]:
        return {(address, port, path) for host, port, path in places(urls) for address in self.request.resolve(host)}

    @cached_property
    def holder(self) -> Holder | None:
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
        return self.record.document.get("rename_to") if self.state is ServiceState.RENAMING else None

    @cached_property
    def renamed(self) -> list[str]:
        """The names of the nodes that already have the target namespace of an unfinished rename."""
        return [node.name for node in self.read if node.namespace == self.renaming_to]

    @cached_property
    def is_forwarded(self) -> bool:
        """Whether the target namespace of an unfinished rename is known to have been brought above the other one."""
        if self.renaming_to is None:
            return False
        sides = self.record.document.get("sides") or Sides()
        is_on_record = timelock_side(self.renaming_to) in (sides.get("open"), *sides.get("nodes", {}).values())
        return bool(self.renamed or self.record.document.get("renames_back") or is_on_record)

    @cached_property
    def may_be_renamed(self) -> bool:
        """Whether any node may have used the target namespace of an unfinished rename, even one that is gone now."""
        if self.renaming_to is None:
            return False
        if self.is_forwarded or self.noted_sides:
            return self.is_forwarded or bool(self.noted_sides.get("renamed"))
        return not set(self.record.document["nodes"]) <= {node.name for node in self.read}

    @property
    def is_to_be_renamed_back(self) -> bool:
        """Whether the request is to undo an unfinished rename, by a rename to the namespace that it was leaving.

        Only a namespace that was brought above the other one can be left.
        """
        document = self.record.document
        asked = self.request.procedure.enters_new_namespace and self.request.rename_to == document.get("renamed_from")
        return asked and self.is_forwarded and (self.is_cornered or not document.get("renames_back"))

    @cached_property
    def lost_its_invalidation(self) -> bool:
        """Whether the store is as an unfinished migration found it, although nodes are on TimeLock.

        A failover has lost the later writes, or an older copy was restored. No node that could use the store runs.
        """
        if not self.whole or not self.on_timelock or not self.record.is_ts(self.store.get("bound")):
            return False
        return not any(node.running for node in self.nodes if node.mode != TIMELOCK)
