# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.problems import codes, pairs


@pytest.mark.parametrize(
    ("block", "words"),
    [
        ("{type: memory}", "memory"),
        ("{type: jdbc}", "jdbc"),
        ("{type: rocksdb}", "rocksdb"),
        ("{type: relational, ddl: {type: oracle}, connection: {type: oracle, sid: a}}", "oracle"),
        ("{type: relational, ddl: {type: h2}, connection: {type: h2, dbName: a}}", "h2"),
    ],
)
def test_a_store_that_is_not_built_is_unsupported(block, words):
    config = read_config(f"atlasdb:\n  namespace: a\n  keyValueService: {block}\n")
    assert codes(config) == ["config-store-unsupported"]
    assert words in config.problems[0].found.lower()
    assert config.kvs is None


@pytest.mark.parametrize(("key", "override"), [("host", "host"), ("dbLogin", "user")])
def test_what_the_connection_lacks_is_named_until_it_is_given(postgres, key, override):
    text = "".join(row for row in postgres.splitlines(keepends=True) if key not in row)
    config = read_config(text)
    ((code, found),) = pairs(config)
    assert (code, config.kvs) == ("config-invalid", None) and re.search(rf"{key}\b.*\b12\b", found)
    assert read_config(text, overrides={override: "given"}).problems == []


@pytest.mark.parametrize("value", ["${enc:AES:abc}", "'${enc:abc}'", "${DB_PASSWORD}", '"x${enc:abc}"'])
def test_an_encrypted_credential_is_refused_and_an_override_takes_its_place(postgres, value):
    text = postgres.replace('"s3cret"', value)
    ((code, found),) = pairs(read_config(text))
    assert code == "config-secret-encrypted" and "dbPassword" in found
    assert read_config(text, overrides={"password": "a${b}c"}).kvs["password"] == "a${b}c"


def test_overrides_replace_single_keys(postgres):
    overrides = {"hosts": ["a", "b"], "port": 6432, "table_prefix": "p", "ca_path": "/ca.pem", "user": None}
    kvs = read_config(postgres, overrides=overrides).kvs
    assert (kvs["hosts"], kvs["port"], kvs["table_prefix"], kvs["ca_path"]) == (["a", "b"], 6432, "p", "/ca.pem")
    assert kvs["user"] == "palantir"


@pytest.mark.parametrize("port", ["${PORT}", "http", 0, True])
def test_a_given_port_that_is_none_is_refused(postgres, port):
    assert codes(read_config(postgres, overrides={"port": port})) == ["config-invalid"]


@pytest.mark.parametrize(
    ("before", "after", "code"),
    [
        *(("5433", port, "config-invalid") for port in ("0", "65536", "http", "-1", "54 32")),
        ("ddl:\n      type: postgres", "ddl: {type: oracle}", "config-invalid"),
        ("ddl:\n      type: postgres", "ddl: 5", "config-invalid"),
        ("type: relational", "type: ${STORE}", "config-secret-encrypted"),
    ],
)
def test_a_store_that_cannot_be_read_is_refused(postgres, before, after, code):
    config = read_config(postgres.replace(before, after))
    assert (codes(config), config.kvs) == ([code], None)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("host: db.example", "host: 0123"),
        ("port: 5433", "port: 05432"),
        ("port: 5433", "port: 0x1538"),
        ("dbName: orders", "dbName: no"),
        ("dbName: orders", "dbName: *name"),
        ("dbLogin: palantir", "dbLogin: 1e3"),
        ('dbPassword: "s3cret"', "dbPassword: 007"),
        ("ddl:\n", "ddl:\n      tablePrefix: on\n"),
    ],
)
def test_what_atlasdb_reads_as_another_text_is_refused(postgres, before, after, snapshot):
    config = read_config(f"name: &name orders\n{postgres}".replace(before, after))
    assert codes(config) == ["config-invalid"]
    assert [config.problems[0].found, config.problems[0].do] == snapshot
    assert "007" not in config.problems[0].found


def test_a_port_in_quotes_is_decimal_and_may_have_blanks_around_it(postgres):
    assert read_config(postgres.replace("5433", "' 05432 '")).kvs["port"] == 5432


def test_a_connection_that_is_no_block_is_invalid():
    config = read_config("atlasdb:\n  namespace: a\n  keyValueService: {type: relational, connection: 5}\n")
    assert codes(config)[-1] == "config-invalid"


def test_a_block_given_by_an_alias_is_read_through_it():
    text = """\
shared: &db {type: postgres, host: db, dbName: orders, dbLogin: u, dbPassword: p}
atlasdb:
  keyValueService: {type: relational, ddl: {type: postgres}, connection: *db}
"""
    assert read_config(text).kvs["database"] == "orders"


def test_a_password_that_yaml_has_read_as_part_of_a_key_is_not_repeated(postgres):
    in_the_file = postgres.replace("dbLogin:", '"dbPassword:hunter2":\n      dbLogin:')
    for config in (read_config(in_the_file), read_config(postgres, overrides={"password:hunter2": None})):
        (problem,) = config.problems
        assert "assword:..." in problem.found and "hunter2" not in f"{problem} {problem.do}"
