# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What goes wrong while services are down, and how each is left: put back where its store is active, else held."""

from __future__ import annotations

import contextlib
import html
import json
from types import SimpleNamespace
from unittest.mock import ANY

import pytest

from lab.layout import POSTGRES
from support.faults.window_faults import IN_CASSANDRA, LEFT_HELD, NODES, PUT_BACK, WITH_A_QUORUM, Faults, behind_ssh
from support.fleets.fleet import ACTIVE, CASSANDRA, INVALIDATED, fleet, lab
from support.machine.mounts import MAY_MOUNT, disk_of_its_own

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

LOOKED_AT = (*PUT_BACK, "deaf_to_its_stop", "swapped_database")


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """One wave of all services, with all the faults; then the faults are over, and migrate.yml is run again."""
    stores = tuple(CASSANDRA if name in IN_CASSANDRA else POSTGRES for name in NODES)
    with (
        contextlib.ExitStack() as mounted,
        fleet(lab, tmp_path_factory.mktemp("fleet"), *NODES.values(), stores=stores, rate=3) as services,
    ):
        faults = Faults(services, tmp_path_factory.mktemp("copies"))
        # So two nodes show what a bad node costs the others, which would take three.
        for name in NODES.keys() - WITH_A_QUORUM:
            faults.service(name).need_no_quorum()

        def change(everything: dict) -> None:
            everything["vars"].update(
                timelock_waves=[len(NODES)], atlasdb_start_timeout=60, timelock_session_wait=6,
                timelock_ignore_sessions=[{"user": "postgres", "application": "lab"}],
                timelock_reverse_on_failure=False,
            )  # fmt: skip
            groups = everything["children"]["atlasdb_services"]["children"]
            groups[faults.service("deaf_to_its_stop").name]["vars"]["atlasdb_stop_timeout"] = 3
            _kept, lost = faults.service("lost_node").nodes
            groups[lost.service.name]["hosts"][lost.name].update(behind_ssh(faults.lost))
            groups[faults.service("serves_without_timelock").name]["vars"]["atlasdb_start_timeout"] = 30

        services.write(change)
        if MAY_MOUNT:
            folder = faults.service("full_disk").nodes[0].config_path.parent
            mounted.callback(disk_of_its_own(folder))
        told = SimpleNamespace(fleet=services, faults=faults)
        told.before = {name: services.look_at(faults.service(name)) for name in LOOKED_AT}
        told.noticed = {}
        (deaf,) = faults.service("deaf_to_its_stop").nodes
        told.deaf = [(deaf.process(), deaf.config_path.read_text())]
        moments = [name for name in dir(Faults) if name.startswith("begin_")]
        with faults.undone:
            run = services.begin("migrate.yml", breakpoints=tuple(name.replace("_", "-", 1) for name in moments))
            try:
                for step in ("stop", "read", "fast_forward", "invalidate", "read_back", "restart_first"):
                    run.wait_at(f"begin-{step}")
                    for name in [name for name, (noticed, _code) in LEFT_HELD.items() if noticed == step]:
                        told.noticed[name] = _look(told, name)
                    getattr(faults, f"begin_{step}")()
                    run.go_on(f"begin-{step}")
                run.wait()
            finally:
                run.kill()
            told.first = run
            told.ends = {name: services.end_of(faults.service(name)) for name in NODES}
            for name in WITH_A_QUORUM:
                faults.service(name).need_no_quorum()
            told.modes = services.modes()
            told.held = [node.name for node in services.nodes if node.config_path.read_text().startswith("# held by")]
            told.stores = {name: services.store(faults.service(name))[0] for name in NODES}
        told.after = {name: services.look_at(faults.service(name)) for name in LOOKED_AT}
        told.left = {name: _look(told, name) for name in LEFT_HELD}
        (kept,) = deaf.config_path.parent.glob(".install.yml.timelock-kept-*")
        told.deaf.append((deaf.process(), kept.read_text()))
        told.status = services.play("status.yml")
        told.second = services.play("migrate.yml", "-e", 'timelock_accept_identity="the copy has every commit"')
        yield told


def _look(story, name: str) -> dict:
    """What a run that goes no further does not change, and how the collection has fast-forwarded TimeLock for the
    service, as a client does too when it starts.
    """
    service = story.faults.service(name)
    calls = [call for call in story.fleet.lab.timelock.requests() if "-ansible" in call["user_agent"]]
    forward = f"/{service.name}/timestamp-management/fast-forward"
    return {
        **story.fleet.look_at(service),
        "fast-forwards": [call["target"] for call in calls if call["target"].startswith(forward)],
    }


def _is_finished(end: dict) -> bool:
    return bool(end["now"]) and end["now"]["lock"] == "free" and set(end["now"]["nodes"].values()) == {"serving"}


