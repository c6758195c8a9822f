# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.epoch import Run, obey, read_epoch
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


def test_a_node_that_obeys_one_service_refuses_the_run_of_another(tmp_path):
    beside = Beside(str(tmp_path / "install.yml"))
    obey(beside, Run("orders", 9, "a", "alice"))
    assert refused(obey, beside, Run("billing", 10, "a", "alice")).code == "inventory-node-shared"
    assert read_epoch(beside) == {"service": "orders", "epoch": 9, "run_id": "a"}
