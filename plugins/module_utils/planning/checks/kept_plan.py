# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a reviewed and saved plan still matches the current one."""

from __future__ import annotations

import glob
from collections import Counter
from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Any

from ...bound import MAX_LONG, parse_number
from ...identity import require_same_store
from ...masking import MASK
from ...refusal import Refusal
from ..action_plan import MIGRATE, NEW, NOTHING, REFUSED, REHEARSE, RUN_ACTIONS
from ..plan_file import SavedPlan, get_saved_service_plan
from ..service_plan import ServicePlan

_NAMES = {
    "nodes": "the list of nodes",
    "namespace": "the namespace",
    "store": "the state of the store",
    "modes": "the nodes' timestamp source",
    "digests": "the content of the configuration files",
    "version": "the AtlasDB version",
    "migration": "its timelock_migration",
}
_OF_A_RUN = ("nodes", "namespace", "version", "migration")
"""The keys that an unfinished run does not change."""

_NEEDED = {*_NAMES, "diffs", "todo", "identity", "bound"}


def hold_to(kept: SavedPlan, name: str, plan: ServicePlan) -> ServicePlan:
    """The current ``plan`` of the service ``name``, refused if it differs from the ``kept`` fleet plan.

    The bound may have grown, since the service is running. Changes by an unfinished run of that plan are allowed too,
    and a service that the run has finished is left alone. Refusals: ``plan-stale`` and ``inventory-service-split``.
    """
    found = get_saved_service_plan(kept, name)
    if not set(found) >= _NEEDED:
        return _refused(plan, f"The saved plan does not contain the service {name}.")
    before = ServicePlan.from_result(found)
    held = _held(before, name, _without_passers_by(before, plan))
    return held._replace(refusals=[*held.refusals, *_sliced(before, name, plan)]) if held.todo == REFUSED else held


def _without_passers_by(before: ServicePlan, plan: ServicePlan) -> ServicePlan:
    """A pooler's host is looked at only once before the stop. A client there is in the way if both plans saw it."""
    if not before.in_the_way:
        return plan
    earlier = {one["address"] for one in before.in_the_way["sessions"]}
    sessions = [one for one in plan.in_the_way["sessions"] if "at" not in one or one["address"] in earlier]
    return plan._replace(in_the_way={**plan.in_the_way, "sessions": sessions})


def _sliced(before: ServicePlan, name: str, plan: ServicePlan) -> list:
    """A job slice is told nothing of the hosts that it lacks, so only the plan can name them."""
    nodes = before.nodes if isinstance(before.nodes, list) else []
    missing = [str(node) for node in nodes if node not in plan.nodes]
    if not missing or len(nodes) - len(missing) < len(plan.nodes):
        return []
    found = (
        f"The saved plan of {name} has {', '.join(missing)}, but the inventory does not. Job slicing can cause that."
    )
    do = "Give the run the whole inventory: in an automation controller, set Job Slicing to 1."
    return [Refusal("inventory-service-split", found, do).result()]


def _held(before: ServicePlan, name: str, plan: ServicePlan) -> ServicePlan:
    if REFUSED in (before.todo, plan.todo):
        return plan if plan.refusals else _refused(plan, f"The saved plan refused {name}.")
    if plan.todo in (NOTHING, NEW):
        return plan
    absent = [*plan.absent, *(before.absent if isinstance(before.absent, list) else ())]
    difference = _difference(_without(absent, before), _without(absent, plan))
    return _refused(plan, f"{name} no longer matches the saved plan: {difference}.") if difference else plan


def _without(absent: Sequence[str], plan: ServicePlan) -> ServicePlan:
    """The ``plan`` without the files of ``absent`` nodes: one that comes or goes between two plans stops no other."""

    def of_others(by_node: Any) -> Any:
        is_readable = isinstance(by_node, dict)
        return {node: one for node, one in by_node.items() if node not in absent} if is_readable else by_node

    return plan._replace(modes=of_others(plan.modes), digests=of_others(plan.digests), diffs=of_others(plan.diffs))


