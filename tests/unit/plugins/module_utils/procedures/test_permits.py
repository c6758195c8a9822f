# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose sessions the plan and the steps take for a stranger's, after a run was killed in the start of a workload."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.arguments import gather_readings
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.permits import look_for_second_service
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.step_input import StepInput
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import stamp_now
from ansible_collections.atlasdb.timelock.plugins.module_utils.sources import EMBEDDED, Sources, as_entry
from ansible_collections.atlasdb.timelock.tests.unit.answering import Answering
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_workloads import (
    PODS,
    refusals,
    workload,
)

CONTEXT = {
    "service": "orders", "nodes": ["orders-1"], "run_id": "r2", "epoch": 4, "direction": "migrate", "kvs": {},
    "playbook": "resume.yml", "timelock": {"servers": fleets.SERVERS}, "plan": {}, "max_proof_age": 300.0,
    "namespace": "orders", "left_namespace": "orders", "margin": "100", "window_limit": 0,
}  # fmt: skip


def half_started(pods):
    """A workload with these pods, of which not all are ready."""
    node = workload(addresses=pods, ready=len(pods) - 1)
    node["look"]["probe"]["health"] = {"ok": False, "detail": "a pod is not ready"}
    return node


def store_with_new_block():
    """A store with a session from each of three addresses, whose bound has moved since the killed run read it."""
    permitted = {"orders-1": EMBEDDED}
    sources = Sources(permitted, [EMBEDDED], permitted, bound=1_000_000, own_bound=1_000_000)
    record = fleets.record(nodes=["orders-1"], numbers={"bound": "1000000"}, sides=as_entry(sources, 3, None))
    return fleets.store(record=record)


@pytest.mark.parametrize(("pods", "codes"), [(PODS, []), (PODS[:2], ["second-timestamp-service"])])
def test_the_plan_refuses_only_a_session_that_comes_from_no_pod(pods, codes):
    assert refusals(half_started(pods), store_with_new_block()) == codes


@pytest.mark.parametrize(("pods", "strangers"), [(PODS, []), (PODS[:2], ["10.0.0.3"])])
def test_a_step_shows_the_gate_only_a_session_that_comes_from_no_pod(pods, strangers):
    store = store_with_new_block()
    variables = {"atlasdb_look": half_started(pods)["look"], "ansible_host": "127.0.0.1"}
    inputs = StepInput.from_arguments({"context": CONTEXT, **gather_readings(CONTEXT, [variables])})
    caller = Answering(lambda *_call: {"sessions": store["sessions"], "taken": stamp_now(), "gaps": []})

    clients = look_for_second_service(caller, inputs, store).sessions.clients

    assert [address for (address,) in PODS if address in clients] == strangers
