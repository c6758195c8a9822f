# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The last lines of a failed run: for each failed service its state, the cause, and what to type."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Callable, List, NamedTuple

from ...playbook_command import PlaybookCommand
from ...printable import limit_to, printable
from ..grouping import abbreviate_names, group_by_text, grouped
from ..next_command import as_lost
from ..node_state import SERVING, UNKNOWN, availability, states_of
from ..service_plan import ServicePlan
from ..ways_out import ABORT, RESUME
from .conditions import describe_service, log_causes, shortened, summarize
from .status import STATUS, TO_GIVE_UP, CommandFor, Instruction, instructions, status_of

ToType = Callable[[str, str], List[str]]
"""Gives two lines for a playbook and a purpose: one that begins with the purpose, and the command."""

LINES = 21
"""A terminal has 24 lines, of which the report's path and the prompt need some."""

_REASONS = 2
_TO_FINISH = "To finish the run after all"
_TO_FINISH_THEN = "Or, when that is fixed, to finish the run after all"

_COMMANDS = 6
"""Only nodes that are started by hand, each in its own way, have more. status.yml lists them all."""


def plain_command_lines(do: str, purpose: str) -> list[str]:
    """The default for callers that do not know how the playbook was invoked."""
    return [f"{purpose}, type:", do]


class Detail(NamedTuple):
    """A ``line`` on a failed service, and the ``label`` that it begins with."""

    label: str
    line: str

    @classmethod
    def of(cls, label: str, text: str) -> Detail:
        """Return the detail that has ``text`` after its ``label``."""
        return cls(label, f"{label}: {text}")


class Failed(NamedTuple):
    """A service that has not finished its procedure. ``details`` stand between its headline and its commands."""

    service: str
    headline: str
    details: Sequence[Detail]
    instructions: Sequence[Instruction]
    urgency: int
    """2 unless all its nodes are known to serve, 1 if they do, and 0 if nothing is wrong with it."""
    is_unread: bool = False
    """Whether all its nodes may serve, and some could not be read."""

    @classmethod
    def of(
        cls, name: str, result: str, failures: Sequence[Mapping[str, str]], needs: Sequence[str],
        now: ServicePlan | None, own_playbook: str | None, missing: Mapping[str, str],
    ) -> Failed:  # fmt: skip
        """``result`` is a sentence on what the run did, and ``needs`` are what is left for an administrator.

        ``now`` is the last reading, if there is one. ``own_playbook`` is given if the store's record does not know what
        this run was to do, so that it can be tried again. ``missing`` says why each node does not serve.
        """
        details = [Detail.of(f"Cause ({one['code']})", summarize(one)) for one in failures]
        if now is None:
            unread = [Instruction("To see where it is", STATUS)]
            return cls(name, f"{name} could not be read at the end. {result}", details, unread, 2, is_unread=True)
        states, status = states_of(now), status_of(now)
        state, first = availability(states), status["first"]
        is_up = all(one.state == SERVING for one in states.values())
        details = [Detail.of("Nodes", f"{describe_service(now)}."), *details] if not is_up else details
        # A node's own failure has its cause already.
        said = " ".join(one["found"] for one in failures)
        # The run's own reason for a node says more than its log.
        reasons = {
            node: why for node, why in missing.items() if why not in (states[node].cause, states[node].description)
        }
        others = [f"{nodes}: {shortened(why)}" for why, nodes in group_by_text(reasons) if why not in said]
        untold = {node: one for node, one in states.items() if node not in reasons and (one.cause or "") not in said}
        logs = [(nodes, line) for nodes, line in log_causes(untold).items() if nodes not in said]
        details += [Detail.of("Not serving", text) for text in others[:_REASONS]]
        details += [Detail(f"Log of {nodes}", f"Log of {line}") for nodes, line in logs[:1]]
        if own_playbook and is_up and not (now.resuming or status["alarming"]):
            first, typed = None, [Instruction("When that is fixed", own_playbook)]
        else:
            typed = instructions(now, status, after_failure=bool(failures))
        # The record does not know of an abort that has not begun, and would have the run finished.
        called, advised = (PlaybookCommand.parse(command).playbook for command in (own_playbook, typed[0].do))
        if own_playbook and (called, advised) == (f"{ABORT}.yml", f"{RESUME}.yml"):
            to_finish = typed[0]._replace(purpose=_TO_FINISH_THEN if first else _TO_FINISH)
            instead = [one for one in typed[1:] if one.do != own_playbook] or [to_finish]
            first, typed = None, [Instruction("When that is fixed", own_playbook), *instead]
        first = None if status["start"] else first
        if first and first["code"] not in [one["code"] for one in failures] and first["found"] not in said:
            details.append(Detail.of(f"In the way ({first['code']})", shortened(first["found"])))
        advice = first["do"] if first else failures[0]["do"] if failures else ""
        details += [*([Detail.of("To do", advice)] if advice else []), *(Detail.of("Also", need) for need in needs)]
        headline = f"{name} is {state}." if state else f"It is not known whether {name} is up."
        is_unread = not is_up and all(one.state in (SERVING, UNKNOWN) for one in states.values())
        return cls(name, f"{headline} {result}", details, typed, 2 if not is_up else 1 if failures else 0, is_unread)


