# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a running node would lack at its next start, at the real PostgreSQL, from its file to the plan's finding."""

from __future__ import annotations

import base64
import os
import random
import re
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlencode

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.addresses import split
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import NodeConfig, describe
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.postgres.client import LoginParameters
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.postgres.login_check import check_login_as_service
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import start_trial
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import MIGRATE, WHOLE, ActionPlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks import start_checks
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.login_attempts import try_login_sparingly

from lab import poolers, ports
from lab.cassandra import certificates
from lab.hosts import image
from support.databases.jdbc import jdbc, start_driver
from support.databases.printed import find_statements
from support.faults.samples import some
from support.fleets.fleet import wait_for

__all__ = ["jdbc"]

with_a_jvm = pytest.mark.long("faults")

FILE = """
atlasdb:
  namespace: {database_name}
  keyValueService:
    type: relational
    ddl: {{type: postgres}}
    connection:
      type: postgres
      host: 127.0.0.1
      port: {port}
      dbName: {database_name}
      dbLogin: {name}
      dbPassword: '{password}'
      connectionParameters: {{{parameters}}}
      {more}
"""
AT_EACH_START = (
    "CREATE TABLE dual (id BIGINT)",
    "INSERT INTO dual (id) SELECT 1 WHERE NOT EXISTS ( SELECT id FROM dual WHERE id = 1 )",
    "CREATE TABLE _metadata (table_name VARCHAR(2000) NOT NULL)",
    "CREATE UNIQUE INDEX unique_lower_case__metadata_index ON _metadata (lower(table_name))",
    "CREATE TABLE IF NOT EXISTS _timestamp ( last_allocated int8 NOT NULL )",
    "SELECT last_allocated FROM _timestamp FOR UPDATE",
)
"""After PostgresTableInitializer and InDbTimestampBoundStore of AtlasDB."""
ROTATION = "ALTER ROLE {0} PASSWORD 'rotated'"
DEAD = "127.0.0.3"
FENCE = {"username": "other", "password": "secret"}
RENDERED = {"replicas": 1, "template": {"container": "render"}}
GENERATED = {"named_instead": [{"path": "/install.yml", "named": "/run/install.yml", "is_backup": False}]}


def start_client(database, user=None):
    login = {"user": user or database.name, "password": database.password, "dbname": database.name}
    session = psycopg.connect(host="127.0.0.1", port=database.server.port, autocommit=True, **login)
    try:
        for statement in AT_EACH_START:
            with suppress(psycopg.errors.DuplicateTable):
                session.execute(statement)
    except psycopg.Error:
        session.close()
        raise
    return session


@pytest.fixture
def database(own_database):
    """A database in which a client has started, and is running."""
    with start_client(own_database):
        yield own_database


class Unsupported(Exception):
    """The plan refuses the file before any trial."""


def try_on_node(asked, pid=None):
    login = LoginParameters(*(asked[key] for key in ("username", "password", "database", "sslmode", "ca_path")))
    login = login._replace(session_settings=asked["session_settings"])
    return check_login_as_service([split(server) for server in asked["servers"]], login, pid or os.getpid())


def file_of(database, **changes):
    own = {"name": database.name, "port": database.server.port, "password": database.password, "parameters": ""}
    return FILE.format(**own | {"database_name": database.name, "more": ""} | changes)


