# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clients that migrate themselves: which may, what is believed of them, and where the next run goes on."""

from __future__ import annotations

from contextlib import nullcontext

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.client_migration import (
    require_told,
    said_since,
    unsuitable,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

FORWARDED = "INFO TimeLockMigrator: Now fast forwarding the timestamp on TimeLock Server, possibly as part of"
BACKED_UP = "INFO CassandraTimestampBackupRunner: [BACKUP] Backed up the value 1010001"
FOUND = "INFO ...BackupRunner: [BACKUP] Didn't backup, because there is already a valid backup of 1010001."
NOTHING = "WARN AtlasDbFactory: AtlasDB doesn't yet support automated migration for KVS type relational."


@pytest.mark.parametrize(
    ("migration", "store", "version", "code"),
    [
        ("manual", "relational", "0.100.0", None),
        ("automated", "relational", "0.253.2", None),
        ("automated", "relational", "0.253.1", "migration-unsuitable"),
        ("automated", "relational", "", "config-version-unknown"),
        ("automated", "cassandra", "0.49.0", None),
        ("automatic", "cassandra", "0.905.0", "migration-unsuitable"),
    ],
)
def test_a_client_whose_own_migration_does_nothing_is_not_left_to_it(migration, store, version, code):
    found = unsuitable(migration, {"version": version, "shared": {"store": store}})
    assert (found.code if found else None) == code


def test_that_a_client_does_nothing_speaks_only_against_its_migration():
    embedded, migrated = (
        fleets.three(mode, config={"version": "0.200.0"}, migration="automated") for mode in ("leader", "timelock")
    )
    assert fleets.codes(fleets.orders(embedded)) == ["migration-unsuitable"]
    repaired = fleets.orders(embedded, fleets.invalidated(), repair=True)
    assert (repaired["refusals"], repaired["repairing"]) == ([], "rest")
    assert fleets.status(migrated, fleets.invalidated(), fleets.LISTED)["services"]["orders"]["do"] == "nothing"
    assert fleets.orders(migrated, fleets.invalidated(), fleets.LISTED, direction="reverse")["todo"] == "reverse"


def test_an_unreadable_log_refuses_only_a_run_that_would_read_it_and_can_wait():
    def codes(modes, store):
        nodes = fleets.of_modes(*modes, migration="automated")
        nodes[0]["look"]["unreadable_client_log"] = "/var/log/ordres.log"
        return fleets.codes(fleets.orders(nodes, store))

    assert codes(["leader"] * 3, fleets.store()) == ["inventory-vars-invalid"]
    assert codes(["timelock", "held", "held"], fleets.store(record=fleets.record(own_migration=True))) == []
    assert "inventory-vars-invalid" not in codes(["leader"] * 3, fleets.invalidated())


@pytest.mark.parametrize(
    ("lines", "version", "store", "is_believed"),
    [
        ([BACKED_UP, FORWARDED], "0.905.0", "cassandra", True),
        ([BACKED_UP, FOUND, FORWARDED], "0.905.0", "cassandra", True),
        (["", FOUND, FORWARDED, ""], "0.905.0", "cassandra", True),
        ([FORWARDED], "0.905.0", "cassandra", False),
        ([BACKED_UP.replace("1010001", "999"), FORWARDED], "0.905.0", "cassandra", False),
        (["[BACKUP] Backed up the value null", FORWARDED], "0.65.1", "cassandra", True),
        ([FORWARDED], "0.905.0", "postgres", True),
        ([], "0.905.0", "postgres", False),
        ([NOTHING, FORWARDED], "0.905.0", "postgres", False),
        # Before 0.318.0 a client does not log its fast-forward.
        ([BACKED_UP], "0.318.0", "cassandra", False),
        ([BACKED_UP], "0.317.9", "cassandra", True),
        ([], "0.253.2", "postgres", True),
        ([], "0.317.9", "cassandra", False),
        ([NOTHING], "0.317.9", "postgres", False),
    ],
)
def test_a_log_must_tell_of_the_migration_from_the_final_bound(lines, version, store, is_believed):
    with nullcontext() if is_believed else pytest.raises(Refusal, match="migration-not-done"):
        require_told(lines, version, store, 1_010_001)


def test_what_a_log_tells_of_an_earlier_start_does_not_count_whether_it_was_rotated_since_or_not():
    before = ["1:9:00 " + NOTHING, "2:9:30 " + FORWARDED]
    told = ["7:10:00 " + BACKED_UP, "9:10:01 " + FORWARDED]
    said = ["10:00 " + BACKED_UP, "10:01 " + FORWARDED]
    assert said_since(before + told, before) == said_since(told, []) == said
    assert said_since(["1:10:00 " + BACKED_UP, "2:10:01 " + FORWARDED], before) == said
    assert said_since(before, before) == []


def interrupted(own_migration=True, fresh=None, modes=("timelock", "held", "held"), running=None, **more):
    """One node was started to migrate itself, the others are held, and the store is as it was."""
    runs = running or [mode != "held" for mode in modes]
    nodes = [fleets.node(at, look=fleets.look(at, mode, runs[at - 1])) for at, mode in enumerate(modes, 1)]
    store = fleets.store(record=fleets.record(own_migration=own_migration), **more.pop("store", {}))
    asked = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": fresh} if fresh else {}}
    return fleets.plan(nodes, store, asked, **more)


@pytest.mark.parametrize(
    ("fresh", "state", "codes"),
    [(None, "unfinished", []), (2_000_051, "unfinished", []), (2_000_050, "wrong", ["bound-contradicted"])],
)
def test_what_it_wrote_down_since_it_serves_is_no_contradiction_where_timelock_is_above_it(fresh, state, codes):
    planned = interrupted(fresh=fresh, store={"corroboration": [{"source": "punch table", "number": 2_000_050}]})
    now = fleet_status(planned)["services"]["orders"]
    assert (now["state"], now["codes"]) == (state, codes)
    assert codes or (now["do"].split()[0], planned["services"]["orders"]["todo"]) == ("resume.yml", "migrate")


@pytest.mark.parametrize(("was_to", "refused"), [(True, False), (False, True)])
def test_a_node_on_timelock_beside_an_active_store_is_stopped_again_only_if_it_was_to_migrate_itself(
    was_to, refused, snapshot
):
    orders, status = interrupted(was_to)["services"]["orders"], fleet_status(interrupted(was_to))
    assert ("config-mixed-active" in fleets.codes(orders), bool(status["alarming"])) == (refused, refused)
    assert refused or (orders["todo"], orders["nodes_to_stop"]) == ("migrate", ["orders-1", "orders-2", "orders-3"])
    assert status["lines"][2:] == snapshot


@pytest.mark.parametrize(
    ("modes", "running"),
    [
        (("timelock", "leader", "leader"), (True, True, True)),
        (("held", "leader", "held"), (False, True, False)),
        (("timelock", "held", "held"), (True, True, False)),
    ],
)
def test_an_old_process_beside_a_node_that_may_migrate_itself_must_not_be(modes, running, snapshot):
    planned = interrupted(modes=modes, running=running)
    status = fleet_status(planned)
    assert (status["alarming"], status["services"]["orders"]["do"]) == (["orders"], "see config-mixed-active")
    (refusal,) = planned["services"]["orders"]["refusals"]
    assert "orders-2" in refusal["found"] and refusal["do"] == snapshot
    at_it = fleet_status(interrupted(modes=modes, running=running, holder_gone=lambda holder: False))
    assert at_it["alarming"] == []


def test_a_node_that_was_released_beside_one_that_may_migrate_itself_is_told_neither_to_start_nor_taken_for_gone():
    left = {"modes": ("timelock", "leader", "held"), "running": (True, False, False)}
    orders = interrupted(**left)["services"]["orders"]
    assert fleets.codes(orders) == ["proof-missing"]
    assert "orders-2" in orders["refusals"][0]["found"]
    orders = interrupted(**left, accept_unproven="looked on every host")["services"]["orders"]
    assert (orders["refusals"], orders["todo"]) == ([], "migrate")
    assert orders["nodes_to_stop"] == ["orders-1", "orders-2", "orders-3"]


@pytest.mark.parametrize("store", [{"corroboration": [{"source": "punch table", "number": 1_999_999}]}, {}])
def test_once_a_way_back_has_begun_no_node_may_migrate_itself(store, snapshot):
    """The store is open again, and the run was killed before it wrote that down: all nodes serve on their old files."""
    record = fleets.record(own_migration=True, direction="reverse")
    nodes = fleets.three()
    asked = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": 1_500_000}}
    told = fleets.status(nodes, fleets.store(record=record, **store), asked)
    now = told["services"]["orders"]
    assert (now["state"], told["alarming"], now["codes"]) == ("on the way back", [], ["reverse-unfinished"])
    assert told["lines"][2:] == snapshot
