# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which processes the kernel has killed for lack of memory. Nothing else tells that of a service with a pid file."""

from __future__ import annotations

import contextlib
import os
import re
import time

_PATH = "/dev/kmsg"
_KILLED = re.compile(rb"\d+,\d+,(\d+),[^;]*;.*[Oo]ut of memory: Kill(?:ed)? process (\d+) ")


def killed_for_memory(since: float) -> set[int]:
    """Their pids, from the Unix time ``since``; empty if this login may not read the kernel's log."""
    oldest = (time.monotonic() - (time.time() - since)) * 1e6
    pids = set()
    # Each read gives one record, and the one after the last fails.
    with contextlib.suppress(OSError), open(os.open(_PATH, os.O_RDONLY | os.O_NONBLOCK), "rb", 0) as log:
        while record := log.read(8192):
            if (found := _KILLED.match(record)) and int(found[1]) >= oldest:
                pids.add(int(found[2]))
    return pids
