# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one format of plan, status and report."""

from __future__ import annotations

import json
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import action_plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs import verdict
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import (
    PLAN,
    REPORT,
    STATUS,
    document,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import OUTCOMES
from ansible_collections.atlasdb.timelock.tests.unit.json_page import PAGE, find_explained
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

BY = {"user": "alice@ops-1", "collection": "0.1.0", "ansible": "2.19.0", "python": "3.11.0"}
MADE = "2026-11-22T18:04:54.120+00:00"


def planned(**settings):
    store = fleets.store(bound=2**62 + 1, corroboration=[{"source": "punch table", "number": 7}])
    return {**fleets.plan(found=store, **settings), "run_id": "r1"}


@pytest.mark.parametrize("kind", [PLAN, STATUS, REPORT])
def test_every_key_of_the_document_is_explained(kind):
    made = document(kind, planned(), MADE, BY, {"orders": {}} if kind == REPORT else None)
    of_the_call = {"playbook", "server_version", "ended", "command", "options_to_add"}
    service = made["services"]["orders"]
    for keys in (set(made) | of_the_call, set(service) | {"end", "note_kinds"}, set(service["status"])):
        assert keys == find_explained(keys)


def _values(key):
    """The words that the page names for a key of a service, or of its end."""
    (explanation,) = re.findall(rf"^\| `{key}` \| (.*) \|$", PAGE, re.MULTILINE)
    return {word for word in re.findall(r"`([^`]+)`", explanation) if not word.endswith(".yml")}


def test_every_word_for_what_is_to_be_done_and_for_how_it_ended_is_explained():
    assert _values("todo") == {
        *action_plan.RUN_ACTIONS,
        action_plan.NOTHING,
        action_plan.NEW,
        action_plan.LEFT_ALONE,
        action_plan.REFUSED,
    }
    ends = {*OUTCOMES, verdict.FAILED, verdict.NOT_BEGUN, verdict.LEFT_OUT}
    assert _values("outcome") == ends | {action_plan.NEW, action_plan.LEFT_ALONE, action_plan.REFUSED}


def test_timestamps_are_text_that_no_reader_rounds():
    orders = json.loads(json.dumps(document(PLAN, planned(), MADE, BY)))["services"]["orders"]
    assert (orders["bound"], orders["backup"]) == (str(2**62 + 1), None)
    assert orders["corroboration"] == [{"source": "punch table", "number": "7"}]


def test_a_plan_that_was_kept_as_a_document_is_the_plan():
    kept = json.loads(json.dumps(document(PLAN, planned(), MADE, BY)))
    assert planned(kept=kept)["reasons"] == []
    kept["services"]["orders"]["bound"] = str(2**62 + 2)
    assert "plan-stale" in (reason := planned(kept=kept)["reasons"][0]) and str(2**62 + 2) in reason
    kept["services"]["orders"]["bound"] = "a lot"
    assert "plan-stale" in planned(kept=kept)["reasons"][0]


def test_refusals_say_what_was_found_and_what_to_do():
    made = document(PLAN, planned(servers=[], playing=["orders-1"]), MADE, BY)
    ((fleet,), (own, *_others)) = made["refusals"], made["services"]["orders"]["refusals"]
    assert set(fleet) == set(own) == {"code", "found", "do"}
