# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists and terminates other clients' sessions in a PostgreSQL database, and finds their locks."""

from __future__ import annotations

from ...addresses import joined, spelled
from ...route import get_current_route
from ..session_names import (
    ServerEndpointsAndLocks,
    SessionVisibility,
    StoreSession,
    TableLockHolder,
    strip_pgbouncer_suffix,
)
from .connection import as_itself
from .driver import Cursor
from .parameters import APPLICATION_NAME
from .withheld import query_rows_if_allowed, query_value_if_allowed

_IS_PARALLEL_WORKER = """
backend_type = 'parallel worker' OR backend_type = 'background worker' AND EXISTS (
    SELECT FROM pg_stat_activity leader WHERE leader.backend_type = 'client backend'
    AND (leader.datid, leader.usesysid, leader.application_name) = (a.datid, a.usesysid, a.application_name)
)"""
"""Version 10 has one type for all workers. That of a parallel query has the login and the name of its client."""

_WRITABLE_FOR_SQL = (
    "SELECT extract(epoch FROM clock_timestamp()"
    " - greatest(pg_postmaster_start_time(), pg_last_xact_replay_timestamp() + interval '2 s'))::float8"
)
"""The seconds since the server started, or replayed another server's last commit. The margin allows for clocks."""


def read_endpoints_and_table_locks(
    cursor: Cursor, hosts: list[tuple[str, int]], table: int | None
) -> SessionVisibility:
    """Return the PostgreSQL server's network endpoints, and the transactions that lock the timestamp table.

    Its sessions are judged by them: see Store.session_view. ``hosts`` are the connection's, ``table`` the table's oid.
    """
    as_itself(cursor)
    ((pid,),) = cursor.execute("SELECT pg_backend_pid()").fetchall()
    ((address, port),) = query_rows_if_allowed(cursor, "SELECT host(inet_server_addr()), inet_server_port()") or [
        (None, None)
    ]
    info = cursor.connection.info
    connected = [endpoint for endpoint in hosts if endpoint[0] == info.host]
    connected = [endpoint for endpoint in connected if endpoint[1] == info.port] or connected
    entries = [
        _format_endpoint(ip, number) for host, number in connected for ip in get_current_route().resolve_host(host)
    ]
    # A pooler greets its client with a process number of its own invention. A proxy passes the server's on.
    unpooled = (entries if pid == info.backend_pid else []) + ([_format_endpoint(address, port)] if address else [])
    server = ServerEndpointsAndLocks(
        address=address,
        entries=entries,
        straight=unpooled,
        locks=_list_lock_holders(cursor, table),
        writable_for=query_value_if_allowed(cursor, _WRITABLE_FOR_SQL),
    )
    return {"complete": True, "own": [], "addresses": [], "ports": [], "server": server}


def _format_endpoint(address: str, port: int) -> str:
    return joined(spelled(address), port)


def _list_lock_holders(cursor: Cursor, table: int | None) -> list[TableLockHolder]:
    """Return the other transactions that hold a lock on the table with the oid ``table``."""
    rows = query_rows_if_allowed(
        cursor,
        "SELECT DISTINCT l.virtualtransaction, l.pid, coalesce(a.usename, ''), coalesce(a.application_name, ''),"
        " coalesce(host(a.client_addr), '') FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid"
        " WHERE l.granted AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())"
        " AND l.relation = %s::oid AND (l.pid IS NULL OR a.usesysid IS NOT NULL AND l.pid <> pg_backend_pid())"
        " ORDER BY 2",
        (table,),
    )
    return [
        {"transaction": transaction, "pid": pid, "user": user, "application": application, "address": address}
        for transaction, pid, user, application, address in rows or []
    ]


def list_other_sessions(cursor: Cursor) -> list[StoreSession]:
    """Return the sessions that other clients have open in this PostgreSQL database. See Store.sessions.

    An unprivileged login sees only the user and application name of another role's session. The backend type is hidden,
    so only the missing user distinguishes a vacuum from a client.
    """
    as_itself(cursor)
    cursor.execute(
        "SELECT usename, coalesce(application_name, ''), coalesce(host(client_addr), ''), client_port,"
        " to_char(backend_start AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS\"Z\"'),"
        " extract(epoch FROM clock_timestamp() - backend_start)::float8,"
        " usesysid = (SELECT oid FROM pg_roles WHERE rolname = session_user), pid"
        " FROM pg_stat_activity a WHERE datname = current_database() AND usesysid IS NOT NULL"
        f" AND pid <> pg_backend_pid() AND ({_IS_PARALLEL_WORKER}) IS NOT TRUE ORDER BY 3, 4, 1, 2"
    )
    sessions: list[StoreSession] = [
        {
            "user": user, "application": application, "address": address, "port": port, "since": since,
            "seconds": seconds, "pid": pid,
        }
        for user, application, address, port, since, seconds, own, pid in cursor.fetchall()
        if not (own and strip_pgbouncer_suffix(application) == APPLICATION_NAME)
    ]  # fmt: skip
    # A subscriber is sent the log, and takes no timestamps.
    senders = [pid for (pid,) in query_rows_if_allowed(cursor, "SELECT pid FROM pg_stat_replication") or []]
    return [session for session in sessions if session["pid"] not in senders]


def terminate_sessions(cursor: Cursor, login: str) -> list[StoreSession]:
    """Terminate the sessions of ``login`` in this database, and return them."""
    cursor.execute(
        "SELECT usename, coalesce(application_name, ''), coalesce(host(client_addr), ''), client_port,"
        " pg_terminate_backend(pid) FROM pg_stat_activity"
        " WHERE datname = current_database() AND usename = %s AND pid <> pg_backend_pid()",
        (login,),
    )
    return [
        {"user": user, "application": application, "address": address, "port": port}
        for user, application, address, port, _signalled in cursor.fetchall()
    ]
