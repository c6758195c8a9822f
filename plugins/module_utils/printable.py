# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes external text (names, server responses, command output) safe to print: a terminal obeys control characters."""

from __future__ import annotations

import re

_LONGEST = 400


def printable(text: str) -> str:
    """``text`` as one printable line that encodes as UTF-8. Unprintable characters get Python's escapes."""
    if text.isprintable():
        return text
    return "".join(each if each.isprintable() else each.encode("unicode_escape").decode("ascii") for each in text)


def brief(text: str) -> str:
    """A server's response, truncated to fit into a sentence."""
    return text if len(text) <= _LONGEST else f"{text[:_LONGEST]}..."


def key_name(key: object) -> str:
    """An unknown key, without what may be its value: YAML reads ``{password:secret}`` as one key."""
    return re.sub(r"([:=\s]).+", r"\1...", str(key), count=1, flags=re.DOTALL)
