# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A play in a worker, as side by side has one for each service."""

from __future__ import annotations

import sys
from pathlib import Path

import yaml

from support.fleets.fleet import Run

PLUGINS = Path(__file__).parent / "side_by_side"


def test_a_play_that_begins_while_a_callback_works_for_another_inherits_no_lock(tmp_path):
    loop = {"debug": {"var": "item"}, "loop": "{{ range(100 if inventory_hostname == 'a' else 1) | list }}"}
    (tmp_path / "tasks.yml").write_text(yaml.safe_dump([loop]))
    tasks = [{"own_play": {"file": str(tmp_path / "tasks.yml")}}]
    (tmp_path / "site.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    (tmp_path / "hosts").write_text("\n".join("abcdefgh"))
    command = [Path(sys.executable).parent / "ansible-playbook", "-f3", "-i", tmp_path / "hosts", tmp_path / "site.yml"]
    settings = {
        "ANSIBLE_ACTION_PLUGINS": str(PLUGINS / "action_plugins"),
        "ANSIBLE_CALLBACK_PLUGINS": str(PLUGINS / "callback_plugins"),
        "ANSIBLE_STDOUT_CALLBACK": "with_a_lock",
    }

    run = Run(tmp_path / "run", command, (), settings).wait()

    assert run.ok and run.output.count("(item=0)") == 8, run.tail
    assert run.output.count("inherited a held lock") == 0
