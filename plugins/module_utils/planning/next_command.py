# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the command that a service needs next, by asking the planner whether it would accept that command."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Callable, NamedTuple

from ..bound import ACTIVE, LARGEST_BOUND
from ..findings import Finding
from ..gate.second_service import SECOND_SERVICE_CODE, UNKNOWN_CLIENT
from ..gate.starts import list_nodes_that_may_run
from ..node.failed_start.kinds import PROCESS_EXITED
from ..playbook_command import format_option
from ..printable import limit_to
from ..refusal import Refusal
from ..sources import list_namespaces
from .action_plan import ACCEPT, NEW_SERVER_LIST, RAISE, RENAME, ROLL_BACK, ROLLING, RUN_ACTIONS
from .checks.node_checks import UNHEALTHY_CODE
from .checks.record_checks import refuse_locked_service
from .checks.second_service import find_second_timestamp_service, suppose_client_stopped
from .confirmation import find_nodes_confirmed_down_earlier, list_nodes_to_confirm_down, mark_nodes_confirmed_down
from .facts import ServiceFacts
from .nodes import EMBEDDED_MODES, HELD, Node
from .outputs.stops import describe_effect
from .procedures import repair
from .restored_backup import choose_repair
from .resume_abort import ABORT, RESUME, Choice, asking, choose, number_to_vouch_for
from .service import plan_service
from .service_plan import ServicePlan
from .service_state import ServiceState
from .timestamp_sources import check_way_back, get_original_source

MIGRATE_FLEET_COMMAND = "migrate.yml"
"""The next command of a service that no run has begun with. It is the same for the whole fleet."""

NUMBER_PLACEHOLDER = "NUMBER"
"""The placeholder, in a printed command, for a lost TimeLock's highest timestamp. Only the operator can name it."""
CONFIRMED_DOWN_OPTION, REPAIR_OPTION = "timelock_confirmed_down", "timelock_repair_action"
_SINGLE_NODE_CODES = ("node-unreachable", "config-not-writable", "proof-missing", "inventory-changed", UNHEALTHY_CODE)
"""The refusal codes that concern a single node, and say nothing against the store or the other nodes."""


class NextCommandAdvice(NamedTuple):
    """The commands that the operator should run next for a service. Each command is a playbook with its options."""

    do: str | None = None
    """The command that finishes the unfinished run, starts the nodes that are down, or migrates the service."""
    refusals: Sequence[Mapping[str, Any]] = ()
    """The refusals that must be fixed before the plan accepts the command ``do``."""
    otherwise: str | None = None
    """Another command that the plan accepts now. It undoes the run, or goes on with nodes confirmed to be down."""
    again: str | None = None
    """The command that repeats what the last run has tried in vain, if the service needs nothing."""
    start: Sequence[str] = ()
    """The nodes to start by hand: they have the right file, and no run would start them."""
    stay_held: Sequence[Mapping[str, Any]] = ()
    """The reasons why the command ``do`` would not start some of the nodes that it reaches."""
    otherwise_effect: str = ""
    """What the command ``otherwise`` does and which nodes it stops, as words that follow "to"."""
    take_over: str | None = None
    """The run whose lock each command must take over, if the operator finds that it has died."""
    client: str | None = None
    """The unknown client that a command must confirm to be down, unless it locks that client out."""
    repair: str | None = None
    """The repair that the service needs. Unless it only accepts what has happened, it is also ``do``."""


class CandidateCommand(NamedTuple):
    """A command that might be recommended: a playbook with its options, and the procedure to plan for it."""

    do: str
    choice: Choice


_Planner = Callable[[ServiceFacts, Choice], ServicePlan]


class _Prospect(NamedTuple):
    """A command that the plan accepts, and how many nodes would serve after it."""

    do: str | None = None
    serving: int = -1
    effect: str = ""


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
    advice, action = _advise_on_runs(service, plan, findings), choose_repair(asking(service, Choice()))
    has_way_on = advice.do and not advice.refusals and (service.record.has_unfinished_run or action == RAISE)
    if action is None or has_way_on:
        return advice
    command, refusals = _plan_repair_command(service, action, findings)
    if action == ACCEPT or any(refusal["code"] == repair.UNSUITABLE for refusal in refusals):
        return advice._replace(repair=None if refusals else command)
    return advice._replace(do=command, repair=command, refusals=refusals, again=None, start=(), stay_held=())


