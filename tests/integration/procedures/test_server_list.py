# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A list of TimeLock's servers with a slip in it: told by the plan, and corrected on the nodes by server_list.yml. The
run that writes it is interrupted on its way."""

from __future__ import annotations

import json
import os
import signal
import socket

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import table as steps

from support.faults import failed_starts
from support.faults.kills import kill_at, kill_past, usual_effects
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

WRAPPER = """
- import_playbook: atlasdb.timelock.plan
  vars: {timelock_direction: new list}
- hosts: atlasdb_services
  serial: 1
  gather_facts: false
  any_errors_fatal: true
  vars: {timelock_direction: new list}
  tasks: [{include_role: {name: atlasdb.timelock.timelock, tasks_from: server_list.yml}}]
"""
"""The playbook as release 0.2.0 had it."""

PAST_FIRST_START = "past-node_by_node-Switch-the-configuration-start-the-node-and-prove-that-it-serves"


def _named(services, urls: list[str]) -> list[list[str]]:
    """Which of the servers each node's file names."""
    texts = [node.config_path.read_text() for node in services.nodes]
    return [[url for url in urls if url in text] for text in texts]


def test_a_wrong_server_is_named_and_a_corrected_list_comes_to_one_node_after_the_other(lab, tmp_path):
    with fleet(lab, tmp_path, 2, rate=2) as services, socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))  # and nobody listens
        wrong = f"http://127.0.0.1:{silent.getsockname()[1]}"
        right = list(services.lab.settings.timelock_urls)
        services.set(timelock_server_urls=[*right, wrong])
        (service,) = services.services

        run = services.begin("migrate.yml", breakpoints=("begin-read",))
        run.wait_at("begin-read")
        os.kill(run.process.pid, signal.SIGINT)
        run.wait()
        *_others, down, how, again, _otherwise, abort = run.output.splitlines()
        assert down.startswith(f"{service.name}: told to stop, and not seen to serve since 20"), run.tail
        assert all(node.name in down for node in services.nodes)
        assert how == "To go on, type:" and again.endswith(f"resume.yml --limit {service.name}")
        assert abort == again.replace("resume.yml", "abort.yml")
        assert any(": down since 20" in line for line in services.play("status.yml").said())
        report, page = services.report()
        end = report["services"][service.name]["end"]
        assert (end["outcome"], end["failure"]["step"]) == ("failed", "stop"), end
        assert all(node.name in end["left"] for node in services.nodes) and end["left"] in page

        migrated = services.migrate()
        assert f"TimeLock: 1 of 4 servers does not answer: {wrong}" in migrated.output
        assert _named(services, [*right, wrong]) == [[*right, wrong]] * 2

        services.set(timelock_server_urls=right)
        assert "see 'Another list of TimeLock'" in services.play("status.yml").output
        before = [node.process() for node in services.nodes]
        leave, join, joined = tmp_path / "leave.yml", tmp_path / "join.yml", tmp_path / "joined"
        leave.write_text("- ansible.builtin.fail: {msg: The node is half drained}\n")
        join.write_text(f"- ansible.builtin.file: {{path: {joined}, state: touch}}\n")
        hooks = f"atlasdb_before_stop_tasks={leave} atlasdb_after_start_tasks={join}"
        drained = services.play("server_list.yml", "-e", hooks)
        assert not drained.ok and joined.exists(), drained.tail
        assert [node.process() for node in services.nodes] == before

        files = services.read_configurations()
        brought = services.play("server_list.yml")
        assert brought.ok, brought.tail
        services.assert_patches_lead_from(files, brought)
        assert _named(services, [*right, wrong]) == [right] * 2
        assert not set(before) & {node.process() for node in services.nodes}
        services.assert_migrated()
        left_alone = services.play("server_list.yml")
        assert left_alone.ok and left_alone.changed == {}, left_alone.tail


@pytest.fixture
def urls(lab):
    """TimeLock's servers, and last one at which nobody listens."""
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        yield [*lab.settings.timelock_urls, f"http://127.0.0.1:{silent.getsockname()[1]}"]


