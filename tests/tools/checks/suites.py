# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Suites of pytest, and of molecule: units, and what runs the collection against real parts."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Callable

from checkout import BUILD, ROOT
from checks import conda_forge, durations, fleets, low_ends
from checks.outcome import Log
from checks.parts import DEALT_SINGLY

INTEGRATION = "tests/integration"

STORE = (
    "of_the_lab/test_checker.py",
    "postgres/test_kvs_modules.py",
    "postgres/test_postgres_store.py",
    "postgres/test_bound_effects.py",
    "cassandra_store/test_cassandra_in_memory.py",
    "nodes/test_hold_trial.py",
    "procedures/test_steps.py",
    "releases/test_runbook_tasks.py",
    "failures/test_screens.py",
    "of_the_tests/test_guards.py::test_each_guard_is_in_the_code_and_names_a_test_that_make_test_runs",
    "other_clients/test_fence.py::test_a_login_is_shut_out_its_sessions_are_ended_and_a_second_time_nothing_changes",
    "other_clients/test_fence.py::test_a_run_that_has_lost_its_lock_shuts_nobody_out_and_lets_nobody_in",
    "other_clients/test_fence.py::test_nobody_is_let_in_again_to_a_store_that_is_invalidated",
    "nodes/test_node_modules.py::test_a_newer_run_takes_a_held_node_over",
    "nodes/test_node_modules.py::test_the_new_configuration_needs_the_handover_of_this_very_run",
    "nodes/test_node_modules.py"
    "::test_a_module_that_is_stopped_keeps_its_successor_out_and_one_that_waited_obeys_the_newer_run",
    "postgres/test_postgres_connection.py::test_several_connections_at_once_are_all_made_without_the_environment",
    "postgres/test_postgres_search_path.py::test_every_effect_is_on_the_table_of_the_service_whatever_the_login_itself_finds",
    "postgres/test_postgres_search_path.py::test_where_nobody_can_tell_the_table_both_are_named_with_their_bounds",
    "postgres/test_postgres_search_path.py::test_a_table_that_came_in_the_place_of_the_one_that_was_read_is_not_touched",
    "postgres/test_postgres_search_path.py::test_no_effect_of_a_run_is_on_another_table_than_the_one_on_its_record",
)
STORIES = ("procedures/test_stories.py",)
CONTROLS = "test_checker_catches_wrong_migrations"
"""What `make test` takes of the integration tests, of the last one those on PostgreSQL: the others are left to
`make test-all`.
"""

OF_LIBRARIES = (
    f"{INTEGRATION}/procedures/test_stories.py",
    f"{INTEGRATION}/postgres/test_postgres_store.py",
    f"{INTEGRATION}/postgres/test_postgres_connection.py",
    f"{INTEGRATION}/cassandra_store/test_cassandra_store.py",
    "tests/unit",
)

FEW = "--hypothesis-profile=few"
TELL = ("-o", "log_cli=true", "--log-cli-level=INFO")
TOLD = re.compile(r"^INFO +story:\S+ (.*)")


def units(log: Log) -> None:
    """All of them, but of generated cases only a few."""
    _pytest(log, "units", ["tests/unit"], 2, FEW)


def properties(log: Log) -> None:
    """Units over generated cases, with those that the commit draws."""
    _pytest(log, "properties", ["tests/unit"], 1, "-m", "hypothesis")


def histories(log: Log) -> None:
    """Histories of several runs in the simulator, with the product's planner and with a hostile one."""
    path = f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{ROOT / INTEGRATION}"
    for planner in ("honest", "hostile"):
        log.run(
            sys.executable,
            "-m",
            "histories",
            "--jobs=1",
            f"--planner={planner}",
            env={**os.environ, "PYTHONPATH": path},
        )


def store(log: Log) -> None:
    """The store and the checker of timestamps, as a real PostgreSQL and wrong histories find them."""
    _pytest(log, "store", [f"{INTEGRATION}/{name}" for name in STORE], 1, FEW)


def stories(log: Log) -> None:
    """What a user would ask for, told while it happens."""
    _pytest(log, "stories", [f"{INTEGRATION}/{name}" for name in STORIES], 1, *TELL, show=told)