def plan(
    database, workload=None, rehearsal=None, new_login=None, is_in_between=False, overrides=(), count=1, facts=(),
    fenced=None, unchecked=None, on_node=try_on_node, probed=(), version="0.905.0", **in_file,
):  # fmt: skip
    """Return the findings for nodes that serve. The collection has an administrator's login.

    ``fenced`` is what the record and the plan know of a fence that has disabled the login in the file.
    """
    file = {"path": "/install.yml", "exists": True, "is_symlink": False, "is_mount": False, "writable": {"ok": True}}
    file["content_b64"] = base64.b64encode(file_of(database, **in_file).encode()).decode()
    probe = dict.fromkeys(("hold", "atlasdb_version", "why_not_startable", "missing_files", "unreadable_files"))
    probe |= {"files": {"install": file, "runtime": None}, "java_options": [], "workload": workload, **dict(probed)}
    probe["process"] = {"running": True, "connected": [f"127.0.0.1:{database.server.port}"]}
    probe["process"]["older_than_file"] = True
    probe["process"]["sockets"] = [{"local": "127.0.0.1:1", "remote": end} for end in probe["process"]["connected"]]
    options = dict.fromkeys(("config_root", "runtime_config_root", "reverse", "rename_to"))
    options |= {"atlasdb_version": version, "new_login": new_login, "reach_unchecked": unchecked}
    options["timelock"] = {"servers": ["https://timelock:8421"], "ssl": {"trustStorePath": "/trust.jks"}}
    administrator = {"user": "postgres", "password": database.server.settings["password"], "sslmode": "prefer"}
    options["kvs_overrides"] = {**administrator, "port": database.server.port, "database": database.name}
    options["kvs_overrides"].update(overrides)
    look = describe(probe, options)
    if look["problems"]:
        raise Unsupported(look["problems"])
    calls, nodes, logins = start_trial.NodeCalls(on_node, lambda paths: {"missing_files": paths}), [], []
    for name in (names := tuple(f"orders-{number + 1}" for number in range(count))):
        trials, left = start_trial.try_starts(look, NodeConfig(probe, options), options, calls)
        nodes.append(Node.of({"name": name, "look": {**look, "start_trials": trials, **dict(facts)}}))
        logins += [{**one, "node": name} for one in left]
    with closing(open_store(look["kvs"])) as store:
        view = {"sessions": store.sessions(), "identity": store.identity()}
        if fenced:
            view |= {"record": {"fence": fenced}, "fence": fenced | {"state": vars(store.login(fenced["old"]))}}
        view |= start_trial.try_store_for_start(store, look["kvs"], logins, nodes, view)
    request = SimpleNamespace(rehearsal=rehearsal, rolls_back_without_timelock=False)
    service = SimpleNamespace(nodes=nodes, store=view, request=request, is_in_between=is_in_between)
    service.can_wait = lambda _plan: not is_in_between
    return start_checks.check_nodes_would_start(service, ActionPlan(MIGRATE, names, (), True, False, False))


def kinds(findings):
    return [finding.kind.value for finding in findings]


CHANGES = (
    ROTATION,
    "ALTER ROLE {0} VALID UNTIL '2020-01-01'",
    "ALTER ROLE {0} NOLOGIN",
    "ALTER ROLE {0} CONNECTION LIMIT 0",
    "ALTER DATABASE {0} CONNECTION LIMIT 0",
    "REVOKE CONNECT ON DATABASE {0} FROM PUBLIC, {0}",
    "ALTER SCHEMA public OWNER TO postgres; REVOKE CREATE ON SCHEMA public FROM PUBLIC, {0}",
    "ALTER TABLE _metadata OWNER TO postgres; GRANT ALL ON _metadata TO {0}",
    "REVOKE INSERT ON dual FROM {0}",
    "REVOKE UPDATE ON _timestamp FROM {0}",
)


@pytest.mark.parametrize(
    ("change", "workload"), [*((one, None) for one in CHANGES), *((one, {"replicas": 1}) for one in some(CHANGES, 2))]
)
def test_a_change_after_which_no_client_starts_is_refused_and_the_printed_statements_mend_it(
    database, change, workload
):
    assert plan(database, workload) == []
    database.run_as_superuser(change.format(database.name))
    with pytest.raises(psycopg.Error):
        start_client(database)
    refusal = next(finding for finding in plan(database, workload) if finding.is_refusal)
    assert refusal.code == "node-would-not-start" and "orders-1" in refusal.found
    assert database.password not in str(refusal)
    if "password authentication failed" not in refusal.found:
        database.run_as_superuser(*find_statements(refusal.do))
        start_client(database).close()
        assert plan(database, workload) == []


