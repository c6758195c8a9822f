# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run can do with a service, how it can end, and the course that it would take."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from ..refusal import Refusal

MIGRATE = "migrate"
REVERSE = "reverse"
RENAME = "rename"
NEW_LIST = "new list"
"""Another list of TimeLock's servers, for nodes that stay there."""
REHEARSE = "rehearse"
"""A migration up to its point of no return, after which the service is put back."""
GO_BACK = "put back"
"""The end of an unfinished run before its point of no return: the held nodes start as they were."""
START = "start"
"""The start of a migrated service's nodes that are down, by the procedure of NEW_LIST."""
MOVES = (MIGRATE, REVERSE, RENAME, NEW_LIST, REHEARSE, GO_BACK, START)
"""What a run can do with a service."""

WHOLE, ROLLING = "whole", "rolling"
"""The kinds of a rehearsal: all nodes together, or one at a time."""

NOTHING = "nothing"
NEW = "new"
REFUSED = "refused"
LEFT_ALONE = "left alone"
"""The other values of a service's ``todo`` in the plan."""

MIGRATED = "migrated"
RENAMED = "renamed"
REVERSED = "reversed"
REHEARSED = "rehearsed"
"""How a run ended, as the record has it."""

WAS_PUT_BACK = "put back"
WAS_LEFT_HELD = "left held"
"""How a run ended that has failed or was given up: it has given the nodes their previous files, or has not."""


@dataclass(frozen=True)
class Course:
    """The actions that a run would take on a service unless refused, and the state that it therefore expects.

    ``stop`` are the nodes to stop, and ``watched`` those of them whose sessions the store must show now.
    ``changes_store`` says whether the run needs rights to change the store. ``held`` and ``down`` say whether nodes may
    already be held or down. ``turns`` is as in_turns gives it, if the run takes one node at a time. ``left_out``
    are the nodes that the run will not start, each with the reason. With ``only_back`` one of them cannot be proved
    gone, so the run can only put the others back.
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


def in_turns(down: list[str], nodes: list[str]) -> tuple[list[str], ...]:
    """The nodes of each turn. Those that are ``down`` come first and together, so that none keeps another one down."""
    return (*([down] if down else []), *([node] for node in nodes if node not in down))
