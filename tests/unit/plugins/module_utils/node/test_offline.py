# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is said of a process that outlives its stop."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.offline import _still_running


@pytest.mark.parametrize(("suspended", "do"), [([7], "kill -CONT 7"), ([], "atlasdb_stop_timeout")])
def test_a_suspended_process_is_told_from_a_slow_one(suspended, do):
    node = Mock(**{"probe.suspended.return_value": suspended})
    assert do in _still_running(node, Mock(pids=[7]), "").do
