# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Histories in which somebody stops the nodes, and restores backups of the store, of TimeLock and of the files.

The operator then believes all that it is told: it types the printed runs and starts, and follows held files. No
timestamp may go back if anything shows the restore (restores.py).
"""

from __future__ import annotations

import copy
import re
from typing import NamedTuple

from . import faults
from .held_files import follow_held_files
from .history import Command, Event
from .restores import (
    DUMP,
    FILES,
    HOSTS,
    STORE,
    TABLE,
    TABLES,
    TABLES_ALONE,
    TIMELOCK,
    can_be_seen,
    enable_old_login,
    get_counter,
    get_highest_punch,
    restore_part,
)
from .search import Draw
from .servers import Cassandra
from .wording import CODES, sentences
from .world import BLOCK, CLOSED, CONFIG, INVALIDATED, OPEN, Violation, parse

STATUS = "status.yml"
CLOSING = "rehearse.yml"
NOT_CLOSING = "rehearse.yml -e timelock_rehearse_closes_store=false"
RAISE = "repair.yml -e timelock_repair_action=raise"
_OF_EMBEDDED = [
    *["migrate.yml"] * 5,
    NOT_CLOSING,
    "rehearse.yml -e timelock_rehearse_rolling=true",
    *[CLOSING] * 2,
    "repair.yml -e timelock_repair_action=open",
    f"{RAISE} -e timelock_highest_issued=NUMBER",
]
_OF_MIGRATED = [*["reverse.yml"] * 3, "server_list.yml"]
_RENAME = "rename_namespace.yml -e timelock_rename_to=sales"
_OF_UNFINISHED = ("resume.yml", "abort.yml")
_UNASKED = (*["resume.yml"] * 3, "abort.yml", "migrate.yml", "rehearse.yml", "reverse.yml", "server_list.yml")
_PARTS_OF_STORE = (STORE, STORE, DUMP, DUMP, TABLES, TABLES, TABLES, TABLES_ALONE, TABLE, TABLE)
_FAULTS_OF_REPAIR = ("kill", "kill_in_flight", "lose_answer", "time_out", "lose_store", "lose_timelock")
_ADVICE_TO_GIVE_FILES = (
    sentences.GIVE_EMBEDDED_FILES, sentences.GIVE_PREVIOUS_FILES, sentences.GIVE_PREVIOUS_FILES_IF_UNUSED,
    sentences.GIVE_TIMELOCK_FILE, sentences.LEAVE_OLD_NAMESPACE, sentences.LEAVE_OTHER_NAMESPACE,
    CODES["migration-by-hand"],
)  # fmt: skip
_MOST_COMMANDS = 9
_MOST_REFUSALS = 3
"""A screen shows the first of its causes, so each may take a further attempt."""
_MONTH_SECONDS = 30 * 86_400


def back_up(world):
    """Return a copy of the ``world``, which then works on for a while."""
    backup = copy.deepcopy(world)
    _work_for_two_minutes(world)
    return backup


def _work_for_two_minutes(world):
    for _minute in range(2):
        faults.use_up_block(world, None, None)
        world.pass_time(61)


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


def restore(simulation, backups, has_read_runbook=False):
    """Stop the nodes, and restore each part from its copy of the world in ``backups``.

    If nothing shows the restore, an operator who ``has_read_runbook`` repairs it unasked, and nothing is excused.
    """
    world = simulation.world
    for host in world.hosts:
        host.client = None
    last_repair = _get_number_of_repair(world) if world.was_restored else 0
    for part, backup in backups.items():
        simulation.story.append(f"Somebody restores {part} as of run {backup.runs}.")
        restore_part(world, part, backup)
    simulation.has_lost_repair = last_repair > max(_get_number_of_repair(world), get_counter(world))
    world.was_restored = True
    world.is_rolled_back = False
    world.last_epoch_before_restore = max(host.epoch for host in world.hosts)
    world.pass_time(700)
    if can_be_seen(world, backups):
        return
    if has_read_runbook and _would_repeat(world):
        _repair_as_runbook_demands(simulation)
    else:
        _forget_lost_timestamps(simulation)


def _get_number_of_repair(world):
    return int(world.record.document.get("numbers", {}).get("repair", 0)) if world.record else 0


def _forget_lost_timestamps(simulation):
    """Excuse the timestamps that nothing shows any more. Those that the store still shows must not be repeated."""
    world = simulation.world
    if get_counter(world) < world.highest:
        simulation.story.append("Nothing is left that shows the later timestamps.")
        simulation.counts["unseen restores"] += 1
        world.highest = get_highest_punch(world)


class Backup(NamedTuple):
    """An entry of a history: all is backed up under this ``name``. A busy service then uses up two blocks."""

    name: str
    is_busy: bool = False

    def happen(self, simulation):
        simulation.history = simulation.history.followed_by(self)
        simulation.story.append(f"All is backed up as of run {simulation.world.runs}.")
        simulation.backups[self.name] = copy.deepcopy(simulation.world)
        if self.is_busy:
            _work_for_two_minutes(simulation.world)

    def shorter(self):
        if self.is_busy:
            yield self._replace(is_busy=False)


class Restore(NamedTuple):
    """An entry of a history: a restore, and all that the operator does until the service is well.

    The operator's steps are no entries of their own, since they depend on what the product prints.
    """

    parts: tuple[tuple[str, str], ...]
    """Each part, with the name of its Backup."""
    is_month_later: bool = False
    unasked: str = ""
    """A command that the operator types before it looks at the status."""
    events: tuple[Event, ...] = ()
    """What happens inside the operator's first run."""
    follows_held_files: bool = False
    """Whether the operator turns to the held files after that run."""
    has_read_runbook: bool = False
    prefers_alternative: bool = False
    """Whether the operator first types the last command that the status offers, and not the first."""

    def happen(self, simulation, events_at=None):
        """Let it happen. A draw passes ``events_at`` in place of the ``events``, and the history gets what came."""
        if any(name not in simulation.backups for _part, name in self.parts):
            return
        before = simulation.history
        try:
            self._restore_and_react(simulation, events_at or Command("", self.events).get_events_at)
        finally:
            commands = [one for one in simulation.history.entries[len(before.entries) :] if isinstance(one, Command)]
            events = tuple(event for command in commands for event in command.events)
            simulation.history = before.followed_by(self._replace(events=events))

    def _restore_and_react(self, simulation, events_at):
        if self.is_month_later:
            simulation.story.append("The service works for a month.")
            work_for_a_month(simulation.world)
        restore(simulation, {part: simulation.backups[name] for part, name in self.parts}, self.has_read_runbook)
        first_command = self.unasked
        if self.prefers_alternative and not first_command:
            first_command = _find_alternative(simulation)
        if first_command:
            _type_run(simulation, first_command, events_at, self.follows_held_files)
            follow_status(simulation)
        else:
            follow_status(simulation, events_at, self.follows_held_files)

    def shorter(self):
        for part in self.parts:
            yield self._replace(parts=tuple(other for other in self.parts if other != part))
        for event in self.events:
            yield self._replace(events=tuple(other for other in self.events if other != event))
        for field, default in self._field_defaults.items():
            if getattr(self, field) != default:
                yield self._replace(**{field: default})


