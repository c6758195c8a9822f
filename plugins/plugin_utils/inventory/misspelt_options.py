# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds variables whose names are close to an option's. Ansible ignores them without a word."""

from __future__ import annotations

from difflib import SequenceMatcher, get_close_matches

from ...module_utils.planning.checks.workflow_job import JOB
from ...module_utils.printable import key_name, printable
from .internal_variables import internal_names
from .option_kinds import OPTION_NAMES
from .variable_places import EXTRA, Place, texts_in

OWNERS = ("atlasdb", "timelock")
LIKE = 0.8
"""Two words that are at least this similar count as one word, misspelt. 1 means equal."""

_LOOSE = "_raw_params"
"""The variable in which Ansible keeps the words of ``-e`` that have no ``=``."""
_LOOSE_WORDS = (
    "Warning: -e has words without NAME=, and Ansible ignores them. Write a file as -e @FILE, a switch as"
    " -e NAME=true, and a value with spaces as -e \"NAME='two words'\"."
)


def find_misspelt(places: list[Place]) -> dict[str, tuple[str, str]]:
    """Map each variable that resembles an option to that option and to the place that sets the variable.

    A variable that another variable uses counts as the user's own. Words of ``-e`` without ``=`` are included, with no
    option.
    """
    given = find_unknown(places)
    near = {name: option for name in given if (option := _meant(name, OPTION_NAMES))}
    if given.get(_LOOSE) == EXTRA:
        near[_LOOSE] = ""
    own = {JOB, *internal_names()} if near else set()
    return {
        name: (option, given[name])
        for name, option in near.items()
        if name not in own and not any(name in text for place in places for text in texts_in(place.variables))
    }


def find_unknown(places: list[Place]) -> dict[str, str]:
    """Map each variable that is not an option to the place that sets it."""
    return {name: place.where for place in places for name in place.variables if name not in OPTION_NAMES}


def warnings_of(found: dict[str, tuple[str, str]]) -> list[str]:
    """A warning for each name. None is refused: it may be the user's own, and an option that is not set is safe."""
    return [
        printable(f"Warning: {key_name(name)} ({where}) is no option, and is not read. Is {option} meant?")
        if option
        else _LOOSE_WORDS
        for name, (option, where) in found.items()
    ]


def _meant(name: str, options: frozenset[str]) -> str | None:
    """The option that ``name`` resembles, with either prefix in OWNERS."""
    letters = name.lower().replace("_", "")
    if same := [option for option in options if option.replace("_", "") == letters]:
        return same[0]
    owner, *words = name.lower().replace("-", "_").split("_")
    if not get_close_matches(owner, OWNERS, 1, LIKE):
        return None
    longer = [option for option in options if [owner, *words] in _shortened(option)]
    if len(longer) == 1:
        return longer[0]
    like = {option: _likeness("_".join(words), option.partition("_")[2]) for option in sorted(options)}
    best = max(like, key=lambda option: (like[option], option.startswith(owner)))
    return best if like[best] >= LIKE else None


def _shortened(option: str) -> list[list[str]]:
    """The words of ``option`` with one left out. The last one is left out only if three others remain."""
    words = option.split("_")
    return [words[:at] + words[at + 1 :] for at in range(1, len(words) if len(words) > 3 else len(words) - 1)]


def _likeness(name: str, other: str) -> float:
    """How alike two names are in the words that they do not share; 0 if they are plainly less so than LIKE."""
    words, others = name.split("_"), other.split("_")
    own = "_".join(word for word in words if word not in others)
    matcher = SequenceMatcher(None, own, "_".join(word for word in others if word not in words))
    return matcher.ratio() if matcher.real_quick_ratio() >= LIKE and matcher.quick_ratio() >= LIKE else 0.0
