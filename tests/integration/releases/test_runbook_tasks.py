# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The tasks of the runbook of 1.0.0 do their job, and nothing against what the store shows."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import jinja2
import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import waiting_clients
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import (
    BACKUP,
    INVALID,
    LIVE,
    MANUAL,
    encode,
)

from support.databases.store_contract import V
from support.fleets.steps_here import BLOCK, Run, begun, world

pytestmark = pytest.mark.quick

__all__ = ["world"]

OF_1_0 = yaml.safe_load(Path(__file__).with_name("runbook-1.0.0.yml").read_text())
OPEN, RAISE, INVALIDATE, SAFE = "A closed store", "Raise the bound", "Invalidate the store again", 987654321
each_store = pytest.mark.parametrize("world", ["in memory", "real"], indirect=True)


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    """A watch takes no time. A test may set what happens in its ``sleep``."""
    fake = SimpleNamespace(time=waiting_clients.time.time, monotonic=iter(range(0, 10**6, 20)).__next__, sleep=int)
    monkeypatch.setattr(waiting_clients, "time", fake)
    return fake


def paste(world, tasks, **changes):
    """Run the ``tasks``, and return the last result, or the first that has failed."""
    registered = {}
    for task in tasks:
        module, options = next(iter(task.items()))
        options = {key: value for key, value in options.items() if key not in ("kvs", "servers", "ca_path")}
        options = yaml.safe_load(jinja2.Template(yaml.safe_dump(options)).render(registered))
        where = world.timelock if ".timelock_" in module else {"kvs": world.kvs}
        result = registered[task.get("register", "")] = world.do(module.rpartition(".")[2], **options | where | changes)
        if result.get("failed"):
            break
    return result


def state_of(world):
    store = world.store()
    return store["state"], store["bound"] or store["backup"], store["guarded"]


@each_store
@pytest.mark.parametrize("last_step", ["restart_first", None])
def test_the_task_that_opens_a_store_leaves_a_service_on_timelock_alone(world, last_step):
    Run(world, "migrate").until(last_step)
    world.do("handover_record", kvs=world.kvs, service="orders", state="freed", run_id="to-migrate")
    for check_mode in (True, False):
        assert paste(world, OF_1_0[OPEN], check_mode=check_mode)["code"] == "bound-contradicted"
    assert state_of(world) == ("invalidated", V, False)


@pytest.mark.parametrize("cells", [{LIVE: encode(V)}, {LIVE: INVALID, BACKUP: encode(V)}, {}])
def test_no_bound_is_set_below_a_punch_although_there_is_no_record(world, cells):
    world.rows.cells = dict(cells)
    world.punch(SAFE + 1)
    assert paste(world, OF_1_0[RAISE])["code"] == "bound-contradicted" and world.rows.cells == cells
    assert paste(world, OF_1_0[RAISE], at_least=str(2 * SAFE))["bound"] == 2 * SAFE


def test_a_safe_number_reactivates_the_bound_only_once_no_client_writes(world, clock):
    Run(world, "migrate").until()
    world.connect()
    clock.sleep = lambda _seconds: world.punch(world.take_timestamp("orders"))
    assert paste(world, OF_1_0[RAISE])["code"] == "timelock-not-quiet"
    clock.sleep = int
    assert paste(world, OF_1_0[RAISE])["bound"] == SAFE


def _restore_under_nodes_on_timelock(world, clock, cells):
    world.take_block()
    Run(world, "migrate").until()
    world.rows.cells = cells
    world.connect()
    clock.sleep = lambda _seconds: world.punch(world.take_timestamp("orders"))
    clock.sleep(60)


def test_an_older_invalidated_number_is_never_made_live_under_nodes_on_timelock(world, clock):
    _restore_under_nodes_on_timelock(world, clock, {LIVE: INVALID, BACKUP: encode(V)})
    assert paste(world, OF_1_0[INVALIDATE])["failed"]
    assert state_of(world) == ("invalidated", V, False)


def test_a_restored_store_is_invalidated_again_under_nodes_on_timelock_and_only_once(world, clock):
    _restore_under_nodes_on_timelock(world, clock, {LIVE: encode(V)})
    assert paste(world, OF_1_0[INVALIDATE])["state"] == "invalidated"
    after = state_of(world)
    assert after[1] > V + BLOCK
    assert not paste(world, OF_1_0[INVALIDATE])["changed"] and state_of(world) == after


def test_a_bound_below_its_record_is_not_invalidated_on_a_waiver_alone(world):
    Run(world, "migrate").until()
    world.rows.cells = {LIVE: encode(V - 1)}
    result = world.do("timestamp_invalidate", kvs=world.kvs, expected_bound=str(V - 1), accept_unproven="All is down.")
    assert result["code"] == "bound-below-record"


@each_store
def test_a_closed_store_is_raised_and_opened_and_a_repeated_task_changes_nothing(world):
    begun(world, "reverse", "lock").until()
    as_its_text_says = {"raise_only": True}
    assert [paste(world, OF_1_0[RAISE], **as_its_text_says)["changed"] for _each in range(2)] == [True, False]
    assert state_of(world) == ("active", SAFE, True)
    assert [paste(world, OF_1_0[OPEN])["changed"] for _each in range(2)] == [True, False]
    assert state_of(world) == ("active", SAFE, False)


def test_a_misplaced_backup_is_moved_a_namespace_is_advanced_and_a_migration_is_recorded(world):
    world.rows.cells = {LIVE: INVALID, MANUAL: encode(V)}
    assert [paste(world, OF_1_0["bound-manual-backup"])["changed"] for _each in range(2)] == [True, False]
    assert state_of(world) == ("invalidated", V, False)
    assert [paste(world, OF_1_0["Fast-forward a namespace"])["changed"] for _each in range(2)] == [True, False]
    assert world.take_timestamp("orders") > SAFE
    for _each in range(2):
        recorded = paste(world, OF_1_0["The store was invalidated after a rollback"])
        assert (recorded["holder"], recorded["document"]["outcome"]) == (None, "migrated")
