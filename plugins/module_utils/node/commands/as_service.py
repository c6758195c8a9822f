# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a function as the service would: as its user, in its working directory, and in its container."""

from __future__ import annotations

import codecs
import contextlib
import json
import os
import select
import signal
from dataclasses import dataclass
from typing import TYPE_CHECKING, Callable, TypeVar, cast

from ...snapshot import HoldMarker, LastConfigSwitch, ProcessUser
from ..files.file_view import ProcessFileView
from ..processes import linux_namespaces
from ..processes.procfs import Processes
from ..processes.sockets import resolve

if TYPE_CHECKING:  # A node compiles what it imports at each call, and the test of a login needs no probe.
    from ..node import LocalNode
    from ..processes.probe import Look

_CONTAINER_TIMEOUT_SECONDS = 30
_Result = TypeVar("_Result")


class RunAsServiceError(Exception):
    """A function could not be run as the service's user, in its folder or its container. The text says why."""


@dataclass(frozen=True)
class ExecutionContext:
    """The user, working directory and container in which a service runs.

    ``pid`` is its main process, ``user`` is that process's user, and ``folder`` is its working directory. Each is None
    where it is not known. ``is_container_down``: it had a container, which does not run now.
    """

    pid: int | None
    user: ProcessUser | None
    folder: str | None
    is_container_down: bool = False

    @classmethod
    def from_probe(cls, node: LocalNode, probe: Look, marker: HoldMarker | LastConfigSwitch | None) -> ExecutionContext:
        """Build the execution context (main pid, user, working directory) of a service from its probed processes.

        If it has no process, as on a held node, the user is the one recorded in ``marker``.
        """
        main = sorted(probe.state.main & set(probe.pids))
        if not main:
            folder = node.service.unit if node.service.manager == "sls" else None
            return cls(None, marker["seen"].get("user") if marker else None, folder, node.lacks_its_container(probe))
        # A script that starts the JVM may stay in another folder.
        mounts = node.processes.namespace(main[0], "mnt")
        neighbours = [pid for pid in probe.pids if node.processes.namespace(pid, "mnt") == mounts]
        folders = {node.processes.working_folder(pid) for pid in neighbours} - {""}
        return cls(main[0], node.processes.user(main[0]), folders.pop() if len(folders) == 1 else None)

    def runs_as_service_user(self) -> bool:
        """Return whether the current process is known to run as the service's user."""
        return self.user is not None and self.user["uid"] == os.geteuid()

    def enter(self) -> None:
        """Switch this process for good to the service's namespaces, folder and user. Raises RunAsServiceError."""
        self._enter_namespaces()
        try:
            os.chdir(self.folder or "/")
            if self.user is not None and os.geteuid() == 0 and self.user["uid"] != 0:
                os.setgroups(self.user["groups"])
                os.setgid(self.user["gid"])
                os.setuid(self.user["uid"])
        except OSError as error:
            raise RunAsServiceError(f"the switch to the service's user or folder failed: {error.strerror}") from None

    def _enter_namespaces(self) -> None:
        if self.is_container_down:
            raise RunAsServiceError("the service's container is not running")
        if self.pid is not None and os.geteuid() == 0:
            try:
                linux_namespaces.enter_namespaces(self.pid)
            except OSError as error:
                raise RunAsServiceError(f"the service's Linux namespaces cannot be entered: {error.strerror}") from None
            return
        for link, what in (("root", "a file system"), ("ns/net", "a network")):
            with contextlib.suppress(OSError):  # no process, or none that this login may see
                if not os.path.samefile(f"/proc/{self.pid}/{link}", f"/proc/self/{link}"):
                    raise RunAsServiceError(f"the service has {what} of its own, which only root can enter")


def run_in_service_context(context: ExecutionContext, work: Callable[[], _Result], seconds: float) -> _Result:
    """Call ``work`` in a child process with the service's user, folder and namespaces, and return its result.

    JSON must be able to hold the result. The child may be unable to read Python's files, so ``work`` must import
    nothing. Raises RunAsServiceError, also if the work fails or takes more than ``seconds``.
    """
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            with open(writer, "w", encoding="utf-8") as pipe:
                json.dump(_enter_and_run(context, work), pipe)
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as answer:
        output = answer.read() if select.select([answer], [], [], seconds)[0] else b""
    os.kill(child, signal.SIGKILL)
    os.waitpid(child, 0)
    outcome = json.loads(output) if output else {"why": f"the check did not end within {seconds:g} s"}
    if "why" in outcome:
        raise RunAsServiceError(outcome["why"])
    return cast("_Result", outcome["result"])


def resolve_hosts_as_service(node: LocalNode, probe: Look, endpoints: list[str]) -> set[str]:
    """Resolve each ``host:port`` to all its addresses as the service would: a container has names of its own."""
    return set(run_in_container(ExecutionContext.from_probe(node, probe, None), lambda: sorted(resolve(endpoints))))


def run_in_container(context: ExecutionContext, work: Callable[[], _Result]) -> _Result:
    """Call ``work`` in the service's container, or on the host if there is none or it cannot be entered.

    Return its result. In a container the limits of ``run_in_service_context`` apply.
    """
    processes = Processes()
    if context.pid and (
        ProcessFileView(processes, context.pid).has_own_root_or_mounts or processes.is_apart(context.pid, "net")
    ):
        codecs.lookup("idna")
        with contextlib.suppress(RunAsServiceError):
            return run_in_service_context(context, work, _CONTAINER_TIMEOUT_SECONDS)
    return work()


def _enter_and_run(context: ExecutionContext, work: Callable[[], object]) -> dict[str, object]:
    try:
        context.enter()
        return {"result": work()}
    except RunAsServiceError as error:
        return {"why": str(error)}
    except Exception as error:  # its message might quote a secret
        return {"why": f"the check failed with {type(error).__name__}"}
