# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On a real PostgreSQL: a table that the running service uses is told from one that was left, or copied."""

from __future__ import annotations

import time

from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import describe_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import facts
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import ActionPlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks import wall_clock_checks
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.punches import read_punches
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import encode_time_as_punch_key

from support.databases.stores import opened

__all__ = ["opened"]

MINUTE = 60_000


def use(schema: str, bound: int, database, last_minutes_ago: int) -> None:
    """AtlasDB's two tables in ``schema``, with a timestamp for each of ten minutes."""
    now = int(time.time() * 1000)
    database.run(
        f"CREATE SCHEMA IF NOT EXISTS {schema}",
        f"CREATE TABLE {schema}._timestamp AS SELECT {bound}::int8 AS last_allocated",
        f"CREATE TABLE {schema}._punch (row_name bytea, col_name bytea, ts int8, val bytea)",
    )
    for minute in range(10):
        key = encode_time_as_punch_key(now - (last_minutes_ago + minute) * MINUTE).hex()
        database.run(f"INSERT INTO {schema}._punch VALUES ('\\x{key}', 't', {bound - 10 - minute}, '')")


def weighed(store, check, mode: str = "leader", hours: int = 0) -> list:
    """What ``check`` says of a node that has been running for a day, with the store as it is read now."""
    process = {"running": True, "started_at": time.time() - 86400}
    look = {
        "config": {"mode": mode, "shared": {"mode": mode}, "version": "0.905.0", "namespace": "orders"},
        "probe": {"clock": time.time(), "process": process},
    }
    nodes = (Node.of({"name": "orders-1", "look": look}),)
    read = {**describe_store(store), "punches": read_punches(store, nodes, hours)}
    read["elsewhere"] = store.records_elsewhere(["orders-1"])
    nothing_asked = facts.OperatorRequest(**dict.fromkeys(facts.OperatorRequest.__dataclass_fields__))
    service = facts.ServiceFacts("orders", nodes, read, facts.TimelockSnapshot((), ("orders",), {}), nothing_asked)
    return check(service, ActionPlan("migrate", ("orders-1",), (), True, False, False))


def test_a_table_to_which_the_running_service_writes_nothing_is_refused_and_its_own_is_not(empty_database, opened):
    use("orders", 52_010_001, empty_database, 0)
    use("public", 1_010_001, empty_database, 60)
    assert weighed(opened(empty_database.kvs), wall_clock_checks.check_nodes_write_to_store) == []
    (refusal,) = weighed(
        opened({**empty_database.kvs, "search_path": "public"}), wall_clock_checks.check_nodes_write_to_store
    )
    assert refusal.code == "probe-blind" and "public._timestamp" in refusal.found


def test_a_service_that_was_moved_by_another_table_is_found_by_its_record_and_by_timestamps_that_fell(
    empty_database, opened
):
    """As a run left it that took the first table of its own login for the service's."""
    use("orders", 52_010_001, empty_database, 20)
    use("public", 1_010_001, empty_database, 60)
    wrong = opened({**empty_database.kvs, "search_path": "public"})
    record = wrong.take_lock({"run_id": "of-before"}, "orders", None)
    guard = Guard("of-before", record.epoch)
    wrong.invalidate(1_010_001, guard)
    wrong.note(guard, {"nodes": ["orders-1"], "outcome": "migrated"}, release=True)
    for minute in range(3):
        key = encode_time_as_punch_key(int(time.time() * 1000) - minute * MINUTE).hex()
        empty_database.run(f"INSERT INTO orders._punch VALUES ('\\x{key}', 't', {1_010_010 - minute}, '')")
    store = opened(empty_database.kvs)
    (refusal,) = weighed(store, wall_clock_checks.check_timestamps_rose, "timelock")
    assert refusal.code == "timestamps-went-back"
    for fact in ("52009991", "1010010", "of-before", "public._timestamp", "1010001"):
        assert fact in refusal.found
