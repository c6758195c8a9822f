# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The size limits of the files that the collection reads, and a function that opens a file only within its limit.

A path that was named by mistake may lead to a log of gigabytes, or to a pipe that never ends.
"""

from __future__ import annotations

import errno
import os
import stat
from typing import BinaryIO, NamedTuple

_MIB = 1 << 20


class FileSizeLimit(NamedTuple):
    """The largest size that one kind of file may have. ``file_kind`` names that kind in messages."""

    file_kind: str
    mebibytes: int

    @property
    def max_bytes(self) -> int:
        """The size limit in bytes."""
        return self.mebibytes * _MIB

    def describe_excess(self, size: int) -> str:
        """Return a phrase for an error message, which says that ``size`` bytes exceed this file size limit."""
        return f"has {size} bytes, but {self.file_kind} may have at most {self.mebibytes} MiB"


CONFIG_LIMIT = FileSizeLimit("a configuration", 4)
PLAN_LIMIT = FileSizeLimit("a plan file", 64)
REPORT_LIMIT = FileSizeLimit("a report", 256)
JOURNAL_LIMIT = FileSizeLimit("a journal", 256)


class FileTooLarge(OSError):
    """The error for a file that is larger than its size limit."""


class NotRegularFile(OSError):
    """The error for a folder, a pipe or a device where a regular file is expected."""


def open_regular_file(path: str, limit: FileSizeLimit | None) -> BinaryIO:
    """Open ``path`` for reading if it is a regular file within ``limit``. Raises OSError; ``strerror`` says why."""
    # Without O_NONBLOCK, opening a pipe waits for its writer.
    descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    try:
        status = os.fstat(descriptor)
        if not stat.S_ISREG(status.st_mode):
            raise NotRegularFile(errno.EINVAL, "it is not a regular file", path)
        if limit and status.st_size > limit.max_bytes:
            raise FileTooLarge(errno.EFBIG, f"it {limit.describe_excess(status.st_size)}", path)
    except OSError:
        os.close(descriptor)
        raise
    return os.fdopen(descriptor, "rb")
