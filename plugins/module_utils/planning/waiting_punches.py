# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells the punches of a node that waits on a closed store from those of a client whose timestamps went back.

A node that starts with a file for TimeLock and ``initializeAsync`` gives its application no timestamp. But once a
minute it takes one from TimeLock and writes it into ``_punch``. A client that serves takes many between two punches.
After a rollback, that timestamp lies in the range that the rollback has skipped, which stays on record. While the store
is closed, closed_store_punches.py finds the others.
"""

from __future__ import annotations

from dataclasses import replace

from ..stores.punch import ROWS_PER_LOOKUP
from .checks.client_migration import AUTOMATED, unsuitable
from .closed_store_punches import find_punches_of_waiting_nodes, shows_use
from .facts import ServiceFacts
from .store_snapshot import PunchedTimestamp, PunchHistory


def set_aside_waiting_punches(service: ServiceFacts) -> ServiceFacts:
    """Return the ``service`` with the punches of waiting nodes moved to ``of_waiting``, so that no check counts them.

    All stay if a client may have served with them.
    """
    history, ranges = service.store.get("punches"), service.record.skipped_ranges
    # A client that cannot migrate its store does not notice that it is closed.
    if not history or not ranges or any(unsuitable(AUTOMATED, node.config) for node in service.readable_nodes):
        return service
    rows, before = history.get("of_servers", []), history.get("before", [])
    by_date = {punch["at"]: punch for punch in (*before, *history["punches"], *history.get("of_embedded", []), *rows)}
    served_since = _find_since_when_nodes_serve_on_timelock(service, history)
    known = [punch for at, punch in sorted(by_date.items()) if at < served_since]
    skipped = [punch for punch in known if any(int(low) < punch["timestamp"] <= int(high) for low, high in ranges)]
    if shows_use(skipped, service.replica_count):
        return service
    dates = {punch["at"] for punch in (*skipped, *find_punches_of_waiting_nodes(service, history, known))}
    if not dates:
        return service
    aside = [by_date[at] for at in sorted(dates)]
    numbers = {punch["timestamp"] for punch in aside}

    def keep(punches: list[PunchedTimestamp]) -> list[PunchedTimestamp]:
        # A sample has the latest date and the highest timestamp of a few rows, which may be those of two nodes.
        return [punch for punch in punches if punch["at"] not in dates and punch["timestamp"] not in numbers]

    samples = {punch["at"]: punch for punch in (*keep(history["punches"]), *_sample_latest(keep(rows)))}
    rest: PunchHistory = {
        **history,
        "punches": [samples[at] for at in sorted(samples)],
        "before": keep(before),
        "of_servers": keep(rows),
        "of_waiting": aside,
    }
    if "of_embedded" in history:
        rest["of_embedded"] = keep(history["of_embedded"])
    return replace(service, store={**service.store, "punches": rest})


def _find_since_when_nodes_serve_on_timelock(service: ServiceFacts, history: PunchHistory) -> float:
    """Return the start of the oldest node that serves on TimeLock, by TimeLock's clock; infinite without one."""
    now = min((history.get("servers") or {}).values(), default=history["now"])
    ages = [node.up_for or 0.0 for node in service.nodes if node.timelock_use.is_possible and node.serving.is_up]
    return now - 1000 * max(ages) if ages else float("inf")


def _sample_latest(rows: list[PunchedTimestamp]) -> list[PunchedTimestamp]:
    """Return the present sample that the ``rows`` give. Those of waiting nodes may have pushed them out of it."""
    latest = sorted(rows, key=lambda row: row["at"])[-ROWS_PER_LOOKUP:]
    return [{"at": latest[-1]["at"], "timestamp": max(row["timestamp"] for row in latest)}] if latest else []
