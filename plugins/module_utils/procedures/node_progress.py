# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derives each node's state during a run from its task results so far.

That state decides which nodes to start next (planning/starts.py).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from ..node.failed_start.kinds import NODE_LOCAL_KINDS
from ..planning.nodes import NOT_WRITABLE
from ..planning.starts import NodeStartFacts, StartDecision, decide_nodes_to_start
from ..refusal import Refusal
from ..run.operation import Result, went_wrong
from .checks.migration import check_node_result, require_node_success_proofs, require_nodes_succeeded
from .step_input import StepInput

_HOST_FAILURE_CODES = (None, NOT_WRITABLE)
"""The codes of failures of one node's host or disk, which leave its hold valid. None stands for no answer."""

_DAMAGED_FILE_CODES = ("config-changed", "config-missing")
"""The failure codes that mean, on a node that is still held, that a staged or saved file is damaged."""

_UNHEALTHY_CODE = "node-unhealthy"
"""The failure code of a node that has its new configuration and no old process, but does not serve.

After any other failure nobody knows what runs.
"""

_STILL_RUNNING_CODE = "node-still-running"

_NUMBERS_AND_IDS = re.compile(r"\b[a-f]*\d[\da-f]*\b|\d+")
"""Matches the parts of an error message that differ between nodes: addresses, ports, times, and Java's hex ids."""


def was_task_sent(result: Result) -> bool:
    """Return whether the task of this registered ``result`` was sent to its node, and not skipped."""
    return bool(result) and not result.get("skipped")


def find_nodes_dropped_from_run(inputs: StepInput) -> dict[str, Result]:
    """Return the absent or failed nodes that the run continues without, each with its failure.

    The record stands in for their proofs.
    """
    plan = inputs.plan
    dropped = {node: plan.nodes_left_out[node] for node in plan.absent}
    for node, result in (
        *inputs.key_results_by_node(inputs.staged).items(),
        *inputs.key_results_by_node(inputs.offline).items(),
    ):
        if not went_wrong(result):
            continue
        is_switched = _is_switched_to_target(inputs, node)
        harmless = (*_HOST_FAILURE_CODES, _STILL_RUNNING_CODE) if is_switched else _HOST_FAILURE_CODES
        if (is_switched or node in plan.accounted_for) and result.get("code") in harmless:
            dropped.setdefault(node, result)
    return dropped


def _is_switched_to_target(inputs: StepInput, node: str) -> bool:
    """Return whether this or an unfinished run gave ``node`` its new configuration, after proving it stopped."""
    start = inputs.key_results_by_node(inputs.online)[node]
    if was_task_sent(start):
        return "switched" in start and start.get("code") in (NOT_WRITABLE, _UNHEALTHY_CODE)
    return node in inputs.plan.accounted_for and inputs.plan.sides.get(node) == inputs.context.target_source


def exclude_dropped_nodes(inputs: StepInput, nodes: Iterable[str]) -> list[str]:
    """Return the ``nodes`` except the absent or failed ones that the run continues without."""
    dropped = find_nodes_dropped_from_run(inputs)
    return [node for node in nodes if node not in dropped]


def require_task_success_proofs(inputs: StepInput, nodes: Sequence[str], results: Sequence[Result]) -> list[Result]:
    """Refuse unless the task with these ``results`` has succeeded on each of the ``nodes``; return their proofs."""
    by_node = inputs.key_results_by_node(results)
    return require_node_success_proofs(nodes, [by_node[node] for node in nodes])


def prove_nodes_stopped(inputs: StepInput) -> list[Result]:
    """Return the proofs that every node is held and stopped, or refuse.

    Nodes that the record accounts for need none.
    """
    plan = inputs.plan
    unproved = [node for node in plan.absent if plan.only_back or node not in plan.accounted_for]
    require_nodes_succeeded(unproved, [plan.nodes_left_out[node] for node in unproved])
    return require_task_success_proofs(inputs, exclude_dropped_nodes(inputs, plan.nodes_to_stop), inputs.offline)


def fill_in_earlier_failures(inputs: StepInput, results: Sequence[Result]) -> list[Result]:
    """Return a task's per-node ``results``, in which each skipped node has the failure that it had earlier."""
    failed = {
        node: result for node, result in inputs.key_results_by_node(inputs.configured).items() if went_wrong(result)
    }
    earlier = {**failed, **inputs.plan.nodes_left_out, **find_nodes_dropped_from_run(inputs)}
    return [
        result if was_task_sent(result) else earlier.get(node, result)
        for node, result in inputs.key_results_by_node(results).items()
    ]


def find_first_node_failure(inputs: StepInput, results: Sequence[Result]) -> Refusal | None:
    """Return the refusal for the first node on which a task has not succeeded, or None.

    A node that has failed comes before one that has only waited.
    """
    ordered = sorted(
        zip(inputs.context.nodes, fill_in_earlier_failures(inputs, results)),
        key=lambda pair: not was_task_sent(pair[1]),
    )
    failures = (check_node_result(node, result) for node, result in ordered if node not in inputs.plan.broken_nodes)
    return next(filter(None, failures), None)


def has_failed_by_itself(result: Result) -> bool:
    """Return whether a task has failed for another reason than its node's host or disk."""
    return went_wrong(result) and result.get("code") not in _HOST_FAILURE_CODES


def is_in_doubt(configured: Result, start: Result) -> bool:
    """Return whether a node's switch or start has failed in a way after which nobody knows what runs."""
    last = start if was_task_sent(start) else configured
    harmless = (_UNHEALTHY_CODE, *(_DAMAGED_FILE_CODES if last.get("held") else ()))
    return has_failed_by_itself(last) and last["code"] not in harmless


def _normalize_start_failure(start: Result) -> str | None:
    """Return the cause of a failed start without numbers and ids, so that it can be compared between nodes.

    It begins with the cause's kind. It is None unless other nodes may share the cause.
    """
    if start.get("code") != _UNHEALTHY_CODE or start.get("cause_kind") in NODE_LOCAL_KINDS:
        return None
    return f"{start.get('cause_kind')}: {_NUMBERS_AND_IDS.sub('', start.get('cause', ''))}"


def choose_nodes_to_start(inputs: StepInput) -> StartDecision:
    """Return which nodes are to get their new configuration and start with it now, and why the others must wait."""
    context, nodes = inputs.context, {}
    configured, started = inputs.key_results_by_node(inputs.configured), inputs.key_results_by_node(inputs.online)
    for node, result in zip(context.nodes, fill_in_earlier_failures(inputs, inputs.online)):
        failure = check_node_result(node, result) if went_wrong(result) else None
        nodes[node] = NodeStartFacts(
            has_started=was_task_sent(result) and not failure,
            fault=failure.summary if failure else None,
            symptom=_normalize_start_failure(result),
            is_in_doubt=is_in_doubt(configured[node], started[node]),
        )
    return decide_nodes_to_start(nodes, context.has_staggered_start, context.plan.quorum)


def require_nodes_to_start(inputs: StepInput, results: Sequence[Result]) -> list[str]:
    """Return the nodes to start now. If failures have left none, refuse with the first in a task's ``results``."""
    nodes = choose_nodes_to_start(inputs).now
    if not nodes and (failure := find_first_node_failure(inputs, results)):
        raise failure
    return nodes
