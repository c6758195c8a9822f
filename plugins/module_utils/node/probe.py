# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe a service on its node."""

from __future__ import annotations

import functools
import os
from collections.abc import Callable
from dataclasses import dataclass

from ansible_collections.atlasdb.timelock.plugins.module_utils.addresses import Endpoints
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes import (
    GRAIN_SECONDS,
    Process,
    Processes,
    descendants,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service_managers import Manager, State
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.sockets import Socket, Sockets, Table


@dataclass(frozen=True)
class Look:
    """A snapshot of the manager's state and the service's live processes.

    Sockets are read on first use, which raises Refusal probe-blind if they cannot be read.
    """

    state: State
    processes: list[Process]
    ports: list[int]
    read_table: Callable[[], Table]

    @functools.cached_property
    def table(self) -> Table:
        return self.read_table()

    @property
    def listening(self) -> list[int]:
        """The configured ports that any process listens on."""
        return sorted({found.port for found in self.table.listening} & set(self.ports))

    @property
    def running(self) -> bool:
        return bool(self.processes)

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]


class Probe:
    """Looks at one service. ``remembered`` is always what ``describe`` returned earlier, or None."""

    def __init__(self, service: Service, manager: Manager, processes: Processes, sockets: Sockets):
        self._service = service
        self._manager = manager
        self._processes = processes
        self._sockets = sockets

    def look(self, remembered: dict | None) -> Look:
        """Find the manager's processes, the remembered ones, those just like them, and all their descendants.

        Raises Refusal probe-blind if it cannot look.
        """
        self._processes.require_sight()
        state = self._manager.state(remembered)
        everything = self._processes.all()
        roots = state.main | state.others
        if remembered is not None:
            roots |= self._remembered(remembered, everything) | self._alike(remembered, everything)
        found = descendants(roots, everything) - {os.getpid()}
        return Look(state, [everything[pid] for pid in sorted(found)], self._service.ports, self._sockets.table)

    def is_older(self, look: Look, moment: float) -> bool:
        """Whether ``started_at`` is before ``moment`` (Unix time); False if no process runs."""
        started = self.started_at(look)
        return started is not None and started + GRAIN_SECONDS < moment

    def started_at(self, look: Look) -> float | None:
        """The Unix time when the newest main process started; None if no process runs.

        If the manager names no main process, all of the service's processes count.
        """
        judged = [process for process in look.processes if process.pid in look.state.main] or look.processes
        return max((self._processes.started_at(process) for process in judged), default=None)

    def suspended(self, look: Look) -> list[int]:
        """The pids that a signal has stopped. They exit only when resumed or killed."""
        return [pid for pid in look.pids if self._processes.is_suspended(pid)]

    def of_before(self, processes: list[Process], remembered: dict) -> list[Process]:
        """Those of ``processes`` that were there when ``remembered`` was seen."""
        known = self._remembered(remembered, {process.pid: process for process in processes})
        return [process for process in processes if process.pid in known]

    def _remembered(self, remembered: dict, everything: dict[int, Process]) -> set[int]:
        if remembered["boot_id"] != self._processes.boot_id():
            return set()
        known = {(seen["pid"], seen["start"]) for seen in remembered["pids"]}
        return {process.pid for process in everything.values() if (process.pid, process.start) in known}

    def _alike(self, remembered: dict, everything: dict[int, Process]) -> set[int]:
        likes = set(remembered["likes"])
        return {pid for pid in everything if self._processes.likeness(pid) in likes} if likes else set()

    def sight(self, look: Look) -> dict:
        """A look as JSON data.

        ``pids``: ``pid``, ``start`` (ticks after boot) and ``cmd0``; ``listening``: the configured ports that any
        process listens on; ``listening_own``: those that the service listens on; ``sockets``: ``local`` and ``remote``
        of the service's established sockets.
        """
        table, own = look.table, self._own(look)
        return {
            "pids": [
                {"pid": process.pid, "start": process.start, "cmd0": self._processes.program(process.pid)}
                for process in look.processes
            ],
            "listening": look.listening,
            "listening_own": self._listening_of(table, own),
            "sockets": [{"local": found.local, "remote": found.remote} for found in self._established_of(look, own)],
        }

    def describe(self, look: Look) -> dict:
        """The result of ``sight``, plus ``boot_id`` and other facts to remember.

        ``pid_files``: when each was written. ``likes``: fingerprints that match a copy of the main process, whoever
        starts it. ``user``: the main process's user, or None if none runs. ``connected``: the remote ends of the
        service's connections that the method ``connected`` can see. ``suspended``: the pids that a signal has stopped.
        ``listening_anywhere``: whether the service listens on any port.
        """
        table, own = look.table, self._own(look)
        main = sorted(look.state.main & set(look.pids))
        return {
            **self.sight(look),
            "connected": sorted({found.remote for found in table.outgoing() if found.inode in own}),
            "suspended": self.suspended(look),
            "listening_anywhere": any(found.inode in own for found in table.listening),
            "boot_id": self._processes.boot_id(),
            "likes": self._likes(look),
            "user": self._processes.user(main[0]) if main else None,
            "pid_files": look.state.pid_files,
        }

    def connected(self, endpoints: Endpoints) -> list[str]:
        """The remote end of each connection to ``endpoints`` in our network namespace, from any process."""
        return sorted(found.remote for found in self._sockets.table().established if found.remote in endpoints)

    def connected_others(self, look: Look) -> list[str]:
        """The remote ends of the outgoing connections in our network namespace that are not the service's."""
        table, own = look.table, self._own(look)
        return sorted({found.remote for found in table.outgoing() if found.inode not in own})

    def _own(self, look: Look) -> set[int]:
        return set().union(*(self._processes.sockets(pid) for pid in look.pids))

    def _listening_of(self, table: Table, inodes: set[int]) -> list[int]:
        ports = {found.port for found in table.listening if found.inode in inodes}
        return sorted(ports & set(self._service.ports))

    def _established_of(self, look: Look, inodes: set[int]) -> list[Socket]:
        tables = [self._sockets.table_of(pid, look.table) for pid in look.pids]
        found = {socket for table in tables for socket in table.established if socket.inode in inodes}
        return sorted(found, key=lambda socket: (socket.remote, socket.local))

    def _likes(self, look: Look) -> list[str]:
        """The likeness of each main process, unless a process outside the service has the same one."""
        main = look.state.main & set(look.pids)
        likes = {self._processes.likeness(pid) for pid in main} - {None}
        others = {self._processes.likeness(pid) for pid in set(self._processes.pids()) - set(look.pids)}
        return sorted(likes - others)
