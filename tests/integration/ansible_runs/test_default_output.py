# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What Ansible's default callback shows beside a team's own tasks and vaults. test_first_migration.py has the rest."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from support.fleets.fleet import fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")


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
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 2, rate=2) as services:
        plan = _beside_own_task(services, folder, "--diff")
        run = services.migrate(*_add_other_team(folder / "theirs"), "-e", "timelock_wave=2")
        yield SimpleNamespace(fleet=services, name=services.services[0].name, plan=plan, run=run)


def skipped_tasks(output: str) -> set[str]:
    return set(re.findall(r"(?m)^TASK \[(?:\S+ : )?(.*)\] \*+\nskipping: ", output))


def test_a_plan_ends_below_the_recap_with_its_table_and_the_next_command_but_not_its_diff(story):
    below = story.plan.below_recap
    assert re.search(rf"(?m)^{story.name} .* migrate$", below), below
    assert "serversList" in story.plan.output and "serversList" not in below
    rehearsal, migration = story.plan.commands
    assert "rehearse" in rehearsal and "migrate" in migration


def test_a_run_goes_on_without_another_teams_vault_and_repeats_its_warnings_at_the_end(story):
    assert "timelock_waves" in story.run.output.partition("PLAY RECAP")[0], story.run.output
    assert "/vault.yml" in story.run.below_recap and "timelock_waves" in story.run.below_recap, story.run.tail


def test_the_manuals_playbook_removes_the_kept_files_unless_a_node_is_held_and_the_status_still_works(story, tmp_path):
    page = (Path(__file__).parents[3] / "docs/afterwards.md").read_text()
    (playbook,) = [block for block in re.findall(r"(?s)```yaml\n(.*?)```", page) if ".timelock-kept-" in block]
    site = tmp_path / "site.yml"
    site.write_text(playbook.replace("orders", "atlasdb_services") + "- import_playbook: atlasdb.timelock.status\n")
    folders = [node.config_path.parent for node in story.fleet.nodes]

    def count_passwords():
        return sum("dbPassword" in path.read_text() for folder in folders for path in folder.glob(".*.timelock-*"))

    (marker := folders[1] / ".other.yml.timelock-held").touch()
    refused = story.fleet.play(str(site))
    marker.unlink()
    assert not refused.ok and count_passwords() == 2, refused.tail
    run = story.fleet.play(str(site))
    assert run.ok and re.search(rf"(?m)^{story.name} +migrated .* nothing$", run.output), run.tail
    assert count_passwords() == 0


def test_a_teams_own_skipped_task_is_shown_and_ours_if_that_is_asked_for(story, tmp_path):
    assert skipped_tasks(story.plan.output) == {"Our own"}
    asked = _beside_own_task(story.fleet, tmp_path, ANSIBLE_DISPLAY_SKIPPED_HOSTS="true")
    assert skipped_tasks(asked.output) > {"Our own"}
