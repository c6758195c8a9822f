# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the command that a service needs next, by asking the planner whether it would accept that command."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Callable, NamedTuple

from .. import sentences
from ..bound import ACTIVE, LEAP
from ..findings import Finding
from ..gate.second_service import SECOND_SERVICE_CODE, UNKNOWN_CLIENT
from ..gate.starts import ELSEWHERE, list_nodes_that_may_run
from ..node.failed_start.kinds import PROCESS_EXITED
from ..playbook_command import Limit, PlaybookCommand, Variable
from ..refusal import Refusal
from ..sources import list_namespaces
from .action_plan import ACCEPT, NEW_SERVER_LIST, RAISE, RENAME, RESTORE_NODES, ROLL_BACK, ROLLING, RUN_ACTIONS
from .checks.election_checks import ROLLBACK_CODE
from .checks.node_checks import UNHEALTHY_CODE
from .checks.record_checks import refuse_locked_service
from .checks.second_service import find_second_timestamp_service, suppose_client_stopped
from .confirmation import find_nodes_confirmed_down_earlier, list_nodes_to_confirm_down, mark_nodes_confirmed_down
from .facts import ServiceFacts
from .next_advice import NextCommandAdvice
from .nodes import EMBEDDED_MODES, HELD, Node
from .outputs.stops import describe_effect
from .procedures import repair, rollback
from .restored_backup import choose_repair, has_move_to_record
from .resume_abort import ABORT, RESUME, Choice, asking, choose, number_to_vouch_for
from .service import plan_service
from .service_plan import ServicePlan
from .service_state import ServiceState
from .start_by_hand import check_start_by_hand
from .timestamp_sources import check_way_back, get_original_source

MIGRATE_FLEET_COMMAND = PlaybookCommand("migrate.yml")
"""The next command of a service that no run has begun with. It is the same for the whole fleet."""

NUMBER_PLACEHOLDER = "NUMBER"
"""The placeholder, in a printed command, for a lost TimeLock's highest timestamp. Only the operator can name it."""
CONFIRMED_DOWN_OPTION = "timelock_confirmed_down"
HIGHEST_ISSUED_OPTION = "timelock_highest_issued"
RENAME_OPTION = "timelock_rename_to"
REPAIR_OPTION = "timelock_repair_action"
_SINGLE_NODE_CODES = ("node-unreachable", "config-not-writable", "proof-missing", "inventory-changed", UNHEALTHY_CODE)
"""The refusal codes that concern a single node, and say nothing against the store or the other nodes."""
_CODES_OF_A_MOVE = {
    "inventory-node-missing", "proof-missing", "timelock-too-old", "config-template", "config-exposes-secret",
    "fence-login", "kvs-rejected", "node-would-not-start",
}  # fmt: skip
"""The codes that hold up a migration, and not the start of an embedded node with its own file."""


class CandidateCommand(NamedTuple):
    """A command that might be recommended: a playbook with its options, and the procedure to plan for it."""

    do: PlaybookCommand
    choice: Choice


_Planner = Callable[[ServiceFacts, Choice], ServicePlan]


class _Prospect(NamedTuple):
    """A command that the plan accepts, and how many nodes would serve after it."""

    do: PlaybookCommand | None = None
    serving: int = -1
    effect: str = ""


class _Outlook(NamedTuple):
    """What the ``plan`` of the ``preferred`` command foresees: its ``refusals``, and how many nodes would serve."""

    preferred: CandidateCommand
    plan: ServicePlan
    refusals: Sequence[Mapping[str, Any]]
    serving: int

    @property
    def waits_for_node(self) -> bool:
        """Whether the command is refused, and only because of single nodes."""
        return bool(self.refusals) and all(refusal["code"] in _SINGLE_NODE_CODES for refusal in self.refusals)


def choose_next_command(service: ServiceFacts, plan: ServicePlan, findings: Sequence[Finding]) -> NextCommandAdvice:
    """Return which command the operator should run next for ``service``, what blocks it, and what else would work.

    ``plan`` is the one for the service's own request, and ``findings`` are those of the inventory's checks.
    """
    if not (holder := service.blocking_lock_holder):
        return _advise(service, plan, findings)._replace(client=_name_unseen_client(service))
    locked = refuse_locked_service(service, holder).result()
    if service.request.holder_lives(holder):
        return NextCommandAdvice(refusals=[locked])
    taken = replace(service, request=replace(service.request, take_over=holder["run_id"]))
    advice = _advise(taken, plan_service(taken, findings), findings)
    refusals = [locked, *advice.refusals] if advice.do or advice.again or advice.start else advice.refusals
    return advice._replace(refusals=refusals, take_over=holder["run_id"], client=_name_unseen_client(taken))


