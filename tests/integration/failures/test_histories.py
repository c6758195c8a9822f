# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Histories of several runs in the simulator: those that once went wrong, and the simulator's own promises."""

from __future__ import annotations

import copy
import dataclasses
import re
import subprocess

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.patches import leave_patches

from histories.backups import NOT_CLOSING
from histories.controller import Run, simulating
from histories.faults import kept_file, start_from_outside
from histories.history import Command, Event, History
from histories.known import (
    ABORT,
    CASES,
    MIGRATE,
    MISADVISED,
    NO_TIMELOCK,
    ONE,
    RENAME,
    RESUME,
    STRAY,
    THREE,
    TWO,
    UNSAFE,
    killed,
)
from histories.machine import Machine
from histories.search import Draw, replay, shrink
from histories.simulation import VOUCHING, Simulation
from histories.wording import CODES, find, find_nodes, sentences
from histories.world import (
    BLIND,
    CASSANDRA,
    CONFIG,
    FENCE,
    OPEN,
    OPENS_STORE,
    OWN_MIGRATION,
    POOLED,
    POSTGRES,
    WENT_BACK,
    Client,
    Host,
    parse,
)
from support.faults.blind_plan import list_refusals_of_gate

REVERSE = Command("reverse.yml")
MIGRATED = {}
"""The first migration of many histories."""


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    """Once for all tests, since it keeps the configurations that were parsed."""
    with simulating():
        yield


def after(*entries, migrated=MIGRATED, **shape):
    simulation = Simulation(History((), **shape))
    simulation.begin(entries, migrated)
    return simulation


def serving(simulation):
    world = simulation.world
    return {host.name: host.client.configuration.namespace for host in world.hosts if world.serves(host)}


@pytest.mark.parametrize(
    "name", [*UNSAFE, *(pytest.param(name, marks=pytest.mark.long("draws")) for name in MISADVISED)]
)
def test_a_known_history_ends_well(name):
    finding = replay(CASES[name], MIGRATED)
    assert not finding, finding.story


def test_a_migration_that_meets_a_wrong_port_at_its_starts_says_so_and_ends_once_that_is_corrected():
    entries = (killed("migrate.yml", "read_back"), Event("name_a_port_too_many"))
    assert not replay(History(entries, options=("no rollback after a failed start",)))


def test_a_health_url_with_a_wrong_port_costs_the_restart_of_one_node(monkeypatch):
    simulation = after(MIGRATE)
    before = [host.client for host in simulation.world.hosts]
    monkeypatch.setattr(Machine, "health", lambda *_, **_login: {"ok": False, "detail": "Connection refused"})
    Run(simulation.world, {}, lambda _run: None).play("resume.yml")
    assert [host.client in before for host in simulation.world.hosts] == [False, True, True]


@pytest.mark.parametrize("has_namespace", [False, True])
def test_no_store_is_invalidated_under_embedded_nodes_that_use_timelocks_port_elsewhere(has_namespace, monkeypatch):
    describe = Machine.describe

    def describe_with_another_host(machine, *look):
        seen = describe(machine, *look)
        return {**seen, "sockets": [*seen["sockets"], {"local": "127.0.1.9:5000", "remote": "127.0.6.1:8421"}]}

    simulation = after(Command(NOT_CLOSING))
    world = simulation.world
    for host in world.hosts:
        world.write(host, CONFIG, world.chart["orders"])
    if not has_namespace:
        world.namespaces.clear()
    monkeypatch.setattr(Machine, "describe", describe_with_another_host)
    simulation.type("status.yml")
    assert simulation.screen.says(sentences.GIVE_PREVIOUS_FILES) != has_namespace
    assert simulation.screen.is_alarm and "repair.yml" not in simulation.screen.text

    invalidate = "repair.yml -e timelock_repair_action=invalidate"
    simulation.type(invalidate)
    assert simulation.screen.refused
    assert "config-mixed-active" in list_refusals_of_gate(simulation, invalidate, lambda world: world.store == OPEN)




_FAILED_START = MIGRATE._replace(events=(Event("break_new_file", step="restart_first"),))
_PATCHED = {
    "rollback": ((MIGRATE,), (REVERSE,), 3),
    "failed start": ((), (_FAILED_START,), 0),
    "resumed": ((), (Command("migrate.yml", (Event("kill", None, "restart_others"),)), Command("resume.yml")), 3),
    "killed at its end": ((), (Command("migrate.yml", (Event("kill", None, "report"),)), MIGRATE), 3),
}


@pytest.mark.parametrize(("earlier", "commands", "count"), _PATCHED.values(), ids=_PATCHED)
def test_the_last_run_leaves_a_patch_for_each_node_whose_file_has_changed(
    earlier, commands, count, monkeypatch, tmp_path
):
    report, lock, patches = Run._handover_report, Run._handover_step, {}

    def journal_and_step(run, host, arguments):
        (tmp_path / f"{run.hostvars[host]['timelock_run_id']}.jsonl").touch()
        return lock(run, host, arguments)

    def leave_patches_and_report(run, host, arguments):
        leave_patches(str(tmp_path), arguments["plan"], lambda node: run.hostvars[node]["atlasdb_look"])
        patches.clear()
        patches.update((path.suffixes[0][1:], path) for path in tmp_path.glob(f"{arguments['plan']['run_id']}.*.patch"))
        return report(run, host, arguments)

    monkeypatch.setattr(Run, "_handover_step", journal_and_step)
    monkeypatch.setattr(Run, "_handover_report", leave_patches_and_report)
    simulation = after(*earlier, migrated={})
    before = {host.name: host.content for host in simulation.world.hosts}
    simulation.replay(commands)
    assert len(patches) == count, simulation.story
    for host in simulation.world.hosts:
        file = tmp_path / "install.yml"
        file.write_bytes(before[host.name])
        if host.name in patches:
            # The leader block returns below the password, which the manual has the operator write in.
            filled_in = patches[host.name].read_text().replace("********", "of-the-simulator")
            subprocess.run(["patch", "--force", "--fuzz=0", file], input=filled_in, text=True, check=True)
        assert file.read_bytes() == host.content


