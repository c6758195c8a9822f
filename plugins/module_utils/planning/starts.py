# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes of a service may be started now, and why each other one may not.

A *side* is where timestamps come from: the store, or a namespace of TimeLock. The store says on which side nodes may
start. Every procedure asks ``decide_starts`` before it gives a node a file or starts it, and so does the plan.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from .nodes import HELD

EMBEDDED, UNKNOWN = "embedded", "unknown"


def timelock_side(namespace: str | None) -> str:
    return f"timelock:{namespace}"


class Standing(NamedTuple):
    """What is known of a node, from what was read and what is on record."""

    side: str = HELD
    """Where it may run, or be started by anybody. HELD is nowhere: it is held, and proved gone. UNKNOWN is anywhere."""
    serves: bool = False
    fault: str | None = None
    """What keeps this node down, as a sentence that names it."""
    symptom: str | None = None
    """How its start has failed, if the cause may be common to all nodes. It is the same for nodes that fail alike."""


class Starts(NamedTuple):
    """The nodes to start ``now``, and why each node that does not serve is ``waiting``."""

    now: list[str]
    waiting: dict[str, str]


class _Situation(NamedTuple):
    side: str | None
    nodes: Mapping[str, Standing]
    one_first: bool
    quorum: int

    @property
    def elsewhere(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.side not in (HELD, self.side)]

    @property
    def sound(self) -> list[str]:
        return [name for name, node in self.nodes.items() if not node.fault]

    @property
    def symptoms(self) -> list[str]:
        return [node.symptom for node in self.nodes.values() if node.symptom]

    @property
    def is_on_trial(self) -> bool:
        """Whether one node is to show that the new configuration works, and none has."""
        return self.one_first and not any(node.serves for node in self.nodes.values())


_TRIALS = 2
"""After so many failed starts that differ, the rest start together: each trial may cost a start's whole time-out."""

_WAITS: tuple[tuple[Callable[[str, _Situation], object], str], ...] = (
    (lambda node, now: now.nodes[node].fault, "{fault}"),
    (lambda node, now: now.side is None, "The store allows no node to serve."),
    (lambda node, now: now.elsewhere, "{elsewhere} may take timestamps from another source."),
    (
        lambda node, now: len(now.sound) < min(now.quorum, len(now.nodes)),
        "Only {sound} could serve, and it takes {quorum} nodes to elect a leader.",
    ),
    (
        lambda node, now: now.is_on_trial and len(set(now.symptoms)) < len(now.symptoms),
        "Two nodes have failed in the same way, so the cause is common to all.",
    ),
    (
        lambda node, now: now.is_on_trial and len(now.symptoms) < _TRIALS and node != now.sound[0],
        "No node serves with the new configuration yet, and {first} is the one to try it.",
    ),
)
"""When a node waits, and why. The first line that applies counts. A node to which none applies starts."""


def decide_starts(side: str | None, nodes: Mapping[str, Standing], one_first: bool = False, quorum: int = 1) -> Starts:
    """Which of the ``nodes`` may be started on ``side``, which is None if the store allows neither.

    With ``one_first`` they are tried one by one, in their order, until one serves. None starts if faults have
    left fewer than ``quorum``.
    """
    now, starts = _Situation(side, nodes, one_first, quorum), Starts([], {})
    named = {"elsewhere": ", ".join(now.elsewhere), "sound": ", ".join(now.sound), "first": "".join(now.sound[:1])}
    for name in (name for name, node in nodes.items() if not node.serves):
        why = next((why for applies, why in _WAITS if applies(name, now)), None)
        if why:
            starts.waiting[name] = why.format(fault=nodes[name].fault, quorum=quorum, **named)
        else:
            starts.now.append(name)
    return starts
