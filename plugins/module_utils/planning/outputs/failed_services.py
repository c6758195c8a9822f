# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The summary at the end of a failed run: each failed service's state, the cause, and the command to run next."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Callable, NamedTuple

from ... import sentences
from ...playbook_command import Limit, PlaybookCommand
from ...printable import printable
from ...refusal import advise_on_lock
from ..grouping import abbreviate_names, group_by_key, group_by_text
from ..next_advice import STATUS_COMMAND
from ..next_command import list_confirming_options, list_lost_timelock_options
from ..node_state import SERVING, UNKNOWN, describe_availability, get_node_states
from ..resume_abort import ABORT, RESUME
from ..service_plan import ServicePlan
from .conditions import describe_service_nodes, format_log_causes, shorten_message, summarize_failure
from .instructions import (
    LOCK_CODES,
    CommandFor,
    Instruction,
    StartByHand,
    ToType,
    add_take_over,
    describe_client_condition,
    format_to_type,
    list_instructions,
)
from .status import STATUS, find_way_out, status_of

CommandHintFormatter = Callable[[ToType, str], list[str]]
"""A function that formats a command and its purpose as two lines: the purpose, and the command to type."""

MAX_SCREEN_LINES = 21
"""The most lines that the final summary may have: a terminal's 24, less the report's path and the prompt."""

_NOT_UP = 2
_UP_BUT_FAILED = 1
_ONLY_WAITING = 0
"""The ranks of a service in the summary, of which the highest comes first."""

_MAX_REASONS = 2
_FINISH_PURPOSE = "Or, to finish instead of aborting"

_UNDO_PURPOSE = "Or, to undo the run (past the point of no return, that stops all nodes and rolls back)"
_MAX_COMMANDS = 6
"""The most commands that are shown for one failed service.

Only nodes that are started by hand, each with its own command, have more. status.yml lists them all.
"""


def format_plain_command_hint(do: ToType, purpose: str) -> list[str]:
    """Return a two-line hint for the operator: the ``purpose``, then the command without the run's options."""
    return [f"{purpose}, type:", format_to_type(do)]


class DetailLine(NamedTuple):
    """One line of detail in the summary of a failed service, and the ``label`` that it begins with."""

    label: str
    line: str

    @classmethod
    def from_text(cls, label: str, text: str) -> DetailLine:
        """Build the detail line "label: text"."""
        return cls(label, f"{label}: {text}")


class FailedService(NamedTuple):
    """The summary of a service that has not finished its procedure: a headline, details, and commands to run."""

    service: str
    headline: str
    details: Sequence[DetailLine]
    instructions: Sequence[Instruction]
    urgency: int
    """The service's rank in the summary: _NOT_UP unless all nodes are known to serve."""
    is_unread: bool = False
    """Whether some nodes of the service could not be read, and all the others serve."""

    @classmethod
    def from_final_state(
        cls, name: str, result: str, failures: Sequence[Mapping[str, str]], needs: Sequence[str],
        now: ServicePlan | None, own_command: PlaybookCommand | None, missing: Mapping[str, str],
    ) -> FailedService:  # fmt: skip
        """Build a failed service's summary from its ``failures`` and from its state at the end of the run.

        ``result`` is a sentence on what the run did, and ``needs`` are what is left for an administrator.

        ``now`` is the last reading, if there is one. ``own_command`` is given if the store's record does not know what
        this run was to do, so that it can be tried again. ``missing`` says why each node does not serve.
        """
        causes = [DetailLine.from_text(f"Cause ({one['code']})", summarize_failure(one)) for one in failures]
        if now is None:
            unread = [Instruction("To see its state", STATUS_COMMAND)]
            return cls(name, f"{name} could not be read at the end. {result}", causes, unread, _NOT_UP, is_unread=True)

        remedy = _choose_remedy(now, own_command, after_failure=bool(failures))
        offered = add_take_over(now, remedy.commands, [failure["code"] for failure in failures])
        details = [
            *causes,
            *_explain_nodes_not_serving(now, missing, failures),
            *_describe_blocker(remedy.blocker, failures),
            *_describe_what_to_do(remedy.blocker, failures, offers_take_over=offered != remedy.commands),
            *(DetailLine.from_text("Also", need) for need in needs),
        ]
        states = get_node_states(now)
        availability = describe_availability(states)
        headline = f"{name} is {availability}." if availability else f"It is not known whether {name} is up."
        if _all_nodes_serve(now):
            return cls(name, f"{headline} {result}", details, offered, _UP_BUT_FAILED if failures else _ONLY_WAITING)
        nodes = DetailLine.from_text("Nodes", f"{describe_service_nodes(now)}.")
        is_unread = all(one.state in (SERVING, UNKNOWN) for one in states.values())
        return cls(name, f"{headline} {result}", [nodes, *details], offered, _NOT_UP, is_unread)


class _Remedy(NamedTuple):
    """The ``commands`` to offer for a failed service, and the refusal that they would meet, if one is known."""

    commands: list[Instruction]
    blocker: Mapping[str, str] | None = None


