# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Release 1.1.0 has closed a store, and has recorded none of the fields by which later ones notice a restore."""

from __future__ import annotations

import pytest

from lab import playbooks
from support.databases.postgres_tools import call_postgres_tool
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

COMMIT = "ee6b7d4e"
FRESH = ("-e", "timelock_fresh=true")


@pytest.mark.long("faults")
def test_its_store_needs_no_repair_if_it_is_opened_by_hand_and_the_raise_if_it_is_restored(lab, tmp_path):
    release = playbooks.unpack_release(COMMIT, tmp_path / "release")
    if not release:
        pytest.skip(f"This clone lacks the commit {COMMIT}: run git fetch --unshallow.")
    with fleet(lab, tmp_path, 1) as services:
        (service,) = services.services
        dump = call_postgres_tool(lab, service, "pg_dump", "--format=custom")
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("ANSIBLE_COLLECTIONS_PATH", str(release.parents[2]))
            closed = services.play(str(release / "playbooks/rehearse.yml"), "-e", "timelock_rehearse_closes_store=true")
        assert closed.ok, closed.tail
        assert services.report()[0]["by"]["collection"] == "1.1.0"
        services.await_more_timestamps()
        service.stop()

        call_postgres_tool(lab, service, "psql", "-c", "ALTER TABLE _timestamp DROP COLUMN legacy_last_allocated")
        opened, statuses = services.read_status(*FRESH)
        assert opened.ok and statuses[service.name]["start"], opened.tail
        assert "timelock_repair_action" not in opened.output

        call_postgres_tool(lab, service, "pg_restore", "--clean", "--if-exists", dump=dump)
        restored, statuses = services.read_status(*FRESH)
        assert not restored.ok and not statuses[service.name]["start"], restored.tail
        assert "timelock_repair_action=raise" in restored.output
