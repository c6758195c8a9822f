# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which processes are a service's own, by evidence. A number in a pid file or in a marker is only a hint.

A process is *proved* if it listens on a port of the service or holds its configuration. So are its descendants, and a
wrapper that is the parent of nothing else. Where no process is proved, one is *likely* if it is connected to something,
or works where the configuration lies. Only the plan, which sees the store's sessions, can confirm that.

A port alone proves nothing of a process that the service manager does not name: a *stranger* may have taken it.
"""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Callable
from dataclasses import dataclass

from ...addresses import split
from ...look import Sight
from ..files.file_view import FileView
from .procfs import Process, Processes, descendants
from .sockets import Table

_SUPERVISORS = frozenset((
    "supervisord", "systemd", "init", "runsv", "runsvdir", "s6-supervise", "s6-svscan", "supervise", "svscan", "monit",
    "circusd", "PM2", "dockerd", "containerd", "sshd", "cron", "crond", "atd", "xinetd", "inetd",
))  # fmt: skip
"""Programs that start services and outlive them, even where they have only one."""
_FORWARDERS = frozenset(("docker-proxy", "conmon", "rootlessport", "rootlesskit", "slirp4netns", "pasta"))
"""Programs that listen for a container, which may be a copy of the service."""
_NAP = re.compile(r"(\S*/)?sleep ([0-9]|10)?(\.[0-9]+)?s?")
_FOLDERS_ABOVE = 3
"""How far below its working folder a service may keep its configuration, as in var/conf/install.yml."""


@dataclass(frozen=True)
class Verdict:
    """The pids that are ``proved`` and ``likely`` to be the service's own, and why each of the ``strangers`` is not."""

    proved: set[int]
    likely: set[int]
    strangers: dict[int, str]


