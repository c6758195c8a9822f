# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node notes a run once, so a later call of the same run does not undo what its hold has noted."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.epoch import Run, obey, read_epoch
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside


def test_the_playbook_of_a_hold_stays_until_a_later_run_comes(tmp_path):
    beside = Beside(str(tmp_path / "install.yml"))
    obey(beside, Run("orders", 9, "a", "alice", "reverse.yml"), holds=True)

    obey(beside, Run("orders", 9, "a", "alice"))
    assert read_epoch(beside) == {"service": "orders", "epoch": 9, "run_id": "a", "playbook": "reverse.yml"}

    obey(beside, Run("orders", 10, "b", "bob"))
    assert read_epoch(beside) == {"service": "orders", "epoch": 10, "run_id": "b"}
