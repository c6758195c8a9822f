# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One lab with the real TimeLock for all stories, and the count of what its checker has read."""

from __future__ import annotations

import logging
import sys
from pathlib import Path

import pytest

from lab.journal import read_folder
from lab.real import jars, ledger
from lab.real.lab import RealLab

# The stories use what the integration tests share, and pytest imports a file without its folder.
sys.path[:0] = [str(Path(__file__).parent), str(Path(__file__).parents[1] / "integration")]
pytest.register_assert_rewrite("support.fleets.fleet")

OLDEST_CLIENT = (0, 210, 2)


def pytest_sessionstart():
    if (jars.client_version() or OLDEST_CLIENT) < OLDEST_CLIENT:
        pytest.exit("The lab's service needs AtlasDB 0.210.2 or later, and CLIENT_JARS has an older one.", 2)


def pytest_configure(config):
    config.addinivalue_line("markers", "long(part): the shared code marks parameters of integration tests with it")


@pytest.fixture(scope="session")
def lab(tmp_path_factory):
    made = RealLab.up(tmp_path_factory.mktemp("lab"), [])
    try:
        yield made
    finally:
        made.down()
    journals = read_folder(made.layout.journal)
    of_timelock = sum(len(requests) for requests in journals if requests.origin.mode == "timelock")
    total = sum(map(len, journals))
    logging.getLogger("story").info(f"{total:,} requests checked, {of_timelock:,} of them to TimeLock")
    writes = sum(ledger.judge(made.layout.journal, name).writes for name in made.services)
    logging.getLogger("story").info(f"{writes:,} acknowledged writes checked")
