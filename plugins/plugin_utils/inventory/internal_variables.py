# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The roles' internal variables, which users must not set.

An extra variable (-e) takes precedence over any value that a role computes or registers.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load
from ansible.utils.vars import load_extra_vars

from ...module_utils.procedures.results import RESULT_VARIABLES
from ...module_utils.refusal import Refusal

COLLECTION = Path(__file__).resolve().parents[3]
PREFIXES = ("atlasdb_", "timelock_")

_SET_FIRST = ("timelock_now", "timelock_order", "timelock_plan", "timelock_sizes", "timelock_step", "timelock_steps")
"""Variables that are asked for, but that a run has set by the time that the answer matters."""


def refuse_internal(loader) -> Refusal | None:
    """The Refusal for extra variables that would override internal ones; ``loader`` is Ansible's."""
    given = {name for name in load_extra_vars(loader) if name.startswith(PREFIXES)}
    # Most are options, and that is quicker to tell than to read every task.
    given = given and given.difference(*map(read_yaml, COLLECTION.glob("roles/*/defaults/main.yml")))
    found = sorted(given & internal_names()) if given else []
    return (
        Refusal("inventory-vars-internal", f"Internal variables are given with -e: {', '.join(found)}.")
        if found
        else None
    )


def refuse_left_in_the_inventory(given: Mapping[str, str]) -> Refusal | None:
    """The Refusal for internal variables in the inventory. ``given`` maps each name to where it is set.

    A role overwrites such a variable before it reads it, so the name may be the user's own. That does not hold where a
    role asks whether the variable is there yet: it would mistake the inventory's for its own result.
    """
    names = {name for name in given if name.startswith(PREFIXES)}
    if not names:
        return None
    for_good = set(_SET_FIRST).union(*map(read_yaml, COLLECTION.glob("roles/*/vars/main.yml")))
    found = [f"{name} ({given[name]})" for name in sorted(names & internal_names() - for_good) if _is_asked_for(name)]
    return (
        Refusal("inventory-vars-internal", f"Internal variables are set in the inventory: {', '.join(found)}.")
        if found
        else None
    )


def _is_asked_for(name: str) -> bool:
    """Whether a task or a plugin allows for the variable ``name`` to be missing."""
    if name in RESULT_VARIABLES.values():
        return True
    in_task = re.compile(rf"\b{name}\b['\])]*\s*(is (not |un)?defined|\|\s*default)|get\('{name}'")
    tasks = [*COLLECTION.glob("roles/*/*/**/*.yml"), *COLLECTION.glob("playbooks/*.yml")]
    return any(in_task.search(file.read_text("utf-8")) for file in tasks) or any(
        f'"{name}"' in file.read_text("utf-8") for file in COLLECTION.glob("plugins/**/*.py")
    )


@cache
def internal_names() -> set[str]:
    """The variables that the playbooks and roles set themselves, except options with defaults."""
    found = set().union(*map(read_yaml, COLLECTION.glob("roles/*/vars/main.yml")))
    for pattern in ("roles/*/tasks/**/*.yml", "playbooks/*.yml"):
        for file in COLLECTION.glob(pattern):
            found |= set(_given(read_yaml(file)))
    return found.difference(*map(read_yaml, COLLECTION.glob("roles/*/defaults/main.yml")))


def read_yaml(file: Path) -> Any:
    return yaml_load(file.read_bytes()) or {}


def _given(part):
    """The variables to which tasks, and plays, give a value."""
    if isinstance(part, list):
        for one in part:
            yield from _given(one)
    elif isinstance(part, dict):
        for key, value in part.items():
            if key == "register":
                yield value
            elif key in ("vars", "ansible.builtin.set_fact"):
                yield from value
            else:
                yield from _given(value)
