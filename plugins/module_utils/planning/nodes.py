# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node of a service, as the checks of a plan see it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple, TypedDict

from ..client_config.reading import LEADER
from ..findings import NAMED_NODE, Finding, FindingData
from ..node.files import switching
from ..readings import NodeReading
from ..refusal import Refusal
from ..serving_state import UNREAD, Serving, ServingSigns, ServingState, judge_serving
from ..snapshot import (
    HoldMarker,
    LastConfigSwitch,
    NodeConfigSummary,
    NodeInfo,
    NodeSnapshot,
    PlannedConfigChange,
    SocketEndpoints,
    WorkloadInfo,
)
from ..sources import EMBEDDED, HELD as HELD, format_timelock_source
from ..voters import LeaderBlock, Voter
from .timelock_use import TimelockUse, judge_timelock_use

EMBEDDED_MODES = ("embedded", "leader")
TIMELOCK = "timelock"
NOT_WRITABLE = "config-not-writable"

_START_SECONDS = 120.0
"""For how long a node counts as starting, if its probe does not tell its atlasdb_start_timeout."""


HEALTH_URL = "atlasdb_health_url"
SERVICE_PORTS = "atlasdb_service_ports"
READINESS_PROBE = "readinessProbe"
"""The settings by which a run tells that a node serves."""


class FleetNode(TypedDict, total=False):
    """A host of the group atlasdb_services, as fleet_plan takes it. The filter fleet_nodes makes it."""

    name: str
    service: str
    look: NodeSnapshot | None

    # Where it is, and what a run uses to hold and stop it. No two nodes may share one of these.
    host: str
    port: str
    is_local: bool
    workload: str
    viewpoint: list[str]
    config_path: str
    runtime_path: str
    unit: str
    whose_manager: str
    pid_file: str
    start_command: str
    stop_command: str

    # The options of its service, and as text all ``variables`` in which the service's nodes must agree.
    adopt_namespace: bool
    accept_unproven: str
    accept_identity: str
    accept_start_risk: str
    accept_jump: str
    accept_old_namespace: str
    reverse_margin: int
    confirmed_down: list[str]
    migration: str
    is_new: bool
    variables: dict[str, str]

    task_files: dict[str, str]
    """The path of each hook and of the clean-up, by option. It is empty if unreadable, or if -e sets it so."""
    set_by_playbook: list[str]
    """Those options that have their value from a playbook, which a printed command does not run."""
    unread_safeguards: dict[str, FindingData]
    """By option, why the run would not read a fence, hook or clean-up that the team has set."""

    # See annotate_nodes_with_services in plugin_utils/inventory/service_names.py.
    named: dict[str, str]
    in_group_of: list[str]
    hides_group: bool
    group: str | None

    addresses: list[str]
    """Those of its ``host``, where they are needed: it has no connection, and its store may be shared."""


class NodeProcess(NamedTuple):
    """The process of a node: see ProcessInfo. ``seen`` is False where nobody could look."""

    seen: bool
    running: bool = False
    older_than_file: bool = False
    listening_anywhere: bool = False
    listening: Sequence[int] = ()
    listening_own: Sequence[int] = ()
    sockets: Sequence[SocketEndpoints] = ()
    connected: Sequence[str] = ()
    connected_others: Sequence[str] = ()
    suspended: Sequence[int] = ()

    @classmethod
    def of(cls, info: Mapping[str, Any]) -> NodeProcess:
        return cls(bool(info), **{key: info[key] for key in cls._fields[1:] if info.get(key)})


