# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of one service: its facts go through the checks of its way, and come out as a ServicePlan."""

from __future__ import annotations

from dataclasses import replace
from types import ModuleType
from typing import Iterable, cast

from ..findings import Finding
from ..refusal import Refusal
from ..stores.record import Fence
from . import sides
from .checks import first_start, node_checks, store_checks, timelock_checks, wall_clock_checks
from .checks.configuration_checks import is_on_another_timelock, lists_of_servers
from .checks.manual_migration import requested_repair
from .checks.reach_checks import check_nodes_reach_timelock
from .checks.replaced_files import advise_by_pods, find_old_files, note_spared_pods
from .checks.second_service import find_second_service
from .checks.templates import check_templates
from .checks.timestamp_source_checks import find_drift, note_rewritten_at_start
from .checks.workloads import check_workloads, find_leaderless_pods
from .confirmation import note_confirmed
from .course import GO_BACK, MIGRATE, MOVES, NEW, NEW_LIST, REFUSED, REHEARSE, RENAME, REVERSE, ROLLING, START, Course
from .facts import Findings, Request, Service
from .node_state import NodeState
from .nodes import HELD
from .procedures import migrate, new_service, put_back, rehearsal, rename, rollback as reverse, server_list
from .service_plan import ServicePlan
from .sessions import others as other_sessions, visibility as session_visibility
from .siblings import check_siblings, describe_siblings, plan_course

_UNSOUND = ("bound-", "store-reactivated", "config-mixed-active", "timelock-behind", "kvs-identity")
"""The prefixes of the codes that indicate a problem with the store."""


def procedure_for(request: Request) -> ModuleType:
    """The way that a service with this ``request`` goes: a module with its ``course`` and its ``CHECKS``."""
    if request.puts_back:
        return put_back
    forward = rehearsal if request.rehearsal else migrate
    ways = {MIGRATE: forward, REVERSE: reverse, RENAME: rename, NEW_LIST: server_list}
    return new_service if request.is_new else ways[request.direction]


def plan_service(service: Service, inventory_refusals: Iterable[Finding]) -> ServicePlan:
    """``inventory_refusals`` come from the inventory's checks."""
    procedure = procedure_for(service.request)
    present, course = plan_course(service, procedure.course)
    checks = (check_workloads, check_siblings, check_templates, *procedure.CHECKS)
    findings = [finding for check in checks for finding in check(present, course)]
    findings += _shown_by_absent(service, present, procedure, findings)
    by_inventory = list(inventory_refusals)
    sound = service.store_state is not None and not _unsound([*by_inventory, *findings])
    refusals = _once([*by_inventory, *node_checks.check_nodes_ready(present, course, sound), *findings])
    if service.request.repair and service.store_state is not None and not service.needed_repair:
        refusals = []
    notes = [finding for finding in (*by_inventory, *findings) if not finding.refuses]
    notes += node_checks.note_held_but_running(service) + timelock_checks.note_silent_servers(service)
    notes += timelock_checks.note_short_list(service) + note_rewritten_at_start(service)
    todo = REFUSED if refusals else _todo(service.request, course)
    if todo == NEW:
        notes.append(new_service.IS_NEW)
    if todo in MOVES:
        notes += node_checks.note_left_out(course) + note_confirmed(service) + note_spared_pods(course)
        stopped = [node for node in service.nodes if node.name in course.stop]
        notes += node_checks.note_stopped_along(stopped) + node_checks.note_unchecked_includes(stopped)
        notes += node_checks.note_inventory_slips(stopped) + node_checks.note_lost_settings(stopped)
    drifted = find_drift(service) + find_second_service(service) + find_leaderless_pods(service)
    drifted += wall_clock_checks.find_timestamps_going_back(service) + find_old_files(service)
    refusals, drifted = advise_by_pods(service, refusals), advise_by_pods(service, drifted)
    plan = _seen(service)._replace(
        refusals=[refusal.result() for refusal in refusals], drifted=[one.result() for one in drifted]
    ).with_notes(notes)
    return _with_procedure(_with_run(plan, present, course, todo), service, present)


def _shown_by_absent(service: Service, present: Service, procedure: ModuleType, findings: Findings) -> list[Refusal]:
    """The refusals, besides those among the ``findings``, that come up with the absent nodes whose files were read.

    Such a node need not be ready, or reach TimeLock. What its files, its process and its epoch show still counts.
    """
    unread = tuple(node.name for node in service.nodes if node.name in present.absent and not node.config)
    if len(unread) == len(present.absent):
        return []
    read = replace(service, nodes=tuple(node for node in service.nodes if node.name not in unread), absent=unread)
    course, known = procedure.course(read), {one.code for one in findings if isinstance(one, Refusal)}
    checks = [check for check in procedure.CHECKS if check is not check_nodes_reach_timelock]
    found = [finding for check in checks for finding in check(read, course)]
    return [one for one in found if isinstance(one, Refusal) and one.code not in known]


def _todo(request: Request, course: Course) -> str:
    """The checks know each of these by the procedure that it is a part of."""
    if course.todo not in MOVES:
        return course.todo
    if request.puts_back or request.starts_only:
        return GO_BACK if request.puts_back else START
    return REHEARSE if course.todo == MIGRATE and request.rehearsal else course.todo


