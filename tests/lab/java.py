# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a Java for the lab: the machine's own, or an older one for the programs that do not run on today's."""

from __future__ import annotations

import functools
import re
import shutil
import subprocess
from pathlib import Path

from lab.maven import NotAvailable

OLDER_RELEASES = range(17, 24)
"""Cassandra needs the security manager, which Java 24 has removed. Releases before 17 lack options that it is given."""

INSTALLED = Path("/usr/lib/jvm")
"""Where the packages of Linux distributions put each Java."""


def find_default() -> str:
    """Return the path of the `java` on the PATH. Raises NotAvailable."""
    path = shutil.which("java")
    if path is None:
        raise NotAvailable("There is no Java (on Debian: apt-get install openjdk-17-jre-headless).")
    return path


@functools.cache
def find_older() -> Path:
    """Return a `java` that runs Cassandra and AtlasDB: the default if it does, or else an installed one.

    The path has no links in it, so `javac` lies beside it. Raises NotAvailable.
    """
    default = Path(find_default())
    for program in (default, *sorted(INSTALLED.glob("*/bin/java"))):
        if _read_release(program) in OLDER_RELEASES:
            return program.resolve()
    raise NotAvailable(
        f"Neither {default} nor any Java in {INSTALLED} is of release {OLDER_RELEASES[0]} to {OLDER_RELEASES[-1]}"
        " (on Debian: apt-get install openjdk-17-jre-headless)."
    )


def _read_release(program: Path) -> int | None:
    told = subprocess.run([program, "-version"], capture_output=True, text=True, check=False).stderr
    match = re.search(r'version "(\d+)', told)
    return int(match[1]) if match else None
