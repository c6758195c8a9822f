# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a run ended for each service: what its steps did, and what the last reading has found."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Callable, NamedTuple, Optional

from ...bound import ACTIVE
from ...findings import CLOSED_STORE, NOTE
from ...playbook_command import Limit, PlaybookCommand, Variable
from ...printable import printable
from ...refusal import Refusal
from ..action_plan import (
    LEFT_ALONE,
    MIGRATE,
    MIGRATED,
    NEW,
    NOTHING,
    REFUSED,
    REHEARSED,
    RENAMED,
    REPAIR_ONLINE,
    RESTORE_NODES,
    ROLLED_BACK,
    RUN_ACTIONS,
    describe_outcome,
)
from ..confirmation import describe_confirmed_client, describe_confirmed_down, describe_confirmed_hosts
from ..next_advice import STATUS_COMMAND
from ..next_command import MIGRATE_FLEET_COMMAND, RENAME_OPTION
from ..node_state import DOWN, NOT_SERVING, UNKNOWN, describe_availability, get_node_states
from ..procedure import CHECK_MODE_OUTCOMES, OUTCOMES
from ..procedures.rename import describe_danger_of_namespace
from ..resume_abort import ABORT
from ..service_plan import PlanResult, RunPlan, ServicePlan, parse_service_plans
from ..service_state import ServiceState
from .conditions import describe_service_nodes, summarize_failure
from .downtime import describe_downtime
from .failed_services import (
    CommandHintFormatter,
    DetailLine,
    FailedService,
    build_report_commands,
    build_way_out_command,
    format_failed_service,
    format_failure_summary,
    format_plain_command_hint,
)
from .instructions import LOCK_CODES, CommandFor, Instruction, no_command
from .partial_outcome import describe_partial_success, explain_nodes_not_serving
from .status import ShownCommands, describe_unverified, status_of, trouble
from .steadiness import check_stayed_up, get_uptime_if_too_short
from .table import count_modes

NOT_BEGUN = "not begun"
FAILED = "failed"
LEFT_OUT = "left out"

FINAL_CHECK = "verdict"
"""The name of the last reading, where a failure needs that of a step."""

AFTER_THE_STEPS = ("steady", FINAL_CHECK)
"""Where a service can fail although all steps of its procedure were done."""

_SIGNS_OF_BEGINNING = ("timelock_failure", "timelock_lock", "timelock_first_attempt", "timelock_second_attempt")

_GOOD = (*OUTCOMES, *CHECK_MODE_OUTCOMES, LEFT_OUT, LEFT_ALONE, NEW)


def recorded_results(service: ServicePlan, facts: Mapping) -> dict:
    """The results that the coordinator of ``service`` has recorded, from the ``facts`` of each host.

    If the coordinator is lost, another node's failure is included.
    """
    own = facts[service.coordinator]
    voice = {name: own[name] for name in _RECORDED if own.get(name)}
    failures = (facts[node].get("timelock_failure") for node in service.nodes)
    failure = next(filter(None, failures), None)
    if failure and "timelock_failure" not in voice:
        voice.update(timelock_failure=failure, timelock_told_by_another=True)
    return voice


def outcome(service: ServicePlan, voice: dict) -> str:
    """One word for how the service's steps ended. ``voice`` as in ``recorded_results``."""
    if service.todo == NOTHING:
        return ROLLED_BACK if service.store == ACTIVE else MIGRATED
    if service.todo not in RUN_ACTIONS:
        return service.todo
    if _has_ended_well(voice) and "timelock_first_attempt" not in voice:
        return service.procedure.outcome
    return FAILED if set(_SIGNS_OF_BEGINNING) & set(voice) else NOT_BEGUN


def _has_ended_well(voice: dict) -> bool:
    released = voice.get("timelock_released") or {}
    return "timelock_failure" not in voice and bool(released.get("epoch")) and not released.get("failed")


Reading = Mapping[str, Optional[PlanResult]]
"""The services at the end of a run: plans by name as status.yml makes them, or None where that has failed."""


StepTitles = Callable[[ServicePlan, str], str]
"""Gives the title under which the run has shown a step of a service. Only the procedures know it."""


class Terminal(NamedTuple):
    """How the run was called: its ``own_command``, and the commands that go with that call."""

    own_command: PlaybookCommand = MIGRATE_FLEET_COMMAND
    command_for: CommandFor = no_command
    to_type: CommandHintFormatter = format_plain_command_hint
    lacking_options: str = ""
    get_rename_target: Callable[[ServicePlan], str] = lambda _service: ""
    get_step_title: StepTitles = lambda _service, step: step


