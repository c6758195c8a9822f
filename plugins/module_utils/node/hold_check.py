# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts a held node on purpose, as a reboot or a colleague might, to verify that it does not come up."""

from __future__ import annotations

import time

from ..refusal import Refusal
from ..snapshot import ProcessSnapshot
from . import offline
from .commands.command import Command
from .files import disk, hold
from .node import LocalNode
from .online import Starting

_POLL_SECONDS = 0.1
# A start command that has succeeded may leave its process to appear a little later.
_PROCESS_GRACE_SECONDS = 5.0
# A wrapper that lives on has tried the hold when so many of its processes that had the file have ended.
_ENOUGH_FAILED_STARTS = 2


def verify_hold_blocks_start(node: LocalNode) -> None:
    """Start a held node on purpose to verify that the hold keeps it down, and leave it held and stopped.

    Raises Refusal config-rewritten or hold-impossible if the hold does not hold. Call under the node's lock, and only
    while the store is active: a node that does come up uses it as before.
    """
    marker = hold.require_intact(node.install, hold.read_marker(node.install))
    snapshot, path = marker["seen"], node.install.path
    text = disk.read(path) or b""
    # The manager's own barrier would keep the service from reading any file.
    node.manager.remove_barrier()
    command = Starting(node, []).start()
    evidence = _watch_for_startup(node, snapshot, command)
    probe = node.probe.look(snapshot)
    (command.leave if probe.running else command.kill)()
    node.manager.install_barrier(node.install.marker)
    if probe.running or probe.state.active:
        offline.stop_service(node, snapshot)
    if hold.read_marker(node.install) is None:
        hold.require_intact(node.install, None)  # Somebody has released the node meanwhile.
    if not hold.is_intact(node.install, marker):
        disk.write(path, text, hold.original_ownership(node.install, marker))
        found = f"The start of {node.service.name} has rewritten {path}, so a hold cannot keep the node down."
        raise Refusal("config-rewritten", found)
    if evidence:
        found = f"The hold on {path} does not keep {node.service.name} down: after a test start, {evidence}."
        raise Refusal("hold-impossible", found, "Name the file that the service reads in atlasdb_config_path.")


def _watch_for_startup(node: LocalNode, snapshot: ProcessSnapshot, command: Command) -> str | None:
    """Watch a start, and return the evidence that the service has come up, as text; None if the start fails."""
    began = last_busy = time.monotonic()
    mains: set[int] = set()
    readers: set[int] = set()
    while time.monotonic() < began + node.service.start_timeout:
        outcome, probe = command.poll(0), node.probe.look(snapshot)
        # systemd hands a listening socket to a process before that has read any file.
        if probe.running and not node.manager.starts_on_demand and node.probe.sight(probe)["listening_own"]:
            return "it listens on its port"
        if probe.running and (node.probe.health(probe) or {}).get("ok"):
            return "it is healthy"
        main = probe.state.main & set(probe.pids)
        # A supervisor, or a wrapper, may start it again and again.
        if (mains - main and outcome is not None) or len(readers - set(probe.pids)) >= _ENOUGH_FAILED_STARTS:
            return None
        mains |= main
        readers |= {pid for pid in probe.pids if probe.ownership.uses_service_port_or_config(pid)}
        if probe.running or outcome is None:
            last_busy = time.monotonic()
        elif outcome.status != 0 or time.monotonic() > last_busy + _PROCESS_GRACE_SECONDS:
            return None
        time.sleep(_POLL_SECONDS)
    return f"it still runs after {node.service.start_timeout} s" if node.probe.look(snapshot).running else None
