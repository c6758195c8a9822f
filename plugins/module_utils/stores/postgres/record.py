# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a service on PostgreSQL: one row in the schema ``atlasdb_timelock`` of its own database.

Every function takes the cursor of an open transaction, so that an effect and its entry in the record are atomic.
"""

from __future__ import annotations

import json

from ...findings import Finding
from ...gate.epochs import require_guard
from ...proofs import Guard
from ...refusal import Refusal
from .. import lock
from ..record import HandoverRecord, RecordedRunState, RunLockHolder
from .attached_code import check_code_on_creation, require_no_code
from .roles import Catalog, CatalogRole, SqlRemedy
from .trusted_path import usual_search_path
from .withheld import query_rows_if_allowed

SCHEMA = "atlasdb_timelock"
_TABLE = f"{SCHEMA}.record"
_MAKE_TABLE = (
    f"CREATE TABLE IF NOT EXISTS {_TABLE}"
    " (bound pg_catalog.text PRIMARY KEY, epoch bigint NOT NULL, holder pg_catalog.jsonb,"
    " document pg_catalog.jsonb NOT NULL)"
)
LET_ALL_READ = (f"GRANT USAGE ON SCHEMA {SCHEMA} TO PUBLIC", f"GRANT SELECT ON {_TABLE} TO PUBLIC")
MAKE = (f"CREATE SCHEMA IF NOT EXISTS {SCHEMA}", _MAKE_TABLE, *LET_ALL_READ)
_RIGHTS_SQL = """
WITH ours (name) AS (VALUES (current_user), (%(keeper)s::name))
SELECT n.oid IS NOT NULL, EXISTS (SELECT FROM ours WHERE has_database_privilege(name, current_database(), 'CREATE')),
    ARRAY(
        SELECT wanted FROM unnest(ARRAY['USAGE', 'CREATE']) wanted WHERE (wanted = 'USAGE' OR c.oid IS NULL)
        AND NOT (SELECT bool_or(has_schema_privilege(name, n.oid, wanted)) FROM ours)
    ), ARRAY(
        SELECT wanted FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE']) wanted
        WHERE NOT (SELECT bool_or(has_table_privilege(name, c.oid, wanted)) FROM ours)
    )
FROM (SELECT 1) one LEFT JOIN pg_namespace n ON n.nspname = %(schema)s
LEFT JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = 'record' AND c.relkind = 'r'
"""
"""Nothing is lacked on what does not exist. Each right is asked for by itself: a list is true if any one is held."""


def making(cursor) -> list:
    """The statements by which an administrator makes the table for this login."""
    cursor.execute("SELECT quote_ident(current_user)")
    (user,) = cursor.fetchone()
    return [*MAKE, f"ALTER SCHEMA {SCHEMA} OWNER TO {user}", f"ALTER TABLE {_TABLE} OWNER TO {user}"]


def oid(cursor) -> int | None:
    """That of the table of records; None if there is none yet."""
    cursor.execute(
        "SELECT max(c.oid::bigint) FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
        " WHERE n.nspname = %s AND c.relname = 'record' AND c.relkind = 'r'",
        (SCHEMA,),
    )
    return cursor.fetchone()[0]


def get_write_rights(catalog: Catalog, remedy: SqlRemedy, keeper: CatalogRole | None = None) -> None:
    """Add to the ``remedy`` what lets the login keep a record here. It has, or gets, the rights of the ``keeper``."""
    (row,) = catalog.cursor.execute(_RIGHTS_SQL, {"schema": SCHEMA, "keeper": keeper and keeper.name}).fetchall()
    has_schema, may_make_schema, lacked_on_schema, lacked_on_table = row
    if not has_schema and not may_make_schema:
        owner, (_database, database_owner) = keeper or catalog.own_role(), catalog.read_database()
        remedy.add(f"CREATE SCHEMA IF NOT EXISTS {SCHEMA} AUTHORIZATION {owner.quoted}", database_owner, owner.oid)
    if (lacked_on_schema or lacked_on_table) and (schema := catalog.find_schema(SCHEMA)):
        remedy.grant(lacked_on_schema, schema, catalog.own_role())
        for table in catalog.list_tables(schema, "record"):
            remedy.grant(lacked_on_table, table, catalog.own_role())


def require_rights(cursor) -> None:
    """Raise Refusal ``kvs-denied`` unless the login may keep a record here. Writes nothing."""
    catalog = Catalog(cursor)
    remedy = SqlRemedy(catalog)
    get_write_rights(catalog, remedy)
    lock.require_rights(remedy.statements)


def check_creation(cursor) -> list[Finding]:
    """A refusal if the table of records is still to be made, and that could run a service's code. Writes nothing."""
    return [] if oid(cursor) else check_code_on_creation(cursor, SCHEMA, "record")


