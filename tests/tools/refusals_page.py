# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes docs/refusals.md: the advice of each code from refusal.py, and its meaning from refusals_page.yml.

usage: python tests/tools/refusals_page.py
"""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from pathlib import Path
from types import ModuleType

import yaml

ROOT = Path(__file__).parents[2]
PAGE = ROOT / "docs/refusals.md"
MEANINGS = Path(__file__).with_suffix(".yml")
NAMES = re.compile(
    r"ansible-doc -t role(?: atlasdb[a-z.]+)+|ss -t[a-z]+|--limit\b|\b[a-z]+_[a-z_]+(?:\.yml)?|\b[a-z]+\.(?:yml|txt)\b"
)
TABLE_HEAD = "| code | what it means | what to do |\n|---|---|---|"
OPENING = """\
# Refusals
<!-- tests/tools/refusals_page.py writes this page. Edit refusal.py or refusals_page.yml, and run it. -->

When the collection refuses to continue, it prints `CODE: what was found. What to do next.` Search this page for the
code. A code with several causes has a row for each, and the message's own advice is the one for its cause. Modules
return the three parts as `code`, `found` and `do`. The codes do not change between versions. The
[glossary](glossary.md) defines the terms.

Most codes come from the *plan*, before anything is changed. For the others, the entry begins with the phase: *prepare*
(before any node is stopped), *window* (while nodes are stopped: see [the runbook](runbook.md)) or *status*."""


Meaning = str | list[dict[str, str]]
"""What a code means: one text, or its causes, each with what to do unless that is the code's own advice."""


def meanings() -> dict[str, dict[str, Meaning]]:
    """What each code means, by topic and code, in the order of the page."""
    topics: dict[str, dict[str, Meaning]] = yaml.safe_load(MEANINGS.read_text(encoding="utf-8"))
    return topics


def written(advice: Mapping[str, str], manual: ModuleType) -> str:
    """The page with this advice, by code. ``manual`` is the collection's module of that name."""
    blocks = [OPENING]
    for topic, codes in meanings().items():
        rows, sections = [], []
        for code, meaning in codes.items():
            do = _marked(advice[code], manual)
            if isinstance(meaning, list):
                rows += _format_rows(code, meaning, do)
            elif "\n\n" in meaning:
                sections.append(f"### `{code}`\n{meaning}\n**Do:** {do}")
            else:
                rows += _format_rows(code, [{"cause": meaning}], do)
        blocks += [f"## {topic}", "\n".join([TABLE_HEAD, *rows]), *sections]
    return "\n\n".join(blocks) + "\n"


def _format_rows(code: str, causes: list[dict[str, str]], usual_advice: str) -> list[str]:
    """A row for each cause. Only the first has the code's anchor."""
    rows: list[str] = []
    for cause in causes:
        anchor = "" if rows else f'<a id="{code}"></a>'
        cells = (f"{anchor}`{code}`", cause["cause"], cause.get("do", usual_advice))
        rows.append(f"| {' | '.join(' '.join(cell.split()) for cell in cells)} |")
    return rows


def _marked(advice: str, manual: ModuleType) -> str:
    """Markdown of what is plain text on a terminal."""
    text = NAMES.sub(r"`\g<0>`", advice)
    return str(manual.replace_pointers(text, lambda section: f"[{section.heading}]({section.page}#{section.anchor})"))


if __name__ == "__main__":
    sys.path.insert(0, str(ROOT / "plugins"))
    import module_utils.manual
    from module_utils.refusal import CODES

    PAGE.write_text(written(CODES, module_utils.manual), encoding="utf-8")
