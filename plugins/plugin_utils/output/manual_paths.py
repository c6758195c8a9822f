# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds to a message, when it is shown, where the manual's pages are on this controller."""

from __future__ import annotations

from pathlib import Path

from ...module_utils.manual import Section, replace_pointers

_DOCS = Path(__file__).parents[3] / "docs"


def add_manual_paths(text: str) -> str:
    """Return ``text`` with the path of each page that it points to. Use the result for a screen or a report only."""
    return replace_pointers(text, _format_pointer)


def _format_pointer(section: Section) -> str:
    page = _DOCS / section.page
    # A distribution's package may leave the pages out.
    if not page.is_file():
        return f"'{section.heading}' in docs/{section.page} of the collection's source"
    return f"'{section.heading}' in {page}"
