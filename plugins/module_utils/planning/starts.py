# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which nodes of a service may be started now, and why each other node may not.

A *timestamp source* is where timestamps come from: the store, or a namespace of TimeLock. The store says on which
source nodes may start. Every procedure asks ``decide_nodes_to_start`` before it gives a node a file or starts it, and
so does the plan.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from .nodes import HELD

EMBEDDED, UNKNOWN = "embedded", "unknown"


def format_timelock_source(namespace: str | None) -> str:
    return f"timelock:{namespace}"


class NodeStartFacts(NamedTuple):
    """The facts about one node that decide whether it may be started, from what was read and what is on record."""

    source: str = HELD
    """The timestamp source on which the node may run, or be started by anybody.

    HELD is none: the node is held, and proved stopped. UNKNOWN is any.
    """
    serves: bool = False
    fault: str | None = None
    """What keeps this node down, as a sentence that names it."""
    symptom: str | None = None
    """How the node's start has failed, if the cause may be common to all. It is equal for nodes that fail alike."""


class StartDecision(NamedTuple):
    """The nodes to start ``now``, and why each node that does not serve is ``waiting``."""

    now: list[str]
    waiting: dict[str, str]


class _StartDecisionInput(NamedTuple):
    source: str | None
    nodes: Mapping[str, NodeStartFacts]
    canary_first: bool
    quorum: int

    @property
    def nodes_on_other_sources(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.source not in (HELD, self.source)]

    @property
    def nodes_without_fault(self) -> list[str]:
        return [name for name, node in self.nodes.items() if not node.fault]

    @property
    def start_failure_symptoms(self) -> list[str]:
        return [node.symptom for node in self.nodes.values() if node.symptom]

    @property
    def awaits_canary(self) -> bool:
        """Whether one node must first show that the new configuration works, and none serves yet."""
        return self.canary_first and not any(node.serves for node in self.nodes.values())


_MAX_CANARY_STARTS = 2
"""The number of canary starts that may fail in different ways before the remaining nodes start together.

Each one may cost a start's whole timeout.
"""

_WAIT_RULES: tuple[tuple[Callable[[str, _StartDecisionInput], object], str], ...] = (
    (lambda node, now: now.nodes[node].fault, "{fault}"),
    (lambda node, now: now.source is None, "The store allows no node to serve."),
    (lambda node, now: now.nodes_on_other_sources, "{elsewhere} may take timestamps from another source."),
    (
        lambda node, now: len(now.nodes_without_fault) < min(now.quorum, len(now.nodes)),
        "Only {sound} could serve, and it takes {quorum} nodes to elect a leader.",
    ),
    (
        lambda node, now: now.awaits_canary and len(set(now.start_failure_symptoms)) < len(now.start_failure_symptoms),
        "Two nodes have failed in the same way, so the cause is common to all.",
    ),
    (
        lambda node, now: (
            now.awaits_canary
            and len(now.start_failure_symptoms) < _MAX_CANARY_STARTS
            and node != now.nodes_without_fault[0]
        ),
        "No node serves with the new configuration yet, and {first} is the one to try it.",
    ),
)
"""The conditions under which a node must wait to start, each with its message.

The first rule that applies counts. A node to which none applies starts.
"""


def decide_nodes_to_start(
    source: str | None, nodes: Mapping[str, NodeStartFacts], canary_first: bool = False, quorum: int = 1
) -> StartDecision:
    """Return which of the ``nodes`` may be started now on the timestamp ``source``, and why the others must wait.

    ``source`` is None if the store allows none. With ``canary_first`` the nodes are tried one by one, in their order,
    until one serves. None starts if faults have left fewer than ``quorum``.
    """
    situation, decision = _StartDecisionInput(source, nodes, canary_first, quorum), StartDecision([], {})
    placeholders = {
        "elsewhere": ", ".join(situation.nodes_on_other_sources),
        "sound": ", ".join(situation.nodes_without_fault),
        "first": "".join(situation.nodes_without_fault[:1]),
    }
    for name in (name for name, node in nodes.items() if not node.serves):
        reason = next((reason for applies, reason in _WAIT_RULES if applies(name, situation)), None)
        if reason:
            decision.waiting[name] = reason.format(fault=nodes[name].fault, quorum=quorum, **placeholders)
        else:
            decision.now.append(name)
    return decision
