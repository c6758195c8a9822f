# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For all tests: the examples of properties, the order of tests, and which skips CI accepts."""

from __future__ import annotations

import os
import random
from collections.abc import Generator

import pytest
from hypothesis import settings

# As on a build server, wherever they run: the same examples each time, without a time limit.
settings.register_profile("few", settings.get_profile("ci"), max_examples=10)
settings.load_profile("ci")

EXCUSES = ("not permitted: ", "does not apply: ")
"""How the reason of a skip begins that no installation would mend. In CI, a test with any other reason fails."""


# Before pytest groups tests by their fixtures' parameters: a later shuffle starts a server for nearly every test.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    if seed := os.environ.get("SHUFFLE"):
        random.Random(seed).shuffle(items)
        items.sort(key=lambda item: item.path)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    _fail_needless_skip(report)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    _fail_needless_skip(report)
    return report


def _fail_needless_skip(report: pytest.TestReport | pytest.CollectReport) -> None:
    if os.environ.get("CI") == "true" and report.skipped and isinstance(report.longrepr, tuple):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if not reason.startswith(EXCUSES):
            report.outcome, report.longrepr = "failed", f"CI may not skip this test: {reason}"
