# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service with commands of its own, and a pid file."""

from __future__ import annotations

import os
import re

from ...findings import Finding
from ...snapshot import ProcessSnapshot
from ..processes.procfs import Processes
from ..service import Service
from .interface import Manager, State, report_slip
from .pid_files import state_of

_QUOTED = re.compile(r"""'[^']*'|"(?:[^"\\]|\\.)*"|\\.""", re.DOTALL)
_OF_A_SHELL = re.compile(r"(&&?|\|\|?|<)|\w+(;)|[0-9&]?(>)(?!=)\S*|(\$\(|`)\S*")
"""A word that only a shell understands. The one group that matches captures the operator."""
_STARTS = (["start"], ["restart"])
_WITH_A_SHELL = "Write it as /bin/sh -c 'COMMAND', or quote those characters if they are an argument."


class PidCommand(Manager):
    has_pid_file = True

    def __init__(self, service: Service, processes: Processes):
        self.start = service.start_command
        self.stop = service.stop_command
        self._written = service.written
        self._pid_file = service.pid_file
        self._processes = processes

    def state(self, remembered: ProcessSnapshot | None) -> State:
        return state_of([self._pid_file], os.path.dirname(self._pid_file), self._processes, remembered)

    def slips(self) -> list[Finding]:
        found = [slip for option, text in self._written.items() for slip in _of_a_shell(option, text)]
        if self.start == self.stop:
            same = "atlasdb_start_command and atlasdb_stop_command are the same."
            found.append(report_slip(same, "Correct the one that is wrong.", is_grave=self.start[-1:] not in _STARTS))
        elif self.start[-1:] == ["stop"] and self.stop[-1:] == ["start"]:
            swapped = "atlasdb_start_command ends with stop, and atlasdb_stop_command with start."
            found.append(report_slip(swapped, "Swap them.", is_grave=True))
        return found


def _of_a_shell(option: str, command: str) -> list[Finding]:
    """The slip of a command that has an operator of a shell outside quotes.

    A signal makes up for a stop that fails, and a script ignores what follows its word start. Any other start may fail.
    """
    words = _QUOTED.sub("_", command).split()
    for place, word in enumerate(words):
        if match := _OF_A_SHELL.fullmatch(word):
            found = f"atlasdb_{option} contains {''.join(match.groups(''))}, but is run without a shell."
            is_grave = option == "start_command" and words[:place][-1:] not in _STARTS
            return [report_slip(found, _WITH_A_SHELL, is_grave)]
    return []
