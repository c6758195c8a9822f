# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws histories by their seeds, and shrinks one that fails."""

from __future__ import annotations

import random
from typing import NamedTuple

from . import faults
from .faults import FAULTS
from .history import Command, Event, History
from .simulation import VOUCHING, Simulation
from .world import ACCEPTS_FAILOVER, BLIND, CASSANDRA, FENCE, INVALIDATED, OPTIONS, POOLED, POSTGRES, Violation

RUNS = (1, 2, 2, 2, 3, 3, 3, 3, 4, 4, 5, 6, 8)
_SETUPS = {POSTGRES: 45, POOLED: 15, CASSANDRA: 22, BLIND: 18}
_CHANCES = {FENCE: 0.3, ACCEPTS_FAILOVER: 0}
_RENAMES = [f"rename_namespace.yml -e timelock_rename_to={name}" for name in ("sales", "shop", "orders")]
_OF_EMBEDDED = [*["migrate.yml"] * 8, "rehearse.yml", "rehearse.yml -e timelock_rehearse_rolling=true"]
_OF_MIGRATED = [*["reverse.yml"] * 4, *_RENAMES[:2] * 2, "server_list.yml"]
_OF_UNFINISHED = ["resume.yml", "abort.yml"]
_WITHOUT_TIMELOCK = "-e timelock_lost=true -e timelock_highest_issued=NUMBER"
_ROLLING = ["resume.yml", "server_list.yml", "rehearse.yml -e timelock_rehearse_rolling=true"]
_SHARE_WITH_WRONG_PORTS = 0.06
_ANYTHING = sorted({*_OF_EMBEDDED, *_OF_MIGRATED, *_OF_UNFINISHED, *_RENAMES, "repair.yml", "status.yml"})


class Finding(NamedTuple):
    """A ``history`` that ends in a violation of this ``kind``, and its ``story``."""

    kind: str
    history: History
    story: str


def _judge(simulation, act):
    try:
        act()
        simulation.recover()
    except Violation as violation:
        screen = [f"  | {line}" for line in simulation.screen.text.splitlines()]
        story = [*simulation.story, *screen, f"Wrong: {violation.kind}. {violation.detail}"]
        return Finding(violation.kind, simulation.history, "\n".join(story))
    return None


def replay(history, migrated=None):
    """Return the Finding of a given ``history``; None if nothing goes wrong. ``migrated`` is as in a Draw."""
    simulation = Simulation(history)
    return _judge(simulation, lambda: simulation.begin(history.entries, {} if migrated is None else migrated))


def shrink(finding):
    """Return a finding of the same kind whose history has nothing that can be left out."""
    for history in finding.history.shorter():
        if (shorter := replay(history)) and shorter.kind == finding.kind:
            return shrink(shorter)
    return finding


