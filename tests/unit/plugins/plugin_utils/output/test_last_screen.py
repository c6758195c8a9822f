# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run says last that ends without a verdict."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import last_screen
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.last_screen import (
    build_interruption_message,
    describe_unfinished_server_change,
)

SERVES = [{"kind": "serving"}]


def line(second, node, effect, came, step="stop", service="orders", **more):
    time = f"2026-12-21T01:02:{second:02}.123+00:00"
    return {"time": time, "service": service, "node": node, "effect": effect, "came": came, "step": step, **more}


STOPPED = [line(1, "o-1", "stop", "begun"), line(2, "o-2", "stop", "begun"), line(9, "o-1", "stop", "changed")]


@pytest.mark.parametrize(
    ("then", "left"),
    [
        ([], "o-1, o-2"),
        ([line(20, "o-1", "start", "begun", "restart_first")], "o-1, o-2"),
        ([line(20, "o-1", "start", "changed", "reverse_configure")], "o-1, o-2"),
        ([line(20, "o-1", "start", "changed", "restart_first", proofs=SERVES)], "o-2"),
        ([line(20, "o-2", "start", "changed", "put_back")], "o-1"),
    ],
)
def test_each_service_that_is_down_is_named_with_its_nodes_and_since_when(then, left):
    said = build_interruption_message(
        [*STOPPED, *then, line(3, "u-1", "record", "changed", "report", "users")], "migrate.yml"
    )
    since = "02" if left == "o-2" else "01"
    assert said[1].startswith("orders: ") and f"2026-12-21T01:02:{since}Z" in said[1] and said[1].endswith(f": {left}.")


def locked(name, limit, **more):
    plan = {"services": {name: {"service": name, "limit": limit, "resuming": False, **more}}}
    return [
        line(0, "n", "record", "changed", "prepare", name, holder={"run_id": "run"}),
        {"time": "", "service": name, "step": "prepare", "came": "seen", "plan": plan},
    ]


@pytest.mark.parametrize(
    ("playbook", "typed"), [("rename_namespace.yml", ["resume", "abort"]), ("abort.yml", ["abort"])]
)
def test_the_commands_are_for_the_services_that_the_run_has_left_unfinished(playbook, typed):
    finished = [*locked("mail", "mail"), line(3, "n", "record", "changed", "report", "mail")]
    said = build_interruption_message([*locked("orders", "orders"), *locked("users", "u-1,u-2"), *finished], playbook)
    assert said[4::2] == [f"ansible-playbook atlasdb.timelock.{name} --limit orders,u-1,u-2" for name in typed]


def test_the_number_that_was_named_for_a_lost_timelock_is_in_the_command_of_its_service_alone():
    lines = [
        *locked("orders", "orders", highest_issued="9000000"),
        *locked("users", "users", highest_issued="5", highest_proved=True),
        *locked("mail", "mail", highest_issued="7", live=True),
    ]
    assert [one.removeprefix("ansible-playbook ") for one in build_interruption_message(lines, "resume.yml")[5::2]] == [
        "atlasdb.timelock.resume --limit orders -e timelock_lost=true -e timelock_highest_issued=9000000",
        "atlasdb.timelock.resume --limit users,mail",
        "atlasdb.timelock.abort --limit users,mail",
    ]


def test_a_run_on_the_servers_names_their_playbook_only_if_that_was_called():
    assert (
        describe_unfinished_server_change("timelock_servers.yml")[-1]
        == "ansible-playbook atlasdb.timelock.timelock_servers"
    )
    assert "ansible-playbook" not in str(describe_unfinished_server_change(None))


LOCKED = line(0, "o-1", "record", "changed", "prepare", holder={"run_id": "run"})
UP = [line(20, node, "start", "changed", "restart_others", proofs=SERVES) for node in ("o-1", "o-2")]


@pytest.mark.parametrize("then", [[], [*STOPPED, *UP], [*STOPPED, *UP, line(21, "o-1", "record", "begun", "report")]])
def test_a_service_whose_lock_is_not_released_is_unfinished_though_no_node_is_down(then, snapshot):
    assert build_interruption_message([LOCKED, *then], "migrate.yml")[1] == snapshot


@pytest.mark.parametrize(
    "lines",
    [
        [LOCKED, *STOPPED, *UP, line(21, "o-1", "record", "changed", "report")],
        [{**LOCKED, "came": "refused"}],
    ],
    ids=["finished", "locked by another run"],
)
def test_a_run_that_has_left_nothing_unfinished_sends_to_the_status(lines):
    assert build_interruption_message(lines, "migrate.yml")[2:] == ["ansible-playbook atlasdb.timelock.status"]


def test_an_outage_that_began_in_an_earlier_run_is_not_dated_by_this_one(snapshot):
    again = [line(1, "o-1", "stop", "begun"), line(2, "o-1", "stop", "unchanged")]
    assert build_interruption_message(again, "migrate.yml")[1] == snapshot


@pytest.mark.parametrize(
    "services",
    [20, 1000],
)
def test_a_good_verdict_replaces_the_plan_and_is_repeated_as_far_as_it_fits(monkeypatch, capsys, services, snapshot):
    monkeypatch.setattr(last_screen, "_EXIT_STATE", bytearray(1 << 16))
    last_screen.save_summary_for_exit(["The plan"])
    last_screen.save_verdict_for_exit([])
    last_screen.save_success_summary_for_exit([*(f"s{number}: migrated" for number in range(services)), "The report"])
    last_screen._print_final_message(False)
    shown = capsys.readouterr().out.splitlines()
    assert (len(shown), shown[-1]) == (21, "The report") and shown[0] == snapshot