class Ownership:
    """Judges ``everything``, the processes of one moment, for a service with ``ports`` and the file ``path``.

    ``before`` describes the service before its last hold; it is empty if there was none.
    """

    def __init__(
        self, ports: list[int], path: str, processes: Processes, everything: dict[int, Process],
        read_table: Callable[[], Table], before: Sight,
    ):  # fmt: skip
        self._before = before
        self._ports = ports
        self._path = path
        self._processes = processes
        self._everything = everything
        self._read_table = read_table

    @functools.cached_property
    def login(self) -> set[int]:
        """This process, and those that it descends from."""
        found, pid = set(), os.getpid()
        while pid in self._everything and pid not in found:
            found.add(pid)
            pid = self._everything[pid].parent
        return found

    def why_never(self, pid: int) -> str | None:
        """Why no evidence makes ``pid`` the service's own, as the end of a sentence; None if some could."""
        if pid == 1:
            return "is the first process of the host"
        if pid in self.login:
            return "this login descends from"
        names = self._names(pid)
        return "is a supervisor" if names & _SUPERVISORS else None

    def _names(self, pid: int) -> set[str]:
        program, *arguments = self._processes.command_line(pid) or [""]
        words = [program, *arguments[:3]] if os.path.basename(program).startswith("python") else [program]
        return {os.path.basename(re.split(r"[: ]", word)[0]) for word in words}

    def is_stranger(self, pid: int) -> bool:
        """Whether a process that has a port of the service is proved to be another program.

        That takes a run that has seen the service. Neither the process nor a descendant may have the service's command,
        configuration or folder, or a connection to a port that the service was connected to, such as the store's.
        A supervisor may listen for the service.
        """
        if not self._before.get("pids") or pid <= 1 or self._names(pid) & (_SUPERVISORS | _FORWARDERS):
            return False
        return pid in self.login or not any(map(self._resembles, self._family({pid})))

    def _resembles(self, pid: int) -> bool:
        ports = {split(remote)[1] for remote in self._before.get("connected") or []}
        outgoing = (one for one in self._read_table().outgoing() if not ports or split(one.remote)[1] in ports)
        return (
            self._has_one(pid, {f"socket:[{one.inode}]" for one in outgoing})
            or self._processes.command(pid) in self._before.get("commands", [])
            or FileView(self._processes, pid).holds(self._path)
            or self._works_there(pid)
        )

    def listeners(self, port: int) -> list[int]:
        """The pids that listen on ``port``, as far as this login sees them."""
        sockets = {f"socket:[{one.inode}]" for one in self._read_table().listening if one.port == port}
        return [pid for pid in sorted(self._everything) if self._has_one(pid, sockets)]

    def judge(self, hinted: set[int]) -> Verdict:
        """The verdict on the ``hinted`` pids and their descendants."""
        verdict = Verdict(set(), set(), {})
        hinted = hinted & set(self._everything)
        strangers = {pid: self.why_never(pid) for pid in hinted}
        family = self._family({pid for pid in hinted if not strangers[pid]})
        bearers = {pid for pid in family if self.bears(pid)}
        rival = self._rival(family, bearers) if family else None
        connected = set() if bearers else {pid for pid in family if self._is_connected(pid)}
        for pid in sorted(hinted):
            tree = self._family({pid})
            why = strangers[pid] or rival or self._why_not(pid, tree & (bearers or connected))
            if why:
                verdict.strangers[pid] = why
            else:
                (verdict.proved if tree & bearers else verdict.likely).update(tree)
        return verdict

    def bears(self, pid: int) -> bool:
        """Whether the process itself listens on a port of the service, or holds its configuration."""
        return self.listens(pid) or FileView(self._processes, pid).holds(self._path)

    def may_bear(self, pid: int) -> bool:
        """Whether the process itself is connected to something, or works where the configuration lies."""
        return self._is_connected(pid) or self._works_there(pid)

    def name(self, pid: int) -> str:
        """The process for a message: without its arguments, which may hold secrets."""
        return f"process {pid} ({self._processes.program(pid).partition(' ')[0] or 'of the kernel'})"

    def _why_not(self, pid: int, bearers: set[int]) -> str | None:
        if not bearers:
            return None if self._works_there(pid) else "holds no port, connection or configuration of the service"
        other = self._bystander(pid, bearers)
        return None if other is None else f"has also started {self.name(other)}, and that is no part of the service"

    def _bystander(self, pid: int, bearers: set[int]) -> int | None:
        """A descendant of ``pid`` that neither leads to one of ``bearers``, nor is a part of the wrapper around it."""
        if pid in bearers:
            return None
        children = {one.pid for one in self._everything.values() if one.parent == pid}
        leading = {child for child in children if self._family({child}) & bearers and not self.why_never(child)}
        others = children - self._with_readers(self._family(leading), self._family({pid}))
        found = [child for child in others if not self._is_passing(child)]
        below = (self._bystander(child, bearers) for child in leading)
        return min((*found, *filter(None, below)), default=None)

    def _is_passing(self, pid: int) -> bool:
        """Whether it is a short sleep of a wrapper's loop, also one that has just ended or is only just forked."""
        words = self._processes.command_line(pid)
        is_fork = words == self._processes.command_line(self._everything[pid].parent) and self._family({pid}) == {pid}
        return is_fork or not any(words) or bool(_NAP.fullmatch(" ".join(words)))

    def _with_readers(self, writers: set[int], among: set[int]) -> set[int]:
        """``writers``, and those ``among`` that take their output through pipes, as a rotator of logs does."""
        written = {self._processes.stream(pid, number) for pid in writers for number in (1, 2)}
        pipes = {name for name in written if name.startswith("pipe:")}
        readers = {pid for pid in among - writers if self._processes.stream(pid, 0) in pipes}
        return self._with_readers(writers | readers, among) if readers else writers

    def _rival(self, family: set[int], bearers: set[int]) -> str | None:
        """Why ``family`` is not the service, if another process has better evidence."""
        # The engine holds the host's port of a container.
        if any(self.listens(pid) or self._processes.is_apart(pid, "net") for pid in bearers):
            return None
        others = [pid for pid in sorted(set(self._everything) - family) if not self.why_never(pid)]
        found = [pid for pid in others if self.listens(pid) and not (bearers and self.is_stranger(pid))]
        if not found and not bearers:
            found = [pid for pid in others if self._is_connected(pid) and self.bears(pid)]
        return f"is not the service: that is {self.name(found[0])}" if found else None

    def _family(self, pids: set[int]) -> set[int]:
        return descendants(pids, self._everything)

    def listens(self, pid: int) -> bool:
        """Whether the process itself listens on a port of the service."""
        return self._has_one(pid, self._listeners)

    def _is_connected(self, pid: int) -> bool:
        return self._has_one(pid, self._connections)

    def _has_one(self, pid: int, sockets: set[str]) -> bool:
        return bool(sockets) and not sockets.isdisjoint(self._processes.open_files(pid))

    @functools.cached_property
    def _listeners(self) -> set[str]:
        return {f"socket:[{one.inode}]" for one in self._read_table().listening if one.port in self._ports}

    @functools.cached_property
    def _connections(self) -> set[str]:
        return {f"socket:[{one.inode}]" for one in self._read_table().outgoing()}

    def _works_there(self, pid: int) -> bool:
        folder, path = self._processes.working_folder(pid), os.path.realpath(self._path)
        is_above = folder not in ("", "/") and path.startswith(folder + "/")
        return is_above and path[len(folder):].count("/") <= _FOLDERS_ABOVE