def _unsound(findings: list) -> bool:
    return any(isinstance(one, Refusal) and one.code.startswith(_UNSOUND) for one in findings)


def _once(findings: list) -> list:
    """The refusals without duplicates: the same refusal may be listed for TimeLock and for the inventory."""
    return list({id(finding): finding for finding in findings if isinstance(finding, Refusal)}.values())


def _seen(service: Service) -> ServicePlan:
    """The observed state of the service, independent of what the run does."""
    store = service.store
    return ServicePlan(
        service=service.name,
        nodes=service.names,
        coordinator=service.names[0],
        limit=service.request.limit,
        modes={node.name: node.mode for node in service.nodes},
        store=store.get("state"),
        bound=store.get("bound"),
        backup=store.get("backup"),
        embedded=service.embedded,
        live=service.live,
        corroboration=store.get("corroboration") or [],
        identity=store.get("identity") or {},
        trust=store.get("trust"),
        use_unseen=wall_clock_checks.why_unseen(service),
        timelock=timelock_checks.describe_namespace(service),
        fresh_timestamp=service.fresh_timestamp,
        up={node.name: node.up for node in service.nodes},
        node_states={node.name: NodeState.of(node)._asdict() for node in service.nodes},
        rollback_needs=store_checks.rollback_needs(service),
        down=service.is_down and not service.request.is_new,
        start_commands={node.name: node.probe.get("start_command") for node in service.nodes},
        has_served=first_start.has_served(service),
        used_servers={node.name: used for node, used, _named in lists_of_servers(service)},
        rehearsed=service.record.document.get("rehearsed"),
        held_since={
            node.name: node.hold["since"]
            for node in service.nodes
            if node.mode == HELD and not node.running and node.hold.get("since")
        },
        proofs=session_visibility.probes_that_see_nodes(service),
        sessions_seen=session_visibility.sessions_seen(service),
        sessions_recalled=session_visibility.are_recalled(service),
        view=store.get("view") or {},
        known_clients=session_visibility.known_clients(service),
        digests={node.name: node.facts.get("digest") for node in service.nodes},
        version=service.config.get("version"),
        own_begun=service.record.client_may_migrate,
        migrated=service.has_arrived or (service.request.is_new and service.all_on_timelock),
        on_another_timelock=is_on_another_timelock(service),
        uses_timelock=any(node.runs_on_timelock for node in service.nodes),
        renamed=service.renamed,
        resuming=service.record.unfinished,
        record=service.record.document or None,
        namespace=service.namespace,
        sides=sides.sides_now(service),
        accounted_for=sides.accounted_for(service),
        is_open=sides.is_open(service),
        opened_side=sides.opened_side(service),
        unlisted=list(sides.unlisted_sides(service)),
        confirmed_down=list(service.confirmed_down),
        may_be_renamed=service.may_be_renamed,
        turns_around=service.turns_around,
    )


def _with_run(plan: ServicePlan, service: Service, course: Course, todo: str) -> ServicePlan:
    """The ``plan`` with what a run would do with the nodes that are present."""
    on_record = service.record.document.get("fence")
    moves = todo in MOVES and todo != GO_BACK
    corrected = [node.name for node in first_start.corrected_nodes(service)]
    without_new_file = {*course.left_out, *(set(service.names) - set(course.stop) if todo == START else ())}
    in_the_way = other_sessions.blocking_sessions(service, course)
    return plan._replace(
        todo=todo,
        nodes_to_stop=list(course.stop),
        in_place=list(course.in_place),
        siblings=describe_siblings(service),
        turns=list(course.turns),
        corrected=corrected,
        rehearsal=ROLLING if service.request.rehearsal and course.turns else service.request.rehearsal,
        in_the_way={what: [] for what in in_the_way} if todo == GO_BACK else in_the_way,
        migration=service.request.migration,
        repair=service.needed_repair,
        repairing=requested_repair(service),
        # The recorded fence is written again if another run has finished the service since the first plan.
        fence=_fence(service) if moves and service.request.procedure.may_fence else on_record,
        diffs={
            node.name: (node.anew if node.name in corrected else node.facts.get("planned") or {}).get("diff", "")
            for node in service.nodes
            if (moves or todo == NEW) and node.name not in without_new_file
        },
        absent=list(service.absent),
        nodes_left_out={name: why.result() for name, why in course.left_out.items()},
        only_back=course.only_back,
        quorum=sides.quorum_to_go_on(service),
    )


def _fence(service: Service) -> Fence | None:
    """The login to shut out and its replacement; None without a fence."""
    look = service.store.get("fence") or {}
    return cast(Fence, {"old": look["old"], "new": look["new"]}) if look.get("new") else None


def _with_procedure(plan: ServicePlan, service: Service, present: Service) -> ServicePlan:
    """The ``plan`` with the fields that only a rollback or a rename has."""
    if service.request.procedure.reactivates_bound:
        return reverse.complete_plan(plan, service, present)
    return rename.complete_plan(plan, service) if service.request.procedure.enters_new_namespace else plan
