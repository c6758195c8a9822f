# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service in a container of podman or Docker, which take the same command line."""

from __future__ import annotations

import functools
import os
import re
from dataclasses import replace

from ...findings import Finding
from ...look import AfterStop, ManagerFacts, Sight
from ...refusal import Refusal
from ..processes.procfs import Processes
from ..service import Service
from . import command_lines, engine
from .client import Client
from .command_lines import Named
from .interface import LOGGED, Manager, State, report_slip
from .systemd import Systemd, unit_of

_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")
_ID = re.compile(r"[0-9a-f]{12,64}")


class Container(Manager):
    """The inventory's name for the manager is the program of the engine."""

    start_ends = True
    start_leaves_a_monitor = True
    restarts_while_held = True

    def __init__(self, service: Service, processes: Processes):
        if not _NAME.fullmatch(service.unit):
            found = f"{service.unit!r} is not a valid container name."
            raise Refusal("probe-blind", found, "Correct atlasdb_service_unit.")
        self._service = service
        self._client = Client(service.manager_command or [service.manager], service.manager_user)
        self._processes = processes
        self._maker: list[str] = []
        """The unit, and its user, whose compose runs this container among others, and may remove all at its end."""
        self._watcher: int | None = None
        """A process of compose that ends with this container, and is no unit's main one."""
        self._call_it(service.unit)

    def _call_it(self, name: str) -> None:
        self._name = name
        self.start = self._client.command("start", name)
        self.stop = self._client.command("stop", name)

    def recalling(self, facts: ManagerFacts) -> Manager:
        """The unit that wraps the container, if one does: it would restart or remove a container that the engine stops.

        A unit whose compose goes on with other containers is left running.
        """
        if _ID.fullmatch(self._name):  # clients know it by its name, which also outlasts its removal
            self._call_it(self._found.name if self._found else facts.get("container") or self._name)
        for pid in self._processes.pids():
            named = command_lines.target_of_process(pid, self._processes)
            if named is None or not self._is_ours(named):
                continue
            unit = unit_of(pid, self._processes)
            if unit and (client := (wrapper := self._unit(*unit)).client()) and self._is_meant(client):
                if self._ends_with_it(client):
                    return wrapper.recalling(facts)
                self._maker = list(unit)
                return self
            if named.project and named.action == command_lines.RUNS and self._ends_with_it(named):
                self._watcher = pid
        if "unit" in facts and (wrapper := self._unit(facts["unit"], facts["user"])).exists() and not self._runs():
            return wrapper.recalling(facts)
        self._maker = facts.get("maker", [])
        return self

    @functools.cached_property
    def _found(self) -> engine.Inspected | None:
        """The container as it was first seen; None if it was not."""
        try:
            return engine.inspect(self._client, self._name, self._processes)
        except Refusal:  # ``state`` says why, if that matters
            return None

    def _is_meant(self, named: Named) -> bool:
        if named.project is None:
            return named.name == self._name
        return self._found is not None and named.project.has(self._found.labels)

    def _is_ours(self, named: Named) -> bool:
        """Whether a process that stands for ``named`` means this container. Each user of podman has their own names."""
        account = self._client.account
        is_its_user = int(named.user or 0) == (account.pw_uid if account else os.geteuid())
        is_its_engine = named.engine != "podman" or is_its_user or bool(self._service.manager_command)
        return named.action != command_lines.ENDS and is_its_engine and self._is_meant(named)

    def _ends_with_it(self, named: Named) -> bool:
        if named.project is None or named.project.ends_with_any:
            return True
        return all(one.name == self._name for one in engine.members(named._replace(asked_by=self._client)))

    def _runs(self) -> bool:
        try:
            return self.state(None).active
        except Refusal:  # a unit mostly removes its container when it stops
            return False

    def _unit(self, name: str, user: str) -> Systemd:
        service = replace(self._service, unit=name, manager_user=user, manager_command=[])
        return Systemd(service, self._processes, self._name, self._client)

    def state(self, remembered: Sight | None) -> State:
        try:
            found = engine.inspect(self._client, self._name, self._processes)
            state, is_new = found.state, found.status == "created"
        except engine.Unknown:
            if not self._maker:
                raise
            state = State(f"the container {self._name} is removed", set(), set(), False, False, published={})
            is_new = True
        if not self._maker:
            return state
        coming = state.coming or (is_new and self._unit(*self._maker).is_up())
        return replace(state, coming=coming, facts={"maker": self._maker, "container": self._name})

    def before_start(self) -> None:
        if self._maker and (maker := self._unit(*self._maker)).exists() and not maker.is_up():
            maker.state(None)
            maker.before_start()
            self.start = maker.start

    def slips(self) -> list[Finding]:
        if self._watcher is None:
            return []
        found = (
            f"Process {self._watcher} of compose ends with the container {self._name}, and whatever runs that process"
            " may then remove or restart the container."
        )
        do = "If supervisord or a script does, name that as the service's manager."
        return [report_slip(found, do, is_grave=False)]

    def after_stop(self) -> AfterStop:
        if self._maker or not engine.inspect(self._client, self._name, self._processes).is_removed:
            return super().after_stop()
        found = f"The container {self._name} was made with --rm: once it stops, it is gone."
        do = "Make it without --rm. If a unit or supervisord makes it anew, name that as the service's manager."
        return {**super().after_stop(), "why_not_startable": Finding("probe-blind", found, do).as_advice()}

    def logs(self, since: float | None) -> dict[str, str]:
        return {LOGGED: engine.logs(self._client, self._name, since)}
