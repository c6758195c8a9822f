# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""CI does not pass with a test that was skipped for something that could be installed."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

TESTS = """\
import pytest

@pytest.fixture
def server():
    pytest.skip("not installed: haproxy")

def test_in_a_fixture(server): ...

def test_in_the_test():
    pytest.skip("java is not installed")

@pytest.mark.skipif(True, reason="needs a PostgreSQL with TLS")
def test_by_a_mark(): ...

@pytest.mark.skipif(True, reason="not permitted: a mount")
def test_without_the_right(): ...

def test_of_another_version():
    pytest.skip("does not apply: this version has no Thrift")
"""
FOR_A_PROGRAM = {"test_in_a_fixture", "test_in_the_test", "test_by_a_mark", "test_whole_file.py"}


@pytest.mark.parametrize(("ci", "failing"), [("true", FOR_A_PROGRAM), ("", set())], ids=["in CI", "elsewhere"])
def test_a_skip_for_a_missing_program_fails_in_ci_alone(tmp_path, ci, failing):
    shutil.copy(Path(__file__).parents[2] / "conftest.py", tmp_path)
    (tmp_path / "test_some.py").write_text(TESTS)
    (tmp_path / "test_whole_file.py").write_text("import pytest\npytest.importorskip('not_installed')\n")
    settings = {key: value for key, value in os.environ.items() if not key.startswith("PYTEST_")} | {"CI": ci}
    command = [sys.executable, "-m", "pytest", "-q", "-rfE", "--continue-on-collection-errors"]

    done = subprocess.run(command, cwd=tmp_path, env=settings, capture_output=True, text=True, check=False)

    assert set(re.findall(r"^(?:FAILED|ERROR) (?:\S+::)?(\S+)", done.stdout, re.MULTILINE)) == failing, done.stdout
    assert f"{6 - len(failing)} skipped" in done.stdout
    assert (done.returncode != 0) == bool(failing)
