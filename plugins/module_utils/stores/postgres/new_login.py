# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the least statements after which a fence's new login can take the place of the old one.

AtlasDB creates, alters and drops tables, so the new login must own what the old one owns. The old one must be able to
use new tables too, since the service may go back to it.
"""

from __future__ import annotations

from .driver import Cursor
from .roles import Catalog, Remedy, Role, Schema, Table

_DATA_PRIVILEGES = ("SELECT", "INSERT", "UPDATE", "DELETE")


def list_missing_use(cursor: Cursor, schema_name: str | None, old_login: str, looker_login: str) -> list[str]:
    """See Store.missing_use. The ``cursor`` is the new login's."""
    catalog = Catalog(cursor)
    schema, old = catalog.find_schema(schema_name), catalog.find_acting_role(old_login)
    looker = catalog.find_role(looker_login)
    if schema is None or old is None:
        return []
    succession = _Succession(catalog, schema, old, looker)
    succession.get_tables()
    # The plan refuses a fence that a login of the service is to put up.
    if looker and looker.name not in (old_login, succession.login.name):
        succession.show_sessions_to(looker)
    return succession.remedy.statements


class _Succession:
    """Collects what the connected ``login`` needs to follow the role ``old`` in the ``schema``."""

    def __init__(self, catalog: Catalog, schema: Schema, old: Role, looker: Role | None) -> None:
        self._catalog = catalog
        self._schema = schema
        self._old = old
        self._looker = looker
        self._new = catalog.own_role()
        self.login = catalog.own_login()
        self.remedy = Remedy(catalog)

    def get_tables(self) -> None:
        catalog = self._catalog
        tables = catalog.list_tables(self._schema)
        owners = {table.owner for table in tables}
        foreign = {owner for owner in owners if not catalog.has_rights_of(self._new, catalog.role(owner))}
        lacking = [table for table in tables if table.owner in foreign and self._is_lacking(table)]
        lacks_schema = catalog.list_lacking([self._new], self._schema, "USAGE", "CREATE")
        if not lacking and not lacks_schema and catalog.has_rights_of(self._old, self._new):
            return
        may_join = not self._old.is_administrator and not catalog.is_member(self._old, self.login)
        if may_join or catalog.is_member(self.login, self._old):
            self._act_as_old_role(tables)
        else:
            self._take_tables(lacking, lacks_schema)

    def show_sessions_to(self, looker: Role) -> None:
        """Let the ``looker`` see where the new login connects from."""
        catalog = self._catalog
        (statistics,) = filter(None, [catalog.find_role("pg_read_all_stats")])
        if catalog.has_rights_of(looker, self.login) or catalog.has_rights_of(looker, statistics):
            return
        may_join = not self.login.is_administrator and not catalog.is_member(self.login, looker)
        self.remedy.join(looker, self.login if may_join else statistics)

    def _is_lacking(self, table: Table) -> bool:
        return self._is_owned_by_old_role(table) or bool(self._list_lacking_privileges(table))

    def _is_owned_by_old_role(self, table: Table) -> bool:
        return self._catalog.has_rights_of(self._old, self._catalog.role(table.owner))

    def _list_lacking_privileges(self, table: Table) -> list[str]:
        lacking = self._catalog.list_lacking([self._new], table, *_DATA_PRIVILEGES)
        never_had = self._catalog.list_lacking([self._old], table, *lacking)
        return [privilege for privilege in lacking if privilege not in never_had]

    def _act_as_old_role(self, tables: list[Table]) -> None:
        """Let the new login do just what the old one does. What it makes then belongs to the old role."""
        catalog, login, old = self._catalog, self.login, self._old
        if not catalog.may_become(login, old):
            self.remedy.add(f"GRANT {old.quoted} TO {login.quoted}")
        if catalog.read_default_role(login.name) != old.name:
            self.remedy.add(f"ALTER ROLE {login.quoted} SET role TO {old.quoted}", old.oid)
        self.remedy.grant(catalog.list_lacking([old], self._schema, "USAGE", "CREATE"), self._schema, old)
        for table in tables:
            if table.owner == login.oid and not self._is_owned_by_old_role(table):
                self.remedy.hand_over(table, old)

    def _take_tables(self, tables: list[Table], schema_privileges: list[str]) -> None:
        """Give the new login these ``tables``, and nothing else of an old one that is an administrator."""
        catalog, new = self._catalog, self._new
        if not catalog.has_rights_of(self._old, new):
            self.remedy.join(self._old, new)
        for privilege in schema_privileges:  # One by one, since a change of owner asks for CREATE alone.
            self.remedy.grant([privilege], self._schema, new)
        for table in tables:
            owner = catalog.role(table.owner)
            if not self._is_owned_by_old_role(table):
                self.remedy.grant(self._list_lacking_privileges(table), table, new)
            elif owner.is_administrator or owner == self._looker or catalog.is_member(owner, new):
                self.remedy.hand_over(table, new)
            else:
                self.remedy.join(new, owner)
