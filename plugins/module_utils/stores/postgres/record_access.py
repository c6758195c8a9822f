# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the record's schema from breaking the backups, restores and tools of the database's other users.

pg_dump fails at a table that it may not read, and a restore at an owner that it may not name. So every login may read
the record, which has no secret, and the record belongs to the owner of the timestamp table. Grants to single logins
would miss those that are made later, and keep the others from being dropped.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ...findings import NOTE, Finding
from ...printable import brief
from ..interface import ANY_RUN, THE_STORE
from .attached_code import may_give_to_service
from .driver import Cursor
from .record import LET_ALL_READ, SCHEMA
from .replayed_locks import may_standby_replay_locks
from .roles import Catalog, SqlRemedy
from .withheld import execute_if_accepted, query_rows_if_allowed

_ACCESS_SQL = """
SELECT ARRAY(
    SELECT rolname::text FROM pg_roles r WHERE rolcanlogin AND has_table_privilege(r.oid, bound.oid, 'SELECT')
    AND NOT (has_schema_privilege(r.oid, n.oid, 'USAGE') AND has_table_privilege(r.oid, c.oid, 'SELECT')) ORDER BY 1),
  n.nspacl IS NULL OR c.relacl IS NULL,
  c.oid IS NOT NULL,
  quote_ident(pg_get_userbyid(bound.relowner)),
  (n.nspowner <> bound.relowner OR c.relowner <> bound.relowner)
    AND pg_has_role(n.nspowner, bound.relowner, 'USAGE') AND pg_has_role(c.relowner, bound.relowner, 'USAGE')
    AND NOT EXISTS (
      SELECT FROM pg_class other JOIN pg_attribute ON attrelid = other.oid AND attname LIKE '%%last_allocated'
      WHERE other.relkind = 'r' AND other.relname LIKE '%%_timestamp' AND other.relowner <> bound.relowner),
  pg_has_role(n.nspowner, 'USAGE') AND pg_has_role(coalesce(c.relowner, n.nspowner), 'USAGE'),
  has_database_privilege(bound.relowner, current_database(), 'CREATE'),
  n.nspowner::bigint, c.relowner::bigint, bound.relowner::bigint
FROM pg_class bound LEFT JOIN pg_namespace n ON n.nspname = %s
LEFT JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = 'record' WHERE bound.oid = %s::oid
"""


class _Access(NamedTuple):
    """Who may read the record, and who owns it. The name of ``owner`` is quoted for SQL."""

    locked_out: list[str]
    """The logins that may read the timestamp table, but not the record."""
    has_default_rights: bool
    """Whether nobody has chosen the record's readers."""
    has_table: bool
    owner: str
    """The owner of the timestamp table."""
    needs_owner: bool | None
    """Whether the record can go to ``owner``: its present owner keeps its rights, and no other service has a claim."""
    may_grant: bool | None
    may_owner_make_schema: bool
    schema_owner_oid: int | None
    table_owner_oid: int | None
    owner_oid: int

    @property
    def change_owner_sql(self) -> list[str]:
        return [f"ALTER SCHEMA {SCHEMA} OWNER TO {self.owner}", f"ALTER TABLE {SCHEMA}.record OWNER TO {self.owner}"]


def _read_access(cursor: Cursor, oid: int | None) -> _Access | None:
    rows = query_rows_if_allowed(cursor, _ACCESS_SQL, (SCHEMA, oid))
    if not rows:
        return None
    access = _Access(*rows[0])
    if access.needs_owner and not may_give_to_service(cursor, SCHEMA, "record"):
        return access._replace(needs_owner=False)
    return access


def share_record(cursor: Cursor, oid: int | None, is_new: bool) -> None:
    """Give the record its readers, and the owner of the timestamp table ``oid``, as far as the database allows."""
    access = _read_access(cursor, oid)
    if is_new or (access and (access.locked_out or access.has_default_rights)):
        execute_if_accepted(cursor, *LET_ALL_READ)
    # A change of the owner takes an exclusive lock, which must wait for no backup, here or on a standby.
    if access and access.needs_owner and access.may_grant and (is_new or not may_standby_replay_locks(cursor)):
        execute_if_accepted(cursor, f"LOCK TABLE {SCHEMA}.record NOWAIT", *access.change_owner_sql)


def check_record_access(cursor: Cursor, oid: int | None) -> list[Finding]:
    """Return notes on the backups and restores that the record hinders, with what mends them. Writes nothing."""
    access = _read_access(cursor, oid)
    if access is None:
        return []
    findings = []
    catalog = Catalog(cursor)
    database, database_owner = catalog.read_database()
    present_owners = list(filter(None, (access.schema_owner_oid, access.table_owner_oid)))
    if access.locked_out and (access.has_table or not access.may_grant):
        logins = brief(", ".join(access.locked_out))
        found = f"pg_dump of this database fails for {logins}, for lack of read access to the schema {SCHEMA}."
        if not access.has_table:
            found = f"After the first run, {found}"
        grants = LET_ALL_READ if access.has_table else LET_ALL_READ[:1]
        do = f"As a database administrator, run: {_spell(catalog, grants, present_owners)}."
        do += " The next run that takes the service's lock tries that itself." if access.may_grant else ""
        findings.append(Finding("", found, do, NOTE, THE_STORE))
    if access.needs_owner:
        found = f"The login {access.owner} cannot restore a dump of this database: it does not own the schema {SCHEMA}."
        change = _spell(catalog, access.change_owner_sql, [*present_owners, access.owner_oid, database_owner])
        do = f"As a database administrator, while no backup runs, run: {change}."
        findings.append(Finding("", found, do, NOTE, THE_STORE))
    if not access.may_owner_make_schema:
        found = f"A run adds the schema {SCHEMA}, which {access.owner} may not create when it restores a dump."
        grant = _spell(catalog, [f"GRANT CREATE ON DATABASE {database} TO {access.owner}"], [database_owner])
        do = f"If that login restores dumps, run: {grant}."
        findings.append(Finding("", found, do, NOTE, ANY_RUN))
    return [one.copy_with(found=f"{one.found} The run is not affected.") for one in findings]


def _spell(catalog: Catalog, statements: Sequence[str], needed_roles: list[int]) -> str:
    remedy = SqlRemedy(catalog)
    for statement in statements:
        remedy.add(statement, *needed_roles)
    return "; ".join(remedy.statements)
