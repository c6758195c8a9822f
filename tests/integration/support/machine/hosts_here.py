# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether hosts with a root of their own can be had here: where they cannot, their tests are skipped, by reason."""

from __future__ import annotations

import pytest

from lab.hosts import image


def require() -> None:
    """Skips the test with the reason."""
    reason = image.why_not()
    if reason is not None:
        pytest.skip(reason if image.may() else f"not permitted: {reason}")
