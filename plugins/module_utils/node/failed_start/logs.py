# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a node's log files and its manager have logged since a start. Older lines would name a wrong cause."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import stat
import time
import zlib
from collections import Counter
from collections.abc import Iterable
from datetime import datetime, timezone
from typing import NamedTuple

from ..files import switching
from ..node import Node

_READ_BYTES = 65536
_END_BYTES = 256
_KNOWN_LINES = 400
_FILES = 3
_RECENT_SECONDS = 3600
_NO_CAUSE = re.compile(r"\.(gz|zip|xz|zst|hprof|jfr)$|^(gc|requests?|access|metrics?|trace|audit)\b")
_DATED = re.compile(r".{0,80}?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)")


class Marks(NamedTuple):
    """The logs at the Unix time ``at``, without any of their text.

    ``ends``: the size of each file, and a checksum of its last bytes. ``lines``: checksums of the last lines, with
    blanks between them. They tell the old lines of a log that was cut or written anew.
    """

    at: float
    ends: list[tuple[int, int]]
    lines: str


class Logs:
    """The logs of a node since a run last started it; if none did, their recent lines.

    ``log_path`` is a file, a folder or a pattern, or empty.
    """

    def __init__(self, node: Node, log_path: str):
        self.places = [place for place in (log_path, node.manager.log_folder) if place]
        noted = (switching.read_record(node.install) or {}).get(switching.LOG_MARKS)
        self.marks = Marks(*noted) if noted else None
        self._node = node
        self._filled: set[str] = set()
        self._emptied: set[str] = set()

    def mark(self) -> None:
        """Leave out all that is logged by now. Call just before a start."""
        at, files = time.time(), self._files()
        sizes = {path: found.st_size for path, found in files.items() if found.st_size}
        texts = [_tail(path, 0, size) for path, size in list(sizes.items())[:_FILES]]
        if self._node.service.manager == "supervisord":  # the other managers print their log from a given time
            texts += self._node.manager.logs(at).values()
        lines = [_checksum(line) for text in texts for line in text.splitlines()[-_KNOWN_LINES:]]
        self.marks = Marks(at, [(size, _end(path, size)) for path, size in sizes.items()], " ".join(lines))
        self._filled, self._emptied = set(sizes), set()

    def watch(self) -> None:
        """Notice the files that the start empties. They may get the very lines again that they had."""
        for path in self._filled - self._emptied:
            with contextlib.suppress(OSError):  # it was rotated away
                if not os.stat(path).st_size:
                    self._emptied.add(path)

    def folders(self) -> list[str]:
        """The folders that the logs are written to."""
        named = [place if os.path.isdir(place) else os.path.dirname(place) for place in self.places]
        return [*(os.path.dirname(os.path.realpath(path)) for path in self._files()), *named]

    def of_files(self) -> dict[str, str]:
        """What is new in the files that were written last, by their paths."""
        news = {}
        for path, found in self._files().items():
            text = self._new_in(path, found)
            if text.strip():
                news[path] = text
            if len(news) == _FILES:
                break
        return news

    def of_manager(self) -> dict[str, str]:
        """What is new in the manager's logs, by the heading of each."""
        since = self.marks.at if self.marks else time.time() - _RECENT_SECONDS
        return {heading: self._unknown(text, since) for heading, text in self._node.manager.logs(since).items()}

    def _files(self) -> dict[str, os.stat_result]:
        """The regular files at the places, the last written first.

        A link that the service's user may have laid into a folder is left alone.
        """
        files = {}
        for place in self.places:
            named = os.path.isfile(place)
            pattern = os.path.join(glob.escape(place), "*") if os.path.isdir(place) else place
            for path in [place] if named else glob.glob(pattern):
                with contextlib.suppress(OSError):  # it was rotated away
                    found = os.stat(path, follow_symlinks=named)
                    if stat.S_ISREG(found.st_mode) and (named or not _NO_CAUSE.search(os.path.basename(path))):
                        files[path] = found
        return dict(sorted(files.items(), key=lambda file: -file[1].st_mtime_ns))

    def _new_in(self, path: str, found: os.stat_result) -> str:
        size = found.st_size
        if self.marks is None:
            oldest = time.time() - _RECENT_SECONDS
            return _from(oldest, _tail(path, 0, size).splitlines()) if found.st_mtime > oldest else ""
        if path in self._emptied:
            return _tail(path, 0, size)
        # The end is found under any name, so that a rotation changes nothing.
        begin = max((old for old, end in self.marks.ends if old <= size and _end(path, old) == end), default=0)
        text = _tail(path, begin, size)
        if not begin:
            return self._unknown(text, found.st_mtime) if found.st_mtime > self.marks.at - _RECENT_SECONDS else ""
        # A node may have served for days since its start.
        oldest = found.st_mtime - _RECENT_SECONDS
        return _from(oldest, text.splitlines()) if oldest > self.marks.at else text

    def _unknown(self, text: str, about: float) -> str:
        """``text`` without the lines that were there at the marks, or are dated well before the time ``about``."""
        text = text if len(text) <= _READ_BYTES else text[-_READ_BYTES:].partition("\n")[2]
        known, lines = Counter(self.marks.lines.split() if self.marks else ()), []
        for line in text.splitlines():
            known[_checksum(line)] -= 1
            if known[_checksum(line)] < 0:
                lines.append(line)
        if len(lines) == 1 < len(text.splitlines()) and not text.endswith("\n") and text.endswith(lines[0]):
            return ""  # the log was cut within an old line
        return _from(about - _RECENT_SECONDS, lines)


def _from(oldest: float, lines: Iterable[str]) -> str:
    """The ``lines`` without those that are dated before ``oldest``, in UTC and in local time alike.

    A line without a date belongs to the one before it.
    """
    kept, is_old = [], False
    for line in lines:
        if dated := _DATED.match(line):
            with contextlib.suppress(ValueError, OverflowError):  # it is no date
                date = datetime.fromisoformat(dated[1])
                is_old = max(date.timestamp(), date.replace(tzinfo=timezone.utc).timestamp()) < oldest
        if not is_old:
            kept.append(line)
    return "\n".join(kept)


def _checksum(line: str) -> str:
    return f"{zlib.crc32(line.encode('utf-8', 'replace')):x}"


def _end(path: str, size: int) -> int:
    length = min(size, _END_BYTES)
    return zlib.crc32(_read(path, size - length, length))


def _tail(path: str, begin: int, size: int) -> str:
    """The last whole lines of a file, from ``begin`` at the earliest."""
    data = _read(path, max(begin, size - _READ_BYTES), _READ_BYTES)
    return (data if size - begin <= _READ_BYTES else data.partition(b"\n")[2]).decode("utf-8", "replace")


def _read(path: str, offset: int, length: int) -> bytes:
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
            return os.pread(file.fileno(), length, offset)
    except OSError:
        return b""
