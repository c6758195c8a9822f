# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Another list of TimeLock's servers in a configuration for TimeLock, and nothing else."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.server_list import replace_servers
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import to_timelock
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal

RIGHT = ["https://tl-1:8421", "https://tl-2:8421", "https://tl-4:8421"]


@pytest.mark.parametrize("version", ["0.905.0", "0.60.0"])
@pytest.mark.parametrize("runtime", [None, "atlas:\n  sweep: {enabled: true}\n"])
def test_the_files_are_those_that_the_right_list_would_have_given_at_once(postgres, timelock, version, runtime):
    text = f"# ours\n{postgres}"
    before = to_timelock(text, runtime, version=version, timelock=timelock)
    expected = to_timelock(text, runtime, version=version, timelock=replace(timelock, servers=RIGHT))
    done = replace_servers(before.install_text, before.runtime_text, RIGHT, version=version)
    assert (done.install_text, done.runtime_text) == (expected.install_text, expected.runtime_text)
    assert done.changed_files == ["install" if runtime is None or version == "0.60.0" else "runtime"]
    assert replace_servers(done.install_text, done.runtime_text, RIGHT[::-1], version=version).changed_files == []


def test_a_list_in_any_style_is_replaced(postgres, timelock):
    flow = "  timelock: {serversList: {servers: [https://x:1], sslConfiguration: {trustStorePath: t}}}\n"
    done = replace_servers(postgres + flow, None, RIGHT, version="0.905.0").install_text
    assert "https://x:1" not in done and done.endswith("sslConfiguration: {trustStorePath: t}}}\n")


@pytest.mark.parametrize("indent", [None, 2])
def test_a_file_of_json_stays_json_where_the_list_is_the_only_key_of_its_block(postgres, indent):
    tree = yaml.safe_load(postgres + "  timelock: {serversList: {servers: [https://x:1]}}\n")
    done = replace_servers(json.dumps(tree, indent=indent), None, RIGHT, version="0.905.0").install_text
    assert json.loads(done)["atlasdb"]["timelock"] == {"serversList": {"servers": RIGHT}}


def test_a_list_under_an_anchor_that_is_used_elsewhere_is_refused_with_its_file_and_line(postgres):
    text = postgres + "  timelock: &ours {serversList: {servers: [https://x:1]}}\nmonitor: *ours\n"
    line = postgres.count("\n") + 1
    with pytest.raises(Refusal, match=rf"&ours.*\b{line}\b.*/etc/orders.yml"):
        replace_servers(text, None, RIGHT, version="0.905.0", names=("/etc/orders.yml", ""))


def test_a_node_that_is_not_on_timelock_keeps_its_file(postgres):
    assert replace_servers(postgres, None, RIGHT, version="0.905.0").install_text == postgres
