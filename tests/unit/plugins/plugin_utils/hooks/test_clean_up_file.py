# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A task file that the controller lacks, or cannot load, is found before a run needs it."""

from __future__ import annotations

import re

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.fleet_plan import _is_task_file_absent
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import stamp_now
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.hooks.clean_up import refuse_unloadable_clean_up


@pytest.mark.parametrize(
    ("content", "is_refused"), [("- debug: {}", False), ("", False), ("a: b", True), ("- [", True), (None, True)]
)
def test_a_clean_up_is_refused_unless_ansible_finds_a_list_of_tasks(
    tmp_path, monkeypatch, content, is_refused, snapshot
):
    file = tmp_path / "tasks/clean_up.yml"
    file.parent.mkdir()
    if content is not None:
        file.write_text(content)
    monkeypatch.chdir(file.parent)
    for name in (str(file), file.name):
        refusal = refuse_unloadable_clean_up(name, DataLoader())
        assert (refusal is not None) == is_refused
        if refusal:
            assert re.search(f"timelock_cleanup_tasks .*{re.escape(name)}", refusal.found)
            assert refusal.found.replace(str(tmp_path), "DIR").partition("YAML")[0] == snapshot


def test_a_file_counts_as_absent_only_on_the_controller(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "here.yml").touch()
    paths = [f"{tmp_path}/here.yml", "~/here.yml", "here.yml", "gone.yml", "~/gone.yml", str(tmp_path), "/a\0b"]
    on_controller = [{"look": None}, {"look": {"taken": stamp_now()}}]
    assert [path for path in paths if _is_task_file_absent(on_controller, path)] == paths[3:]

    on_delegate = [{"look": {"taken": {**stamp_now(), "boot_id": "of the controller"}}}]
    assert not any(_is_task_file_absent(on_delegate, path) for path in paths)