@pytest.mark.kills_at("Get a permit for the former list")
@pytest.mark.parametrize("call", [1, 4])
def test_a_run_that_is_killed_while_it_gives_a_node_its_former_list_is_gone_on_with(call):
    events = Event("break_start", ONE, "node_by_node"), Event("kill", None, "put_back", call)
    simulation = as_told(History((MIGRATE, Command("server_list.yml", events))))
    simulation.recover()
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE), "orders")


def test_no_rollback_is_printed_whose_leader_block_names_nodes_that_are_forgotten():
    simulation = after(
        Event("destroy", TWO), Command(f"migrate.yml -e timelock_confirmed_down={TWO}"), Event("destroy", THREE),
        Event("break_start", ONE), Command(f"{RENAME} -e timelock_confirmed_down={THREE}"),
    )  # fmt: skip
    assert simulation.screen.offers and "reverse.yml" not in simulation.screen.text


def test_a_rollback_whose_first_step_fails_keeps_every_node_in_the_run_and_can_be_resumed():
    events = (Event("break_new_file", step="restart_first"), Event("lose_store", step="give_up"))
    simulation = after(MIGRATE._replace(events=events))
    assert simulation.history.entries[-1].events == events and simulation.screen.offers
    simulation.recover()


def test_the_sessions_of_a_node_that_an_earlier_hold_let_go_stop_a_rename():
    shape = {"options": ("starts all together",)}
    simulation = after(MIGRATE, killed(RENAME, "restart_first"), Event("lose_ssh", THREE), **shape)
    world, released = simulation.world, simulation.world.host(THREE)
    world.write(released, CONFIG, kept_file(released))
    del released.files[released.marker]
    released.was_released = True
    start_from_outside(world, released, None, is_idle=True)
    simulation.replay([RESUME])
    assert simulation.screen.cause in ("kvs-session-open", "timelock-not-quiet")
    assert serving(simulation) == {THREE: "orders"}


def test_a_node_leaves_the_record_by_its_name_only_and_the_run_says_so():
    simulation = after(MIGRATE, Event("destroy", THREE))
    for option in ("timelock_accept_unproven=burnt", f"timelock_confirmed_down={TWO},users-3"):
        simulation.type(f"{RENAME} -e {option}")
        assert simulation.screen.refused == ("inventory-changed",)
    simulation.type(f"{RENAME} -e timelock_confirmed_down={THREE}")
    assert find_nodes(simulation.screen.end["accepted_unproven"]) == [THREE] and THREE in simulation.screen.text
    assert simulation.world.record.document["sides"]["nodes"] == {ONE: "timelock:sales", TWO: "timelock:sales"}


def test_a_node_that_was_held_and_is_started_by_resume_is_missed_by_a_rename():
    killed = Command(RENAME, (Event("kill", None, "fast_forward"),))
    simulation = after(MIGRATE, killed, Event("drop", THREE), Command("abort.yml"), Event("list_again", THREE))
    simulation.type("resume.yml")
    assert THREE in serving(simulation)
    simulation.replay([Event("die_and_drop", THREE), Command(RENAME)])
    assert simulation.screen.refused == ("inventory-changed",)


_KILLED_BEFORE_A_HOLD = {
    "migration": ((), killed("migrate.yml", "stop"), None, POSTGRES),
    "rehearsal": ((), killed("rehearse.yml", "stop"), None, POOLED),
    "rollback": ((MIGRATE,), killed("reverse.yml", "quiet_stop"), "orders", CASSANDRA),
}


@pytest.mark.parametrize(
    ("earlier", "run", "namespace", "setup"), _KILLED_BEFORE_A_HOLD.values(), ids=_KILLED_BEFORE_A_HOLD
)
def test_a_run_that_has_held_no_node_is_aborted_although_a_dead_node_has_left(earlier, run, namespace, setup):
    simulation = after(*earlier, run, Event("die_and_drop", THREE), setup=setup)
    world = simulation.world
    clients = [host.client for host in world.hosts]
    assert world.record.document["unfinished"] and not any(host.marker for host in world.hosts)

    simulation.type("abort.yml")
    assert not world.record.document["unfinished"], simulation.screen.text
    assert serving(simulation) == dict.fromkeys((ONE, TWO), namespace)
    assert [host.client for host in world.hosts] == clients

    simulation.type(run.text)
    assert "inventory-node-missing" in simulation.screen.refused


@pytest.mark.parametrize(("playbook", "namespace"), [("migrate.yml", "orders"), ("rehearse.yml", None)])
def test_a_run_that_had_a_waiver_for_a_missing_node_is_resumed_without_it(playbook, namespace):
    simulation = after(Event("destroy", THREE), killed(playbook + VOUCHING, "stop"), RESUME)
    assert not simulation.world.record.document["unfinished"], simulation.screen.text
    assert serving(simulation) == dict.fromkeys((ONE, TWO), namespace)


def test_a_killed_run_is_not_resumed_but_aborted_once_the_leader_block_has_outgrown_the_inventory():
    simulation = after(killed("migrate.yml", "stop"))
    world = simulation.world
    for host in world.hosts:
        world.write(host, CONFIG, world.embedded_file(host, size=4))
    simulation.replay([Event("reboot", name) for name in (ONE, TWO, THREE)])

    simulation.type("resume.yml")
    assert simulation.screen.cause == "inventory-node-missing"
    assert not any(host.marker for host in world.hosts)

    printed = simulation.screen.offers[-1].command
    assert printed.startswith("abort.yml")
    simulation.type(printed)
    assert not world.record.document["unfinished"], simulation.screen.text
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE))


def test_the_plan_says_that_a_run_would_refuse_beside_a_client_that_is_not_in_the_inventory():
    simulation = Simulation(History((), nodes=1))
    world = simulation.world
    world.stray.client = Client(parse(world.hosts[0].content), 99, world.now - 3600, True, world.now + 600)
    simulation.type("plan.yml")
    assert simulation.screen.plan["in_the_way"]["sessions"] and "127.0.1.99" in simulation.screen.text
    simulation.type("migrate.yml")
    assert simulation.screen.cause == "kvs-session-open"


def test_the_third_node_is_tried_after_two_have_died_of_unrelated_causes():
    assert serving(after(Event("break_start", ONE), Event("break_start", TWO), MIGRATE)) == {THREE: "orders"}


