# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How often a service has been restarted after a crash. Only systemd and the container engines count that."""

from __future__ import annotations

import time
from typing import Any

from ..files import switching
from ..node import Node
from ..processes.probe import Look
from .logs import Logs
from .story import crashes_before

SERVED_AT = "served_at"
"""The record's key for the Unix time when the last process that a run has started was seen to serve."""


def serves_now() -> dict[str, Any]:
    """What the record is to note of a start that has ended well."""
    return {SERVED_AT: time.time()}


def restarts_of(node: Node, look: Look, log_path: str) -> tuple[int | None, float | None]:
    """The least number of restarts, or None; and the Unix time when the present process began, or None.

    A wrapper outlives the service that it restarts, so the process that counts is the first that listens. Without the
    manager's count, the evidence is a wrapper that is older by more than a start may take; or, within that time, a
    process that a run has started and that is gone, or starts in the log without a stop.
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
    crashes = [crashes_before(began, entries) for entries in logs.of_files(began - patience).values()]
    served_at = (switching.read_record(node.install) or {}).get(SERVED_AT, 0.0)
    is_replaced = logs.since < served_at < began < served_at + patience
    return max([int(began - main > patience or is_replaced), *crashes]) or look.state.restarts, began
