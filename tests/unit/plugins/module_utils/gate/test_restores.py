# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the gate makes of a store that may be from a backup, and what it records so that one shows."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.changes import check_start
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.restores import (
    build_store_notes,
    check_store_not_restored,
    require_may_lock,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import NodeReading, Observations, StoreReading
from ansible_collections.atlasdb.timelock.plugins.module_utils.sources import EMBEDDED, HELD, Sources, as_entry
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

BOUND = 5_000_000
RUN = Guard("one", 3)
NOW = {"wall": 100.0, "boot": 100.0, "boot_id": "first"}
TABLE = {"type": "postgres", "system_identifier": "1", "database": "orders", "database_oid": 2, "table_oid": 3}
DOWN = NodeReading(EMBEDDED, obeyed_epoch=RUN.epoch, is_down=True)
SERVING = NodeReading(EMBEDDED, obeyed_epoch=RUN.epoch, is_running=True, serves=True)
SIGNS = {
    "another table": {"identity": {**TABLE, "table_oid": 4}},
    "another cluster": {"identity": {**TABLE, "system_identifier": "2"}},
    "a lost run": {"epoch": RUN.epoch - 1},
}
HIGHER_BOUNDS = {
    "this release": {"seen_bound": str(BOUND + 1)},
    "1.1.0": {"sides": as_entry(Sources({}, [EMBEDDED], {}, bound=BOUND, own_bound=BOUND + 1), RUN.epoch, 1)},
    "1.0.0": {"sides": {"nodes": {}, "used": [EMBEDDED], "permitted": {}, "bound": str(BOUND + 1)}},
}


def store(**record):
    return StoreReading("active", BOUND, False, None, (), TABLE, {"epoch": RUN.epoch, "identity": TABLE, **record})


@pytest.mark.parametrize("sign", SIGNS)
def test_a_sign_of_a_restore_counts_until_a_node_serves_or_the_operator_gives_a_reason(sign):
    restored = store(**SIGNS[sign])
    assert check_store_not_restored(restored, Observations({"n1": DOWN})).code == "bound-below-record"
    assert not check_store_not_restored(restored, Observations({"n1": DOWN, "n2": SERVING}))
    assert not check_store_not_restored(restored, Observations({"n1": DOWN}, accept_identity="moved whole"))


@pytest.mark.parametrize("release", HIGHER_BOUNDS)
def test_nothing_excuses_a_bound_below_the_one_on_record(release):
    seen = Observations({"n1": SERVING}, accept_identity="moved whole", accept_unproven="checked")
    assert check_store_not_restored(store(**HIGHER_BOUNDS[release]), seen).code == "bound-below-record"


def test_a_bound_at_or_above_the_one_on_record_is_no_sign():
    for recorded in (BOUND - 1, BOUND):
        assert not check_store_not_restored(store(seen_bound=str(recorded)), Observations({"n1": DOWN}))


@pytest.mark.parametrize("sign", SIGNS)
def test_only_a_repair_may_take_the_lock_that_wipes_out_a_sign(sign):
    restored = store(**SIGNS[sign])
    assert refused(require_may_lock, restored, Observations({"n1": DOWN})).code == "bound-below-record"
    require_may_lock(restored, Observations({"n1": DOWN}, repairs=True))


def test_a_node_that_the_run_has_stopped_does_not_settle_a_restore_during_that_run():
    restored = store(**SIGNS["another table"])
    serving = Sources({"n1": EMBEDDED}, [EMBEDDED], {}, bound=BOUND, own_bound=BOUND)
    seen = Observations({"n1": SERVING})
    assert not check_start(serving, restored, seen, EMBEDDED, NOW)
    assert check_start(serving.with_nodes(["n1"], HELD), restored, seen, EMBEDDED, NOW).code == "bound-below-record"


def test_the_recorded_bound_is_the_one_that_was_read_and_never_falls():
    assert build_store_notes(store(seen_bound="7"), {}, RUN) == {"seen_bound": str(BOUND)}
    assert build_store_notes(store(seen_bound=str(BOUND + 1)), {}, RUN) == {"seen_bound": str(BOUND + 1)}
