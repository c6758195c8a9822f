# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays a history in the simulator, and records it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from histories import backups, restores
from histories.controller import simulating
from histories.history import Event
from histories.results import Result, collecting_results
from histories.simulation import Simulation
from histories.world import Violation

from .inputs import BackUp, BoundEvent, Entry, Input, Restore, Typed
from .recording import EFFECTS, WORDS, Recording
from .watching import Watch, WatchedWorld, describe_configuration

type Calls = dict[tuple[int, BoundEvent], int]
"""For an entry's number and an event that comes before an effect: the number of the call which has that effect."""


class _EffectFound(BaseException):
    """An effect has come that an event should have preceded. The history must begin again, now that its call is known.

    It is no Exception, so that the product cannot take it for a failed step.
    """


def play_all(inputs: Mapping[str, Input]) -> dict[str, Recording]:
    with simulating(), collecting_results() as results:
        return {name: _play(history, results) for name, history in inputs.items()}


def _play(history: Input, results: list[Result]) -> Recording:
    calls: Calls = {}
    while True:
        try:
            return _Player(history, results, calls).play()
        except _EffectFound:
            continue


class _Player:
    def __init__(self, history: Input, results: list[Result], calls: Calls) -> None:
        self._entries, self._results, self._calls = history.entries, results, calls
        self._recording = Recording()
        self._watch = Watch(self._recording)
        self._world = WatchedWorld(history.service, self._watch)
        # As in a hostile history, the simulator judges only the world. So no wording can end a history.
        self._simulation = Simulation(history.service._replace(is_hostile=True))
        self._simulation.world, self._simulation.wants_advice = self._world, True
        self._entry = self._call = 0
        self._pending: list[BoundEvent] = []

    def play(self) -> Recording:
        try:
            for number, entry in enumerate(self._entries):
                self._entry = number
                self._happen(entry)
                self._world.look()
                self._note_processes()
        except Violation as violation:
            self._recording.add_defect(f"violation: {violation.kind}")
        return self._recording

    def _happen(self, entry: Entry) -> None:
        simulation = self._simulation
        match entry:
            case Typed():
                self._type(entry)
            case BackUp(name, works_on):
                self._recording.begin(f"back up {name}")
                backups.Backup(name, works_on).happen(simulation)
            case Restore(names):
                self._recording.begin(f"restore {', '.join(names)}")
                copies = {getattr(restores, part.upper()): simulation.backups[name] for part, name in names.items()}
                backups.restore(simulation, copies)
            case _:
                self._recording.begin(" ".join(filter(None, (entry.fault, entry.host))))
                self._happen_between_runs(entry)

    def _happen_between_runs(self, event: Event) -> None:
        store_hosts = {host.name: host for host in self._world.store_hosts}
        # The simulator's own faults hit only the last host of the store.
        if event.fault == "lose_ssh" and event.host in store_hosts:
            store_hosts[event.host].has_ssh = False
        elif self._simulation.is_possible(event, None):
            self._simulation.happen(event)
        else:
            self._recording.add_defect(f"not possible: {event.fault}")

    def _type(self, entry: Typed) -> None:
        recording, runs = self._recording, self._world.runs
        recording.begin(entry.command)
        self._results.clear()
        self._watch.effects.clear()
        self._call, self._pending = 0, list(entry.events)
        self._simulation.type(entry.command, self._bring_events)
        self._world.look()
        if self._pending:
            self._look_for_missed_effect(self._pending[0])
        for bound in self._pending:
            recording.add_defect(f"never came: {bound.text}")
        if self._world.runs == runs:
            recording.add_defect("not typed, since it vouches for what is not true")
        elif self._results:
            self._note_end(self._results[0])
        else:
            recording.add(EFFECTS, "the run is killed")

    def _bring_events(self, run: Any, _call_of_step: int) -> Iterator[Event]:
        """Yield the events that are due before the run's next call. They come in the order of the history."""
        self._world.look()
        while self._pending and self._is_due(bound := self._pending[0]):
            del self._pending[0]
            if self._simulation.is_possible(bound.event, run):
                self._recording.add(EFFECTS, f"-- {bound.text}")
                yield bound.event
            else:
                self._recording.add_defect(f"not possible: {bound.text}")
        self._call += 1

    def _is_due(self, bound: BoundEvent) -> bool:
        if not bound.is_before:
            return self._has_effect_come(bound)
        self._look_for_missed_effect(bound)
        return self._calls.get((self._entry, bound)) == self._call

    def _has_effect_come(self, bound: BoundEvent) -> bool:
        return self._watch.effects.count(bound.effect) >= bound.occurrence

    def _look_for_missed_effect(self, bound: BoundEvent) -> None:
        if bound.is_before and (self._entry, bound) not in self._calls and self._has_effect_come(bound):
            self._calls[self._entry, bound] = self._call - 1
            raise _EffectFound

    def _note_end(self, result: Result) -> None:
        screen = self._simulation.screen
        self._recording.add(EFFECTS, "the run fails" if result.has_failed else "the run succeeds")
        if screen.refused:
            self._recording.add(EFFECTS, f"refused: {', '.join(sorted(set(screen.refused)))}")
        self._recording.add(WORDS, screen.text)
        if result.document:
            self._recording.add_json(f"{result.document['kind']} file", result.document)

    def _note_processes(self) -> None:
        for host in self._world.hosts:
            if host.client:
                self._recording.add(EFFECTS, f"{host.name} runs: {describe_configuration(host.client.configuration)}")
