# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The login of the fence in a configuration: put where the old one stood, and nothing else with it."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.logins import NewLogin
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reversal import Former, to_embedded
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.templated import templated
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import to_timelock
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

NEW = NewLogin("orders_2", 'new: "secret"')
POSTGRES = """\
atlasdb:
  namespace: orders
  keyValueService:
    type: relational
    connection:
      type: postgres
      host: db   # the primary
      dbName: orders
      dbLogin: orders   # ours
      dbPassword: 'old secret'
  leader:
    quorumSize: 1
    leaders: [https://orders-1:8080]
"""
CASSANDRA = """\
atlasdb:
  namespace: orders
  keyValueService:
    type: cassandra
    servers: [c1:9160]
    keyspace: orders
    credentials: {username: orders, password: old secret}
"""
WRITTEN = '"new: \\"secret\\""'
RUNTIME = "atlasDbRuntime:\n  keyValueService:\n    type: relational\n    dbPassword: runtime secret\n"


def migrated(install, timelock, runtime=None, login=NEW):
    about = {"version": "0.905.0", "timelock": timelock, "login": login}
    first = to_timelock(install, runtime, **about)
    assert to_timelock(first.install_text, first.runtime_text, **about).changed_files == []
    return first


def test_it_stands_where_the_old_one_stood_and_the_rest_is_as_without_it_and_no_password_is_shown(timelock):
    plain = migrated(POSTGRES, timelock, login=None).install_text
    got = migrated(POSTGRES, timelock)
    with_login = plain.replace("dbLogin: orders ", 'dbLogin: "orders_2" ').replace("'old secret'", WRITTEN)
    assert got.install_text == with_login
    assert any("/atlasdb/keyValueService/connection" in line and "orders_2" in line for line in got.summary)
    assert "orders_2" in got.diff_redacted and "secret" not in f"{got.diff_redacted} {got.summary} {NEW!r}"
    back = to_embedded(got.install_text, None, Former(POSTGRES), version="0.905.0", timelock=timelock, login=NEW)
    assert back.install_text == POSTGRES


@pytest.mark.parametrize("text", [POSTGRES, CASSANDRA])
@pytest.mark.parametrize("word", ["no", "007", "1e3", "null", "*all", "${x", "a: b #"])
def test_whatever_it_is_called_atlasdb_reads_it_so(text, word, timelock):
    config = read_config(migrated(text, timelock, login=NewLogin(word, word)).install_text)
    assert config.problems == []
    assert (config.login, config.kvs["user"], config.kvs["password"]) == (word, word, word)


@pytest.mark.parametrize("login", [NewLogin("${USER}", "a"), NewLogin("a", "x${enc:a}")])
def test_a_login_that_the_service_would_read_otherwise_is_refused(login, timelock):
    with pytest.raises(Refusal, match="fence-login"):
        migrated(POSTGRES, timelock, login=login)


TEMPLATE = "atlasdb_config_template"
ELSEWHERE = [
    "hikariProperties: {user: orders, password: a}",
    "url: jdbc:postgresql://db:5432/orders?user=orders",
    "url: jdbc:postgresql://db:5432/orders?password=a",
    "url: ${URL}",
]


@pytest.mark.parametrize(
    ("text", "code", "named"),
    [
        *((POSTGRES.replace("dbName", f"{line}\n      dbName"), "config-invalid", TEMPLATE) for line in ELSEWHERE),
        (POSTGRES.replace("old secret", "${enc:abc}"), "config-secret-encrypted", TEMPLATE),
        (POSTGRES.replace("connection:", "connection: &db") + "other: *db\n", "config-invalid", "&db"),
    ],
)
def test_a_login_that_stands_elsewhere_is_encrypted_or_is_shared_is_not_replaced(timelock, text, code, named):
    refusal = refused(migrated, text, timelock)
    assert refusal.code == code and named in str(refusal)


def test_a_password_in_the_runtime_block_which_wins_is_the_one_that_is_replaced(timelock):
    got = migrated(POSTGRES, timelock, RUNTIME)
    assert f"dbPassword: {WRITTEN}" in got.runtime_text and "'old secret'" in got.install_text
    assert 'dbLogin: "orders_2"' in got.install_text