def _find_alternative(simulation):
    """Return the last command that the status offers beside its first; nothing if it has no other."""
    simulation.type(STATUS)
    offers = [offer for offer in simulation.screen.offers[1:] if offer.is_a_run and not offer.needs_a_fix]
    return _fill_in_number(offers[-1].command, simulation) if offers else ""


def _no_events(_run, _call):
    return ()


def follow_status(simulation, faults_of_run=_no_events, follows_held_files=False):
    """Do what the status says until the service serves and is well, and return the commands. Or raise Violation.

    The first run meets the ``faults_of_run``. A printed start is typed at once, whatever else the screen offers.
    """
    world = simulation.world
    typed = []
    for _turn in range(_MOST_COMMANDS):
        simulation.type(STATUS)
        text = simulation.screen.text
        offers = [offer for offer in simulation.screen.offers if offer.is_a_run]
        if _type_printed_starts(simulation):
            continue
        if any(one.code == "store-copied" and "timelock_accept_identity" in one.do for one in simulation.screen.advice):
            _repair_own_store(simulation)
            continue
        is_wrong = simulation.screen.is_alarm
        leads_above_all = "timelock_repair_action" in text or "timelock_lost" in text
        if _would_repeat(world) and not (is_wrong or leads_above_all):
            raise Violation("the status is well while a start would repeat timestamps")
        if all(map(world.serves, world.hosts)) and not (is_wrong or offers or "kvs-identity" in text):
            return typed
        if command := _choose_command(simulation, offers):
            _type_run(simulation, command, _no_events if typed else faults_of_run, follows_held_files)
            typed.append(command)
    raise Violation("the printed commands do not bring a restored service up")


