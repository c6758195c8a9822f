# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a plan that was kept is still the plan, and what becomes of services that are refused."""

from __future__ import annotations

import json

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.plan_file import parse_plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import plan

NAMES = ["orders-1", "orders-2", "orders-3"]
BOTH = [*NAMES, "users-4"]
OTHER_DIFF = {"diff": "+  trustStorePath: /another", "changed": True}


def kept(**changes):
    """A plan as its file gives it back."""
    return {**json.loads(json.dumps(plan())), **changes}


def refusals(planned):
    return [(refusal["code"], refusal["found"]) for refusal in planned["services"]["orders"]["refusals"]]


def test_a_plan_is_applied_though_the_bound_has_grown_and_is_stale_for_other_servers():
    planned = plan(found=fleets.store(bound=3_000_000), kept=kept())
    assert (planned["refused"], refusals(planned)) == (False, [])
    planned = plan(kept=kept(servers=["https://other:8421"]))
    assert planned["refused"] and fleets.codes(planned) == ["plan-stale"]


@pytest.mark.parametrize(
    ("nodes", "store"),
    [
        ([*fleets.three()[:2], fleets.node(3, look={**fleets.look(3), "digest": "another"})], None),
        (fleets.nodes(*["leader shop"] * 3), None),
        (fleets.three(config={"mode": "embedded"}), None),
        (fleets.three(config={"version": "0.910.0"}), None),
        (fleets.three(migration="automated"), None),
        ([*fleets.three()[:2], fleets.node(3, look={**fleets.look(3), "planned": OTHER_DIFF})], None),
        (fleets.three()[::-1], None),
        (None, fleets.store(bound=1_999_999)),
        (None, fleets.store(identity={**fleets.IDENTITY, "system_identifier": "8"})),
        (None, fleets.store(identity={**fleets.IDENTITY, "position": 999})),
        (None, fleets.invalidated(record=fleets.finished())),
    ],
)
def test_a_plan_is_stale_when_the_service_or_its_store_has_changed(nodes, store, snapshot):
    planned = plan(nodes, store, fleets.LISTED if store and store["backup"] else None, kept=kept())
    ((code, found),) = refusals(planned)
    assert planned["refused"] and code == "plan-stale" and found == snapshot


def with_diff(diff, own_digest=None):
    nodes = fleets.three(config={"own_digest": own_digest})
    for node in nodes:
        node["look"]["planned"] = {"diff": diff, "changed": True}
    return nodes


def is_stale(saved_nodes, nodes):
    saved = json.loads(json.dumps(plan(saved_nodes)))
    return "plan-stale" in fleets.codes(fleets.orders(nodes, kept=saved))


def test_a_plan_for_the_same_files_holds_whatever_its_release_has_left_out_of_the_diff():
    saved = with_diff("+  timelock: {}\n", "the same")
    diff = "-required: true\n+required: false\n+  timelock: {}\n"
    assert not is_stale(saved, with_diff(diff, "the same"))
    assert is_stale(saved, with_diff(diff, "another"))


@pytest.mark.parametrize(
    ("saved", "now"),
    [
        ("-dbLogin: a\n+dbLogin: b\n", "-dbLogin: a\n-dbPassword: ********\n+dbLogin: b\n+dbPassword: ********\n"),
        ("-  password: ********\n", "-  password: ********\n-    ********\n"),
        (" a: 1\n+b: 2\n", "-a: 1\n\\ No newline at end of file\n+a: 1\n+b: 2\n"),
        ('-{"a": "word"}\n+{"a": "word", "b": 2}\n', '-{"a": ********}\n+{"a": ********, "b": 2}\n'),
        ('-{"a": ********}\n+{"a": ********, "b": 2}\n', '-{"a": true}\n+{"a": true, "b": 2}\n'),
    ],
    ids=["a changed password", "a secret of two lines", "no final newline", "masked since", "masked then"],
)
def test_without_equal_hashes_a_plan_holds_if_its_diff_differs_only_by_what_was_masked(saved, now):
    assert not is_stale(with_diff(saved), with_diff(now))
    assert is_stale(with_diff(saved), with_diff(now + "+c: 3\n"))


def test_a_job_slice_that_splits_a_service_is_told_which_nodes_it_lacks():
    stale, split = refusals(plan([fleets.node(1), fleets.node(3)], kept=kept()))
    assert (stale[0], split[0]) == ("plan-stale", "inventory-service-split")
    assert "orders-2" in split[1] and "orders-1" not in split[1]


@pytest.mark.parametrize(
    "content",
    [{}, {"services": ["orders"]}, {"services": {"orders": "migrate"}}, {"services": {"orders": {"todo": "migrate"}}}],
)
def test_a_file_that_holds_no_plan_is_stale(content):
    planned = plan(kept=content)
    assert planned["refused"]
    assert [code for code, _found in refusals(planned)] == ["plan-stale"]


def test_a_service_that_was_refused_in_the_plan_is_not_migrated_by_it(snapshot):
    before = plan(found=fleets.absent())
    assert before["refused"]
    ((code, found),) = refusals(plan(kept=before))
    assert code == "plan-stale" and found == snapshot


def test_a_run_that_goes_on_writes_what_was_read_and_nothing_else():
    """A node that was switched already is given nothing, and is no difference."""
    nodes = fleets.three("held")
    before = kept()
    before["services"]["orders"]["digests"] = dict.fromkeys(NAMES, "as before")
    before["services"]["orders"]["diffs"] = dict.fromkeys(NAMES, "+  timelock: {}")
    nodes[0]["look"].update(digest="switched", planned={"diff": "", "changed": False})
    for node in nodes[1:]:
        node["look"].update(digest="as before", planned={"diff": "+  timelock: {}", "changed": True})
    unfinished = {"found": fleets.store(record=fleets.record(), sessions=[]), "timelock": fleets.LISTED}
    resumed = fleets.orders(nodes, kept=before, **unfinished)
    assert (resumed["refusals"], resumed["resuming"]) == ([], True)
    nodes[1]["look"]["planned"] = OTHER_DIFF
    ((code, found),) = refusals(plan(nodes, kept=before, **unfinished))
    assert code == "plan-stale" and "orders-2" in found


def test_what_a_plan_has_done_already_is_left_alone():
    planned = plan(fleets.three("timelock"), fleets.invalidated(), fleets.LISTED, kept=kept())
    assert (planned["refused"], planned["services"]["orders"]["todo"]) == (False, "nothing")


def two(**settings):
    """Orders, which is well, and users, which cannot be reached."""
    nodes = [*fleets.three(), fleets.node(4, "users", look={"unreachable": True, "msg": "no route"})]
    return plan(nodes, {"orders": fleets.store(), "users": None}, playing=BOTH, **settings)


def test_a_service_that_is_refused_stops_all_unless_it_may_be_skipped():
    assert (two()["refused"], two()["left_out"]) == (True, [])
    skipped = two(skip_refused=True)
    assert (skipped["refused"], skipped["left_out"]) == (False, ["users"])
    assert skipped["reasons"]
    assert two(skip_refused=True, servers=[])["refused"], "what is wrong with the whole fleet cannot be skipped"
    alone = plan(found=fleets.absent(), skip_refused=True)
    assert (alone["refused"], alone["left_out"]) == (True, []), "nor can every service"


@pytest.mark.parametrize("text", ["", "all:\n  hosts:", '{"format": "atlasdb', "[]", "null"])
def test_a_file_that_holds_no_plan_is_refused_with_a_code(text):
    with pytest.raises(Refusal, match="^plan-stale: "):
        parse_plan(text, "plan.json")
