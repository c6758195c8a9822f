# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Jinja filter through which the roles read each of their boolean and numeric variables."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from jinja2 import Undefined, pass_context
from jinja2.runtime import Context

from ..plugin_utils.inventory.option_types import convert_option


@pass_context
def typed(context: Context, name: str) -> Any:
    """Return the role variable ``name`` in its declared type. One that is undefined stays so."""
    value = context.resolve(name)
    return value if isinstance(value, Undefined) else convert_option(name, value)


class FilterModule:
    """The Jinja filter that reads a role variable in its declared type."""

    def filters(self) -> dict[str, Callable[..., object]]:
        return {"typed": typed}
