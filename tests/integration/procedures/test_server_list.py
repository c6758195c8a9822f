# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service that is on TimeLock gets a corrected list of servers from server_list.yml, and another namespace."""

from __future__ import annotations

import json
import socket
import time

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import decode_time_from_punch_key

from lab import by_hand
from lab.callback.breakpoints import moment_of
from lab.service import Node
from support.faults import failed_starts
from support.faults.kills import kill_at
from support.fleets.fleet import Fleet, fleet, new_lab, wait_for

pytestmark = pytest.mark.long("faults")

BEHIND = 1200


LOCKING = moment_of("before", "prepare", "Take the service's lock")


def _named(services, urls: list[str]) -> list[list[str]]:
    """Which of the servers each node's file names."""
    texts = [node.config_path.read_text() for node in services.nodes]
    return [[url for url in urls if url in text] for text in texts]


def assert_renamed(services: Fleet, nodes: list[Node], name: str) -> None:
    """And no timestamp went back, whichever namespace it is from: they are all of one store."""
    assert {yaml.safe_load(node.config_path.read_text())["atlasdb"]["namespace"] for node in nodes} == {name}
    (report,) = [report for report in services.lab.check() if report.service == nodes[0].service.name]
    assert report.ok and len(report.namespaces) > 1, "\n".join(report.lines())


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """With a TimeLock whose clock is behind."""
    with new_lab(tmp_path_factory.mktemp("lab"), clock_ahead=-BEHIND) as made:
        yield made


@pytest.fixture
def urls(lab):
    """TimeLock's servers, and last one at which nobody listens."""
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        yield [*lab.settings.timelock_urls, f"http://127.0.0.1:{silent.getsockname()[1]}"]


def test_a_service_moves_to_a_timelock_with_a_wrong_clock_and_gets_another_list_and_namespace(lab, tmp_path, urls):
    with fleet(lab, tmp_path, 2, rate=4) as services:
        (service,), (*right, wrong) = services.services, urls
        for minute in range(1, 60):
            by_hand.store(lab, service.name).punch(1000 - minute, 60 * minute)
        services.set(timelock_server_urls=urls)
        migrated = services.migrate()
        assert wrong in " ".join(migrated.said("Show the plan"))
        assert any(right[0] in line and "20 min" in line for line in migrated.said())
        assert _named(services, urls) == [urls] * 2

        # TimeLock's clock dates the punches, and its step is no alarm.
        with lab.postgres.connect(service.name) as session:
            above = ("SELECT row_name FROM _punch WHERE ts > %s", [services.store(service)[1]])
            for (key,) in wait_for(lambda: session.execute(*above).fetchall(), "no node punches"):
                assert decode_time_from_punch_key(key) / 1000 <= time.time() - BEHIND
        services.set(timelock_quiet_seconds=1)
        status = services.play("status.yml", "-e", "timelock_history_hours=1")
        said = " ".join(status.said())
        assert status.ok and "20 min" in said and "server_list" in said, status.tail

        before, files = {node.process() for node in services.nodes}, services.read_configurations()
        brought = services.play("server_list.yml")
        assert brought.ok, brought.tail
        services.assert_patches_lead_from(files, brought)
        assert _named(services, urls) == [right] * 2
        assert not before & {node.process() for node in services.nodes}
        services.assert_migrated()

        # The rollback sees the nodes at their store by that clock, and misses one that the inventory leaves out.
        services.write(lambda all_: all_["children"]["atlasdb_services"]["children"][service.name]["hosts"].popitem())
        back = services.play("reverse.yml")
        assert not back.ok and back.begun() == []
        assert any("inventory-node-missing" in one for one in back.reasons)
        assert services.report()[0]["services"][service.name]["use_unseen"] is None

        new, files = f"{service.name}_shop", services.read_configurations()
        services.set(timelock_quiet_seconds=1)
        run = services.play("rename_namespace.yml", "-e", f"timelock_rename_to={new}")
        assert run.ok and new in run.verdict[0], run.tail
        services.assert_patches_lead_from(files, run)
        report, page = services.report()
        end = report["services"][service.name]["end"]
        assert (report["playbook"], end["outcome"]) == ("rename_namespace.yml", "renamed")
        assert f"{int(end['ts']):,}" in page
        services.assert_migrated()
        assert_renamed(services, services.nodes, new)


@pytest.fixture
def migrated(lab, tmp_path, urls):
    """Two nodes on TimeLock with all of `urls`, and an inventory that has dropped the last since."""
    with fleet(lab, tmp_path, 2, rate=2) as services:
        services.set(timelock_server_urls=urls)
        services.migrate()
        services.set(timelock_quiet_seconds=1)
        yield services


def test_a_plan_file_or_a_hook_that_fails_stops_no_node_and_a_failed_start_gets_its_former_list(
    migrated, urls, tmp_path
):
    (service,), (first, second) = migrated.services, migrated.nodes
    serving = second.process()
    plan_file = tmp_path / "plan.json"
    plan_file.write_text("{}")
    run = migrated.play("server_list.yml", "-e", f"timelock_plan_file={plan_file}")
    assert not run.ok and run.begun() == [] and plan_file.read_text() == "{}", run.tail

    leave, join, joined = tmp_path / "leave.yml", tmp_path / "join.yml", tmp_path / "joined"
    leave.write_text("- ansible.builtin.fail: {msg: The node is half drained}\n")
    join.write_text(f"- ansible.builtin.file: {{path: {joined}, state: touch}}\n")
    before = [node.process() for node in migrated.nodes]
    run = migrated.play("server_list.yml", "-e", f"atlasdb_before_stop_tasks={leave} atlasdb_after_start_tasks={join}")
    assert not run.ok and joined.exists() and [node.process() for node in migrated.nodes] == before, run.tail

    failed_starts.fail(first, urls[-1], lacking=True)
    run = migrated.play("server_list.yml")
    assert not run.ok and run.outcomes == {service.name: "failed"}, run.tail
    assert _named(migrated, urls) == [urls] * 2 and (first.health(), second.process()) == (None, serving)


def test_runs_that_a_rename_has_overtaken_since_their_plans_keep_its_held_node_off_the_old_namespace(migrated, urls):
    (service,), (first, second) = migrated.services, migrated.nodes
    as_they_are = json.dumps({"timelock_server_urls": urls})
    rename = ("-e", as_they_are, "-e", f"timelock_rename_to={service.name}-new")

    with (
        migrated.paused("begin-prepare", playbook="server_list.yml") as listing,
        migrated.paused(LOCKING, *rename, playbook="rename_namespace.yml") as renaming,
    ):
        kill_at(migrated, "rename_namespace.yml", "begin-restart_others", *rename)

    assert not listing.ok and not renaming.ok, listing.tail + renaming.tail
    assert first.process() and not second.process(), listing.tail + renaming.tail
    finished = migrated.play("rename_namespace.yml", *rename)
    assert finished.ok, finished.tail
    migrated.assert_migrated()
