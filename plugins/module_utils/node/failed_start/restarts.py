# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How often a service has been restarted after a crash. Only systemd and the container engines count that."""

from __future__ import annotations

import time

from ..node import Node
from ..processes.probe import Look
from .logs import Logs
from .story import crashes_before


def restarts_of(node: Node, look: Look, log_path: str) -> tuple[int | None, float | None]:
    """The least number of restarts, or None; and the Unix time when the present process began, or None.

    A wrapper outlives the service that it restarts, so the process that counts is the first that listens. Without the
    manager's count, the evidence is a wrapper that is older by more than a start may take, or starts in the log
    without a stop, within that time and since a run last started the node.
    """
    main = node.probe.started_at(look)
    if main is None:
        return look.state.restarts, None
    listeners = (one for one in look.processes if look.ownership.listens(one.pid))
    began = max(main, min(map(node.processes.started_at, listeners), default=main))
    patience = node.service.start_timeout
    if look.state.restarts or began < time.time() - patience:
        return look.state.restarts, began
    logs = Logs(node, log_path)
    logged = [*logs.of_files(began - patience).values()]
    if node.service.manager == "supervisord":
        logged += logs.of_manager(began - patience).values()
    crashes = [crashes_before(began, entries) for entries in logged]
    return max([int(began - main > patience), *crashes]) or look.state.restarts, began
