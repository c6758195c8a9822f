# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the least statements after which a fence's new login can take the place of the old one.

AtlasDB creates, alters and drops tables, so the new login must own what the old one owns. The old one must be able to
use new tables too, since the service may go back to it.
"""

from __future__ import annotations

from ..interface import ALWAYS, AT_RESET
from .driver import Cursor
from .roles import Catalog, CatalogRole, CatalogSchema, CatalogTable, SqlRemedy

_DATA_PRIVILEGES = ("SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE")


def read_role_loss(cursor: Cursor) -> str | None:
    """See Store.role_loss. The ``cursor`` is the new login's.

    Before November 2024, PostgreSQL dropped the role at DISCARD ALL. The first releases of that month ignore it.
    """
    catalog = Catalog(cursor)
    wanted = catalog.find_acting_role(catalog.own_login().name)
    if catalog.own_role() != wanted:
        return ALWAYS
    cursor.execute("SET LOCAL SESSION AUTHORIZATION DEFAULT")  # DISCARD ALL begins with that.
    return None if catalog.own_role() == wanted else AT_RESET


def list_missing_use(
    cursor: Cursor, schema_name: str | None, timestamp_table: str, old_login: str, looker_login: str
) -> list[str]:
    """See Store.missing_use. The ``cursor`` is the new login's."""
    catalog = Catalog(cursor)
    schema, old = catalog.find_schema(schema_name), catalog.find_acting_role(old_login)
    # The plan refuses a fence that a login of the service is to put up.
    is_the_services = looker_login in (old_login, catalog.own_login().name)
    looker = None if is_the_services else catalog.find_role(looker_login)
    if schema is None or old is None:
        return []
    succession = _Succession(catalog, schema, timestamp_table, old, looker)
    succession.get_tables()
    if looker:
        succession.show_sessions_to(looker)
    return succession.remedy.statements


class _Succession:
    """Collects what the connected login needs to follow the role ``old`` in the ``schema``."""

    def __init__(
        self,
        catalog: Catalog,
        schema: CatalogSchema,
        timestamp_table: str,
        old: CatalogRole,
        looker: CatalogRole | None,
    ) -> None:
        self._catalog = catalog
        self._schema = schema
        self._bound_owners = [table.owner for table in catalog.list_tables(schema, timestamp_table)]
        self._has_prefix = timestamp_table != "_timestamp"
        self._old = old
        self._looker = looker
        self._new = catalog.own_role()
        self._login = catalog.own_login()
        self.remedy = SqlRemedy(catalog)

    def get_tables(self) -> None:
        catalog = self._catalog
        tables = catalog.list_tables(self._schema)
        owners = {table.owner for table in tables}
        foreign = {owner for owner in owners if not catalog.has_rights_of(self._new, catalog.role(owner))}
        lacking = [table for table in tables if table.owner in foreign and self._is_lacking(table)]
        lacks_schema = catalog.list_lacking([self._new], self._schema, "USAGE", "CREATE")
        if not lacking and not lacks_schema and catalog.has_rights_of(self._old, self._new):
            return
        may_join = not self._old.is_administrator and not catalog.is_member(self._old, self._login)
        if may_join or catalog.is_member(self._login, self._old):
            self._act_as_old_role(tables)
        else:
            self._take_tables(lacking, lacks_schema)

    def show_sessions_to(self, looker: CatalogRole) -> None:
        """Let the ``looker`` see where the new login connects from."""
        catalog = self._catalog
        statistics = catalog.find_role("pg_read_all_stats")
        if not statistics or catalog.has_rights_of(looker, statistics) or catalog.has_rights_of(looker, self._login):
            return
        may_join = not self._login.is_administrator and not catalog.is_member(self._login, looker)
        self.remedy.join(looker, self._login if may_join else statistics)

    def _is_lacking(self, table: CatalogTable) -> bool:
        return self._must_own(table) or bool(self._list_lacking_privileges(table))

    def _must_own(self, table: CatalogTable) -> bool:
        if not self._is_owned_by_old_role(table):
            return False
        if not self._old.is_administrator:
            return True
        # An administrator has the rights of other services too, whose tables may be in the same schema.
        is_own_metadata = table.name == "_metadata" and not self._has_prefix
        return table.owner in (self._old.oid, *self._bound_owners) or is_own_metadata

    def _is_owned_by_old_role(self, table: CatalogTable) -> bool:
        return self._catalog.has_rights_of(self._old, self._catalog.role(table.owner))

    def _list_lacking_privileges(self, table: CatalogTable) -> list[str]:
        lacking = self._catalog.list_lacking([self._new], table, *_DATA_PRIVILEGES)
        never_had = self._catalog.list_lacking([self._old], table, *lacking)
        return [privilege for privilege in lacking if privilege not in never_had]

    def _act_as_old_role(self, tables: list[CatalogTable]) -> None:
        """Let the new login do just what the old one does. What it makes then belongs to the old role."""
        catalog, login, old = self._catalog, self._login, self._old
        if not catalog.may_become(login, old):
            self.remedy.add(f"GRANT {old.quoted} TO {login.quoted}")
        if catalog.read_default_role(login.name) != old.name:
            self.remedy.add(f"ALTER ROLE {login.quoted} SET role TO {old.quoted}", old.oid)
        self.remedy.grant(catalog.list_lacking([old], self._schema, "USAGE", "CREATE"), self._schema, old)
        for table in tables:
            if table.owner == login.oid and not self._is_owned_by_old_role(table):
                self.remedy.hand_over(table, old)

    def _take_tables(self, tables: list[CatalogTable], schema_privileges: list[str]) -> None:
        """Give the new login these ``tables``, and nothing else of an old one that is an administrator."""
        catalog, new = self._catalog, self._new
        # The service may go back to the old login, and the run must be able to alter the timestamp table.
        for role in filter(None, (self._old, None if new.is_administrator else self._looker)):
            if not catalog.has_rights_of(role, new) and not catalog.is_member(new, role):
                self.remedy.join(role, new)
        for privilege in schema_privileges:  # One by one, since a change of owner asks for CREATE alone.
            self.remedy.grant([privilege], self._schema, new)
        for table in tables:
            if self._must_own(table):
                self.remedy.hand_over(table, new)
            else:
                self.remedy.grant(self._list_lacking_privileges(table), table, new)
