# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which namespaces TimeLock can serve, and which one a configuration means."""

from __future__ import annotations

from dataclasses import dataclass

from ..findings import Finding
from ..timelock.namespace import why_illegal
from .documents import Mapping, at
from .store_settings import NAMESPACE, is_unresolved, told, unresolved
from .values import flag_of, mapping_of, text_of

OVERRIDE = "enableNonstandardAndPossiblyErrorProneTopologyAllowDifferentKvsAndTimelockNamespaces"


@dataclass(frozen=True)
class Namespace:
    """``name`` is the namespace that the client asks TimeLock for, or None if unknown.

    ``explicit`` means that the file has the key ``namespace`` with a readable value.
    """

    name: str | None
    explicit: bool
    problems: list[Finding]


def store_namespace(kvs: Mapping, overrides: dict) -> str | Finding | None:
    """The name in the key-value service's own block: namespace, else keyspace, dbName or sid
    (DbKeyValueServiceConfig.java).
    """
    is_key = text_of(kvs, "type", "keyValueService") != "cassandra"
    found = _first(
        _resolved(kvs, "namespace", "keyValueService", overrides) if is_key else None,
        _resolved(kvs, "keyspace", "keyValueService", overrides, "keyspace"),
    )
    connection = mapping_of(kvs, "connection", "keyValueService.connection")
    if found is not None or connection is None:
        return found
    by_name = mapping_of(connection, "serviceNameConfiguration", "connection.serviceNameConfiguration")
    return _first(
        _resolved(connection, "dbName", "connection", overrides, "database"),
        text_of(connection, "sid", "connection"),
        text_of(by_name, "namespaceOverride", "serviceNameConfiguration") if by_name else None,
    )


def namespace_of(install: Mapping, overrides: dict | None = None) -> Namespace:
    """The namespace of an install block, with the client's own objections to it (AtlasDbConfig.check, rules 7 to
    13). What only the service itself can resolve is taken from ``overrides``.
    """
    given = overrides or {}
    kvs = mapping_of(install, "keyValueService", "keyValueService")
    timelock = mapping_of(install, "timelock", "timelock")
    written = _resolved(install, "namespace", "the AtlasDB block", given)
    of_store = store_namespace(kvs, given) if kvs else None
    client = _resolved(timelock, "client", "timelock", given) if timelock else None
    name = _first(written, client, of_store)
    if name is None:
        name = Finding("config-invalid", f"Neither namespace nor keyspace, dbName or sid is set{at(install)}.")
    if isinstance(name, Finding):
        return Namespace(None, False, [name])
    problems: list[Finding] = []
    of_cassandra = kvs is not None and text_of(kvs, "type", "keyValueService") == "cassandra"
    may_differ = flag_of(install, OVERRIDE, "the AtlasDB block") and not of_cassandra
    if of_store not in (None, name) and not isinstance(of_store, Finding) and not may_differ:
        said = "namespace" if written is not None else "timelock.client"
        found = f"{said} is {name!r}, but the database or keyspace is called {of_store!r}."
        problems.append(Finding("config-namespace-mismatch", found))
    if client not in (None, name) and not isinstance(client, Finding):
        found = f"namespace is {name!r}, but timelock.client is {client!r}."
        do = "Set both keys to the namespace that the service really uses: AtlasDB does not start if they differ."
        problems.append(Finding("config-namespace-mismatch", found, do))
    illegal = why_illegal(name)
    if illegal is None and "-" in name and of_cassandra:
        illegal = f"The namespace {name} contains a hyphen, which is not allowed for a service on Cassandra."
    if illegal:
        do = "Choose a namespace of only letters, digits and _." if of_cassandra and "-" in name else None
        problems.append(Finding("config-namespace-illegal", illegal, do))
    return Namespace(name, written is not None and told(install, "namespace", "the AtlasDB block") == name, problems)


def _resolved(block: Mapping, key: str, name: str, overrides: dict, option: str = NAMESPACE) -> str | Finding | None:
    """The text under ``key``, or what ``overrides`` give in its place where the file does not tell it."""
    value = told(block, key, name)
    if not (isinstance(value, Finding) or is_unresolved(value)):
        return value
    given = next((one for one in (option, NAMESPACE) if overrides.get(one) not in (None, "")), None)
    if given is None:
        return value if isinstance(value, Finding) else unresolved(key, option)
    text = overrides[given]
    if isinstance(text, str):
        return text
    found = f"{given} in atlasdb_kvs_overrides is {text}, which Ansible read as a number or a boolean, not as text."
    return Finding("config-invalid", found, f"Write {given} in quotes there.")


def _first(*candidates: str | Finding | None) -> str | Finding | None:
    return next((candidate for candidate in candidates if candidate is not None), None)
