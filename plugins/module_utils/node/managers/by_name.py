# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service managers, by the name that an inventory gives them."""

from __future__ import annotations

from typing import Any

from ..processes.procfs import Processes
from ..service import Service
from .container import Container
from .interface import Manager
from .pid_command import PidCommand
from .scripts import Sls, SysVInit
from .supervisord import Supervisord
from .systemd import Systemd

MANAGERS: dict[str, Any] = {
    "systemd": Systemd,
    "sysvinit": SysVInit,
    "sls": Sls,
    "command": PidCommand,
    "supervisord": Supervisord,
    "podman": Container,
    "docker": Container,
}


def manager_of(service: Service, processes: Processes, facts: dict) -> Manager:
    """The manager that the inventory names. ``facts`` as in ``Manager.recalling``."""
    return MANAGERS[service.manager](service, processes).recalling(facts)


def has_pid_file(name: object) -> bool:
    """Whether ``name`` is that of a manager which heeds the inventory's pid file."""
    return any(name == known and manager.has_pid_file for known, manager in MANAGERS.items())
