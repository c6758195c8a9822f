# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cassandra as people run it: wrong clocks, settings of tables, former nodes and data centres, wildcard addresses."""

import contextlib
import itertools
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.sockets import Sockets
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import connection
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import BACKUP, INVALID, LIVE, encode
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import StoreHosts, sessions_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store

from lab import ports
from lab.cassandra.cluster import SUPERUSER, Cassandra
from lab.cassandra.configuration import DATACENTER
from lab.hosts import image
from support.databases.stores import refused
from support.fleets.fleet import CASSANDRA, fleet, new_lab, wait_for
from support.machine import cassandra_here

pytestmark = pytest.mark.long("cassandra")

BOUND = 1_010_000
AHEAD = 4_102_444_800_000_000
"""The first of January 2100."""
_NUMBERS = itertools.count()


@contextlib.contextmanager
def running(folder, auth=False):
    made = Cassandra(folder, {})
    made.create(cassandra_here.require(), auth=auth)
    try:
        made.start()
        yield made
    finally:
        made.stop()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with running(tmp_path_factory.mktemp("cassandra")) as made:
        yield made


class Keyspace:
    def __init__(self, cluster, session):
        self.name, self.run = f"orders_{next(_NUMBERS)}", session.execute
        self.table = f'{self.name}."_timestamp"'
        cluster.create_keyspace(self.name)
        cluster.create_timestamp_table(self.name)
        self.write(LIVE, encode(BOUND), 1)
        self.kvs = {"type": "cassandra", "hosts": cluster.addresses, "keyspace": self.name}
        self.store = open_store(self.kvs)

    def write(self, column, value, written):
        row = f"WHERE key = 0x7473 AND column1 = 0x{column.hex()} AND column2 = -1"
        verb, change = ("DELETE FROM", "") if value is None else ("UPDATE", f"SET value = 0x{value.hex()}")
        self.run(f"{verb} {self.table} USING TIMESTAMP {written} {change} {row}")

    def lock(self):
        return Guard("one", self.store.take_lock({"run_id": "one"}, "orders", None).epoch)

    def follow(self, finding):
        self.run(re.search(r"ALTER [^;]*", finding.do)[0].rstrip("."))


@pytest.fixture
def keyspace(cluster):
    session = cluster.connect()
    with session.cluster, contextlib.closing((made := Keyspace(cluster, session)).store):
        yield made


@pytest.mark.parametrize("is_half_made", [False, True])
def test_a_bound_from_the_future_is_refused_with_its_time_and_a_begun_invalidation_is_completed(keyspace, is_half_made):
    assert keyspace.store.hindrances() == []
    keyspace.write(LIVE, encode(BOUND), AHEAD)
    if is_half_made:
        keyspace.write(BACKUP, encode(BOUND), 2)
    (refusal,) = keyspace.store.hindrances()
    assert refusal.is_refusal and "2100-01-01 00:00:00 UTC" in refusal.found
    after = keyspace.store.invalidate(BOUND, None).after
    assert (after.state, after.backup, after.code) == ("invalidated", BOUND, None)


@pytest.mark.parametrize("backup", [None, b""], ids=["deleted", "written"])
def test_an_invalidation_whose_backup_is_ignored_leaves_the_bound_live(keyspace, backup):
    keyspace.write(BACKUP, backup, AHEAD)
    before = keyspace.store.read()
    assert refused(keyspace.store.invalidate, BOUND, None).code == "kvs-rejected" and keyspace.store.read() == before


def test_an_invalidation_of_a_closed_store_does_not_leave_its_older_backup_as_the_final_bound(keyspace):
    keyspace.write(BACKUP, encode(BOUND - 1000), AHEAD)
    assert refused(keyspace.store.invalidate, BOUND, None).code == "kvs-rejected"
    assert keyspace.store.read().bound == BOUND


@pytest.mark.parametrize("guarded", [False, True])
def test_a_rollback_that_the_bound_ignores_keeps_the_backup(keyspace, guarded):
    keyspace.store.invalidate(BOUND, None)
    keyspace.write(LIVE, INVALID, AHEAD)
    assert refused(keyspace.store.restore, 2 * BOUND, None, False, guarded).code == "kvs-rejected"
    assert keyspace.store.read().backup == BOUND


def test_a_record_from_the_future_is_refused_with_its_time(keyspace):
    keyspace.lock()
    row = f"SET epoch = 1 WHERE bound = '{keyspace.name}._timestamp'"
    keyspace.run(f"UPDATE atlasdb_timelock.{keyspace.name} USING TIMESTAMP {AHEAD} {row}")
    (refusal,) = keyspace.store.hindrances()
    assert refusal.is_refusal and f"atlasdb_timelock.{keyspace.name}" in refusal.found and "2100-01-01" in refusal.found


