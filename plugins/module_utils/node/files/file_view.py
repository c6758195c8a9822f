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

_MAX_SYMLINKS = 40


class Mount(NamedTuple):
    """The folder or file ``source`` of the file system ``device``, mounted at ``point``."""

    device: str
    source: str
    point: str


def parse_mountinfo(mountinfo: str) -> list[Mount]:
    """Parse the text of /proc/PID/mountinfo into mounts. A mounted file that was replaced keeps its former name."""
    lines = (map(_unescape_octal, line.split(" ")[2:5]) for line in mountinfo.split("\n") if line)
    return [Mount(device, re.sub("//deleted$", "", source), point) for device, source, point in lines]


def _unescape_octal(field: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), field)


def _translate_path(path: str, here: list[Mount], there: list[Mount]) -> dict[str, bool]:
    """Translate ``path`` between mount namespaces: from the mount table ``here`` to the same file's paths ``there``.

    Each of these maps to whether the file is mounted there by itself.
    """
    above = [mount for mount in here if _make_relative(mount.point, path) is not None]
    if not above:
        return {}
    ours = max(reversed(above), key=lambda mount: len(mount.point))
    source = os.path.normpath(f"{ours.source.rstrip('/')}/{_make_relative(ours.point, path)}")
    remainders = ((mount, _make_relative(mount.source, source)) for mount in there if mount.device == ours.device)
    return {
        os.path.normpath(os.path.join(mount.point, rest)): not rest for mount, rest in remainders if rest is not None
    }


def _make_relative(folder: str, path: str) -> str | None:
    """Return ``path`` relative to ``folder``; empty if they are the same, and None if it lies elsewhere."""
    inside = folder.rstrip("/") + "/"
    return path[len(inside) :] if (path + "/").startswith(inside) else None


class ProcessFileView:
    """A view of the file system as process ``pid`` sees it, through its own root directory, mounts and links.

    A ``host_path`` is the caller's; other paths are the process's.
    """

    def __init__(self, processes: Processes, pid: int):
        self._processes = processes
        self._pid = pid
        self._root = processes.root_folder(pid)

    @property
    def has_own_root(self) -> bool:
        """Whether the process is seen to have another root directory than this one, as in a container."""
        return os.path.isdir(self._root) and not _is_same_inode(self._root, "/")

    @property
    def has_own_root_or_mounts(self) -> bool:
        """Whether the process has its own root or mount namespace, so that a path may lead it to another file."""
        return self.has_own_root or self._processes.is_apart(self._pid, "mnt")

    def to_proc_path(self, path: str) -> str:
        """Return the path under /proc/PID/root by which the host reaches what the process has at ``path``."""
        return self._root + self.resolve_path(path)

    def find_paths_via_shared_folder(self, host_path: str) -> list[str]:
        """Return the paths at which the process sees a host's file because it shares the file's whole folder.

        At these paths it also sees a new file that is renamed over the old one.
        """
        real = os.path.realpath(host_path)
        below_root = _make_relative(os.path.realpath(self._root), real)
        translated = _translate_path(real, self._read_host_mounts(), self._read_process_mounts())
        paths = {real, f"/{below_root or ''}", *translated}
        return sorted(
            path
            for path in paths
            if self.is_same_dir_entry(path, host_path) and _is_same_inode(self._root + path, host_path)
        )

    def find_file_mounts(self, host_path: str) -> list[str]:
        """Return the paths at which the process has a host's file bind-mounted by itself, without its folder.

        Such a mount keeps its file when another is renamed over that.
        """
        paths = _translate_path(os.path.realpath(host_path), self._read_host_mounts(), self._read_process_mounts())
        return sorted(path for path, by_itself in paths.items() if by_itself)

    def find_host_path(self, path: str) -> str | None:
        """Return the host's path of the file that is mounted for the process at ``path``; None if it is not mounted."""
        mounted = [mount for mount in self._read_process_mounts() if mount.point != "/"]
        candidates = _translate_path(self.resolve_path(path), mounted, self._read_host_mounts())
        same = (other for other in sorted(candidates, key=len) if _is_same_inode(other, self.to_proc_path(path)))
        return next(same, None)

    def _read_host_mounts(self) -> list[Mount]:
        return parse_mountinfo(self._processes.mounts(os.getpid()))

    def _read_process_mounts(self) -> list[Mount]:
        return parse_mountinfo(self._processes.mounts(self._pid))

    def is_same_file(self, path: str, host_path: str) -> bool:
        """Return whether the process's resolved ``path`` is at present the same file (inode) as ``host_path``."""
        return _is_same_inode(self._root + path, host_path)

    def resolve_path(self, path: str) -> str:
        """Return ``path`` made absolute and with its symbolic links resolved, as the process would resolve them.

        The kernel would follow an absolute link from the caller's root, and not from the process's.
        """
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
            if links > _MAX_SYMLINKS:
                return step
            left[:0] = target.split("/")
            done = "/" if target.startswith("/") else done
        return done

    def is_same_dir_entry(self, path: str, host_path: str) -> bool:
        """Return whether the process's ``path`` and ``host_path`` are the same file name in the same directory.

        The process then sees a file that is renamed over ``host_path``. ``path`` must be resolved.
        """
        folder, name = os.path.split(os.path.realpath(host_path))
        return os.path.basename(path) == name and _is_same_inode(self._root + os.path.dirname(path), folder)

    def list_argument_paths(self) -> set[str]:
        """Return the process's command-line arguments, each taken for a path and resolved."""
        words = {word.rpartition("=")[2] for word in self._processes.command_line(self._pid)[1:]}
        return {self.resolve_path(word) for word in words if word}

    def uses_file(self, host_path: str) -> bool:
        """Return whether the process names a host's file in its arguments or its environment, or has it open."""
        others = self._processes.open_files(self._pid)
        with contextlib.suppress(Refusal):  # it is another user's
            others += self._processes.environment(self._pid).values()
        name = os.path.basename(host_path)
        paths = self.list_argument_paths() | {self.resolve_path(other) for other in others if other.endswith(name)}
        return any(self.is_same_dir_entry(path, host_path) or self.is_same_file(path, host_path) for path in paths)


def _is_same_inode(path: str, other: str) -> bool:
    try:
        return os.path.samefile(path, other)
    except OSError:
        return False
