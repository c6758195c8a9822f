# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How each node stands during a run, from its results so far: the input of planning/starts.py, and the record's."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from ..node.failed_start.kinds import OF_ONE_NODE
from ..planning.nodes import HELD, NOT_WRITABLE
from ..planning.service_plan import ServicePlan
from ..planning.starts import EMBEDDED, UNKNOWN, Standing, Starts, decide_starts
from ..refusal import Refusal
from ..run.operation import Result, went_wrong
from ..stores.record import Document, Sides
from .checks.migration import proofs_of_nodes, require_succeeded, why_failed
from .step_input import ServiceContext, StepInput

_OF_ITS_OWN = (None, NOT_WRITABLE)
"""The codes of failures that concern one node's host or disk, and say nothing against its hold. None is no answer."""

_OF_ITS_FILES = ("config-changed", "config-missing")
"""Behind a hold that is still in place, these codes mean that a staged or kept file is damaged."""

_DOES_NOT_SERVE = "node-unhealthy"
"""The code of a node that has its new file, and no old process. After any other failure nobody knows what runs."""

_OUTLIVES_ITS_STOP = "node-still-running"

_OF_ITS_NODE = re.compile(r"\b[a-f]*\d[\da-f]*\b|\d+")
"""What differs between nodes that fail alike: addresses, ports, times, and Java's hexadecimal ids."""


def was_told(result: Result) -> bool:
    """Whether the task of this ``result`` was sent to its node."""
    return bool(result) and not result.get("skipped")


def dropped(inputs: StepInput) -> dict[str, Result]:
    """The nodes that the run goes on without, each with its failure. The record stands in for their proofs."""
    plan = inputs.plan
    found = {node: plan.nodes_left_out[node] for node in plan.absent}
    for node, result in (*inputs.by_node(inputs.staged).items(), *inputs.by_node(inputs.offline).items()):
        if not went_wrong(result):
            continue
        is_at_goal = _is_at_goal(inputs, node)
        harmless = (*_OF_ITS_OWN, _OUTLIVES_ITS_STOP) if is_at_goal else _OF_ITS_OWN
        if (is_at_goal or node in plan.accounted_for) and result.get("code") in harmless:
            found.setdefault(node, result)
    return found


def _is_at_goal(inputs: StepInput, node: str) -> bool:
    """Whether ``node`` was proved gone and then given its new file, by this run or by the unfinished one."""
    start = inputs.by_node(inputs.online)[node]
    if was_told(start):
        return "switched" in start and start.get("code") in (NOT_WRITABLE, _DOES_NOT_SERVE)
    return node in inputs.plan.accounted_for and inputs.plan.sides.get(node) == inputs.context.goal


def out_of_hand(inputs: StepInput) -> list[str]:
    """The dropped nodes that have staged nothing. They may have obeyed an earlier run since the plan."""
    staged = inputs.by_node(inputs.staged)
    return [node for node in dropped(inputs) if node in inputs.plan.absent or went_wrong(staged[node])]


def taking_part(inputs: StepInput, nodes: Iterable[str]) -> list[str]:
    """Those of the ``nodes`` that are not dropped."""
    without = dropped(inputs)
    return [node for node in nodes if node not in without]


def proofs_of(inputs: StepInput, nodes: Sequence[str], results: Sequence[Result]) -> list[Result]:
    """Require that a task with these ``results`` has succeeded on each of the ``nodes``, and return their proofs."""
    by_node = inputs.by_node(results)
    return proofs_of_nodes(nodes, [by_node[node] for node in nodes])


def prove_gone(inputs: StepInput) -> list[Result]:
    """The proofs that every node is held and gone, except those that the record accounts for. Refuses without them."""
    plan = inputs.plan
    unproved = [node for node in plan.absent if plan.only_back or node not in plan.accounted_for]
    require_succeeded(unproved, [plan.nodes_left_out[node] for node in unproved])
    return proofs_of(inputs, taking_part(inputs, plan.nodes_to_stop), inputs.offline)


def outcomes(inputs: StepInput, results: Sequence[Result]) -> list[Result]:
    """The ``results`` of a task, with the earlier failure of each node that was left out of it for that."""
    failed = {node: one for node, one in inputs.by_node(inputs.configured).items() if went_wrong(one)}
    earlier = {**failed, **inputs.plan.nodes_left_out, **dropped(inputs)}
    return [one if was_told(one) else earlier.get(node, one) for node, one in inputs.by_node(results).items()]


def first_failure(inputs: StepInput, results: Sequence[Result]) -> Refusal | None:
    """Why a task has not succeeded on every node. A node that has failed comes before one that has only waited."""
    told = sorted(zip(inputs.context.nodes, outcomes(inputs, results)), key=lambda one: not was_told(one[1]))
    return next(filter(None, (why_failed(node, result) for node, result in told)), None)


