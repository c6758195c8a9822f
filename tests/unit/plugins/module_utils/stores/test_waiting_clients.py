# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the punches and sessions of a closed store must show before it is opened."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import ACTIVE, StoreState
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import waiting_clients
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import Change, Store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import PunchTimeAndTimestamp
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.record import HandoverRecord
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.waiting_clients import BLOCK, Clients

BOUND, EPOCH = 13_000_000, 1_800_000_000
EMBEDDED, STALE = BOUND - 500, 2_000_000
NAMES = {"user": "orders", "application": "PostgreSQL JDBC Driver"}
TASK = Clients((), False, False, NAMES, waiting_clients.IDLE_SECONDS)


class Client(NamedTuple):
    """Punches each minute from the second ``first`` to ``last``, by a clock that is ``ahead``."""

    first: float
    timestamp: Callable[[float], int] = lambda _second: EMBEDDED
    last: float = 1000
    ahead: float = 0


def waiting(first: float, timestamp: int = STALE, **more: float) -> Client:
    return Client(first, lambda _second: timestamp, **more)


SERVING = [Client(-3600.2), Client(-3599.7), Client(-3580)]


class ClosedStore(Store):
    """A store with three nodes on record, which is also the clock. The task begins at its second 0."""

    def __init__(self, clients: list[Client], addresses: str = "") -> None:
        self.clients, self.addresses, self.now, self.is_open = clients, addresses, 0.0, False

    def time(self) -> float:
        return EPOCH + self.now

    monotonic = time

    def sleep(self, seconds: float) -> None:
        self.now += seconds

    def read(self) -> StoreState:
        return StoreState(ACTIVE, BOUND, guarded=not self.is_open)

    def record(self) -> HandoverRecord:
        return HandoverRecord(2, None, {"nodes": ["a", "b", "c"]})

    def sessions(self) -> list:
        admin = {"user": "orders", "application": "psql", "address": "10.0.1.1"}
        return [admin, *({**NAMES, "address": f"10.0.0.{digit}"} for digit in self.addresses)]

    def punch_rows(self, until: int) -> list[PunchTimeAndTimestamp]:
        rows = [
            PunchTimeAndTimestamp(int((EPOCH + second + client.ahead) * 1000), client.timestamp(second))
            for client in self.clients
            for second in (client.first + 60 * minute for minute in range(70))
            if second <= min(self.now, client.last)
        ]
        return [row for row in rows if row.at <= until]

    def open_up(self, guard) -> Change:
        before, self.is_open = self.read(), True
        return Change(True, before, self.read())


@pytest.fixture(params=[False, True], ids=["run", "check"])
def outcome(request, monkeypatch):
    def open_it(store: ClosedStore, clients: Clients = TASK) -> str:
        monkeypatch.setattr(waiting_clients, "time", store)
        try:
            waiting_clients.open_closed_store(store, store.read(), None, clients, request.param)
        except Refusal as refusal:
            assert not store.is_open
            return refusal.code
        assert store.is_open != request.param
        return "opened"

    return open_it


@pytest.mark.parametrize("addresses", ["123", "1", ""], ids=["own hosts", "a pooler", "cassandra"])
def test_a_store_is_opened_under_serving_nodes_also_just_after_a_waiting_one_was_stopped(outcome, addresses):
    assert outcome(ClosedStore([*SERVING, waiting(-241, last=0)], addresses)) == "opened"


@pytest.mark.parametrize("clients", [TASK, TASK._replace(are_proved=True)], ids=["own task", "rollback"])
@pytest.mark.parametrize(
    "client",
    [
        waiting(-240.1), waiting(85), waiting(-1, BOUND + 1), waiting(-1, BOUND - BLOCK - 1),
        waiting(-1, ahead=86_400), waiting(-1, ahead=-1200),
    ],
    ids=["for minutes", "starting", "above the bound", "just below the block", "clock ahead", "clock behind"],
)  # fmt: skip
def test_no_store_is_opened_beside_a_client_that_punches_timestamps_of_timelock(outcome, client, clients):
    assert outcome(ClosedStore([*SERVING, client], "123"), clients) == "kvs-client-waiting"


def test_a_timestamp_from_before_a_change_of_leader_is_not_taken_for_one_of_timelock(outcome):
    follower = Client(-3590, lambda second: EMBEDDED - 2 * BLOCK * (second < 60))
    assert outcome(ClosedStore([*SERVING[:2], follower], "123")) == "opened"


@pytest.mark.parametrize(
    ("writers", "addresses", "nodes", "expected"),
    [
        (2, "123", (), "proof-missing"), (3, "1234", (), "proof-missing"), (0, "1", (), "proof-missing"),
        (2, "1", (), "proof-missing"), (2, "", (), "proof-missing"), (2, "123", ("a", "b"), "proof-missing"),
        (2, "12", (), "opened"), (2, "", ("a", "b"), "opened"), (0, "", (), "opened"),
    ],
)  # fmt: skip
def test_a_client_that_may_run_and_writes_no_punch_keeps_the_store_closed(outcome, writers, addresses, nodes, expected):
    assert outcome(ClosedStore(SERVING[:writers], addresses), TASK._replace(nodes=nodes)) == expected


def test_a_store_without_any_session_is_opened_at_once(outcome):
    store = ClosedStore([])
    assert (outcome(store, TASK._replace(is_nobody_connected=True)), store.now) == ("opened", 0)
