# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Staging gets a copy of production's store, and names production's TimeLock and namespace. In the simulator."""

import copy
from dataclasses import replace

import pytest

from histories.backups import CLOSING, NOT_CLOSING, STATUS
from histories.controller import simulating
from histories.history import Command, History
from histories.known import killed
from histories.simulation import Simulation
from histories.world import BLOCK, CONFIG, INVALIDATED, OPEN, SERVICE

MIGRATE, REVERSE, REPAIR = "migrate.yml", "reverse.yml", "repair.yml -e timelock_repair_action="
ADOPT, USED = " -e timelock_adopt_namespace=true", "timelock-namespace-used"
SAFE = " -e timelock_highest_issued=5000000000 -e timelock_accept_unproven=checked"
MIGRATED = {}
"""The first migration of many histories, by the number of its run."""


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*commands, first_run=0):
    simulation = Simulation(History(()))
    simulation.world.runs = first_run
    simulation.begin([Command(command) for command in commands], MIGRATED.setdefault(first_run, {}))
    return simulation


def refreshed(dumped_after, later=(), keeps_record=False, has_its_files=False, of_staging=()):
    """Return staging with its nodes down, on a dump that production has made between two lists of commands."""
    production = after(*dumped_after)
    dump = copy.deepcopy(production.world)
    for command in later:
        production.type(command)
    production.world.pass_time(600)

    staging = after(*of_staging, first_run=100)
    world = staging.world
    for host in world.hosts:
        host.client = None
        if has_its_files:
            world.write(host, CONFIG, production.world.chart[SERVICE])
    world.store, world.bound, world.punches, world.record = dump.store, dump.bound, dump.punches, None
    if keeps_record:
        identity = {**dump.record.document["identity"], "system_identifier": "of production"}
        world.record = replace(dump.record, document={**dump.record.document, "identity": identity})
    world.namespaces = production.world.namespaces
    world.now = production.world.now + 600
    world.highest, world.was_restored = dump.highest, True
    return staging


def start_nodes(simulation):
    for host in simulation.world.hosts:
        simulation.world.start(host)
    simulation.world.pass_time(600)
    assert all(map(simulation.world.serves, simulation.world.hosts))


def assert_is_refused_and_changes_nothing(simulation, command):
    world = simulation.world
    before, counter = (world.record, world.store, world.bound), world.namespaces[SERVICE]
    simulation.type(command)
    assert USED in simulation.screen.refused, simulation.screen.text
    assert (world.record, world.store, world.bound) == before
    assert world.namespaces[SERVICE] - counter < 10, "a plan only takes a timestamp"


COPIES = {
    "of a migrated service": {"dumped_after": [MIGRATE]},
    "with the record of a rollback": {"dumped_after": [MIGRATE, REVERSE], "keeps_record": True},
    "with a record that is older than staging's own runs": {
        "dumped_after": [MIGRATE], "keeps_record": True, "of_staging": ["rehearse.yml"] * 3,
    },
}  # fmt: skip


@pytest.mark.parametrize("kind", COPIES)
def test_a_raise_gives_a_copy_no_namespace_so_its_migration_stays_refused(kind):
    staging = refreshed(**COPIES[kind])
    staging.type(f"{REPAIR}raise{SAFE}")
    assert staging.screen.outcome == "repaired", staging.screen.text
    assert not staging.world.record.document.get("namespace") and staging.world.namespaces[SERVICE] < 9 * BLOCK
    start_nodes(staging)
    assert_is_refused_and_changes_nothing(staging, MIGRATE)
    staging.type(MIGRATE + ADOPT)
    assert staging.world.store == INVALIDATED


def test_a_raise_records_the_namespace_that_the_operator_adopts():
    staging = refreshed([MIGRATE])
    staging.type(f"{REPAIR}raise{SAFE}{ADOPT}")
    assert staging.world.record.document["namespace"] == SERVICE


@pytest.mark.parametrize(
    ("step", "then"),
    [("prepare", "resume.yml"), ("prepare", REVERSE), ("raise_bound", "abort.yml"), ("raise_bound", MIGRATE)],
)
def test_no_run_after_a_killed_raise_gives_a_copy_the_namespace(step, then):
    staging = refreshed([MIGRATE])
    staging.replay([killed(f"{REPAIR}raise{SAFE}", step)])
    staging.type(f"{then} -e timelock_accept_unproven=checked")
    assert not (staging.world.record and staging.world.record.document.get("namespace")), staging.screen.text
    staging.type(f"{REPAIR}raise{SAFE}")
    start_nodes(staging)
    assert_is_refused_and_changes_nothing(staging, MIGRATE)


def test_a_rollback_does_not_take_the_originals_namespace_for_that_of_the_copy():
    assert_is_refused_and_changes_nothing(refreshed([MIGRATE]), REVERSE)


@pytest.mark.parametrize("command", [MIGRATE, CLOSING])
def test_the_copied_record_of_a_rollback_does_not_give_a_copy_the_namespace(command):
    staging = refreshed([MIGRATE, REVERSE], keeps_record=True)
    start_nodes(staging)
    assert_is_refused_and_changes_nothing(staging, command)


