# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides by evidence which processes belong to a service. A number in a pid file or in a marker is only a hint.

A process is *proved* if it listens on a port of the service or uses its configuration. So are its descendants, and a
wrapper that is the parent of nothing else. Where no process is proved, one is *likely* if it is connected to something,
or works where the configuration lies. Only the plan, which sees the store's sessions, can confirm that.

A port alone proves nothing of a process that the service manager does not name: a *foreign* process may have taken it.
"""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Callable
from dataclasses import dataclass

from ...addresses import split
from ...snapshot import ProcessSnapshot
from ..files.file_view import ProcessFileView
from .procfs import Process, Processes, descendants
from .sockets import Table

_SUPERVISORS = frozenset((
    "supervisord", "systemd", "init", "runsv", "runsvdir", "s6-supervise", "s6-svscan", "supervise", "svscan", "monit",
    "circusd", "PM2", "dockerd", "containerd", "sshd", "cron", "crond", "atd", "xinetd", "inetd",
))  # fmt: skip
"""Programs that start services and outlive them, even where they have only one."""
_PORT_FORWARDERS = frozenset(("docker-proxy", "conmon", "rootlessport", "rootlesskit", "slirp4netns", "pasta"))
"""Programs that listen for a container, which may be a copy of the service."""
_SHORT_SLEEP = re.compile(r"(\S*/)?sleep ([0-9]|10)?(\.[0-9]+)?s?")
_MAX_CONFIG_DEPTH = 3
"""How many levels below its working folder a service may keep its configuration, as in var/conf/install.yml."""


@dataclass(frozen=True)
class ClassifiedPids:
    """Pids sorted into those ``proved`` to be the service's, those ``likely`` to be, and ``foreign`` ones.

    ``foreign`` maps each pid to the reason.
    """

    proved: set[int]
    likely: set[int]
    foreign: dict[int, str]


class ServiceProcessClassifier:
    """Decides which of a host's processes belong to a service, by the service's ports and its configuration file.

    ``all_processes`` are those of one moment. ``before`` describes the service before its last hold; it is empty if
    there was none.
    """

    def __init__(
        self, ports: list[int], path: str, processes: Processes, all_processes: dict[int, Process],
        read_table: Callable[[], Table], before: ProcessSnapshot,
    ):  # fmt: skip
        self._before = before
        self._ports = ports
        self._config_path = path
        self._processes = processes
        self._all_processes = all_processes
        self._read_table = read_table

    @functools.cached_property
    def self_and_ancestors(self) -> set[int]:
        """The pids of the current process and of all its ancestors, which are Ansible's login."""
        found, pid = set(), os.getpid()
        while pid in self._all_processes and pid not in found:
            found.add(pid)
            pid = self._all_processes[pid].parent
        return found

    def explain_why_never_service(self, pid: int) -> str | None:
        """Return why ``pid`` cannot be the service (it is init, a supervisor or Ansible's session); None if it can be.

        The reason is worded as the end of a sentence.
        """
        if pid == 1:
            return "is the first process of the host"
        if pid in self.self_and_ancestors:
            return "is a parent of Ansible's own session"
        names = self._list_program_names(pid)
        return "is a supervisor, not the service" if names & _SUPERVISORS else None

    def _list_program_names(self, pid: int) -> set[str]:
        program, *arguments = self._processes.command_line(pid) or [""]
        words = [program, *arguments[:3]] if os.path.basename(program).startswith("python") else [program]
        return {os.path.basename(re.split(r"[: ]", word)[0]) for word in words}

    def is_foreign_process(self, pid: int) -> bool:
        """Return whether a process that has a port of the service is proved to be another program.

        That takes a run that has seen the service. Neither the process nor a descendant may have the service's command,
        configuration or folder, or a connection to a port that the service was connected to, such as the store's. A
        supervisor may listen for the service.
        """
        if (
            not self._before.get("pids")
            or pid <= 1
            or self._list_program_names(pid) & (_SUPERVISORS | _PORT_FORWARDERS)
        ):
            return False
        return pid in self.self_and_ancestors or not any(map(self._resembles_service, self._add_descendants({pid})))

    def _resembles_service(self, pid: int) -> bool:
        ports = {split(remote)[1] for remote in self._before.get("connected") or []}
        outgoing = (sock for sock in self._read_table().outgoing() if not ports or split(sock.remote)[1] in ports)
        return (
            self._holds_one_of_these_sockets(pid, {f"socket:[{sock.inode}]" for sock in outgoing})
            or self._processes.command(pid) in self._before.get("commands", [])
            or ProcessFileView(self._processes, pid).uses_file(self._config_path)
            or self._has_cwd_above_config(pid)
        )

    def find_listener_pids(self, port: int) -> list[int]:
        """Return the pids that listen on ``port``, as far as this login sees them."""
        sockets = {f"socket:[{sock.inode}]" for sock in self._read_table().listening if sock.port == port}
        return [pid for pid in sorted(self._all_processes) if self._holds_one_of_these_sockets(pid, sockets)]

    def classify_pids(self, hinted: set[int]) -> ClassifiedPids:
        """Classify the ``hinted`` pids and their descendants as proved to be the service's, likely so, or foreign."""
        verdict = ClassifiedPids(set(), set(), {})
        hinted = hinted & set(self._all_processes)
        exclusions = {pid: self.explain_why_never_service(pid) for pid in hinted}
        family = self._add_descendants({pid for pid in hinted if not exclusions[pid]})
        evident = {pid for pid in family if self.uses_service_port_or_config(pid)}
        rival = self._describe_likelier_service_process(family, evident) if family else None
        connected = set() if evident else {pid for pid in family if self._has_outgoing_connection(pid)}
        for pid in sorted(hinted):
            tree = self._add_descendants({pid})
            reason = exclusions[pid] or rival or self._explain_why_tree_is_foreign(pid, tree & (evident or connected))
            if reason:
                verdict.foreign[pid] = reason
            else:
                (verdict.proved if tree & evident else verdict.likely).update(tree)
        return verdict

    def uses_service_port_or_config(self, pid: int) -> bool:
        """Return whether the process itself listens on a port of the service, or uses its configuration file."""
        return self.listens_on_service_port(pid) or ProcessFileView(self._processes, pid).uses_file(self._config_path)

    def is_or_started_service(self, pid: int) -> bool:
        """Return whether the process or a descendant listens on a port of the service, or uses its configuration."""
        return any(map(self.uses_service_port_or_config, self._add_descendants({pid})))

    def has_connection_or_service_cwd(self, pid: int) -> bool:
        """Return whether the process has an outgoing connection, or its working directory holds the configuration.

        The configuration may be in a subfolder. Either is weak evidence of being the service. Descendants do not count.
        """
        return self._has_outgoing_connection(pid) or self._has_cwd_above_config(pid)

    def describe_process(self, pid: int) -> str:
        """Return a process's pid and program for a message, without its arguments, which may hold secrets."""
        return f"process {pid} ({self._processes.program(pid).partition(' ')[0] or 'of the kernel'})"

    def _explain_why_tree_is_foreign(self, pid: int, evident: set[int]) -> str | None:
        if not evident:
            return (
                None if self._has_cwd_above_config(pid) else "uses no port, connection or configuration of the service"
            )
        other = self._find_unrelated_descendant(pid, evident)
        return None if other is None else f"has also started {self.describe_process(other)}, an unrelated program"

    def _find_unrelated_descendant(self, pid: int, evident: set[int]) -> int | None:
        """Return a descendant of ``pid`` that is no part of the service or of its wrapper script; else None.

        ``evident`` are the pids with evidence of being the service. Their ancestors count as parts of it.
        """
        if pid in evident:
            return None
        children = {process.pid for process in self._all_processes.values() if process.parent == pid}
        leading = {
            child
            for child in children
            if self._add_descendants({child}) & evident and not self.explain_why_never_service(child)
        }
        others = children - self._add_pipe_readers(self._add_descendants(leading), self._add_descendants({pid}))
        found = [child for child in others if not self._is_transient(child)]
        below = (self._find_unrelated_descendant(child, evident) for child in leading)
        return min((*found, *filter(None, below)), default=None)

    def _is_transient(self, pid: int) -> bool:
        """Return whether a process is transient: a short sleep in a wrapper's loop, just ended, or only just forked."""
        words = self._processes.command_line(pid)
        parent_words = self._processes.command_line(self._all_processes[pid].parent)
        is_fork = words == parent_words and self._add_descendants({pid}) == {pid}
        return is_fork or not any(words) or bool(_SHORT_SLEEP.fullmatch(" ".join(words)))

    def _add_pipe_readers(self, writers: set[int], among: set[int]) -> set[int]:
        """Return the pids ``writers``, plus the processes that read their stdout or stderr through pipes.

        A log rotator does that. Only the pids in ``among`` are considered.
        """
        written = {self._processes.stream(pid, number) for pid in writers for number in (1, 2)}
        pipes = {name for name in written if name.startswith("pipe:")}
        readers = {pid for pid in among - writers if self._processes.stream(pid, 0) in pipes}
        return self._add_pipe_readers(writers | readers, among) if readers else writers

    def _describe_likelier_service_process(self, family: set[int], evident: set[int]) -> str | None:
        """Return a message that names a process outside the pids ``family`` as more likely the service; else None."""
        # The engine holds the host's port of a container.
        if any(self.listens_on_service_port(pid) or self._processes.is_apart(pid, "net") for pid in evident):
            return None
        others = [pid for pid in sorted(set(self._all_processes) - family) if not self.explain_why_never_service(pid)]
        found = [
            pid
            for pid in others
            if self.listens_on_service_port(pid) and not (evident and self.is_foreign_process(pid))
        ]
        if not found and not evident:
            found = list(filter(self.uses_service_port_or_config, filter(self._has_outgoing_connection, others)))
        return f"is not the service: the service is {self.describe_process(found[0])}" if found else None

    def _add_descendants(self, pids: set[int]) -> set[int]:
        return descendants(pids, self._all_processes)

    def listens_on_service_port(self, pid: int) -> bool:
        """Return whether the process itself listens on a port of the service."""
        return self._holds_one_of_these_sockets(pid, self._service_port_sockets)

    def _has_outgoing_connection(self, pid: int) -> bool:
        return self._holds_one_of_these_sockets(pid, self._outgoing_sockets)

    def _holds_one_of_these_sockets(self, pid: int, sockets: set[str]) -> bool:
        return bool(sockets) and not sockets.isdisjoint(self._processes.open_files(pid))

    @functools.cached_property
    def _service_port_sockets(self) -> set[str]:
        return {f"socket:[{sock.inode}]" for sock in self._read_table().listening if sock.port in self._ports}

    @functools.cached_property
    def _outgoing_sockets(self) -> set[str]:
        return {f"socket:[{sock.inode}]" for sock in self._read_table().outgoing()}

    def _has_cwd_above_config(self, pid: int) -> bool:
        folder, path = self._processes.working_folder(pid), os.path.realpath(self._config_path)
        is_above = folder not in ("", "/") and path.startswith(folder + "/")
        return is_above and path[len(folder) :].count("/") <= _MAX_CONFIG_DEPTH
