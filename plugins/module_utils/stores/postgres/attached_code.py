# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the code of a service that a statement on a table would run. It runs with the rights of whoever uses the table.

That matters only if our login has rights that the service lacks. SET ROLE is no cure, since the code can undo it.
A trigger whose function the service cannot change is the site's own, such as an audit. It may run, unless its source
names something that the service has made.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from ...findings import Finding
from ...printable import brief
from ...refusal import Refusal
from ..interface import ANY_RUN, REJECTED
from .driver import Cursor
from .trusted_path import usual_search_path

_TABLES = """
WITH RECURSIVE tree (oid) AS (
    SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE nspname = %(schema)s AND relname = %(table)s
    UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = tree.oid
), tables AS (
    SELECT c.oid, relkind, relowner, relacl, relispartition FROM pg_class c JOIN tree ON tree.oid = c.oid
)"""

_LESSER_ROLES_SQL = f"""{_TABLES}, me AS (
    SELECT oid, rolsuper, rolsuper OR rolcreaterole AS is_administrator FROM pg_roles WHERE rolname = session_user
), bounds AS (
    SELECT relowner, relacl FROM pg_class c WHERE relkind = 'r' AND relname LIKE '%%_timestamp'
    AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname LIKE '%%last_allocated')
), candidates (role, can_attach) AS (
    SELECT relowner, true FROM tables
    UNION SELECT grantee, true FROM me, tables, aclexplode(relacl) WHERE privilege_type = 'TRIGGER' AND is_administrator
    UNION SELECT relowner, false FROM bounds
    UNION SELECT grantee, false FROM me, bounds, aclexplode(relacl) WHERE privilege_type = 'UPDATE' AND is_administrator
)
SELECT r.oid::bigint, can_attach FROM me, candidates JOIN pg_roles r ON role IN (r.oid, 0)  -- 0 is PUBLIC.
WHERE NOT pg_has_role(r.oid, me.oid, 'MEMBER') AND CASE
    WHEN me.rolsuper THEN true
    -- A hosted database's administrator is no superuser. It counts only if it is a service itself.
    WHEN r.rolcreaterole THEN is_administrator AND r.oid IN (SELECT relowner FROM bounds)
    WHEN is_administrator THEN true
    -- A login that is only a member of that role has nothing that the role lacks.
    ELSE NOT pg_has_role(me.oid, r.oid, 'MEMBER') OR EXISTS (
        SELECT FROM pg_auth_members WHERE member = me.oid AND NOT pg_has_role(r.oid, roleid, 'MEMBER')
    )
END
"""
"""The services, and the roles that can attach code to the table, as far as they have fewer rights than we have."""

_THEIR_OWNERS = """
SELECT o.oid FROM pg_roles o, unnest(%(lesser)s::oid[]) lesser WHERE NOT pg_has_role(o.oid, session_user, 'MEMBER')
AND (pg_has_role(lesser, o.oid, 'MEMBER') OR (pg_has_role(o.oid, lesser, 'MEMBER') AND NOT o.rolcreaterole))
"""
"""The roles whose objects a lesser role can change, and its other logins, such as the new one of a fence."""

_CALLS_CODE = """(
    EXISTS (
        SELECT FROM regexp_matches(expression::text, ':funcid ([0-9]+)', 'g') called
        JOIN pg_proc ON pg_proc.oid = called[1]::oid
        WHERE provolatile <> 'i' AND proname NOT IN ('now', 'clock_timestamp', 'nextval', 'timestamp', 'timestamptz')
    ) OR EXISTS (
        -- pg_depend omits what is built in.
        SELECT FROM pg_depend WHERE classid = class AND objid = parts.oid AND objsubid = 0
        AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass)
        AND refobjid IS DISTINCT FROM trigger_function
    )
)"""
"""Whether a part uses more than those functions of PostgreSQL's own that only compute, or tell the time."""

