# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what a node's log files and its manager have logged since a start. Older lines would name a wrong cause."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import stat
import time
import zlib
from collections import Counter
from typing import NamedTuple

from ..files import switching
from ..node import LocalNode
from .entries import LogEntry, parse_log

_MAX_TAIL_BYTES = 65536
_END_CHECKSUM_BYTES = 256
_MAX_MARKED_LINES = 400
_MAX_FILES = 3
_RECENT_SECONDS = 3600
TIME_SLACK_SECONDS = 1
_IRRELEVANT_FILE_NAME = re.compile(r"\.(gz|zip|xz|zst|hprof|jfr)$|^(gc|requests?|access|metrics?|trace|audit)\b")


class LogEndPositions(NamedTuple):
    """The positions at which a node's log files ended at the Unix time ``at``, as file sizes and checksums.

    It holds none of the logs' text.

    ``ends``: the size of each file, and a checksum of its last bytes. ``lines``: checksums of the last lines, with
    blanks between them. They identify the old lines of a log that was cut or written anew.
    """

    at: float
    ends: list[tuple[int, int]]
    lines: str


class NodeLogs:
    """Reads what a node has logged since a playbook run last started it, or else in the last hour.

    ``log_path`` is a file, a folder or a pattern, or empty.
    """

    def __init__(self, node: LocalNode, log_path: str):
        self.locations = [location for location in (log_path, node.manager.log_folder) if location]
        noted = (switching.read_record(node.install) or {}).get("log_marks")
        self.marks = LogEndPositions(*noted) if noted else None
        self._node = node
        self._filled: set[str] = set()
        self._emptied: set[str] = set()

    def mark_current_end(self) -> None:
        """Remember where the logs end now, so that later reads return only newer lines. Call just before a start."""
        at, files = time.time(), self._find_log_files()
        sizes = {path: found.st_size for path, found in files.items() if found.st_size}
        texts = [_read_tail(path, 0, size) for path, size in list(sizes.items())[:_MAX_FILES]]
        if self._node.service.manager == "supervisord":  # the other managers print their log from a given time
            texts += self._node.manager.logs(at).values()
        lines = [_hash_line(line) for text in texts for line in text.splitlines()[-_MAX_MARKED_LINES:]]
        self.marks = LogEndPositions(
            at, [(size, _hash_last_bytes(path, size)) for path, size in sizes.items()], " ".join(lines)
        )
        self._filled, self._emptied = set(sizes), set()

    def track_truncated_files(self) -> None:
        """Remember which log files were truncated since the start, so that all of their lines count as new.

        They may get the very lines again that they had.
        """
        for path in self._filled - self._emptied:
            with contextlib.suppress(OSError):  # it was rotated away
                if not os.stat(path).st_size:
                    self._emptied.add(path)

    def list_log_folders(self) -> list[str]:
        """Return the folders that the node's logs are written to."""
        named = [location if os.path.isdir(location) else os.path.dirname(location) for location in self.locations]
        return [*(os.path.dirname(os.path.realpath(path)) for path in self._find_log_files()), *named]

    @property
    def cutoff_time(self) -> float:
        """The Unix time before which log entries are ignored: the node's last start by a run, or else an hour ago."""
        return self.marks.at if self.marks else time.time() - _RECENT_SECONDS

    def read_log_files(self, began: float = 0.0) -> dict[str, list[LogEntry]]:
        """Return the new entries of the most recently written log files, by path, except those before ``began``."""
        by_path = {}
        ends = {(end[0], end[1]) for end in self.marks.ends} if self.marks else set()  # JSON has made lists of them.
        for path, found in self._find_log_files().items():
            if found.st_mtime >= began and (
                entries := _drop_entries_older_than(began, self._read_new_entries(path, found, ends))
            ):
                by_path[path] = entries
            if len(by_path) == _MAX_FILES:
                break
        return by_path

    def read_manager_logs(self, began: float = 0.0) -> dict[str, list[LogEntry]]:
        """Return the entries that the service manager has logged since the node's start, keyed by each log's title.

        Entries before the Unix time ``began`` are left out.
        """
        logs = self._node.manager.logs(max(self.cutoff_time, began))
        # Its times may be of any zone, and only supervisord prints older lines.
        oldest = max(self.cutoff_time - _RECENT_SECONDS, began) if self._node.service.manager == "supervisord" else 0.0
        return {
            heading: _drop_entries_older_than(oldest, parse_log(self._drop_lines_before_start(text)))
            for heading, text in logs.items()
        }

    def _find_log_files(self) -> dict[str, os.stat_result]:
        """Return the node's regular log files with their stat results, the most recently written first.

        A link that the service's user may have laid into a folder is left alone.
        """
        files = {}
        for location in self.locations:
            named = os.path.isfile(location)
            pattern = os.path.join(glob.escape(location), "*") if os.path.isdir(location) else location
            for path in [location] if named else glob.glob(pattern):
                with contextlib.suppress(OSError):  # it was rotated away
                    found = os.stat(path, follow_symlinks=named)
                    if stat.S_ISREG(found.st_mode) and (
                        named or not _IRRELEVANT_FILE_NAME.search(os.path.basename(path))
                    ):
                        files[path] = found
        return dict(sorted(files.items(), key=lambda file: -file[1].st_mtime_ns))

    def _read_new_entries(self, path: str, found: os.stat_result, ends: set[tuple[int, int]]) -> list[LogEntry]:
        size, written = found.st_size, found.st_mtime
        if self.marks is None:
            return (
                _drop_entries_older_than(self.cutoff_time, parse_log(_read_tail(path, 0, size), written))
                if written > self.cutoff_time
                else []
            )
        if path in self._emptied:
            return parse_log(_read_tail(path, 0, size), written)
        begin = _find_marked_end(path, size, ends)
        text, oldest = _read_tail(path, begin, size), written - _RECENT_SECONDS
        if not begin:
            is_recent = written > self.marks.at - _RECENT_SECONDS
            return (
                _drop_entries_older_than(oldest, parse_log(self._drop_lines_before_start(text), written))
                if is_recent
                else []
            )
        # A node may have served for days since its start.
        return _drop_entries_older_than(oldest if oldest > self.marks.at else 0.0, parse_log(text, written))

    def _drop_lines_before_start(self, text: str) -> str:
        """Return a log's ``text`` without the lines that it already had before the node's start."""
        text = text if len(text) <= _MAX_TAIL_BYTES else text[-_MAX_TAIL_BYTES:].partition("\n")[2]
        known, lines = Counter(self.marks.lines.split() if self.marks else ()), []
        for line in text.splitlines():
            known[_hash_line(line)] -= 1
            if known[_hash_line(line)] < 0:
                lines.append(line)
        if len(lines) == 1 < len(text.splitlines()) and not text.endswith("\n") and text.endswith(lines[0]):
            return ""  # the log was cut within an old line
        return "\n".join(lines)


