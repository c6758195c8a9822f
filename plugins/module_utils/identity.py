# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether two looks at a key-value service saw the same one.

An Identity is a dictionary, so that it can travel as an Ansible variable and stand in a record.
"""

from __future__ import annotations

from typing import TypedDict

from .refusal import Refusal


class Identity(TypedDict, total=False):
    """A store and its timestamp table. The record holds one, so each field names the release that brought it."""

    type: str
    """``postgres`` or ``cassandra``. Since 0.1.0."""
    table: str
    """The name of the timestamp table. Since 0.1.0."""

    # PostgreSQL.
    system_identifier: str
    """That of the cluster, which its physical copies share. Since 0.1.0."""
    timeline: int
    """It grows with each failover or recovery. Since 0.1.0."""
    position: int
    """How far the WAL was flushed. Since 0.1.0."""
    started: str
    """When the server was started, if it withholds one of those three. Since 0.4.0."""
    database: str
    """The database's name. Since 0.1.0."""
    database_oid: int
    """Another database of the same name has another. Since 0.1.0."""
    schema: str | None
    """The schema of the table; None while there is no table. Since 0.1.0."""
    table_oid: int | None
    """Another table of the same name has another. Since 0.2.0."""

    # Cassandra.
    cluster_name: str
    """The cluster's name. Since 0.1.0."""
    partitioner: str
    """Its partitioner. Since 0.1.0."""
    host_ids: list[str]
    """The ids of its nodes. Since 0.1.0."""
    keyspace: str
    """The service's keyspace. Since 0.1.0."""
    table_id: str | None
    """The id of the table; None while there is none. Since 0.1.0."""


_SAME = {
    "postgres": ("system_identifier", "timeline", "database", "database_oid", "schema", "table"),
    "cassandra": ("cluster_name", "partitioner", "keyspace", "table", "table_id"),
}
_WHERE_TOLD = {"postgres": ("table_oid",), "cassandra": ()}
"""Keys that an earlier release did not record."""
_OF_A_START = ("system_identifier", "timeline")
"""Keys that a server may withhold. They stay as they are for as long as it runs."""

_BOUND = {
    "postgres": ("system_identifier", "database_oid", "schema", "table"),
    "cassandra": ("cluster_name", "table_id", "keyspace", "table"),
}
_PLACE = {"postgres": "schema", "cassandra": "table_id"}
"""The key of an identity that is None while there is no timestamp table."""


def same_kvs(one: Identity, other: Identity) -> str | None:
    """The difference between two identities of a key-value service, as text; None if they match."""
    kind = one.get("type")
    if kind not in _SAME or other.get("type") != kind:
        return f"type is {other.get('type')}, and was {kind}"
    started = one.get("started"), other.get("started")
    if all(started) and started[0] != started[1]:
        return "the server has restarted, and the run cannot read whether it is the same one with the same data"
    if any(started) and not all(started):
        return "the server showed its identifier, timeline and position in only one of two checks"
    implied = _OF_A_START if all(started) else ()
    for key in _SAME[kind]:
        if key not in implied and (one.get(key) is None or one.get(key) != other.get(key)):
            return f"{key} is {other.get(key)}, and was {one.get(key)}"
    for key in (*implied, *_WHERE_TOLD[kind]):
        if None not in (one.get(key), other.get(key)) and one[key] != other[key]:
            return f"{key} is {other[key]}, and was {one[key]}"
    return _other_hosts(one.get("host_ids") or [], other.get("host_ids") or [])


def _other_hosts(before: list, now: list) -> str | None:
    """A cluster may have a node replaced, but another cluster with the same name shares no host id with it."""
    if not before or 2 * len(set(before) & set(now)) > len(before):
        return None
    return f"its nodes are {', '.join(now) or 'none'}, and were {', '.join(before)}"


def require_same_store(before: Identity, now: Identity) -> None:
    """Refuse ``kvs-identity`` unless ``now`` is the key-value service of ``before``, and not at an earlier position."""
    difference = same_kvs(before, now)
    if difference:
        raise Refusal("kvs-identity", f"This is not the store that the run began with: {difference}.")
    if "position" in now and int(now.get("position", 0)) < int(before.get("position", 0)):
        raise Refusal(
            "kvs-identity",
            f"The store was reset to an older state: its log position is {now.get('position')}, and was "
            f"{before.get('position')} before.",
        )


def describe_original(recorded: Identity, now: Identity) -> str | None:
    """Where a record with the identity ``recorded`` was written, if not in the store ``now``; else None.

    A failover or a restart makes no other store.
    """

    def differs(*keys: str) -> bool:
        return any(recorded.get(key) and now.get(key) and recorded.get(key) != now.get(key) for key in keys)

    kind = "keyspace" if "keyspace" in recorded else "database"
    name = f"{kind} {recorded.get(kind)}"
    has_other_hosts = differs("host_ids") and set(recorded["host_ids"]).isdisjoint(now["host_ids"])
    if has_other_hosts or differs("system_identifier", "cluster_name"):
        return f"the {name} of another cluster"
    if differs(kind):
        return f"the {name}"
    return f"the {name} with another timestamp table" if differs("database_oid", "table_oid", "table_id") else None


def bound_of(identity: Identity) -> str | None:
    """A unique identifier of the bound, or None if there is no timestamp table."""
    kind = identity.get("type")
    if kind not in _PLACE or identity.get(_PLACE[kind]) is None:
        return None
    server = () if "system_identifier" in identity else ("started",)
    return "/".join(str(identity.get(key)) for key in (*server, *_BOUND[kind], "host_ids") if key in identity)