def test_run_and_status_say_what_a_second_timestamp_service_puts_in_danger():
    simulation = after(Command("migrate.yml", (Event("start_stray", None, "fast_forward"),)))
    assert simulation.screen.says(CODES["second-timestamp-service"])
    simulation.type("status.yml")
    assert simulation.screen.says(CODES["second-timestamp-service"]) and simulation.screen.is_alarm


@pytest.mark.parametrize(("command", "gap"), [("resume.yml", 4), ("reverse.yml", 1), (RENAME, 1)])
def test_repeating_a_command_does_not_bring_a_timelock_up_that_is_behind(monkeypatch, command, gap):
    monkeypatch.setattr("histories.simulation.check_words", lambda *_, **_named: None)  # it knows no loss of data
    simulation = after(MIGRATE, Event("wait"), *(Event("crash", node) for node in (ONE, TWO, THREE)))
    world = simulation.world
    world.namespaces["orders"] = world.punches[0][1] - gap
    for _again in range(gap + 3):
        simulation.type(command)
        assert simulation.screen.refused in (("timelock-behind-backup",), ("reverse-timelock-lost",))
    simulation.replay([Event("elect"), Command(command)])
    assert len(serving(simulation)) == 3


@pytest.mark.long("kills")
@pytest.mark.parametrize(
    ("before", "command", "origin", "goal"),
    [((), "migrate.yml", None, "orders"), ((MIGRATE,), RENAME, "orders", "sales")],
)
def test_after_a_kill_at_any_step_resume_reaches_the_goal_and_abort_the_origin(before, command, origin, goal):
    steps = {}
    after(*before).type(command, lambda run, _call: steps.setdefault(run.step, ()))
    for step in list(steps)[1:-1]:
        first = after(*before, killed(command, step))
        for way_out, source, simulation in (("resume.yml", goal, copy.deepcopy(first)), ("abort.yml", origin, first)):
            simulation.type(way_out)
            assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE), source), simulation.story


def test_a_node_without_a_former_file_does_not_serve_alone_while_the_others_may_return():
    killed = Command("reverse.yml", (Event("kill", None, "reverse_start_first"),))
    simulation = after(MIGRATE, Event("rebuild", ONE), killed, Event("die", TWO), Event("die", THREE))
    simulation.replay([Command("resume.yml"), Event("come_back", TWO), Event("come_back", THREE)])
    assert serving(simulation) == dict.fromkeys((TWO, THREE))


def test_the_operator_does_not_start_the_old_image_beside_a_node_that_has_led_alone_since_the_rollback():
    rollback = Command("reverse.yml", (Event("die", ONE, "reverse_restore"),))
    resume = Command(f"resume.yml -e timelock_confirmed_down={ONE}")
    simulation = after(MIGRATE, Event("add"), rollback, resume, migrated={}, nodes=1, names_itself=True)
    alone = serving(simulation)
    simulation.replay([Event("replace", ONE)])
    assert serving(simulation) == alone and len(alone) == 1


def test_a_client_that_comes_between_the_check_of_sessions_and_the_reading_of_ts_keeps_the_nodes_held():
    simulation = after(Command("migrate.yml", (Event("start_stray", None, "read", 1),)))
    assert simulation.world.stray.client and not serving(simulation)


def test_a_node_that_a_run_left_held_and_that_was_given_the_new_file_is_missed_by_a_rename():
    simulation = after(killed("migrate.yml", "read_back"), Event("drop", THREE), RESUME, Event("deploy_current", THREE))
    assert THREE in serving(simulation)
    simulation.replay([Event("die", THREE), Command(RENAME), Event("come_back", THREE)])
    assert simulation.screen.refused == ("inventory-changed",)


def test_a_client_that_runs_only_one_embedded_node_is_rolled_back_by_the_printed_steps():
    version = " -e atlasdb_version=0.910.0"
    entries = MIGRATE, Event("add"), Event("add"), Command(f"reverse.yml{version}")
    simulation = after(*entries, migrated={}, nodes=1)
    added = [host.name for host in simulation.world.hosts[1:]]
    (offer,) = simulation.screen.offers
    assert find_nodes(find(sentences.RETIRE, simulation.screen.text)["nodes"]) == added
    assert offer.command.endswith(f"timelock_confirmed_down={','.join(added)}") and offer.needs_a_fix
    simulation.replay([*(Event("retire", name) for name in added), Command(offer.command + version)])
    assert serving(simulation) == {ONE: None}, simulation.story


@pytest.mark.parametrize(("loss", "was_left_out"), [("lose_ssh", False), ("drop", True)])
def test_a_copy_of_a_node_that_serves_unread_is_not_started_under_its_name(loss, was_left_out):
    entries = MIGRATE, killed("reverse.yml", "reverse_configure"), Event("add_embedded")
    simulation = as_told(History(entries, options=(FENCE,)))
    resume = f"resume.yml -e timelock_confirmed_down={simulation.world.hosts[-1].name}"
    simulation.replay([Command(resume) if was_left_out else killed(resume, "reverse_start_others"), Event(loss, ONE)])
    simulation.replay([RESUME, Event("wait")])
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE)), simulation.story


def _beside_an_idle_copy():
    """Return a service of one node that leads itself, and of an idle second one with the same file."""
    simulation = Simulation(History((), nodes=1, names_itself=True))
    world = simulation.world
    twin = Host(TWO, 2)
    world.hosts.append(twin)
    world.write(twin, CONFIG, world.hosts[0].content)
    twin.client = Client(parse(twin.content), 99, world.now - 3600, is_idle=True, punched=world.now + 60)
    return simulation


def test_the_status_raises_an_alarm_for_two_nodes_that_each_lead_themselves():
    simulation = _beside_an_idle_copy()
    simulation.type("status.yml")
    first = simulation.screen.status["first"]
    assert simulation.screen.is_alarm and first["code"] == "second-timestamp-service"
    assert find_nodes(first["found"]) == [ONE, TWO]
    simulation.type("rehearse.yml")
    assert simulation.screen.refused == ("second-timestamp-service",)


def test_two_nodes_that_each_lead_themselves_are_migrated():
    simulation = _beside_an_idle_copy()
    simulation.replay([MIGRATE])
    assert serving(simulation) == {ONE: "orders", TWO: "orders"}


