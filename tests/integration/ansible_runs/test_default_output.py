# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run that goes well shows with Ansible's default callback and settings."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from support.fleets.fleet import PATCH_LINE, UNVERIFIED, fleet, lab

__all__ = ["lab"]

MOST_LINES = 130
SKIPPED_TASK = "Keep the plan in a file"


def _add_other_team(folder):
    """Write an inventory with vaults for two services, Cassandra and TimeLock. Only its vault names one service."""
    secret = "{{ vault_user }}"
    users = {
        "atlasdb_service_name": "users", "atlasdb_before_stop_tasks": "/leave.yml",
        "atlasdb_kvs_new_login": {"username": secret, "password": secret},
        "timelock_ignore_sessions": [{"user": secret}], "timelock_confirmed_down": [secret],
    }  # fmt: skip
    groups = {name: {"hosts": {f"{name}-1": {"ansible_host": "127.0.0.9"}}} for name in ("users", "unnamed")}
    for name in (*groups, "timelock_servers", "cassandra_nodes"):
        (folder / "group_vars" / name).mkdir(parents=True)
        vault = VaultLib().encrypt(f"{{vault_user: a, atlasdb_service_name: {name}}}", VaultSecret(b"theirs"))
        (folder / "group_vars" / name / "vault.yml").write_bytes(vault)
    (folder / "group_vars/users/vars.yml").write_text(yaml.safe_dump(users))
    store = {"cassandra_nodes": {"hosts": {"cassandra-9": {"ansible_connection": "local"}}}, "timelock_servers": {}}
    (folder / "hosts.yml").write_text(yaml.safe_dump({"atlasdb_services": {"children": groups}, **store}))
    return "-i", str(folder / "hosts.yml"), "--limit", "atlasdb_services:!users:!unnamed"


def _beside_own_task(services, folder, *options, **settings):
    """Run the plan, and then a team's own task that is skipped."""
    own = {"hosts": "all", "gather_facts": False, "tasks": [{"name": "Our own", "debug": {}, "when": False}]}
    (folder / "site.yml").write_text(yaml.safe_dump([{"import_playbook": "atlasdb.timelock.plan"}, own]))
    return services.play(str(folder / "site.yml"), *options, **settings)


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """A plan, and then a migration with a misspelt variable and with another team's vaults in the inventory."""
    folder = tmp_path_factory.mktemp("team")
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 3, rate=2) as services:
        services.set(timelock_steady_seconds=2, atlasdb_restart_seconds=3)
        plan = _beside_own_task(services, folder, "--diff")
        run = services.migrate(*_add_other_team(folder / "theirs"), "-e", "timelock_wave=2")
        yield SimpleNamespace(fleet=services, name=services.services[0].name, plan=plan, run=run, output=run.output)


def tasks_in(output: str) -> list[str]:
    return re.findall(r"(?m)^TASK \[(?:\S+ : )?(.*)\] \*", output)


def test_a_service_of_three_nodes_takes_few_lines(story):
    lines = [line for line in story.output.splitlines() if " run waits " not in line]
    assert len(lines) <= MOST_LINES, story.output


def test_the_result_comes_once(story):
    assert story.output.count(f"{story.name}: migrated, ") == 1


def test_a_task_that_changes_nothing_is_shown_only_with_a_warning(story):
    above_recap = story.output.partition("PLAY RECAP")[0]
    assert "timelock_waves?" in above_recap, above_recap
    assert "Check that every node has the staged configuration" not in tasks_in(story.output)


def test_a_plan_ends_below_the_recap_with_its_table_its_outage_and_the_next_command_but_not_its_diff(story):
    below = story.plan.below_recap
    assert re.search(rf"(?m)^{story.name} .* migrate$", below) and re.search(r"3 nodes .* about 5 s", below), below
    assert "serversList" in story.plan.output and "serversList" not in below
    rehearsal, migration = story.plan.commands
    assert "rehearse" in rehearsal and "migrate" in migration


def test_a_run_goes_on_without_another_teams_vault_and_repeats_its_warnings_at_the_end(story):
    assert "/vault.yml" in story.run.below_recap and "timelock_waves?" in story.run.below_recap, story.run.tail


def test_each_step_is_shown_before_its_work(story):
    tasks = tasks_in(story.output)
    steps = [task for task in tasks if task.startswith("(")]
    assert [step.split()[0] for step in steps] == [f"({number}/9)" for number in range(1, 10)]
    assert "point of no return" in steps[4]
    assert tasks[tasks.index(steps[6]) + 1].startswith("Switch the configuration, start the node")


def test_no_task_has_a_name_that_alarms(story):
    assert [task for task in tasks_in(story.output) if re.search("(?i)fail|refus|wrong|restore|dropped", task)] == []


def test_the_verdict_is_below_the_recap(story):
    verdict, patches, report = story.run.below_recap.splitlines()[-3:]
    assert UNVERIFIED not in story.run.output
    assert patches.startswith(PATCH_LINE) and patches.endswith(".patch and 2 more beside it")
    assert verdict.startswith(f"{story.name}: migrated, final bound ") and report.startswith("The report of this run: ")


def test_the_manuals_playbook_removes_the_kept_files_unless_a_node_is_held_and_the_status_still_works(story, tmp_path):
    page = (Path(__file__).parents[3] / "docs/afterwards.md").read_text()
    playbook = re.search(r"(?s)## Cleaning up.*?```yaml\n(.*?)```", page)[1]
    site = tmp_path / "site.yml"
    site.write_text(playbook.replace("orders", "atlasdb_services") + "- import_playbook: atlasdb.timelock.status\n")
    folders = [node.config_path.parent for node in story.fleet.nodes]

    def count_passwords():
        return sum("dbPassword" in path.read_text() for folder in folders for path in folder.glob(".*.timelock-*"))

    (marker := folders[1] / ".other.yml.timelock-held").touch()
    refused = story.fleet.play(str(site))
    marker.unlink()
    assert "A node is held" in refused.output and count_passwords() == 3, refused.tail
    run = story.fleet.play(str(site))
    assert run.ok and re.search(rf"(?m)^{story.name} +migrated .* nothing$", run.output), run.tail
    assert count_passwords() == 0


def test_a_teams_own_skipped_task_is_shown_and_ours_if_that_is_asked_for(story, tmp_path):
    assert "Our own" in tasks_in(story.plan.output) and SKIPPED_TASK not in tasks_in(story.plan.output)
    asked = _beside_own_task(story.fleet, tmp_path, ANSIBLE_DISPLAY_SKIPPED_HOSTS="true")
    assert {"Our own", SKIPPED_TASK} <= set(tasks_in(asked.output))
