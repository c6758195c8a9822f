# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A module that only documents an action has the options that the action accepts.

ansible-test compares options with their documentation only for a module that has code.
"""

from __future__ import annotations

import importlib
import runpy
from pathlib import Path

import pytest
from ansible.module_utils.common.yaml import yaml_load

PLUGINS = Path(__file__).parents[3] / "plugins"
WITHOUT_VALIDATION = {"node_facts", "release_pods"}
"""The first has no options. The second passes its own on, to be validated as those of node_info."""
ONLY_DOCUMENTATION = sorted(
    path.stem for path in PLUGINS.glob("modules/[!_]*.py") if "\ndef main(" not in path.read_text(encoding="utf-8")
)


def documented_options(name: str) -> dict:
    documentation = yaml_load(runpy.run_path(str(PLUGINS / f"modules/{name}.py"))["DOCUMENTATION"])
    extended, options = documentation.get("extends_documentation_fragment", []), {}
    for reference in [extended] if isinstance(extended, str) else extended:
        file, part = f"{reference.removeprefix('atlasdb.timelock.')}.documentation".split(".")[:2]
        fragment = runpy.run_path(str(PLUGINS / f"doc_fragments/{file}.py"))["ModuleDocFragment"]
        options |= yaml_load(getattr(fragment, part.upper())).get("options", {})
    own = documentation.get("options", {})
    return {option: {**options.get(option, {}), **own.get(option, {})} for option in {*options, *own}}


def comparable(options: dict) -> dict:
    return {
        name: {
            **{key: option.get(key) for key in ("type", "elements", "default")},
            "required": option.get("required", False),
            "choices": sorted(option.get("choices", ())),
            "options": comparable(option.get("suboptions") or option.get("options") or {}),
        }
        for name, option in options.items()
    }


@pytest.mark.parametrize("name", ONLY_DOCUMENTATION)
def test_a_module_without_code_has_an_action_that_accepts_the_documented_options(name):
    action = importlib.import_module(f"ansible_collections.atlasdb.timelock.plugins.action.{name}")
    assert name in WITHOUT_VALIDATION or comparable(action.ARGUMENT_SPEC) == comparable(documented_options(name))
