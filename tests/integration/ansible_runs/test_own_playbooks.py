# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection in a playbook of the user's own."""

from __future__ import annotations

import json
import os
import signal

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

ROLE = "atlasdb.timelock.timelock"


@pytest.fixture(scope="module")
def services(lab, tmp_path_factory):
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 2, rate=2) as made:
        yield made


def _play(services, file, plays, *options):
    file.write_text(yaml.safe_dump(plays))
    return services.play(str(file), *options)


def test_the_role_under_roles_fails_and_says_what_to_write(services, tmp_path):
    run = _play(services, tmp_path / "own.yml", [{"hosts": "all", "gather_facts": False, "roles": [ROLE]}])
    assert not run.ok and "import_playbook: atlasdb.timelock.migrate" in run.below_recap, run.tail


@pytest.mark.parametrize(
    ("options", "failed", "said"),
    [
        (("-e", "atlasdb_service_ports=1"), True, "probe-blind"),
        (("-e", "timelock_waves=none"), True, "inventory-vars-invalid: "),
        (("-e", "timelock_plan_file=/nowhere/plan.json"), True, "plan-stale: "),
        (("--check",), False, None),
    ],
)
def test_a_wrappers_clean_up_runs_once_however_the_run_ends(services, tmp_path, options, failed, said):
    tasks, done = tmp_path / "clean_up.yml", tmp_path / "done"
    tasks.write_text(yaml.safe_dump([{"shell": f"echo {{{{ timelock_run_failed }}}} >> {done}", "check_mode": False}]))
    below_current_folder = {"timelock_cleanup_tasks": os.path.relpath(tasks, playbooks.ROOT)}
    wrapper = [{"import_playbook": "atlasdb.timelock.migrate", "vars": below_current_folder}]

    run = _play(services, tmp_path / "own.yml", wrapper, *options)

    assert run.ok != failed and run.begun() == [], run.tail
    assert said in run.below_recap if failed else run.verdict_on(services.services[0]), run.tail
    assert done.read_text().split() == [str(failed)]


@pytest.mark.long("faults")
def test_an_import_whose_condition_only_the_nodes_define_migrates_them(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 2, rate=2) as services:
        services.write(lambda everything: everything["children"]["atlasdb_services"]["vars"].update(wanted=True))

        run = _play(services, tmp_path / "own.yml", [{"import_playbook": "atlasdb.timelock.migrate", "when": "wanted"}])

        assert run.ok and "undefined" not in run.below_recap, run.tail
        services.assert_migrated()


@pytest.mark.long("faults")
def test_imported_entry_points_move_every_service_although_the_batches_differ(lab, tmp_path):
    """The first batch has one service, whose first node may act for all. The second has two, where it may not."""

    def run_in_batches(direction):
        variables = {"timelock_direction": direction, "timelock_applied_plan": "", "timelock_idle_seconds": 1}
        play = {"gather_facts": False, "vars": variables}
        procedure, verdict = ({"import_role": {"name": ROLE, "tasks_from": name}} for name in (direction, "verdict"))
        plays = [
            {"import_playbook": "atlasdb.timelock.plan", "vars": variables},
            {**play, "hosts": "atlasdb_services", "serial": [1, 2], "tasks": [procedure]},
            {**play, "hosts": "atlasdb_services:localhost", "tasks": [verdict]},
        ]
        run = _play(services, tmp_path / "own.yml", plays)
        assert run.ok, run.tail

    with fleet(lab, tmp_path / "fleet", 1, 1, 1, rate=2) as services:
        run_in_batches("migrate")
        services.assert_migrated()

        run_in_batches("reverse")
        services.assert_as_before()


def test_a_clean_up_that_is_gone_is_named_before_the_run(services, tmp_path):
    run = services.refused("-e", f"timelock_cleanup_tasks={tmp_path / 'gone.yml'}")
    assert "timelock_cleanup_tasks" in run.below_recap and str(tmp_path / "gone.yml") in run.below_recap, run.tail


def test_status_reads_a_service_whose_hook_is_gone(services, tmp_path):
    run = services.play("status.yml", "-e", f"atlasdb_before_stop_tasks={tmp_path / 'gone.yml'}")
    assert run.ok and " embedded " in run.below_recap and "inventory-vars-invalid" not in run.output, run.tail


