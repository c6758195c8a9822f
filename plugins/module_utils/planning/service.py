# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of one service: its facts go through the checks of its way, and come out as a ServicePlan."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from types import ModuleType
from typing import cast

from ..findings import Finding
from ..gate.starts import LEFT_SOURCE, check_one_source
from ..readings import NOT_READ
from ..refusal import Refusal
from ..stores.record import FenceOldAndNewLogins
from . import timestamp_sources
from .action_plan import (
    MIGRATE,
    NEW,
    NEW_SERVER_LIST,
    REFUSED,
    REHEARSE,
    RENAME,
    RESTORE_NODES,
    ROLL_BACK,
    ROLLING,
    RUN_ACTIONS,
    START,
    ActionPlan,
)
from .checks import first_start, node_checks, store_checks, timelock_checks, wall_clock_checks
from .checks.closed_store import may_be_closed_on_request
from .checks.configuration_checks import (
    check_java_options_keep_edits,
    check_new_files_harm_nothing,
    is_on_another_timelock,
    list_used_and_wanted_servers,
)
from .checks.election_checks import find_split_election
from .checks.manual_migration import get_requested_repair
from .checks.reach_checks import check_nodes_reach_timelock
from .checks.replaced_files import add_pod_details_to_refusals, find_reverted_workloads, note_config_fix_without_outage
from .checks.restart_effects import check_restart_is_as_intended
from .checks.second_service import find_second_timestamp_service
from .checks.start_checks import check_nodes_would_start, lift_accepted_risks
from .checks.task_files import check_after_start_hook_works_alone
from .checks.templates import check_pods_match_templates
from .checks.timestamp_source_checks import find_unsafe_drift, note_config_rewritten_at_start
from .checks.unlisted_nodes import find_nodes_elsewhere
from .checks.workloads import add_recreate_advice, check_workloads
from .confirmation import note_confirmed_down
from .copied_store import may_have_record_of_original
from .facts import Findings, OperatorRequest, ServiceFacts
from .grouping import group_by_key
from .namespace_owner import check_run_inherits_no_namespace
from .node_state import NodeState
from .nodes import HELD
from .procedures import migrate, new_service, rehearsal, rename, repair, restore, rollback as reverse, server_list
from .restart_advice import warn_of_restart_in_notes, warn_of_restart_in_refusals
from .restored_backup import check_restore_is_settled, refuse_start_on_older_store
from .service_plan import ServicePlan
from .sessions import foreign_sessions as other_sessions, visibility as session_visibility
from .siblings import check_shared_config_mounts, map_workloads_sharing_config, plan_actions_for_shared_configs
from .staying_down import list_nodes_staying_down

_UNSOUND = ("bound-", "store-reactivated", "config-mixed-active", "timelock-behind", "kvs-identity")
"""The prefixes of the codes that indicate a problem with the store."""
_FALLEN_BOUND_CODES = ("bound-below-record", "bound-contradicted")


def procedure_for(request: OperatorRequest) -> ModuleType:
    """The way that a service with this ``request`` goes: a module with ``plan_actions`` and its ``CHECKS``."""
    if request.puts_back:
        return restore
    forward = rehearsal if request.rehearsal else migrate
    ways = {MIGRATE: forward, ROLL_BACK: reverse, RENAME: rename, NEW_SERVER_LIST: server_list}
    return new_service if request.is_new else ways[request.direction]


