# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the Java of a TimeLock server, and tests it. Runs on the server: standard library, Python 3.9."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import zipfile
from collections.abc import Sequence
from typing import TypedDict

from ..node.commands.program import ask
from ..node.files.disk import peek
from ..printable import brief

_JAVA_SECONDS = 60.0
_HOME = re.compile(r"""(?:^Environment="?|\0)JAVA_HOME=([^"\0\n]+)""", re.MULTILINE)
_SWITCH = re.compile(r"""^ *- *["']?(-XX:[+-]\w+)""", re.MULTILINE)
"""An option in the launcher's list that only turns something on or off. Others may open ports, or write files."""
_FORGIVING = "-XX:+IgnoreUnrecognizedVMOptions"
_RELEASE = re.compile(r'version "(?:1\.)?(\d+)')
_CLASS_VERSION_OF_RELEASE_0 = 44


class Java(TypedDict):
    home: str
    version: str


def find_home_in_use(root: str, files: Sequence[str]) -> str | None:
    """Return the JAVA_HOME of the server's unit, which is among its ``files``, or else of its running process."""
    units = [peek(path) for path in files if path.endswith(".service")]
    pids = [peek(path).strip() for path in glob.glob(os.path.join(glob.escape(root), "var/run/*.pid"))]
    running = [pid for pid in pids if pid.isdecimal() and "timelock" in peek(f"/proc/{pid}/cmdline")]
    homes = [home for text in units for home in _HOME.findall(text)]
    for pid in running:
        # The server's user chooses its own variables, and we run that Java as root.
        homes += filter(_belongs_to_us, _HOME.findall("\0" + peek(f"/proc/{pid}/environ")))
    return homes[0] if homes else None


def _belongs_to_us(home: str) -> bool:
    path = os.path.join(home, "bin", "java")
    with contextlib.suppress(OSError):
        while os.lstat(path).st_uid in (0, os.geteuid()):
            if path == os.sep:
                return True
            path = os.path.dirname(path)
    return False


def explain_why_unfit(java: Java, package: str, own_options: Sequence[str]) -> str | None:
    """Return why the ``java`` cannot run the unpacked ``package``; None if nothing shows that."""
    release, needed = _RELEASE.search(java["version"]), _read_needed_release(package)
    if release and int(release[1]) < needed:
        return f"its classes need Java {needed} or later"
    switches = _SWITCH.findall(peek(os.path.join(package, "service/bin/launcher-static.yml")))
    if not switches or _FORGIVING in own_options:
        return None
    said = ask([os.path.join(java["home"], "bin", "java"), *switches, "-Xmx32m", "-version"], _JAVA_SECONDS)
    return brief(" ".join((said.words or said.output).split())).rstrip(".") if said.status else None


def _read_needed_release(package: str) -> int:
    for path in glob.glob(os.path.join(glob.escape(package), "service/lib/timelock-server*.jar")):
        with contextlib.suppress(OSError, zipfile.BadZipFile), zipfile.ZipFile(path) as jar:
            for name in jar.namelist():
                if name.startswith("com/") and name.endswith(".class"):
                    return int.from_bytes(jar.read(name)[6:8], "big") - _CLASS_VERSION_OF_RELEASE_0
    return 0


def list_usual_homes() -> list[str]:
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


def read_java(home: str) -> Java | None:
    """``home`` and the version that its Java reports; None if no Java runs from there."""
    try:
        said = ask([os.path.join(home, "bin", "java"), "-version"], _JAVA_SECONDS)
    except OSError:
        return None
    if said.status != 0:
        return None
    return {"home": home, "version": (said.words or said.output).strip().partition("\n")[0]}
