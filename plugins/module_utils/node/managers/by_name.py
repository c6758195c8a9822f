# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service managers, by the name that an inventory gives them."""

from __future__ import annotations

from typing import Any

from ...snapshot import ServiceManagerFacts
from ..processes.procfs import Processes
from ..service import Service
from .interface import Manager

MANAGERS = ("systemd", "sysvinit", "sls", "command", "supervisord", "podman", "docker")


def manager_class(name: str) -> Any:
    """The class for one of MANAGERS. Only its own file is imported, since a node compiles that anew at each call."""
    if name == "systemd":
        from .systemd import Systemd

        return Systemd
    if name == "command":
        from .pid_command import PidCommand

        return PidCommand
    if name == "supervisord":
        from .supervisord import SupervisordManager

        return SupervisordManager
    if name in ("podman", "docker"):
        from .container import ContainerManager

        return ContainerManager
    from .scripts import SlsManager, SysVInitManager

    return {"sls": SlsManager, "sysvinit": SysVInitManager}[name]


def manager_of(service: Service, processes: Processes, facts: ServiceManagerFacts) -> Manager:
    """The manager that the inventory names. ``facts`` as in ``Manager.recalling``."""
    return manager_class(service.manager)(service, processes).recalling(facts)


def has_pid_file(name: object) -> bool:
    """Whether ``name`` is that of a manager which heeds the inventory's pid file."""
    return name in MANAGERS and manager_class(str(name)).has_pid_file
