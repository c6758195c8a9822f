# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The store on Cassandra, without a server: the rows are in memory, and each write can be lost or overtaken at will.

test_cassandra_store.py wants the same contract of a real server, which takes too long to start for `make test`.
The simulator's Cassandra is this same fake.
"""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import (
    login as cassandra_login,
    record as cassandra_record,
    store as cassandra,
    trial as cassandra_trial,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.connection import Unsettled
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import (
    BACKUP,
    INVALID,
    LIVE,
    MANUAL,
    encode,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import FateUnknown

from support.databases.fake_cassandra import FakeCassandra
from support.databases.store_contract import Contract, V, W, take
from support.databases.stores import opened, refused

pytestmark = pytest.mark.quick

__all__ = ["opened"]

ONE = Guard("one", 1)


@pytest.fixture
def place(monkeypatch):
    memory = FakeCassandra(V)
    monkeypatch.setattr(cassandra, "CassandraConnection", lambda _kvs: memory)
    monkeypatch.setattr(cassandra_trial, "CassandraConnection", memory.as_the_service)
    for module in (cassandra, cassandra_record):
        monkeypatch.setattr(module, "_PAUSE_SECONDS", 0)
    monkeypatch.setattr(cassandra_login, "PAUSE_SECONDS", 0)
    return memory


class TestInMemory(Contract):
    pass


def lost(_write: Callable[[], bool]) -> bool:
    raise Unsettled("kvs-unreachable", "No answer.")


def unanswered(write: Callable[[], bool]) -> bool:
    write()
    return lost(write)


def test_a_change_that_somebody_has_half_made_is_ended_before_the_bound_is_read(place, opened):
    place.half_made[LIVE] = encode(W)
    assert opened(place.kvs).read().bound == W


def test_an_invalidation_that_finds_another_bound_than_was_read_does_nothing(place, opened):
    place.next_write(lambda write: place.cells.update({LIVE: encode(W)}) or write())
    refusal = refused(opened(place.kvs).invalidate, V, None)
    assert refusal.code == "bound-moved" and not isinstance(refusal, FateUnknown)
    assert place.cells == {LIVE: encode(W)}


@pytest.mark.parametrize("fate", [lost, unanswered])
def test_a_write_without_an_answer_is_read_back_and_sent_again_if_it_was_not_made(place, opened, fate):
    store = opened(place.kvs)
    place.next_write(fate)
    assert take(store, "one").epoch == 1
    place.next_write(fate)
    assert store.invalidate(V, ONE).changed
    assert place.cells == {LIVE: INVALID, BACKUP: encode(V)}


def test_a_write_that_may_still_be_made_is_never_said_to_have_failed(place, opened, monkeypatch):
    monkeypatch.setattr(cassandra, "time", SimpleNamespace(monotonic=iter(range(0, 99, 20)).__next__, sleep=int))
    place.sending = lost
    assert isinstance(refused(opened(place.kvs).invalidate, V, None), FateUnknown)


@pytest.mark.parametrize("where", ["look", "compare_and_set"])
def test_an_error_after_a_batch_without_an_answer_leaves_its_fate_unknown(place, opened, monkeypatch, where):
    def denied(*_arguments, **_options):
        raise Refusal("kvs-denied", "No permission.")

    store = opened(place.kvs)
    place.next_write(lambda write: monkeypatch.setattr(place, where, denied) or lost(write))
    assert isinstance(refused(store.invalidate, V, None), FateUnknown)


def test_of_two_runs_that_have_read_the_same_record_only_the_first_takes_the_lock(place, opened):
    store = opened(place.kvs)
    place.next_write(lambda write: take(store, "quick") and write())
    assert refused(take, store, "slow").code == "operator-locked"
    place.next_write(lambda write: take(store, "next", "quick") and write())
    assert refused(store.note, Guard("quick", 1), {"x": 1}, False).code == "operator-lock-lost"


def test_a_backup_in_the_wrong_place_is_brought_to_its_place_if_it_is_the_one_that_was_read(place, opened):
    place.cells = {LIVE: INVALID}
    assert refused(opened(place.kvs).repair, V, None).code == "bound-unreadable"
    place.cells = {LIVE: INVALID, MANUAL: encode(V)}
    assert refused(opened(place.kvs).repair, W, None).code == "bound-moved"
    assert opened(place.kvs).repair(V, None).changed and place.cells[BACKUP] == encode(V)


@pytest.fixture
def logins(place, opened):
    take(opened(place.kvs), "one")
    return cassandra_login.CassandraLogins(place.kvs, place, cassandra_record.CassandraRecord(place, "orders"))


def test_a_fence_takes_the_rights_and_then_the_login_and_only_its_run_gives_back_what_it_took(place, logins):
    logins.shut_out("orders", ONE)
    assert (place.rights, place.may_log_in) == (set(), False)
    assert refused(logins.let_in, "orders", Guard("two", 1)).code == "operator-lock-lost"
    assert (place.rights, place.may_log_in) == (set(), False)
    logins.let_in("orders", ONE)
    assert (place.rights, place.may_log_in) == ({"SELECT", "MODIFY"}, True)


@pytest.mark.usefixtures("logins")
def test_nobody_is_let_in_again_while_the_store_is_invalidated(place, opened, monkeypatch):
    monkeypatch.setattr(cassandra_login, "missing_power", lambda *_login, **_held: [])
    store = opened(place.kvs)
    assert store.put_login("orders", False, ONE).before and not place.may_log_in
    store.invalidate(V, ONE)
    assert refused(store.put_login, "orders", True, ONE).code == "bound-moved"
    store.restore(W, ONE, guarded=True)
    assert not place.may_log_in and store.put_login("orders", True, ONE).after


def test_a_fence_is_open_while_a_node_remembers_the_rights(place, logins, monkeypatch):
    monkeypatch.setattr(cassandra_trial, "FORGET_SECONDS", -1)
    place.remembers = True
    assert refused(logins.shut_out, "orders", ONE).code == "fence-open"


@pytest.mark.parametrize("fates", [[unanswered], [unanswered, lost], [lambda write: write(), lost, unanswered]])
def test_a_backup_that_ignores_the_invalidation_loses_no_number_whichever_answers_are_lost(place, opened, fates):
    place.frozen, waiting = {BACKUP}, list(fates)
    place.sending = lambda write: waiting.pop(0)(write) if waiting else write()
    assert refused(opened(place.kvs).invalidate, V, None).code == "kvs-rejected" and place.cells == {LIVE: encode(V)}
