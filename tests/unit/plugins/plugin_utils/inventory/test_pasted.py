# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is printed to be pasted stays text in a real shell."""

from __future__ import annotations

import json
import subprocess

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import PlaybookCommand
from ansible_collections.atlasdb.timelock.plugins.module_utils.stored_command import read_command
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.command_line import (
    build_ad_hoc_command,
    build_command_from_cli_args,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

NAMES = ["n$(echo)", "n`echo`", "n$HOME", "a'b", 'a"b', "a;echo", "a\\b", "-x"]


def arguments(command: str) -> list[str]:
    """The program, and what it would be given."""
    command = command[command.index("ansible-playbook " if "ansible-playbook " in command else "ansible ") :]
    said = subprocess.run(["/bin/sh", "-c", f"printf '%s\\n' {command}"], capture_output=True, text=True, check=True)
    return said.stdout.splitlines()


def limit(name: str) -> list[str]:
    return [f"--limit={name}"] if name.startswith("-") else ["--limit", name]


@pytest.mark.parametrize("name", NAMES)
def test_the_command_that_status_names_has_hosts_and_what_is_on_record_as_they_are(name):
    def pasted(state: str, **record: object) -> list[str]:
        store = fleets.invalidated(record=fleets.record(nodes=[name], **record))
        held = {**fleets.nodes(state)[0], "name": name, "accept_old_namespace": "no copy is left"}
        status = fleets.status([held], store, fleets.LISTED, playing=[name])["services"]["orders"]
        return arguments(build_command_from_cli_args(read_command(status["then"] or status["again"]), {}))[2:]

    assert pasted("held timelock", direction="reverse") == limit(name)
    given_up = {"unfinished": False, "outcome": "put back", "direction": "rename", "rename_to": name}
    assignment = f"timelock_rename_to={name}" if name == "-x" else json.dumps({"timelock_rename_to": name})
    assert pasted("timelock", **given_up) == ["-e", assignment, *limit(name)]


@pytest.mark.parametrize("name", NAMES)
def test_so_have_the_command_that_goes_on_and_one_for_another_host(name):
    again = build_command_from_cli_args(PlaybookCommand("migrate.yml"), {"subset": name, "inventory": [f"./{name}"]})
    assert arguments(again) == ["ansible-playbook", "-i", f"./{name}", "atlasdb.timelock.migrate", *limit(name)]
    assert arguments(build_ad_hoc_command("jump", f"nc {name}"))[-1] == f"nc {name}"
