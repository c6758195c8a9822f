# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.namespaces import OVERRIDE
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import to_timelock
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.problems import codes, pairs

SERVERS = "serversList: {servers: ['https://tl1:8421', 'https://tl2:8421'], sslConfiguration: {trustStorePath: t.jks}}"


def test_a_service_without_blocks_is_embedded_and_its_password_is_not_shown(postgres):
    config = read_config(postgres + "  leader:\n  timelock: ~\n  lock: null\n", "# nothing yet\n")
    assert (config.problems, config.mode, config.root, config.runtime_root) == ([], "embedded", "/atlasdb", None)
    assert (config.namespace, config.namespace_explicit) == ("orders", False)
    assert config.kvs["password"] == "s3cret" and "s3cret" not in repr(config)


def test_a_leader_block_is_embedded_too_and_each_leader_counts_once(postgres, leader):
    config = read_config(postgres + leader)
    assert (config.mode, config.leader_count, config.problems) == ("leader", 3, [])
    again = "      - https://orders-2:3828\n"
    assert read_config(postgres + leader.replace(again, again * 2)).leader_count == 3


def test_how_often_it_writes_down_a_timestamp_is_told_as_it_is_written(postgres):
    assert read_config(postgres).punch_interval is None
    assert read_config(postgres + "  punchIntervalMillis: 3600000\n").punch_interval == "3600000"


def test_remote_blocks_are_refused_with_the_servers_that_they_name(postgres):
    blocks = "  lock: {servers: ['http://host1:3828/api']}\n  timestamp: {servers: ['http://host1:3828/api', 'http://host2:3828/api']}\n"
    config = read_config(postgres + blocks)
    assert config.mode == "remote"
    assert config.remote_timestamp_servers == ["http://host1:3828/api", "http://host2:3828/api"]
    assert codes(config) == ["config-remote-timestamps"]


def test_the_runtime_list_wins_over_the_install_list(postgres):
    install = postgres + "  timelock: {serversList: {servers: ['https://old:1']}}\n"
    config = read_config(install, "atlasdb-runtime: {timelockRuntime: {" + SERVERS + "}}\n")
    assert config.timelock.servers == ["https://tl1:8421", "https://tl2:8421"]
    assert (config.timelock.shape, config.runtime_root, config.runtime_in) == ("runtime", "/atlasdb-runtime", "runtime")


@pytest.mark.parametrize(
    ("version", "mode"), [(None, "timelock"), ("0.75.0", "timelock"), ("0.74.0", "embedded"), ("0.67.0", "embedded")]
)
def test_a_runtime_block_alone_moves_a_client_only_from_0_75_on(postgres, version, mode):
    text = postgres + "atlasDbRuntime:\n  timelockRuntime: {" + SERVERS + "}\n"
    assert read_config(text, version=version).mode == mode


def test_a_held_file_is_known_by_its_first_line():
    for text in ("# held by atlasdb.timelock\nheld: {}\n", "\ufeff# held by atlasdb.timelock\r\nheld: {}\r\n"):
        config = read_config(text)
        assert (config.mode, config.namespace, config.problems) == ("held", None, [])
    assert read_config("# not held by atlasdb.timelock\nheld: {}\n").mode is None


@pytest.mark.parametrize(
    "rest",
    [
        "  leader: {leaders: [a]}\n  timelock: {}\n",
        "  leader: {leaders: [a]}\n  lock: {servers: [b]}\n  timestamp: {servers: [b]}\n",
        "  timelock: {" + SERVERS + "}\n  lock: {servers: [b]}\n  timestamp: {servers: [b]}\n",
        "  lock: {servers: [b]}\n",
        "  leader: {leaders: []}\n",
        "  leader: {leaders: [a]}\natlasDbRuntime: {timelockRuntime: {" + SERVERS + "}}\n",
        "  timelock: {}\n",
        "  leader: yes\n",
        "  leader: {leaders: {a: b}}\n",
        "  namespace: [orders]\n",
    ],
)
def test_what_the_client_would_not_start_with_is_invalid(postgres, rest, snapshot):
    assert [found for code, found in pairs(read_config(postgres + rest)) if code == "config-invalid"] == snapshot


@pytest.mark.parametrize("text", ["a: [", "a: 1\na: 2\n", "server: {port: 1}\n", "", "- atlasdb\n", "just words\n"])
def test_a_file_without_one_block_is_invalid_and_not_an_exception(text):
    config = read_config(text)
    assert codes(config) == ["config-invalid"]
    assert (config.mode, config.kvs) == (None, None)


def test_two_candidates_are_named_and_a_root_decides(postgres):
    text = postgres + "other:\n  atlas:\n    namespace: b\n    keyValueService: {type: memory}\n"
    config = read_config(text)
    assert codes(config) == ["config-invalid"]
    assert "/atlasdb, /other/atlas" in config.problems[0].found
    assert read_config(text, root="/atlasdb").problems == []
    assert read_config(text, root="other.atlas").namespace == "b"


