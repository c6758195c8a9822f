# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real stores are restored with their own tools. No timestamp repeats if the operator follows the status."""

from __future__ import annotations

import pytest

from lab.cassandra.snapshots import Snapshot
from support.databases.postgres_tools import call_postgres_tool, drop_schemas_and_load
from support.faults.samples import some
from support.fleets.fleet import ACTIVE, CASSANDRA, Fleet, fleet, lab

__all__ = ["lab"]

STATUS = ("status.yml", "-e", "timelock_fresh=true")
LEAVES_OPEN = ("-e", "timelock_rehearse_closes_store=false")


def _rehearse_and_stop(services: Fleet, *options: str) -> int:
    """Return the last timestamp that the service has issued."""
    (service,) = services.services
    rehearsed = services.play("rehearse.yml", *options)
    assert rehearsed.ok, rehearsed.tail
    services.await_more_timestamps()
    last = service.nodes[0].fresh()
    service.stop()
    return last


def _type_printed_repair(services: Fleet, action: str) -> None:
    """The status must fail, and print this repair and no start."""
    status = services.play(*STATUS)
    assert not status.ok, status.tail
    (command,) = status.commands
    assert f"timelock_repair_action={action}" in command, status.tail
    repaired = services.type(command)
    assert repaired.ok, repaired.tail


def _assert_embedded_service_is_repaired(services: Fleet, last_issued: int) -> None:
    (service,) = services.services
    state, bound = services.store(service)
    assert state == ACTIVE
    assert bound < last_issued, "a start on this bound would have been harmless"
    _type_printed_repair(services, "raise")
    status = services.play(*STATUS)
    assert status.ok, status.tail
    services.assert_as_before()


@pytest.mark.long("faults")
@pytest.mark.parametrize("playbook", some(["rehearse.yml", "migrate.yml"]))
def test_a_database_that_was_dumped_and_loaded_whole_is_recorded_and_no_later_stop_is_an_alarm(lab, tmp_path, playbook):
    with fleet(lab, tmp_path, 1) as services:
        (service,) = services.services
        assert services.play(playbook).ok
        service.stop()
        dump = call_postgres_tool(lab, service, "pg_dump", "--format=custom")
        call_postgres_tool(lab, service, "pg_restore", "--clean", "--if-exists", dump=dump)
        service.start()
        service.wait_healthy()
        services.await_more_timestamps()

        status, process = services.play(*STATUS), service.nodes[0].process()
        (command,) = status.commands
        assert status.ok and "timelock_repair_action=accept" in command, status.tail
        assert services.type(f"{command} --check").ok, status.tail
        recorded = services.type(command)
        assert recorded.ok and service.nodes[0].process() == process, recorded.tail
        assert services.type(command).changed == {}

        service.stop()
        status = services.play(*STATUS)
        assert status.ok and "timelock_repair_action" not in status.output, status.tail
        service.start()
        service.wait_healthy()


@pytest.mark.long("faults")
def test_pg_restore_with_clean_undoes_a_closing_beside_its_record_and_the_status_prints_the_raise(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (service,) = services.services
        dump = call_postgres_tool(lab, service, "pg_dump", "--format=custom")
        last_issued = _rehearse_and_stop(services)
        call_postgres_tool(lab, service, "pg_restore", "--clean", "--if-exists", dump=dump)
        _assert_embedded_service_is_repaired(services, last_issued)


@pytest.mark.long("faults")
def test_a_dump_from_before_a_rehearsal_is_loaded_into_a_dropped_schema_and_the_status_prints_the_raise(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (service,) = services.services
        dump = call_postgres_tool(lab, service, "pg_dump")
        last_issued = _rehearse_and_stop(services, *LEAVES_OPEN)
        drop_schemas_and_load(lab, service, "public", dump)
        _assert_embedded_service_is_repaired(services, last_issued)


@pytest.mark.long("faults")
def test_a_dump_with_an_older_record_replaces_both_schemas_of_a_migrated_service_which_is_invalidated(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (service,) = services.services
        assert services.play("rehearse.yml", *LEAVES_OPEN).ok
        dump = call_postgres_tool(lab, service, "pg_dump")
        services.migrate()
        services.await_more_timestamps()
        service.stop()
        drop_schemas_and_load(lab, service, "public, atlasdb_timelock", dump)
        assert services.store(service)[0] == ACTIVE
        _type_printed_repair(services, "invalidate")
        resumed = services.play("resume.yml")
        assert resumed.ok, resumed.tail
        services.assert_migrated()


@pytest.mark.long("cassandra")
@pytest.mark.parametrize("options", some([(), LEAVES_OPEN]), ids=str)
def test_a_snapshot_of_the_services_tables_undoes_a_rehearsal_and_the_status_prints_the_raise(lab, tmp_path, options):
    """The tables keep their ids, so only the record's numbers show this restore."""
    with fleet(lab, tmp_path, 1, stores=(CASSANDRA,)) as services:
        (service,) = services.services
        snapshot = Snapshot(lab.cassandra[CASSANDRA], service.name, ["_timestamp", "_punch"])
        last_issued = _rehearse_and_stop(services, *options)
        snapshot.restore()
        _assert_embedded_service_is_repaired(services, last_issued)
