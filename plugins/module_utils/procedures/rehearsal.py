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
from .failure.decision import PUT_BACK, decide_by_store, starts_at_origin
from .failure.recover import check_second_service
from .results import Decision, Released
from .rolling import require_all_back
from .step_input import Given


def as_before(caller: Coordinator, given: Given) -> Decision:
    """Require that every hold has held, and name the ``nodes`` to start, if the store is still as it was read."""
    known = given.known
    with caller.as_part_of("try_hold"):
        proofs_of_nodes(known.nodes, given.tried)
    store = timestamp_info(caller, kvs=known.kvs)
    if second := check_second_service(caller, given, store):
        raise second
    if decide_by_store(given.plan, given.lock, store, given.bound.store, starts=[]) != PUT_BACK:
        found = (
            f"The bound after the stop (TS) was {given.bound.ts}, and the store is {store['state']} now, with the"
            f" bound {store['bound']}."
        )
        raise Refusal("bound-moved", found)
    return Decision(way=PUT_BACK, nodes=starts_at_origin(given).now)


def rehearsal_report(caller: Coordinator, given: Given) -> Released:
    """Require that every node serves again, then record what was measured and release the lock."""
    known, rolling = given.known, given.plan.rehearsal == ROLLING
    if rolling:
        require_all_back(caller, given)
    else:
        with caller.as_part_of("start_as_before"):
            proofs_of_nodes(known.nodes, given.put_back)
    _require_unchanged(known.nodes, given.put_back)
    end: Document = {"unfinished": False, "outcome": REHEARSED, "rehearsal": None}
    if len(given.plan.nodes_to_stop) == len(known.nodes):
        end["rehearsed"] = {
            "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
            "run_id": known.run_id,
            "restart_seconds": round(_slowest(given.stopped) - served_for(given.stopped) + _slowest(given.put_back), 1),
            # A migration does not try the hold.
            "outage_seconds": None if rolling else round(seconds_down(known) - _slowest(given.tried), 1),
        }
    return release(caller, known, end)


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
