# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides, when a run takes the lock, which sources may have issued the service's highest timestamp.

Rule 5 puts a new counter above each of these *used* sources. And nodes start without that proof only if there is just
one. So a source too many costs a check, while a source too few can let timestamps go back.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ..older_records import infer_used
from ..readings import NOT_READ, Readings, StoreReading
from ..sources import EMBEDDED, format_timelock_source, list_namespaces, read_used


def find_used_sources(
    store: StoreReading, trusted: Mapping[str, Any], on_record: Collection[str], nodes: Readings
) -> list[str]:
    """Return the sources that may have issued the highest timestamp.

    ``trusted`` is the record's entry on the nodes, or empty if that may lack a write. ``on_record`` names the nodes
    that the record knows, and ``nodes`` are those of the inventory.
    """
    # Even an entry that may lack a write shows what was used before it. Releases before 1.0.0 called that ``open``.
    used_earlier = read_used(store) or list_namespaces([store.entry.get("open")])
    has_unread_node = any(not nodes.get(name, NOT_READ).source for name in on_record)

    if store.is_live:
        return [EMBEDDED, *_list_namespaces_beside_live_bound(store, nodes, used_earlier, has_unread_node)]

    # A node's file may have been used, unless the node is held and the trusted entry says where it has been.
    of_files = [node.source for node in nodes.values() if not (trusted and node.is_held)]
    known = [*used_earlier, *of_files]
    if "used" not in trusted:
        # No run of this format has recorded them, or its entry is not trusted. The record's other fields must tell.
        return infer_used(store, trusted, nodes, known, has_unread_node)

    namespaces = list_namespaces(known)
    if store.unfinished and EMBEDDED in trusted["used"]:
        return [EMBEDDED, *namespaces]  # The unfinished run has not yet proved any namespace to be above the bound.
    if namespaces:
        # The move is over, so the store is no longer in use. Its number is not forgotten: every later change of the
        # source must go above it (``require_last_timestamps``).
        return namespaces
    return [EMBEDDED]  # Nothing names a namespace, so the invalidated bound is still the highest.


def _list_namespaces_beside_live_bound(
    store: StoreReading, nodes: Readings, used_earlier: Sequence[str], has_unread_node: bool
) -> list[str]:
    """Return the namespaces that may have issued higher timestamps than the store, although its bound is live.

    A client may be migrating the store just now, or the store may have lost its invalidation.
    """
    if store.unfinished == "reverse":
        # A rollback hands out its files before it raises the bound. So only its record tells what is still above.
        # A stray file for TimeLock adds nothing: the rollback has closed the store, which keeps such a node waiting.
        return list_namespaces(read_used(store))

    of_files = [node.source for node in nodes.values()]
    if not store.unfinished:
        # No run is under way, so the nodes' files tell. If a backup has made the bound live again, it is below the
        # record's numbers, and rule 5 refuses a start on it for that.
        return list_namespaces(of_files)

    if store.record.get("own_migration"):
        # The run has let a node migrate the store by itself. It may have used the service's namespace at any time,
        # read or not. A migration permits no other namespace, so ``used_earlier`` has none to add.
        namespace = store.record.get("namespace")
        return list_namespaces([*of_files, format_timelock_source(namespace) if namespace else None])
    if has_unread_node:
        return list_namespaces([*of_files, *used_earlier])  # That node may be on any namespace that the run permitted.
    # Every node was read, and one that was on TimeLock still has that file. A file swapped back is a known limit.
    return list_namespaces(of_files)


def find_adopted_namespace(store: StoreReading, nodes: Readings, used: Sequence[str]) -> str | None:
    """Return the namespace that takes the place of all ``used`` sources by the operator's word; None if none does.

    That is so if somebody has given every node a file for another namespace during an unfinished migration, and
    timelock_adopt_namespace vouches that this one has the service's counter (``is_adopted``). The gate trusts that
    confirmation. A recorded node that the inventory lacks becomes UNKNOWN, so rule 3 waits for it.
    """
    if store.unfinished != "migrate":
        return None
    if len(list_namespaces(used)) < 2:
        return None  # The files name the namespace on record, so there is none to replace.
    if not all(node.is_adopted for node in nodes.values()):
        return None

    of_files = {node.source for node in nodes.values()}
    namespaces = list_namespaces(of_files)
    # A node that was not read, or that has another file, may still use another source.
    if len(of_files) == 1 and namespaces:
        return namespaces[0]
    return None
