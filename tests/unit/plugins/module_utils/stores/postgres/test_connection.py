# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import connection as postgres_connection
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.connection import _to_get_in


def test_no_kerberos_ticket_replaces_tls_and_a_missing_password_is_called_that(monkeypatch):
    told = {}

    def connect(prepare_threshold, **parameters):
        told.update(psycopg.conninfo.conninfo_to_dict(psycopg.conninfo.make_conninfo(**parameters)))
        raise psycopg.OperationalError("connection failed: fe_sendauth: no password supplied")

    monkeypatch.setattr(postgres_connection.psycopg, "connect", connect)
    with pytest.raises(Refusal) as refused:
        postgres_connection.PostgresConnection({"hosts": ["db"], "user": "o", "database": "o"}, "_timestamp", "x")
    assert (told["gssencmode"], refused.value.code) == ("disable", "kvs-denied")


@pytest.mark.parametrize(
    "reason",
    [
        'FATAL:  database "order" does not exist',
        'FATAL:  no pg_hba.conf entry for host "10.0.0.9", user "orders", database "orders"',
        'FATAL:  password authentication failed for user "orders"',
        "FATAL:  connection requires a valid client certificate",
        "FATAL:  sorry, too many clients already",
        "FATAL:  no more connections allowed (max_client_conn)",
        "FATAL:  no such database: order",
        "FATAL:  the database system is starting up",
        'FATAL:  no pg_hba.conf entry for host "10.0.0.9", user "o", database "o", no encryption',
        "failed to resolve host 'db': [Errno -2] Name or service not known",
    ],
)
def test_each_reason_for_not_getting_in_has_its_own_advice(reason, snapshot):
    assert _to_get_in(reason) == snapshot
