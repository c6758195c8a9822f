# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The current state of every service, from what the plan has read, and the command to run next."""

from __future__ import annotations

import re
from typing import Any, Callable, Mapping, NamedTuple, Optional, Sequence

from ...bound import ABSENT, ACTIVE, INVALIDATED
from ...gate.second_service import UNKNOWN_CLIENT
from ...playbook_command import PlaybookCommand, format_option
from ...printable import printable
from ...stores.record import FlatHandoverRecord
from ..action_plan import ACCEPT, NEW, RAISE, REPAIRS, describe_outcome
from ..checks.node_checks import UNHEALTHY_CODE
from ..grouping import abbreviate_names, group_by_text
from ..internal_errors import INTERNAL_ERROR
from ..next_command import CONFIRMED_DOWN_OPTION, NUMBER_PLACEHOLDER, REPAIR_OPTION, NextCommandAdvice
from ..node_state import (
    DOWN as IS_DOWN,
    NOT_SERVING,
    PARTLY_SERVING,
    UNVERIFIED,
    describe_availability,
    get_node_states,
)
from ..nodes import EMBEDDED_MODES
from ..service_plan import FleetPlan, ServicePlan, parse_service_plans
from ..service_state import ServiceState
from .conditions import (
    RESTARTING,
    STARTING,
    are_unready_nodes_all_starting,
    classify_nodes,
    describe_service_nodes,
    format_condition_lines,
    format_log_causes,
)
from .table import align_columns, count_modes, format_note_lines

MUST_NOT_BE = (
    "timestamps-went-back", "second-timestamp-service", "store-copied",
    "store-reactivated", "config-mixed-active", "timelock-behind-backup", "bound-below-record", "bound-contradicted",
    "config-rewritten", "config-drifted", "config-other-timelock", "node-on-old-service", "invalidated-after-rollback",
)  # fmt: skip
"""Codes of states that must never occur, beyond blocking a handover. The status points to the first one found."""

UNSEEN = ("inventory-service-unnamed", "inventory-empty")
"""Fleet refusals that mean nodes are missing from the status. The second counts only if no service is listed."""

ELSEWHERE = "config-other-timelock"
"""This code is no alarm if both server lists name the same cluster."""

BEHIND = "timelock-behind-backup"
"""This code is no alarm if no client uses TimeLock, and the store was invalidated by hand or is on its way back from a
lost TimeLock.
"""

DIFFERENT = "config-nodes-disagree"
"""This code means that only the store named by one of the nodes was inspected."""

VANISHED = ("bound-absent", "bound-ambiguous")
"""These codes are an alarm if an embedded node still serves, or the store is empty and has been used. At its next start
a node would treat an empty store as new, or read an old number.
"""

YES, NO, BETWEEN, UNKNOWN = "yes", "no", "in between", "?"
NOT_CHECKED = "not checked"
WAIT, SEE_THE_LOG = "wait", "see the log"
BY_OTHERS = "none: its own migration, or by hand"

_COLUMNS = {
    "STATE": "state", "CONFIGURATION": "configuration", "STORE": "store", "TIMELOCK": "timelock",
    "CONSISTENT": "agree", "UP": "up", "LOCK": "lock", "LAST RUN": "last_run", "DO": "do",
}  # fmt: skip


STATUS = "status.yml"
LOCK_CODES = ("operator-locked", "operator-lock-lost")

CommandFor = Callable[[str], Optional[str]]
"""Gives the command to type for a ``do`` that names a playbook, and None for any other."""


def no_command(_do: str) -> str | None:
    """The default for callers that do not know how the playbook was invoked."""
    return None


class ShownCommands:
    """Makes the commands for some lines of text, and the line that names the options which these commands lack."""

    def __init__(self, command_for: CommandFor, lacking_options: str) -> None:
        self._command_for, self._lacking_options, self._has_shown_one = command_for, lacking_options, False

    def command_for(self, do: str) -> str | None:
        """Return the command for ``do``, as a CommandFor does, and remember that there was one."""
        command = self._command_for(do)
        self._has_shown_one |= bool(command)
        return command

    def remind_of_options(self) -> list[str]:
        """Return the line that follows the commands, if there were any and they lack options."""
        is_needed = self._has_shown_one and self._lacking_options
        return [f"To each command, add {self._lacking_options}."] if is_needed else []


