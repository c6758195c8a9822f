# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combines the record with what the probes have read, into the sources with which a run takes the lock."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ..bound import INVALIDATED
from ..older_records import infer_handed_over, infer_sources, infer_used, is_entry_outdated
from ..readings import NodeReading, Readings, StoreReading
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources, format_timelock_source, list_namespaces, read_used


def get_trusted_entry(store: StoreReading, nodes: Readings) -> Mapping[str, Any]:
    """Return the record's entry on the nodes; empty if a later write may be missing from it, as after a failover."""
    if not (entry := store.entry) or entry.get("timeline") != store.identity.get("timeline"):
        return {}
    return {} if is_entry_outdated(store, nodes) else entry


def get_recorded_sources(store: StoreReading, entry: Mapping[str, Any]) -> Mapping[str, str]:
    """Return the source of each node on record, from the trusted ``entry`` if there is one."""
    return entry.get("nodes") or infer_sources(store)


def list_confirmed(store: StoreReading, nodes: Readings, named: Iterable[str], reason: str | None) -> set[str]:
    """Return the nodes that the operator has confirmed to be down, unless they are seen to run.

    They are ``named``, or have left the inventory and stand in the ``reason`` for a waiver. A confirmation for the
    unfinished run still counts if no run can have started the node.
    """
    entry = get_trusted_entry(store, nodes)
    unlisted, words = set(get_recorded_sources(store, entry)) - set(nodes), re.findall(r"[\w.-]*[\w-]", reason or "")
    earlier = entry.get("confirmed_down", ()) if store.unfinished else ()
    still = [name for name in earlier if name not in entry["nodes"] or nodes.get(name, NodeReading()).has_marker]
    return {*named, *unlisted.intersection(words), *still} - {name for name, node in nodes.items() if node.is_running}


def read_sources(store: StoreReading, nodes: Readings, confirmed: Collection[str], is_same_cluster: bool) -> Sources:
    """Return the sources with which a run takes the lock. ``nodes`` are those of the inventory.

    A node leaves the record if it is not among those, and the operator has ``confirmed`` it to be down. A namespace on
    record counts only on the same cluster of TimeLock, since another one has a counter of its own.
    """
    entry = get_trusted_entry(store, nodes)
    recorded = {**get_recorded_sources(store, entry), **({} if entry else infer_handed_over(store))}
    used, sources = _find_used_sources(store, entry, recorded, nodes), {}
    adopted = {node.source if node.is_adopted else None for node in nodes.values()}
    is_one_adopted = len(adopted) == 1 and list_namespaces(adopted)
    if is_one_adopted and store.unfinished == "migrate" and len(list_namespaces(used)) > 1:
        # Somebody has changed every file since, and the operator vouches for that namespace.
        used, is_same_cluster = list_namespaces(adopted), False
    for name in [*(name for name in recorded if name not in (*nodes, *confirmed)), *nodes]:
        node = nodes.get(name, NodeReading())
        source = _infer_from_record(store, used, recorded.get(name), node)
        source = source if is_same_cluster or source in (HELD, EMBEDDED) else UNKNOWN
        sources[name] = _infer_from_reading(store, used, source, node) if name in nodes else source
    # The store shows the sessions of an embedded node, and refuses it once it is invalidated. So one that has left the
    # inventory is a client like any other, unless the unfinished run has begun with it.
    may_be_live = store.is_live or store.unfinished == "reverse"  # A rollback's write may land late.
    begun = store.record.get("nodes", ()) if store.unfinished and may_be_live else ()
    retired = [name for name, source in sources.items() if source == EMBEDDED and name not in (*nodes, *begun)]
    read = {name: node.voter for name, node in nodes.items() if node.voter}
    # A node that has only got another name in the inventory is not its own twin.
    machines, earlier = {voter["machine"] for voter in read.values()}, store.entry.get("voters", {})
    kept = [name for name in sources if name in earlier and (name in nodes or earlier[name]["machine"] not in machines)]
    return Sources(sources, used, {}, retired, sorted(confirmed), 0, {**{name: earlier[name] for name in kept}, **read})


