# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts get a patch at the end of a run, and how the run names the patches."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.report.patches import leave_patches

FILE = {"path": "/srv/install.yml", "before_b64": "YTogMQo=", "after_b64": "YTogMgo="}


def leave(folder, run_id, changed_by, nodes=("one",), record=None):
    plan = {"run_id": run_id, "refused": False, "services": {"orders": {"nodes": list(nodes), "record": record}}}
    snapshot = {"content": {"last_change": {"run_id": changed_by, "files": [FILE]}}}
    return leave_patches(str(folder), plan, lambda node: {} if node == "workload" else snapshot)


def test_one_line_names_the_patches_of_all_hosts_and_another_those_of_workloads(tmp_path):
    (tmp_path / "r1.workload.patch").touch()
    hosts, workloads = leave(tmp_path, "r1", "r1", ["workload", *(f"n{number}.example" for number in range(200))])
    assert hosts.startswith("Configuration management ") and len(list(tmp_path.iterdir())) == 201
    assert hosts.endswith(f"these patches: {tmp_path}/r1.n0.example.patch and 199 more beside it")
    assert workloads.endswith(f"unless the chart gets this patch: {tmp_path}/r1.workload.patch")


def test_the_next_run_leaves_the_patch_of_a_killed_one_and_a_third_leaves_none(tmp_path):
    (tmp_path / "r1.jsonl").touch()
    assert leave(tmp_path, "r2", "r1") and not leave(tmp_path, "r3", "r1")
    assert [path.name for path in tmp_path.glob("*.patch")] == ["r2.one.patch"]


def test_a_change_from_another_controller_gets_a_patch_only_if_its_run_has_left_the_lock(tmp_path):
    assert not leave(tmp_path, "r2", "r1")
    assert leave(tmp_path, "r2", "r1", record={"holder": {"run_id": "r1"}})
