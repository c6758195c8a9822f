# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes processes out of the control group of Ansible's login, which systemd may end at the logout."""

from __future__ import annotations

import os
import pwd
import re
import shlex
import time

from . import program

_TIMEOUT_SECONDS = 10
_POLL_SECONDS = 0.005
_SESSION_CGROUP = re.compile(r"/user-(\d+)\.slice/session-[^/]+\.scope")
_SYSTEMD_DBUS_TARGET = ("org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager")
_LOGIND_DBUS_TARGET = ("org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager")
_UNLIMITED = str(2**64 - 1)


def read_control_group(pid: int) -> str:
    """Return the control group in which systemd counts a process; empty if there is none."""
    try:
        with open(f"/proc/{pid}/cgroup", encoding="utf-8", errors="replace") as file:
            groups = dict(line.rstrip("\n").split(":", 2)[1:] for line in file)
    except OSError:
        return ""
    unified = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
    return groups.get("" if unified else "name=systemd", "")


def is_in_login_session(pid: int) -> bool:
    """Return whether a process belongs to a login session of systemd-logind."""
    return bool(_SESSION_CGROUP.search(read_control_group(pid)))


def is_killed_at_logout(pid: int) -> bool:
    """Return whether logind kills a process when its session ends (logind.conf(5), KillUserProcesses)."""
    session = _SESSION_CGROUP.search(read_control_group(pid))
    output = session and _run_busctl(
        "get-property", *_LOGIND_DBUS_TARGET, "KillUserProcesses", "KillOnlyUsers", "KillExcludeUsers"
    )
    if not session or not output:
        return False
    kills, only, spared = (shlex.split(line)[1:] for line in output.splitlines())
    user = get_user_name(int(session[1]))
    if user in (spared[1:] or ["root"]):
        return False
    return user in only[1:] if only[1:] else kills == ["true"]


def get_user_name(uid: int) -> str:
    """Return the name of the user with this uid, or the uid as text if it has no name."""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def _find_persistent_systemd_bus() -> list[str] | None:
    """Return the busctl option that selects a systemd instance which outlives the logout; None if there is none."""
    uid = os.geteuid()
    if not os.path.isdir("/run/systemd/system"):
        return None
    if uid == 0:
        return ["--system"]
    bus = f"/run/user/{uid}/bus"
    lingers = os.path.exists(f"/var/lib/systemd/linger/{get_user_name(uid)}") and os.path.exists(bus)
    return [f"--address=unix:path={bus}"] if lingers else None


def can_create_scope() -> bool:
    """Return whether a systemd scope unit can be created that keeps a process alive after Ansible logs out."""
    return _find_persistent_systemd_bus() is not None


def move_to_new_scope(service: str, pids: list[int]) -> None:
    """Move processes into a new scope of systemd, if that can be done. The scope ends with its last process."""
    bus = _find_persistent_systemd_bus()
    if bus is None or not pids:
        return
    unit = f"atlasdb-{re.sub(r'[^A-Za-z0-9_.-]', '_', service)[:100]}-{os.urandom(4).hex()}.scope"
    properties = [
        ("PIDs", "au", str(len(pids)), *map(str, pids)),
        ("Description", "s", "A service that atlasdb.timelock has started"),
        ("TasksMax", "t", _UNLIMITED),  # the default of a scope may be less than the threads of a service
    ]
    call = ["StartTransientUnit", "ssa(sv)a(sa(sv))", unit, "fail", str(len(properties))]
    if _run_busctl(
        *bus, "call", *_SYSTEMD_DBUS_TARGET, *call, *(word for fields in properties for word in fields), "0"
    ):
        deadline = time.monotonic() + _TIMEOUT_SECONDS
        while (group := read_control_group(pids[-1])) and not group.endswith(unit) and time.monotonic() < deadline:
            time.sleep(_POLL_SECONDS)


def _run_busctl(*arguments: str) -> str:
    try:
        answer = program.ask(["busctl", *arguments], _TIMEOUT_SECONDS)
    except OSError:  # there is no busctl, or it hangs
        return ""
    return "" if answer.status else answer.output