def to_read_again(plan: RunPlan) -> list[str]:
    """The services whose state the verdict tells. It says nothing of the nodes of one that was up and left alone."""
    services = {} if plan["refused"] else parse_service_plans(plan["services"])
    moving = [name for name, service in services.items() if service.todo in RUN_ACTIONS]
    amiss = [name for name, service in services.items() if describe_availability(get_node_states(service)) != "up"]
    return list(dict.fromkeys([*moving, *amiss])) if moving else []


def verdict(
    plan: RunPlan, voices: dict, times: dict, check_mode: bool, reading: Reading | None = None,
    terminal: Terminal | None = None,
) -> dict:  # fmt: skip
    """The end of a run: ``services`` by name, ``lines`` for a person, ``not_migrated`` (names).

    ``failures`` has the short lines on each of these, and ``last_screen`` those on the whole run.

    ``times`` has what the journal says of each service's outage, as ``report.outcome.ends_of`` gives it.
    A service that the ``reading`` lacks is as the ``plan`` has read it, unless its steps have begun.
    """
    terminal, ends, lines, failed = terminal or Terminal(), {}, [], []
    commands = ShownCommands(terminal.command_for, terminal.lacking_options)
    for name, service in parse_service_plans(plan["services"]).items():
        end = _end(service, voices[name], times.get(name, {}), terminal.get_step_title)
        end["expected_seconds"] = plan.get("expected", {}).get("outage_seconds", {}).get(name)
        if check_mode and end["outcome"] == NOT_BEGUN:
            end["outcome"] = service.procedure.check_mode_outcome
        if name in plan["left_out"]:
            end["outcome"] = LEFT_OUT
        if reading and name in reading:
            now = ServicePlan.from_result(reading[name]) if reading[name] else None
            end.update(_confirmed(service, voices[name], end, now))
        else:
            now = None if outcome(service, voices[name]) in (FAILED, *_done(service)) else service
        ends[name] = {**end, **_as_read(now), **_in_part(service, voices[name], end, now)}
        now = now and _without_unasked_migration(service, now, terminal.own_command)
        lines += _lines(service, ends[name], now, commands.command_for, terminal.get_step_title)
        if end["outcome"] not in _GOOD:
            summary = _failed(plan, service, ends[name], voices[name], now, terminal.own_command)
            failed.append(_correct_selection(summary, plan, service, terminal))
    lines += describe_unverified({name: end["now"] for name, end in ends.items() if end["now"]})
    # These come last, so that all that a chart must get stands beside the name of its patch.
    lines += [warning for end in ends.values() for warning in end["warnings"]]
    for one in failed:
        ends[one.service].update(build_report_commands(one.instructions, terminal.command_for))
    lines += commands.remind_of_options()
    if check_mode:
        lines += _describe_nodes_staying_down(plan)
    return {
        "run_id": plan["run_id"],
        "services": ends,
        "lines": lines,
        "not_migrated": [one.service for one in failed],
        "failures": {one.service: format_failed_service(one, terminal.to_type) for one in failed},
        "last_screen": format_failure_summary(failed, terminal.to_type),
    }


def _describe_nodes_staying_down(plan: RunPlan) -> list[str]:
    """Return the last line of a check, if the run would leave nodes of any service down."""
    names: list[str] = []
    for service in parse_service_plans(plan["services"]).values():
        if service.todo in RUN_ACTIONS:
            names += service.nodes_staying_down
        elif service.todo != NEW:
            # No run would touch the service, so it stays as it was read.
            names += [name for name, node in get_node_states(service).items() if node.state in (DOWN, NOT_SERVING)]
    return [printable(f"These nodes would stay down: {', '.join(names)}.")] if names else []


def _without_unasked_migration(service: ServicePlan, now: ServicePlan, own_command: PlaybookCommand) -> ServicePlan:
    """The planner's next step for an embedded service is to migrate the fleet. Only a migration has asked for that."""
    if _migrates(own_command) or now.resuming or not _migrates(now.next.do):
        return now
    if service.todo == MIGRATE:
        # The run was to migrate this service, and no other.
        return now._replace(next=now.next._replace(do=MIGRATE_FLEET_COMMAND.with_options(Limit(now.limit))))
    otherwise = None if _migrates(now.next.otherwise) else now.next.otherwise
    return now._replace(next=now.next._replace(do=STATUS_COMMAND, otherwise=otherwise))


