# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a report says that was not checked."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.unchecked import TimelockSettings
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import get_step_title
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.history import history
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.unchecked import unchecked
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs

SERVERS = ["https://tl-1:8421"]
KNOWN = {"validate_certs": True}


def found(lines=None, plan=None, servers=None, **more):
    service = {**runs.plan()["services"]["orders"], **(plan or {})}
    settings = {**KNOWN, **{key: more.pop(key) for key in list(more) if key in KNOWN}}
    end = {**runs.end(**more), **history(runs.lines() if lines is None else lines, "orders")}
    return unchecked(ServicePlan.from_result(service), end, TimelockSettings(servers or SERVERS, **settings))


def without(*keys):
    return [
        {**line, "proofs": [{k: v for k, v in proof.items() if k not in keys} for proof in line.get("proofs", [])]}
        for line in runs.lines()
    ]


@pytest.mark.parametrize(
    "options",
    [
        {"validate_certs": False},
        {"servers": ["http://tl-1:8421"]},
        {"plan": {"trust": "off"}},
        {"plan": {"trust": "none"}},
        {"plan": {"view": {"kind": "nodes", "unseen": []}}},
        {"plan": {"view": {"kind": "hosts", "unseen": ["cassandra-2 was not looked at."]}}},
        {"lines": without("health")},
        {"lines": without("health", "listening")},
        {"lines": [{**line, "corroboration": []} for line in runs.lines()]},
    ],
)
def test_what_a_run_could_not_look_at_is_said(options, snapshot):
    assert found(**options) and found() == []
    assert found(**options) == snapshot


@pytest.mark.parametrize("lacks", ["listening", "health"])
def test_the_report_of_a_workload_names_no_variable_that_only_hosts_use(lacks, snapshot):
    pods = {"pids": ["pod/orders-0"]}
    lines = [{**line, "proofs": [{**proof, **pods} for proof in line["proofs"]]} for line in without(lacks)]
    assert "atlasdb_" not in " ".join(found(lines)) and found(lines) == snapshot


def test_a_run_that_failed_says_which_steps_it_did_not_reach():
    failure = {"step": "stop", "code": "node-still-running", "msg": "It runs."}
    (sentence,) = found(runs.lines()[:9], {"corroboration": [{"number": 7}]}, failure=failure, outcome="failed")
    assert [get_step_title(step) in sentence for step in ("stop", "read", "report")] == [False, True, True]


@pytest.mark.parametrize("outcome", ["migrated", "reversed", "renamed", "failed"])
def test_a_service_that_is_not_in_the_journal_is_named_only_if_it_was_touched(outcome, snapshot):
    (sentence,) = found(lines=[], outcome=outcome)
    assert sentence == snapshot
    assert found(lines=[], outcome="refused") == found(lines=[], already=True) == []
