# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the numbered steps of the manual. A section is known by its anchor, and a step by its number."""

from __future__ import annotations

import functools
import re
from typing import NamedTuple

from .playbooks import ROOT

PLAYBOOK = "ansible-playbook -i inventory.yml atlasdb.timelock."


class Step(NamedTuple):
    """What a step has besides its sentences."""

    names: list[str]
    """What it sets as code inside a sentence, such as a variable or a playbook."""
    commands: list[str]
    links: list[str]
    """The anchors to which it links."""


def _make_anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


@functools.cache
def read_section(anchor: str) -> str:
    """Return the text under the heading with this ``anchor``, up to the next heading. One page only may have it."""
    pages = (page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md"))
    sections = (found for page in pages for found in re.findall(r"(?ms)^#+ ([^\n]*)\n(.*?)(?=^#|\Z)", page))
    [section] = [text for heading, text in sections if _make_anchor(heading) == anchor]
    return section


def list_steps(anchor: str) -> list[Step]:
    return [
        Step(re.findall("`(.*?)`", text), re.findall(r"(?m)^ {7}(\S.*)", text), re.findall(r"\]\(\S*#(\S+)\)", text))
        for text in re.findall(r"(?m)^\d+\. (.*(?:\n+   .*)*)", read_section(anchor))
    ]
