# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A held node is started, with real files and a real process."""

from __future__ import annotations

import shlex

import pytest

from nodes.test_node_modules import done, make, refused

pytestmark = pytest.mark.quick

__all__ = ["make"]


def is_held(host) -> bool:
    return host.config.read_bytes().startswith(b"# held by") and not host.is_serving()


def test_a_held_node_is_started_to_see_it_fail_and_a_hold_that_does_not_hold_is_refused(make):
    held = make().up()
    done(held.offline())
    assert [proof["kind"] for proof in done(held.offline(state="tried"))["proofs"]] == ["hold", "process"]
    copy = held.folder / "copy.yml"
    copy.write_bytes(held.old)
    elsewhere = held.service["start_command"].replace(str(held.config), str(copy))
    refused(held.offline(state="tried", service={"start_command": elsewhere}), "hold-impossible")
    assert is_held(held)
    rendering = shlex.join(["sh", "-c", 'cp "$0" "$1"; false', str(copy), str(held.config)])
    refused(held.offline(state="tried", service={"start_command": rendering}), "config-rewritten")
    assert is_held(held)


def test_systemd_does_not_start_a_held_node_whatever_its_file_says(make):
    held = make("systemd")
    done(held.stage())
    done(held.offline(state="held"))
    held.config.write_bytes(held.old)
    assert held.start_by_manager() != 0
