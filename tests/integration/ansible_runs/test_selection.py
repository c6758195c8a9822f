# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tags, conditions and --start-at-task select all of an imported playbook or none of it. No test needs a fleet."""

from __future__ import annotations

import re

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Run

PLAYBOOKS = sorted(path.stem for path in playbooks.ROOT.glob("playbooks/*.yml"))
MOTD = {"hosts": "all", "gather_facts": False, "tasks": [{"name": "Motd", "debug": {}, "tags": "motd"}]}
LONG = pytest.mark.long("faults")


@pytest.fixture
def site(tmp_path):
    """Runs the given plays as a team's playbook, on two services and three servers that do not exist."""
    services = {
        "orders": {"hosts": {"orders-1": None, "orders-2": None}, "vars": {"atlasdb_service_name": "orders"}},
        "users": {"hosts": {"users-1": None}, "vars": {"atlasdb_service_name": "users"}},
    }
    node = {"atlasdb_config_path": "/nowhere/{{ inventory_hostname }}.yml", "atlasdb_service_manager": "sls"}
    server = {"timelock_server_root": str(tmp_path / "server"), "timelock_server_version": "0.905.0"}
    groups = {
        "atlasdb_services": {"vars": {**node, "unwanted": False}, "children": services},
        "timelock_servers": {
            "vars": {**server, "unwanted": False},
            "hosts": {f"server-{n}": {"timelock_server_address": f"127.0.0.{n}"} for n in (1, 2, 3)},
        },
    }
    common = {
        "ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        "timelock_server_urls": [],
    }  # fmt: skip
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"vars": common, "children": groups}}))

    def play(plays, *options):
        (tmp_path / "site.yml").write_text(yaml.safe_dump(plays))
        command = playbooks.command(tmp_path / "hosts.yml", str(tmp_path / "site.yml"), *options)
        return Run(tmp_path / "run", command, (), {}).wait()

    return play


def _imported(playbook, **keywords):
    return {"import_playbook": f"atlasdb.timelock.{playbook}", **keywords}


def _tasks(run):
    return {event["task"] for event in run.events if event["event"] == "result"}


def test_imports_that_the_tags_do_not_select_run_no_task(site):
    tagged = [_imported(playbook, tags=["timelock"]) for playbook in PLAYBOOKS]
    run = site([*tagged, _imported("migrate"), MOTD], "--tags", "motd")
    assert run.ok and run.output.count("TASK [") == 1 and _tasks(run) == {"Motd"}, run.tail


def test_imports_that_are_skipped_or_tagged_never_run_no_task(site):
    never = [_imported(playbook, tags=["never", "timelock"]) for playbook in ("migrate", "timelock_servers")]
    run = site([*never, _imported("abort", tags=["risky"]), MOTD], "--skip-tags", "risky")
    assert run.ok and run.output.count("TASK [") == 1 and _tasks(run) == {"Motd"}, run.tail


def test_an_import_that_a_tag_selects_is_planned_with_a_warning_of_a_condition_that_may_change(site):
    run = site([MOTD, _imported("migrate", tags=["never", "plan"], when="now().year > 2000")], "--tags", "plan")
    assert any("when" in line and "set_fact" in line for line in run.output.splitlines()), run.tail
    assert "Motd" not in _tasks(run) and any("orders: probe-blind" in reason for reason in run.reasons), run.tail


def test_imports_whose_condition_is_false_for_the_fleet_do_nothing_whatever_it_is_for_localhost(site):
    undefined = [_imported(playbook, when="unwanted") for playbook in ("resume", "timelock_servers")]
    run = site([*undefined, _imported("repair", when="unwanted | default(true)"), MOTD])
    assert run.ok and _tasks(run) == {"Motd"} and "run_once" not in run.output, run.tail


@pytest.mark.parametrize(
    ("playbook", "host"),
    [
        ("resume", "orders-1"),
        ("timelock_servers", "server-1"),
        pytest.param("migrate", "users-1", marks=LONG),
        pytest.param("status", "orders-1", marks=LONG),
    ],
)
def test_a_condition_that_leaves_out_a_host_is_refused_by_name(site, playbook, host):
    run = site([_imported(playbook, when=f"inventory_hostname != '{host}'")])
    assert not run.ok and re.search(f"(?m)^inventory-vars-disagree: .* {host}\\b", run.below_recap), run.tail


@pytest.mark.parametrize(
    ("playbook", "task"),
    [
        ("migrate", "Check how the playbook was called, and plan"),
        ("timelock_servers", "Restart"),
        pytest.param("migrate", "Save the plan for the later plays", marks=LONG),
        pytest.param("resume", "Read stores and TimeLock", marks=LONG),
        pytest.param("repair", "Gather facts for hooks and templates", marks=LONG),
        pytest.param("timelock_servers", "Evaluate", marks=LONG),
    ],
)
def test_a_start_in_the_middle_of_a_playbook_is_refused_by_name(site, playbook, task):
    run = site([_imported(playbook)], "--start-at-task", task, "-e", "timelock_release_lock=dead")
    assert not run.ok and re.search("plan-stale: .*--start-at-task", run.said()[-1]), run.tail


@pytest.mark.parametrize(("playbook", "host"), [("migrate", "orders-1"), ("timelock_servers", "server-2")])
def test_a_host_that_has_failed_in_an_earlier_play_is_named_with_that_cause(site, snapshot, playbook, host):
    failing = {**MOTD, "tasks": [{"fail": {}, "when": f"inventory_hostname == '{host}'"}]}
    run = site([failing, _imported(playbook)])
    assert re.findall(f"node-unreachable.*{host} .*", run.below_recap) == snapshot, run.tail
