# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws names that a statement could take for more than a name."""

from __future__ import annotations

import random

_PIECES = (
    "orders", "Shop", "select", "user", "2", "-", " ", ".", ",", "=", "/", '"', '""', "'", "\\", "%", "%s", "%(a)s",
    "{}", "{0}", "$", "$$", "; ", "--", "/*", "(", ":", "?", "é", "表", "\n", "\t", "\u00a0",
)  # fmt: skip
_KEYWORDS = ("order", "select", "table", "user", "grant", "token")


def draw_names(draw: random.Random, count: int) -> list[str]:
    """Return so many different names. One in four is a plain word, or a keyword."""
    names: list[str] = []
    while len(names) < count:
        is_word = draw.random() < 0.25
        name = draw.choice((*_KEYWORDS, "orders")) if is_word else "".join(draw.choices(_PIECES, k=draw.randint(1, 5)))
        if name not in names and name != "$user":  # In a search path that is no name.
            names.append(name)
    return names
