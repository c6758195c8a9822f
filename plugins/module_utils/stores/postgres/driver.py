# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of psycopg, or None without it. PostgresConnection refuses then, before any other code uses them."""

from __future__ import annotations

try:
    import psycopg
    from psycopg import Cursor, errors, sql
except ImportError:
    psycopg = Cursor = errors = sql = None  # type: ignore[assignment,misc]

__all__ = ["Cursor", "errors", "psycopg", "sql"]
