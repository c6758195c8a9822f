# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Puts a service's way out into words: why its nodes do not serve, what to fix, and what to type."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from ..next_command import NUMBER
from ..node_state import NodeState, group_by_text
from ..ways_out import ABORT

STATUS = "status.yml"
TO_GIVE_UP = "To give up, and go back to where it was"

_CAUSES = 2
_CAUSE_LENGTH = 240

_NAMES_A_RUN = re.compile(
    r"(?:[,:;]? (?:and |then )*|^(?:Then )?)[Rr]un (?:the playbook again|again|\w+\.yml|what status\.yml)\b.*"
)
"""The end of a sentence of advice, from where it says which playbook to run."""

_SAYS_MORE = re.compile(r"timelock_|runbook|\w; |, then \w+\.yml")
"""What such an end has if it gives an option, a page or a second way, which no printed command replaces."""


class Instruction(NamedTuple):
    """What to type, and the beginning of the sentence that says when."""

    purpose: str
    do: str


def _is_kubectl(command: str | None) -> bool:
    return (command or "").startswith("kubectl ")


def instructions(status: Mapping[str, Any], after_failure: bool) -> list[Instruction]:
    """What to type for a service with this ``status``. The first is the one to try first."""
    if status["start"]:
        return [
            Instruction(f"To start {nodes}" if _is_kubectl(command) else f"On the host of {nodes}", command)
            for command, nodes in group_by_text(status["start"])
        ]
    purpose = "When that is fixed" if status["first"] or after_failure else "To go on"
    if status["again"] and not status["first"]:
        return [Instruction(purpose if after_failure else "Its last run has failed. To try again", status["again"])]
    found = [Instruction(purpose, status["then"] or STATUS)]
    return found + ([Instruction(_purpose_of(status["otherwise"]), status["otherwise"])] if status["otherwise"] else [])


def _purpose_of(fallback: str) -> str:
    if fallback.endswith(f"={NUMBER}"):
        return (
            f"If TimeLock is lost for good, find a {NUMBER} above every timestamp that it has issued (see 'TimeLock is"
            " lost' in the runbook). Nothing can check it, and one that is too low corrupts the data. Then"
        )
    if fallback.startswith(f"{ABORT}.yml"):
        return TO_GIVE_UP
    return "If the cause cannot be fixed, go back to the old configuration. For that"


def log_causes(states: Mapping[str, NodeState]) -> list[str]:
    """What the logs say of the nodes that do not serve, in a line or two."""
    found = group_by_text({node: state.cause for node, state in states.items() if state.cause})
    return [shortened(f"{nodes}: {cause}") for cause, nodes in found[:_CAUSES]]


def shortened(found: str) -> str:
    """The beginning of a finding, in whole sentences where that is possible. The report has all of it."""
    if len(found) <= _CAUSE_LENGTH:
        return found
    sentences = found[: _CAUSE_LENGTH + 1].rpartition(". ")[0]
    return f"{sentences}." if len(sentences) > _CAUSE_LENGTH // 2 else f"{found[:_CAUSE_LENGTH]}..."


def without_next_run(advice: str) -> str:
    """A refusal's ``advice`` without its guess at the next run. Only the planner knows which one is accepted."""
    sentences = re.split(r"(?<=[^.]\.) (?=[A-Z])", advice)
    # The rest of the advice builds on a first sentence that only names the run.
    if len(sentences) > 1 and _NAMES_A_RUN.match(sentences[0]):
        return advice
    kept = (_NAMES_A_RUN.sub(_unless_it_says_more, sentence).rstrip(".") for sentence in sentences)
    return " ".join(f"{sentence}." for sentence in kept if sentence)


def _unless_it_says_more(end: re.Match) -> str:
    return end[0] if _SAYS_MORE.search(end[0]) else ""