def test_a_root_that_is_not_there_is_invalid(postgres):
    for root in ("/atlas", "/server/applicationConnectors/0", "/atlasdb/keyValueService/type/x"):
        assert codes(read_config(postgres, root=root)) == ["config-invalid"]


@pytest.mark.parametrize("root", [None, "/", "/com.acme.db", "/config/real/atlasdb", "config.real.atlasdb"])
def test_the_block_may_stand_anywhere(root, cassandra):
    block = cassandra.split("\n", 1)[1]
    if root == "/":
        text = "".join(line[2:] for line in block.splitlines(keepends=True))
    elif root == "/com.acme.db":
        text = "com.acme.db:\n" + block
    else:
        deeper = "".join("    " + line for line in block.splitlines(keepends=True))
        text = "config:\n  atlasdb:\n    notAnAtlas: configuration\n  real:\n    atlasdb:\n" + deeper
    for given in (root, None):
        config = read_config(text, root=given)
        assert (config.namespace, config.store) == ("myapp", "cassandra")


def test_nested_install_and_runtime_in_one_file_are_told_apart():
    text = """\
install:
  atlas:
    keyValueService:
      type: relational
      ddl: {type: postgres}
      connection: {type: postgres, host: db, dbName: orders, dbLogin: u, dbPassword: old}
runtime:
  atlas:
    keyValueService: {type: relational, dbPassword: new}
"""
    config = read_config(text)
    assert (config.root, config.runtime_root, config.runtime_in) == ("/install/atlas", "/runtime/atlas", "install")
    assert config.kvs["password"] == "new"
    assert config.kvs["port"] == 5432


@pytest.mark.parametrize("above", [(), ("live",), ("live", "store")])
def test_a_block_of_a_runtime_file_with_a_store_is_the_one_whatever_its_name(postgres, above):
    lines = [*above, "keyValueService", "{type: relational, dbPassword: new}"]
    runtime = ":\n".join("  " * depth + line for depth, line in enumerate(lines))
    config = read_config(postgres, runtime)
    assert (config.runtime_root, config.kvs["password"]) == ("/" + "/".join(above), "new")


def test_two_runtime_blocks_are_invalid_unless_one_is_named(postgres, snapshot):
    runtime = "atlasdb-runtime: {sweep: {enabled: true}}\natlasdb: {sweep: {enabled: true}}\n"
    assert read_config(postgres, runtime).problems[0].found == snapshot
    assert read_config(postgres, runtime, runtime_root="/atlasdb").problems == []


@pytest.mark.parametrize("name", ["a.b", "''", "a" * 101, "leader"])
def test_a_namespace_that_timelock_cannot_serve_is_illegal(postgres, name):
    text = postgres.replace("dbName: orders", f"dbName: {name}")
    for one in (text, text + f"  namespace: {name}\n"):
        assert "config-namespace-illegal" in codes(read_config(one))


def test_a_keyspace_of_cassandra_holds_no_dash(cassandra):
    config = read_config(cassandra.replace("keyspace: myapp", "keyspace: my-app"))
    assert "config-namespace-illegal" in codes(config)


def test_the_stores_own_namespace_counts_before_its_dbname(postgres):
    text = postgres.replace("    type: relational\n", "    type: relational\n    namespace: globe\n")
    assert read_config(text).namespace == "globe"
    assert codes(read_config(text + "  namespace: orders\n")) == ["config-namespace-mismatch"]
    assert read_config(text + "  namespace: globe\n").problems == []


def test_a_timelock_client_that_differs_is_a_mismatch(postgres):
    timelock = "  timelock: {client: other, " + SERVERS + "}\n"
    assert codes(read_config(postgres + "  namespace: orders\n" + timelock)) == ["config-namespace-mismatch"]
    config = read_config(postgres + timelock)
    assert (codes(config), config.namespace) == (["config-namespace-mismatch"], "other")
    assert (config.mode, config.timelock.client, config.timelock.shape) == ("timelock", "other", "install")


def test_a_service_without_any_name_is_invalid(cassandra, snapshot):
    config = read_config(cassandra.replace("    keyspace: myapp\n", ""))
    assert codes(config)[0] == "config-invalid"
    assert config.problems[0].found == snapshot


def test_nodes_of_one_service_agree_although_local_server_and_password_differ(postgres, leader):
    one = read_config(postgres + leader)
    two = read_config(
        postgres.replace("s3cret", "other")
        + leader.replace("localServer: https://orders-1", "localServer: https://orders-2")
    )
    assert one.shared() == two.shared()
    assert "s3cret" not in repr(one.shared())
    for old, new in (("dbName: orders", "dbName: order"), ("port: 5433", "port: 5432"), ("db.example", "db2.example")):
        assert read_config(postgres.replace(old, new) + leader).shared() != one.shared()
    assert read_config(postgres).shared() != one.shared()


