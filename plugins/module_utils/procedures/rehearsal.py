# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the coordinator of a service does at the end of a rehearsal."""

from __future__ import annotations

import time
from collections.abc import Sequence

from ..planning.facts import REHEARSED, ROLLING
from ..refusal import Refusal
from .checks.migration import proofs_of_nodes, way_by_store
from .coordinator import Do, down_for, read_store, write_down
from .given import Given, Result, Seen
from .rolling import require_all_back


def as_before(do: Do, given: Given, seen: Seen) -> None:
    """Require that every hold has held, and name the ``nodes`` to start, if the store is still as it was read."""
    known = given.known
    with do.as_part_of("try_hold"):
        proofs_of_nodes(known.nodes, given.tried)
    store = read_store(do, known)
    way = way_by_store(given.plan, given.lock, store, given.read.store, raised={}, starts=[])
    if way != "back":
        found = (
            f"The bound after the stop (TS) was {given.read.ts}, and the store is {store['state']} now, with the"
            f" bound {store['bound']}."
        )
        raise Refusal("bound-moved", found)
    seen.way, seen.nodes = way, known.nodes


def rehearsal_report(do: Do, given: Given, seen: Seen) -> None:
    """Require that every node serves again, then record what was measured and release the lock."""
    known, rolling = given.known, given.plan.rehearsal == ROLLING
    if rolling:
        require_all_back(do, given)
    else:
        with do.as_part_of("start_as_before"):
            proofs_of_nodes(known.nodes, given.put_back)
    _require_unchanged(known.nodes, given.put_back)
    rehearsed = {
        "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        "run_id": known.run_id,
        "restart_seconds": round(_slowest(given.stopped) + _slowest(given.put_back), 1),
        # A migration does not try the hold.
        "outage_seconds": None if rolling else round(down_for(known) - _slowest(given.tried), 1),
    }
    end = {"unfinished": False, "outcome": REHEARSED, "rehearsal": None, "rehearsed": rehearsed}
    seen.epoch = write_down(do, known, "released", changes=end)["epoch"]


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
