# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the names in our statements from meaning anything but PostgreSQL's own functions, operators and types.

The service's login may define any of those in its schema, and we may be an administrator. So every transaction pins its
search path. The database's own triggers may rely on the login's usual one.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from .driver import Cursor

PIN_PATH_SQL = "SET LOCAL search_path = pg_catalog, pg_temp"
USUAL_PATH_SQL = "SET LOCAL search_path TO DEFAULT"


@contextmanager
def usual_search_path(cursor: Cursor) -> Iterator[None]:
    """Unpin the path for statements that may fire triggers. They must give the schema of every name, operators too."""
    cursor.execute(USUAL_PATH_SQL)
    yield
    cursor.execute(PIN_PATH_SQL)
