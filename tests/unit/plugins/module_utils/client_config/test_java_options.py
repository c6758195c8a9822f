# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.java import parse_config_override_options

STORE = "dw.atlasdb.keyValueService."
@pytest.mark.parametrize(
    ("store", "option", "overrides"),
    [
        ("postgres", "connection.host", {"host": "db-2"}),
        ("postgres", "connection.port", {"port": 5434}),
        ("postgres", "connection.dbPassword", {"password": "other"}),
        ("postgres", "connection.dbLogin", {"user": "other", "service_user": "other"}),
        ("postgres", "ddl.tablePrefix", {"table_prefix": "x_"}),
        ("postgres", "connection.dbName", {"database": "orders"}),
        ("postgres", "connection.url", {"hosts": ["db-2"], "port": 5434, "database": "other"}),
        ("cassandra", "servers", {"hosts": ["b"]}),
        ("cassandra", "servers[0]", {"hosts": ["b"]}),
        ("cassandra", "credentials.username", {"user": "b"}),
        ("cassandra", "credentials.password", {"password": "b"}),
        ("cassandra", "keyspace", {"keyspace": "myapp"}),
        ("cassandra", "ssl", {"tls": True}),
        ("cassandra", "enableEndpointVerification", {"verify_names": True}),
    ],
)
def test_an_option_that_replaces_a_value_is_named_until_that_is_given(request, store, option, overrides):
    text = request.getfixturevalue(store)
    config = read_config(text, java_options=[STORE + option])
    assert config.kvs is None and {STORE + option in problem.found for problem in config.problems} == {True}
    settled = read_config(text, java_options=[STORE + option], overrides=overrides)
    given = {"hosts": [overrides["host"]]} if "host" in overrides else overrides
    assert settled.problems == [] and given.items() <= settled.kvs.items()
    others = read_config(text).kvs.keys() - {*given, "service_login"}
    assert all(settled.kvs[key] == read_config(text).kvs[key] for key in others)


def test_one_that_gives_another_namespace_than_the_file_is_not_settled(cassandra, postgres):
    for text, option, overrides in (
        (cassandra, "keyspace", {"keyspace": "other"}),
        (postgres, "connection.dbName", {"database": "other"}),
    ):
        config = read_config(text, java_options=[STORE + option], overrides=overrides)
        assert [problem.code for problem in config.problems] == ["config-invalid"]
        assert config.kvs is None


@pytest.mark.parametrize(
    "option",
    [
        "dw.atlasdb.leader.quorumSize",
        "dw.atlasdb.timelock.serversList.servers[0]",
        "dw.atlasdb.keyValueService.connection.url",
        "dw.atlasdb.keyValueService.connection.hikariProperties.user",
        "dw.atlasdb.keyValueService.connection.connectionParameters.socketFactory",
        "dw.atlasdb.keyValueService.connection.newInThisVersion",
        "dw.atlasdbRuntime.keyValueService.dbPassword",
        "dw.runtime.timelockRuntime.serversList.servers",
        "orders.atlasdb.keyValueService.connection.host",
        "atlasdb.keyValueService.connection.host",
        "socksProxyHost",
        "jdk.net.hosts.file",
        "sun.net.spi.nameservice.provider.1",
        "hikaricp.configurationFile",
    ],
)
def test_whatever_may_lead_elsewhere_is_named_until_it_is_declared_harmless(postgres, option):
    config = read_config(postgres, java_options=[option])
    assert config.kvs is None
    assert any(option in problem.found for problem in config.problems)
    settled = read_config(postgres, java_options=[option], harmless_keys=[option])
    assert (settled.problems, settled.harmless_keys) == ([], [option])
    assert settled.kvs == read_config(postgres).kvs


@pytest.mark.parametrize(
    "option",
    [
        "dw.atlasdb.keyValueService.connection.maxConnections",
        "dw.atlasdb.keyValueService.ddl.poolSize",
        "dw.atlasdb.initializeAsync",
        "dw.orders.currency",
        "dw.database.url",
    ],
)
def test_ordinary_options_change_nothing(postgres, option):
    assert read_config(postgres, java_options=[option]) == read_config(postgres)


def test_settings_for_pools_of_databases_are_ordinary_on_cassandra(cassandra):
    assert read_config(cassandra, java_options=["hikaricp.configurationFile"]) == read_config(cassandra)


def test_the_runtime_block_counts_where_it_is_in_the_same_file(postgres):
    runtime = "runtime:\n  atlasdb:\n    keyValueService: {type: relational, dbPassword: new}\n"
    options = ["dw.runtime.atlasdb.keyValueService.dbPassword"]
    assert options[0] in read_config(postgres + runtime, java_options=options).problems[0].found
    given = read_config(postgres + runtime, java_options=options, overrides={"password": "x"})
    assert (given.problems, given.kvs["password"]) == ([], "x")
    assert not read_config(postgres + runtime, java_options=["dw.runtime.atlasdb.sweep.enabled"]).problems


@pytest.mark.parametrize(
    ("option", "path"),
    [
        ("dw.metrics-store.atlasdb.leader.localServer", ["metrics-store", "atlasdb"]),
        ("dw.admin-db.leader.localServer", ["admin-db"]),
        ("dw.admin.db.leader.localServer", ["admin", "db"]),
        ("app.atlasdb.namespace", ["atlasdb"]),
        ("app.atlasdb.timelock.client", ["atlasdb"]),
        ("my.app.leader.quorumSize", []),
    ],
)
def test_an_option_is_seen_wherever_dropwizard_would_apply_it_to_atlasdbs_block(postgres, option, path):
    document = yaml.safe_load(postgres)["atlasdb"]
    for key in reversed(path):
        document = {key: document}
    seen = parse_config_override_options(f"java -D{option}=x -Ddw.server.port=1 -Dlog.timestamps=true -jar a.jar")
    assert seen == [option]
    (problem,) = read_config(yaml.safe_dump(document), java_options=seen).problems
    assert option in problem.found
