# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds variables that look like misspelt options of the collection's roles. Ansible ignores them silently."""

from __future__ import annotations

from difflib import SequenceMatcher, get_close_matches

from ...module_utils.planning.checks.workflow_job import JOB_VARIABLE
from ...module_utils.printable import key_name, printable
from .internal_variables import internal_names
from .option_kinds import OPTION_NAMES
from .variable_origins import EXTRA_VARS_ORIGIN, VariableOrigin, find_template_words

OPTION_PREFIXES = ("atlasdb", "timelock")
MIN_SIMILARITY = 0.8
"""The similarity ratio from which one word counts as a misspelling of another. 1 means equal."""
_SYNONYMS = {"pre": "before", "post": "after", "hook": "tasks", "hooks": "tasks"}

_RAW_PARAMS_VARIABLE = "_raw_params"
"""The variable in which Ansible keeps the words of ``-e`` that have no ``=``."""
_RAW_PARAMS_WARNING = (
    "Warning: -e has words without NAME=, and Ansible ignores them. Write a file as -e @FILE, a switch as"
    " -e NAME=true, and a value with spaces as -e \"NAME='two words'\"."
)


def find_misspelt_options(origins: list[VariableOrigin]) -> dict[str, tuple[str, str]]:
    """Map each variable that looks like a misspelt role option to that option and to where the variable is set.

    A variable that another variable uses counts as the user's own. Words of ``-e`` without ``=`` are included, with no
    option.
    """
    given = find_non_option_variables(origins)
    near = {name: option for name in given if (option := _guess_intended_option(name, OPTION_NAMES))}
    if given.get(_RAW_PARAMS_VARIABLE) == EXTRA_VARS_ORIGIN:
        near[_RAW_PARAMS_VARIABLE] = ""
    if not near:
        return {}
    known = {JOB_VARIABLE, *internal_names(), *find_template_words([origin.variables for origin in origins])}
    return {name: (option, given[name]) for name, option in near.items() if name not in known}


def find_non_option_variables(origins: list[VariableOrigin]) -> dict[str, str]:
    """Map each variable that is not an option of the collection's roles to where it is set."""
    return {name: origin.where for origin in origins for name in origin.variables if name not in OPTION_NAMES}


def format_misspelling_warnings(misspelt: dict[str, tuple[str, str]]) -> list[str]:
    """Return a warning for each variable that looks like a misspelt option."""
    return [
        printable(f"Warning: {key_name(name)} ({where}) is unknown, and is ignored. Did you mean {option}?")
        if option
        else _RAW_PARAMS_WARNING
        for name, (option, where) in misspelt.items()
    ]


def _guess_intended_option(name: str, options: frozenset[str]) -> str | None:
    """Return the role option, atlasdb_* or timelock_*, of which ``name`` is probably a misspelling; or None."""
    letters = name.lower().replace("_", "")
    if same := [option for option in options if option.replace("_", "") == letters]:
        return same[0]
    prefix, *words = (_SYNONYMS.get(word, word) for word in name.lower().replace("-", "_").split("_"))
    if not get_close_matches(prefix, OPTION_PREFIXES, 1, MIN_SIMILARITY):
        return None
    longer = [option for option in options if [prefix, *words] in _list_variants_missing_a_word(option)]
    if len(longer) == 1:
        return longer[0]
    similarity = {
        option: _measure_name_similarity("_".join(words), option.partition("_")[2]) for option in sorted(options)
    }
    best = max(similarity, key=lambda option: (similarity[option], option.startswith(prefix)))
    return best if similarity[best] >= MIN_SIMILARITY else None


def _list_variants_missing_a_word(option: str) -> list[list[str]]:
    """Return each variant of an option's name that has one word left out, as a list of words.

    The prefix always stays. The last word is left out only if three others remain.
    """
    words = option.split("_")
    return [words[:index] + words[index + 1 :] for index in range(1, len(words) if len(words) > 3 else len(words) - 1)]


def _measure_name_similarity(name: str, other: str) -> float:
    """Return how similar two variable names are, from 0 to 1, comparing only the words that they do not share.

    Return 0 if they are plainly less similar than MIN_SIMILARITY.
    """
    words, others = name.split("_"), other.split("_")
    own = "_".join(word for word in words if word not in others)
    matcher = SequenceMatcher(None, own, "_".join(word for word in others if word not in words))
    return (
        matcher.ratio()
        if matcher.real_quick_ratio() >= MIN_SIMILARITY and matcher.quick_ratio() >= MIN_SIMILARITY
        else 0.0
    )