class Draw:
    """The history of a seed. It is drawn while it happens, since the operator reacts to what is printed.

    Each seed has only some of the faults, so that rare ones meet each other. ``migrated`` is a cache, which the draws
    for one state of the code share.
    """

    def __init__(self, seed, migrated, is_hostile=False):
        self._migrated = migrated
        self._random = chance = random.Random(seed)
        self._habits = random.Random(f"operator {seed}")
        self._ports = random.Random(f"ports {seed}")
        self._may_name_wrong_port = self._ports.random() < _SHARE_WITH_WRONG_PORTS
        self._faults = [name for name in FAULTS if FAULTS[name].weight and (chance.random() < 0.6 or name == "kill")]
        self._faults = [name for name in self._faults if is_hostile or name not in faults.ONLY_HOSTILE]
        [setup] = chance.choices(list(_SETUPS), _SETUPS.values())
        options = tuple(option for option in OPTIONS if chance.random() < _CHANCES.get(option, 0.15))
        nodes = chance.choices((1, 2, 3, 5), (15, 15, 62, 8))[0]
        names_itself, waits = nodes == 1 and seed % 2 == 1, chance.random() < 0.25
        self.simulation = Simulation(History((), nodes, options, names_itself, waits, is_hostile, setup))

    def judge(self):
        """Return the Finding of this history; None if nothing goes wrong."""
        return _judge(self.simulation, self._act)

    def _act(self):
        chance, simulation, runs = self._random, self.simulation, self._random.choice(RUNS)
        is_migrated = runs < max(RUNS) and chance.random() < 0.5
        if is_migrated:
            simulation.begin([Command("migrate.yml")], self._migrated)
        self._between(chance.choice((0, 0, 1, 2) if is_migrated else (0, 0, 0, 1)) + simulation.history.is_hostile)
        for _run in range(runs):
            self._name_wrong_port()
            command, is_sabotaged = self._command(), simulation.history.is_hostile and chance.random() < 0.8
            command = command if simulation.history.is_hostile else self._plan_first(command)
            simulation.type(command, self._inside(), chance.randrange(1, 10**9) if is_sabotaged else 0)
            if not (simulation.screen.text or simulation.history.is_hostile) and self._habits.random() < 0.3:
                simulation.happen(Event("change_operator"))
            if simulation.screen.refused and chance.random() < 0.1:
                simulation.type(command)
            if simulation.screen.refused and chance.random() < 0.8:
                self._remove_obstacle()
            else:
                self._between(chance.choice((0, 0, 1, 1, 2)))

    def _name_wrong_port(self):
        """In some histories, put a wrong port into the inventory. Often a rolling procedure follows."""
        if not self._may_name_wrong_port or self._ports.random() < 0.4:
            return
        self.simulation.happen(Event(self._ports.choice(("name_a_port_too_many", "name_a_wrong_port"))))
        if self._ports.random() < 0.6:
            self.simulation.type(self._ports.choice(_ROLLING))

    def _plan_first(self, command):
        """Return the ``command``, or for some migrations what a plan with the same options prints."""
        is_migration = command.startswith("migrate.yml") and self.simulation.is_honest(command)
        if not is_migration or self._habits.random() > 0.3:
            return command
        self.simulation.type(command.replace("migrate.yml", "plan.yml"))
        return next((offer.command for offer in self.simulation.screen.offers), command)

    def _remove_obstacle(self):
        """Do what lets the next run act, unless a command is printed that does."""
        simulation = self.simulation
        if not any(
            offer.is_a_run and not offer.needs_a_fix and simulation.is_honest(offer.command)
            for offer in simulation.screen.offers
        ):
            simulation.follow_advice()
            simulation.repair_hosts()

    def _command(self):
        chance, world = self._random, self.simulation.world
        offers = [offer for offer in self.simulation.screen.offers if offer.is_a_run]
        offers = [offer for offer in offers if self.simulation.is_honest(offer.command)]
        if offers and chance.random() < (0.9 if self.simulation.screen.refused else 0.6):
            return chance.choice([offer for offer in offers if not offer.needs_a_fix] or offers).command
        if not world.has_timelock and chance.random() < 0.7:
            return f"{'abort' if faults.is_unfinished(world) else 'reverse'}.yml {_WITHOUT_TIMELOCK}"
        usual = _OF_MIGRATED if world.store == INVALIDATED else _OF_EMBEDDED
        usual = [one for one in usual if not (world.is_on_cassandra and one in _RENAMES)]
        command = chance.choice(
            _ANYTHING
            if chance.random() < (0.3 if self.simulation.history.is_hostile else 0.05)
            else _OF_UNFINISHED
            if faults.is_unfinished(world)
            else usual
        )
        down = [*world.destroyed, *(host.name for host in world.hosts if not host.is_on)]
        if down and chance.random() < 0.6:
            return f"{command} -e timelock_confirmed_down={','.join(down)}"
        vouches = chance.random() < (0.3 if down else 0.03)
        return command + VOUCHING if vouches else command

    def _event(self, run=None, call=0):
        chance, simulation = self._random, self.simulation
        weights = {name: FAULTS[name].weight for name in self._faults}
        # A stray client may come at any moment, but a run can do most about it while the service is down.
        if "start_stray" in weights and simulation.world.store != INVALIDATED and not simulation.world.connected:
            weights["start_stray"] *= 15
        for name in chance.choices(self._faults, weights.values(), k=20):
            hosts = [host.name for host in simulation.world.hosts] if FAULTS[name].needs_host else [None]
            events = [Event(name, host, run and run.step, call) for host in hosts]
            if possible := [event for event in events if simulation.is_possible(event, run)]:
                return [chance.choice(possible)]
        return []

    def _between(self, count):
        for _event in range(count):
            for event in self._event():
                self.simulation.happen(event)

    def _inside(self, steps_of_run=9):
        """Return what gives the events of a run. Each is due at a call of its so-many-th step, or as soon after."""
        chance, steps = self._random, {}
        calls = (0, 0, 0, 0, 1, 1, 2, 2, 3, 4, 5, 6, 8)
        due = sorted(
            (chance.randrange(steps_of_run), chance.choice(calls))
            for _fault in range(chance.choice((0, 1, 1, 1, 2, 2, 3)))
        )

        def events_at(run, call):
            while due and due[0] <= (steps.setdefault(run.step, len(steps)), call):
                del due[0]
                yield from self._event(run, call)
            if run.world.is_on_cassandra and chance.random() < faults.CONDITIONAL_WRITES.get(run.module, 0):
                yield Event(chance.choice(faults.DELAYS), None, run.step, call)
            elif run.world.is_on_cassandra and run.world.late and chance.random() < 0.03:
                yield Event("arrive", None, run.step, call)

        return events_at
