# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which run may have an effect on a store or on a node, and with which file a node may start."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.epochs import (
    OWN,
    STAGED,
    OperatorLocked,
    is_denied,
    require_guard,
    require_latest,
    require_permit,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.record import HandoverRecord

ALICE = {"run_id": "one", "user": "alice", "host": "controller", "pid": 7, "since": "noon"}
PERMIT = {"run_id": "one", "epoch": 3, "files": {OWN: "old", STAGED: "new"}}


def test_only_run_and_epoch_together_have_the_lock():
    require_guard(HandoverRecord(3, ALICE, {}), Guard("one", 3))
    for record in (
        HandoverRecord(4, ALICE, {}),
        HandoverRecord(3, {**ALICE, "run_id": "two"}, {}),
        HandoverRecord(3, None, {}),
        None,
    ):
        with pytest.raises(Refusal) as raised:
            require_guard(record, Guard("one", 3))
        assert raised.value.code == "operator-lock-lost"


def test_without_a_lock_there_must_be_no_holder():
    require_guard(None, None)
    require_guard(HandoverRecord(3, None, {}), None)
    with pytest.raises(OperatorLocked):
        require_guard(HandoverRecord(3, ALICE, {}), None)


def test_a_node_obeys_its_own_run_and_later_ones():
    require_latest(Guard("one", 3), Guard("one", 3))
    require_latest(Guard("one", 3), Guard("two", 4))
    for guard in (Guard("one", 2), Guard("two", 2), Guard("two", 3)):
        with pytest.raises(Refusal, match="operator-lock-lost"):
            require_latest(Guard("one", 3), guard)


@pytest.mark.parametrize(
    ("other", "sha256"),
    [
        ({}, "another"), ({}, None), ({}, "old"), ({"files": {}}, "new"), ({"files": {OWN: "new"}}, "new"),
        ({"epoch": 2}, "new"), ({"run_id": "two"}, "new"),
    ],
)  # fmt: skip
def test_a_node_gets_only_the_file_that_the_permit_of_this_run_names(other, sha256):
    require_permit(PERMIT, Guard("one", 3), "new", STAGED)
    require_permit(PERMIT, Guard("one", 3), "old", OWN, STAGED)
    with pytest.raises(Refusal, match="proof-missing"):
        require_permit({**PERMIT, **other}, Guard("one", 3), sha256, STAGED)


def test_a_users_own_task_needs_no_permit():
    require_permit({}, Guard("one", 3), "any", OWN)
    assert [is_denied(handover) for handover in ({}, PERMIT, {"files": {}})] == [False, False, True]
