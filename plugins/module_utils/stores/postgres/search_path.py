# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the schemas in which a service's sessions look for tables, whichever login we connect with.

The server derives them from settings and from the rights of the service's role. Any login can read both.
"""

from __future__ import annotations

import re

from .driver import Cursor
from .settings import read_login_settings, read_server_setting

_SEARCH_PATH_ENTRY = re.compile(r'\s*(?:"((?:[^"]|"")*)"|([^\s",]+))\s*(?:,|\Z)')


def resolve_search_path(cursor: Cursor, login: str, client_path: str | None) -> list[str] | None:
    """Return the usable schemas in the search path of ``login``, in their order; None if they cannot be determined.

    ``client_path`` is the search path that the service itself asks for when it connects, or None. It wins over what is
    set for the role, for the database and in the server's configuration. An empty string means unknown.
    """
    if client_path == "":
        return None
    login_settings = read_login_settings(cursor, login)
    if login_settings is None and client_path is None:
        return None
    settings = login_settings or {}
    path = settings.get("search_path") if client_path is None else client_path
    path = read_server_setting(cursor, "search_path") if path is None else path
    role = find_effective_role(cursor, login, settings.get("role", "none"))
    if path is None or role is None:
        return None
    cursor.execute(
        "SELECT n.nspname FROM unnest(%s::text[]) WITH ORDINALITY wanted (name, place)"
        " JOIN pg_namespace n ON n.nspname = (CASE wanted.name WHEN '$user' THEN %s ELSE wanted.name END)::name"
        " WHERE has_schema_privilege(%s, n.oid, 'USAGE') ORDER BY wanted.place",
        (split_search_path(path), role, role),
    )
    return list(dict.fromkeys(schema for (schema,) in cursor.fetchall()))


def split_search_path(path: str) -> list[str]:
    """Split a search path into schema names as PostgreSQL does: unquoted ones are folded to lower case."""
    return [
        quoted.replace('""', '"') if bare == "" else bare.encode().lower().decode()
        for quoted, bare in _SEARCH_PATH_ENTRY.findall(path)
    ]


def find_effective_role(cursor: Cursor, login: str, wanted: str) -> str | None:
    """Return the PostgreSQL role that sessions of ``login`` act as; None if there is no such login.

    ``wanted`` is the login's ``role`` setting.
    """
    cursor.execute(
        "SELECT coalesce((SELECT other.rolname FROM pg_roles other WHERE other.rolname = %s AND pg_has_role(me.oid,"
        " other.oid, CASE WHEN current_setting('server_version_num')::int < 160000 THEN 'MEMBER' ELSE 'SET' END)),"
        " me.rolname) FROM pg_roles me WHERE me.rolname = %s",
        (wanted, login),
    )
    row = cursor.fetchone()
    return row[0] if row else None
