# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""rename_namespace.yml as a user runs it, under load: a service on TimeLock gets another namespace there."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from lab import by_hand
from lab.callback.breakpoints import moment_of
from lab.lab import Lab
from lab.service import Service
from support.faults.kills import kill_around_giving_up, kill_at, moments_of, when_resumed
from support.fleets.fleet import RENAME_STEPS, Fleet, fleet, lab

__all__ = ["lab"]


def _rename(services: Fleet, name: str):
    return services.play("rename_namespace.yml", "-e", f"timelock_rename_to={name}")


def _assert_renamed(services: Fleet, name: str) -> None:
    """And no timestamp went back, whichever namespace it is from: they are all of one store."""
    services.assert_migrated()
    _assert_clean_across_namespaces(services)
    for node in services.nodes:
        block = yaml.safe_load(node.config_path.read_text())["atlasdb"]
        assert block["namespace"] == name


def _assert_clean_across_namespaces(services: Fleet) -> None:
    reports = {report.service: report for report in services.lab.check()}
    for service in services.services:
        report = reports[service.name]
        assert report.ok and len(report.namespaces) > 1, "\n".join(report.lines())


def _assert_alarm_where_a_file_is_put_back(services: Fleet, new: str, old: str) -> None:
    path = services.nodes[1].config_path
    ours = path.read_text()
    assert new in ours
    path.write_text(ours.replace(new, old))
    status = services.play("status.yml")
    path.write_text(ours)
    assert not status.ok and "config-drifted" in status.output, status.tail


@pytest.mark.refuses("rename-not-migrated", "rename-unclear")
def test_a_service_gets_another_namespace_and_its_counter_goes_with_it(lab, tmp_path):
    """And from there to its embedded timestamps, and forward again."""
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_quiet_seconds=3)
        services.load(0)
        for name, code in (("shop", "rename-not-migrated"), ("", "rename-unclear")):
            refused = services.refused("-e", f"timelock_rename_to={name}", playbook="rename_namespace.yml")
            assert any(code in reason for reason in refused.reasons), refused.tail
        services.load()
        services.migrate()
        services.assert_migrated()
        (service,) = services.services
        new = f"{service.name}_shop"

        before = services.read_configurations()
        run = _rename(services, new)
        assert run.ok, run.tail
        assert run.verdict[0].startswith(f"{service.name}: renamed, {service.name} -> {new}, TS ")
        services.assert_patches_lead_from(before, run)
        report, page = services.report()
        end = report["services"][service.name]["end"]
        assert (report["playbook"], end["outcome"]) == ("rename_namespace.yml", "renamed")
        for said in (f"{int(end['ts']):,}", "1 service renamed", "that the old namespace can", "Its namespace moves"):
            assert said in page, said
        assert "had ever been issued" not in page and "not migrated" not in page
        _assert_renamed(services, new)
        again = _rename(services, new)
        assert again.ok and again.changed == {}, again.tail
        assert services.migrate().changed == {}
        _assert_alarm_where_a_file_is_put_back(services, new, service.name)

        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        services.migrate()
        services.assert_migrated()
        _assert_clean_across_namespaces(services)


@contextlib.contextmanager
def _migrated(lab: Lab, folder: Path, **variables: object) -> Iterator[tuple[Fleet, Service]]:
    """A service of two nodes that was migrated."""
    with fleet(lab, folder, 2) as services:
        services.set(timelock_quiet_seconds=1, **variables)
        services.migrate()
        yield services, services.services[0]


@pytest.mark.refuses("inventory-changed")
@pytest.mark.long("faults")
def test_a_node_that_has_left_the_inventory_stops_a_rename_until_it_is_confirmed_to_be_down(lab, tmp_path):
    with _migrated(lab, tmp_path) as (services, service):
        kept, dropped = service.nodes
        dropped.stop()

        def drop(everything: dict) -> None:
            everything["vars"].update(timelock_quiet_seconds=1, timelock_rename_to=f"{service.name}_shop")
            del everything["children"]["atlasdb_services"]["children"][service.name]["hosts"][dropped.name]

        services.write(drop)
        services.rest()
        (reason,) = services.refused(playbook="rename_namespace.yml", asked=(service.name,)).reasons
        assert ": inventory-changed: " in reason and f"{dropped.name} may take timestamps" in reason
        services.load()
        run = services.play("rename_namespace.yml", "-e", f"timelock_confirmed_down={dropped.name}")
        assert run.ok and kept.health() is None, run.tail
        assert f"{dropped.name} leaves the record" in services.report()[1]
        _assert_clean_across_namespaces(services)


