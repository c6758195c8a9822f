# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses which of a service's nodes to start next, so that a bad file costs few starts. The gate permits them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from .. import sentences

_MAX_CANARY_STARTS = 2
"""The number of canary starts that may fail in different ways before the remaining nodes start together.

Each one may cost a start's whole timeout.
"""


class NodeStartFacts(NamedTuple):
    """What has become of one node in a run."""

    has_started: bool = False
    """Whether its start in this run has ended with the proof that it serves."""
    fault: str | None = None
    """What keeps this node down, as a sentence that names it."""
    symptom: str | None = None
    """How the node's start has failed, if the cause may be common to all. It is equal for nodes that fail alike."""
    is_in_doubt: bool = False
    """Whether it has failed in a way after which it may be on any timestamp source."""


class StartDecision(NamedTuple):
    """The nodes to start ``now``, and why each node that does not serve is ``waiting``."""

    now: list[str]
    waiting: dict[str, str]


def decide_nodes_to_start(nodes: Mapping[str, NodeStartFacts], canary_first: bool, quorum: int) -> StartDecision:
    """Return which of the ``nodes`` to start now, and why the others must wait.

    With ``canary_first`` the nodes are tried one by one, in their order, until one serves. None starts if faults have
    left fewer than ``quorum``.
    """
    sound = [name for name, node in nodes.items() if not node.fault]
    symptoms = [node.symptom for node in nodes.values() if node.symptom]
    awaits_canary = canary_first and not any(node.has_started for node in nodes.values())
    now, reason = [], ""
    if in_doubt := [name for name, node in nodes.items() if node.is_in_doubt]:
        reason = f"{', '.join(in_doubt)} may take timestamps from another source."
    elif len(sound) < min(quorum, len(nodes)):
        reason = f"Only {', '.join(sound)} could serve, but a leader election needs {quorum} nodes."
    elif awaits_canary and len(set(symptoms)) < len(symptoms):
        reason = sentences.FAILED_ALIKE
    elif awaits_canary and len(symptoms) < _MAX_CANARY_STARTS:
        now = sound[:1]
        reason = f"No node serves with the new configuration yet, and {''.join(now)} starts first to test it."
    else:
        now = [name for name in sound if not nodes[name].has_started]
    waiting = {name: node.fault or reason for name, node in nodes.items() if not node.has_started and name not in now}
    return StartDecision(now, waiting)
