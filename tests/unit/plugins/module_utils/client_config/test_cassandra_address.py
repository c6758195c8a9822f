# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.problems import pairs

SERVERS = "    servers:\n      - cassandra1:9160\n"
KVS = {
    "type": "cassandra",
    "hosts": ["cassandra1"],
    "port": 9042,
    "thrift_port": 9160,
    "user": "cassandra",
    "password": "cassandra",
    "service_login": {"username": "cassandra", "password": "cassandra"},
    "keyspace": "myapp",
    "tls": False,
    "verify_names": False,
}


@pytest.mark.parametrize(
    ("servers", "expected"),
    [
        ("['a:9160', 'b:9160']", (["a", "b"], 9042, 9160)),
        ("['a:9171', 'b:9171']", (["a", "b"], 9042, 9171)),
        ("['a:09160', ' b:+9160 ', 'a:9160']", (["a", "b"], 9042, 9160)),
        ("['[2001:db8::1]:9160']", (["2001:db8::1"], 9042, 9160)),
        ("{type: cqlCapable, thriftHosts: ['a:9160'], cqlHosts: ['a:9142']}", (["a"], 9142, 9160)),
        ("{type: cqlCapable, thriftHosts: ['a:9161'], cqlHosts: []}", (["a"], 9042, 9161)),
        ("{type: cqlCapable, thriftHosts: [], cqlHosts: ['a:9142']}", (["a"], 9142, 9160)),
    ],
)
def test_every_shape_of_the_servers_is_read(cassandra, servers, expected):
    config = read_config(cassandra.replace(SERVERS, f"    servers: {servers}\n"))
    assert config.problems == []
    assert (config.kvs["hosts"], config.kvs["port"], config.kvs["thrift_port"]) == expected


@pytest.mark.parametrize("cql_hosts", ['"${CQL_HOSTS}"', "[a]"])
def test_cql_hosts_that_cannot_be_read_are_refused_until_they_are_overridden(cassandra, cql_hosts):
    servers = f"    servers: {{type: cqlCapable, thriftHosts: ['a:9160'], cqlHosts: {cql_hosts}}}\n"
    text = cassandra.replace(SERVERS, servers)
    assert any("cqlHosts" in problem.found for problem in read_config(text).problems)
    config = read_config(text, overrides={"hosts": ["a"], "port": 9042})
    assert (config.problems, config.kvs["hosts"]) == ([], ["a"])


def test_before_0_159_1_cql_had_a_port_of_its_own_and_no_hosts(cassandra):
    servers = "    servers: {type: cqlCapable, hosts: [a, b], cqlPort: 9043, thriftPort: 9161}\n"
    text = cassandra.replace(SERVERS, servers)
    kvs = read_config(text, version="0.159.0").kvs
    assert (kvs["hosts"], kvs["port"], kvs["thrift_port"]) == (["a", "b"], 9043, 9161)
    problems = pairs(read_config(text, version="0.159.1"))
    assert any(code == "config-invalid" and re.search(r"servers\b.*\b3\b", found) for code, found in problems)


@pytest.mark.parametrize(
    ("install", "kind", "version", "hosts"),
    [
        (SERVERS, "cassandra", None, ["cassandra1"]),
        (SERVERS, "cassandra", "0.400.0", ["cassandra1"]),
        ("", "cassandra", None, ["new"]),
        ("    servers: null\n", "CassandraKeyValueServiceRuntimeConfig", None, ["new"]),
        ("    servers: []\n", "cassandra", "0.615.0", ["new"]),
        ("    servers: []\n", "cassandra", "0.616.0", None),
        ("", "acme", None, None),  # AtlasDB passes over a block of another type
    ],
)
def test_the_servers_of_the_install_configuration_win(cassandra, install, kind, version, hosts):
    runtime = f"atlasDbRuntime: {{keyValueService: {{type: {kind}, servers: ['new:9160']}}}}\n"
    config = read_config(cassandra.replace(SERVERS, install), runtime, version=version, harmless_keys=[])
    assert (config.kvs and config.kvs["hosts"]) == hosts


@pytest.mark.parametrize(
    ("keyspace", "namespace", "key"),
    [("    keyspace: ${KEYSPACE}\n", "", "keyspace"), ("", "  namespace: ${NAME}\n", "namespace")],
)
def test_a_keyspace_that_only_the_service_can_resolve_is_given(cassandra, keyspace, namespace, key):
    text = cassandra.replace("    keyspace: myapp\n", keyspace) + namespace
    assert {(code, key in found) for code, found in pairs(read_config(text))} == {("config-secret-encrypted", True)}
    config = read_config(text, overrides={key: "myapp"})
    assert (config.problems, config.mode, config.namespace, config.kvs) == ([], "embedded", "myapp", KVS)


def test_names_in_certificates_are_verified_where_the_service_does_or_the_operator_asks_for_it(cassandra):
    def verifies(lines: str, **overrides) -> bool:
        return read_config(f"{cassandra}    ssl: true\n{lines}", overrides=overrides).kvs["verify_names"]

    assert not verifies("")
    assert verifies("    enableEndpointVerification: yes\n")
    assert not verifies("    enableEndpointVerification: true\n", verify_names=False)
    assert verifies("", validate_certs=True) and verifies("", verify_names=True)
    assert not verifies("", validate_certs=False)


