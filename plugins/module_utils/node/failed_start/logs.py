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
from typing import NamedTuple

from ..files import switching
from ..node import Node
from .entries import Entry, entries_of

_READ_BYTES = 65536
_END_BYTES = 256
_KNOWN_LINES = 400
_FILES = 3
_RECENT_SECONDS = 3600
_GRAIN_SECONDS = 1
_NO_CAUSE = re.compile(r"\.(gz|zip|xz|zst|hprof|jfr)$|^(gc|requests?|access|metrics?|trace|audit)\b")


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
        noted = (switching.read_record(node.install) or {}).get("log_marks")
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

    @property
    def since(self) -> float:
        """The Unix time before which nothing counts."""
        return self.marks.at if self.marks else time.time() - _RECENT_SECONDS

    def of_files(self, began: float = 0.0) -> dict[str, list[Entry]]:
        """What is new in the files that were written last, by their paths; from the Unix time ``began``, if later."""
        news = {}
        for path, found in self._files().items():
            if found.st_mtime >= began and (entries := _from(began, self._new_in(path, found))):
                news[path] = entries
            if len(news) == _FILES:
                break
        return news

    def of_manager(self, began: float = 0.0) -> dict[str, list[Entry]]:
        """The same of the manager's logs, by the heading of each."""
        logs = self._node.manager.logs(max(self.since, began))
        # Its times may be of any zone, and only supervisord prints older lines.
        oldest = max(self.since - _RECENT_SECONDS, began) if self._node.service.manager == "supervisord" else 0.0
        return {heading: _from(oldest, entries_of(self._unknown(text))) for heading, text in logs.items()}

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

    def _new_in(self, path: str, found: os.stat_result) -> list[Entry]:
        size, written = found.st_size, found.st_mtime
        if self.marks is None:
            return _from(self.since, entries_of(_tail(path, 0, size), written)) if written > self.since else []
        if path in self._emptied:
            return entries_of(_tail(path, 0, size), written)
        # The end is found under any name, so that a rotation changes nothing.
        begin = max((old for old, end in self.marks.ends if old <= size and _end(path, old) == end), default=0)
        text, oldest = _tail(path, begin, size), written - _RECENT_SECONDS
        if not begin:
            is_recent = written > self.marks.at - _RECENT_SECONDS
            return _from(oldest, entries_of(self._unknown(text), written)) if is_recent else []
        # A node may have served for days since its start.
        return _from(oldest if oldest > self.marks.at else 0.0, entries_of(text, written))

    def _unknown(self, text: str) -> str:
        """``text`` without the lines that were there at the marks."""
        text = text if len(text) <= _READ_BYTES else text[-_READ_BYTES:].partition("\n")[2]
        known, lines = Counter(self.marks.lines.split() if self.marks else ()), []
        for line in text.splitlines():
            known[_checksum(line)] -= 1
            if known[_checksum(line)] < 0:
                lines.append(line)
        if len(lines) == 1 < len(text.splitlines()) and not text.endswith("\n") and text.endswith(lines[0]):
            return ""  # the log was cut within an old line
        return "\n".join(lines)


def _from(oldest: float, entries: list[Entry]) -> list[Entry]:
    """The ``entries`` without those up to the last one that is dated before ``oldest``."""
    old = [at for at, one in enumerate(entries) if one.at is not None and one.at < oldest - _GRAIN_SECONDS]
    return entries[max(old, default=-1) + 1 :]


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
