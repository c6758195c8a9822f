# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who may act on a service, and what its record keeps."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard, OperatorLocked
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.lock import Claim, must_take, noted, taken
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.record import HandoverRecord
from hypothesis import given, strategies as st

ALICE = {"run_id": "one", "user": "alice", "host": "controller", "pid": 7, "since": "noon"}


@pytest.mark.parametrize("take_over", [None, "", "three", "two"])
def test_a_lock_of_another_run_is_refused_with_the_holder_unless_it_is_named(take_over):
    with pytest.raises(OperatorLocked) as raised:
        must_take(HandoverRecord(3, ALICE, {}), "orders", "two", take_over)
    result = raised.value.result()
    assert (result["code"], result["holder"]) == ("operator-locked", ALICE)
    for word in ("orders", "one", "alice", "controller", "7", "noon"):
        assert word in result["found"]
    assert must_take(HandoverRecord(3, ALICE, {}), "orders", "two", "one")


def test_a_lock_is_not_taken_on_a_plan_that_another_run_has_overtaken():
    assert must_take(None, "orders", "two", None, 0)
    assert must_take(HandoverRecord(3, None, {}), "orders", "two", None, 3)
    assert must_take(HandoverRecord(3, ALICE, {}), "orders", "two", "one", 3)
    assert not must_take(HandoverRecord(4, ALICE, {}), "orders", "one", None, 3), (
        "the answer to having taken it was lost"
    )
    for record in (HandoverRecord(4, None, {}), HandoverRecord(4, ALICE, {})):
        with pytest.raises(Refusal, match="plan-stale: .*orders.* 3.* 4"):
            must_take(record, "orders", "two", "one", 3)


def test_no_write_of_the_record_drops_a_node_that_is_not_confirmed_down():
    before, without = {"nodes": {"n1": "held", "n2": "held"}}, {"nodes": {"n1": "held"}}
    record, confirmed = HandoverRecord(3, ALICE, {"sides": before}), {**without, "confirmed_down": ["n2"]}
    for write in (
        lambda sides: noted(record, Guard("one", 3), {"sides": sides}, False),
        lambda sides: taken(record, ALICE, 0, Claim(sides, before)),
    ):
        assert write(confirmed).document["sides"]["nodes"] == {"n1": "held"}
        with pytest.raises(Refusal, match="inventory-changed: .* n2,"):
            write(without)


@given(st.lists(st.dictionaries(st.sampled_from("abc"), st.integers(0, 2**63 - 1))))
def test_numbers_on_record_only_grow_and_other_keys_are_replaced(changes):
    record = HandoverRecord(3, ALICE, {})
    for index, numbers in enumerate(changes):
        before = {name: int(number) for name, number in record.document.get("numbers", {}).items()}
        record = noted(record, Guard("one", 3), {"numbers": numbers, "step": index}, False)
        after = {name: int(number) for name, number in record.document["numbers"].items()}
        assert all(after[name] >= number for name, number in before.items())
        assert all(after[name] >= number for name, number in numbers.items())
        assert set(after) == set(before) | set(numbers)
        assert (record.epoch, record.holder, record.document["step"]) == (3, ALICE, index)


def test_a_released_record_names_who_released_it_and_a_later_note_forgets_it():
    released = noted(HandoverRecord(3, ALICE, {"x": 1}), Guard("one", 3), {}, True)
    assert (released.epoch, released.holder, released.document["x"]) == (3, None, 1)
    assert released.document["released"] == {"run_id": "one", "epoch": 3}
    assert noted(released, Guard("two", 4), {}, False).document["released"] is None
