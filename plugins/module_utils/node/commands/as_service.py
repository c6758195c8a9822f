# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Do a piece of work as the service would: as its user, in its working directory, and in its container."""

from __future__ import annotations

import codecs
import contextlib
import json
import os
import select
import signal
from dataclasses import dataclass
from typing import Callable, TypeVar, cast

from ...look import Marker, Switched, User
from ..files.file_view import FileView
from ..node import Node
from ..processes import linux_namespaces
from ..processes.probe import Look
from ..processes.procfs import Processes
from ..processes.sockets import resolve

_CONTAINER_SECONDS = 30
_Result = TypeVar("_Result")


class OutOfReach(Exception):
    """The work could not be done in the service's place. The text says why."""


@dataclass(frozen=True)
class Place:
    """Where a service runs.

    ``pid`` is its main process, ``user`` is that of it, and ``folder`` is its working directory. Each is
    None where it is not known. ``is_gone``: it had a container, which does not run now.
    """

    pid: int | None
    user: User | None
    folder: str | None
    is_gone: bool = False

    @classmethod
    def of(cls, node: Node, seen: Look, marker: Marker | Switched | None) -> Place:
        """The place of the processes that were ``seen``. Of a held node, the ``marker`` remembers the user."""
        main = sorted(seen.state.main & set(seen.pids))
        if not main:
            folder = node.service.unit if node.service.manager == "sls" else None
            return cls(None, marker["seen"].get("user") if marker else None, folder, node.lacks_its_container(seen))
        # A script that starts the JVM may stay in another folder.
        mounts = node.processes.namespace(main[0], "mnt")
        beside = [pid for pid in seen.pids if node.processes.namespace(pid, "mnt") == mounts]
        folders = {node.processes.working_folder(pid) for pid in beside} - {""}
        return cls(main[0], node.processes.user(main[0]), folders.pop() if len(folders) == 1 else None)

    def is_its_user(self) -> bool:
        """Whether this process is known to have the rights of the service."""
        return self.user is not None and self.user["uid"] == os.geteuid()

    def enter(self) -> None:
        """Move this process there for good. Raises OutOfReach."""
        self._enter_namespaces()
        try:
            os.chdir(self.folder or "/")
            if self.user is not None and os.geteuid() == 0 and self.user["uid"] != 0:
                os.setgroups(self.user["groups"])
                os.setgid(self.user["gid"])
                os.setuid(self.user["uid"])
        except OSError as error:
            raise OutOfReach(f"the service's folder or user cannot be taken: {error.strerror}") from None

    def _enter_namespaces(self) -> None:
        if self.is_gone:
            raise OutOfReach("the service's container does not run")
        if self.pid is not None and os.geteuid() == 0:
            try:
                linux_namespaces.enter(self.pid)
            except OSError as error:
                raise OutOfReach(f"the service's namespaces cannot be entered: {error.strerror}") from None
            return
        for link, what in (("root", "a file system"), ("ns/net", "a network")):
            with contextlib.suppress(OSError):  # no process, or none that this login may see
                if not os.path.samefile(f"/proc/{self.pid}/{link}", f"/proc/self/{link}"):
                    raise OutOfReach(f"the service has {what} of its own, which only root can enter")


def run_in(place: Place, work: Callable[[], _Result], seconds: float) -> _Result:
    """The result of ``work``, which JSON must be able to hold, from a child process that has entered ``place``.

    The child may be unable to read Python's files, so ``work`` must import nothing. Raises OutOfReach, also if the work
    fails or takes more than ``seconds``.
    """
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            with open(writer, "w", encoding="utf-8") as pipe:
                json.dump(_outcome(place, work), pipe)
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as answer:
        told = answer.read() if select.select([answer], [], [], seconds)[0] else b""
    os.kill(child, signal.SIGKILL)
    os.waitpid(child, 0)
    outcome = json.loads(told) if told else {"why": f"the check did not end within {seconds:g} s"}
    if "why" in outcome:
        raise OutOfReach(outcome["why"])
    return cast("_Result", outcome["result"])


def resolve_for(node: Node, seen: Look, endpoints: list[str]) -> set[str]:
    """Every address of every ``host:port``, as the service resolves it: a container has names of its own."""
    return set(in_container_of(Place.of(node, seen, None), lambda: sorted(resolve(endpoints))))


def in_container_of(place: Place, work: Callable[[], _Result]) -> _Result:
    """The result of ``work``, as in run_in. It runs on the host if ``place`` is no container, or cannot be entered."""
    processes = Processes()
    if place.pid and (FileView(processes, place.pid).is_apart or processes.is_apart(place.pid, "net")):
        codecs.lookup("idna")
        with contextlib.suppress(OutOfReach):
            return run_in(place, work, _CONTAINER_SECONDS)
    return work()


def _outcome(place: Place, work: Callable[[], object]) -> dict[str, object]:
    try:
        place.enter()
        return {"result": work()}
    except OutOfReach as error:
        return {"why": str(error)}
    except Exception as error:  # its words might quote a secret
        return {"why": f"the check ended with {type(error).__name__}"}
