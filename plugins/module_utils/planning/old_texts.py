# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translates the sentences that releases 0.1.0 to 0.5.0 have stored without a kind.

The texts here are what those releases wrote. They stay as they are, however today's messages are worded.
"""

from __future__ import annotations

from ..findings import ACCEPTED, NODE_REACH, NOTE, STORE_USE, UNCHECKED, Finding
from .course import WAS_LEFT_HELD, WAS_PUT_BACK

_NOTES = (
    ("accepted unproven", ACCEPTED, ""),
    ("not checked: on ", UNCHECKED, NODE_REACH),
    ("not checked: whether the running service writes to this very store", UNCHECKED, STORE_USE),
    ("not checked: ", UNCHECKED, ""),
)
"""How a note begins, its kind, and what it concerns. The first line that fits counts."""


def classify_old_outcome(text: str) -> str:
    """Return the kind of the sentence with which a failed run has written its ``outcome`` into the record."""
    return WAS_PUT_BACK if text.startswith("put back") else WAS_LEFT_HELD


def classify_old_note(text: str) -> Finding:
    """Return a note of a plan in a journal or a report, as far as a report needs its kind."""
    for beginning, kind, concerns in _NOTES:
        if text.startswith(beginning):
            return Finding("", text, kind=kind, concerns=concerns)
    return Finding("", text, kind=NOTE, concerns=NODE_REACH if " may not get timestamps: " in text else "")
