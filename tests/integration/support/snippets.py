# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The blocks of the manual that tests run. Each stands below a comment `<!-- snippet NAME -->`."""

from __future__ import annotations

import re

from run import ROOT


def read_snippet(page: str, name: str) -> str:
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    (snippet,) = re.findall(rf"<!-- snippet {name} -->\n```\w*\n(.*?)```", text, re.DOTALL)
    return str(snippet)
