# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a real PostgreSQL: what a rollback needs to make a bound live and to open it, and what holds up an effect."""

from __future__ import annotations

import contextlib
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import (
    timestamp_info,
    timestamp_invalidate,
    timestamp_restore,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import CONFIGURED, SERVING, stamp_now
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import (
    connection as postgres_connection,
    store as postgres,
)

from postgres.test_kvs_modules import NODES, handover
from support.databases.stores import opened, refused
from support.fleets.module_calls import call
from support.node_parts.host import wait_for

pytestmark = pytest.mark.quick

__all__ = ["handover", "opened"]

BOUND, ABOVE = 1010001, 9000000


def of_nodes(handover, kind: str, nodes: list = NODES, **more) -> list:
    return [{"kind": kind, "node": node, "taken": stamp_now(), **handover.run, **more} for node in nodes]


def invalidate(handover, check_mode: bool = False) -> dict:
    return call(timestamp_invalidate, check_mode, kvs=handover.kvs, expected_bound=str(BOUND), **handover.proofs())


def restore(handover, check_mode: bool = False, **more) -> dict:
    usual = {"kvs": handover.kvs, "at_least": str(ABOVE), "nodes": NODES, "idle_seconds": 0}
    return call(timestamp_restore, check_mode, **{**usual, **more})


def state(result: dict) -> tuple:
    return result["changed"], result["state"], result["bound"], result["guarded"]


def test_a_bound_is_made_live_only_with_this_runs_proof_that_every_node_is_configured(database, handover):
    invalidate(handover)
    asked = {**handover.proofs(), "guarded": True}
    for check_mode in (True, False):
        for proofs, code in (
            (of_nodes(handover, CONFIGURED, NODES[:1]), "proof-missing"),
            (of_nodes(handover, CONFIGURED, run_id="two"), "operator-lock-lost"),
        ):
            assert restore(handover, check_mode, **asked, node_proofs=proofs)["code"] == code
        live = restore(handover, check_mode, **asked, node_proofs=of_nodes(handover, CONFIGURED))
        assert state(live) == (True, "active", ABOVE, True)
    assert state(restore(handover, guarded=True)) == (False, "active", ABOVE, True)


def test_a_store_is_opened_only_when_every_node_serves(database, handover):
    invalidate(handover)
    restore(handover, **handover.proofs(), guarded=True, node_proofs=of_nodes(handover, CONFIGURED))
    assert invalidate(handover, check_mode=True)["code"] == "bound-moved"
    serving = of_nodes(handover, SERVING)
    for check_mode in (True, False):
        for wrong, code in (
            ({"node_proofs": serving[:1]}, "proof-missing"),
            ({"node_proofs": serving, "nodes": []}, "proof-missing"),
            ({"node_proofs": of_nodes(handover, SERVING, epoch=7)}, "operator-lock-lost"),
            ({"node_proofs": serving, "at_least": str(ABOVE + 1)}, "bound-moved"),
        ):
            assert restore(handover, check_mode, **wrong)["code"] == code
        assert state(restore(handover, check_mode, node_proofs=serving)) == (True, "active", ABOVE, False)
    assert database.run("SELECT * FROM _timestamp") == [(ABOVE,)]


def test_a_raise_leaves_a_store_closed(handover):
    invalidate(handover)
    restore(handover, **handover.proofs(), guarded=True, node_proofs=of_nodes(handover, CONFIGURED))
    assert state(restore(handover, raise_only=True)) == (False, "active", ABOVE, True)
    for number, raise_only in ((ABOVE + 1, True), (ABOVE + 2, False)):
        asked = {"at_least": str(number), "raise_only": raise_only}
        assert restore(handover, **asked)["code"] == "proof-missing"
        for check_mode in (True, False):
            assert state(restore(handover, check_mode, **asked, **handover.proofs())) == (True, "active", number, True)


def test_a_rollback_does_not_move_a_bound_that_embedded_nodes_may_use(handover):
    asked = {**handover.proofs(), "guarded": True, "node_proofs": of_nodes(handover, CONFIGURED)}
    for check_mode in (True, False):
        assert restore(handover, check_mode, **asked)["code"] == "bound-moved"


def test_a_block_that_a_client_takes_while_the_invalidation_waits_is_seen(database, opened):
    store, client, looker = opened(database.kvs), database.session(autocommit=False), database.session()
    client.execute(f"UPDATE _timestamp SET last_allocated = {ABOVE}")
    with ThreadPoolExecutor() as pool:
        refusal = pool.submit(refused, store.invalidate, BOUND, None)
        wait_for(lambda: looker.execute("SELECT FROM pg_locks WHERE NOT granted").rowcount, 60)
        client.commit()
    assert refusal.result().code == "bound-moved"
    assert store.read().bound == ABOVE


@contextlib.contextmanager
def standby_away(database):
    database.server.configure(synchronous_standby_names="near")
    try:
        yield
    finally:
        database.server.configure(synchronous_standby_names="")


@pytest.mark.parametrize("made", [False, True], ids=["new", "made by an earlier run"])
def test_no_invalidation_counts_while_a_synchronous_standby_is_away(database, handover, monkeypatch, made):
    monkeypatch.setattr(postgres_connection, "STANDBY_SECONDS", 0)
    if made:
        invalidate(handover)
    with standby_away(database):
        for check_mode in (True, False):
            assert invalidate(handover, check_mode).get("code") == "kvs-standby-away"
            assert restore(handover, check_mode, **handover.proofs()).get("code") == "kvs-standby-away"
    assert call(timestamp_info, kvs=database.kvs)["state"] == ("invalidated" if made else "active")


def test_the_run_that_leaves_the_change_to_a_client_waits_for_the_synchronous_standby_too(database, monkeypatch):
    monkeypatch.setattr(postgres_connection, "STANDBY_SECONDS", 0)
    with standby_away(database):
        result = call(timestamp_info, kvs=database.kvs, await_standbys=True)
    assert (result.get("code"), result.get("fate_unknown")) == ("kvs-standby-away", True)


def test_an_invalidation_waits_for_an_asynchronous_standby_that_is_behind(database, handover, monkeypatch):
    database.run_as_superuser(f"GRANT pg_read_all_stats TO {database.name}")
    folder = database.server.folder / "standby"
    folder.mkdir(mode=0o755)
    with contextlib.ExitStack() as ending:
        ending.callback(shutil.rmtree, folder)
        ending.callback(database.run_as_superuser, f"REVOKE pg_read_all_stats FROM {database.name}")
        standby = database.server.standby(folder, "127.0.0.2", "far")
        ending.callback(standby.stop)
        streams = "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming' AND replay_lsn IS NOT NULL"
        wait_for(lambda: database.run_as_superuser(streams))
        standby.pause()
        # It goes on only when the store waits.
        monkeypatch.setattr(
            postgres, "time", SimpleNamespace(monotonic=time.monotonic, sleep=lambda _: standby.resume())
        )
        monkeypatch.setattr(postgres, "ASYNCHRONOUS_SECONDS", 60)
        assert invalidate(handover)["standbys"] == [{"name": "far", "synchronous": False, "has_it": True}]
