# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""status.yml on services that no run of the collection has ever touched, on every store: migrated long ago by their own
client, or by hand, and one that is not.
"""

from __future__ import annotations

import json
import re
import time
from types import SimpleNamespace

import pytest

from lab import by_hand
from lab.service import Service
from support.faults import failed_starts
from support.fleets.fleet import STORES, Fleet, fleet, lab

__all__ = ["lab"]

WAYS = ("by its own client", "by hand")


def _stop_and_switch(services: Fleet, service: Service) -> None:
    for node in service.nodes:
        node.stop()
        by_hand.switch_to_timelock(services.lab, node)


def _migrate(services: Fleet, service: Service, way: str) -> None:
    _stop_and_switch(services, service)
    if way == "by hand":
        store = by_hand.store(services.lab, service.name)
        by_hand.fast_forward(services.lab, service.name, store.bound())
        store.invalidate()
    service.start()
    service.wait_healthy()


def _await_rest(services: Fleet, service: Service) -> None:
    """A node that serves from its own block may move its bound at any time."""
    service.load(0, 1)
    service.stop()


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """A service for each store and way, one that is embedded, and one of two nodes that is to become half migrated."""
    stores = [store for store in STORES for _way in WAYS]
    folder = tmp_path_factory.mktemp("fleet")
    with fleet(lab, folder, *[1] * len(stores), 1, 2, stores=(*stores, *STORES[:1] * 2), rate=3) as services:
        *migrated, embedded, half = services.services
        for service, way in zip(migrated, [*WAYS] * len(STORES), strict=True):
            _migrate(services, service, way)
        services.await_more_timestamps(5)
        services.load(0)
        for service in (embedded, half):
            _await_rest(services, service)
        told = SimpleNamespace(fleet=services, migrated=migrated, embedded=embedded, half=half)
        told.before = services.look()
        told.file = folder / "status.json"
        settings = ("-e", "timelock_fresh=true", "-e", f"timelock_status_file={told.file}")
        told.check = services.play("status.yml", *settings, "--check")
        told.after_check = services.look()
        told.fresh = services.play("status.yml", *settings)
        told.after_fresh = services.look()

        _migrate_without_restart(services, embedded, half)
        told.before_alarms = services.look()
        told.alarms = services.play("status.yml")
        told.after_alarms = services.look()
        told.migrate = services.play("migrate.yml", "-e", "timelock_skip_refused=true")
        half.nodes[1].stop()
        half.nodes[1].start()
        half.wait_healthy()
        told.restarted = services.play("status.yml", "--limit", ",".join(node.name for node in half.nodes))
        yield told


def _migrate_without_restart(services: Fleet, embedded: Service, half: Service) -> None:
    """By hand: of one service no node is switched, of the other one node is not restarted."""
    for service in (embedded, half):
        service.start()
        service.wait_healthy()
        by_hand.fast_forward(services.lab, service.name, by_hand.bound(services.lab, service.name))
        by_hand.store(services.lab, service.name).invalidate()
    restarted, _forgotten = half.nodes
    restarted.stop()
    for node in half.nodes:
        by_hand.switch_to_timelock(services.lab, node)
    restarted.start()
    restarted.wait_healthy()


def _rows(run) -> dict[str, dict[str, str]]:
    """The table: for each service its cells, by their heads."""
    heads, *lines = run.said("Show where every service is")
    starts = [found.start() for found in re.finditer(r"(?<!\S)\S+( \S+)*", heads)]
    ends = [*starts[1:], None]
    names = [heads[start:end].strip() for start, end in zip(starts, ends, strict=True)]
    cells = [[line[start:end].strip() for start, end in zip(starts, ends, strict=True)] for line in lines]
    return {row[0]: dict(zip(names, row, strict=True)) for row in cells if ":" not in row[0]}


def _ours(look: dict) -> list[str]:
    """The calls for a namespace that none of the services makes: they ask for timestamps otherwise."""
    return [target for target in look["namespaced calls"] if target.endswith("/timestamp/fresh-timestamp")]


def _without_calls(look: dict) -> dict:
    return {key: value for key, value in look.items() if key != "namespaced calls"}


def test_status_in_check_mode_changes_not_one_byte_and_calls_timelock_for_no_namespace(story):
    assert story.check.ok, story.check.tail
    assert _without_calls(story.after_check) == _without_calls(story.before)
    assert _ours(story.after_check) == _ours(story.before) == []


def test_a_service_that_was_migrated_without_this_collection_is_migrated(story):
    for service in story.migrated:
        row = _rows(story.check)[service.name]
        assert row["STATE"] == "migrated" and row["CONFIGURATION"] == "1 timelock" and row["DO"] == "nothing"
        assert row["STORE"] == f"invalidated {story.fleet.store(service)[1]}"
        assert row["LAST RUN"] == "none: its own migration, or by hand"


def test_what_only_a_fresh_timestamp_tells_is_not_checked_without_it(story):
    for run in (story.check, story.alarms):
        rows = [_rows(run)[service.name] for service in story.migrated]
        assert {(row["TIMELOCK"], row["AGREE"]) for row in rows} == {("not checked", "yes, TimeLock not checked")}


def test_a_fresh_timestamp_is_taken_of_namespaces_that_are_there_and_of_no_other(story):
    assert story.fresh.ok, story.fresh.tail
    # A server that does not lead is asked as well.
    asked = {target.split("/")[1] for target in _ours(story.after_fresh)}
    assert asked == {service.name for service in story.migrated}
    for service in story.migrated:
        row = _rows(story.fresh)[service.name]
        assert (row["AGREE"], row["UP"]) == ("yes", "1/1 unverified")
        assert int(row["TIMELOCK"]) > story.fleet.store(service)[1]
    assert _rows(story.fresh)[story.embedded.name]["TIMELOCK"] == "no namespace"


def test_the_file_says_what_the_table_says(story):
    told = json.loads(story.file.read_text())
    assert told["kind"] == "status"
    for service in story.migrated:
        found = told["services"][service.name]
        assert found["status"]["state"] == "migrated"
        assert int(found["fresh_timestamp"]) > int(found["backup"])
        assert found["status"]["timelock"] == found["fresh_timestamp"]
    assert told["services"][story.embedded.name]["status"]["up"] == "0/1"
    assert story.fresh.changed == {}


def test_migrate_changes_nothing_about_it(story):
    assert story.migrate.ok, story.migrate.tail
    assert story.migrate.changed == {}
    for service in story.migrated:
        assert any(line.startswith(f"{service.name}: migrated, before this run") for line in story.migrate.verdict)


def test_none_of_its_timestamps_went_back(story):
    found = {report.service: report for report in story.fleet.lab.check()}
    for service in story.migrated:
        assert found[service.name].ok and found[service.name].timestamps, found[service.name].lines()


@pytest.mark.refuses("node-on-old-service")
def test_an_old_node_that_runs_on_an_invalidated_store_is_an_alarm_of_status_which_changes_nothing(story):
    """It gives out the rest of its block while TimeLock could give out larger ones to others."""
    assert not story.alarms.ok
    assert _without_calls(story.after_alarms) == _without_calls(story.before_alarms)
    assert _ours(story.after_alarms) == _ours(story.after_fresh)
    said = f"{story.embedded.name}: node-on-old-service: {story.embedded.nodes[0].name} runs with its old configuration"
    assert any(line.startswith(said) for line in story.alarms.said()), story.alarms.tail


@pytest.mark.refuses("node-on-old-service")
def test_a_node_that_nobody_restarted_when_its_service_was_migrated_by_hand_is_an_alarm_until_it_is(story):
    service = story.half
    restarted, forgotten = service.nodes
    said = f"{forgotten.name} started before its file for TimeLock was written, and has no connection to TimeLock."
    assert _rows(story.alarms)[service.name]["DO"] == "see node-on-old-service"
    (line,) = [line for line in story.alarms.said() if line.startswith(f"{service.name}: node-on-old-service: ")]
    assert said in line and restarted.name not in line
    assert any(said in reason for reason in story.migrate.said("Show what would be done")), story.migrate.tail
    assert story.restarted.ok, story.restarted.tail
    assert _rows(story.restarted)[service.name]["STATE"] == "migrated"


@pytest.mark.long("faults")
def test_status_tells_starting_hung_restarted_and_dead_nodes_apart(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1, 1, 1, rate=1) as services:
        starting, hung, restarted, dead = services.nodes
        for node in (starting, hung):
            node.stop()
            failed_starts.hang(node, tmp_path / node.name, text="")
            node.start()
        dead.kill()
        for _crash in range(2):
            restarted.kill()
            restarted.start()
            restarted.wait_healthy()
        services.set_for(hung, atlasdb_start_timeout=1)
        time.sleep(2)
        run = services.play("status.yml", "-e", f"timelock_status_file={tmp_path / 'status.json'}")
        told = json.loads((tmp_path / "status.json").read_text())["services"]
        found = [told[node.service.name]["status"]["conditions"].get(node.name) for node in services.nodes]
        assert found == ["starting", "hung", "restarting", "dead"], run.tail
        lines = [line for line in run.said() if line.startswith(starting.service.name)]
        assert lines[0].endswith("  wait") and "starting since " in lines[1] and "type" not in " ".join(lines)
