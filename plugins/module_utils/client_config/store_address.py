# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection's ``kvs`` options out of AtlasDB's ``keyValueService`` block."""

from __future__ import annotations

from dataclasses import replace

from ..findings import Finding
from .cassandra_address import cassandra_address
from .documents import Mapping, at
from .known_keys import UnsupportedKey, build_unsupported_key_finding
from .postgres_address import postgres_address
from .store_settings import StoreAddress, is_unresolved
from .values import mapping_of, text_of

_SHARED = "sharedResourcesConfig"
_OF_ANOTHER = UnsupportedKey(
    "lets the AtlasDB clients of one process share connections, so hikariProperties may not apply"
)


def store_address(
    block: Mapping, runtime: Mapping | None, namespace: str | Finding, overrides: dict, version: str | None
) -> StoreAddress:
    """Where the store of a ``keyValueService`` block is (facts: CassandraKeyValueServiceConfig.java,
    DbKeyValueServiceConfig.java).

    ``runtime`` is the runtime configuration's ``keyValueService``, ``namespace`` the client's namespace or the Finding
    that hides it, ``version`` the client's, None for the newest. Raises Refusal ``config-invalid`` for values of a
    wrong kind.
    """
    kind = text_of(block, "type", "keyValueService")
    if kind == "cassandra":
        return cassandra_address(block, runtime, namespace, overrides, version)
    if is_unresolved(kind):
        found = "The type of the store is a placeholder."
        return StoreAddress(None, [Finding("config-secret-encrypted", found, "Write the type in every node's file.")])
    if kind != "relational":
        return _unsupported(f"The store type {kind} is not supported.")
    connection = mapping_of(block, "connection", "keyValueService.connection")
    if connection is None:
        return StoreAddress(None, [Finding("config-invalid", f"keyValueService has no connection{at(block)}.")])
    ddl = mapping_of(block, "ddl", "keyValueService.ddl")
    database_kind = text_of(connection, "type", "connection")
    ddl_kind = text_of(ddl, "type", "ddl") if ddl else None
    if ddl_kind not in (None, database_kind):
        found = f"ddl is for {ddl_kind}, but connection is for {database_kind}{at(ddl)}."
        return StoreAddress(None, [Finding("config-invalid", found)])
    if database_kind != "postgres":
        return _unsupported(f"The database type {database_kind} is not supported.")
    if runtime is not None and text_of(runtime, "type", "the runtime keyValueService") != kind:
        runtime = None  # AtlasDB passes over a block of another type.
    address = postgres_address(connection, ddl, runtime, overrides, version)
    if block.get(_SHARED) and connection.get("hikariProperties"):
        return replace(
            address,
            objections=(*address.objections, build_unsupported_key_finding(f"keyValueService.{_SHARED}", _OF_ANOTHER)),
        )
    return address


def _unsupported(found: str) -> StoreAddress:
    return StoreAddress(None, [Finding("config-store-unsupported", found)])
