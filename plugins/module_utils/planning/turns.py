# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the turns of a rolling restart, so that no two nodes are stopped together that may serve."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from .nodes import Node


def plan_turns(nodes: Sequence[Node], stop: Collection[str]) -> tuple[list[str], ...]:
    """Return the names of the ``nodes`` by turn, for a run that restarts those in ``stop`` and starts those down.

    1. All that need a start, and that come to no harm: together, so that none keeps another one down.
    2. Each one to stop that may serve, although that is not proved: alone. If its start fails, the run ends there.
    3. Each one to stop that is proved to serve: alone, in the order of the ``nodes``.
    """
    together, in_doubt, serving = [], [], []
    for node in nodes:
        if node.serving.may_be_stopped:
            together.append(node.name)
        elif node.name in stop and node.serves:
            serving.append(node.name)
        elif node.name in stop:
            in_doubt.append(node.name)
        elif needs_start(node):
            together.append(node.name)  # The run only waits for it.
    first_turn = [together] if together else []
    return (*first_turn, *([name] for name in in_doubt + serving))


def needs_start(node: Node) -> bool:
    """Return whether a run has to start a node, or to see its start through, before the service is whole.

    No start gives a node a port that the inventory names wrongly.
    """
    return not (node.serves or node.answers_without_port)
