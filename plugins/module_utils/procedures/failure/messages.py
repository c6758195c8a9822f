# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes what a run has done with a service after a failed step. Only the last reading says how its nodes are."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import zip_longest

from ...failure_reason import describe_failure
from ...planning.action_plan import WAS_RESTORED
from ...printable import printable
from ...run.operation import Result, went_wrong
from ..checks.migration import describe_failed_start_hook
from ..results import RecoveryOutcome
from . import decision

_WHY_HELD = {
    decision.FORWARD_ONLY: "the store is invalidated",
    decision.MAY_MIGRATE_ITSELF: "a node was started to migrate the store itself, and may still do so",
    decision.NEEDS_REPAIR: "the backup of the bound is not where AtlasDB expects it",
    decision.STORE_IS_OLDER: "the store is older than it was when this run read it",
    decision.STORE_ACTIVE_AGAIN: "the store is active again, and a node may run on TimeLock",
    decision.OLD_LOGIN_DISABLED: "the old database login could not be enabled again",
    decision.HALF_ROLLED_BACK: "the rollback has begun",
    decision.HALF_RENAMED: "nodes may have the new namespace",
    decision.NODE_MAY_USE_OTHER_SOURCE: "a node may still run, and take timestamps from another source",
    decision.RECORD_NOT_WRITTEN: "the handover record, which lists the nodes as held, could not be updated",
    decision.HAS_SECOND_SERVICE: "another timestamp service may use the store, and the two would corrupt its data",
    decision.NOT_REPEATED: "its first attempt had gone too far, and its second could not begin",
    decision.UNKNOWN: "the state of the store is unknown",
}

_LOST = {"after_start": "Ansible dropped the node in atlasdb_before_stop_tasks"}
"""The result for a node that Ansible has dropped. Before the stop, that happens only in atlasdb_before_stop_tasks."""


def describe_left(
    state: str, nodes: Sequence[str], stops: Sequence[Result], results: Sequence[Result]
) -> RecoveryOutcome:
    """How a failed service was left. ``results`` are of putting each node back."""
    if state == decision.UNTOUCHED:
        return RecoveryOutcome(way=state, as_it_was=True, words="nothing was touched")
    if state != decision.RESTORE:
        return RecoveryOutcome(way=state, words=f"the run was not undone, since {_WHY_HELD[state]}")
    returns: Iterable[tuple] = zip_longest(nodes, results, stops, fillvalue={})
    failed = [f"{node}: {why}" for node, result, stop in returns if (why := _not_put_back(result, stop))]
    undone = [one for one in map(describe_failed_start_hook, nodes, (result or _LOST for result in results)) if one]
    remark = f", except {'; '.join(failed)}" if failed else ""
    if undone:
        remark += f"{'. And' if failed else ', but'} atlasdb_after_start_tasks failed on {'; '.join(undone)}"
        remark += ": do by hand what they do"
    if_serving = None if failed else printable(f"{WAS_RESTORED}: the service runs as before{remark}")
    words = printable(WAS_RESTORED + remark)
    return RecoveryOutcome(way=state, as_it_was=not failed, words=words, words_if_serving=if_serving)


def _not_put_back(result: Result, stop: Result) -> str | None:
    """Why a node was not put back, from the ``result`` of that attempt and from its ``stop``; None if it was."""
    if went_wrong(result):
        why = (result.get("found") or describe_failure(result)).rstrip(".")
        # A node that still runs is held, and goes down later.
        return f"{why}. {result['do'].rstrip('.')}" if result.get("code") == "node-still-running" else why
    left_out = result.get("skipped") and stop and not stop.get("skipped")
    return "its previous file is not for TimeLock, so it stays held" if left_out else None
