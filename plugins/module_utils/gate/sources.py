# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rules 2 and 3: which timestamp source each node may be using, by the record and by what the probes have read.

A *source* is the store, or a namespace of TimeLock. A run records a node's source before it lets the node start there.
Only a proof of its stop, or the operator's confirmation, takes that back. So the record speaks for an absent node.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from ..bound import INVALIDATED
from ..proofs import Guard
from ..readings import NodeReading, Readings, StoreReading
from ..refusal import Refusal
from .election import LeaderBlock, Voter

HELD, EMBEDDED, UNKNOWN = "held", "embedded", "unknown"
"""A HELD node is on no source: it was proved stopped, and cannot start. An UNKNOWN one may be on any."""

ELSEWHERE = "node elsewhere"
"""What the refusal of rule 3 concerns."""


def format_timelock_source(namespace: str | None) -> str:
    return f"timelock:{namespace}"


def list_namespaces(sources: Iterable[str | None]) -> list[str]:
    """Return those ``sources`` that are namespaces of TimeLock, each once."""
    return sorted({source for source in sources if source and source not in (HELD, EMBEDDED, UNKNOWN)})


class Sources(NamedTuple):
    """The record of a service's nodes. stores/record.py has its stored form, which explains the fields."""

    nodes: Mapping[str, str]
    used: Sequence[str]
    permitted: Mapping[str, str]
    retired: Sequence[str] = ()
    confirmed_down: Sequence[str] = ()
    bound: int = 0
    voters: Mapping[str, Mapping[str, Any]] = {}

    @classmethod
    def of_run(cls, store: StoreReading, guard: Guard | None) -> Sources | None:
        """Return what the run of ``guard`` has recorded; None if it keeps no such record."""
        entry = store.entry
        if not guard or "used" not in entry or entry["epoch"] != guard.epoch:
            return None
        return cls(*(entry[key] for key in cls._fields))._replace(used=_read_used(store), bound=int(entry["bound"]))

    def with_nodes(self, names: Iterable[str], source: str) -> Sources:
        return self._replace(nodes={**self.nodes, **dict.fromkeys(names, source)})

    def get_voter(self, name: str, node: NodeReading) -> Voter:
        """Return a node's part in the election. The record speaks for an embedded one whose file was not read."""
        is_embedded = self.nodes.get(name) == EMBEDDED and name not in self.retired
        voter = node.voter or (self.voters.get(name) if is_embedded else None)
        return Voter.from_data(voter) if voter else Voter(name, LeaderBlock())

    def find_elsewhere(self, source: str) -> dict[str, str]:
        """Return the nodes that may take timestamps from another source than this one."""
        others = {name: own for name, own in self.nodes.items() if own not in (HELD, source)}
        return {name: own for name, own in others.items() if name not in self.retired}


def _read_used(store: StoreReading) -> Sequence[str]:
    """Return the used sources on record, brought up to the bound. Only a reactivation closes a store."""
    used, bound = store.entry.get("used", ()), int(store.entry.get("bound", 0))
    has_left = EMBEDDED in store.entry.get("permitted", {}).values() or (EMBEDDED not in used and store.number > bound)
    if store.is_closed and has_left:
        return [EMBEDDED]
    return [EMBEDDED, *list_namespaces(used)] if store.is_live and store.number != bound else used


def check_one_source(elsewhere: Mapping[str, str]) -> Refusal | None:
    """Rule 3: return a refusal if any node may be ``elsewhere``."""
    places = {EMBEDDED: "its embedded service", UNKNOWN: "an unknown source"}
    found = "; ".join(
        f"{name} may take timestamps from {places.get(source) or 'the namespace ' + source.partition(':')[2]}"
        for name, source in elsewhere.items()
    )
    do = "Start no node by hand. The next run stops that node first, or tells you what to do."
    return Refusal("config-mixed-active", f"{found}.", do, ELSEWHERE) if elsewhere else None


def require_one_source(sources: Sources, source: str) -> None:
    if refusal := check_one_source(sources.find_elsewhere(source)):
        raise refusal


def get_trusted_entry(store: StoreReading, nodes: Readings) -> Mapping[str, Any]:
    """Return the record's entry on the nodes; empty if a later write may be missing from it.

    A failover may have lost one. And an earlier release takes the lock without writing the entry: that then counts
    only if nodes are still held, and none has obeyed that run.
    """
    entry = store.entry
    if not entry or entry.get("timeline") != store.identity.get("timeline"):
        return {}
    is_held = store.unfinished and any(node.has_marker for node in nodes.values())
    is_untouched = is_held and max(node.obeyed_epoch for node in nodes.values()) == entry.get("epoch")
    return entry if entry.get("epoch") == store.record.get("epoch", 0) or is_untouched else {}


