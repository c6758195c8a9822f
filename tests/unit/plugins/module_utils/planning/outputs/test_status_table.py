# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A row of the status fits a terminal, and the commands stand below the table."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status_table import (
    StatusRow,
    format_status_table,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import format_command
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

MIGRATED = StatusRow(
    "orders", "migrated", "3 timelock", "invalidated 2010000", "not checked", "yes", "3/3", "migrated", "nothing"
)
WRONG = StatusRow(
    "customer-notifications", "wrong, restarting", "2 timelock, 1 held", "invalidated 1234567890123", "no namespace",
    "in between", "2/3 unverified", "died, lock released", "see invalidated-after-rollback",
)  # fmt: skip


def whole_command(command):
    return f"ansible-playbook -i inventories/production/hosts.yml --become --ask-vault-pass {format_command(command)}"


def test_a_table_that_fits_has_every_column():
    headings, _row = format_status_table([MIGRATED])
    assert " ".join(headings.split()) == "SERVICE STATE CONFIGURATION STORE TIMELOCK CONSISTENT UP LAST RUN DO"


def test_a_wide_table_keeps_what_matters_within_120_columns():
    lines = format_status_table([MIGRATED, WRONG])
    assert max(map(len, lines)) <= 120
    assert all(cell in lines[2] for cell in (WRONG.service, WRONG.state, WRONG.configuration, WRONG.store, WRONG.up))
    assert lines[1].endswith(" nothing") and lines[2].endswith(" see below")


def test_a_fresh_timestamp_stays_since_the_operator_has_asked_for_it():
    row = MIGRATED._replace(service=WRONG.service, store=WRONG.store, timelock="1234567999999", up="3/3 unverified")
    _headings, line = format_status_table([row])
    assert len(line) <= 120 and " 1234567999999 " in line


def test_a_command_has_a_line_of_its_own_and_the_json_keeps_its_values():
    holder = {"run_id": "20270115T090000Z-4f2a1c", "user": "ci", "host": "elsewhere", "since": "2026-01-01T00:00:00Z"}
    store = {**fleets.invalidated(record=fleets.record(holder=holder)), "sessions": []}
    plan = fleets.plan(fleets.nodes("held", "held", "held"), store, fleets.LISTED, holder_gone=lambda _holder: True)
    status = fleet_status(plan, whole_command)
    _headings, row, *below = status["lines"]
    orders = status["services"]["orders"]

    assert len(row) <= 120 and row.endswith(" resume")
    assert f"  {orders['command']}" in below
    assert any(all(value in line for value in holder.values()) for line in below)
    assert orders["do"] == "resume.yml --limit orders-1,orders-2,orders-3"
    assert orders["last_run"] == holder["run_id"]


def test_services_with_the_same_next_command_share_its_lines():
    plan = fleets.plan()
    plan["services"]["users"] = {**plan["services"]["orders"], "service": "users"}
    lines = fleet_status(plan, whole_command)["lines"]
    assert "orders, users" in lines[-2] and lines[-1].endswith(" migrate.yml")
    assert sum("ansible-playbook" in line for line in lines) == 1


def test_a_closed_store_is_closed_on_the_screen_and_active_in_the_json(snapshot):
    record = fleets.finished(direction="reverse", outcome="reversed")
    status = fleets.status(found=fleets.store(guarded=True, record=record), timelock=fleets.LISTED)
    store = status["services"]["orders"]["store"]
    assert store.startswith("active ")
    assert [status["lines"][1], fleets.status()["lines"][1]] == snapshot
