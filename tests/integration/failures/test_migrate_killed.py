# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""migrate.yml and reverse.yml are killed after every effect that they have, and run again."""

from __future__ import annotations

import json
import pprint
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import STEPS as STEPS_OF_ALL_WAYS
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import EFFECTS

from lab import processes
from lab.layout import POSTGRES
from lab.service import Node, Service
from support.faults import kills
from support.faults.kills import kill_at, kill_before, kill_past, moments_of, rare_effects, usual_effects
from support.faults.lost_answers import lost_invalidations
from support.fleets.fleet import (
    ACTIVE,
    INVALIDATED,
    KEPT,
    RENAME_STEPS,
    REVERSE_STEPS,
    STEPS,
    STORES,
    Fleet,
    fleet,
    lab,
    wait_for,
)
from support.of_the_tests.marked import marked

__all__ = ["lab"]

OFF_THE_STORE = {"client_config", "node_offline", "node_online", "timelock_fast_forward"}
"""Modules whose effects are the same whatever the service stores in."""

RESTORE = "timestamp_restore"

LONG = 600
"""Seconds to wait for the end of sessions: no run may wait for those that stay, of nodes that serve already."""


def test_every_task_that_has_an_effect_is_one_of_a_step_at_which_runs_are_killed(monkeypatch):
    monkeypatch.setenv("ALL_CASES", "1")
    steps = [*STEPS_OF_ALL_WAYS, kills.PUT_BACK]
    known = list(kills.effects(steps))
    assert {effect.module for effect in known} == set(EFFECTS)
    assert not kills.RARE - {(effect.step, effect.task) for effect in known}
    assert marked("kills_at") == {task for _step, task in kills.RARE}
    # The release of a dead run's lock is one write, and no step of a run.
    files = [file for file in kills.ROLES.glob("*/tasks/**/*.yml") if file.name != "release_lock.yml"]
    everywhere = {effect for file in files for effect in kills.effects_in(file)}
    assert everywhere == {(effect.task, effect.module) for effect in known}
    assert kills.unlisted_effects() == []
    assert [module for module in kills.LOOKS if not kills.says_that_it_changes_nothing(module)] == ["timelock_info"]
    assert [module for module in EFFECTS if kills.says_that_it_changes_nothing(module)] == []
    for steps in (STEPS, REVERSE_STEPS, RENAME_STEPS):
        assert len(set(moments_of(steps))) == len(moments_of(steps)) >= 10


@pytest.mark.long("kills")
def test_runs_killed_past_each_effect_on_each_store_end_like_one_that_nobody_killed(lab, tmp_path):
    """One after the other: each goes on with what those before it have left. Past one effect is before the next, and
    before the first a run only looks. An effect that is not on the store is of the service on PostgreSQL alone.
    """
    nodes = [2, 1][: len(STORES)]
    with (
        fleet(lab, tmp_path / "alone", *nodes, stores=STORES, rate=2) as alone,
        fleet(lab, tmp_path / "killed", *nodes, stores=STORES, rate=2) as killed,
    ):
        for services in (alone, killed):
            services.set(timelock_waves=[len(STORES)], timelock_session_wait=LONG)
        alone.migrate()
        on_postgres = Fleet(lab, tmp_path / "on_postgres", killed.services[:1])
        on_postgres.set(timelock_session_wait=LONG)
        for effect in kills.some_of(kills.when_resumed(usual_effects(STEPS))):
            kill_past(on_postgres if effect.module in OFF_THE_STORE else killed, "migrate.yml", effect)
        killed.migrate()
        killed.assert_migrated()
        for service, other in zip(killed.services, alone.services, strict=True):
            assert _end_of(killed, service) == _end_of(alone, other)


def _end_of(services: Fleet, service: Service) -> list[str]:
    """All that a migration has left of it, line by line, where its own words are those of any service."""
    found = services.look_at(service)
    # Of these it is no other's business what they ask for.
    del found["other namespaces"]
    folder = services.lab.layout.services / service.name
    found["files"] = {
        str(path.relative_to(folder)): "" if KEPT.search(path.name) else path.read_text().splitlines()
        for node in service.nodes
        for path in sorted(node.unit.rglob("*"))
        if path.is_file() and path.suffix not in (".log", ".pid")
    }
    found["record"] = _record(services, service)
    told = pprint.pformat(found, width=120)
    words = {service.settings.password: "PASSWORD"}
    for node in service.nodes:
        words |= {str(node.port): "PORT", node.address: "ADDRESS"}
    for own, instead in words.items():
        told = told.replace(own, instead) if own else told
    told = re.sub(rf"\b{service.name}\b", "SERVICE", told)
    return re.sub(r"\.timelock-kept-\w+", ".timelock-kept", told).splitlines()


