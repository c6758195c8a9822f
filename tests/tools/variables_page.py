# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes docs/variables.md from the roles' meta/argument_specs.yml.

usage: python tests/tools/variables_page.py
"""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

import yaml

ROOT = Path(__file__).parents[2]
PAGE = ROOT / "docs/variables.md"
MARKUP = re.compile(r"\b[COV]\(([^)]*)\)")
"""How Ansible's documentation marks code, an option and a value."""

TYPES = {
    "bool": "boolean",
    "dict": "dictionary",
    "float": "number",
    "int": "integer",
    "path": "path",
    "str": "string",
}
PLURALS = {"dict": "dictionaries", "int": "integers", "path": "paths", "str": "strings"}
OPENING = """\
# Variables
<!-- tests/tools/variables_page.py writes this page. Edit the roles' meta/argument_specs.yml, and run it. -->

This page lists every variable with its default. A first migration needs only the few in [the README's
inventory](../README.md#write-an-inventory). [The inventory](inventory.md) explains where to set variables, and which
of them your set-up needs."""

Option = Mapping[str, Any]
"""A variable as an argument spec describes it."""


class Part(NamedTuple):
    """The part of the page with the variables of one ``role``."""

    role: str
    heading: str
    introduction: str


PARTS = (
    Part(
        "atlasdb",
        "Services and their nodes",
        "These variables describe a service and how its nodes run. Set them for the service's group. If a value differs"
        " between the nodes, such as a path, set it for each host.",
    ),
    Part(
        "timelock",
        "TimeLock and the run",
        "These variables say how to reach TimeLock, and how a run behaves. Set them for the group `all`, or with `-e`,"
        " unless the description says otherwise.\n\n"
        "You can also set the following variables for the group of one service: `timelock_adopt_namespace`,"
        " `timelock_ignore_sessions`, `timelock_kvs_known_clients`, `timelock_kvs_poolers`, and every variable whose"
        " name begins with `timelock_accept_`.",
    ),
    Part(
        "timelock_server",
        "Installing TimeLock",
        "You need these variables only if the collection [sets up TimeLock's servers](timelock-servers.md). Set them"
        " for the group `timelock_servers`. If a value differs between the servers, such as the key store, set it for"
        " each host.",
    ),
    Part(
        "timelock_workflow",
        "The workflow in AWX",
        "You need these variables only for the playbook [`awx_workflow`](playbooks.md#awx_workflow). Pass them with"
        " `-e`.",
    ),
)


def read_options(role: str) -> dict[str, Option]:
    """Return all variables of a ``role``, which the last entry point of its specs has."""
    specs = yaml.safe_load((ROOT / "roles" / role / "meta/argument_specs.yml").read_text(encoding="utf-8"))
    *_procedures, reference = specs["argument_specs"].values()
    options: dict[str, Option] = reference["options"]
    return options


def is_computed(option: Option) -> bool:
    """Return whether the default is a template. The page leaves it to the description to put that into words."""
    return "{{" in str(option.get("default"))


def format_page() -> str:
    """Return the text of the page."""
    contents = "\n".join(f"- [{part.heading}](#{part.heading.lower().replace(' ', '-')})" for part in PARTS)
    blocks = [OPENING, contents]
    for part in PARTS:
        blocks += [f"## {part.heading}", *map(_wrap, part.introduction.split("\n\n"))]
        for name, option in sorted(read_options(part.role).items()):
            blocks += _format_variable(name, option)
    return "\n\n".join(blocks) + "\n"


def _format_variable(name: str, option: Option) -> list[str]:
    blocks = [f"### `{name}`", *map(_wrap, _list_paragraphs(option))]
    facts = [f"Type: {_format_type(option)}", _format_default(option)]
    if "choices" in option:
        facts.append("Values: " + ", ".join(f"`{choice}`" for choice in option["choices"] if choice))
    for key, inner in option.get("options", {}).items():
        required = " (required)" if inner.get("required") else ""
        facts.append(f"Key `{key}`{required}: {' '.join(_list_paragraphs(inner))}")
    return [*blocks, "\n".join(f"- {fact}" for fact in facts)]


def _list_paragraphs(option: Option) -> list[str]:
    description = option["description"]
    paragraphs = [description] if isinstance(description, str) else description
    return [MARKUP.sub(r"`\1`", paragraph) for paragraph in paragraphs]


def _format_type(option: Option) -> str:
    if "elements" in option:
        return f"list of {PLURALS[option['elements']]}"
    return TYPES[option["type"]]


def _format_default(option: Option) -> str:
    if option.get("required"):
        return "Required"
    if is_computed(option):
        return "Default: as described above"
    default = option["default"]
    if default in ("", [], {}):
        return "Default: empty"
    return f"Default: `{default if isinstance(default, str) else json.dumps(default)}`"


def _wrap(paragraph: str) -> str:
    return textwrap.fill(paragraph, 120, break_long_words=False, break_on_hyphens=False)


if __name__ == "__main__":
    PAGE.write_text(format_page(), encoding="utf-8")
