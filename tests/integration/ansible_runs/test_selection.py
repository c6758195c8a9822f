# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tags, conditions and --start-at-task select all of an imported playbook or none of it. No test needs a fleet."""

from __future__ import annotations

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Run

PLAYBOOKS = sorted(path.stem for path in playbooks.ROOT.glob("playbooks/*.yml"))
MOTD = {"hosts": "all", "gather_facts": False, "tasks": [{"name": "Motd", "debug": {}, "tags": "motd"}]}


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


def test_an_import_that_a_tag_selects_is_planned_whatever_the_name_of_the_tag(site):
    run = site([MOTD, _imported("migrate", tags=["never", "plan"])], "--tags", "plan")
    assert "Motd" not in _tasks(run) and any("orders: probe-blind" in reason for reason in run.reasons), run.tail