def plan_service(service: ServiceFacts, inventory_refusals: Iterable[Finding]) -> ServicePlan:
    """``inventory_refusals`` come from the inventory's checks."""
    if service.request.repair_action:
        return _plan_repair(service, inventory_refusals)
    procedure = procedure_for(service.request)
    present, course = plan_actions_for_shared_configs(service, procedure.plan_actions)
    checks = (check_workloads, check_shared_config_mounts, check_pods_match_templates, *procedure.CHECKS)
    findings = [finding for check in checks for finding in check(present, course)]
    findings += check_java_options_keep_edits(present, course) + check_new_files_harm_nothing(present, course)
    findings += check_nodes_would_start(present, course) + check_restart_is_as_intended(present, course)
    findings += check_after_start_hook_works_alone(present, course)
    if not any(finding.code in _FALLEN_BOUND_CODES for finding in findings if finding.is_refusal):
        findings += refuse_start_on_older_store(service)
    findings += _shown_by_absent(service, present, procedure, findings)
    by_inventory = list(inventory_refusals)
    unsound = any(isinstance(one, Refusal) and one.code.startswith(_UNSOUND) for one in [*by_inventory, *findings])
    sound = service.store_state is not None and not unsound
    findings = lift_accepted_risks(service, [*node_checks.check_nodes_ready(present, course, sound), *findings])
    refusals = _once([*by_inventory, *findings])
    # The gate refuses this after the stop. The other checks have better advice, if they see it too.
    refusals = refusals or _once([check_one_source(find_nodes_elsewhere(present, course))])
    # And it refuses this at the lock.
    refusals = refusals or _once([check_restore_is_settled(service)])
    refusals = refusals or _once([check_run_inherits_no_namespace(present, course)])
    if service.request.repair and service.store_state is not None and not service.required_repair_kind:
        refusals = []
    notes = [finding for finding in (*by_inventory, *findings) if not finding.is_refusal]
    notes += node_checks.note_held_but_running(service) + timelock_checks.note_unresponsive_servers(service)
    notes += timelock_checks.note_too_few_servers(service) + note_config_rewritten_at_start(service)
    notes += wall_clock_checks.note_punches_of_waiting_nodes(service)
    notes += node_checks.note_ports_in_doubt(service, refusals)
    todo = REFUSED if refusals else _todo(service.request, course)
    if todo == NEW:
        notes.append(new_service.NEW_SERVICE_NOTE)
    if todo in RUN_ACTIONS:
        notes += node_checks.note_nodes_not_to_be_started(present, course) + note_confirmed_down(service)
        notes += note_config_fix_without_outage(course)
        stopped = [node for node in service.nodes if node.name in course.stop]
        notes += node_checks.note_side_effects_of_restart(stopped) + node_checks.note_inventory_mistakes(stopped)
    drifted = find_unsafe_drift(service)
    drifted += find_second_timestamp_service(service) or wall_clock_checks.find_two_blocks_in_use(service)
    drifted += find_split_election(service) + wall_clock_checks.find_past_timestamp_regression(service)
    drifted += find_reverted_workloads(service)
    refusals = add_recreate_advice(service, refusals)
    refusals, drifted = add_pod_details_to_refusals(service, refusals), add_pod_details_to_refusals(service, drifted)
    refusals, notes = warn_of_restart_in_refusals(service, refusals), warn_of_restart_in_notes(service, notes)
    plan = (
        _seen(service)
        ._replace(refusals=[refusal.result() for refusal in refusals], drifted=[one.result() for one in drifted])
        .copy_with_notes(notes)
    )
    plan = plan._replace(nodes_staying_down=list_nodes_staying_down(service, present, course, todo))
    return _with_procedure(_with_run(plan, present, course, todo), service, present)


def _plan_repair(service: ServiceFacts, inventory_refusals: Iterable[Finding]) -> ServicePlan:
    """A repair needs every node, and none of the checks for a start with another file."""
    course = repair.plan_actions(service)
    findings = [*inventory_refusals, *node_checks.check_nodes_ready(service, course, False)]
    checks = (*repair.CHECKS, *((check_workloads, check_shared_config_mounts) if course.stop else ()))
    findings += [finding for check in checks for finding in check(service, course)]
    refusals, notes = _once(findings), [one for one in findings if not one.is_refusal] + note_confirmed_down(service)
    refusals = warn_of_restart_in_refusals(service, refusals)
    plan = _seen(service)._replace(refusals=[refusal.result() for refusal in refusals]).copy_with_notes(notes)
    todo = REFUSED if refusals else course.todo
    plan = plan._replace(nodes_staying_down=list_nodes_staying_down(service, service, course, todo))
    return repair.complete_plan(_with_run(plan, service, course, todo), service)


