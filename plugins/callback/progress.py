# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints a run of the collection's playbooks as a line for each service and step."""

from __future__ import annotations

DOCUMENTATION = """
name: progress
type: stdout
author: the atlasdb.timelock authors (!UNKNOWN)
version_added: 0.1.0
short_description: A line for each service and step of a run
description:
  - Prints each play's name, the plan, the verdict, failures, and the duration of each step of each service. With
    C(--diff) it also prints changes. Use it only for the playbooks of this collection.
  - In a terminal, the last line shows what the run is waiting for, for how long, and the time left if that is known.
    If services run side by side, it shows the longest wait. In a file, only long waits get a line.
  - Each line begins with the seconds since the start of the run.
requirements:
  - Set C(ANSIBLE_STDOUT_CALLBACK=atlasdb.timelock.progress), or C(stdout_callback) in C(ansible.cfg).
"""

import os
import re
import shutil
import sys
import threading
import time
from contextlib import suppress

from ansible import constants as C
from ansible.plugins.callback import CallbackBase

from ..module_utils.printable import printable
from ..module_utils.procedures.table import RECOVERY_STEP, SHORT_TITLES
from ..plugin_utils.output.failed_tasks import list_failure_lines
from ..plugin_utils.output.manual_paths import add_manual_paths
from ..plugin_utils.output.progress import Progress
from ..plugin_utils.output.waits import Task, build_variable_reader, is_line_due

ERASE_LINE = "\r\x1b[K"
REDRAW_SECONDS = 0.5
COLOURS = re.compile(r"\x1b\[[\d;]*m")
DIFF_COLOURS = {"+": C.COLOR_DIFF_ADD, "-": C.COLOR_DIFF_REMOVE, "@": C.COLOR_DIFF_LINES}


class _Lane:
    """Tasks that come one after the other: those of the run, or of a ``service`` that moves side by side."""

    def __init__(self, service: str = ""):
        self.service = service
        self.progress = Progress(time.monotonic)
        self.titles: dict = {}
        self.task = None
        self.last_line_after: float | None = None

    def waiting(self, columns: int | None = None) -> tuple | None:
        """As Progress.waiting, with the service in front."""
        name = f"{self.service}  " if self.service else ""
        waiting = self.progress.waiting(columns and max(columns - len(name), 3))
        return waiting and (name + waiting[0], waiting[1])


