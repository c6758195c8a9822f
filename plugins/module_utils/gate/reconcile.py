# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides where each node may be when a run takes the lock, from the old record and from what the probes have read.

The new entry must be an upper bound: the node is on no source that it excludes. So whatever is not shown is UNKNOWN,
which keeps every other node from a permit (rule 3) until a run has stopped that node.

``used`` always means the sources that may have issued the highest timestamp: see used_sources.py.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ..bound import INVALIDATED
from ..older_records import infer_handed_over, infer_sources, is_entry_outdated
from ..readings import NOT_READ, NodeReading, Readings, StoreReading
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources, list_namespaces
from .used_sources import find_adopted_namespace, find_used_sources


def get_trusted_entry(store: StoreReading, nodes: Readings) -> Mapping[str, Any]:
    """Return the record's entry on the nodes; empty if a later write may be missing from it.

    The missing write could be a permit. The entry would then call a node held that has been started.

    That is rule 2: the record must be an upper bound on where each node may be.
    """
    entry = store.entry
    if not entry:
        return {}
    if entry.get("timeline") != store.identity.get("timeline"):
        return {}  # PostgreSQL has failed over since, and may have lost its last writes.
    if is_entry_outdated(store, nodes):
        return {}  # An earlier release has had the lock since, and has not kept the entry up.
    return entry


def get_recorded_sources(store: StoreReading, entry: Mapping[str, Any]) -> Mapping[str, str]:
    """Return the source of each node on record, from the trusted ``entry``.

    The caller gives an empty ``entry`` if the real one may lack a write. The sources are then inferred from the
    record's other fields: each node is where a finished run has left the service, or UNKNOWN if the last run is
    unfinished. So no node is forgotten, and none counts as held.
    """
    return entry.get("nodes") or infer_sources(store)


def list_confirmed(store: StoreReading, nodes: Readings, named: Iterable[str]) -> set[str]:
    """Return the nodes that the operator has confirmed to be down. ``nodes`` are those of the inventory.

    ``named`` is timelock_confirmed_down.
    """
    entry = get_trusted_entry(store, nodes)
    confirmed = set(named)

    # A confirmation lasts until the unfinished run ends, unless a run may have started the node since. A run starts
    # only nodes on record, and removes their marker first.
    if store.unfinished:
        for name in entry.get("confirmed_down", ()):
            has_left_record = name not in entry["nodes"]
            is_still_held = nodes.get(name, NOT_READ).has_marker
            if has_left_record or is_still_held:
                confirmed.add(name)

    # The operator's word counts for nothing against what was seen.
    running = {name for name, node in nodes.items() if node.is_running}
    return confirmed - running


def read_sources(store: StoreReading, nodes: Readings, confirmed: Collection[str], is_same_cluster: bool) -> Sources:
    """Return the record of the nodes with which a run takes the lock. It has no permit, and no bounds yet.

    ``nodes`` are those of the inventory, and ``confirmed`` those that the operator says are down. ``is_same_cluster``
    says whether the inventory names the TimeLock cluster that is on record.

    Each node begins with its recorded source, which its file and process then bear out or put in doubt. One that
    nothing accounts for is UNKNOWN. An embedded one that has left the inventory is also listed as retired.
    """
    # If the entry may lack a write, the record's other fields give the nodes. They forget none, and call none held.
    entry = get_trusted_entry(store, nodes)
    recorded = dict(get_recorded_sources(store, entry))
    if not entry:
        # A migration that has invalidated its final bound had proved all its nodes stopped. They are not UNKNOWN then,
        # but at most on its namespace.
        recorded.update(infer_handed_over(store))

    used = find_used_sources(store, entry, recorded, nodes)
    adopted = find_adopted_namespace(store, nodes, used)
    if adopted:
        # The operator vouches with timelock_adopt_namespace that this namespace has the service's counter.
        used = [adopted]
    # A namespace on record is not the service's counter if it is on another cluster, or another one was adopted.
    do_namespaces_count = is_same_cluster and not adopted

    # Rule 2: a node that has left the inventory stays on record, unless the operator has confirmed it.
    unlisted = [name for name in recorded if name not in nodes and name not in confirmed]
    sources = {}
    for name in (*unlisted, *nodes):
        source = _place_by_record(store, used, recorded.get(name), nodes.get(name, NOT_READ))
        if list_namespaces([source]) and not do_namespaces_count:
            source = UNKNOWN
        if name in nodes:
            source = _place_by_reading(store, used, source, nodes[name])
        sources[name] = source

    return Sources(
        nodes=sources,
        used=used,
        permitted={},
        retired=_list_retired(store, entry, sources, nodes),
        confirmed_down=sorted(confirmed),
        voters=_collect_voters(store, sources, nodes),
    )


