# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How often a run scans _punch on a Cassandra that cannot seek its rows, and what it takes that scan to prove."""

from __future__ import annotations

from typing import NamedTuple

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import bound_changes
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import punch, store

from histories import servers
from histories.controller import CLOCK, simulating
from histories.history import Command, Event, History
from histories.known import MIGRATE
from histories.simulation import Simulation
from histories.world import BLIND, BLOCK, CASSANDRA, FENCE, INVALIDATED, OPEN, OWN_MIGRATION, World

REVERSE = Command("reverse.yml")


class Scans(NamedTuple):
    in_outage: list[str]
    """The step of each scan that was made while no node served."""
    seconds: list[float]
    """How long the next scans take, as the only item."""


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


@pytest.fixture
def scans(monkeypatch):
    made = Scans(in_outage=[], seconds=[0.0])
    read_rows = servers.Cassandra.scan

    def scan(cassandra, statement, *arguments):
        world = CLOCK.run.world
        if CLOCK.run.step and not any(map(world.serves, world.hosts)):
            made.in_outage.append(CLOCK.run.step)
        rows = read_rows(cassandra, statement, *arguments)
        world.pass_time(made.seconds[0])
        return rows

    monkeypatch.setattr(servers.Cassandra, "partitioner", "Murmur3Partitioner")
    monkeypatch.setattr(servers.Cassandra, "scan", scan)
    return made


def make_table_too_large(scans):
    scans.seconds[0] = punch.SCAN_SECONDS + 0.1


def after(*entries, **shape):
    simulation = Simulation(History((), **shape))
    simulation.replay(entries)
    return simulation


def count_serving(world):
    return sum(map(world.serves, world.hosts))


@pytest.mark.parametrize(
    ("command", "shape", "is_too_large"),
    [
        (MIGRATE, {"setup": CASSANDRA}, False),
        (MIGRATE, {"setup": BLIND}, True),
        (MIGRATE, {"setup": CASSANDRA, "options": (FENCE,)}, False),
        (MIGRATE, {"setup": CASSANDRA, "options": (OWN_MIGRATION,)}, True),
        (Command("rehearse.yml"), {"setup": CASSANDRA}, True),
        (Command("migrate.yml", (Event("lose_timelock", None, "fast_forward"),)), {"setup": CASSANDRA}, False),
    ],
)
def test_an_outage_of_an_embedded_service_has_one_scan(scans, command, shape, is_too_large):
    if is_too_large:
        make_table_too_large(scans)
    world = after(command, **shape).world
    assert scans.in_outage == ["read"]
    assert count_serving(world) == 3


@pytest.mark.parametrize(("setup", "is_too_large"), [(CASSANDRA, False), (CASSANDRA, True), (BLIND, True)])
def test_a_rollback_has_one_scan(scans, setup, is_too_large):
    if is_too_large:
        make_table_too_large(scans)
    simulation = after(MIGRATE, setup=setup)
    scans.in_outage.clear()
    simulation.replay([REVERSE])
    assert scans.in_outage == ["quiet_stop"]
    assert count_serving(simulation.world) == 3


def test_the_watch_for_a_hidden_client_reads_a_small_table_at_its_beginning_and_at_its_end(scans):
    simulation = after(MIGRATE, setup=BLIND)
    scans.in_outage.clear()
    simulation.replay([REVERSE])
    assert scans.in_outage == ["quiet_stop", "quiet_stop"]


def test_that_watch_finds_a_client_that_takes_no_timestamp_and_only_punches(scans, monkeypatch):
    simulation = after(MIGRATE, setup=BLIND, is_hostile=True)  # The simulator knows of no such client.
    pass_time = World.pass_time

    def punch_during_the_watch(world, seconds):
        pass_time(world, seconds)
        if scans.in_outage == ["quiet_stop"] and seconds:
            world.punches = [(int(world.now * 1000), world.punches[0][1]), *world.punches]

    scans.in_outage.clear()
    monkeypatch.setattr(World, "pass_time", punch_during_the_watch)
    simulation.replay([REVERSE])
    assert "timelock-not-quiet" in simulation.screen.text
    assert simulation.world.store == INVALIDATED


@pytest.mark.parametrize("is_too_large", [False, True])
def test_a_punch_above_the_bound_that_comes_during_the_stop_ends_the_migration(scans, monkeypatch, is_too_large):
    read_rows = servers.Cassandra.scan

    def punch_above_the_bound(cassandra, *arguments):
        world = CLOCK.run.world
        if CLOCK.run.step == "read":
            world.punches = [(int(world.now * 1000), world.bound + BLOCK), *world.punches]
        return read_rows(cassandra, *arguments)

    if is_too_large:
        make_table_too_large(scans)
    monkeypatch.setattr(servers.Cassandra, "scan", punch_above_the_bound)
    simulation = Simulation(History((), setup=CASSANDRA, is_hostile=True))  # The simulator knows of no such punch.
    simulation.replay([MIGRATE])
    assert "bound-contradicted" in simulation.screen.text
    assert simulation.world.store == OPEN


def read_for_gate(earlier_scan=None):
    return bound_changes.read_for_gate(store.CassandraStore({"keyspace": "orders", "punch_scan": earlier_scan}))


def make_scan():
    return bound_changes.read_bound(store.CassandraStore({"keyspace": "orders"}))["punch_scan"]


def test_a_whole_scan_shows_a_block_unused_only_while_it_is_recent(scans):
    world = after(Command("plan.yml"), setup=CASSANDRA).world
    scan = make_scan()
    assert not read_for_gate(scan).may_have_punch_above(world.bound)

    bound = world.bound
    world.pass_time(31)
    assert world.bound == bound
    assert read_for_gate(scan).may_have_punch_above(bound)


def test_a_scan_from_before_a_block_was_taken_does_not_show_it_unused(scans):
    world = after(Command("plan.yml"), setup=CASSANDRA).world
    scan, bound = make_scan(), world.bound
    world.bound += BLOCK
    assert read_for_gate(scan).may_have_punch_above(bound)


def test_a_partial_scan_shows_no_block_unused_and_its_timestamps_still_count(scans):
    world = after(Command("plan.yml"), setup=CASSANDRA).world
    make_table_too_large(scans)
    reading = read_for_gate()
    assert reading.may_have_punch_above(world.bound)
    assert reading.witnesses == [max(timestamp for _at, timestamp in world.punches)]
