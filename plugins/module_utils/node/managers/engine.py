# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries podman or Docker for the state, the processes and the logs of containers."""

from __future__ import annotations

import json
import os
import re
from dataclasses import dataclass, replace
from typing import NamedTuple

from ...findings import Finding
from ...refusal import Refusal
from ..processes.procfs import Processes
from .client import ManagerCli
from .command_lines import ContainerTarget
from .interface import State, ended_by, report_slip

_ACTIVE_STATUSES = ("running", "paused", "stopping")
_COMPOSE_FILTER = "label=com.docker.compose.project"
_DATABASE_COMMAND = re.compile(r"(\S*/)?(postgres|postmaster|pgbouncer)\b|.*\.CassandraDaemon\b")
_CONTAINER_NAME_ADVICE = (
    "Set atlasdb_service_unit to a name that docker or podman ps --all shows; compose uses PROJECT-SERVICE-1."
    " For a rootless container, name its user in atlasdb_manager_user."
)


class NoSuchContainer(Refusal):
    """The refusal for a container name that the engine (podman or Docker) does not know."""


class ComposeContainer(NamedTuple):
    """The name and main pid of a container in a Docker Compose project. ``pid`` is 0 unless it runs."""

    name: str
    pid: int


@dataclass(frozen=True)
class ContainerDetails:
    """What ``container inspect`` reports of a container: name, labels, status, state, and whether it has ``--rm``.

    ``status`` is the engine's own term.
    """

    name: str
    labels: dict[str, str]
    status: str
    state: State
    is_auto_removed: bool


def inspect_container(client: ManagerCli, name: str, processes: Processes) -> ContainerDetails:
    """Return a container's state, processes, ports and labels, from the engine's ``container inspect``.

    Raises NoSuchContainer, or Refusal probe-blind if the engine gives no usable answer or the container is on another
    machine.
    """
    answer = client.run("container", "inspect", name)
    if answer.status:
        failure = client.build_refusal("inspect", answer)
        raise (
            NoSuchContainer(failure.code, failure.found, _CONTAINER_NAME_ADVICE)
            if "no such" in answer.words.lower()
            else failure
        )
    try:
        (found,) = json.loads(answer.output)
        status, pid, settings = found["State"]["Status"], int(found["State"]["Pid"]), found["HostConfig"]
        ports = {**(settings.get("PortBindings") or {}), **(found["NetworkSettings"].get("Ports") or {})}
        published = {
            int(binding["HostPort"]): int(port.partition("/")[0])
            for port, bindings in ports.items()
            for binding in bindings or []
            if binding["HostPort"].isdecimal() and port.endswith("/tcp")
        }
    except (ValueError, LookupError, TypeError, AttributeError):  # its answer has the environment, with its secrets
        found = f"The output of 'container inspect {name}' cannot be parsed."
        raise Refusal("probe-blind", found, "Correct atlasdb_service_manager or atlasdb_manager_command.") from None
    coming = status == "restarting" or bool(found["State"].get("Restarting"))
    if status not in _ACTIVE_STATUSES and (settings.get("RestartPolicy") or {}).get("Name") not in (None, "", "no"):
        coming = coming or _is_cleanup_running(str(found.get("Id")), processes)
    active = coming or status in _ACTIVE_STATUSES
    pids = _list_container_pids(name, pid, processes) if active and pid else set()
    summary = f"the container {name} is {status}"
    has_ended = status not in (*_ACTIVE_STATUSES, "created") and "ExitCode" in found["State"]
    ended = ended_by(found["State"]["ExitCode"], bool(found["State"].get("OOMKilled"))) if has_ended else None
    state = State(summary, pids & {pid}, pids, active, coming, published=published)
    state = replace(state, restarts=found.get("RestartCount"), ended=ended)
    labels = (found.get("Config") or {}).get("Labels") or {}
    own_name = str(found.get("Name", name)).lstrip("/")
    return ContainerDetails(own_name, labels, status, state, bool(settings.get("AutoRemove")))


def _is_cleanup_running(container_id: str, processes: Processes) -> bool:
    """Return whether podman's cleanup process for an exited container is still running.

    That process may restart the container, which podman does not report meanwhile.
    """
    lines = map(processes.command_line, processes.pids())
    return any(container_id in words and "cleanup" in words and "--exec" not in words for words in lines)