def _migrates(command: PlaybookCommand | None) -> bool:
    return command is not None and command.playbook == MIGRATE_FLEET_COMMAND.playbook


def _done(service: ServicePlan) -> tuple:
    """The outcome of a service that this run has moved; none if the plan does not move it."""
    return (service.procedure.outcome,) if service.todo in RUN_ACTIONS else ()


def _confirmed(service: ServicePlan, voice: dict, end: dict, now: ServicePlan | None) -> dict:
    """What the last reading, ``now``, changes of the ``end`` that the steps have come to."""
    was_moved = end["outcome"] in _done(service)
    if now is None:
        wrong: Refusal | None = Refusal("node-lost", "The final check has failed.", "Fix Ansible's error above.")
    else:
        # A repair starts only the nodes that it has stopped.
        is_to_serve = not service.repair_action or (service.nodes_to_stop and all(service.up.values()))
        wrong = _elsewhere(service, now, was_moved) or (check_stayed_up(now, voice) if is_to_serve else None)
    if was_moved and wrong:
        return {"outcome": FAILED, "failure": {"step": FINAL_CHECK, **_told(wrong.result())}}
    if was_moved and now:
        return {"watched_seconds": get_uptime_if_too_short(now, voice)}
    if not wrong and end["turned_back"]:
        return {"left": f"{end['left']}: the service serves as before"}
    if_serving = (voice.get("timelock_recovery") or {}).get("words_if_serving")
    if not wrong and if_serving and "timelock_first_attempt" not in voice:
        return {"left": describe_outcome(if_serving)}
    return {}


def _elsewhere(service: ServicePlan, now: ServicePlan, was_moved: bool) -> Refusal | None:
    """Why the service is not where its steps have left it. One whose store cannot be read is not known to be."""
    status = status_of(now)
    if status["alarming"] or now.store is None:
        return Refusal.from_data(status["first"])
    on_timelock = service.store != ACTIVE if service.todo == RESTORE_NODES else not service.procedure.ends_embedded
    if on_timelock:
        is_there = now.migrated and now.namespace == _namespace(service)
    else:
        is_there = now.state in (ServiceState.EMBEDDED, ServiceState.LEFT_HELD)
    if is_there or not was_moved or service.todo == REPAIR_ONLINE or None in now.modes.values():
        return None
    found = f"The store is {now.store}, and the nodes' configurations are: {count_modes(now.modes)}."
    do = "Somebody has changed the service since the run's last step. Find out who, and do what its status says."
    return Refusal("config-drifted", found, do)


def _namespace(service: ServicePlan) -> str | None:
    """The namespace that the service is to have. A rename that is put back stays with the one that it was leaving."""
    return service.renamed_from if service.todo == RESTORE_NODES and service.renamed_from else service.namespace


def _as_read(now: ServicePlan | None) -> dict:
    """The nodes that serve, the status, and the notes that still hold. Without a last reading none is known."""
    states = get_node_states(now) if now else {}
    serving = [node for node, one in states.items() if one.is_available]
    is_known = bool(states) and bool(serving or UNKNOWN not in [one.state for one in states.values()])
    return {
        "serving": serving if is_known else None,
        "now": status_of(now) if now else None,
        "nodes": describe_service_nodes(now) if now else None,
        "notes": [note.found for note in now.notes_as_findings if note.kind is NOTE] if now else [],
        "evidence": {node: one.evidence for node, one in states.items() if one.evidence},
    }


def _in_part(service: ServicePlan, voice: dict, end: dict, now: ServicePlan | None) -> dict:
    """The nodes that are ``missing`` from a service that has failed, and whether the others have arrived."""
    if not now or end["outcome"] != FAILED:
        return {"missing": {}, "in_part": None}
    missing = explain_nodes_not_serving(now, (voice.get("timelock_recovery") or {}).get("nodes_down") or {})
    has_not_turned = "timelock_first_attempt" not in voice and not status_of(now)["alarming"]
    return {"missing": missing, "in_part": describe_partial_success(service, now) if has_not_turned else None}


def _told(failure: Mapping) -> dict:
    """A failure as the report has it. One without a code has only a message."""
    found = failure.get("found") or failure["msg"]
    of_start = {key: failure[key] for key in ("cause", "cause_kind") if failure.get(key)}
    return {"code": failure["code"], "msg": failure["msg"], "found": found, "do": failure.get("do") or "", **of_start}