def _plan_repair_command(
    service: ServiceFacts, action: str, findings: Sequence[Finding]
) -> tuple[str, Sequence[Mapping[str, Any]]]:
    """Return the command for a repair, with the number and the confirmations that it needs; and what refuses it."""
    choice, options = Choice(repair=True, repair_action=action), format_option(REPAIR_OPTION, action)
    if repair.needs_number(asking(service, choice)):
        choice = choice._replace(highest_issued=str(service.store_reading.highest + 1))
        options += format_option("timelock_highest_issued", NUMBER_PLACEHOLDER)
    down = list_nodes_to_confirm_down(service)
    unread = [name for name in down if name not in [node.name for node in service.readable_nodes]]
    variants = [mark_nodes_confirmed_down(service, names) for names in ([], unread, down)]
    planned = [(plan_service(asking(variant, choice), findings).refusals, variant) for variant in variants]
    refusals, variant = min(planned, key=lambda one: len(one[0]))
    return _format_command_for_service(variant, "repair.yml") + options, refusals


def _advise_on_runs(service: ServiceFacts, plan: ServicePlan, findings: Sequence[Finding]) -> NextCommandAdvice:
    def build_plan(variant: ServiceFacts, choice: Choice) -> ServicePlan:
        asked = asking(variant, choice)
        return plan if variant is service and asked.request == service.request else plan_service(asked, findings)

    if service.store_state is None:
        is_held = any(node.mode == HELD for node in service.nodes)
        resume = _format_command_for_service(service, f"{RESUME}.yml")
        # No confirmation of a lost host helps while the store itself does not answer.
        refusals_in_order = sorted(plan.refusals, key=lambda refusal: refusal["code"] == "proof-missing")
        return NextCommandAdvice(resume if is_held else None, refusals_in_order)
    preferred = _choose_preferred_command(service)
    if preferred is None:
        return NextCommandAdvice(again=_find_best_command(service, _list_retry_commands(service), build_plan).do)
    preferred_plan = build_plan(service, preferred.choice)
    refusals: Sequence[Mapping[str, Any]]
    refusals = preferred_plan.refusals or _explain_why_no_node_starts(service, preferred_plan)
    if second := [refusal for refusal in refusals if refusal.get("concerns") == UNKNOWN_CLIENT]:
        return _advise_for_after_client(service, second, findings)
    waits_for_node = bool(refusals) and all(refusal["code"] in _SINGLE_NODE_CODES for refusal in refusals)
    starts_no_more = waits_for_node or (not refusals and (preferred.choice.puts_back or preferred.choice.rehearsal))
    stopped_nodes = _list_restartable_nodes(service) if starts_no_more else []
    # If one of them needs a start by hand, all get one: its start may fail, and must keep no other down.
    needs_hand = refusals or not all(node.is_put_back_to_run for node in stopped_nodes)
    by_hand = _list_down_nodes_blocking_plan(service, refusals) or [node.name for node in stopped_nodes if needs_hand]
    serving = _count_serving_after(service, preferred.choice, preferred_plan)
    is_stuck = bool(refusals) or service.is_down or serving < len(_list_sound_nodes(service))
    fallbacks = (one for one in _list_other_commands(service, is_stuck) if one and one.choice != preferred.choice)
    other = _find_best_command(service, fallbacks, build_plan)
    if (refusals and not other.do) or max(serving, other.serving) < len(_list_sound_nodes(service)):
        confirming = _find_command_if_nodes_are_down(service, build_plan)
        other = confirming if confirming.serving > max(-1 if refusals else serving, other.serving) else other
    # The preferred command would have locked that client out. Every other one has to wait for its end.
    if refusals and not other.do and (unknown := find_second_timestamp_service(service)):
        return _advise_for_after_client(service, [refusal.result() for refusal in unknown], findings)
    advice = NextCommandAdvice(otherwise=other.do, otherwise_effect=other.effect)
    # Only a run can put the confirmation of an unknown client on record.
    if by_hand and not (service.split_of_embedded_nodes or service.confirmed_client):
        can_elect = len(_list_sound_nodes(service)) >= service.quorum or not service.is_bound_live
        return advice._replace(start=by_hand, otherwise=None if can_elect or other.serving < 1 else other.do)
    if waits_for_node and not other.do:  # The operator is told what would block the command after a confirmation, too.
        later = build_plan(mark_nodes_confirmed_down(service, list_nodes_to_confirm_down(service)), preferred.choice)
        # A node that is only supposed to be down would pass for a second timestamp service.
        ignored = (*_SINGLE_NODE_CODES, SECOND_SERVICE_CODE)
        refusals = [*refusals, *(one for one in later.refusals if one["code"] not in ignored)]
    if not refusals and serving < 1 <= other.serving:
        found = f"Too few nodes of {service.name} can start to elect a leader."
        refusals = [Refusal(UNHEALTHY_CODE, found, "Repair the other nodes, so that they can start.").result()]
    stay_held = [reason for name, reason in preferred_plan.nodes_left_out.items() if name not in preferred_plan.absent]
    return advice._replace(do=preferred.do, refusals=refusals, stay_held=stay_held or ())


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
    record = service.record
    resume = _build_resume_or_abort_command(service, ABORT if record.is_being_restored else RESUME)
    if record.has_unfinished_run:
        repairs = bool(service.required_repair_kind)
        command = _format_command_for_service(service, "repair.yml" if repairs else "migrate.yml")
        return resume or CandidateCommand(command, Choice(repair=repairs))
    if resume:
        may_be_down = any(node.is_down or node.mode == HELD or node.is_absent for node in service.nodes)
        return resume if may_be_down else None
    if record.incomplete_rehearsal_kind and service.store_state == ACTIVE and _was_restored_after_failure(service):
        rolling = f"-e timelock_rehearse_rolling={str(record.incomplete_rehearsal_kind == ROLLING).lower()}"
        command = f"{_format_command_for_service(service, 'rehearse.yml')} {rolling}"
        return CandidateCommand(command, Choice(rehearsal=record.incomplete_rehearsal_kind))
    has_confirmation = service.confirmed_down or service.confirmed_hosts
    if service.state is ServiceState.NEEDS_REPAIR:
        command = _format_command_for_service(service, "repair.yml") if has_confirmation else "repair.yml"
        return CandidateCommand(command, Choice(repair=True))
    # The command for the whole fleet keeps the --limit of this call, which may have left a node out.
    is_special = has_confirmation or service.workloads_with_reverted_config
    needs_own = is_special or not all(node.facts for node in service.nodes)
    command = _format_command_for_service(service, MIGRATE_FLEET_COMMAND) if needs_own else MIGRATE_FLEET_COMMAND
    return None if service.is_fully_on_timelock or service.request.is_new else CandidateCommand(command, Choice())


