# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service managers for init scripts that take start and stop: System V's, and that of Palantir's SLS layout."""

from __future__ import annotations

import glob
import os

from ...refusal import Refusal
from ...snapshot import ProcessSnapshot
from ..processes.procfs import Processes
from ..service import Service
from .interface import Manager, State
from .pid_files import state_of

INIT_SCRIPT_FOLDER = "/etc/init.d"
PID_FILE_FOLDER = "/var/run"


class SysVInitManager(Manager):
    has_pid_file = True

    def __init__(self, service: Service, processes: Processes):
        self._script = os.path.join(INIT_SCRIPT_FOLDER, service.unit)
        self.start = [self._script, "start"]
        self.stop = [self._script, "stop"]
        self._pid_file = service.pid_file or os.path.join(PID_FILE_FOLDER, f"{service.unit}.pid")
        self._processes = processes

    def state(self, remembered: ProcessSnapshot | None) -> State:
        if not (os.path.isfile(self._script) and os.access(self._script, os.X_OK)):
            raise _refuse_unrunnable_script(self._script, "Correct atlasdb_service_manager or atlasdb_service_unit.")
        return state_of([self._pid_file], os.path.dirname(self._pid_file), self._processes, remembered)


SLS_SCRIPT = "service/bin/init.sh"


class SlsManager(Manager):
    """Starts and stops a service in Palantir's Service Layout Specification (SLS), by its service/bin/init.sh."""

    starts_as_caller = True
    has_pid_file = True

    def __init__(self, service: Service, processes: Processes):
        self.folder = service.unit
        self.log_folder = os.path.join(service.unit, "var", "log")
        self._script = os.path.join(service.unit, SLS_SCRIPT)
        self.start = [self._script, "start"]
        self.stop = [self._script, "stop"]
        self._pid_file = service.pid_file
        self._processes = processes

    def state(self, remembered: ProcessSnapshot | None) -> State:
        if not os.access(self._script, os.X_OK):
            raise _refuse_unrunnable_script(
                self._script, f"Set atlasdb_service_unit to the folder that has {SLS_SCRIPT}."
            )
        run_folder = glob.escape(os.path.join(self.folder, "var", "run"))
        paths = [self._pid_file] if self._pid_file else sorted(glob.glob(os.path.join(run_folder, "*.pid")))
        return state_of(paths, self.folder, self._processes, remembered)


def _refuse_unrunnable_script(script: str, if_missing: str) -> Refusal:
    if os.path.isfile(script):
        return Refusal("probe-blind", f"{script} cannot be executed.", "Make it executable for Ansible's user.")
    return Refusal("probe-blind", f"{script} is missing, or in a folder that Ansible's user cannot enter.", if_missing)
