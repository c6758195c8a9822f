# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What can be wrong with Cassandra, each made for real with one service of a fleet, and refused before any stops."""

from __future__ import annotations

import time

import pytest

from lab import by_hand, ports
from lab.by_hand_cassandra import INVALIDATED, TS, CassandraByHand, encode
from lab.service import Service
from support.fleets.fleet import CASSANDRA, PATIENCE_SECONDS, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("cassandra")

MANUAL = b"tr"


def a_bound_of_24_bytes(store: CassandraByHand) -> str:
    store.set(TS, encode(store.bound()) + bytes(16))
    return "24 bytes"


def a_backup_where_an_old_manual_procedure_put_it(store: CassandraByHand) -> str:
    bound = store.bound()
    store.set(MANUAL, encode(bound))
    store.set(TS, INVALIDATED)
    return str(bound)


def a_backup_in_the_wrong_place_above_the_bound(store: CassandraByHand) -> str:
    store.set(MANUAL, encode(store.bound() + 1))
    return str(store.bound() + 1)


def a_timestamp_by_wall_clock_above_the_bound(store: CassandraByHand) -> str:
    store.punch(4_000_000_000_000)
    return "4000000000000"


MISTAKES = {
    a_bound_of_24_bytes: "bound-length",
    a_backup_where_an_old_manual_procedure_put_it: "bound-manual-backup",
    a_backup_in_the_wrong_place_above_the_bound: "bound-contradicted",
    a_timestamp_by_wall_clock_above_the_bound: "bound-contradicted",
}


@pytest.fixture(scope="module")
def refused(lab, tmp_path_factory):
    cassandra_here.require()
    folder = tmp_path_factory.mktemp("fleet")
    with fleet(lab, folder, *[1] * len(MISTAKES), stores=(CASSANDRA,), rate=2) as services:
        services.load(0)
        named = dict(zip(MISTAKES, services.services, strict=True))
        words = {make: make(by_hand.store(lab, service.name)) for make, service in named.items()}
        return services.refused(), named, words


@pytest.mark.refuses(*{*MISTAKES.values()})
@pytest.mark.parametrize("make", MISTAKES, ids=lambda make: make.__name__)
def test_migrate_refuses_on_cassandra(refused, make):
    run, named, words = refused
    start = f"{named[make].name}: {MISTAKES[make]}: "
    assert any(reason.startswith(start) and words[make] in reason for reason in run.reasons), run.reasons or run.tail


@pytest.fixture
def one(lab, tmp_path):
    cassandra_here.require()
    with fleet(lab, tmp_path, 1, stores=(CASSANDRA,), rate=2) as services:
        services.load(0)
        yield services


def _codes(run, service: Service) -> list[str]:
    return [reason.split(": ")[1] for reason in run.reasons if reason.startswith(f"{service.name}: ")]


@pytest.mark.refuses("proof-missing")
def test_a_host_of_cassandra_that_nobody_can_look_at_is_refused(one):
    def change(everything: dict) -> None:
        (host,) = everything["children"]["cassandra_nodes"]["hosts"].values()
        host.update(ansible_connection="ssh", ansible_port=ports.free_port(), ansible_ssh_retries=0)

    one.write(change)
    run = one.refused()
    assert "proof-missing" in _codes(run, one.services[0]), run.reasons or run.tail


@pytest.mark.refuses("node-would-not-start")
def test_a_file_with_an_old_password_replication_factor_and_key_store_is_refused_for_each(one):
    (node,), password = one.nodes, one.services[0].settings.password
    text = node.config_path.read_text().replace(password, "of-before").replace("Factor: 1", "Factor: 3")
    node.config_path.write_text(text.replace("server:\n", "server:\n  keyStorePath: var/gone.jks\n", 1))
    one.set(atlasdb_kvs_overrides={"password": password})
    run = one.refused()
    assert _codes(run, one.services[0]) == ["node-would-not-start"] * 3, run.reasons or run.tail
    assert all(words in str(run.reasons) for words in ("replicationFactor", "var/gone.jks"))


@pytest.mark.refuses("kvs-session-open")
def test_a_client_that_the_inventory_does_not_know_is_refused(one):
    session = one.lab.cassandra[CASSANDRA].connect()
    try:
        run = one.refused()
    finally:
        session.cluster.shutdown()
    assert "kvs-session-open" in _codes(run, one.services[0]), run.reasons or run.tail


@pytest.mark.refuses("kvs-record-at-risk")
def test_records_with_fewer_copies_than_the_service_are_refused(one, request):
    """In a data centre that the cluster has not."""

    def define(statement: str) -> None:
        session = one.lab.cassandra[CASSANDRA].connect()
        try:
            session.execute(statement)
        finally:
            session.cluster.shutdown()

    # Nobody could read other tests' records in it.
    drop = "DROP KEYSPACE IF EXISTS atlasdb_timelock"
    define(drop)
    request.addfinalizer(lambda: define(drop))
    define("CREATE KEYSPACE atlasdb_timelock WITH replication = {'class': 'NetworkTopologyStrategy', 'elsewhere': 1}")
    run = one.refused()
    assert _codes(run, one.services[0]) == ["kvs-record-at-risk"], run.reasons or run.tail


@pytest.fixture
def two(lab, tmp_path):
    """Two services on one cluster, the second one's host under the address that its connections come from."""
    cassandra_here.require()
    with fleet(lab, tmp_path, 1, 1, stores=(CASSANDRA,), rate=2) as services:
        services.load(0)
        (node,) = services.services[1].nodes
        services.set_for(node, ansible_host=node.address)
        yield services


def test_side_by_side_a_passing_connection_of_the_controller_refuses_no_service(two):
    moment = "before-prepare-List-the-connections-on-the-hosts-of-the-store"
    two.set(timelock_side_by_side=2, timelock_waves=[2], timelock_session_wait=PATIENCE_SECONDS)
    with two.paused(moment) as run:
        session = two.lab.cassandra[CASSANDRA].connect()
        try:
            run.go_on(moment)
            # A look that does not wait is over by then.
            time.sleep(15)
        finally:
            session.cluster.shutdown()
    assert run.ok, run.tail
    assert set(two.modes().values()) == {"timelock"}
