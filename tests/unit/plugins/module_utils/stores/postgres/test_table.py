# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What rows and columns of the timestamp table mean, whatever they are."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import MAX_LONG, StoreState
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.table import Place, choose, classify
from hypothesis import given, strategies as st

LIVE, LEGACY = "last_allocated", "legacy_last_allocated"
VALUES = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-(2**70), 2**70),
    st.decimals(),
    st.floats(),
    st.text(max_size=3),
    st.integers(0, 2**62),
)
COLUMNS = st.lists(st.sampled_from([LIVE, LEGACY, "other", "LAST_ALLOCATED"]), max_size=4, unique=True)


@st.composite
def tables(draw):
    columns = draw(COLUMNS)
    return columns, draw(st.lists(st.tuples(*[VALUES for _column in columns]), max_size=3))


@given(tables())
def test_a_number_is_only_reported_when_there_is_exactly_one_and_it_is_that_one(table):
    columns, rows = table
    state = classify("public._timestamp", columns, rows)
    assert isinstance(state, StoreState)
    assert bool(state.code) == bool(state.reason)
    reported = state.bound if state.bound is not None else state.backup
    if state.guarded:
        (row,) = rows
        assert (row[columns.index(LIVE)], row[columns.index(LEGACY)]) == (state.bound, None)
        assert (state.state, state.code) == ("active", None)
        return
    if reported is None:
        assert state.code
        return
    (kept,) = [column for column in columns if column in (LIVE, LEGACY)]
    (row,) = rows
    value = row[columns.index(kept)]
    assert not isinstance(value, (bool, float, str))
    assert value == reported
    assert -MAX_LONG - 1 <= reported <= MAX_LONG
    assert state.state == ("active" if kept == LIVE else "invalidated")
    assert (state.bound is None) != (state.backup is None)


def test_a_second_column_without_a_value_guards_a_live_bound_and_any_other_is_ambiguous():
    def guarded(columns, *rows):
        state = classify("t", columns, rows)
        assert (state.state, state.code) == (("active", None) if state.guarded else ("ambiguous", "bound-ambiguous"))
        return state.bound if state.guarded else None

    assert guarded([LIVE, LEGACY], (7, None)) == 7
    assert guarded([LEGACY, LIVE], (None, 7)) == 7
    assert guarded([LIVE, LEGACY], (7, 5)) is None
    assert guarded([LIVE, LEGACY], (None, 7)) is None
    assert guarded([LIVE, LEGACY], (7, None), (7, None)) is None
    assert guarded([LIVE, LEGACY]) is None
    marked = [classify("t", [LIVE, LEGACY], [(7, copy)], is_marked=True).guarded for copy in (None, 5, 7, 8, "7")]
    assert marked == [True, True, True, False, False]


@given(
    st.dictionaries(st.sampled_from("abc"), st.sampled_from("rpvmf")), st.lists(st.sampled_from("abcd"), unique=True)
)
def test_a_table_is_only_used_where_the_service_finds_it_first(kinds, schemas):
    found = [(schema, 16384 + number, kind) for number, (schema, kind) in enumerate(sorted(kinds.items()))]
    place = choose("_timestamp", found, schemas, "orders")
    if schemas and kinds.get(schemas[0]) == "r":
        assert (place.problem, (place.schema, place.oid, "r") in found) == (None, True)
        assert place.schema == schemas[0]
    else:
        assert place.problem.code


def test_the_only_table_is_the_one_where_nobody_knows_where_the_service_looks():
    assert choose("_timestamp", [("b", 16384, "r")], None, "orders") == Place("b", 16384)
    assert choose("_timestamp", [("b", 16384, "v")], None, "orders").problem.code == "bound-ambiguous"
    assert choose("_timestamp", [], None, "orders").problem.code == "bound-absent"


def test_extra_columns_do_not_hide_the_one_that_counts():
    assert classify("t", ["note", LIVE], [("x", 7)]).bound == 7