def sides_so_far(inputs: StepInput) -> dict[str, str]:
    """Where each node may live, as far as the plan has read it and this run has proved it."""
    goal, sides = inputs.context.goal, {**dict.fromkeys(inputs.context.nodes, UNKNOWN), **inputs.plan.sides}
    for node, stop in inputs.by_node(inputs.offline).items():
        is_gone = any(proof["kind"] == "process" and proof.get("seen_before") for proof in stop.get("proofs") or [])
        if is_gone and node not in out_of_hand(inputs):
            sides[node] = HELD
    for results in (inputs.configured, inputs.online):
        for node, result in inputs.by_node(results).items():
            if was_told(result):
                is_held = sides[node] == HELD and result.get("held")
                harmless = (*_OF_ITS_OWN, _DOES_NOT_SERVE, *(_OF_ITS_FILES if is_held else ()))
                sides[node] = UNKNOWN if went_wrong(result) and result.get("code") not in harmless else goal
    return sides


def standings(inputs: StepInput) -> dict[str, Standing]:
    """Each node once the stop has been judged: it is then gone, or accounted for, or at the goal already."""
    sides, found = sides_so_far(inputs), {}
    configured, started = inputs.by_node(inputs.configured), inputs.by_node(inputs.online)
    for node, result in zip(inputs.context.nodes, outcomes(inputs, inputs.online)):
        failure = why_failed(node, result) if went_wrong(result) else None
        found[node] = Standing(
            side=sides[node] if was_told(configured[node]) or was_told(started[node]) else HELD,
            serves=was_told(result) and not failure,
            fault=failure.summary if failure else None,
            symptom=_symptom(result),
        )
    return found


def _symptom(start: Result) -> str | None:
    """Return the cause of a failed start if other nodes may share it, with its kind. Numbers and ids are left out."""
    if start.get("code") != _DOES_NOT_SERVE or start.get("cause_kind") in OF_ONE_NODE:
        return None
    return f"{start.get('cause_kind')}: {_OF_ITS_NODE.sub('', start.get('cause', ''))}"


def starts_at_goal(inputs: StepInput) -> Starts:
    """Which nodes may get their new file, and be started with it, now."""
    context = inputs.context
    return decide_starts(context.goal, standings(inputs), context.has_first_node, context.plan.quorum)


def sides_at_lock(plan: ServicePlan) -> Sides:
    """Return where each node may live by the ``plan``. The record gets that together with the lock."""
    return {
        "nodes": dict(plan.sides),
        "open": plan.opened_side,
        "timeline": plan.identity.get("timeline"),
        "confirmed_down": list(plan.confirmed_down),
        "renamed": plan.may_be_renamed,
    }


def sides_to_record(inputs: StepInput, nodes: Iterable[str] = (), side: str = HELD, is_open: bool = False) -> Document:
    """The change of the record that must be made before ``nodes`` get leave to start on ``side``.

    ``is_open`` says that all proofs for a start at the goal have been taken.
    """
    context = inputs.context
    sides = sides_so_far(inputs)
    sides.update({node: context.goal for node in _with_file_for_goal(context) if sides[node] == HELD})
    sides.update(dict.fromkeys(nodes, side))
    opened = context.goal if is_open or context.plan.is_open or inputs.read_back.nodes or inputs.raised.nodes else None
    renamed = context.plan.may_be_renamed or (context.procedure.enters_new_namespace and opened is not None)
    changes: Sides = {"nodes": sides, "open": opened, "epoch": context.epoch, "renamed": renamed}
    return {"sides": {**sides_at_lock(context.plan), **changes}}


def _with_file_for_goal(context: ServiceContext) -> Sequence[str]:
    """The nodes whose own file is for the goal. None of them is HELD on record, which would let the others go back.

    It may have taken timestamps there, and a later run that cannot read it would not know. A rehearsal starts it.
    """
    plan = context.plan
    if context.procedure.enters_new_namespace:
        return plan.renamed if (plan.record or {}).get("rename_to") == context.namespace else ()
    read = [] if plan.embedded is None else [node for node in context.nodes if node not in plan.absent]
    return [node for node in read if (node in (plan.embedded or ())) == (context.goal == EMBEDDED)]


def leave_for_goal(inputs: StepInput, is_open: bool = False) -> Document:
    """The same, for every node that this run may come to give its new file."""
    nodes = [node for node in taking_part(inputs, inputs.context.nodes) if node not in inputs.plan.nodes_left_out]
    # The next node to try may have been dropped since it was named, and is told all the same.
    return sides_to_record(inputs, [*nodes, *inputs.first_start.next], inputs.context.goal, is_open)
