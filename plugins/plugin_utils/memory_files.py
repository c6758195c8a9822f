# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files that are only in memory: the workers of a run share them, and no end of the run leaves one behind."""

from __future__ import annotations

import fcntl
import json
import os
import tempfile
from typing import Any


def open_in_memory() -> int:
    """Open a file without a name, to which all forks of this process can append."""
    if hasattr(os, "memfd_create"):
        descriptor = os.memfd_create("atlasdb-timelock")
    else:
        descriptor, path = tempfile.mkstemp()
        os.unlink(path)
    fcntl.fcntl(descriptor, fcntl.F_SETFL, os.O_APPEND)
    return descriptor


def read_all(descriptor: int) -> bytes:
    """Return all that the file has."""
    return os.pread(descriptor, os.fstat(descriptor).st_size, 0)


def append_note(descriptor: int, note: object) -> None:
    """Append ``note`` as one line of JSON."""
    os.write(descriptor, json.dumps(note).encode() + b"\n")


def read_notes(descriptor: int) -> list[Any]:
    """Return the notes that were appended, without a last one that is still being written."""
    return [json.loads(line) for line in read_all(descriptor).split(b"\n")[:-1]]
