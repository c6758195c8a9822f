# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A key that nobody knows is refused by its name, wherever it could decide which store is meant."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config import known_keys
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.problems import pairs

RUNTIME = "atlasdb: {keyValueService: {type: relational, dbPassword: new, dbLogin: other}}\n"


@pytest.mark.parametrize(
    ("before", "key"),
    [("    ddl:", "schema"), ("      type: postgres", "ddl.timestampTable"), ("      host", "connection.db-name")],
)
def test_an_unknown_key_is_refused_until_it_is_declared_harmless(postgres, before, key):
    indent, name, key = before.removesuffix(before.lstrip()), key.rpartition(".")[2], f"keyValueService.{key}"
    text, line = postgres.replace(before, f"{indent}{name}: z\n{before}", 1), postgres.split(before)[0].count("\n") + 1
    config = read_config(text)
    (problem,) = config.problems
    assert problem.code == "config-invalid" and key in problem.found and re.search(rf"\b{line}\b", problem.found)
    assert config.kvs is None and key in problem.do and known_keys.HARMLESS_KEYS_VARIABLE in problem.do
    config = read_config(text, harmless_keys=[key, "another"])
    assert (config.problems, config.harmless_keys, config.kvs["database"]) == ([], [key], "orders")


@pytest.mark.parametrize(
    ("line", "key"),
    [
        ("connectionParameters: {application_name: orders}", "connectionParameters.application_name"),
        ("connectionParameters: {currentschema: z}", "connectionParameters.currentschema"),
        ("hikariProperties: {user: o, password: p, cachePrepStmts: true}", "hikariProperties.cachePrepStmts"),
        ("url: jdbc:postgresql://db.example/orders?useSSL=false", "url.useSSL"),
        ("connectionParameters: {authenticationPluginClassName: x.Y}", "connectionParameters.authenticationPlugin"),
        ("connectionParameters: {sslpassword: hunter2}", "connectionParameters.sslpassword"),
    ],
)
def test_a_parameter_that_cannot_lead_to_another_store_gets_a_remark(postgres, line, key):
    config = read_config(f"{postgres}      {line}\n")
    (remark,) = config.remarks
    assert f"keyValueService.connection.{key}" in remark and "hunter2" not in remark
    assert (config.problems, config.kvs["database"], config.kvs.get("search_path")) == ([], "orders", None)


def test_a_parameter_whose_name_is_a_placeholder_may_be_any(postgres):
    config = read_config(f"{postgres}      connectionParameters: {{'${{NAME}}': z}}\n")
    assert (config.kvs, config.remarks, len(config.problems)) == (None, [], 1)


@pytest.mark.parametrize(("indent", "key"), [("  ", "<<"), ("      ", "keyValueService.connection.<<")])
def test_a_block_that_is_merged_into_another_is_refused_since_atlasdb_does_not_merge(postgres, indent, key):
    text = f"shared: &shared {{namespace: other}}\n{postgres}{indent}<<: *shared\n"
    ((code, found),) = pairs(read_config(text))
    assert (code, f" {key}, " in found) == ("config-invalid", True)
    assert read_config(text, harmless_keys=[key]).kvs["database"] == "orders"


def test_a_null_is_a_text_for_old_clients(postgres):
    text = postgres.replace("ddl:\n", "ddl:\n      tablePrefix: null\n")
    for version in (None, "0.107.0"):
        assert read_config(text, version=version).problems == []
    ((code, found),) = pairs(read_config(text, version="0.106.0"))
    assert code == "config-invalid" and "keyValueService.ddl.tablePrefix" in found and "null" in found
    assert read_config(text.replace("null", ""), version="0.106.0").problems == []


def test_an_unknown_key_of_the_runtime_configuration_is_refused(postgres):
    assert "keyValueService.dbLogin," in read_config(postgres, RUNTIME).problems[0].found
    assert read_config(postgres, RUNTIME.replace("relational", "ours")).problems == []


@pytest.mark.parametrize("name", ["dataKeyValueService", "transactionKeyValueService"])
def test_a_second_store_is_refused(postgres, name):
    block = f"{name}: {{type: relational}}"
    for files in ((f"{postgres}  {block}\n",), (postgres, f"atlasdb: {{{block}}}\n")):
        ((code, found),) = pairs(read_config(*files))
        assert (code, name in found) == ("config-store-unsupported", True)


def test_connections_that_clients_share_may_be_those_of_another_hikari_properties(postgres):
    text = postgres.replace("    type: relational\n", "    type: relational\n    sharedResourcesConfig: {}\n")
    assert read_config(text).problems == []
    text += "      hikariProperties: {user: o, password: p}\n"
    ((code, found),) = pairs(read_config(text))
    assert (code, "sharedResourcesConfig" in found) == ("config-store-unsupported", True)
    assert read_config(text, harmless_keys=["keyValueService.sharedResourcesConfig"]).kvs["user"] == "o"


def test_a_service_may_keep_keys_of_its_own_beside_atlasdb_s(postgres):
    assert read_config(f"{postgres}  mail: {{user: a}}\n", "atlasdb: {sweep: {}, ours: 1}\n").problems == []


def test_no_key_is_in_two_lists():
    def blocks(keys):
        yield keys
        for inner in keys.nested.values():
            for each in inner.values() if isinstance(inner, dict) else [inner]:
                yield from blocks(each)

    for keys in (*blocks(known_keys.INSTALL_KEYS), *blocks(known_keys.RUNTIME_KEYS), known_keys.DRIVER_PARAMETERS):
        names = [*keys.followed, *keys.ignored, *keys.refused]
        assert len(names) == len(set(names))
        assert set(keys.nested) <= set(names) or not keys.is_closed