def _type_run(simulation, command, events_at=_no_events, follows_held_files=False):
    """Type the ``command``, and the starts on its last screen. Then turn to the held files that it has left."""
    simulation.type(command, events_at)
    _enable_login_if_told(simulation)
    _type_printed_starts(simulation)
    if follows_held_files:
        follow_held_files(simulation)
    simulation.world.pass_time(700)


def _enable_login_if_told(simulation):
    if simulation.screen.says(sentences.ENABLE_LOGIN):
        simulation.note_manual_step("enable the login that a fence has disabled.")
        enable_old_login(simulation.world)


def _type_printed_starts(simulation):
    """Start the nodes for which the screen has a command, and return whether one of them then runs.

    No guard of the simulator stands in the way, as it does for the fault "start": the screen alone answers for it.
    """
    world = simulation.world
    names = [name for offer in simulation.screen.offers for name in offer.starts]
    hosts = [host for host in map(world.host, names) if not host.client]
    for host in hosts:
        simulation.note_manual_step(f"the printed start of {host.name}.")
        world.start(host)
    if hosts:
        world.pass_time(700)
    return any(host.client for host in hosts)


def _would_repeat(world):
    files = [parse(host.content) for host in world.hosts]
    if not all(files):
        return False
    if namespace := files[0].namespace:
        return world.store == INVALIDATED and world.namespaces.get(namespace, 0) < world.highest
    return world.store != INVALIDATED and world.bound < world.highest


def _choose_command(simulation, offers):
    """Return the command to type, or None after doing by hand what the status says."""
    world = simulation.world
    screen = simulation.screen
    text = screen.text
    if "Could not connect to the database" in text and not world.old_login_works:
        # The runbook says that no repair brings back a fence's logins.
        simulation.note_manual_step("the node's log. It enables the login that a fence has disabled.")
        enable_old_login(world)
    _enable_login_if_told(simulation)
    servers_in_file = re.findall(r"https://[\d.]+:8421", world.hosts[0].content.decode())
    if "config-other-timelock" in text and servers_in_file:
        simulation.note_manual_step("correct timelock_server_urls.")
        world.servers = servers_in_file
    for offer in offers:
        command = _fill_in_number(offer.command, simulation)
        if not offer.needs_a_fix:
            return command
        if "timelock_accept_unproven" in text and "repair" in command:
            return f"{command} -e timelock_accept_unproven=checked"
    adoption = " -e timelock_adopt_namespace=true" if "timelock-namespace-used" in text else ""
    if screen.says(sentences.BRING_INTO_SERVICE, CODES["node-unhealthy-before"]):
        simulation.note_manual_step("the advice to start the nodes.")
        for host in world.hosts:
            world.start(host)
    elif screen.says(*_ADVICE_TO_GIVE_FILES):
        _give_files_of_last_run(simulation)
    elif screen.says(sentences.OPEN_STORE_BY_HAND) and world.store == CLOSED:
        _open_store_by_hand(simulation)
    elif screen.says(sentences.STILL_HELD):
        simulation.follow_advice()
    elif offers:
        return _fill_in_number(offers[0].command, simulation) + adoption
    elif adoption and screen.says(sentences.MIGRATE_AGAIN):
        return "migrate.yml" + adoption
    elif adoption and "invalidated-after-rollback" in text:
        return "repair.yml -e timelock_repair_action=accept" + adoption
    return None


def _fill_in_number(command, simulation):
    """Give the ``command`` a safe number where it asks for one. The manual also demands one after a lost repair."""
    if simulation.has_lost_repair and "timelock_repair_action" in command and "timelock_highest_issued" not in command:
        command += " -e timelock_highest_issued=NUMBER"
    return command.replace("=NUMBER", f"={_find_safe_number(simulation.world)}")


def _open_store_by_hand(simulation):
    """Follow 'Repair the bound by hand' for a closed store that no recorded run explains."""
    world = simulation.world
    simulation.note_manual_step("the manual. It opens the store by hand, with a safe number.")
    world.store = OPEN
    world.bound = _find_safe_number(world)
    if world.is_on_cassandra:
        Cassandra.of(world).cells.clear()  # The live bound's row follows the world's.


def _find_safe_number(world):
    return max(world.highest, world.bound) + 100 * BLOCK