def _was_restored_after_failure(service: ServiceFacts) -> bool:
    """Return whether the last run has restored the service by itself, and not because the operator aborted it."""
    return service.record.was_restored and not service.record.document.get("aborted")


def _list_retry_commands(service: ServiceFacts) -> Iterator[CandidateCommand | None]:
    """Yield the command that retries a migrated service's last procedure, if that left the service where it was."""
    record, resume = service.record, _build_resume_or_abort_command(service, RESUME)
    if resume and not resume.choice.starts_only:
        yield resume
    elif record.document.get("new_list"):
        yield CandidateCommand(_format_command_for_service(service, "server_list.yml"), Choice(NEW_SERVER_LIST))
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
        yield CandidateCommand(_format_command_for_service(service, MIGRATE_FLEET_COMMAND), Choice())


def _list_other_commands(service: ServiceFacts, is_stuck: bool) -> Iterator[CandidateCommand | None]:
    """Yield what the operator could do instead, the best proved first. Only a stuck service has more than abort."""
    yield from _list_ordinary_commands(service) if is_stuck else [_build_resume_or_abort_command(service, ABORT)]
    # A TimeLock that only the controller does not reach is not lost.
    is_used = any(node.runs_on_timelock and node.healthy for node in service.nodes)
    if is_stuck and service.why_timelock_is_away and not (is_used or number_to_vouch_for(service)):
        yield _build_rollback_command(service, "")
        yield _build_rollback_command(service, NUMBER_PLACEHOLDER)


