# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which names TimeLock serves as a namespace."""

from __future__ import annotations

import re

from ..refusal import Refusal

RESERVED = ("leader", "tl", "lw", "lk", "leaderPaxos")
LONGEST = 100
_LEGAL = re.compile(r"[a-zA-Z0-9_-]+\Z")


def why_illegal(name: str) -> str | None:
    """Why TimeLock cannot serve ``name``, as a sentence, or None.

    TimelockNamespaces.PATH_REGEX (0.1175.0) allows the characters and bans tl and lw; leader is banned, lk is another
    resource's path, leaderPaxos is the leader log's own name and hidden in getNamespaces; 100 characters were seen to
    work and 256 not (TimeLock 0.905.0). TimeLock reads "a;b" as "a", so every character must be checked here.
    """
    if not _LEGAL.match(name):
        return f"The namespace {name!r} contains other characters than letters, digits, _ and -."
    if len(name) > LONGEST:
        return f"The namespace {name} has {len(name)} characters, but the maximum is {LONGEST}."
    if name in RESERVED:
        return f"The namespace {name} is one that TimeLock keeps for itself."
    return None


def require_namespace(name: str) -> str:
    """``name``, if TimeLock serves it; Refusal ``config-namespace-illegal`` otherwise."""
    if not isinstance(name, str) or why_illegal(name):
        raise Refusal(
            "config-namespace-illegal", f"TimeLock does not allow a namespace with the name {str(name)[:120]!r}."
        )
    return name