def _list_retired(
    store: StoreReading, entry: Mapping[str, Any], sources: Mapping[str, str], inventory: Collection[str]
) -> list[str]:
    """Return the embedded nodes that have left the ``inventory``, and now count as unknown clients.

    Rule 3 ignores them, so that a machine which was scrapped long ago blocks no run. The rules for unknown clients
    cover them instead: their sessions block a change of the source (rule 4), a block that they take blocks a restore
    (rule 6), and an invalidated store refuses their start.
    """
    unlisted = [name for name, source in sources.items() if source == EMBEDDED and name not in inventory]

    # A killed rollback's write that makes the bound live may land late, after the store was read as invalidated.
    may_be_live = store.is_live or store.unfinished == "reverse"
    if store.unfinished and may_be_live:
        # The unfinished run has begun with these nodes, and the store would still serve them. They must be stopped.
        begun_with = store.record.get("nodes", ())
        # Each run that goes on records its own inventory there. So a node also stays if the last lock has not retired
        # it. An entry that is missing, or has no such list, says nothing about that.
        retired_before = entry.get("retired", unlisted)
        return [name for name in unlisted if name not in begun_with and name in retired_before]
    return unlisted


def _collect_voters(store: StoreReading, on_record: Iterable[str], nodes: Readings) -> dict[str, Mapping[str, Any]]:
    """Return each node's part in the election: as it was read now, or else as the record remembers it.

    Rule 6 counts a node that was not read, since it may still run with its last known leader block. Even an entry
    that may lack a write has that, since the last known block is the best that there is.
    """
    read = {name: node.voter for name, node in nodes.items() if node.voter}
    machines_read = {voter["machine"] for voter in read.values()}
    earlier = store.entry.get("voters", {})

    remembered = {}
    for name in on_record:
        if name not in earlier:
            continue
        # A node that has only got another name in the inventory would otherwise count as its own twin. It is known
        # by its ``machine``, the host's address.
        is_renamed = name not in nodes and earlier[name]["machine"] in machines_read
        if not is_renamed:
            remembered[name] = earlier[name]
    return {**remembered, **read}


def _get_source_in_use(store: StoreReading, used: Sequence[str]) -> str:
    """Return the source that a node would be on if somebody gave it the file of the others; UNKNOWN if that is open.

    It serves rule 2, for a node of which that is the most that can have happened.
    """
    if store.is_live:
        return EMBEDDED  # A service on TimeLock would have an invalidated store.
    if len(used) == 1 and list_namespaces(used):
        return used[0]
    return UNKNOWN  # Several sources were used, or only the store, which no longer serves.


def _place_by_record(store: StoreReading, used: Sequence[str], recorded: str | None, node: NodeReading) -> str:
    """Return where the ``node`` may be by now, going by the source that was ``recorded`` for it, and not by its file.

    The record was true when it was written. This allows for what people may have done since.
    """
    if not recorded:
        return UNKNOWN  # No run has accounted for this node.

    if store.unfinished:
        # Runs record a node's source before they move it. That nobody else does so during a run is a known limit.
        return recorded

    # The service was last known on the store, by the record or by what this run has found, and yet that is invalidated.
    was_embedded = EMBEDDED in used or EMBEDDED in store.entry.get("used", ())
    if store.state == INVALIDATED and was_embedded:
        return UNKNOWN  # Somebody has migrated the store outside any run, so the record has missed what the nodes did.

    if node.source:
        return recorded  # Its file was read, and ``_place_by_reading`` compares that with the record.

    # Its file was not read. If the last run has left it behind, anybody may since have given it the file of the
    # others, and started it. So it counts as on their source, and no longer as stopped. It is on no other: a run
    # finishes a move only if no node can be on the old source, and an invalidated store refuses an embedded file.
    is_left_behind = recorded in (HELD, EMBEDDED) or (recorded == UNKNOWN and not store.is_live)
    if is_left_behind:
        return _get_source_in_use(store, used)
    return recorded  # It is on a namespace, which would still serve it, or is UNKNOWN beside a live bound.


def _place_by_reading(store: StoreReading, used: Sequence[str], recorded: str, node: NodeReading) -> str:
    """Return where a ``node`` of the inventory may be, from its ``recorded`` source and from its file and process.

    The result is UNKNOWN unless the record and the reading together show one source, or a stop that still holds.
    """
    if _may_start_with_unread_file(store, node):
        # Its host has answered, and its file is unreadable or is not what a run left. Somebody has been at it.
        return UNKNOWN

    # If the record still says EMBEDDED after the invalidation, no run has proved this node stopped. It may live on its
    # old block, or somebody may have moved it.
    is_overtaken = recorded == EMBEDDED and _has_service_left_store(store)
    expected = UNKNOWN if is_overtaken else recorded

    if node.source is None:
        # Its host has not answered, or it has no file that it could start with. Nothing contradicts the record.
        return expected

    # Each of these returns the source of the node's file, or its entry, where that is shown. Otherwise it is UNKNOWN.
    # The first comes from the node's file, and the second from its marker. Either shows a hold.
    if node.is_held or node.is_held_and_down:
        return _place_held_node(store, used, expected, node, node.source)
    if node.source == EMBEDDED and _has_service_left_store(store):
        return _place_embedded_node_of_invalidated_store(store, used, expected, node)
    return _place_free_node(store, expected, node, node.source)


