# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ssl

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import NetworkRoute, use_route
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import (
    connection as cassandra_connection,
)

driver = pytest.importorskip("cassandra")
protocol = pytest.importorskip("cassandra.protocol")
NoHostAvailable = pytest.importorskip("cassandra.cluster").NoHostAvailable


def test_certificates_are_read_no_more_strictly_than_java_does():
    """Python 3.13 and later refuse one without an identifier of its authority's key, unless they are told otherwise."""
    context = cassandra_connection._tls({"tls": True})
    assert not context.verify_flags & ssl.VERIFY_X509_STRICT
    assert context.verify_mode == ssl.CERT_REQUIRED


def test_by_way_of_another_host_our_own_clients_are_those_with_our_login_and_a_driver_that_atlasdb_has_not():
    connection = cassandra_connection.CassandraConnection.__new__(cassandra_connection.CassandraConnection)
    connection.user = "orders"
    elsewhere = NetworkRoute()
    elsewhere.keeps_source_port = False
    with use_route(elsewhere):
        is_own = connection.tells_own()
    clients = [
        {"user": user, "application": application, "address": "10.0.0.9", "port": 4711}
        for user in ("orders", "users")
        for application in (cassandra_connection.DRIVER_NAME, "DataStax Java driver")
    ]
    assert [is_own(client) for client in clients] == [True, False, False, False]


@pytest.mark.parametrize(
    ("errors", "tries"),
    [({"10.0.0.9": driver.OperationTimedOut()}, 2), (["10.0.0.9"], 2), ({"10.0.0.9": ConnectionRefusedError()}, 1)],
)
def test_only_a_connection_that_may_have_been_slow_is_tried_again_and_only_once(monkeypatch, errors, tries):
    """The driver lists hosts without a cause if its first connection was made, and those for statements were not."""
    tried = []

    def connect(cluster, **_options):
        tried.append(cluster)
        raise NoHostAvailable("Unable to connect to any servers", errors)

    monkeypatch.setattr(cassandra_connection.Cluster, "connect", connect)
    with pytest.raises(Refusal, match="^kvs-unreachable: .*127.0.0.1"):
        cassandra_connection.CassandraConnection({"hosts": ["127.0.0.1"]})
    assert len(tried) == tries


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (driver.InvalidRequest("Guardrail write_consistency_levels violated: QUORUM is not allowed"), "kvs-rejected"),
        (protocol.ConfigurationException(0x2300, "Unrecognized strategy option", None), "kvs-rejected"),
        (protocol.SyntaxException(0x2000, "no viable alternative", None), "kvs-rejected"),
        (driver.InvalidRequest("unconfigured table orders"), "kvs-unreachable"),
        (driver.InvalidRequest("Keyspace atlasdb_timelock does not exist"), "kvs-unreachable"),
        (protocol.OverloadedErrorMessage(0x1001, "Too many in flight hints", None), "kvs-unreachable"),
        (protocol.IsBootstrappingErrorMessage(0x1002, "Bootstrapping", None), "kvs-unreachable"),
        (driver.Unavailable("Cannot achieve", consistency=4, required_replicas=2, alive_replicas=1), "kvs-unreachable"),
        (driver.WriteFailure("Failed", consistency=4, required_responses=2, received_responses=1), "kvs-unreachable"),
    ],
)
def test_only_what_may_pass_by_itself_counts_as_a_store_that_is_away(error, code):
    connection = cassandra_connection.CassandraConnection.__new__(cassandra_connection.CassandraConnection)
    connection.where, connection._kvs, connection.hosts = "db", {}, list
    assert connection._refusal(error).code == code
