# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The caller's two folders of jars, and how Java is started on them."""

from __future__ import annotations

import os
import re
from pathlib import Path

SERVER, CLIENT = "TIMELOCK_JARS", "CLIENT_JARS"
"""The variables that name the folders."""

FRUGAL = ("-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")
"""Half a dozen JVMs share the machine."""

ONE_LEADER_SINCE = (0, 910, 0)
"""From this version on, the client refuses a leader block of several nodes."""


def folder(name: str) -> Path:
    return Path(os.environ[name]).expanduser().resolve()


def client_version() -> tuple[int, ...] | None:
    """That in the name of the client's jar atlasdb-config; None if there is none."""
    found = re.search(r"atlasdb-config-(\d+)\.(\d+)\.(\d+)", " ".join(os.listdir(folder(CLIENT))))
    return tuple(map(int, found.groups())) if found else None


def server_version() -> str:
    """That in the name of the server's jar timelock-server. Raises ValueError unless there is just one."""
    (version,) = re.findall(r"timelock-server-(\d+\.\d+\.\d+)\.jar", " ".join(os.listdir(folder(SERVER))))
    return str(version)


def allows_several_embedded_nodes() -> bool:
    return (client_version() or ()) < ONE_LEADER_SINCE