@pytest.mark.parametrize(
    "entries",
    [
        [Command("migrate.yml", (Event("lose_timelock", None, "fast_forward"),)), Event("restore_timelock")],
        [killed("migrate.yml", "fast_forward"), Command("abort.yml")],
        [killed("migrate.yml", "read_back"), Command("abort.yml")],
        [Command("migrate.yml", (Event("break_new_file", None, "read_back"),))],
    ],
    ids=["restore", "abort", "abort after the invalidation", "automatic rollback"],
)
def test_a_migration_of_two_nodes_that_each_lead_themselves_is_undone_with_one_of_them(entries):
    simulation = _beside_an_idle_copy()
    simulation.replay(entries)
    assert serving(simulation) == {ONE: None}, simulation.screen.text
    assert find(sentences.MUST_STAY_HELD, simulation.screen.text)["node"] == TWO
    simulation.replay([Event("retire", TWO), Command(f"resume.yml -e timelock_confirmed_down={TWO}")])
    assert list(serving(simulation)) == [ONE] and not simulation.world.record.document["unfinished"]


def test_a_rollback_that_lacks_a_node_starts_no_other_beside_a_second_timestamp_service():
    simulation = after(
        MIGRATE, killed("reverse.yml", "reverse_start_first"), Event("start_stray"), Event("die", ONE), RESUME
    )
    assert "second-timestamp-service" in simulation.screen.refused
    simulation.replay([Event("stop_stray"), RESUME])
    assert serving(simulation) == dict.fromkeys((TWO, THREE))


@pytest.mark.parametrize(
    ("resume", "way_back"),
    [
        (killed("resume.yml", "fast_forward"), "abort.yml"),
        (Command("resume.yml", (Event("lose_timelock", None, "fast_forward"),)), "abort.yml"),
        (RESUME, "reverse.yml"),
    ],
    ids=["killed", "failed", "finished"],
)
def test_a_second_timestamp_service_behind_a_fence_is_not_let_in_again_until_it_has_ended(resume, way_back):
    simulation = after(killed("migrate.yml", "fast_forward"), Event("start_stray"), Event("add_fence"), resume)
    simulation.type(way_back)
    assert simulation.screen.refused == ("proof-missing",) and "127.0.1.99" in simulation.screen.text
    assert "127.0.1.99" in simulation.world.record.document["fenced_service"]
    simulation.replay([Event("stop_stray"), Command(way_back + VOUCHING)])
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE))
    assert not simulation.world.record.document["fenced_service"]


def test_status_does_not_have_a_second_node_without_a_leader_block_started():
    simulation = Simulation(History((), nodes=1))
    simulation.replay([
        MIGRATE, Event("add"), Event("die_and_drop", ONE), Command(f"reverse.yml -e timelock_confirmed_down={ONE}"),
        Event("come_back", ONE), Event("list_again", ONE), Event("give_right_file", ONE), Command("status.yml"),
    ])  # fmt: skip
    assert simulation.screen.says(sentences.DO_NOT_START_BESIDE_OTHERS)
    assert "second-timestamp-service" in simulation.screen.text
    assert [offer.command for offer in simulation.screen.offers] == ["status.yml"]


def test_abort_finishes_a_rename_of_which_a_failover_and_a_lost_node_hide_how_far_it_came():
    simulation = after(
        MIGRATE, killed(RENAME, "rename_read"), Event("fail_over"), Event("accept_failover"), Event("die", TWO),
        Command(f"abort.yml -e timelock_confirmed_down={TWO}"),
    )  # fmt: skip
    assert serving(simulation) == {ONE: "sales", THREE: "sales"}


