# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The summary at the end of a failed run: each failed service's state, the cause, and the command to run next."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Callable, List, NamedTuple

from ...playbook_command import PlaybookCommand, format_option
from ...printable import limit_to, printable
from ...refusal import advise_on_lock
from ..grouping import abbreviate_names, group_by_key, group_by_text
from ..next_command import CONFIRMED_DOWN_OPTION, format_lost_timelock_options
from ..node_state import SERVING, UNKNOWN, describe_availability, get_node_states
from ..resume_abort import ABORT, RESUME
from ..service_plan import ServicePlan
from .conditions import describe_service_nodes, format_log_causes, shorten_message, summarize_failure
from .status import (
    LOCK_CODES,
    STATUS,
    CommandFor,
    Instruction,
    add_take_over,
    describe_client_condition,
    instructions,
    status_of,
)

CommandHintFormatter = Callable[[str, str], List[str]]
"""A function that formats a playbook call and its purpose as two lines: the purpose, and the command to type."""

MAX_SCREEN_LINES = 21
"""The most lines that the final summary may have: a terminal's 24, less the report's path and the prompt."""

_MAX_REASONS = 2
_FINISH_PURPOSE = "Or, to finish instead of aborting"
_FINISH_AFTER_FIX_PURPOSE = "Or, when that is fixed, to finish instead of aborting"

_UNDO_PURPOSE = "Or, to undo the run (past the point of no return, that stops all nodes and rolls back)"
_MAX_COMMANDS = 6
"""The most commands that are shown for one failed service.

Only nodes that are started by hand, each with its own command, have more. status.yml lists them all.
"""


def format_plain_command_hint(do: str, purpose: str) -> list[str]:
    """Return a two-line hint for the operator: the ``purpose``, then the command without the run's options."""
    return [f"{purpose}, type:", do]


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
    """The service's rank in the summary: 2 unless all nodes are known to serve, 1 if they do, 0 if nothing is wrong."""
    is_unread: bool = False
    """Whether some nodes of the service could not be read, and all the others serve."""

    @classmethod
    def from_final_state(
        cls, name: str, result: str, failures: Sequence[Mapping[str, str]], needs: Sequence[str],
        now: ServicePlan | None, own_playbook: str | None, missing: Mapping[str, str],
    ) -> FailedService:  # fmt: skip
        """Build a failed service's summary from its ``failures`` and from its state at the end of the run.

        ``result`` is a sentence on what the run did, and ``needs`` are what is left for an administrator.

        ``now`` is the last reading, if there is one. ``own_playbook`` is given if the store's record does not know what
        this run was to do, so that it can be tried again. ``missing`` says why each node does not serve.
        """
        details = [
            DetailLine.from_text(f"Cause ({failure['code']})", summarize_failure(failure)) for failure in failures
        ]
        if now is None:
            unread = [Instruction("To see its state", STATUS)]
            return cls(name, f"{name} could not be read at the end. {result}", details, unread, 2, is_unread=True)
        states, status = get_node_states(now), status_of(now)
        state, blocker = describe_availability(states), status["first"]
        is_up = all(node_state.state == SERVING for node_state in states.values())
        details = [DetailLine.from_text("Nodes", f"{describe_service_nodes(now)}."), *details] if not is_up else details
        # A node's own failure has its cause already.
        failure_text = " ".join(failure["found"] for failure in failures)
        # The run's own reason for a node says more than its log.
        reasons = {
            node: reason
            for node, reason in missing.items()
            if reason not in (states[node].cause, states[node].description)
        }
        others = [
            f"{nodes}: {shorten_message(reason)}"
            for reason, nodes in group_by_text(reasons)
            if reason not in failure_text
        ]
        unexplained = {
            node: node_state
            for node, node_state in states.items()
            if node not in reasons and (node_state.cause or "") not in failure_text
        }
        logs = [(nodes, line) for nodes, line in format_log_causes(unexplained).items() if nodes not in failure_text]
        details += [DetailLine.from_text("Not serving", text) for text in others[:_MAX_REASONS]]
        details += [DetailLine(f"Log of {nodes}", f"Log of {line}") for nodes, line in logs[:1]]
        client = now.next.get("client")
        confirmations = now._replace(confirmed_client=client).confirmations
        repeated = f"{own_playbook}{format_option(CONFIRMED_DOWN_OPTION, *confirmations)}"
        again = Instruction("When that is fixed" + describe_client_condition(repeated, client), repeated)
        if own_playbook and is_up and not (now.resuming or status["alarming"]):
            blocker, commands = None, [again]
        else:
            commands = instructions(now, status, after_failure=bool(failures))
        # The record does not know of an abort that has not begun, and would have the run finished.
        called, advised = (PlaybookCommand.parse(command).playbook for command in (own_playbook, commands[0].do))
        if own_playbook and (called, advised) == (f"{ABORT}.yml", f"{RESUME}.yml"):
            # Another run's lock is nothing to fix: add_take_over names that condition.
            needs_fix = blocker and any(one["code"] not in LOCK_CODES for one in (blocker, *now.next["refusals"]))
            to_finish = commands[0]._replace(purpose=_FINISH_AFTER_FIX_PURPOSE if needs_fix else _FINISH_PURPOSE)
            instead = [one for one in commands[1:] if one.do not in (own_playbook, again.do)] or [to_finish]
            blocker, commands = None, [again, *instead]
        blocker = None if status["start"] else blocker
        if (
            blocker
            and blocker["code"] not in [failure["code"] for failure in failures]
            and blocker["found"] not in failure_text
        ):
            details.append(DetailLine.from_text(f"Blocked by ({blocker['code']})", shorten_message(blocker["found"])))
        advice = blocker["do"] if blocker else failures[0]["do"] if failures else ""
        offered = add_take_over(now, commands, [failure["code"] for failure in failures])
        if offered != commands and (blocker or next(iter(failures), {})).get("code") == "operator-locked":
            advice = advise_on_lock(None)
        details += [
            *([DetailLine.from_text("To do", advice)] if advice else []),
            *(DetailLine.from_text("Also", need) for need in needs),
        ]
        headline = f"{name} is {state}." if state else f"It is not known whether {name} is up."
        is_unread = not is_up and all(node_state.state in (SERVING, UNKNOWN) for node_state in states.values())
        return cls(name, f"{headline} {result}", details, offered, 2 if not is_up else 1 if failures else 0, is_unread)


