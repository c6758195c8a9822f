# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service that is a program of supervisord."""

from __future__ import annotations

import os
import re

from ...findings import Finding
from ...look import Sight
from ...refusal import Refusal
from ..processes.procfs import Processes
from ..service import Service
from . import command_lines, engine
from .client import Client
from .interface import LOGGED, Manager, State

# "all" and "GROUP:" stand for other programs too.
_PROGRAM = re.compile(r"(?!all$|-)([^\s:*]+:)?[^\s:*]+")
_STATUS = re.compile(r"(?m)^\S+ +(STOPPED|STARTING|RUNNING|BACKOFF|STOPPING|EXITED|FATAL)\b *(?:pid (\d+))?")
_COMING = ("STARTING", "BACKOFF")
_LOG_BYTES = 64000
_STREAMS = {"stdout": LOGGED, "stderr": "Its standard error ends with"}
_NAME_IT = "Set atlasdb_service_unit to one name that supervisorctl status shows: PROGRAM, or GROUP:PROGRAM."
_REACH_IT = "Start supervisord, or say how it is reached, as in atlasdb_manager_command: supervisorctl -c FILE."


class Supervisord(Manager):
    start_ends = True
    restarts_while_held = True

    def __init__(self, service: Service, processes: Processes):
        if not _PROGRAM.fullmatch(service.unit):
            raise Refusal("probe-blind", f"{service.unit!r} does not name a single program of supervisord.", _NAME_IT)
        self._name = service.unit
        self._client = Client(service.manager_command or ["supervisorctl"], service.manager_user)
        self._processes = processes
        self._coming = False
        self._container: command_lines.Named | None = None
        self.start = self._client.command("start", self._name)
        self.stop = self._client.command("stop", self._name)

    def state(self, remembered: Sight | None) -> State:
        answer = self._client.ask("status", self._name)
        found = _STATUS.search(answer.output)
        if found is None:
            raise self._client.failure("status", answer, _NAME_IT if "no such process" in answer.output else _REACH_IT)
        status, number = found.groups()
        if status in ("STARTING", "STOPPING"):  # it has a process, which its status does not show
            number = self._client.ask("pid", self._name).output.strip()
        main = {int(number)} - {0} if number and number.isdecimal() else set()
        self._coming = status in _COMING
        state = State(
            words=f"supervisord has {self._name} as {status}",
            main=main,
            others=set(),
            active=self._coming or status in ("RUNNING", "STOPPING"),
            coming=self._coming,
            hints={pid: "supervisord" for pid in main if not self._is_its_child(pid)},
        )
        named = command_lines.targets_of_service(main - set(state.hints), self._processes)
        self._container = named if named and named.action == command_lines.RUNS else None
        return engine.state_with_container(state, self._container, self._processes)

    def slips(self) -> list[Finding]:
        return engine.unclear_manager_note(self._name, self._container)

    def _is_its_child(self, pid: int) -> bool:
        """Whether the number means the same here: a supervisord in a container counts otherwise."""
        process = self._processes.get(pid)
        if process is None or self._processes.namespace(pid, "pid") != self._processes.namespace(os.getpid(), "pid"):
            return False
        return any("supervisord" in word for word in self._processes.command_line(process.parent)[:4])

    def before_start(self) -> None:
        if self._coming:
            # It would refuse the start, and may be at its last try with the hold.
            self._client.ask("stop", self._name)

    def logs(self, since: float | None) -> dict[str, str]:
        """Without redirect_stderr each stream has a file of its own."""
        return {heading: self._tail(stream) for stream, heading in _STREAMS.items()}

    def _tail(self, stream: str) -> str:
        text = self._client.printed("tail", f"-{_LOG_BYTES}", self._name, stream)
        if text.startswith(f"{self._name}: ERROR ("):  # it has no such file, and before version 4 ends well even so
            return ""
        # Half a line may have half a secret.
        return text.partition("\n")[2] if len(text.encode()) >= _LOG_BYTES else text