def test_a_hook_beside_the_playbook_and_a_misspelt_fence_are_refused_before_the_stop(services, tmp_path):
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").write_text("atlasdb_before_stop_tasks: /leave.yml\n")
    misspelt = {"atlasdb_kvs_newlogin": {"username": "new", "password": "hunter22"}}
    earlier = {"hosts": "all", "gather_facts": False, "vars": {"atlasdb_after_start_tasks": "/join.yml"}}
    run = _play(
        services, tmp_path / "site.yml", [earlier, {"import_playbook": "atlasdb.timelock.migrate", "vars": misspelt}]
    )
    assert "atlasdb_after_start_tasks" in run.below_recap, run.tail
    assert not run.ok and run.begun() == [] and "hunter22" not in run.output, run.tail
    hook, fence = run.reasons
    assert str(tmp_path) in hook and "atlasdb_before_stop_tasks" in hook
    assert "atlasdb_kvs_new_login" in fence


def _after_the_plan(entry_point, **variables):
    """The plays of a migration that imports the role itself."""

    def play(hosts, name):
        tasks = [{"import_role": {"name": ROLE, "tasks_from": name}}]
        given = {"timelock_direction": "migrate", **variables}
        return {"hosts": hosts, "gather_facts": False, "vars": given, "tasks": tasks}

    own = [play("atlasdb_services", entry_point), play("atlasdb_services:localhost", "verdict")]
    return [{"import_playbook": "atlasdb.timelock.plan"}, *own]


