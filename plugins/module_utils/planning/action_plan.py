# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the actions that a run can take on a service, their outcomes, and the ActionPlan that a run follows."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from ..refusal import Refusal

MIGRATE = "migrate"
ROLL_BACK = "reverse"
RENAME = "rename"
NEW_SERVER_LIST = "new list"
"""The action that gives another list of TimeLock's servers to nodes that stay on TimeLock."""
REHEARSE = "rehearse"
"""The action that takes a migration up to its point of no return, and then restores the service."""
RESTORE_NODES = "put back"
"""The action that ends an unfinished run before its point of no return: the held nodes start as they were."""
START = "start"
"""The action that starts a migrated service's nodes that are down, by the procedure of NEW_SERVER_LIST."""
RAISE_BOUND, REPAIR_ONLINE = "raise the bound", "repair"
"""The actions of the repair that stops the nodes, and of those that stop none."""
RUN_ACTIONS = (MIGRATE, ROLL_BACK, RENAME, NEW_SERVER_LIST, REHEARSE, RESTORE_NODES, START, RAISE_BOUND, REPAIR_ONLINE)
"""All actions that a run can take on a service."""

INVALIDATE, RAISE, FAST_FORWARD, OPEN, ACCEPT = "invalidate", "raise", "fast-forward", "open", "accept"
REPAIRS = {
    INVALIDATE: "invalidate the store again",
    RAISE: "raise the bound",
    FAST_FORWARD: "fast-forward the namespace",
    OPEN: "open the store",
    ACCEPT: "record the service as it is now",
}
"""The values of timelock_repair_action, each with words that follow "to"."""

WHOLE, ROLLING = "whole", "rolling"
"""The kinds of a rehearsal: all nodes together, or one at a time."""

NOTHING = "nothing"
NEW = "new"
REFUSED = "refused"
LEFT_ALONE = "left alone"
"""The values of a plan's ``todo`` for a service on which the run takes no action."""

MIGRATED = "migrated"
RENAMED = "renamed"
ROLLED_BACK = "reversed"
REHEARSED = "rehearsed"
"""The outcomes of a successful run, as the record stores them."""

WAS_RESTORED = "put back"
WAS_LEFT_HELD = "left held"
"""The outcomes of a failed or aborted run: it has given the nodes their previous files, or has not."""

REPAIRED = "repaired"
REPAIR_FAILED = "repair failed"
"""The outcomes of a repair. The record has them as its ``ending``, since its ``outcome`` says where the service is."""

_SHOWN_OUTCOMES = {
    WAS_RESTORED: "restored", ROLLED_BACK: "rolled back", "given the list": "given the new server list",
    "would go back": "would roll back", "would be put back": "would be restored",
    "would get the list": "would get the new server list",
}  # fmt: skip


def describe_outcome(stored: str) -> str:
    """Return an outcome in the glossary's words. In the record and in JSON it may begin with an older one."""
    old = next((word for word in _SHOWN_OUTCOMES if stored.startswith(word)), None)
    return _SHOWN_OUTCOMES[old] + stored[len(old) :] if old else stored


@dataclass(frozen=True)
class ActionPlan:
    """What a run intends to do to one service: the action, the nodes to stop, and the state that it expects.

    The run does that unless a check refuses it.

    ``stop`` are the nodes to stop, and ``watched`` those of them whose sessions the store must show now.
    ``changes_store`` says whether the run needs rights to change the store. ``held`` and ``down`` say whether nodes may
    already be held or down. ``turns`` is as plan_turns gives it, if the run takes one node at a time.
    ``left_out`` are the nodes that the run will not start, each with the reason. With ``only_back`` one of them cannot
    be proved stopped, so the run can only restore the others.
    """

    todo: str
    stop: tuple[str, ...]
    watched: tuple[str, ...]
    changes_store: bool
    held: bool
    down: bool
    turns: tuple[list[str], ...] = ()
    left_out: Mapping[str, Refusal] = field(default_factory=dict)
    only_back: bool = False
    in_place: tuple[str, ...] = ()
    """The workloads that get their file for TimeLock back without a stop."""
