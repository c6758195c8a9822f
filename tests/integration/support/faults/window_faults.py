# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services that go through the window together, and what is done to each of them while the run waits."""

from __future__ import annotations

import contextlib
import shlex
import sys
import threading
from collections.abc import Callable
from pathlib import Path

import psycopg
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.sockets import Sockets

from lab import by_hand, ports, processes
from lab.layout import DEAF
from lab.service import Node, Service
from support.faults.failed_starts import listener
from support.faults.lost_answers import lock_table, waiting_for_the_table
from support.fleets.fleet import CASSANDRA, STORES, Fleet, wait_for
from support.machine.mounts import MAY_MOUNT, filled

NODES = {
    "started_by_its_manager": 1,
    "moved_bound": 1,
    "locked_table": 1,
    "deaf_to_its_stop": 1,
    "idle_pool_before_the_invalidation": 1,
    "ended_session": 1,
    "port_of_another": 1,
    "lost_node": 2,
    "swapped_database": 1,
    "serves_without_timelock": 2,
}
"""The services of the story, and how many nodes each has. All go through the window together."""

PUT_BACK = {
    "moved_bound": "bound-moved",
    "locked_table": "kvs-lock-held",
    "idle_pool_before_the_invalidation": "kvs-session-open",
    "ended_session": "kvs-unreachable",
    "port_of_another": "port-still-open",
    "lost_node": "node-lost",
}
LEFT_HELD = {"serves_without_timelock": ("restart_first", "node-not-on-timelock")}
"""In which step that is noticed, and how it is called."""

IN_CASSANDRA = ("on_a_copy_before_the_stop", "on_a_copy_before_the_invalidation", "on_a_copy_after_the_invalidation")
"""There each check of the sessions has tasks of its own, on the store's hosts."""

if MAY_MOUNT:
    NODES["full_disk"] = 1
    PUT_BACK["full_disk"] = "config-not-writable"
if CASSANDRA in STORES:
    # Without a leader block a copy would issue beside a node that is put back, and not live on an invalidated store.
    NODES |= dict.fromkeys(IN_CASSANDRA, 2)
    PUT_BACK |= dict.fromkeys(IN_CASSANDRA[:2], "kvs-session-open")
    LEFT_HELD["on_a_copy_after_the_invalidation"] = ("read_back", "kvs-session-open")
WITH_A_QUORUM = [name for name in PUT_BACK if name in IN_CASSANDRA]
"""Their copies take no block while they are alone. One that did would keep the nodes held."""


def copy_configuration(node: Node, folder: Path) -> Path:
    """Write the node's present configuration into ``folder``, with another port."""
    copy = folder / f"{node.name}.yml"
    copy.write_text(node.config_path.read_text().replace(f"port: {node.port}   #", f"port: {ports.free_port()}   #"))
    return copy


def start_copy(node: Node, copy: Path) -> Callable[[], object]:
    """Start a client that no inventory knows, and return what ends it."""
    client = processes.identify(node.start_with(copy, copy.with_suffix(".log")).pid)
    return lambda: processes.end([client], 1)


