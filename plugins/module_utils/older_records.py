# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Infers from a record's other fields what its entry on the nodes would say. No rule of the gate is in here.

Releases before 0.5.0 wrote no such entry, and those before 1.0.0 no ``used`` sources. A record is also read this way
after a failover, which may have lost the last entry.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from .bound import BUFFER, INVALIDATED
from .readings import Readings, StoreReading
from .sources import EMBEDDED, HELD, UNKNOWN, Sources, format_timelock_source, list_namespaces


def is_entry_outdated(store: StoreReading, nodes: Readings) -> bool:
    """Return whether a run has taken the lock without writing the entry, and may have released a node."""
    epoch, is_held = store.entry.get("epoch"), store.unfinished and any(node.has_marker for node in nodes.values())
    is_untouched = is_held and max(node.obeyed_epoch for node in nodes.values()) == epoch
    return not (epoch == store.record.get("epoch", 0) or is_untouched)


def infer_sources(store: StoreReading) -> dict[str, str]:
    """Return the source of each node on record, from how the last run has ended."""
    record, outcome = store.record, store.record.get("outcome")
    was_restored = record.get("direction", "migrate") == "migrate" and outcome not in (None, "migrated")
    last = EMBEDDED if outcome == "reversed" or was_restored else format_timelock_source(record.get("namespace"))
    of_last_run = dict.fromkeys(record.get("nodes", ()), UNKNOWN if store.unfinished else last)
    return {**dict.fromkeys(store.entry.get("nodes", ()), UNKNOWN), **of_last_run}


def infer_handed_over(store: StoreReading) -> dict[str, str]:
    """Return the sources in a migration that has invalidated its final bound: no node has a block of the store."""
    is_final = store.state == INVALIDATED and store.get_recorded("fresh") <= store.number == store.final_bound
    if not is_final or store.unfinished != "migrate" or store.record.get("repair"):
        return {}
    return dict.fromkeys(store.record.get("nodes", ()), format_timelock_source(store.record.get("namespace")))


def infer_used(
    store: StoreReading, entry: Mapping[str, Any], nodes: Readings, known: Sequence[str | None], has_unread: bool
) -> list[str]:
    """Return the sources that may have the highest timestamp of an invalidated store, with the ``known`` ones."""
    record, unfinished = store.record, store.unfinished
    if unfinished and record.get("highest_proved") and "used" not in store.entry:
        return list_namespaces(node.source for node in nodes.values()) or [EMBEDDED]
    own = format_timelock_source(record["namespace"]) if record.get("namespace") else None
    possible = [own] if unfinished and not entry else []
    if not (unfinished and list_namespaces([entry.get("open")])):
        has_served = store.get_recorded("fresh") > store.number or unfinished in ("reverse", "rename")
        known = [*known, own] if has_served else known
        is_hidden = entry.get("renamed") and not record.get("renames_back") if entry else has_unread
        possible += [format_timelock_source(record.get("rename_to"))] if unfinished == "rename" and is_hidden else []
    return [*([] if list_namespaces(known) else [EMBEDDED]), *list_namespaces([*known, *possible])]


def infer_bounds(store: StoreReading, nodes: Iterable[str]) -> Sources:
    """Return a record with the live bound as it was when the ``nodes`` last could serve. A final bound held them."""
    before = max(store.final_bound, int(store.record.get("bound_before") or 0))
    # A rollback has not recorded its bound. Only a punch can show that the last block is in use.
    by_direction = {"migrate": before, "reverse": store.number - BUFFER if store.witnesses else 0}
    bound = by_direction.get(store.unfinished or "") or store.number
    sources = dict.fromkeys(nodes, HELD if bound == store.final_bound else EMBEDDED)
    return Sources(sources, (), {}, bound=bound, own_bound=bound if store.unfinished == "migrate" else 0)
