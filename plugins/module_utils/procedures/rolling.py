# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a rolling restart: for a new list of servers, and in a rehearsal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import chain

from ..planning.course import NEW_LIST
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.record import Document
from ..timelock.servers import in_order
from .checks.migration import proofs_of_nodes, require_one_cluster, require_succeeded, require_timelock_above
from .coordinator import Coordinator, ask_timelock, release, update_record
from .results import GrantedTurn, Intent, Released
from .step_input import StepInput

_FIX_THEM = "No other node was stopped. Fix what their logs say: the next run begins with the nodes that do not serve."


def prepare_list(caller: Coordinator, inputs: StepInput, intent: Intent) -> None:
    """Record the new list, and check that it leads to the counter that the nodes use.

    The run is not on record as unfinished: every node goes on with the same counter, whichever list it has.
    """
    context, servers = inputs.context, inputs.context.timelock["servers"]
    begun = servers if inputs.plan.todo == NEW_LIST else (inputs.plan.record or {}).get("new_list")
    changes: Document = {"new_list": begun, "task_files": inputs.plan.task_files}
    intent.document = update_record(caller, context, changes)["document"]
    fresh = ask_timelock(caller, context)
    require_timelock_above(inputs.plan, fresh["fresh_timestamp"])
    for node, used in inputs.plan.used_servers.items():
        if in_order(list(used)) != in_order(servers):
            require_one_cluster(node, used, fresh)


def turn(caller: Coordinator, inputs: StepInput) -> GrantedTurn:
    """Give the next ``turn``, if the nodes before it are back. No node that serves stops beside one that does not."""
    turns = inputs.plan.turns
    probed = _states_after(caller, inputs, turns[: inputs.turn])
    if any(probed[node]["serves"] for node in turns[inputs.turn]):
        _require_serving(inputs, probed)
    return GrantedTurn(turn=inputs.turn)


def require_all_back(caller: Coordinator, inputs: StepInput) -> None:
    """Refuse unless every node has had its turn, and all serve now."""
    plan = inputs.plan
    _require_serving(inputs, _states_after(caller, inputs, plan.turns))
    with caller.as_part_of("node_by_node"):
        require_succeeded(plan.absent, [plan.nodes_left_out[node] for node in plan.absent])


def list_report(caller: Coordinator, inputs: StepInput) -> Released:
    """Require that every node serves, then record the list, if all have it, and release the lock."""
    require_all_back(caller, inputs)
    servers, used = inputs.context.timelock["servers"], inputs.plan.used_servers.values()
    all_have_it = inputs.plan.todo == NEW_LIST or all(in_order(list(one)) == in_order(servers) for one in used)
    return release(caller, inputs.context, {"servers": servers, "new_list": None} if all_have_it else {})


def _states_after(caller: Coordinator, inputs: StepInput, turns: Sequence[Sequence[str]]) -> Mapping[str, Result]:
    """Whether each node serves. Refuses with the first thing that went wrong in one of ``turns``."""
    nodes = inputs.context.nodes
    after_stop = [inputs.online] if inputs.context.procedure.keeps_namespace else [inputs.tried, inputs.put_back]
    with caller.as_part_of("node_by_node"):
        for node in chain.from_iterable(turns):
            parts = ([inputs.offline] if node in inputs.plan.nodes_to_stop else []) + after_stop
            proofs_of_nodes([node] * len(parts), [part[nodes.index(node)] for part in parts])
        probed = {node: probe for node, probe in zip(nodes, inputs.probed) if node not in inputs.plan.absent}
        proofs_of_nodes(list(probed), list(probed.values()))
    return probed


def _require_serving(inputs: StepInput, probed: Mapping[str, Result]) -> None:
    down = [f"{node} does not serve: {probe['state']}." for node, probe in probed.items() if not probe["serves"]]
    if down:
        raise Refusal("node-unhealthy", " ".join(down), _FIX_THEM)
