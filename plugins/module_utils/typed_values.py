# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one place where the text of a role variable becomes a boolean or a number.

After -e NAME=VALUE every value is text, and so are many in an INI inventory. The text "false" is true in a condition.
Nothing here refuses a value: the plan does that, and shows the value as it was written.
"""

from __future__ import annotations

from math import isfinite
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean


def to_boolean(value: Any, default: bool) -> bool:
    """Return the boolean that ``value`` stands for, by the words that Ansible's modules accept.

    Any other value gives the ``default``, so that a slip of the pen switches nothing on or off.
    """
    try:
        return bool(boolean(value))
    except TypeError:
        return default


def to_number(value: Any) -> Any:
    """Return the number that ``value`` stands for, as an int if it is whole. Any other value is returned as it is."""
    if isinstance(value, str):
        try:
            # A float would round a large number, such as a distance between timestamps.
            return int(value)
        except ValueError:
            value = _parse_float(value)
    if isinstance(value, float) and value.is_integer():
        return int(value)
    return value


def _parse_float(text: str) -> float | str:
    try:
        number = float(text)
    except ValueError:
        return text
    return number if isfinite(number) else text


def to_numbers(value: Any) -> Any:
    """Return the list of numbers that a list, one number or text such as "1,5" stands for, or else the ``value``."""
    if isinstance(value, str):
        value = value.strip("[] ").split(",")
    elif isinstance(value, (int, float)):
        value = [value]
    return [to_number(part) for part in value] if isinstance(value, list) else value


def is_count(value: object) -> bool:
    """Return whether ``value`` is a whole number from 1 up. Python takes true for such a number, and this does not."""
    return isinstance(value, int) and not isinstance(value, bool) and value >= 1
