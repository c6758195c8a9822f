# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where the store connects to, on real PostgreSQL servers: to the primary, whatever the environment says."""

from __future__ import annotations

import os
import shutil
import tempfile
import threading
from pathlib import Path

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.connection import PostgresConnection
from psycopg import pq

from lab import ports
from lab.postgres import Postgres
from support.databases.stores import opened, refused

__all__ = ["opened"]


@pytest.fixture(scope="module")
def standby(postgres):
    """A server that takes no writes, with the superuser's password of the other one."""
    folder = Path(tempfile.mkdtemp(prefix="pg-standby-"))
    folder.chmod(0o755)
    server = Postgres(folder, {})
    try:
        server.create(100)
        server.start()
        with server.connect() as session:
            session.execute(f"ALTER ROLE postgres PASSWORD '{postgres.settings['password']}'")
        server.stop()
        server.settings["password"] = postgres.settings["password"]
        (server.data / "standby.signal").touch()
        server.start()
        yield server
    finally:
        server.stop()
        shutil.rmtree(folder, ignore_errors=True)


def test_of_several_hosts_the_primary_is_taken(database, opened, standby):
    primary, other = f"127.0.0.1:{database.server.port}", f"localhost:{standby.port}"
    superuser = {"user": "postgres", "password": standby.settings["password"], "service_user": "orders"}
    kvs = {**database.kvs, **superuser, "port": 1}
    for hosts in ([other, primary], [primary, other], [f"127.0.0.1:{ports.free_port()}", primary], [primary]):
        assert opened({**kvs, "hosts": hosts}).read().bound == 1010001
    refusal = refused(opened, {**kvs, "database": "postgres", "hosts": [other, f"127.0.0.1:{standby.port}"]})
    assert refusal.code == "kvs-identity"
    refusal = refused(opened, {**kvs, "hosts": ["127.0.0.1:1", "127.0.0.1:2"]})
    assert refusal.code == "kvs-unreachable"
    assert "127.0.0.1:1, 127.0.0.1:2" in refusal.found and "Connection refused" in refusal.found
    if not psycopg.__version__.startswith("3.1."):  # That tells only of its last attempt.
        assert "port 1 failed: Connection refused" in refusal.found and "port 2 failed" in refusal.found


def test_a_connection_that_is_slow_once_is_tried_again(database, opened, monkeypatch):
    connect, tried = psycopg.connect, []

    def slow_at_first(**parameters):
        tried.append(parameters)
        if len(tried) > 1:
            return connect(**parameters)
        database.server.pause()
        try:
            return connect(**{**parameters, "connect_timeout": 2})
        finally:
            database.server.resume()

    monkeypatch.setattr(psycopg, "connect", slow_at_first)
    assert opened(database.kvs).read().bound == 1010001 and len(tried) == 2


def test_a_host_may_be_given_with_its_port_and_an_ipv6_address_in_brackets_or_without(database):
    places = {"[::1]:7": "::1:7", "::1": "::1:9", "localhost": "localhost:9", "localhost:7": "localhost:7"}
    for host, where in places.items():
        refusal = refused(PostgresConnection, {**database.kvs, "hosts": [host], "port": 9}, "_timestamp", "x")
        assert f" {where}/" in refusal.found


@pytest.mark.parametrize("host", ["db..example", ".example", "d" * 64])
def test_a_host_that_is_no_name_is_refused_by_a_code(database, opened, host):
    refusal = refused(opened, {**database.kvs, "hosts": [host]})
    assert refusal.code == "kvs-unreachable" and host in refusal.found


MISLEADING = {
    "PGHOSTADDR": "127.0.0.2", "PGOPTIONS": "-c search_path=aside", "PGSSLMODE": "verify-full", "PGSERVICE": "other",
    "PGTARGETSESSIONATTRS": "standby", "PGCONNECT_TIMEOUT": "soon", "PGLOADBALANCEHOSTS": "random", "PGTZ": "nowhere",
    "PGDATESTYLE": "nonsense", "PGREQUIREAUTH": "none", "PGPORT": "1",
}  # fmt: skip
"""Each of these fails a connection that goes by it, or leads it elsewhere. Others get a value that is none."""


def test_no_variable_of_whoever_runs_this_and_no_file_in_their_home_changes_the_connection(
    database, opened, monkeypatch, tmp_path
):
    names = {option.envvar.decode() for option in pq.Conninfo.get_defaults() if option.envvar}
    assert len(names) > 20 and "PGHOSTADDR" in names
    for name in {*names, *MISLEADING}:
        monkeypatch.setenv(name, MISLEADING.get(name, "nonsense"))
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".postgresql").mkdir()
    for file in ("root.crt", "root.crl", "postgresql.crt", "postgresql.key"):
        (tmp_path / ".postgresql" / file).write_text("nonsense")
    (tmp_path / ".pgpass").write_text(f"*:*:*:*:{database.password}\n")
    (tmp_path / ".pgpass").chmod(0o600)
    before = dict(os.environ)
    assert opened(database.kvs).read().bound == 1010001
    assert opened({**database.kvs, "hosts": ["127.0.0.1:1", "127.0.0.1"]}).read().bound == 1010001
    assert refused(opened, {**database.kvs, "password": None}).code == "kvs-denied"
    # Whatever else runs in the same process finds them as they were, and so do the processes that it starts.
    assert dict(os.environ) == before
    assert os.popen("echo $PGHOSTADDR").read() == "127.0.0.2\n"


@pytest.mark.quick
def test_several_connections_at_once_are_all_made_without_the_environment(database, opened, monkeypatch):
    monkeypatch.setenv("PGSERVICE", "elsewhere")
    found = []
    threads = [threading.Thread(target=lambda: found.append(opened(database.kvs).read().bound)) for _turn in range(16)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert found == [1010001] * 16
