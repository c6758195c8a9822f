# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the manual's page on the JSON format explains."""

from __future__ import annotations

import re
from pathlib import Path

PAGE = (Path(__file__).resolve().parents[2] / "docs/json.md").read_text(encoding="utf-8")


def find_explained(keys: set[str]) -> set[str]:
    """Return the keys that the page explains in the section that has most of these ``keys``."""
    sections = [set(re.findall(r"(?m)^\| `([a-z_]+)` \|", section)) for section in re.split(r"(?m)^##", PAGE)]
    return max(sections, key=lambda explained: len(explained & keys))
