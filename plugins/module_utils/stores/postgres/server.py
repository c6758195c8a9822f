# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries about a PostgreSQL server: its identity, and the functions that a login may call."""

from __future__ import annotations

from ...identity import Identity
from ...refusal import Refusal
from .connection import server_of
from .withheld import START_TIME_SQL, WAL_POSITION_SQL, is_standby, query_value_if_allowed

_OF_WRITES = ("set_config(text, text, boolean)", "to_regnamespace(text)", "pg_backend_pid()")
"""The functions that a write needs, and that a plan may not call."""


def identity(cursor) -> Identity:
    """Server, timeline, database, and the flushed WAL position. If one is withheld, when the server has ``started``.

    A server that has run all the time is the same one, is on the same timeline, and has lost nothing that it flushed.
    Raises Refusal ``kvs-identity`` for a standby: its sessions and its rows are not those of the service.
    """
    if is_standby(cursor):
        raise Refusal("kvs-identity", "The database server is a standby, not the service's primary.")
    server = server_of(cursor)
    position = query_value_if_allowed(cursor, WAL_POSITION_SQL)
    if position is not None:
        server["position"] = position
    elif "started" not in server:
        (server["started"],) = cursor.execute(START_TIME_SQL).fetchone()
    cursor.execute("SELECT datname, oid::bigint FROM pg_database WHERE datname = current_database()")
    database, oid = cursor.fetchone()
    return {"type": "postgres", **server, "database": database, "database_oid": oid}


def missing_rights(cursor) -> list:
    """The statements that would let the login call what every write calls; none where it may, as by default."""
    cursor.execute(
        "SELECT format('GRANT EXECUTE ON FUNCTION %%s TO %%I', name, current_user) FROM unnest(%s::text[]) name"
        " WHERE NOT has_function_privilege(name, 'EXECUTE')",
        (list(_OF_WRITES),),
    )
    return [statement for (statement,) in cursor.fetchall()]
