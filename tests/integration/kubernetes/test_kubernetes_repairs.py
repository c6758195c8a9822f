# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each repair on a workload, from the state that calls for it, by the commands that the status prints."""

from __future__ import annotations

import json
import shutil

import pytest

from lab import by_hand
from lab.kubernetes.cluster import until
from lab.kubernetes.shape import SECRET, STATEFUL_SET, Shape
from support.databases.postgres_tools import call_postgres_tool, drop_schemas_and_load
from support.fleets.fleet import ACTIVE, INVALIDATED, STATE
from support.fleets.workloads import cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

FRESH = ("-e", "timelock_fresh=true")
MARGIN = 5_000_000
SCHEMAS = "public, atlasdb_timelock"


def _last_issued(workload) -> int:
    return max(max(requests.upper) for requests in workload.requests().values() if requests)


def _scale_to_zero(workload) -> None:
    workload.kubectl("scale", workload.unit, "--replicas=0")
    until(lambda: not workload.pods(), workload.described)


def _copy_timelocks_data(lab, source, target) -> None:
    """While all its servers are stopped."""
    lab.timelock.stop()
    for state in source.glob(f"*/{STATE}"):
        (target / state.parent.name).mkdir(parents=True, exist_ok=True)
        shutil.copyfile(state, target / state.relative_to(source))
    lab.timelock.start()


def _follow_status(services, *expected: str) -> None:
    """Type the one command of the status that has the `expected` words, with a safe number if it asks for one."""
    (workload,), status = services.workloads, services.play("status.yml", *FRESH)
    fitting = [command for command in status.commands if all(word in command for word in expected)]
    assert len(fitting) == 1, status.tail
    (command,) = fitting
    if "ansible-playbook" in command:
        typed = services.type(command.replace("=NUMBER", f"={_last_issued(workload) + MARGIN}"))
        assert typed.ok, typed.tail
    else:
        services.cluster.run("sh", "-c", command)


def _assert_status_is_content(services) -> None:
    status = services.succeed("status.yml", *FRESH)
    assert "timelock_repair_action" not in status.output, status.tail


def test_a_stateful_set_is_repaired_after_restores_of_its_database_before_and_after_its_migration_and_of_timelock(
    cluster, lab, tmp_path
):
    with workloads(cluster, lab, tmp_path, Shape(STATEFUL_SET, 2, SECRET)) as services:
        (workload,) = services.workloads
        dump = call_postgres_tool(lab, workload, "pg_dump")
        services.succeed("rehearse.yml")
        services.await_more_timestamps()
        serving = workload.processes()
        drop_schemas_and_load(lab, workload, SCHEMAS, dump)
        assert services.store(workload)[1] < _last_issued(workload), "a start on this bound would have been harmless"

        _follow_status(services, "timelock_repair_action=raise")

        services.assert_as_before()
        assert not set(serving) & set(workload.processes())

        dump = call_postgres_tool(lab, workload, "pg_dump")
        services.migrate()
        _copy_timelocks_data(lab, lab.layout.timelock, tmp_path / "backup")
        services.await_more_timestamps()
        serving = workload.processes()
        drop_schemas_and_load(lab, workload, SCHEMAS, dump)
        assert services.store(workload)[0] == ACTIVE

        _follow_status(services, "timelock_repair_action=invalidate")

        services.assert_migrated()
        assert set(workload.processes()) == set(serving)

        _scale_to_zero(workload)
        _copy_timelocks_data(lab, tmp_path / "backup", lab.layout.timelock)
        assert by_hand.fresh_timestamp(lab, workload.name) < _last_issued(workload), "a start would have been harmless"

        _follow_status(services, "timelock_repair_action=fast-forward")

        assert not workload.pods()
        _follow_status(services, "resume")
        services.assert_migrated()
        _assert_status_is_content(services)


def test_a_deployment_whose_store_is_opened_migrates_itself_which_is_accepted(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1)) as services:
        (workload,) = services.workloads
        services.migrate()
        for_timelock = workload.configuration()
        services.succeed("reverse.yml")
        serving = workload.processes()
        assert by_hand.BACKUP in by_hand.read_store(lab, workload.name)[0], "the rollback has not closed the store"

        opened = services.repair("open")

        assert opened.ok, opened.tail
        services.assert_as_before()
        assert set(workload.processes()) == set(serving)

        # The chart still has the file for TimeLock. The rollback's strategy Recreate ends the embedded pod first.
        workload.kubectl("patch", workload.source, "--patch-file=/dev/stdin", given=json.dumps({"data": for_timelock}))
        workload.kubectl("rollout", "restart", workload.unit)
        until(lambda: services.store(workload)[0] == INVALIDATED, workload.described)
        workload.wait_healthy()
        serving = workload.processes()

        _follow_status(services, "timelock_repair_action=accept")

        services.assert_migrated()
        assert set(workload.processes()) == set(serving)
        _assert_status_is_content(services)


def test_a_deployment_at_zero_is_raised_and_started_and_its_half_migration_by_hand_is_finished(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1)) as services:
        (workload,) = services.workloads
        dump = call_postgres_tool(lab, workload, "pg_dump")
        services.succeed("rehearse.yml")
        services.await_more_timestamps()
        _scale_to_zero(workload)
        drop_schemas_and_load(lab, workload, SCHEMAS, dump)
        assert services.store(workload)[1] < _last_issued(workload), "a start on this bound would have been harmless"

        _follow_status(services, "timelock_repair_action=raise")

        assert not workload.pods()
        _follow_status(services, "kubectl")
        services.assert_as_before()

        _scale_to_zero(workload)
        by_hand.rename_column(lab, workload.name)

        _follow_status(services, "repair.yml", "timelock_confirmed_down")

        services.assert_migrated()
        _assert_status_is_content(services)
