# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 5 after a restored backup: no embedded node starts on a store that may be older than its service's timestamps.

A backup may bring back the record with the bound, or leave either as it is. So the two are compared with each other,
and with the nodes:

    what is found                                  what it shows                      what settles it
    the bound is below one that a run has read     the bound has fallen               a repair
    a node has obeyed a run that the record lacks  the record is older, or was lost   a repair, the operator's word,
    the table is not the one of the last run       the store was restored, or moved   or a node that serves

The last two are only *signs*, since the store may have lost nothing. A node that serves on it settles them: whatever a
start on this bound can do has been done, and a further node adds nothing to that. If that node has a block from before
the restore, its next punch is above the bound, and ``check_source_in_use`` refuses for that.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..identity import Identity, describe_original
from ..proofs import Guard
from ..readings import Observations, Readings, StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources
from .numbers import covers
from .starts import OLDER_STORE

OLDER_STORE_CODE = "bound-below-record"
"""The code of this file's refusals."""

_SETTLE = (
    "Start no node. If the database has every commit of the former one, as after a move, give that reason in"
    " timelock_accept_identity. Otherwise raise the bound first: see 'Somebody restored a backup' in the manual."
)


def check_bound_not_fallen(store: StoreReading) -> Refusal | None:
    """Return a refusal if the live bound is below one that a run has written or read. Only a restore lowers a bound.

    A run records a bound only after it has read it from the store. So one that dies in between leaves a record that is
    too low, which is harmless.
    """
    # Release 1.0.0 has kept its bound under another name, which ``Sources`` knows.
    sources = Sources.on_record(store)
    recorded = max(store.recorded_bound, sources.own_bound if sources else 0)
    if not store.is_live or covers(store.number, recorded):
        return None
    found = f"The store's bound is {store.number}, but an earlier run has left it at {recorded}."
    return Refusal(OLDER_STORE_CODE, found, None, OLDER_STORE)


def find_sign_of_restore(store: StoreReading, nodes: Readings) -> str | None:
    """Return a sentence on what suggests that the store is from a backup; None if nothing does."""
    if lost_runs := store.count_lost_runs(nodes):
        return f"The store is an older copy: it lacks the last {lost_runs} run(s) that its nodes have seen."
    if original := describe_original(store.record.get("identity") or Identity(), store.identity):
        return f"The database was restored or moved: the last run used {original}."
    return None


def check_store_not_restored(store: StoreReading, seen: Observations) -> Refusal | None:
    """Return a refusal if embedded nodes may repeat timestamps on this store, because it may be from a backup.

    A repair settles that by its writes: it records the store as it is now, and raises the bound.
    """
    has_embedded_node = any(node.source == EMBEDDED for node in seen.nodes.values())
    if not store.is_live or not has_embedded_node:
        return None  # No node would take a block of this bound.

    if fallen := check_bound_not_fallen(store):
        return fallen  # Nobody's word counts against that.

    sign = find_sign_of_restore(store, seen.nodes)
    if not sign or seen.accept_identity:
        return None
    if any(node.serves and node.source == EMBEDDED for node in seen.nodes.values()):
        return None
    return Refusal(OLDER_STORE_CODE, f"{sign} A node that starts now may repeat timestamps.", _SETTLE, OLDER_STORE)


def require_may_lock(store: StoreReading, seen: Observations) -> None:
    """Refuse the lock of a restored store to any run but a repair.

    The run's epoch and its note of the store's identity would wipe out the signs, for itself and for every later run.
    """
    if seen.repairs:
        return
    if refusal := check_store_not_restored(store, seen):
        raise refusal


def build_store_notes(store: StoreReading, changes: Mapping[str, Any], guard: Guard) -> dict[str, Any]:
    """Return the fields that a write of these ``changes`` adds on the store, so that a later loss shows.

    They come from a reading, and never from what the run meant to write.
    """
    if store.fault:
        return {}  # Its number may be no bound at all.
    notes: dict[str, Any] = {"seen_bound": str(max(store.number, store.recorded_bound))}
    ends_run = changes.get("unfinished") is False
    if ends_run and store.is_closed:
        notes["left_closed"] = guard.epoch
    return notes