class CallbackModule(CallbackBase):
    """Passes events to Progress, and prints the lines that it returns."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "atlasdb.timelock.progress"

    def __init__(self):
        super().__init__()
        self._began = time.monotonic()
        self._run = _Lane()
        self._side_by_side: dict[str, _Lane] = {}
        self._planned: dict = {}
        self._play = None
        self._drawn = False
        self._writing = threading.Lock()
        threading.Thread(target=self._watch, daemon=True).start()

    def _stamped(self, text: str) -> str:
        return f"{time.monotonic() - self._began:6.1f} s  {printable(text)}"

    def _say(self, text: str, color: str | None = None) -> None:
        with self._writing:
            self._draw("")
            self._display.display(self._stamped(add_manual_paths(text)), color=color)

    def _say_of(self, result, what: str, color: str) -> None:
        # A run_once task applies to all hosts, so the host that Ansible names is irrelevant.
        where = "" if result.task.run_once else f"{result.host.get_name()}: "
        items = [item for item in result.result.get("results") or [] if isinstance(item, dict)]
        failed = [item for item in items if item.get("failed") or item.get("unreachable")]
        for told in failed or [result.result]:
            first, *more = list_failure_lines(told) or [""]
            for line in (f"{where}{what}: {first}", *more):
                self._say(f"   {line}", color)

    def _warn(self, result) -> None:
        with self._writing:
            self._draw("")
            self._handle_warnings(result.result)

    @staticmethod
    def _write(text: str) -> None:
        """Write without Python's buffer, whose lock a worker forked meanwhile would inherit."""
        with suppress(OSError):
            os.write(sys.__stdout__.fileno(), text.encode())

    def _busy_lanes(self) -> list[_Lane]:
        return list(self._side_by_side.values()) or [self._run]

    def _watch(self) -> None:
        terminal = sys.stdout.isatty()
        while True:
            time.sleep(REDRAW_SECONDS)
            if terminal:
                self._redraw()
            else:
                self._say_long_waits()

    def _say_long_waits(self) -> None:
        """In a file, a wait gets a line when it has become long, and then at intervals."""
        for lane in self._busy_lanes():
            if (waiting := lane.waiting()) and is_line_due(waiting[1], lane.last_line_after):
                lane.last_line_after = waiting[1]
                with self._writing:
                    self._write(f"{self._stamped(waiting[0])}\n")

    def _redraw(self) -> None:
        columns = shutil.get_terminal_size().columns - len(self._stamped("")) - 1
        with self._writing:
            # The waits are read under the lock. Otherwise a stale wait could appear below a newer line.
            waits = [waiting for lane in self._busy_lanes() if (waiting := lane.waiting(columns))]
            self._draw(self._stamped(max(waits, key=lambda waiting: waiting[1])[0]) if waits else "")

    def _draw(self, text: str) -> None:
        """Replace the text drawn before. Other output on the line, such as an ssh prompt, is left alone."""
        self._write((ERASE_LINE if self._drawn else "") + text)
        self._drawn = bool(text)

    def _lane_of(self, task) -> _Lane:
        """The lane of a service begins with its first task."""
        play = task.get_play()
        nodes = play.get_vars().get("timelock_service_nodes")
        if not nodes:
            return self._run
        if nodes[0] not in self._side_by_side:
            lane = self._side_by_side[nodes[0]] = _Lane(play.get_name())
            lane.progress.planned({**self._planned, lane.service: {"nodes": nodes}})
            self._say(f"== {lane.service}")
        return self._side_by_side[nodes[0]]

    def _ends(self, result, skipped: bool = False) -> _Lane:
        lane, host = self._lane_of(result.task), result.host.get_name()
        lane.progress.ends(host, skipped)
        # The run has a result of a service's first node when the service's play has ended.
        if lane is self._run and host in self._side_by_side:
            self._on_task(self._side_by_side.pop(host), {}, None)
        return lane

    def v2_playbook_on_play_start(self, play):
        self._play = play
        self._on_task(self._run, {}, None)
        self._say(f"== {play.get_name()}")

    def v2_playbook_on_task_start(self, task, is_conditional):
        lane = self._lane_of(task)
        # Side by side, a task is started anew when another service has had an event since.
        if task is lane.task and lane.service:
            return
        lane.task = task
        self._on_task(lane, {**self._play.get_vars(), **task.get_vars()}, Task.from_ansible(task))

    def _on_task(self, lane, variables, task):
        lane.last_line_after = None
        step = variables.get("timelock_step")
        # The title is the role's, such as (1/9) Prepare. Tasks that put a service back appear under the failed step.
        called = lane.titles.get(step) or variables.get("timelock_title", "")
        title = re.sub(r"^\((.*?)\)", r"\1", called)
        for line in lane.progress.task(step, title or step, task):
            self._say(line)

    def v2_runner_on_start(self, host, task):
        self._lane_of(task).progress.begins(host.get_name(), build_variable_reader(task, host))

    def v2_runner_on_ok(self, result):
        lane = self._ends(result)
        self._warn(result)
        action = (result.task.resolved_action or result.task.action).rpartition(".")[2]
        # The role sets this fact before the first step.
        steps = (result.result.get("ansible_facts") or {}).get("timelock_steps")
        if steps:
            lane.titles = {**steps["titles"], RECOVERY_STEP: SHORT_TITLES[RECOVERY_STEP]}
        if action == "fleet_plan":
            self._planned.update(result.result.get("services") or {})
            lane.progress.planned(self._planned)
        elif action in ("debug", "say"):
            for told in result.result.get("results") or [result.result]:
                self._debug(told)

    def _debug(self, told):
        """Print a debug task's message, or its variable's name and value."""
        if told.get("skipped"):
            return
        if "msg" in told:
            message = told["msg"]
        else:
            hidden = ("changed", "failed", "skipped", "item")
            message = [f"{key}: {value}" for key, value in told.items() if key[0] != "_" and key not in hidden]
        for text in message if isinstance(message, list) else [message]:
            for line in str(text).splitlines() or [""]:
                self._say(f"   {line}")

    def v2_on_file_diff(self, result):
        if not (result.result.get("changed") and result.result.get("diff")):
            return
        self._say(f"   {result.host.get_name()}: {result.task.name}:")
        # Ansible's colours are stripped, since unprintable characters, such as those in a file, are shown as codes.
        for line in COLOURS.sub("", self._get_diff(result.result["diff"])).rstrip().splitlines():
            self._say(f"   {line}", DIFF_COLOURS.get(line[:1]))

    def v2_runner_on_skipped(self, result):
        self._ends(result, skipped=True)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self._ends(result)
        self._warn(result)
        if not (ignore_errors or result.task.get_vars().get("timelock_is_explained_below")):
            self._say_of(result, "FAILED", C.COLOR_ERROR)

    def v2_runner_on_unreachable(self, result):
        self._ends(result)
        self._say_of(result, "UNREACHABLE", C.COLOR_UNREACHABLE)

    def v2_playbook_on_stats(self, stats):
        self._on_task(self._run, {}, None)
        hosts = [stats.summarize(host) for host in stats.processed]
        counts = {key: sum(host[key] for host in hosts) for key in ("changed", "failures", "unreachable")}
        told = {"changed": counts["changed"], "failed": counts["failures"], "unreachable": counts["unreachable"]}
        said = " ".join(f"{key}={count}" for key, count in told.items() if count or key == "changed")
        self._say(f"== {said} over {len(hosts)} {'host' if len(hosts) == 1 else 'hosts'}")