def fleet_status(plan: FleetPlan, command_for: CommandFor = no_command, lacking_options: str = "") -> dict:
    """The status: ``lines`` of text, ``services`` by name, and ``alarming`` (service names, and codes).

    The lines show the ``command`` to type, if ``command_for`` gives one, and the ``lacking_options`` to add to it.

    Each service has ``state`` and ``do``; its mode by ``configuration`` and by ``store``; ``timelock``, the counter of
    its namespace or why it is unknown; whether these ``agree``; how many nodes are ``up``, and the
    ``conditions`` of those that do not simply serve, and which are ``unverified``; ``lock``; ``last_run``; the
    ``codes`` of its findings, and whether they are ``alarming``; and the keys of its way out, as status_of has them.
    """
    plans, commands = parse_service_plans(plan["services"]), ShownCommands(command_for, lacking_options)
    services = {name: status_of(service) for name, service in plans.items()}
    for now in services.values():
        now["command"] = commands.command_for(now["do"])
    rows = [("SERVICE", *_COLUMNS)]
    shown = {name: _shown(plans[name], now) for name, now in services.items()}
    rows += [(name, *(now[key] for key in _COLUMNS.values())) for name, now in shown.items()]
    lines = align_columns(rows) + [refusal["msg"] for refusal in plan["refusals"]]
    for name, service in plans.items():
        lines += [f"{name}: {refusal['msg']}" for refusal in _findings(service, services[name]["do"] == WAIT)]
        lines += [f"{name}: {line}" for line in trouble(service, services[name], commands.command_for)]
    lines += describe_unverified(services) + format_note_lines(plans) + commands.remind_of_options()
    unseen = UNSEEN if not services else UNSEEN[:1]
    alarming = [code for code in unseen if code in [refusal["code"] for refusal in plan["refusals"]]]
    alarming += [INTERNAL_ERROR] if any(INTERNAL_ERROR in now["codes"] for now in services.values()) else []
    alarming += [name for name in services if services[name]["alarming"]]
    return {"lines": [printable(line) for line in lines], "services": services, "alarming": alarming}