@pytest.mark.refuses(*{*PUT_BACK.values()})
@pytest.mark.parametrize("name", PUT_BACK)
def test_a_service_that_fails_before_the_invalidation_is_put_back(story, name):
    service = story.faults.service(name)
    assert f"{PUT_BACK[name]}: " in story.first.verdict_on(service), story.first.tail
    assert story.stores[name] == ACTIVE
    assert not {node.name for node in service.nodes} & set(story.held)
    mode = "leader" if service.settings.leader else "embedded"
    assert {story.modes[node.name] for node in service.nodes} == {mode}
    # A node that did not come back while the fault lasted leaves the service unfinished, its lock with the run, and
    # what was staged and kept for its start.
    finished = _is_finished(story.ends[name])
    after = dict(story.after[name])
    if not finished:
        after["files"] = _but(_but(after["files"], ".timelock-staged"), ".timelock-heritage")
    for what, before in story.before[name].items():
        if what != "holders" or finished:
            assert after[what] == before, what


@pytest.mark.refuses("kvs-identity")
def test_a_service_whose_database_is_swapped_stays_held_since_the_copy_may_be_an_older_one(story):
    name = "swapped_database"
    service = story.faults.service(name)
    (node,) = service.nodes
    assert "kvs-identity: " in story.first.verdict_on(service), story.first.tail
    assert story.stores[name] == ACTIVE
    assert node.name in story.held and story.modes[node.name] is None
    assert story.after[name] == story.before[name] | {"files": ANY, "holders": ANY, "nodes": ANY, "processes": 0}


def _but(files: dict, part: str) -> dict:
    return {path: about for path, about in files.items() if part not in path}


@pytest.mark.refuses("node-still-running")
def test_a_node_that_does_not_stop_is_held_and_nothing_changes_but_the_file_that_its_next_start_would_read(story):
    name = "deaf_to_its_stop"
    service = story.faults.service(name)
    (node,) = service.nodes
    assert f"node-still-running: {node.name}" in story.first.verdict_on(service), story.first.tail
    assert story.stores[name] == ACTIVE
    assert node.name in story.held
    assert story.modes[node.name] == "embedded"
    before, after = story.before[name], story.after[name]
    assert after == before | {"files": ANY, "holders": ANY}
    path = f"{node.name}/var/conf/install.yml"
    files = _but(after["files"], ".timelock-")
    assert files == before["files"] | {path: files[path]}
    assert story.deaf[0] == story.deaf[1], "another process, or a kept file that is not the old one"


@pytest.mark.refuses(*{code for _step, code in LEFT_HELD.values()})
@pytest.mark.parametrize("name", LEFT_HELD)
def test_a_service_that_fails_after_the_invalidation_is_held_and_nothing_more_is_written(story, name):
    """Where a node was to start, what was staged for it lies in the place of its hold; nothing else has changed."""
    service = story.faults.service(name)
    step, code = LEFT_HELD[name]
    assert (story.ends[name]["failure"]["step"], story.ends[name]["failure"]["code"]) == (step, code), story.first.tail
    assert story.stores[name] == INVALIDATED
    assert story.modes[service.nodes[1].name] is None, "a node was started after the first one had failed"
    assert any(line.startswith(f"{service.name} ") and "unfinished" in line for line in story.status.said())
    expected = dict(story.noticed[name])
    assert expected["fast-forwards"]
    if code == "node-not-on-timelock":
        path = f"{story.faults.service(name).nodes[0].name}/var/conf/install.yml"
        beside = path.replace("install.yml", ".install.yml.timelock-")
        staged, heritage = (expected["files"][f"{beside}{name}"] for name in ("staged", "heritage"))
        expected["files"] = _but(expected["files"], beside) | {path: staged, f"{beside}heritage": heritage}
    assert story.left[name] == expected


def test_a_node_that_its_manager_starts_in_the_window_does_not_come_up_and_migrates_though_the_run_fails(story):
    (node,) = story.faults.service("started_by_its_manager").nodes
    assert story.faults.came_up is False and not story.first.ok
    assert (story.modes[node.name], story.stores["started_by_its_manager"]) == ("timelock", INVALIDATED)


@pytest.mark.skipif(not MAY_MOUNT, reason="not permitted: to mount a small disk, which then is full")
def test_a_service_whose_disk_is_full_serves_all_the_time(story):
    assert any("No space left on device" in line for line in story.first.verdict), story.first.tail


def test_a_refusal_for_a_locked_table_names_who_holds_it(story):
    said = story.first.verdict_on(story.faults.service("locked_table"))
    assert "postgres (lab)" in said, story.first.tail


def test_the_report_of_such_a_run_says_of_each_service_why_it_failed_and_how_it_was_left(story):
    path = min(story.fleet.reports.glob("*.json"))
    page = html.unescape(path.with_suffix(".html").read_text())
    ends = {name: service["end"] for name, service in json.loads(path.read_text())["services"].items()}
    failed = {name: end for name, end in ends.items() if end["outcome"] == "failed"}
    assert 0 < len(failed) < len(ends)
    for end in failed.values():
        assert end["failure"]["code"] in page and end["left"] in page
    down = {name for name, end in ends.items() if end["down_since"]}
    served = {name for name, end in ends.items() if end["outage_seconds"]}
    assert not down & served
    assert any(_is_finished(end) and name in served for name, end in failed.items())
    assert any(story.faults.service(name).name in down for name in LEFT_HELD)


def test_another_run_migrates_every_service_when_the_faults_are_over(story):
    assert story.second.ok, story.second.tail
    story.fleet.assert_migrated()
