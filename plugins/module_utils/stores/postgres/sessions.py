# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sessions of others in a PostgreSQL database: who has them, what they lock, and how they are ended."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ...addresses import joined, spelled
from ...route import current_route
from ..session_names import DatabaseServer, LockHolder, Session, SessionView, own_name
from .connection import as_itself
from .parameters import APPLICATION_NAME
from .withheld import rows_of

if TYPE_CHECKING:
    from psycopg import Cursor


def session_view(cursor: Cursor, hosts: list[tuple[str, int]], table: int | None) -> SessionView:
    """See Store.session_view. ``hosts`` are those of the connection, and ``table`` is the timestamp table's oid."""
    as_itself(cursor)
    ((pid,),) = cursor.execute("SELECT pg_backend_pid()").fetchall()
    ((address, port),) = rows_of(cursor, "SELECT host(inet_server_addr()), inet_server_port()") or [(None, None)]
    info = cursor.connection.info
    ours = [one for one in hosts if one[0] == info.host]
    ours = [one for one in ours if one[1] == info.port] or ours
    entries = [_endpoint(each, number) for host, number in ours for each in current_route().addresses_of(host)]
    # A pooler greets its client with a process number of its own invention. A proxy passes the server's on.
    straight = (entries if pid == info.backend_pid else []) + ([_endpoint(address, port)] if address else [])
    server = DatabaseServer(address=address, entries=entries, straight=straight, locks=_locks(cursor, table))
    return {"complete": True, "own": [], "addresses": [], "ports": [], "server": server}


def _endpoint(address: str, port: int) -> str:
    return joined(spelled(address), port)


def _locks(cursor: Cursor, table: int | None) -> list[LockHolder]:
    """The transactions of others that hold a lock on ``table``."""
    rows = rows_of(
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


def sessions(cursor: Cursor) -> list[Session]:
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
    found: list[Session] = [
        {
            "user": user, "application": application, "address": address, "port": port, "since": since,
            "seconds": seconds, "pid": pid,
        }
        for user, application, address, port, since, seconds, own, pid in cursor.fetchall()
        if not (own and own_name(application) == APPLICATION_NAME)
    ]  # fmt: skip
    # A subscriber is sent the log, and takes no timestamps.
    senders = [pid for (pid,) in rows_of(cursor, "SELECT pid FROM pg_stat_replication") or []]
    return [one for one in found if one["pid"] not in senders]


def end_sessions(cursor: Cursor, login: str) -> list[Session]:
    """Terminate the role's sessions in this database, and return them."""
    cursor.execute(
        "SELECT usename, coalesce(application_name, ''), coalesce(host(client_addr), ''), client_port,"
        " pg_terminate_backend(pid) FROM pg_stat_activity"
        " WHERE datname = current_database() AND usename = %s AND pid <> pg_backend_pid()",
        (login,),
    )
    return [
        {"user": user, "application": application, "address": address, "port": port}
        for user, application, address, port, _told in cursor.fetchall()
    ]
