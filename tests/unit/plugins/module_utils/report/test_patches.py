# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts get a patch at the end of a run, and how the run names the patches."""

from __future__ import annotations

import re
from base64 import b64encode

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.switching import PUT_BACK, REVERSED, SWITCHED
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.patches import leave_patches

FILE = {"path": "/srv/install.yml", "before_b64": "YTogMQo=", "after_b64": "YTogMgo="}


def leave(folder, run_id, changed_by, nodes=("one",), record=None):
    plan = {"run_id": run_id, "refused": False, "services": {"orders": {"nodes": list(nodes), "record": record}}}
    snapshot = {"content": {"last_change": {"run_id": changed_by, "files": [FILE]}}}
    return leave_patches(str(folder), plan, lambda node: {} if node == "workload" else snapshot)


def test_one_line_names_the_patches_of_all_hosts_and_another_those_of_workloads(tmp_path, snapshot):
    (tmp_path / "r1.workload.patch").touch()
    hosts, workloads = leave(tmp_path, "r1", "r1", ["workload", *(f"n{number}.example" for number in range(200))])
    assert len(list(tmp_path.iterdir())) == 201
    assert hosts.endswith(f" {tmp_path}/r1.n0.example.patch") and workloads.endswith(f" {tmp_path}/r1.workload.patch")
    assert [line.replace(str(tmp_path), "DIR") for line in (hosts, workloads)] == snapshot


def leave_own(folder, new_files):
    """The lines of a run that has given each node its text in ``new_files``, in a folder of its own."""

    def get_snapshot(node):
        file = {**FILE, "path": f"/{node}/install.yml", "after_b64": b64encode(new_files[node].encode())}
        return {"config": {"mode": "timelock"}, "content": {"last_change": {"run_id": "r1", "files": [file]}}}

    return leave_patches(str(folder), {"run_id": "r1", "services": {"orders": {"nodes": [*new_files]}}}, get_snapshot)


def test_nodes_with_the_same_change_share_one_patch_which_names_them(tmp_path):
    (line,) = leave_own(tmp_path, {"a": "a: 2\n", "b": "a: 3\n", "c": "a: 2\n"})
    a, b, c = sorted(tmp_path.iterdir())
    assert re.search(rf"{re.escape(str(a))} \D*1\b", line) and c.samefile(a)
    assert re.search("(?m)^# .* a, c: ", a.read_text()) and re.search("(?m)^# .* b: ", b.read_text())


def test_a_node_that_was_to_change_and_is_unread_at_the_end_is_said_to_lack_its_patch(tmp_path, snapshot):
    plan = {"run_id": "r1", "services": {"orders": {"nodes": ["a", "b"], "diffs": {"a": "+x", "b": ""}}}}
    (line,) = leave_patches(str(tmp_path), plan, lambda _node: {"unreachable": True})
    assert line == snapshot


def test_only_the_nodes_whose_patch_could_not_be_written_are_said_to_lack_one(tmp_path, snapshot):
    too_long = "b" * 250
    lacking, written = leave_own(tmp_path, {"a": "a: 2\n", too_long: "a: 3\n", "unchanged": "a: 1\n"})
    assert lacking.replace(too_long, "NAME").replace(str(tmp_path), "DIR") == snapshot
    assert written.endswith(f" {tmp_path}/r1.a.patch")


@pytest.mark.parametrize(
    ("how", "digest", "sibling_has_patch", "is_said"),
    [
        (SWITCHED, "new", False, True),
        (SWITCHED, "new", True, False),
        (PUT_BACK, "new", False, False),
        (REVERSED, "as planned", False, False),
    ],
)
def test_a_changed_workload_is_said_to_lack_its_patch(tmp_path, how, digest, sibling_has_patch, is_said, snapshot):
    if sibling_has_patch:
        (tmp_path / "r1.twin.patch").touch()
    service = {"nodes": ["web"], "digests": {"web": "as planned"}, "siblings": {"web": [{}], "twin": [{}]}}
    probe = {"workload": {"name": "deployment/web"}, "switched": {"how": how, "run_id": "r1"}}
    plan = {"run_id": "r1", "services": {"orders": service}}
    lines = leave_patches(str(tmp_path), plan, lambda _node: {"digest": digest, "probe": probe})
    assert len(lines) == is_said and lines == snapshot


def test_the_next_run_leaves_the_patch_of_a_killed_one_and_a_third_leaves_none(tmp_path):
    (tmp_path / "r1.jsonl").touch()
    assert leave(tmp_path, "r2", "r1") and not leave(tmp_path, "r3", "r1")
    assert [path.name for path in tmp_path.glob("*.patch")] == ["r2.one.patch"]


def test_a_change_from_another_controller_gets_a_patch_only_if_its_run_has_left_the_lock(tmp_path):
    assert not leave(tmp_path, "r2", "r1")
    assert leave(tmp_path, "r2", "r1", record={"holder": {"run_id": "r1"}})
