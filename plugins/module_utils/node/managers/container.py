# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service manager for a service in a container of podman or Docker, which take the same command line."""

from __future__ import annotations

import functools
import os
import re
from dataclasses import replace

from ...findings import Finding
from ...refusal import Refusal
from ...snapshot import ProcessSnapshot, ServiceManagerFacts, StopConsequences
from ..processes.procfs import Processes
from ..service import Service
from . import command_lines, engine
from .client import ManagerCli
from .command_lines import ContainerTarget
from .interface import LOGGED, Manager, State, report_slip
from .systemd import Systemd, unit_of

_CONTAINER_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")
_CONTAINER_ID = re.compile(r"[0-9a-f]{12,64}")


class ContainerManager(Manager):
    """Starts, stops and inspects a service in a podman or Docker container.

    The inventory's name for the manager is the program of the engine.
    """

    start_ends = True
    start_leaves_a_monitor = True
    restarts_while_held = True

    def __init__(self, service: Service, processes: Processes):
        if not _CONTAINER_NAME.fullmatch(service.unit):
            found = f"{service.unit!r} is not a valid container name."
            raise Refusal("probe-blind", found, "Correct atlasdb_service_unit.")
        self._service = service
        self._client = ManagerCli(service.manager_command or [service.manager], service.manager_user)
        self._processes = processes
        self._compose_unit: list[str] = []
        """The unit, and its user, whose compose runs this container among others, and may remove all at its end."""
        self._compose_pid: int | None = None
        """A process of compose that ends with this container, and is no unit's main one."""
        self._set_container_name(service.unit)

    def _set_container_name(self, name: str) -> None:
        self._name = name
        self.start = self._client.build_command("start", name)
        self.stop = self._client.build_command("stop", name)

    def recalling(self, facts: ServiceManagerFacts) -> Manager:
        """Return the manager to use: the systemd unit that wraps the container if there is one, and else this one.

        Such a unit would restart or remove a container that the engine stops. A unit whose compose goes on with other
        containers is left running.
        """
        if _CONTAINER_ID.fullmatch(self._name):  # clients know it by its name, which also outlasts its removal
            self._set_container_name(
                self._first_inspection.name if self._first_inspection else facts.get("container") or self._name
            )
        for pid in self._processes.pids():
            target = command_lines.find_process_container(pid, self._processes)
            if target is None or not self._client_runs_or_tails_container(target):
                continue
            unit = unit_of(pid, self._processes)
            if (
                unit
                and (client := (wrapper := self._build_systemd_manager(*unit)).client())
                and self._matches_container(client)
            ):
                if self._client_exits_with_container(client):
                    return wrapper.recalling(facts)
                self._compose_unit = list(unit)
                return self
            if target.project and target.action == command_lines.RUNS and self._client_exits_with_container(target):
                self._compose_pid = pid
        if (
            "unit" in facts
            and (wrapper := self._build_systemd_manager(facts["unit"], facts["user"])).exists()
            and not self._is_running()
        ):
            return wrapper.recalling(facts)
        self._compose_unit = facts.get("maker", [])
        return self

    @functools.cached_property
    def _first_inspection(self) -> engine.ContainerDetails | None:
        """The cached result of the container's first inspection; None if that failed."""
        try:
            return engine.inspect_container(self._client, self._name, self._processes)
        except Refusal:  # ``state`` says why, if that matters
            return None

    def _matches_container(self, target: ContainerTarget) -> bool:
        if target.project is None:
            return target.name == self._name
        return self._first_inspection is not None and target.project.matches_labels(self._first_inspection.labels)

    def _client_runs_or_tails_container(self, target: ContainerTarget) -> bool:
        """Return whether a podman or Docker command, parsed as ``target``, runs this container or tails its log.

        Each user of podman has their own container names.
        """
        account = self._client.account
        is_same_user = int(target.user or 0) == (account.pw_uid if account else os.geteuid())
        is_same_engine = target.engine != "podman" or is_same_user or bool(self._service.manager_command)
        return target.action != command_lines.ENDS and is_same_engine and self._matches_container(target)

    def _client_exits_with_container(self, target: ContainerTarget) -> bool:
        if target.project is None or target.project.ends_with_any:
            return True
        return all(
            member.name == self._name
            for member in engine.list_compose_containers(target._replace(configured_client=self._client))
        )

    def _is_running(self) -> bool:
        try:
            return self.state(None).active
        except Refusal:  # a unit mostly removes its container when it stops
            return False

    def _build_systemd_manager(self, name: str, user: str) -> Systemd:
        service = replace(self._service, unit=name, manager_user=user, manager_command=[])
        return Systemd(service, self._processes, self._name, self._client)

    def state(self, remembered: ProcessSnapshot | None) -> State:
        try:
            found = engine.inspect_container(self._client, self._name, self._processes)
            state, is_new = found.state, found.status == "created"
        except engine.NoSuchContainer:
            if not self._compose_unit:
                raise
            state = State(f"the container {self._name} is removed", set(), set(), False, False, published={})
            is_new = True
        if not self._compose_unit:
            return state
        coming = state.coming or (is_new and self._build_systemd_manager(*self._compose_unit).is_up())
        return replace(state, coming=coming, facts={"maker": self._compose_unit, "container": self._name})

    def before_start(self) -> None:
        if (
            self._compose_unit
            and (unit := self._build_systemd_manager(*self._compose_unit)).exists()
            and not unit.is_up()
        ):
            unit.state(None)
            unit.before_start()
            self.start = unit.start

    def slips(self) -> list[Finding]:
        """Return a note if stopping this container also ends the compose process that runs it.

        Whatever runs that process may then remove or restart the container.
        """
        if self._compose_pid is None:
            return []
        found = (
            f"The compose process {self._compose_pid} exits when the container {self._name} stops. Whatever started"
            " that process may then remove or restart the container."
        )
        do = "If supervisord or a script runs compose, set atlasdb_service_manager to supervisord or command."
        return [report_slip(found, f"{do} If compose was started by hand, no action is needed.", is_grave=False)]

    def after_stop(self) -> StopConsequences:
        if (
            self._compose_unit
            or not engine.inspect_container(self._client, self._name, self._processes).is_auto_removed
        ):
            return super().after_stop()
        found = f"The container {self._name} was created with --rm, so a stop deletes it, and it cannot be restarted."
        do = "Create it without --rm. If systemd or supervisord recreates it, name that in atlasdb_service_manager."
        return {**super().after_stop(), "why_not_startable": Finding("probe-blind", found, do).as_text_and_advice()}

    def logs(self, since: float | None) -> dict[str, str]:
        return {LOGGED: engine.read_container_log(self._client, self._name, since)}