def _difference(before: ServicePlan, now: ServicePlan) -> str | None:
    """The first difference between the two plans as text, or None."""
    if before.todo not in RUN_ACTIONS or _way(before) != _way(now):
        return f"the planned action was '{before.todo}', and is now '{now.todo}'"
    for key, name in _NAMES.items():
        if (now.resuming and key not in _OF_A_RUN) or (key == "digests" and _differs_by_others(before, now)):
            continue
        was, is_now = getattr(before, key), getattr(now, key)
        if was != is_now:
            values = "" if key == "digests" else f" from {_words(was)} to {_words(is_now)}"
            return f"{name} changed{values}"
    rewritten = _rewritten(before, now)
    if rewritten:
        return f"the planned configuration of {', '.join(rewritten)} changed"
    if before.fence != now.fence:
        return "the fence's old or new login changed"
    try:
        require_same_store(before.identity, now.identity)
    except Refusal as refusal:
        return refusal.found.rstrip(".")
    if now.bound is not None and before.bound is not None and now.bound < _number(before.bound):
        return f"its bound has fallen from {before.bound} to {now.bound}"
    return None


def _differs_by_others(before: ServicePlan, now: ServicePlan) -> bool:
    """Whether only a template's comments have changed, or other services' blocks in a shared runtime file."""
    own = now.own_digests
    may_differ = before.shares_with or now.from_template
    return bool(may_differ) and all(own.values()) and before.own_digests == own


def _way(plan: ServicePlan) -> str:
    """The plan of a migration also serves for its rehearsal."""
    return MIGRATE if plan.todo == REHEARSE else plan.todo


def _rewritten(before: ServicePlan, now: ServicePlan) -> list:
    """The nodes whose files are unchanged, but whose diff differs from the reviewed one.

    A file that a run has already switched in gets no new content.
    """
    digests = before.digests if isinstance(before.digests, dict) else {}
    diffs = before.diffs if isinstance(before.diffs, dict) else {}
    same = [node for node, digest in now.digests.items() if digest == digests.get(node)]
    unproved = [node for node in same if not _has_same_planned_files(before, now, node)]
    return [node for node in unproved if not _is_same_diff(diffs.get(node), now.diffs.get(node))]


def _has_same_planned_files(before: ServicePlan, now: ServicePlan, node: str) -> bool:
    """Whether the hashes of both plans prove that the ``node`` gets the same files, however its diffs are masked."""
    if node in now.corrected:  # The hash does not cover a file that is made anew.
        return False
    saved = before.own_digests.get(node) if isinstance(before.own_digests, dict) else None
    return saved is not None and saved == now.own_digests.get(node)


def _is_same_diff(saved: object, now: str | None) -> bool:
    """Whether two diffs show the same change. A password may have changed, and each release masks other values."""
    if not (isinstance(saved, str) and now):
        return saved == now
    saved_lines = _list_visible_changes(saved)
    current_lines = _list_visible_changes(now)
    return len(saved_lines) == len(current_lines) and all(map(_may_be_same_line, saved_lines, current_lines))


def _list_visible_changes(diff: str) -> list[str]:
    """The removed and then the added lines of a ``diff``, without the changes that a mask hides.

    Up to 1.1.0 a diff compared the masked texts. So it lacked those lines, and had one line for a secret of several.
    """
    lines = [line for line in diff.splitlines() if line[1:].strip() != MASK]
    removed = [line[1:] for line in lines if line.startswith("-")]
    added = [line[1:] for line in lines if line.startswith("+")]
    in_both = Counter(removed) & Counter(added)
    visible = []
    for sign, texts in (("-", removed), ("+", added)):
        to_skip = in_both.copy()
        for text in texts:
            if to_skip[text]:
                to_skip[text] -= 1
            else:
                visible.append(sign + text)
    return visible


def _may_be_same_line(one: str, other: str) -> bool:
    """Whether two lines are equal, or one has masks in the place of parts of the other."""

    def stands_for(masked: str, line: str) -> bool:
        return fnmatchcase(line, "*".join(map(glob.escape, masked.split(MASK))))

    return one == other or stands_for(one, other) or stands_for(other, one)


def _number(value: int | str) -> int:
    """A bound from an int (in a plan) or decimal text (in a file). Any other value counts as above every bound."""
    try:
        return value if isinstance(value, int) else parse_number(value, "bound")
    except ValueError:
        return MAX_LONG


def _words(value: object) -> str:
    if isinstance(value, dict):
        return ", ".join(f"{name} {each}" for name, each in value.items())
    return ", ".join(value) if isinstance(value, list) else str(value)


def _refused(plan: ServicePlan, found: str) -> ServicePlan:
    return plan.copy_as_refused([*plan.refusals, Refusal("plan-stale", found).result()])