_NOT_FOR_THIS_SERVICE = (
    "reverse-not-migrated", "rename-not-migrated", "rename-unfinished", "reverse-multi-node", "rehearsal-needs-outage",
    "repair-unsuitable",
)  # fmt: skip
"""The codes with which a playbook refuses a service however often it is run."""


def _failed(
    plan: RunPlan, service: ServicePlan, end: dict, voice: dict, now: ServicePlan | None, own_command: PlaybookCommand
) -> FailedService:
    """What the last screen says of a service that has not gone its way."""
    refusals = [*service.refusals, *plan["refusals"]]
    result = _describe_result(service, end, len(refusals))
    if down := describe_downtime(service, end, now):
        result += f" {down[0].upper()}{down[1:]}."
    causes = _list_causes(end, voice, refusals)
    has_restored_bound = (voice.get("timelock_restored") or {}).get("bound")
    needs = [*_describe_closed(end, now), *(service.rollback_needs if has_restored_bound else ()), *end["warnings"]]
    again = _find_command_to_repeat(service, voice, causes, own_command)
    return FailedService.from_final_state(service.service, result, causes, needs, now, again, end["missing"])


def _describe_result(service: ServicePlan, end: dict, refusal_count: int) -> str:
    """Return the sentence on how far the run has come with a service that has not gone its way."""
    goal = service.procedure.participle
    if end["outcome"] == REFUSED:
        return f"{_REFUSED} All {refusal_count} reasons are in the report." if refusal_count > 1 else _REFUSED
    if end["outcome"] == NOT_BEGUN:
        return "The run ended before its turn."
    if end["in_part"]:
        return f"{end['in_part']}."
    if (end["failure"] or {}).get("step") in AFTER_THE_STEPS:
        return f"It was {goal}, but then failed the check at the end of the run."
    if end["turned_back"]:
        return f"It is not {goal}: the run has rolled it back."
    return f"It is not {goal}."


def _list_causes(end: dict, voice: dict, refusals: list) -> list[dict]:
    """Return why a service has failed: by a step, by the plan's ``refusals``, or by the loss of its coordinator."""
    if end["failure"]:
        return [end["failure"], *_list_failure_of_rollback(end["failure"], voice)]
    if refusals and refusals[0]["code"] in LOCK_CODES:
        # The printed command takes over the lock of a dead run, and would then meet the next refusal.
        return [_told(one) for one in refusals[:2]]
    if refusals:
        return [_told(refusals[0])]
    if end["left"]:
        return [_told({"code": "node-lost", "msg": f"{end['left']}."})]
    return []


def _list_failure_of_rollback(first: dict, voice: dict) -> list[dict]:
    """Return the failure of the rollback that the run began after its ``first`` failure, if there was one."""
    if not ("timelock_first_attempt" in voice and "timelock_failure" in voice):
        return []
    second = _told(voice["timelock_failure"])
    is_the_same = summarize_failure(second) == summarize_failure(first)
    why = "for the same cause." if is_the_same else f"too: {summarize_failure(second)}"
    return [{**second, "cause": f"Rolling it back has failed {why}"}]


def _find_command_to_repeat(
    service: ServicePlan, voice: dict, causes: list[dict], own_command: PlaybookCommand
) -> PlaybookCommand | None:
    """Return the run's own command, if only that can ask again for what the run was to do."""
    if (voice.get("timelock_intent") or {}).get("document"):
        # The record has the run's intent, so the status knows how to go on.
        return None
    if any(one["code"] in _NOT_FOR_THIS_SERVICE for one in causes):
        return None
    if own_command == PlaybookCommand(f"{ABORT}.yml"):
        # It must not undo the runs of other services, and it needs the task files of this one's.
        return build_way_out_command(ABORT, [service])
    return own_command


def _correct_selection(failed: FailedService, plan: RunPlan, service: ServicePlan, terminal: Terminal) -> FailedService:
    """Return the summary of a ``failed`` service, with a command that selects just its nodes if the call did not."""
    reasons = {one["code"]: one for one in (*service.refusals, *plan["refusals"])}
    limit = Limit(service.limit)
    if (split := reasons.get("inventory-service-split")) and None in service.modes.values():
        return failed._replace(
            headline=f"--limit selects only a part of {service.service}. {_REFUSED}",
            details=[DetailLine.from_text(f"Cause ({split['code']})", f"{split['found']} {split['do']}")],
            instructions=[Instruction("To select all its nodes", terminal.own_command.with_options(limit))],
        )
    if "rename-unclear" in reasons:
        others = [one for name, one in parse_service_plans(plan["services"]).items() if name != service.service]
        target = terminal.get_rename_target(service)
        is_own = target and target not in map(terminal.get_rename_target, others)
        rename_to = Variable(RENAME_OPTION, target if is_own else "NAME")
        do = PlaybookCommand(terminal.own_command.playbook, (limit, rename_to))
        return failed._replace(instructions=[Instruction("To rename it" + ("" if is_own else " to NAME"), do)])
    return failed


