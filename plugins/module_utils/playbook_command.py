# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses a command that the planner recommends for a service, such as ``resume.yml --limit orders``."""

from __future__ import annotations

import re
import shlex
from typing import NamedTuple

_COMMAND_PATTERN = re.compile(r"(\w+\.yml)\b(.*)", re.DOTALL)


def format_option(variable: str, *values: str) -> str:
    """Return the option -e that sets the ``variable``, to append to a command; nothing if there are no ``values``."""
    return f" -e {shlex.quote(variable + '=' + ','.join(values))}" if values else ""


class PlaybookCommand(NamedTuple):
    """A command line, split into the ``playbook``'s file name and the shell-quoted ``options`` that follow it."""

    playbook: str = ""
    options: str = ""

    @classmethod
    def parse(cls, command: str | None) -> PlaybookCommand:
        """Split a ``command`` into its playbook and its options.

        Both fields are empty if it names no playbook, as for a start by hand.
        """
        match = _COMMAND_PATTERN.fullmatch(command or "")
        return cls(*match.groups()) if match else cls()

    @property
    def extra_vars(self) -> dict[str, str]:
        """The extra variables that the command sets as ``-e NAME=VALUE``."""
        words = shlex.split(self.options)
        assignments = (word.partition("=") for option, word in zip(words, words[1:]) if option == "-e")
        return {name: value for name, _equals, value in assignments}
