# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With real subscribers: whatever a run does to a published database, they go on, or the plan says what to run."""

from __future__ import annotations

import contextlib
import itertools
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard

from lab.postgres import Postgres
from support.databases.printed import find_statements
from support.databases.stores import opened, refused
from support.fleets.fleet import dump, fleet, lab, wait_for

__all__ = ["lab", "opened"]

BOUND = 1010001
_NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def server(lab):
    lab.postgres.configure(wal_level="logical", wal_retrieve_retry_interval="200ms")
    return lab.postgres


class Publisher:
    """A database of the ``server``, and its subscribers, which are other databases there."""

    def __init__(self, server: Postgres, name: str):
        self.server, self.name, self.subscribers = server, name, []
        self.run("CREATE TABLE news (number int PRIMARY KEY)")

    def run(self, statement: str, database: str | None = None) -> list:
        with self.server.connect(database or self.name) as session:
            cursor = session.execute(statement)
            return cursor.fetchall() if cursor.description else []

    def subscribe(self) -> str:
        """A subscriber of the publication ``feed``, with the tables as they are now."""
        name, server = f"copy_{next(_NUMBERS)}", self.server
        self.run(f"CREATE DATABASE {name}")
        self.run(dump("pg_dump", server, "--schema-only", "--no-publications", self.name), name)
        self.run(f"SELECT pg_create_logical_replication_slot('{name}', 'pgoutput')")
        origin = f"host=127.0.0.1 port={server.port} dbname={self.name} password={server.settings['password']}"
        self.run(
            f"CREATE SUBSCRIPTION {name} CONNECTION '{origin} user=postgres' PUBLICATION feed"
            " WITH (create_slot = false)",
            name,
        )
        self.subscribers.append(name)
        # A table that is copied becomes ready only when the publisher has written something afterwards.
        write, copying = "SELECT txid_current()", "SELECT 1 FROM pg_subscription_rel WHERE srsubstate <> 'r'"
        wait_for(lambda: self.run(write) and not self.run(copying, name), "the first copy does not end", 60)
        return name

    def follow(self, advice: str) -> None:
        """Do what a refusal or a note says."""
        on_subscribers, on_publisher = find_statements(advice)
        for subscriber in self.subscribers:
            self.run(on_subscribers, subscriber)
        self.run(on_publisher)

    def assert_subscribers_go_on(self) -> None:
        number = next(_NUMBERS)
        self.run(f"INSERT INTO news VALUES ({number})")
        for name in self.subscribers:
            arrived = f"SELECT 1 FROM news WHERE number = {number}"
            wait_for(lambda name=name, arrived=arrived: self.run(arrived, name), f"{name} has stopped", 60)

    def bounds(self) -> list:
        """The live bounds of the subscribers."""
        return [self.run("SELECT last_allocated FROM _timestamp", name)[0][0] for name in self.subscribers]

    def close(self) -> None:
        for name in self.subscribers:
            self.run(f"DROP SUBSCRIPTION {name}", name)


@pytest.fixture
def orders(server):
    """A service's database with AtlasDB's table, whose login has no special right."""
    name = f"orders_{next(_NUMBERS)}"
    login = {"database": name, "user": name, "password": server.create_database(name)}
    with contextlib.closing(Publisher(server, name)) as made:
        made.run(
            f"SET ROLE {name}; CREATE TABLE _timestamp (last_allocated int8 NOT NULL);"
            f" INSERT INTO _timestamp VALUES ({BOUND})"
        )
        made.kvs = {"type": "postgres", "hosts": ["127.0.0.1"], "port": server.port, **login}
        yield made


def refusals(store) -> list:
    return [finding for finding in store.replication() if finding.code]


def locked(store, run: str) -> Guard:
    return Guard(run, store.take_lock({"run_id": run}, "orders", None).epoch)


def forward(store) -> None:
    guard = locked(store, "forward")
    store.invalidate(BOUND, guard)
    store.note(guard, {"outcome": "migrated"}, release=True)


def back(orders: Publisher, store) -> None:
    """With a node that takes a block while the store is guarded, and another afterwards."""
    guard = locked(store, "back")
    store.restore(2 * BOUND, guard, guarded=True)
    orders.run(f"UPDATE _timestamp SET last_allocated = {3 * BOUND}")
    store.open_up(guard)
    orders.run(f"UPDATE _timestamp SET last_allocated = {4 * BOUND}")
    store.note(guard, {"outcome": "reversed"}, release=True)


def test_a_subscriber_follows_the_bound_through_a_second_rollback(orders, opened):
    orders.run("CREATE PUBLICATION feed FOR TABLE news, _timestamp")
    orders.subscribe()
    store = opened(orders.kvs)
    forward(store)
    orders.follow(refusals(store)[0].do)
    for bound in (2 * BOUND, 4 * BOUND):
        store.restore(bound, None, guarded=True)
        orders.run(f"UPDATE _timestamp SET last_allocated = {bound + BOUND}")
        store.invalidate(bound + BOUND, None)
    orders.assert_subscribers_go_on()
    assert orders.bounds() == [5 * BOUND]