def _name_unseen_client(service: ServiceFacts) -> str | None:
    return (suppose_client_stopped(service) if find_second_timestamp_service(service) else service).confirmed_client


def _advise(service: ServiceFacts, plan: ServicePlan, findings: Sequence[Finding]) -> NextCommandAdvice:
    if repetition := _advise_repair_asked_for(service, findings):
        return repetition
    advice, action = _advise_on_runs(service, plan, findings), choose_repair(asking(service, Choice()))
    has_way_on = advice.do and not advice.refusals and (service.record.has_unfinished_run or action == RAISE)
    if action is None or has_way_on:
        return advice
    is_move = action == ACCEPT and has_move_to_record(service)
    if is_move and plan.drifted:
        return advice  # What has gone wrong since may show that it was no move.
    command, refusals = _plan_repair_command(service, action, findings)
    has_nothing_urgent = advice.do in (None, MIGRATE_FLEET_COMMAND) and not (advice.refusals or advice.start)
    if is_move and has_nothing_urgent and not refusals:
        return advice._replace(do=command, repair=command)
    if action == ACCEPT or any(refusal["code"] == repair.UNSUITABLE for refusal in refusals):
        return advice._replace(repair=None if refusals else command)
    return advice._replace(do=command, repair=command, refusals=refusals, again=None, start=(), stay_held=())


def _advise_repair_asked_for(service: ServiceFacts, findings: Sequence[Finding]) -> NextCommandAdvice | None:
    """Return the advice to repeat this run's repair, if the operator's number shows that it is still needed.

    Only that number may tell of a restored backup. Any other command would start the nodes below it.
    """
    action = service.request.repair_action
    number = service.request.highest_issued
    if not (action and number) or service.record.has_unfinished_run:
        return None
    if not repair.plan_actions(service).changes_store:
        return None
    command, refusals = _plan_repair_command(service, action, findings, number)
    if any(refusal["code"] == repair.UNSUITABLE for refusal in refusals):
        return None
    return NextCommandAdvice(do=command, repair=command, refusals=refusals)


def _plan_repair_command(
    service: ServiceFacts, action: str, findings: Sequence[Finding], named_number: str | None = None
) -> tuple[PlaybookCommand, Sequence[Mapping[str, Any]]]:
    """Return the command for a repair, with the number and the confirmations that it needs; and what refuses it."""
    choice = Choice(repair=True, repair_action=action)
    options = [Variable(REPAIR_OPTION, action)]
    if named_number or repair.needs_number(asking(service, choice)):
        choice = choice._replace(highest_issued=named_number or str(service.store_reading.highest + 1))
        options.append(Variable(HIGHEST_ISSUED_OPTION, NUMBER_PLACEHOLDER))
    down = list_nodes_to_confirm_down(service)
    unread = [name for name in down if name not in [node.name for node in service.readable_nodes]]
    variants = [mark_nodes_confirmed_down(service, names) for names in ([], unread, down)]
    planned = [(plan_service(asking(variant, choice), findings).refusals, variant) for variant in variants]
    refusals, variant = min(planned, key=lambda one: len(one[0]))
    return _build_command(variant, "repair.yml").with_options(*options), refusals