@pytest.mark.refuses("rename-unfinished")
@pytest.mark.long("kills")
def test_renames_killed_past_each_effect_leave_what_the_next_one_finishes(lab, tmp_path):
    """In between nobody migrates, and at the end it gets its old name back."""
    with _migrated(lab, tmp_path) as (services, service):
        new = f"{service.name}_shop"
        services.set(timelock_quiet_seconds=1, timelock_rename_to=new)
        for moment in map(when_resumed, moments_of(RENAME_STEPS)):
            kill_at(services, "rename_namespace.yml", moment)
            if moment.startswith("after-fast_forward"):
                # No node runs that would call TimeLock.
                reasons = services.refused(asked=(service.name, new)).reasons
                assert any(": rename-unfinished: " in reason for reason in reasons), reasons
            if moment.startswith("after-restart_first"):
                assert "rename-unfinished" in " ".join(services.play("migrate.yml").reasons)
        run = services.play("rename_namespace.yml")
        assert run.ok, run.tail
        _assert_renamed(services, new)
        assert services.play("rename_namespace.yml").changed == {}
        run = _rename(services, service.name)
        assert run.ok, run.tail
        _assert_renamed(services, service.name)


def _do(services: Fleet, service: Service) -> list[str]:
    """What status says is to be typed."""
    file = services.inventory.with_name("status.json")
    status = services.play("status.yml", "-e", "timelock_fresh=true", "-e", f"timelock_status_file={file}")
    assert status.ok, status.tail
    return json.loads(file.read_text())["services"][service.name]["status"]["do"].split()


@pytest.mark.long("faults")
def test_a_rename_killed_once_a_node_has_written_down_what_the_new_namespace_gives_is_finished(lab, tmp_path):
    """The old one stands still, below that."""
    with _migrated(lab, tmp_path) as (services, service):
        new = f"{service.name}_shop"
        kill_at(services, "rename_namespace.yml", "begin-restart_others", "-e", f"timelock_rename_to={new}")
        by_hand.fast_forward(lab, new, by_hand.fresh_timestamp(lab, service.name) + 1000)
        by_hand.store(lab, service.name).punch(by_hand.fresh_timestamp(lab, new))
        run = services.play(*_do(services, service))
        assert run.ok, run.tail
        _assert_renamed(services, new)


@pytest.mark.long("kills")
def test_renames_killed_past_each_effect_of_giving_up_leave_what_the_next_one_finishes(lab, tmp_path):
    with _migrated(lab, tmp_path, timelock_timeout=5) as (services, service):
        new = f"{service.name}_shop"
        kill_around_giving_up(services, "rename_namespace.yml", "-e", f"timelock_rename_to={new}")
        run = _rename(services, new)
        assert run.ok, run.tail
        _assert_renamed(services, new)
        assert _rename(services, new).changed == {}


@pytest.mark.long("faults")
def test_a_rename_that_another_one_has_overtaken_starts_no_node_with_the_old_namespace(lab, tmp_path):
    """The other one was killed when the first node served with the new one."""
    locking = moment_of("before", "prepare", "Take the service's lock")
    with _migrated(lab, tmp_path) as (services, service):
        new = f"{service.name}_shop"
        to_new = ("-e", f"timelock_rename_to={new}")
        with services.paused(locking, *to_new, playbook="rename_namespace.yml") as late:
            kill_at(services, "rename_namespace.yml", "begin-restart_others", *to_new)
        assert not late.ok, late.tail
        first, second = services.nodes
        assert first.process() and not second.process(), late.tail
        run = services.play("rename_namespace.yml", *to_new)
        assert run.ok, run.tail
        _assert_renamed(services, new)


@pytest.mark.long("faults")
def test_a_rename_that_was_killed_before_it_held_a_node_can_be_given_up(lab, tmp_path):
    """By one that fails as well, such as for a namespace that TimeLock does not make."""
    intent = "Write down what is about to happen, before TimeLock hears of the namespace"
    with _migrated(lab, tmp_path, timelock_timeout=5) as (services, service):
        to_new = ("-e", f"timelock_rename_to={service.name}_shop")
        kill_at(services, "rename_namespace.yml", moment_of("after", "prepare", intent), *to_new)
        moment = moment_of("before", "prepare", intent)
        killed = []
        try:
            with services.paused(moment, *to_new, playbook="rename_namespace.yml") as failing:
                killed = lab.timelock.lose_quorum()
        finally:
            for number in killed:
                lab.timelock.start_node(number)
        # The nodes may not have noticed yet that TimeLock is away.
        told = {f"{service.name}: put back{serving}." for serving in ("", ": the service runs as before")}
        assert not failing.ok and told & set(failing.verdict), failing.tail
        assert services.migrate().changed == {}
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_rename_that_was_done_by_another_run_since_its_plan_touches_nothing(lab, tmp_path):
    locking = moment_of("before", "prepare", "Take the service's lock")
    with _migrated(lab, tmp_path) as (services, service):
        new = f"{service.name}_shop"
        with services.paused(locking, "-e", f"timelock_rename_to={new}", playbook="rename_namespace.yml") as late:
            run = _rename(services, new)
            assert run.ok, run.tail
        assert late.codes == ["plan-stale"], late.tail
        assert services.play("status.yml").ok
        _assert_renamed(services, new)
