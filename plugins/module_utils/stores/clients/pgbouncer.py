# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads PgBouncer's lists of clients and of server connections from its admin console."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple

from ...addresses import spelled
from ...arguments import Kvs
from ...findings import NO_ANSWER
from ...printable import brief
from ...refusal import Refusal
from ..postgres.connection import patience
from ..postgres.parameters import APPLICATION_NAME, build_connection_parameters, pg_variable_hider
from ..session_names import SessionUserAndApp, StoreSession, matches_any_user_and_app

try:
    import psycopg
    from psycopg.rows import DictRow, dict_row
except ImportError:
    pass  # The store was opened before, which refuses without the library.

_CONSOLE_DATABASE = "pgbouncer"


class PgBouncerConnections(NamedTuple):
    """The clients and the server connections that one PgBouncer has for one database.

    ``clients`` are without our own. ``pids`` are the server's processes that it is connected to.
    """

    clients: list[StoreSession]
    pids: set[int]


def read_pgbouncer_connections(kvs: Kvs, server: str, database: str) -> PgBouncerConnections:
    """Return the connections of the PgBouncer at ``server`` (host:port) for ``database``, under any of its aliases.

    Raises Refusal: ``kvs-denied`` if it lacks the login among its stats_users, else ``kvs-unreachable``.
    """
    databases, clients, servers, settings = _run_show_commands(kvs, server, "DATABASES", "CLIENTS", "SERVERS", "CONFIG")
    if any(row["key"] == "so_reuseport" and row["value"] != "0" for row in settings):
        raise _build_no_client_list_refusal(
            server, "several processes may share its port, and each lists only its own clients"
        )
    if not all("application_name" in row for row in clients):
        raise _build_no_client_list_refusal(server, "PgBouncer shows application names only since version 1.18")
    names = {row["name"] for row in databases if row["database"] == database}
    # A database of the fallback (*) leaves that list if it looks idle while a client is logging in.
    names |= {database} - {row["name"] for row in databases}
    now = max(map(_parse_connect_time, clients))
    own_names = [SessionUserAndApp(user=kvs["user"], application=APPLICATION_NAME)]
    sessions = [_convert_to_session(row, now) for row in clients if row["database"] in names]
    return PgBouncerConnections(
        [session for session in sessions if not matches_any_user_and_app(session, own_names)],
        {row["remote_pid"] for row in servers if row["database"] in names},
    )


def _run_show_commands(kvs: Kvs, server: str, *lists: str) -> list[list[DictRow]]:
    parameters = build_connection_parameters({**kvs, "hosts": [server], "database": _CONSOLE_DATABASE})
    try:
        with pg_variable_hider.hide_variables():
            connection = psycopg.connect(psycopg.conninfo.make_conninfo("", **parameters), autocommit=True)
        with connection, patience(connection):
            cursor = psycopg.ClientCursor(connection, row_factory=dict_row)
            return [cursor.execute(f"SHOW {name}").fetchall() for name in lists]
    except (psycopg.Error, UnicodeError) as error:
        message = str(error).strip().partition("\n")[0]
        if "not allowed" in message:
            found = f"The PgBouncer at {server} does not allow the login {kvs['user']} to list its clients."
            do = f"Add {kvs['user']} to stats_users in the settings of that PgBouncer, and reload it."
            raise Refusal("kvs-denied", found, do) from None
        reason = brief(message.replace(kvs["password"], "***") if kvs.get("password") else message)
        raise _build_no_client_list_refusal(server, reason, NO_ANSWER if "timeout expired" in message else "") from None


def _build_no_client_list_refusal(server: str, reason: str, concerns: str = "") -> Refusal:
    found = f"The run cannot list the clients of the connection pooler at {server}: {reason}."
    do = "Check that this pooler runs, that the controller reaches it, and that it is PgBouncer 1.18 or later."
    return Refusal("kvs-unreachable", found, f"{do} Its setting so_reuseport must be off.", concerns)


def _parse_connect_time(client: DictRow) -> datetime:
    """Return the time at which ``client`` connected, by the pooler's clock, in whole seconds.

    Our own connection is the newest, and so gives the current time there.
    """
    return datetime.fromisoformat(client["connect_time"][:19])


def _convert_to_session(client: DictRow, now: datetime) -> StoreSession:
    is_local = client["addr"] == "unix"
    return {
        "user": client["user"],
        "application": client["application_name"] or "",
        "address": "" if is_local else spelled(client["addr"]),
        "port": -1 if is_local else client["port"],
        "since": client["connect_time"],
        "seconds": max(0.0, (now - _parse_connect_time(client)).total_seconds() - 1),
    }