def _find_used_sources(
    store: StoreReading, entry: Mapping[str, Any], recorded: Collection[str], nodes: Readings
) -> list[str]:
    """Return the sources that may have issued the highest timestamp."""
    record, unfinished = store.record, store.unfinished
    own = format_timelock_source(record["namespace"]) if record.get("namespace") else None
    earlier = read_used(store) or list_namespaces([store.entry.get("open")])
    has_unread = any(not nodes.get(name, NodeReading()).source for name in recorded)
    if store.is_live:
        # A client may be migrating the store just now, or the store may have lost its invalidation.
        hidden = [own] if record.get("own_migration") else earlier if has_unread else []
        found = [*(node.source for node in nodes.values()), *(hidden if unfinished else ())]
        return [EMBEDDED, *list_namespaces(read_used(store) if unfinished == "reverse" else found)]
    known = [*earlier, *(node.source for node in nodes.values() if not (entry and node.is_held))]
    if "used" in entry:
        is_handing_over = unfinished and EMBEDDED in entry["used"]
        return [EMBEDDED, *list_namespaces(known)] if is_handing_over else list_namespaces(known) or [EMBEDDED]
    return infer_used(store, entry, nodes, known, has_unread)


def _get_source_in_use(store: StoreReading, used: Sequence[str]) -> str:
    return EMBEDDED if store.is_live else used[0] if list_namespaces(used) == list(used[:1]) else UNKNOWN


def _infer_from_record(store: StoreReading, used: Sequence[str], source: str | None, node: NodeReading) -> str:
    """Return where a node may be whose ``source`` is on record. That holds as it is while the run is unfinished."""
    if source is None or store.unfinished:
        return source or UNKNOWN
    if store.state == INVALIDATED and EMBEDDED in (*used, *store.entry.get("used", ())):
        return UNKNOWN  # No run has invalidated the store.
    # Once a run has ended, anybody may give a node that it has left behind the file of the others, and start it.
    is_left_behind = source in (HELD, EMBEDDED) or (source == UNKNOWN and not store.is_live)
    return _get_source_in_use(store, used) if is_left_behind and not node.source else source


def _infer_from_reading(store: StoreReading, used: Sequence[str], recorded: str, node: NodeReading) -> str:
    """Return where a node may be: on the source of its file if no older process can live, and otherwise anywhere."""
    if node.has_unread_file and not (node.has_no_file and not (node.is_running or store.unfinished)):
        return UNKNOWN
    may_have_old_block = not store.is_live and store.unfinished != "reverse"
    recorded = UNKNOWN if recorded == EMBEDDED and may_have_old_block else recorded
    if node.source is None:
        return recorded
    is_usable = node.source != EMBEDDED or store.is_live
    if node.is_held and node.is_down and recorded == UNKNOWN and is_usable and list(used) == [node.source]:
        return node.source
    if node.is_held_and_down:  # Only the record knows what it was told, and may still obey.
        return recorded
    if node.is_held:
        return node.source if recorded in (HELD, node.source) and is_usable else UNKNOWN
    if node.source == EMBEDDED and may_have_old_block:
        # The store refuses its file, as AtlasDB refuses a hold.
        is_inert = node.is_absent and node.is_down
        # It has no block if both it and the record of a finished run say that it was stopped and switched.
        has_no_block = node.is_reverted or (node.was_on_timelock and list(used) == [recorded] and not store.unfinished)
        return HELD if is_inert else _get_source_in_use(store, used) if has_no_block else UNKNOWN
    is_other_namespace = len(list_namespaces([recorded, node.source])) > 1
    is_borne_out = is_usable and not (node.may_use_former_file or is_other_namespace)
    return node.source if recorded == node.source or is_borne_out else UNKNOWN
