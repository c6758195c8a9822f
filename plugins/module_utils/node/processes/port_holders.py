# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes, for messages, the foreign processes that listen on a port of a service."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable

from ... import masking
from ...printable import printable
from ...refusal import Refusal
from ...snapshot import OtherProcessOnPort
from .procfs import Processes

_MAX_COMMAND_LENGTH = 100
_POSSIBLE_PASSWORD = re.compile(r"(?<!\S)(-[apPw] ?(?!\d{1,5}(?!\S))|[\w.-]+:(?!//|[\d.:]+(?!\S)))\S+")
"""An argument that may be a password without being labelled so: ``-p VALUE`` or ``LOGIN:VALUE``, but not a port."""


def describe_command(processes: Processes, pid: int) -> str:
    """Return a process's command line for a message: shortened, and with secrets masked."""
    secrets: set[str] = set()
    with contextlib.suppress(Refusal):  # it is another user's
        secrets = masking.find_environment_secrets(processes.environment(pid))
    program, *arguments = processes.command_line(pid) or [""]
    words = " ".join([program.rpartition("/")[2], *arguments]).split()
    text = printable(
        _POSSIBLE_PASSWORD.sub(rf"\1{masking.MASK}", masking.mask_known_and_likely_secrets(" ".join(words), secrets))
    )
    return text if len(text) <= _MAX_COMMAND_LENGTH else f"{text[: _MAX_COMMAND_LENGTH - 3]}..."


def describe_port_holders(holders: Iterable[OtherProcessOnPort]) -> str:
    """Describe which processes occupy the service's ports, as in ``process 7 (nc -l 8080) uses its port 8080``.

    The first holder of a port stands for its workers.
    """
    first = {holder["port"]: holder for holder in sorted(holders, key=lambda holder: -holder["pid"])}
    phrases = (
        f"process {holder['pid']} ({holder['command']}) uses its port {port}" for port, holder in sorted(first.items())
    )
    return ", and ".join(phrases)
