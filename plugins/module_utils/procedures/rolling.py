# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a rolling restart, which serves to change the list of TimeLock servers, and to rehearse."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import chain

from ..gate.changes import Start
from ..planning.action_plan import NEW_SERVER_LIST
from ..planning.node_state import NodeState, get_node_states
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.record import RecordedRunState
from ..timelock.servers import in_order
from .checks.migration import (
    require_node_success_proofs,
    require_nodes_succeeded,
    require_same_timelock_cluster,
    require_timelock_above_issued,
)
from .coordinator import StepModuleCaller, build_ending, query_timelock, release_service_lock, update_stored_run_state
from .permits import request_permits
from .results import LockReleaseResult, PermittedNodes, PrepareResult, RollingRestartTurnResult
from .step_input import StepInput

_UNHEALTHY_NODES_ADVICE = (
    "No other node was stopped. Read the logs of these nodes, and fix the cause. The next run begins with the nodes "
    "that do not serve."
)


def prepare_server_list_change(caller: StepModuleCaller, inputs: StepInput, intent: PrepareResult) -> None:
    """Record the new list of TimeLock servers, and check that it leads to the cluster that the nodes use now.

    The run is not on record as unfinished: every node goes on with the same counter, whichever list it has.
    """
    context, servers = inputs.context, inputs.context.timelock["servers"]
    begun = servers if inputs.plan.todo == NEW_SERVER_LIST else (inputs.plan.record or {}).get("new_list")
    changes: RecordedRunState = {"new_list": begun, "task_files": inputs.plan.task_files}
    intent.document = update_stored_run_state(caller, context, changes)["document"]
    fresh = query_timelock(caller, context)
    require_timelock_above_issued(inputs.plan, fresh["fresh_timestamp"])
    for node, used in inputs.plan.used_servers.items():
        if in_order(list(used)) != in_order(servers):
            require_same_timelock_cluster(node, used, fresh)


def turn(caller: StepModuleCaller, inputs: StepInput) -> RollingRestartTurnResult:
    """Allow the next group of nodes in a rolling restart to stop, provided that the earlier groups serve again.

    The nodes have been probed anew, since any of them may have come up or gone down after the plan.
    """
    turns = inputs.plan.turns
    probed = _verify_finished_restarts(caller, inputs, turns[: inputs.turn])
    nodes = list(turns[inputs.turn])
    _require_harmless_stop(inputs, probed, [node for node in nodes if node in inputs.plan.nodes_to_stop])
    permits = request_permits(caller, inputs, Start(inputs.context.target_source, nodes))["permits"]
    return RollingRestartTurnResult(nodes, permits, inputs.turn)


def _require_harmless_stop(inputs: StepInput, probed: Mapping[str, Result], to_stop: Sequence[str]) -> None:
    """Refuse a turn that would stop two nodes that may serve, or one that the service cannot spare."""
    may_serve = [node for node in to_stop if not _may_be_stopped(probed[node])]
    if not may_serve:
        return
    if any(probed[node]["serves"] for node in may_serve):
        _require_nodes_serving(probed)
        _require_nodes_answering(inputs, probed)
    else:
        # Others may be in the same doubt, as with a wrong health URL. This node's start will show whether they serve.
        _require_nodes_serving({node: probe for node, probe in probed.items() if _may_be_stopped(probe)})
    if len(may_serve) > 1:
        found = f"{', '.join(may_serve)} did not serve when the run was planned, but may now, and would stop together."
        raise Refusal("plan-stale", found, "No node was stopped. The next run takes these nodes one at a time.")


def _may_be_stopped(probe: Result) -> bool:
    """Return whether the probed node is proved to serve nobody."""
    return bool(probe.get("may_be_stopped"))


def permit_former_list(caller: StepModuleCaller, inputs: StepInput) -> PermittedNodes:
    """Have the gate renew the permits, for a node that has staged its former list of servers again."""
    return PermittedNodes([], request_permits(caller, inputs, Start(inputs.context.target_source, []))["permits"])


def require_all_restarted(caller: StepModuleCaller, inputs: StepInput) -> None:
    """Refuse unless the rolling restart has succeeded on every node, and all nodes serve now."""
    plan = inputs.plan
    _require_nodes_serving(_verify_finished_restarts(caller, inputs, plan.turns))
    with caller.attribute_to_step("node_by_node"):
        require_nodes_succeeded(plan.absent, [plan.nodes_left_out[node] for node in plan.absent])


def list_report(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Finish a change of the server list: require that every node serves, record the list, and release the lock.

    The list is recorded only if all nodes have it.
    """
    require_all_restarted(caller, inputs)
    servers, used = inputs.context.timelock["servers"], inputs.plan.used_servers.values()
    all_have_it = inputs.plan.todo == NEW_SERVER_LIST or all(
        in_order(list(node_servers)) == in_order(servers) for node_servers in used
    )
    end = build_ending(inputs.context, inputs.plan.procedure.outcome)
    if all_have_it:
        end.update({"servers": servers, "new_list": None})
    return release_service_lock(caller, inputs.context, end)


def _verify_finished_restarts(
    caller: StepModuleCaller, inputs: StepInput, turns: Sequence[Sequence[str]]
) -> Mapping[str, Result]:
    """Refuse if any task of the finished restart ``turns`` has failed; return each node's serving state."""
    nodes = inputs.context.nodes
    after_stop = [inputs.online] if inputs.context.procedure.keeps_namespace else [inputs.tried, inputs.put_back]
    with caller.attribute_to_step("node_by_node"):
        for node in chain.from_iterable(turns):
            parts = ([inputs.offline] if node in inputs.plan.nodes_to_stop else []) + after_stop
            require_node_success_proofs([node] * len(parts), [part[nodes.index(node)] for part in parts])
        probed = {node: probe for node, probe in zip(nodes, inputs.probed) if node not in inputs.plan.absent}
        require_node_success_proofs(list(probed), list(probed.values()))
    return probed


def _require_nodes_serving(probed: Mapping[str, Result]) -> None:
    down = [f"{node} does not serve: {probe['state']}." for node, probe in probed.items() if not probe["serves"]]
    if down:
        raise Refusal("node-unhealthy", " ".join(down), _UNHEALTHY_NODES_ADVICE)


def _require_nodes_answering(inputs: StepInput, probed: Mapping[str, Result]) -> None:
    """Refuse if a node that the plan has counted for its answer now shows only a process, or an open port.

    One that was down counts if the others answer.
    """
    before = get_node_states(inputs.plan)
    answered = [node for node, state in before.items() if state.is_available and not state.is_unverified]
    counted = [node for node in probed if node in answered or (answered and not before[node].is_available)]
    if silent := [node for node in counted if NodeState(**probed[node]["node"]).is_unverified]:
        found = f"{', '.join(silent)} runs, but does not answer as the nodes did before this run."
        raise Refusal("node-unhealthy", found, _UNHEALTHY_NODES_ADVICE)
