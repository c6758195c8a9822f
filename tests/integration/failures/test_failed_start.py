# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node that does not come to serve on TimeLock: the service comes back, and a corrected inventory is enough."""

from __future__ import annotations

import json
import shutil
import socket
from unittest.mock import ANY

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import AUTOMATIC_ROLLBACK
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import table as steps

from support.faults import failed_starts
from support.faults.kills import kill_past, usual_effects
from support.fleets.fleet import ACTIVE, EACH_STORE, INVALIDATED, PATCH_LINE, POSTGRES, fleet, lab, seconds_by

__all__ = ["lab"]

AT_ONCE, HANGS = "at once", "hangs"
QUICK = {"timelock_quiet_seconds": 1}
HANG_SECONDS = 20


def _lines_of(run, service) -> list[str]:
    return [line.removeprefix(f"{service.name}: ") for line in run.verdict if line.startswith(f"{service.name}: ")]


@pytest.mark.parametrize("store", EACH_STORE)
def test_in_one_wave_each_failed_start_ends_with_its_service_up_and_the_next_run_migrates_all(lab, tmp_path, store):
    # Only the rollback itself differs between the stores.
    cases = [("automated", HANGS) if store == POSTGRES else ("manual", AT_ONCE), ("automated", AT_ONCE)]
    with fleet(lab, tmp_path, *[2] * len(cases), managers=("sls", "command"), stores=(store,), rate=2) as services:
        files = {node: node.config_path.read_bytes() for node in services.nodes}

        def write(hanging=False):
            def change(everything):
                everything["vars"].update(QUICK, timelock_waves=[len(cases)])
                for service, (migration, fault) in zip(services.services, cases, strict=True):
                    own = everything["children"]["atlasdb_services"]["children"][service.name]
                    own["vars"]["timelock_migration"] = migration
                    if hanging and fault == HANGS:  # the start after the one that hangs is to succeed
                        timeout = seconds_by(tmp_path / service.name, HANG_SECONDS, 120)
                        own["hosts"][service.nodes[0].name]["atlasdb_start_timeout"] = timeout
                    # Cassandra's other clients are known by their addresses; a node that is down has only this one.
                    for node in service.settings.nodes:
                        own["hosts"][node.name].update({"ansible_host": node.address} if node.address else {})

            services.write(change)

        write(hanging=True)
        before = services.read_configurations()
        for service, (_migration, fault) in zip(services.services, cases, strict=True):
            if fault == HANGS:
                failed_starts.hang(service.nodes[0], tmp_path / service.name)
            for node in service.nodes if fault == AT_ONCE else ():
                failed_starts.fail(node)

        run = services.play("migrate.yml")

        assert not run.ok
        for service, (_migration, fault) in zip(services.services, cases, strict=True):
            first, cause, left, *_in_part = _lines_of(run, service)
            assert (failed_starts.CAUSE in cause) == (fault != HANGS), run.tail
            if fault == HANGS:
                assert first.startswith("failed, and is up on 1 of 2 nodes"), run.tail
                assert [node.health() is None for node in service.nodes] == [False, True]
                assert service.nodes[1].mode() == "timelock"
                assert services.store(service)[0] == INVALIDATED
            else:
                assert first.startswith("failed, and is up,") and "serves as before" in left, run.tail
                assert [(node.mode(), node.health()) for node in service.nodes] == [("leader", None)] * 2
                assert all(node.config_path.read_bytes() == files[node] for node in service.nodes)
                assert services.store(service)[0] == ACTIVE
        services.assert_clean()
        services.assert_patches_lead_from(before, run)

        write()
        for node in services.nodes:
            failed_starts.mend(node)
        services.migrate()
        services.assert_migrated()


