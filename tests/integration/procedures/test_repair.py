# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The days before and after a migration, on real stores: restored backups and emptied tables."""

import pytest

from lab import by_hand
from lab.layout import POSTGRES
from support.fleets.fleet import CASSANDRA, fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")

FRESH = ("-e", "timelock_fresh=true")
STORES = [POSTGRES, pytest.param(CASSANDRA, marks=pytest.mark.long("cassandra"))]


@pytest.mark.refuses("repair-unsuitable")
@pytest.mark.parametrize("store", STORES)
def test_a_restored_table_is_invalidated_under_the_node_and_raised_once_the_old_file_is_back_too(lab, tmp_path, store):
    with fleet(lab, tmp_path, 1, stores=(store,)) as services:
        (service,), (node,) = services.services, services.nodes
        embedded, table = node.config_path.read_bytes(), by_hand.store(lab, service.name)
        services.migrate()
        old, process = services.store(service)[1] - 1, node.process()
        table.put_back()
        table.write_bound(old)
        before = services.look_at(service)
        assert any("repair-unsuitable" in reason for reason in services.repair("raise").reasons)
        checked = services.repair("invalidate", "--check")
        assert checked.ok and services.look_at(service) == before, checked.tail
        repaired = services.repair("invalidate")
        assert repaired.ok and node.process() == process, repaired.tail
        services.assert_migrated()

        service.stop()
        table.put_back()
        table.write_bound(old)
        node.config_path.write_bytes(embedded)
        raised = services.repair("raise", timelock_confirmed_down=node.name, timelock_highest_issued=99_000_000)
        assert raised.ok and not node.process(), raised.tail
        service.start()
        service.wait_healthy()
        services.await_more_timestamps()
        services.assert_as_before()


@pytest.mark.long("cassandra")
def test_resume_names_the_repair_of_an_emptied_table_and_starts_the_service_after_it(lab, tmp_path):
    with fleet(lab, tmp_path, 1, stores=(CASSANDRA,)) as services:
        (service,) = services.services
        services.migrate()
        service.stop()
        by_hand.store(lab, service.name).empty()
        refused = services.play("resume.yml")
        assert not refused.ok and "bound-absent" in refused.output, refused.tail
        assert "timelock_repair_action=invalidate" in refused.output, refused.tail
        for run in (services.repair("invalidate"), services.play("resume.yml"), services.play("status.yml", *FRESH)):
            assert run.ok, run.tail
        services.assert_migrated()


@pytest.mark.parametrize("store", STORES)
def test_the_status_fails_for_an_embedded_service_with_an_emptied_table_until_its_command_has_run(lab, tmp_path, store):
    with fleet(lab, tmp_path, 1, stores=(store,)) as services:
        (service,), table = services.services, by_hand.store(lab, services.services[0].name)
        table.punch(service.nodes[0].fresh())
        service.stop()
        table.empty()
        status = services.play("status.yml", *FRESH)
        assert not status.ok, status.tail
        (command,) = [command for command in status.commands if "timelock_repair_action=raise" in command]
        checked = services.type(f"{command} --check")
        assert checked.ok and not services.play("status.yml").ok, checked.tail
        for run in (services.type(command), services.play("status.yml", *FRESH)):
            assert run.ok, run.tail
        service.start()
        services.await_more_timestamps()
        services.assert_as_before()