def _all_nodes_serve(now: ServicePlan) -> bool:
    return all(one.state == SERVING for one in get_node_states(now).values())


def _lacks_only_unread_nodes(now: ServicePlan) -> bool:
    """Return whether no run is unfinished, nothing is wrong, and every node serves that could be read."""
    are_others_up = all(one.state in (SERVING, UNKNOWN) for one in get_node_states(now).values())
    return are_others_up and not (now.resuming or status_of(now)["alarming"])


def _choose_remedy(now: ServicePlan, own_command: PlaybookCommand | None, after_failure: bool) -> _Remedy:
    """Return what the status offers, unless the record cannot know what the run's ``own_command`` has asked for."""
    way_out = find_way_out(now)
    commands = list_instructions(now, way_out, after_failure)
    if own_command and _all_nodes_serve(now) and not (now.resuming or status_of(now)["alarming"]):
        # The run has left nothing to finish or to repair. The status would advise on a migration, whatever was asked.
        return _Remedy([_build_repetition(now, own_command)])
    if own_command and _calls(own_command, ABORT) and _calls(commands[0].do, RESUME):
        # The record does not know of an abort that has not begun, and would have the run finished.
        return _Remedy(_put_abort_first(now, own_command, commands, way_out.first))
    if own_command and _lacks_only_unread_nodes(now) and _calls(commands[0].do, RESUME):
        # A resume would start those nodes at most, and leave undone what was asked for.
        return _Remedy([_build_repetition(now, own_command), *commands[1:]], way_out.first)
    if way_out.start:
        # No refusal of a playbook stands in the way of a start by hand.
        return _Remedy(commands)
    return _Remedy(commands, way_out.first)


def _calls(do: ToType, playbook_name: str) -> bool:
    return isinstance(do, PlaybookCommand) and do.playbook == f"{playbook_name}.yml"


def _build_repetition(now: ServicePlan, own_command: PlaybookCommand) -> Instruction:
    """Return the instruction to type the run's own command again, with the confirmations that it needs now."""
    client = now.next.client
    confirmations = now._replace(confirmed_client=client).confirmations
    command = own_command.with_options(*list_confirming_options(confirmations))
    return Instruction(sentences.WHEN_FIXED + describe_client_condition(command, client), command)


def _put_abort_first(
    now: ServicePlan, abort: PlaybookCommand, commands: list[Instruction], blocker: Mapping[str, str] | None
) -> list[Instruction]:
    """Return the ``abort`` once more, and then what else the status offers. Its first command is a resume."""
    again = _build_repetition(now, abort)
    resume, *alternatives = commands
    if other_ways := [one for one in alternatives if one.do not in (abort, again.do)]:
        return [again, *other_ways]
    # Another run's lock is nothing to fix: add_take_over names that condition.
    needs_fix = blocker and any(one["code"] not in LOCK_CODES for one in (blocker, *now.next.refusals))
    return [again, resume._replace(purpose=sentences.FINISH_WHEN_FIXED if needs_fix else _FINISH_PURPOSE)]


def _explain_nodes_not_serving(
    now: ServicePlan, missing: Mapping[str, str], failures: Sequence[Mapping[str, str]]
) -> list[DetailLine]:
    """Return why the ``missing`` nodes do not serve, as far as the lines on the ``failures`` have not said it."""
    states = get_node_states(now)
    said = _join_findings(failures)
    # The run's own reason for a node says more than its log. One that repeats the node's state is none.
    reasons = {node: why for node, why in missing.items() if why not in (states[node].cause, states[node].description)}
    by_run = [
        DetailLine.from_text("Not serving", _name_nodes(nodes, shorten_message(reason)))
        for reason, nodes in group_by_text(reasons)
        if reason not in said
    ]
    unexplained = {node: one for node, one in states.items() if node not in reasons and (one.cause or "") not in said}
    by_log = [
        DetailLine(f"Not serving: {nodes}", f"Not serving: {line}")
        for nodes, line in format_log_causes(unexplained).items()
        if nodes not in said
    ]
    return [*by_run[:_MAX_REASONS], *by_log[:1]]


def _name_nodes(nodes: str, reason: str) -> str:
    return reason if reason.startswith(f"{nodes} ") else f"{nodes}: {reason}"


def _join_findings(failures: Sequence[Mapping[str, str]]) -> str:
    return " ".join(failure["found"] for failure in failures)


def _describe_blocker(blocker: Mapping[str, str] | None, failures: Sequence[Mapping[str, str]]) -> list[DetailLine]:
    """Return the line on the refusal that the next command would meet, unless the run has failed for the same."""
    if not blocker:
        return []
    has_same_code = any(failure["code"] == blocker["code"] for failure in failures)
    if has_same_code or blocker["found"] in _join_findings(failures):
        return []
    return [DetailLine.from_text(f"Blocked by ({blocker['code']})", shorten_message(blocker["found"]))]


