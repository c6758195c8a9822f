# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A configuration's unquoted values as Jackson 2.17 gives them to AtlasDB, which types them before it wants a text."""

from __future__ import annotations

import re

import yaml

from lab.node.failures import ConfigurationRefused

TYPES = {
    "bool": r"true|True|TRUE|yes|Yes|YES|on|On|ON|false|False|FALSE|no|No|NO|off|Off|OFF",
    "null": r"~|null|Null|NULL|",
    "int": r"[-+]?(0b[01_]+|0x[0-9a-fA-F_]+|0[0-7_]*|[1-9][0-9_]*)",
    "float": r"[-+]?([0-9][0-9_]*\.[0-9_]*|\.[0-9_]+|[0-9][0-9_]*(?=[eE]))([eE][-+]?[0-9]+)?",
}
"""All else is text, also what YAML takes for a date or a number to the base of 60."""


class Loader(yaml.SafeLoader):
    yaml_implicit_resolvers: dict[str | None, list[tuple[str, re.Pattern[str]]]] = {}


for _name, _written in TYPES.items():
    Loader.add_implicit_resolver(f"tag:yaml.org,2002:{_name}", re.compile(rf"(?:{_written})$"), None)


def text(value: object) -> str:
    """The text that AtlasDB makes of a value: `true` of `yes`, `8` of `010`, `1.5` of `1.50`."""
    return str(value).lower() if isinstance(value, bool) else "" if value is None else str(value)


def flag(value: object) -> bool:
    """The boolean that AtlasDB makes of a value. Raises ConfigurationRefused."""
    if isinstance(value, str) and value.strip() in ("true", "True", "TRUE", "false", "False", "FALSE"):
        return value.strip().lower() == "true"
    if isinstance(value, (bool, int)):
        return bool(value)
    raise ConfigurationRefused(f'Cannot deserialize value of type `boolean` from "{value}"')
