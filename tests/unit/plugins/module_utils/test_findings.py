# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A finding keeps its kind through each of the forms in which a module returns it.

Another program's words become what a refusal concerns where they are read.
"""

from __future__ import annotations

from types import SimpleNamespace

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import (
    DRY_RUN,
    NAMED_NODE,
    NO_ANSWER,
    NO_PROGRAM,
    NOTE,
    REFUSAL,
    UNCHECKED,
    Finding,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import Kubectl
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.pgbouncer import (
    read_pgbouncer_connections,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

KVS = {"type": "relational", "port": 5432, "database": "orders", "user": "orders"}
WRONG = Finding("probe-blind", "It is wrong.", "Mend it.")
SAID = {"code": "probe-blind", "found": "It is wrong.", "do": "Mend it."}


@pytest.mark.parametrize(
    ("finding", "write", "released"),
    [
        (WRONG, Finding.as_data, SAID),
        (WRONG.copy_with(do=None), Finding.as_data, {"code": "probe-blind", "found": "It is wrong."}),
        (WRONG, Finding.as_stop_check_entry, {**SAID, "is_grave": True}),
        (
            WRONG.copy_with(kind=NOTE, concerns=DRY_RUN),
            Finding.as_stop_check_entry,
            {**SAID, "is_grave": False, "is_of_dry_run": True},
        ),
        (WRONG, Finding.as_reachability_entry, {**SAID, "weight": "fails", "sure_since": ""}),
        (
            WRONG.copy_with(kind=NOTE, sure_since="0.905.0"),
            Finding.as_reachability_entry,
            {**SAID, "weight": "may fail", "sure_since": "0.905.0"},
        ),
        (
            WRONG.copy_with(kind=UNCHECKED),
            Finding.as_reachability_entry,
            {**SAID, "weight": "unchecked", "sure_since": ""},
        ),
        (WRONG.copy_with(concerns="any run"), Finding.as_replication_entry, {**SAID, "concerns": "any run"}),
        (WRONG.copy_with(code="", kind=NOTE), Finding.as_replication_entry, {**SAID, "code": None, "concerns": ""}),
        (
            WRONG.copy_with(code="", kind=UNCHECKED),
            Finding.as_replication_entry,
            {**SAID, "code": None, "concerns": "", "kind": "unchecked"},
        ),
    ],
)
def test_a_finding_is_written_with_the_released_keys_and_read_back_the_same(finding, write, released):
    assert write(finding) == released
    assert Finding.from_data(released) == finding


def test_a_refusal_is_a_finding_that_a_failed_module_hands_on_whole():
    refusal = Refusal("probe-blind", "orders-1: It is wrong.", concerns=NAMED_NODE)
    assert refusal.kind is REFUSAL and Refusal.from_data(refusal.result()) == refusal


@pytest.mark.parametrize(
    ("printed", "concerns"),
    [('OCI runtime exec failed: exec: "sh": executable file not found in $PATH', NO_PROGRAM), ("Forbidden", "")],
)
def test_kubectl_says_that_a_container_lacks_the_program(printed, concerns):
    kubectl = Kubectl("", "", False, lambda *_call: SimpleNamespace(status=1, output="", words=printed))
    assert refused(kubectl.exec_in_container, "orders-1", "orders", ["sh"], 1).concerns == concerns


@pytest.mark.parametrize(("said", "concerns"), [("connection timeout expired", NO_ANSWER), ("Connection refused", "")])
def test_a_pooler_that_lets_its_time_run_out_is_told_from_one_that_is_away(monkeypatch, said, concerns):
    def connect(*_arguments, **_options):
        raise psycopg.OperationalError(said)

    monkeypatch.setattr(psycopg, "connect", connect)
    assert refused(read_pgbouncer_connections, KVS, "127.0.0.1:6432", "orders").concerns == concerns