def _record(services: Fleet, service: Service) -> dict:
    """Without what tells one run, or one store, from another."""
    if service.settings.store == POSTGRES:
        with services.lab.postgres.connect(service.name) as session:
            ((holder, document),) = session.execute("SELECT holder, document FROM atlasdb_timelock.record").fetchall()
    else:
        session = services.lab.cassandra[service.settings.store].connect()
        try:
            ((holder, document),) = session.execute(f'SELECT holder, document FROM atlasdb_timelock."{service.name}"')
        finally:
            session.cluster.shutdown()
        document = json.loads(document)
    single = ("journal", "numbers", "bound_before", "released", "identity", "sessions_seen", "sides")
    return {"holder": holder, **{key: value for key, value in document.items() if key not in single}}


@pytest.mark.refuses("reverse-unfinished")
@pytest.mark.long("kills")
@pytest.mark.parametrize("store", STORES)
def test_ways_back_killed_past_each_effect_leave_what_the_next_one_finishes(lab, tmp_path, store):
    """In between nobody goes forward, and status says what to type. Of three nodes two elect a leader. On Cassandra
    only the effects on the bound are repeated.
    """
    with fleet(lab, tmp_path, 3, stores=(store,)) as services:
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        (service,) = services.services
        on_the_bound = [one.moment("after") for one in usual_effects(REVERSE_STEPS) if one.module == RESTORE]
        for moment in moments_of(REVERSE_STEPS) if store == POSTGRES else on_the_bound:
            kill_at(services, "reverse.yml", moment)
            if moment.startswith(("after-reverse_configure", "after-reverse_restore")):
                reasons = services.refused(asked=(service.name,)).reasons
                assert any(": reverse-unfinished: " in reason for reason in reasons), reasons
                status = services.read_status()[1][service.name]
                assert (status["state"], status["do"]) == ("on the way back", f"resume.yml --limit {service.name}")
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.kills_at("Choose the recovery, and cancel a pending invalidation")
@pytest.mark.long("kills")
def test_runs_killed_around_raising_the_bound_of_a_lost_invalidation_leave_what_the_next_one_finishes(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services, lost_invalidations(services) as lost:
        (service,) = services.services
        (effect,) = (one for one in rare_effects(kills.PUT_BACK) if one.module == RESTORE)
        kill_before(services, "migrate.yml", effect, after=("kvs-unreachable",), meanwhile=lost)
        state, before = services.store(service)
        assert state == ACTIVE
        kill_past(services, "migrate.yml", effect, after=("kvs-unreachable",), meanwhile=lost)
        state, raised = services.store(service)
        assert state == ACTIVE and raised > before
        services.migrate()
        services.assert_migrated()
        assert services.store(service) == (INVALIDATED, raised)


@pytest.mark.long("kills")
def test_a_module_that_outlives_its_controller_is_waited_for_and_the_next_run_writes_both_reports(lab, tmp_path):
    """The node does not stop, so the module that stops it is at work when the controller and its workers die."""
    with fleet(lab, tmp_path, 1) as services:
        (node,) = services.nodes
        services.set(atlasdb_stop_timeout=600)
        first = services.begin("migrate.yml", breakpoints=("begin-stop",))
        try:
            first.wait_at("begin-stop")
            node.pause()
            first.go_on("begin-stop")
            wait_for(lambda: node.config_path.read_text().startswith("# held by"), "the node is not held")
        finally:
            first.kill_with_workers()
        module = _working_on(node)
        assert module and processes.is_alive(module)

        second = services.begin("migrate.yml")
        try:
            staging = "Stage the new configuration beside the old one"
            wait_for(lambda: any(event.get("name") == staging for event in second.events), "nothing is staged")
            assert processes.is_alive(module)
            node.resume()
            second.wait()
        finally:
            second.kill()
        assert second.ok, second.tail
        services.assert_migrated()
        reports = [json.loads(path.read_text()) for path in services.reports.glob("*.json")]
        ends = [report["services"][node.service.name]["end"] for report in reports]
        (end,) = [end for end in ends if end["outcome"] == "failed"]
        assert end["failure"]["step"] == "stop"
        assert end["interrupted"] and node.name in end["left"]


def _working_on(node: Node) -> processes.Process | None:
    """The module that has signed the node's lock."""
    signed = json.loads((node.config_path.parent / f".{node.config_path.name}.timelock-lock").read_text())
    return processes.identify(signed["pid"])