def test_no_record_is_made_that_would_stop_a_subscriber(orders, opened):
    orders.run("CREATE PUBLICATION feed FOR ALL TABLES")
    name, store = orders.subscribe(), opened(orders.kvs)
    refusal = refused(locked, store, "early")
    assert refusal.code == "kvs-published" and name in refusal.found
    assert orders.run("SELECT to_regnamespace('atlasdb_timelock')") == [(None,)]
    orders.follow(refusal.do)
    assert store.replication() == store.missing_rights() == store.sessions() == []
    forward(store)
    back(orders, store)
    orders.assert_subscribers_go_on()
    assert orders.bounds() == [4 * BOUND]


@pytest.mark.parametrize("tables", ["TABLE news, _timestamp", "TABLES IN SCHEMA public"])
def test_a_publication_without_the_record_hinders_only_the_way_back(orders, opened, tables):
    orders.run(f"CREATE PUBLICATION feed FOR {tables}")
    orders.subscribe()
    store = opened(orders.kvs)
    forward(store)
    orders.assert_subscribers_go_on()
    (finding,) = refusals(store)
    assert finding.concerns == "way back" and "atlasdb_timelock" not in finding.do
    orders.follow(finding.do)
    assert store.replication() == []
    back(orders, store)
    orders.assert_subscribers_go_on()
    assert orders.bounds() == [4 * BOUND]


def test_a_subscriber_that_came_after_the_migration_is_prepared_for_the_way_back_and_so_is_the_next(orders, opened):
    store = opened(orders.kvs)
    forward(store)
    orders.run("CREATE PUBLICATION feed FOR ALL TABLES")
    for _turn in range(2):
        name = orders.subscribe()
        (finding,) = refusals(store)
        assert finding.concerns == "way back" and re.findall(r"copy_\d+", finding.found) == [name]
        orders.follow(finding.do)
    assert refusals(store) == []
    back(orders, store)
    orders.assert_subscribers_go_on()
    assert orders.bounds() == [4 * BOUND] * 2


def test_a_subscriber_that_an_earlier_release_has_stopped_goes_on_with_the_statements(orders, opened):
    store = opened(orders.kvs)
    forward(store)
    orders.run("CREATE PUBLICATION feed FOR ALL TABLES")
    name = orders.subscribe()
    orders.run("DROP SCHEMA atlasdb_timelock CASCADE", name)
    orders.run("UPDATE atlasdb_timelock.record SET epoch = epoch + 1")
    (finding,) = wait_for(lambda: [one for one in store.replication() if one.concerns == "the store"], "no word of it")
    assert not finding.is_refusal and name in finding.found
    orders.follow(finding.do)
    orders.assert_subscribers_go_on()


def test_a_publication_without_a_subscriber_refuses_nothing_and_a_run_lets_the_bound_be_raised_again(orders, opened):
    orders.run("CREATE PUBLICATION feed FOR ALL TABLES")
    store = opened(orders.kvs)
    assert refusals(store) == [] and "REPLICA IDENTITY FULL" in store.replication()[-1].do
    guard = locked(store, "put back")
    orders.run("UPDATE _timestamp SET last_allocated = last_allocated")
    store.note(guard, {}, release=True)
    forward(store)
    orders.run("ALTER TABLE _timestamp REPLICA IDENTITY DEFAULT")
    back(orders, store)


@pytest.mark.parametrize("what", ["TABLE news", "TABLE news, _timestamp WITH (publish = 'insert')"])
def test_a_publication_that_sends_nothing_of_a_run_is_left_alone(orders, opened, what):
    orders.run(f"CREATE PUBLICATION feed FOR {what}")
    orders.subscribe()
    store = opened(orders.kvs)
    assert store.replication() == []
    forward(store)
    back(orders, store)
    orders.assert_subscribers_go_on()
    assert orders.run("SELECT relreplident FROM pg_class WHERE relname = '_timestamp'") == [("d",)]


def test_a_subscriber_that_commits_wait_for_holds_up_nothing_and_is_not_said_to_have_the_invalidation(orders, opened):
    orders.run("CREATE PUBLICATION feed FOR TABLE news")
    orders.server.configure(synchronous_standby_names=orders.subscribe())
    try:
        store = opened(orders.kvs)
        assert store.invalidate(BOUND, None).standbys == store.await_standbys() == ()
    finally:
        orders.server.configure(synchronous_standby_names="")


def test_a_list_of_columns_with_which_no_bound_can_be_raised_is_named_before_the_way_back(orders, opened):
    orders.run("CREATE PUBLICATION feed FOR TABLE _timestamp (last_allocated)")
    store = opened(orders.kvs)
    forward(store)
    (finding,) = refusals(store)
    orders.run(*find_statements(finding.do))
    assert store.replication() == []
    back(orders, store)


@pytest.mark.long("faults")
@pytest.mark.refuses("kvs-published")
def test_a_run_that_would_stop_a_subscriber_is_refused(lab, server, tmp_path):
    with (
        fleet(lab, tmp_path, 1) as services,
        contextlib.closing(Publisher(server, services.services[0].name)) as published,
    ):
        services.rest()
        published.run("CREATE PUBLICATION feed FOR ALL TABLES")
        published.subscribe()
        (reason,) = services.refused().reasons
        assert "kvs-published" in reason
