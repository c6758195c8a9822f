# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For all tests: their environment, seed and order, and which skips CI accepts."""

from __future__ import annotations

import gc
import os
import random
import sys
from collections.abc import Generator
from pathlib import Path

import pytest
from hypothesis import settings

from run import enter_environment

enter_environment()

SEED = os.environ["FIRST_SEED"]
"""What drawn tests begin with."""

# Neither has a time limit. The few examples are always the same, since the tests of guards rely on them.
settings.register_profile("few", settings.get_profile("ci"), max_examples=10)
settings.register_profile("drawn", settings.get_profile("ci"), derandomize=False, max_examples=40)
settings.load_profile("drawn")

# By default Python searches the objects of thousands of collected tests for garbage again and again.
gc.set_threshold(50_000)

EXCUSES = ("not permitted: ", "does not apply: ")
"""How the reason of a skip begins that no installation would mend. In CI, a test with any other reason fails."""


def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """Two for each processor, since fleets wait for half of their time. None for one file, which one would run."""
    files = {Path(argument.partition("::")[0]) for argument in config.args}
    return 0 if len(files) == 1 and files.pop().is_file() else 2 * (os.process_cpu_count() or 1)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if config.option.hypothesis_profile != "few":
        config.option.hypothesis_seed = config.option.hypothesis_seed or SEED


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if terminalreporter.stats.keys() & {"failed", "error"}:
        terminalreporter.write_line(f"To draw the same cases again, set FIRST_SEED={SEED}.")


# Before pytest groups tests by their fixtures' parameters: a later shuffle starts a server for nearly every test.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if item.nodeid.startswith("tests/unit/"):
            item.add_marker("quick")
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
        has_no_build = sys.version_info >= (3, 15) and "cassandra" in reason
        if not reason.startswith(EXCUSES) and not has_no_build:
            report.outcome, report.longrepr = "failed", f"CI may not skip this test: {reason}"
