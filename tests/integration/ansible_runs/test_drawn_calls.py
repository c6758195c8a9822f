# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""However a team calls a run, the command that it prints finishes that fleet in a new shell, and touches no other."""

from __future__ import annotations

import os
import re
import signal

import pytest

from support.fleets.drawn_calls import HOOKS, NONE, PLAN, Call, Team
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("draws")

INTERRUPTED = Call.draw(5)
"""An import that has tags and hooks, with settings in a file and in options, and a terminal that is closed."""
ONLY_PLANNED = Call.draw(11)._replace(moment=PLAN, signal=NONE)
"""A team that types the migration that the plan prints. The few drawn calls often have no such team."""
DRAWN = [Call.draw(int(os.environ["FIRST_SEED"]) + number) for number in range(int(os.environ.get("DRAWS", "1")))]
"""The name of each begins with its seed: with that FIRST_SEED it is the first."""
HIDDEN = "<hidden-by-ansible>"


@pytest.fixture(scope="module")
def staging(lab, tmp_path_factory):
    with fleet(lab, tmp_path_factory.mktemp("staging"), 1, rate=1) as services:
        yield services


@pytest.mark.parametrize("call", [INTERRUPTED, ONLY_PLANNED, *DRAWN], ids=str)
def test_the_printed_command_finishes_production_and_leaves_staging_alone(lab, staging, tmp_path, call):
    with fleet(lab, tmp_path / "fleet", 1, rate=5) as production:
        team = Team(tmp_path / "team", call, production, staging)
        (other,) = staging.nodes
        before = other.process(), other.config_path.read_bytes(), sorted(other.config_path.parent.iterdir())

        run = team.begin()
        if call.moment != PLAN:
            run.wait_at(call.moment)
            run.process.send_signal(signal.Signals[call.signal])
        commands = [one for one in run.wait().commands if not re.search(r"[./](rehearse|abort)\b", one)]
        assert commands, run.tail
        command = commands[0]
        if HIDDEN in command:  # The word "production" is also a value in the vault.
            assert "PLAY" not in team.type(command, "typed-unchanged").output
        typed = team.type(command.replace(HIDDEN, "production"))

        assert typed.ok, command + typed.tail
        production.await_more_timestamps(3)
        production.assert_on_timelock()
        assert [team.list_done(hook) for hook in HOOKS] == [call.hook_tasks] * 2, command
        assert (other.process(), other.config_path.read_bytes(), sorted(other.config_path.parent.iterdir())) == before
