# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from the kernel's log which processes were killed for lack of memory.

Nothing else reports that for a service with a pid file.
"""

from __future__ import annotations

import contextlib
import os
import re
import time

_KMSG_PATH = "/dev/kmsg"
_OOM_KILL_RECORD = re.compile(rb"\d+,\d+,(\d+),[^;]*;.*[Oo]ut of memory: Kill(?:ed)? process (\d+) ")


def find_oom_killed_pids(since: float) -> set[int]:
    """Return the pids that the kernel has killed for lack of memory since the Unix time ``since``.

    The set is empty if this login may not read the kernel's log.
    """
    oldest = (time.monotonic() - (time.time() - since)) * 1e6
    pids = set()
    # Each read gives one record, and the one after the last fails.
    with contextlib.suppress(OSError), open(os.open(_KMSG_PATH, os.O_RDONLY | os.O_NONBLOCK), "rb", 0) as log:
        while record := log.read(8192):
            if (found := _OOM_KILL_RECORD.match(record)) and int(found[1]) >= oldest:
                pids.add(int(found[2]))
    return pids
