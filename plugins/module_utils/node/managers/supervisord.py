# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service manager for a service that is a program of supervisord."""

from __future__ import annotations

import os
import re

from ...findings import Finding
from ...refusal import Refusal
from ...snapshot import ProcessSnapshot
from ..processes.procfs import Processes
from ..service import Service
from . import command_lines, engine
from .client import ManagerCli
from .interface import LOGGED, Manager, State

# "all" and "GROUP:" stand for other programs too.
_PROGRAM_NAME = re.compile(r"(?!all$|-)([^\s:*]+:)?[^\s:*]+")
_STATUS_LINE = re.compile(r"(?m)^\S+ +(STOPPED|STARTING|RUNNING|BACKOFF|STOPPING|EXITED|FATAL)\b *(?:pid (\d+))?")
_STARTING_STATUSES = ("STARTING", "BACKOFF")
_MAX_LOG_BYTES = 64000
_STREAM_HEADINGS = {"stdout": LOGGED, "stderr": "Its standard error ends with"}
_PROGRAM_NAME_ADVICE = (
    "Set atlasdb_service_unit to one name that supervisorctl status shows: PROGRAM, or GROUP:PROGRAM."
)
_CONNECTION_ADVICE = (
    "Start supervisord, or name its configuration file, as in atlasdb_manager_command: supervisorctl -c FILE."
)


class SupervisordManager(Manager):
    start_ends = True
    restarts_while_held = True

    def __init__(self, service: Service, processes: Processes):
        if not _PROGRAM_NAME.fullmatch(service.unit):
            raise Refusal(
                "probe-blind", f"{service.unit!r} does not name a single program of supervisord.", _PROGRAM_NAME_ADVICE
            )
        self._name = service.unit
        self._client = ManagerCli(service.manager_command or ["supervisorctl"], service.manager_user)
        self._processes = processes
        self._is_starting = False
        self._container: command_lines.ContainerTarget | None = None
        self.start = self._client.build_command("start", self._name)
        self.stop = self._client.build_command("stop", self._name)

    def state(self, remembered: ProcessSnapshot | None) -> State:
        answer = self._client.run("status", self._name)
        found = _STATUS_LINE.search(answer.output)
        if found is None:
            raise self._client.build_refusal(
                "status", answer, _PROGRAM_NAME_ADVICE if "no such process" in answer.output else _CONNECTION_ADVICE
            )
        status, number = found.groups()
        if status in ("STARTING", "STOPPING"):  # it has a process, which its status does not show
            number = self._client.run("pid", self._name).output.strip()
        main = {int(number)} - {0} if number and number.isdecimal() else set()
        self._is_starting = status in _STARTING_STATUSES
        state = State(
            words=f"supervisord reports {self._name} as {status}",
            main=main,
            others=set(),
            active=self._is_starting or status in ("RUNNING", "STOPPING"),
            coming=self._is_starting,
            hints={pid: "supervisord" for pid in main if not self._is_supervisord_child(pid)},
        )
        target = command_lines.find_service_container(main - set(state.hints), self._processes)
        self._container = target if target and target.action == command_lines.RUNS else None
        return engine.merge_container_state(state, self._container, self._processes)

    def slips(self) -> list[Finding]:
        """Return a refusal if the program runs an unnamed Docker container, or several containers."""
        return engine.check_container_identifiable(self._name, self._container)

    def _is_supervisord_child(self, pid: int) -> bool:
        """Return whether the process ``pid`` is a child of supervisord, in this host's pid namespace.

        A supervisord in a container reports pids of another namespace.
        """
        process = self._processes.get(pid)
        if process is None or self._processes.namespace(pid, "pid") != self._processes.namespace(os.getpid(), "pid"):
            return False
        return any("supervisord" in word for word in self._processes.command_line(process.parent)[:4])

    def before_start(self) -> None:
        if self._is_starting:
            # It would refuse the start, and may be at its last try with the hold.
            self._client.run("stop", self._name)

    def logs(self, since: float | None) -> dict[str, str]:
        """Return the last lines of the supervisord program's stdout log and stderr log.

        They are two files unless redirect_stderr is set.
        """
        return {heading: self._read_log_tail(stream) for stream, heading in _STREAM_HEADINGS.items()}

    def _read_log_tail(self, stream: str) -> str:
        text = self._client.read_output("tail", f"-{_MAX_LOG_BYTES}", self._name, stream)
        if text.startswith(f"{self._name}: ERROR ("):  # it has no such file, and before version 4 ends well even so
            return ""
        # Half a line may have half a secret.
        return text.partition("\n")[2] if len(text.encode()) >= _MAX_LOG_BYTES else text
