# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The roles' options as their ``meta/argument_specs.yml`` declare them, and their values in the declared type.

Ansible does not convert a role's variables, even where it validates them. The specs are read on import, which is once a
run: see preload.py.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.typed_values import to_boolean, to_number, to_numbers
from .internal_variables import COLLECTION, read_yaml

OptionSpec = dict[str, Any]
"""The declaration of one option in a role's argument spec."""


def _read_role_options(*roles: str) -> dict[str, OptionSpec]:
    specs = [read_yaml(COLLECTION / "roles" / role / "meta/argument_specs.yml")["argument_specs"] for role in roles]
    return {name: option for spec in specs for entry in spec.values() for name, option in entry["options"].items()}


HANDOVER_OPTIONS = _read_role_options("atlasdb", "timelock")
OPTIONS = {**_read_role_options("timelock_server", "timelock_workflow"), **HANDOVER_OPTIONS}
TYPED_OPTIONS = {
    name: option
    for name, option in OPTIONS.items()
    if option["type"] in ("bool", "int", "float") or option.get("elements") == "int"
}
"""The options that are a boolean, a number or a list of numbers."""


def convert_option(name: str, value: Any) -> Any:
    """Return the ``value`` of the option ``name`` as the boolean, number or list of numbers that is declared for it.

    Null and empty text give the option's default.
    """
    option = TYPED_OPTIONS[name]
    if value is None or value == "":
        return option["default"]
    if option["type"] == "bool":
        return to_boolean(value, option["default"])
    if option["type"] == "list":
        return to_numbers(value)
    return to_number(value)


def read_option(variables: Mapping[str, Any], name: str) -> Any:
    """Return the option ``name`` among a host's ``variables`` in its declared type, or its default if it is unset."""
    return convert_option(name, variables.get(name))
