# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The SQL or CQL in a message, whatever words stand around it."""

from __future__ import annotations

import re

_QUOTED = r""""[^"]*"|'[^']*'|\$\$.*?\$\$"""
_STATEMENTS = re.compile(
    rf"""\b(?:ALTER|COMMENT|CREATE|DO|DROP|GRANT|REVOKE|SET|UPDATE) (?:{_QUOTED}|[^"'])*?(?=\.(?: |$)|$)""", re.DOTALL
)


def find_statements(message: str) -> list[str]:
    """Return each run of statements, from its first keyword to the end of its sentence."""
    return _STATEMENTS.findall(message)
