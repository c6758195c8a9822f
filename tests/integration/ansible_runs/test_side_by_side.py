# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Several services move at a time, each by itself, in one run."""

from __future__ import annotations

import json
import os
import signal
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.downtime import format_duration
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import get_step_title

from support.fleets.fleet import Fleet, Run, fleet, lab, wait_for

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")

PLAYS = "Run the services side by side"


def _journal(path: Path) -> list[dict]:
    return [json.loads(line) for line in path.read_text().splitlines(keepends=True) if line.endswith("\n")]


def _last(services: Fleet, ending: str) -> Path:
    return max(services.reports.glob(f"*.{ending}"), key=lambda path: path.stat().st_mtime_ns)


def _begun_until(services: Fleet, run: Run, moment: str, step: str) -> None:
    """Until two services have done something in the step, of which one waits at the moment."""
    run.wait_at(moment)

    def in_step() -> set:
        lines = _journal(_last(services, "jsonl"))
        return {line["service"] for line in lines if line["step"] == step and line["came"] != "begun"}

    wait_for(lambda: len(in_step()) == 2, f"two services in {step}")


def _ended(run: Run) -> list[dict]:
    """The results of the services whose plays have ended, or were not begun."""
    return [event for event in run.events if event["event"] == "result" and event["task"] == PLAYS]


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """Four services, two at a time: one has a mistake of its own, and then the run is interrupted, killed, and begun
    again."""
    with fleet(lab, tmp_path_factory.mktemp("side"), 1, 1, 1, 1, rate=3) as services:
        plain, mistaken, *others = services.services
        told = SimpleNamespace(fleet=services, plain=plain, mistaken=mistaken, others=others)

        def go_on_with(**more: object) -> None:
            def change(everything: dict) -> None:
                everything["vars"]["timelock_side_by_side"] = 2
                everything["children"]["atlasdb_services"]["children"][mistaken.name]["vars"].update(more)

            services.write(change)

        go_on_with(timelock_window_limit=0.01)
        in_steps = {"ANSIBLE_STDOUT_CALLBACK": "atlasdb.timelock.progress"}
        told.failed = services.begin("migrate.yml", breakpoints=("begin-put_back",), **in_steps)
        try:
            told.failed.wait_at("begin-put_back")
            wait_for(lambda: len(_ended(told.failed)) == 3, "an end of all other services")
            stopped = f"{mistaken.name}  {get_step_title('stop')} "
            told.live = wait_for(lambda: stopped in told.failed.output and told.failed.output, "a line of its stop")
            told.failed.go_on("begin-put_back")
            told.failed.wait()
        finally:
            told.failed.kill()
        told.failed.report, told.failed.page = services.report()
        told.modes = services.modes()

        go_on_with()
        told.interrupted = services.begin("migrate.yml", breakpoints=("end-stop",))
        try:
            _begun_until(services, told.interrupted, "end-stop", "stop")
            os.kill(told.interrupted.process.pid, signal.SIGINT)
            told.interrupted.wait()
        finally:
            told.interrupted.kill()

        killed = services.begin("migrate.yml", breakpoints=("begin-read_back",))
        try:
            _begun_until(services, killed, "begin-read_back", "invalidate")
        finally:
            killed.kill()
        told.last = services.migrate()
        told.report, told.page = services.report()
        yield told


def test_no_service_begins_while_one_that_has_failed_is_put_back(story):
    assert list(story.failed.outcomes.values()) == ["migrated", "failed", "not begun", "not begun"], story.failed.tail
    assert story.failed.report["services"][story.mistaken.name]["end"]["outage_seconds"]
    assert list(story.modes.values()) == ["timelock", "embedded", "embedded", "embedded"]


def test_output_and_report_of_a_failure_have_the_command_that_goes_on(story):
    command = f"ansible-playbook -i {story.fleet.inventory} playbooks/migrate.yml"
    assert command in story.failed.output and command in story.failed.page
    assert story.report["command"] is None


def test_the_output_has_a_line_for_each_service_and_step(story):
    for name in (story.plain.name, story.mistaken.name):
        assert f"== {name}\n" in story.failed.output
        assert f"{name}  {get_step_title('stop')} " in story.failed.output


def test_a_file_has_the_lines_of_a_service_that_is_still_down_and_no_control_character(story):
    assert len(story.live) < len(story.failed.output) and ".html" not in story.live
    assert story.failed.output.replace("\n", "").isprintable()


def test_a_run_that_is_interrupted_names_each_service_that_is_down(story):
    assert story.interrupted.named_as_down == [one.nodes[0].name for one in (story.mistaken, story.others[0])]
    assert "Traceback" not in story.interrupted.output


def test_the_plan_says_how_long_it_will_take_by_what_earlier_services_took_and_the_report_compares(story):
    outage = story.report["services"][story.others[1].name]["end"]["expected_seconds"]
    measured = story.failed.report["services"][story.plain.name]["end"]["outage_seconds"]
    # One more service at a time, or one less, makes at most twice or half of it.
    assert measured / 2 - 0.2 <= outage <= measured * 2 + 0.2
    assert f"{outage} s" in story.page
    assert format_duration(story.report["expected"]["run_seconds"]) in story.page


def test_its_outage_is_that_of_the_interrupted_run_the_killed_one_and_the_last_together(story):
    name = story.mistaken.name
    lines = [line for path in sorted(story.fleet.reports.glob("*.jsonl"))[1:] for line in _journal(path)]
    times = [line["time"] for line in lines if line["service"] == name and line.get("effect") in ("stop", "start")]
    whole = datetime.fromisoformat(times[-1]) - datetime.fromisoformat(times[0])
    assert f" {whole.total_seconds():.1f} s" in story.last.verdict_on(story.mistaken)


def test_the_same_command_goes_on_after_an_interrupted_run_and_a_killed_one(story):
    ends = {name: service["end"]["outcome"] for name, service in story.report["services"].items()}
    assert ends == dict.fromkeys((service.name for service in story.fleet.services), "migrated")
    story.fleet.assert_migrated()
