# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mutant, and the three things that can find one. Each returns how it has found it, or None."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from typing import NamedTuple
from unittest import mock

from histories.controller import simulating
from histories.history import History
from histories.search import Draw, replay
from histories.world import World

from .edits import Edit, Outdated, edited
from .runner import Runner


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
        return failing and failing.nodeid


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
        return finding.kind


class Search(NamedTuple):
    """A search of at most ``count`` histories with the hostile planner.

    With ``only_timestamps``, a step towards a timestamp that goes back does not count, but only that timestamp.
    """

    count: int
    only_timestamps: bool = False

    def find(self, edits: Sequence[Edit], _runner: Runner) -> str | None:
        migrated: dict[History, bytes] = {}
        lenient = mock.patch.object(World, "report_danger", lambda *_: None)
        with simulating(), edited(edits), lenient if self.only_timestamps else contextlib.nullcontext():
            findings = ((seed, one) for seed in range(self.count) if (one := Draw(seed, migrated, True).judge()))
            seed, finding = next(findings, (0, None))
        if not finding:
            return None
        _require_sound(finding.history)
        return f"{finding.kind}, with the hostile seed {seed}"


def _require_sound(history: History) -> None:
    with simulating():
        if finding := replay(history):
            raise InDoubt(finding.kind)


class Mutant(NamedTuple):
    edits: Sequence[Edit]
    finder: Tests | Replay | Search
