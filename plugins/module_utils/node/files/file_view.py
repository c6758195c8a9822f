# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files of a host as one process sees them, through its own root, mounts and links."""

from __future__ import annotations

import contextlib
import os
import re
from typing import NamedTuple

from ...refusal import Refusal
from ..processes.procfs import Processes

_MOST_LINKS = 40


class Mount(NamedTuple):
    """The folder or file ``source`` of the file system ``device``, mounted at ``point``."""

    device: str
    source: str
    point: str


def mounts_of(mountinfo: str) -> list[Mount]:
    """The mounts in the text of a mountinfo (proc(5)). A mounted file that was replaced keeps its former name."""
    lines = (map(_unescaped, line.split(" ")[2:5]) for line in mountinfo.split("\n") if line)
    return [Mount(device, re.sub("//deleted$", "", source), point) for device, source, point in lines]


def _unescaped(field: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), field)


def _places(path: str, here: list[Mount], there: list[Mount]) -> dict[str, bool]:
    """Where the mounts ``there`` show what is at ``path`` ``here``; for each, whether it is mounted by itself."""
    above = [mount for mount in here if _below(mount.point, path) is not None]
    if not above:
        return {}
    ours = max(reversed(above), key=lambda mount: len(mount.point))
    source = os.path.normpath(f"{ours.source.rstrip('/')}/{_below(ours.point, path)}")
    rests = ((mount, _below(mount.source, source)) for mount in there if mount.device == ours.device)
    return {os.path.normpath(os.path.join(mount.point, rest)): not rest for mount, rest in rests if rest is not None}


def _below(folder: str, path: str) -> str | None:
    """``path`` relative to ``folder``; empty if they are the same, and None if it lies elsewhere."""
    inside = folder.rstrip("/") + "/"
    return path[len(inside):] if (path + "/").startswith(inside) else None


class FileView:
    """The view of process ``pid``. Paths are the process's own, unless they are called ours."""

    def __init__(self, processes: Processes, pid: int):
        self._processes = processes
        self._pid = pid
        self._root = processes.root_folder(pid)

    @property
    def has_own_root(self) -> bool:
        """Whether the process is seen to have another root directory than ours, as in a container."""
        return os.path.isdir(self._root) and not _is_same(self._root, "/")

    @property
    def is_apart(self) -> bool:
        """Whether a path may lead the process to another file than us."""
        return self.has_own_root or self._processes.is_apart(self._pid, "mnt")

    def reached(self, path: str) -> str:
        """Our way to what the process has at ``path``."""
        return self._root + self.resolved(path)

    def entries(self, ours: str) -> list[str]:
        """Where the process sees the file ``ours`` within its folder, and so any file that is renamed over it."""
        real = os.path.realpath(ours)
        below_root = _below(os.path.realpath(self._root), real)
        paths = {real, f"/{below_root or ''}", *_places(real, self._our_mounts(), self._its_mounts())}
        return sorted(path for path in paths if self.is_entry(path, ours) and _is_same(self._root + path, ours))

    def file_mounts(self, ours: str) -> list[str]:
        """Where ``ours`` is mounted by itself. Such a mount keeps its file when another is renamed over that."""
        places = _places(os.path.realpath(ours), self._our_mounts(), self._its_mounts())
        return sorted(path for path, by_itself in places.items() if by_itself)

    def on_host(self, path: str) -> str | None:
        """Our path of the file that is mounted for the process at ``path``; None if it belongs to its own root."""
        mounted = [mount for mount in self._its_mounts() if mount.point != "/"]
        places = _places(self.resolved(path), mounted, self._our_mounts())
        return next((place for place in sorted(places, key=len) if _is_same(place, self.reached(path))), None)

    def _our_mounts(self) -> list[Mount]:
        return mounts_of(self._processes.mounts(os.getpid()))

    def _its_mounts(self) -> list[Mount]:
        return mounts_of(self._processes.mounts(self._pid))

    def is_file(self, path: str, ours: str) -> bool:
        """Whether the resolved ``path`` leads to the file ``ours`` at present, by whichever way."""
        return _is_same(self._root + path, ours)

    def resolved(self, path: str) -> str:
        """``path`` without links. The kernel would follow an absolute link from our root, and not from this one."""
        left = os.path.join(self._processes.working_folder(self._pid), path).split("/")
        done, links = "/", 0
        while left:
            step = os.path.normpath(os.path.join(done, left.pop(0)))
            try:
                target = os.readlink(self._root + step)
            except OSError:
                done = step
                continue
            links += 1
            if links > _MOST_LINKS:
                return step
            left[:0] = target.split("/")
            done = "/" if target.startswith("/") else done
        return done

    def is_entry(self, path: str, ours: str) -> bool:
        """Whether the resolved ``path`` is the same name in the same folder as ``ours``, so that it sees a rename."""
        folder, name = os.path.split(os.path.realpath(ours))
        return os.path.basename(path) == name and _is_same(self._root + os.path.dirname(path), folder)

    def named(self) -> set[str]:
        """What the arguments name, resolved, if they are taken for paths."""
        words = {word.rpartition("=")[2] for word in self._processes.command_line(self._pid)[1:]}
        return {self.resolved(word) for word in words if word}

    def holds(self, ours: str) -> bool:
        """Whether the process names ``ours`` in its arguments or its environment, or has it open."""
        others = self._processes.open_files(self._pid)
        with contextlib.suppress(Refusal):  # it is another user's
            others += self._processes.environment(self._pid).values()
        name = os.path.basename(ours)
        paths = self.named() | {self.resolved(other) for other in others if other.endswith(name)}
        return any(self.is_entry(path, ours) or self.is_file(path, ours) for path in paths)


def _is_same(one: str, other: str) -> bool:
    try:
        return os.path.samefile(one, other)
    except OSError:
        return False
