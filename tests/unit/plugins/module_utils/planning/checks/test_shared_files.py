# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services with blocks of their own in one runtime file."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.logins import NewLogin
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reversal import Former, to_embedded
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import TimelockBlock, to_timelock
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.shared_files import (
    find_shared_runtime_files,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.workflow import build_awx_workflow
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.waves import waves
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.conftest import LEADER, POSTGRES
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets


def fleet(**files):
    """The plans of services of one node, each given as its runtime file and its block there."""
    looks = {
        name: {"probe": {"same_runtime_file": file}, "config": {"runtime_root": block}}
        for name, (file, block) in files.items()
    }
    shared = find_shared_runtime_files({name: [{"name": name, "look": look}] for name, look in looks.items()})
    return {name: {"todo": "migrate", "nodes": [name], **shared[name]} for name in files}


FLEET = fleet(a="Fa", b="Fb", c="Fc", d="Gd", e="Hx", f="Hx")


@pytest.mark.parametrize(("per_wave", "side_by_side"), [([6], 1), ([1], 3)], ids=["in one wave", "side by side"])
def test_they_never_move_at_the_same_time_and_others_do_not_wait_for_them(per_wave, side_by_side):
    found = waves(FLEET, per_wave, side_by_side)
    assert (found["order"], found["sizes"]) == (list("adefbc"), [4, 1, 1])


def test_nor_in_jobs_of_a_workflow_that_run_at_once():
    settings = {"canary": "f", "group_size": 1, "jobs_at_once": 2}
    settings |= dict.fromkeys(("job_template", "organization", "plan_path"), "")
    lines = build_awx_workflow({"run_id": "1", "services": FLEET}, settings)["lines"][2:]
    assert [f"{line[0]}{line[-1]}" for line in lines] == ["3a", "3d", "4b", "4e", "5c"]


@pytest.mark.parametrize(
    ("shared", "own", "refused"), [(["users"], "same", False), (["users"], "other", True), ([], "same", True)]
)
def test_a_plan_holds_for_a_changed_file_only_if_it_is_shared_and_the_own_block_is_as_it_was(shared, own, refused):
    def planned(digest, own_digest, kept=None):
        nodes = fleets.three()
        for node in nodes:
            node["look"]["digest"], node["look"]["config"]["own_digest"] = digest, own_digest
        return fleets.plan(nodes, kept=kept)

    kept = json.loads(json.dumps(planned("before", "same")))
    kept["services"]["orders"]["shares_with"] = shared
    assert planned("now", own, kept)["refused"] is refused


INSTALL = POSTGRES + LEADER
BLOCK = "%s:\n  # tuned\n  sweep: {enabled: true}\n  keyValueService: {type: relational, dbPassword: old}\n"
RUNTIMES = {
    "blocks": BLOCK % "a" + BLOCK % "b",
    "flow style": "{a: {sweep: {enabled: true}}, b: {sweep: {enabled: false}}}\n",
    "no block yet": "# for a and b\n",
}


@pytest.mark.parametrize("login", [None, NewLogin("fresh", "new")], ids=["plain", "fenced"])
@pytest.mark.parametrize("order", ["ab", "ba"])
@pytest.mark.parametrize("shape", RUNTIMES)
def test_the_way_back_of_one_leaves_the_block_of_the_other(shape, order, login):
    timelock = TimelockBlock(["https://tl:1"], {"trust_store_path": "/t"})
    about = {"version": "0.905.0", "timelock": timelock, "login": login}
    runtime, former, moved = RUNTIMES[shape], {}, {}
    for name in "ab":
        former[name] = Former(INSTALL, runtime)
        moved[name] = to_timelock(INSTALL, runtime, runtime_root=name, **about)
        runtime = moved[name].runtime_text
    for name, other in (order, order[::-1]):
        back = to_embedded(moved[name].install_text, runtime, former[name], runtime_root=name, **about)
        before, now, first = (yaml.safe_load(text) or {} for text in (runtime, back.runtime_text, RUNTIMES[shape]))
        assert back.install_text == INSTALL
        assert (now.get(name) or None, now.get(other)) == (first.get(name), before.get(other))
        runtime = back.runtime_text
    assert runtime.count("#") == RUNTIMES[shape].count("#")
