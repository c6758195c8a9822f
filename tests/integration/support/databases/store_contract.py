# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `stores/interface.py` promises, as tests that every store passes: a file of tests of a store has a class of its
own that is made of Contract, and a fixture `place`.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Protocol

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import (
    ACTIVE,
    INVALIDATED,
    LARGEST_BOUND,
    StoreState,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import INVALIDATE, OPEN, RESTORE, Trial
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.lock import Claim

from support.databases.stores import refused

V, W = 1_010_001, 3_010_007
"""The live bound that a place has, and a higher one."""

HOLDER = {"user": "alice", "host": "controller", "pid": 1, "since": "now"}


class Place(Protocol):
    """Where a store keeps one service's bound, live at V, and no record."""

    @property
    def kvs(self) -> dict:
        """How a store is opened on it."""

    def everything(self) -> object:
        """All that an effect could change, to be compared."""


def at_once(calls: list[Callable[[], object]]) -> list:
    """What the calls return, or the Refusal that they raise, all begun together."""
    results: list = [None] * len(calls)
    start = threading.Barrier(len(calls))

    def run(index: int) -> None:
        start.wait()
        try:
            results[index] = calls[index]()
        except Refusal as refusal:
            results[index] = refusal

    threads = [threading.Thread(target=run, args=(index,)) for index in range(len(calls))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return results


def take(store, run_id: str, take_over: str | None = None, **more: int | Claim):
    return store.take_lock({**HOLDER, "run_id": run_id}, "orders", take_over, **more)


class Contract:
    loses_answers = False
    """Whether an effect that several want at once may be told as made to more than one of them."""

    def test_a_trial_of_either_direction_changes_nothing(self, place, opened):
        store = opened(place.kvs)
        for changes in ((INVALIDATE, RESTORE, OPEN), (RESTORE, OPEN)):
            before = place.everything()
            assert store.try_changes(Trial(changes, W)) is None
            assert place.everything() == before
            store.invalidate(V, None)

    def test_a_second_invalidation_changes_nothing_and_says_so(self, place, opened):
        store = opened(place.kvs)
        first = store.invalidate(V, None)
        assert (first.changed, first.before.bound, first.after.backup) == (True, V, V)
        before = place.everything()
        second = store.invalidate(V, None)
        assert (second.changed, second.after.backup) == (False, V)
        assert place.everything() == before

    @pytest.mark.parametrize("expected", [V - 1, V + 1])
    def test_a_bound_that_is_not_the_expected_one_is_left_alone(self, place, opened, expected):
        before = place.everything()
        refusal = refused(opened(place.kvs).invalidate, expected, None)
        assert refusal.code == "bound-moved"
        assert str(V) in refusal.found and str(expected) in refusal.found
        assert place.everything() == before

    def test_a_backup_that_is_not_the_expected_one_is_refused(self, place, opened):
        store = opened(place.kvs)
        store.invalidate(V, None)
        assert refused(store.invalidate, V + 1, None).code == "bound-moved"

    def test_of_many_invalidations_at_once_one_changes_the_store(self, place, opened):
        stores = [opened(place.kvs) for _each in range(6)]
        changes = at_once([lambda store=store: store.invalidate(V, None) for store in stores])
        made = [change.changed for change in changes].count(True)
        assert made == 1 or (made and self.loses_answers)
        assert {change.after.backup for change in changes} == {V}

    def test_a_bound_above_53_bits_stays_exact(self, place, opened):
        store = opened(place.kvs)
        assert store.restore(2**53 + 1, None).after.bound == 2**53 + 1
        assert store.read().bound == 2**53 + 1
        assert store.invalidate(2**53 + 1, None).after.backup == 2**53 + 1

    @pytest.mark.parametrize(
        ("at_least", "on_record", "ends_at"),
        [(1, 0, V + 1), (V, 0, V + 1), (V + 1, 0, V + 1), (W, 0, W), (1, W, W + 1)],
    )
    def test_a_restored_bound_is_above_the_backup_and_above_every_number_on_record(
        self, place, opened, at_least, on_record, ends_at
    ):
        store = opened(place.kvs)
        guard = Guard("one", take(store, "one").epoch)
        store.note(guard, {"numbers": {"fresh": on_record}}, False)
        store.invalidate(V, guard)
        change = store.restore(at_least, guard)
        assert (change.changed, change.before.backup, change.after.bound) == (True, V, ends_at)

    def test_an_active_bound_below_what_is_asked_is_raised_and_one_that_is_not_is_left(self, place, opened):
        store = opened(place.kvs)
        change = store.restore(V + 4, None)
        assert (change.changed, change.before.bound, change.after.bound) == (True, V, V + 4)
        for at_least in (V + 4, 3):
            change = store.restore(at_least, None)
            assert (change.changed, change.after.bound) == (False, V + 4)

    def test_a_raise_takes_no_invalidation_back(self, place, opened):
        store = opened(place.kvs)
        assert store.restore(V + 4, None, True).after.bound == V + 4
        store.invalidate(V + 4, None)
        before = place.everything()
        refusal = refused(store.restore, W, None, True)
        assert refusal.code == "bound-moved"
        assert place.everything() == before

    def test_a_closed_store_stays_closed_until_it_is_invalidated(self, place, opened):
        store = opened(place.kvs)
        store.invalidate(V, None)
        assert store.restore(W, None, guarded=True).after == StoreState(ACTIVE, bound=W, guarded=True)
        before = place.everything()
        for changes in ((INVALIDATE, RESTORE, OPEN), (OPEN, INVALIDATE, RESTORE, OPEN)):
            assert store.try_changes(Trial(changes, 2 * W)) is None
        assert refused(store.invalidate, V, None).code == "bound-moved"
        assert place.everything() == before
        assert store.restore(W + 1, None, raise_only=True).after == StoreState(ACTIVE, bound=W + 1, guarded=True)
        assert store.invalidate(W + 1, None).after == StoreState(INVALIDATED, backup=W + 1)

    def test_only_a_live_bound_is_opened_and_it_keeps_its_number(self, place, opened):
        store = opened(place.kvs)
        store.invalidate(V, None)
        assert refused(store.open_up, None).code == "bound-moved"
        store.restore(W, None, guarded=True)
        assert store.open_up(None).after == StoreState(ACTIVE, bound=W)
        assert not store.open_up(None).changed

    @pytest.mark.parametrize("was", ["invalidated", "live", "closed"])
    def test_a_restored_store_is_invalidated_above_its_record_and_is_at_no_moment_made_live(self, place, opened, was):
        store, watcher = opened(place.kvs), opened(place.kvs)
        guard = Guard("one", take(store, "one").epoch)
        if was == "invalidated":
            store.invalidate(V, guard)
        if was == "closed":
            store.restore(V + 1, guard, raise_only=True, guarded=True)
        store.note(guard, {"numbers": {"bound": str(W)}}, False)
        before = store.read()

        def watch():
            return [watcher.read() for _turn in range(5)]

        change, seen = at_once([lambda: store.invalidate_higher(before, guard), watch])
        assert (change.changed, change.after.state, change.after.backup) == (True, "invalidated", W + 1)
        assert {state.bound for state in seen} <= {None, before.bound} and store.read() == change.after

    def test_a_restored_store_that_has_changed_since_it_was_read_is_not_invalidated(self, place, opened):
        store = opened(place.kvs)
        before = store.read()
        store.restore(W, None)
        assert refused(store.invalidate_higher, before, None).code == "bound-moved"
        assert store.read().bound == W

    def test_a_bound_without_headroom_is_not_restored(self, place, opened):
        store = opened(place.kvs)
        store.invalidate(V, None)
        before = place.everything()
        assert refused(store.restore, LARGEST_BOUND + 1, None).code == "bound-out-of-range"
        assert place.everything() == before

    def test_forward_and_back_again_never_repeats_a_number(self, place, opened):
        store, bounds = opened(place.kvs), [V]
        for _each in range(3):
            store.invalidate(bounds[-1], None)
            bounds.append(store.restore(0, None).after.bound)
        assert bounds == sorted(set(bounds))

    @pytest.mark.parametrize("epoch", [1, 2])
    def test_of_many_runs_at_once_exactly_one_takes_the_lock(self, place, opened, epoch):
        if epoch > 1:
            store = opened(place.kvs)
            store.note(Guard("before", take(store, "before").epoch), {}, True)
        stores = [opened(place.kvs) for _each in range(8)]
        results = at_once([lambda store=store, n=n: take(store, f"run{n}") for n, store in enumerate(stores)])
        (winner,) = [result for result in results if not isinstance(result, Refusal)]
        refusals = [result for result in results if isinstance(result, Refusal)]
        assert winner.epoch == epoch
        assert {refusal.code for refusal in refusals} == {"operator-locked"}
        assert {refusal.holder["run_id"] for refusal in refusals} == {winner.holder["run_id"]}
        assert all("alice" in refusal.found and "controller" in refusal.found for refusal in refusals)

    def test_the_lock_is_kept_by_its_run_and_goes_to_another_only_by_its_name(self, place, opened):
        store = opened(place.kvs)
        assert store.record() is None
        assert take(store, "one").epoch == 1
        assert take(store, "one").epoch == 1
        assert refused(take, store, "two").code == "operator-locked"
        assert refused(take, store, "two", "three").code == "operator-locked"
        assert take(store, "two", "one").epoch == 2
        assert refused(take, store, "three", "one").code == "operator-locked"
        assert store.note(Guard("two", 2), {}, True).holder is None
        record = take(store, "three")
        assert (record.epoch, record.holder["run_id"]) == (3, "three")
        assert take(store, "four", "three", above=7).epoch == 8
        assert take(store, "five", "four", above=7).epoch == 9

    def test_the_lock_is_not_taken_where_another_run_had_the_service_since_it_was_planned(self, place, opened):
        store = opened(place.kvs)
        assert take(store, "one", planned=0).epoch == 1
        store.note(Guard("one", 1), {}, True)
        with pytest.raises(Refusal) as raised:
            take(store, "late", planned=0)
        assert raised.value.code == "plan-stale"
        assert store.record().holder is None
        assert take(store, "two", planned=1).epoch == 2

    def test_the_sides_are_written_with_the_lock_unless_they_have_changed_since_the_plan(self, place, opened):
        store, held = opened(place.kvs), {"nodes": {"n1": "held"}}
        planned = take(store, "one", claim=Claim(held, None)).document["sides"]
        assert planned == opened(place.kvs).record().document["sides"] == {**held, "epoch": 1}

        started = {"nodes": {"n1": "embedded"}, "epoch": 1}
        before = store.note(Guard("one", 1), {"sides": started, "service": "orders"}, False)
        assert take(store, "one", claim=Claim(held, None)) == before
        assert refused(lambda: take(store, "two", "one", planned=1, claim=Claim(held, planned))).code == "plan-stale"
        assert store.record() == before

        after = take(store, "two", "one", above=7, claim=Claim(started, started))
        assert (after.epoch, after.document) == (8, {**before.document, "sides": {**started, "epoch": 8}})
        assert store.record() == after

    def test_of_several_runs_that_take_over_the_same_one_only_the_first_does(self, place, opened):
        take(opened(place.kvs), "dead")
        stores = [opened(place.kvs) for _each in range(4)]
        results = at_once([lambda store=store, n=n: take(store, f"run{n}", "dead") for n, store in enumerate(stores)])
        (winner,) = [result for result in results if not isinstance(result, Refusal)]
        assert winner.epoch == 2

    def test_a_note_without_a_guard_is_written_only_while_no_run_has_the_lock(self, place, opened):
        store, changes = opened(place.kvs), {"shortfalls": {"orders": {"first": "7", "last": "8"}}}
        locked = take(store, "one")
        assert refused(store.note, None, changes, False).code == "operator-locked"
        assert store.record() == locked
        before = store.note(Guard("one", 1), {}, True)
        store.note(None, changes, False)
        after = store.record()
        assert (after.epoch, after.holder, after.document) == (1, None, {**before.document, **changes})

    def test_what_is_noted_stays_and_numbers_only_grow(self, place, opened):
        store, words = opened(place.kvs), "it's ünïcode %s"
        guard = Guard("one", take(store, "one").epoch)
        store.note(guard, {"words": words, "numbers": {"bound": 2**62, "fresh": 7}}, False)
        record = store.note(guard, {"servers": ["a"], "numbers": {"bound": 5, "fresh": 8}}, True)
        assert (record.document["words"], record.document["servers"]) == (words, ["a"])
        assert record.document["numbers"] == {"bound": str(2**62), "fresh": "8"}
        again = opened(place.kvs).record()
        assert (again.get_highest_timestamp(), again.holder) == (2**62, None)

    def test_what_a_later_release_has_put_into_the_record_survives_every_write(self, place, opened):
        later = {
            "unheard_of": {"deep": [1.5, None, {"ü": True}]},
            "fence": {"old": "a", "new": "b", "unheard_of": [1]},
            "numbers": {"bound": "5", "unheard_of": "9"},
        }
        store = opened(place.kvs)
        holder = {**HOLDER, "run_id": "later", "unheard_of": {"deep": 1}}
        guard = Guard("later", store.take_lock(holder, "orders", None).epoch)
        store.note(guard, later, False)
        assert opened(place.kvs).record().holder == holder
        guard = Guard("one", store.take_lock({**HOLDER, "run_id": "one"}, "orders", "later").epoch)
        store.note(guard, {"unfinished": True, "numbers": {"bound": V}}, False)
        store.invalidate(V, guard)
        store.note(guard, {"unfinished": False}, True)
        document = opened(place.kvs).record().document
        assert {key: document[key] for key in later} == {**later, "numbers": {"bound": str(V), "unheard_of": "9"}}

    @pytest.mark.parametrize("guard", [Guard("one", 2), Guard("two", 1), Guard("one", 0)])
    def test_a_run_or_epoch_that_does_not_have_the_lock_has_no_effect(self, place, opened, guard):
        store = opened(place.kvs)
        take(store, "one")
        before = place.everything()
        for effect in (
            lambda: store.invalidate(V, guard),
            lambda: store.restore(W, guard),
            lambda: store.note(guard, {"x": 1}, False),
            lambda: store.note(guard, {"x": 1}, True),
        ):
            assert refused(effect).code == "operator-lock-lost"
        assert place.everything() == before

    def test_a_run_whose_lock_was_taken_over_has_no_late_effect(self, place, opened):
        slow, quick = opened(place.kvs), opened(place.kvs)
        take(slow, "slow")
        take(quick, "quick", "slow")
        assert refused(slow.invalidate, V, Guard("slow", 1)).code == "operator-lock-lost"
        assert quick.invalidate(V, Guard("quick", 2)).changed
        assert refused(slow.restore, W, Guard("slow", 1)).code == "operator-lock-lost"
        assert quick.read().state == "invalidated"

    def test_an_effect_without_a_lock_is_refused_while_a_run_has_it(self, place, opened):
        store = opened(place.kvs)
        take(store, "one")
        assert refused(store.invalidate, V, None).code == "operator-locked"
        assert refused(store.restore, W, None).code == "operator-locked"
        store.note(Guard("one", 1), {}, True)
        assert refused(store.invalidate, V, Guard("one", 1)).code == "operator-lock-lost"
        assert store.invalidate(V, None).changed

    def test_an_effect_with_a_lock_is_refused_where_there_is_no_record(self, place, opened):
        assert refused(opened(place.kvs).invalidate, V, Guard("one", 1)).code == "operator-lock-lost"