def describe_unverified(statuses: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Return one line on all nodes that count as serving without an answer, from each service's status."""
    nodes = [node for status in statuses.values() for node in status["unverified"]]
    advice = "To verify it, set atlasdb_health_url, or give a pod a readinessProbe that calls the service."
    return [f"It is {UNVERIFIED} that these running nodes serve: {abbreviate_names(nodes)}. {advice}"] if nodes else []


def describe_state(status: Mapping[str, Any]) -> str:
    """Return the state in a service's ``status`` in the glossary's words."""
    return "rolling back" if status["state"] == _ROLLING_BACK else str(status["state"])


def _shown(service: ServicePlan, now: dict) -> dict:
    """A service's row. The JSON keeps the value that scripts know."""
    state, nodes, conditions = describe_state(now), get_node_states(service), now["conditions"].values()
    state += f", {IS_DOWN}" if service.down and describe_availability(nodes) == IS_DOWN else ""
    state += "".join(f", {one}" for one in (STARTING, RESTARTING) if one in conditions)
    pods = ["{}/{} pods".format(*one.pods) for one in nodes.values() if one.pods and one.state == PARTLY_SERVING]
    up = (", ".join(pods) or now["up"]) + (f" {UNVERIFIED}" if now["unverified"] else "")
    last_run = re.sub(r"(?<= \().*", lambda outcome: describe_outcome(outcome[0]), now["last_run"], count=1)
    shown = {"state": state, "configuration": count_modes(service.modes), "up": up, "last_run": last_run}
    return {**now, **shown, "do": now["command"] or now["do"]}


_ROLLING_BACK = "on the way back"


def _next(service: ServicePlan) -> NextCommandAdvice:
    """The plan in the journal of an earlier release has no next command."""
    return NextCommandAdvice(**(service.next or {"do": STATUS}))


def _findings(service: ServicePlan, waits: bool) -> list:
    """What is wrong with a service. That a migration would be refused does not matter while another run is to go on,
    or while the service ``waits`` for nodes that start.
    """
    own = [one for one in service.refusals if not service.resuming or _must_not_be(one["code"], service)]
    found = service.drifted if waits else (*own, *_next(service).refusals, *_next(service).stay_held, *service.drifted)
    return list({one["msg"]: one for one in found}.values())


def trouble(service: ServicePlan, now: dict, command_for: CommandFor) -> list:
    """Lines on a service that is not simply up: its nodes, why they do not serve, and what to type.

    ``now`` is the result of status_of.
    """
    states, held = get_node_states(service), service.held_since
    is_amiss = service.resuming or any(one.state in (IS_DOWN, NOT_SERVING, PARTLY_SERVING) for one in states.values())
    if service.todo == NEW:
        return []
    conditions = format_condition_lines(classify_nodes(service))
    if service.in_place and (do := _next(service).do):
        when = "When the refusals are fixed" if _next(service).refusals else "To do that"
        ((when, do),) = add_take_over(service, [Instruction(when, do)])
        advice = "Stop no pod. Restore the file for TimeLock, which costs no outage."
        return [f"{advice} {when}, type: {command_for(do) or do}"]
    if now["do"] == WAIT:
        return [f"{describe_service_nodes(service)}.", *conditions]
    if not (is_amiss or now["again"] or _next(service).repair):
        return conditions
    lines = (
        [f"{describe_service_nodes(service)}.", *conditions, *format_log_causes(states).values()]
        if is_amiss
        else conditions
    )
    lines += [f"down since {min(held.values())}."] if held and service.down else []
    commands = add_take_over(service, instructions(service, now, after_failure=False))
    return lines + [f"{purpose}, type: {command_for(do) or do}" for purpose, do in commands]


class Instruction(NamedTuple):
    """What to type, and the beginning of the sentence that says when."""

    purpose: str
    do: str


_TO_CONFIRM = (
    "Or make sure that {} is stopped, stays stopped until the run has finished, and never starts with an outdated"
    " file. Nothing can check that, and a running node corrupts the data. Then, to {}"
)


def describe_client_condition(command: str | None, client: str | None) -> str:
    """Return the words that a ``command`` needs if it confirms an unknown ``client`` to be down."""
    named = PlaybookCommand.parse(command).extra_vars.get(CONFIRMED_DOWN_OPTION, "").split(",")
    return ", and you are sure that no such client runs (nothing can check that)" if client in named else ""


def instructions(service: ServicePlan, status: Mapping[str, Any], after_failure: bool) -> list[Instruction]:
    """What to type for a ``service`` with this ``status``. The first is the one to try first."""
    other, advice = status["otherwise"], _next(service)
    otherwise = [Instruction(_purpose_of(other, advice, service.view.get("lost_nodes", [])), other)] if other else []
    if advice.repair:
        repair = Instruction(_purpose_of_repair(advice), advice.repair)
        if advice.do in (None, advice.repair):
            return [repair, *otherwise]
        otherwise.append(repair)
    if status["start"]:
        of_workloads = {command for node, command in status["start"].items() if get_node_states(service)[node].pods}
        return [
            Instruction(f"To start {nodes}" if command in of_workloads else f"On the host of {nodes}", command)
            for command, nodes in group_by_text(status["start"])
        ] + otherwise
    purpose = "When that is fixed" if status["first"] or after_failure else "To continue"
    purpose += describe_client_condition(status["then"], advice.client)
    if status["again"] and not status["first"]:
        return [Instruction(purpose if after_failure else "Its last run has failed. To try again", status["again"])]
    return [Instruction(purpose, status["then"] or STATUS), *otherwise]


def add_take_over(service: ServicePlan, commands: list[Instruction], codes: Sequence[str] = ()) -> list[Instruction]:
    """Return the ``commands`` so that they work if the run that has the service's lock has died.

    ``codes`` are those with which the caller's own run has failed.
    """
    advice, steps = _next(service), [one for one in commands if one.do != STATUS]
    if not (advice.take_over and steps):
        return commands
    to_fix = [code for code in (*codes, *(one["code"] for one in advice.refusals)) if code not in LOCK_CODES]
    rest = f", and {to_fix[0]} is fixed" if to_fix else ""
    (purpose, do), by_hand = steps[0], service.start_commands.values()
    has_died = f"if run {advice.take_over} has died"
    first = Instruction(f"{purpose}, only {has_died}" if do in by_hand else f"Only {has_died}{rest}", do)
    others = [one._replace(purpose=f"{one.purpose}, if that run has died") for one in steps[1:]]
    option = format_option("timelock_take_over_run", advice.take_over)
    return [one if one.do in by_hand else one._replace(do=one.do + option) for one in (first, *others)]


def _purpose_of_repair(advice: NextCommandAdvice) -> str:
    options = PlaybookCommand.parse(advice.repair).extra_vars
    action, first = options[REPAIR_OPTION], []
    if action == ACCEPT:
        first.append("check that no embedded node has served beside one on TimeLock")
    if named := options.get(CONFIRMED_DOWN_OPTION):
        first.append(f"make sure that {named} is stopped")
    if "timelock_highest_issued" in options:
        first.append(f"find a {NUMBER_PLACEHOLDER} above every timestamp (see 'A safe number' in the runbook)")
    goal = (
        REPAIRS[action] + " (this stops every node)" * (action == RAISE) + " once that is fixed" * bool(advice.refusals)
    )
    return f"First {', and '.join(first)}. Nothing can check that. Then, to {goal}" if first else f"To {goal}"


def _purpose_of(fallback: str, advice: NextCommandAdvice, lost_hosts: list[str]) -> str:
    command, effect = PlaybookCommand.parse(fallback), advice.otherwise_effect
    if any(refusal.get("concerns") == UNKNOWN_CLIENT for refusal in advice.refusals):
        effect += " once that is fixed" + describe_client_condition(fallback, advice.client)
    if command.extra_vars.get("timelock_highest_issued") == NUMBER_PLACEHOLDER:
        return (
            f"If TimeLock is lost for good, find a {NUMBER_PLACEHOLDER} above every timestamp that it has issued (see"
            " 'TimeLock is lost' in the runbook). Nothing can check it, and one that is too low corrupts the data."
            f" Then, to {effect}"
        )
    named = [name for name in command.extra_vars.get(CONFIRMED_DOWN_OPTION, "").split(",") if name]
    if hosts := ", ".join(name for name in named if name in lost_hosts):
        effect += f", without a check of {hosts} (be sure that it is down, or has no client of the service)"
    if set(named) - {advice.client, *lost_hosts}:
        return _TO_CONFIRM.format(",".join(name for name in named if name not in lost_hosts), effect)
    return f"Or, to {effect}"


def status_of(service: ServicePlan) -> dict:
    """The status of a service, from its plan. The verdict of a run and ``status.yml`` both say what this says.

    Its way out is ``first``, the refusal to fix, if any; ``then``, the playbook to run; ``otherwise``, the one for a
    cause that cannot be fixed; ``again``, what the last run has tried in vain; ``start``, the commands by hand.
    """
    codes = [refusal["code"] for refusal in service.refusals_and_drift_findings]
    wrong = [code for code in (*MUST_NOT_BE, *VANISHED) if code in codes and _must_not_be(code, service)]
    record: FlatHandoverRecord = service.record or {}
    holder = record.get("holder")
    waits = are_unready_nodes_all_starting(service) and not (wrong or service.resuming or service.repair)
    state, way_out = _state(service, wrong, codes), _way_out(service, wrong)
    if waits:
        way_out = {**dict.fromkeys(way_out), "start": {}}
    conditions = {node: one.name for node, one in classify_nodes(service).items()}
    up = list(service.up.values())
    unread = service.store is None and not record
    no_lock = UNKNOWN if unread else "free"
    return {
        "state": state,
        "do": WAIT if waits else _do(service, way_out, RESTARTING in conditions.values()),
        **way_out,
        "nodes": {node: one.state for node, one in get_node_states(service).items()},
        "conditions": conditions,
        "unverified": [node for node, one in get_node_states(service).items() if one.serves and one.is_unverified],
        "configuration": _configuration(service),
        "store": _store(service),
        "timelock": _counter(service),
        "agree": NO if wrong else _agree(service, codes),
        "up": UNKNOWN if None in up else f"{sum(up)}/{len(up)}",
        "lock": f"run {holder['run_id']}, {holder['user']}@{holder['host']}, {holder['since']}" if holder else no_lock,
        "last_run": UNKNOWN if unread else _last_run(record, state),
        "alarming": bool(wrong),
        "codes": codes,
    }


def _must_not_be(code: str, service: ServicePlan) -> bool:
    if code in VANISHED:
        serving = any(service.up[node] and mode in EMBEDDED_MODES for node, mode in service.modes.items())
        was_used = service.store == ABSENT and service.embedded and service.corroboration
        return bool(serving or was_used) and not service.live
    if code == ELSEWHERE:
        return service.on_another_timelock
    if code == BEHIND:
        return service.uses_timelock or not (service.repair or _comes_from_a_lost_timelock(service))
    return code in MUST_NOT_BE


def _comes_from_a_lost_timelock(service: ServicePlan) -> bool:
    """Whether an unfinished way back has recorded a substitute for TimeLock's highest timestamp."""
    return service.resuming and bool((service.record or {}).get("highest_issued"))


_STATE_NAMES = {
    ServiceState.MIGRATING: "unfinished",
    ServiceState.HANDING_OVER: "unfinished",
    ServiceState.JOINING: "unfinished",
    ServiceState.ROLLING_BACK: _ROLLING_BACK,
    ServiceState.RENAMING: "being renamed",
    ServiceState.NEEDS_REPAIR: "by hand",
}
"""The states that only an alarm outranks, as the status names them."""


def _state(service: ServicePlan, wrong: list, codes: list) -> str:
    state = service.state
    if wrong:
        return "wrong"
    if state in _STATE_NAMES:
        return _STATE_NAMES[state]
    if service.migrated and not codes:
        return "migrated"
    if service.todo == NEW:
        return "new"
    if state is ServiceState.EMBEDDED:
        return "embedded"
    return "invalidated" if service.store == INVALIDATED else "unclear"


def _way_out(service: ServicePlan, wrong: list) -> dict:
    """What must never be comes first. A node that is down comes last: the rest decides whether it may be started."""
    step = _next(service)
    alarms = [one for code in wrong for one in service.refusals_and_drift_findings if one["code"] == code]
    # A command that the plan accepts outranks what refuses a migration, such as a list that only some nodes have.
    command = step.do or (step.again if service.refusals else None)
    refusals = step.refusals if command else step.refusals or service.refusals_and_drift_findings
    first = next(iter([*alarms, *sorted(refusals, key=lambda refusal: refusal["code"] == UNHEALTHY_CODE)]), None)
    # What follows such a state depends on how it is fixed.
    foreseen = [one for one in step.refusals if one.get("concerns") == UNKNOWN_CLIENT]
    unforeseen = [alarm for alarm in alarms if not (foreseen and alarm.get("concerns") == UNKNOWN_CLIENT)]
    is_open = bool(unforeseen and step.refusals and not step.repair)
    # The way back from a TimeLock that has lost its data is the rollback without it. The other alarm is of the past.
    has_other_way = all(alarm["code"] in (BEHIND, "invalidated-after-rollback") for alarm in unforeseen)
    return {
        "first": first and {key: first[key] for key in ("code", "found", "do")},
        "then": None if is_open else command,
        "otherwise": step.otherwise if has_other_way else None,
        "again": step.again,
        "start": {} if alarms else {node: service.start_commands[node] for node in step.start},
    }


def _do(service: ServicePlan, way_out: dict, is_restarting: bool) -> str:
    if way_out["first"]:
        return f"see {way_out['first']['code']}"
    if service.todo == NEW:
        return "configure it for TimeLock before its first start"
    return way_out["then"] or (SEE_THE_LOG if is_restarting else "nothing")


def _configuration(service: ServicePlan) -> str:
    modes = [mode or UNKNOWN for mode in service.modes.values()]
    return ", ".join(f"{modes.count(mode)} {mode}" for mode in dict.fromkeys(modes))


def _store(service: ServicePlan) -> str:
    number = service.bound if service.bound is not None else service.backup
    state = service.store or UNKNOWN
    return state if number is None else f"{state} {number}"


def _counter(service: ServicePlan) -> str:
    """The namespace's fresh timestamp. If none was taken, the counter is unknown and the text says why."""
    if service.fresh_timestamp is not None:
        return str(service.fresh_timestamp)
    return {"free": "no namespace", "listed": NOT_CHECKED}.get(service.timelock, service.timelock)


def _agree(service: ServicePlan, codes: list) -> str:
    """Whether configurations, store and TimeLock agree on the timestamp source."""
    modes = set(service.modes.values())
    if service.resuming:
        return BETWEEN
    if None in modes or service.store not in (ACTIVE, INVALIDATED) or service.timelock == "unusable":
        return UNKNOWN
    embedded = service.store == ACTIVE
    if not modes <= (set(EMBEDDED_MODES) if embedded else {"timelock"}) or BEHIND in codes:
        return NO
    if DIFFERENT in codes:
        return UNKNOWN
    return YES if embedded or service.fresh_timestamp is not None else f"{YES}, TimeLock {NOT_CHECKED}"


def _last_run(record: FlatHandoverRecord, state: str) -> str:
    run = (record.get("holder") or record.get("released") or {}).get("run_id")
    if not run:
        return BY_OTHERS if state == "migrated" else "none"
    if not record.get("holder") and record.get("freed") == record["released"]:
        return f"{run} (died, lock released)"
    return f"{run} ({record['outcome']})" if record.get("outcome") and not record.get("holder") else run
