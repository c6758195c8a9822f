# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The command that the planner names for a service, such as ``resume.yml --limit orders``, taken apart."""

from __future__ import annotations

import re
import shlex
from typing import NamedTuple

_COMMAND = re.compile(r"(\w+\.yml)\b(.*)", re.DOTALL)


class PlaybookCommand(NamedTuple):
    """The file name of a ``playbook``, and the ``options`` that follow it, quoted for a shell."""

    playbook: str = ""
    options: str = ""

    @classmethod
    def parse(cls, command: str | None) -> PlaybookCommand:
        """Take a ``command`` apart. Both fields are empty if it names no playbook, as for a start by hand."""
        found = _COMMAND.fullmatch(command or "")
        return cls(*found.groups()) if found else cls()

    @property
    def variables(self) -> dict[str, str]:
        """The extra variables that it sets as ``-e NAME=VALUE``."""
        words = shlex.split(self.options)
        assignments = (word.partition("=") for option, word in zip(words, words[1:]) if option == "-e")
        return {name: value for name, _equals, value in assignments}