def test_a_configuration_says_its_own_login_whatever_the_controller_uses():
    config = read_config(POSTGRES, overrides={"user": "dba", "password": "x"})
    assert (config.login, config.kvs["user"]) == ("orders", "dba")
    assert "login" not in config.shared()
    assert read_config(POSTGRES.replace("dbLogin: orders", "dbLogin: ${enc:x}")).login is None
    assert read_config(CASSANDRA).login == "orders"


def test_a_login_that_is_not_the_migration_s_stays_on_the_way_back(timelock):
    there = migrated(POSTGRES, timelock, login=None).install_text.replace("dbLogin: orders", "dbLogin: rotated")
    back = to_embedded(there, None, Former(POSTGRES), version="0.905.0", timelock=timelock, login=NEW).install_text
    assert "dbLogin: rotated" in back and "timelock" not in back


@pytest.mark.parametrize(
    ("install", "runtime", "password"),
    [
        (POSTGRES, None, "old secret"),
        (CASSANDRA, None, "old secret"),
        (POSTGRES, RUNTIME, "runtime secret"),
        (POSTGRES + RUNTIME, None, "runtime secret"),
    ],
)
def test_a_rollback_brings_the_old_login_into_files_that_have_changed_since(install, runtime, password, timelock):
    there = migrated(install, timelock, runtime)
    changed = f"{there.install_text}logging: DEBUG\n"
    about = {"version": "0.905.0", "timelock": timelock, "login": NEW}
    back = to_embedded(changed, there.runtime_text, Former(install, runtime), **about)
    kvs = read_config(back.install_text, back.runtime_text).kvs
    assert (kvs["user"], kvs["password"]) == ("orders", password)
    assert "logging: DEBUG" in back.install_text and WRITTEN not in f"{back.install_text}{back.runtime_text}"


@pytest.mark.parametrize("former", [None, Former(POSTGRES.replace("old secret", "${enc:abc}"))])
def test_a_rollback_that_cannot_read_the_old_login_is_refused_until_it_is_written_by_hand(former, timelock):
    there = migrated(POSTGRES, timelock).install_text
    about = {"version": "0.905.0", "timelock": timelock, "login": NEW}
    refusal = refused(to_embedded, there, None, former, **about)
    assert refusal.code == "config-invalid" and "orders_2" in refusal.found
    by_hand = there.replace('"orders_2"', "orders")
    assert read_config(to_embedded(by_hand, None, former, **about).install_text).login == "orders"


@pytest.mark.parametrize(
    "line",
    ["hikariProperties: {{user: {0}, password: {1}}}", "url: jdbc:postgresql://db:5432/orders?user={0}&password={1}"],
)
def test_a_template_may_have_it_wherever_the_service_has_its_login(line, timelock):
    def text(user: str, password: str) -> str:
        return POSTGRES.replace("      dbName", f"      {line.format(user, password)}\n      dbName")

    overrides = {"user": "dba", "password": "x"}
    old, new = text("orders", "a"), migrated(text("orders_2", "b"), timelock, login=None).install_text
    about = {"version": "0.905.0", "timelock": timelock, "overrides": overrides}
    before = read_config(old, overrides=overrides)
    assert templated(before, old, new, None, login=NewLogin("orders_2", "b"), **about).install_text == new
    with pytest.raises(Refusal, match="config-template"):
        templated(before, old, new, None, login=NewLogin("orders_2", "c"), **about)


def test_a_template_has_to_have_it_and_may_have_its_password_encrypted(timelock):
    overrides = {"user": "dba", "password": "x"}
    before = read_config(POSTGRES, overrides=overrides)
    right = migrated(POSTGRES, timelock).install_text
    about = {"version": "0.905.0", "timelock": timelock, "overrides": overrides, "login": NEW}
    assert templated(before, POSTGRES, right, None, **about).install_text == right
    encrypted = right.replace(WRITTEN, '"${enc:abc}"')
    assert templated(before, POSTGRES, encrypted, None, **about).install_text == encrypted
    refusal = refused(templated, before, POSTGRES, migrated(POSTGRES, timelock, login=None).install_text, None, **about)
    assert refusal.code == "config-template" and "orders_2" in refusal.found
