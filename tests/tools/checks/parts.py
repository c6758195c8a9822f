# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parts of `make test-long`, which docs/development.md describes. `@pytest.mark.long("NAME")` joins one."""

from __future__ import annotations

PARTS = ("hosts", "kubernetes", "cassandra", "faults", "kills", "draws", "pairs", "lab", "slow", "oldest")

WAITING = ("slow",)
"""Their tests mostly wait, so they run beside the other parts."""

DEALT_SINGLY = ("draws", "kills", "kubernetes", "pairs")
"""Most of their time is spent in a few files, whose tests must be dealt out singly to use all processors."""