def _advise_on_runs(service: ServiceFacts, plan: ServicePlan, findings: Sequence[Finding]) -> NextCommandAdvice:
    """Return the advice that the ordinary playbooks allow, without the repairs of a restored backup."""

    def build_plan(variant: ServiceFacts, choice: Choice) -> ServicePlan:
        asked = asking(variant, choice)
        is_planned_already = variant is service and asked.request == service.request
        return plan if is_planned_already else plan_service(asked, findings)

    if service.store_state is None:
        return _advise_without_store(service, plan)

    preferred = _choose_preferred_command(service)
    if preferred is None and any(refusal["code"] == ROLLBACK_CODE for refusal in plan.refusals):
        return NextCommandAdvice(again=_build_rollback_with_fewer_nodes(service))
    if preferred is None:
        # The service needs nothing. The operator may still want what its last run has tried in vain.
        return NextCommandAdvice(again=_find_best_command(service, _list_retry_commands(service), build_plan).do)

    outlook = _foresee(service, preferred, build_plan)
    if second := [refusal for refusal in outlook.refusals if refusal.get("concerns") == UNKNOWN_CLIENT]:
        # No node may start beside an unknown client, so the advice is for the time after its end.
        return _advise_for_after_client(service, second, findings)

    other = _find_alternative(service, outlook, build_plan)
    is_without_command = bool(outlook.refusals) and not other.do
    if is_without_command and (unknown := find_second_timestamp_service(service)):
        # The preferred command would have locked that client out. Every other one has to wait for its end.
        return _advise_for_after_client(service, [refusal.result() for refusal in unknown], findings)

    by_hand = _list_nodes_to_start_by_hand(service, outlook)
    objection = check_start_by_hand(service, by_hand)
    # Nodes that one election does not cover must not start. And only a run can record an unknown client's end.
    if by_hand and not objection and not (service.split_of_embedded_nodes or service.confirmed_client):
        return _advise_start_by_hand(service, by_hand, other)

    # An abort takes back the nodes that its procedure would have left held.
    left_out = {} if outlook.plan.todo == RESTORE_NODES else outlook.plan.nodes_left_out
    stay_down = [reason for name, reason in left_out.items() if name not in outlook.plan.absent]
    if objection and objection.concerns == ELSEWHERE and service.record.has_unfinished_run:
        # Between runs, each node that is down has a refusal of its own that says this.
        found = f"{', '.join(by_hand)} must not be started yet: {objection.found}"
        stay_down.append(Refusal(UNHEALTHY_CODE, found, objection.do).result())
    return NextCommandAdvice(
        do=preferred.do,
        refusals=_list_what_to_fix(service, outlook, other, build_plan),
        stay_held=stay_down or (),
        otherwise=other.do,
        otherwise_effect=other.effect,
    )


def _advise_without_store(service: ServiceFacts, plan: ServicePlan) -> NextCommandAdvice:
    """Return the advice for a service whose store was not read, so that no command can be planned."""
    # No confirmation of a lost host helps while the store itself does not answer.
    refusals = sorted(plan.refusals, key=lambda refusal: refusal["code"] == "proof-missing")
    if any(node.mode == HELD for node in service.nodes):
        # Only a run holds a node, so there is a run to go on with when the store is back.
        return NextCommandAdvice(_build_command(service, f"{RESUME}.yml"), refusals)
    return NextCommandAdvice(refusals=refusals)


def _foresee(service: ServiceFacts, preferred: CandidateCommand, build_plan: _Planner) -> _Outlook:
    """Plan the ``preferred`` command. One that would start none of the nodes that are down counts as refused."""
    plan = build_plan(service, preferred.choice)
    refusals = plan.refusals or _explain_why_no_node_starts(service, plan)
    return _Outlook(preferred, plan, refusals, _count_serving_after(service, preferred.choice, plan))


def _find_alternative(service: ServiceFacts, outlook: _Outlook, build_plan: _Planner) -> _Prospect:
    """Return the best command beside the preferred one.

    Nothing can check a confirmation that a node is down, so a command asks for one only if that brings up more nodes.
    """
    sound = len(_list_sound_nodes(service))
    is_stuck = bool(outlook.refusals) or service.is_down or outlook.serving < sound
    others = (one for one in _list_other_commands(service, is_stuck) if one and one.choice != outlook.preferred.choice)
    proved = _find_best_command(service, others, build_plan)

    has_accepted_command = not outlook.refusals or proved.do is not None
    if has_accepted_command and max(outlook.serving, proved.serving) >= sound:
        return proved

    # A command that is refused brings up no node.
    most_serving = proved.serving if outlook.refusals else max(outlook.serving, proved.serving)
    confirming = _find_command_if_nodes_are_down(service, build_plan)
    return confirming if confirming.serving > most_serving else proved


