# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The processes that listen on a port of a service, and are not among its processes."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable

from ... import masking
from ...look import PortHolder
from ...printable import printable
from ...refusal import Refusal
from .procfs import Processes

_COMMAND_LENGTH = 100
_BY_ITS_PLACE = re.compile(r"(?<!\S)(-[apPw] ?(?!\d{1,5}(?!\S))|[\w.-]+:(?!//|[\d.:]+(?!\S)))\S+")
"""What may be a password in a command, although no word says so: ``-p VALUE`` and ``LOGIN:VALUE``, but not a port."""


def command_of(processes: Processes, pid: int) -> str:
    """The process's command for a message: short, and without secrets."""
    secrets: set[str] = set()
    with contextlib.suppress(Refusal):  # it is another user's
        secrets = masking.secrets_in_environment(processes.environment(pid))
    program, *arguments = processes.command_line(pid) or [""]
    words = " ".join([program.rpartition("/")[2], *arguments]).split()
    text = printable(_BY_ITS_PLACE.sub(rf"\1{masking.MASK}", masking.hide_secrets(" ".join(words), secrets)))
    return text if len(text) <= _COMMAND_LENGTH else f"{text[: _COMMAND_LENGTH - 3]}..."


def describe_holders(holders: Iterable[PortHolder]) -> str:
    """As in ``process 7 (nc -l 8080) has its port 8080``. The first holder of a port stands for its workers."""
    first = {one["port"]: one for one in sorted(holders, key=lambda one: -one["pid"])}
    said = (f"process {one['pid']} ({one['command']}) has its port {port}" for port, one in sorted(first.items()))
    return ", and ".join(said)
