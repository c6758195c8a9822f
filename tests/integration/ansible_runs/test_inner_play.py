# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No lock of a worker holds up the run, nor a play in a worker, as side by side has one for each service."""

from __future__ import annotations

import signal
import sys
from pathlib import Path

import yaml

from support.fleets.fleet import Run, wait_for

PLUGINS = Path(__file__).parent / "side_by_side"


def begin(folder, task, hosts, **settings):
    (folder / "site.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    (folder / "hosts").write_text("\n".join(hosts))
    command = [Path(sys.executable).parent / "ansible-playbook", "-f3", "-i", folder / "hosts", folder / "site.yml"]
    return Run(folder / "run", command, (), {"ANSIBLE_ACTION_PLUGINS": str(PLUGINS / "action_plugins"), **settings})


def test_a_play_that_begins_while_a_callback_works_for_another_inherits_no_lock(tmp_path):
    loop = {"debug": {"var": "item"}, "loop": "{{ range(100 if inventory_hostname == 'a' else 1) | list }}"}
    (tmp_path / "tasks.yml").write_text(yaml.safe_dump([loop]))
    callback = {"ANSIBLE_CALLBACK_PLUGINS": str(PLUGINS / "callback_plugins"), "ANSIBLE_STDOUT_CALLBACK": "with_a_lock"}

    run = begin(tmp_path, {"own_play": {"file": str(tmp_path / "tasks.yml")}}, "abcdefgh", **callback).wait()

    assert run.ok and run.output.count("(item=0)") == 8, run.tail
    assert run.output.count("inherited a held lock") == 0


def test_one_ctrl_c_ends_the_run_in_order_though_it_has_ended_a_worker_with_the_lock_of_the_queue(tmp_path):
    flag, temporary = tmp_path / "sends", tmp_path / "temporary"
    run = begin(tmp_path, {"slow_to_send": {"flag": str(flag)}}, "a", ANSIBLE_LOCAL_TEMP=str(temporary))
    wait_for(flag.exists, "a worker with the lock")

    run.process.send_signal(signal.SIGINT)

    assert run.wait().process.returncode == 99 and "Traceback" not in run.output, run.tail
    assert run.output.endswith("the last word: True\n") and not list(temporary.iterdir())