def _list_nodes_to_start_by_hand(service: ServiceFacts, outlook: _Outlook) -> list[str]:
    """Return the stopped nodes that have the right file, if the preferred command would not start them all."""
    if blocking := _list_down_nodes_blocking_plan(service, outlook.refusals):
        return blocking
    if outlook.waits_for_node:
        # The command is refused until some node is back, and the others need not stay down for that.
        return [node.name for node in _list_restartable_nodes(service)]
    if outlook.refusals:
        # More is wrong than single nodes, and that decides whether any may start.
        return []

    choice = outlook.preferred.choice
    if not (choice.puts_back or choice.rehearsal):
        # A run that goes forward starts the stopped nodes itself.
        return []
    # A restore starts only the nodes that a run has stopped. If another one needs a start by hand, all get one: its
    # start may fail, and must keep no other down.
    stopped = _list_restartable_nodes(service)
    if all(node.is_put_back_to_run for node in stopped):
        return []
    return [node.name for node in stopped]


def _advise_start_by_hand(service: ServiceFacts, names: list[str], other: _Prospect) -> NextCommandAdvice:
    """Return the advice to start these nodes by hand, with the ``other`` command if only that can end the outage."""
    advice = NextCommandAdvice(start=names, otherwise_effect=other.effect)
    lacks_quorum = service.is_bound_live and len(_list_sound_nodes(service)) < service.quorum
    if lacks_quorum and other.serving >= 1:
        return advice._replace(otherwise=other.do)
    return advice


def _list_what_to_fix(
    service: ServiceFacts, outlook: _Outlook, other: _Prospect, build_plan: _Planner
) -> Sequence[Mapping[str, Any]]:
    """Return the refusals that must be fixed before the preferred command brings the service up."""
    if outlook.waits_for_node and not other.do:
        # Not even a confirmation gets past the node, so the operator is told what else would block the command.
        confirmed = mark_nodes_confirmed_down(service, list_nodes_to_confirm_down(service))
        later = build_plan(confirmed, outlook.preferred.choice).refusals
        # A node that is only supposed to be down would pass for a second timestamp service.
        ignored = (*_SINGLE_NODE_CODES, SECOND_SERVICE_CODE)
        return [*outlook.refusals, *(one for one in later if one["code"] not in ignored)]

    is_accepted_in_vain = not outlook.refusals and outlook.serving < 1
    if is_accepted_in_vain and other.serving >= 1:
        # The command would leave the service down, and so must not look better than the other one.
        found = f"Too few nodes of {service.name} can start to elect a leader."
        return [Refusal(UNHEALTHY_CODE, found, sentences.REPAIR_OTHERS).result()]
    return outlook.refusals


def _advise_for_after_client(
    service: ServiceFacts, second: Sequence[Mapping[str, Any]], findings: Sequence[Finding]
) -> NextCommandAdvice:
    """Return the commands that the plan will accept once the ``second`` timestamp service has ended."""
    after = suppose_client_stopped(service)
    # Without an absent node, a plan may find a second service that the whole service does not show.
    advice = _advise(after, plan_service(after, findings), findings) if after != service else NextCommandAdvice()
    if after.confirmed_client:  # A migration's fence needs nobody's word.
        unconfirmed = replace(after, confirmed_client=None)
        fenced = _find_best_command(
            unconfirmed,
            _list_ordinary_commands(unconfirmed),
            lambda variant, choice: plan_service(asking(variant, choice), findings),
        )
        advice = advice._replace(otherwise=fenced.do, otherwise_effect=fenced.effect) if fenced.do else advice
    return advice._replace(refusals=[*second, *advice.refusals], start=())


def _list_sound_nodes(service: ServiceFacts) -> list[Node]:
    """Return the nodes that a run can work on. Those whose last start has failed count only if there are no others."""
    present = [node for node in service.nodes if not node.is_absent]
    failed = [node.name for node in present if (why := node.probe.get("cause")) and why["kind"] != PROCESS_EXITED]
    return [node for node in present if node.running or node.hold or node.name not in failed] or present


def _count_serving_after(service: ServiceFacts, choice: Choice, plan: ServicePlan) -> int:
    """Return how many of the sound nodes would serve after the run of a ``plan``. Embedded ones need a quorum."""
    sound = _list_sound_nodes(service)
    if plan.todo not in RUN_ACTIONS:
        return sum(node.serves for node in sound)
    goes_back = choice.puts_back or plan.only_back
    # A restore starts only the nodes that a run has stopped.
    started = [node for node in sound if not goes_back or node.running or node.hold or node.is_put_back_to_run]
    started = [node for node in started if node.name not in plan.nodes_left_out]
    is_embedded = choice.procedure.starts_embedded if goes_back else choice.procedure.ends_embedded
    votes = sum(node.replicas for node in started) + (_count_unread_voters(service) if goes_back else 0)
    has_leader = votes >= service.quorum or any(node.serves for node in started if node.runs_old)
    return len(started) if has_leader or not is_embedded else 0


