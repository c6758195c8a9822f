# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The observed state of each node of a service, such as serving or down, and its description for people."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ..serving_state import ServingState
from .grouping import group_by_text
from .nodes import HELD, TIMELOCK, Node
from .service_plan import ServicePlan

SERVING, NOT_SERVING, DOWN, UNKNOWN = "serving", "not serving", "down", "unknown"
PARTLY_SERVING = "serving in part"
"""The state of a workload of which some pods serve, and others do not."""
UNVERIFIED = "unverified"

PROCESS_AGE_TOLERANCE_SECONDS = 1.0
"""The uncertainty, in seconds, with which the age of a process is known."""


class NodeState(NamedTuple):
    """A node's observed state. ``state`` is SERVING, PARTLY_SERVING, NOT_SERVING (it runs), DOWN or UNKNOWN."""

    state: str = UNKNOWN
    held: bool = False
    hold_undone: bool = False
    """Whether somebody has rewritten the file of a node that a run had held."""
    on_timelock: bool = False
    """Whether the node's own file is for TimeLock, and it is held or no process of it may be embedded still."""
    up_for: float | None = None
    read_at: float | None = None
    """When the node was read, by the controller's clock."""
    cause: str | None = None
    """Why the node does not serve, in a line from its log or its service manager."""
    evidence: str | None = None
    start_timeout: float | None = None
    restarts: int = 0
    """How often something has restarted the node automatically."""
    restarted_ago: float | None = None
    """The seconds since the last automatic restart. Under a wrapper, ``up_for`` is the wrapper's age."""
    coming: bool = False
    """Whether the node's service manager is about to start it automatically."""
    suspended: bool = False
    answers: bool = False
    """Whether the node's health URL answers, with whatever status."""
    health_timeout: float | None = None
    """For how many seconds the node's health URL was waited for, if no answer came in that time."""
    pods: Sequence[int] | None = None
    """How many pods of a workload serve, and how many it should have."""
    is_unverified: bool = False
    """Whether the node only counts as serving because it runs and shows no fault: it could not be asked."""
    obstacle: str | None = None
    """What shows that the node's process does not serve, whatever a health check says."""
    has_newer_file: bool = False
    """Whether the node's configuration has changed since its process began."""

    @classmethod
    def from_node(cls, node: Node) -> NodeState:
        state = _name_state(node)
        if state == UNKNOWN:
            return cls()
        # The configuration of a node whose disk is full or read-only is not read, and its hold is seen all the same.
        has_hold = node.mode == HELD if node.config else bool(node.hold)
        is_hold_intact = bool(node.probe.get("hold_intact"))
        cause = node.probe.get("cause")
        ready, restarted_at = node.workload.get("ready"), node.probe.get("restarted_at")
        return cls(
            state=state,
            held=has_hold and is_hold_intact,
            hold_undone=has_hold and not is_hold_intact,
            on_timelock=node.own_mode == TIMELOCK and (has_hold or not node.timelock_use.may_use_former_file),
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
            is_unverified=node.running and not node.is_verified,
            obstacle=node.probe.get("obstacle"),
            has_newer_file=node.process.older_than_file,
        )

    @property
    def seconds_since_start(self) -> float | None:
        """The seconds since the node's last start, whoever has started it."""
        return self.up_for if self.restarted_ago is None else self.restarted_ago

    @property
    def is_available(self) -> bool:
        """Whether the node is up, or at least one of its pods is. That is no proof: see serving_state.py."""
        return self.state in (SERVING, PARTLY_SERVING)

    @property
    def description(self) -> str:
        """The node's state as a plain phrase for the operator, such as "running, but not serving"."""
        if self.state == UNKNOWN:
            return "could not be read"
        if self.hold_undone:
            return f"configuration rewritten by somebody else, and {'down' if self.state == DOWN else 'started'}"
        if self.held:
            return "down, and held" if self.state == DOWN else "running, but held"
        if self.is_available:
            pods = " with {} of {} pods".format(*self.pods) if self.pods and self.state == PARTLY_SERVING else ""
            pods += f" ({UNVERIFIED})" if self.is_unverified else ""
            return f"serving on TimeLock{pods}" if self.on_timelock else f"serving{pods}"
        return DOWN if self.state == DOWN else "running, but not serving"

    def has_restarted_within(self, seconds: float) -> bool:
        """Return whether the node's process began within the last ``seconds``, during which it should have served."""
        return self.up_for is not None and self.up_for < seconds - PROCESS_AGE_TOLERANCE_SECONDS


def _name_state(node: Node) -> str:
    """Return the node's state in the words of the status and of its JSON, which tell fewer states apart."""
    serving = node.serving
    if serving.is_up:
        return SERVING
    if not serving.is_down:
        return UNKNOWN
    if serving.state is ServingState.NO_PROCESS:
        return DOWN
    return PARTLY_SERVING if serving.state is ServingState.SOME_PODS_READY else NOT_SERVING


def get_node_states(plan: ServicePlan) -> dict[str, NodeState]:
    """Return the state of each node in a service's ``plan``, by name.

    A plan from the journal of an earlier release has none, so all are UNKNOWN.
    """
    return {node: NodeState(**plan.node_states.get(node, {})) for node in plan.nodes}


def describe_nodes(states: Mapping[str, NodeState], overrides: Mapping[str, str] | None = None) -> str:
    """Return one line that groups the nodes by their state, such as ``orders-1: down; orders-2: serving``.

    ``overrides`` has texts, by node, to print instead of the state.
    """
    texts = {**{node: state.description for node, state in states.items()}, **(overrides or {})}
    return "; ".join(f"{nodes}: {text}" for text, nodes in group_by_text(texts))


def describe_availability(states: Mapping[str, NodeState]) -> str | None:
    """Return "up", "down", or a text such as "up on 2 of 3 nodes", from the ``states`` of a service's nodes.

    Returns None if no node is seen to serve, and one that was not read may.
    """
    found = [node.state for node in states.values()]
    if not any(node.is_available for node in states.values()):
        return None if UNKNOWN in found else DOWN
    if set(found) == {SERVING}:
        return "up"
    serving, wanted = map(sum, zip(*(node.pods or (node.is_available, 1) for node in states.values())))
    if all(node.pods for node in states.values()):
        return f"up, and serves with {serving} of {wanted} pods"
    return f"up on {serving} of {wanted} nodes"