def after_interruption(services: Iterable[ServicePlan], playbook: str) -> list[Instruction]:
    """What to type for the ``services`` that a run of ``playbook`` has left unfinished, without reading them.

    Both commands ask the planner when they are typed. They need only the service's task files, and the number that a
    person has named for a lost TimeLock. Neither must reach another service. A rollback without TimeLock cannot be
    given up.
    """
    way_on, typed = ABORT if playbook == f"{ABORT}.yml" else RESUME, []
    by_options = grouped(
        ((None if one.highest_proved or one.live else one.highest_issued, one.task_file_options), one)
        for one in services
    )
    for (number, files), alike in by_options.items():
        options = limit_to(one.limit or ",".join(one.nodes) for one in alike) + files
        typed.append(Instruction("To go on", f"{way_on}.yml {options}{as_lost(number)}"))
        if way_on == RESUME and number is None:
            typed.append(Instruction(TO_GIVE_UP, f"{ABORT}.yml {options}"))
    return typed


def commands_of(typed: Sequence[Instruction], command_for: CommandFor) -> dict[str, object]:
    """What a report keeps of the instructions for one service."""
    others = ({"purpose": purpose, "command": command} for purpose, do in typed[1:] if (command := command_for(do)))
    return {"command": command_for(typed[0].do), "other_command": next(others, None)}


def lines_of(failed: Failed, to_type: ToType) -> list[str]:
    """The lines on one service. A command has a line of its own, so that it can be copied."""
    lines = [failed.headline, *(f"  {detail.line}" for detail in failed.details)]
    # A service that only waits for another one has no command of its own.
    for purpose, do in failed.instructions[:_COMMANDS] if failed.urgency else ():
        when, command = to_type(do, purpose)
        lines += [f"  {when}", f"    {command}"]
    return [printable(line) for line in lines]


def _without_repetitions(failed: Sequence[Failed]) -> Iterator[Failed]:
    """A cause, or advice, that several services share is spelt out for the first one."""
    first_with: dict[Detail, str] = {}
    for one in failed:
        firsts = [first_with.setdefault(detail, one.service) for detail in one.details]
        details = [
            detail if first == one.service else Detail.of(detail.label, f"as for {first}.")
            for detail, first in zip(one.details, firsts)
        ]
        yield one._replace(details=details)


def last_screen(failed: Sequence[Failed], to_type: ToType) -> list[str]:
    """As many services as fit, those that are down first; and how many others there are."""
    waiting = [one for one in failed if not one.urgency]
    wrong = sorted((one for one in failed if one.urgency), key=lambda one: -one.urgency)
    if not wrong:
        wrong, waiting = waiting[:1], waiting[1:]
    lines: list[str] = []
    shown = 0
    for block in (lines_of(one, to_type) for one in _without_repetitions(wrong)):
        if shown and len(lines) + len(block) > LINES - 2:
            break
        lines, shown = lines + block, shown + 1
    counts = [f"Not begun: {abbreviate_names([one.service for one in waiting])}."] if waiting else []
    if shown < len(wrong):
        unread = sum(one.is_unread for one in wrong)
        down = sum(one.urgency == 2 for one in wrong) - unread
        unknown = f" The state of {unread} is not known." if unread else ""
        counts.append(
            f"{len(wrong)} services have failed, and {down} of them are not wholly up.{unknown} Read on in the report,"
            f" or in {STATUS}, for {abbreviate_names([one.service for one in wrong[shown:]])}."
        )
    return [*map(printable, counts), *lines]