def test_a_limit_that_only_the_running_node_fills_is_no_refusal(database):
    database.run_as_superuser(f"ALTER ROLE {database.name} CONNECTION LIMIT 1")
    assert kinds(plan(database)) == ["unchecked"]


@pytest.mark.parametrize("workload", [None, {"replicas": 1}], ids=["host", "workload"])
def test_a_limit_below_the_number_of_nodes_is_refused_only_if_each_has_a_session_of_its_own(database, workload):
    database.run_as_superuser(f"ALTER ROLE {database.name} CONNECTION LIMIT 2")
    assert "refusal" not in kinds(plan(database, workload, count=3))
    database.run_as_superuser(f"ALTER ROLE {database.name} CONNECTION LIMIT -1")
    with start_client(database), start_client(database):
        database.run_as_superuser(f"ALTER ROLE {database.name} CONNECTION LIMIT 2")
        assert "refusal" in kinds(plan(database, workload, count=3))


def test_a_default_role_that_the_login_has_lost_gives_it_no_rights(database):
    login = f"{database.name}_2"
    database.run_as_superuser(
        f"CREATE ROLE {login} LOGIN PASSWORD '{database.password}' IN ROLE {database.name}",
        f"ALTER ROLE {login} SET role TO {database.name}; GRANT CONNECT ON DATABASE {database.name} TO {login}",
    )
    with start_client(database, login):
        assert plan(database, name=login) == []
        database.run_as_superuser(f"REVOKE {database.name} FROM {login}")
        with pytest.raises(psycopg.Error):
            start_client(database, login)
        assert kinds(plan(database, name=login)) == ["refusal"]


def test_a_route_that_a_hook_may_open_only_warns(database):
    assert kinds(plan(database, port=ports.free_port(), facts={"has_stop_hook": True})) == ["note"]
    assert kinds(plan(database, port=ports.free_port(), unchecked="the start opens a tunnel")) == ["unchecked"]


@pytest.mark.parametrize("workload", [None, {"replicas": 1}], ids=["host", "workload"])
def test_the_password_of_a_fenced_login_is_checked_while_it_stays_disabled(own_database, workload):
    fenced = {"old": own_database.name, "new": "other"}
    own_database.run_as_superuser(f"ALTER ROLE {own_database.name} NOLOGIN")
    assert plan(own_database, workload, fenced=fenced) == []
    own_database.run_as_superuser(ROTATION.format(own_database.name))
    assert kinds(plan(own_database, workload, fenced=fenced)) == ["refusal"]


def test_a_password_that_one_nodes_own_pooler_rejects_is_held_only_against_that_node(database):
    def at_own_pooler(asked):
        elsewhere = {**asked, "servers": [f"127.0.0.1:{database.server.port}"], "password": "outdated"}
        return try_login_sparingly(asked, lambda: try_on_node(elsewhere))

    (refusal,) = plan(database, count=3, port=6432, on_node=at_own_pooler)
    assert set(re.findall(r"orders-\d", refusal.found)) == {"orders-1"}
    database.run_as_superuser(ROTATION.format(database.name))
    (refusal,) = plan(database, count=3, port=6432, on_node=at_own_pooler)
    assert set(re.findall(r"orders-\d", refusal.found)) == {"orders-1", "orders-2", "orders-3"}


def test_the_address_and_tls_in_the_file_count_whatever_the_collection_uses(database):
    assert kinds(plan(database, port=ports.free_port())) == ["refusal"]
    assert kinds(plan(database, parameters="sslmode: require")) == ["refusal"]
    refusal, *_others = plan(database, parameters="sslmode: verify-ca, sslrootcert: /gone.pem")
    assert refusal.is_refusal and "/gone.pem" in refusal.found


def test_a_new_login_is_no_remedy_for_an_address_that_is_dead(database):
    assert kinds(plan(database, port=ports.free_port(), new_login=FENCE)) == ["refusal"]


