# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.rewriting import (
    CHANGED,
    SAME,
    UNDONE,
    classify_rewrite,
)

EMBEDDED = b"atlasdb:\n  leader: {quorumSize: 1}\n  pool: 8\n"
TIMELOCK = b"atlasdb:\n  timelock: {client: orders, servers: [tl-1]}\n  pool: 8\n"
RENAMED = TIMELOCK.replace(b"orders", b"sales")


@pytest.mark.parametrize(
    ("placed", "now", "former", "how"),
    [
        (TIMELOCK, b"# rendered at noon\n" + TIMELOCK.replace(b"orders", b"'orders'"), [EMBEDDED], SAME),
        (TIMELOCK, TIMELOCK.replace(b"8", b"9"), [EMBEDDED], CHANGED),
        (TIMELOCK, b"# no timelock yet\n" + EMBEDDED.replace(b"8", b"9"), [], UNDONE),
        (EMBEDDED, TIMELOCK, [], UNDONE),
        (RENAMED, TIMELOCK.replace(b"8", b"9"), [EMBEDDED, TIMELOCK], UNDONE),
        (RENAMED, RENAMED.replace(b"8", b"9"), [EMBEDDED, TIMELOCK, RENAMED], CHANGED),
    ],
)
def test_a_start_undoes_a_file_only_by_leading_back_to_where_the_node_was(placed, now, former, how):
    assert classify_rewrite(placed, now, former) == how
