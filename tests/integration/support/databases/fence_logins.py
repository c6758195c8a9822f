# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The logins that a fence needs, for a service of the lab on either store."""

from __future__ import annotations

from lab.lab import Lab
from lab.layout import POSTGRES
from lab.service import Service

NEW_PASSWORD, OWN_PASSWORD = "canary-new", "canary-dba"


def for_a_fence(lab: Lab, service: Service) -> dict[str, dict[str, str]]:
    """Make the service's new login and the collection's own; the variables that put up the fence.

    On PostgreSQL they have the rights that docs/setups/fence.md lists. On Cassandra the collection's is a superuser.
    """
    old, new, own = (f"{service.name}{end}" for end in ("", "_2", "_dba"))
    on_postgres = (
        f"CREATE ROLE {new} LOGIN PASSWORD '{NEW_PASSWORD}'",
        f"GRANT {old} TO {new}",
        f"ALTER ROLE {new} SET role TO {old}",
        f"CREATE ROLE {own} LOGIN CREATEROLE PASSWORD '{OWN_PASSWORD}'",
        f"GRANT {old} TO {own} WITH ADMIN OPTION",
        f"GRANT {new} TO {own}",
    )
    on_cassandra = (
        f"CREATE ROLE {new} WITH LOGIN = true AND PASSWORD = '{NEW_PASSWORD}'",
        f"GRANT ALL PERMISSIONS ON KEYSPACE {old} TO {new}",
        f"CREATE ROLE {own} WITH LOGIN = true AND SUPERUSER = true AND PASSWORD = '{OWN_PASSWORD}'",
    )
    as_superuser(lab, service, *(on_postgres if service.settings.store == POSTGRES else on_cassandra))
    return {
        "atlasdb_kvs_overrides": {"user": own, "password": OWN_PASSWORD},
        "atlasdb_kvs_new_login": {"username": new, "password": NEW_PASSWORD},
    }


def old_may_log_in(lab: Lab, service: Service) -> bool:
    on_postgres = f"SELECT rolcanlogin FROM pg_roles WHERE rolname = '{service.name}'"
    on_cassandra = f"SELECT can_login FROM system_auth.roles WHERE role = '{service.name}'"
    ((may,),) = as_superuser(lab, service, on_postgres if service.settings.store == POSTGRES else on_cassandra)
    return may


def as_superuser(lab: Lab, service: Service, *statements: str) -> list:
    """Run statements in the service's store; the rows of the last."""
    if service.settings.store == POSTGRES:
        with lab.postgres.connect(service.name) as connection:
            *_others, last = [connection.execute(statement) for statement in statements]
            return last.fetchall() if last.description else []
    session = lab.cassandra[service.settings.store].connect()
    try:
        *_others, last = [session.execute(statement) for statement in statements]
        return list(last.current_rows or [])
    finally:
        session.cluster.shutdown()