def test_a_file_that_leads_to_another_database_than_the_run_reads_is_refused(database):
    assert kinds(plan(database, database_name="postgres")) == ["refusal"]


def test_a_password_that_only_the_service_can_read_is_said_to_be_unchecked(database):
    assert kinds(plan(database, password="${enc:abc}")) == ["unchecked"]


def test_a_node_with_an_encrypted_password_tries_its_route_with_the_one_that_the_operator_gives(database):
    given = {"password": "${enc:abc}", "overrides": {"user": database.name, "password": database.password}}
    assert kinds(plan(database, **given)) == ["unchecked"]
    assert kinds(plan(database, port=ports.free_port(), **given)) == ["refusal"]


def shown_by_pod(database):
    return {"in_pod": {"install": file_of(database), "runtime": None, "environment": {}}}


@pytest.mark.parametrize("generator", ["init container", "init container of an unread pod", "start script"])
def test_the_word_that_stands_for_the_password_in_a_template_is_neither_sent_nor_refused(database, generator):
    workload, probed = {
        "init container": (RENDERED, shown_by_pod(database)),
        "init container of an unread pod": (RENDERED, {}),
        "start script": (None, GENERATED),
    }[generator]
    assert kinds(plan(database, workload, probed=probed, password="THE-PASSWORD")) == ["unchecked"]
    assert f'authentication failed for user "{database.name}"' not in database.server.log_path.read_text()


def test_a_templates_password_is_tried_if_a_pod_or_a_variable_has_it_too(database):
    assert plan(database, RENDERED, probed=shown_by_pod(database)) == []
    assert plan(database, RENDERED, probed=shown_by_pod(database), new_login=FENCE) == []
    database.run_as_superuser(ROTATION.format(database.name))
    assert kinds(plan(database, RENDERED, probed=shown_by_pod(database))) == ["refusal"]
    variables = {"environment": {"PASSWORD": database.password}}
    assert kinds(plan(database, RENDERED, probed=variables, password="${PASSWORD}")) == ["refusal"]


def test_an_address_or_path_that_a_start_script_may_replace_only_warns(database):
    given = {"probed": GENERATED, "overrides": {"user": database.name, "password": database.password}}
    assert kinds(plan(database, port=ports.free_port(), **given)) == ["note"]
    lost_file = plan(database, parameters="sslmode: verify-ca, sslrootcert: /CONF/ca.pem", **given)
    assert "/CONF/ca.pem" in lost_file[0].found and "refusal" not in kinds(lost_file)
    assert kinds(plan(database, database_name="postgres", **given)) == ["refusal"]


def test_an_old_password_refuses_no_run_that_replaces_it_and_none_that_has_begun(database):
    database.run_as_superuser(ROTATION.format(database.name))
    assert kinds(plan(database, new_login=FENCE)) == kinds(plan(database, is_in_between=True)) == ["note"]
    assert kinds(plan(database, new_login=FENCE, rehearsal=WHOLE)) == ["refusal"]


@pytest.mark.parametrize(("is_right", "failures", "sessions"), [(False, 1, 0), (True, 0, 12)])
def test_twelve_nodes_send_a_wrong_password_once(database, is_right, failures, sessions):
    login = LoginParameters(database.name, database.password if is_right else "old", database.name, "prefer", None)
    asked, calls = {"username": login.user, "password": login.password, "servers": ["db"]}, []

    def on_node():
        calls.append(check_login_as_service([("127.0.0.1", database.server.port)], login, None))
        return calls[-1]

    with ThreadPoolExecutor(12) as pool:
        results = list(pool.map(lambda _node: try_login_sparingly(asked, on_node), range(12)))
    assert [bool(result["denied"]) for result in results] == [not is_right] * 12
    assert sum(len(call["sessions"]) for call in calls) == sessions
    assert database.server.log_path.read_text().count(f'authentication failed for user "{database.name}"') == failures