LEFT_NODES_DOWN = {
    "a repair of nodes that a run has seen": History(
        (MIGRATE, REVERSE, Event("invalidate_by_hand")), options=(OPENS_STORE,)
    ),
    "a repair without a dead node": History(
        (MIGRATE, REVERSE, Event("invalidate_by_hand"), Event("die", THREE)), options=(OPENS_STORE,)
    ),
    "a late fence": History((killed("migrate.yml", "report"), Event("add_fence"), Event("crash", THREE))),
    "a late fence and an absent node": History(
        (MIGRATE, Event("add"), killed("reverse.yml", "quiet_stop", 3), Event("isolate", TWO), Event("add_fence"))
    ),
    "a late fence and an unread node": History((
        MIGRATE, Event("rename", ONE), Event("deploy_embedded", TWO), Event("add_fence"),
        Event("isolate", "orders-107"),
    )),
    "a late fence and a node that has died on TimeLock": History(
        (
            Command("migrate.yml", (Event("die", ONE, "invalidate"),)), Event("die", TWO), Event("come_back", ONE),
            Event("add_fence"),
        ),
        nodes=2,
    ),
    "a node that was renamed, and has missed the rollback, gets its file anew": History((
        MIGRATE, Command(RENAME), Event("die", ONE), Command(f"reverse.yml -e timelock_confirmed_down={ONE}"),
        Command(f"migrate.yml -e timelock_confirmed_down={ONE}", (Event("time_out", None, "restart_first"),)),
    )),
    "a repair is interrupted before TimeLock is above the backup": History((
        Event("invalidate_by_hand"),
        Command(f"repair.yml -e timelock_confirmed_down={ONE},{TWO},{THREE}", (Event("lose_ssh", THREE, "stop", 1),)),
        Event("come_back", THREE), Event("die", ONE),
    )),
    "the node that serves on a reactivated bound cannot be read": History((
        MIGRATE, Command("reverse.yml", (Event("die", THREE, "quiet_stop", 1),)), Event("rebuild", THREE),
        Command(f"resume.yml -e timelock_confirmed_down={THREE}"), Event("die", ONE), Event("lose_ssh", TWO),
    )),
    "a node that a rollback has permitted runs on TimeLock again": History((
        MIGRATE, killed("reverse.yml", "reverse_configure"), Event("drop", TWO), Event("drop", THREE),
        Command(f"abort.yml{VOUCHING}"), Event("deploy_current", THREE),
    )),
    "the only node that can be read has no file to roll back to": History((
        MIGRATE, Event("destroy", THREE),
        killed(f"reverse.yml -e timelock_confirmed_down={THREE}", "reverse_configure"),
        killed("resume.yml", "quiet_stop", 6), Event("die", ONE), Event("rebuild", TWO),
    )),
    "a restore would start none of the nodes that got their files by hand": History(
        (
            MIGRATE, Command(RENAME),
            Command("reverse.yml", (Event("lose_answer", None, "reverse_restore"), Event("isolate", ONE, "put_back"))),
            Event("deploy_embedded", TWO),
        ),
        options=(FENCE,),
    ),
    "a late fence beside a second timestamp service, in a run that can only restore": History((
        Command("migrate.yml", (Event("start_stray", None, "read"),)), Event("lose_ssh", THREE), Event("add_fence"),
        RESUME,
    )),
    "the rollback of a repair is killed": History(
        (
            Event("invalidate_by_hand"), killed(f"repair.yml -e timelock_confirmed_down={ONE}", "invalidate"),
            killed("abort.yml", "reverse_restore", 2),
        ),
        nodes=1,
    ),
    "a node that has left the inventory runs, and completes the quorum": History(
        (killed("migrate.yml", "stop", 1), Event("drop", THREE), Event("die_and_drop", TWO))
    ),
    "a node gets another name beside one that no run has seen": History(
        (
            MIGRATE, killed("reverse.yml", "reverse_configure", 1), Event("add"),
            killed(f"resume.yml{VOUCHING}", "quiet_stop", 8), Event("rename", TWO),
        ),
        nodes=2,
    ),
    "the only node that is left for a reactivated bound has the fence's login": History(
        (MIGRATE, Event("add"), REVERSE, Event("die_and_drop", ONE)), nodes=1, options=(FENCE,)
    ),
    "a release under a run": History(
        (killed("migrate.yml", "own_migration"), Command("resume.yml", (Event("release", ONE, "fast_forward"),))),
        options=(FENCE, OWN_MIGRATION),
    ),
    "a held node is rebuilt": History((
        MIGRATE, killed(RENAME, "fast_forward"), Event("die", THREE), Command("abort.yml"),
        Event("rebuild", THREE), Event("isolate", ONE),
    )),
    "nodes leave the inventory and return": History((
        MIGRATE, killed(RENAME, "restart_first"), Event("die_and_drop", TWO), Event("drop", THREE),
        killed("resume.yml", "quiet_stop"), Event("isolate", THREE), Event("list_again", THREE),
        killed("resume.yml", "fast_forward"),
    )),
    "a release while the hold is tried": History((Command("rehearse.yml", (Event("release", ONE, "try_hold", 1),)),)),
    "a rehearsal holds a file for TimeLock": History((
        MIGRATE, REVERSE,
        Command("rehearse.yml", (Event("deploy_for_timelock", THREE, "stop"), Event("kill", None, "read"))),
    )),
    "only one of two dead nodes is to be confirmed": History((
        MIGRATE, Event("rebuild", THREE), killed(f"reverse.yml{VOUCHING}", "reverse_restore"), Event("add_embedded"),
        Event("die", THREE), Event("lose_ssh", "orders-108"),
    )),
    "a held node that no run has seen, beside one that serves": History(
        (
            MIGRATE, killed("reverse.yml", "quiet_stop", 1), Event("replace", TWO), Event("fill_disk", THREE),
            Command(f"abort.yml{VOUCHING}", (Event("lose_timelock", None, "read"),)),
        ),
        options=(FENCE,),
    ),
    "a node has joined during a rename, and is lost": History((
        MIGRATE, killed(RENAME, "prepare", 6), Event("lose_ssh", TWO), Event("crash", ONE), Event("add"),
        Event("die", "orders-107"),
    )),
    "the only node that serves has a full disk": History((
        Command("migrate.yml", (Event("die", THREE, "read_back", 3),)), Event("replace", THREE), Event("replace", TWO),
        Command(f"resume.yml -e timelock_confirmed_down={THREE},{TWO}", (Event("lose_answer", None, "stop"),)),
        Event("fill_disk", ONE),
    )),
    "a file for TimeLock comes during a migration of a closed store": History((
        MIGRATE, REVERSE, Event("destroy", THREE),
        Command(f"migrate.yml -e timelock_confirmed_down={THREE}", (Event("deploy_for_timelock", TWO, "stop"),)),
    )),
    "the file of before a rename comes during a later migration": History(
        (
            MIGRATE, Command(RENAME), REVERSE, Command("migrate.yml", (Event("time_out", None, "restart_first"),)),
            Event("arrive"), Event("deploy_embedded", ONE),
        ),
        nodes=1,
    ),
    "the only node that needs a start by hand does not start": History(
        (
            Event("replace", THREE), killed(f"migrate.yml -e timelock_confirmed_down={THREE}", "invalidate"),
            Event("replace", "orders-104"), Event("break_start", "orders-106"), Event("break_start", TWO),
            Command("abort.yml"), Event("repair", TWO),
        ),
        options=(FENCE,),
    ),
    "a node waits on a closed store once TimeLock is above its bound": History(
        (MIGRATE, REVERSE, Command("migrate.yml", (Event("deploy_for_timelock", ONE, "invalidate"),))), waits=True
    ),
    "a node that no probe has seen was to migrate the store itself": History(
        (
            Command("migrate.yml", (Event("release", ONE, "fast_forward"),)),
            Command(f"resume.yml -e timelock_confirmed_down={ONE}", (Event("break_start", ONE, "fast_forward"),)),
        ),
        nodes=1, options=(FENCE, OWN_MIGRATION, "no rollback after a failed start"), names_itself=True,
    ),
    "a node that a rollback has left behind has lost its hold": History(
        (
            MIGRATE, killed("reverse.yml", "reverse_configure"), Event("drop", ONE), Command("abort.yml"),
            Event("deploy_embedded", ONE),
        ),
        waits=True,
    ),
    "a node is down without a cause beside one that does not start": History((
        killed(f"migrate.yml{VOUCHING}", "invalidate"), Event("break_start", ONE), Command("abort.yml"),
        Event("rename", TWO), Event("die", "orders-106"), Command("resume.yml -e timelock_confirmed_down=orders-106"),
        Event("come_back", "orders-106"),
    )),
    "a node has joined during a rollback, and is dead": History(
        (MIGRATE, killed("reverse.yml", "reverse_configure"), Event("add"), Event("die", "orders-103")),
        nodes=1, names_itself=True,
    ),
    "a new node runs while another cannot be read": History((
        killed("migrate.yml", "invalidate"), Event("replace", ONE), Event("lose_ssh", THREE),
    )),
    "the kept leader block needs a node that is gone": History(
        (MIGRATE, Event("destroy", TWO), killed(f"reverse.yml -e timelock_confirmed_down={TWO}", "reverse_configure")),
        nodes=2,
    ),
    "a renamed node has lost its hold": History((
        MIGRATE, REVERSE, killed("migrate.yml", "stop", 1), Event("deploy_embedded", ONE), Event("rename", ONE),
        Event("lose_ssh", THREE), Event("crash", "orders-111"),
    )),
}  # fmt: skip


