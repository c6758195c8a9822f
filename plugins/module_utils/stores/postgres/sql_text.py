# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes names into the statements that are printed for an administrator, so that they stay names when pasted."""

from __future__ import annotations

import re

_QUOTED_NAME = re.compile(r'"(?:[^"]|"")*"')


def quote_name(name: str) -> str:
    """Return ``name`` as a statement takes it, without asking the server whether it needs the quotes."""
    return as_one_line('"' + name.replace('"', '""') + '"')


def as_one_line(statement: str) -> str:
    """Return ``statement`` with SQL's own escapes for the unprintable characters of its quoted names.

    The screen would show Python's escapes, which make another name of it.
    """
    return _QUOTED_NAME.sub(lambda name: _escape(name[0]), statement)


def _escape(quoted: str) -> str:
    if quoted.isprintable():
        return quoted
    characters = (each if each.isprintable() else f"\\+{ord(each):06X}" for each in quoted.replace("\\", "\\\\"))
    return "U&" + "".join(characters)
