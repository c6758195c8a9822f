# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Histories in which somebody stops the nodes, and restores backups of the store, of TimeLock and of the files.

The operator then does only what the status says. No timestamp may go back if the restore has left any evidence.
"""

import copy
import re

from . import faults
from .history import Event
from .search import Draw
from .world import BLOCK, CONFIG, INVALIDATED, Violation, parse

STORE, TABLE, TIMELOCK, FILES, HOSTS = "the store", "the timestamp table", "TimeLock", "the files", "the whole hosts"
STATUS = "status.yml -e timelock_fresh=true"
CLOSING = "rehearse.yml -e timelock_rehearse_closes_store=true"
_OF_EMBEDDED = [*["migrate.yml"] * 5, "rehearse.yml", CLOSING, "repair.yml -e timelock_repair_action=open"]
_OF_MIGRATED = ["reverse.yml", "reverse.yml", STATUS]
_FAULTS_OF_REPAIR = ("kill", "kill_in_flight", "lose_answer", "time_out", "lose_store", "lose_timelock")
_MOST_COMMANDS = 7
_MONTH_SECONDS = 30 * 86_400


def back_up(world):
    """Return a copy of the ``world``, which then works on for a while."""
    backup = copy.deepcopy(world)
    for _minute in range(2):
        faults.use_up_block(world, None, None)
        world.pass_time(61)
    return backup


def work_for_a_month(world):
    """Let the service issue a thousand timestamps a second."""
    issued = 1000 * _MONTH_SECONDS
    if world.store == INVALIDATED:
        world.namespaces[world.namespace] += issued
    else:
        for host in world.hosts:
            host.client = None
        world.bound += issued
        for host in world.hosts:
            world.start(host)
    world.pass_time(_MONTH_SECONDS)


def restore(simulation, backups):
    """Stop the nodes, and restore each part from its copy of the world in ``backups``."""
    world = simulation.world
    for host in world.hosts:
        host.client = None
    for part, backup in backups.items():
        simulation.story.append(f"Somebody restores {part} as of run {backup.runs}.")
        _restore_part(world, part, copy.deepcopy(backup))
    world.was_restored, world.is_rolled_back = True, False
    if not _has_evidence(world):
        simulation.story.append("Nothing is left that shows the later timestamps.")
        world.highest = min(world.highest, _get_counter(world), max(number for _at, number in world.punches))
    world.pass_time(700)


def _restore_part(world, part, backup):
    if part in (STORE, TABLE):
        world.store, world.bound = backup.store, backup.bound
    if part == TABLE and world.cassandra:
        world.cassandra.cells = backup.cassandra.cells if backup.cassandra else {}
    if part == STORE:
        world.record, world.punches, world.old_login_works = backup.record, backup.punches, backup.old_login_works
        world.cassandra = backup.cassandra and backup.cassandra.moved_to(world)
    if part == TIMELOCK:
        world.namespaces = backup.namespaces
    for host, old in zip(world.hosts, backup.hosts, strict=True):
        if part == HOSTS:
            host.files, host.epoch = old.files, old.epoch
        if part in (FILES, HOSTS):
            world.write(host, CONFIG, old.content)


def _get_counter(world):
    """Return the number above which a node would start with its present file."""
    namespace = parse(world.hosts[0].content).namespace
    return world.namespaces.get(namespace, 0) if namespace else world.bound


def _has_evidence(world):
    """The one rule: a node has seen a run that the record lacks, or the store still has the service's last punch."""
    is_older = any(host.epoch > (world.record.epoch if world.record else 0) for host in world.hosts)
    return is_older or max(number for _at, number in world.punches) > world.highest - BLOCK


def follow_status(simulation, faults_of_run=None):
    """Do what the status says until the service serves and is well, and return the commands. Or raise Violation."""
    world, typed = simulation.world, []
    for turn in range(_MOST_COMMANDS):
        simulation.type(STATUS)
        text, offers = simulation.screen.text, [offer for offer in simulation.screen.offers if offer.is_a_run]
        is_wrong = bool(re.search(r"(?m)^orders +wrong", text))
        if _would_repeat(world) and not (is_wrong or "timelock_repair_action" in text):
            raise Violation("the status is well while a start would repeat timestamps")
        if all(map(world.serves, world.hosts)) and not (is_wrong or offers or "kvs-identity" in text):
            return typed
        if command := _choose_command(simulation, offers):
            typed.append(command)
            simulation.type(command, *([faults_of_run] if faults_of_run and not turn else []))
            world.pass_time(700)
    raise Violation("the printed commands do not bring a restored service up")


def _would_repeat(world):
    files = [parse(host.content) for host in world.hosts]
    can_start = all(files) and (world.store == INVALIDATED) == bool(files[0].namespace)
    return can_start and _get_counter(world) < world.highest


def _choose_command(simulation, offers):
    """Return the command to type, or None after doing by hand what the status says."""
    world, text = simulation.world, simulation.screen.text
    for offer in offers:
        command = offer.command.replace("=NUMBER", f"={max(world.highest, world.bound) + 100 * BLOCK}")
        if not offer.needs_a_fix:
            return command
        if "timelock_accept_unproven" in text and "repair" in command:
            return f"{command} -e timelock_accept_unproven=checked"
    if re.search("On the host of|Bring the node into service first", text):
        for host in world.hosts:
            simulation.happen(Event("start", host.name))
    elif re.search("embedded file again|previous file|give the node the file with", text):
        for host in world.hosts:
            namespace = world.namespace
            is_migrated = world.record and world.record.document["outcome"] in ("migrated", "renamed")
            world.write(host, CONFIG, world.chart[namespace] if is_migrated else world.embedded_file(host, namespace))
        simulation.story.append("The operator gives the nodes the files that the last recorded run has left.")
    elif offers:
        return offers[0].command + " -e timelock_adopt_namespace=true" * ("timelock-namespace-used" in text)
    return None


class BackupDraw(Draw):
    """Some runs without a fault, with a backup before and after each; then a restore, and a repair that may fail."""

    def _act(self):
        chance, simulation, world = self._random, self.simulation, self.simulation.world
        backups = [back_up(world)]
        renames = [] if world.is_on_cassandra else ["rename_namespace.yml -e timelock_rename_to=sales"]
        for _run in range(chance.choice((1, 1, 2, 2, 3, 4))):
            simulation.type(chance.choice([*_OF_MIGRATED, *renames] if world.store == INVALIDATED else _OF_EMBEDDED))
            backups.append(back_up(world))
        kinds = [chance.choice((STORE, STORE, STORE, TABLE)), TIMELOCK, chance.choice((FILES, FILES, FILES, HOSTS))]
        same = chance.choice(backups) if chance.random() < 0.7 else None
        restored = {part: same or chance.choice(backups) for part in chance.sample(kinds, chance.randint(1, 3))}
        if chance.random() < 0.3:
            simulation.story.append("The service works for a month.")
            work_for_a_month(world)
        restore(simulation, restored)
        self._faults = list(_FAULTS_OF_REPAIR)
        follow_status(simulation, self._inside(steps_of_run=4))