def test_nodes_agree_that_name_the_same_hosts_in_another_order_or_have_their_certificates_elsewhere(
    postgres, cassandra
):
    servers = [cassandra.replace("cassandra1:9160", f"{one}:9160\n      - {two}:9160") for one, two in ("aB", "ba")]
    assert read_config(servers[0]).shared() == read_config(servers[1]).shared()
    paths = [f"{postgres}      connectionParameters: {{sslcert: /{name}.pem, sslkey: /{name}.key}}\n" for name in "ab"]
    assert read_config(paths[0]).shared() == read_config(paths[1]).shared()
    assert read_config(servers[0]).shared() != read_config(cassandra).shared()


def test_nodes_with_logins_of_their_own_are_not_of_one_service_whoever_looks(postgres):
    dba = {"user": "dba", "password": "p"}
    one, two = (read_config(text, overrides=dba) for text in (postgres, postgres.replace("palantir", "other")))
    assert one.shared()["kvs"] == two.shared()["kvs"]
    assert one.shared() != two.shared()


def test_a_mistake_in_the_runtime_file_is_told_from_one_in_the_install_file(postgres):
    names = {"names": ("/install.yml", "/runtime.yml")}
    assert "/runtime.yml" in read_config(postgres, "a: [", **names).problems[0].found
    assert "/runtime.yml" not in read_config("a: [", "a: 1\n", **names).problems[0].found
    assert read_config(postgres, "a: [").problems[0].found != read_config("a: [", "a: 1\n").problems[0].found


def test_a_runtime_block_of_any_name_is_known_by_what_it_holds(postgres):
    config = read_config(postgres + "live:\n  settings:\n    timelockRuntime: {" + SERVERS + "}\n")
    assert (config.mode, config.runtime_root) == ("timelock", "/live/settings")


@pytest.mark.parametrize(
    ("before", "after", "given", "namespace"),
    [
        ("dbName: orders", "dbName: ${DB}", {"database": "shop"}, "shop"),
        ("dbName: orders", "dbName: '${enc:a}'", {"database": "shop"}, "shop"),
        ("atlasdb:\n", "atlasdb:\n  namespace: ${NAME}\n", {"namespace": "orders"}, "orders"),
        ("dbName: orders", "dbName: 007", {"database": "7"}, "7"),
    ],
)
def test_a_namespace_that_the_file_does_not_tell_is_given_and_written_down(
    postgres, timelock, before, after, given, namespace
):
    text = postgres.replace(before, after)
    config = read_config(text)
    assert (config.namespace, config.kvs and config.kvs["database"]) in ((None, None), (None, "orders"))
    ((code, _found),) = pairs(config)
    assert code == ("config-invalid" if "007" in after else "config-secret-encrypted")
    assert next(iter(given)) in config.problems[0].do or code == "config-invalid"
    config = read_config(text, overrides=given)
    assert (config.namespace, config.namespace_explicit, config.problems) == (namespace, False, [])
    new = to_timelock(text, version="0.905.0", timelock=timelock, overrides=given).install_text
    assert f'\n  namespace: "{namespace}"\n' in new
    assert read_config(new, overrides=given).namespace == namespace


@pytest.mark.parametrize("given", [{"database": 7}, {"namespace": False}, {"database": 7, "namespace": "007"}])
def test_a_given_namespace_that_ansible_has_read_as_no_text_is_to_be_quoted(postgres, given, snapshot):
    config = read_config(postgres.replace("dbName: orders", "dbName: ${DB}"), overrides=given)
    assert config.namespace is None
    assert [problem.do for problem in config.problems] == snapshot


def test_a_given_namespace_does_not_replace_one_that_the_file_tells(postgres):
    assert read_config(postgres, overrides={"namespace": "shop"}).namespace == "orders"


@pytest.mark.parametrize(
    ("words", "problems"),
    [
        (["true", "True", "yes", "on", "1", "'True'"], []),
        (["false", "No", "off", "0", "~"], ["config-namespace-mismatch"]),
        (["y", "'yes'", "'1'", "tRuE", "1e3", "maybe"], ["config-invalid"]),
    ],
)
def test_truth_is_read_as_the_client_reads_it_and_what_is_neither_true_nor_false_is_refused(postgres, words, problems):
    for word in words:
        assert codes(read_config(f"{postgres}  namespace: shop\n  {OVERRIDE}: {word}\n")) == problems, word
    allowed = read_config(f"{postgres}  namespace: shop\n  {OVERRIDE}: true\n")
    assert (allowed.namespace, allowed.kvs["database"]) == ("shop", "orders")