def _list_down_nodes_blocking_plan(service: ServiceFacts, refusals: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the stopped nodes of an embedded service, if the plan refuses only nodes that are down or missing."""
    is_embedded = service.store_state == ACTIVE and all(node.mode in EMBEDDED_MODES for node in service.nodes)
    if not is_embedded or {refusal["code"] for refusal in refusals} - {"inventory-node-missing"} != {UNHEALTHY_CODE}:
        return []
    return [node.name for node in service.nodes if not node.running]


def _list_restartable_nodes(service: ServiceFacts) -> list[Node]:
    """Return the stopped nodes that may be started by hand on the timestamp source from before the unfinished run.

    A run restores only the nodes that were running. The record must have each on that source, and none may be held.
    """
    procedure, recorded = service.record.procedure, service.recorded_timestamp_sources
    origin, present = get_original_source(service, procedure), [node for node in service.nodes if not node.is_absent]
    fence = service.store.get("fence")
    is_fenced = fence and (login := fence.get("state")) and not login["enabled"]
    is_shut_out = fence and is_fenced and any(node.config["login"] == fence["old"] for node in service.readable_nodes)
    if is_shut_out or not service.record.has_unfinished_run:
        return []
    if any(node.hold or recorded.get(node.name, origin) != origin for node in present):
        return []
    # A node that has joined since the run began is in nobody's way, if the service serves where it was.
    serves_at_origin = any(node.serves and node.reading.source == origin for node in service.nodes)
    joined = [node.name for node in service.nodes if serves_at_origin and node.is_absent and node.name not in recorded]
    return [] if check_way_back(service, procedure, joined) else [node for node in present if not node.running]


def _build_resume_or_abort_command(service: ServiceFacts, resume_or_abort: str) -> CandidateCommand | None:
    highest_issued = number_to_vouch_for(service)
    choice = choose(resume_or_abort, service, highest_issued)
    if choice is None:
        return None
    command = _format_command_for_service(service, f"{resume_or_abort}.yml")
    return CandidateCommand(command + format_lost_timelock_options(highest_issued), choice)


def format_lost_timelock_options(highest_issued: str | None) -> str:
    """Return the -e options that declare TimeLock lost, with its ``highest_issued`` timestamp if that is not empty.

    With None, TimeLock is not lost, and there are no options.
    """
    number = f" -e timelock_highest_issued={shlex.quote(highest_issued)}" if highest_issued else ""
    return "" if highest_issued is None else f" -e timelock_lost=true{number}"


def _build_rollback_command(service: ServiceFacts, lost_number: str | None = None) -> CandidateCommand | None:
    """Return the command that would roll the service back to embedded timestamps; None if there is none.

    ``lost_number`` is given for a lost TimeLock: NUMBER_PLACEHOLDER, or empty where the record has what is needed.
    """
    lost_options = format_lost_timelock_options(lost_number)
    highest = str(LARGEST_BOUND) if lost_number else lost_number
    if not service.record.has_unfinished_run or service.state is ServiceState.JOINING:
        command = _format_command_for_service(service, "reverse.yml") + lost_options
        return CandidateCommand(command, Choice(ROLL_BACK, highest_issued=highest))
    is_under_way = service.state is ServiceState.ROLLING_BACK and not service.record.is_being_restored
    resume_or_abort = RESUME if is_under_way else ABORT
    choice = choose(resume_or_abort, service, highest)
    if choice is None or not choice.procedure.reactivates_bound:
        return None
    return CandidateCommand(_format_command_for_service(service, f"{resume_or_abort}.yml") + lost_options, choice)


def _build_rename_command(service: ServiceFacts, namespace: str | None) -> CandidateCommand:
    playbook = "rename_namespace.yml" + format_option("timelock_rename_to", str(namespace))
    return CandidateCommand(_format_command_for_service(service, playbook), Choice(RENAME, rename_to=namespace))


def _format_command_for_service(service: ServiceFacts, playbook: str) -> str:
    confirmed = [name for name in service.confirmed_down if name not in find_nodes_confirmed_down_earlier(service)]
    confirmed += filter(None, [service.confirmed_client, *service.confirmed_hosts])
    options = format_option(CONFIRMED_DOWN_OPTION, *confirmed) + service.request.task_file_options
    return f"{playbook} {limit_to([service.request.limit])}{options}"
