# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what follows a failed step: the service is restored, rolled back, or stays held.

It is restored if it has not passed its point of no return. Any other decision says why the nodes stay held, which
messages.py spells out. Three of these allow a rollback.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...findings import REPEATABLE
from ...gate.second_service import SECOND_SERVICE_CODE, UNKNOWN_CLIENT
from ...gate.starts import ELSEWHERE, LEFT_SOURCE, NO_BOUND, OLDER_STORE
from ...planning.facts import AWAY
from ...planning.procedure import Procedure, get_procedure
from ...planning.service_state import MISPLACED_BACKUP_CODE
from ...refusal import Refusal
from ...sources import Sources
from ..node_progress import was_task_sent
from ..step_input import StepInput

# The values of ``way`` in the results of handover_step and handover_check.
UNTOUCHED, RESTORE = "untouched", "back"
"""The decisions by which the service serves as before: the run never had its lock, or restores the nodes' files."""

FORWARD_ONLY, MAY_MIGRATE_ITSELF, HALF_RENAMED = "forward", "itself", "half_renamed"
"""The decisions for a failure after the point of no return.

The store is invalidated, a client may invalidate it, or a node has the new namespace.

The service cannot be restored. It goes forward, or is rolled back with all proofs.
"""

HALF_ROLLED_BACK, NEEDS_REPAIR, STORE_IS_OLDER, STORE_ACTIVE_AGAIN = "as_left", "repair", "older", "reactivated"
OLD_LOGIN_DISABLED, NODE_MAY_USE_OTHER_SOURCE, RECORD_NOT_WRITTEN = "shut_out", "elsewhere", "not_on_record"
HAS_SECOND_SERVICE, NOT_REPEATED, UNKNOWN = "second_service", "not_repeated", "unknown"
"""The decisions by which the nodes of a failed service stay held until a later run."""

FIRST_START_STEPS = ("restart_first", "own_migration")
"""The steps of a migration in which the first node starts on TimeLock."""


def name_recovery(refusal: Refusal | None, procedure: Procedure, record: Mapping[str, Any]) -> str:
    """Return the decision that follows from the gate's ``refusal`` to restore the nodes of a failed ``procedure``."""
    if refusal is None:
        return RESTORE
    if procedure.leaves_namespace:
        # Another unfinished run may have taken a different direction.
        began = get_procedure(record.get("direction") if record.get("unfinished") else None)
        is_rename = (began if began.leaves_namespace else procedure).enters_new_namespace
        has_begun = refusal.concerns != ELSEWHERE or (record.get("sides") or {}).get("permitted")
        return NODE_MAY_USE_OTHER_SOURCE if not has_begun else HALF_RENAMED if is_rename else HALF_ROLLED_BACK
    ways = {
        NO_BOUND: FORWARD_ONLY,
        OLDER_STORE: STORE_IS_OLDER,
        LEFT_SOURCE: MAY_MIGRATE_ITSELF if record.get("own_migration") else STORE_ACTIVE_AGAIN,
        ELSEWHERE: NODE_MAY_USE_OTHER_SOURCE,
        SECOND_SERVICE_CODE: HAS_SECOND_SERVICE,
        UNKNOWN_CLIENT: HAS_SECOND_SERVICE,
        MISPLACED_BACKUP_CODE: NEEDS_REPAIR,
    }
    return ways.get(refusal.concerns or refusal.code, UNKNOWN)


def deserves_second_attempt(inputs: StepInput, way: str) -> bool:
    """Return whether the run takes its steps once more, because the nodes stay held only for want of a current check.

    That is what resume.yml would do, with a new lock and all checks. A sign of another client rules it out.
    """
    has_other_cause = way in (UNTOUCHED, RESTORE, HAS_SECOND_SERVICE, NODE_MAY_USE_OTHER_SOURCE)
    return inputs.failure.concerns == REPEATABLE and not (has_other_cause or inputs.context.second_attempt)


def should_roll_back(inputs: StepInput, sources: Sources) -> bool:
    """Return whether the run rolls back automatically, because no node has come to serve on the target source.

    Either nodes were tried there until none was left to try, or TimeLock became unavailable before that.
    """
    context, failure, plan = inputs.context, inputs.failure, inputs.plan
    is_final = plan.renames_back if context.procedure.enters_new_namespace else plan.has_served
    if not context.reverse_on_failure or is_final:
        return False
    starts = {node: start for node, start in inputs.key_results_by_node(inputs.online).items() if was_task_sent(start)}
    unreachable = [node for node in starts if starts[node].get("unreachable")]
    if not {*plan.absent, *plan.unlisted, *unreachable}.isdisjoint(sources.find_elsewhere(context.original_source)):
        return False  # The rollback could not stop that node.
    if failure.step not in FIRST_START_STEPS:
        return failure.step == "read_back" and failure.code in AWAY
    # Only a rename that has given a node the new namespace can be undone.
    if context.procedure.enters_new_namespace and not any("started" in start for start in starts.values()):
        return False
    failed = [start.get("failed") and not start.get("serves_in_part") for start in starts.values()]
    # If no node has failed with it, the code means that the namespace does not move.
    is_namespace_unused = failure.code == _NOT_ON_TIMELOCK_CODE and all(
        start.get("code") != failure.code for start in starts.values()
    )
    return (bool(failed) and all(failed)) or is_namespace_unused


_NOT_ON_TIMELOCK_CODE = "node-not-on-timelock"
