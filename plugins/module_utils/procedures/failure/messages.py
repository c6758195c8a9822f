# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes what a run has done with a service after a failed step. Only the last reading says how its nodes are."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import zip_longest
from typing import NamedTuple

from ...planning.facts import WAS_PUT_BACK
from ...planning.outputs.instructions import remedy
from ...printable import printable
from ..given import Result

_WORDS = {
    "untouched": "nothing was touched",
    "forward": "no node was put back, since the store is invalidated",
    "itself": "no node was put back, since one was started to migrate itself, and may still do so",
    "repair": "no node was put back, since the backup stands where AtlasDB does not look",
    "older": "no node was put back, since the store is older than it was when this run read it",
    "reactivated": "no node was put back, since the store is active again, and a node may run on TimeLock",
    "shut_out": "no node was put back, since the old login could not be let in again",
    "as_left": "no node was put back, since the rollback has begun",
    "half_renamed": "no node was put back, since nodes may have the new namespace",
    "unknown": "no node was put back, since nobody knows what the store holds",
}
"""The message for each way on which no node gets its previous file."""

_LOST = {"after_start": "it was lost to the run in atlasdb_before_stop_tasks"}
"""The result for a node that Ansible has dropped. Before the stop, that happens only in atlasdb_before_stop_tasks."""


class Left(NamedTuple):
    way: str
    as_it_was: bool
    words: str


def left(way: str, nodes: Sequence[str], stops: Sequence[Result], results: Sequence[Result]) -> Left:
    """How a failed service was left. ``results`` are of putting each node back."""
    if way != "back":
        return Left(way, way == "untouched", _WORDS[way])
    returns: Iterable[tuple] = zip_longest(nodes, results, stops, fillvalue={})
    failed = [f"{node}: {why}" for node, result, stop in returns if (why := _not_put_back(result, stop))]
    undone = [one for one in map(hook_undone, nodes, (result or _LOST for result in results)) if one]
    words = WAS_PUT_BACK + (f", except {'; '.join(failed)}" if failed else "")
    if undone:
        words += f"{'. And' if failed else ', but'} atlasdb_after_start_tasks failed on {'; '.join(undone)}"
        words += ": do by hand what they do"
    return Left(way, not failed, printable(words))


def _not_put_back(result: Result, stop: Result) -> str | None:
    """Why a node was not put back, from the ``result`` of that attempt and from its ``stop``; None if it was."""
    if result.get("failed") or result.get("unreachable"):
        why = (result.get("found") or result.get("msg", "no reason given")).rstrip(".")
        # A node that still runs is held, and goes down later.
        return f"{why}. {remedy(result['do']).rstrip('.')}" if result.get("code") == "node-still-running" else why
    left_out = result.get("skipped") and stop and not stop.get("skipped")
    return "the file that it had is not for TimeLock, so that it stays held" if left_out else None


def hook_undone(node: str, result: Result) -> str | None:
    """``node`` and why its after-start tasks failed, from its start's ``result``; None if they passed or none exist."""
    why = result.get("after_start")
    return f"{node}: {why.rstrip('.')}" if why else None
