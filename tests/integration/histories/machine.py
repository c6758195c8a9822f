# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the product's node modules find on a simulated host: its disk, its processes and its service manager."""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import errno
import functools
import json
from types import SimpleNamespace

from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info, offline, online, staging
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands import (
    as_service,
    launch,
    saved_environment,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start import cause as failure_cause
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.cause import StartDiagnosis
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.kinds import LOGGED_ERROR, FailureCause
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import disk, hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.interface import Manager, State
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.node import LocalNode
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Process
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import node_offline, node_online, node_stage

from .screen import check_record
from .world import CONFIG, PORT, SERVERS, SERVICE, parse

_TIMELOCK = SERVERS[0].removeprefix("https://")
_OWNERSHIP = disk.Ownership(0o600, 0, 0)
_SERVICE = Service(SERVICE, "systemd", SERVICE, [], [], "", [PORT], "http://localhost/health", 4, 8, False, {}, "", [])
_ENDED_WELL = SimpleNamespace(status=0)
_loads = functools.lru_cache(maxsize=256)(json.loads)


class PowerCut(BaseException):
    """The host has lost its power in the middle of a module."""


class _Beside(Beside):
    _prefix = Beside(CONFIG)._prefix


def _nothing(*_arguments):
    return None


def _none_of(*_arguments):
    return []


class Machine(Manager):
    """The ``host`` on which a module runs now. It stands for that node's manager, probe and table of processes."""

    start, stop = ["start"], ["stop"]
    doubt = stranger = user = staticmethod(_nothing)
    port_holders = lost_ports = connected_others = objections = suspended = staticmethod(_none_of)

    def __init__(self):
        self.world = self.host = self.permit = self.renames_until_power_cut = None

    def replacements(self):
        """Return each name by which the node modules reach the operating system, with what stands in for it."""
        cause = SimpleNamespace(
            observe_processes=_nothing,
            ignore_previous_exit=_nothing,
            logs=SimpleNamespace(mark_current_end=_nothing, marks={}),
        )
        cause.diagnose = lambda *_arguments, **_named: StartDiagnosis(self.read_log(), "")
        jars = {"atlasdb_version": None, "missing_files": [], "unreadable_files": []}
        of_disk = ("read", "read_json", "write_json", "changed_at", "prepare", "move", "discard")
        return [
            (LocalNode, "from_parameters", self.describe_node),
            *((disk, name, getattr(self, name)) for name in of_disk),
            (disk.Ownership, "of", lambda _path: _OWNERSHIP),
            *((module, "require_plain", _nothing) for module in (hold, staging)),
            *(
                (module, "check_release_link_not_moved", lambda *_arguments, **_named: None)
                for module in (info, node_offline, node_online)
            ),
            *((module, "locked", self.locked) for module in (node_offline, node_online, node_stage)),
            *(
                (saved_environment, name, _nothing)
                for name in ("save_environment", "move_to_tmpfs", "load_without_secrets", "is_owned_by_current_user")
            ),
            *((launch, name, _nothing) for name in ("build_stop_options", "build_start_options", "start_needs_root")),
            *((module, "Command", self.run_command) for module in (offline, online)),
            *((module, "StartDiagnoser", lambda *_: cause) for module in (failure_cause, online)),
            (offline, "_signal", lambda _node, processes, _signal: list(processes) and self.run_command(self.stop)),
            (
                online,
                "ConfigRewriteDetector",
                lambda _node: SimpleNamespace(find_rewritten_files=_none_of, record_rewrites=_nothing),
            ),
            (online, "is_wanted", _nothing),
            *(
                (module, "resolve_hosts_as_service", lambda _node, _look, endpoints: set(endpoints))
                for module in (online, as_service)
            ),
            (info, "_file", self.describe_file),
            (info, "_which_file", lambda *_: str(self.host.number)),
            (info, "list_config_override_options", lambda *_: {}),
            (info, "find_config_path_mismatches", _none_of),
            (info, "predict_stop_consequences", lambda *_: self.after_stop()),
            (info, "estimate_restarts", lambda *_: (0, None)),
            (info, "inspect_jars_and_tls_stores", lambda *_: jars),
        ]

    def describe_node(self, parameters):
        """Return the node of a module's ``parameters``. Its process listens on PORT, whichever ports they name."""
        service = dataclasses.replace(_SERVICE, ports=parameters["service"]["ports"])
        return LocalNode(_Beside(CONFIG), None, service, self, self, self, {})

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

    def read_json(self, path, _keys):
        file = self.host.files.get(path)
        return file and dict(_loads(file[0]))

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
        if target == _Beside(CONFIG).staged:
            self.world.chart[parse(self.read(target)).namespace] = self.read(target)
        self.host.has_foreign_file &= target != CONFIG
        if self.renames_until_power_cut:
            self.renames_until_power_cut -= 1
            if not self.renames_until_power_cut:
                raise PowerCut

    def discard(self, path):
        return self.host.files.pop(path, None) is not None

    def describe_file(self, _beside):
        content, is_full = self.host.content, self.host.has_full_disk
        return {
            "path": CONFIG, "exists": True, "error": None, "content_b64": base64.b64encode(content).decode(),
            "sha256": disk.sha256(content), "is_symlink": False, "is_mount": False,
            "writable": {"ok": not is_full, "detail": "The disk is full." * is_full, "do": disk.FREE_SPACE},
        }  # fmt: skip

    # The manager.

    def run_command(self, command, *_how):
        if command == self.start:
            self.host.is_confirmed_down = False
            if self.permit and disk.sha256(self.host.content) not in self.permit["files"].values():
                self.world.report_danger("a run starts a node with a file that is not in its permit", self.host.name)
            check_record(self.world, self.host)
            self.world.start_for_run(self.host)
        else:
            self.world.stop_for_run(self.host)
        launched = launch.LaunchOptions()
        return SimpleNamespace(poll=lambda _: _ENDED_WELL, kill=_nothing, leave=_nothing, printed=str, launch=launched)

    # The processes.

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

    def read_log(self):
        return FailureCause(LOGGED_ERROR, self.host.log) if self.host.log else None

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
