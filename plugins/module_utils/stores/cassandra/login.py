# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shuts a Cassandra login out of a service's keyspace by reading and revoking its rights there.

Seen on 2.2 to 5.0: ``LOGIN = false`` blocks new sessions, but existing ones go on, and no CQL statement ends them. So
the role's rights are saved in the record and then revoked. A node caches rights for ``permissions_validity`` and
memberships for ``roles_validity`` (2 s each by default; not readable by CQL before 4.0). The cache is per role, so one
refused session proves that all sessions of the role are refused.
"""

from __future__ import annotations

import contextlib
import time
from dataclasses import dataclass

from ...gate.epochs import require_guard
from ...proofs import Guard
from ...refusal import Refusal
from ..interface import LoginState
from ..record import CassandraGrants
from . import cluster as cassandra_cluster
from .connection import CassandraConnection, NotUnderstood
from .record import CassandraRecord
from .rights import missing_power, place
from .row import RECORD_KEYSPACE, quoted
from .trial import PAUSE_SECONDS, CassandraTrial

SETTLE_SECONDS = 20

_ROLES, _PERMISSIONS = "system_auth.roles", "system_auth.role_permissions"


@dataclass(frozen=True)
class _Role:
    """``rights`` by resource, as system_auth spells it: ``data``, ``data/orders``, ``data/orders/_timestamp``."""

    may_log_in: bool
    is_super: bool
    member_of: list
    rights: dict


class CassandraLogins:
    """Reads and changes the logins of the service that ``kvs`` describes, acting as the connected login."""

    def __init__(self, kvs: dict, connection: CassandraConnection, record: CassandraRecord):
        self._kvs = kvs
        self._keyspace = kvs["keyspace"]
        self._connection = connection
        self._record = record

    def state(self, login: str) -> LoginState | None:
        """See Store.login. Writes nothing."""
        self._require_authorizer()
        try:
            roles = self._with_granted(login)
        except Refusal as refusal:
            if refusal.code != "kvs-denied":
                raise
            user = quoted(self._connection.user)
            do = (
                f"As a database administrator, run: GRANT SELECT ON {_ROLES} TO {user}; GRANT SELECT ON"
                f" {_PERMISSIONS} TO {user}."
            )
            found = f"The run may not read the permissions of the login {login}: {refusal.found}"
            raise Refusal("fence-denied", found, do) from None
        role, taken = roles.get(login), self._taken(login)
        if role is None:
            return None
        if role.is_super:
            do = (
                f"Grant that login the permissions that the service needs, then run: ALTER ROLE {quoted(login)} WITH"
                " SUPERUSER = false."
            )
            raise Refusal("fence-unsupported", f"A fence cannot lock out the login {login}: it is a superuser.", do)
        held = self._held(role)
        return LoginState(
            enabled=role.may_log_in and not self._givings(login, taken),
            shut_out=_is_shut_out(role, held),
            own=login == self._connection.user,
            missing_rights=missing_power(self._connection, login, **_both(held, taken)),
            elsewhere=self._elsewhere(roles.values()),
        )

    def untried(self, login: str) -> str | None:
        """See Store.untried."""
        try:
            with contextlib.closing(self._trial(login)) as trial:
                trial.visit()
        except Refusal as refusal:
            return refusal.found
        return None

    def shut_out(self, login: str, guard: Guard) -> None:
        """Revoke the rights of ``login`` on the keyspace, wait until every node refuses it, and disable it.

        Reads are at ALL, because grants and revocations are written to one replica, and each node trusts its own.
        """
        role = self._require(login, everywhere=True)
        held = self._held(role)
        if _is_shut_out(role, held):
            return
        with contextlib.closing(self._require_trial(login)) as trial:
            self._note(login, _both(held, self._taken(login)), guard)
            self._settle(guard, lambda: self._takings(login))
            trial.require_refused()
        self._settle(guard, lambda: self._login_statements(login, False, everywhere=True))
        self._require_kept_out(login)

    def let_in(self, login: str, guard: Guard) -> None:
        """Give ``login`` what was taken from it, and nothing else."""
        taken = self._taken(login)
        # The login is enabled first, because the rights of a disabled login cannot be tested.
        self._settle(guard, lambda: self._login_statements(login, True) + self._givings(login, taken))
        if taken:
            self._note(login, None, guard)
            self._wait_until_served(login)

    def _require_authorizer(self) -> None:
        do = "Unset atlasdb_kvs_new_login. The run makes the same checks without a fence."
        if not self._connection.user:
            raise Refusal(
                "fence-unsupported", "A fence needs logins, but the run connects to Cassandra without one.", do
            )
        try:
            self._connection.look(f"LIST ALL PERMISSIONS OF {quoted(self._connection.user)}")
        except Refusal as refusal:
            if refusal.code != "kvs-denied" and not isinstance(refusal, NotUnderstood):
                raise
            found = "Cassandra has no authorizer, so a fence cannot lock out a client that is already connected."
            raise Refusal("fence-unsupported", found, do) from None

    def _role(self, name: str, everywhere: bool = False) -> _Role | None:
        level = {"everywhere": True} if everywhere else {"quorum": True}
        rows = self._connection.look(
            f"SELECT can_login, is_superuser, member_of FROM {_ROLES} WHERE role = %s", (name,), **level
        )
        if not rows:
            return None
        rights = self._connection.look(
            f"SELECT resource, permissions FROM {_PERMISSIONS} WHERE role = %s", (name,), **level
        )
        return _Role(
            bool(rows[0]["can_login"]),
            bool(rows[0]["is_superuser"]),
            sorted(rows[0]["member_of"] or ()),
            {row["resource"]: sorted(row["permissions"]) for row in rights if row["permissions"]},
        )

    def _require(self, login: str, everywhere: bool = False) -> _Role:
        role = self._role(login, everywhere)
        if role is None:
            do = "Find out who dropped it, and create it again with its password and permissions."
            raise Refusal("fence-login", f"The Cassandra login {login} was dropped during this run.", do)
        return role

    def _with_granted(self, login: str) -> dict:
        """The role and all roles that it is a member of, directly or indirectly, by name."""
        found: dict = {}
        names = [login]
        while names:
            name = names.pop()
            role = None if name in found else self._role(name)
            if role:
                found[name] = role
                names += role.member_of
        return found

    def _held(self, role: _Role) -> CassandraGrants:
        """The rights of a role that reach the keyspace. Every membership in another role counts."""
        own = f"data/{self._keyspace}"
        rights = {
            resource: rights
            for resource, rights in role.rights.items()
            if resource in ("data", own) or resource.startswith(f"{own}/")
        }
        return {"roles": role.member_of, "rights": rights}

    def _elsewhere(self, roles) -> list:
        resources = {resource for role in roles for resource in role.rights if resource.startswith("data/")}
        keyspaces = {resource.split("/")[1] for resource in resources} - {self._keyspace, RECORD_KEYSPACE}
        return sorted(name for name in keyspaces if name != "system" and not name.startswith("system_"))

    def _taken(self, login: str) -> CassandraGrants | None:
        return self._all_taken().get(login)

    def _all_taken(self) -> dict[str, CassandraGrants]:
        record = self._record.read()
        return (record and record.document.get("taken")) or {}

    def _note(self, login: str, taken: CassandraGrants | None, guard: Guard) -> None:
        others = {name: one for name, one in self._all_taken().items() if name != login}
        self._record.note(guard, {"taken": {**others, **({login: taken} if taken else {})}}, release=False)

    def _takings(self, login: str) -> list:
        held = self._held(self._require(login, everywhere=True))
        return [
            *(f"REVOKE {right} FROM {quoted(login)}" for right in _each(held["rights"])),
            *(f"REVOKE {quoted(name)} FROM {quoted(login)}" for name in held["roles"]),
        ]

    def _givings(self, login: str, taken: CassandraGrants | None) -> list:
        """The GRANTs still needed to restore ``taken``. Tables and roles that no longer exist are skipped."""
        if not taken:
            return []
        held = self._held(self._require(login))
        tables = cassandra_cluster.tables(self._connection, self._keyspace)
        there = {"data", f"data/{self._keyspace}", *(f"data/{self._keyspace}/{name}" for name in ("*", *tables))}
        wanted = {
            resource: [right for right in rights if right not in held["rights"].get(resource, ())]
            for resource, rights in taken["rights"].items()
            if resource in there
        }
        return [
            *(f"GRANT {right} TO {quoted(login)}" for right in _each(wanted)),
            *(
                f"GRANT {quoted(name)} TO {quoted(login)}"
                for name in taken["roles"]
                if name not in held["roles"] and self._role(name)
            ),
        ]

    def _login_statements(self, login: str, enabled: bool, everywhere: bool = False) -> list:
        if self._require(login, everywhere).may_log_in == enabled:
            return []
        return [f"ALTER ROLE {quoted(login)} WITH LOGIN = {str(enabled).lower()}"]

    def _settle(self, guard: Guard, needed) -> None:
        """Run the statements that ``needed()`` names until it names none, each while ``guard`` has the lock.

        A statement is resent if its answer is lost, or if a slow clock dated it before the change it should undo.
        """
        statements = needed()
        deadline = time.monotonic() + SETTLE_SECONDS
        while statements:
            for statement in statements:
                require_guard(self._record.read(), guard)
                try:
                    self._connection.define(statement)
                except NotUnderstood:
                    continue  # already applied, or its object no longer exists
                except Refusal as refusal:
                    if refusal.code != "kvs-unreachable":
                        raise
            time.sleep(PAUSE_SECONDS)
            statements = needed()
            if statements and time.monotonic() > deadline:
                found = f"These statements of the fence had no effect on Cassandra: {'; '.join(statements)}."
                do = "Check that all Cassandra nodes are up, that their clocks agree, and that no tool resets logins."
                raise Refusal("fence-open", found, do)

    def _trial(self, login: str) -> CassandraTrial:
        return CassandraTrial(self._kvs, login, cassandra_cluster.tables(self._connection, self._keyspace))

    def _require_trial(self, login: str) -> CassandraTrial:
        try:
            return self._trial(login)
        except Refusal as refusal:
            found = f"The old login {login} fails before it is disabled, so the fence cannot be tested: {refusal.found}"
            do = "Put that login's present password into the service's configuration file."
            raise Refusal("fence-open", found, do if refusal.code == "kvs-denied" else refusal.do) from None

    def _require_kept_out(self, login: str) -> None:
        """Wait until ``login`` cannot log in. Since 4.0, nodes also cache that permission briefly."""
        deadline = time.monotonic() + SETTLE_SECONDS
        while True:
            try:
                self._trial(login).close()
            except Refusal as refusal:
                if refusal.code == "kvs-denied":
                    return
                raise
            if time.monotonic() > deadline:
                found = f"The run has disabled the login {login}, but Cassandra still accepts it."
                do = "Stop any tool that enables it again. If there is none, lower Cassandra's roles_validity_in_ms."
                raise Refusal("fence-open", found, do)
            time.sleep(PAUSE_SECONDS)

    def _wait_until_served(self, login: str) -> None:
        """Wait until the nodes' caches no longer refuse ``login``, if that can be tested."""
        deadline = time.monotonic() + SETTLE_SECONDS
        while (self._kvs.get("service_login") or {}).get("username") == login:
            with contextlib.suppress(Refusal), contextlib.closing(self._trial(login)) as trial:
                if trial.is_served():
                    return
            if time.monotonic() > deadline:
                return
            time.sleep(PAUSE_SECONDS)


def _is_shut_out(role: _Role, held: CassandraGrants) -> bool:
    return not (role.may_log_in or held["roles"] or held["rights"])


def _both(held: CassandraGrants, taken: CassandraGrants | None) -> CassandraGrants:
    taken = taken or {"roles": [], "rights": {}}
    rights = {
        resource: sorted({*held["rights"].get(resource, ()), *taken["rights"].get(resource, ())})
        for resource in {**held["rights"], **taken["rights"]}
    }
    return {"roles": sorted({*held["roles"], *taken["roles"]}), "rights": rights}


def _each(rights: dict) -> list:
    """Each right, as GRANT and REVOKE name it."""
    return [f"{right} ON {place(resource).name}" for resource in sorted(rights) for right in rights[resource]]