@pytest.mark.refuses("node-unhealthy")
def test_the_run_says_first_that_the_service_is_up_and_its_report_has_the_outage(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services:
        (service,), (node,) = services.services, services.nodes
        hooks, done = tmp_path / "hook.yml", tmp_path / "done"
        hooks.write_text(f"- ansible.builtin.shell: echo ran >> {done}\n")
        services.set(**QUICK, atlasdb_before_stop_tasks=str(hooks), atlasdb_after_start_tasks=str(hooks))
        failed_starts.fail(node)
        before = services.look_at(service)

        run = services.play("migrate.yml")

        assert not list(services.reports.glob("*.patch")) and PATCH_LINE not in run.output
        first, *_more = run.said("Mark each unsuccessful service as failed")
        assert not run.ok and first.startswith(f"{service.name} is up. It is not migrated"), run.tail
        assert failed_starts.CAUSE in run.below_recap and run.output.count(failed_starts.CAUSE) <= 4, run.output
        assert all(len(line) <= 1000 for line in run.output.splitlines() if "ansible-playbook " not in line)
        assert done.read_text().split() == ["ran", "ran"]
        services.assert_as_before()
        # The rollback has closed the store, with a further column.
        assert services.look_at(service) == before | {"database": ANY}
        report, page = services.report()
        end = report["services"][service.name]["end"]
        assert (end["outcome"], end["turned_back"], end["serving"]) == ("failed", True, [node.name])
        assert end["failure"]["step"] == "restart_first" and end["outage_seconds"] and end["down_since"] is None
        assert "the service serves as before" in page and "Serves on TimeLock" not in page
        assert failed_starts.advice(services) == ["migrate.yml"]


@pytest.mark.long("faults")
def test_without_the_way_back_a_corrected_inventory_gives_the_switched_node_the_right_file(lab, tmp_path):
    with fleet(lab, tmp_path, 2, managers=("command",), rate=2) as services, socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        dead, right = f"http://127.0.0.1:{silent.getsockname()[1]}", list(lab.settings.timelock_urls)
        wrong_store = shutil.copy(lab.layout.trust_store, tmp_path / f"wrong-{lab.layout.trust_store.name}")
        (service,), (first, second) = services.services, services.nodes
        files = {node: (node.config_path.read_bytes(), node.runtime_path.read_bytes()) for node in services.nodes}
        failed_starts.fail(first, "wrong-")
        failed_starts.fail(second, "wrong-")
        services.set(timelock_reverse_on_failure=False, timelock_server_urls=[*right, dead])
        wrong = {"timelock_client_ssl": {"trustStorePath": str(wrong_store)}}

        run = services.play("migrate.yml", "-e", json.dumps(wrong))

        assert not run.ok and _lines_of(run, service)[0].startswith("failed, and is down"), run.tail
        assert services.store(service)[0] == INVALIDATED and set(services.modes().values()) == {None}

        services.set(**QUICK)
        assert failed_starts.follow_advice(services) == "resume.yml"
        services.assert_migrated()
        assert not any(text in first.runtime_path.read_text() for text in ("wrong-", dead))

        back = services.play("reverse.yml")
        assert back.ok, back.tail
        assert {node: (node.config_path.read_bytes(), node.runtime_path.read_bytes()) for node in files} == files
        services.assert_as_before()


@pytest.mark.long("kills")
def test_a_run_that_is_killed_on_its_own_way_back_is_ended_by_what_status_names(lab, tmp_path):
    """Past each effect until the rollback is on record. From then on its steps are those of reverse.yml, which ends
    it: so past the one after which there is no return, and past the last.
    """
    *earlier, intent, _staging = usual_effects(["give_up", "prepare_back"])
    *_others, last = usual_effects(steps.list_procedure_steps(AUTOMATIC_ROLLBACK.name))
    (live,) = usual_effects(["reverse_restore"])
    with fleet(lab, tmp_path, 1, rate=2) as services:
        services.set(**QUICK, timelock_migration="automated")
        failed_starts.fail(services.nodes[0])
        for effect in earlier:
            kill_past(services, "migrate.yml", effect, after=("node-unhealthy",))
        for effect in (intent, live):
            kill_past(services, "migrate.yml", effect, after=("node-unhealthy",))
            assert failed_starts.follow_advice(services) == "resume.yml"
            services.assert_as_before()
        kill_past(services, "migrate.yml", last, after=("node-unhealthy",))
        services.assert_as_before()


@pytest.mark.long("faults")
def test_the_automatic_rollback_has_watched_timelock_during_the_failed_start(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services:
        (node,) = services.nodes
        services.set(timelock_quiet_seconds=20, atlasdb_start_timeout=20)
        failed_starts.hang(node, tmp_path / "started")
        run = services.play("migrate.yml")
        assert "the run has rolled back" in run.output, run.tail
        (journal,) = services.reports.glob("*.jsonl")
        lines = [json.loads(line) for line in journal.read_text().splitlines()]
        waits = [line["took"] for line in lines if line.get("look") == "timelock" and line["step"] == "quiet_stop"]
        assert waits and max(waits) < 15
        services.assert_as_before()