def list_commands_after_interruption(services: Iterable[ServicePlan], playbook: str) -> list[Instruction]:
    """Return the commands that resume or abort the ``services`` that an interrupted ``playbook`` left unfinished.

    The services are not read for that.

    Both commands ask the planner when they are typed. They need only the service's task files, and the number that a
    person has named for a lost TimeLock. Neither must reach another service. A rollback without TimeLock cannot be
    aborted.
    """
    next_playbook, commands = ABORT if playbook == f"{ABORT}.yml" else RESUME, []
    by_options = group_by_key(
        (
            (None if service.highest_proved or service.live else service.highest_issued, service.task_file_options),
            service,
        )
        for service in services
    )
    for (number, files), alike in by_options.items():
        options = limit_to(service.limit or ",".join(service.nodes) for service in alike) + files
        commands.append(
            Instruction("To continue", f"{next_playbook}.yml {options}{format_lost_timelock_options(number)}")
        )
        if next_playbook == RESUME and number is None:
            commands.append(Instruction(_UNDO_PURPOSE, f"{ABORT}.yml {options}"))
    return commands


def build_report_commands(commands: Sequence[Instruction], command_for: CommandFor) -> dict[str, object]:
    """Return the next command for one service and its first alternative, in the form that the report stores."""
    others = ({"purpose": purpose, "command": command} for purpose, do in commands[1:] if (command := command_for(do)))
    return {"command": command_for(commands[0].do), "other_command": next(others, None)}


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
        down = sum(summary.urgency == 2 for summary in ranked) - unread
        unknown = f" The state of {unread} is not known." if unread else ""
        counts.append(
            f"{len(ranked)} services have failed, and {down} of them are not fully up.{unknown} See the report"
            f" or {STATUS} for {abbreviate_names([summary.service for summary in ranked[shown:]])}."
        )
    return [*map(printable, counts), *lines]
