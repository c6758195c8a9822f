# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node of a service, as the checks of a plan see it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from ..node.files import switching

EMBEDDED_MODES = ("embedded", "leader")
TIMELOCK = "timelock"
HELD = "held"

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


def config_of(node: Mapping) -> Mapping:
    """The configuration of a ``node`` as fleet_plan takes it, empty where none was read."""
    return (node["look"] or {}).get("config") or {}
