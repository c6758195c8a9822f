# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Saves the environment, limits and umask of a service's process, so that its next start gets the same.

They are saved beside the configuration from the hold until the node serves again, so they outlast a killed run and a
reboot. The environment has secrets, so only the login can read the file, and no module returns what is in it.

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
from ...refusal import Refusal
from ...snapshot import LastConfigSwitch, SavedEnvironmentData
from ..files import disk
from ..node import LocalNode
from ..processes.probe import Look
from .program import Setting

_RLIMITS_BY_NAME = {
    "cpu time": resource.RLIMIT_CPU, "file size": resource.RLIMIT_FSIZE, "data size": resource.RLIMIT_DATA,
    "stack size": resource.RLIMIT_STACK, "core file size": resource.RLIMIT_CORE, "processes": resource.RLIMIT_NPROC,
    "open files": resource.RLIMIT_NOFILE, "locked memory": resource.RLIMIT_MEMLOCK,
    "address space": resource.RLIMIT_AS, "pending signals": resource.RLIMIT_SIGPENDING,
    "msgqueue size": resource.RLIMIT_MSGQUEUE, "nice priority": resource.RLIMIT_NICE,
    "realtime priority": resource.RLIMIT_RTPRIO,
}  # fmt: skip
LIMIT_NAMES = {number: name for name, number in _RLIMITS_BY_NAME.items()}
_LIMIT_LINE = re.compile(r"^Max ([a-z]+(?: [a-z]+)*?) +(\d+|unlimited) +(\d+|unlimited)\b", re.MULTILINE)


class ProcessEnvironment(NamedTuple):
    """The environment variables, resource limits and umask of a service's process.

    ``own_pid_file``: the service's user wrote the pid file, as it does if it is the one who starts the service.
    """

    setting: Setting
    own_pid_file: bool


def read_proc_file(pid: int, name: str) -> str:
    """Return the text of /proc/PID/NAME; empty if the process has ended, or this login may not read it."""
    try:
        with open(f"/proc/{pid}/{name}", "rb") as file:
            return file.read().decode("utf-8", "surrogateescape")
    except OSError:
        return ""


def read_live_environment(node: LocalNode, probe: Look) -> ProcessEnvironment | None:
    """Return the variables, limits and umask of the service's main process; None if the service does not run."""
    pid = probe.main
    if pid is None or node.processes.user(pid) is None:
        return None
    environment = dict(
        entry.split("=", 1) for entry in read_proc_file(pid, "environ").split("\0") if entry.find("=") > 0
    )
    limits = [
        (_RLIMITS_BY_NAME[name], _parse_limit(soft), _parse_limit(hard))
        for name, soft, hard in _LIMIT_LINE.findall(read_proc_file(pid, "limits"))
        if name in _RLIMITS_BY_NAME
    ]
    umask = re.search(r"^Umask:\s*(\d+)", read_proc_file(pid, "status"), re.MULTILINE)
    user = node.processes.user(pid)
    if user is None:  # It has ended meanwhile, so what was read may be incomplete.
        return None
    own_pid_file = all(_read_owner_uid(path) == user["uid"] for path in probe.state.pid_files)
    return ProcessEnvironment(
        Setting(environment, limits, int(umask[1], 8) if umask else Setting({}).umask), own_pid_file
    )


def _parse_limit(text: str) -> int:
    return int(text) if text.isdigit() else resource.RLIM_INFINITY


def _read_owner_uid(path: str) -> int | None:
    with contextlib.suppress(OSError):
        return os.stat(path).st_uid
    return None


def save_environment(node: LocalNode, probe: Look) -> None:
    """Save the running service's variables, limits and umask for its next start.

    If it does not run, as after a failed start, what was saved before stays.
    """
    found = read_live_environment(node, probe)
    if found is not None:
        disk.write_json(node.install.heritage, {**found.setting._asdict(), "own_pid_file": found.own_pid_file})


def is_owned_by_current_user(path: str) -> bool:
    """Return whether the file is owned by the user that this module runs as, and is not a symbolic link.

    The service may write in the file's folder too.
    """
    return _read_owner_uid(path) == os.geteuid() and not os.path.islink(path)


def _read_environment_file(path: str) -> SavedEnvironmentData | None:
    return disk.read_json(path, (*Setting._fields, "own_pid_file")) if is_owned_by_current_user(path) else None


def _get_tmpfs_path(node: LocalNode) -> str:
    folder = "/run" if os.geteuid() == 0 else "/dev/shm"
    return f"{folder}/atlasdb-timelock-heritage-{disk.sha256(os.fsencode(node.install.path))[:16]}"


def _find_saved_environment(node: LocalNode) -> SavedEnvironmentData | None:
    if (saved := _read_environment_file(node.install.heritage)) is not None:
        return saved
    record: LastConfigSwitch | None = (
        disk.read_json(node.install.switched, ()) if is_owned_by_current_user(node.install.switched) else None
    )
    recorded = record.get("heritage") if record else None
    return (_read_environment_file(_get_tmpfs_path(node)) or recorded) if recorded else None


def load_without_secrets(node: LocalNode) -> SavedEnvironmentData | None:
    """Return the service's saved environment without the variables that may be secrets; None if none was saved."""
    saved = _find_saved_environment(node)
    if saved is None:
        return None
    plain = {
        name: value
        for name, value in saved["environment"].items()
        if not masking.find_environment_secrets({name: value})
    }
    return {**saved, "environment": plain}


def load_environment(node: LocalNode) -> ProcessEnvironment | None:
    """Return the variables, limits and umask that were saved for the service's next start; None if none were."""
    saved = _find_saved_environment(node)
    if saved is None:
        return None
    limits = [(limit[0], limit[1], limit[2]) for limit in saved["limits"]]
    return ProcessEnvironment(Setting(saved["environment"], limits, saved["umask"]), saved["own_pid_file"])


def move_to_tmpfs(node: LocalNode) -> None:
    """Move the saved environment, which has secrets, from the configuration's folder to a file system in memory."""
    if os.path.lexists(node.install.heritage):
        with contextlib.suppress(Refusal, OSError):  # then only the part without secrets is left
            if (saved := _read_environment_file(node.install.heritage)) is not None:
                disk.write_json(_get_tmpfs_path(node), saved)
        disk.discard(node.install.heritage)
