# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What migrate.yml refuses before any node of any service is stopped, and before anything is written.

One fleet has all the mistakes at once, a service each: a plan finds them all.
"""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import MUST_NOT_BE

from lab import by_hand
from support.faults.mistakes import COUNTS, MANAGERS, MISTAKES, NAMELESS, Mistakes
from support.fleets.fleet import but_questions, fleet, lab

__all__ = ["lab"]

CODES = {mistake.code for mistake in MISTAKES.values()}
VANISHED = ("a_table_that_is_gone", "a_table_with_both_columns")
"""Their nodes serve. At their next start they would begin anew, or could take an old number."""


# Before the fleet of all mistakes, whose many databases each look would read.


@pytest.mark.long("faults")
@pytest.mark.refuses("new-but-not-empty", "timelock-behind-backup")
def test_a_new_service_with_data_and_a_timelock_below_a_store_are_refused_and_an_empty_one_is_left_alone(lab, tmp_path):
    """TimeLock was asked for the namespace after it had lost its data, and the operator has adopted that."""
    with fleet(lab, tmp_path, 1, 1, rate=2) as services:
        new, behind = services.services
        services.load(0)
        new.nodes[0].stop()
        by_hand.rename_column(lab, behind.name)
        lab.timelock.wake(behind.name)

        def declare(everything: dict) -> None:
            groups = everything["children"]["atlasdb_services"]["children"]
            groups[new.name]["vars"]["atlasdb_service_is_new"] = True
            groups[behind.name]["vars"]["timelock_adopt_namespace"] = True

        services.write(declare)
        refused = services.refused(asked=(behind.name,))
        assert (_codes(refused, new), _codes(refused, behind)) == (["new-but-not-empty"], ["timelock-behind-backup"])
        assert behind.nodes[0].health() is None
        by_hand.store(lab, new.name).forget()
        before = services.look()
        run = services.play("migrate.yml", "--diff", "--limit", new.name)
        assert run.ok and lab.settings.timelock_urls[0] in run.output, run.tail
        assert run.outcomes == {new.name: "new"}
        assert services.look() == before


@pytest.fixture(scope="module")
def refused(lab, tmp_path_factory):
    """The run over the fleet of mistakes, what was made, and looks around it."""
    folder = Path(lab.settings.temporary) / "mistakes"
    folder.mkdir(mode=0o755)
    with fleet(lab, tmp_path_factory.mktemp("fleet"), *COUNTS, managers=MANAGERS, rate=2) as services:
        services.load(0)
        mistakes = Mistakes(services, folder)
        try:
            before = services.look()
            run = services.play("migrate.yml")
            yield run, mistakes, before, services.look()
        finally:
            mistakes.undo()
            shutil.rmtree(folder, ignore_errors=True)


def _reasons(run, service) -> list[str]:
    return [reason for reason in run.reasons if reason.startswith(f"{service.name}: ")]


def _codes(run, service) -> list[str]:
    return [reason.split(": ")[1] for reason in _reasons(run, service)]


@pytest.mark.parametrize("name", MISTAKES)
def test_migrate_refuses(refused, name):
    run, mistakes, _before, _after = refused
    service, word = mistakes.services[name], mistakes.words[name]
    reasons = _reasons(run, service)
    assert any(
        reason.startswith(f"{service.name}: {MISTAKES[name].code}: ") and word in reason for reason in reasons
    ), reasons or run.tail


def test_a_mistake_also_refuses_the_services_that_it_affects_and_for_nothing_else(refused):
    run, mistakes, _before, _after = refused
    assert "probe-blind" in _codes(run, mistakes.services["a_replica_of_the_database"]), run.reasons
    assert "config-remote-timestamps" in _codes(run, mistakes.dependent), run.reasons
    assert _codes(run, mistakes.owner) == ["inventory-namespace-shared"]


@pytest.mark.parametrize("code", ["inventory-service-unnamed", "inventory-name-unusable"])
def test_a_host_without_a_service_whose_name_is_a_pattern_is_refused_for_both(refused, code):
    run, _mistakes, _before, _after = refused
    assert any(reason.startswith(f"{code}: ") and NAMELESS in reason for reason in run.reasons), run.reasons


@pytest.mark.refuses("inventory-service-unnamed", "inventory-name-unusable", "config-remote-timestamps", *CODES)
def test_a_refused_run_begins_no_step_and_writes_nothing_anywhere_but_its_report(refused):
    run, mistakes, before, after = refused
    assert not run.ok and run.begun() == []
    asked = mistakes.services["a_store_that_is_active_under_nodes_on_timelock"].name
    assert but_questions(after, asked) == but_questions(before, asked) | {"reports": True}


@pytest.fixture(scope="module")
def status(refused):
    """What status.yml says of all of them: the run, its file, and looks around it."""
    _run, mistakes, _before, before = refused
    file = Path(mistakes.fleet.inventory).with_name("status.json")
    run = mistakes.fleet.play("status.yml", "-e", f"timelock_status_file={file}")
    return run, json.loads(file.read_text())["services"], before, mistakes.fleet.look()


# The status starts no node, and so tries nobody's password.
@pytest.mark.parametrize("name", [name for name in MISTAKES if MISTAKES[name].code != "node-would-not-start"])
def test_status_names_each_and_says_what_to_type_or_to_look_up_and_alarms_for_what_must_never_be(refused, status, name):
    """It alarms for no other: what only speaks against a handover is no danger to a service that serves."""
    _run, mistakes, _before, _after = refused
    run, services, _before, _after = status
    service, code = mistakes.services[name].name, MISTAKES[name].code
    told = services[service]["status"]
    assert any(line.startswith(f"{service}: {code}: ") for line in run.said("Show the state of every service")), (
        run.tail
    )
    assert code in told["codes"]
    assert told["do"] in [f"see {found}" for found in told["codes"]] + ["repair.yml"], told
    wrong = bool(set(told["codes"]) & set(MUST_NOT_BE)) and told["state"] != "by hand" or name in VANISHED
    assert (told["alarming"], told["state"] == "wrong") == (wrong, wrong), told


def test_status_fails_and_writes_nothing(status):
    run, services, before, after = status
    assert not run.ok
    assert but_questions(after, *services) == but_questions(before, *services)