def _describe_what_to_do(
    blocker: Mapping[str, str] | None, failures: Sequence[Mapping[str, str]], offers_take_over: bool
) -> list[DetailLine]:
    """Return the line on what to fix. The ``blocker`` outranks the run's failures, since it was read after them."""
    obstacle = blocker or next(iter(failures), None)
    if not obstacle:
        return []
    if offers_take_over and obstacle["code"] == "operator-locked":
        # The refusal's own advice is to add an option, which the printed commands have already.
        return [DetailLine.from_text("To do", advise_on_lock(None))]
    return [DetailLine.from_text("To do", obstacle["do"])] if obstacle["do"] else []


def list_commands_after_interruption(services: Iterable[ServicePlan], playbook: str) -> list[Instruction]:
    """Return the commands that resume or abort the ``services`` that an interrupted ``playbook`` left unfinished.

    The services are not read for that.

    Both commands ask the planner when they are typed. They need only the service's task files, and the number that a
    person has named for a lost TimeLock. Neither must reach another service. A rollback without TimeLock cannot be
    aborted.
    """
    next_playbook = ABORT if playbook == f"{ABORT}.yml" else RESUME
    by_options = group_by_key(((_get_named_number(one), one.task_file_options), one) for one in services)
    commands = []
    for (number, _task_files), alike in by_options.items():
        commands.append(Instruction("To continue", build_way_out_command(next_playbook, alike)))
        if next_playbook == RESUME and number is None:
            commands.append(Instruction(_UNDO_PURPOSE, build_way_out_command(ABORT, alike)))
    return commands


def build_way_out_command(resume_or_abort: str, alike: Sequence[ServicePlan]) -> PlaybookCommand:
    """Return the command that resumes or aborts services which are ``alike`` in their task files and their number."""
    limit = Limit.of_hosts(service.limit or ",".join(service.nodes) for service in alike)
    lost = list_lost_timelock_options(_get_named_number(alike[0]))
    return PlaybookCommand(f"{resume_or_abort}.yml", (limit, *alike[0].task_file_options, *lost))


def _get_named_number(service: ServicePlan) -> str | None:
    """Return the highest timestamp of a lost TimeLock, if the service's run rests on a person's word for it."""
    return None if service.highest_proved or service.live else service.highest_issued


def build_report_commands(commands: Sequence[Instruction], command_for: CommandFor) -> dict[str, object]:
    """Return the next command for one service and its first alternative, in the form that the report stores.

    The report has no place for a start by hand.
    """
    first, *others = [None if isinstance(do, StartByHand) else command_for(do) for _purpose, do in commands]
    alternatives = ({"purpose": one.purpose, "command": line} for one, line in zip(commands[1:], others) if line)
    return {"command": first, "other_command": next(alternatives, None)}


def format_failed_service(failed: FailedService, to_type: CommandHintFormatter) -> list[str]:
    """Return the lines that show one failed service: its headline, its details, and the commands to run.

    A command has a line of its own, so that it can be copied.
    """
    lines = [failed.headline, *(f"  {detail.line}" for detail in failed.details)]
    # A service that only waits for another one has no command of its own.
    for purpose, do in failed.instructions[:_MAX_COMMANDS] if failed.urgency else ():
        when, command = to_type(do, purpose)
        lines += [f"  {when}", f"    {command}"]
    return [printable(line) for line in lines]


def _abbreviate_repeated_details(failed: Sequence[FailedService]) -> Iterator[FailedService]:
    """Yield the ``failed`` services, with each detail that an earlier one has shown replaced by a reference to it."""
    first_with: dict[DetailLine, str] = {}
    for summary in failed:
        firsts = [first_with.setdefault(detail, summary.service) for detail in summary.details]
        details = [
            detail if first == summary.service else DetailLine.from_text(detail.label, f"as for {first}.")
            for detail, first in zip(summary.details, firsts)
        ]
        yield summary._replace(details=details)


def format_failure_summary(failed: Sequence[FailedService], to_type: CommandHintFormatter) -> list[str]:
    """Return a failed run's final summary: as many failed services as fit on a screen, and a count of the rest.

    Services that are down come first.
    """
    waiting = [summary for summary in failed if not summary.urgency]
    ranked = sorted((summary for summary in failed if summary.urgency), key=lambda summary: -summary.urgency)
    if not ranked:
        ranked, waiting = waiting[:1], waiting[1:]
    lines: list[str] = []
    shown = 0
    for block in (format_failed_service(summary, to_type) for summary in _abbreviate_repeated_details(ranked)):
        if shown and len(lines) + len(block) > MAX_SCREEN_LINES - 2:
            break
        lines, shown = lines + block, shown + 1
    counts = [f"Not begun: {abbreviate_names([summary.service for summary in waiting])}."] if waiting else []
    if shown < len(ranked):
        unread = sum(summary.is_unread for summary in ranked)
        down = sum(summary.urgency == _NOT_UP for summary in ranked) - unread
        unknown = f" The state of {unread} is not known." if unread else ""
        counts.append(
            f"{len(ranked)} services have failed, and {down} of them are not fully up.{unknown} See the report"
            f" or {STATUS} for {abbreviate_names([summary.service for summary in ranked[shown:]])}."
        )
    return [*map(printable, counts), *lines]
