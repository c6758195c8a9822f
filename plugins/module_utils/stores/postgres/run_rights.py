# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the least statements after which the run's login can read the service's tables and change the bound."""

from __future__ import annotations

from . import record as postgres_record, server as postgres_server
from .driver import Cursor
from .punch import punch_table_name
from .roles import Catalog, CatalogRole, CatalogSchema, CatalogTable, SqlRemedy


def list_missing_rights(cursor: Cursor, schema_name: str | None, table_name: str, service_login: str) -> list[str]:
    """See Store.missing_rights. Nothing is granted that an earlier statement of the list brings with it."""
    catalog = Catalog(cursor)
    remedy, own_role = SqlRemedy(catalog), catalog.own_role()
    keeper = own_role
    if schema := catalog.find_schema(schema_name):
        for table in catalog.list_tables(schema, table_name):
            keeper = _get_owners_rights(catalog, remedy, table, own_role, service_login)
        _get_read_rights(catalog, remedy, schema, table_name, [own_role, keeper])
    postgres_record.get_write_rights(catalog, remedy, keeper)
    for statement in postgres_server.missing_rights(cursor):
        remedy.add(statement)
    return remedy.statements


def _get_owners_rights(
    catalog: Catalog, remedy: SqlRemedy, table: CatalogTable, own_role: CatalogRole, service_login: str
) -> CatalogRole:
    """Let us alter the timestamp ``table``. Return the role that owns it afterwards, or ours for an administrator."""
    owner = catalog.role(table.owner)
    if catalog.has_rights_of(own_role, owner):
        return own_role if owner.is_administrator else owner
    keeper = _choose_owner(catalog, owner, own_role, catalog.find_acting_role(service_login) or own_role)
    if keeper != owner:
        remedy.hand_over(table, keeper)
    if not catalog.has_rights_of(own_role, keeper):
        remedy.join(own_role, keeper)
    return keeper


def _choose_owner(catalog: Catalog, owner: CatalogRole, own_role: CatalogRole, service: CatalogRole) -> CatalogRole:
    """Return who should own the timestamp table: our role, or one that we can join for no more than a service has."""

    def may_join(role: CatalogRole) -> bool:
        return not role.is_administrator and not catalog.is_member(role, own_role)

    if service == own_role:
        # An administrator passes for the service if the service's login is encrypted. The owner may be the real one.
        return owner if own_role.is_administrator and may_join(owner) else own_role
    if service.is_administrator:
        return own_role
    if may_join(owner) and catalog.has_rights_of(service, owner):
        return owner
    return service if may_join(service) else own_role


def _get_read_rights(
    catalog: Catalog, remedy: SqlRemedy, schema: CatalogSchema, table_name: str, roles: list[CatalogRole]
) -> None:
    """Let the first of the ``roles``, which gets the rights of the others, read what lies beside the bound."""
    remedy.grant(catalog.list_lacking(roles, schema, "USAGE"), schema, roles[0])
    for punch in catalog.list_tables(schema, punch_table_name(table_name)):
        remedy.grant(catalog.list_lacking(roles, punch, "SELECT"), punch, roles[0])
