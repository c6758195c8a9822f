# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A patch turns the old files into the new ones, and has no secret."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.patch import FileChange, write_patch
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import MASK

OLD, NEW = "a: 1\nleader:\n  quorumSize: 2\nz: 1\n", "a: 1\nz: 1\ntimelock: {}\n"
SEVERAL_LINES = "password: |\n  hunter22\n  hunter23\n"
PEM = "pem: |\n  -----BEGIN PRIVATE KEY-----\n  hunter22\n  hunter23\n  -----END PRIVATE KEY-----\n"
SHAPES = {
    "plain": lambda text: text,
    "CRLF": lambda text: text.replace("\n", "\r\n"),
    "no final newline": str.rstrip,
    "not ASCII": lambda text: "\ufeff# Zürich\u2028# 東京\x85\n" + text.replace("timelock", "tímelock"),
    "below a secret of several lines": lambda text: SEVERAL_LINES + text,
    "below a private key": lambda text: PEM + text,
}


def patch_of(tmp_path, old, new):
    write_patch(str(tmp_path / "patch"), [FileChange("install.yml", "the title", old.encode(), new.encode())])
    return (tmp_path / "patch").read_bytes().decode()


def apply(tmp_path, old, patch):
    file = tmp_path / "any name"
    file.write_bytes(old.encode())
    subprocess.run(["patch", "--force", file], input=patch.encode(), check=True)
    return file.read_bytes().decode()


@pytest.mark.parametrize("shape", SHAPES.values(), ids=SHAPES)
@pytest.mark.parametrize("texts", [(OLD, NEW), (NEW, OLD)], ids=["migration", "rollback"])
def test_a_patch_gives_exactly_the_new_file(tmp_path, shape, texts):
    old, new = map(shape, texts)
    patch = patch_of(tmp_path, old, new)
    assert apply(tmp_path, old, patch) == new and "hunter" not in patch and MASK not in patch


@pytest.mark.parametrize(
    ("old", "new", "secrets"),
    [
        ("leader:\n  keyStorePassword: hunter22\nz: 1\n", "z: 1\n", ["hunter22"]),
        ("password: hunter22\n", "password: hunter23\n", ["hunter22", "hunter23"]),
        (f"a: 1\n{SEVERAL_LINES}z: 1\n", "a: 1\nz: 1\n", SEVERAL_LINES.splitlines()),
    ],
    ids=["removed", "changed", "several lines"],
)
def test_a_patch_that_changes_a_secret_applies_once_that_is_written_in(tmp_path, old, new, secrets):
    advice, patch = patch_of(tmp_path, old, new).split("\n", 1)
    assert "Write the real value" in advice and "hunter" not in patch
    for secret in secrets:
        patch = patch.replace(MASK, secret, 1)
    assert apply(tmp_path, old, patch) == new


def test_a_patch_of_two_files_applies_in_their_folder(tmp_path):
    changes = [FileChange(name, name, OLD.encode(), f"{NEW}# {name}\n".encode()) for name in ("a b.yml", "run.yml")]
    for change in changes:
        (tmp_path / change.name).write_bytes(change.before)
    write_patch(str(tmp_path / "patch"), changes)
    subprocess.run(["patch", "--force", "-p1", "-i", "patch"], cwd=tmp_path, check=True)
    assert [(tmp_path / change.name).read_bytes() for change in changes] == [change.after for change in changes]
    assert (tmp_path / "patch").stat().st_mode & 0o777 == 0o600


def test_no_change_removes_the_patch_and_a_missing_folder_is_no_error(tmp_path):
    patch_of(tmp_path, OLD, NEW)
    write_patch(str(tmp_path / "patch"), [FileChange("install.yml", "", b"a: 1\n", b"a: 1\n")])
    write_patch(str(tmp_path / "missing/patch"), [FileChange("install.yml", "", b"a: 1\n", b"a: 2\n")])
    assert list(tmp_path.iterdir()) == []
