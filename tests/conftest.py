# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is left to chance: the examples of properties, and the order of tests."""

from __future__ import annotations

import os
import random

import pytest
from hypothesis import settings

# As on a build server, wherever they run: the same examples each time, without a time limit.
settings.register_profile("few", settings.get_profile("ci"), max_examples=10)
settings.load_profile("ci")


# Before pytest groups tests by their fixtures' parameters: a later shuffle starts a server for nearly every test.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    if seed := os.environ.get("SHUFFLE"):
        random.Random(seed).shuffle(items)
        items.sort(key=lambda item: item.path)