def _count_unread_voters(service: ServiceFacts) -> int:
    """Return how many nodes that were not read are running, by the hosts from which the store has sessions."""
    unread = set(list_nodes_that_may_run(service.sources, service.readings)) - {n.name for n in service.readable_nodes}
    hosts = {session["address"] for session in service.store.get("sessions") or ()}
    return max(0, min(len(unread), len(hosts) - sum(node.running for node in service.nodes)))


def _find_best_command(
    service: ServiceFacts, candidates: Iterable[CandidateCommand | None], build_plan: _Planner
) -> _Prospect:
    """Return the first of the accepted ``candidates`` after which the most nodes would serve."""
    best = _Prospect()
    for candidate in filter(None, candidates):
        plan = build_plan(service, candidate.choice)
        # All but a repair need TimeLock above the backup. Only a run can see whether a manual migration has done that.
        is_known = list_namespaces(service.sources.used) or service.state is ServiceState.ROLLING_BACK
        may_be_behind = plan.repair and not (candidate.choice.repair or is_known or plan.highest_issued is not None)
        is_accepted = plan.todo in RUN_ACTIONS and not may_be_behind
        if is_accepted and (serving := _count_serving_after(service, candidate.choice, plan)) > best.serving:
            best = _Prospect(candidate.do, serving, describe_effect(plan))
        if best.serving == len(_list_sound_nodes(service)):
            break
    return best


def _explain_why_no_node_starts(service: ServiceFacts, plan: ServicePlan) -> list[Mapping[str, Any]]:
    """Return why the ``plan`` skips nodes, if it would start none of the nodes that are down; else an empty list."""
    starts_a_node = any(not node.serves and node.name not in plan.nodes_left_out for node in service.nodes)
    return [] if starts_a_node else list(plan.nodes_left_out.values())


def _find_command_if_nodes_are_down(service: ServiceFacts, build_plan: _Planner) -> _Prospect:
    """Return the best command if the operator confirms some nodes to be down. It names no node needlessly."""

    def find_command(names: list[str]) -> _Prospect:
        if (confirmed := mark_nodes_confirmed_down(service, names)) is service:
            return _Prospect()
        candidates = (_choose_preferred_command(confirmed), *_list_ordinary_commands(confirmed))
        return _find_best_command(confirmed, dict.fromkeys(candidates), build_plan)

    # Nothing suggests that a node is down which --limit has left out.
    known = [
        *service.confirmed_down,
        *service.confirmed_hosts,
        *(node.name for node in service.nodes if not node.facts),
    ]
    names = [name for name in list_nodes_to_confirm_down(service) if name not in known]
    best = find_command(names) if names else _Prospect()
    # An absent node that the record accounts for still counts for a quorum, and a confirmed one does not.
    for name in list(names):
        fewer = [other for other in names if other != name]
        if fewer and (shorter := find_command(fewer)).do and shorter.serving >= best.serving:
            names, best = fewer, shorter
    return best


def _choose_preferred_command(service: ServiceFacts) -> CandidateCommand | None:
    """Return the command that takes the service where its last run was going; None if it is there."""
    record = service.record
    resume = _build_resume_or_abort_command(service, ABORT if record.is_being_restored else RESUME)
    if record.has_unfinished_run:
        return resume or _build_command_in_place_of_resume(service)
    if resume:
        # No run is unfinished, so resume.yml is needed only to start nodes.
        may_be_down = any(node.is_down or node.mode == HELD or node.is_absent for node in service.nodes)
        return resume if may_be_down else None

    rehearsal = record.incomplete_rehearsal_kind
    if rehearsal and service.store_state == ACTIVE and _was_restored_after_failure(service):
        # A rehearsal that has failed is to be repeated before the migration.
        rolling = Variable("timelock_rehearse_rolling", "true" if rehearsal == ROLLING else "false")
        command = _build_command(service, "rehearse.yml").with_options(rolling)
        return CandidateCommand(command, Choice(rehearsal=rehearsal))

    has_confirmation = service.confirmed_down or service.confirmed_hosts
    if service.state is ServiceState.NEEDS_REPAIR:
        command = _build_command(service, "repair.yml") if has_confirmation else PlaybookCommand("repair.yml")
        return CandidateCommand(command, Choice(repair=True))
    if service.is_fully_on_timelock or service.request.is_new:
        return None

    # The command for the whole fleet keeps the --limit of this call, which may have left a node out.
    may_lack_node = not all(node.facts for node in service.nodes)
    if has_confirmation or service.workloads_with_reverted_config or may_lack_node:
        return CandidateCommand(_build_command(service, "migrate.yml"), Choice())
    return CandidateCommand(MIGRATE_FLEET_COMMAND, Choice())


