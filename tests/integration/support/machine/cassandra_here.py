# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether real Cassandra can be had here: where it cannot, its tests are skipped."""

from __future__ import annotations

import os

import pytest

from lab.cassandra import distribution
from support.faults.samples import some

_NAMED = os.environ.get("LAB_CASSANDRA", "").split()
_OLDER = some(("2.2", "palantir"))
_LATER = some(("4.1", "5.0"), 0)
"""AtlasDB does not run on these, so they are tried only with ALL_CASES."""


def _versions(*others: str) -> list:
    """Parameters of a fixture: the usual version, and others for the long command; or those that LAB_CASSANDRA names.

    Pytest groups tests by the position of a parameter, so each list begins as the longer ones do.
    """
    long = pytest.mark.long("cassandra")
    return _NAMED or [distribution.DEFAULT_VERSION, *(pytest.param(version, marks=long) for version in others)]


USUAL = _versions()
OF_ATLASDB = _versions(*_OLDER)
"""Those that AtlasDB runs on."""
VERSIONS = _versions(*_OLDER, *_LATER)


def require(version: str = distribution.DEFAULT_VERSION) -> str:
    """The version, with its jars in the cache; else skips the test with the reason."""
    reason = distribution.why_not(version)
    if reason is not None:
        pytest.skip(reason)
    return version
