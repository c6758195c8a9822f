# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The current state of every service, from what the plan has read, and the command to run next."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ...bound import ABSENT, ACTIVE, INVALIDATED
from ...gate.second_service import UNKNOWN_CLIENT
from ...playbook_command import PlaybookCommand, format_command
from ...printable import printable
from ...sources import EMBEDDED
from ...stores.record import FlatHandoverRecord
from ..action_plan import NEW, WAS_RESTORED, describe_outcome
from ..checks.node_checks import UNHEALTHY_CODE
from ..grouping import abbreviate_names, group_by_key
from ..internal_errors import INTERNAL_ERROR
from ..next_advice import STATUS_COMMAND
from ..node_state import (
    DOWN as IS_DOWN,
    NOT_SERVING,
    PARTLY_SERVING,
    UNVERIFIED,
    describe_availability,
    get_node_states,
)
from ..nodes import EMBEDDED_MODES
from ..procedure import MIGRATION
from ..service_plan import FleetPlan, ServicePlan, parse_service_plans
from ..service_record import StoredRunHistory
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
from .instructions import CommandFor, Instruction, WayOut, add_take_over, format_to_type, list_instructions, no_command
from .status_table import StatusRow, format_status_table
from .table import count_modes, format_note_lines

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

STATUS = STATUS_COMMAND.playbook

_Findings = Sequence[Mapping[str, Any]]


class ShownCommands:
    """Makes the commands for some lines of text, and the line that names the options which these commands lack."""

    def __init__(self, command_for: CommandFor, lacking_options: str) -> None:
        self._command_for, self._lacking_options, self._has_shown_one = command_for, lacking_options, False

    def command_for(self, do: PlaybookCommand) -> str | None:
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

    Below the table, the lines show the ``command`` to type, whole if ``command_for`` gives it, and the
    ``lacking_options`` to add to it.

    Each service has ``state`` and ``do``; its mode by ``configuration`` and by ``store``; ``timelock``, the counter of
    its namespace or why it is unknown; whether these ``agree``; how many nodes are ``up``, and the
    ``conditions`` of those that do not simply serve, and which are ``unverified``; ``lock``; ``last_run``; the
    ``codes`` of its findings, and whether they are ``alarming``; and the keys of its way out, as status_of has them.
    """
    plans, commands = parse_service_plans(plan["services"]), ShownCommands(command_for, lacking_options)
    services = {name: status_of(service) for name, service in plans.items()}
    due = {name: _find_due_command(service, find_way_out(service)) for name, service in plans.items()}
    for name, command in due.items():
        services[name]["command"] = commands.command_for(command) if command else None

    lines = format_status_table([_build_row(plans[name], now, due[name]) for name, now in services.items()])
    lines += [refusal["msg"] for refusal in plan["refusals"]]
    not_shown = {}
    for name, service in plans.items():
        now = services[name]
        troubles = find_trouble(service, now)
        lines += [f"{name}: {line}" for line in _describe_service(service, now, troubles)]
        for purpose, do in troubles.instructions:
            lines += _format_command(f"{name}: {purpose}", format_to_type(do, commands.command_for))
        if (command := due[name]) and not troubles.instructions:
            not_shown[name] = command
    lines += describe_unverified(services) + format_note_lines(plans)
    lines += _format_due_commands(not_shown, commands.command_for) + commands.remind_of_options()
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


def _describe_service(service: ServicePlan, now: dict, troubles: Trouble) -> list[str]:
    """Return the sentences on a service that stand below the table."""
    findings = [refusal["msg"] for refusal in _findings(service, now["do"] == WAIT)]
    holder = (service.record or {}).get("holder")
    lock = ["locked by run {run_id} of {user} on {host} since {since}.".format(**holder)] if holder else []
    return [*findings, *troubles.lines, *lock]


def _format_command(purpose: str, command: str) -> list[str]:
    """A command has a line of its own, so that it can be copied whole."""
    return [f"{purpose}, type:", f"  {command}"]


def _format_due_commands(due: Mapping[str, PlaybookCommand], command_for: CommandFor) -> list[str]:
    """Return the lines for the next commands of services without trouble. A command that several share comes once."""
    lines = []
    for command, names in group_by_key((command, name) for name, command in due.items()).items():
        verb = "migrate" if command.playbook == MIGRATION.playbook else "continue with"
        lines += _format_command(f"To {verb} {abbreviate_names(names)}", format_to_type(command, command_for))
    return lines


def _build_row(service: ServicePlan, now: dict, due: PlaybookCommand | None) -> StatusRow:
    """A service's row, in short words. The JSON keeps the values that scripts know."""
    nodes = get_node_states(service)
    state = [describe_state(now)]
    if service.down and describe_availability(nodes) == IS_DOWN:
        state.append(IS_DOWN)
    state += [one for one in (STARTING, RESTARTING) if one in now["conditions"].values()]

    pods = ["{}/{} pods".format(*one.pods) for one in nodes.values() if one.pods and one.state == PARTLY_SERVING]
    # Whether an embedded node has a leader block does not matter for where its timestamps come from.
    modes = {node: EMBEDDED if mode in EMBEDDED_MODES else mode for node, mode in service.modes.items()}
    return StatusRow(
        service=service.service,
        state=", ".join(state),
        configuration=count_modes(modes),
        store=f"closed {service.bound}" if service.is_store_closed else now["store"],
        timelock=now["timelock"],
        consistent=now["agree"],
        up=(", ".join(pods) or now["up"]) + (f" {UNVERIFIED}" if now["unverified"] else ""),
        last_run=_describe_last_run(service, now),
        do=_shorten_do(service, now, due),
    )