@pytest.mark.parametrize("workload", [None, {"replicas": 1}], ids=["host", "workload"])
def test_the_dummy_password_of_a_service_with_a_plugin_is_not_sent(database, workload):
    (note,) = plan(database, workload, password="dummy", parameters="authenticationPluginClassName: shop.Vault")
    assert not note.is_refusal and "authenticationPlugin" in note.found
    assert f'authentication failed for user "{database.name}"' not in database.server.log_path.read_text()


@contextmanager
def rules(server, *lines):
    """These lines stand first in the server's pg_hba.conf."""

    def loaded():
        with server.connect() as session:
            return session.execute("SELECT pg_conf_load_time()").fetchone()

    def load(text):
        file.write_text(text)
        earlier = loaded()
        with server.connect() as session:
            session.execute("SELECT pg_reload_conf()")
        wait_for(lambda: loaded() != earlier, "no reload")

    file = server.data / "pg_hba.conf"
    before = file.read_text()
    load("\n".join([*lines, before]))
    try:
        yield
    finally:
        load(before)


def compare(database, jdbc, hosts=("127.0.0.1",), client=(), port=None, **settings):
    """Whether the real driver connects with these settings, and the plan's findings."""
    servers = ",".join(f"{host}:{port or database.server.port}" for host in hosts)
    query = urlencode({"user": database.name, "password": database.password, **settings})
    url = f"jdbc:postgresql://{servers}/{database.name}?{query}"
    findings = plan(database, more=f"url: '{url}'", **dict(client))
    return jdbc.connects(url), findings


@pytest.mark.long("draws")
def test_no_setting_with_which_the_real_driver_connects_is_refused(database, jdbc):
    """The server admits the node, and then only its second address. A failure is refused, or names the setting."""
    local = {"localSocketAddress": "127.0.0.5"}
    # The names that choose the server are left out, so that no connection leaves this machine.
    names = sorted(jdbc.properties.keys() - {"PGHOST", "PGPORT", "service", "user", "password", *local})
    draw, outcomes = random.Random(os.environ.get("FIRST_SEED")), []
    assert len(names) > 70
    names = some(names, 24)
    for verdict in ("trust", "reject"):
        lines = f"host all {database.name} 127.0.0.5/32 trust", f"host all {database.name} all {verdict}"
        with rules(database.server, *lines):
            for settings in (*({name: draw.choice(jdbc.properties[name])} for name in names), local):
                with suppress(Unsupported, Refusal):  # The controller lacks a file, for example.
                    connects, findings = compare(database, jdbc, **settings)
                    outcomes.append((connects, "refusal" in kinds(findings)))
                    assert outcomes[-1] != (True, True), settings
                    if verdict == "reject" and "refusal" not in kinds(findings):
                        assert all(name in str(findings) for name in settings), settings
    assert outcomes[-1] == (True, False)
    assert min(map(outcomes.count, [(True, False), (False, True)])) > len(names) / 2


@with_a_jvm
def test_only_the_server_that_the_real_driver_would_use_counts(database, jdbc):
    database.run_as_superuser(f"ALTER ROLE {database.name} PASSWORD '{database.password}'")  # with the usual hash
    to_primary = {"targetServerType": "primary", "hostRecheckSeconds": "0"}  # The JVM remembers failures.
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        standby = database.server.standby(Path(folder), "127.0.0.2")
        try:
            for denying, expected in ((standby, (True, [])), (database.server, (False, ["refusal"]))):
                with rules(denying, f"host all {database.name} all reject"):
                    connects, findings = compare(database, jdbc, ("127.0.0.1", "127.0.0.2"), **to_primary)
                assert (connects, kinds(findings)) == expected
            for hosts, expected in ((("127.0.0.1", "127.0.0.2"), []), (("127.0.0.2", "127.0.0.1"), ["refusal"])):
                for dead in ((), (DEAD,)):
                    connects, findings = compare(database, jdbc, (*dead, *hosts), hostRecheckSeconds="0")
                    assert (connects, kinds(findings)) == (not expected, expected)
        finally:
            standby.stop()


