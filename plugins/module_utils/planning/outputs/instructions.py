# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the operator is told to type for a service, and on which condition. Each command is still a value here."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Callable, NamedTuple, Optional, Union

from ... import sentences
from ...gate.second_service import UNKNOWN_CLIENT
from ...playbook_command import PlaybookCommand, Variable, format_command
from ...refusal import TAKE_OVER_OPTION
from ..action_plan import ACCEPT, RAISE, REPAIRS
from ..checks.closed_store import INVALIDATED_AFTER_ROLLBACK
from ..checks.jumps import BOTH_SIDES
from ..grouping import group_by_text
from ..next_advice import STATUS_COMMAND
from ..next_command import CONFIRMED_DOWN_OPTION, HIGHEST_ISSUED_OPTION, NUMBER_PLACEHOLDER, REPAIR_OPTION
from ..node_state import get_node_states
from ..service_plan import ServicePlan

LOCK_CODES = ("operator-locked", "operator-lock-lost")

CommandFor = Callable[[PlaybookCommand], Optional[str]]
"""Gives the whole line to type for a command, or None if it is not known how the run was called."""

_TO_CONFIRM = (
    "Or make sure that {} is stopped, stays stopped until the run has finished, and never starts with an outdated"
    " file. Nothing can check that, and a running node corrupts the data. Then, to {}"
)


@dataclass(frozen=True)
class StartByHand:
    """The shell command that starts a node, as node_info has returned it. It is shown as it is, and never read."""

    text: str


ToType = Union[PlaybookCommand, StartByHand]


class Instruction(NamedTuple):
    """What to type, and the beginning of the sentence that says when."""

    purpose: str
    do: ToType


class WayOut(NamedTuple):
    """The part of the planner's advice that the status of a service offers."""

    first: dict[str, str] | None = None
    """The refusal to fix first."""
    then: PlaybookCommand | None = None
    otherwise: PlaybookCommand | None = None
    """The command for a cause that cannot be fixed."""
    again: PlaybookCommand | None = None
    """The command that the last run has tried in vain."""
    start: Sequence[str] = ()
    """The nodes to start by hand."""


def no_command(_do: PlaybookCommand) -> str | None:
    """The default for callers that do not know how the playbook was invoked."""
    return None


def format_to_type(do: ToType, command_for: CommandFor = no_command) -> str:
    """Return the text of an instruction's command: the whole line if ``command_for`` knows it, else the short form."""
    if isinstance(do, StartByHand):
        return do.text
    return command_for(do) or format_command(do)


def list_instructions(service: ServicePlan, way_out: WayOut, after_failure: bool) -> list[Instruction]:
    """Return what to type for a ``service`` with this ``way_out``. The first is the one to try first."""
    advice = service.next
    alternatives = []
    if way_out.otherwise:
        alternatives.append(Instruction(_describe_alternative(way_out.otherwise, service), way_out.otherwise))
    if advice.repair:
        repair = Instruction(_describe_repair(advice.repair, service), advice.repair)
        if advice.do in (None, advice.repair) and not way_out.start:
            return [repair, *alternatives]
        alternatives.append(repair)
    if way_out.start:
        return [*_list_starts_by_hand(service, way_out.start), *alternatives]

    purpose = sentences.WHEN_FIXED if way_out.first or after_failure else "To continue"
    if way_out.then:
        purpose += describe_client_condition(way_out.then, advice.client)
    if way_out.again and not way_out.first:
        return [Instruction(purpose if after_failure else "Its last run has failed. To try again", way_out.again)]
    return [Instruction(purpose, way_out.then or STATUS_COMMAND), *alternatives]


def add_take_over(service: ServicePlan, commands: list[Instruction], codes: Sequence[str] = ()) -> list[Instruction]:
    """Return the ``commands`` so that they work if the run that has the service's lock has died.

    ``codes`` are those with which the caller's own run has failed.
    """
    run_id = service.next.take_over
    steps = [one for one in commands if one.do != STATUS_COMMAND]
    if not (run_id and steps):
        return commands
    first, *others = steps
    all_codes = (*codes, *(refusal["code"] for refusal in service.next.refusals))
    to_fix = [code for code in all_codes if code not in LOCK_CODES]
    if isinstance(first.do, StartByHand):
        purpose = f"{first.purpose}, only if run {run_id} has died"
    elif to_fix:
        purpose = sentences.TAKE_OVER_WHEN_FIXED.format(run=run_id, code=to_fix[0])
    else:
        purpose = f"Only if run {run_id} has died"
    return [
        Instruction(purpose, _taking_over(first.do, run_id)),
        *(Instruction(f"{one.purpose}, if that run has died", _taking_over(one.do, run_id)) for one in others),
    ]


