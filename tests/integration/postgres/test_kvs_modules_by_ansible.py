# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules on a real PostgreSQL, as Ansible runs them: in its own process, and elsewhere."""

from __future__ import annotations

import os

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import handover_record
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_of

from lab import controller_python
from support.fleets.module_calls import ansible, call

__all__ = ["ansible"]


@pytest.fixture(autouse=True)
def compiled_once(monkeypatch):
    for name, value in controller_python.environment().items():
        monkeypatch.setenv(name, value)


def test_the_record_is_taken_in_the_name_of_the_ansible_process_and_from_one_that_is_gone(database, ansible):
    arguments = {"kvs": database.kvs, "service": "orders", "state": "taken"}
    mine = holder_of("two", os.getpid())
    call(handover_record, **arguments, run_id="one", holder={**mine, "run_id": "one", "start": "1"})
    result, _printed = ansible("handover_record", {**arguments, "run_id": "two"})
    for key in ("run_id", "user", "host", "boot_id", "pid_namespace"):
        assert result["holder"][key] == mine[key]
    assert result["holder"]["pid"] > 1
    assert int(result["holder"]["start"]) > int(mine["start"])
    assert (result["changed"], result["epoch"]) == (True, 2)
    result, printed = ansible("handover_record", {**arguments, "run_id": "three"}, "-vvv", connection="elsewhere")
    assert (result["epoch"], result["holder"]["run_id"]) == (3, "three")
    assert database.password not in printed


def test_the_record_of_a_process_that_runs_is_left_to_it(database, ansible):
    arguments = {"kvs": database.kvs, "service": "orders", "state": "taken"}
    call(handover_record, **arguments, run_id="one", holder=holder_of("one", os.getpid()))
    result, printed = ansible("handover_record", {**arguments, "run_id": "two"}, "-vvv", connection="elsewhere")
    assert (result["code"], result["holder"]["run_id"]) == ("operator-locked", "one")
    assert result["msg"] == f"operator-locked: {result['found']} {result['do']}"
    assert "FAILED" in printed and database.password not in printed


@pytest.mark.parametrize("connection", ["local", "elsewhere"])
def test_in_check_mode_a_module_says_what_it_would_change_and_changes_nothing(database, ansible, connection):
    before = database.dump()
    arguments = {"kvs": database.kvs, "expected_bound": "1010001", "accept_unproven": "CHG-1"}
    result, printed = ansible("timestamp_invalidate", arguments, "--check", "--diff", "-vvv", connection=connection)
    assert (result["changed"], result["state"], result["backup"]) == (True, "invalidated", 1010001)
    assert database.dump() == before
    assert database.password not in printed
    assert ("ansiballz" in printed.lower()) == (connection == "elsewhere")


def test_a_refusal_is_a_failed_result_with_code_and_words(database, ansible):
    kvs = {**database.kvs, "password": "wrong-secret"}
    result, printed = ansible("timestamp_info", {"kvs": kvs}, "-vvv")
    assert result["code"] == "kvs-denied"
    assert result["msg"] == f"kvs-denied: {result['found']} {result['do']}"
    assert "FAILED" in printed
    assert "wrong-secret" not in printed


def test_a_delegate_that_does_not_answer_is_a_refusal_and_no_host_that_ansible_drops(database, ansible):
    arguments = {"kvs": database.kvs, "expected_bound": "1010001", "accept_unproven": "CHG-1"}
    result, printed = ansible("timestamp_invalidate", arguments, connection="nowhere")
    assert "FAILED" in printed and "UNREACHABLE" not in printed
    assert (result["code"], result["fate_unknown"]) == ("node-lost", True)
    assert "localhost" in result["found"] and "no route to host" in result["found"]
