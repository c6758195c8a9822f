# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Programs of Debian that tests need: where one is missing, its tests are skipped."""

from __future__ import annotations

import pytest

from lab.poolers import program


def require(*names: str) -> None:
    missing = [name for name in names if program(name) is None]
    if missing:
        pytest.skip(f"not installed: {', '.join(missing)}")