@pytest.mark.long("draws")
@pytest.mark.parametrize("name", LEFT_NODES_DOWN)
def test_printed_commands_bring_the_nodes_up_after(name):
    finding = replay(LEFT_NODES_DOWN[name], MIGRATED)
    assert not finding, finding.story


def meeting(text, step, *faults):
    """Return the command ``text``, whose run meets the ``faults`` at that ``step``. Each is "FAULT" or "FAULT HOST"."""
    return Command(text, tuple(Event(*words.split())._replace(step=step) for words in faults))


def as_told(history):
    """Return the simulation of a ``history``, each entry of which must be possible."""
    simulation = Simulation(history)
    simulation.begin(history.entries, MIGRATED)
    assert simulation.history == history
    return simulation


TOGETHER, NO_ROLLBACK = "starts all together", "no rollback after a failed start"
ONE_BAD_NODE = {
    "the first has a full disk": (ONE, [meeting("migrate.yml", "restart_first", f"fill_disk {ONE}")]),
    "so has the one to migrate itself": (
        ONE, [meeting("migrate.yml", "own_migration", f"fill_disk {ONE}")], OWN_MIGRATION
    ),
    "the first is lost": (ONE, [meeting("migrate.yml", "restart_first", f"lose_ssh {ONE}")]),
    "the first does not start": (ONE, [Event("break_start", ONE), MIGRATE]),
    "nor the second, after the first has migrated itself": (TWO, [Event("break_start", TWO), MIGRATE], OWN_MIGRATION),
    "one of those that start together does not": (ONE, [Event("break_start", ONE), MIGRATE], TOGETHER),
    "a full disk in a rollback": (TWO, [MIGRATE, meeting("reverse.yml", "reverse_configure", f"fill_disk {TWO}")]),
    "no file to roll back to": (TWO, [MIGRATE, Event("rebuild", TWO), REVERSE]),
    "lost before an automatic rollback": (
        THREE, [meeting("migrate.yml", "read_back", f"lose_ssh {THREE}", "break_new_file")]
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", ONE_BAD_NODE)
def test_a_bad_node_costs_that_node_and_the_printed_command_starts_it_alone(name):
    bad, entries, *options = ONE_BAD_NODE[name]
    simulation = as_told(History(tuple(entries), options=tuple(options)))
    screen, others = simulation.screen, {host: host.client for host in simulation.world.hosts if host.name != bad}
    assert screen.has_failed and sorted(screen.end["serving"]) == sorted(serving(simulation)), screen.text
    assert set(serving(simulation)) == {ONE, TWO, THREE} - {bad}
    remedies = ["give_embedded_file"] if "config-missing" in screen.text else ["repair", "come_back"]
    simulation.replay([*(Event(remedy, bad) for remedy in remedies), Command(screen.offers[0].command)])
    assert len(serving(simulation)) == 3 and {host: host.client for host in others} == others, simulation.screen.text


_NO_START = Event("break_new_file", None, "read_back")
ENDINGS = {
    "TimeLock is lost before the invalidation": (meeting("migrate.yml", "fast_forward", "lose_timelock"),),
    "the store is lost at the invalidation": (meeting("migrate.yml", "invalidate", "lose_store"),),
    "a held node gets its embedded file": (meeting("migrate.yml", "read_back", f"deploy_embedded {TWO}"),),
    "no node starts after a rehearsal": (
        meeting("rehearse.yml", "start_as_before", *(f"break_start {node}" for node in (ONE, TWO, THREE))),
    ),
    "two starts fail alike": (_FAILED_START, NO_ROLLBACK),
    "a node reboots in the automatic rollback": (
        Command("migrate.yml", (_NO_START, Event("reboot", ONE, "reverse_restore", 2))),
    ),
    "the store is lost in the automatic rollback": (
        Command("migrate.yml", (_NO_START, Event("lose_store", None, "reverse_restore"))),
    ),
}


@pytest.mark.parametrize("name", ENDINGS)
def test_a_failed_run_says_how_it_has_ended_and_printed_commands_bring_the_nodes_up(name, snapshot):
    command, *options = ENDINGS[name]
    simulation = as_told(History((command,), options=tuple(options)))
    assert simulation.screen.text == snapshot
    simulation.recover()


def test_once_a_node_may_have_been_on_a_timelock_that_is_gone_run_and_status_name_both_ways_out():
    simulation = after(meeting("migrate.yml", "restart_first", "lose_timelock", "break_new_file"))
    when_back, when_lost = commands = [offer.command for offer in simulation.screen.offers]
    assert when_back.startswith("resume.yml") and when_lost.startswith("abort.yml") and "timelock_lost" in when_lost
    simulation.replay([Event("destroy_timelock"), Command("status.yml")])
    assert [offer.command for offer in simulation.screen.offers] == commands
    simulation.type(when_lost)
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE))


@pytest.mark.parametrize(("first", "offer"), [("status.yml", 0), ("resume.yml", 1), ("abort.yml", 0)])
def test_a_colleague_ends_a_dead_run_with_either_printed_command(first, offer):
    simulation = after(killed("migrate.yml", "read_back"), Event("change_operator"), Command(first))
    simulation.type(simulation.screen.offers[offer].command)
    assert len(serving(simulation)) == 3, simulation.story


def test_a_seed_always_gives_the_same_history_and_that_can_be_replayed():
    first, second = Draw(1, {}), Draw(1, {})
    first.judge(), second.judge()
    again = Simulation(first.simulation.history)
    again.replay(first.simulation.history.entries)
    again.recover()
    assert first.simulation.story == second.simulation.story == again.story
    assert first.simulation.world.highest == again.world.highest