class Faults:
    """What is done to the services while the run waits at one moment or another."""

    def __init__(self, services: Fleet, folder: Path):
        self.fleet = services
        self.lab = services.lab
        self._named = dict(zip(NODES, services.services, strict=True))
        self._copies = {node: copy_configuration(node, folder) for node in services.nodes}
        self.lost = folder / "lost"
        self.undone = contextlib.ExitStack()
        self.came_up = None

    def service(self, name: str) -> Service:
        return self._named[name]

    def _start_on_a_copy(self, name: str, sessions: int = 1) -> None:
        """A process with the first node's old configuration on another port, until it has so many ``sessions``."""
        if name not in self._named:
            return
        service = self._named[name]
        node, wanted = service.nodes[0], self._sessions(service) + sessions
        self.undone.callback(start_copy(node, self._copies[node]))
        wait_for(lambda: self._sessions(service) >= wanted, "the copy opens no sessions")

    def _sessions(self, service: Service) -> int:
        # Another lab on this machine may have nodes of the same addresses.
        servers = self.lab.cassandra[CASSANDRA].addresses
        addresses = {node.address for node in service.settings.nodes}
        ends = [
            (found.local.rpartition(":")[0], found.remote.rpartition(":")[0]) for found in Sockets().table().established
        ]
        return sum(local in addresses and remote in servers for local, remote in ends)

    def begin_stop(self) -> None:
        self._start_on_a_copy("on_a_copy_before_the_stop")
        if MAY_MOUNT:
            self.undone.callback(filled(self.service("full_disk").nodes[0].config_path.parent))
        self._end_no_process(self.service("deaf_to_its_stop"))
        (node,) = self.service("port_of_another").nodes
        self.undone.enter_context(listener(node.port, node.config_path, address="127.0.0.2"))
        self.lost.touch()
        self.undone.callback(self.lost.unlink)

    def _end_no_process(self, service: Service) -> None:
        """Its start script says nothing, ends nothing, and is waited for; nor does its process hear a SIGTERM."""
        script = service.nodes[0].script
        before = script.read_text()
        assert 'kill "$PID"' in before
        script.write_text(before.replace('kill "$PID"', ":"))
        self.undone.callback(script.write_text, before)
        deaf = self.lab.layout.shared(service.name) / DEAF
        deaf.touch()
        self.undone.callback(deaf.unlink)

    def begin_read(self) -> None:
        self._swap_database(self.service("swapped_database").name)
        (node,) = self.service("started_by_its_manager").nodes
        node.start()
        started = node.process()
        self.came_up = started is None or bool(processes.wait_gone([started], 60))

    def _swap_database(self, name: str) -> None:
        """A copy takes its place under the same name, with the record and its lock in it."""
        with self.lab.postgres.connect() as session:
            session.execute(f"ALTER DATABASE {name} RENAME TO {name}_before")
            session.execute(f"CREATE DATABASE {name} TEMPLATE {name}_before OWNER {name}")

    def begin_fast_forward(self) -> None:
        moved = by_hand.store(self.lab, self.service("moved_bound").name)
        moved.write_bound(moved.bound() + 1_000_000)

    def begin_invalidate(self) -> None:
        holder = lock_table(self.lab.postgres, self.service("locked_table"))
        self.undone.callback(holder.close)
        self._end_the_session_that_waits(self.service("ended_session"))
        pooled = self.service("idle_pool_before_the_invalidation")
        idle = psycopg.connect(
            host="127.0.0.1", port=self.lab.postgres.port, dbname=pooled.name, user=pooled.name,
            password=pooled.settings.password, application_name="PostgreSQL JDBC Driver",
        )  # fmt: skip
        self.undone.callback(idle.close)
        self._start_on_a_copy("on_a_copy_before_the_invalidation")

    def _end_the_session_that_waits(self, service: Service) -> None:
        """Ends the collection's session in the middle of its transaction: while it waits for the table."""
        server = self.lab.postgres
        holder = lock_table(server, service)

        def end() -> None:
            with holder, server.connect() as session:
                waiting = wait_for(lambda: waiting_for_the_table(server, service), "nobody waits for the table")
                session.execute("SELECT pg_terminate_backend(%s)", [waiting])

        thread = threading.Thread(target=end)
        thread.start()
        self.undone.callback(thread.join)

    def begin_read_back(self) -> None:
        self._start_on_a_copy("on_a_copy_after_the_invalidation", 8)

    def begin_restart_first(self) -> None:
        """A start script starts something else, which listens where the node would, and is healthy."""
        node = self.service("serves_without_timelock").nodes[0]
        before = node.script.read_text()
        command = shlex.join([sys.executable, "-c", OTHER_PROGRAM, str(node.port), "lab.node"])
        assert node.command() in before
        node.script.write_text(before.replace(node.command(), command))
        self.undone.callback(node.kill)
        self.undone.callback(node.script.write_text, before)


OTHER_PROGRAM = """
import http.server
import sys

class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"mode": "another"}')

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Healthy).serve_forever()
"""

SSH = """\
#!/bin/sh
# ssh to a host that is this one, until it is lost
if [ -e '{lost}' ]; then
    echo 'no route to host' >&2
    exit 255
fi
for COMMAND; do :; done
exec /bin/sh -c "$COMMAND"
"""


def behind_ssh(lost: Path) -> dict[str, object]:
    """The variables of a node that Ansible reaches by a stand-in for ssh, and not once there is a file ``lost``."""
    script = lost.with_name("ssh")
    script.write_text(SSH.format(lost=lost))
    script.chmod(0o755)
    return {"ansible_connection": "ssh", "ansible_ssh_executable": str(script), "ansible_ssh_retries": 0}
