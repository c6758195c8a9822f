# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Limits and states of the bound, the number in the key-value service that no issued timestamp exceeds.

Source of the numbers: AtlasDB PersistentUpperLimit.java (buffer), AtlasDbFactory.java (no-op value).
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from .refusal import CODES, Refusal

MAX_LONG = 2**63 - 1
BUFFER = 1_000_000
"""AtlasDB moves the bound this far above what it issues; TimeLock loses up to this much at each change of leader."""

INITIAL_BOUND = 10_000
"""An embedded service issues its first timestamp above this."""

LEAP = 1000 * BUFFER
"""How far a rename or a repair goes beyond the highest timestamp that it knows of.

That outlasts a thousand changes of leader, or a quarter of an hour without a punch at a million timestamps a second.
"""

_SECONDS_OF_A_THOUSAND_YEARS = 1000 * 31_557_600
LARGEST_BOUND = MAX_LONG - BUFFER - _SECONDS_OF_A_THOUSAND_YEARS * 1_000_000
"""The largest bound that leaves headroom for a thousand years at a million timestamps a second."""

ACTIVE = "active"
INVALIDATED = "invalidated"
ABSENT = "absent"
AMBIGUOUS = "ambiguous"

_DIGITS = re.compile(r"^[0-9]+\Z")


@dataclass(frozen=True)
class StoreState:
    """The state of the bound in a key-value service.

    ``state`` is one of ACTIVE, INVALIDATED, ABSENT, AMBIGUOUS; ``bound`` is the live number or None, ``backup`` the
    kept one or None. ``code`` and ``reason`` say what is wrong, for ABSENT, AMBIGUOUS and numbers that AtlasDB never
    writes. ``empty_table`` means that the table is the right one, but holds no number. ``guarded`` means that an ACTIVE
    store is closed to AtlasDB's own migration, as a rollback leaves it.
    """

    state: str
    bound: int | None = None
    backup: int | None = None
    code: str | None = None
    reason: str | None = None
    empty_table: bool = False
    guarded: bool = False


def with_number(state: str, number: int) -> StoreState:
    """An ACTIVE store with this bound, or an INVALIDATED one with this backup."""
    problem = out_of_range(number)
    code = "bound-out-of-range" if problem else None
    kept = {"bound": number} if state == ACTIVE else {"backup": number}
    return StoreState(state, code=code, reason=problem and f"The store's bound {problem}", **kept)


def another_number(number: int, expected: int) -> Refusal:
    """The refusal for a bound that has changed since it was read. Clients only ever raise it."""
    do = CODES["bound-below-record"] if number < expected else None
    return Refusal("bound-moved", f"The store's bound is {number}, but it was {expected} when the run read it.", do)


def is_restored(state: StoreState, at_least: int, guarded: bool) -> bool:
    """Whether the bound is live at ``at_least`` or higher, and guarded where that is wanted."""
    live = state.guarded if guarded else state.state == ACTIVE
    return live and state.bound is not None and state.bound >= at_least


def parse_number(text: str, name: str) -> int:
    """The timestamp that ``text`` spells in decimal digits.

    Raises ValueError for anything else, and for what does not fit into 64 bits: an option of Ansible's own type int
    would round 9007199254740993.0 and take it.
    """
    if not isinstance(text, str) or not _DIGITS.match(text):
        raise ValueError(f"{name} must be a string of decimal digits, not {text!r}.")
    number = int(text)
    if number > MAX_LONG:
        raise ValueError(f"{name} is {number}, which does not fit into 64 bits.")
    return number


def out_of_range(number: int) -> str | None:
    """Why ``number`` cannot be a bound, as a sentence, or None where it can."""
    if number < 0:
        return f"{number} is negative."
    if number > LARGEST_BOUND:
        return f"{number} leaves no headroom: the largest bound accepted is {LARGEST_BOUND}."
    return None
