# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node that does not come to serve on TimeLock: the service comes back, and a corrected inventory is enough."""

from __future__ import annotations

import json
import shutil
import socket

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import AUTOMATIC_ROLLBACK
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import table as steps

from support.faults import failed_starts
from support.faults.kills import kill_past, usual_effects
from support.fleets.fleet import ACTIVE, INVALIDATED, fleet, lab, seconds_by

__all__ = ["lab"]

QUICK = {"timelock_quiet_seconds": 1}
HANG_SECONDS = 20


@pytest.mark.long("faults")
def test_in_one_wave_of_clients_that_migrate_themselves_each_failed_start_ends_with_its_service_up(lab, tmp_path):
    with fleet(lab, tmp_path, 2, 2, managers=("sls", "command"), rate=2) as services:
        (hanging, failing), has_hung = services.services, tmp_path / "has-hung"

        def change(everything):
            everything["vars"].update(QUICK, timelock_waves=[2], timelock_migration="automated")
            hosts = everything["children"]["atlasdb_services"]["children"][hanging.name]["hosts"]
            # The start after the one that hangs is to succeed.
            hosts[hanging.nodes[0].name]["atlasdb_start_timeout"] = seconds_by(has_hung, HANG_SECONDS, 120)

        services.write(change)
        before = services.read_configurations()
        failed_starts.hang(hanging.nodes[0], has_hung)
        for node in failing.nodes:
            failed_starts.fail(node)
        run = services.play("migrate.yml")
        assert not run.ok and list(run.outcomes.values()) == ["failed"] * 2, run.tail

        assert failed_starts.CAUSE not in run.verdict_on(hanging), run.tail
        assert [node.health() is None for node in hanging.nodes] == [False, True]
        assert (hanging.nodes[1].mode(), services.store(hanging)[0]) == ("timelock", INVALIDATED)

        assert failed_starts.CAUSE in run.verdict_on(failing), run.tail
        assert [(node.mode(), node.health()) for node in failing.nodes] == [("leader", None)] * 2
        assert all(services.read_configurations()[node] == before[node] for node in failing.nodes)
        assert services.store(failing)[0] == ACTIVE

        services.assert_clean()
        services.assert_patches_lead_from(before, run)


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

        assert not run.ok and services.end_of(service)["serving"] == [], run.tail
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