class _LostCounter:
    """An episode that nothing survives: TimeLock begins again at 1, under nodes that serve."""

    def happen(self, simulation):
        simulation.history = simulation.history.followed_by(self)
        simulation.story.append("TimeLock forgets its counter.")
        simulation.world.namespaces["orders"] = 1
        simulation.world.pass_time(61)

    def shorter(self):
        return ()


def test_a_failing_history_is_shrunk_and_told():
    history = History((MIGRATE, _LostCounter()))
    padded = History((Event("reboot", TWO), *history.entries), options=(TOGETHER,))
    finding = shrink(replay(padded))
    assert (finding.history, finding.kind) == (history, WENT_BACK)
    assert re.search(f"(?s)migrate.yml.*TimeLock forgets its counter.*{WENT_BACK}", finding.story)


@pytest.mark.parametrize(("name", "option"), [(THREE, ()), (ONE, (OWN_MIGRATION,))], ids=str)
def test_a_node_that_is_broken_before_the_first_run_stays_held_and_the_others_move(name, option):
    confirmed = f"--limit orders -e timelock_confirmed_down={name}"
    simulation = as_told(History((Event("break_start", name), Event("crash", name), MIGRATE), options=option))
    assert simulation.screen.refused
    simulation.type(f"migrate.yml {confirmed}")
    assert simulation.screen.outcome == "migrated", simulation.screen.text
    assert [find_nodes(advice.found) for advice in simulation.screen.advice] == [[name]]
    assert simulation.world.host(name).marker and set(serving(simulation)) == {ONE, TWO, THREE} - {name}
    simulation.type(f"migrate.yml {confirmed}")
    assert simulation.screen.end["already"]
    simulation.replay((Event("repair", name), MIGRATE))
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE), "orders")


@pytest.mark.parametrize(
    ("playbook", "events"),
    [("rehearse.yml", ()), ("migrate.yml", _FAILED_START.events), ("migrate.yml", (Event("kill", None, "read"),))],
)
def test_a_broken_node_keeps_no_other_down_however_the_first_run_ends(playbook, events):
    command = Command(f"{playbook} --limit orders -e timelock_confirmed_down={THREE}", events)
    simulation = as_told(History((Event("break_start", THREE), Event("crash", THREE), command)))
    assert not simulation.screen.refused
    simulation.replay([] if simulation.screen.text else [RESUME])
    assert set(serving(simulation)) == {ONE, TWO}, simulation.story
    assert "inventory-service-split" not in simulation.screen.text, simulation.screen.text


@pytest.mark.parametrize("setup", [POOLED, CASSANDRA, BLIND])
def test_a_failure_restores_by_itself_although_the_nodes_have_used_a_new_block_during_their_stop(setup):
    events = (Event("use_up_block", None, "stop"), Event("wait", None, "stop"), NO_TIMELOCK)
    simulation = after(Command("migrate.yml", events), setup=setup)
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE)), simulation.screen.text


@pytest.mark.parametrize("setup", [POOLED, CASSANDRA])
@pytest.mark.parametrize("fault", ["stop_stray", "lose_store_ssh"])
def test_after_a_foreign_block_a_run_restores_by_itself_only_if_every_host_shows_nobody(setup, fault):
    simulation = after(Command("migrate.yml", (STRAY, Event(fault, None, "fast_forward"), NO_TIMELOCK)), setup=setup)
    assert len(serving(simulation)) == (3 if fault == "stop_stray" else 0), simulation.screen.text


_AFTER_STOP, _AT_READ = Event("start_stray", None, "stop", 3), Event("start_stray", None, "read")
_HIDDEN_JOBS = {
    "before the final bound": History((Command("migrate.yml", (_AT_READ,)),), setup=BLIND),
    "before the fence": History((Command("migrate.yml", (_AFTER_STOP, NO_TIMELOCK)),), options=(FENCE,)),
    "seen once": History(
        (Command("migrate.yml", (_AFTER_STOP._replace(call=2), Event("lose_store_ssh", None, "put_back"))),),
        setup=CASSANDRA,
    ),
    "holds are undone": History(
        (Command("migrate.yml", (STRAY,)), Event("give_right_file", ONE), Event("give_right_file", TWO), ABORT),
        setup=BLIND,
    ),
    "one of two nodes is lost": History(
        (killed("migrate.yml", "read"), Event("start_stray"), Event("lose_ssh", TWO), ABORT), nodes=2, setup=BLIND
    ),
}


@pytest.mark.parametrize("history", _HIDDEN_JOBS.values(), ids=_HIDDEN_JOBS)
def test_no_node_starts_beside_a_job_that_has_left_a_sign_and_cannot_be_seen(history):
    simulation = Simulation(history)
    simulation.replay(history.entries)
    assert simulation.world.has_second_service and not any(host.client for host in simulation.world.hosts)


@pytest.mark.long("draws")
@pytest.mark.parametrize("history", _HIDDEN_JOBS.values(), ids=_HIDDEN_JOBS)
def test_printed_commands_bring_every_node_up_once_that_job_has_ended(history):
    simulation = Simulation(history)
    simulation.replay([*history.entries, Event("stop_stray")])
    simulation.recover()
    assert len(serving(simulation)) == history.nodes


@pytest.mark.parametrize("setup", [CASSANDRA, BLIND])
def test_a_rollback_without_timelock_finds_a_forgotten_client_or_says_that_it_cannot(setup, snapshot):
    faults = Event("start_stray_on_timelock"), Event("destroy_timelock")
    simulation = after(MIGRATE, *faults, setup=setup)
    simulation.type("reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER")
    is_seen, text = setup == CASSANDRA, simulation.screen.text
    assert ("kvs-session-open" in text) == simulation.world.stray.counts == is_seen, text
    assert [re.sub(r"\d+", "N", note) for note in simulation.screen.plan["notes"] if "TimeLock" in note] == snapshot


def test_a_migration_that_only_brings_a_held_node_up_needs_no_proof_about_other_hosts():
    aborts = ABORT, Command(f"abort.yml -e timelock_confirmed_down={TWO}")
    simulation = after(MIGRATE, killed("reverse.yml", "quiet_stop", 8), Event("fill_disk", TWO), *aborts, setup=BLIND)
    simulation.world.host(TWO).has_full_disk = False
    assert TWO not in serving(simulation)
    simulation.type("migrate.yml")
    assert TWO in serving(simulation), simulation.screen.text