_ATTACHED_SQL = f"""{_TABLES}, parts (class, oid, expression, trigger_function, runs_on_read) AS (
    SELECT 'pg_attrdef'::regclass, d.oid, adbin::text, NULL::oid, false
        FROM pg_attrdef d JOIN tables t ON adrelid = t.oid
    UNION SELECT 'pg_constraint', k.oid, conbin::text, NULL, false
        FROM pg_constraint k JOIN tables t ON conrelid = t.oid AND contype = 'c'
    UNION SELECT 'pg_trigger', g.oid, tgqual::text, tgfoid, false
        FROM pg_trigger g JOIN tables t ON tgrelid = t.oid WHERE NOT tgisinternal AND tgenabled <> 'D'
    -- The planner evaluates what it can of an index, statistics or a partition key.
    UNION SELECT 'pg_class', indexrelid, NULL, NULL, true FROM pg_index JOIN tables t ON indrelid = t.oid
    UNION SELECT 'pg_statistic_ext', s.oid, NULL, NULL, true FROM pg_statistic_ext s JOIN tables t ON stxrelid = t.oid
    UNION SELECT 'pg_class', oid, NULL, NULL, true FROM tables
)
SELECT pg_describe_object(class, oid, 0), runs_on_read FROM parts WHERE {_CALLS_CODE}
UNION SELECT pg_describe_object('pg_rewrite'::regclass, r.oid, 0), false
    FROM pg_rewrite r JOIN tables t ON ev_class = t.oid AND relkind <> 'v'
UNION SELECT pg_describe_object('pg_constraint'::regclass, k.oid, 0), false FROM pg_constraint k JOIN tables t
    ON (conrelid = t.oid AND contype = 'x') OR (confrelid = t.oid AND conrelid <> t.oid)
UNION SELECT pg_describe_object('pg_class'::regclass, oid, 0), true FROM tables WHERE relkind IN ('v', 'f')
UNION SELECT 'partition key of the ' || pg_describe_object('pg_class'::regclass, inhparent, 0), false
    FROM pg_inherits JOIN tables t ON inhrelid = t.oid AND relispartition
UNION SELECT format('type %%s of the column %%I', atttypid::regtype, attname), attname IN ('row_name', 'ts')
    FROM pg_attribute JOIN tables t ON attrelid = t.oid JOIN pg_type y ON y.oid = atttypid
    WHERE typnamespace <> 'pg_catalog'::regnamespace
ORDER BY 1
"""
"""All but the functions of triggers. PostgreSQL does not record who has attached these, so none is the site's."""

_TRIGGERS_SQL = f"""{_TABLES}
SELECT pg_describe_object('pg_trigger'::regclass, g.oid, 0), proowner IN ({_THEIR_OWNERS}),
    CASE WHEN prosecdef THEN '' ELSE concat_ws(' ', prosrc, proconfig, encode(tgargs, 'escape')) END
FROM pg_trigger g JOIN tables t ON tgrelid = t.oid JOIN pg_proc p ON p.oid = tgfoid
WHERE NOT tgisinternal AND tgenabled <> 'D' ORDER BY 1
"""
"""Each trigger's name, whether it is a service's, and its source. A SECURITY DEFINER passes on no right of ours."""

_CREATION_TRIGGERS_SQL = f"""
SELECT pg_describe_object('pg_event_trigger'::regclass, e.oid, 0), proowner IN ({_THEIR_OWNERS}),
    concat_ws(' ', prosrc, proconfig)
FROM pg_event_trigger e JOIN pg_proc p ON p.oid = evtfoid
WHERE evtenabled IN ('O', 'A') AND evtevent IN ('ddl_command_start', 'ddl_command_end')
AND (evttags IS NULL OR evttags && ARRAY['CREATE TABLE', 'CREATE SCHEMA']) ORDER BY 1
"""
"""The same for the event triggers that fire when a table is made. Any of them may attach what it names to the table."""

_NAMED_SQL = f"""
WITH named (class, oid, namespace, owner, source, relation) AS (
    SELECT 'pg_proc'::regclass, oid, pronamespace, proowner,
        CASE WHEN prosecdef THEN '' ELSE concat_ws(' ', prosrc, proconfig) END, NULL::text
        FROM pg_proc WHERE proname = ANY(%(words)s::name[])
    UNION SELECT 'pg_operator', oid, oprnamespace, oprowner, '', NULL
        FROM pg_operator WHERE strpos(%(source)s, oprname::text) > 0
    UNION SELECT 'pg_type', oid, typnamespace, typowner, '', NULL
        FROM pg_type WHERE typname = ANY(%(words)s::name[]) AND typtype = 'd'
    UNION SELECT 'pg_cast', c.oid, NULL, proowner, '', NULL FROM pg_cast c JOIN pg_proc p ON p.oid = castfunc
        JOIN pg_type y ON y.oid = castsource WHERE typname = %(table)s
    UNION SELECT 'pg_class', oid, relnamespace, NULL, '', relname::text
        FROM pg_class WHERE relname = ANY(%(words)s::name[]) AND relkind IN ('r', 'p', 'v', 'f')
)
SELECT pg_describe_object(class, named.oid, 0), owner IN ({_THEIR_OWNERS}), source, nspname, relation
FROM named LEFT JOIN pg_namespace n ON n.oid = namespace
WHERE namespace IS NULL OR (nspname <> 'pg_catalog' AND nspname = ANY(%(path)s::name[] || %(words)s::name[]))
ORDER BY 1
"""
"""What the words of a function's source may mean, in the schemas that it names and in those of the search path."""

_BARE_NAME = re.compile(r"[^\W\d][\w$]*")
_QUOTED_NAME = re.compile(r'"((?:[^"]|"")+)"')
_REMOVE_ADVICE = "Find out who added that, and remove it. Or connect as the table's owner, if you need no fence."


class CodeOnWrites(NamedTuple):
    """The ``names`` of a service's code as text, if any, and the oids of the roles with fewer rights than ours."""

    names: str
    lesser_roles: list[int]


class _Code(NamedTuple):
    name: str
    runs_on_read: bool = False


