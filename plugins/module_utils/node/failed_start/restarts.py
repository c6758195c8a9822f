# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimates how often a service was restarted after a crash. Only systemd and the container engines count that."""

from __future__ import annotations

import time

from ..node import LocalNode
from ..processes.probe import Look


def estimate_restarts(node: LocalNode, probe: Look, log_path: str) -> tuple[int | None, float | None]:
    """Return a lower bound on the service's restarts, and its current process's start time; each None if unknown.

    A wrapper outlives the service that it restarts, so the process that counts is the first that listens. Without the
    manager's count, the evidence is a wrapper that is older by more than a start may take, or starts in the log without
    a stop, within that time and since a run last started the node.
    """
    main = node.probe.started_at(probe)
    if main is None:
        return probe.state.restarts, None
    listeners = (process for process in probe.processes if probe.ownership.listens_on_service_port(process.pid))
    began = max(main, min(map(node.processes.started_at, listeners), default=main))
    timeout = node.service.start_timeout
    if probe.state.restarts or began < time.time() - timeout:
        return probe.state.restarts, began
    # A node compiles what it imports at each call, and most processes are older.
    from .log_analysis import count_crashes
    from .logs import NodeLogs

    logs = NodeLogs(node, log_path)
    logged = [*logs.read_log_files(began - timeout).values()]
    if node.service.manager == "supervisord":
        logged += logs.read_manager_logs(began - timeout).values()
    crashes = [count_crashes(began, entries) for entries in logged]
    return max([int(began - main > timeout), *crashes]) or probe.state.restarts, began
