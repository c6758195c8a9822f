# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""AtlasDB's bytes on Cassandra: what a partition says, and the batches that change it."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import (
    ABSENT,
    ACTIVE,
    AMBIGUOUS,
    INVALIDATED,
    LARGEST_BOUND,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import (
    Cell,
    Cells,
    classify,
    encode,
    invalidating,
    opening,
    repairing,
    restoring,
    selection,
    table_name,
)

V = 1_010_000
W = 3_010_007


def rows(live=None, backup=None, manual=None):
    found = [(b"ts", live), (b"oldTs", backup), (b"tr", manual)]
    return [Cell(column, -1, value) for column, value in found if value is not None]


@pytest.mark.parametrize(
    ("found", "expected", "bound", "backup", "code"),
    [
        pytest.param(rows(), ABSENT, None, None, "bound-absent", id="B: no row"),
        pytest.param(rows(encode(V)), ACTIVE, V, None, None, id="C: a live bound"),
        pytest.param(rows(encode(V), b""), ACTIVE, V, None, None, id="D: a live bound, an emptied backup"),
        pytest.param(rows(encode(V), b"\0"), ACTIVE, V, None, None, id="D: a live bound, a backup that is none"),
        pytest.param(rows(None, b""), ABSENT, None, None, "bound-absent", id="E: an emptied backup alone"),
        pytest.param(rows(b"\0", encode(W)), INVALIDATED, None, W, None, id="F: invalidated"),
        pytest.param(rows(b"", encode(W)), INVALIDATED, None, W, None, id="F: invalidated, emptied"),
        pytest.param(rows(encode(V), encode(W)), AMBIGUOUS, None, None, "bound-ambiguous", id="G: both"),
        pytest.param(rows(None, encode(W)), AMBIGUOUS, None, None, "bound-ambiguous", id="G: a backup alone"),
        pytest.param(rows(b"\0"), INVALIDATED, None, None, "bound-unreadable", id="H: no backup"),
        pytest.param(rows(b"\0", b""), INVALIDATED, None, None, "bound-unreadable", id="H: an emptied backup"),
        pytest.param(rows(b"\0", None, encode(W)), INVALIDATED, None, W, "bound-manual-backup", id="H: by hand"),
        pytest.param(rows(b"\0", None, b"\0"), INVALIDATED, None, None, "bound-unreadable", id="H: unreadable"),
        pytest.param(rows(encode(V) + 16 * b"u"), AMBIGUOUS, None, None, "bound-length", id="24 bytes of 0.32.0"),
        pytest.param(rows(encode(V) + b"u", encode(W)), AMBIGUOUS, None, None, "bound-length", id="9 bytes, a backup"),
        pytest.param(rows(encode(V), encode(W) + b"u"), AMBIGUOUS, None, None, "bound-length", id="a long backup"),
        pytest.param(rows(encode(V), None, encode(W)), ACTIVE, V, None, None, id="J: a live bound, 0x7472 ignored"),
        pytest.param([Cell(b"ts", -1, None)], AMBIGUOUS, None, None, "bound-ambiguous", id="no value"),
        pytest.param(rows(7 * b"\0"), INVALIDATED, None, None, "bound-unreadable", id="7 bytes"),
        pytest.param([*rows(encode(V)), Cell(b"x", 7, b""), Cell(b"x", 8, None, 5)], ACTIVE, V, None, None, id="more"),
        pytest.param(rows(encode(-1)), ACTIVE, -1, None, "bound-out-of-range", id="negative"),
        pytest.param(rows(b"\0", encode(LARGEST_BOUND + 1)), INVALIDATED, None, LARGEST_BOUND + 1,
                     "bound-out-of-range", id="no headroom"),
    ],
)  # fmt: skip
def test_each_state_of_the_partition_is_what_atlasdb_makes_of_it_or_refused(found, expected, bound, backup, code):
    now = classify("orders._timestamp", found)
    assert (now.state, now.bound, now.backup, now.code) == (expected, bound, backup, code)
    assert bool(now.reason) == bool(code)


