# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where a CassandraKVS is, in every shape that its configuration has had (CassandraKeyValueServiceConfig.java,
CassandraServersConfigs.java).
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from ..findings import Finding
from ..refusal import Refusal
from .documents import DocumentNode, Mapping, Scalar, Sequence, at
from .known_keys import CASSANDRA_RUNTIME_TYPES, ConfigKeyFinding, UnsupportedKey, build_unsupported_key_finding
from .store_settings import (
    Options,
    StoreAddress,
    given_of,
    is_unresolved,
    read_login,
    told,
    told_by,
    told_number,
    unresolved,
    wants_all_verified,
)
from .values import flag_of, mapping_of, text_of, texts_of
from .versions import parse_version

CQL_PORT = "9042"
THRIFT_PORT = "9160"

OPTIONS = Options(
    kind="cassandra",
    names=("hosts", "port", "thrift_port", "user", "password", "service_login", "keyspace", "tls", "verify_names"),
    needed={"hosts": ("keyValueService", "servers"), "keyspace": ("keyValueService", "keyspace")},
    ports=("port", "thrift_port"),
)

TWO_LISTS = (0, 159, 1)
"""From here on ``cqlCapable`` servers are two lists. Before, they were one, with a port for each protocol."""
EMPTY_LIST_COUNTS = (0, 616, 0)
"""From here on the install configuration's server list wins even if it is empty."""
NO_TRANSLATION = (0, 582, 0)
"""From here on ``addressTranslation`` has no effect."""

_ONE_PORT = "Give all Cassandra hosts the same port, or leave the service as it is: nothing else is supported."

_SERVER = re.compile(r"(\[[^\]]+\]|[^:]+):\+?([0-9]{1,9})\Z", re.ASCII)


@dataclass(frozen=True)
class _Servers:
    """``hosts`` are the Thrift hosts from which AtlasDB reads timestamps; ``cql_hosts`` is its separate CQL list."""

    hosts: list | Finding | None = None
    port: str | Finding = CQL_PORT
    thrift_port: str | Finding = THRIFT_PORT
    cql_hosts: list | Finding | None = None


def cassandra_address(
    block: Mapping, runtime: Mapping | None, namespace: str | Finding, overrides: dict, version: str | None
) -> StoreAddress:
    """The address of the store. ``runtime`` is the runtime configuration's ``keyValueService``.

    The keyspace defaults to the client's ``namespace`` (since 0.55.0), which may be a Finding. ``version`` is the
    client's, None for the newest.
    """
    with_port = next((host for host in given_of(overrides).get("hosts", ()) if _SERVER.match(host)), None)
    if with_port:
        found = f"The entry {with_port} of hosts in atlasdb_kvs_overrides has a port."
        return StoreAddress(None, [Finding("config-invalid", found, "Remove the port, and set port to the CQL port.")])
    servers = _servers(block, runtime, version)
    credentials = mapping_of(block, "credentials", "keyValueService.credentials")
    user = told(credentials, "username", "credentials") if credentials else None
    password = told(credentials, "password", "credentials") if credentials else None
    keyspace = told(block, "keyspace", "keyValueService")
    ssl = _flag(block, "ssl", "tls")
    names = _flag(block, "enableEndpointVerification", "verify_names")
    said = {
        "hosts": servers.hosts,
        "port": servers.port,
        "thrift_port": servers.thrift_port,
        "user": user,
        "password": password,
        "service_login": read_login(user, password),
        "keyspace": namespace if keyspace is None else keyspace,
        "tls": block.get("sslConfiguration") is not None if ssl is None else ssl,
        "verify_names": wants_all_verified(overrides) or names or False,
    }
    called = {"user": "username", "thrift_port": "servers", "port": "servers"}
    return OPTIONS.address(block, said, overrides, tuple(_judged(block, servers, version)), called)


def _servers(block: Mapping, runtime: Mapping | None, version: str | None) -> _Servers:
    """The effective servers. The install configuration wins (CassandraReloadableKeyValueServiceRuntimeConfig.java)."""
    own = _listed(block, version)
    if own and (own.hosts or not version or parse_version(version) >= EMPTY_LIST_COUNTS):
        return own
    if runtime and text_of(runtime, "type", "the runtime keyValueService") in CASSANDRA_RUNTIME_TYPES:
        return _listed(runtime, version) or _Servers()
    return _Servers()