@pytest.fixture
def migrated(lab, tmp_path, urls):
    """Two nodes on TimeLock with all of `urls`, and an inventory that has dropped the last since."""
    with fleet(lab, tmp_path, 2, rate=2) as services:
        services.set(timelock_server_urls=urls)
        services.migrate()
        services.set(timelock_quiet_seconds=1)
        yield services


@pytest.mark.long("faults")
def test_no_node_is_stopped_while_another_is_down_and_the_run_fails_until_all_serve(migrated, urls, tmp_path):
    (service,), (first, second) = migrated.services, migrated.nodes
    serving = second.process()
    plan_file = tmp_path / "plan.json"
    plan_file.write_text("{}")
    run = migrated.play("server_list.yml", "-e", f"timelock_plan_file={plan_file}")
    assert not run.ok and run.begun() == [] and plan_file.read_text() == "{}", run.tail

    failed_starts.fail(first, urls[-1], lacking=True)
    run = migrated.play("server_list.yml")
    assert not run.ok and run.verdict[0].startswith(f"{service.name}: failed, and is up,"), run.tail
    assert _named(migrated, urls) == [urls] * 2 and (first.health(), second.process()) == (None, serving)

    failed_starts.fail(first)
    for _again in range(2):
        run = migrated.play("server_list.yml")
        assert not run.ok and run.verdict[0].startswith(f"{service.name}: failed, and is up on 1 of 2"), run.tail
        assert second.process() == serving

    failed_starts.mend(first)
    with migrated.paused(PAST_FIRST_START, playbook="server_list.yml") as run:
        first.stop()
    assert not run.ok and f"{first.name} does not serve" in run.output and second.process() == serving, run.tail

    second.stop()
    run = migrated.play("server_list.yml")
    assert run.ok and _named(migrated, urls) == [urls[:-1]] * 2, run.tail
    migrated.assert_migrated()
    assert "1 service given the list" in migrated.report()[1]

    service.stop()
    failed_starts.fail(first)
    wrapper = tmp_path / "wrapper.yml"
    wrapper.write_text(WRAPPER)
    run = migrated.play(str(wrapper))
    assert not run.ok and failed_starts.CAUSE in run.output and second.health() is None, run.tail

    failed_starts.mend(first)
    service.stop()
    said = migrated.play("status.yml").said()
    assert any("migrated, down" in line for line in said) and f"{first.name}, {second.name}: down." in " ".join(said)
    assert failed_starts.follow_advice(migrated) == "resume.yml"
    migrated.assert_migrated()


@pytest.mark.long("faults")
def test_a_rename_that_began_after_the_plan_keeps_its_held_node_off_the_old_namespace(migrated, urls):
    (service,), (_first, second) = migrated.services, migrated.nodes
    as_they_are = json.dumps({"timelock_server_urls": urls})
    rename = ("-e", as_they_are, "-e", f"timelock_rename_to={service.name}-new")

    with migrated.paused("begin-prepare", playbook="server_list.yml") as run:
        kill_at(migrated, "rename_namespace.yml", "begin-restart_others", *rename)

    assert not run.ok and second.process() is None, run.tail
    finished = migrated.play("rename_namespace.yml", *rename)
    assert finished.ok, finished.tail
    migrated.assert_migrated()


@pytest.mark.long("kills")
def test_a_run_that_is_killed_past_each_effect_is_ended_by_the_next(migrated, urls):
    of_rehearsal = ("Start the held node", "Put the old configuration back")
    effects = [
        one for one in usual_effects(steps.list_procedure_steps("new list")) if not one.task.startswith(of_rehearsal)
    ]
    for effect in effects:
        kill_past(migrated, "server_list.yml", effect)
        assert any(node.health() is None for node in migrated.nodes)
    run = migrated.play("server_list.yml")
    assert run.ok and _named(migrated, urls) == [urls[:-1]] * 2, run.tail
    migrated.assert_migrated()
