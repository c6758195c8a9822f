# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run that a signal ends says what is down, and its command brings that up without a wait for nothing."""

from __future__ import annotations

import json
import os
import signal

import pytest

from lab.callback.breakpoints import moment_of
from procedures.test_wide_service import AWAIT, ONE_FORK, PATIENT, TELL, Gate
from support.fleets.fleet import Run, fleet, lab, wait_for
from support.machine import mounts

__all__ = ["lab"]

LOOK = "Inspect the node and its configuration"


def ended_by(number: signal.Signals, run: Run) -> Run:
    os.kill(run.process.pid, number)
    assert run.wait().process.returncode == (99 if number == signal.SIGINT else -number), run.tail
    assert "Traceback" not in run.output, run.tail
    return run


@pytest.mark.long("faults")
@pytest.mark.skipif(not mounts.MAY_MOUNT, reason="not permitted: a mount")
def test_a_cancelled_job_with_a_full_disk_and_then_a_closed_terminal_each_say_what_is_down(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2) as services:
        (_first, *others), gate = services.nodes, Gate(tmp_path, services.nodes)
        services.set(**PATIENT)
        services.reports.mkdir()
        unmount = mounts.disk_of_its_own(services.reports)
        try:
            mounts.filled(services.reports)
            cancelled = services.begin("migrate.yml", breakpoints=("begin-read",))
            cancelled.wait_at("begin-read")
            ended_by(signal.SIGTERM, cancelled)
        finally:
            unmount()
        assert cancelled.named_as_down == [node.name for node in services.nodes]
        assert "No space left on device" in " ".join(cancelled.last_screen), cancelled.tail

        before, told = (moment_of("before", "restart_others", task) for task in (TELL, AWAIT))
        closed = services.begin("migrate.yml", *ONE_FORK, "-e", "token=hunter2", breakpoints=(before, told))
        closed.wait_at(before)
        with gate.closed():
            closed.go_on(before)
            closed.wait_at(told)
            gate.await_all("start", others)
            ended_by(signal.SIGHUP, closed)
        assert closed.named_as_down == [node.name for node in others]
        assert "-e token" in closed.tail and "hunter2" not in closed.output
        report, page = services.report()
        end = report["services"][services.services[0].name]["end"]
        assert (end["outcome"], [end["command"], end["other_command"]["command"]]) == ("failed", closed.commands)
        assert "-e token" in report["options_to_add"] and "hunter2" not in json.dumps(report)
        assert "-e token" in page and all(command in page for command in closed.commands)

        assert closed.commands[0].endswith(f"resume.yml --limit {services.services[0].name} --forks 1")
        typed = services.type(closed.commands[0])
        assert typed.ok, typed.tail
        services.assert_migrated()


def test_a_run_that_is_interrupted_while_it_looks_at_the_nodes_says_that_it_has_stopped_nothing(
    lab, tmp_path, snapshot
):
    with fleet(lab, tmp_path, 1, rate=2) as services:
        run = services.begin("migrate.yml")
        wait_for(lambda: any(event.get("task") == LOOK for event in run.events), "the look's result")
        ended_by(signal.SIGTERM, run)
        assert run.last_screen[-3:-1] == snapshot
        assert run.commands[0].endswith("status.yml") and run.begun() == []