@dataclass(frozen=True)
class Node:
    """One node of a service.

    ``mode`` is the timestamp source in the current file, or HELD for a hold. ``own_mode`` is the source in the node's
    own file, which for a held node is the kept one. Both are None if no configuration was read. ``facts`` is the whole
    result of client_config_info, or empty.
    """

    name: str
    facts: NodeSnapshot
    process: NodeProcess
    addresses: tuple[str, ...] = ()
    machine: str = ""
    adopts_namespace: bool = False

    @classmethod
    def of(cls, node: FleetNode) -> Node:
        facts = node["look"] or {}
        process = NodeProcess.of((facts.get("probe") or {}).get("process") or {})
        machine = "localhost" if node.get("is_local") else node.get("host", "")
        addresses = tuple(node.get("addresses") or ())
        return cls(node["name"], facts, process, addresses, machine, bool(node.get("adopt_namespace")))

    @property
    def config(self) -> NodeConfigSummary:
        """Its configuration, empty where none was read."""
        return self.facts.get("config") or {}

    @property
    def probe(self) -> NodeInfo:
        """The findings on the node other than its configuration."""
        return self.facts.get("probe") or {}

    @property
    def problems(self) -> list[Finding]:
        """What keeps it from being moved."""
        return [Finding.from_data(data) for data in self.facts.get("problems") or []]

    @property
    def objections(self) -> list[Finding]:
        """What speaks against stopping and starting it."""
        return [Finding.from_data(data) for data in self.probe.get("objections", [])]

    @property
    def workload(self) -> WorkloadInfo:
        """What only a workload of Kubernetes has; empty for a host."""
        return self.probe.get("workload") or {}

    @property
    def replicas(self) -> int:
        """How many processes of the service it stands for."""
        return self.workload.get("replicas", 1)

    @property
    def issuing_processes(self) -> int:
        """How many of its processes may be issuing timestamps. A pod that is being deleted does until it has ended."""
        ready = self.workload.get("ready", 0)
        return ready and ready + len(self.workload["ending"]) if self.workload else int(self.running)

    @property
    def voter(self) -> Voter:
        """Its part in an election, by the embedded file that it has, or would get in a rollback."""
        config, said = self.config, self.config.get("leader_block")
        is_plain = "embedded" in (self.mode, self.own_mode) or (self.own_mode == TIMELOCK and not config["former"])
        has_none = is_plain or config.get("leaderless") or config.get("leaders_back", 0) is None
        block = None if has_none else LeaderBlock.from_data(said) if said else LeaderBlock()
        if self.workload:
            return Voter(self.name, block, self.replicas, shared_file=self.probe.get("same_file") or "")
        return Voter(self.name, block, machine=self.machine)

    @property
    def mode(self) -> str | None:
        return self.config.get("mode")

    @property
    def is_absent(self) -> bool:
        """Whether no run can work on it, because of its host or its disk."""
        facts = self.facts
        is_lost = facts.get("unreachable") or (facts.get("failed") and facts.get("code") in (None, NOT_WRITABLE))
        return bool(is_lost) or any(problem.code == NOT_WRITABLE for problem in self.problems)

    @property
    def has_no_file(self) -> bool:
        """Whether its install configuration is seen to be gone. The service may read one that Ansible may not."""
        codes = [problem.code for problem in self.problems]
        return codes == ["config-missing"] and not self.probe.get("same_file")

    @property
    def own_mode(self) -> str | None:
        return self.config["shared"]["mode"] if self.config else None

    @property
    def namespace(self) -> str | None:
        return self.config.get("namespace")

    @property
    def store_servers(self) -> list[tuple[str | None, int]]:
        """Each host of PostgreSQL in its configuration, with its port. A host that only it can resolve is None."""
        way = self.config.get("way")
        return list(zip(way["hosts"], way["ports"])) if way else []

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
    def has_health_check(self) -> bool:
        """Whether anything asks the service itself if it is well."""
        return self.workload.get("is_probed", self.healthy is not None)

    @property
    def unset_probes(self) -> list[str]:
        """The settings that the node lacks, and by which a run would tell that it serves."""
        if not self.process.seen or self.has_health_check:
            return []
        if self.workload:
            return [READINESS_PROBE]
        return [HEALTH_URL] if self.is_verified or self.facts.get("ports") else [HEALTH_URL, SERVICE_PORTS]

    @property
    def is_verified(self) -> bool:
        """Whether its state rests on an answer, and not only on a process or an open port."""
        return self.has_health_check or self.probe.get("answered", False)

    @cached_property
    def serving(self) -> Serving:
        """Whether it serves, and why not."""
        if not self.process.seen:
            return UNREAD
        ports_of_strangers = self.probe["process"].get("lost_ports") or ()
        signs = ServingSigns(
            is_running=self.running,
            manager_state=self.probe.get("manager_state", ""),
            is_suspended=bool(self.process.suspended),
            named_ports=self.facts.get("ports") or (),
            own_ports=self.process.listening_own,
            listens_anywhere=self.process.listening_anywhere,
            is_port_in_use=bool(set(self.process.listening) - set(ports_of_strangers)),
            obstacle=self.probe.get("obstacle"),
            health=self.probe.get("health"),
            ready_pods=self.workload.get("ready", 0),
        )
        return judge_serving(signs)

    @property
    def serves(self) -> bool:
        """Whether it is proved to serve. One that is not may serve all the same: see ``serving``."""
        return self.serving.is_proved_to_serve

    @property
    def is_down(self) -> bool:
        """Whether it is seen to have a fault. That does not make a stop harmless: see ``serving``."""
        return self.serving.is_down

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
        return self.serving.state is ServingState.UNMANAGED

    @property
    def answers_without_port(self) -> bool:
        """Whether it answers, although it lacks a port of the inventory. No restart is likely to give it that port."""
        return self.serving.state is ServingState.PORT_IN_DOUBT and self.is_verified and not self.may_be_starting

    @property
    def is_stuck(self) -> bool:
        """Whether a restart may help a node that is not proved to serve: its process is past its start.

        No pod of it may be ready, nor one of a workload with the same file, since that would be stopped along.
        """
        if not self.running or self.may_be_starting or self.answers_without_port:
            return False
        return not (self.workload.get("ready") or self.workload.get("ready_beside"))

    @property
    def is_held_and_down(self) -> bool:
        """Whether its hold is intact, and no process of it runs."""
        return bool(self.probe.get("hold_intact")) and self.process.seen and not self.running

    @property
    def runs_old(self) -> bool:
        """Whether its process runs with its old configuration. A held one may not have stopped."""
        held_old = self.mode == HELD and self.own_mode != TIMELOCK
        return self.running and (self.mode in EMBEDDED_MODES or held_old)

    @cached_property
    def timelock_use(self) -> TimelockUse:
        """Whether it is on TimeLock, and what shows that."""
        return judge_timelock_use(self.facts)

    @property
    def serves_on_timelock(self) -> bool:
        """Whether it is proved both to serve and to be on TimeLock."""
        return self.serving.is_proved_to_serve and self.timelock_use.is_proved

    @property
    def may_be_on_timelock(self) -> bool:
        """Whether nothing rules out that it is on TimeLock, not even with a file or a process that was not seen."""
        if self.timelock_use is TimelockUse.NO_PROCESS:
            return self.serves_unseen
        return self.timelock_use is not TimelockUse.OTHER_FILE

    @property
    def anew(self) -> PlannedConfigChange:
        """What it would get now, if a run has given it its file for TimeLock; else empty."""
        return self.facts.get("anew") or {}

    @property
    def hold(self) -> HoldMarker:
        """The marker of its hold; empty if it is not held."""
        return self.probe.get("hold") or {}

    @property
    def obeyed_epoch(self) -> int:
        """The highest epoch that the node has obeyed; 0 if it has obeyed no run."""
        return (self.probe.get("epoch") or {}).get("epoch", 0)

    @property
    def switched(self) -> LastConfigSwitch:
        """The last change that a run made to the node's file; empty if there was none."""
        return self.probe.get("switched") or {}

    @property
    def is_put_back_to_run(self) -> bool:
        """Whether a run has put it back, and it ran before its hold. Each later put-back then starts it too."""
        return self.switched.get("how") == switching.PUT_BACK and bool(self.switched.get("was_running"))

    @property
    def was_switched_back(self) -> bool:
        """Whether a run has brought it to TimeLock, and its file is for embedded timestamps now."""
        return self.switched.get("how") == switching.SWITCHED and self.mode in EMBEDDED_MODES

    @property
    def has_old_file_deployed(self) -> bool:
        """Whether it is a workload whose file for TimeLock a deployment has replaced with an embedded one."""
        return self.was_switched_back and bool(self.workload.get("replaced"))

    @cached_property
    def reading(self) -> NodeReading:
        """What the gate gets to know of it. No plan has a part in that."""
        of_process = NodeReading(
            obeyed_epoch=self.obeyed_epoch,
            has_marker=bool(self.hold),
            was_restarted=self._was_restarted_by_last_run,
            is_held_and_down=self.is_held_and_down,
            is_running=self.running or self.serves_unseen,
            is_down=self.serving.state is ServingState.NO_PROCESS,
            serves=self.serving.is_proved_to_serve,
            is_absent=self.is_absent,
            has_unread_file=self._has_unread_file,
            has_no_file=self.has_no_file,
            taken=self.facts.get("taken"),
        )
        if not self.config:
            return of_process
        install = self.facts.get("content", {}).get("files", {}).get("install", {})
        return of_process._replace(
            source=format_timelock_source(self.namespace) if self.own_mode == TIMELOCK else EMBEDDED,
            sha256=(self.hold if self.mode == HELD else install).get("sha256"),
            voter=self.voter.as_data(),
            leader_count=self._leader_count,
            quorum=self.config.get("quorum") or 0,
            is_held=self.mode == HELD,
            may_use_former_file=self.timelock_use.may_use_former_file,
            is_reverted=self.has_old_file_deployed,
            was_on_timelock=self._has_or_had_timelock_file,
            is_adopted=self.adopts_namespace,
            was_running=self.running or bool(self.hold.get("was_running")),
        )

    @property
    def _leader_count(self) -> int | None:
        """How many nodes its embedded file lists as leaders: 0 for a placeholder, and None without a leader block."""
        if self.own_mode == LEADER:
            return self.config["shared"].get("leader_count")
        if "leaders_back" in self.config:
            return self.config["leaders_back"]
        # The status weighs a rollback by the kept file, since no look has planned the new one.
        block = self.voter.block
        return len(block.leaders) if block and block.leaders else None

    @property
    def _was_restarted_by_last_run(self) -> bool:
        obeyed = self.probe.get("epoch") or {}
        return bool(self.switched) and self.switched.get("run_id") == obeyed.get("run_id")

    @property
    def _has_unread_file(self) -> bool:
        """Whether its host was reached, and it could run with a file that was not read or that no run can hold."""
        if not self.probe or self.is_held_and_down:
            return False
        return not self.config or (bool(self.hold) and self.is_absent)

    @property
    def _has_or_had_timelock_file(self) -> bool:
        if self.own_mode == TIMELOCK:
            return True
        # The embedded files are kept at a switch to TimeLock, and outlast later changes.
        if self.switched.get("embedded"):
            return True
        return self.switched.get("how") not in (None, switching.PUT_BACK)

    def refusal(self, finding: Finding) -> Refusal:
        """Return a ``finding`` of its look as a refusal that names it."""
        return Refusal(finding.code, f"{self.name}: {finding.found}", finding.do, NAMED_NODE, finding.predicts_start)


def config_of(node: FleetNode) -> NodeConfigSummary:
    """The configuration of a ``node``, empty where none was read."""
    return (node["look"] or {}).get("config") or {}
