# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lays out the table of the status, so that a row fits a terminal."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from .table import align_columns

TERMINAL_COLUMNS = 120
_SEE_BELOW = "see below"
_WIDEST_SHORT_DO = len("configure it")
"""Anything longer in the column DO names a refusal or a playbook, which also stands below the table."""


class StatusRow(NamedTuple):
    """The cells of one service. A column's heading is its field's name, in capitals."""

    service: str
    state: str
    configuration: str
    store: str
    timelock: str
    consistent: str
    up: str
    last_run: str
    do: str


def format_status_table(rows: Sequence[StatusRow]) -> list[str]:
    """Return the table as lines. If it is too wide, it lacks the columns that tell least. The JSON has them all."""
    columns = list(StatusRow._fields)
    for dispensable in _list_dispensable_columns(rows):
        if not _fits(rows, columns):
            columns.remove(dispensable)
    if not _fits(rows, columns):
        rows = [row._replace(do=_SEE_BELOW) if len(row.do) > _WIDEST_SHORT_DO else row for row in rows]
    return _format_columns(rows, columns)


def _fits(rows: Sequence[StatusRow], columns: Sequence[str]) -> bool:
    return max(map(len, _format_columns(rows, columns))) <= TERMINAL_COLUMNS


def _list_dispensable_columns(rows: Sequence[StatusRow]) -> list[str]:
    """The state, and the lines below the table, show what is amiss in each of these."""
    # A fresh timestamp is there because the operator has asked for it.
    has_fresh_timestamp = any(row.timelock.isdigit() for row in rows)
    return ["consistent", "last_run"] if has_fresh_timestamp else ["consistent", "timelock", "last_run"]


def _format_columns(rows: Sequence[StatusRow], columns: Sequence[str]) -> list[str]:
    headings = [column.replace("_", " ").upper() for column in columns]
    return align_columns([headings, *([getattr(row, column) for column in columns] for row in rows)])