def _build_command_in_place_of_resume(service: ServiceFacts) -> CandidateCommand:
    """Return the command for an unfinished run that cannot be resumed, since another has invalidated its store."""
    if service.required_repair_kind:
        return CandidateCommand(_build_command(service, "repair.yml"), Choice(repair=True))
    return CandidateCommand(_build_command(service, "migrate.yml"), Choice())


def _was_restored_after_failure(service: ServiceFacts) -> bool:
    """Return whether the last run has restored the service by itself, and not because the operator aborted it."""
    return service.record.was_restored and not service.record.document.get("aborted")


def _list_retry_commands(service: ServiceFacts) -> Iterator[CandidateCommand | None]:
    """Yield the command that retries a migrated service's last procedure, if that left the service where it was."""
    record, resume = service.record, _build_resume_or_abort_command(service, RESUME)
    if resume and not resume.choice.starts_only:
        yield resume
    elif record.document.get("new_list"):
        yield CandidateCommand(_build_command(service, "server_list.yml"), Choice(NEW_SERVER_LIST))
    elif record.document.get("renames_back"):
        yield _build_rename_command(service, record.document.get("renamed_from"))
    elif _was_restored_after_failure(service) and record.procedure.enters_new_namespace:
        yield _build_rename_command(service, record.document.get("rename_to"))
    elif _was_restored_after_failure(service) and record.procedure.leaves_namespace:
        yield _build_rollback_command(service)


def _list_ordinary_commands(service: ServiceFacts) -> Iterator[CandidateCommand | None]:
    """Yield each command that could bring the service up without the operator's word for TimeLock."""
    yield _build_resume_or_abort_command(service, ABORT)
    if service.record.has_unfinished_run:
        yield _build_resume_or_abort_command(service, RESUME)
    is_at_its_goal = not service.record.has_unfinished_run and any(node.serves for node in service.nodes)
    if service.is_bound_invalidated and not is_at_its_goal:
        yield _build_rollback_command(service)
    if service.record.has_unfinished_run or service.is_bound_invalidated:
        yield CandidateCommand(_build_command(service, "migrate.yml"), Choice())


def _list_other_commands(service: ServiceFacts, is_stuck: bool) -> Iterator[CandidateCommand | None]:
    """Yield what the operator could do instead, the best proved first. Only a stuck service has more than abort."""
    yield from _list_ordinary_commands(service) if is_stuck else [_build_resume_or_abort_command(service, ABORT)]
    # A TimeLock that only the controller does not reach is not lost.
    is_used = any(node.timelock_use.is_possible and node.healthy for node in service.nodes)
    if is_stuck and service.why_timelock_is_away and not (is_used or number_to_vouch_for(service)):
        yield _build_rollback_command(service, "")
        yield _build_rollback_command(service, NUMBER_PLACEHOLDER)


