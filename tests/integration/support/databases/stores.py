# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stores as tests open them, and what they refuse."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterable
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import connection


@pytest.fixture
def opened():
    """Opens stores, and closes them after the test."""
    with contextlib.ExitStack() as stack:

        def open_one(kvs):
            store = open_store(kvs)
            stack.callback(store.close)
            return store

        yield open_one


def refused(call, *arguments) -> Refusal:
    with pytest.raises(Refusal) as raised:
        call(*arguments)
    return raised.value


def give_up_on(monkeypatch, unanswered: Callable[[], Iterable]) -> None:
    """The wait for PostgreSQL's answer is over at once for each new thing that ``unanswered`` names.

    A short timeout would also end the transactions that are merely slow.
    """
    given_up = set()

    class Timer(threading.Timer):
        def run(self):
            deadline = time.monotonic() + self.interval
            while not self.finished.wait(0.05):
                new = set(unanswered()) - given_up
                if new or time.monotonic() > deadline:
                    given_up.update(new)
                    self.function()
                    return

    def monotonic() -> float:
        return time.monotonic() + len(given_up) * connection.ANSWER_SECONDS

    monkeypatch.setattr(connection, "threading", SimpleNamespace(Timer=Timer))
    monkeypatch.setattr(connection, "time", SimpleNamespace(monotonic=monotonic, sleep=time.sleep))


@contextlib.contextmanager
def withheld(database, *names: str):
    """No login but a superuser may use these functions, views and tables of PostgreSQL's own in the ``database``."""
    rights = [
        right
        for (right,) in database.run_as_superuser(
            f"SELECT 'EXECUTE ON FUNCTION ' || oid::regprocedure FROM pg_proc WHERE proname = ANY(ARRAY{list(names)})"
            " AND has_function_privilege('public', oid, 'EXECUTE')"
            f" UNION SELECT 'SELECT ON ' || relname FROM pg_class WHERE relname = ANY(ARRAY{list(names)})"
        )
    ]
    database.run_as_superuser(*(f"REVOKE {right} FROM PUBLIC" for right in rights))
    try:
        yield
    finally:
        database.run_as_superuser(*(f"GRANT {right} TO PUBLIC" for right in rights))