def _describe_last_run(service: ServicePlan, now: dict) -> str:
    """Return the first words of how the last run has ended."""
    record: FlatHandoverRecord = service.record or {}
    if now["last_run"] == UNKNOWN:
        return UNKNOWN
    if record.get("holder"):
        return "not ended"
    if not record.get("released"):
        return "none"
    if record.get("freed") == record["released"]:
        return "died, lock released"
    if record.get("outcome") and record.get("outcome_kind_of") == record["outcome"]:
        return "failed, restored" if record.get("outcome_kind") == WAS_RESTORED else "failed"
    return re.split("[,:;]", describe_outcome(StoredRunHistory(record).words_of_last_run or UNKNOWN))[0]


def _shorten_do(service: ServicePlan, now: dict, due: PlaybookCommand | None) -> str:
    """Return what to do in a word or two. The whole command stands below the table."""
    if due:
        return due.playbook[: -len(".yml")]
    return "configure it" if service.todo == NEW else str(now["do"])


_ROLLING_BACK = "on the way back"


def _findings(service: ServicePlan, waits: bool) -> list:
    """What is wrong with a service. That a migration would be refused does not matter while another run is to go on,
    or while the service ``waits`` for nodes that start.
    """
    own = [one for one in service.refusals if not service.resuming or _must_not_be(one["code"], service)]
    found = service.drifted if waits else (*own, *service.next.refusals, *service.next.stay_held, *service.drifted)
    return list({one["msg"]: one for one in found}.values())


class Trouble(NamedTuple):
    """What there is to say of a service that is not simply up: ``lines`` on its nodes, and what to type."""

    lines: Sequence[str] = ()
    instructions: Sequence[Instruction] = ()


def trouble(service: ServicePlan, now: dict, command_for: CommandFor) -> list:
    """Return the trouble of a service as lines, in which each command follows its purpose."""
    lines, instructions = find_trouble(service, now)
    return [*lines, *(f"{purpose}, type: {format_to_type(do, command_for)}" for purpose, do in instructions)]


def find_trouble(service: ServicePlan, now: dict) -> Trouble:
    """Return how a service's nodes are, why they do not serve, and what to type. ``now`` is the result of status_of."""
    states, held = get_node_states(service), service.held_since
    is_amiss = service.resuming or any(one.state in (IS_DOWN, NOT_SERVING, PARTLY_SERVING) for one in states.values())
    if service.todo == NEW:
        return Trouble()
    conditions = format_condition_lines(classify_nodes(service))
    if service.in_place and service.next.do:
        when = "When the refusals are fixed" if service.next.refusals else "To do that"
        (restore,) = add_take_over(service, [Instruction(when, service.next.do)])
        advice = "Stop no pod. Restore the file for TimeLock, which costs no outage."
        return Trouble(instructions=[restore._replace(purpose=f"{advice} {restore.purpose}")])
    if now["do"] == WAIT:
        return Trouble([f"{describe_service_nodes(service)}.", *conditions])
    if not (is_amiss or now["again"] or service.next.repair):
        return Trouble(conditions)
    lines = (
        [f"{describe_service_nodes(service)}.", *conditions, *format_log_causes(states).values()]
        if is_amiss
        else conditions
    )
    lines += [f"down since {min(held.values())}."] if held and service.down else []
    instructions = list_instructions(service, find_way_out(service), after_failure=False)
    return Trouble(lines, add_take_over(service, instructions))


