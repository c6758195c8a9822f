# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whatever goes wrong, a run ends with what is so, and with a command that works."""

from __future__ import annotations

import re
import threading

import pytest

from lab.callback.breakpoints import moment_of
from postgres.test_publications import Publisher
from support.faults import failed_starts
from support.fleets.fleet import ACTIVE, STEPS, Fleet, Run, fleet, lab, seconds_by, wait_for

__all__ = ["lab"]

QUICK = {"timelock_quiet_seconds": 1}
STEADY = {**QUICK, "timelock_steady_seconds": 5}


def screen(run: Run) -> str:
    """The last screen of a run that has failed."""
    assert not run.ok, run.tail
    return "\n".join(run.last_screen)


def follow(services: Fleet, run: Run) -> None:
    """Type the run's command, which status.yml must name too."""
    command = run.commands[0]
    assert command in services.play("status.yml").output, run.tail
    typed = services.type(command)
    assert typed.ok, typed.tail


@pytest.fixture
def timelock(lab):
    """The lab's TimeLock, which runs again after the test."""
    yield lab.timelock
    for index in range(lab.timelock.size):
        if not lab.timelock.runs(index):
            lab.timelock.start_node(index)


def kill(timelock) -> None:
    for index in range(timelock.size):
        timelock.kill(index)


def migrate_until_they_die(services: Fleet, nodes: list) -> Run:
    """They die after the last step. The run must not look at them before they could have been seen steady."""
    with services.paused(f"end-{STEPS[-1]}") as run:
        last_step = max(event["at"] for event in run.events if event.get("step") == STEPS[-1])
        for node in nodes:
            failed_starts.die(node)
    looks = [event["at"] for event in run.events if event.get("name") == "Look at the node and its configuration"]
    assert looks[-1] - last_step >= STEADY["timelock_steady_seconds"], run.tail
    return run