def _shown_by_absent(
    service: ServiceFacts, present: ServiceFacts, procedure: ModuleType, findings: Findings
) -> list[Refusal]:
    """The refusals, besides those among the ``findings``, that come up with the absent nodes whose files were read.

    Such a node need not be ready, or reach TimeLock. What its files, its process and its epoch show still counts.
    """
    unread = {node.name: NOT_READ for node in service.nodes if node.name in present.absent and not node.config}
    if len(unread) == len(present.absent):
        return []
    read = replace(service, nodes=tuple(node for node in service.nodes if node.name not in unread), absent=unread)
    course, known = procedure.plan_actions(read), {one.code for one in findings if isinstance(one, Refusal)}
    checks = [check for check in procedure.CHECKS if check is not check_nodes_reach_timelock]
    found = [finding for check in checks for finding in check(read, course)]
    return [one for one in found if isinstance(one, Refusal) and one.code not in known]


def _todo(request: OperatorRequest, course: ActionPlan) -> str:
    """The checks know each of these by the procedure that it is a part of."""
    if course.todo not in RUN_ACTIONS:
        return course.todo
    if request.puts_back or request.starts_only:
        return RESTORE_NODES if request.puts_back else START
    return REHEARSE if course.todo == MIGRATE and request.rehearsal else course.todo


def _once(findings: list) -> list:
    """The refusals without duplicates: the same refusal may be listed for TimeLock and for the inventory."""
    return list({id(finding): finding for finding in findings if isinstance(finding, Refusal)}.values())


def _seen(service: ServiceFacts) -> ServicePlan:
    """The observed state of the service, independent of what the run does."""
    store = service.store
    return ServicePlan(
        service=service.name,
        nodes=service.node_names,
        coordinator=service.node_names[0],
        limit=service.request.limit,
        modes={node.name: node.mode for node in service.nodes},
        store=store.get("state"),
        bound=store.get("bound"),
        backup=store.get("backup"),
        is_store_closed=bool(store.get("guarded")),
        embedded=service.embedded_node_names,
        live=service.is_bound_live,
        corroboration=store.get("corroboration") or [],
        is_punch_unread=bool(store.get("punches", {}).get("unread")),
        identity=store.get("identity") or {},
        trust=store.get("trust"),
        use_unseen=wall_clock_checks.explain_why_no_write_was_seen(service),
        timelock=timelock_checks.describe_namespace_status(service),
        fresh_timestamp=service.fresh_timestamp,
        up={node.name: node.serving.is_up if node.process.seen else None for node in service.nodes},
        node_states={node.name: NodeState.from_node(node)._asdict() for node in service.nodes},
        unset_probes=group_by_key((probe, node.name) for node in service.nodes for probe in node.unset_probes),
        rollback_needs=store_checks.list_rollback_prerequisites(service),
        down=service.is_down and not service.request.is_new,
        start_commands={node.name: node.probe.get("start_command") for node in service.nodes},
        has_served=first_start.has_served_on_timelock(service),
        used_servers={node.name: used for node, used, _named in list_used_and_wanted_servers(service)},
        rehearsed=service.record.document.get("rehearsed"),
        held_since={
            node.name: node.hold["since"]
            for node in service.nodes
            if node.mode == HELD and not node.running and node.hold.get("since")
        },
        proofs=session_visibility.get_node_visibility(service),
        sessions_seen=session_visibility.list_nodes_seen_with_session(service),
        sessions_recalled=session_visibility.were_sessions_only_seen_earlier(service),
        view=store.get("view") or {},
        known_clients=session_visibility.list_unrelated_client_addresses(service),
        digests={node.name: node.facts.get("digest") for node in service.nodes},
        version=service.config.get("version"),
        own_begun=service.record.client_may_self_migrate,
        migrated=service.is_fully_on_timelock or (service.request.is_new and service.all_configs_use_timelock),
        on_another_timelock=is_on_another_timelock(service),
        uses_timelock=any(node.timelock_use.is_possible for node in service.nodes),
        renamed=service.renamed_node_names,
        resuming=service.record.has_unfinished_run,
        record=service.record.document or None,
        namespace=service.namespace,
        sides=service.sources.nodes,
        accounted_for=timestamp_sources.list_nodes_needing_no_stop_proof(service),
        is_open=timestamp_sources.may_start_on_target_source(service),
        unlisted=list(timestamp_sources.find_sources_of_removed_nodes(service)),
        confirmed_down=list(service.confirmed_down),
        confirmed_client=service.confirmed_client,
        confirmed_hosts=list(service.confirmed_hosts),
        may_be_renamed=service.may_have_used_rename_target,
        turns_around=service.request_abandons_blocked_undo,
    )