_REFUSED = "The plan has refused it, and nothing was touched."
_LOST = (
    "Ansible dropped {} in a task of atlasdb_before_stop_tasks or atlasdb_after_start_tasks, so the run has neither"
    " moved nor restored the other nodes. Nodes that had left a load balancer are still out of it. The usual cause is"
    " an include that Ansible cannot load: see its output above"
)


def _end(service: ServicePlan, voice: dict, times: dict, get_step_title: StepTitles) -> dict:
    failure, came = voice.get("timelock_failure"), outcome(service, voice)
    # A coordinator is silent only if Ansible has dropped it, which happens only in the hooks that _LOST names.
    silent = came == FAILED and (not failure or voice.get("timelock_told_by_another"))
    lost = _LOST.format(service.coordinator) if silent else None
    left, raised = voice.get("timelock_recovery") or {}, voice.get("timelock_raised") or {}
    end = {
        "outcome": came,
        "already": service.todo == NOTHING,
        "refused_for": [refusal["code"] for refusal in service.refusals],
        "namespace": _namespace(service),
        "renamed_from": None if service.todo == RESTORE_NODES else service.renamed_from,
        "ts": (voice.get("timelock_bound") or {}).get("ts") or as_text(service.backup),
        "restored_to": raised.get("bound"),
        "fresh_before_start": times.get("fresh_before_start")
        or as_text((voice.get("timelock_read_back") or raised).get("fresh_timestamp")),
        "outage_seconds": times.get("outage_seconds"),
        "window_seconds": times.get("window_seconds"),
        "down_since": times.get("down_since"),
        "node_times": times.get("node_times", {}),
        "warnings": [
            *times.get("warnings", ()),
            *(voice.get("timelock_read_back") or {}).get("unchecked", ()),
            *(said for name in _RECORDED for said in voice.get(name, {}).get("repeated", ())),
        ],
        "failure": failure and {"step": failure["step"], **_told(failure)},
        "left": describe_outcome(left.get("words") or "") or lost,
        "watched_seconds": None,
        "command": None,
        "other_command": None,
        "interrupted": False,
        "turned_back": False,
        "accepted_unproven": _accepted(service, voice),
    }
    if "timelock_first_attempt" not in voice:
        return end
    return {**end, **_given_up(service, voice, end, get_step_title)}


def _given_up(service: ServicePlan, voice: dict, end: dict, get_step_title: StepTitles) -> dict:
    """The end of a run that gave up its first start. ``end`` tells of the rollback that it then took."""
    first = voice["timelock_first_attempt"]
    failure = first["timelock_failure"]
    told = {"failure": {"step": failure["step"], **_told(failure)}, "ts": first["timelock_bound"]["ts"]}
    if _has_ended_well(voice):
        return {**told, "left": "the run has rolled back", "turned_back": True}
    why = _describe_failure(service, end["failure"], get_step_title) if end["failure"] else "unfinished"
    return {**told, "left": f"the rollback has failed too, {why.rstrip('.')}"}


def _describe_failure(service: ServicePlan, failure: Mapping[str, str], get_step_title: StepTitles) -> str:
    return f"in step '{get_step_title(service, failure['step'])}': {failure['msg']}"


_MAY_ACCEPT = (
    "timelock_invalidated", "timelock_invalidated_instead", "timelock_restored", "timelock_read_back",
    "timelock_raised", "timelock_opened", "timelock_decision",
)  # fmt: skip
"""The results of steps that need a proof for each node, but accept a reason instead."""

_RECORDED = (
    "timelock_failure", "timelock_lock", "timelock_released", "timelock_recovery", "timelock_bound",
    "timelock_first_attempt", "timelock_second_attempt", "timelock_intent", "timelock_idle", *_MAY_ACCEPT,
)  # fmt: skip