def test_opening_a_copy_gives_it_no_namespace():
    staging = refreshed([MIGRATE, REVERSE], keeps_record=True, of_staging=["rehearse.yml"])
    start_nodes(staging)
    staging.type(f"{REPAIR}open")
    assert staging.world.store == OPEN, staging.screen.text
    assert_is_refused_and_changes_nothing(staging, MIGRATE)


@pytest.mark.parametrize("keeps_record", [False, True])
@pytest.mark.parametrize(
    ("action", "dumped_after", "later"), [("fast-forward", [MIGRATE], []), ("invalidate", [NOT_CLOSING], [MIGRATE])]
)
def test_a_copy_with_the_originals_files_moves_its_counter_only_if_it_is_adopted(
    action, dumped_after, later, keeps_record
):
    staging = refreshed(dumped_after, later, keeps_record, has_its_files=True)
    assert_is_refused_and_changes_nothing(staging, REPAIR + action + SAFE)
    staging.type(REPAIR + action + SAFE + ADOPT)
    assert staging.world.namespaces[SERVICE] > 5_000_000_000, staging.screen.text


@pytest.mark.parametrize("command", ["resume.yml", "server_list.yml"])
def test_no_run_starts_a_copy_with_the_originals_record_and_files(command):
    staging = refreshed([MIGRATE], keeps_record=True, has_its_files=True)
    assert_is_refused_and_changes_nothing(staging, command)


def test_a_copy_does_not_accept_the_originals_migration_as_its_own():
    staging = refreshed([MIGRATE, REVERSE], keeps_record=True, has_its_files=True)
    staging.world.store = INVALIDATED
    staging.world.namespaces[SERVICE] = staging.world.bound + BLOCK
    assert_is_refused_and_changes_nothing(staging, f"{REPAIR}accept")


def test_a_copy_whose_own_namespace_is_behind_is_fast_forwarded_as_the_status_says():
    staging = refreshed([MIGRATE], has_its_files=True)
    staging.world.namespaces = {SERVICE: 5}
    staging.type(STATUS)
    (offer,) = [offer for offer in staging.screen.offers if offer.is_a_run]
    staging.type(offer.command)
    start_nodes(staging)


def test_a_service_whose_database_has_moved_keeps_its_namespace():
    simulation = after(MIGRATE, REVERSE)
    record = simulation.world.record
    identity = {**record.document["identity"], "system_identifier": "of the old server"}
    simulation.world.record = replace(record, document={**record.document, "identity": identity})
    for command in (f"{REPAIR}open", f"{REPAIR}raise{SAFE}", MIGRATE):
        simulation.type(command)
    assert simulation.world.store == INVALIDATED, simulation.screen.text


SAME_DATA = " -e timelock_accept_identity=complete -e timelock_accept_unproven=checked"
EVERY_RUN = [MIGRATE, "rehearse.yml", "resume.yml", "abort.yml", REVERSE, "server_list.yml", "repair.yml"]


@pytest.mark.parametrize("has_its_files", [False, True])
@pytest.mark.parametrize("is_unfinished", [False, True])
def test_no_run_that_accepts_the_identity_of_a_copy_makes_the_originals_record_its_own(is_unfinished, has_its_files):
    staging = refreshed([MIGRATE], keeps_record=True, has_its_files=has_its_files)
    world = staging.world
    if is_unfinished:
        production = after()
        production.replay([killed(MIGRATE, "read")])
        dump = production.world
        identity = world.record.document["identity"]
        world.store, world.bound, world.punches, world.highest = dump.store, dump.bound, dump.punches, dump.highest
        world.record = replace(dump.record, document={**dump.record.document, "identity": identity})
    record = world.record
    for command in EVERY_RUN:
        counter = world.namespaces[SERVICE]
        staging.type(command + SAME_DATA)
        assert world.record == record, staging.screen.text
        assert world.namespaces[SERVICE] - counter < 10, "a plan only takes a timestamp"


def test_a_moved_service_whose_nodes_were_all_rebuilt_is_told_to_adopt_its_namespace():
    rebuilt = refreshed([MIGRATE], keeps_record=True, has_its_files=True)
    assert_is_refused_and_changes_nothing(rebuilt, "resume.yml" + SAME_DATA)
    assert "timelock_adopt_namespace" in rebuilt.screen.text
    rebuilt.type("resume.yml" + SAME_DATA + ADOPT)
    assert all(map(rebuilt.world.serves, rebuilt.world.hosts)), rebuilt.screen.text


@pytest.mark.parametrize("options", ["", SAME_DATA])
def test_a_rehearsal_of_a_copy_beside_an_empty_timelock_leaves_it_no_claim_to_the_originals_namespace(options):
    staging = refreshed([MIGRATE, REVERSE], keeps_record=True)
    start_nodes(staging)
    of_production, staging.world.namespaces = staging.world.namespaces, {}
    staging.type("rehearse.yml" + options)
    assert staging.screen.outcome == "rehearsed", staging.screen.text
    staging.world.namespaces = of_production
    assert_is_refused_and_changes_nothing(staging, MIGRATE)
