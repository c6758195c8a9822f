# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the action plan for restoring a service whose unfinished run is before its point of no return."""

from __future__ import annotations

from dataclasses import replace

from ...gate.starts import LEFT_SOURCE
from ...refusal import Refusal
from ..action_plan import MIGRATE, NEW_SERVER_LIST, RENAME, ROLL_BACK, ActionPlan
from ..checks import configuration_checks, fence
from ..facts import Findings, ServiceFacts
from ..nodes import HELD
from ..timestamp_sources import check_way_back
from . import migrate, rename, rollback, server_list
from .migrate import TIMELOCK_CHECKS

_PLANNERS_BY_DIRECTION = {MIGRATE: migrate, ROLL_BACK: rollback, RENAME: rename, NEW_SERVER_LIST: server_list}
_CHECKS_TO_COMPLETE = (*TIMELOCK_CHECKS, configuration_checks.check_inventory_has_all_leaders)
"""The checks that a procedure needs only in order to be completed."""


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """Return the action plan that undoes an unfinished run by restoring its held nodes.

    The held nodes are proved stopped. No node that serves is stopped.
    """
    direction = service.request.direction
    held = tuple(node.name for node in service.nodes if node.mode == HELD)
    original_plan: ActionPlan = _PLANNERS_BY_DIRECTION[direction].plan_actions(service)
    return replace(original_plan, todo=direction, stop=held, watched=(), turns=())


def run_checks_of_aborted_procedure(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Run the checks of the procedure that is being aborted, except those that are only needed to complete it.

    TimeLock is not checked, and the fence is checked for letting the old login in again. The nodes are not counted
    either: an abort changes no timestamp source, so it need not stop a node that the inventory lacks.
    """
    planner = _PLANNERS_BY_DIRECTION[service.request.direction]
    checks = [check for check in planner.CHECKS if check not in _CHECKS_TO_COMPLETE]
    checks = [fence.lets_the_old_login_in if check is fence.shuts_out_the_old_login else check for check in checks]
    return [finding for check in checks for finding in check(service, action_plan)]


def check_can_restore(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Refuse to restore nodes on a source that the service has left. Other checks name the other obstacles better."""
    refusal = check_way_back(service, service.request.procedure) if service.store_state else None
    return [refusal] if refusal and refusal.concerns == LEFT_SOURCE else []


CHECKS = (run_checks_of_aborted_procedure, check_can_restore)
