# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from contextlib import suppress
from dataclasses import astuple

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import disk, hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.epoch import Run
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside, is_hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

RUN = Run("orders", 5, "run-5", "alice@ops")


@pytest.fixture
def beside(tmp_path):
    (tmp_path / "install.yml").write_bytes(b"atlasdb: {}\r\n")
    return Beside(str(tmp_path / "install.yml"))


def test_a_hold_says_who_took_it_and_is_recognised_by_its_first_line_also_if_it_was_saved_on_windows(beside):
    text = hold.render(beside, RUN, "2026-03-01T00:00:00Z", "ab" * 32)
    assert text.startswith(b"# held by atlasdb.timelock\n")
    assert all(word in text for word in (b"orders", b"alice@ops", b"run-5", b" 5", b"2026-03-01", b"SELECT last_"))
    assert is_hold(text) and is_hold(b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n"))
    assert not any(map(is_hold, (b"", b"atlasdb: {}\n", b"\n" + text, b"# held by somebody else\n")))


@pytest.mark.parametrize("playbook", ["migrate.yml", "reverse.yml"])
def test_a_hold_says_whether_and_how_it_may_be_released_by_hand(beside, playbook, snapshot):
    text = hold.render(beside, Run(*astuple(RUN)[:-1], playbook), "2026-03-01T00:00:00Z", "ab" * 32).decode()
    assert text.replace(os.path.dirname(beside.path), "DIR") == snapshot


@pytest.mark.parametrize("playbook", ["migrate", "rehearse", "repair", "reverse", "rename_namespace", "server_list"])
def test_a_hold_names_resume_and_abort_and_has_a_checklist_only_for_a_migration_or_a_rehearsal(beside, playbook):
    run = Run(*astuple(RUN)[:-1], f"{playbook}.yml")
    hold.take(beside, run, {"pids": []}, was_running=False)
    text = disk.read(beside.path)
    assert b"atlasdb.timelock.resume" in text and b"atlasdb.timelock.abort" in text
    assert (b" mv " in text) == (playbook in ("migrate", "rehearse"))
    assert b"status" not in text, "it needs a playbook"
    disk.move(hold.read_marker(beside)["kept"], beside.path)
    assert hold.retake(beside, hold.read_marker(beside), None)
    assert disk.read(beside.path) == text


@pytest.mark.parametrize("writes_before_death", [0, 1, 2, 3])
def test_a_repair_withdraws_the_checklist_of_an_earlier_hold_which_stays_intact_wherever_it_dies(
    beside, monkeypatch, writes_before_death
):
    hold.take(beside, RUN, {"pids": []}, was_running=False)
    replace, written = os.replace, []

    def replace_until_death(source, target):
        if len(written) == writes_before_death:
            raise KeyboardInterrupt
        written.append(replace(source, target))

    with monkeypatch.context() as patch, suppress(KeyboardInterrupt):
        patch.setattr(os, "replace", replace_until_death)
        hold.withdraw_checklist(beside)
    assert len(written) == writes_before_death
    assert hold.is_intact(beside, hold.read_marker(beside))

    hold.withdraw_checklist(beside)
    assert b"atlasdb.timelock.resume" in disk.read(beside.path) and b" mv " not in disk.read(beside.path)
    assert hold.read_marker(beside)["hold_sha256"] == disk.sha256(disk.read(beside.path))
    assert not hold.withdraw_checklist(beside)


def test_a_link_that_has_come_in_the_place_of_a_hold_is_not_replaced(beside):
    hold.take(beside, RUN, {"pids": []}, was_running=False)
    marker = hold.read_marker(beside)
    os.unlink(beside.path)
    os.symlink(marker["kept"], beside.path)
    with pytest.raises(Refusal, match="hold-impossible"):
        hold.retake(beside, marker, None)
    assert os.readlink(beside.path) == marker["kept"]


def test_a_kept_file_is_never_overwritten(beside, tmp_path):
    kept = tmp_path / f".install.yml.timelock-kept-{disk.sha256(disk.read(beside.path))[:16]}"
    kept.write_bytes(b"something else")
    assert refused(hold.take, beside, RUN, {"pids": []}, was_running=False).code == "config-changed"
    assert kept.read_bytes() == b"something else"
    assert not is_hold(disk.read(beside.path)) and hold.read_marker(beside) is None


def test_a_file_that_changes_while_it_is_being_held_is_not_lost(beside, monkeypatch, tmp_path):
    written = disk.write_json

    def and_then_an_editor_saves(path, value):
        written(path, value)
        (tmp_path / "install.yml").write_bytes(b"atlasdb: {edited: true}\n")

    monkeypatch.setattr(disk, "write_json", and_then_an_editor_saves)
    assert refused(hold.take, beside, RUN, {"pids": []}, was_running=False).code == "config-changed"
    assert disk.read(beside.path) == b"atlasdb: {edited: true}\n"
    assert hold.read_marker(beside) is None


def test_a_damaged_marker_is_refused(beside, tmp_path):
    for text in ("", "[]", '{"service": "orders"}'):
        (tmp_path / ".install.yml.timelock-held").write_text(text)
        assert refused(hold.read_marker, beside).code == "config-changed"
