# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For the tests of the report's page."""

from __future__ import annotations

import functools
from collections.abc import Iterator

import jinja2
import pytest
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.report_page import page


@pytest.fixture(scope="module", autouse=True)
def _template_is_compiled_once(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """A run makes one page. The tests make many, and would spend most of their time compiling."""
    cache = jinja2.FileSystemBytecodeCache(str(tmp_path_factory.mktemp("templates")))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(page, "Environment", functools.partial(jinja2.Environment, bytecode_cache=cache))
        yield
