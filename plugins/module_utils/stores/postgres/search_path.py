# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the schemas in which a service's sessions look for tables, whichever login we connect with.

The server derives them from settings and from the rights of the service's role. Any login can read both.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from .settings import of_server, settings_of

if TYPE_CHECKING:
    from psycopg import Cursor

_ELEMENT = re.compile(r'\s*(?:"((?:[^"]|"")*)"|([^\s",]+))\s*(?:,|\Z)')


def schemas_of(cursor: Cursor, login: str, at_start: str | None) -> list[str] | None:
    """The schemas that the search path of ``login`` leads to, in its order; None where nobody can tell.

    ``at_start`` is the search path that the service itself asks for when it connects, or None. It wins over what is set
    for the role, for the database and in the server's configuration. An empty string means unknown.
    """
    if at_start == "":
        return None
    of_login = settings_of(cursor, login)
    if of_login is None and at_start is None:
        return None
    settings = of_login or {}
    path = settings.get("search_path") if at_start is None else at_start
    path = of_server(cursor, "search_path") if path is None else path
    role = _role(cursor, login, settings.get("role", "none"))
    if path is None or role is None:
        return None
    cursor.execute(
        "SELECT n.nspname FROM unnest(%s::text[]) WITH ORDINALITY wanted (name, place)"
        " JOIN pg_namespace n ON n.nspname = (CASE wanted.name WHEN '$user' THEN %s ELSE wanted.name END)::name"
        " WHERE has_schema_privilege(%s, n.oid, 'USAGE') ORDER BY wanted.place",
        (elements(path), role, role),
    )
    return list(dict.fromkeys(schema for (schema,) in cursor.fetchall()))


def elements(path: str) -> list[str]:
    """The names in a search path as PostgreSQL reads them: without quotes they are folded to lower case."""
    return [
        quoted.replace('""', '"') if bare == "" else bare.encode().lower().decode()
        for quoted, bare in _ELEMENT.findall(path)
    ]


def _role(cursor: Cursor, login: str, wanted: str) -> str | None:
    """The effective role of ``login``, whose ``role`` setting is ``wanted``; None if there is no such login."""
    cursor.execute(
        "SELECT coalesce((SELECT other.rolname FROM pg_roles other WHERE other.rolname = %s AND pg_has_role(me.oid,"
        " other.oid, CASE WHEN current_setting('server_version_num')::int < 160000 THEN 'MEMBER' ELSE 'SET' END)),"
        " me.rolname) FROM pg_roles me WHERE me.rolname = %s",
        (wanted, login),
    )
    found = cursor.fetchone()
    return found[0] if found else None