@pytest.mark.long("faults")
def test_a_service_whose_nodes_all_die_on_timelock_is_called_down_and_can_be_rolled_back(lab, tmp_path):
    with fleet(lab, tmp_path, 3, 1) as services:
        (service, later), names = services.services, ", ".join(node.name for node in services.nodes[:3])
        services.set(**STEADY)
        run = migrate_until_they_die(services, service.nodes)
        shown = screen(run)
        assert f"{service.name} is down. It was migrated, but" in shown and f"Nodes: {names}: down." in shown, run.tail
        assert failed_starts.CAUSE in shown and f"Not begun: {later.name}." in shown, run.tail
        assert services.store(later)[0] == ACTIVE
        ended = services.report()[0]["services"][service.name]["end"]
        assert (ended["outcome"], ended["serving"], ended["command"]) == ("failed", [], run.commands[0])

        back = services.type(run.commands[1])
        assert back.ok and "reverse.yml" in run.commands[1] and "unproven" not in back.output, back.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_one_node_that_dies_after_the_last_wave_fails_the_run_and_the_printed_command_starts_it(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        (service,), (first, bad, last) = services.services, services.nodes
        services.set(**STEADY)
        run = migrate_until_they_die(services, [bad])
        shown = screen(run)
        assert f"{service.name} is up on 2 of 3 nodes." in shown and failed_starts.CAUSE in shown, run.tail
        assert f"{first.name}, {last.name}: serving on TimeLock; {bad.name}: down." in shown and len(run.commands) == 1
        services.set(**QUICK)
        untouched = first.process()
        follow(services, run)
        assert first.process() == untouched
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_hook_that_stops_the_node_after_its_start_is_found(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (node,), hook = services.nodes, tmp_path / "stop.yml"
        hook.write_text(f"- ansible.builtin.shell: sleep 6; {node.stop_command}\n")
        services.set(**QUICK, atlasdb_after_start_tasks=str(hook))
        assert f"{node.service.name} is down." in screen(services.play("migrate.yml"))


@pytest.mark.long("faults")
def test_a_node_that_starts_on_no_configuration_costs_one_node(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        (service,), (bad, *others) = services.services, services.nodes
        services.set(**QUICK)
        failed_starts.break_start(bad)
        run = services.play("migrate.yml")
        shown = screen(run)
        assert f"{service.name} is up on 2 of 3 nodes." in shown, run.tail
        assert re.search(rf"Cause \(node-unhealthy\): {bad.name}: .*no-such-java: .*not found", shown), run.tail
        assert "To do: Correct the start command" in shown, run.tail
        assert any(f"{bad.name}: " in line and "exit status 127" in line for line in run.verdict), run.tail
        assert [(node.mode(), node.health()) for node in others] == [("timelock", None)] * 2
        failed_starts.mend(bad)
        untouched = [node.process() for node in others]
        follow(services, run)
        assert [node.process() for node in others] == untouched
        services.assert_migrated()


@pytest.mark.long("faults")
def test_nodes_that_do_not_start_at_the_end_of_a_rehearsal_are_started_by_the_printed_command(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        with services.paused("begin-start_as_before", playbook="rehearse.yml") as run:
            for node in services.nodes:
                failed_starts.break_start(node)
        assert f"{services.services[0].name} is down." in screen(run), run.tail
        for node in services.nodes:
            failed_starts.mend(node)
        follow(services, run)
        services.assert_as_before()


@pytest.mark.long("faults")
def test_a_migration_rolls_back_without_a_timelock_that_is_gone_before_any_node_was_on_it(lab, tmp_path, timelock):
    with fleet(lab, tmp_path, 2) as services:
        services.set(**QUICK, timelock_timeout=seconds_by(tmp_path / "gone", 30, 3))
        with services.paused("begin-read_back") as run:
            kill(timelock)
            (tmp_path / "gone").touch()
        assert f"{services.services[0].name} is up. It is not migrated: the run has rolled it back." in screen(run)
        assert "timelock-unreachable" in screen(run) and "unproven" not in " ".join(run.verdict), run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_once_a_node_may_have_been_on_a_timelock_that_is_gone_the_run_names_both_ways_out(lab, tmp_path, timelock):
    gone = tmp_path / "gone"
    with fleet(lab, tmp_path, 2) as services:
        services.set(**QUICK, timelock_timeout=seconds_by(gone, 30, 3), atlasdb_start_timeout=seconds_by(gone, 120, 8))
        with services.paused("begin-restart_first") as run:
            kill(timelock)
            gone.touch()
        services.set(**QUICK, timelock_timeout=3)
        assert "timelock-unreachable" in screen(run) and "Nothing can check it" in screen(run), run.tail
        when_back, when_lost = run.commands
        status = services.play("status.yml").output
        assert "resume.yml" in when_back and "abort.yml" in when_lost
        assert when_back in status and when_lost in status
        back = services.type(when_lost.replace("NUMBER", str(10**12)))
        assert back.ok, back.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_a_rename_whose_nodes_do_not_start_comes_back_by_itself(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        (service,) = services.services
        services.set(**QUICK)
        services.migrate()
        for node in service.nodes:
            failed_starts.fail(node, f"new-{service.name}")
        run = services.play("rename_namespace.yml", "-e", f"timelock_rename_to=new-{service.name}")
        assert f"{service.name} is up. It is not renamed: the run has rolled it back." in screen(run), run.tail
        assert not any("new-" in node.config_path.read_text() for node in service.nodes)
        services.assert_migrated()
        for node in service.nodes:
            failed_starts.mend(node)
        follow(services, run)
        assert all("new-" in node.config_path.read_text() for node in service.nodes)
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_store_that_restarts_while_the_service_is_down_is_waited_for(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_store_timeout=60, timelock_session_wait=3)
        again = threading.Timer(8, lab.postgres.start)
        with services.paused("begin-invalidate") as run:
            lab.postgres.stop()
            again.start()
        again.join()
        assert run.ok, run.tail
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_rollback_whose_node_a_watchdog_has_started_already_ends_well(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (node,) = services.nodes
        services.set(**QUICK)
        failed_starts.fail(node)
        task = "Read it back, and raise it where TimeLock has come near to it meanwhile"
        with services.paused(moment_of("before", "reverse_restore", task)) as run:
            node.start()
            node.wait_healthy()
        assert f"{node.service.name} is up. It is not migrated: the run has rolled it back." in screen(run), run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_a_node_that_an_agent_gives_its_old_file_and_starts_is_named(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        node = services.nodes[1]
        old = node.config_path.read_bytes()
        services.set(timelock_session_wait=1)
        with services.paused("begin-read_back") as run:
            node.config_path.write_bytes(old)
            node.start()
            wait_for(node.mode, "it does not start")
        assert f"{node.name}: configuration rewritten by somebody else, and started" in screen(run), run.tail
        assert "inventory lacks" not in screen(run)
        follow(services, run)
        services.assert_migrated()


@pytest.mark.long("faults")
def test_what_a_subscriber_needs_after_an_automatic_rollback_is_asked_for_and_on_the_last_screen(lab, tmp_path):
    lab.postgres.configure(wal_level="logical", wal_retrieve_retry_interval="200ms")
    with fleet(lab, tmp_path, 1) as services:
        publisher = Publisher(lab.postgres, services.services[0].name)
        publisher.run("CREATE PUBLICATION feed FOR TABLES IN SCHEMA public")
        publisher.subscribe()
        services.set(**QUICK)
        failed_starts.fail(services.nodes[0])
        run = services.play("migrate.yml")
        assert "rolls back by itself, so see to this first" in run.output
        *_in_ansibles_error, need = re.findall(r"(?m)^  Also: (.*)", screen(run))
        publisher.follow(need)
        publisher.assert_subscribers_go_on()
