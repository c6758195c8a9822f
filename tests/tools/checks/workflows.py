# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check of the GitHub workflows. actionlint comes from conda-forge, like the lab's programs that Debian lacks."""

from __future__ import annotations

from checks import conda_forge
from checks.outcome import Log

ACTIONLINT = "actionlint==1.7.12"


def actionlint(log: Log) -> None:
    """Lint every workflow in .github/workflows, and the shell commands in it."""
    log.run(conda_forge.install(ACTIONLINT, "actionlint"), "-no-color")