@with_a_jvm
@pytest.mark.parametrize(
    ("version", "driver"), some([("0.76.0", "9.4.1209"), ("0.540.0", "42.2.1"), ("0.905.0", "42.7.8")], 2)
)
def test_the_advice_on_a_standby_works_with_the_driver_that_the_client_brings(database, tmp_path, version, driver):
    client = {"version": version}
    hosts = ("127.0.0.2", "127.0.0.1")
    trusted = rules(database.server, f"host all {database.name} all trust")
    with trusted, start_driver(driver, tmp_path) as jdbc, tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        standby = database.server.standby(Path(folder), "127.0.0.2")
        try:
            connects, (refusal,) = compare(database, jdbc, hosts, client)
            assert not connects and refusal.is_refusal
            advised = re.search(r"targetServerType=(\w+)", refusal.do)[1]
            assert compare(database, jdbc, hosts, client, targetServerType=advised) == (True, [])
            connects, findings = compare(database, jdbc, hosts, client, targetServerType="primary")
            assert kinds(findings) == ([] if connects else ["refusal"])
            assert connects == (driver == "42.7.8")
        finally:
            standby.stop()


@with_a_jvm
def test_a_newer_driver_among_an_old_clients_jars_counts_instead_of_the_one_that_it_brings(database, jdbc):
    client = {"version": "0.76.0", "probed": {"atlasdb_version": {"postgres_driver": "42.7.8"}}}
    with rules(database.server, f"host all {database.name} all scram-sha-256"):
        assert compare(database, jdbc, client=client, targetServerType="primary") == (True, [])


@with_a_jvm
def test_a_login_that_needs_scram_is_refused_for_a_driver_without_it_until_the_advice_is_followed(database, tmp_path):
    client = {"version": "0.76.0", "probed": {"atlasdb_version": {"postgres_driver": "9.4.1209"}}}
    password = f"ALTER ROLE {database.name} PASSWORD '{database.password}'"
    database.run_as_superuser("SET password_encryption = 'scram-sha-256'", password)
    with start_driver("9.4.1209", tmp_path) as jdbc, rules(database.server, f"host all {database.name} all md5"):
        connects, (refusal,) = compare(database, jdbc, client=client)
        assert not connects and refusal.is_refusal and "SCRAM" in refusal.found
        # Without the jar, the running process may owe its sessions to a newer driver.
        assert kinds(compare(database, jdbc, client={"version": "0.76.0"})[1]) == ["note"]
        database.run_as_superuser(re.search(r"SET password_encryption = '\w+'", refusal.do)[0], password)
        assert compare(database, jdbc, client=client) == (True, [])


@contextmanager
def forwarded(server, address):
    """The server also answers at this address."""
    if not poolers.program("haproxy"):
        pytest.skip("needs Debian's package haproxy")
    with poolers.haproxy(server.port, also_at=address):
        yield


@contextmanager
def driver_with_names(folder, names, java_options=""):
    """The real driver, and the client whose trials see the same ``names``, each with its addresses in this order."""
    if not image.may():
        pytest.skip("not permitted: to mount and to make networks")
    (folder / "hosts").write_text("".join(f"{one} {name}\n" for name, addresses in names.items() for one in addresses))
    # The JVM is a child of the service's main process.
    script = f'mount --bind "$0" /etc/hosts && JAVA_TOOL_OPTIONS={java_options} "$@"; exit'
    with start_driver("42.7.8", folder, ["unshare", "--mount", "sh", "-c", script, folder / "hosts"]) as jdbc:
        yield jdbc, {"on_node": partial(try_on_node, pid=jdbc.pid), "overrides": {"hosts": ["127.0.0.1"]}}


@with_a_jvm
def test_only_the_first_address_of_a_name_counts_and_ipv4_comes_first(database, tmp_path):
    names = {"stale.invalid": (DEAD, "127.0.0.2"), "spare.invalid": ("127.0.0.2", DEAD)}
    names["both.invalid"] = ("::1", "127.0.0.2")
    with driver_with_names(tmp_path, names) as (jdbc, client), forwarded(database.server, "127.0.0.2"):
        connects, (refusal,) = compare(database, jdbc, ["stale.invalid"], client)
        assert not connects and refusal.is_refusal and "stale.invalid" in refusal.found
        for hosts in (["spare.invalid"], ["both.invalid"], ["stale.invalid", "127.0.0.1"]):
            assert compare(database, jdbc, hosts, client) == (True, [])


