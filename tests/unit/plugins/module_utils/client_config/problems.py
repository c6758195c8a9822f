# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The problems of a configuration, in a form that is short to compare."""

from __future__ import annotations


def pairs(config) -> list[tuple[str, str]]:
    """Return the code and the finding of each problem of a ClientConfig."""
    return [(problem.code, problem.found) for problem in config.problems]


def codes(config) -> list[str]:
    """Return the code of each problem of a ClientConfig."""
    return [problem.code for problem in config.problems]