@pytest.mark.parametrize(
    ("found", "code", "named"),
    [
        ([Cell(b"ts", -1, encode(V)), Cell(b"ts", -2, encode(W))], "bound-ambiguous", (V, W)),
        ([*rows(b"\0", encode(V)), Cell(b"oldTs", -2, encode(W))], "bound-ambiguous", (V, W)),
        (rows(b"\0", manual=encode(W)), "bound-manual-backup", ("0x7472", W)),
        (rows(None, b""), "bound-absent", (10000,)),
    ],
)
def test_what_is_refused_is_named_with_its_numbers(found, code, named):
    now = classify("t", found)
    assert now.code == code and all(str(value) in now.reason for value in named)
    assert now.empty_table == (code == "bound-absent")


def test_a_backup_below_the_live_bound_guards_it_and_the_same_number_does_not():
    guarded = classify("t", rows(encode(W), encode(V)))
    assert guarded.guarded and (guarded.state, guarded.code, guarded.bound, guarded.backup) == (ACTIVE, None, W, None)
    assert not classify("t", rows(encode(V), encode(V))).guarded


def test_the_statements_are_atlasdbs_own_but_for_the_keyspace():
    assert selection("Orders") == (
        'SELECT column1, column2, value, ttl(value), writetime(value) AS written'
        ' FROM "Orders"."_timestamp" WHERE key=0x7473;'
    )
    assert invalidating("orders", Cells(encode(V), None, None)).replace('"orders".', "") == (
        "BEGIN UNLOGGED BATCH\n"
        'UPDATE "_timestamp" SET value=0x00 WHERE key=0x7473 AND column1=0x7473 AND column2=-1'
        " IF value=0x00000000000F6950;\n"
        'INSERT INTO "_timestamp" (key, column1, column2, value)'
        " VALUES (0x7473, 0x6F6C645473, -1, 0x00000000000F6950) IF NOT EXISTS;\n"
        "APPLY BATCH;"
    )


def test_a_guarded_restore_keeps_the_backup_and_an_opening_empties_it_whatever_the_bound_is():
    text = restoring("orders", Cells(b"\0", encode(V), None), W, guarded=True)
    backup = "WHERE key=0x7473 AND column1=0x6F6C645473 AND column2=-1 IF value=0x00000000000F6950;"
    assert f"SET value=0x00000000000F6950 {backup}" in text
    opened = opening("orders", Cells(encode(W), encode(V), None))
    assert opened == f"UPDATE {table_name('orders')} SET value=0x {backup}"


def test_a_restore_empties_the_backup_that_counted_in_the_same_batch():
    text = restoring("orders", Cells(b"\0", encode(V), None), W)
    assert text.count("\n") == 3
    assert "SET value=0x00000000002DEDD7 " in text
    assert "SET value=0x WHERE key=0x7473 AND column1=0x6F6C645473 AND column2=-1 IF value=0x00000000000F6950;" in text


@pytest.mark.parametrize(
    ("cells", "condition"),
    [
        (Cells(encode(V), None, None), "IF value=0x00000000000F6950;"),
        (Cells(encode(V), b"", None), "IF value=0x00000000000F6950;"),
        (Cells(None, None, None), "IF NOT EXISTS;"),
        (Cells(None, b"", None), "IF NOT EXISTS;"),
    ],
)
def test_a_live_or_missing_bound_is_raised_by_one_conditional_statement(cells, condition):
    text = restoring("orders", cells, W)
    assert text.endswith(condition)
    assert "BATCH" not in text


def test_a_repair_is_conditional_on_all_that_it_rests_on():
    text = repairing("orders", Cells(b"\0", None, encode(V)))
    assert [line.rpartition(" IF ")[2] for line in text.splitlines()[1:-1]] == [
        "value=0x00;",
        "NOT EXISTS;",
        "value=0x00000000000F6950;",
    ]
    assert classify("t", rows(b"\0", encode(V), encode(V))).backup == V
