# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check of the GitHub workflows. actionlint comes from conda-forge, like the lab's programs that Debian lacks."""

from __future__ import annotations

import sys
from pathlib import Path

from checkout import ROOT
from checks.outcome import Failed, Log, Skipped
from checks.passed import in_ci

ACTIONLINT = "actionlint==1.7.12"


def actionlint(log: Log) -> None:
    """Lint every workflow in .github/workflows, and the shell commands in it."""
    log.run(install_actionlint(), "-no-color")


def install_actionlint() -> Path:
    """Return the path of actionlint in the user's cache. Raises Skipped if it cannot be installed, and Failed in CI."""
    # The checks are started with only tests/tools on the path.
    sys.path.append(str(ROOT / "tests"))
    from lab.hosts import conda, image

    try:
        return conda.installed(ACTIONLINT) / "bin/actionlint"
    except image.NotAvailable as reason:
        raise (Failed if in_ci() else Skipped)(str(reason)) from None