def _find_marked_end(path: str, size: int, ends: set[tuple[int, int]]) -> int:
    """Return where a file of this ``size`` ended when the ``ends`` were marked, or 0 if none of them fits.

    The end is found under any name, so that a rotation changes nothing.
    """
    # Most files have not grown. To try every end on each of them would take quadratic time.
    if (size, _hash_last_bytes(path, size)) in ends:
        return size
    return max((old for old, end in ends if old < size and _hash_last_bytes(path, old) == end), default=0)


def _drop_entries_older_than(oldest: float, entries: list[LogEntry]) -> list[LogEntry]:
    """Return the log ``entries`` from the Unix time ``oldest`` on: those after the last entry that is older."""
    old = [at for at, entry in enumerate(entries) if entry.at is not None and entry.at < oldest - TIME_SLACK_SECONDS]
    return entries[max(old, default=-1) + 1 :]


def _hash_line(line: str) -> str:
    return f"{zlib.crc32(line.encode('utf-8', 'replace')):x}"


def _hash_last_bytes(path: str, size: int) -> int:
    length = min(size, _END_CHECKSUM_BYTES)
    return zlib.crc32(_read_bytes(path, size - length, length))


def _read_tail(path: str, begin: int, size: int) -> str:
    """Return the last whole lines of a file, from the offset ``begin`` at the earliest."""
    data = _read_bytes(path, max(begin, size - _MAX_TAIL_BYTES), _MAX_TAIL_BYTES)
    return (data if size - begin <= _MAX_TAIL_BYTES else data.partition(b"\n")[2]).decode("utf-8", "replace")


def _read_bytes(path: str, offset: int, length: int) -> bytes:
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
            return os.pread(file.fileno(), length, offset)
    except OSError:
        return b""