def _has_service_left_store(store: StoreReading) -> bool:
    """Return whether the store has no live bound, and no rollback is under way.

    No run then gives out embedded files. So an embedded node is a leftover, which may still have a block in memory.
    A rollback's embedded nodes have none: it gives them their files only after it has proved them stopped.
    """
    return not store.is_live and store.unfinished != "reverse"


def _may_start_with_unread_file(store: StoreReading, node: NodeReading) -> bool:
    """Return whether the ``node`` may run, or start, with a file that was not read. That file may name any source."""
    if not node.has_unread_file:
        return False
    if not node.has_no_file:
        return True
    # Its file could not be read because it is gone, so it cannot start. But a process may still run with the file that
    # it had. And an unfinished run may have saved or staged one there, which a delayed command could put in place.
    return node.is_running or bool(store.unfinished)


def _can_serve(store: StoreReading, source: str) -> bool:
    """Return whether the ``source`` would give timestamps to a node that starts with a file for it.

    If it would not, the file does not explain a running process. That process may be older, and on any source.
    """
    if source == EMBEDDED:
        return store.is_live
    return True  # A namespace serves whoever asks. Even a node that a closed store keeps waiting counts as on it.


def _place_held_node(
    store: StoreReading, used: Sequence[str], recorded: str, node: NodeReading, saved_source: str
) -> str:
    """Return where a ``node`` may be that has a hold in place of its file. Its saved file names ``saved_source``.

    A hold alone never makes a node HELD on record. Only this run's own proof of the stop does that (rule 2).

    ``is_held`` and ``is_down`` say that some hold is in place, and that no process runs. ``is_held_and_down`` says
    more: the hold is also byte for byte the one that a run has made.
    """
    # An embedded file on an invalidated store is the only one with which a node cannot serve.
    can_serve = _can_serve(store, saved_source)

    has_no_process = node.is_held and node.is_down
    is_for_only_used_source = can_serve and list(used) == [saved_source]
    if recorded == UNKNOWN and has_no_process and is_for_only_used_source:
        # A release would put it on that source. So would a delayed start: any other source for which a run has given
        # a permit, and which would serve it, would be among the used ones.
        return saved_source

    if node.is_held_and_down:
        # Nothing has happened to it since its hold, so its entry stays. If an earlier run gave it a permit, which a
        # delayed start may still use, the entry names that source already.
        return recorded

    # A process may have outlived the hold, or have started while somebody had lifted it.
    if not can_serve:
        return UNKNOWN  # That process has an old block, or another file. It must be stopped before any node starts.
    if recorded in (HELD, saved_source):
        return saved_source  # The record knows of no other file that it could have read.
    return UNKNOWN


def _place_embedded_node_of_invalidated_store(
    store: StoreReading, used: Sequence[str], recorded: str, node: NodeReading
) -> str:
    """Return where a ``node`` may be that has an embedded file, although its service has left the store.

    The store gives it no new block. So it is a danger only if it still has one from before the invalidation.
    """
    if node.is_absent and node.is_down:
        # This is the one exception to rule 2. The node was read and has no process, but no run can write to its disk
        # (``is_absent``), so none can hold it. The invalidated store refuses its file just as a hold would. After a
        # rollback it can start again, but only on the source that all others have then.
        return HELD

    # A run gives a node its file for TimeLock only after it has proved the node stopped. If the embedded file came
    # after that, the node has no block. At most a process with the file for TimeLock still runs.
    if node.is_reverted:
        # It is a workload. A run has noted in the cluster that it gave it that file, and a deployment replaced it.
        return _get_source_in_use(store, used)
    is_moved_on_record = list(used) == [recorded] and not store.unfinished
    if node.was_on_timelock and is_moved_on_record:
        # A host's note does not say when the embedded file came. So a finished run must also have it on record on the
        # namespace in use.
        return _get_source_in_use(store, used)

    return UNKNOWN  # It may never have been stopped.


def _place_free_node(store: StoreReading, recorded: str, node: NodeReading, file_source: str) -> str:
    """Return where a ``node`` may be that is not held, and whose file names ``file_source``.

    A process reads its file only when it starts. So a file that differs from the record counts only if nothing suggests
    that a process with an earlier file lives.
    """
    if recorded == file_source:
        return file_source  # The record covers an older process, and the file a newer one. Both name this source.

    if not _can_serve(store, file_source):
        return UNKNOWN  # The store refuses that file, so a process that runs has had another.
    if node.may_use_former_file:
        return UNKNOWN  # Its file is for TimeLock, but its process is older, and has no connection there.
    if len(list_namespaces([recorded, file_source])) > 1:
        return UNKNOWN  # It was on another namespace, and no probe can tell which of the two a process uses.

    # Either its process is shown to use its file for TimeLock, or it has an embedded file and the bound is live. A
    # process on TimeLock cannot be seen behind such a file. That somebody swaps a running node's file is a known limit.
    return file_source