class _Search:
    """One search for a service's code. It follows the site's triggers into what they name, and visits nothing twice."""

    def __init__(self, cursor: Cursor, only_reads: bool = False) -> None:
        self._cursor = cursor
        self._only_reads = only_reads
        self._seen_tables: set[tuple[str | None, str]] = set()
        self._seen_sources = {""}

    def in_table(self, schema: str | None, table: str, is_services: bool = False) -> list[_Code]:
        """Return the code that the table would run. With ``is_services``, judge it as if a service owned it."""
        if (schema, table) in self._seen_tables:
            return []
        self._seen_tables.add((schema, table))
        values, can_attach = self._read_lesser_roles(schema, table)
        if not values["lesser"]:
            return []
        found = []
        if can_attach or is_services:
            found = [_Code(*row) for row in self._cursor.execute(_ATTACHED_SQL, values).fetchall()]
        if self._only_reads:
            return [code for code in found if code.runs_on_read]
        return found + self._in_triggers(_TRIGGERS_SQL, values)

    def in_creation(self, schema: str, table: str) -> list[_Code]:
        """Return the code that event triggers would run, or attach, when the table is made."""
        values, _can_attach = self._read_lesser_roles(schema, table)
        return self._in_triggers(_CREATION_TRIGGERS_SQL, values) if values["lesser"] else []

    def _read_lesser_roles(self, schema: str | None, table: str) -> tuple[dict[str, object], bool]:
        """Return the parameters for queries on the table, and whether a lesser role can attach code to it."""
        values: dict[str, object] = {"schema": schema, "table": table}
        roles = self._cursor.execute(_LESSER_ROLES_SQL, values).fetchall()
        values["lesser"] = [oid for oid, _can_attach in roles]
        return values, any(can_attach for _oid, can_attach in roles)

    def _in_triggers(self, query: str, values: dict[str, object]) -> list[_Code]:
        found = []
        for trigger, is_theirs, source in self._cursor.execute(query, values).fetchall():
            if is_theirs:
                found.append(_Code(trigger))
            else:
                found += [_Code(f"{code.name} (by the {trigger})") for code in self._in_source(source, values)]
        return found

    def _in_source(self, source: str, values: dict[str, object]) -> list[_Code]:
        if source in self._seen_sources:
            return []
        self._seen_sources.add(source)
        with usual_search_path(self._cursor):
            ((path,),) = self._cursor.execute("SELECT pg_catalog.current_schemas(false)").fetchall()
        named = self._cursor.execute(_NAMED_SQL, {**values, "source": source, "words": _words(source), "path": path})
        found = []
        for name, is_theirs, its_source, schema, table in named.fetchall():
            if table:
                found += self.in_table(schema, table)
            elif is_theirs:
                found.append(_Code(name))
            else:
                found += self._in_source(its_source, values)
        return found


def _words(function_body: str) -> list[str]:
    """Return all that may be a name in the ``function_body``, also within its strings: they may be statements."""
    bare = _BARE_NAME.findall(function_body)
    folded = [word.encode().lower().decode() for word in bare]
    quoted = [name.replace('""', '"') for name in _QUOTED_NAME.findall(function_body)]
    return sorted({*bare, *folded, *quoted})


def _list_names(found: Iterable[_Code]) -> str:
    return brief(", ".join(f"the {code.name}" for code in found))


def _describe(cursor: Cursor, found: Iterable[_Code]) -> str:
    return f"Another role could run code as the login {cursor.connection.info.user}, through {_list_names(found)}."


def require_no_code(cursor: Cursor, schema: str | None, table: str, only_reads: bool = False) -> None:
    """Raise Refusal ``kvs-rejected`` if a statement on the ``table`` could run a service's code with our rights."""
    if found := _Search(cursor, only_reads).in_table(schema, table):
        raise Refusal(REJECTED, f"The run does not use {schema}.{table}. {_describe(cursor, found)}", _REMOVE_ADVICE)


def check_code_on_creation(cursor: Cursor, schema: str, table: str) -> list[Finding]:
    """Return a refusal if making the ``table``, or using what stands in its place, could run a service's code."""
    search = _Search(cursor)
    found = search.in_table(schema, table) + search.in_creation(schema, table)
    text = f"The run does not create {schema}.{table}. {_describe(cursor, found)}"
    do = "If that code is the site's own, make an administrator its owner. Otherwise remove it."
    return [Finding(REJECTED, text, do, concerns=ANY_RUN)] if found else []


def may_give_to_service(cursor: Cursor, schema: str, table: str) -> bool:
    """Return whether we could still use the ``table`` if a service owned it, and so could have attached all of it."""
    return not _Search(cursor).in_table(schema, table, is_services=True)


def find_code_on_writes(cursor: Cursor, schema: str | None, table: str) -> CodeOnWrites:
    """Return the service's code that a write to its own ``table`` runs. It may be an audit that has always worked."""
    found = _Search(cursor).in_table(schema, table)
    roles = cursor.execute(_LESSER_ROLES_SQL, {"schema": schema, "table": table}).fetchall() if found else []
    return CodeOnWrites(_list_names(found), [oid for oid, _can_attach in roles])