def status_of(service: ServicePlan) -> dict:
    """The status of a service, from its plan. The verdict of a run and ``status.yml`` both say what this says.

    Its way out is ``first``, the refusal to fix, if any; ``then``, the playbook to run; ``otherwise``, the one for a
    cause that cannot be fixed; ``again``, what the last run has tried in vain; ``start``, the commands by hand.
    """
    codes = [refusal["code"] for refusal in service.refusals_and_drift_findings]
    wrong = _list_alarm_codes(service)
    record: FlatHandoverRecord = service.record or {}
    holder = record.get("holder")
    state = _state(service, wrong, codes)
    way_out = find_way_out(service)
    conditions = {node: one.name for node, one in classify_nodes(service).items()}
    states = get_node_states(service)
    up = list(service.up.values())
    unread = service.store is None and not record
    no_lock = UNKNOWN if unread else "free"
    return {
        "state": state,
        "do": _do(service, way_out, RESTARTING in conditions.values()),
        "first": way_out.first,
        "then": way_out.then and format_command(way_out.then),
        "otherwise": way_out.otherwise and format_command(way_out.otherwise),
        "again": way_out.again and format_command(way_out.again),
        "start": {node: service.start_commands[node] for node in way_out.start},
        "nodes": {node: one.state for node, one in states.items()},
        "conditions": conditions,
        "unverified": [node for node, one in states.items() if one.is_available and one.is_unverified],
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


def _list_alarm_codes(service: ServicePlan) -> list[str]:
    """Return the codes of the states that must never be, and in which the service is. The worst comes first."""
    codes = [refusal["code"] for refusal in service.refusals_and_drift_findings]
    return [code for code in (*MUST_NOT_BE, *VANISHED) if code in codes and _must_not_be(code, service)]


def _only_waits(service: ServicePlan) -> bool:
    """Return whether nothing is wrong with the service but that some of its nodes are still starting."""
    if service.resuming or service.repair or _list_alarm_codes(service):
        return False
    return are_unready_nodes_all_starting(service)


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


def find_way_out(service: ServicePlan) -> WayOut:
    """Return the part of the planner's advice that holds beside the service's alarms."""
    if _only_waits(service):
        return WayOut()
    advice = service.next
    findings = service.refusals_and_drift_findings
    alarms = [one for code in _list_alarm_codes(service) for one in findings if one["code"] == code]
    # A command that the plan accepts outranks what refuses a migration, such as a list that only some nodes have.
    command = advice.do or (advice.again if service.refusals else None)
    first = _find_first_to_fix(alarms, advice.refusals if command or advice.refusals else findings)

    unforeseen = _list_unforeseen(alarms, advice.refusals)
    # What follows such a state depends on how it is fixed, unless the planner has a repair for it.
    is_undecided = bool(unforeseen and advice.refusals and not advice.repair)
    # The way back from a TimeLock that has lost its data is the rollback without it. The other alarm is of the past.
    has_other_way = all(alarm["code"] in (BEHIND, "invalidated-after-rollback") for alarm in unforeseen)
    return WayOut(
        first=first,
        then=None if is_undecided else command,
        otherwise=advice.otherwise if has_other_way else None,
        again=advice.again,
        start=() if alarms else advice.start,
    )


def _find_first_to_fix(alarms: _Findings, refusals: _Findings) -> dict[str, str] | None:
    """What must never be comes first. A node that is down comes last: the rest decides whether it may be started."""
    in_order = [*alarms, *sorted(refusals, key=lambda refusal: refusal["code"] == UNHEALTHY_CODE)]
    return {key: in_order[0][key] for key in ("code", "found", "do")} if in_order else None


def _list_unforeseen(alarms: _Findings, refusals_of_advice: _Findings) -> _Findings:
    """Return the ``alarms`` that the advice does not allow for. It may be for the time after an unknown client."""
    if any(refusal.get("concerns") == UNKNOWN_CLIENT for refusal in refusals_of_advice):
        return [alarm for alarm in alarms if alarm.get("concerns") != UNKNOWN_CLIENT]
    return alarms


def _find_due_command(service: ServicePlan, way_out: WayOut) -> PlaybookCommand | None:
    """Return the command that is the next thing to do. There is none before a fix, or for a new service."""
    return None if way_out.first or service.todo == NEW else way_out.then


def _do(service: ServicePlan, way_out: WayOut, is_restarting: bool) -> str:
    if _only_waits(service):
        return WAIT
    if due := _find_due_command(service, way_out):
        return format_command(due)
    if way_out.first:
        return f"see {way_out.first['code']}"
    if service.todo == NEW:
        return "configure it for TimeLock before its first start"
    return SEE_THE_LOG if is_restarting else "nothing"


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
    # A bound that was made live by hand must be compared with TimeLock too.
    record = StoredRunHistory(service.record or {})
    needs_counter = not embedded or (record.outcome and not record.last_run_ended_embedded)
    is_unread = service.is_punch_unread or (needs_counter and service.fresh_timestamp is None)
    return UNKNOWN if is_unread else YES


def _last_run(record: FlatHandoverRecord, state: str) -> str:
    run = (record.get("holder") or record.get("released") or {}).get("run_id")
    if not run:
        return BY_OTHERS if state == "migrated" else "none"
    if not record.get("holder") and record.get("freed") == record["released"]:
        return f"{run} (died, lock released)"
    outcome = None if record.get("holder") else StoredRunHistory(record).words_of_last_run
    return f"{run} ({outcome})" if outcome else run
