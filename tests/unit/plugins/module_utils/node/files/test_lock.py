# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A repeated call of a node module meets its own earlier attempt at the node's lock."""

from __future__ import annotations

from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import lock
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal


@pytest.mark.parametrize("call", ["first", "second", None])
def test_only_the_same_call_waits_beyond_the_timeout_and_reports_what_the_attempt_has_done(tmp_path, monkeypatch, call):
    beside, clock, result = Beside(str(tmp_path / "install.yml")), SimpleNamespace(now=0), {"changed": False}
    with ExitStack() as attempt:

        def sleep(_seconds):
            clock.now += 10
            if clock.now == 300:
                attempt.close()

        monkeypatch.setattr(lock, "time", SimpleNamespace(monotonic=lambda: clock.now, sleep=sleep))
        first = lock.NodeModuleCall("run", 60, "first")
        attempt.enter_context(lock.node_lock(beside, first, {"changed": True, "started": True}))
        if call != "first":
            second = lock.NodeModuleCall("run", 60, call)
            with pytest.raises(Refusal, match=" 60 s"), lock.node_lock(beside, second, result):
                pass
        with lock.node_lock(beside, lock.NodeModuleCall("run", 600 if call != "first" else 60, call), result):
            assert clock.now == 300
    assert result == ({"changed": True, "started": True} if call == "first" else {"changed": False})
