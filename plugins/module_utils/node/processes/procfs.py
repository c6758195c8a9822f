# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Processes, read from /proc (proc(5)).

Pids are reused, so a process is identified by its pid, its start (clock ticks after boot) and the boot.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import time
from collections.abc import Iterable
from dataclasses import dataclass

from ...refusal import Refusal
from ...snapshot import ProcessUser
from ..commands import logind
from ..files import disk

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
_USUAL_EPHEMERAL_PORTS = (32768, 60999)
GRAIN_SECONDS = 0.1
"""Process and file times have the resolution of a kernel tick, which is at most a hundredth of a second."""
DELETED = " (deleted)"
"""The kernel appends this to the path of a file that was removed or replaced since a process opened it."""
_LONGEST_OPTIONS = 1 << 20


@dataclass(frozen=True)
class Process:
    """``pid``, ``parent`` (a pid) and ``start``, in clock ticks after boot."""

    pid: int
    parent: int
    start: int


class Processes:
    """The processes of this host. ``root`` is where proc(5) is mounted."""

    def __init__(self, root: str = "/proc"):
        self._root = root

    def require_sight(self) -> None:
        """Raise Refusal probe-blind where /proc shows only our own processes (mount option hidepid)."""
        if self.get(1) is None:
            raise self._hidden()

    def _hidden(self) -> Refusal:
        mounts = [line.split() for line in self._text("self/mounts").splitlines()]
        options = next((mount[3] for mount in reversed(mounts) if mount[1] == self._root), "")
        hides, group = (re.search(rf"\b{name}=(\w+)", options) for name in ("hidepid", "gid"))
        user = logind.get_user_name(os.geteuid())
        found = f"The task runs as {user}, who cannot see other users' processes: /proc is mounted with"
        spared = f"add {user} to the group {group[1]}" if group else f"mount /proc with gid= and a group of {user}"
        do = f"Run the task as root (ansible_become: true, and no other ansible_become_user), or {spared}."
        return Refusal("probe-blind", f"{found} {hides[0] if hides else 'hidepid'}.", do)

    def boot_id(self) -> str:
        return self._read("sys/kernel/random/boot_id").decode().strip()

    def now(self) -> int:
        """Now, in the unit of Process.start."""
        return int(time.clock_gettime(time.CLOCK_BOOTTIME) * TICKS_PER_SECOND)

    def started_at(self, process: Process) -> float:
        """The process's start as Unix time. The result shifts when the wall clock is set."""
        return time.time() - (time.clock_gettime(time.CLOCK_BOOTTIME) - process.start / TICKS_PER_SECOND)

    def ticks_at(self, moment: float) -> int:
        """Convert a Unix time to the unit of Process.start, capped at now. Setting the wall clock shifts the result."""
        boot = time.clock_gettime(time.CLOCK_BOOTTIME)
        return int(min(boot, boot - (time.time() - moment) - GRAIN_SECONDS) * TICKS_PER_SECOND)

    def get(self, pid: int) -> Process | None:
        """The live process with this pid, or None. A zombie does not count as live."""
        fields = self._fields(pid)
        if not fields or (fields[0] in "ZX" and len(self._threads(pid)) < 2):
            return None
        return Process(pid, parent=int(fields[1]), start=int(fields[19]))

    def send_signal(self, processes: Iterable[Process], number: int) -> None:
        """Send the signal to the oldest first: a wrapper that sees its child end before that starts another."""
        for process in sorted(processes, key=lambda process: (process.start, process.pid)):
            with contextlib.suppress(ProcessLookupError):  # it ended meanwhile
                if (now := self.get(process.pid)) and now.start == process.start:
                    os.kill(process.pid, number)

    def is_suspended(self, pid: int) -> bool:
        """Whether a signal or a debugger has stopped the process: it lives, and answers nobody."""
        return self._fields(pid)[:1] in (["T"], ["t"])

    def _fields(self, pid: int) -> list[str]:
        """The fields of /proc/PID/stat after the name, state first; empty if the process has ended."""
        text = self._text(f"{pid}/stat")
        return text[text.rindex(")") + 2 :].split() if text else []

    def _threads(self, pid: int) -> list[str]:
        try:
            return os.listdir(os.path.join(self._root, str(pid), "task"))
        except OSError:
            return []

    def thread_names(self, pid: int) -> set[str]:
        """The names of the process's threads, each cut to 15 characters."""
        return {self._text(f"{pid}/task/{thread}/comm").rstrip("\n") for thread in self._threads(pid)} - {""}

    def ephemeral_ports(self) -> range:
        """The ports among which the kernel chooses for a socket that asks for none."""
        low, high = map(int, self._text("sys/net/ipv4/ip_local_port_range").split() or _USUAL_EPHEMERAL_PORTS)
        return range(low, high + 1)

    def all(self) -> dict[int, Process]:
        """Every live process, by pid."""
        return {process.pid: process for process in map(self.get, self.pids()) if process is not None}

    def pids(self) -> list[int]:
        """The pid of every process, zombies included."""
        return [int(name) for name in os.listdir(self._root) if name.isdigit()]

    def in_cgroup(self, cgroup: str) -> set[int]:
        """The pids in this control group and those below it."""
        return {pid for pid in self.pids() if self._is_in(pid, cgroup)}

    def _is_in(self, pid: int, cgroup: str) -> bool:
        return any(path == cgroup or path.startswith(cgroup.rstrip("/") + "/") for path in self.cgroups(pid))

    def cgroups(self, pid: int) -> list[str]:
        """The control group of a process in each hierarchy; empty if it has ended."""
        return [line.split(":", 2)[2] for line in self._text(f"{pid}/cgroup").splitlines()]

    def namespace(self, pid: int, kind: str) -> str:
        """The name of a namespace of the process, such as ``mnt:[7]``; empty if it cannot be read."""
        return self._target(f"{pid}/ns/{kind}")

    def is_apart(self, pid: int, kind: str) -> bool:
        """Whether the process is seen to have another namespace of that kind than ours."""
        return self.namespace(pid, kind) not in ("", self._target(f"self/ns/{kind}"))

    def in_namespace(self, kind: str, name: str) -> set[int]:
        """The pids in the namespace of that name."""
        return {pid for pid in self.pids() if self.namespace(pid, kind) == name}

    def mounts(self, pid: int) -> str:
        """The text of the process's mountinfo; empty if it has ended."""
        return self._text(f"{pid}/mountinfo", "surrogateescape")

    def command_line(self, pid: int) -> list[str]:
        """The arguments; empty where they cannot be read."""
        try:
            return self._read(f"{pid}/cmdline").decode("utf-8", "replace").rstrip("\0").split("\0")
        except OSError:
            return []

    def environment(self, pid: int) -> dict[str, str]:
        """The environment that a process began with; empty where it has ended. Raises Refusal probe-blind if this login
        may not see it."""
        try:
            entries = self._read(f"{pid}/environ").decode("utf-8", "replace").split("\0")
        except PermissionError as error:
            raise _not_shown(f"the environment of process {pid}") from error
        except OSError:
            return {}
        return dict(entry.split("=", 1) for entry in entries if "=" in entry)

    def text_for(self, pid: int, path: str) -> str:
        """The text of ``path`` as the process resolves it, up to _LONGEST_OPTIONS; empty if there is no such file."""
        seen_from = "root" if os.path.isabs(path) else "cwd"
        return disk.peek(os.path.join(self._root, str(pid), seen_from, path.lstrip("/")), _LONGEST_OPTIONS)

    def program(self, pid: int) -> str:
        """The first argument; the others may hold secrets."""
        return (self.command_line(pid) or [""])[0]

    def user(self, pid: int) -> ProcessUser | None:
        """The numeric ``uid``, ``gid`` and ``groups`` of a process; None if it has ended."""
        found = dict(line.split(":", 1) for line in self._text(f"{pid}/status").splitlines())
        if not found:
            return None
        # Uid and Gid each list the real, effective, saved and file system id.
        return {
            "uid": int(found["Uid"].split()[1]),
            "gid": int(found["Gid"].split()[1]),
            "groups": [int(group) for group in found["Groups"].split()],
        }

    def working_folder(self, pid: int) -> str:
        """The working directory; empty if it cannot be read."""
        return self._target(f"{pid}/cwd")

    def removed_code(self, pid: int) -> list[str]:
        """The paths of the process's program and open jars at which there is no file any more."""
        jars = [path for path in self.open_files(pid) if path.endswith(f".jar{DELETED}")]
        paths = [path[: -len(DELETED)] for path in (self._target(f"{pid}/exe"), *jars) if path.endswith(DELETED)]
        return [path for path in paths if not os.path.exists(self.root_folder(pid) + path)]

    def stream(self, pid: int, number: int) -> str:
        """What a descriptor is open on, such as a path or ``pipe:[7]``; empty if it cannot be read."""
        return self._target(f"{pid}/fd/{number}")

    def open_files(self, pid: int) -> list[str]:
        """What each descriptor is open on; empty if they cannot be read."""
        try:
            return [self.stream(pid, int(name)) for name in os.listdir(f"{self._root}/{pid}/fd")]
        except OSError:
            return []

    def root_folder(self, pid: int) -> str:
        """The path that leads from here to the process's root directory."""
        return f"{self._root}/{pid}/root"

    def likeness(self, pid: int) -> str | None:
        """A fingerprint of the process's arguments and working directory; None if they cannot be read."""
        arguments = self.command_line(pid)
        folder = any(arguments) and self.working_folder(pid)
        if not folder:
            return None
        return hashlib.sha256("\0".join([folder, *arguments]).encode()).hexdigest()[:32]

    def command(self, pid: int) -> str | None:
        """A fingerprint of the process's arguments and user; None if they cannot be read."""
        arguments, user = self.command_line(pid), self.user(pid)
        if not any(arguments) or user is None:
            return None
        return hashlib.sha256("\0".join([str(user["uid"]), *arguments]).encode()).hexdigest()[:32]

    def touches(self, pid: int, folder: str) -> bool:
        """Whether the process works in ``folder``, names it on its command line, or has a file open there."""
        inside = folder.rstrip("/") + "/"
        names = [self.working_folder(pid) + "/", self._target(f"{pid}/exe")]
        try:
            names += [self._target(f"{pid}/fd/{name}") for name in os.listdir(os.path.join(self._root, f"{pid}/fd"))]
        except OSError:
            return True  # it cannot be ruled out
        names += self.command_line(pid)
        return any(inside in name for name in names)

    def sockets(self, pid: int) -> set[int]:
        """Inodes of the sockets that a process has open. Raises Refusal probe-blind if this login may not see
        them."""
        folder = f"{self._root}/{pid}/fd"
        try:
            targets = [self._target(f"{pid}/fd/{name}") for name in os.listdir(folder)]
        except PermissionError as error:
            raise _not_shown(f"the sockets of process {pid}") from error
        except OSError:
            return set()
        return {int(target[8:-1]) for target in targets if target.startswith("socket:[")}

    def _target(self, name: str) -> str:
        try:
            return os.readlink(f"{self._root}/{name}")
        except OSError:
            return ""

    def _text(self, name: str, errors: str = "replace") -> str:
        try:
            return self._read(name).decode("utf-8", errors)
        except OSError:
            return ""

    def _read(self, name: str) -> bytes:
        # A look reads two files of every process, and open() makes twice as many system calls.
        descriptor = os.open(f"{self._root}/{name}", os.O_RDONLY)
        try:
            content = b""
            while part := os.read(descriptor, 8192):
                content += part
            return content
        finally:
            os.close(descriptor)


def _not_shown(what: str) -> Refusal:
    do = "Run the task with become, as root or as the user of the service."
    return Refusal("probe-blind", f"Ansible's user is not allowed to read {what}.", do)


def descendants(pids: set[int], everything: dict[int, Process]) -> set[int]:
    """The live ``pids`` and all their descendants."""
    found = {pid for pid in pids if pid in everything}
    grown = True
    while grown:
        more = {process.pid for process in everything.values() if process.parent in found} - found
        found |= more
        grown = bool(more)
    return found
