# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection in a playbook of the user's own."""

from __future__ import annotations

import pytest
import yaml

from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

ROLE = "atlasdb.timelock.timelock"


@pytest.fixture(scope="module")
def services(lab, tmp_path_factory):
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 2, rate=2) as made:
        yield made


def _play(services, file, plays, *options):
    file.write_text(yaml.safe_dump(plays))
    return services.play(str(file), *options)


def test_the_role_under_roles_fails_and_says_what_to_write(services, tmp_path):
    run = _play(services, tmp_path / "own.yml", [{"hosts": "all", "gather_facts": False, "roles": [ROLE]}])
    assert not run.ok and "import_playbook: atlasdb.timelock.migrate" in run.output, run.tail


@pytest.mark.parametrize(
    ("options", "failed"),
    [
        (("-e", "atlasdb_service_ports=1"), True),
        (("-e", "timelock_waves=none"), True),
        (("-e", "timelock_plan_file=/nowhere/plan.json"), True),
        (("--check",), False),
    ],
)
def test_a_wrappers_clean_up_runs_once_however_the_run_ends(services, tmp_path, options, failed):
    tasks, done = tmp_path / "clean_up.yml", tmp_path / "done"
    tasks.write_text(yaml.safe_dump([{"shell": f"echo {{{{ timelock_run_failed }}}} >> {done}", "check_mode": False}]))
    wrapper = [{"import_playbook": "atlasdb.timelock.migrate", "vars": {"timelock_cleanup_tasks": str(tasks)}}]

    run = _play(services, tmp_path / "own.yml", wrapper, *options)

    assert run.ok != failed and run.begun() == [], run.tail
    assert done.read_text().split() == [str(failed)]


def test_status_reads_a_service_whose_hook_is_gone(services, tmp_path):
    run = services.play("status.yml", "-e", f"atlasdb_before_stop_tasks={tmp_path / 'gone.yml'}")
    assert run.ok and " embedded " in run.output and "inventory-vars-invalid" not in run.output, run.tail


def test_an_entry_point_of_another_procedure_takes_the_one_that_the_plan_has(lab, tmp_path):
    def play(hosts, entry_point):
        tasks = [{"import_role": {"name": ROLE, "tasks_from": entry_point}}]
        return {"hosts": hosts, "gather_facts": False, "vars": {"timelock_direction": "migrate"}, "tasks": tasks}

    plays = [{"import_playbook": "atlasdb.timelock.plan"}, play("atlasdb_services", "rename")]
    with fleet(lab, tmp_path, 1, rate=2) as services:
        run = _play(services, tmp_path / "own.yml", [*plays, play("atlasdb_services:localhost", "verdict")])
        assert run.ok, run.tail
        services.assert_migrated()
