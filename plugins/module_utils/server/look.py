# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a server's state from its disk. Runs on the server: standard library, Python 3.8."""

from __future__ import annotations

import os
import re
import socket

from ..node.commands.program import ask
from . import lock, record as kept
from .admin_port import choose_admin_address

ABSENT, EMPTY, PRESENT = "absent", "empty", "present"
"""The states of a directory."""

COMPLETE = ".complete"
"""The marker file in the folder of a fully unpacked version. It holds the package's hash."""

_JAVA_SECONDS = 60.0
_AS_NEW = re.compile(r"^ +is-new-service: true$", re.MULTILINE)


def look(params: dict) -> dict:
    """See the module timelock_server_info."""
    root = params["root"]
    record, locked = kept.read(root), lock.read_lock(root)
    looked = [params["java_home"]] if params["java_home"] else _usual_homes()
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
        "listening": _listens(params["address"], params["port"]),
        "java": next(filter(None, map(_java, looked)), None),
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


def _usual_homes() -> list[str]:
    """JAVA_HOME, what ``java`` on the path leads to, and Debian's and Red Hat's folder, the newest name first."""
    homes = [os.environ["JAVA_HOME"]] if os.environ.get("JAVA_HOME") else []
    for folder in os.environ.get("PATH", "").split(os.pathsep):
        program = os.path.join(folder, "java")
        if os.path.isfile(program):
            homes.append(_lasting(os.path.dirname(os.path.dirname(os.path.realpath(program)))))
    machines = "/usr/lib/jvm"
    if os.path.isdir(machines):
        homes += [os.path.join(machines, name) for name in sorted(os.listdir(machines), reverse=True)]
    return list(dict.fromkeys([*homes, machines]))


def _lasting(home: str) -> str:
    """A path to ``home`` that survives Java updates.

    Red Hat names the folder after the build, so the next update removes it and any direct link beside it. Links through
    alternatives stay, and the longest one names the major version.
    """
    folder = os.path.dirname(home)
    paths = [os.path.join(folder, name) for name in sorted(os.listdir(folder)) if re.search(r"\d", name)]
    links = [path for path in paths if os.path.islink(path) and os.path.realpath(path) == home]
    through = [path for path in links if os.path.dirname(os.path.join(folder, os.readlink(path))) != folder]
    return max(through, key=len, default=home)


def _java(home: str) -> dict | None:
    """``home`` and the version that its Java reports; None if no Java runs from there."""
    try:
        said = ask([os.path.join(home, "bin", "java"), "-version"], _JAVA_SECONDS)
    except OSError:
        return None
    if said.status != 0:
        return None
    return {"home": home, "version": (said.words or said.output).strip().partition("\n")[0]}
