# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The judgements between the steps of a rollback."""

from __future__ import annotations

from ...bound import ACTIVE, parse_number
from ...failure_reason import describe_failure
from ...gate.numbers import covers, list_not_below
from ...planning.action_plan import MIGRATE
from ...planning.checks.record_checks import refuse_other_unfinished_run
from ...planning.service_plan import ServicePlan
from ...proofs import describe
from ...refusal import Refusal
from ...run.operation import Result
from ...stores.record import RecordedRunState, get_stored_lock_and_run_state

SEE_LOG_OR_WAIT_LONGER = (
    "Read the node's log, and fix the cause. If it only starts slowly, raise atlasdb_start_timeout."
)


def require_answer(result: Result, key: str, code: str) -> None:
    """Raise a Refusal if a look's ``result`` lacks ``key``, with the result's own code or else ``code``."""
    if key not in result:
        found = result.get("found") or describe_failure(result)
        raise Refusal(result.get("code") or code, found, result.get("do"))


def get_lock_holder(store: Result) -> tuple[str | None, int | None]:
    """Return the id and epoch of the run that held the service's lock when the ``store`` was read."""
    record = get_stored_lock_and_run_state(store)
    return (record.get("holder") or {}).get("run_id"), record.get("epoch")


def require_same_procedure(document: RecordedRunState, direction: str) -> None:
    """With the lock taken, refuse if the record's ``document`` has an unfinished run in another direction.

    The plan checks this too, but another run may have held the service between the plan and the lock.
    """
    if document.get("unfinished"):
        refusal = refuse_other_unfinished_run(document.get("direction", MIGRATE), direction, document["service"])
        if refusal:
            raise refusal


def reverse_to(plan: ServicePlan, fresh: int, margin: str) -> int:
    """The minimum bound to restore: TimeLock's fresh timestamp plus the margin.

    Raises Refusal ``reverse-timelock-lost`` where TimeLock is below what is known to have been given out.
    """
    require_above_known(plan, fresh, "reverse-timelock-lost")
    return fresh + parse_number(margin, "margin")


def require_above_known(plan: ServicePlan, fresh: int, code: str) -> None:
    """Raise Refusal ``code`` unless the ``fresh`` timestamp is above every timestamp known to be issued."""
    too_high = list_not_below(plan.numbers_of_left_namespace, fresh)
    if too_high and not plan.live:
        source, number = too_high[0]
        raise Refusal(code, f"TimeLock's fresh timestamp {fresh} is not above an earlier one: {source} is {number}.")


def require_given_back(plan: ServicePlan, store: Result, restored: int | str, guard: tuple[str, int]) -> None:
    """Refuse unless the bound is live, guarded and not below the ``restored`` one, and ``guard`` has the lock still."""
    record = get_stored_lock_and_run_state(store)
    if not store["guarded"] and not (store["state"] == ACTIVE and plan.store == ACTIVE):
        raise Refusal("bound-moved", f"The store is {store['state']} (bound {store['bound']}), and not rolled back.")
    if int(store["bound"]) < int(restored):
        found = f"The store's bound is {store['bound']}, although the rollback has set it to {restored}."
        raise Refusal("bound-moved", found)
    if get_lock_holder(store) != guard:
        raise Refusal("operator-lock-lost", f"The service is now locked by {describe(record.get('holder'))}.")


def raise_to(plan: ServicePlan, bound: int, fresh: int, margin: str, raised: bool) -> int | None:
    """The new bound if TimeLock is not at least half the margin below the current one; else None.

    If the bound was ``raised`` already, a second raise is refused. The bound is not raised under nodes that an earlier
    run has started, since they would not survive that; TimeLock then only has to be below it.
    """
    serving = plan.live and (not plan.nodes_to_stop or len(plan.nodes_to_stop) < len(plan.nodes))
    distance = 1 if serving else parse_number(margin, "margin") // 2
    if covers(int(bound), fresh + distance):
        return None
    if raised or serving:
        found = f"TimeLock is still in use: it is at {fresh}, too close to the bound {bound} that the rollback has set."
        raise Refusal("timelock-not-quiet", found, _STOP_FIRST if serving else None)
    return reverse_to(plan, fresh, margin)


_STOP_FIRST = (
    "Find the client that still takes timestamps from this namespace, and stop it. Then stop every node of the "
    "service: the bound cannot be raised while nodes serve. The next run raises it, and starts them."
)


def require_use(node: str, store: Result, set_to: int) -> None:
    """Raise a Refusal if the first ``node`` has taken no block above the bound that the rollback has ``set_to``."""
    require_answer(store, "bound", "kvs-unreachable")
    if store["bound"] is None or int(store["bound"]) <= set_to:
        found = f"{node} was started, but it takes no timestamps from its store: the bound stays at {store['bound']}."
        raise Refusal("node-unhealthy", found, SEE_LOG_OR_WAIT_LONGER)
