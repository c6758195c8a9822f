# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the product's node modules find on a simulated host: its disk, its processes and its service manager."""

from __future__ import annotations

import base64
import contextlib
import errno
import json
from types import SimpleNamespace

from .product import (
    LOGGED_ERROR,
    Beside,
    Command,
    FailureCause,
    LocalNode,
    Manager,
    Process,
    Service,
    StartDiagnoser,
    StartDiagnosis,
    State,
    disk,
    estimate_restarts,
    inspect_installation,
    node_lock,
    require_plain,
    resolve_hosts_as_service,
)
from .screen import check_record
from .world import CONFIG, PORT, SERVERS, SERVICE, parse

_TIMELOCK = SERVERS[0].removeprefix("https://")
_OWNERSHIP = disk.Ownership(0o600, 0, 0)
_SERVICE = {
    "manager": "systemd", "unit": SERVICE, "start_command": None, "stop_command": None, "pid_file": None,
    "health_url": "http://localhost/health", "stop_timeout": 4, "start_timeout": 8, "stop_kill": False,
}  # fmt: skip
_ENDED_WELL = SimpleNamespace(status=0)


class PowerCut(BaseException):
    """The host has lost its power in the middle of a module."""


def _nothing(*_arguments):
    return None


def _none_of(*_arguments):
    return []