def _list_down_nodes_blocking_plan(service: ServiceFacts, refusals: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the stopped nodes of an embedded service, if nothing else in the plan speaks against their start."""
    is_embedded = service.store_state == ACTIVE and all(node.mode in EMBEDDED_MODES for node in service.nodes)
    if not is_embedded or {refusal["code"] for refusal in refusals} - _CODES_OF_A_MOVE != {UNHEALTHY_CODE}:
        return []
    return [node.name for node in service.nodes if not node.running]


def _list_restartable_nodes(service: ServiceFacts) -> list[Node]:
    """Return the stopped nodes that may be started by hand on the timestamp source from before the unfinished run.

    A run restores only the nodes that were running. The record must have each on that source, and none may be held.
    """
    if not service.record.has_unfinished_run or _is_shut_out_by_fence(service):
        return []
    procedure = service.record.procedure
    recorded = service.recorded_timestamp_sources
    origin = get_original_source(service, procedure)
    present = [node for node in service.nodes if not node.is_absent]
    if any(node.hold or recorded.get(node.name, origin) != origin for node in present):
        return []
    # If the service serves where it was, a node that has joined since the run began only needs to be confirmed down.
    serves_at_origin = any(node.serves and node.reading.source == origin for node in service.nodes)
    joined = [node.name for node in service.nodes if serves_at_origin and node.is_absent and node.name not in recorded]
    if check_way_back(service, procedure, joined):
        return []
    return [node for node in present if not node.running]


def _is_shut_out_by_fence(service: ServiceFacts) -> bool:
    """Return whether a fence has disabled the login that a node's file has, so that its start would fail."""
    fence = service.store.get("fence")
    if not fence or not (login := fence.get("state")) or login["enabled"]:
        return False
    return any(node.config["login"] == fence["old"] for node in service.readable_nodes)


def _build_resume_or_abort_command(service: ServiceFacts, resume_or_abort: str) -> CandidateCommand | None:
    highest_issued = number_to_vouch_for(service)
    choice = choose(resume_or_abort, service, highest_issued)
    if choice is None:
        return None
    command = _build_command(service, f"{resume_or_abort}.yml")
    return CandidateCommand(command.with_options(*list_lost_timelock_options(highest_issued)), choice)


def list_lost_timelock_options(highest_issued: str | None) -> list[Variable]:
    """Return the options that declare TimeLock lost, with its ``highest_issued`` timestamp if that is not empty.

    With None, TimeLock is not lost, and there are no options.
    """
    if highest_issued is None:
        return []
    lost = Variable("timelock_lost", "true")
    return [lost, Variable(HIGHEST_ISSUED_OPTION, highest_issued)] if highest_issued else [lost]


def _build_rollback_command(service: ServiceFacts, lost_number: str | None = None) -> CandidateCommand | None:
    """Return the command that would roll the service back to embedded timestamps; None if there is none.

    ``lost_number`` is given for a lost TimeLock: NUMBER_PLACEHOLDER, or empty where the record has what is needed.
    """
    lost_options = list_lost_timelock_options(lost_number)
    # The placeholder is planned as a number that is neither too low nor too high.
    highest = str(service.store_reading.highest + LEAP) if lost_number else lost_number
    if not service.record.has_unfinished_run or service.state is ServiceState.JOINING:
        command = _build_command(service, "reverse.yml").with_options(*lost_options)
        return CandidateCommand(command, Choice(ROLL_BACK, highest_issued=highest))
    is_under_way = service.state is ServiceState.ROLLING_BACK and not service.record.is_being_restored
    resume_or_abort = RESUME if is_under_way else ABORT
    choice = choose(resume_or_abort, service, highest)
    if choice is None or not choice.procedure.reactivates_bound:
        return None
    return CandidateCommand(_build_command(service, f"{resume_or_abort}.yml").with_options(*lost_options), choice)


def _build_rollback_with_fewer_nodes(service: ServiceFacts) -> PlaybookCommand:
    """Return the rollback to type once the nodes have left for which it was refused."""
    confirmed = tuple(sorted({*service.confirmed_down, *rollback.list_nodes_to_leave(service)}))
    command = _build_command(replace(service, confirmed_down=confirmed), "reverse.yml")
    return command.with_options(*list_lost_timelock_options(service.request.highest_issued))


def _build_rename_command(service: ServiceFacts, namespace: str | None) -> CandidateCommand:
    command = _build_command(service, "rename_namespace.yml", Variable(RENAME_OPTION, str(namespace)))
    return CandidateCommand(command, Choice(RENAME, rename_to=namespace))


def _build_command(service: ServiceFacts, playbook: str, *leading: Variable) -> PlaybookCommand:
    """Return the command that runs a ``playbook`` for this service alone, with its confirmations and task files."""
    confirmed = [name for name in service.confirmed_down if name not in find_nodes_confirmed_down_earlier(service)]
    confirmed += filter(None, [service.confirmed_client, *service.confirmed_hosts])
    command = PlaybookCommand(playbook, (*leading, Limit(service.request.limit)))
    return command.with_options(*list_confirming_options(confirmed), *service.request.task_file_options)


def list_confirming_options(names: Sequence[str]) -> list[Variable]:
    """Return the option that confirms these nodes, hosts or clients to be down; none if there are no ``names``."""
    return [Variable.of_names(CONFIRMED_DOWN_OPTION, names)] if names else []
