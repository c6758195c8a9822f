# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the nodes: which timestamp source each may be using. Only the gate changes it.

A *source* is the store, or a namespace of TimeLock. A run records a node's source before it lets the node start there.
Only a proof of its stop, or the operator's confirmation, takes that back. So the record speaks for an absent node.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from .proofs import Guard
from .readings import NodeReading, StoreReading
from .voters import LeaderBlock, Voter

HELD, EMBEDDED, UNKNOWN = "held", "embedded", "unknown"
"""A HELD node is on no source: it was proved stopped, and cannot start. An UNKNOWN one may be on any."""


def format_timelock_source(namespace: str | None) -> str:
    return f"timelock:{namespace}"


def get_namespace(source: str) -> str:
    """Return the name of the namespace that is this ``source``."""
    return source.partition(":")[2]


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
    own_bound: int = 0
    is_foreign: bool = False

    @classmethod
    def on_record(cls, store: StoreReading) -> Sources | None:
        """Return what the last run has recorded; None if no run since 1.0.0 has."""
        entry = store.entry
        if "used" not in entry:
            return None
        stored = cls(**{key: entry[key] for key in cls._fields if key in entry})
        own_bound = int(entry.get("own_bound", entry["bound"] if EMBEDDED in entry["used"] else 0))
        return stored._replace(used=read_used(store), bound=int(entry["bound"]), own_bound=own_bound)

    @classmethod
    def of_run(cls, store: StoreReading, guard: Guard | None) -> Sources | None:
        """Return what the run of ``guard`` has recorded; None if it keeps no such record."""
        return cls.on_record(store) if guard and store.entry.get("epoch") == guard.epoch else None

    def with_nodes(self, names: Iterable[str], source: str) -> Sources:
        return self._replace(nodes={**self.nodes, **dict.fromkeys(names, source)})

    def with_bound_explained(self, number: int) -> Sources:
        """Return the record once no unknown client can use a block up to ``number``."""
        return self._replace(bound=max(self.bound, number), own_bound=number, is_foreign=False)

    def list_voters(self, names: Iterable[str]) -> list[Voter]:
        return [Voter.from_data(self.voters[name]) for name in names if name in self.voters]

    def get_voter(self, name: str, node: NodeReading) -> Voter:
        """Return a node's part in the election. The record speaks for an embedded one whose file was not read."""
        is_embedded = self.nodes.get(name) == EMBEDDED and name not in self.retired
        voter = node.voter or (self.voters.get(name) if is_embedded else None)
        return Voter.from_data(voter) if voter else Voter(name, LeaderBlock())

    def find_elsewhere(self, source: str) -> dict[str, str]:
        """Return the nodes that may take timestamps from another source than this one."""
        others = {name: own for name, own in self.nodes.items() if own not in (HELD, source)}
        return {name: own for name, own in others.items() if name not in self.retired}


def read_used(store: StoreReading) -> Sequence[str]:
    """Return the used sources on record, brought up to the bound. Only a reactivation closes a store."""
    used, bound = store.entry.get("used", ()), int(store.entry.get("bound", 0))
    has_left = EMBEDDED in store.entry.get("permitted", {}).values() or (EMBEDDED not in used and store.number > bound)
    if store.is_closed and has_left:
        return [EMBEDDED]
    return [EMBEDDED, *list_namespaces(used)] if store.is_live and store.number != bound else used


def as_entry(sources: Sources, epoch: int, timeline: int | None) -> dict[str, Any]:
    """Return the ``sources`` in the form in which the record keeps them."""
    opened = sources.used[0] if len(sources.used) == 1 else None
    bounds = {"bound": str(sources.bound), "own_bound": str(sources.own_bound)}
    return {**sources._asdict(), **bounds, "open": opened, "epoch": epoch, "timeline": timeline}
