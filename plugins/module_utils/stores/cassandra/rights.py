# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A login's rights on a Cassandra cluster that enforces them, and the statements that grant the missing ones."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from ...refusal import Refusal
from .connection import CassandraConnection, NotUnderstood
from .row import RECORD_KEYSPACE, TABLE, quoted
from .sessions import CLIENTS_TABLE

_WRITING = ("SELECT", "MODIFY")
_USING = (*_WRITING, "CREATE", "ALTER", "DROP")
"""The rights that AtlasDB needs on its keyspace."""

_EVERY = "<all keyspaces>"


@dataclass(frozen=True)
class Resource:
    """A resource: ``name`` is its form in GRANT and REVOKE; ``on`` lists it and its parents as in LIST PERMISSIONS."""

    name: str
    on: list


class MissingGrants(NamedTuple):
    """The GRANTs for the handover record, which need its keyspace to exist, and those for other tables."""

    on_record: list[str]
    on_others: list[str]


def missing_rights(connection: CassandraConnection, keyspace: str, has_table: bool) -> MissingGrants:
    """The GRANTs that the handover still needs; none if the cluster does not enforce rights or does not show them.

    ``has_table`` says whether the record's table exists. The creator of a table has all rights on it.
    """
    held = _held(connection)
    if held is None:
        return MissingGrants([], [])

    def lacking(rights: tuple, resources: list, statement: str) -> list:
        return _lacking(connection.user, held, rights, Resource(statement, resources))

    missing = lacking(
        _WRITING,
        [_EVERY, *_tables(keyspace), f"<table {keyspace}.{TABLE}>"],
        f'TABLE "{keyspace}"."{TABLE}"',
    )
    if _tells_clients(connection):
        missing += lacking(
            ("SELECT",), [_EVERY, *_tables("system_views"), f"<table {CLIENTS_TABLE}>"], f"TABLE {CLIENTS_TABLE}"
        )
    resources = [_EVERY, *_tables(RECORD_KEYSPACE)]
    if not has_table:
        return MissingGrants(lacking(("CREATE",), resources, f"KEYSPACE {RECORD_KEYSPACE}"), missing)
    resources.append(f"<table {RECORD_KEYSPACE}.{keyspace}>")
    return MissingGrants(lacking(_WRITING, resources, f'TABLE {RECORD_KEYSPACE}."{keyspace}"'), missing)


def missing_use(connection: CassandraConnection, keyspace: str, old: str) -> list:
    """The statements that let the login replace ``old``. Rights inherited from ``old`` would be lost with its own."""
    user = quoted(connection.user)
    roles = [role["role"] for role in connection.look(f"LIST ROLES OF {user}")]
    held = _held(connection)
    missing = [] if held is None else _lacking(connection.user, held, _USING, place(f"data/{keyspace}"))
    return missing + ([f"REVOKE {quoted(old)} FROM {user}"] if old in roles else [])


def missing_power(connection: CassandraConnection, login: str, roles: list, rights: dict) -> list:
    """The GRANTs that the login needs to revoke and restore the ``roles`` and ``rights`` (by resource) of ``login``.

    Granting or revoking a right requires that right and AUTHORIZE on the resource.
    """
    held = _held(connection)
    if held is None:
        return []
    missing = _lacking(connection.user, held, ("ALTER",), _role(login))
    for resource in sorted(rights):
        missing += _lacking(connection.user, held, (*rights[resource], "AUTHORIZE"), place(resource))
    for role in roles:
        missing += _lacking(connection.user, held, ("AUTHORIZE",), _role(role))
    return list(dict.fromkeys(missing))


def place(resource: str) -> Resource:
    """The place that system_auth spells ``data``, ``data/orders``, ``data/orders/*`` (since 4.1) or
    ``data/orders/_timestamp``.
    """
    _data, keyspace, table = [*resource.split("/", 2), "", ""][:3]
    if not keyspace:
        return Resource("ALL KEYSPACES", [_EVERY])
    if not table:
        return Resource(f"KEYSPACE {quoted(keyspace)}", [_EVERY, f"<keyspace {keyspace}>"])
    if table == "*":
        return Resource(f"ALL TABLES IN KEYSPACE {quoted(keyspace)}", [_EVERY, *_tables(keyspace)])
    name = f"TABLE {quoted(keyspace)}.{quoted(table)}"
    return Resource(name, [_EVERY, *_tables(keyspace), f"<table {keyspace}.{table}>"])


def _role(name: str) -> Resource:
    # Cassandra enforces a right on the exact name, but LIST PERMISSIONS shows the name without its leading slashes.
    return Resource(f"ROLE {quoted(name)}", ["<all roles>", f"<role {name.lstrip('/')}>"])


def _lacking(user: str, held: dict, rights: tuple, where: Resource) -> list:
    granted = {right for resource in where.on for right in held.get(resource, ())}
    return [f"GRANT {right} ON {where.name} TO {quoted(user)}" for right in rights if right not in granted]


def _tells_clients(connection: CassandraConnection) -> bool:
    """Whether this version has the clients table. Reading it requires a grant."""
    [row] = connection.look("SELECT release_version FROM system.local")
    return int(row["release_version"].split(".")[0]) >= 4


def _held(connection: CassandraConnection) -> dict | None:
    """What the login may do, by resource; None where it may do everything, or where that cannot be asked."""
    if not connection.user:
        return None
    try:
        roles = connection.look(f"LIST ROLES OF {quoted(connection.user)}")
        if any(role["super"] for role in roles):
            return None
        permissions = connection.look(f"LIST ALL PERMISSIONS OF {quoted(connection.user)}")
    except NotUnderstood:  # no authorizer
        return None
    except Refusal as refusal:
        if refusal.code == "kvs-denied":  # nobody is logged in
            return None
        raise
    held: dict = {}
    for permission in permissions:
        held.setdefault(permission["resource"], set()).add(permission["permission"])
    return held


def _tables(keyspace: str) -> list:
    """The resources that cover all tables of a keyspace. The second exists since 4.1."""
    return [f"<keyspace {keyspace}>", f"<all tables in {keyspace}>"]
