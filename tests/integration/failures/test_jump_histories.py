# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a far jump of the timestamps costs, and which number needs the operator's word. In the simulator."""

import pytest

from histories.backups import STATUS, STORE, TIMELOCK, back_up, restore, work_for_a_month
from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import killed
from histories.simulation import Simulation
from histories.world import CLOSED, INVALIDATED, SERVICE

REFUSED = ("jump-too-large",)
ACCEPT = " -e timelock_accept_jump=measured"
FAR = 10**15
MIGRATED = {}


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*commands):
    simulation = Simulation(History(()))
    simulation.begin([Command(command) for command in commands], MIGRATED)
    return simulation


def stopped(simulation):
    for host in simulation.world.hosts:
        host.client = None
    return simulation


def before_raise():
    return after(), "repair.yml -e timelock_repair_action=raise"


def before_fast_forward():
    return stopped(after("migrate.yml")), "repair.yml -e timelock_repair_action=fast-forward"


def before_invalidation():
    simulation = after()
    backup = back_up(simulation.world)
    simulation.type("migrate.yml")
    restore(simulation, {STORE: backup})
    return simulation, "repair.yml -e timelock_repair_action=invalidate"


def before_rollback():
    simulation = after("migrate.yml")
    simulation.happen(Event("destroy_timelock"))
    return simulation, "reverse.yml -e timelock_lost=true"


EACH_RUN = pytest.mark.parametrize("prepare", [before_raise, before_fast_forward, before_invalidation, before_rollback])


def naming(command, number):
    return f"{command} -e timelock_highest_issued={number}"


def get_counter(world):
    return world.namespaces[SERVICE] if world.store == INVALIDATED else world.bound


def names_price(simulation, command):
    """Type the ``command``, and return whether a note of its plan gives the cost of the jump for sweep's 16 shards."""
    simulation.type(command)
    return any("16 shards" in note for note in simulation.screen.plan["notes"])


@EACH_RUN
def test_a_number_far_above_all_that_was_read_needs_a_reason_in_words(prepare):
    simulation, command = prepare()
    world, record = simulation.world, simulation.world.record
    simulation.type(naming(command, FAR))
    assert simulation.screen.refused == REFUSED and world.record == record
    assert all(figure in simulation.screen.text for figure in ("99,999,999", "20 days", "16 shards"))
    assert "timelock_accept_jump" in simulation.screen.text

    others = ("accept_unproven=checked", "accept_identity=moved", "accept_start_risk=known")
    simulation.type(naming(command, FAR) + "".join(f" -e timelock_{other}" for other in others))
    assert REFUSED[0] in simulation.screen.refused and world.record == record
    simulation.type(f"{naming(command, FAR)} -e timelock_accept_jump=true")
    assert REFUSED[0] in simulation.screen.refused and world.record == record

    assert names_price(simulation, naming(command, FAR) + ACCEPT) and get_counter(world) > FAR
    assert any("measured" in note for note in simulation.screen.plan["notes"])


@pytest.mark.parametrize(
    ("prepare", "number", "has_price"),
    [(before_raise, 10**11, False), (before_fast_forward, 2 * 10**12, True), (before_rollback, 10**14, True)],
)
def test_a_smaller_jump_is_made_and_its_price_is_named_if_it_has_one(prepare, number, has_price):
    simulation, command = prepare()
    assert names_price(simulation, naming(command, number)) == has_price
    assert get_counter(simulation.world) > number


@pytest.mark.parametrize("number", [1, "many", 2**63 - 1])
def test_the_reason_for_a_jump_lifts_no_other_refusal(number):
    simulation, command = before_rollback()
    simulation.type(naming(command, number) + ACCEPT)
    assert simulation.screen.refused and simulation.world.store == INVALIDATED


@pytest.mark.parametrize(
    ("prepare", "step"),
    [
        (before_rollback, "quiet_stop"), (before_raise, "quiet_stop"), (before_raise, "go_back"),
        (before_fast_forward, "repair"), (before_invalidation, "repair"),
    ],
)  # fmt: skip
def test_after_a_kill_the_printed_commands_need_no_reason_for_the_number_on_record(prepare, step):
    simulation, command = prepare()
    world = simulation.world
    world.was_restored = True  # The operator's reason for a repair. The status then rightly asks for its end.
    simulation.replay([killed(naming(command, FAR) + ACCEPT, step)])
    assert world.record.holder
    for _command in range(3):
        simulation.type(STATUS)
        for offer in [offer for offer in simulation.screen.offers if offer.is_a_run][:1]:
            if not all(map(world.serves, world.hosts)) or world.record.holder:
                simulation.type(offer.command)
                assert not simulation.screen.refused, simulation.screen.text
    assert all(map(world.serves, world.hosts)) and world.highest > FAR


def test_the_repairs_own_number_has_its_price_and_is_never_refused():
    simulation = after()
    embedded = back_up(simulation.world)
    simulation.type("migrate.yml")
    migrated = back_up(simulation.world)
    work_for_a_month(simulation.world)
    restore(simulation, {STORE: embedded, TIMELOCK: migrated})
    simulation.world.pass_time(4 * 365 * 86_400)
    assert names_price(simulation, "repair.yml -e timelock_repair_action=invalidate")
    assert get_counter(simulation.world) > 10**14


def test_a_number_from_timelock_has_its_price_and_is_never_refused():
    simulation = after()
    simulation.world.namespaces[SERVICE] = FAR
    assert names_price(simulation, "migrate.yml -e timelock_adopt_namespace=true")
    assert not names_price(simulation, "reverse.yml"), "the service has made that jump"
    assert simulation.world.store == CLOSED


def test_a_named_number_that_timelock_bears_out_is_not_refused():
    simulation, command = before_invalidation()
    simulation.world.namespaces[SERVICE] = FAR
    assert names_price(simulation, naming(command, FAR + 10**9))


def test_the_margin_of_a_rollback_has_its_price():
    assert names_price(after("migrate.yml"), f"reverse.yml -e timelock_reverse_margin={FAR}")


def test_the_advice_to_find_a_number_gives_both_sides(snapshot):
    def read_advice(simulation, command):
        simulation.type(STATUS)
        (offer,) = [offer for offer in simulation.screen.offers if "=NUMBER" in offer.command]
        simulation.type(command)
        return [offer.purpose, simulation.screen.plan["refusals"][0]["do"]]

    assert read_advice(*before_rollback()) == snapshot(name="rollback")

    simulation = after("migrate.yml")
    backup = back_up(simulation.world)
    simulation.type("reverse.yml")
    restore(simulation, {STORE: backup})
    assert read_advice(simulation, "repair.yml -e timelock_repair_action=raise") == snapshot(name="raise")