def _require_usable(cursor, to_write: bool) -> None:
    """Refuse unless the login may use the table, and that runs no service's code. The lock keeps triggers away."""
    require_rights(cursor)
    if to_write:
        cursor.execute(f"LOCK TABLE {_TABLE} IN ROW EXCLUSIVE MODE")
    require_no_code(cursor, SCHEMA, "record")


def read(cursor, key: str, keep: bool = False) -> HandoverRecord | None:
    """The record of the bound ``key``; with ``keep`` nobody else changes it before this transaction ends.

    Raises Refusal ``kvs-denied`` where there are records, and the login may not see them.
    """
    if not oid(cursor):
        return None
    _require_usable(cursor, to_write=keep)
    statement = f"SELECT epoch, holder, document FROM {_TABLE} WHERE bound = %s"
    cursor.execute(statement + (" FOR UPDATE" if keep else ""), (key,))
    row = cursor.fetchone()
    return HandoverRecord(*row) if row else None


def of_nodes(cursor, nodes: list) -> list:
    """The key, the last run and its outcome, of every record in this database that names one of ``nodes``."""
    if not oid(cursor):
        return []
    require_no_code(cursor, SCHEMA, "record")
    cursor.execute(
        "SELECT bound, coalesce(holder->>'run_id', document->'released'->>'run_id'), document->>'outcome'"
        f" FROM {_TABLE} WHERE document->'nodes' ?| %s::text[] ORDER BY 1",
        (nodes,),
    )
    return cursor.fetchall()


def take_lock(
    cursor, key: str, holder: RunLockHolder, service: str, take_over: str | None, above: int, planned: int | None,
    claim: lock.Claim | None,
) -> HandoverRecord:  # fmt: skip
    """See Store.take_lock."""
    if not oid(cursor):
        require_rights(cursor)
        for finding in check_creation(cursor):
            raise Refusal(finding.code, finding.found, finding.do)
        # Concurrent creation of the table would fail.
        query_rows_if_allowed(cursor, "SELECT pg_advisory_xact_lock(hashtext(%s))", (_TABLE,))
        # CREATE SCHEMA IF NOT EXISTS needs the CREATE right even if the schema exists.
        cursor.execute("SELECT to_regnamespace(%s) IS NULL", (SCHEMA,))
        (lacks_schema,) = cursor.fetchone()
        with usual_search_path(cursor):
            if lacks_schema:
                cursor.execute(f"CREATE SCHEMA {SCHEMA}")
            cursor.execute(_MAKE_TABLE)
    _require_usable(cursor, to_write=True)
    insert = f"INSERT INTO {_TABLE} (bound, epoch, document) VALUES (%s, 0, '{{}}') ON CONFLICT (bound) DO NOTHING"
    with usual_search_path(cursor):
        cursor.execute(insert, (key,))
    record = read(cursor, key, keep=True)
    if not lock.must_take(record, service, holder["run_id"], take_over, planned):
        return record
    after = lock.taken(record, holder, above, claim)
    _update(cursor, key, after)
    return read(cursor, key)


def note(cursor, key: str, guard: Guard | None, changes: RecordedRunState, release: bool) -> HandoverRecord:
    """See Store.note."""
    record = read(cursor, key, keep=True)
    if release and lock.is_released_by(record, guard):
        return record
    require_guard(record, guard)
    after = lock.noted(record, guard, changes, release)
    _update(cursor, key, after)
    return after


def _update(cursor, key: str, record: HandoverRecord) -> None:
    with usual_search_path(cursor):
        cursor.execute(
            f"UPDATE {_TABLE} SET epoch = %s, holder = %s, document = %s WHERE bound OPERATOR(pg_catalog.=) %s",
            (record.epoch, record.holder and json.dumps(record.holder), json.dumps(record.document), key),
        )