def _listed(block: Mapping, version: str | None) -> _Servers | None:
    """The servers that one ``keyValueService`` block names, if it has the key."""
    found = block.get("servers")
    if found is None:
        return None
    if isinstance(found, Sequence):
        hosts, thrift_port = _split(block, "servers", THRIFT_PORT)
        return _Servers(hosts, thrift_port=thrift_port)
    untold = _untold(block, "servers", "hosts")
    if untold:
        return _Servers(untold)
    kind = text_of(found, "type", "servers") if isinstance(found, Mapping) else None
    if not isinstance(found, Mapping) or kind != "cqlCapable":
        raise Refusal("config-invalid", f"servers must be a list or have the type cqlCapable, not {kind}{at(found)}.")
    if version and parse_version(version) < TWO_LISTS:
        return _Servers(
            texts_of(found, "hosts", "servers"),
            told_number(found, "cqlPort", "servers") or CQL_PORT,
            told_number(found, "thriftPort", "servers") or THRIFT_PORT,
        )
    hosts, thrift_port = _split(found, "thriftHosts", THRIFT_PORT)
    cql_hosts, port = _split(found, "cqlHosts", CQL_PORT)
    # Cassandra 4 and later has no Thrift.
    return _Servers(hosts or cql_hosts, port, thrift_port, cql_hosts)


def _split(block: Mapping, key: str, usual: str) -> tuple:
    """The hosts in a list of ``host:port``, and their common port, which is ``usual`` for an empty list."""
    found = block.get(key)
    if whole := _untold(block, key, "hosts"):
        return whole, usual
    if found is not None and not isinstance(found, Sequence):
        raise Refusal("config-invalid", f"{key} is not a list{at(found)}.")
    pairs = [_server(item, key) for item in found.items] if found else []
    untold = next((host for host, _port in pairs if isinstance(host, Finding)), None)
    if untold:
        return untold, untold
    ports = sorted({port for _host, port in pairs})
    if len(ports) > 1:
        several = f"The entries of {key} have several ports: {', '.join(ports)}."
        raise Refusal("config-store-unsupported", several, _ONE_PORT)
    return list(dict.fromkeys(host for host, _port in pairs)), ports[0] if ports else usual


def _server(item: DocumentNode, key: str) -> tuple:
    """Host and port of an entry. AtlasDB wants both (InetSocketAddress, as Jackson reads it)."""
    entry = told_by(item, "an entry", key)
    if isinstance(entry, Finding):
        return entry, entry
    if is_unresolved(entry):
        host, _colon, port = entry.rpartition(":")
        return (entry, entry) if "}" in port else (host, port)
    found = _SERVER.match(entry.strip())
    if not found:
        problem = Finding("config-invalid", f"The entry {entry} of {key} is not HOST:PORT{at(item)}.")
        return problem, problem
    return found[1].strip("[]"), str(int(found[2]))


def _judged(block: Mapping, servers: _Servers, version: str | None) -> Iterator[ConfigKeyFinding]:
    """Objections to keys whose values the collection cannot follow."""
    hosts, cql_hosts = servers.hosts, servers.cql_hosts
    if isinstance(hosts, list) and cql_hosts and (isinstance(cql_hosts, Finding) or set(cql_hosts) != set(hosts)):
        other = UnsupportedKey("differs from thriftHosts, which AtlasDB uses for timestamps", ("hosts", "port"))
        yield build_unsupported_key_finding("keyValueService.servers.cqlHosts", other)
    translated = mapping_of(block, "addressTranslation", "keyValueService.addressTranslation")
    if translated and translated.entries and version and parse_version(version) < NO_TRANSLATION:
        elsewhere = UnsupportedKey("maps Cassandra's addresses, but a run does not apply it", ("hosts",), is_note=True)
        yield build_unsupported_key_finding("keyValueService.addressTranslation", elsewhere)


def _flag(block: Mapping, key: str, option: str) -> bool | Finding | None:
    """The boolean under ``key``. ``option`` is the ``kvs`` option that overrides a placeholder there."""
    return _untold(block, key, option) or flag_of(block, key, "keyValueService")


def _untold(block: Mapping, key: str, option: str) -> Finding | None:
    """The Finding if the value of ``key`` is a placeholder."""
    value = block.get(key)
    if not isinstance(value, Scalar) or not is_unresolved(value.value):
        return None
    said = told(block, key, "keyValueService")
    return said if isinstance(said, Finding) else unresolved(key, option)
