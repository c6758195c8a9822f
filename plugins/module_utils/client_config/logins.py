# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and replaces the key-value service's login in a service's configuration."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..findings import Finding
from ..refusal import Refusal
from .blocks import Block
from .documents import Mapping, Scalar, at
from .driver_settings import CONNECTION_KEY_PREFIX, DriverSettings, read_driver_settings
from .plans import Plan
from .store_settings import is_unresolved, told
from .values import mapping_of, text_of

_PLACES = {"relational": ("connection", "dbLogin", "dbPassword"), "cassandra": ("credentials", "username", "password")}
"""For each type of ``keyValueService``: the nested block with the login, and its keys for user and password."""


@dataclass(frozen=True)
class NewLogin:
    """The login that the configuration for TimeLock carries."""

    username: str
    password: str = field(repr=False)

    @classmethod
    def of(cls, option: dict | None) -> NewLogin | None:
        """The login from the modules' option; None if the option is unset."""
        return cls(option["username"], option["password"]) if option else None


def login_of(key_value_service: Mapping, runtime: Mapping | None = None) -> str | None:
    """The login that a ``keyValueService`` block names; None where it names none, or one that is encrypted.

    ``runtime`` is the runtime configuration's block.
    """
    kind = text_of(key_value_service, "type", "keyValueService") or ""
    block, name, _password = _PLACES.get(kind, ("", "", ""))
    inner = mapping_of(key_value_service, block, block) if block else None
    if inner is None:
        return None
    login = read_driver_settings(inner, runtime, None).get("user") if kind == "relational" else told(inner, name, block)
    return None if isinstance(login, Finding) or is_unresolved(login) else login


def put_login(install: Plan, block: Block, runtime: Plan | None, runtime_block: Block | None, new: NewLogin) -> list:
    """Plan to replace the login of the install ``block`` with ``new``. Returns a sentence if that is a change.

    The password keeps its place: in the runtime block if that has one (it wins since 0.321.3), else beside the login.
    If the new login is already there with an encrypted password, that is kept, since the service can decrypt it. Raises
    Refusal ``config-secret-encrypted`` rather than replace an encrypted password with plain text.
    """
    if is_unresolved(new.username) or is_unresolved(new.password):
        do = "Give atlasdb_kvs_new_login a username and a password that do not contain ${."
        raise Refusal("fence-login", "The new login contains ${...}, which the service would read as a variable.", do)
    kvs = _inner(block, "keyValueService")
    name, login, password = _PLACES.get(text_of(kvs.node, "type", "keyValueService") or "", (None, None, None))
    inner = _inner(kvs, name) if name else None
    if inner is None or inner.node.get(login) is None:
        do = "Write the service's login into that block. Or unset atlasdb_kvs_new_login, to migrate without a fence."
        raise Refusal("config-invalid", f"{kvs.pointer} has no login for the fence to replace{at(kvs.node)}.", do)
    of_runtime = _of_runtime(runtime_block)
    secret_at = of_runtime if of_runtime and of_runtime.node.get(password) is not None else inner
    there = told(inner.node, login, name), told(secret_at.node, password, name)
    settings = read_driver_settings(inner.node, of_runtime and of_runtime.node, None) if name == "connection" else None
    if settings:
        there = settings.get("user"), settings.get("password")
    is_encrypted = is_unresolved(there[1])
    if there[0] == new.username and (is_encrypted or there[1] == new.password):
        return []
    if settings:
        _require_own_login(inner, settings)
    if is_encrypted:
        raise Refusal(
            "config-secret-encrypted",
            f"{password} in {secret_at.pointer} is encrypted, and the run would write the new login's password"
            " there in plain text.",
            "Supply the whole file in atlasdb_config_template, with the new login and its encrypted password.",
        )
    install.put(inner, login, new.username)
    (runtime or install if secret_at is of_runtime else install).put(secret_at, password, new.password)
    return [f"{inner.pointer}: the login {new.username} in place of {text_of(inner.node, login, name)}."]


def login_in(block: Block, runtime_block: Block | None) -> NewLogin | None:
    """The login and password where ``put_login`` writes them; None unless both stand there in the open."""
    kvs = _inner(block, "keyValueService")
    name, login, password = _PLACES.get(text_of(kvs.node, "type", "keyValueService") or "", (None, None, None))
    inner = _inner(kvs, name) if name else None
    if inner is None:
        return None
    of_runtime = _of_runtime(runtime_block)
    secret_at = of_runtime if of_runtime and of_runtime.node.get(password) is not None else inner
    found = told(inner.node, login, name), told(secret_at.node, password, name)
    return NewLogin(*found) if all(isinstance(one, str) and not is_unresolved(one) for one in found) else None


def put_password_back(runtime: Plan, block: Block, former: Block) -> None:
    """Plan to give the runtime ``block`` the password of the ``former`` one, where ``put_login`` has replaced it."""
    now, before = (_inner(one, "keyValueService") if one.node else None for one in (block, former))
    for _name, _login, key in _PLACES.values() if now and before else ():
        old, new = before.node.get(key), now.node.get(key)
        if isinstance(old, Scalar) and isinstance(new, Scalar) and old.value != new.value:
            runtime.put(now, key, old.value)


def _require_own_login(connection: Block, settings: DriverSettings) -> None:
    """Refuse where the driver of PostgreSQL takes its login from elsewhere, so that another dbLogin changes nothing."""
    keys = {"user": f"{CONNECTION_KEY_PREFIX}dbLogin", "password": f"{CONNECTION_KEY_PREFIX}dbPassword"}
    used = {name: settings.parameters[name].key for name in keys if name in settings.parameters}
    other = [key for name, key in used.items() if key != keys[name]]
    if is_unresolved(told(connection.node, "url", "connection")):
        other = [f"{CONNECTION_KEY_PREFIX}url, which only the service itself can resolve"]
    if other or connection.node.get("hikariProperties") is not None:
        found = f"The service takes its login from {' and '.join(other) or 'hikariProperties'}, not from dbLogin."
        raise Refusal("config-invalid", found, "Supply the whole file in atlasdb_config_template, with the new login.")


def _of_runtime(block: Block | None) -> Block | None:
    return _inner(block, "keyValueService") if block and block.node else None


def _inner(block: Block, key: str) -> Block | None:
    """The block under ``key``, following aliases. A shared block is refused later, when it is changed."""
    node = mapping_of(block.node, key, key)
    return node and Block(block.document, (*block.path, key), node, [*block.above, block.node])
