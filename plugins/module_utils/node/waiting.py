# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out whether a running AtlasDB client still waits for its store or for TimeLock.

With ``initializeAsync`` a start does not fail. The process listens and is connected, refuses every transaction, and
tries again every 10 s for ever. Each part that is not ready has a thread of its own, which ends when the part is ready
(AsyncInitializer.java, SerializableTransactionManager.java).
"""

from __future__ import annotations

import re

from .failed_start.log_analysis import find_unfinished_initializations
from .failed_start.logs import TIME_SLACK_SECONDS, NodeLogs
from .node import LocalNode
from .processes.probe import Look

WAITING = "its AtlasDB client waits for the store or TimeLock (initializeAsync)"

_THREAD_NAME = "AsyncInitialize"
"""The 15 characters that Linux keeps of such a thread's name."""
_KEEPS_IDLE_THREADS = re.compile(r"v?0\.(6[4-9]|7[0-5])\.")
"""AtlasDB 0.64.0 to 0.75.0 does not end the thread of a part that is ready."""


def is_client_waiting(node: LocalNode, look: Look, log_path: str, is_healthy: bool, version: str) -> bool:
    """Return whether the threads of the node's process, or else its log, show that its AtlasDB client waits.

    The threads outrank a health URL, which may not ask AtlasDB. The log is read only if neither says anything: an old
    JVM gives all its threads one name.
    """
    names_by_process = [node.processes.thread_names(pid) for pid in look.pids]
    if not _KEEPS_IDLE_THREADS.match(version):
        if any(_THREAD_NAME in names for names in names_by_process):
            return True
        if any(len(names) > 1 for names in names_by_process):
            return False
    began = node.probe.started_at(look)
    if is_healthy or began is None:
        return False
    # The process before this one may have waited until a moment before.
    logs, since = NodeLogs(node, log_path), began + TIME_SLACK_SECONDS
    entries_by_log = {**logs.read_log_files(since), **logs.read_manager_logs(since)}
    return any(map(find_unfinished_initializations, entries_by_log.values()))
