# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service that was moved by an old timestamp table, as version 0.1.0 could, is found afterwards.

An inventory that names the old table's schema does the same now. Its client has no migration of its own, which would
repair it.
"""

from __future__ import annotations

import pytest

from lab.layout import NodeSettings, ServiceSettings
from support.fleets.fleet import Fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

OLD = 500


@pytest.mark.refuses("timestamps-went-back")
def test_a_service_that_was_moved_by_another_table_than_its_own_is_an_alarm_that_names_both(lab, tmp_path):
    lab.add([ServiceSettings("astray", "sls", "0.250.0", False, [NodeSettings("astray-1", 0)])])
    service = lab.services["astray"]
    services = Fleet(lab, tmp_path, [service])
    services.load()
    services.await_more_timestamps(3)
    with lab.postgres.connect(service.name) as session:
        session.execute("CREATE SCHEMA old AUTHORIZATION astray")
        session.execute(f"CREATE TABLE old._timestamp AS SELECT {OLD}::int8 AS last_allocated")
        session.execute("ALTER TABLE old._timestamp OWNER TO astray")
    services.set(atlasdb_kvs_overrides={"search_path": "old"})
    run = services.play("migrate.yml")
    assert run.ok, run.tail
    assert "not checked: whether the running service writes to this very store. astray-1 started" in run.output
    services.write()
    services.load(0)
    status = services.refused(playbook="status.yml", asked=(service.name,))
    (found,) = [line for line in status.said() if "timestamps-went-back: " in line]
    assert f"has moved it by another table: old._timestamp is invalidated at {OLD}. Stop every node" in found
    assert "see timestamps-went-back" in status.output
