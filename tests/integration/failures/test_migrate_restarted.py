# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A migration of a node that something keeps starting, and that takes seconds to read its file."""

from __future__ import annotations

import json
import shlex

import pytest

from nodes.test_node_restarts import shell
from support.faults.failed_starts import slow_down
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


def slow(node) -> None:
    """The node runs anew, and from now on each of its processes needs 8 s to read its file."""
    slow_down(node, 8)
    node.stop()
    node.start()
    node.wait_healthy(120)


def test_a_node_that_a_watchdog_starts_every_five_seconds_is_migrated(lab, tmp_path):
    with fleet(lab, tmp_path, 1, managers=("command",), rate=2) as services:
        (node,) = services.nodes
        slow(node)
        with shell(f"while sleep 5; do {node.start_command} >/dev/null; done"):
            run = services.play("migrate.yml")
        assert run.ok and "older than its configuration" not in run.output, run.tail
        services.assert_migrated()


def test_a_node_whose_stop_command_only_makes_its_supervisor_restart_it_is_migrated_and_called_that(lab, tmp_path):
    with fleet(lab, tmp_path, 1, managers=("command",), rate=2) as services:
        (node,) = services.nodes
        slow(node)
        # As runsv: at once after a process that has lived for long, else after a second.
        gone = f'while grep -qs "^State:.[^ZX]" /proc/$(cat {node.pid_file})/status; do sleep 0.02; done'
        stop = shlex.join(["/bin/sh", "-c", f"kill $(cat {node.pid_file}); sleep 1"])
        commands = {"atlasdb_stop_command": stop, "atlasdb_start_command": "/bin/true"}
        with shell(f"while :; do {gone}; {node.start_command} >/dev/null; sleep 2; done"):
            run = services.play("migrate.yml", "-e", json.dumps(commands))
        assert run.ok, run.tail
        assert f"Something restarts {node.service.name}" in run.output and "atlasdb_stop_timeout" not in run.output
        services.assert_migrated()
