# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the code that a table's owner has attached to it. Such code runs with the rights of whoever uses the table.

That matters only if our login has rights that the owner lacks. SET ROLE is no cure, since the code can undo it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from ...findings import NOTE, Finding
from ...printable import brief
from ...refusal import Refusal
from ..interface import ANY_RUN, REJECTED
from .driver import Cursor

_TABLES = """
WITH RECURSIVE tree (oid) AS (
    SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = %s AND relname = %s
    UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = tree.oid
), tables AS (
    SELECT c.oid, relkind, relowner, relacl, relispartition FROM pg_class c JOIN tree ON tree.oid = c.oid
)"""
_IS_THEIRS_SQL = f"""{_TABLES}
SELECT FROM tables WHERE NOT pg_has_role(relowner, session_user, 'MEMBER') OR EXISTS (
    SELECT FROM aclexplode(relacl) WHERE privilege_type = 'TRIGGER' AND grantee <> relowner
    AND (SELECT rolsuper OR rolcreaterole FROM pg_roles WHERE rolname = session_user)
)"""
"""Whether a role with fewer rights than ours can attach code."""

_ATTACHED_SQL = f"""{_TABLES}, parts (class, oid, runs_on_write) AS (
    SELECT 'pg_rewrite'::regclass, r.oid, true FROM pg_rewrite r JOIN tables t ON ev_class = t.oid AND relkind <> 'v'
    UNION SELECT 'pg_attrdef', d.oid, true FROM pg_attrdef d JOIN tables t ON adrelid = t.oid
    UNION SELECT 'pg_constraint', k.oid, true FROM pg_constraint k JOIN tables t
        ON (conrelid = t.oid AND contype IN ('c', 'x')) OR (confrelid = t.oid AND conrelid <> t.oid)
    UNION SELECT 'pg_class', indexrelid, false FROM pg_index JOIN tables t ON indrelid = t.oid
    UNION SELECT 'pg_statistic_ext', s.oid, false FROM pg_statistic_ext s JOIN tables t ON stxrelid = t.oid
    UNION SELECT 'pg_class', oid, false FROM tables
), judged AS (
    -- The planner evaluates what it can of an index, statistics or a partition key. pg_depend omits what is built in.
    SELECT parts.*, NOT runs_on_write AND EXISTS (
        SELECT FROM pg_depend WHERE classid = class AND objid = parts.oid AND objsubid = 0
        AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass)
    ) AS runs_on_read FROM parts
)
SELECT pg_describe_object(class, oid, 0), runs_on_read FROM judged WHERE runs_on_write OR runs_on_read
UNION SELECT pg_describe_object('pg_class'::regclass, oid, 0), true FROM tables WHERE relkind IN ('v', 'f')
UNION SELECT 'partition key of the ' || pg_describe_object('pg_class'::regclass, inhparent, 0), false
    FROM pg_inherits JOIN tables t ON inhrelid = t.oid AND relispartition
UNION SELECT format('type %%s of the column %%I', atttypid::regtype, attname), attname IN ('row_name', 'ts')
    FROM pg_attribute JOIN tables t ON attrelid = t.oid JOIN pg_type y ON y.oid = atttypid
    WHERE typnamespace <> 'pg_catalog'::regnamespace
UNION SELECT pg_describe_object('pg_trigger'::regclass, g.oid, 0), false
    FROM pg_trigger g JOIN tables t ON tgrelid = t.oid JOIN pg_proc p ON p.oid = tgfoid
    WHERE NOT tgisinternal AND tgenabled <> 'D'
    AND NOT (prosecdef AND tgqual IS NULL AND pg_has_role(proowner, session_user, 'MEMBER'))
ORDER BY 1
"""


class _Code(NamedTuple):
    name: str
    runs_on_read: bool


def _find(cursor: Cursor, schema: str | None, table: str) -> list[_Code]:
    if not cursor.execute(_IS_THEIRS_SQL, (schema, table)).rowcount:
        return []
    return [_Code(*row) for row in cursor.execute(_ATTACHED_SQL, (schema, table)).fetchall()]


def _describe(cursor: Cursor, found: Iterable[_Code]) -> str:
    names = brief(", ".join(f"the {code.name}" for code in found))
    return f"Another role could run code as the login {cursor.connection.info.user}, through {names}."


def require_no_code(cursor: Cursor, schema: str | None, table: str, only_reads: bool = False) -> None:
    """Raise Refusal ``kvs-rejected`` if a statement on the ``table`` could run its owner's code with our rights."""
    if found := [code for code in _find(cursor, schema, table) if code.runs_on_read or not only_reads]:
        do = "Find out who added that, and remove it. Or connect as the table's owner, if you need no fence."
        raise Refusal(REJECTED, f"The run does not use {schema}.{table}. {_describe(cursor, found)}", do)


def check_code_on_writes(cursor: Cursor, schema: str | None, table: str) -> list[Finding]:
    """Return a note on what a write to the service's own ``table`` runs. It may be an audit that has always worked."""
    found = _find(cursor, schema, table)
    text = f"A run writes to {schema}.{table}, if only as a test. {_describe(cursor, found)}"
    do = "Before the run, read that code, or connect as the table's owner."
    return [Finding("", text, do, NOTE, ANY_RUN)] if found else []