def get_recorded_sources(store: StoreReading, entry: Mapping[str, Any]) -> Mapping[str, str]:
    """Return the source of each node on record: from the trusted ``entry``, or else from how the last run ended."""
    record, outcome = store.record, store.record.get("outcome")
    was_restored = record.get("direction", "migrate") == "migrate" and outcome not in (None, "migrated")
    last = EMBEDDED if outcome == "reversed" or was_restored else format_timelock_source(record.get("namespace"))
    of_last_run = dict.fromkeys(record.get("nodes", ()), UNKNOWN if store.unfinished else last)
    return entry.get("nodes") or {**dict.fromkeys(store.entry.get("nodes", ()), UNKNOWN), **of_last_run}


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
    recorded = get_recorded_sources(store, entry)
    used, sources = _find_used_sources(store, entry, recorded, nodes), {}
    adopted = {node.source if node.is_adopted else None for node in nodes.values()}
    is_one_adopted = len(adopted) == 1 and list_namespaces(adopted)
    if is_one_adopted and store.unfinished == "migrate" and len(list_namespaces(used)) > 1:
        # Somebody has changed every file since, and the operator vouches for that namespace.
        used, is_same_cluster = list_namespaces(adopted), False
    for name in [*(name for name in recorded if name not in (*nodes, *confirmed)), *nodes]:
        node, source = nodes.get(name, NodeReading()), recorded.get(name)
        source = _infer_from_record(store, used, source, node, bool(entry) or name not in store.record.get("nodes", ()))
        source = source if is_same_cluster or source in (HELD, EMBEDDED) else UNKNOWN
        sources[name] = _infer_from_reading(store, used, source, node) if name in nodes else source
    # The store shows the sessions of an embedded node, and refuses it once it is invalidated. So one that has left the
    # inventory is a client like any other, unless the unfinished run has begun with it.
    begun = store.record.get("nodes", ()) if store.unfinished and store.is_live else ()
    retired = [name for name, source in sources.items() if source == EMBEDDED and name not in (*nodes, *begun)]
    read = {name: node.voter for name, node in nodes.items() if node.voter}
    # A node that has only got another name in the inventory is not its own twin.
    machines, earlier = {voter["machine"] for voter in read.values()}, store.entry.get("voters", {})
    kept = [name for name in sources if name in earlier and (name in nodes or earlier[name]["machine"] not in machines)]
    return Sources(sources, used, {}, retired, sorted(confirmed), 0, {**{name: earlier[name] for name in kept}, **read})


def _find_used_sources(
    store: StoreReading, entry: Mapping[str, Any], recorded: Collection[str], nodes: Readings
) -> list[str]:
    """Return the sources that may have issued the highest timestamp. Only an ``entry`` since 1.0.0 names them."""
    record, unfinished = store.record, store.unfinished
    own = format_timelock_source(record["namespace"]) if record.get("namespace") else None
    earlier = _read_used(store) or list_namespaces([store.entry.get("open")])
    has_unread = any(not nodes.get(name, NodeReading()).source for name in recorded)
    if store.is_live:
        # A client may be migrating the store just now, or the store may have lost its invalidation.
        hidden = [own] if record.get("own_migration") else earlier if has_unread else []
        found = [*(node.source for node in nodes.values()), *(hidden if unfinished else ())]
        return [EMBEDDED, *list_namespaces(_read_used(store) if unfinished == "reverse" else found)]
    known = [*earlier, *(node.source for node in nodes.values() if not (entry and node.is_held))]
    if "used" in entry:
        is_handing_over = unfinished and EMBEDDED in entry["used"]
        return [EMBEDDED, *list_namespaces(known)] if is_handing_over else list_namespaces(known) or [EMBEDDED]
    possible = [own] if unfinished and not entry else []
    if not (unfinished and list_namespaces([entry.get("open")])):
        has_served = store.get_recorded("fresh") > store.number or unfinished in ("reverse", "rename")
        known += [own] if has_served else []
        is_hidden = entry.get("renamed") and not record.get("renames_back") if entry else has_unread
        possible += [format_timelock_source(record.get("rename_to"))] if unfinished == "rename" and is_hidden else []
    if unfinished and record.get("highest_proved") and "used" not in store.entry:
        return list_namespaces(node.source for node in nodes.values()) or [EMBEDDED]
    return [*([] if list_namespaces(known) else [EMBEDDED]), *list_namespaces([*known, *possible])]


def _get_source_in_use(store: StoreReading, used: Sequence[str]) -> str:
    return EMBEDDED if store.is_live else used[0] if list_namespaces(used) == list(used[:1]) else UNKNOWN


def _infer_from_record(
    store: StoreReading, used: Sequence[str], source: str | None, node: NodeReading, is_trusted: bool
) -> str:
    if source is None:
        return UNKNOWN
    if not store.unfinished:
        if store.state == INVALIDATED and EMBEDDED in (*used, *store.entry.get("used", ())):
            return UNKNOWN  # No run has invalidated the store.
        # Once a run has ended, anybody may give a node that it has left behind the file of the others, and start it.
        is_left_behind = source in (HELD, EMBEDDED) or (source == UNKNOWN and not store.is_live)
        return _get_source_in_use(store, used) if is_left_behind and not node.source else source
    # All had stopped when the final bound was read, and none has taken a block since.
    is_at_final_bound = store.state == INVALIDATED and store.get_recorded("fresh") <= store.number
    is_at_final_bound &= store.get_recorded("bound") == store.number and not store.record.get("repair")
    if not is_trusted and store.unfinished == "migrate" and is_at_final_bound:
        return format_timelock_source(store.record.get("namespace"))
    return source


def _infer_from_reading(store: StoreReading, used: Sequence[str], recorded: str, node: NodeReading) -> str:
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
