# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the action plan of a rehearsal, which takes a migration up to its point of no return and undoes it."""

from __future__ import annotations

from dataclasses import replace

from ...client_config.reading import LEADER
from ...findings import Finding, build_note
from ...refusal import Refusal
from ...sources import list_namespaces
from ..action_plan import LEFT_ALONE, MIGRATE, ROLLING, ActionPlan
from ..checks.fence import check_no_service_behind_fence
from ..checks.rejoining import advise_on_node_left_held
from ..facts import Findings, ServiceFacts
from ..turns import needs_start, plan_turns
from . import migrate
from .migrate import TIMELOCK_CHECKS


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """Return the action plan of a rehearsal.

    It is that of a migration, so that the checks refuse what they would refuse in the real one.
    """
    migration = migrate.plan_actions(service)
    if migration.todo == MIGRATE and _is_too_late_to_rehearse(service):
        return replace(migration, todo=LEFT_ALONE)
    if migration.todo == MIGRATE and (down := _list_nodes_left_down(service)):
        return replace(migration, stop=tuple(down), turns=plan_turns(service.nodes, down))
    if migration.todo != MIGRATE or service.request.rehearsal != ROLLING:
        return migration
    # Requests stall for an election whenever the leader stops. If it stops last, that happens once.
    leader_last = sorted(service.nodes, key=lambda node: bool(node.probe.get("leads")))
    return replace(migration, turns=plan_turns(leader_last, service.node_names))


def _list_nodes_left_down(service: ServiceFacts) -> list[str]:
    """Return the nodes that are still down after an earlier rehearsal, which has brought the other nodes back.

    The others are not restarted for them.
    """
    record, down = service.record, [node.name for node in service.nodes if needs_start(node)]
    has_ended = record.has_unfinished_run and record.incomplete_rehearsal_kind and record.was_restored
    return down if has_ended and len(down) < len(service.nodes) else []


def _is_too_late_to_rehearse(service: ServiceFacts) -> bool:
    """Return whether an earlier run has already changed more of the service than this rehearsal could undo."""
    record = service.record
    all_stopped = record.has_unfinished_run and record.incomplete_rehearsal_kind != ROLLING
    if service.request.rehearsal == ROLLING and all_stopped:
        return True
    # A rehearsal that has itself held a file for TimeLock gets the advice of check_saved_configs_are_embedded.
    may_have_left = list_namespaces(service.sources.used) and not record.incomplete_rehearsal_kind
    return service.is_bound_invalidated or bool(service.timelock_node_names or may_have_left)


def note_skipped_service(_service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Return a note if the rehearsal skips the service, because that is in the middle of another run."""
    return (
        [build_note("skipped: another run is unfinished. Do what status.yml says")]
        if action_plan.todo == LEFT_ALONE
        else []
    )


def check_quorum_survives_restart(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse a rolling rehearsal if the other nodes could not elect a leader while one node restarts."""
    if not action_plan.turns or not service.all_nodes_readable or _list_nodes_left_down(service):
        return []
    if any(node.own_mode != LEADER for node in service.nodes):
        return [
            Refusal(
                "rehearsal-needs-outage",
                f"The service {service.name} has no leader block in its configuration, so it cannot serve while a node "
                "restarts.",
            )
        ]
    count = len(service.nodes)
    needed = max(node.config.get("quorum") or count for node in service.nodes)
    unasked = [node.name for node in service.nodes if node.serves and not node.is_verified]
    if needed < count - len(unasked):
        return []
    if needed < count:
        found = f"The run gets no answer from {', '.join(unasked)}, so it could stop a node that the quorum needs."
        do = "Set atlasdb_health_url, or give a pod a readinessProbe that calls the service."
        return [Refusal("rehearsal-needs-outage", found, do)]
    return [
        Refusal(
            "rehearsal-needs-outage",
            f"The service {service.name} needs {needed} of its {count} nodes to elect a leader, so it cannot serve"
            " while a node restarts.",
        )
    ]


def check_saved_configs_are_embedded(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse to resume a rehearsal if a node's saved configuration is for TimeLock, and so cannot be restored."""
    if action_plan.todo != MIGRATE or not (
        service.record.has_unfinished_run and service.record.incomplete_rehearsal_kind
    ):
        return []
    found = "{} is held, and its kept file is for TimeLock, but the store is active."
    return [
        Refusal("config-nodes-disagree", found.format(node.name), advise_on_node_left_held(service, node))
        for node in service.readable_nodes
        if node.name not in service.embedded_node_names
    ]


def note_closing(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a note that the rehearsal closes the store. That changes the bound, so all nodes must be down."""
    if not service.request.closes_store or action_plan.todo != MIGRATE or action_plan.turns:
        return []
    if service.store.get("guarded"):
        return []
    return [build_note("the rehearsal closes the store to nodes with a file for TimeLock")]


def run_migration_checks(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return the findings of a real migration's checks, without TimeLock's checks if a run is unfinished.

    Nodes that an unfinished run has stopped start again whatever TimeLock does.
    """
    checks = [check for check in migrate.CHECKS if not (service.record.has_unfinished_run and check in TIMELOCK_CHECKS)]
    return [finding for check in checks for finding in check(service, action_plan)]


CHECKS = (
    run_migration_checks, note_skipped_service, check_quorum_survives_restart, check_saved_configs_are_embedded,
    note_closing, check_no_service_behind_fence,
)  # fmt: skip
