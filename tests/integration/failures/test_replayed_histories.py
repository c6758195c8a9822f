# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The real playbooks make the same of a history in the lab as the simulator does in its world."""

from __future__ import annotations

import contextlib
import os
import random

import pytest

from histories.history import Command, Event, History
from histories.known import CASES
from support.faults.replay import Replay, simulate
from support.fleets.fleet import fleet, lab, wait_for

__all__ = ["lab"]

MIGRATE, RESUME, ABORT, STATUS = (Command(f"{name}.yml") for name in ("migrate", "resume", "abort", "status"))
RENAME = Command("rename_namespace.yml -e timelock_rename_to=sales")
ELECTION_SECONDS = 60


def at(step: str, command: Command, fault: str, host: str | None = None) -> Command:
    return command._replace(events=(Event(fault, host, step),))


def history_of(*entries: Event | Command, options: tuple[str, ...] = ()) -> History:
    return History(entries, options=options)


KNOWN = (
    "a rename misses a node that has left the inventory",
    "a held file allows nothing that is unsafe",
    "a second timestamp service keeps the nodes held",
)
ALWAYS = "a host that was dead at the migration is taken along"
HISTORIES = {
    ALWAYS: history_of(
        Event("die", "orders-3"),
        Command("migrate.yml -e timelock_confirmed_down=orders-3"),
        Event("come_back", "orders-3"),
        STATUS,
        MIGRATE,
    ),
    **{name: CASES[name] for name in KNOWN},
    "the only node that has used the new namespace is destroyed": history_of(
        MIGRATE,
        at("restart_others", RENAME, "kill"),
        Event("destroy", "orders-1"),
        Command("abort.yml -e timelock_confirmed_down=orders-1"),
    ),
    "a killed resume forgets no node": history_of(
        at("restart_others", MIGRATE, "kill"),
        Event("die_and_drop", "orders-1"),
        at("stop", RESUME, "kill"),
        ABORT,
        Event("come_back", "orders-1"),
    ),
    "an abort loses a node and resume turns around": history_of(
        at("restart_others", MIGRATE, "kill"), at("quiet_stop", ABORT, "lose_ssh", "orders-3"), RESUME
    ),
    "a held host is replaced by one with another name": history_of(
        at("read_back", MIGRATE, "kill"), Event("replace", "orders-3"), RESUME
    ),
    "drawn: a rollback without a dead host": history_of(
        MIGRATE, Event("die", "orders-1"), Command("reverse.yml -e timelock_confirmed_down=orders-1")
    ),
    "drawn: a start fails and the other nodes die": history_of(
        at("read_back", MIGRATE, "break_start", "orders-1"),
        Event("die_and_drop", "orders-3"),
        at("read", Command("resume.yml --limit orders"), "crash", "orders-2"),
        options=("starts all together",),
    ),
}
_OTHERS = random.Random(os.environ["FIRST_SEED"]).sample(sorted(HISTORIES.keys() - {ALWAYS}), len(HISTORIES) - 1)
DRAWN = _OTHERS[: int(os.environ.get("DRAWS", "1"))]


@pytest.mark.long("draws")
@pytest.mark.parametrize("name", [ALWAYS, *DRAWN])
def test_lab_and_simulator_agree_after_each_entry_of_a_history(lab, tmp_path, name):
    history = HISTORIES[name]
    stages = simulate(history)
    # The simulator's inventory has a health URL.
    with fleet(lab, tmp_path, history.nodes, rate=2, names_health=True) as services:
        replay = Replay(services, history)
        for stage in stages:
            answer = replay.follow(stage)
            where = f"after {stage.entry}{replay.run.tail if replay.run else ''}"
            assert answer == stage.answer, where
            with contextlib.suppress(TimeoutError):
                wait_for(lambda wanted=stage.state: replay.serving() == wanted.serving, "nodes", ELECTION_SECONDS)
            assert replay.state() == stage.state, where
            replay.take_timestamps(stage.state.serving)
        services.assert_clean()


def test_the_command_that_takes_a_host_along_is_the_printed_one():
    *_earlier, status, last = simulate(HISTORIES[ALWAYS])
    assert status.answer.printed == [last.entry.text]
    assert len(last.state.serving) == 3
