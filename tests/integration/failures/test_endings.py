# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whatever goes wrong, a run ends with what is so, and with a command that works."""

from __future__ import annotations

import threading

import pytest

from lab.callback.breakpoints import moment_of
from lab.service import Node
from postgres.test_publications import Publisher
from support.faults import failed_starts
from support.faults.kills import kill_at
from support.faults.window_faults import behind_ssh
from support.fleets.fleet import ACTIVE, STEPS, Fleet, Run, fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

QUICK = {"timelock_quiet_seconds": 1}
STEADY = {**QUICK, "timelock_steady_seconds": 5}


def screen(run: Run) -> str:
    """The last screen of a run that has failed."""
    assert not run.ok, run.tail
    return "\n".join(run.last_screen)


def assert_costs_one_node(services: Fleet, run: Run, bad: Node) -> None:
    """The run has failed and names the node, which does not run. All others give timestamps of TimeLock."""
    assert not run.ok and bad.name in run.verdict_on(bad.service), run.tail
    others = [node for node in services.nodes if node is not bad]
    assert [(node.mode(), node.health()) for node in others] == [("timelock", None)] * len(others), run.tail
    assert bad.process() is None and all(node.fresh() for node in others)


def test_the_hook_of_a_held_node_that_is_lost_after_the_plan_keeps_no_other_down(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2) as services:
        bad, lost, hook = services.nodes[2], tmp_path / "lost", tmp_path / "leave.yml"
        hook.write_text("- ansible.builtin.ping:\n")
        services.set_for(bad, **behind_ssh(lost))
        with_hook = ("-e", f"atlasdb_before_stop_tasks={hook}")
        kill_at(services, "migrate.yml", "end-invalidate", *with_hook)
        staging = moment_of("before", "prepare", "Stage the new configuration beside the old one")
        with services.paused(staging, *with_hook, playbook="resume.yml") as run:
            lost.touch()
        assert_costs_one_node(services, run, bad)


def migrate_until_they_die(services: Fleet, nodes: list) -> Run:
    """They die after the last step. The run must not look at them before they could have been seen steady."""
    with services.paused(f"end-{STEPS[-1]}") as run:
        last_step = max(event["at"] for event in run.events if event.get("step") == STEPS[-1])
        for node in nodes:
            failed_starts.die(node)
    looks = [event["at"] for event in run.events if event.get("name") == "Inspect the node and its configuration"]
    assert looks[-1] - last_step >= STEADY["timelock_steady_seconds"], run.tail
    return run


def test_a_service_whose_nodes_all_die_on_timelock_is_called_down_and_can_be_rolled_back(lab, tmp_path):
    with fleet(lab, tmp_path, 3, 1) as services:
        service, later = services.services
        services.set(**STEADY)
        run = migrate_until_they_die(services, service.nodes)
        shown = screen(run)
        assert failed_starts.CAUSE in shown and all(node.name in shown for node in service.nodes), run.tail
        assert run.outcomes[later.name] == "not begun" and later.name in shown, run.tail
        assert services.store(later)[0] == ACTIVE
        ended = services.end_of(service)
        assert (ended["outcome"], ended["serving"], ended["command"]) == ("failed", [], run.commands[0])

        back = services.type(run.commands[1])
        assert back.ok and "reverse.yml" in run.commands[1] and not services.end_of(service)["accepted_unproven"], (
            back.tail
        )
        services.assert_as_before()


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


def test_what_a_subscriber_needs_after_an_automatic_rollback_is_asked_for_and_on_the_last_screen(lab, tmp_path):
    lab.postgres.configure(wal_level="logical", wal_retrieve_retry_interval="200ms")
    with fleet(lab, tmp_path, 1) as services:
        publisher = Publisher(lab.postgres, services.services[0].name)
        publisher.run("CREATE PUBLICATION feed FOR TABLES IN SCHEMA public")
        publisher.subscribe()
        services.set(**QUICK)
        failed_starts.fail(services.nodes[0])
        run = services.play("migrate.yml")
        assert "feed" in " ".join(run.said("Show the plan")), run.tail
        (need,) = [line for line in screen(run).splitlines() if "ADD COLUMN" in line]
        publisher.follow(need)
        publisher.assert_subscribers_go_on()
