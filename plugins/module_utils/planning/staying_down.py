# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Foresees which nodes would not serve after a run in which nothing fails."""

from __future__ import annotations

from collections.abc import Collection

from ..gate.starts import list_nodes_that_may_run
from .action_plan import RAISE_BOUND, REHEARSE, REPAIR_ONLINE, RUN_ACTIONS, ActionPlan
from .checks.election_checks import find_nodes_outside_election, list_voters_of_restore
from .facts import ServiceFacts
from .nodes import HELD, Node


def list_nodes_staying_down(service: ServiceFacts, present: ServiceFacts, course: ActionPlan, todo: str) -> list[str]:
    """Return the nodes that are known not to serve after the run ``todo``, which works on the ``present`` ones.

    A node that was not read may be serving, so it counts only on the record's word or the operator's.
    """
    if todo not in RUN_ACTIONS:
        return []
    outside: Collection[str] = ()
    if _starts_only_what_ran(present, course, todo):
        outside = find_nodes_outside_election(present, list_voters_of_restore(present), course.stop)
    running = [node for node in present.nodes if _runs_afterwards(present, course, todo, node, outside)]
    if _ends_embedded(present, course, todo) and not _can_elect_leader(present, running):
        running = []
    down = [node.name for node in present.nodes if node not in running]
    absent = [node for node in service.nodes if node.name in present.absent]
    down += [node.name for node in absent if node.is_down or service.sources.nodes.get(node.name) == HELD]
    return sorted({*down, *service.awaited_node_names})


def _runs_afterwards(
    service: ServiceFacts, course: ActionPlan, todo: str, node: Node, outside: Collection[str]
) -> bool:
    """Return whether the ``node`` runs after the run. A restore keeps those ``outside`` the election held."""
    if todo == REPAIR_ONLINE:  # It stops and starts no node.
        return not node.is_down
    # A restore needs no new file, and so takes back the nodes that its procedure would have left out.
    if node.name in course.left_out and not service.is_restored_by(course):
        return node.name not in course.stop and not node.is_down
    if not _starts_only_what_ran(service, course, todo):
        return True
    if node.name in outside:
        return False
    if node.workload:  # It gets back the replicas that it had.
        return node.replicas > 0
    if node.hold:
        return bool(node.hold.get("was_running"))
    if node.name in course.stop:
        # The hold of a node that is down takes over what the last run has noted of it.
        return node.running or bool(node.switched.get("was_running"))
    return node.running or node.is_put_back_to_run


def _starts_only_what_ran(service: ServiceFacts, course: ActionPlan, todo: str) -> bool:
    """Return whether the run gives the nodes their own files back. It then starts none that it has found down."""
    return service.is_restored_by(course) or todo in (REHEARSE, RAISE_BOUND)


def _ends_embedded(service: ServiceFacts, course: ActionPlan, todo: str) -> bool:
    procedure = service.request.procedure
    if todo in (RAISE_BOUND, REPAIR_ONLINE):
        return service.is_bound_live
    return procedure.starts_embedded if service.is_restored_by(course) else procedure.ends_embedded


def _can_elect_leader(service: ServiceFacts, running: list[Node]) -> bool:
    """Return whether the ``running`` nodes may be a quorum, with those that were not read and may run too."""
    if any(node.config.get("quorum") == 0 for node in service.nodes):
        return True  # A placeholder hides the quorum, so the plan does not know that they are too few.
    unread = set(list_nodes_that_may_run(service.sources, service.readings)) - set(service.node_names)
    return sum(node.replicas for node in running) + len(unread) >= service.quorum
