# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operation of timelock_fast_forward, from options to result and proof."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils import proofs
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.proof_rules import Proofs, require_timelock
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timelock_fast_forward import (
    timelock_fast_forward,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller, attempt
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import IDENTITY
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.timelock.asking import common_options

RUN = {"service": "orders", "run_id": "run-1", "epoch": 3, "kvs_identity": IDENTITY}


def options(cluster, **others):
    return {**common_options(cluster), "namespace": "orders", "timestamp": "5000", **others}


def test_the_proof_is_one_that_an_invalidation_accepts(cluster):
    found = attempt(timelock_fast_forward, options(cluster, **RUN), Caller())
    proof = found["timelock_proof"]
    assert found["changed"] is True
    require_timelock(Proofs((), (), proof, None, 60.0, proofs.stamp_now()), IDENTITY, 5000)
    assert (proof["kind"], proof["service"], proof["namespace"]) == ("timelock", "orders", "orders")
    assert (proof["run_id"], proof["epoch"]) == ("run-1", 3)
    assert proof["servers"] == cluster.urls
    assert proof["fresh_timestamp"] == found["fresh_timestamp"] == 5002
    again = attempt(timelock_fast_forward, options(cluster, **RUN), Caller())
    assert (again["changed"], again["before"], again["timelock_proof"]["fresh_timestamp"]) == (False, 5003, 5005)
    assert attempt(timelock_fast_forward, options(cluster), Caller())["timelock_proof"] is None, "by hand"


@pytest.mark.parametrize("wrong", [*({key: None} for key in RUN), {"timestamp": "5000.0"}, {"timestamp": str(2**63)}])
def test_a_proof_that_would_name_less_than_all_or_a_wrong_number_is_refused_before_anything_is_asked(cluster, wrong):
    assert attempt(timelock_fast_forward, options(cluster, **{**RUN, **wrong}), Caller())["failed"] is True
    assert cluster.asked("") == []


def test_check_mode_proves_nothing(cluster):
    found = attempt(timelock_fast_forward, options(cluster, **RUN), Caller(check_mode=True))
    assert (found["changed"], found["asked"], found["timelock_proof"]) == (True, False, None)
    assert found["before"] is found["fresh_timestamp"] is None
    assert cluster.asked("orders") == []
