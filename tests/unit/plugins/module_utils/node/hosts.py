# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with real files, on a host whose /proc is a folder that the test writes. No signal is sent."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from ansible_collections.atlasdb.timelock.plugins.module_utils.node import offline
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.epoch import Run
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.pid_command import PidCommand
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.node import LocalNode
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.probe import Probe
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Processes
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.sockets import Sockets
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal

from ....refusing import refused
from .processes.test_procfs import proc

# Above every number that Linux gives a process.
OWN, OTHER, WRAPPER = 5_000_001, 5_000_002, 5_000_003
LISTENING, CONNECTED, JMX = "socket:[11]", "socket:[12]", "socket:[13]"
SOCKETS = {
    JMX: "2: 0100007F:1C1F 00000000:0000 0A 0 0 0 0 0 13\n",
    LISTENING: "0: 0100007F:1F90 00000000:0000 0A 0 0 0 0 0 11\n",
    CONNECTED: "1: 0100007F:9C40 0100007F:1538 01 0 0 0 0 0 12\n",
}
RUN = Run("orders", 1, "one", "alice")
OLD = b"atlasdb: {}\n"
WHOLE_DISK = "1 0 8:1 / / rw\n"


class Host:
    """A service on the port 8080 with a pid file. ``signals`` are those that it would have been sent."""

    def __init__(self, folder: Path):
        self.folder, self.root, self.signals = folder, folder / "proc", []
        self.silent_ports: set[int] = set()
        self.config, self.runtime = folder / "orders/install.yml", None
        files = {self.config: OLD.decode(), self.root / "self/net/tcp": "\n"}
        for path, text in {**files, self.root / "sys/kernel/random/boot_id": "boot"}.items():
            path.parent.mkdir(parents=True)
            path.write_text(text)
        self.start(1, "the-first", parent=0)
        self.start(os.getpid(), "ansible")

    def start(self, pid: int, *command: str, has: tuple = (), environment: str = "", cwd: Path | str = "/", **more):
        folder = proc(self.root, pid, cmdline=command or ("java",), cwd=cwd, **more)
        (folder / "root").symlink_to("/")
        (folder / "net").symlink_to(self.root / "self/net")
        (folder / "status").write_text("Uid: 7 7\nGid: 7 7\nGroups:\n")
        (folder / "environ").write_text(environment)
        (folder / "mountinfo").write_text(WHOLE_DISK)
        for number, name in enumerate(has, 3):
            (folder / f"fd/{number}").symlink_to(name)
            with (self.root / "self/net/tcp").open("a") as table:
                table.write(SOCKETS.get(name, ""))

    def ask_ports(self, listeners, _timeout) -> dict[int, bool]:
        return {one.port: one.port not in self.silent_ports for one in listeners}

    def end(self, pid: int) -> None:
        shutil.rmtree(self.root / str(pid))

    def names(self, pid: int) -> None:
        (self.folder / "pid").write_text(str(pid))

    def node(self, commands: tuple = (), **more) -> LocalNode:
        options = {
            "manager": "command", "unit": "orders", "start_command": "false", "pid_file": str(self.folder / "pid"),
            "stop_command": f"touch {self.folder / 'stopped'}", "ports": [8080], "health_url": "", "stop_timeout": 0.02,
            "start_timeout": 0, "stop_kill": False, **more,
        }  # fmt: skip
        service, processes = Service.from_options("orders", options), Processes(str(self.root))
        manager = PidCommand(service, processes)
        probe = Probe(service, [str(self.config)], manager, processes, Sockets(str(self.root)), {"commands": commands})
        runtime = self.runtime and Beside(str(self.runtime))
        return LocalNode(Beside(str(self.config)), runtime, service, manager, processes, probe, {})

    def proved(self, planned: list | None = None, commands: tuple = ()) -> list[int]:
        probe = self.node(commands).probe
        return [process.pid for process in probe.proved(probe.look(None), planned)]

    def seen(self) -> dict:
        probe = self.node().probe
        return probe.describe(probe.look(None))

    def hold(self) -> None:
        offline.go_offline(self.node(), RUN, {"noticed": []}, False, [], None)

    def refuses_the_hold(self) -> Refusal:
        refusal = refused(self.hold)
        assert hold.read_marker(self.node().install) is None and self.config.read_bytes() == OLD
        return refusal
