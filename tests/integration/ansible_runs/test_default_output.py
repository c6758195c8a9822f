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

from support.fleets.fleet import PATCH_LINE, UNVERIFIED, fleet, lab

__all__ = ["lab"]

MOST_LINES = 180
SKIPPED_TASK = "Keep the plan in a file"


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 3, rate=2) as services:
        services.set(timelock_steady_seconds=2, atlasdb_restart_seconds=3)
        yield SimpleNamespace(fleet=services, name=services.services[0].name, output=services.migrate().output)


def tasks_in(output: str) -> list[str]:
    return re.findall(r"(?m)^TASK \[(?:\S+ : )?(.*)\] \*", output)


def test_a_service_of_three_nodes_takes_few_lines(story):
    assert len(story.output.splitlines()) <= MOST_LINES, story.output


def test_the_plan_says_what_will_stop_and_for_how_long(story):
    assert f"\nAll 3 nodes of {story.name} will stop, and the service will be down for about 5 s.\n" in story.output


def test_each_step_is_shown_before_its_work(story):
    tasks = tasks_in(story.output)
    steps = [task for task in tasks if task.startswith("(")]
    assert [step.split()[0] for step in steps] == [f"({number}/9)" for number in range(1, 10)]
    assert tasks[tasks.index(steps[6]) + 1].startswith("Switch the configuration, start the node")


def test_no_task_has_a_name_that_alarms(story):
    assert [task for task in tasks_in(story.output) if re.search("(?i)fail|refus|wrong|put back|dropped", task)] == []


def test_the_verdict_is_below_the_recap(story):
    verdict, unverified, patches, report = story.output.rpartition("PLAY RECAP")[2].splitlines()[-4:]
    assert unverified.startswith(UNVERIFIED + ", ".join(node.name for node in story.fleet.nodes))
    assert patches.startswith(PATCH_LINE) and patches.endswith(".patch and 2 more beside it")
    assert verdict.startswith(f"{story.name}: migrated, TS ") and report.startswith("The report of this run: ")


def test_the_manuals_playbook_removes_the_kept_files_unless_a_node_is_held_and_the_status_still_works(story, tmp_path):
    page = (Path(__file__).parents[3] / "docs/quick-start.md").read_text()
    playbook = re.search(r"(?s)## When nobody will roll back.*?```yaml\n(.*?)```", page)[1]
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


@pytest.mark.parametrize(("settings", "shows_ours"), [({}, False), ({"ANSIBLE_DISPLAY_SKIPPED_HOSTS": "true"}, True)])
def test_a_teams_own_skipped_task_is_shown_and_ours_if_that_is_asked_for(story, tmp_path, settings, shows_ours):
    own = {"hosts": "all", "gather_facts": False, "tasks": [{"name": "Our own", "debug": {}, "when": False}]}
    (tmp_path / "site.yml").write_text(yaml.safe_dump([{"import_playbook": "atlasdb.timelock.plan"}, own]))
    tasks = tasks_in(story.fleet.play(str(tmp_path / "site.yml"), **settings).output)
    assert "Our own" in tasks and (SKIPPED_TASK in tasks) == shows_ours
