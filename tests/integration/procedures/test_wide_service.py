# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service with more nodes than Ansible has forks: all are told to stop or start before any is waited for."""

from __future__ import annotations

import contextlib

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import get_task_file_and_step_titles

from ansible_runs.test_hooks import Balancer
from lab.callback.breakpoints import moment_of
from support.faults import failed_starts
from support.fleets.fleet import fleet, lab, wait_for

__all__ = ["lab"]

ONE_FORK = ("--forks", "1")
PATIENT = {"atlasdb_stop_timeout": 1200, "atlasdb_start_timeout": 600, "timelock_quiet_seconds": 1}
TELL, AWAIT = (
    "Begin to start all nodes, without waiting",
    "Switch the configuration, start the node, and prove that it serves",
)
STOPPING = ("begin-stop", moment_of("before", "stop", "Hold and stop the node, and prove it offline"))
STARTING = tuple(moment_of("before", "restart_others", task) for task in (TELL, AWAIT))
"""The moments before the nodes are told, and before they are waited for."""


class Gate:
    """While it is closed, the nodes' scripts note that they were called, and wait."""

    def __init__(self, folder, nodes):
        self._folder = folder / "gate"
        self._folder.mkdir()
        for node in nodes:
            waits = f"while [ -e {self._folder}/closed ]; do touch {self._folder}/$1-{node.name}; sleep 0.1; done"
            node.script.write_text(node.script.read_text().replace('case "$1" in', f'{waits}\ncase "$1" in'))

    @contextlib.contextmanager
    def closed(self):
        (self._folder / "closed").touch()
        try:
            yield
        finally:
            (self._folder / "closed").unlink()

    def await_all(self, verb, nodes):
        wait_for(lambda: all((self._folder / f"{verb}-{node.name}").exists() for node in nodes), f"told to {verb}")


@pytest.mark.long("faults")
def test_with_one_fork_all_nodes_are_on_their_way_at_once_and_the_coordinators_steps_cost_them_nothing(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        (first, *others), gate, balancer = services.nodes, Gate(tmp_path, services.nodes), Balancer(tmp_path)
        names = {node.name for node in services.nodes}
        services.set(**PATIENT, **balancer.variables)
        run = services.begin("migrate.yml", *ONE_FORK, breakpoints=(*STOPPING, *STARTING))
        try:
            for before, moment, verb, nodes in ((*STOPPING, "stop", services.nodes), (*STARTING, "start", others)):
                run.wait_at(before)
                with gate.closed():
                    run.go_on(before)
                    run.wait_at(moment)
                    gate.await_all(verb, nodes)
                    assert balancer.heard() == {"leave": names, "join": names - {node.name for node in nodes}}
                run.go_on(moment)
            run.wait()
        finally:
            run.kill()
        assert run.ok and balancer.heard()["join"] == names, run.tail
        services.assert_migrated()

        tasks = [event.get("name", "") for event in run.events]
        of_coordinator = run.events[
            tasks.index(get_task_file_and_step_titles("migrate")["titles"]["read"]) : tasks.index(TELL)
        ]
        assert {event["host"] for event in of_coordinator if "host" in event} == {first.name}
        ended = services.report()[0]["services"][first.service.name]["end"]
        assert ended["outage_seconds"] > 0 and "begun" not in [effect["came"] for effect in ended["effects"]]


@pytest.mark.long("kills")
def test_a_run_that_is_killed_while_nodes_are_stopping_is_finished_by_the_next(lab, tmp_path):
    before, moment = STOPPING
    with fleet(lab, tmp_path, 3) as services, contextlib.ExitStack() as ending:
        gate = Gate(tmp_path, services.nodes)
        services.set(**PATIENT)
        killed = services.begin("migrate.yml", *ONE_FORK, breakpoints=(before, moment))
        ending.callback(killed.kill)
        killed.wait_at(before)
        with gate.closed():
            killed.go_on(before)
            killed.wait_at(moment)
            gate.await_all("stop", services.nodes[1:])
            killed.kill_with_workers()
        services.migrate(*ONE_FORK)
        services.assert_migrated()


@pytest.mark.long("faults")
def test_with_one_fork_a_quorum_starts_after_a_rehearsal_and_after_a_failed_start(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        services.set(**PATIENT)
        rehearsal = services.play("rehearse.yml", *ONE_FORK)
        assert rehearsal.ok, rehearsal.tail
        for node in services.nodes[:2]:
            failed_starts.fail(node)
        run = services.play("migrate.yml", *ONE_FORK)
        assert services.end_of(services.services[0])["turned_back"] and failed_starts.CAUSE in "\n".join(
            run.last_screen
        ), run.tail
        services.assert_as_before()
