# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A history as data, and as a person would tell it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple, Protocol

from .faults import FAULTS
from .world import POSTGRES


class Event(NamedTuple):
    """A fault of FAULTS, on the ``host`` with that name. Inside a run it comes before that ``call`` of the ``step``."""

    fault: str
    host: str | None = None
    step: str | None = None
    call: int = 0

    def tell(self):
        words = FAULTS[self.fault].words.format(self.host)
        if self.step:
            return f"At {f'call {self.call + 1}' if self.call else 'the beginning'} of the step {self.step}, {words}."
        return f"{words}." if words.startswith(self.host or "/") else f"{words[0].upper()}{words[1:]}."


class Command(NamedTuple):
    """What the operator types: a playbook with its options. ``events`` happen while it runs.

    ``sabotage`` is the seed of what a hostile planner does to the run, or 0.
    """

    text: str
    events: tuple[Event, ...] = ()
    sabotage: int = 0

    def get_events_at(self, run, call):
        """Return the events that are due before this ``call`` of the run's current step."""
        return [event for event in self.events if (event.step, event.call) == (run.step, call)]


class Episode(Protocol):
    """An entry that plays itself, such as a restore with all that the operator does about it."""

    def happen(self, simulation) -> None:
        """Let it happen, and add it to the simulation's history."""

    def shorter(self) -> Iterator[Episode]:
        """Yield each episode that lacks one thing of this one."""


class History(NamedTuple):
    """``entries`` happen in their order. ``options`` name entries of OPTIONS, which stand in the inventory."""

    entries: tuple[Event | Command | Episode, ...]
    nodes: int = 3
    options: tuple[str, ...] = ()
    names_itself: bool = False
    """Whether a single node has a leader block, which names only that node."""
    waits: bool = False
    """Whether the nodes have initializeAsync."""
    is_hostile: bool = False
    """Whether runs may be sabotaged. Only what happens to the world is then judged, and not what a run says."""
    setup: str = POSTGRES

    def followed_by(self, entry):
        return self._replace(entries=(*self.entries, entry))

    def shorter(self):
        """Yield each history that lacks one thing of this one."""
        for at, entry in reversed(list(enumerate(self.entries))):
            before, after = self.entries[:at], self.entries[at + 1 :]
            yield self._replace(entries=(*before, *after))
            if isinstance(entry, Command) and entry.sabotage:
                yield self._replace(entries=(*before, entry._replace(sabotage=0), *after))
            for events in _without_one(entry.events) if isinstance(entry, Command) else ():
                yield self._replace(entries=(*before, entry._replace(events=events), *after))
            if not isinstance(entry, (Event, Command)):
                yield from (self._replace(entries=(*before, episode, *after)) for episode in entry.shorter())
        yield from (self._replace(options=options) for options in _without_one(self.options))


def _without_one(entries):
    return [(*entries[:at], *entries[at + 1 :]) for at in range(len(entries))]
