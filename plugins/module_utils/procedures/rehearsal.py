# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps with which a rehearsal ends."""

from __future__ import annotations

import time
from collections.abc import Sequence

from ..operations.timestamp_info import timestamp_info
from ..planning.course import REHEARSED, ROLLING
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.record import Document
from .arguments import served_for
from .checks.migration import proofs_of_nodes
from .coordinator import Coordinator, release, seconds_down
from .failure.decision import RESTORE, decide_by_store, starts_at_origin
from .failure.recover import check_second_service
from .results import Decision, Released
from .rolling import require_all_back
from .step_input import StepInput


def as_before(caller: Coordinator, inputs: StepInput) -> Decision:
    """Require that every hold has held, and name the ``nodes`` to start, if the store is still as it was read."""
    context = inputs.context
    with caller.as_part_of("try_hold"):
        proofs_of_nodes(context.nodes, inputs.tried)
    store = timestamp_info(caller, kvs=context.kvs)
    if second := check_second_service(caller, inputs, store):
        raise second
    if decide_by_store(inputs.plan, inputs.lock, store, inputs.bound.store, starts=[]) != RESTORE:
        found = (
            f"The bound after the stop (TS) was {inputs.bound.ts}, and the store is {store['state']} now, with the"
            f" bound {store['bound']}."
        )
        raise Refusal("bound-moved", found)
    return Decision(way=RESTORE, nodes=starts_at_origin(inputs).now)


def rehearsal_report(caller: Coordinator, inputs: StepInput) -> Released:
    """Require that every node serves again, then record what was measured and release the lock."""
    context, rolling = inputs.context, inputs.plan.rehearsal == ROLLING
    if rolling:
        require_all_back(caller, inputs)
    else:
        with caller.as_part_of("start_as_before"):
            proofs_of_nodes(context.nodes, inputs.put_back)
    _require_unchanged(context.nodes, inputs.put_back)
    end: Document = {"unfinished": False, "outcome": REHEARSED, "rehearsal": None}
    if len(inputs.plan.nodes_to_stop) == len(context.nodes):
        stop_seconds = _slowest(inputs.offline) - served_for(inputs.offline)
        end["rehearsed"] = {
            "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
            "run_id": context.run_id,
            "restart_seconds": round(stop_seconds + _slowest(inputs.put_back), 1),
            # A migration does not try the hold.
            "outage_seconds": None if rolling else round(seconds_down(context) - _slowest(inputs.tried), 1),
        }
    return release(caller, context, end)


def _require_unchanged(nodes: Sequence[str], starts: Sequence[Result]) -> None:
    """A start that writes the old file anew does no harm today, and would undo the one for TimeLock."""
    found = [
        f"The start of {node} has rewritten {one['path']}, so it would not start with the file that a run puts there."
        for node, start in zip(nodes, starts)
        for one in start.get("rewritten") or []
    ]
    if found:
        raise Refusal("config-rewritten", " ".join(found))


def _slowest(results: Sequence[Result]) -> float:
    return max(float(result["seconds"]) for result in results)
