# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each step of a handover checks: something goes wrong just before the step, which must refuse."""

from __future__ import annotations

from contextlib import closing

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import NodeReading
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import (
    BACKUP,
    INVALID,
    LIVE,
    MANUAL,
    encode,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store

from support.databases.store_contract import V, take
from support.fleets.steps_here import BLOCK, MARGIN, NODES, WAYS, Run, after_a_rollback, begun, world

pytestmark = pytest.mark.quick

__all__ = ["world"]

STILL_RUNNING = Refusal("node-still-running", "It is alive.").result()


def at(*places: str):
    """Parameters for each of ``places``, which are "WAY STEP"."""
    return pytest.mark.parametrize(("way", "step"), [place.split() for place in places])


def numbers(world) -> tuple:
    store = world.store()
    return store["state"], store["bound"], store["backup"]


def assert_refuses(run: Run, step: str, code: str, **more) -> dict:
    """The step fails with ``code``, gives no node leave to start, and leaves the bound as it is."""
    run.nodes_work = False
    before = numbers(run.world)
    result = run.take(step, **more)
    assert result.get("code") == code, result
    assert not result.get("handover") and not result.get("first_handover") and not result.get("permits")
    assert numbers(run.world) == before
    return result


def once_after(run: Run, module: str, happen) -> None:
    def after(ran: str) -> None:
        if ran == module:
            run.after = lambda _module: None
            happen()

    run.after = after


def on_record(world, *keys: str) -> tuple:
    return tuple(world.store()["record"].get(key) for key in keys)


def sides(world) -> list[str]:
    return [world.store()["record"]["sides"]["nodes"][node] for node in NODES]


def after_a_run_that_left(world, way: str, **nodes: str) -> Run:
    """A run of the ``way``, after one that has ended early with these sources of ``nodes`` on record."""
    earlier = begun(world, way, "prepare")
    entry = earlier.take("prepare")["document"]["sides"]
    changes = {"sides": {**entry, "nodes": {**entry["nodes"], **nodes}}}
    world.do(
        "handover_record", kvs=world.kvs, service="orders", state="released", changes=changes, **vars(earlier.guard)
    )
    for name in world.nodes:
        world.nodes[name].is_held = nodes.get(name) == "held"
    return Run(world, way)


@pytest.mark.parametrize("way", WAYS)
def test_each_way_ends_on_record_and_gives_its_lock_back(world, way):
    run = begun(world, way, None)
    assert on_record(world, "holder", "unfinished", "own_migration", "epoch") == (None, False, False, run.guard.epoch)


@at(
    "migrate read", "migrate invalidate", "migrate read_back", "automated let_migrate", "reverse quiet_stop",
    "rename rename_read_back",
)  # fmt: skip
def test_a_session_of_another_client_is_found(world, way, step):
    run = begun(world, way, step)
    world.connect()
    assert_refuses(run, step, "kvs-session-open")


@pytest.mark.parametrize(
    ("way", "step", "task"),
    [
        ("migrate", "staged", "staged"),
        *(("migrate", step, "stopped") for step in ("gone", "read", "invalidate")),
        ("migrate", "restart_first", "started"),
        ("migrate", "report", "started"),
        ("automated", "let_migrate", "stopped"),
        ("automated", "migrated", "started"),
        ("reverse", "quiet_stop", "stopped"),
        ("reverse", "reverse_restore", "configured"),
        ("reverse", "reverse_start_first", "started"),
        ("reverse", "reverse_start_others", "started"),
        ("rename", "rename_read_back", "stopped"),
        *(("new_list", "list_report", task) for task in ("stopped", "started", "sights")),
        ("rehearse", "as_before", "tried"),
        ("rehearse", "rehearsal_report", "put_back"),
    ],
)
def test_no_step_follows_a_task_that_has_failed_on_a_node(world, way, step, task):
    run = begun(world, way, step)
    run.results[task] = STILL_RUNNING
    assert_refuses(run, step, "node-still-running")


@at(
    *(f"migrate {step}" for step in ("prepare", "read", "invalidate", "read_back", "report")),
    *(f"reverse reverse_{step}" for step in ("restore", "raise", "open", "report")),
    "automated let_migrate", "rename rename_read", "rename rename_read_back", "new_list prepare",
)  # fmt: skip
def test_a_run_that_has_lost_its_lock_goes_no_further(world, way, step):
    run = begun(world, way, step)
    run.known["reverse_opens_store"] = True
    with closing(open_store(world.kvs)) as store:
        take(store, "another", run.guard.run_id)
    assert_refuses(run, step, "operator-lock-lost")


@at(
    *(f"migrate {step}" for step in ("read", "invalidate", "read_back", "report")),
    "automated let_migrate", "reverse reverse_restore", "reverse reverse_report", "rename rename_read_back",
)  # fmt: skip
def test_another_table_than_the_one_that_the_run_began_with_is_refused(world, way, step):
    run = begun(world, way, step)
    world.rows.table_id = "second"
    assert_refuses(run, step, "kvs-identity")


@at("migrate read", "migrate invalidate", "automated let_migrate")
def test_a_service_that_has_been_down_for_too_long_is_not_taken_past_the_point_of_no_return(world, way, step):
    run = begun(world, way, step)
    run.known.update(down_since=run.known["down_since"] - 61, window_limit=60)
    assert_refuses(run, step, "window-too-long")


@at("migrate gone", "migrate fast_forward", "reverse quiet_stop", "reverse reverse_start_others")
@pytest.mark.parametrize("young", [True, False])
def test_a_step_says_whether_the_nodes_proofs_must_be_taken_again(world, way, step, young):
    run = begun(world, way, step)
    run.known["max_proof_age"] = 3000.0 if young else 1e-9
    assert run.take(step)["young"] is young


# Before the stop


def test_no_lock_is_taken_for_a_plan_that_is_refused_or_that_another_run_has_overtaken(world):
    run = Run(world, "migrate")
    Run(world, "rehearse").until()
    assert_refuses(run, "lock", "plan-stale")
    run = Run(world, "migrate")
    run.plan.update(todo="refused", refusals=[STILL_RUNNING])
    assert_refuses(run, "lock", "node-still-running")
    assert on_record(world, "holder") == (None,)


def test_nor_if_the_run_that_has_it_has_let_nodes_start_since_the_plan(world):
    earlier = begun(world, "migrate", "read_back")
    run = Run(world, "reverse")
    run.known["take_over"] = earlier.guard.run_id
    earlier.take("read_back")
    before = world.store()["record"]
    assert_refuses(run, "lock", "plan-stale")
    assert world.store()["record"] == before


def test_a_node_that_has_left_the_inventory_is_on_record_from_the_lock_to_the_end(world):
    run = after_a_run_that_left(world, "migrate", dropped="held")
    for step in ("prepare", None):
        run.until(step)
        (noted,) = on_record(world, "sides")
        assert (noted["nodes"]["dropped"], noted["epoch"]) == ("held", run.guard.epoch)


def test_a_node_that_a_rolling_restart_may_start_is_no_longer_held_on_record(world):
    run = after_a_run_that_left(world, "new_list", n1="held", n2="held").until("turn")
    assert sides(world) == ["held"] * 2
    assert (run.take("turn")["nodes"], sides(world)) == (["n1"], ["timelock:orders", "held"])
    assert (run.take("turn")["nodes"], sides(world)) == (["n2"], ["timelock:orders"] * 2)


def test_no_lock_is_taken_while_a_session_that_the_plan_has_found_stays(world):
    world.connect()
    run = Run(world, "migrate")
    run.plan.update(in_the_way={"sessions": list(world.sessions)})
    assert_refuses(run, "lock", "kvs-session-open")


def test_the_intent_is_on_record_before_timelock_hears_of_the_namespace(world):
    run = begun(world, "migrate", "prepare")
    heard = []
    once_after(run, "handover_record", lambda: heard.append(list(world.counters)))
    run.take("prepare")
    assert (heard, list(world.counters)) == ([[]], ["orders"])
    assert on_record(world, "unfinished", "namespace", "nodes") == (True, "orders", NODES)


def test_a_rehearsal_has_timelock_create_its_namespace_before_any_node_stops(world):
    begun(world, "rehearse", "read")
    assert world.counters == {"orders": 1} and on_record(world, "namespace") == ("orders",)


def test_a_resumed_rehearsal_asks_timelock_nothing_and_claims_no_namespace(world):
    run = Run(world, "rehearse")
    run.plan["resuming"] = True
    run.until()
    assert not world.counters and on_record(world, "namespace") == (None,)


def test_a_rename_tries_its_new_namespace_before_any_node_stops(world):
    begun(world, "rename", "quiet_stop")
    assert "renamed" in world.counters and on_record(world, "rename_to", "namespace") == ("renamed", "orders")


def test_no_migration_begins_on_a_rollback_that_has_not_ended(world):
    rollback = begun(world, "reverse", "quiet_stop")
    run = Run(world, "migrate")
    run.known["take_over"] = rollback.guard.run_id
    assert_refuses(run.until("prepare"), "prepare", "reverse-unfinished")


@pytest.mark.parametrize(
    ("way", "step", "code"),
    [
        ("migrate", "read_back", "timelock-behind"),
        ("automated", "let_migrate", "timelock-behind"),
        ("reverse", "prepare", "timelock-behind-backup"),
        ("new_list", "prepare", "timelock-behind-backup"),
        ("rename", "rename_read_back", "timelock-behind"),
    ],
)
def test_a_timelock_that_has_lost_its_data_is_found(world, way, step, code):
    run = begun(world, way, step)
    world.counters.clear()
    assert_refuses(run, step, code)


# From the stop to the start


def test_ts_is_on_record_unless_a_client_has_written_down_more(world):
    run = begun(world, "migrate", "read")
    assert run.take("read")["ts"] == on_record(world, "numbers")[0]["bound"] == str(V)
    world.punch(V + 1)
    assert_refuses(run, "read", "bound-contradicted")


def test_timelock_must_be_above_what_nodes_on_it_have_written_down(world):
    world.punch(V + BLOCK)
    run = Run(world, "migrate")
    run.plan["embedded"] = NODES[1:]
    assert_refuses(run.until("fast_forward"), "fast_forward", "bound-contradicted")


@at("migrate invalidate", "automated let_migrate")
def test_a_block_that_a_client_has_taken_since_ts_was_read_is_found(world, way, step):
    run = begun(world, way, step)
    world.take_block()
    assert_refuses(run, step, "bound-moved")


@at("migrate read_back", "rename rename_read_back")
def test_a_store_that_is_active_again_is_found(world, way, step):
    run = begun(world, way, step)
    with closing(open_store(world.kvs)) as store:
        store.restore(0, run.guard)
    assert_refuses(run, step, "store-reactivated")


@pytest.mark.parametrize(
    ("way", "step", "code"),
    [
        ("migrate", "restart_first", "node-not-on-timelock"),
        ("automated", "migrated", "node-not-on-timelock"),
        ("reverse", "reverse_start_first", "node-unhealthy"),
    ],
)
def test_a_run_goes_no_further_unless_its_first_nodes_take_timestamps(world, way, step, code):
    assert_refuses(begun(world, way, step), step, code)


def test_a_hook_that_fails_on_the_first_node_keeps_no_other_down_and_fails_the_last_step(world):
    run = begun(world, "migrate", "restart_first")
    run.results["started"] = {"after_start": "The balancer says no."}
    assert not run.take("restart_first").get("failed")
    del run.results["started"]
    found = assert_refuses(run, "report", "hook-failed")["found"]
    assert "n1" in found and "The balancer says no" in found
    assert on_record(world, "unfinished") == (True,)


def test_nor_does_a_first_node_that_is_lost(world):
    run = begun(world, "migrate", "restart_first")
    assert not run.take("restart_first", started=[{"unreachable": True}]).get("failed")
    assert assert_refuses(run, "report", "node-lost")["step"] == "restart_first"


def test_a_client_that_may_migrate_itself_is_on_record_and_its_invalidation_is_waited_for(world):
    run = begun(world, "automated", "migrated")
    assert run.given["read_back"]["first_handover"]["ts"] == str(V)
    assert run.take("put_back", failure={"step": "own_migration"})["way"] == "itself"
    run.nodes_work = False
    world.take_timestamp("orders")
    once_after(run, "timestamp_info", lambda: open_store(world.kvs).invalidate(V, run.guard))
    assert run.take("migrated")["store"]["state"] == "invalidated"
    assert any(arguments.get("await_standbys") for _module, arguments in run.asked)


def test_a_fence_is_put_up_only_with_the_proofs_of_all_nodes_and_is_taken_down(world, monkeypatch):
    run = begun(world, "migrate", "read")
    run.plan["fence"] = {"old": "orders", "new": "orders_2"}
    monkeypatch.setattr(world, "do", lambda _module, **_arguments: {})
    for step, state, proofs in (("shut_out", "disabled", 2 * len(NODES)), ("let_in", "enabled", 0)):
        run.take(step)
        ((module, asked),) = run.asked
        assert (module, asked["login"], asked["state"]) == ("kvs_login", "orders", state)
        assert len(asked.get("node_proofs", ())) == proofs
    monkeypatch.setattr(world, "do", lambda _module, **_arguments: Refusal("fence-open", "A session stays.").result())
    assert run.take("shut_out").get("code") == "fence-open"


@pytest.mark.parametrize(("fenced", "kind"), [(False, "store"), (True, "store"), (False, "hosts")])
def test_the_nodes_are_told_if_a_fence_or_a_check_on_the_stores_hosts_follows_their_stop(world, fenced, kind):
    run = begun(world, "migrate", "prepare")
    run.known.update(fenced=fenced, view={"kind": kind})
    assert run.take("prepare")["parts"]["n1"]["watches_store"] is (fenced or kind == "hosts")


def test_the_sessions_are_checked_where_the_plan_has_seen_them(world):
    run = begun(world, "migrate", "invalidate")
    run.plan["view"] = {"kind": "hosts", "pooler": {"ports": {"pooler-1": [6432]}, "idle": []}}
    assert "pooler-1" in assert_refuses(run, "invalidate", "proof-missing")["found"]


def test_a_reason_that_is_given_for_missing_proofs_excuses_no_timestamp_above_ts(world):
    run = begun(world, "migrate", "invalidate")
    run.known["accept_unproven"] = "CHG-1"
    world.punch(V + 1)
    assert_refuses(run, "invalidate", "bound-contradicted")


def test_a_repair_brings_a_backup_from_the_wrong_place_to_its_place(world):
    world.rows.cells = {LIVE: INVALID, MANUAL: encode(V)}
    run = Run(world, "migrate")
    run.plan["repairing"] = "backup"
    run.until()
    assert world.rows.cells[BACKUP] == encode(V)


# Leaving a namespace


@at("reverse quiet_stop", "reverse reverse_restore", "rename rename_read", "rename rename_read_back")
def test_a_timestamp_that_somebody_takes_of_the_namespace_that_is_left_is_found(world, way, step):
    run = begun(world, way, step)
    if step == "quiet_stop":
        once_after(run, "timelock_info", lambda: world.take_timestamp("orders"))
    else:
        world.take_timestamp("orders")
    assert_refuses(run, step, "timelock-not-quiet")


@at("reverse quiet_stop", "reverse reverse_restore", "rename rename_read")
def test_an_idle_client_that_the_store_may_not_show_is_found_by_what_it_writes_down(world, way, step):
    run = begun(world, way, "quiet_stop")
    run.known["may_miss_clients"] = True
    once_after(run.until(step), "timestamp_info" if step == "quiet_stop" else "timelock_info", lambda: world.punch(V))
    assert_refuses(run, step, "timelock-not-quiet")


@pytest.mark.parametrize(
    ("meanwhile", "may_miss_clients", "goes_on"),
    [
        (None, (False, False), True),
        (None, (True, True), True),
        (None, (False, True), False),
        ("read_back", (False, False), False),
        ("prepare", (False, False), False),
        ("a node serves", (False, False), False),
    ],
)
def test_the_idle_period_passes_during_a_failed_start_unless_somebody_takes_a_timestamp(
    world, meanwhile, may_miss_clients, goes_on
):
    migration = begun(world, "migrate", "read_back")
    migration.known["may_miss_clients"] = may_miss_clients[0]
    idle = migration.take("read_back")["idle"]
    migration.take("unlock")
    rollback = Run(world, "reverse").until("prepare")
    rollback.known.update(idle=idle, may_miss_clients=may_miss_clients[1])
    rollback.plan["up"] = {"orders-1": meanwhile == "a node serves"}
    if meanwhile == "read_back":
        world.take_timestamp("orders")
    rollback.known["idle"] = rollback.take("prepare")["idle"]
    if meanwhile == "prepare":
        world.take_timestamp("orders")
    proved = rollback.take("quiet_stop")
    assert (proved["left"]["quiet_from"] == idle["left"]["quiet_from"]) == goes_on


def test_a_client_that_has_written_into_the_store_during_a_failed_start_is_found(world):
    migration = begun(world, "migrate", "read_back")
    migration.known["may_miss_clients"] = True
    idle = migration.take("read_back")["idle"]
    migration.take("unlock")
    world.punch(V)
    rollback = Run(world, "reverse").until("prepare")
    rollback.known.update(idle=idle, may_miss_clients=True)
    rollback.known["idle"] = rollback.take("prepare")["idle"]
    assert_refuses(rollback, "quiet_stop", "timelock-not-quiet")


def test_the_whole_quiet_period_passes_before_any_node_is_configured(world):
    run = begun(world, "reverse", "quiet_stop")
    run.known["quiet_wait"] = 70.0
    run.take("quiet_stop")
    asked = [arguments for module, arguments in run.asked if module == "timelock_info" or arguments.get("start")]
    assert asked[-2]["quiet_seconds"] == 70.0
    assert [arguments for arguments in asked if arguments.get("start")] == asked[-1:]


@pytest.mark.parametrize(
    ("way", "step", "code"),
    [("reverse", "reverse_restore", "reverse-timelock-lost"), ("rename", "rename_read", "timelock-behind-backup")],
)
def test_the_last_timestamp_of_a_namespace_must_be_above_all_that_clients_have_written_down(world, way, step, code):
    run = begun(world, way, step)
    world.punch(V + BLOCK)
    run.plan["corroboration"] = world.store()["corroboration"]
    assert_refuses(run, step, code)


def test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near(world):
    run = begun(world, "reverse", "reverse_raise")
    assert world.store()["guarded"]
    world.counters["orders"] += MARGIN
    assert int(run.take("reverse_raise")["bound"]) == world.counters["orders"] + MARGIN == world.store()["bound"]
    assert world.store()["guarded"]
    world.counters["orders"] += MARGIN
    once_after(run, "timestamp_restore", lambda: take(open_store(world.kvs), "another", run.guard.run_id))
    assert run.take("reverse_raise", started=[]).get("code") == "operator-lock-lost"


@pytest.mark.parametrize("opens", [False, True])
def test_a_rollback_opens_the_store_only_if_that_is_wanted(world, opens):
    run = begun(world, "reverse", "lock")
    run.known["reverse_opens_store"] = opens
    run.until()
    assert (world.store()["state"], world.store()["guarded"]) == ("active", not opens)


@at("migrate invalidate", "automated open_for_client")
def test_a_migration_keeps_a_store_closed_until_no_node_can_be_put_back(world, way, step):
    run = after_a_rollback(world, way, step)
    assert world.store()["guarded"] and on_record(world, "own_migration") == (way == "automated",)
    run.until()
    assert numbers(world) == ("invalidated", None, run.plan["bound"])


def test_a_rehearsal_and_a_put_back_after_a_lost_answer_leave_a_store_closed(world):
    after_a_rollback(world, "rehearse", None)
    run = Run(world, "migrate").until("invalidate")
    assert run.take("put_back", failure={"step": "invalidate", "fate_unknown": True})["way"] == "back"
    assert world.store()["guarded"] and world.store()["bound"] > run.plan["bound"]


@pytest.mark.parametrize(
    ("spoil", "code"),
    [
        (lambda run: run.world.take_block(), "bound-moved"),
        (lambda run: run.given["read_back"]["proofs"].pop(0), "proof-missing"),
        (lambda run: run.given["read_back"]["timelock_proof"].update(fresh_timestamp=V), "timelock-behind"),
        (lambda run: take(open_store(run.world.kvs), "another", run.guard.run_id), "operator-lock-lost"),
    ],
)
def test_a_store_is_opened_for_a_client_only_with_the_proofs_of_an_invalidation(world, spoil, code):
    run = after_a_rollback(world, "automated", "open_for_client")
    spoil(run)
    assert_refuses(run, "open_for_client", code)
    assert world.store()["guarded"]


def test_an_opening_takes_no_late_invalidation_back(world):
    run = after_a_rollback(world, "automated", "open_for_client")
    open_store(world.kvs).invalidate(run.plan["bound"], run.guard)
    assert not run.take("open_for_client").get("failed") and world.store()["state"] == "invalidated"


def test_a_rollback_waits_for_the_first_block_of_a_slow_node(world):
    run = begun(world, "reverse", "reverse_start_first")
    run.nodes_work = False
    once_after(run, "timestamp_info", world.take_block)
    assert not run.take("reverse_start_first").get("failed")


def test_a_block_counts_that_nodes_have_taken_before_the_bound_was_read_back(world):
    run = begun(world, "reverse", "reverse_raise")
    world.take_block()
    run.nodes_work = False
    assert not run.until("reverse_start_first").take("reverse_start_first").get("failed")


def test_a_rollback_that_goes_on_leaves_the_bound_and_waits_for_the_standbys(world):
    run = begun(world, "reverse", "reverse_restore")
    run.plan["live"] = True
    assert not run.take("reverse_restore")["changed"] and run.asked[-1][1]["await_standbys"]


def test_without_timelock_the_bound_goes_above_the_number_that_was_named(world):
    run = begun(world, "reverse", "lock")
    run.plan["highest_issued"] = run.known["highest_issued"] = str(V + BLOCK)
    world.counters.clear()
    assert run.until().given["restored"]["bound"] == V + BLOCK + MARGIN and not world.counters


# Turns, and the end of a rehearsal


def test_another_list_must_have_a_server_that_the_nodes_use(world):
    run = begun(world, "new_list", "prepare")
    run.plan["used_servers"] = {"n1": ["http://another:1"]}
    assert_refuses(run, "prepare", "config-other-timelock")


@at("new_list turn", "new_list list_report", "rehearse rehearsal_report")
def test_no_turn_is_given_and_no_rolling_restart_ends_beside_a_node_that_does_not_serve(world, way, step):
    run = begun(world, way, step)
    run.plan["rehearsal"] = "rolling" if way == "rehearse" else None
    run.results["sights"] = {"serves": False, "state": "dead"}
    assert_refuses(run, step, "node-unhealthy")


def test_no_turn_is_given_to_two_nodes_that_have_come_up_since_the_plan(world):
    run = begun(world, "new_list", "turn")
    run.plan["turns"] = [list(run.plan["nodes"])]
    assert_refuses(run, "turn", "plan-stale")


def test_a_rehearsal_starts_no_node_on_a_store_that_was_invalidated_meanwhile(world):
    run = begun(world, "rehearse", "as_before")
    open_store(world.kvs).invalidate(V, run.guard)
    assert not assert_refuses(run, "as_before", "bound-moved").get("nodes")


def test_a_rehearsal_finds_a_start_that_writes_the_file(world):
    run = begun(world, "rehearse", "rehearsal_report")
    run.results["put_back"] = {"seconds": 1, "rewritten": [{"path": "install.yml"}]}
    assert_refuses(run, "rehearsal_report", "config-rewritten")


# One bad node

LOST, NO_ROOM = {"unreachable": True}, Refusal("config-not-writable", "The disk is full.").result()
OVERWRITTEN = Refusal("hold-impossible", "Its hold was rewritten.").result()
HANGS = Refusal("node-unhealthy", "It hangs.").result()


def without_the_second(world, way: str, side: str) -> Run:
    """A run that cannot reach that node, of which the record says that it may live on ``side``."""
    run = after_a_run_that_left(world, way, n2=side)
    run.readings["n2"] = NodeReading(is_absent=True)
    why = Refusal("node-unreachable", "n2 cannot be reached.").result()
    run.plan.update(absent=NODES[1:], nodes_to_stop=NODES[:1], nodes_left_out={"n2": why}, sides={"n2": side})
    run.plan.update(accounted_for=NODES[1:] if side == "held" else [], embedded=NODES[:1])
    return run


@pytest.mark.parametrize(
    ("way", "step", "before", "side", "named"),
    [
        ("migrate", "read_back", "held", "timelock:orders", ["n1"]),
        ("migrate", "restart_first", "held", "timelock:orders", ["n2"]),
        ("automated", "let_migrate", "held", "timelock:orders", ["n1"]),
        ("rename", "rename_read_back", "held", "timelock:renamed", ["n1"]),
        ("reverse", "quiet_stop", "timelock:orders", "embedded", NODES),
    ],
)
def test_the_record_says_where_nodes_may_live_before_any_is_named_to_start(world, way, step, before, side, named):
    run = begun(world, way, step)
    earlier = dict(zip(NODES, sides(world), strict=True))
    assert {earlier[node] for node in named} == {before}
    result, expected = run.take(step), {**earlier, **dict.fromkeys(named, side)}
    assert (result["nodes"], sides(world)) == (named, list(expected.values()))
    assert set(result["permits"]) == {node for node in NODES if expected[node] == side}


@pytest.mark.parametrize("has_lock", [True, False])
def test_no_node_is_put_back_while_the_record_says_that_it_is_held(world, has_lock):
    run = begun(world, "migrate", "invalidate")
    run.take("put_back", failure={"step": "invalidate"})
    if not has_lock:
        take(open_store(world.kvs), "another", run.guard.run_id)
    expected = (NODES, ["embedded"] * 2) if has_lock else ([], ["held"] * 2)
    assert (run.take("let_back")["nodes"], sides(world)) == expected


@pytest.mark.parametrize(("first", "then"), [(LOST, ["n2"]), (NO_ROOM, ["n2"]), (HANGS, ["n2"]), (OVERWRITTEN, [])])
def test_the_next_node_is_the_first_unless_the_one_that_failed_may_run_as_before(world, first, then):
    assert begun(world, "migrate", "restart_first").take("restart_first", started=[first]).get("next", []) == then


def test_timestamps_that_a_failed_node_has_taken_do_not_prove_the_next_one(world):
    run = begun(world, "migrate", "restart_first")
    run.take("restart_first", started=[HANGS])
    assert_refuses(run, "restart_first", "node-not-on-timelock", started=[HANGS, {"changed": True}])


def test_a_node_that_was_told_to_start_is_not_held_on_record_though_it_has_not_answered(world):
    begun(world, "migrate", "restart_first").take("unlock", started=[LOST, {"skipped": True}])
    assert sides(world) == ["timelock:orders", "held"]


@pytest.mark.parametrize(("side", "code"), [("held", None), ("embedded", "node-unreachable")])
def test_a_migration_goes_on_without_a_node_only_if_the_record_accounts_for_it(world, side, code):
    run = without_the_second(world, "migrate", side).until("gone")
    assert run.take("read").get("code") == code


@pytest.mark.parametrize(("side", "nodes"), [("held", ["n1"]), ("embedded", ["n1"]), ("timelock:orders", [])])
def test_the_others_are_put_back_only_if_that_node_cannot_live_on_the_other_side(world, side, nodes):
    run = without_the_second(world, "migrate", side).until("gone")
    chosen = run.take("put_back", failure={"step": "stop"})
    assert (chosen["way"], chosen["nodes"]) == ("back" if nodes else "elsewhere", nodes)


def test_a_session_stops_a_rename_without_a_node_while_nobody_uses_the_new_namespace(world):
    run = without_the_second(world, "rename", "held").until("quiet_stop")
    run.known["all_are_down"] = False
    world.connect()
    assert_refuses(run, "quiet_stop", "kvs-session-open")


@pytest.mark.parametrize(("stop", "code"), [(NO_ROOM, None), (LOST, None), (OVERWRITTEN, "hold-impossible")])
def test_a_node_that_is_gone_on_record_may_fail_its_next_stop_for_a_cause_of_its_own(world, stop, code):
    run = begun(world, "migrate", "read")
    run.plan["accounted_for"], run.results["stopped"] = NODES, stop
    assert run.take("read").get("code") == code


@pytest.mark.parametrize(("quorum", "state"), [(1, "live"), (2, "invalidated")])
def test_a_rollback_goes_on_without_a_node_that_has_not_got_its_file_if_the_others_elect_a_leader(world, quorum, state):
    run = begun(world, "reverse", "reverse_restore")
    run.plan["quorum"], run.results["configured"] = quorum, NO_ROOM
    run.take("reverse_restore")
    assert ("live" if world.store()["guarded"] else world.store()["state"]) == state
    if state == "live":
        assert run.take("reverse_raise")["nodes"] == ["n1"]


def test_it_wants_the_proofs_of_that_node_all_the_same(world):
    run = begun(world, "reverse", "reverse_restore")
    run.results["configured"] = NO_ROOM
    run.given["quiet"]["proofs"] = [one for one in run.given["quiet"]["proofs"] if one.get("node") != "n2"]
    assert_refuses(run, "reverse_restore", "proof-missing")


def test_a_rollback_gives_out_no_file_while_one_stop_has_no_proofs(world):
    run = begun(world, "reverse", "quiet_stop")
    run.results["stopped"] = {"seconds": 1}
    assert "n2" in assert_refuses(run, "quiet_stop", "config-mixed-active")["found"]


# After a failure


@pytest.mark.parametrize("fate_unknown", [False, True])
def test_nodes_are_put_back_after_a_lost_invalidation_only_on_a_bound_that_it_cannot_match(world, fate_unknown):
    run = begun(world, "migrate", "invalidate")
    chosen = run.take("put_back", failure={"step": "invalidate", "fate_unknown": fate_unknown})
    assert (chosen["way"], chosen["nodes"], world.store()["bound"] > V) == ("back", NODES, fate_unknown)


@pytest.mark.parametrize(
    ("deeds", "way", "nodes"),
    [(["take_block"], "back", NODES), (["connect"], "back", NODES), (["take_block", "connect"], "second_service", [])],
)
def test_no_node_is_put_back_beside_a_client_that_has_taken_a_block_and_stays(world, deeds, way, nodes):
    run = begun(world, "migrate", "invalidate")
    for deed in deeds:
        getattr(world, deed)()
    chosen = run.take("put_back", failure={"step": "invalidate"}, put_back=[])
    assert (chosen["way"], chosen["nodes"]) == (way, nodes)


def test_nor_at_the_end_of_a_rehearsal(world):
    run = begun(world, "rehearse", "as_before")
    world.take_block()
    world.connect()
    assert not assert_refuses(run, "as_before", "second-timestamp-service", put_back=[]).get("nodes")


def test_an_invalidation_that_overtakes_the_raise_is_not_undone_and_the_nodes_stay_held(world):
    run = begun(world, "migrate", "invalidate")
    once_after(run, "timestamp_info", lambda: open_store(world.kvs).invalidate(V, run.guard))
    chosen = run.take("put_back", failure={"step": "invalidate", "fate_unknown": True})
    assert (chosen["way"], chosen["nodes"], numbers(world)) == ("unknown", [], ("invalidated", None, V))


def test_the_run_invalidates_in_the_place_of_a_client_that_has_not_and_gives_its_lock_back(world):
    run = begun(world, "automated", "migrated")
    run.known.update(down_since=0.0, window_limit=60)
    assert run.take("give_up")["changed"] and numbers(world) == ("invalidated", None, V)
    run.take("unlock")
    assert on_record(world, "holder", "unfinished") == (None, True)


@pytest.mark.parametrize(
    ("wanted", "step", "has_served", "turns_back"),
    [
        (True, "restart_first", False, True),
        (False, "restart_first", False, False),
        (True, "read_back", False, False),
        (True, "restart_first", True, False),
    ],
)
def test_a_run_rolls_back_by_itself_only_after_a_first_start_of_a_service_that_has_never_served(
    world, wanted, step, has_served, turns_back
):
    run = begun(world, "migrate", "restart_first")
    run.known["reverse_on_failure"], run.plan["has_served"] = wanted, has_served
    chosen = run.take("put_back", failure={"step": step, "code": "node-not-on-timelock"})
    assert (chosen["way"], chosen["nodes"], chosen["turns_back"]) == ("forward", [], turns_back)


@pytest.mark.parametrize(("has_served", "turns_back"), [(False, True), (True, False)])
def test_it_does_so_too_if_timelock_goes_away_before_that_start(world, has_served, turns_back):
    run = begun(world, "migrate", "read_back")
    run.known["reverse_on_failure"], run.plan["has_served"] = True, has_served
    chosen = run.take("put_back", failure={"step": "read_back", "code": "timelock-unreachable"})
    assert (chosen["way"], chosen["turns_back"]) == ("forward", turns_back)


@pytest.mark.parametrize(
    ("node", "code"),
    [
        ({"up_for": 30}, None),
        ({"up_for": 3}, "node-unhealthy"),
        ({"state": "down"}, "node-unhealthy"),
        (None, "node-lost"),
    ],
)
def test_no_second_wave_begins_unless_every_node_of_the_first_has_stayed_up(world, node, code):
    run = Run(world, "migrate")
    run.known["steady_seconds"] = 30
    last = {"node": {"state": "serving", **node}} if node else {"unreachable": True}
    assert run.take("steady", sights=[{"node": {"state": "serving"}}, last]).get("code") == code


def test_a_run_that_has_lost_its_lock_does_not_roll_back_and_says_so(world):
    run = begun(world, "migrate", "restart_first")
    take(open_store(world.kvs), "another", run.guard.run_id)
    left = run.take("leave", chosen={"way": "forward", "turns_back": True})
    assert (left["code"], left["turns_back"], left.get("failed")) == ("operator-lock-lost", False, None)


@pytest.mark.parametrize(
    ("mode", "was_switched", "way", "nodes", "permitted"),
    [
        ("held", True, "back", NODES[:1], NODES[:1]), ("embedded", True, "back", NODES, NODES[:1]),
        ("embedded", False, "elsewhere", [], []), ("timelock", True, "back", NODES, NODES),
    ],
)  # fmt: skip
def test_a_failed_rollback_starts_no_node_with_its_embedded_file_and_none_beside_one_that_may_have_a_block(
    world, mode, was_switched, way, nodes, permitted
):
    Run(world, "migrate").until()
    world.nodes["n2"].was_on_timelock = was_switched
    if mode != "timelock":
        world.nodes["n2"].source, world.nodes["n2"].is_held = "embedded", mode == "held"
    run = Run(world, "reverse").until("quiet_stop")
    run.plan.update(embedded=[] if mode == "timelock" else NODES[1:], modes={"n2": mode}, nodes_to_stop=NODES[:1])
    run.take("put_back", failure={"step": "quiet_stop"})
    allowed = run.take("let_back")
    assert (allowed["way"], allowed["nodes"], list(allowed.get("permits") or ())) == (way, nodes, permitted)


@pytest.mark.parametrize(
    ("way", "chosen", "fails", "released"),
    [
        ("migrate", "back", None, True),
        ("migrate", "back", "put_back", False),
        ("reverse", "as_left", None, False),
        ("reverse", "untouched", None, False),
        ("new_list", "back", None, True),
        ("new_list", "untouched", None, False),
    ],
)
def test_the_lock_is_given_back_only_of_a_service_that_is_as_it_was(world, way, chosen, fails, released):
    run = begun(world, way, "prepare")
    run.take("prepare")
    if chosen == "back":
        run.take("let_back", chosen={"way": chosen, "nodes": NODES})
    run.results.update({fails: STILL_RUNNING} if fails else {})
    run.take("leave", chosen={"way": chosen})
    assert (on_record(world, "holder") == (None,)) is released


# On PostgreSQL and the simulator


@pytest.mark.parametrize("world", ["in memory", "real"], indirect=True)
def test_a_service_moves_to_timelock_to_another_namespace_and_back_and_no_timestamp_goes_back(world):
    run = Run(world, "migrate").until()
    assert run.given["read_back"]["handover"] == {**vars(run.guard), "namespace": "orders", "ts": str(V)}
    assert numbers(world) == ("invalidated", None, V)
    assert on_record(world, "holder", "unfinished", "outcome") == (None, False, "migrated")
    last = world.take_timestamp("orders")
    assert last > V

    Run(world, "rename").until()
    assert on_record(world, "holder", "unfinished", "outcome", "namespace") == (None, False, "renamed", "renamed")
    assert (renamed := world.take_timestamp("renamed")) > last

    run = Run(world, "reverse", "renamed").until()
    assert run.given["restored"]["bound"] > renamed + MARGIN
    assert numbers(world) == ("active", run.given["restored"]["bound"] + BLOCK, None)
    assert on_record(world, "holder", "unfinished", "outcome") == (None, False, "reversed")


@pytest.mark.parametrize("world", ["real"], indirect=True)
def test_no_node_may_start_while_postgresql_has_a_session_that_came_after_the_invalidation(world):
    run = begun(world, "migrate", "read_back")
    world.connect()
    assert_refuses(run, "read_back", "kvs-session-open")
