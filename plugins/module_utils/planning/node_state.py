# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a reading has found of each node, and the words for it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from .grouping import group_by_text
from .nodes import HELD, TIMELOCK, Node
from .service_plan import ServicePlan

SERVING, NOT_SERVING, DOWN, UNKNOWN = "serving", "not serving", "down", "unknown"
IN_PART = "serving in part"
"""The state of a workload of which some pods serve, and others do not."""

CLOCK_SECONDS = 1.0
"""The age of a process is not known more exactly."""


class NodeState(NamedTuple):
    """A node as it was read. ``state`` is SERVING, IN_PART, NOT_SERVING (it runs), DOWN or UNKNOWN."""

    state: str = UNKNOWN
    held: bool = False
    hold_undone: bool = False
    """Whether somebody has rewritten the file of a node that a run had held."""
    on_timelock: bool = False
    """Whether its own file is for TimeLock, and its process has read that file."""
    up_for: float | None = None
    read_at: float | None = None
    """When it was read, by the controller's clock."""
    cause: str | None = None
    """Why it does not serve, in a line from its log or its manager."""
    evidence: str | None = None
    start_timeout: float | None = None
    restarts: int = 0
    """How often something has restarted it by itself."""
    restarted_ago: float | None = None
    """The seconds since the last of these. Under a wrapper, ``up_for`` is the wrapper's age."""
    coming: bool = False
    """Whether its manager is about to start it by itself."""
    suspended: bool = False
    answers: bool = False
    """Whether its health URL answers, with whatever status."""
    health_timeout: float | None = None
    """For how many seconds its health URL was waited for, if no answer came in that time."""
    pods: Sequence[int] | None = None
    """How many pods of a workload serve, and how many it should have."""

    @classmethod
    def of(cls, node: Node) -> NodeState:
        if not node.process.seen or node.serves_unseen:
            return cls()
        # The configuration of a node whose disk is full or read-only is not read, and its hold is seen all the same.
        marked = node.mode == HELD if node.config else bool(node.hold)
        intact = bool(node.probe.get("hold_intact"))
        cause = node.probe.get("cause")
        ready, restarted_at = node.workload.get("ready"), node.probe.get("restarted_at")
        unwell = IN_PART if ready else NOT_SERVING
        return cls(
            state=DOWN if not node.running else unwell if node.is_down else SERVING,
            held=marked and intact,
            hold_undone=marked and not intact,
            on_timelock=node.own_mode == TIMELOCK and (marked or not node.process.older_than_file),
            up_for=node.up_for,
            read_at=taken["wall"] if (taken := node.facts.get("taken")) else None,
            cause=cause["line"] if cause else None,
            evidence=cause["evidence"] if cause else None,
            start_timeout=node.probe.get("start_timeout"),
            restarts=node.probe.get("restarts") or 0,
            restarted_ago=restarted_at and max(0.0, node.probe["clock"] - restarted_at),
            coming=bool(node.probe.get("coming")),
            suspended=bool(node.process.suspended),
            answers=bool((node.probe.get("health") or {}).get("status")),
            health_timeout=(node.probe.get("health") or {}).get("timeout"),
            pods=None if ready is None else [ready, node.replicas],
        )

    @property
    def age(self) -> float | None:
        """The seconds since its last start, whoever has started it."""
        return self.up_for if self.restarted_ago is None else self.restarted_ago

    @property
    def serves(self) -> bool:
        """Whether it serves at all: a workload does so with one pod."""
        return self.state in (SERVING, IN_PART)

    @property
    def description(self) -> str:
        """The state in words that need no manual."""
        if self.state == UNKNOWN:
            return "could not be read"
        if self.hold_undone:
            return f"configuration rewritten by somebody else, and {'down' if self.state == DOWN else 'started'}"
        if self.held:
            return "down, and kept from starting" if self.state == DOWN else "running, and kept from starting again"
        if self.serves:
            pods = " with {} of {} pods".format(*self.pods) if self.pods and self.state == IN_PART else ""
            return f"serving on TimeLock{pods}" if self.on_timelock else f"serving{pods}"
        return DOWN if self.state == DOWN else "running, but not serving"

    def has_restarted(self, seconds: float) -> bool:
        """Whether its process is younger than the ``seconds`` for which it should have served."""
        return self.up_for is not None and self.up_for < seconds - CLOCK_SECONDS


def states_of(plan: ServicePlan) -> dict[str, NodeState]:
    """The nodes of a service's ``plan``. One from the journal of an earlier release says nothing of them."""
    return {node: NodeState(**plan.node_states.get(node, {})) for node in plan.nodes}


def describe_nodes(states: Mapping[str, NodeState], instead: Mapping[str, str] | None = None) -> str:
    """The nodes, grouped by their state or by the words to say ``instead``: ``orders-1: down; orders-2: serving``."""
    texts = {**{node: one.description for node, one in states.items()}, **(instead or {})}
    return "; ".join(f"{nodes}: {text}" for text, nodes in group_by_text(texts))


def availability(states: Mapping[str, NodeState]) -> str | None:
    """Whether the service is "up", "down", or up in part; None if no node that serves was read, and one may."""
    found = [one.state for one in states.values()]
    if not any(one.serves for one in states.values()):
        return None if UNKNOWN in found else DOWN
    if set(found) == {SERVING}:
        return "up"
    serving, wanted = map(sum, zip(*(one.pods or (one.serves, 1) for one in states.values())))
    if all(one.pods for one in states.values()):
        return f"up, and serves with {serving} of {wanted} pods"
    return f"up on {serving} of {wanted} nodes"
