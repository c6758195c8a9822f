# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The screens that are kept whole, in screens/. `tests/run.py histories.kept_screens` writes them anew.

A screen is the command, and the lines with which its run ends. Ansible's own output is not part of it. The same command
renews each example in the manual, which follows a comment such as ``<!-- screen plan, lines 2 to 3 -->``.
"""

from __future__ import annotations

import contextlib
import re
import tempfile
import textwrap
from pathlib import Path
from unittest import mock

from ansible import context
from ansible_collections.atlasdb.timelock.plugins.filter import fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.patches import leave_patches
from ansible_collections.atlasdb.timelock.plugins.module_utils.run import journal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stored_command import read_command
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions import journalled
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import command_line, last_screen

from .controller import CLOCK, Run, simulating
from .history import Command, Event, History
from .known import MIGRATE, RENAME, RESUME, THREE, killed
from .playbooks import ROOT
from .simulation import Simulation
from .world import SERVICE

FOLDER = Path(__file__).with_name("screens")
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
EXAMPLE = re.compile(r"(<!-- screen ([\w-]+), lines (\d+) to (\d+) -->\n\n)(?:    .*\n)+")
_STATUS = Command("status.yml")
_REPORTS = "timelock-reports"

SCREENS = {
    "plan": [Command("plan.yml")],
    "refusal": [Event("die", THREE), MIGRATE],
    "migration": [MIGRATE],
    "failed-start": [Event("break_start", THREE), MIGRATE],
    "no-node-starts": [Command("migrate.yml", (Event("break_new_file", None, "stop"),))],
    "other-client": [Event("start_stray"), MIGRATE],
    "failover": [killed("migrate.yml", "read_back"), Event("fail_over"), RESUME],
    "interrupt": [killed("migrate.yml", "read_back")],
    "take-over": [killed("migrate.yml", "read_back"), Event("change_operator"), RESUME],
    "rollback": [MIGRATE, Command("reverse.yml")],
    "rename": [MIGRATE, Command(RENAME)],
    "status-embedded": [_STATUS],
    "status-unfinished": [killed("migrate.yml", "read"), _STATUS],
    "status-migrated": [MIGRATE, _STATUS],
    "status-node-down": [MIGRATE, Event("break_start", THREE), Event("reboot", THREE), _STATUS],
    "status-timelock-down": [MIGRATE, Event("destroy_timelock"), _STATUS],
    "status-wrong": [Command("migrate.yml", (Event("start_stray", None, "fast_forward"),)), _STATUS],
}
"""The history at whose end each screen stands."""


def _journal_of(run):
    return f"{_REPORTS}/{run.hostvars[run.nodes[0]]['timelock_run_id']}.jsonl"


@contextlib.contextmanager
def _as_on_a_controller():
    """Give the simulated runs what the search does without: journals, and whole command lines."""
    without_journal = Run._journalled

    def with_journal(run, host, module, arguments, perform, step=None):
        def act():
            return without_journal(run, host, module, arguments, perform, step)

        if not run.step:
            return act()
        who = {"run": Path(_journal_of(run)).stem, "service": SERVICE, "node": host, "step": run.step}
        return journalled.TaskJournal(_journal_of(run), who, run.playbook).around(module, arguments, act, step)

    with contextlib.ExitStack() as stack:
        stack.enter_context(contextlib.chdir(stack.enter_context(tempfile.TemporaryDirectory())))
        for holder, name, replacement in (
            (Run, "_journalled", with_journal),
            (journalled, "save_journal_line_for_exit", lambda *_: None),
            (context, "CLIARGS", {"inventory": ["inventory.yml"]}),
        ):
            stack.enter_context(mock.patch.object(holder, name, replacement))
        yield


def make_screen(name):
    """Return the screen of this ``name``, as the product prints it now."""
    with simulating(), _as_on_a_controller():
        simulation, command = Simulation(History(())), SCREENS[name][-1].text
        for entry in SCREENS[name]:
            simulation.replay([entry])
            run, lines = CLOCK.run, simulation.screen.text.splitlines()
            if isinstance(entry, Command) and lines and (verdict := run.reported_verdict):
                looks = {node: run.hostvars[node]["atlasdb_look"] for node in run.nodes}
                patches = leave_patches(_REPORTS, run.hostvars["localhost"]["timelock_plan"], looks.get)
                lines += [] if verdict["last_screen"] else patches
        lines = lines or last_screen.build_interruption_message(journal.read(_journal_of(run)), command)
        return "\n".join([f"$ {command_line.build_playbook_command(read_command(command))}", *lines, ""])


def make_status_document(name):
    """Return the JSON of the status with which the screen of this ``name`` ends."""
    with simulating(), _as_on_a_controller():
        Simulation(History(())).replay(SCREENS[name])
        return fleet.run_document(CLOCK.run.hostvars["localhost"]["timelock_plan"], "status")


def cut_examples(page):
    """Return the text of a ``page``, with each example as its kept screen has it."""

    def cut(example):
        lines = (FOLDER / f"{example[2]}.txt").read_text(encoding="utf-8").splitlines(keepends=True)
        return example[1] + textwrap.indent("".join(lines[int(example[3]) - 1 : int(example[4])]), "    ")

    return EXAMPLE.sub(cut, page.read_text(encoding="utf-8"))


if __name__ == "__main__":
    for screen in SCREENS:
        (FOLDER / f"{screen}.txt").write_text(make_screen(screen), encoding="utf-8")
    for path in PAGES:
        path.write_text(cut_examples(path), encoding="utf-8")