def _with_run(plan: ServicePlan, service: ServiceFacts, course: ActionPlan, todo: str) -> ServicePlan:
    """The ``plan`` with what a run would do with the nodes that are present."""
    on_record = service.record.document.get("fence")
    moves = todo in RUN_ACTIONS and todo != RESTORE_NODES
    may_fence = moves and service.request.procedure.may_fence_old_login and not course.only_back
    corrected = [node.name for node in first_start.find_nodes_to_reconfigure(service)]
    without_new_file = {*course.left_out, *(set(service.node_names) - set(course.stop) if todo == START else ())}
    in_the_way = other_sessions.find_blocking_sessions(service, course)
    way_back = timestamp_sources.check_way_back(service, service.request.procedure) if todo in RUN_ACTIONS else None
    return plan._replace(
        todo=todo,
        nodes_to_stop=list(course.stop),
        in_place=list(course.in_place),
        siblings=map_workloads_sharing_config(service),
        turns=list(course.turns),
        corrected=corrected,
        rehearsal=ROLLING if service.request.rehearsal and course.turns else service.request.rehearsal,
        in_the_way={what: [] for what in in_the_way} if todo == RESTORE_NODES else in_the_way,
        migration=service.request.migration,
        repair=service.required_repair_kind,
        repairing=get_requested_repair(service),
        # The recorded fence is written again if another run has finished the service since the first plan.
        fence=_fence(service) if may_fence else on_record,
        diffs={
            node.name: (node.anew if node.name in corrected else node.facts.get("planned") or {}).get("diff", "")
            for node in service.nodes
            if (moves or todo == NEW) and node.name not in without_new_file
        },
        absent=list(service.absent),
        sessions_seen=sorted({*plan.sessions_seen, *session_visibility.list_nodes_seen_with_session(service)}),
        nodes_left_out={name: why.result() for name, why in course.left_out.items()},
        only_back=course.only_back,
        closes_store=(service.request.closes_store and not course.turns) or may_be_closed_on_request(service),
        drops_namespace=todo == REHEARSE and may_have_record_of_original(service),
        has_left_source=bool(way_back and way_back.concerns == LEFT_SOURCE),
        quorum=timestamp_sources.get_quorum_to_continue(service),
    )


def _fence(service: ServiceFacts) -> FenceOldAndNewLogins | None:
    """The login to shut out and its replacement; None without a fence."""
    look = service.store.get("fence") or {}
    return cast(FenceOldAndNewLogins, {"old": look["old"], "new": look["new"]}) if look.get("new") else None


def _with_procedure(plan: ServicePlan, service: ServiceFacts, present: ServiceFacts) -> ServicePlan:
    """The ``plan`` with the fields that only a rollback or a rename has."""
    if service.request.procedure.reactivates_bound:
        return reverse.complete_plan(plan, service, present)
    return rename.complete_plan(plan, service) if service.request.procedure.enters_new_namespace else plan
