# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The function of an operation, which steps call, has the options of its module."""

from __future__ import annotations

import importlib
import inspect

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils import operations
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import EFFECTS, LOOKS

OF_STEPS = sorted({*EFFECTS, *LOOKS} - {"client_config", "node_offline", "node_online", "fleet_plan"})


@pytest.mark.parametrize("name", OF_STEPS)
def test_a_named_argument_is_an_option_with_the_same_default(name):
    module = importlib.import_module(f"{operations.__name__}.{name}")
    parameters = inspect.signature(getattr(module, name)).parameters.values()
    named = {one.name: one.default for one in parameters if one.kind is one.KEYWORD_ONLY}
    options = {
        key: inspect.Parameter.empty if option.get("required") else option.get("default") or None
        for key, option in module.ARGUMENT_SPEC.items()
        if key in named or not any(one.kind is one.VAR_KEYWORD for one in parameters)
    }
    assert {key: default or None for key, default in named.items()} == options
