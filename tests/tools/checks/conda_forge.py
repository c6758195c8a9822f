# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Programs that a check needs from conda-forge."""

from __future__ import annotations

import sys
from pathlib import Path

from checkout import ROOT
from checks.outcome import Failed, Skipped
from checks.passed import in_ci


def install(package: str, program: str) -> Path:
    """Return the program's path in the user's cache. Raises Skipped if it cannot be installed, and Failed in CI."""
    # The checks are started with only tests/tools on the path.
    sys.path.append(str(ROOT / "tests"))
    from lab.hosts import conda, image

    try:
        return conda.installed(package) / "bin" / program
    except image.NotAvailable as reason:
        raise (Failed if in_ci() else Skipped)(str(reason)) from None