def _taking_over(do: ToType, run_id: str) -> ToType:
    if isinstance(do, StartByHand):
        return do  # It asks for no lock.
    return do.with_options(Variable(TAKE_OVER_OPTION, str(run_id)))


def describe_client_condition(command: PlaybookCommand, client: str | None) -> str:
    """Return the words that a ``command`` needs if it confirms an unknown ``client`` to be down."""
    if client in command.get_names(CONFIRMED_DOWN_OPTION):
        return ", and you are sure that no such client runs (nothing can check that)"
    return ""


def _list_starts_by_hand(service: ServicePlan, nodes: Sequence[str]) -> list[Instruction]:
    """Return one instruction for all ``nodes`` that the same command starts. A workload has no host to type it on."""
    commands = {node: str(service.start_commands[node]) for node in nodes}
    states = get_node_states(service)
    of_workloads = {command for node, command in commands.items() if states[node].pods}
    return [
        Instruction(f"To start {names}" if command in of_workloads else f"On the host of {names}", StartByHand(command))
        for command, names in group_by_text(commands)
    ]


def _describe_repair(command: PlaybookCommand, service: ServicePlan) -> str:
    """Return the purpose of a repair's ``command``, after all that the operator vouches for by typing it."""
    action = str(command.get_value(REPAIR_OPTION))
    codes = [finding["code"] for finding in service.refusals_and_drift_findings]
    if action == ACCEPT and INVALIDATED_AFTER_ROLLBACK not in codes:
        return "If its database has moved with every commit, and is no copy: to record that without an outage"
    first = []
    if action == ACCEPT:
        first.append("check that no embedded node has served beside one on TimeLock")
    if named := command.get_names(CONFIRMED_DOWN_OPTION):
        first.append(f"make sure that {','.join(named)} is stopped")
    if command.get_value(HIGHEST_ISSUED_OPTION):
        first.append(f"find a {NUMBER_PLACEHOLDER} above every timestamp (see 'A safe number' in the manual)")

    goal = REPAIRS[action]
    if action == RAISE:
        goal += f" {sentences.STOPS_EVERY_NODE}"
    if service.next.refusals:
        goal += f" {sentences.ONCE_FIXED}"
    if not first:
        return f"To {goal}"
    warning = "Nothing can check that."
    if command.get_value(HIGHEST_ISSUED_OPTION):
        warning += f" {BOTH_SIDES}"
    return f"First {', and '.join(first)}. {warning} Then, to {goal}"


def _describe_alternative(command: PlaybookCommand, service: ServicePlan) -> str:
    """Return the purpose of the ``command`` that is offered in second place, and what the operator vouches for."""
    advice = service.next
    effect = advice.otherwise_effect
    if any(refusal.get("concerns") == UNKNOWN_CLIENT for refusal in advice.refusals):
        effect += f" {sentences.ONCE_FIXED}" + describe_client_condition(command, advice.client)
    if command.get_value(HIGHEST_ISSUED_OPTION) == NUMBER_PLACEHOLDER:
        return (
            f"If TimeLock is lost for good, find a {NUMBER_PLACEHOLDER} above every timestamp that it has issued (see"
            " 'TimeLock is lost' in the manual). Nothing can check it."
            f" {BOTH_SIDES} Then, to {effect}"
        )
    named = command.get_names(CONFIRMED_DOWN_OPTION)
    lost_hosts = service.view.get("lost_nodes", [])
    if hosts := ", ".join(name for name in named if name in lost_hosts):
        effect += f", without a check of {hosts} (be sure that it is down, or has no client of the service)"
    if set(named) - {advice.client, *lost_hosts}:
        return _TO_CONFIRM.format(",".join(name for name in named if name not in lost_hosts), effect)
    return f"Or, to {effect}"
