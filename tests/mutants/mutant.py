# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mutant, and the three things that can find one. Each returns how it has found it, or None."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple
from unittest import mock

from histories.controller import simulating
from histories.history import Command, History
from histories.search import Draw, Finding, replay
from histories.world import World

from .edits import Edit, Outdated, edited
from .runner import Runner

_MOST_SABOTAGES = 500


class InDoubt(Exception):
    """What fails with the mutant fails without it too."""


class Tests(NamedTuple):
    """A file or a test, as pytest's command line takes it. Its tests are run until one fails."""

    path: str

    def find(self, edits: Sequence[Edit], runner: Runner) -> str | None:
        if not (items := runner.select(self.path)):
            raise Outdated(f"there is no test {self.path}")
        with edited(edits):
            failing = next(filter(runner.fails, items), None)
        if failing and runner.fails(failing):
            raise InDoubt(failing.nodeid)
        return failing.nodeid if failing else None


class Replay(NamedTuple):
    """A ``history`` that must end in a violation whose kind begins with ``kind``."""

    history: History
    kind: str = ""

    def find(self, edits: Sequence[Edit], _runner: Runner) -> str | None:
        with simulating(), edited(edits):
            finding = replay(self.history)
        if not (finding and finding.kind.startswith(self.kind)):
            return None
        _require_sound(self.history)
        return str(finding.kind)


class Search(NamedTuple):
    """A search of at most so many ``seeds`` with the hostile planner."""

    seeds: int

    def find(self, edits: Sequence[Edit], _runner: Runner) -> str | None:
        migrated: dict[History, bytes] = {}
        return _search(edits, self.seeds, lambda seed: Draw(seed, migrated, True).judge())


class Sabotage(NamedTuple):
    """A search for a timestamp that goes back, in a ``history`` whose last run is sabotaged in one way after another.

    A step towards such a timestamp does not count.
    """

    history: History

    def find(self, edits: Sequence[Edit], _runner: Runner) -> str | None:
        migrated: dict[History, bytes] = {}
        with mock.patch.object(World, "report_danger", lambda *_: None):
            return _search(edits, _MOST_SABOTAGES, lambda seed: replay(self._sabotage(seed + 1), migrated))

    def _sabotage(self, seed: int) -> History:
        entries = list(self.history.entries)
        last, command = [(at, entry) for at, entry in enumerate(entries) if isinstance(entry, Command)][-1]
        entries[last] = command._replace(sabotage=seed)
        return self.history._replace(entries=tuple(entries), is_hostile=True)


def _search(edits: Sequence[Edit], count: int, judge: Callable[[int], Finding | None]) -> str | None:
    with simulating(), edited(edits):
        seed, finding = next(((seed, one) for seed in range(count) if (one := judge(seed))), (0, None))
    if not finding:
        return None
    _require_sound(finding.history)
    return f"{finding.kind}, at attempt {seed + 1}"


def _require_sound(history: History) -> None:
    with simulating():
        if finding := replay(history):
            raise InDoubt(finding.kind)


class Mutant(NamedTuple):
    edits: Sequence[Edit]
    finder: Tests | Replay | Search | Sabotage