def _repair_own_store(simulation):
    """Repair a store that the status takes for a copy, since hosts from a backup know nothing of its record.

    The operator vouches only to the repair that the store is the service's own: it has not kept every commit.
    """
    _repair_as_runbook_demands(simulation, " -e timelock_accept_identity=restored")
    # If the raise was not possible, the service is on TimeLock by its record, and only the nodes' files are old.
    if simulation.screen.refused or simulation.world.store == INVALIDATED:
        _give_files_of_last_run(simulation)


def _repair_as_runbook_demands(simulation, options=""):
    """Run the repair with a safe number, as the runbook demands after a restore that the status may not see.

    If the plan refuses it, do what that screen says.
    """
    world = simulation.world
    action = "fast-forward" if parse(world.hosts[0].content).namespace else "raise"
    number = f" -e timelock_highest_issued={_find_safe_number(world)}"
    _type_run(simulation, f"repair.yml -e timelock_repair_action={action}{number}{options}")
    for _attempt in range(_MOST_REFUSALS):
        if not simulation.screen.refused:
            return
        offers = [offer for offer in simulation.screen.offers if offer.is_a_run]
        command = _choose_command(simulation, offers)
        if not command:
            return
        _type_run(simulation, command + options)


def _give_files_of_last_run(simulation):
    world = simulation.world
    is_migrated = world.record and world.record.document["outcome"] in ("migrated", "renamed")
    for host in world.hosts:
        content = world.chart[world.namespace] if is_migrated else world.embedded_file(host, world.namespace)
        world.write(host, CONFIG, content)
    simulation.story.append("The operator gives the nodes the files that the last recorded run has left.")


class BackupDraw(Draw):
    """Some runs, with a backup before and after each; then a restore, and a first run after it that may fail."""

    def _act(self):
        self._back_up()
        for _run in range(self._random.choice((1, 1, 2, 2, 3, 4))):
            self._run_to_its_end()
            self._back_up()
        self._restore()
        if self._random.random() < 0.25:  # So that a restore also undoes a repair, or follows one.
            self._back_up()
            self._restore()

    def _restore(self):
        self._faults = list(_FAULTS_OF_REPAIR)
        self._draw_restore().happen(self.simulation, self._inside(steps_of_run=4))

    def _back_up(self):
        while self.simulation.world.late:  # No call is under way for as long as a backup and a restore take.
            self.simulation.happen(Event("arrive"))
        name = f"backup {len(self.simulation.backups) + 1}"
        # Beside a quiet service, the next run reads the very bound that the backup has.
        Backup(name, is_busy=self._random.random() < 0.5).happen(self.simulation)

    def _run_to_its_end(self):
        """Type a run that suits the service. Some are killed, and then resumed or aborted."""
        chance = self._random
        world = self.simulation.world
        of_migrated = _OF_MIGRATED if world.is_on_cassandra else [*_OF_MIGRATED, _RENAME]
        command = chance.choice(of_migrated if world.store == INVALIDATED else _OF_EMBEDDED)
        if chance.random() < 0.8:
            self.simulation.type(command)
            return
        self._faults = ["kill"]
        self.simulation.type(command, self._inside())
        self.simulation.type(chance.choice(_OF_UNFINISHED))
        if self.simulation.screen.refused and faults.is_unfinished(world):
            self.simulation.type("resume.yml")  # It was too late to abort.
        elif command == "server_list.yml":
            self.simulation.type(command)  # An abort leaves the nodes with two lists.

    def _draw_restore(self):
        chance = self._random
        names = list(self.simulation.backups)
        of_nodes = chance.choice((FILES, FILES, FILES, HOSTS))
        if chance.random() < 0.15:  # Everything but the record.
            parts = [TABLES, TIMELOCK, of_nodes]
        else:
            parts = chance.sample([chance.choice(_PARTS_OF_STORE), TIMELOCK, of_nodes], chance.randint(1, 3))
        of_all_parts = chance.choice(names) if chance.random() < 0.7 else None
        return Restore(
            parts=tuple((part, of_all_parts or chance.choice(names)) for part in parts),
            is_month_later=chance.random() < 0.3,
            unasked=chance.choice(_UNASKED) if chance.random() < 0.15 else "",
            follows_held_files=chance.random() < 0.6,
            has_read_runbook=self._habits.random() < 0.5,
            prefers_alternative=self._habits.random() < 0.3,
        )
