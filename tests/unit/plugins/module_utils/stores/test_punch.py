# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How AtlasDB's table of timestamps by wall clock is read."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import punch as cassandra_punch
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import (
    PunchTimeAndTimestamp,
    decode_time_from_punch_key,
    encode_time_as_punch_key,
    find_max_time_and_timestamp,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused
from hypothesis import given, strategies as st

MINUTE = 60_000
NOW = 1_790_000_000_000


def test_a_key_is_atlasdb_s_own():
    assert encode_time_as_punch_key(10_001).hex() == "58ee"
    assert encode_time_as_punch_key(1_790_000_000_000).hex() == "065f3baf93ff"


@given(st.integers(0, 2**56 - 1), st.integers(0, 2**56 - 1))
def test_the_newest_row_comes_first_and_its_key_tells_when_it_was_written(one, other):
    assert decode_time_from_punch_key(encode_time_as_punch_key(one)) == one
    assert (encode_time_as_punch_key(one) < encode_time_as_punch_key(other)) == (one > other)


class Cluster:
    """Has a row for each minute until NOW, and one that a wrong clock has dated a year ahead."""

    rows = sorted(
        [(encode_time_as_punch_key(NOW - MINUTE * ago), 900 - ago) for ago in range(100)]
        + [(encode_time_as_punch_key(NOW + 10**10), 7)]
    )

    def __init__(self, partitioner):
        self.partitioner = partitioner
        self.read = 0

    def look(self, statement, _parameters=(), host=None):
        return [{"partitioner": self.partitioner}] if "system.local" in statement else [{"id": "1"}]

    def scan(self, statement, _seconds, _quorum):
        _table, _where, sought = statement.partition("token(0x")
        first = bytes.fromhex(sought.partition(")")[0])
        rows = [row for row in self.rows if row[0] >= first]
        rows = rows[: int(statement.rpartition(" LIMIT ")[2])] if " LIMIT " in statement else rows
        self.read += len(rows)
        return ({"key": key, "column2": ~timestamp} for key, timestamp in rows)


ORDERED = [
    "org.apache.cassandra.dht.ByteOrderedPartitioner",
    "com.palantir.atlasdb.keyvalue.cassandra.dht.AtlasDbPartitioner",
    "com.palantir.atlasdb.keyvalue.cassandra.dht.AtlasDbOrderedPartitioner",
]
HASHED = "org.apache.cassandra.dht.Murmur3Partitioner"


@pytest.mark.parametrize("partitioner", [*ORDERED, HASHED])
def test_the_newest_rows_are_found_beside_one_of_a_wrong_clock(partitioner, monkeypatch):
    monkeypatch.setattr(cassandra_punch.time, "time", lambda: NOW / 1000)
    cluster = Cluster(partitioner)
    assert cassandra_punch.PunchTable(cluster, "orders").read_highest() == 900
    times = [NOW, NOW - 5 * MINUTE - 1, NOW - 1000 * MINUTE]
    assert _newest(cluster, "orders", times) == [
        PunchTimeAndTimestamp(NOW, 900),
        PunchTimeAndTimestamp(NOW - 6 * MINUTE, 894),
        None,
    ]
    assert cluster.read == 202 if partitioner == HASHED else cluster.read <= 12


def test_a_table_that_is_too_large_to_be_read_is_not_taken_for_one_without_a_row(monkeypatch, snapshot):
    monkeypatch.setattr(cassandra_punch, "SCAN_SECONDS", 0)
    assert str(refused(_newest, Cluster(HASHED), "orders", [NOW])) == snapshot


def test_one_scan_answers_every_question_until_it_is_forgotten():
    cluster = Cluster(HASHED)
    table = cassandra_punch.PunchTable(cluster, "orders")
    assert table.read_highest() == 900
    assert table.read_rows([NOW], 1) == [[(encode_time_as_punch_key(NOW), 900)]]
    assert cluster.read == len(cluster.rows)

    table.forget_scan()
    table.read_rows([NOW], 1)
    assert cluster.read == 2 * len(cluster.rows)


def test_an_earlier_scan_gives_its_highest_timestamp_and_is_not_taken_for_the_present_rows(snapshot):
    first = cassandra_punch.PunchTable(Cluster(HASHED), "orders")
    first.read_highest()

    cluster = Cluster(HASHED)
    later = cassandra_punch.PunchTable(cluster, "orders", first.scan)
    assert later.read_highest() == 900
    assert str(refused(later.read_rows, [NOW], 1)) == snapshot
    assert cluster.read == 0


def test_a_scan_that_breaks_off_keeps_what_it_has_read_and_is_not_whole():
    class Failing(Cluster):
        def scan(self, *_arguments):
            yield {"key": encode_time_as_punch_key(NOW), "column2": ~900}
            raise Refusal("kvs-unreachable", "The next page has timed out.")

    table = cassandra_punch.PunchTable(Failing(HASHED), "orders")
    assert table.read_highest() == 900
    assert not table.scan["is_whole"]


def _newest(cluster, keyspace: str, times: list) -> list:
    table = cassandra_punch.PunchTable(cluster, keyspace)
    return [find_max_time_and_timestamp(rows) for rows in table.read_rows(times, 3)]