@pytest.mark.long("faults")
def test_an_entry_point_of_another_procedure_takes_the_one_that_the_plan_has(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        run = _play(services, tmp_path / "own.yml", _after_the_plan("rename"))
        assert run.ok, run.tail
        services.assert_migrated()


@pytest.mark.long("faults")
def test_an_own_playbook_may_define_a_variable_after_the_plan_and_is_refused_before_the_stop_if_not(lab, tmp_path):
    (tmp_path / "hook.yml").write_text(yaml.safe_dump([{"debug": {"msg": "{{ ansible_system }} leaves {{ pool }}"}}]))
    with fleet(lab, tmp_path / "fleet", 1, rate=2) as services:
        services.set(atlasdb_before_stop_tasks=os.path.relpath(tmp_path / "hook.yml", playbooks.ROOT))
        refused = _play(services, tmp_path / "own.yml", _after_the_plan("handover"))
        assert any("'pool'" in line for line in refused.said("Show the plan")), refused.tail
        assert not refused.ok and refused.begun() == ["prepare"], refused.tail
        assert any("'pool' is undefined" in line for line in refused.verdict), refused.verdict
        run = _play(services, tmp_path / "own.yml", _after_the_plan("handover", pool="web"))
        assert run.ok and "Linux leaves web" in run.said(), run.tail


def _team(folder):
    """Write a team's hooks, of which the first works by a role's handler, and return the variables that name them."""

    def say(word):
        return {"name": word, "shell": f"echo {word} >> {folder}/said"}

    files = {
        "balancer/handlers/main.yml": [say("leave")],
        "balancer/tasks/main.yml": [{"command": "true", "notify": "leave"}],
        "atlasdb_before_stop_tasks": [{"include_role": {"name": str(folder / "balancer")}}],
        "atlasdb_after_start_tasks": [say("join")],
        "timelock_cleanup_tasks": [say("clean")],
    }
    for name, tasks in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(yaml.safe_dump(tasks))
    return {name: str(folder / name) for name in files if name.endswith("_tasks")}


@pytest.mark.long("faults")
@pytest.mark.refuses("hook-missing")
def test_resume_is_refused_without_the_hooks_of_an_import_and_the_printed_one_has_them(lab, tmp_path):
    site = [{"import_playbook": "atlasdb.timelock.migrate", "vars": _team(tmp_path)}]
    (tmp_path / "site.yml").write_text(yaml.safe_dump(site))
    with fleet(lab, tmp_path / "fleet", 1, rate=2) as services:
        run = services.begin(str(tmp_path / "site.yml"), breakpoints=("begin-invalidate",))
        run.wait_at("begin-invalidate")
        os.kill(run.process.pid, signal.SIGINT)
        printed = run.wait().commands[0]
        assert (tmp_path / "said").read_text().split() == ["leave"]

        bare = services.refused(playbook="resume.yml", asked=(services.services[0].name,))
        (reason,) = bare.reasons
        assert ": hook-missing: " in reason and all(f"-e {name}={tmp_path}" in reason for name in site[0]["vars"])
        assert all(f"-e {name}={tmp_path}" in printed for name in site[0]["vars"]), printed


@pytest.mark.long("faults")
def test_a_job_in_another_workspace_follows_the_status_whatever_the_killed_run_is_called(lab, tmp_path):
    first, second, trace = tmp_path / "first", tmp_path / "second", tmp_path / "rendered"
    first.mkdir()
    (first / "clean_up.yml").write_text(yaml.safe_dump([{"shell": f"touch {tmp_path}/cleaned"}]))
    run_id = f"CHG 1234 $(touch {trace}) {{{{ lookup('pipe', 'touch {trace}') }}}}"
    with fleet(lab, tmp_path / "fleet", 1, rate=2) as services:
        option = f"timelock_cleanup_tasks={first}/clean_up.yml"
        killed = services.begin("migrate.yml", "-e", option, breakpoints=("begin-fast_forward",))
        try:
            killed.wait_at("begin-fast_forward")
        finally:
            killed.kill_with_workers()
        first.rename(second)
        holder = {"run_id": run_id, "user": "ci", "host": "another-runner", "since": "2026-01-01T00:00:00Z"}
        with services.lab.postgres.connect(services.services[0].name) as session:
            session.execute("UPDATE atlasdb_timelock.record SET holder = %s", [json.dumps(holder)])

        status = services.play("status.yml")
        assert "hook-missing" in status.below_recap and f"{first}/clean_up.yml" in status.below_recap, status.tail
        assert "-e timelock_cleanup_tasks=FILE" in status.below_recap, status.tail
        printed = status.commands[0]
        assert str(first) not in printed

        # Typed too early, the command is refused, and its run prints the lock's name once more.
        early = services.type(printed)
        assert not early.ok and early.begun() == [] and f"{first}/clean_up.yml" in early.below_recap, early.tail
        resumed = services.type(f"{early.commands[0]} -e timelock_cleanup_tasks={second}/clean_up.yml")
        assert resumed.ok, resumed.tail
        services.assert_migrated()
        assert (tmp_path / "cleaned").exists() and not trace.exists()


@pytest.mark.long("faults")
def test_a_selected_import_runs_whole_side_by_side_and_a_hook_that_ends_the_play_keeps_no_node_down(lab, tmp_path):
    variables = {**_team(tmp_path), "timelock_side_by_side": 2, "timelock_waves": [2]}
    imported = {"import_playbook": "atlasdb.timelock.migrate", "vars": variables, "tags": ["never", "timelock"]}
    first = {"hosts": "all", "gather_facts": False, "tasks": [{"name": "Motd", "debug": {}, "tags": "timelock"}]}
    options = ("--tags", "timelock", "--start-at-task", "Motd")
    with fleet(lab, tmp_path / "fleet", 2, 1, rate=2) as services:
        (tmp_path / "atlasdb_after_start_tasks").write_text("- {command: 'true', notify: Page}\n- meta: end_play\n")
        refused = _play(services, tmp_path / "site.yml", [first, imported], *options)
        assert refused.begun() == [] and "Page" in refused.reasons[0], refused.tail
        assert "end_play" in refused.reasons[1], refused.tail

        node = services.nodes[0]
        ending = {"meta": "end_play", "when": f"lookup('env', 'A') == '' and inventory_hostname == '{node.name}'"}
        (tmp_path / "atlasdb_after_start_tasks").write_text(yaml.safe_dump([ending]))
        run = _play(services, tmp_path / "site.yml", [first, imported], *options)
        said = run.verdict_on(node.service)
        assert not run.ok and all(fact in said for fact in ("hook-failed", node.name, "end_play")), run.tail
        services.assert_migrated()