def controls(log: Log) -> None:
    """Migrations that are done wrong on purpose, which the checker must name."""
    _pytest(log, "controls", [f"{INTEGRATION}/of_the_lab/{CONTROLS}.py"], 1, "-k", "postgres")


def integration(log: Log) -> None:
    """All that `make test` has left out, long tests aside."""
    # A test's id begins below the folder of pytest.ini.
    others = [f"--deselect={INTEGRATION.removeprefix('tests/')}/{name}" for name in (*STORE, *STORIES)]
    others += ["-k", f"not ({CONTROLS} and postgres)"]
    # Fleets wait up to half of their time.
    _pytest(log, "integration", [INTEGRATION], 4, *others)


def long(part: str, log: Log) -> None:
    """The integration tests that are marked as of this part, which all other checks leave out."""
    singly = ["--dist=worksteal"] if part in DEALT_SINGLY else []
    _pytest(log, f"long-{part}", [INTEGRATION], 4, f"--long={part}", *singly)


def oldest(log: Log) -> None:
    """On the oldest Python, ansible-core and libraries: the units, what uses each library, and this part's tests."""
    script = (
        'source tests/tools/environment.sh test && PYTHONPATH=$ANSIBLE_COLLECTIONS_PATH:tests python -m pytest "$@"'
    )
    route = (
        f"{INTEGRATION}/kubernetes/test_kubernetes_route.py",
        "--long=kubernetes",
        "-k",
        "each_name or target_port",
    )
    marked = (INTEGRATION, "--long=oldest", "-rfEs")
    settings = {"OLDEST": "1", "PYTHON": _find_oldest_python()}
    with fleets.only_run("long-oldest") as env:
        for tests in (("-n2", "--dist=loadfile", FEW, *OF_LIBRARIES), route, marked):
            log.run("bash", "-c", script, "bash", "-q", *tests, env=env | settings)


def _find_oldest_python() -> str:
    """Return the Python that this environment was made from if it is the controller's oldest, or else conda-forge's."""
    version = low_ends.CONTROLLER_PYTHON
    if sys.version.startswith(f"{version}."):
        return os.path.realpath(sys.executable)
    return str(conda_forge.install(f"python={version}", "python"))


def real(log: Log) -> None:
    """The main stories with the real TimeLock and the real client, from the caller's jars."""
    _pytest(log, "real", ["tests/real"], 1, *TELL, show=told)


def told(line: str) -> str | None:
    """What a story says of itself."""
    found = TOLD.match(line)
    return found and found[1]


def _pytest(
    log: Log, suite: str, tests: list[str], processes: int, *more: str, show: Callable[[str], str | None] | None = None
) -> None:
    durations.MEASURED.mkdir(exist_ok=True)
    options = ["-rfEs", "-q", f"--durations-to={durations.MEASURED / suite}.json"]
    # The tests of a file share a fleet, so they stay together.
    options += [f"--numprocesses={processes}", "--dist=loadfile", "--no-loadscope-reorder"] if processes > 1 else []
    path = f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{ROOT / 'tests'}"
    with fleets.only_run(suite) as env:
        env["PYTHONPATH"] = path
        if suite == "integration":
            # In a fresh clone, each of the processes would compile all test files.
            log.run(sys.executable, "-m", "pytest", "--collect-only", "-qqq", *tests, env=env)
        log.run(sys.executable, "-m", "pytest", *options, *more, *tests, env=env, show=show)


def molecule(log: Log) -> None:
    with fleets.only_run("molecule", BUILD / "molecule") as env:
        env["NO_COLOR"] = "1"
        for scenario in sorted(path.parent.name for path in ROOT.glob("extensions/molecule/*/molecule.yml")):
            # In its usual folder, the state of a killed run would make this one skip its first steps.
            env["MOLECULE_EPHEMERAL_DIRECTORY"] = f"{env['TMPDIR']}/{scenario}"
            # One scenario shows that the playbooks need none of the lab's shortcuts.
            run = log.run if scenario == "default" else log.run_quicker
            run("molecule", "test", "--scenario-name", scenario, "--no-command-borders", env=env)