def test_a_record_that_ignores_a_write_gives_no_lock(keyspace):
    keyspace.store.note(keyspace.lock(), {}, True)
    row = f"WHERE bound = '{keyspace.name}._timestamp'"
    keyspace.run(f"DELETE holder FROM atlasdb_timelock.{keyspace.name} USING TIMESTAMP {AHEAD} {row}")
    assert refused(keyspace.lock).code == "kvs-rejected"


def test_settings_by_which_a_write_would_vanish_are_found_and_the_statements_mend_them(keyspace):
    guard = keyspace.lock()
    for table in (keyspace.table, f"atlasdb_timelock.{keyspace.name}"):
        keyspace.run(f"ALTER TABLE {table} WITH default_time_to_live = 86400")
    keyspace.run(f"ALTER KEYSPACE {keyspace.name} WITH durable_writes = false")
    findings = keyspace.store.hindrances()
    assert [finding.is_refusal for finding in findings] == [True, False, True]
    keyspace.store.note(guard, {"unfinished": True}, True)
    assert not keyspace.store.hindrances()[-1].is_refusal
    for finding in findings:
        keyspace.follow(finding)
    assert keyspace.store.hindrances() == []


def test_records_in_a_data_centre_that_was_removed_are_named_and_the_statement_mends_that(keyspace, monkeypatch):
    keyspace.lock()
    keyspace.run("ALTER KEYSPACE atlasdb_timelock WITH replication = {'class': 'NetworkTopologyStrategy', 'old': 3}")
    with monkeypatch.context() as patch:
        patch.setattr(connection, "LOOK_SECONDS", 0)
        refusal = refused(keyspace.store.record)
    keyspace.follow(refusal)
    assert {"atlasdb_timelock", "old"} <= set(refusal.found.split()) and keyspace.store.record()


def unseen(store, *addresses):
    looks = [{"host": one, "address": one, "addresses": [], "listening": [], "sockets": []} for one in addresses]
    view = sessions_of(store, [], StoreHosts([{**look, "failed": None} for look in looks]))["view"]
    assert view["kind"] == "hosts"
    return " ".join(view["unseen"])


@pytest.mark.parametrize("for_clients", ["0.0.0.0", "127.0.78.2"])
def test_a_peer_counts_once_its_row_is_complete_and_its_host_has_either_address(cluster, keyspace, for_clients):
    """The store is open before, so that no driver connects to that peer."""
    peer = "127.0.78.1"
    keyspace.run(f"INSERT INTO system.peers (peer, host_id, rpc_address) VALUES ('{peer}', uuid(), '{for_clients}')")
    try:
        assert unseen(keyspace.store, *cluster.addresses) == ""
        rest = f"data_center = '{DATACENTER}', rack = 'rack1', tokens = {{'00'}}"
        keyspace.run(f"UPDATE system.peers SET {rest} WHERE peer = '{peer}'")
        assert peer in unseen(keyspace.store, *cluster.addresses)
        assert unseen(keyspace.store, *cluster.addresses, peer) == ""
    finally:
        keyspace.run(f"DELETE FROM system.peers WHERE peer = '{peer}'")


def test_a_closed_port_of_cql_is_said_to_be_needed(keyspace):
    assert "nodetool enablebinary" in refused(open_store, {**keyspace.kvs, "port": ports.free_port()}).do


def test_logins_without_a_replica_are_not_called_a_missing_right(tmp_path):
    with running(tmp_path, auth=True) as cluster:
        kvs = {"type": "cassandra", "hosts": cluster.addresses, "keyspace": "orders"}
        session = cluster.connect()
        with session.cluster:
            session.execute(
                "ALTER KEYSPACE system_auth WITH replication = {'class': 'NetworkTopologyStrategy', 'a': 1}"
            )

        def log_in():
            try:
                open_store({**kvs, "user": SUPERUSER, "password": cluster.settings["password"]}).close()
            except Refusal as refusal:
                return refusal
            return None

        refusal = wait_for(log_in, "the cache forgets the login")
        assert refusal.code == "kvs-unreachable" and "system_auth" in refusal.found


def migrate_on_a_wildcard_address(folder):
    """Only for a network namespace of its own."""
    assert not Sockets().addresses()
    with new_lab(folder / "lab") as lab, fleet(lab, folder, 1, stores=(CASSANDRA,)) as services:
        cluster, (service,) = lab.cassandra[CASSANDRA], services.services
        service.stop()
        cluster.kill(0)
        cluster.configure(0, rpc_address="0.0.0.0", broadcast_rpc_address=cluster.addresses[0])
        cluster.start()
        service.start()
        services.await_more_timestamps()
        services.migrate()
        services.assert_migrated()


def test_a_service_whose_cassandra_listens_on_every_address_is_migrated(tmp_path):
    cassandra_here.require()
    if not image.may():
        pytest.skip("not permitted: to make networks")
    alone = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    subprocess.run([*alone, sys.executable, __file__, tmp_path], env=environment, check=True)


if __name__ == "__main__":
    migrate_on_a_wildcard_address(Path(sys.argv[1]))
