# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests what a login may do on a Cassandra cluster, by connecting to every node as that login."""

from __future__ import annotations

import time

from ...refusal import Refusal
from .connection import CassandraConnection, NotUnderstood
from .row import TABLE

FORGET_SECONDS = 30
PAUSE_SECONDS = 0.2


class CassandraTrial:
    """A session as ``login``, which is ``kvs["service_login"]``. ``tables`` are the tables of its keyspace.

    Raises Refusal ``kvs-denied`` if the login is rejected, ``kvs-unreachable``, and ``config-secret-encrypted`` if its
    password is unknown.
    """

    def __init__(self, kvs: dict, login: str, tables: list):
        known = kvs.get("service_login") or {}
        if known.get("username") != login:
            found = f"The password of the login {login} is not in the configuration, or is encrypted there."
            do = "Give its user and password as service_login in atlasdb_kvs_overrides."
            raise Refusal("config-secret-encrypted", found, do)
        self._login = login
        name = f'"{kvs["keyspace"]}"."{TABLE}"'
        self._reading = f"SELECT * FROM {name} LIMIT 1"
        # Rights are checked before the key, so only a login that may write gets the error about the empty key.
        self._writing = f"DELETE FROM {name} WHERE key = 0x AND column1 = 0x00 AND column2 = 0"
        others = [f'SELECT * FROM "{kvs["keyspace"]}"."{table}" LIMIT 1' for table in tables if table != TABLE]
        self._statements = [self._reading, self._writing, *others]
        self._connection = CassandraConnection(
            {**kvs, "user": login, "password": known["password"]}, every_datacentre=True
        )

    def close(self) -> None:
        self._connection.close()

    def visit(self) -> None:
        """Raise Refusal ``kvs-unreachable`` unless every node answers."""
        for host in self._connection.hosts():
            try:
                self._connection.look("SELECT key FROM system.local", host=host)
            except Refusal as refusal:
                raise Refusal(refusal.code, f"A fence needs the node {host.address}. {refusal.found}") from None

    def require_refused(self) -> None:
        """Wait until every node refuses everything. Raises Refusal ``fence-open``."""
        deadline = time.monotonic() + FORGET_SECONDS
        while found := self._let():
            if time.monotonic() > deadline:
                do = (
                    "Start the Cassandra nodes that do not answer, or lower permissions_validity_in_ms and"
                    " roles_validity_in_ms on all of them."
                )
                fault = f"The login {self._login} is not locked out {FORGET_SECONDS} s after it lost its permissions"
                raise Refusal("fence-open", f"{fault}: {found}", do)
            time.sleep(PAUSE_SECONDS)

    def is_served(self) -> bool:
        """Whether the login may read the timestamp table at every node that answers."""
        answers = [self._answer(host, self._reading) for host in self._connection.hosts()]
        return "" in answers and None not in answers

    def _let(self) -> str | None:
        """A sentence about the first statement that a node does not refuse, or None."""
        for host in self._connection.hosts():
            for statement in self._statements:
                answer = self._answer(host, statement)
                if answer is not None:
                    return answer or f"{host.address} still lets that login run {statement}."
        return None

    def _answer(self, host, statement: str) -> str | None:
        """None if the node refuses ``statement``, "" if it allows it, and a sentence if it does not answer."""
        try:
            self._connection.look(statement, host=host)
        except NotUnderstood:
            return ""
        except Refusal as refusal:
            return None if refusal.code == "kvs-denied" else refusal.found
        return ""
