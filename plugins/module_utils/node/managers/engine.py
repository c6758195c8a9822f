# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What podman or Docker says of containers."""

from __future__ import annotations

import json
import os
import re
from dataclasses import dataclass, replace
from typing import NamedTuple

from ...findings import Finding
from ...refusal import Refusal
from ..processes.procfs import Processes
from .client import Client
from .command_lines import Named
from .interface import State, ended_by, report_slip

_UP = ("running", "paused", "stopping")
_OF_COMPOSE = "label=com.docker.compose.project"
_STORE = re.compile(r"(\S*/)?(postgres|postmaster|pgbouncer)\b|.*\.CassandraDaemon\b")
_NAME_IT = (
    "Set atlasdb_service_unit to a name that the engine's ps --all shows; compose calls a container PROJECT-SERVICE-1."
    " For a rootless container, name its user in atlasdb_manager_user."
)


class Unknown(Refusal):
    """The engine has no container of that name."""


class Member(NamedTuple):
    """A container of a project of compose. ``pid`` is 0 unless it runs."""

    name: str
    pid: int


@dataclass(frozen=True)
class Inspected:
    """A container's ``name``, ``labels``, ``status`` in the engine's word, ``state``, and whether a stop removes it."""

    name: str
    labels: dict[str, str]
    status: str
    state: State
    is_removed: bool


def inspect(client: Client, name: str, processes: Processes) -> Inspected:
    """Ask the engine. Raises Unknown, or Refusal probe-blind if it does not tell, or the container is elsewhere."""
    answer = client.ask("container", "inspect", name)
    if answer.status:
        failure = client.failure("inspect", answer)
        raise Unknown(failure.code, failure.found, _NAME_IT) if "no such" in answer.words.lower() else failure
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
        found = f"The container engine's answer about the container {name} cannot be read."
        raise Refusal("probe-blind", found, "Correct atlasdb_service_manager or atlasdb_manager_command.") from None
    coming = status == "restarting" or bool(found["State"].get("Restarting"))
    if status not in _UP and (settings.get("RestartPolicy") or {}).get("Name") not in (None, "", "no"):
        coming = coming or _is_cleaned_up(str(found.get("Id")), processes)
    active = coming or status in _UP
    members = _members(name, pid, processes) if active and pid else set()
    words = f"the container {name} is {status}"
    has_ended = status not in (*_UP, "created") and "ExitCode" in found["State"]
    ended = ended_by(found["State"]["ExitCode"], bool(found["State"].get("OOMKilled"))) if has_ended else None
    state = State(words, members & {pid}, members, active, coming, published=published)
    state = replace(state, restarts=found.get("RestartCount"), ended=ended)
    labels = (found.get("Config") or {}).get("Labels") or {}
    own_name = str(found.get("Name", name)).lstrip("/")
    return Inspected(own_name, labels, status, state, bool(settings.get("AutoRemove")))


def _is_cleaned_up(container_id: str, processes: Processes) -> bool:
    """Whether podman still cleans up after the container's end. It restarts it in doing so, and does not tell."""
    lines = map(processes.command_line, processes.pids())
    return any(container_id in words and "cleanup" in words and "--exec" not in words for words in lines)


def _members(name: str, pid: int, processes: Processes) -> set[int]:
    """The processes that share the mounts of the container's first one. What exec has started is no child of that."""
    mounts = processes.namespace(pid, "mnt")
    if not mounts:
        processes.sockets(pid)  # raises if this login may not look; else the process has just ended
        return set()
    if mounts in (processes.namespace(os.getpid(), "mnt"), processes.namespace(1, "mnt")):
        found = (
            f"The engine says that the container {name} is process {pid}, but on this host that process is not in a"
            " container."
        )
        raise Refusal("probe-blind", found, "Put the machine on which the engine itself runs into the inventory.")
    return processes.in_namespace("mnt", mounts)


def members(named: Named) -> list[Member]:
    """The containers that a command of compose is about, except those that have done their work and ended well.

    There are none for another command. Raises Refusal probe-blind.
    """
    if named.project is None:
        return []
    client = named.client()
    listed = client.ask("ps", "--all", "--quiet", "--filter", _OF_COMPOSE)
    if listed.status:
        raise client.failure("ps", listed)
    if not listed.output.split():
        return []
    # It fails if a container has gone meanwhile, and tells of the others all the same.
    answer = client.ask("container", "inspect", *listed.output.split())
    try:
        return sorted(
            Member(one["Name"].lstrip("/"), int(one["State"]["Pid"]))
            for one in json.loads(answer.output or "[]")
            if named.project.has(one["Config"]["Labels"])
            and (one["State"]["Status"], one["State"]["ExitCode"]) != ("exited", 0)
        )
    except (ValueError, LookupError, TypeError, AttributeError):
        found = "The container engine's answer about the containers of compose cannot be read."
        raise Refusal("probe-blind", found, "Correct atlasdb_service_manager or atlasdb_manager_command.") from None


def container_names(named: Named) -> list[str]:
    """The containers that a command is about. Raises Refusal probe-blind."""
    return [named.name] if named.name else [one.name for one in members(named)]


def unclear_manager_note(manager: str, named: Named | None) -> list[Finding]:
    """The slip of naming a ``manager`` whose client does not show which container is the service."""
    if named is None or named.name or os.path.basename(named.engine) != "docker":
        return []
    if named.project is None:
        found = f"{manager} runs a container without a name, whose processes cannot be found."
        return [report_slip(found, "Add --name to its docker run, and restart it.", is_grave=True)]
    running = [one.name for one in members(named) if one.pid]
    found = f"{manager} runs several containers: {', '.join(running)}."
    do = "Set atlasdb_service_manager: docker, and name the service's container in atlasdb_service_unit."
    return [report_slip(found, do, is_grave=True)] if len(running) > 1 else []


def stops_others_note(manager: str, others: set[Member], processes: Processes) -> list[Finding]:
    """The slip of a ``manager`` whose stop ends ``others`` too. Without its store a service cannot even be put back."""
    running = sorted(one for one in others if one.pid)
    if not running:
        return []
    inside = (pid for one in running for pid in _members(one.name, one.pid, processes))
    has_store = any(_STORE.match(" ".join(processes.command_line(pid))) for pid in inside)
    found = f"Stopping {manager} also stops the container {', '.join(one.name for one in running)}"
    do = "Let the unit run and stop the service's container alone, or run compose up -d in a unit of Type=oneshot."
    return [report_slip(found + (", and with that a database." if has_store else "."), do, has_store)]


def logs(client: Client, name: str, since: float | None) -> str:
    """The end of what a container has printed, from the Unix time ``since``."""
    return client.printed("logs", "--tail", "400", *(["--since", f"{since:.3f}"] if since else []), name)


def state_with_container(state: State, container: Named | None, processes: Processes) -> State:
    """The ``state`` of a manager that runs only the client of a ``container``, with that container as the service."""
    if container is None:
        return state
    try:
        found = members(container)
        name = container.name or _only([one for one in found if one.pid] or found)
        inner = inspect(container.client(), name, processes).state if name else None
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


def _only(found: list[Member]) -> str:
    return found[0].name if len(found) == 1 else ""