@pytest.mark.parametrize(
    ("key", "value", "settled_by"),
    [
        ("servers", "{type: cqlCapable, thriftHosts: ['a:9160'], cqlHosts: ['b:9042']}", ("hosts", "port")),
        ("namespace", "myapp", ()),
        ("clusterName", "one", ()),
        ("credentials", "{username: a, password: b, scheme: c}", ()),
    ],
)
def test_a_key_that_may_lead_elsewhere_is_named_until_it_is_settled(cassandra, key, value, settled_by):
    text = re.sub(f"(?m)^    {key}:\n(?:      .*\n)+", "", cassandra) + f"    {key}: {value}\n"
    config = read_config(text)
    assert config.kvs is None
    assert [key in problem.found for problem in config.problems] == [True]
    given = {"hosts": ["c"], "port": 9042}
    settled = read_config(text, overrides={key: given[key] for key in settled_by})
    assert bool(settled.problems) is not bool(settled_by)


def test_a_namespace_among_the_keys_of_cassandra_names_nothing_where_a_service_takes_it_at_all(cassandra):
    config = read_config(cassandra + "    namespace: other\n", harmless_keys=["keyValueService.namespace"])
    assert (config.problems, config.namespace, config.kvs) == ([], "myapp", KVS)


def test_address_translation_changes_nothing_and_gets_a_remark_where_it_has_an_effect(cassandra):
    text = cassandra + "    addressTranslation: {10.0.0.1: 'a:9160'}\n"
    old, new = (read_config(text, version=version) for version in ("0.581.0", "0.582.0"))
    assert old.kvs == new.kvs == KVS and "addressTranslation" in old.remarks[0]
    assert read_config(cassandra + "    addressTranslation: {}\n", version="0.581.0").kvs == KVS


def test_a_store_that_asks_for_no_login_has_none(cassandra):
    text = cassandra.replace("    credentials:\n      username: cassandra\n      password: cassandra\n", "")
    assert (read_config(text).problems, read_config(text).kvs["user"]) == ([], None)


def test_the_service_s_own_login_is_kept_beside_the_one_that_the_collection_is_given(cassandra):
    config = read_config(cassandra, overrides={"user": "dba", "password": "other"})
    assert (config.kvs["user"], config.kvs["service_login"]["username"]) == ("dba", "cassandra")
    assert "service_login" not in config.shared()["kvs"]
    encrypted = cassandra.replace("password: cassandra", "password: '${enc:AES:abc}'")
    config = read_config(encrypted, overrides={"user": "dba", "password": "other"})
    assert (config.problems, config.kvs["service_login"]) == ([], None)
    given = {"username": "cassandra", "password": "known"}
    overrides = {"user": "dba", "password": "other", "service_login": given}
    assert read_config(encrypted, overrides=overrides).kvs["service_login"] == given


def test_addresses_that_only_the_controller_knows_are_given_by_overrides(cassandra):
    overrides = {"hosts": ["10.0.0.1", "10.0.0.2"], "port": 19042, "ca_path": "/ca.pem", "tls": True}
    kvs = read_config(cassandra, overrides=overrides).kvs
    assert {key: kvs[key] for key in overrides} == overrides
    assert kvs["thrift_port"] == 9160
    assert read_config(cassandra, overrides={"hosts": "::1, a"}).kvs["hosts"] == ["::1", "a"]


@pytest.mark.parametrize(
    ("before", "after", "code"),
    [
        (SERVERS, "", "config-invalid"),
        (SERVERS, "    servers: []\n", "config-invalid"),
        (SERVERS, "    servers: ['a:9160', 'b:9161']\n", "config-store-unsupported"),
        (SERVERS, "    servers: {type: wireless, hosts: [a]}\n", "config-invalid"),
        (SERVERS, "    servers: ['a:none']\n", "config-invalid"),
        (SERVERS, "    servers: ['a']\n", "config-invalid"),
        (SERVERS, "    servers: ['2001:db8::1']\n", "config-invalid"),
        (SERVERS, "    servers: ['a:99999']\n", "config-invalid"),
        (SERVERS, "    servers: ['${HOST}:9160']\n", "config-secret-encrypted"),
        (SERVERS, "    servers: {type: default, thriftHosts: ['a:9160']}\n", "config-invalid"),
        ("replicationFactor: 3", "ssl: maybe", "config-invalid"),
        ("replicationFactor: 3", "ssl: ${TLS}", "config-secret-encrypted"),
        (SERVERS, "    servers: a\n", "config-invalid"),
        ("password: cassandra", "password: '${enc:AES:abc}'", "config-secret-encrypted"),
        ("username: cassandra", "username: ${USER}", "config-secret-encrypted"),
    ],
)
def test_what_cannot_be_used_is_named(cassandra, before, after, code, snapshot):
    config = read_config(cassandra.replace(before, after))
    assert config.kvs is None
    (found,) = [problem.found for problem in config.problems if problem.code == code]
    assert found == snapshot


@pytest.mark.parametrize(("given", "named"), [({"database": "x"}, "database"), ({"hosts": ["a", "b:9160"]}, "b:9160")])
def test_an_override_of_another_kind_of_store_or_a_host_with_its_port_is_refused(cassandra, given, named):
    ((code, found),) = pairs(read_config(cassandra, overrides=given))
    assert code == "config-invalid" and named in found
