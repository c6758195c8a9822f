# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe a service on its node."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urlsplit

from ...addresses import Endpoints
from ...findings import FindingData
from ...refusal import Refusal
from ...snapshot import HealthCheckResult, OtherProcessOnPort, ProcessOrPod, ProcessSnapshot
from ..files.config_in_use import check_service_sees_replaced_file
from ..files.file_view import ProcessFileView
from ..managers.interface import Manager, State
from ..service import Service
from . import linux_namespaces, port_check
from .conntrack import read_nat_translations
from .ownership import ClassifiedPids, ServiceProcessClassifier
from .port_holders import describe_command
from .procfs import GRAIN_SECONDS, Process, Processes, descendants
from .sockets import Socket, Sockets, Table

_NAME_THE_SERVICE = (
    "Set atlasdb_pid_file to a file with the pid of the service itself, as the host sees it, and set"
    " atlasdb_service_ports. Remove a stale pid file. For a container or a program of supervisord, set"
    " atlasdb_service_manager to docker, podman or supervisord."
)


@dataclass(frozen=True)
class Look:
    """A snapshot of the manager's state and the service's live processes.

    ``processes`` may be the service's, and must all end; ``Probe.proved`` says which of them are. ``vouched``: those
    that need no evidence, since the manager knows them or they were proved before. ``ports``: those of the service
    that are ports of the host; a service with a network of its own has none, and its ports end with that.

    Sockets are read on first use, which raises Refusal probe-blind if they cannot be read.
    """

    state: State
    processes: list[Process]
    ports: list[int]
    read_table: Callable[[], Table]
    ownership: ServiceProcessClassifier
    vouched: set[int]

    @property
    def table(self) -> Table:
        return self.read_table()

    @functools.cached_property
    def verdict(self) -> ClassifiedPids:
        """The verdict on the processes that only a pid file names."""
        return self.ownership.classify_pids(set(self.state.hints) - self.vouched)

    @property
    def main(self) -> int | None:
        """The pid of its first main process; None if none runs."""
        return min(self.state.main & set(self.pids), default=None)

    @property
    def listening(self) -> list[int]:
        """The ``ports`` that any process listens on."""
        return sorted({found.port for found in self.table.listening} & set(self.ports))

    @property
    def running(self) -> bool:
        return bool(self.processes)

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]


