# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""PgBouncer's own lists of its clients and of its connections to the server, from its console."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple

from ...addresses import spelled
from ...arguments import Kvs
from ...findings import NO_ANSWER
from ...printable import brief
from ...refusal import Refusal
from ..postgres.connection import patience
from ..postgres.parameters import APPLICATION_NAME, environment, parameters_of
from ..session_names import Session, SessionName, is_named

try:
    import psycopg
    from psycopg.rows import DictRow, dict_row
except ImportError:
    pass  # The store was opened before, which refuses without the library.

_CONSOLE = "pgbouncer"


class Console(NamedTuple):
    """What one PgBouncer has of one database.

    ``clients`` are without our own. ``pids`` are the server's processes that it is connected to.
    """

    clients: list[Session]
    pids: set[int]


def read_console(kvs: Kvs, server: str, database: str) -> Console:
    """The lists of the PgBouncer at ``server`` (host:port), under each name that it has for ``database``.

    Raises Refusal: ``kvs-denied`` if it lacks the login among its stats_users, else ``kvs-unreachable``.
    """
    databases, clients, servers, settings = _shown(kvs, server, "DATABASES", "CLIENTS", "SERVERS", "CONFIG")
    if any(one["key"] == "so_reuseport" and one["value"] != "0" for one in settings):
        raise _useless(server, "several processes may share its port, and each lists only its own clients")
    if not all("application_name" in one for one in clients):
        raise _useless(server, "it lists application names only from version 1.18 on")
    names = {one["name"] for one in databases if one["database"] == database}
    # A database of the fallback (*) leaves that list if it looks idle while a client is logging in.
    names |= {database} - {one["name"] for one in databases}
    now = max(map(_since, clients))
    ours = [SessionName(user=kvs["user"], application=APPLICATION_NAME)]
    sessions = [_session(one, now) for one in clients if one["database"] in names]
    return Console(
        [one for one in sessions if not is_named(one, ours)],
        {one["remote_pid"] for one in servers if one["database"] in names},
    )


def _shown(kvs: Kvs, server: str, *lists: str) -> list[list[DictRow]]:
    parameters = parameters_of({**kvs, "hosts": [server], "database": _CONSOLE})
    try:
        with environment.unheard():
            connection = psycopg.connect(psycopg.conninfo.make_conninfo("", **parameters), autocommit=True)
        with connection, patience(connection):
            cursor = psycopg.ClientCursor(connection, row_factory=dict_row)
            return [cursor.execute(f"SHOW {name}").fetchall() for name in lists]
    except (psycopg.Error, UnicodeError) as error:
        said = str(error).strip().partition("\n")[0]
        if "not allowed" in said:
            found = f"The PgBouncer at {server} does not let the login {kvs['user']} read its lists."
            do = f"Add {kvs['user']} to stats_users in the settings of that PgBouncer, and reload it."
            raise Refusal("kvs-denied", found, do) from None
        why = brief(said.replace(kvs["password"], "***") if kvs.get("password") else said)
        raise _useless(server, why, NO_ANSWER if "timeout expired" in said else "") from None


def _useless(server: str, why: str, concerns: str = "") -> Refusal:
    return Refusal("kvs-unreachable", f"The pooler at {server} gives no list of its clients: {why}.", concerns=concerns)


def _since(client: DictRow) -> datetime:
    """By the pooler's clock, in whole seconds. Our own connection is the newest, and so tells the time there."""
    return datetime.fromisoformat(client["connect_time"][:19])


def _session(client: DictRow, now: datetime) -> Session:
    is_local = client["addr"] == "unix"
    return {
        "user": client["user"],
        "application": client["application_name"] or "",
        "address": "" if is_local else spelled(client["addr"]),
        "port": -1 if is_local else client["port"],
        "since": client["connect_time"],
        "seconds": max(0.0, (now - _since(client)).total_seconds() - 1),
    }