@with_a_jvm
def test_a_service_that_prefers_ipv6_is_not_refused_for_its_ipv4_address(database, tmp_path):
    names, option = {"both.invalid": (DEAD, "::1")}, "-Djava.net.preferIPv6Addresses=true"
    with forwarded(database.server, "::1"):
        with driver_with_names(tmp_path, names, option) as (jdbc, client):
            assert compare(database, jdbc, ["both.invalid"], client) == (True, [])
        with driver_with_names(tmp_path, names) as (jdbc, client):
            connects, findings = compare(database, jdbc, ["both.invalid"], client)
            assert (connects, kinds(findings)) == (False, ["refusal"])


def test_a_second_server_does_not_excuse_a_first_that_is_another_database(database):
    def on_node(asked):
        first = try_on_node({**asked, "database": "postgres"})
        return {**first, "sessions": first["sessions"] + try_on_node(asked)["sessions"]}

    assert kinds(plan(database, on_node=on_node)) == ["refusal"]


@with_a_jvm
@pytest.mark.skipif(not poolers.program("pgbouncer"), reason="needs Debian's package pgbouncer")
@pytest.mark.parametrize(("driver", "rejected"), [("42.7.8", None), ("42.2.1", "extra_float_digits")])
def test_a_pooler_is_sent_the_parameters_that_the_driver_sends(database, tmp_path, driver, rejected):
    client = {"probed": {"atlasdb_version": {"postgres_driver": driver}}}
    pooler = partial(poolers.pgbouncer, database.server.port, {database.name: database.password}, "session")
    schema, options = {"currentSchema": "public"}, {"options": "-c work_mem=8MB"}
    cases = {
        "": [({}, rejected)],
        "ignore_startup_parameters = extra_float_digits": [
            ({}, None), (schema, "search_path"), (options, None if rejected else "options"),
        ],
    }  # fmt: skip
    with start_driver(driver, tmp_path) as jdbc:
        for more, trials in cases.items():
            with pooler(more) as running:
                for settings, parameter in trials:
                    connects, findings = compare(database, jdbc, client=client, port=running.port, **settings)
                    assert (connects, kinds(findings)) == ((False, ["refusal"]) if parameter else (True, []))
                    assert all(parameter in one.found for one in findings)


@with_a_jvm
@pytest.mark.skipif(not poolers.program("pgbouncer"), reason="needs Debian's package pgbouncer")
@pytest.mark.parametrize(("driver", "settings"), [("42.7.8", {"sslmode": "allow"}), ("42.2.1", {})])
def test_a_pooler_that_requires_tls_is_refused_where_the_driver_would_not_offer_it(
    database, tmp_path, driver, settings
):
    client = {"probed": {"atlasdb_version": {"postgres_driver": driver}}}
    with tempfile.TemporaryDirectory() as name, start_driver(driver, tmp_path) as jdbc:
        os.chmod(name, 0o755)
        certificates.write(tls := Path(name, "tls"), ["127.0.0.1"])
        more = (
            "ignore_startup_parameters = extra_float_digits\nclient_tls_sslmode = require\n"
            f"client_tls_cert_file = {tls / certificates.CLIENT}\nclient_tls_key_file = {tls / certificates.CLIENT_KEY}"
        )
        with poolers.pgbouncer(database.server.port, {database.name: database.password}, "session", more) as pooler:
            connects, findings = compare(database, jdbc, client=client, port=pooler.port, **settings)
            assert (connects, kinds(findings)) == (False, ["refusal"])
            assert compare(database, jdbc, client=client, port=pooler.port, sslmode="require") == (True, [])