class Machine(Manager):
    """The ``host`` on which a module runs now. It stands for that node's manager, probe and table of processes."""

    start, stop, start_ends = ["start"], ["stop"], True
    doubt = stranger = user = staticmethod(_nothing)
    port_holders = lost_ports = connected_others = objections = suspended = removed_code = staticmethod(_none_of)

    def __init__(self):
        self.world = self.host = self.permit = self.renames_until_power_cut = None

    def list_stand_ins(self):
        """Return what stands in for each name by which the node modules reach the operating system."""
        return {
            # The service manager, the processes and their logs.
            LocalNode.from_parameters: self.describe_node,
            Command: self.run_command,
            StartDiagnoser: self.watch_start,
            estimate_restarts: lambda *_: (0, None),
            resolve_hosts_as_service: lambda _node, _look, endpoints: set(endpoints),
            # The files.
            disk.read: self.read,
            disk.write_json: self.write_json,
            disk.changed_at: self.changed_at,
            disk.prepare: self.prepare,
            disk.move: self.move,
            disk.discard: self.discard,
            disk.Ownership.of: lambda _path: _OWNERSHIP,
            require_plain: _nothing,
            node_lock: self.locked,
            inspect_installation: self.describe_installation,
        }

    def describe_node(self, parameters):
        """Return the node of a module's ``parameters``. Its process listens on PORT, whichever ports they name."""
        service = Service.from_options(SERVICE, {**_SERVICE, "ports": parameters["service"]["ports"]})
        return LocalNode(Beside(CONFIG), None, service, self, self, self, {})

    # The disk.

    @contextlib.contextmanager
    def locked(self, *_call):
        """Hold the node's lock. The controller lets no other call that needs it begin meanwhile."""
        host = self.host
        assert not host.is_locked, f"two calls work on {host.name} at once"
        host.is_locked = True
        try:
            yield
        finally:
            host.is_locked = False

    def read(self, path):
        file = self.host.files.get(path)
        return file and file[0]

    def write_json(self, path, value):
        disk.write(path, json.dumps(value).encode(), _OWNERSHIP)

    def changed_at(self, path):
        return self.host.files[path][1]

    def prepare(self, path, data, _ownership):
        if self.host.has_full_disk:
            raise disk.not_writable(path, OSError(errno.ENOSPC, "No space left on device"))
        self.world.write(self.host, path, data)

    def move(self, source, target):
        self.world.write(self.host, target, self.host.files.pop(source)[0])
        if target == Beside(CONFIG).staged:
            self.world.chart[parse(self.read(target)).namespace] = self.read(target)
        self.host.has_foreign_file &= target != CONFIG
        if self.renames_until_power_cut:
            self.renames_until_power_cut -= 1
            if not self.renames_until_power_cut:
                raise PowerCut

    def discard(self, path):
        return self.host.files.pop(path, None) is not None

    def describe_installation(self, *_question):
        content, is_full = self.host.content, self.host.has_full_disk
        install = {
            "path": CONFIG, "exists": True, "error": None, "content_b64": base64.b64encode(content).decode(),
            "sha256": disk.sha256(content), "is_symlink": False, "is_mount": False,
            "writable": {"ok": not is_full, "detail": "The disk is full." * is_full, "do": disk.FREE_SPACE},
        }  # fmt: skip
        return {
            "files": {"install": install, "runtime": None},
            "same_file": str(self.host.number), "same_runtime_file": None, "java_options": [], "named_instead": [],
            "atlasdb_version": None, "missing_files": [], "unreadable_files": [],
        }  # fmt: skip

    # The manager.

    def run_command(self, command, _folder, _keep_words, launch):
        if command == self.start:
            self.host.is_confirmed_down = False
            if self.permit and disk.sha256(self.host.content) not in self.permit["files"].values():
                self.world.report_danger("a run starts a node with a file that is not in its permit", self.host.name)
            check_record(self.world, self.host)
            self.world.start_for_run(self.host)
        else:
            self.world.stop_for_run(self.host)
        return SimpleNamespace(poll=lambda _: _ENDED_WELL, kill=_nothing, leave=_nothing, printed=str, launch=launch)

    # The processes.

    def send_signal(self, processes, _number):
        if list(processes):
            self.world.stop_for_run(self.host)

    def boot_id(self):
        return "boot"

    def thread_names(self, _pid):
        return {"java", "GC Thread#0"}

    def ticks_at(self, moment):
        return int(moment * 100)

    def now(self):
        return self.ticks_at(self.world.now)

    def look(self, _remembered):
        client = self.host.client
        processes = [Process(client.pid, 1, self.ticks_at(client.started))] if client else []
        pids = [client.pid] if client else []
        state = State("active" if client else "inactive", set(pids), set(), bool(client), False)
        return SimpleNamespace(
            client=client, processes=processes, pids=pids, running=bool(client), main=client and client.pid,
            state=state, ports=[PORT], listening=[PORT] * len(pids),
        )  # fmt: skip

    def proved(self, look, _planned=None):
        return look.processes

    def of_before(self, processes, remembered):
        return [process for process in processes if process.pid in [one["pid"] for one in remembered["pids"]]]

    def is_restarted(self, look, remembered):
        return look.running and not self.of_before(look.processes, remembered)

    def started_at(self, look):
        return look.client and look.client.started

    def is_older(self, look, moment):
        return look.running and look.client.started < moment

    def watch_start(self, *_where):
        def diagnose(*_arguments, **_named):
            return StartDiagnosis(FailureCause(LOGGED_ERROR, self.host.log) if self.host.log else None, "")

        logs = SimpleNamespace(mark_current_end=_nothing, marks={})
        return SimpleNamespace(observe_processes=_nothing, ignore_previous_exit=_nothing, logs=logs, diagnose=diagnose)

    def health(self, look, **_login):
        serves = self.world.serves(self.host)
        status = 200 if serves else 503 if look.running else None
        return {"ok": serves, "status": status, "detail": f"the health URL answers {status or 'nothing'}"}

    def connected(self, _store):
        return self.world.endpoints_of(self.host)

    def describe(self, look, _planned=None):
        remotes = self.world.endpoints_of(self.host)
        is_on_timelock = look.running and look.client.configuration.namespace and self.world.has_timelock
        remotes += [_TIMELOCK] if is_on_timelock else []
        return {
            "pids": [{"pid": process.pid, "start": process.start} for process in look.processes],
            "sockets": [{"local": f"127.0.1.{self.host.number}:{look.main}", "remote": remote} for remote in remotes],
            "listening": look.listening, "listening_own": look.listening, "listening_anywhere": look.running,
            "connected": remotes,
        }  # fmt: skip

    sight = describe
