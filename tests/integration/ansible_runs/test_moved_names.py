# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On an ansible-core that has moved all its private names the plain playbooks work, and the rest is refused in time."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from lab import playbooks
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

HIDING = Path(__file__).parent / "moved_names/callback_plugins"
MOVED = {
    "ANSIBLE_CALLBACK_PLUGINS": os.pathsep.join(map(str, (playbooks.CALLBACKS, HIDING))),
    "ANSIBLE_CALLBACKS_ENABLED": "breakpoints,moved_names",
    # The tests' own Python runs some tasks without a worker, which no user's Ansible does.
    "PYTHONPATH": "",
}
IN_WAVES = ("-e", "timelock_side_by_side=1")
WORKER, BLOCK = "ansible.executor.process.worker.WorkerProcess.start", "ansible.playbook.block.Block"


def kill_at(moment, services, *arguments):
    run = services.begin("migrate.yml", *arguments, breakpoints=(moment,), **MOVED)
    try:
        run.wait_at(moment)
    finally:
        run.kill_with_workers()


def play(services, playbook, *arguments):
    run = services.play(playbook, *arguments, **MOVED)
    assert run.ok, run.tail
    return run


@pytest.mark.refuses("controller-requirements")
def test_side_by_side_is_refused_before_the_stop_and_a_killed_migration_is_resumed_and_reversed(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1, rate=2) as services:
        services.set(timelock_side_by_side=2, timelock_waves=[2], timelock_quiet_seconds=1)
        services.rest()
        (reason,) = services.refused(**MOVED).reasons
        assert "controller-requirements: " in reason and WORKER in reason and " ".join(IN_WAVES) in reason

        services.load(2)
        kill_at("begin-read_back", services, *IN_WAVES)
        assert not any(node.process() for node in services.nodes)
        assert WORKER in play(services, "resume.yml").output
        services.assert_migrated()
        assert "controller-requirements" not in play(services, "status.yml").output

        play(services, "reverse.yml", *IN_WAVES)
        services.assert_as_before()


@pytest.mark.refuses("controller-requirements")
def test_a_hook_is_refused_before_the_stop_but_keeps_no_service_down(lab, tmp_path):
    hook, flag = tmp_path / "hook.yml", tmp_path / "has-run"
    hook.write_text(f"- ansible.builtin.file: {{path: {flag}, state: touch}}\n")
    with fleet(lab, tmp_path, 1, rate=2) as services:
        services.set(atlasdb_after_start_tasks=str(hook))
        services.rest()
        (reason,) = services.refused(**MOVED).reasons
        assert "controller-requirements: " in reason and BLOCK in reason

        services.load(2)
        kill_at("begin-invalidate", services, "-e", "atlasdb_after_start_tasks=")
        assert BLOCK in play(services, "abort.yml").output
        services.assert_as_before()
        assert flag.exists()
