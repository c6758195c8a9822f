# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On real servers: nothing that a run does before its stop holds up a standby that has a long reader."""

from __future__ import annotations

import contextlib

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import timestamp_trial
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import (
    BOUND_CHANGE,
    INVALIDATE,
    OPEN,
    RESTORE,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store

from postgres.test_standbys import BOUND, INVALID, columns, invalidate, kvs, rows, servers
from postgres.test_trial import event_trigger
from support.fleets.fleet import lab, wait_for
from support.fleets.module_calls import call

__all__ = ["kvs", "lab", "servers"]

CHANGES = [INVALIDATE, RESTORE, OPEN]
ONLY_THE_TABLE = (
    "IF EXISTS (SELECT FROM pg_event_trigger_ddl_commands() WHERE object_identity NOT LIKE 'public._timestamp%')"
    " THEN RAISE 'frozen'; END IF"
)


def wait_for_replay(servers) -> None:
    ((position,),) = rows(servers.primary, "SELECT pg_logical_emit_message(true, 'mark', '')::text")
    replayed = f"SELECT pg_last_wal_replay_lsn() >= '{position}'"
    wait_for(lambda: rows(servers.near, replayed) == [(True,)], "the standby does not replay")


@contextlib.contextmanager
def long_reader(servers, database: str = "orders"):
    """A session that holds the table on the synchronous standby, which ends it at once if it is in replay's way."""
    servers.near.configure(max_standby_streaming_delay="0")
    wait_for_replay(servers)
    with contextlib.closing(servers.near.connect(database)) as reader:
        reader.execute("BEGIN; LOCK _timestamp IN ACCESS SHARE MODE")
        yield reader


def has_survived(servers, reader: psycopg.Connection) -> bool:
    wait_for_replay(servers)
    try:
        reader.execute("SHOW port")
    except psycopg.Error:
        return False
    return True


def try_statements(kvs: dict) -> dict:
    return call(timestamp_trial, kvs=kvs, service="orders", changes=CHANGES, needed=CHANGES, bound=2 * BOUND)


def notes_of(kvs: dict) -> list:
    with contextlib.closing(open_store(kvs)) as store:
        return store.hindrances()


@pytest.fixture
def as_superuser(servers, kvs):
    yield lambda *statements: rows(servers.primary, "; ".join(statements), "orders")
    thaw = "DROP EVENT TRIGGER IF EXISTS frozen; DROP FUNCTION IF EXISTS freeze_it"
    rows(servers.primary, f"{thaw}; GRANT TEMP ON DATABASE orders TO PUBLIC, orders", "orders")


def test_a_reader_on_a_standby_survives_the_trial_and_only_the_invalidation_ends_it(servers, kvs):
    with long_reader(servers) as reader:
        assert try_statements(kvs)["cautions"] == []
        assert has_survived(servers, reader)
        assert invalidate(kvs)["changed"]
        assert not has_survived(servers, reader) and columns(servers.near) == INVALID


@pytest.mark.parametrize(
    ("statements", "words"),
    [
        (event_trigger(), "frozen"),
        (event_trigger("ddl_command_start"), "frozen"),
        ([f"ALTER TABLE _timestamp ADD CHECK (last_allocated <= {BOUND})"], "check constraint"),
    ],
    ids=["no table may be altered", "nor be made", "a constraint"],
)
def test_what_would_reject_the_table_itself_too_is_refused(servers, kvs, as_superuser, statements, words):
    as_superuser(*statements)
    with long_reader(servers) as reader:
        result = try_statements(kvs)
        assert result["code"] == "kvs-rejected" and words in result["found"]
        assert has_survived(servers, reader)


@pytest.mark.parametrize(
    ("statements", "words"),
    [
        (event_trigger("ddl_command_end WHEN TAG IN ('ALTER TABLE')", ONLY_THE_TABLE), "frozen"),
        (["REVOKE TEMPORARY ON DATABASE orders FROM PUBLIC, orders"], "temporary"),
    ],
    ids=["only the table may be altered", "no right to make the copy"],
)
def test_what_may_reject_only_the_copy_is_a_warning(kvs, as_superuser, statements, words):
    as_superuser(*statements)
    (caution,) = try_statements(kvs)["cautions"]
    assert words in caution
    assert any("copy" in note.do for note in notes_of(kvs)) == (words == "frozen")
    assert invalidate(kvs)["changed"]


@pytest.mark.parametrize("commit", ["remote_apply", "on"])
def test_the_plan_says_what_a_reader_would_cost_the_invalidation(servers, kvs, commit):
    rows(servers.primary, f"ALTER ROLE orders SET synchronous_commit = {commit}")
    (note,) = notes_of(kvs)
    assert (note.concerns, note.is_refusal) == (BOUND_CHANGE, False)
    assert "far, near" in note.found and "30s" in note.found and ("outage" in note.found) == (commit != "on")