def _list_container_pids(name: str, pid: int, processes: Processes) -> set[int]:
    """Return the pids of all processes in a container, found by the mount namespace of its first process.

    A process started by ``exec`` is no child of the first one.
    """
    mounts = processes.namespace(pid, "mnt")
    if not mounts:
        processes.sockets(pid)  # raises if this login may not look; else the process has just ended
        return set()
    if mounts in (processes.namespace(os.getpid(), "mnt"), processes.namespace(1, "mnt")):
        found = f"The container {name} seems to run on another machine: here its process {pid} is not in a container."
        raise Refusal("probe-blind", found, "List the machine that runs the container in the inventory instead.")
    return processes.in_namespace("mnt", mounts)


def list_compose_containers(target: ContainerTarget) -> list[ComposeContainer]:
    """Return the containers that a compose command acts on, except those that have exited with status 0.

    There are none for another command. Raises Refusal probe-blind.
    """
    if target.project is None:
        return []
    client = target.get_engine_client()
    listed = client.run("ps", "--all", "--quiet", "--filter", _COMPOSE_FILTER)
    if listed.status:
        raise client.build_refusal("ps", listed)
    if not listed.output.split():
        return []
    # It fails if a container has gone meanwhile, and tells of the others all the same.
    answer = client.run("container", "inspect", *listed.output.split())
    try:
        return sorted(
            ComposeContainer(details["Name"].lstrip("/"), int(details["State"]["Pid"]))
            for details in json.loads(answer.output or "[]")
            if target.project.matches_labels(details["Config"]["Labels"])
            and (details["State"]["Status"], details["State"]["ExitCode"]) != ("exited", 0)
        )
    except (ValueError, LookupError, TypeError, AttributeError):
        found = "'container inspect' printed something other than the JSON of the compose project's containers."
        raise Refusal("probe-blind", found, "Set atlasdb_manager_command to the real docker or podman.") from None


def list_container_names(target: ContainerTarget) -> list[str]:
    """Return the names of the containers that a command acts on. Raises Refusal probe-blind."""
    return [target.name] if target.name else [member.name for member in list_compose_containers(target)]


def check_container_identifiable(manager: str, target: ContainerTarget | None) -> list[Finding]:
    """Return a refusal if the service's Docker container cannot be identified: it has no name, or there are several.

    ``manager`` names the unit or program that runs the container.
    """
    if target is None or target.name or os.path.basename(target.engine) != "docker":
        return []
    if target.project is None:
        found = f"{manager} runs a container without a name, so the run cannot find its processes."
        return [report_slip(found, "Add --name to its docker run, and restart the service.", is_grave=True)]
    running = [member.name for member in list_compose_containers(target) if member.pid]
    found = f"{manager} runs several containers: {', '.join(running)}."
    do = "Set atlasdb_service_manager: docker, and name the service's container in atlasdb_service_unit."
    return [report_slip(found, do, is_grave=True)] if len(running) > 1 else []


def check_no_other_container_stops(manager: str, others: set[ComposeContainer], processes: Processes) -> list[Finding]:
    """Return a note if stopping the service also stops other containers, or a refusal if one is a database.

    Without its store a service cannot even be restored.
    """
    running = sorted(member for member in others if member.pid)
    if not running:
        return []
    inside = (pid for member in running for pid in _list_container_pids(member.name, member.pid, processes))
    has_store = any(_DATABASE_COMMAND.match(" ".join(processes.command_line(pid))) for pid in inside)
    found = f"Stopping {manager} also stops the container {', '.join(member.name for member in running)}"
    do = "Make the unit start and stop only the service's container, or run compose up -d in a unit of Type=oneshot."
    return [report_slip(found + (", including a database." if has_store else "."), do, has_store)]


def read_container_log(client: ManagerCli, name: str, since: float | None) -> str:
    """Return the end of what a container has printed, from the Unix time ``since``."""
    return client.read_output("logs", "--tail", "400", *(["--since", f"{since:.3f}"] if since else []), name)


def merge_container_state(state: State, container: ContainerTarget | None, processes: Processes) -> State:
    """Return a service manager's ``state``, extended by the processes and ports of the container that it runs."""
    if container is None:
        return state
    try:
        found = list_compose_containers(container)
        candidates = [member for member in found if member.pid] or found
        name = container.name or (candidates[0].name if len(candidates) == 1 else "")
        inner = inspect_container(container.get_engine_client(), name, processes).state if name else None
    except Refusal:  # the client has not made it yet, or has removed it
        inner = None
    if inner is None:
        return replace(state, published={})
    return replace(
        state,
        words=f"{state.words}; {inner.words}",
        main=inner.main or state.main,
        others=state.others | inner.others | (state.main - set(state.hints)),
        hints={} if inner.main else state.hints,
        published=inner.published,
        restarts=state.restarts or inner.restarts,
        ended=inner.ended or state.ended,
    )
