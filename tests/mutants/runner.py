# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs single tests of pytest again and again in this process, whose code a mutant has changed."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path

import pytest
from hypothesis import Phase, settings

ROOT = Path(__file__).resolve().parents[2]


class Runner:
    """A plugin of pytest, which calls ``work`` in place of running the tests. The session's fixtures are kept."""

    def __init__(self, work: Callable[[Runner], None]) -> None:
        self._work = work
        self._has_failed = False
        self._session: pytest.Session

    def run(self, paths: Iterable[str]) -> None:
        """Collect the files of these ``paths`` that exist, and do the work."""
        files = sorted({str(file) for path in paths if (file := ROOT / path.partition("::")[0]).exists()})
        options = ["--hypothesis-profile=few", "-p", "no:cacheprovider", "-qq", "--tb=no", "--no-summary"]
        pytest.main([*options, *(files or [__file__])], plugins=[self])

    def select(self, path: str) -> list[pytest.Item]:
        """Return the tests that pytest's command line would take for ``path``."""
        return [item for item in self._session.items if f"{item.nodeid}::".startswith((f"{path}::", f"{path}["))]

    def fails(self, item: pytest.Item) -> bool:
        self._has_failed = False
        item.ihook.pytest_runtest_protocol(item=item, nextitem=self._session)
        return self._has_failed

    def pytest_collection(self) -> None:
        """Any failing example will do: the search for the smallest one takes seconds."""
        settings.register_profile("unshrunk", settings(), phases=(Phase.explicit, Phase.generate))
        settings.load_profile("unshrunk")

    def pytest_report_teststatus(self) -> tuple[str, str, str]:
        """Print nothing for a test."""
        return "", "", ""

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._has_failed |= report.when != "teardown" and report.failed

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        self._session = session
        self._work(self)
        return True
