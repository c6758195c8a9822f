# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rehearsal has closed the store, and one node gets its file for TimeLock early. In the simulator."""

import re

import pytest

from histories.backups import CLOSING, STATUS
from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import RENAME, killed
from histories.simulation import Simulation
from histories.world import BLOCK, CLOSED, CONFIG, INVALIDATED, SERVICE

OPEN_IT = "repair.yml -e timelock_repair_action=open"
ALARMS = "timestamps-went-back|bound-contradicted|bound-below-record|second-timestamp-service|Stop every node"


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def work(world, minutes):
    """Let the nodes punch at different moments, as real ones do."""
    for _third in range(3 * minutes):
        world.pass_time(21)


def restart_with(world, content):
    host = world.hosts[-1]
    world.write(host, CONFIG, content)
    host.client = None
    world.start(host)


def with_waiting_node(blocks_since_closing=0):
    simulation = Simulation(History((), waits=True))
    simulation.type(CLOSING)
    world = simulation.world
    for _block in range(blocks_since_closing):
        for host in world.hosts:
            host.client = None
        for host in world.hosts:
            world.start(host)
    work(world, 10)
    restart_with(world, world.chart[SERVICE])
    work(world, 10)
    return simulation


COUNTERS = {
    "new": lambda _world: 0,
    "restarted": lambda _world: BLOCK,
    "in an earlier block": lambda world: world.bound - 2 * BLOCK + 500_000,
    "in the present block": lambda world: world.bound - 500_000,
    "above the bound": lambda world: world.bound + 3 * BLOCK,
}


@pytest.mark.parametrize("status", ["status.yml", STATUS, f"{STATUS} -e timelock_history_hours=2"])
@pytest.mark.parametrize("counter", COUNTERS)
def test_the_status_names_the_waiting_node_and_its_advice_leads_to_a_migration(counter, status):
    simulation = with_waiting_node(blocks_since_closing=3)
    world = simulation.world
    world.namespaces[SERVICE] += COUNTERS[counter](world)
    for minutes in (1, 1, 8):
        work(world, minutes)
        simulation.type(status)
        assert not re.search(ALARMS, simulation.screen.text), simulation.screen.text
        assert "orders-3 waits, and does not serve" in simulation.screen.text
    assert "Give these nodes their embedded file again" in simulation.screen.text

    early = world.hosts[-1]
    world.write(early, CONFIG, world.embedded_file(early))
    early.client = None
    simulation.type(status)
    assert not re.search(f"{ALARMS}|orders +wrong", simulation.screen.text), simulation.screen.text
    repairs = [offer.command for offer in simulation.screen.offers if "repair.yml" in offer.command]
    assert bool(repairs) == (counter == "above the bound")
    if repairs:
        simulation.type(repairs[0])
    else:
        assert "Bring the node into service first" in simulation.screen.text, simulation.screen.text
        world.start(early)
    assert all(map(world.serves, world.hosts))
    simulation.type(status)
    assert not re.search(f"{ALARMS}|orders +wrong", simulation.screen.text), simulation.screen.text
    simulation.type("migrate.yml -e timelock_adopt_namespace=true")
    assert world.store == INVALIDATED, simulation.screen.text


def wait_after_failed_migration():
    """That migration has put TimeLock above the bound of its day, and so beyond what the rollback had skipped."""
    simulation = Simulation(History((), waits=True))
    simulation.replay([Command("migrate.yml"), Command("reverse.yml"), killed("migrate.yml", "invalidate")])
    simulation.type("abort.yml")
    restart_with(simulation.world, simulation.world.chart[SERVICE])
    return simulation


def wait_with_namespace_from_before_rename():
    simulation = Simulation(History((), waits=True))
    for command in ("migrate.yml", RENAME, "reverse.yml"):
        simulation.type(command)
    restart_with(simulation.world, simulation.world.chart[SERVICE])
    return simulation


@pytest.mark.parametrize("status", ["status.yml", STATUS])
@pytest.mark.parametrize("tell", [wait_after_failed_migration, wait_with_namespace_from_before_rename])
def test_a_node_that_waits_outside_the_range_that_a_rollback_has_skipped_raises_no_alarm(tell, status):
    simulation = tell()
    for _look in range(2):
        simulation.world.pass_time(1200)
        simulation.type(status)
        assert not re.search(ALARMS, simulation.screen.text), simulation.screen.text
        assert "orders-3 waits, and does not serve" in simulation.screen.text


@pytest.mark.parametrize("has_waiting_node", [True, False])
def test_a_bound_that_has_fallen_on_a_closed_store_still_raises_the_alarm(has_waiting_node):
    simulation = with_waiting_node(blocks_since_closing=3)
    world = simulation.world
    world.namespaces[SERVICE] += BLOCK
    work(world, 2)
    if not has_waiting_node:
        restart_with(world, world.embedded_file(world.hosts[-1]))
    embedded = world.hosts[:-1] if has_waiting_node else world.hosts
    for host in embedded:
        host.client = None
    world.bound, world.highest = world.bound - 2 * BLOCK, 0
    for host in embedded:
        world.start(host)
    simulation.type(STATUS)
    assert "bound-contradicted" in simulation.screen.text, simulation.screen.text


def describe_last_run(simulation):
    simulation.type("status.yml")
    header, row = simulation.screen.text.splitlines()[:2]
    return row[header.index("LAST RUN") : header.index("DO")].strip()


def test_a_repair_that_fails_to_open_the_store_is_not_called_a_rehearsal_or_a_rollback():
    simulation = with_waiting_node()
    assert describe_last_run(simulation) == "rehearsed"
    # The node has its embedded file again, and has not been restarted.
    early = simulation.world.hosts[-1]
    simulation.world.write(early, CONFIG, simulation.world.embedded_file(early))
    simulation.type(OPEN_IT)
    assert simulation.world.store == CLOSED and "kvs-client-waiting" in simulation.screen.text
    assert describe_last_run(simulation) == "repair failed"
    assert "recorded timestamps from TimeLock" in simulation.screen.text and "rollback" not in simulation.screen.text

    # Release 1.1.0 has left such a record.
    del simulation.world.record.document["ending"]
    assert describe_last_run(simulation) == "?"


RAISE = "repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=90000000"


@pytest.mark.parametrize(
    ("story", "words"),
    [
        ([CLOSING, OPEN_IT], "repaired"),
        ([RAISE], "repaired"),
        ([RAISE, "migrate.yml"], "migrated"),
        (["migrate.yml", "server_list.yml"], "given the new server list"),
        (["migrate.yml", "server_list.yml", "reverse.yml"], "rolled back"),
        (["migrate.yml", Event("crash", "orders-3"), "resume.yml"], "started"),
    ],
)
def test_the_status_says_how_the_last_run_has_ended_and_not_an_earlier_one(story, words):
    simulation = Simulation(History(()))
    for entry in story:
        (simulation.happen if isinstance(entry, Event) else simulation.type)(entry)
    assert describe_last_run(simulation) == words
