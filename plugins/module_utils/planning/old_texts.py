# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Classifies the notes and outcomes that releases 0.1.0 to 0.5.0 have stored as plain sentences, without a kind.

The texts here are what those releases wrote. They stay as they are, however today's messages are worded.
"""

from __future__ import annotations

from ..findings import ACCEPTED, NODE_REACH, NOTE, STORE_USE, UNCHECKED, Finding
from .action_plan import WAS_LEFT_HELD, WAS_RESTORED

_OLD_NOTE_PREFIXES = (
    ("accepted unproven", ACCEPTED, ""),
    ("not checked: on ", UNCHECKED, NODE_REACH),
    ("not checked: whether the running service writes to this very store", UNCHECKED, STORE_USE),
    ("not checked: ", UNCHECKED, ""),
)
"""The prefixes of old releases' notes, each with the note's kind and what it concerns. The first match counts."""


def classify_legacy_outcome_text(text: str) -> str:
    """Classify an old release's ``text`` on how a failed run ended: as WAS_RESTORED, or else as WAS_LEFT_HELD."""
    return WAS_RESTORED if text.startswith("put back") else WAS_LEFT_HELD


def classify_legacy_note_text(text: str) -> Finding:
    """Return a Finding for a plan's note that an old release has stored as text, with the kind that the text implies.

    The note is from a journal or a report. Only the kinds that a report needs are told apart.
    """
    for prefix, kind, concerns in _OLD_NOTE_PREFIXES:
        if text.startswith(prefix):
            return Finding("", text, kind=kind, concerns=concerns)
    return Finding("", text, kind=NOTE, concerns=NODE_REACH if " may not get timestamps: " in text else "")
