# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service with a script that takes start and stop: that of System V, or of Palantir's SLS."""

from __future__ import annotations

import glob
import os

from ...look import Sight
from ...refusal import Refusal
from ..processes.procfs import Processes
from ..service import Service
from .interface import Manager, State
from .pid_files import state_of

SCRIPTS = "/etc/init.d"
PID_FILES = "/var/run"


class SysVInit(Manager):
    has_pid_file = True

    def __init__(self, service: Service, processes: Processes):
        self._script = os.path.join(SCRIPTS, service.unit)
        self.start = [self._script, "start"]
        self.stop = [self._script, "stop"]
        self._pid_file = service.pid_file or os.path.join(PID_FILES, f"{service.unit}.pid")
        self._processes = processes

    def state(self, remembered: Sight | None) -> State:
        if not (os.path.isfile(self._script) and os.access(self._script, os.X_OK)):
            raise _cannot_run(self._script, "correct atlasdb_service_manager or atlasdb_service_unit")
        return state_of([self._pid_file], os.path.dirname(self._pid_file), self._processes, remembered)


SLS_SCRIPT = "service/bin/init.sh"


class Sls(Manager):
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

    def state(self, remembered: Sight | None) -> State:
        if not os.access(self._script, os.X_OK):
            raise _cannot_run(self._script, f"set atlasdb_service_unit to the folder that has {SLS_SCRIPT}")
        run_folder = glob.escape(os.path.join(self.folder, "var", "run"))
        paths = [self._pid_file] if self._pid_file else sorted(glob.glob(os.path.join(run_folder, "*.pid")))
        return state_of(paths, self.folder, self._processes, remembered)


def _cannot_run(script: str, if_missing: str) -> Refusal:
    do = f"If it is missing, {if_missing}. Otherwise make it executable."
    return Refusal("probe-blind", f"{script} is missing, or cannot be executed.", do)
