# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Anonymous in-memory files, which a run's workers share, and which leave nothing behind however the run ends."""

from __future__ import annotations

import fcntl
import json
import os
import tempfile
from typing import Any


def open_memory_file() -> int:
    """Open an anonymous file to which all forks of this process can append, and return its descriptor."""
    if hasattr(os, "memfd_create"):
        descriptor = os.memfd_create("atlasdb-timelock")
    else:
        descriptor, path = tempfile.mkstemp()
        os.unlink(path)
    fcntl.fcntl(descriptor, fcntl.F_SETFL, os.O_APPEND)
    return descriptor


def read_whole_file(descriptor: int) -> bytes:
    """Return the whole content of the open file ``descriptor``, without moving its offset."""
    return os.pread(descriptor, os.fstat(descriptor).st_size, 0)


def append_json_line(descriptor: int, value: object) -> None:
    """Append ``value`` to the open file ``descriptor`` as one line of JSON."""
    os.write(descriptor, json.dumps(value).encode() + b"\n")


def read_json_lines(descriptor: int) -> list[Any]:
    """Return the parsed JSON lines of the open file ``descriptor``, without a last one that is still being written."""
    return [json.loads(line) for line in read_whole_file(descriptor).split(b"\n")[:-1]]
