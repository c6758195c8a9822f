# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries about a PostgreSQL server: its identity and its sessions."""

from __future__ import annotations

from ...addresses import joined, spelled
from ...refusal import Refusal
from ...route import current_route
from ..session_names import is_named, own_name
from .connection import APPLICATION_NAME, as_itself, server_of
from .withheld import POSITION, STARTED, is_standby, rows_of, value_of

_OF_WRITES = ("set_config(text, text, boolean)", "to_regnamespace(text)", "pg_backend_pid()")
"""The functions that a write needs, and that a plan may not call."""


def identity(cursor) -> dict:
    """Server, timeline, database, and the flushed WAL position. If one is withheld, when the server has ``started``.

    A server that has run all the time is the same one, is on the same timeline, and has lost nothing that it flushed.
    Raises Refusal ``kvs-identity`` for a standby: its sessions and its rows are not those of the service.
    """
    if is_standby(cursor):
        raise Refusal("kvs-identity", "The database server is a standby, not the service's primary.")
    server = server_of(cursor)
    position = value_of(cursor, POSITION)
    if position is not None:
        server["position"] = position
    elif "started" not in server:
        (server["started"],) = cursor.execute(STARTED).fetchone()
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


def session_view(cursor, hosts: list[tuple[str, int]], table: int | None) -> dict:
    """See Store.session_view. ``hosts`` are those of the connection, and ``table`` is the timestamp table's oid.

    ``server`` has the server's own ``address``; the ``entries`` by which we reach it; the endpoints that lead
    ``straight`` to it, with one session for each connection; and the ``locks`` of others on the table.
    """
    as_itself(cursor)
    (pid,) = cursor.execute("SELECT pg_backend_pid()").fetchone()
    ((address, port),) = rows_of(cursor, "SELECT host(inet_server_addr()), inet_server_port()") or [(None, None)]
    info = cursor.connection.info
    ours = [one for one in hosts if one[0] == info.host]
    ours = [one for one in ours if one[1] == info.port] or ours
    entries = [_endpoint(each, number) for host, number in ours for each in current_route().addresses_of(host)]
    # A pooler greets its client with a process number of its own invention. A proxy passes the server's on.
    straight = (entries if pid == info.backend_pid else []) + ([_endpoint(address, port)] if address else [])
    server = {"address": address, "entries": entries, "straight": straight, "locks": _locks(cursor, table)}
    return {"complete": True, "own": [], "addresses": [], "ports": [], "server": server}


def _endpoint(address: str, port: int) -> str:
    return joined(spelled(address), port)


def _locks(cursor, table: int | None) -> list[dict]:
    """The transactions of others that hold a lock on ``table``. A prepared one has no ``pid``."""
    rows = rows_of(
        cursor,
        "SELECT DISTINCT l.virtualtransaction, l.pid, coalesce(a.usename, ''), coalesce(a.application_name, ''),"
        " coalesce(host(a.client_addr), '') FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid"
        " WHERE l.granted AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())"
        " AND l.relation = %s::oid AND (l.pid IS NULL OR a.usesysid IS NOT NULL AND l.pid <> pg_backend_pid())"
        " ORDER BY 2",
        (table,),
    )
    return [dict(zip(("transaction", "pid", "user", "application", "address"), row)) for row in rows or []]


def sessions(cursor, ignore: list) -> list:
    """The sessions of others in this database; see Store.sessions.

    An unprivileged login sees only the user and application name of another role's session. The backend type is hidden,
    so only the missing user distinguishes a vacuum from a client.
    """
    as_itself(cursor)
    cursor.execute(
        "SELECT usename, coalesce(application_name, ''), coalesce(host(client_addr), ''), client_port,"
        " to_char(backend_start AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS\"Z\"'),"
        " extract(epoch FROM clock_timestamp() - backend_start)::float8,"
        " usesysid = (SELECT oid FROM pg_roles WHERE rolname = session_user), pid"
        " FROM pg_stat_activity WHERE datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()"
        " AND coalesce(backend_type, 'client backend') <> 'parallel worker' ORDER BY 3, 4, 1, 2"
    )
    found = [
        {
            "user": user, "application": application, "address": address, "port": port, "since": since,
            "seconds": seconds, "pid": pid,
        }
        for user, application, address, port, since, seconds, own, pid in cursor.fetchall()
        if not (own and own_name(application) == APPLICATION_NAME)
    ]  # fmt: skip
    # A subscriber is sent the log, and takes no timestamps.
    senders = [pid for (pid,) in rows_of(cursor, "SELECT pid FROM pg_stat_replication") or []]
    return [one for one in found if one["pid"] not in senders and not is_named(one, ignore)]