def _accepted(service: ServicePlan, voice: dict) -> str | None:
    restored = voice.get("timelock_restored") or {}
    attempts = (voice.get("timelock_first_attempt") or {}, voice)
    given = [(attempt.get(name) or {}).get("accepted_unproven") for attempt in attempts for name in _MAY_ACCEPT]
    reasons = list(dict.fromkeys(given))
    if service.confirmed_down and (voice.get("timelock_lock") or {}).get("epoch"):
        reasons.append(describe_confirmed_down(service.confirmed_down, service.nodes))
    if service.confirmed_client and (voice.get("timelock_lock") or {}).get("epoch"):
        reasons.append(describe_confirmed_client(service.confirmed_client))
    if service.confirmed_hosts and (voice.get("timelock_lock") or {}).get("epoch"):
        reasons.append(describe_confirmed_hosts(service.confirmed_hosts))
    named = service.highest_issued is not None and not service.highest_proved
    if named and restored and not restored.get("failed"):
        reasons.append(f"timelock_lost: TimeLock never issued a timestamp above {service.highest_issued}")
    return "; ".join(reason for reason in reasons if reason) or None


def as_text(number: int | None) -> str | None:
    return None if number is None else str(number)


def _describe_closed(end: dict, now: ServicePlan | None) -> list[str]:
    """Return the sentences on a store that a rollback or a rehearsal has left closed."""
    notes = now.notes_as_findings if now and (end["outcome"] in (ROLLED_BACK, REHEARSED) or end["turned_back"]) else ()
    lines = [f"{note.found}." for note in notes if note.concerns == CLOSED_STORE]
    return [*lines, _NOT_OPENED] if lines and end["already"] else lines


_NOT_OPENED = "timelock_reverse_opens_store does not open it afterwards: see 'A closed store' in the manual."


def _lines(
    service: ServicePlan, end: dict, now: ServicePlan | None, command_for: CommandFor, get_step_title: StepTitles
) -> list:
    """Return the verdict's lines on one service. Each begins with its name."""
    state = describe_availability(get_node_states(now)) if now and service.todo != NEW else None
    broken = service.broken_nodes if end["outcome"] in _done(service) else []
    lines = [", ".join([_describe_outcome_and_state(service, end, state, broken), *_list_figures(service, end, now)])]
    if end["failure"]:
        lines.append(_describe_failure(service, end["failure"], get_step_title))
    if end["left"]:
        lines.append(f"{end['left']}.")
    lines += _describe_closed(end, now)
    if end["outcome"] == RENAMED and end["renamed_from"]:
        lines.append(f"{describe_danger_of_namespace(end['renamed_from'])}.")
    for node in broken:
        lines.append(f"{service.nodes_left_out[node]['found']} {service.nodes_left_out[node]['do']}")
    if end["in_part"]:
        lines.append(f"{end['in_part']}. Nodes: {end['nodes']}.")
    if end["watched_seconds"] is not None:
        lines.append(f"its nodes were watched for only {end['watched_seconds']} s. Check them with status.yml.")
    if now and end["outcome"] in _GOOD and state != "up":
        # Only a service that has failed gets its commands on the last screen.
        lines += trouble(now, status_of(now), command_for)
    if end["accepted_unproven"]:
        lines.append(f"accepted unproven: {end['accepted_unproven']}")
    return [printable(f"{service.service}: {line}") for line in lines]


def _describe_outcome_and_state(service: ServicePlan, end: dict, state: str | None, broken: list[str]) -> str:
    """Return a service's outcome, and how far it is up unless the outcome implies that."""
    words = describe_outcome(end["outcome"])
    if end["outcome"] == LEFT_OUT:
        words += f" ({', '.join(end['refused_for'])})"
    if broken:
        return f"{words}, and is up on {len(service.nodes) - len(broken)} of {len(service.nodes)} nodes"
    if state and (end["outcome"] == FAILED or state != "up"):
        return f"{words}, and is {state}"
    return words


def _list_figures(service: ServicePlan, end: dict, now: ServicePlan | None) -> list[str]:
    """Return the phrases that follow a service's outcome: its namespaces, its numbers and its downtime."""
    words = []
    if end["outcome"] == NEW:
        words.append("nothing to migrate")
    if end["already"]:
        words.append("before this run")
    if end["renamed_from"] and end["outcome"] in (service.procedure.outcome, service.procedure.check_mode_outcome):
        words.append(f"{end['renamed_from']} -> {end['namespace']}")
    if end["ts"]:
        words.append(f"final bound {end['ts']}")
    if end["restored_to"]:
        words.append(f"new bound {end['restored_to']}")
    if end["fresh_before_start"]:
        words.append(f"TimeLock's fresh timestamp {end['fresh_before_start']}")
    if down := describe_downtime(service, end, now):
        words.append(down)
    return words
