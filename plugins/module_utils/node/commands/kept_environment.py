# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a service's process leaves to the next one: its environment, its limits and its umask.

It is kept beside the configuration from the hold until the node serves again, so it outlasts a killed run and a reboot.
The environment has secrets, so only the login can read the file, and no module returns what is in it.

A node that has served may go down later, and leaves nothing then. So the file moves to a file system in memory, which
no backup reads. What is no secret also stays in the record of the switch, which outlasts a reboot.
"""

from __future__ import annotations

import contextlib
import os
import re
import resource
from typing import NamedTuple

from ... import masking
from ...look import Heritage, Switched
from ...refusal import Refusal
from ..files import disk
from ..node import Node
from ..processes.probe import Look
from .program import Setting

_LIMITS = {
    "cpu time": resource.RLIMIT_CPU, "file size": resource.RLIMIT_FSIZE, "data size": resource.RLIMIT_DATA,
    "stack size": resource.RLIMIT_STACK, "core file size": resource.RLIMIT_CORE, "processes": resource.RLIMIT_NPROC,
    "open files": resource.RLIMIT_NOFILE, "locked memory": resource.RLIMIT_MEMLOCK,
    "address space": resource.RLIMIT_AS, "pending signals": resource.RLIMIT_SIGPENDING,
    "msgqueue size": resource.RLIMIT_MSGQUEUE, "nice priority": resource.RLIMIT_NICE,
    "realtime priority": resource.RLIMIT_RTPRIO,
}  # fmt: skip
LIMIT_NAMES = {number: name for name, number in _LIMITS.items()}
_LIMIT = re.compile(r"^Max ([a-z]+(?: [a-z]+)*?) +(\d+|unlimited) +(\d+|unlimited)\b", re.MULTILINE)


class Environment(NamedTuple):
    """The ``setting`` of a process, and whether its user wrote its pid file, as one who starts it would."""

    setting: Setting
    own_pid_file: bool


def read_proc_file(pid: int, name: str) -> str:
    """A file of a process in /proc; empty if it has ended, or this login may not see it."""
    try:
        with open(f"/proc/{pid}/{name}", "rb") as file:
            return file.read().decode("utf-8", "surrogateescape")
    except OSError:
        return ""


def of_service(node: Node, probe: Look) -> Environment | None:
    """That of the running service; None if it does not run."""
    pid = probe.main
    if pid is None:
        return None
    environment = dict(
        entry.split("=", 1) for entry in read_proc_file(pid, "environ").split("\0") if entry.find("=") > 0
    )
    limits = [
        (_LIMITS[name], _number(soft), _number(hard))
        for name, soft, hard in _LIMIT.findall(read_proc_file(pid, "limits"))
        if name in _LIMITS
    ]
    umask = re.search(r"^Umask:\s*(\d+)", read_proc_file(pid, "status"), re.MULTILINE)
    user = node.processes.user(pid)
    if user is None:
        return None
    own_pid_file = all(_owner(path) == user["uid"] for path in probe.state.pid_files)
    return Environment(Setting(environment, limits, int(umask[1], 8) if umask else Setting({}).umask), own_pid_file)


def _number(text: str) -> int:
    return int(text) if text.isdigit() else resource.RLIM_INFINITY


def _owner(path: str) -> int | None:
    with contextlib.suppress(OSError):
        return os.stat(path).st_uid
    return None


def keep(node: Node, probe: Look) -> None:
    """Keep that of the running service. If it does not run, as after a failed start, what was kept before stays."""
    found = of_service(node, probe)
    if found is not None:
        disk.write_json(node.install.heritage, {**found.setting._asdict(), "own_pid_file": found.own_pid_file})


def is_own(path: str) -> bool:
    """Whether this login has written the file. The service may write in its folder too."""
    return _owner(path) == os.geteuid() and not os.path.islink(path)


def _read(path: str) -> Heritage | None:
    return disk.read_json(path, (*Setting._fields, "own_pid_file")) if is_own(path) else None


def _in_memory(node: Node) -> str:
    folder = "/run" if os.geteuid() == 0 else "/dev/shm"
    return f"{folder}/atlasdb-timelock-heritage-{disk.sha256(os.fsencode(node.install.path))[:16]}"


def _kept(node: Node) -> Heritage | None:
    if (kept := _read(node.install.heritage)) is not None:
        return kept
    record: Switched | None = disk.read_json(node.install.switched, ()) if is_own(node.install.switched) else None
    lasting = record.get("heritage") if record else None
    return (_read(_in_memory(node)) or lasting) if lasting else None


def without_secrets(node: Node) -> Heritage | None:
    """What was kept, without the variables that may be secrets; None if nothing was."""
    kept = _kept(node)
    if kept is None:
        return None
    plain = {
        name: value for name, value in kept["environment"].items() if not masking.secrets_in_environment({name: value})
    }
    return {**kept, "environment": plain}


def recall(node: Node) -> Environment | None:
    """What was kept; None if nothing was."""
    kept = _kept(node)
    if kept is None:
        return None
    limits = [(limit[0], limit[1], limit[2]) for limit in kept["limits"]]
    return Environment(Setting(kept["environment"], limits, kept["umask"]), kept["own_pid_file"])


def take_off_disk(node: Node) -> None:
    """Move what was kept beside the configuration into memory."""
    if os.path.lexists(node.install.heritage):
        with contextlib.suppress(Refusal, OSError):  # then only the part without secrets is left
            if (kept := _read(node.install.heritage)) is not None:
                disk.write_json(_in_memory(node), kept)
        disk.discard(node.install.heritage)
