# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node, built from the options of the four node modules."""

from __future__ import annotations

import contextlib
import os
from dataclasses import dataclass, field

from ..refusal import Refusal
from ..snapshot import ProcessSnapshot
from .files import disk
from .files.names import Beside
from .managers.by_name import Manager, manager_of
from .processes.probe import Look, Probe
from .processes.procfs import Processes
from .processes.sockets import Sockets
from .service import Service


@dataclass(frozen=True)
class LocalNode:
    """One node of a service: its configuration file, optional runtime file, service manager and probe.

    ``before`` describes the service before its last hold; it is empty if there was none.
    """

    install: Beside
    runtime: Beside | None
    service: Service
    manager: Manager
    processes: Processes
    probe: Probe
    before: ProcessSnapshot
    leftovers: list[str] = field(default_factory=list)
    """A warning for each part of the clean-up that has failed in this call."""

    @property
    def files(self) -> list[Beside]:
        return [self.install, *([self.runtime] if self.runtime else [])]

    @property
    def usual_ports(self) -> list[int]:
        """The ports that the service had before its last hold, if the inventory names no ports and no health URL."""
        return [] if self.service.ports or self.service.health_url else self.before.get("fixed_ports", [])

    def lacks_its_container(self, look: Look) -> bool:
        """Whether the service has files of its own, which cannot be seen since it does not run."""
        return look.main is None and (look.state.published is not None or self.before.get("own_root", False))

    @classmethod
    def from_parameters(cls, parameters: dict) -> LocalNode:
        """From the options that all node modules share. Raises Refusal."""
        service = Service.from_options(parameters["service_name"], parameters["service"])
        processes = Processes()
        runtime = parameters["runtime_path"] if parameters["runtime_path"] != parameters["path"] else None
        install = _beside(parameters["path"], "atlasdb_config_path")
        runtime = _beside(runtime, "atlasdb_runtime_config_path") if runtime else None
        before = _seen_before(install)
        manager = manager_of(service, processes, before.get("manager", {}))
        paths = [beside.path for beside in (install, runtime) if beside is not None]
        return cls(
            install=install,
            runtime=runtime,
            service=service,
            manager=manager,
            processes=processes,
            probe=Probe(service, paths, manager, processes, Sockets(), before),
            before=before,
        )


def _seen_before(install: Beside) -> ProcessSnapshot:
    for path in (install.marker, install.switched):
        with contextlib.suppress(Refusal):  # who needs the file says what is wrong with it
            if (found := disk.read_json(path, ())) is not None:
                return found.get("seen") or {}
    return {}


def _beside(path: str, variable: str) -> Beside:
    do = f"Correct {variable}."
    if not os.path.isabs(path):
        raise Refusal("config-missing", f"{path!r} is not an absolute path.", do)
    if not path.isprintable():
        # Such a path could span several lines in the hold and in the unit's drop-in.
        raise Refusal("config-missing", f"The path {path!r} contains unprintable characters.", do)
    return Beside(os.path.normpath(path))
