# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from a configuration what AtlasDB needs at a start, and a running process does not need any more."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from .documents import DocumentNode, Mapping, Scalar, Sequence
from .driver_settings import read_driver_settings
from .service_route import list_unreproduced_settings
from .store_settings import get_resolved_text, read_login, told
from .values import text_read
from .versions import parse_version

_TLS_STORE_KEYS = ("keyStorePath", "trustStorePath")
_FALSE = ("false", "0")
_ALWAYS_CHECKED_SINCE = (0, 105, 0)
_ALWAYS_CHECKED_BEFORE = (0, 540, 0)
"""Between these versions, each data centre's factor is checked in spite of ``ignoreDatacenterConfigurationChecks``."""


class StartNeeds(NamedTuple):
    """What a start takes from the files, whatever the operator has overridden for the collection."""

    login: dict[str, str] | None = None
    """The username and password for the store; None if only the service can resolve one of them."""
    files: tuple[str, ...] = ()
    """The certificates, key stores and trust stores without which it fails."""
    replication_factor: int | None = None
    """The one that it demands of its keyspace (CassandraVerifier)."""


def read_start_needs(
    root: DocumentNode | None, install: Mapping, kvs: Mapping, runtime: Mapping | None, version: str | None
) -> StartNeeds:
    """Return the needs of the file with this ``root``, whose AtlasDB block ``install`` was read without a problem.

    ``kvs`` and ``runtime`` are the ``keyValueService`` blocks of the install and the runtime configuration.
    """
    connection, is_relational = kvs.get("connection"), _get_text(runtime, "type") == "relational"
    if isinstance(connection, Mapping):
        needs = _read_postgres(connection, runtime if is_relational else None, version)
    else:
        needs = _read_cassandra(kvs, runtime, version)
    # Dropwizard's connectors are in its block server.
    blocks = (root.get("server") if isinstance(root, Mapping) else None, install.get("leader"))
    return needs._replace(files=(*needs.files, *(path for block in blocks for path in _find_tls_stores(block))))


def _read_postgres(connection: Mapping, runtime: Mapping | None, version: str | None) -> StartNeeds:
    settings = read_driver_settings(connection, runtime, version)
    has_own_tls = {"sslfactory", "driverClass"} & set(list_unreproduced_settings(connection, settings))
    verifies = str(settings.get("sslmode")).lower().startswith("verify") and not has_own_tls
    authority = get_resolved_text(settings.get("sslrootcert")) if verifies else None
    return StartNeeds(read_login(settings.get("user"), settings.get("password")), (authority,) if authority else ())


def _read_cassandra(kvs: Mapping, runtime: Mapping | None, version: str | None) -> StartNeeds:
    credentials, login = kvs.get("credentials"), None
    if isinstance(credentials, Mapping):
        login = read_login(*(told(credentials, key, "credentials") for key in ("username", "password")))
    has_tls = (_get_text(kvs, "ssl") or "true").lower() == "true"
    files = tuple(_find_tls_stores(kvs.get("sslConfiguration"))) if has_tls else ()
    factor = _get_text(kvs, "replicationFactor") or _get_text(runtime, "replicationFactor") or ""
    is_checked = (_get_text(kvs, "ignoreDatacenterConfigurationChecks") or "false").lower() in _FALSE
    if version and _ALWAYS_CHECKED_SINCE <= parse_version(version) < _ALWAYS_CHECKED_BEFORE:
        is_checked = True
    return StartNeeds(login, files, int(factor) if is_checked and factor.isdecimal() and len(factor) < 10 else None)


def _find_tls_stores(node: DocumentNode | None) -> Iterator[str]:
    """Yield the paths of the key stores and trust stores below a ``node``. Aliases of blocks are not followed."""
    if isinstance(node, Mapping):
        paths = (get_resolved_text(_get_text(node, key)) for key in _TLS_STORE_KEYS)
        yield from (path for path in paths if path and ":" not in path)  # Jetty also takes URLs.
        for entry in node.entries:
            yield from _find_tls_stores(entry.value)
    for item in node.items if isinstance(node, Sequence) else ():
        yield from _find_tls_stores(item)


def _get_text(block: Mapping | None, key: str) -> str | None:
    value = block.get(key) if block else None
    return text_read(value) if isinstance(value, Scalar) else None
