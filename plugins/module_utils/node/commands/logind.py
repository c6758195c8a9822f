# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take processes out of the control group of Ansible's login, which systemd may end at the logout."""

from __future__ import annotations

import os
import pwd
import re
import shlex
import time

from . import program

_SECONDS = 10
_POLL_SECONDS = 0.005
_SESSION = re.compile(r"/user-(\d+)\.slice/session-[^/]+\.scope")
_SYSTEMD = ("org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager")
_LOGIND = ("org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager")
_UNLIMITED = str(2**64 - 1)


def control_group_of(pid: int) -> str:
    """The control group in which systemd counts a process; empty if there is none."""
    try:
        with open(f"/proc/{pid}/cgroup", encoding="utf-8", errors="replace") as file:
            groups = dict(line.rstrip("\n").split(":", 2)[1:] for line in file)
    except OSError:
        return ""
    unified = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
    return groups.get("" if unified else "name=systemd", "")


def is_in_login(pid: int) -> bool:
    """Whether a process belongs to a session of logind."""
    return bool(_SESSION.search(control_group_of(pid)))


def ends_at_logout(pid: int) -> bool:
    """Whether logind kills a process when its session ends (logind.conf(5), KillUserProcesses)."""
    session = _SESSION.search(control_group_of(pid))
    said = session and _busctl("get-property", *_LOGIND, "KillUserProcesses", "KillOnlyUsers", "KillExcludeUsers")
    if not session or not said:
        return False
    kills, only, spared = (shlex.split(line)[1:] for line in said.splitlines())
    user = user_name(int(session[1]))
    if user in (spared[1:] or ["root"]):
        return False
    return user in only[1:] if only[1:] else kills == ["true"]


def user_name(uid: int) -> str:
    """The name of a user, or the number of one without a name."""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def _bus() -> list[str] | None:
    """The option by which this login reaches a systemd that outlives it; None if there is no such systemd."""
    uid = os.geteuid()
    if not os.path.isdir("/run/systemd/system"):
        return None
    if uid == 0:
        return ["--system"]
    bus = f"/run/user/{uid}/bus"
    lingers = os.path.exists(f"/var/lib/systemd/linger/{user_name(uid)}") and os.path.exists(bus)
    return [f"--address=unix:path={bus}"] if lingers else None


def can_leave_login() -> bool:
    """Whether ``leave`` has a place to go to."""
    return _bus() is not None


def leave_login(service: str, pids: list[int]) -> None:
    """Move processes into a new scope of systemd, if that can be done. The scope ends with its last process."""
    bus = _bus()
    if bus is None or not pids:
        return
    unit = f"atlasdb-{re.sub(r'[^A-Za-z0-9_.-]', '_', service)[:100]}-{os.urandom(4).hex()}.scope"
    properties = [
        ("PIDs", "au", str(len(pids)), *map(str, pids)),
        ("Description", "s", "A service that atlasdb.timelock has started"),
        ("TasksMax", "t", _UNLIMITED),  # the default of a scope may be less than the threads of a service
    ]
    call = ["StartTransientUnit", "ssa(sv)a(sa(sv))", unit, "fail", str(len(properties))]
    if _busctl(*bus, "call", *_SYSTEMD, *call, *(word for one in properties for word in one), "0"):
        deadline = time.monotonic() + _SECONDS
        while (group := control_group_of(pids[-1])) and not group.endswith(unit) and time.monotonic() < deadline:
            time.sleep(_POLL_SECONDS)


def _busctl(*arguments: str) -> str:
    try:
        answer = program.ask(["busctl", *arguments], _SECONDS)
    except OSError:  # there is no busctl, or it hangs
        return ""
    return "" if answer.status else answer.output
