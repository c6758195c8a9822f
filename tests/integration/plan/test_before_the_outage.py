# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the outage evaluates has been evaluated before it: hooks, templates, and the folder of reports."""

from __future__ import annotations

import socket
from types import SimpleNamespace

import pytest
import yaml

from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

GATHER = "Gather facts for hooks and templates"
TABLE = "Show what would be done"
RUNTIME = """\
atlasdb-runtime:
  timelockRuntime:
    serversList:
      servers: {{ timelock_server_urls | to_json }}
      sslConfiguration: {{ timelock_client_ssl | to_json }}
"""
MODULE = """\
from ansible.module_utils.basic import AnsibleModule
AnsibleModule({}).exit_json(ansible_facts={"pool": "web"})
"""
LEAVE = [{"ansible.builtin.command": "echo {{ ansible_facts['hostname'] }}", "register": "left"}]
JOIN = [
    {"ansible.legacy.pools": {}},
    {"ansible.builtin.debug": {"msg": "{{ left.stdout }} joins {{ pool }} on {{ ansible_system }}"}},
]


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """Three services: with hooks, with a template, with neither. A plan is refused; the next is kept and applied."""
    folder = tmp_path_factory.mktemp("hooks")
    with fleet(lab, folder / "fleet", 1, 1, 1, rate=3) as services:
        hooked, templated, plain = services.services
        told = SimpleNamespace(fleet=services, hooked=hooked, templated=templated, plain=plain)
        text = templated.nodes[0].config_path.read_text().replace("atlasdb-runtime:\n", RUNTIME, 1)
        text = text.replace("atlasdb:\n", f"atlasdb:\n  namespace: {templated.name}\n  timelock: {{}}\n", 1)
        count = f"lookup('pipe', 'echo >> {folder}/renderings')"
        stamp = f"# {{{{ ansible_facts.hostname }}}} at {{{{ template_run_date }}}}{{{{ {count} }}}}\n"
        (folder / "install.yml.j2").write_text(stamp + text)
        (folder / "library").mkdir()
        (folder / "library/pools.py").write_text(MODULE)
        library = {"ANSIBLE_LIBRARY": str(folder / "library")}

        def write(hooks: dict, **of_plain: str) -> None:
            def change(everything: dict) -> None:
                groups = everything["children"]["atlasdb_services"]["children"]
                groups[hooked.name]["vars"]["atlasdb_before_stop_tasks"] = f"{folder}/{{{{ ansible_system }}}}.yml"
                groups[hooked.name]["vars"]["atlasdb_after_start_tasks"] = str(folder / "join.yml")
                groups[templated.name]["vars"]["atlasdb_config_template"] = str(folder / "install.yml.j2")
                groups[plain.name]["vars"] |= of_plain

            for name, tasks in hooks.items():
                (folder / f"{name}.yml").write_text(yaml.safe_dump(tasks))
            services.write(change)

        typo = [{"ansible.builtin.debug": {"msg": "{{ ansible_facts['hostnme'] }}"}}]
        unknown = [{"action": "no_such_module"}]
        write({"Linux": LEAVE, "join": typo, "own": unknown}, atlasdb_before_stop_tasks=str(folder / "own.yml"))
        told.reports = folder / "join.yml/reports"
        told.refused = services.play("plan.yml", "-e", f"timelock_report_dir={told.reports}")

        write({"join": JOIN})
        kept = ("-e", f"timelock_plan_file={folder / 'plan.json'}")
        told.planned = services.play("plan.yml", *kept, ANSIBLE_DISPLAY_OK_HOSTS="false", **library)
        (folder / "renderings").write_text("")
        told.migrated = services.play("migrate.yml", *kept, "-e", "timelock_side_by_side=3", **library)
        told.renderings = len((folder / "renderings").read_text())
        yield told


def test_hooks_that_cannot_work_are_refused_by_the_plan(story):
    typo, unknown = story.refused.reasons
    assert typo.startswith(f"{story.hooked.name}: inventory-vars-invalid: "), typo
    assert "atlasdb_after_start_tasks, the task at " in typo and "join.yml:1: " in typo and "'hostnme'" in typo
    assert unknown.startswith(f"{story.plain.name}: inventory-vars-invalid: ") and "no_such_module" in unknown


