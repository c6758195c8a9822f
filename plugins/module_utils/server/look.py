# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a server's state from its disk. Runs on the server: standard library, Python 3.9."""

from __future__ import annotations

import os
import re
import socket

from . import lock, record as kept
from .admin_port import choose_admin_address
from .java import explain_why_unfit, find_home_in_use, list_usual_homes, read_java
from .logs import should_limit_logs

ABSENT, EMPTY, PRESENT = "absent", "empty", "present"
"""The states of a directory."""

COMPLETE = ".complete"
"""The marker file in the folder of a fully unpacked version. It holds the package's hash."""

_AS_NEW = re.compile(r"^ +is-new-service: true$", re.MULTILINE)


def look(params: dict) -> dict:
    """See the module timelock_server_info."""
    root = params["root"]
    record, locked = kept.read(root), lock.read_lock(root)
    in_use = find_home_in_use(root, params["files"]) or (record or {}).get("java_home")
    looked = [params["java_home"]] if params["java_home"] else [*filter(None, [in_use]), *list_usual_homes()]
    java, package = next(filter(None, map(read_java, looked)), None), params.get("package")
    configuration = _configuration(root)
    return {
        "version": _current(root),
        "versions": _installed(root),
        "record": kept.public(record),
        "lock": {"epoch": locked.epoch, "holder": locked.holder},
        "paxos": _contents(params["data_directory"]),
        "paxos_directory": params["data_directory"],
        "sqlite": _contents(params["sqlite_directory"]),
        "sqlite_directory": params["sqlite_directory"],
        "changed_files": kept.changed(record, params["files"]),
        "configured_as_new": bool(_AS_NEW.search(configuration)),
        "admin": choose_admin_address(configuration, params["admin_address"])._asdict(),
        "limits_logs": should_limit_logs(configuration),
        "listening": _listens(params["address"], params["port"]),
        "java": java,
        "java_in_use": in_use,
        "java_unfit": explain_why_unfit(java, package, params["jvm_options"]) if java and package else None,
        "java_looked": looked,
    }


def _configuration(root: str) -> str:
    """The text of the server's configuration, which holds a password; empty if there is none."""
    try:
        with open(os.path.join(root, "var/conf/timelock.yml"), encoding="utf-8", errors="replace") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def _current(root: str) -> str | None:
    try:
        return os.path.basename(os.readlink(os.path.join(root, "current")))
    except FileNotFoundError:
        return None


def _installed(root: str) -> dict:
    """For each version that is unpacked entirely, the hash of its package."""
    found = {}
    folder = os.path.join(root, "versions")
    for name in sorted(os.listdir(folder)) if os.path.isdir(folder) else []:
        try:
            with open(os.path.join(folder, name, COMPLETE), encoding="utf-8") as file:
                found[name] = file.read().strip()
        except FileNotFoundError:
            continue
    return found


def _contents(path: str) -> str:
    """Whether a directory holds any file, at any depth. TimeLock itself does not check this."""
    if not os.path.isdir(path):
        return ABSENT
    return PRESENT if any(files for _folder, _folders, files in os.walk(path)) else EMPTY


def _listens(address: str, port: int) -> bool:
    try:
        with socket.create_connection((address, port), timeout=5):
            return True
    except (OSError, UnicodeError):
        return False
