# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Advice that takes the restart of a running node waits for the gate."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.java_options import MOVE_OPTION_ADVICE
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

RECORD = {"service": "orders", "outcome": "rehearsed", "numbers": {}, "namespace": None, "servers": []}
MOVED = fleets.finished(**RECORD, identity={**fleets.IDENTITY, "system_identifier": "8"})
FALLEN = fleets.finished(**RECORD, seen_bound="9000000")
DELETED_CODE = {"code": "node-would-not-start", "found": "It uses deleted code.", "do": "Restart.", "is_grave": False}


def with_problem(code: str) -> list:
    nodes = fleets.three()
    nodes[0]["look"]["problems"] = [{"code": code, "found": "Something is amiss.", "do": MOVE_OPTION_ADVICE}]
    return nodes


def advice_of(code: str, store: dict, **asked) -> str:
    refusals = fleets.orders(with_problem(code), store, **asked)["refusals"]
    return next(refusal["do"] for refusal in refusals if refusal["code"] == code)


@pytest.mark.parametrize("record", [FALLEN, MOVED], ids=["fallen", "moved"])
def test_advice_to_restart_a_node_on_a_restored_store_begins_with_the_gates_refusal(record, snapshot):
    store = fleets.store(record=record)
    (advice,) = {advice_of(code, store) for code in ("config-invalid", "fence-shared", "probe-blind")}
    assert advice.endswith(MOVE_OPTION_ADVICE)
    assert advice.removesuffix(MOVE_OPTION_ADVICE) == snapshot


@pytest.mark.parametrize("store", [fleets.store(), fleets.store(record=fleets.finished(**RECORD)), fleets.NO_STORE])
def test_advice_to_restart_a_node_stays_as_it_is_if_nothing_speaks_against_the_store(store):
    assert advice_of("config-invalid", store) == MOVE_OPTION_ADVICE


def test_the_operators_reason_for_a_move_lets_the_advice_stand():
    assert advice_of("config-invalid", fleets.store(record=MOVED), accept_identity="moved") == MOVE_OPTION_ADVICE


@pytest.mark.parametrize("record", [FALLEN, None])
def test_a_note_on_a_missing_port_waits_for_the_gate(record, snapshot):
    nodes = fleets.three("leader")
    nodes[0]["look"]["ports"] = [8080, 8081]
    plan = fleets.orders(nodes, fleets.store(record=record))
    (advice,) = [text for text in (*plan["notes"], *(one["msg"] for one in plan["refusals"])) if "8081" in text]
    assert advice == snapshot


@pytest.mark.parametrize("record", [MOVED, None])
def test_a_note_on_deleted_code_waits_for_the_gate(record, snapshot):
    nodes = fleets.three(probe={"start_obstacles": [DELETED_CODE]})
    trial = {"login": "orders", "login_tried": None, "shows_password": True, "findings": []}
    nodes[0]["look"]["start_trials"] = {"present": trial, "planned": trial}
    (note,) = [note for note in fleets.orders(nodes, fleets.store(record=record))["notes"] if "deleted code" in note]
    assert note == snapshot


@pytest.mark.parametrize(("record", "is_warned"), [(FALLEN, True), (MOVED, True), (None, False)])
def test_a_file_that_cannot_be_parsed_is_no_reason_to_put_off_its_own_remedy(record, is_warned):
    nodes = with_problem("config-invalid")
    nodes[0]["look"]["config"] = None
    refusals = fleets.orders(nodes, fleets.store(record=record))["refusals"]
    (advice,) = [refusal["do"] for refusal in refusals if refusal["code"] == "config-invalid"]
    assert (advice != MOVE_OPTION_ADVICE) == is_warned


@pytest.mark.parametrize(("has_punched", "is_warned"), [(True, False), (False, True)])
def test_a_database_that_has_moved_whole_puts_off_no_restart_once_the_nodes_use_it(has_punched, is_warned):
    now = int(fleets.CLOCK * 1000)
    punch = {"at": now - 1000, "timestamp": 1_500_000}
    by_node = {node["name"]: punch for node in fleets.three()} if has_punched else {}
    punches = {"unread": None, "now": now, "nodes": by_node, "punches": [], "hours": []}
    advice = advice_of("config-invalid", fleets.store(record=MOVED, punches=punches))
    assert (advice != MOVE_OPTION_ADVICE) == is_warned
