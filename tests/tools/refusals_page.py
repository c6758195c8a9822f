# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes docs/refusals.md: the advice of each code from refusal.py, and its meaning from refusals_page.yml.

usage: python tests/tools/refusals_page.py
"""

from __future__ import annotations

import re
import sys
import textwrap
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
ADVICE_LABEL = "**What to do:**"
OPENING = """\
# Refusals and their codes
<!-- tests/tools/refusals_page.py writes this page. Edit refusal.py or refusals_page.yml, and run it. -->

When the collection cannot continue safely, it stops with a *refusal*. The message begins with a code, such as
`node-unhealthy`. It then says what the run found, and what you should do. Search this page for the code to learn more.

Some codes have several causes. The advice in your message is the one for your cause, so follow the message first.

Most refusals come from the plan, before anything has been changed. If a run has failed and nodes are down, begin with
[If it goes wrong](runbook.md).

Programs may rely on the codes, which do not change between releases. A module that refuses returns the code in
`code`, what it found in `found`, and its advice in `do`."""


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
        blocks.append(f"## {topic}")
        for code, meaning in codes.items():
            blocks += [f"### `{code}`", _format_meaning(meaning, _marked(advice[code], manual))]
    return "\n\n".join(blocks) + "\n"


def _format_meaning(meaning: Meaning, usual_advice: str) -> str:
    if isinstance(meaning, list):
        return "\n\n".join(_format_cause(cause["cause"], cause.get("do", usual_advice)) for cause in meaning)
    opening, _, details = meaning.partition("\n\n")
    if opening.endswith(":"):  # A list follows, which the advice must not interrupt.
        return f"{meaning}\n{_wrap(f'{ADVICE_LABEL} {usual_advice}')}"
    advised = _wrap(f"{opening} {ADVICE_LABEL} {usual_advice}")
    return f"{advised}\n\n{details}".rstrip()


def _format_cause(cause: str, advice: str) -> str:
    """One item of a code's list of causes."""
    return _wrap(f"- {cause} {ADVICE_LABEL} {advice}", indent="  ")


def _wrap(paragraph: str, indent: str = "") -> str:
    words = " ".join(paragraph.split())
    return textwrap.fill(words, 120, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def _marked(advice: str, manual: ModuleType) -> str:
    """Markdown of what is plain text on a terminal."""
    text = NAMES.sub(r"`\g<0>`", advice)
    return str(manual.replace_pointers(text, lambda section: f"[{section.heading}]({section.page}#{section.anchor})"))


if __name__ == "__main__":
    sys.path.insert(0, str(ROOT / "plugins"))
    import module_utils.manual
    from module_utils.refusal import CODES

    PAGE.write_text(written(CODES, module_utils.manual), encoding="utf-8")