_FURTHER = "orders-107"
_ADDED, _DROPPED = Event("add_embedded"), Event("drop", _FURTHER)


def test_a_further_node_that_no_run_could_know_of_is_a_stray_client_that_does_not_count():
    without_timelock = Command("reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER")
    history = History((MIGRATE, _ADDED, _DROPPED, Event("destroy_timelock"), without_timelock), setup=BLIND)
    world = as_told(history).world
    assert world.has_met_stray and [host.name for host in world.hosts if world.is_excused(host)] == [_FURTHER]
    assert replay(history, MIGRATED) is None


_KNOWABLE = {
    "it has a session on PostgreSQL": History((MIGRATE, _ADDED, _DROPPED)),
    "it has a session on a host of Cassandra": History((MIGRATE, _ADDED, _DROPPED), setup=CASSANDRA),
    "it takes timestamps from TimeLock": History((MIGRATE, Event("add"), _DROPPED), setup=BLIND),
    "it is in the inventory": History((MIGRATE, _ADDED), setup=BLIND),
    "an earlier run had it in the inventory": History(
        (MIGRATE, _ADDED, killed("migrate.yml", "stop"), _DROPPED), setup=BLIND
    ),
    "the leader block names it": History((MIGRATE, Event("replace", THREE), _DROPPED), setup=BLIND),
}


@pytest.mark.parametrize("history", _KNOWABLE.values(), ids=_KNOWABLE)
def test_a_node_that_a_run_could_know_of_is_not_excused_if_that_run_overlooks_it(history):
    """The test writes the record as a careless run would, since the product refuses or holds such a node."""
    world = as_told(history).world
    locked = dataclasses.replace(world.record, epoch=world.record.epoch + 1, holder={"run_id": "careless"})
    for permitted in ({}, {ONE: "embedded"}):
        document = {"sides": {"nodes": {}, "permitted": permitted}}
        world.change_record(dataclasses.replace(locked, document=document))
    further = world.host(_FURTHER)
    assert further.client and not world.is_excused(further)


def test_a_rehearsal_with_a_job_behind_its_fence_is_finished_once_the_operator_vouches_for_its_end():
    simulation = after(Command("rehearse.yml", (Event("start_stray", None, "stop", 3),)), RESUME, options=(FENCE,))
    assert simulation.screen.refused == ("proof-missing",) and "timelock_accept_unproven" in simulation.screen.text
    simulation.replay([Event("stop_stray"), Command("resume.yml" + VOUCHING)])
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE)), simulation.screen.text


@pytest.mark.parametrize("step", ["read", "fast_forward"])
def test_a_job_that_comes_after_a_killed_run_and_shows_no_session_needs_a_confirmation(step):
    simulation = after(killed("migrate.yml", step), Event("start_stray"), ABORT, setup=BLIND)
    assert simulation.screen.refused == ("second-timestamp-service",)
    printed = simulation.screen.offers[0].command
    simulation.replay([Event("stop_stray"), Command("abort.yml" + VOUCHING)])
    assert simulation.screen.refused == ("second-timestamp-service",)
    simulation.type(printed)
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE))


@pytest.mark.parametrize("setup", [POSTGRES, BLIND])
def test_the_status_reports_two_blocks_in_use_for_as_long_as_the_punches_show_them(setup):
    def is_alarmed():
        for _minute in range(2):
            simulation.world.pass_time(61)
        simulation.type("status.yml")
        return "second-timestamp-service" in simulation.screen.status["codes"] and simulation.screen.is_alarm

    simulation = after(Event("use_up_block"), setup=setup, nodes=1)
    assert not is_alarmed()
    simulation.happen(Event("start_stray"))
    assert is_alarmed()
    simulation.replay([Event("stop_stray"), Event("reboot", ONE)])
    assert not is_alarmed()


@pytest.mark.parametrize("setup", [POSTGRES, BLIND])
def test_a_service_that_waits_for_its_wave_after_the_invalidation_is_started(setup):
    simulation = after(Command("migrate.yml", (Event("wait", None, "read_back"),)), setup=setup)
    assert serving(simulation) == dict.fromkeys((ONE, TWO, THREE), "orders")


def test_an_invalidation_that_lands_after_the_restore_has_no_effect():
    delayed = Event("delay_write_and_kill", None, "invalidate", 4)  # After three stops, and the check of sessions.
    simulation = after(Command("migrate.yml", (delayed,)), ABORT, setup=BLIND)
    (write,) = simulation.world.late
    assert not write() and len(serving(simulation)) == 3


def test_a_node_with_a_full_disk_that_serves_on_timelock_is_no_stranger_to_cassandra():
    assert (
        len(serving(after(killed("migrate.yml", "restart_others"), Event("fill_disk", ONE), RESUME, setup=CASSANDRA)))
        == 3
    )


@pytest.mark.parametrize("fault", ["lose_replica", "lose_store_ssh"])
def test_a_host_of_cassandra_that_is_lost_after_the_invalidation_is_named_and_needs_no_second_run(fault):
    simulation = after(Command("migrate.yml", (Event(fault, None, "read_back"),)), setup=CASSANDRA)
    assert len(serving(simulation)) == 3 and "store-3" in simulation.screen.text


def test_the_command_that_moves_a_further_node_confirms_the_lost_host_of_cassandra():
    entries = MIGRATE, Event("lose_replica"), Event("replace", TWO)
    assert replay(History(entries, setup=CASSANDRA)) is None


def test_a_node_whose_clone_serves_in_its_place_is_warned_of_and_its_old_file_is_an_alarm():
    simulation = after(MIGRATE, Event("rebuild", ONE), Event("add_embedded"), Command("reverse.yml" + VOUCHING))
    assert find(sentences.RETIRE_OR_CHANGE_BLOCKS, simulation.screen.text)["node"] == ONE

    simulation.replay([Event("reimage", ONE), Command("status.yml")])
    assert simulation.screen.is_alarm and "localServer" in simulation.screen.status["first"]["found"]
    simulation.type("resume.yml")
    assert ONE not in serving(simulation)
