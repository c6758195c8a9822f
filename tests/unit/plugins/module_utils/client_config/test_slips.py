# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Usual slips in a node's file, and in what the inventory says of it."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import _name_file, describe
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import (
    TimelockBlock,
    tls_problems,
    to_timelock,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import Finding
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.conftest import POSTGRES
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.problems import pairs
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

TRUST = {"trust_store_path": "/trust.jks"}
CASSANDRA = """atlasdb:
  keyValueService:
    type: cassandra
    keyspace: orders
    credentials: {username: orders, password: secret}
    servers:
      type: cqlCapable
      thriftHosts: ${THRIFT}
      cqlHosts: ${CQL}
"""


@pytest.mark.parametrize(("size", "quorum"), [("2", 2), ("${QUORUM}", 0)])
def test_a_placeholder_may_stand_for_the_whole_list_of_leaders(size, quorum):
    text = f"{POSTGRES}  leader:\n    quorumSize: {size}\n    leaders: ${{LEADERS}}\n"
    config = read_config(text)
    assert (config.problems, config.mode, config.leader_count, config.quorum) == ([], "leader", 0, quorum)
    moved = to_timelock(text, None, version="0.905.0", timelock=TimelockBlock(["https://tl:8421"], TRUST))
    assert "LEADERS" not in moved.install_text


def test_a_placeholder_for_a_whole_list_of_hosts_is_settled_by_the_inventory(snapshot):
    (problem,) = read_config(CASSANDRA).problems
    assert problem.do == snapshot
    assert read_config(CASSANDRA, overrides={"hosts": ["db"]}).kvs["hosts"] == ["db"]


@pytest.mark.parametrize(
    ("text", "key", "value"),
    [
        (POSTGRES, "port", "x"),
        (POSTGRES, "validate_certs", "maybe"),
        (POSTGRES, "hosts", "postgres://dba:hunter2@db/orders"),
        (CASSANDRA, "tls", "required"),
        (CASSANDRA, "service_login", {"user": "orders", "password": "hunter2"}),
    ],
)
def test_a_wrong_override_is_not_blamed_on_the_nodes_file(text, key, value):
    (problem,) = read_config(text, overrides={key: value}).problems
    assert key in problem.found and "atlasdb_kvs_overrides" in problem.found and "hunter2" not in problem.found
    assert "atlasdb_kvs_overrides" in problem.do


@pytest.mark.parametrize(
    ("server", "do"),
    [
        ("https://ops:hunter2@tl:8421", "https://HOST:PORT"),
        ('["https://tl:8421"', "URL,URL,URL"),
        ("https://tl-1:8421 https://tl-2:8421", "URL,URL,URL"),
    ],
)
def test_a_server_that_is_no_url_is_refused_with_the_right_form_and_without_a_password(server, do):
    refusal = refused(to_timelock, POSTGRES, None, version="0.905.0", timelock=TimelockBlock([server], TRUST))
    assert do in refusal.do and "hunter2" not in str(refusal)


@pytest.mark.parametrize(
    ("ssl", "keys"),
    [
        ({"trustStoreType": "P12", "keyStoreType": "crt"}, ["trustStoreType", "keyStoreType"]),
        ({"trustStorePath": "~/trust.jks"}, ["trustStorePath"]),
        ({"keyStorePath": "/key.jks", "keyStorePassword": None}, ["keyStorePassword"]),
        ({"keyStorePath": "/key", "keyStoreType": "JKS"}, ["keyStorePassword"]),
        ({"keyStorePath": "/key.jks", "keyStorePassword": "secret", "trustStoreType": "PEM"}, []),
        ({"keyStorePath": "/key.pem", "keyStoreType": "pem", "trustStoreType": "${TYPE}"}, []),
    ],
)
def test_tls_settings_with_which_no_client_starts_are_named(ssl, keys):
    assert [problem.found.split()[0] for problem in tls_problems(ssl)] == keys


def test_a_missing_runtime_file_is_blamed_on_its_own_variable():
    install = {"exists": True, "content_b64": "", "is_symlink": False, "is_mount": False, "writable": {"ok": True}}
    files = {"install": install, "runtime": {"exists": False, "path": "/runtime.yml"}}
    (problem,) = describe({"hold": None, "files": files}, {})["problems"]
    assert "atlasdb_runtime_config_path" in problem["do"]


def test_blocks_that_exclude_each_other_are_named_with_file_and_line():
    runtime = "timelockRuntime:\n  serversList: {servers: ['https://tl:8421']}\n"
    config = read_config(f"{POSTGRES}  leader: {{leaders: [a]}}\n", runtime, names=("/install.yml", "/runtime.yml"))
    ((_code, found),) = pairs(config)
    assert re.search(r"\b2\b.*/runtime.yml", found)


@pytest.mark.parametrize(
    ("problem", "named"),
    [
        ("sslmode is wrong.", "/etc/install.yml: sslmode is wrong."),
        ("a is no block (line 2 of /etc/runtime.yml).", "a is no block (line 2 of /etc/runtime.yml)."),
        ("/etc/runtime.yml has several YAML documents.", "/etc/runtime.yml has several YAML documents."),
    ],
)
def test_a_problem_gets_the_path_of_the_install_file_only_if_it_names_no_file(problem, named):
    paths = "/etc/install.yml", "/etc/runtime.yml"
    assert _name_file(Finding("config-invalid", problem), paths)["found"] == named
