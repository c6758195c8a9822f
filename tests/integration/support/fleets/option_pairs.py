# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fleets and runs, drawn by a seed, in which each value of an option meets each value of every other option."""

from __future__ import annotations

import itertools
import random
from collections.abc import Iterator
from typing import NamedTuple

from lab.clusters import DEFAULT as CASSANDRA
from lab.layout import MANAGERS, POSTGRES

SEED = 5
CANDIDATES = 12

REHEARSAL, MIGRATE, AUTOMATED, FAILED_START = "rehearsal", "migrate", "automated", "rollback after a failed start"
SERVER_LIST, RENAME, ROLLBACK, REPAIR = "server list", "rename", "rollback", "repair"
NOWHERE, INVENTORY, PLAYBOOK, COMMAND_LINE = "none", "inventory", "playbook", "-e"

OF_A_SERVICE = {"fence": (False, True), "manager": MANAGERS, "store": (POSTGRES, CASSANDRA)}
OF_A_RUN = dict.fromkeys(("one_wave", "side_by_side", "via", "start_together", "few_forks"), (False, True))
OPTIONS = {
    "way": (REHEARSAL, MIGRATE, AUTOMATED, FAILED_START, SERVER_LIST, RENAME, ROLLBACK, REPAIR),
    "hooks": (NOWHERE, INVENTORY, PLAYBOOK, COMMAND_LINE),
    **OF_A_SERVICE,
    **OF_A_RUN,
}

Course = dict[str, dict[int, str]]
COURSES: tuple[Course, ...] = (
    {
        "rehearse": {1: REHEARSAL, 2: REHEARSAL},
        "migrate": {0: MIGRATE, 1: FAILED_START, 2: AUTOMATED},
        "server_list": {0: SERVER_LIST, 2: SERVER_LIST},
        "rename_namespace": {0: RENAME},
        "reverse": {0: ROLLBACK, 2: ROLLBACK},
    },
    {"repair": {0: REPAIR, 1: REPAIR}},
)
"""The playbooks that one fleet goes through in turn, each with the way of its services, by their position.

A run has several services, or waves and side by side would mean nothing. Only a rename takes one service at a time.
"""

Pair = frozenset[tuple[str, object]]
REFUSED: dict[Pair, str] = {frozenset({("way", RENAME), ("store", CASSANDRA)}): "config-namespace-mismatch"}
"""The pairs that the documentation rules out, with the code of the refusal."""


class Service(NamedTuple):
    fence: bool
    manager: str
    store: str


class Part(NamedTuple):
    """What a run does with the service at a position of the fleet, and where the hooks of that service are set."""

    position: int
    service: Service
    way: str
    hooks: str


class Play(NamedTuple):
    """One run of a playbook."""

    playbook: str
    parts: tuple[Part, ...]
    one_wave: bool
    side_by_side: bool
    via: bool
    start_together: bool
    few_forks: bool
    """Whether a service has more nodes than Ansible has forks."""

    def values(self, part: Part) -> dict[str, object]:
        """The value of every option for one of its services."""
        of_run = {option: getattr(self, option) for option in OF_A_RUN}
        return {"way": part.way, "hooks": part.hooks, **part.service._asdict(), **of_run}

    def refusal(self, part: Part) -> str | None:
        """The code with which the service must be refused."""
        return next((code for pair, code in REFUSED.items() if pair <= self.values(part).items()), None)

    def pairs(self) -> set[Pair]:
        """What it tries. A service that is refused tries only the pair for which it is refused."""
        found: set[Pair] = set()
        for part in self.parts:
            own = set(map(frozenset, itertools.combinations(self.values(part).items(), 2)))
            found |= (own & REFUSED.keys()) or own
        return found


class Draw(NamedTuple):
    """One fleet, and its runs in their order."""

    services: tuple[Service, ...]
    plays: tuple[Play, ...]

    def pairs(self) -> set[Pair]:
        return {pair for play in self.plays for pair in play.pairs()}


def draws(seed: int = SEED) -> Iterator[Draw]:
    """Draws until every pair is tried."""
    chance = random.Random(seed)
    missing = {
        frozenset(pair)
        for options in itertools.combinations(OPTIONS, 2)
        for pair in itertools.product(*([(option, value) for value in OPTIONS[option]] for option in options))
    }
    while missing:
        candidates = [_draw(chance, course, missing) for course in COURSES for _ in range(CANDIDATES)]
        best = max(candidates, key=lambda draw: len(draw.pairs() & missing))
        if best.pairs() & missing:
            missing -= best.pairs()
            yield best


def _draw(chance: random.Random, course: Course, missing: set[Pair]) -> Draw:
    """A fleet on that course, without the runs that would try nothing new."""
    positions = {position for ways in course.values() for position in ways}
    services = tuple(Service(**_choose(chance, OF_A_SERVICE)) for _position in positions)
    plays = []
    for playbook, ways in course.items():
        candidates = [_play(chance, playbook, ways, services) for _ in range(CANDIDATES)]
        best = max(candidates, key=lambda play: len(play.pairs() & missing))
        # The runs after a migration need it.
        if best.pairs() & missing or playbook == "migrate":
            plays.append(best)
            missing = missing - best.pairs()
    return Draw(services, tuple(plays))


def _play(chance: random.Random, playbook: str, ways: dict[int, str], services: tuple[Service, ...]) -> Play:
    # Only an inventory can give hooks to some services and not to others.
    places = chance.choice([(NOWHERE, INVENTORY), (PLAYBOOK,), (COMMAND_LINE,)])
    parts = tuple(Part(position, services[position], way, chance.choice(places)) for position, way in ways.items())
    return Play(playbook, parts, **_choose(chance, OF_A_RUN))


def _choose(chance: random.Random, options: dict) -> dict:
    return {option: chance.choice(values) for option, values in options.items()}
