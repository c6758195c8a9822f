# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the action plan for a service that the inventory declares new, which has nothing to hand over.

A service that a handover has moved since is treated like any other.
"""

from __future__ import annotations

from dataclasses import replace

from ...findings import build_note
from ...refusal import Refusal
from ..action_plan import NEW, NOTHING, ActionPlan
from ..checks import store_checks
from ..checks.record_checks import check_no_other_unfinished_run
from ..facts import Findings, ServiceFacts
from ..nodes import EMBEDDED_MODES
from . import migrate

_EMPTY_STORE_CODES = ("bound-absent", "bound-unreadable")
"""The codes of a store that holds no bound. The first start of a client on TimeLock leaves the second."""


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """Return the action plan for a service that is declared new: it stops no node, and does not change the store."""
    action_plan = replace(migrate.plan_actions(service), stop=(), changes_store=False)
    if service.request.repair or service.is_fully_on_timelock:
        return action_plan
    return replace(action_plan, todo=NOTHING if service.all_configs_use_timelock else NEW)


def check_new_service_is_unused(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a service that is declared new, if its store or a running node shows that it has been used."""
    if service.store_state is None:
        return []
    other_procedure = check_no_other_unfinished_run(service)
    if other_procedure or service.is_fully_on_timelock:
        return store_checks.check_store_usable(service, action_plan)
    evidence = _describe_evidence_of_use(service)
    if evidence:
        return [Refusal("new-but-not-empty", f"The service {service.name} has atlasdb_service_is_new, but {evidence}.")]
    running = [node.name for node in service.readable_nodes if node.mode in EMBEDDED_MODES and node.running]
    if running:
        found = (
            f"The service {service.name} has atlasdb_service_is_new, but {', '.join(running)} runs with embedded"
            " timestamps, and this store has no bound for them."
        )
        return [Refusal("bound-absent", found)]
    return []


def _describe_evidence_of_use(service: ServiceFacts) -> str | None:
    """Return a text on the evidence in the store that the service is not new; None if there is none."""
    store = service.store
    if service.record.document:
        return "a run has already recorded it"
    if store["filled"]:
        return f"{store['filled']} has rows"
    if store["code"] not in _EMPTY_STORE_CODES:
        number = store["bound"] if store["bound"] is not None else store["backup"]
        return f"its timestamp table holds {'numbers' if number is None else number}"
    return None


NEW_SERVICE_NOTE = build_note(
    "the service is new (atlasdb_service_is_new) and its store is empty, so it needs no migration. Configure its nodes "
    "for TimeLock before their first start."
)

CHECKS = tuple(
    check_new_service_is_unused if check is store_checks.check_store_usable else check for check in migrate.CHECKS
)