class Probe:
    """Looks at one service. ``remembered`` is always what ``describe`` returned earlier, or None."""

    def __init__(
        self, service: Service, paths: list[str], manager: Manager, processes: Processes, sockets: Sockets,
        before: ProcessSnapshot,
    ):  # fmt: skip
        """``paths``: the configuration file, and the runtime file if there is one. ``before``: what ``describe`` gave
        at the last hold; empty if there was none.
        """
        self._before = before
        self._health: Any = None
        self._paths = paths
        self._service = service
        self._manager = manager
        self._processes = processes
        self._sockets = sockets

    def look(self, remembered: ProcessSnapshot | None) -> Look:
        """Find the manager's processes, the remembered ones, those just like them, and all their descendants.

        Raises Refusal probe-blind if it cannot look.
        """
        self._processes.require_sight()
        state = self._manager.state(remembered)
        everything = self._processes.all()
        read_table = functools.lru_cache(maxsize=None)(self._sockets.table)
        before = remembered or self._before
        ownership = ServiceProcessClassifier(
            self._service.ports, self._paths[0], self._processes, everything, read_table, before
        )
        never = {pid for pid in state.hints if ownership.explain_why_never_service(pid)}
        if never:
            left = state.main - never
            state = replace(state, main=left, active=bool(left | state.others))
        roots = state.main | state.others
        vouched = state.others | (state.main - set(state.hints))
        # A wrapper that restarts its service has no evidence between two tries, and was proved before.
        commands = self._before.get("commands", [])
        vouched |= {pid for pid in state.main & set(state.hints) if self._processes.command(pid) in commands}
        if remembered is not None:
            roots |= self._recalled(remembered, everything, ownership)
            vouched |= self._remembered(remembered, everything) & set(remembered.get("proved", []))
        found = descendants(roots - ownership.self_and_ancestors, everything) - ownership.self_and_ancestors
        processes = [everything[pid] for pid in sorted(found)]
        ports = [] if self._has_own_network(state, found, remembered) else self._service.ports
        return Look(state, processes, ports, read_table, ownership, descendants(vouched, everything))

    def _has_own_network(self, state: State, pids: set[int], remembered: ProcessSnapshot | None) -> bool:
        if state.main & pids:
            return all(self._processes.is_apart(pid, "net") for pid in state.main & pids)
        return remembered.get("own_network", False) if remembered else state.published is not None

    def _recalled(
        self, remembered: ProcessSnapshot, everything: dict[int, Process], ownership: ServiceProcessClassifier
    ) -> set[int]:
        """The remembered processes, and those just like them.

        Releases up to 0.2.0 remembered whatever a pid file named, so each of theirs needs some evidence now.
        """
        found = self._remembered(remembered, everything) | self._alike(remembered["likes"], everything)
        # A wrapper may fork just as it is stopped. Only its likeness leads to the orphan, and others may share that.
        orphans = self._alike(remembered.get("child_likes", []), everything)
        found |= set(filter(ownership.is_or_started_service, orphans))
        possible = {pid for pid in found if not ownership.explain_why_never_service(pid)}
        if "proved" in remembered:
            return possible
        was_misled = possible != found
        return {
            pid
            for pid in possible
            if ownership.uses_service_port_or_config(pid)
            or (not was_misled and ownership.has_connection_or_service_cwd(pid))
        }

    def proved(self, look: Look, planned: list[ProcessOrPod] | None = None) -> list[Process]:
        """The processes that are proved to be the service's own. No other may get a signal.

        ``planned``: the ``pids`` that the plan has seen, and has compared with the sessions at the store.
        """
        ownership = look.ownership
        unnamed = {
            pid
            for pid in set(look.pids) - look.vouched - set(look.state.hints)
            if ownership.uses_service_port_or_config(pid)
        }
        confirmed = look.verdict.likely & _among(look.processes, planned or [])
        own = look.vouched | look.verdict.proved | confirmed | ownership.classify_pids(unnamed).proved
        return [one for one in look.processes if one.pid in own and not ownership.explain_why_never_service(one.pid)]

    def doubt(self, look: Look, planned: list[ProcessOrPod] | None = None) -> Refusal | None:
        """Why the service must not be stopped: the stop could hit another process, or a start would miss the hold.

        ``planned`` as in ``proved``.
        """
        return self.stranger(look, planned) or self._unread(look)

    def _unread(self, look: Look) -> Refusal | None:
        """Why none of the processes that may be the service itself would see the hold, or later the new file."""
        if look.main is None:
            return None
        readers = [look.main]
        if not ProcessFileView(self._processes, look.main).has_own_root_or_mounts:
            # It may be a wrapper, which has given its child other mounts.
            connections = {found.inode for table in self._tables(look) for found in table.outgoing()}
            readers = [pid for pid in look.pids if self._processes.sockets(pid) & connections] or readers
        for path in self._paths:
            refusals = [check_service_sees_replaced_file(self._processes, pid, set(look.pids), path) for pid in readers]
            # A process that has ended meanwhile, as a held one does, sees no file at all.
            if all(refusals) and all(map(self._processes.working_folder, readers)):
                return refusals[0]
        return None

    def stranger(self, look: Look, planned: list[ProcessOrPod] | None = None) -> Refusal | None:
        """Why the stop command could hit another process than the service's. ``planned`` as in ``proved``."""
        if look.vouched & look.ownership.self_and_ancestors:
            found = f"Stopping the service would also end Ansible's own session. Service manager: {look.state.words}."
            return Refusal("probe-blind", found, "Correct atlasdb_service_unit: it must name only the service.")
        strangers = dict(look.verdict.foreign)
        # If what the plan has seen is gone, the service was restarted since.
        if planned and _among(filter(None, (self._processes.get(one["pid"]) for one in planned)), planned):
            new = (look.verdict.likely & set(look.state.hints)) - _among(look.processes, planned)
            strangers.update(dict.fromkeys(new, "was not there during the plan"))
        said = [
            f"{look.state.hints[pid]} names {look.ownership.describe_process(pid)}, which {why}."
            for pid, why in sorted(strangers.items())
            if self._processes.get(pid)
        ]
        return Refusal("probe-blind", " ".join(said), _NAME_THE_SERVICE) if said else None

    def port_holders(self, look: Look) -> list[OtherProcessOnPort]:
        """Who has those ports of the service that it does not listen on itself, as far as this login sees."""
        own, is_stranger = self._own(look), look.ownership.is_foreign_process
        # The engine's own process has the published ports of a container that runs.
        ports = {*look.ports, *(() if look.running else look.state.published or ())}
        taken = ports - {found.port for found in look.table.listening if found.inode in own}
        return [
            OtherProcessOnPort(
                port=port, pid=pid, command=describe_command(self._processes, pid), is_stranger=is_stranger(pid)
            )
            for port in sorted(taken)
            for pid in look.ownership.find_listener_pids(port)
            if pid not in look.pids
        ]

    def lost_ports(self, look: Look) -> list[int]:
        """The ports of the service on which only strangers listen. They say nothing about the service."""
        holders = self.port_holders(look)
        seen = set().union(*(self._processes.sockets(one["pid"]) for one in holders))
        unseen = {found.port for found in look.table.listening if found.inode not in seen}
        doubtful = {one["port"] for one in holders if not one["is_stranger"]}
        return sorted({one["port"] for one in holders} - doubtful - unseen)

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

    def of_before(self, processes: list[Process], remembered: ProcessSnapshot) -> list[Process]:
        """Those of ``processes`` that were there when ``remembered`` was seen."""
        known = self._remembered(remembered, {process.pid: process for process in processes})
        return [process for process in processes if process.pid in known]

    def is_restarted(self, look: Look, remembered: ProcessSnapshot) -> bool:
        """Whether the service runs, and none of its processes was there when ``remembered`` was seen.

        What a unit runs to clean up after its main process is no restart, and nor is a stranger in a pid file.
        """
        is_service = look.running and (look.main is not None or not look.state.others)
        if not is_service or self.of_before(look.processes, remembered):
            return False
        return not any(map(self._processes.get, look.verdict.foreign))

    def _remembered(self, remembered: ProcessSnapshot, everything: dict[int, Process]) -> set[int]:
        if remembered["boot_id"] != self._processes.boot_id():
            return set()
        return _among(everything.values(), remembered["pids"])

    def _alike(self, likes: list[str], everything: dict[int, Process]) -> set[int]:
        return {pid for pid in everything if self._processes.likeness(pid) in likes} if likes else set()

    def sight(self, look: Look) -> ProcessSnapshot:
        """The processes and sockets of a look, as JSON data."""
        tables, own = self._tables(look), self._own(look)
        listening = self._listening_of(look, tables, own)
        return {
            "pids": [
                {"pid": process.pid, "start": process.start, "cmd0": self._processes.program(process.pid)}
                for process in look.processes
            ],
            "listening": sorted({*look.listening, *listening}),
            "listening_own": listening,
            "sockets": [{"local": found.local, "remote": found.remote} for found in _established(look, tables, own)],
        }

    def describe(self, look: Look, planned: list[ProcessOrPod] | None = None) -> ProcessSnapshot:
        """The result of ``sight``, and all else that a hold remembers."""
        tables, own, main = self._tables(look), self._own(look), look.main
        proved = [process.pid for process in self.proved(look, planned)]
        children = set(proved) - look.state.main
        return {
            **self.sight(look),
            "connected": sorted({found.remote for table in tables for found in table.outgoing() if found.inode in own}),
            "suspended": self.suspended(look),
            "listening_anywhere": any(found.inode in own for table in tables for found in table.listening),
            "fixed_ports": self.fixed_ports(look) or self._before.get("fixed_ports", []),
            "boot_id": self._processes.boot_id(),
            "likes": self._likes(look, look.state.main & set(look.pids)),
            "child_likes": self._likes(look, set(filter(look.ownership.is_or_started_service, children))),
            "user": self._processes.user(main) if main else None,
            "pid_files": look.state.pid_files,
            "proved": proved,
            "commands": sorted({self._processes.command(pid) for pid in look.state.main & set(proved)} - {None}),
            "own_network": self._has_own_network(look.state, set(look.pids), None),
            "own_root": ProcessFileView(self._processes, main).has_own_root
            if main
            else look.state.published is not None,
            "manager": look.state.facts,
        }

    def fixed_ports(self, look: Look) -> list[int]:
        """The ports on which the service listens, except those that the kernel may have chosen for this process."""
        ephemeral = self._processes.ephemeral_ports()
        return sorted({found.port for found in self.listeners(look) if found.port not in ephemeral})

    def listeners(self, look: Look) -> list[Socket]:
        """The service's own listening sockets."""
        own = self._own(look)
        return [found for table in self._tables(look) for found in table.listening if found.inode in own]

    def ask(self, look: Look, listeners: list[Socket]) -> dict[int, bool]:
        """By port, whether the service answers at these ``listeners``. Each is asked in its own network."""
        timeout, inner = self._service.health_timeout, set(listeners) - set(look.table.listening)
        answers = port_check.ask_ports([one for one in listeners if one not in inner], timeout)
        for pid in look.pids if inner else ():
            if held := {one for one in inner if one.inode in self._processes.sockets(pid)}:
                inner -= held
                with contextlib.suppress(OSError), linux_namespaces.enter_netns_temporarily(pid):
                    answers.update(port_check.ask_ports(held, timeout))
        return answers

    def health(self, look: Look, is_last: bool = False, was_accepted: bool = False) -> HealthCheckResult | None:
        """The answer of the health URL; None without one. A port that only the service's network has is asked there.

        The other arguments are those of ``Health.ask``.
        """
        service = self._service
        if not service.health_url:
            return None
        # Python's HTTP client is slow to import, and a stop does not need it.
        from .health import LOOPBACK, Health, port_of

        # A stranger's answer is not the service's, and it must get no login.
        may_be_secret = service.health_headers or service.health_login or "@" in service.health_url
        if (look.main is None or may_be_secret) and (lost := self.lost_ports(look)):
            return {"ok": False, "detail": f"another program uses port {', '.join(map(str, lost))}"}
        if self._health is None:
            secrets = service.health_headers, service.health_login
            self._health = Health(service.health_url, service.health_ca_path, *secrets, service.health_timeout)
        if look.main and self._processes.is_apart(look.main, "net"):
            with contextlib.suppress(OSError, ValueError):  # this login may not enter, or the URL is none
                parts, inside = urlsplit(service.health_url), self._sockets.table_of(look.main, look.table).listening
                port = port_of(parts)
                is_inner = port in {found.port for found in inside} - set(look.state.published or {})
                if is_inner and parts.hostname in LOOPBACK:
                    with linux_namespaces.enter_netns_temporarily(look.main):
                        return self._health.ask(is_last, was_accepted)
        return self._health.ask(is_last, was_accepted)

    def objections(self, look: Look) -> list[FindingData]:
        """What speaks against a stop and a start."""
        return [finding.as_stop_check_entry() for finding in (self.doubt(look), *self._manager.slips()) if finding]

    def connected(self, endpoints: Endpoints) -> list[str]:
        """The remote end of each connection to ``endpoints`` in our network namespace, from any process."""
        return sorted(found.remote for found in self._sockets.table().established if found.remote in endpoints)

    def connected_others(self, look: Look) -> list[str]:
        """The remote ends of the outgoing connections in our network namespace that are not the service's."""
        table, own = look.table, self._own(look)
        others = {found for found in table.outgoing() if found.inode not in own}
        # One that the service has closed since the table was read is no longer among its own.
        return sorted({found.remote for found in others & set(self._sockets.table().established)}) if others else []

    def _own(self, look: Look) -> set[int]:
        return set().union(*(self._processes.sockets(pid) for pid in look.pids))

    def _tables(self, look: Look) -> list[Table]:
        """The sockets of each network in which the service has a process."""
        networks = {self._processes.namespace(pid, "net") or str(pid): pid for pid in look.pids}
        return [self._sockets.table_of(pid, look.table) for pid in networks.values()]

    def _listening_of(self, look: Look, tables: list[Table], inodes: set[int]) -> list[int]:
        """The inventory may name the port inside a container, or the host's port that leads there."""
        ports = {found.port for table in tables for found in table.listening if found.inode in inodes}
        published = look.state.published or {}
        return [port for port in self._service.ports if port in ports or published.get(port) in ports]

    def _likes(self, look: Look, pids: set[int]) -> list[str]:
        """The likeness of each of the ``pids``, unless a process outside the service has the same one.

        Containers of other services may have the same arguments in the same folder.
        """
        chosen = {pid for pid in pids if not ProcessFileView(self._processes, pid).has_own_root}
        folders = set(map(self._processes.working_folder, chosen))
        likes = {self._processes.likeness(pid) for pid in chosen} - {None}
        others = set(self._processes.pids()) - set(look.pids) if likes else set()
        beside = (pid for pid in others if self._processes.working_folder(pid) in folders)
        return sorted(likes - set(map(self._processes.likeness, beside)))


def _among(processes: Iterable[Process], seen: list[ProcessOrPod]) -> set[int]:
    """The pids of those ``processes`` that are among the ``pids`` of an earlier sight."""
    known = {(one["pid"], one["start"]) for one in seen}
    return {process.pid for process in processes if (process.pid, process.start) in known}


def _established(look: Look, tables: list[Table], inodes: set[int]) -> list[Socket]:
    found = {socket for table in tables for socket in table.established if socket.inode in inodes}
    seen_as = read_nat_translations() if found - set(look.table.established) else {}
    found = {replace(socket, local=seen_as.get((socket.local, socket.remote), socket.local)) for socket in found}
    return sorted(found, key=lambda socket: (socket.remote, socket.local))
