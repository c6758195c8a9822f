# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the reading at the end of a run says of the nodes, and what follows for the verdict and the last screen."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.node_state import (
    NodeState,
    describe_availability,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.conditions import shorten_message
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.failed_services import (
    DetailLine,
    FailedService,
    format_failure_summary,
    format_plain_command_hint,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status, status_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.steadiness import (
    get_seconds_until_uptime_reached,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import (
    Terminal,
    to_read_again,
    verdict,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import PlaybookCommand, format_command
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.failure.messages import describe_left
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import (
    get_planned_step_title,
    get_step_title,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

STEPS_ENDED, STEADY = 1000.0, 30.0
TIMES = {"ended": STEPS_ENDED, "steady_seconds": STEADY}
DONE = {"timelock_lock": {"epoch": 1}, "timelock_released": {"epoch": 1, **TIMES}}
FAILED = {
    "timelock_lock": {"epoch": 1},
    "timelock_intent": {"document": {"unfinished": True}},
    "timelock_failure": {"step": "read", **Refusal("bound-moved", "It moved.").result()},
}
LEFT_AS_IT_WAS = describe_left("back", ["orders-1"], [{}], [{"changed": True}])
PUT_BACK = {**FAILED, "timelock_recovery": {**vars(LEFT_AS_IT_WAS), **TIMES}}
LEFT_HELD = {**FAILED, "timelock_recovery": {"way": "forward", "as_it_was": False, "words": "no node was put back"}}

MIGRATED = fleets.invalidated(record=fleets.finished(outcome="migrated"))
EMBEDDED = fleets.store(record=fleets.finished(outcome="put back"))
ON_TIMELOCK, LEADERS = ("timelock",) * 3, ("leader",) * 3
LIMIT = "--limit orders-1,orders-2,orders-3"


def read(states, store, after=STEADY, spoil=lambda look: None):
    """The plan that is made ``after`` the end of the steps, with the look at orders-2 spoiled."""
    nodes = fleets.nodes(*states)
    for node in nodes:
        node["look"]["taken"] = {"wall": STEPS_ENDED + after}
    spoil(nodes[1]["look"])
    return fleets.orders(nodes, store, {"refusals": [], "namespaces": ["orders", "shop"]})


def run_of(services):
    return {"run_id": "r", "services": services, "left_out": [], "refusals": [], "refused": False}


def ended(voice, now):
    plan = run_of({"orders": read(LEADERS, EMBEDDED)})
    reading = {"orders": now}
    return verdict(plan, {"orders": voice}, {}, False, reading, Terminal(command_for=format_command))


def probe(**changes):
    return lambda look: look["probe"].update(changes)


def started(seconds_ago):
    return lambda look: look["probe"]["process"].update(started_at=fleets.CLOCK - seconds_ago)


@pytest.mark.parametrize(
    ("state", "spoil"),
    [
        ("leader", probe()),
        ("timelock", probe()),
        ("timelock", lambda look: look["probe"]["process"].update(older_than_file=True)),
        ("timelock sick", probe()),
        ("timelock down", probe()),
        ("timelock down", probe(health={"ok": True})),
        ("timelock", dict.clear),
        ("held", probe()),
        ("held", lambda look: look.pop("config")),
        ("held", lambda look: look["probe"]["process"].update(running=True)),
        ("held", probe(hold_intact=False)),
    ],
)
def test_a_node_is_called_what_it_was_read_to_be(state, spoil, snapshot):
    (node,) = fleets.nodes(state)
    spoil(node["look"])
    assert NodeState.from_node(Node.of(node)).description == snapshot


@pytest.mark.parametrize(
    ("other", "seconds"),
    [({}, 20), (PUT_BACK, 20), ({"timelock_released": {**TIMES, "ended": STEPS_ENDED + 5}}, 25), (LEFT_HELD, 0)],
)
def test_a_run_waits_once_for_its_last_service_and_not_while_one_is_left_down(other, seconds):
    voices = {"orders": DONE, "users": other}
    assert get_seconds_until_uptime_reached(voices, STEPS_ENDED + 10) == seconds
    assert get_seconds_until_uptime_reached(voices, STEPS_ENDED + 99) == 0


def test_a_service_is_not_called_down_while_a_node_was_not_read():
    assert describe_availability({"a": NodeState("down"), "b": NodeState("unknown")}) is None


def test_a_run_reads_again_what_it_was_to_move_and_what_was_not_up():
    idle = {"up": read(ON_TIMELOCK, MIGRATED), "down": read(("timelock down",) * 3, MIGRATED)}
    plan = run_of({**idle, "moved": read(LEADERS, EMBEDDED)})
    assert to_read_again(plan) == ["moved", "down"]
    assert to_read_again(run_of(idle)) == to_read_again({**plan, "refused": True}) == []


@pytest.mark.parametrize(("after", "watched"), [(STEADY, None), (4.0, 4)])
def test_a_service_is_migrated_if_it_is_read_so_and_a_short_watch_is_told(after, watched):
    told = ended(DONE, read(ON_TIMELOCK, MIGRATED, after, started(after)))
    end = told["services"]["orders"]
    assert (end["outcome"], len(end["serving"]), end["watched_seconds"]) == ("migrated", 3, watched)
    assert (told["not_migrated"], told["last_screen"]) == ([], [])
    assert any(" 4 s" in line for line in told["lines"]) == bool(watched)


@pytest.mark.parametrize(
    ("reading", "code"),
    [
        ((("timelock down",) * 3, MIGRATED), "node-unhealthy"),
        ((("timelock", "timelock sick", "timelock"), MIGRATED), "node-unhealthy"),
        ((ON_TIMELOCK, MIGRATED, STEADY, started(5)), "node-unhealthy"),
        ((ON_TIMELOCK, MIGRATED, STEADY, dict.clear), "node-lost"),
        ((("timelock", "leader", "timelock"), MIGRATED), "node-on-old-service"),
        ((ON_TIMELOCK, fleets.NO_STORE), "kvs-unreachable"),
        ((LEADERS, EMBEDDED), "config-drifted"),
        (None, "node-lost"),
    ],
)
def test_a_service_whose_steps_have_all_passed_has_failed_if_it_is_read_otherwise(reading, code, snapshot):
    now = reading and read(*reading)
    told = ended(DONE, now)
    end = told["services"]["orders"]
    assert (end["outcome"], end["failure"]["code"], told["not_migrated"]) == ("failed", code, ["orders"])
    assert told["last_screen"][0] == snapshot
    assert end["now"] == (now and status_of(ServicePlan.from_result(now)))


@pytest.mark.parametrize("second", ["leader", "leader down"])
def test_a_service_that_was_put_back_runs_as_before_only_if_it_is_read_so(second, snapshot):
    assert ended(PUT_BACK, read(("leader", second, "leader"), EMBEDDED))["services"]["orders"]["left"] == snapshot


def test_the_last_screen_has_the_state_the_cause_and_the_commands_and_the_report_has_the_evidence():
    cause = probe(cause={"kind": "logged-error", "line": "OutOfMemoryError", "evidence": "at Main.java:1"})
    told = ended(DONE, read(("timelock down seen",) * 3, {**MIGRATED, "sessions": []}, spoil=cause))
    screen = [line.strip() for line in told["last_screen"]]
    assert "node-unhealthy" in screen[2] and "OutOfMemoryError." in screen[2]
    assert (screen[-3], screen[-1]) == (f"resume.yml {LIMIT}", f"reverse.yml {LIMIT}")
    end = told["services"]["orders"]
    assert (end["command"], end["evidence"]) == (screen[-3], {"orders-2": "at Main.java:1"})
    assert "Main.java" not in " ".join(screen)
    assert end["other_command"]["command"] == screen[-1] and screen[-2].startswith(end["other_command"]["purpose"])


def test_of_forty_failed_services_the_screen_has_those_that_are_down_the_count_and_where_to_read_on(snapshot):
    before, up, down = read(LEADERS, EMBEDDED), read(LEADERS, EMBEDDED), read(("leader down",) * 3, EMBEDDED)
    failed = {f"s{number}": down if number >= 30 else up for number in range(40)}
    now = {**failed, "later": up}
    plan = run_of({name: {**before, "service": name} for name in now})
    voices = {**dict.fromkeys(failed, PUT_BACK), "later": {}}
    told = verdict(plan, voices, {}, False, now)
    waiting, count, first, *_more = screen = told["last_screen"]
    assert len(screen) <= 23 and len(told["failures"]) == 41
    assert [waiting, count, first] == snapshot
    told = verdict(plan, voices, {}, False, {**now, "s0": None, "s1": read(LEADERS, EMBEDDED, spoil=dict.clear)})
    assert told["last_screen"][1] == snapshot


WHY = "orders-2: /opt/orders/install.yml cannot be written: No space left on device."
LEFT_OUT = {
    **FAILED,
    "timelock_recovery": {"way": "forward", "as_it_was": False, "words": "left", "nodes_down": {"orders-2": WHY}},
}
UNFINISHED = fleets.invalidated(record=fleets.record())


@pytest.mark.parametrize("todo", ["rehearse", "reverse"])
def test_a_run_that_has_left_a_service_embedded_and_then_lost_a_node_does_not_say_to_migrate(todo):
    plan = run_of({"orders": {**read(LEADERS, EMBEDDED), "todo": todo}})
    now = read(LEADERS, EMBEDDED, STEADY, dict.clear)
    terminal = Terminal(PlaybookCommand(f"{todo}.yml"), format_command)
    told = verdict(plan, {"orders": DONE}, {}, False, {"orders": now}, terminal)
    assert told["services"]["orders"]["command"] == told["last_screen"][-1].strip() == "status.yml"


GUARDED = fleets.invalidated(guarded=True, record=fleets.record(direction="reverse"))
RENAMING = fleets.invalidated(record=fleets.record(direction="rename", rename_to="shop", renamed_from="orders"))


@pytest.mark.parametrize(
    ("todo", "others", "store"),
    [
        ("migrate", "timelock", UNFINISHED),
        ("migrate", "leader", EMBEDDED),
        ("reverse", "leader", GUARDED),
        ("reverse", "timelock", MIGRATED),
        ("rename", "timelock shop", RENAMING),
        ("rename", "timelock", MIGRATED),
    ],
)
def test_of_a_service_that_serves_in_part_a_run_says_where_it_is_which_node_is_missing_and_why(
    todo, others, store, snapshot
):
    plan = run_of({"orders": {**read(LEADERS, EMBEDDED), "todo": todo, "namespace": "shop"}})
    told = verdict(plan, {"orders": LEFT_OUT}, {}, False, {"orders": read((others, "held", others), store)})
    end = told["services"]["orders"]
    assert told["last_screen"][0] == snapshot
    assert any(line.endswith(WHY) for line in told["last_screen"]) and told["not_migrated"] == ["orders"]
    assert (end["serving"], end["missing"]) == (["orders-1", "orders-3"], {"orders-2": WHY.partition(": ")[2]})


@pytest.mark.parametrize(
    "ready",
    [
        2,
        0,
    ],
)
def test_a_workload_is_down_only_if_no_pod_serves(ready, snapshot):
    (node,) = fleets.nodes("timelock sick")
    before = read(LEADERS, EMBEDDED)
    now = fleets.orders([node], UNFINISHED, fleets.TIMELOCK)
    node["look"]["probe"]["workload"] = {"replicas": 3, "ready": ready}
    now["node_states"] = {"orders-1": NodeState.from_node(Node.of(node))._asdict()}
    told = verdict(
        run_of({"orders": before}), {"orders": LEFT_HELD}, {}, False, {"orders": {**now, "refusals": [], "drifted": []}}
    )
    assert told["last_screen"][0] == snapshot
    row = fleet_status(run_of({"orders": now}))["lines"][1]
    assert ("2/3" in row) == bool(ready) and row == snapshot


def test_a_failure_names_its_step_by_the_title_that_the_run_has_shown():
    plan = run_of({"orders": {**read(LEADERS, EMBEDDED), "todo": "reverse"}})
    failure = {"step": "reverse_start_first", "code": "node-lost", "msg": "It is gone."}
    terminal = Terminal(get_step_title=get_planned_step_title)
    told = verdict(plan, {"orders": {"timelock_failure": failure}}, {}, False, None, terminal)
    assert any(
        get_step_title("reverse_start_first", "reverse") in line and "It is gone." in line for line in told["lines"]
    )
    assert "reverse_start_first" not in " ".join([*told["lines"], *told["last_screen"]])
    assert told["services"]["orders"]["failure"]["step"] == "reverse_start_first"


def test_the_cause_of_a_failed_start_is_shown_once_and_without_its_evidence():
    line = "java.net.ConnectException: Connection refused"
    failure = {
        "step": "restart_first", "code": "node-unhealthy", "msg": "", "do": "Fix it.", "cause": f"orders-2: {line}",
        "cause_kind": "logged-error", "found": f"orders-2: {line}. Its manager says: dead. The log has: [{line}].",
    }  # fmt: skip
    cause = probe(cause={"kind": "logged-error", "line": line, "evidence": ""})
    now = read(("timelock down seen",) * 3, {**MIGRATED, "sessions": []}, spoil=cause)
    told = ended({"timelock_failure": failure}, now)
    (shown,) = [one for one in told["last_screen"] if line in one]
    assert "node-unhealthy" in shown and shown.endswith(f": orders-2: {line}") and shown.count(line) == 1
    assert told["services"]["orders"]["failure"] == failure


def test_a_cause_that_services_share_is_spelt_out_once():
    causes = {"a": "No server answers.", "b": "No server answers.", "c": "c-1 does not answer."}
    failed = [FailedService(name, name, [DetailLine.from_text("Cause", text)], [], 2) for name, text in causes.items()]
    screen = str(format_failure_summary(failed, format_plain_command_hint))
    assert (screen.count(causes["a"]), screen.count(causes["c"])) == (1, 1)


def test_a_long_cause_keeps_both_its_ends():
    short = shorten_message(f"orders-1 cannot start. {'It says more. ' * 999}permission denied")
    assert short.startswith("orders-1 cannot start.") and short.endswith("permission denied") and len(short) < 700