def test_the_plan_warns_of_a_folder_of_reports_that_cannot_be_written(story):
    (warning,) = [line for line in story.refused.said(TABLE) if "no journal" in line]
    assert str(story.reports) in warning and "timelock_report_dir" in warning
    assert not [line for line in story.planned.said(TABLE) if "no journal" in line or "may fail" in line]


def test_the_table_is_seen_although_good_results_are_hidden(story):
    assert story.planned.ok and story.planned.output.count("\nSERVICE ") == 1, story.planned.tail


def test_hooks_have_facts_and_what_they_register(story):
    assert story.migrated.ok, story.migrated.tail
    assert f"{socket.gethostname().partition('.')[0]} joins web on Linux" in story.migrated.said()
    story.fleet.assert_migrated()


def test_facts_are_gathered_once_and_only_for_a_hook_or_template(story):
    gathered = [one["host"] for one in story.migrated.events if one["event"] == "result" and one["task"] == GATHER]
    assert sorted(gathered) == [story.hooked.nodes[0].name, story.templated.nodes[0].name]


def test_a_template_with_the_time_in_a_comment_is_rendered_once_and_holds_to_its_plan_file(story):
    assert story.renderings == 1
    assert (
        story.templated.nodes[0].config_path.read_text().startswith(f"# {socket.gethostname().partition('.')[0]} at 2")
    )


def test_a_run_that_starts_after_the_plan_says_to_run_the_whole_playbook(story):
    run = story.fleet.play("migrate.yml", "--start-at-task", "Hand over")
    assert not run.ok and run.begun() == []
    assert "as with --start-at-task" in run.output and "undefined" not in run.output, run.tail


@pytest.mark.long("faults")
def test_an_own_playbook_may_define_a_variable_after_the_plan_and_is_refused_before_the_stop_if_not(lab, tmp_path):
    def play(**variables):
        def entry(hosts, name):
            tasks = [{"import_role": {"name": "atlasdb.timelock.timelock", "tasks_from": name}}]
            given = {"timelock_direction": "migrate", **variables}
            return {"hosts": hosts, "gather_facts": False, "vars": given, "tasks": tasks}

        own = [entry("atlasdb_services", "handover"), entry("atlasdb_services:localhost", "verdict")]
        (tmp_path / "own.yml").write_text(yaml.safe_dump([{"import_playbook": "atlasdb.timelock.plan"}, *own]))
        return services.play(str(tmp_path / "own.yml"))

    (tmp_path / "hook.yml").write_text(yaml.safe_dump([{"debug": {"msg": "{{ ansible_system }} leaves {{ pool }}"}}]))
    with fleet(lab, tmp_path / "fleet", 1, rate=2) as services:
        services.set(atlasdb_before_stop_tasks=str(tmp_path / "hook.yml"))
        refused = play()
        assert any(line.startswith("Warning: a hook may fail on ") for line in refused.said(TABLE)), refused.tail
        assert not refused.ok and refused.begun() == ["prepare"], refused.tail
        assert any("'pool' is undefined" in line for line in refused.verdict), refused.verdict
        run = play(pool="web")
        assert run.ok and "Linux leaves web" in run.said(), run.tail


@pytest.mark.long("faults")
def test_a_host_with_the_name_of_its_group_is_told_of_and_migrated_without_a_limit(lab, tmp_path):
    with fleet(lab, tmp_path, 2, rate=2) as services:
        (service,) = services.services

        def change(everything):
            hosts = everything["children"]["atlasdb_services"]["children"][service.name]["hosts"]
            hosts[service.name] = hosts.pop(service.nodes[0].name)

        services.write(change)
        reason = services.play("plan.yml", "--limit", service.name).reasons[0]
        assert f"{service.name} names a host and a group" in reason, reason
        assert reason.endswith(f"--limit {service.nodes[1].name},{service.name}"), reason
        services.migrate()
        services.assert_migrated()
