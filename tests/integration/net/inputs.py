# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the histories in inputs/. docs/maintainers/net.md describes their form."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from histories.history import Event, History

FOLDER = Path(__file__).with_name("inputs")
_BOUND_EVENT = re.compile(r"(\w+)(?: (\S+))? (before|after) (.+?)(?: \((\d+)\))?")
_BACKUP = re.compile(r"back up (\w+)( and work on)?")


class BoundEvent(NamedTuple):
    """An event inside a run. It comes just before, or just after, the call that has a certain effect."""

    text: str
    event: Event
    is_before: bool
    effect: str
    occurrence: int
    """1 for the first effect of that name in the run."""


class Typed(NamedTuple):
    command: str
    events: tuple[BoundEvent, ...] = ()


class BackUp(NamedTuple):
    name: str
    works_on: bool


class Restore(NamedTuple):
    backups: dict[str, str]
    """The name of the backup from which each part is restored."""


type Entry = Typed | Event | BackUp | Restore


class Input(NamedTuple):
    service: History
    """The set-up. It has no entries."""
    entries: tuple[Entry, ...]


def read_inputs() -> dict[str, Input]:
    """Return all histories by their names, such as ``migrate/plain``."""
    return {
        f"{path.stem}/{name}": parse_input(written)
        for path in sorted(FOLDER.glob("*.yml"))
        for name, written in yaml.safe_load(path.read_text(encoding="utf-8")).items()
    }


def parse_input(written: dict[str, Any]) -> Input:
    settings = {key: value for key, value in written.items() if key != "entries"}
    return Input(History((), **settings), tuple(map(_parse_entry, written["entries"])))


def _parse_entry(written: str | dict[str, Any]) -> Entry:
    match written:
        case {"run": command, "with": events}:
            return Typed(command, tuple(map(_parse_bound_event, events)))
        case {"restore": dict(backups)}:
            return Restore(backups)
        case str() if ".yml" in written:
            return Typed(written)
        case str() if backup := _BACKUP.fullmatch(written):
            return BackUp(backup[1], works_on=bool(backup[2]))
        case str():
            return Event(*written.split())
    raise ValueError(f"This is no entry of a history: {written}")


def _parse_bound_event(text: str) -> BoundEvent:
    found = _BOUND_EVENT.fullmatch(text)
    if not found:
        raise ValueError(f"This is not of the form 'FAULT [HOST] before|after EFFECT [(N)]': {text}")
    fault, host, when, effect, occurrence = found.groups()
    return BoundEvent(text, Event(fault, host), when == "before", effect, int(occurrence or 1))
