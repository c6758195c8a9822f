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
from ..timelock.servers import in_order
from .checks.migration import proofs_of_nodes, require_one_cluster, require_succeeded, require_timelock_above
from .coordinator import Coordinator, ask_timelock, release, update_record
from .results import Intent, Released, Turn
from .step_input import Given

_FIX_THEM = "No other node was stopped. Fix what their logs say: the next run begins with the nodes that do not serve."


def prepare_list(caller: Coordinator, given: Given, intent: Intent) -> None:
    """Record the new list, and check that it leads to the counter that the nodes use.

    The run is not on record as unfinished: every node goes on with the same counter, whichever list it has.
    """
    known, servers = given.known, given.known.timelock["servers"]
    begun = servers if given.plan.todo == NEW_LIST else (given.plan.record or {}).get("new_list")
    intent.document = update_record(caller, known, {"new_list": begun, "task_files": given.plan.task_files})["document"]
    fresh = ask_timelock(caller, known)
    require_timelock_above(given.plan, fresh["fresh_timestamp"])
    for node, used in given.plan.used_servers.items():
        if in_order(list(used)) != in_order(servers):
            require_one_cluster(node, used, fresh)


def turn(caller: Coordinator, given: Given) -> Turn:
    """Give the next ``turn``, if the nodes before it are back. No node that serves stops beside one that does not."""
    turns = given.plan.turns
    sights = _states_after(caller, given, turns[: given.turn])
    if any(sights[node]["serves"] for node in turns[given.turn]):
        _require_serving(given, sights)
    return Turn(turn=given.turn)


def require_all_back(caller: Coordinator, given: Given) -> None:
    """Refuse unless every node has had its turn, and all serve now."""
    plan = given.plan
    _require_serving(given, _states_after(caller, given, plan.turns))
    with caller.as_part_of("node_by_node"):
        require_succeeded(plan.absent, [plan.nodes_left_out[node] for node in plan.absent])


def list_report(caller: Coordinator, given: Given) -> Released:
    """Require that every node serves, then record the list, if all have it, and release the lock."""
    require_all_back(caller, given)
    servers, used = given.known.timelock["servers"], given.plan.used_servers.values()
    all_have_it = given.plan.todo == NEW_LIST or all(in_order(list(one)) == in_order(servers) for one in used)
    return release(caller, given.known, {"servers": servers, "new_list": None} if all_have_it else {})


def _states_after(caller: Coordinator, given: Given, turns: Sequence[Sequence[str]]) -> Mapping[str, Result]:
    """Whether each node serves. Refuses with the first thing that went wrong in one of ``turns``."""
    nodes = given.known.nodes
    after_stop = [given.started] if given.known.direction == NEW_LIST else [given.tried, given.put_back]
    with caller.as_part_of("node_by_node"):
        for node in chain.from_iterable(turns):
            parts = ([given.stopped] if node in given.plan.nodes_to_stop else []) + after_stop
            proofs_of_nodes([node] * len(parts), [part[nodes.index(node)] for part in parts])
        sights = {node: sight for node, sight in zip(nodes, given.sights) if node not in given.plan.absent}
        proofs_of_nodes(list(sights), list(sights.values()))
    return sights


def _require_serving(given: Given, sights: Mapping[str, Result]) -> None:
    down = [f"{node} does not serve: {sight['state']}." for node, sight in sights.items() if not sight["serves"]]
    if down:
        raise Refusal("node-unhealthy", " ".join(down), _FIX_THEM)
