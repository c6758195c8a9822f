# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists other clients' sessions at a Cassandra cluster, as far as the cluster reports them."""

from __future__ import annotations

from ...refusal import Refusal
from ..session_names import StoreSession
from .connection import CassandraConnection, NotUnderstood

CLIENTS_TABLE = "system_views.clients"


def list_other_sessions(connection: CassandraConnection) -> list[StoreSession]:
    """Return the sessions of all other clients that have a CQL connection to any node of the cluster.

    Every node is asked, because each lists only its own clients (since 4.0). A node that does not answer is skipped:
    Store.session_view already reports this view as incomplete.
    """
    is_own = connection.tells_own()
    clients: list[StoreSession] = []
    for host in connection.hosts():
        try:
            rows = connection.look(f"SELECT address, port, username, driver_name FROM {CLIENTS_TABLE}", host=host)
        except NotUnderstood:
            continue
        except Refusal as refusal:
            if refusal.code != "kvs-unreachable":
                raise
            continue
        clients += [
            {
                "user": row["username"] or "",
                "application": row["driver_name"] or "",
                "address": str(row["address"]),
                "port": row["port"],
            }
            for row in rows
        ]
    return [client for client in clients if not is_own(client)]
