# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Works out the URL and the properties that AtlasDB passes to PostgreSQL's JDBC driver.

The URL overrides the properties. It is parsed as in driver 42.7 (Driver.parseURL).
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from urllib.parse import unquote_plus

from ..findings import Finding
from .documents import Mapping, Scalar, at, is_null
from .known_keys import (
    DRIVER_PARAMETERS,
    URL_ONLY_PARAMETERS,
    ConfigKeyFinding,
    UnsupportedKey,
    build_unsupported_key_finding,
    check_key_names,
)
from .store_settings import is_unresolved, told, told_number, unresolved, with_placeholders
from .values import mapping_of, text_read
from .versions import parse_version

JDBC_URL_PREFIX = "jdbc:postgresql:"
DEFAULT_HOST = "localhost"
DEFAULT_PORT = "5432"

_INVALID_PERCENT_ESCAPE = re.compile(r"%(?![0-9a-fA-F]{2})")


@dataclass(frozen=True)
class JdbcUrl:
    """A parsed JDBC URL.

    ``hosts`` are pairs of host and port, empty if the URL names no server. A missing port or ``database`` is None.
    ``parameters`` come from the query string.
    """

    hosts: list[tuple[str, str | None]]
    database: str | None
    parameters: dict[str, str] = field(repr=False)


def parse_jdbc_url(url: str) -> JdbcUrl | None:
    """Parse a PostgreSQL JDBC URL. Return None if the driver would not accept it."""
    rest, _mark, query = url.partition("?")
    if not rest.startswith(JDBC_URL_PREFIX) or _INVALID_PERCENT_ESCAPE.search(query):
        return None
    rest = rest[len(JDBC_URL_PREFIX) :]
    hosts: list[tuple[str, str | None]] = []
    if rest in ("//", "///"):
        rest = ""
    elif rest.startswith("//"):
        servers, slash, rest = rest[2:].partition("/")
        # A login before the host is rejected: it would be parsed, and shown, as a host and port.
        if not slash or "/" in rest or "@" in servers:
            return None
        hosts = [_split_host_and_port(server) for server in servers.rstrip(",").split(",")]
    elif rest.startswith("/"):
        return None
    if _INVALID_PERCENT_ESCAPE.search(rest):
        return None
    pairs = [token.partition("=") for token in query.split("&") if token]
    return JdbcUrl(hosts, unquote_plus(rest) or None, {name: unquote_plus(value) for name, _equals, value in pairs})


def _split_host_and_port(server: str) -> tuple[str, str | None]:
    host, colon, port = server.rpartition(":")
    if not colon or "]" in port:
        return server or DEFAULT_HOST, None
    return host or DEFAULT_HOST, port


CONNECTION_KEY_PREFIX = "keyValueService.connection."
SSL_IS_REQUIRE_SINCE = (0, 546, 0)
"""The first AtlasDB version that turns ``ssl: true`` in connectionParameters into the unverified ``sslmode: require``.
"""

UNKNOWN_SEARCH_PATH = ""
"""The value that stands for an unknown search path. The service itself could not use an empty one."""

_OVERRIDE_ADDRESS_ADVICE = (
    "Set hosts, port and database in atlasdb_kvs_overrides to the values that the service uses. Also set search_path"
    " if the URL has a currentSchema."
)
_PLACEHOLDER_AS_KEY = UnsupportedKey("is a placeholder that only the service itself can resolve", ("search_path",))
_OVERRIDE_LOGIN_ADVICE = "Set user and password in atlasdb_kvs_overrides to the service's database login."


@dataclass(frozen=True)
class DriverParameter:
    """The value of a JDBC driver parameter, with the configuration ``key`` that it comes from."""

    key: str
    value: str | Finding | None = field(repr=False)


@dataclass(frozen=True)
class DriverSettings:
    """The servers, database and parameters with which a service's JDBC driver connects.

    ``hosts`` are pairs of a host and its port. ``parameters`` are those that the collection follows, by name.
    ``names`` are those of all that are set.
    """

    hosts: list[tuple[str | Finding, str | Finding]]
    database: str | Finding | None
    parameters: dict[str, DriverParameter]
    key_findings: list[ConfigKeyFinding]
    names: list[str]

    def get(self, name: str) -> str | Finding | None:
        """Return the value of the driver parameter ``name``, or None if it is not set."""
        setting = self.parameters.get(name)
        return setting.value if setting else None


def read_driver_settings(connection: Mapping, runtime: Mapping | None, version: str | None) -> DriverSettings:
    """Return the settings that AtlasDB passes to the JDBC driver for a ``connection`` block.

    ``runtime`` is the runtime configuration's ``keyValueService``, whose password wins since 0.321.3. ``version`` is
    the client's, None for the newest.
    """
    masker = _PlaceholderMasker()
    url = _read_jdbc_url(connection, masker)
    query = {str(masker.unmask_unknowns(name)): masker.unmask_unknowns(value) for name, value in url.parameters.items()}
    url_parameters = {
        name: DriverParameter(f"{CONNECTION_KEY_PREFIX}url.{name}", value) for name, value in query.items()
    }
    names, property_findings, properties = _read_driver_properties(connection, url, version)
    return DriverSettings(
        hosts=[
            _fill_in_port(masker.unmask_unknowns(host), port and masker.unmask_unknowns(port))
            for host, port in url.hosts
        ]
        or [(DEFAULT_HOST, DEFAULT_PORT)],
        database=None if url.database is None else masker.unmask_unknowns(url.database),
        parameters={**properties, **_read_login_parameters(connection, runtime, properties), **url_parameters},
        key_findings=[
            *check_key_names(
                (name for name in query if not is_unresolved(name)), DRIVER_PARAMETERS, f"{CONNECTION_KEY_PREFIX}url."
            ),
            *(
                build_unsupported_key_finding(f"{CONNECTION_KEY_PREFIX}url.{name}", _PLACEHOLDER_AS_KEY)
                for name in query
                if is_unresolved(name)
            ),
            *property_findings,
        ],
        names=[*query, *names],
    )


def _fill_in_port(host: str | Finding, port: str | Finding | None) -> tuple[str | Finding, str | Finding]:
    """Return a database server's host and port, with 5432 for a missing port.

    If the host is a placeholder, a missing port is unknown instead, since the placeholder may include one.
    """
    return host, port or (unresolved("port", "port") if is_unresolved(host) else DEFAULT_PORT)


def _read_jdbc_url(connection: Mapping, masker: _PlaceholderMasker) -> JdbcUrl:
    """Return a connection block's parsed JDBC URL, by default the one that AtlasDB makes of host, port and dbName.

    Its parts still contain the marks of ``masker``.
    """
    given = told(connection, "url", "connection")
    if given is None:
        port = told_number(connection, "port", "connection") or DEFAULT_PORT
        parts = told(connection, "host", "connection"), port, told(connection, "dbName", "connection")
        text = "{}//{}:{}/{}".format(JDBC_URL_PREFIX, *map(masker.mask_unknowns, parts))
        problem = "host, port and dbName of the database connection do not form a valid PostgreSQL JDBC URL."
    else:
        text = masker.mask_unknowns(given)
        problem = "url of the connection is not a valid URL for the standard PostgreSQL JDBC driver."
    url = parse_jdbc_url(text)
    if url is None:
        unknown = unresolved("url", "hosts, port and database") if is_unresolved(given) else None
        unreadable = given.copy_with(do=_OVERRIDE_ADDRESS_ADVICE) if isinstance(given, Finding) else None
        mark = masker.mask_unknowns(
            unknown or unreadable or Finding("config-store-unsupported", problem, _OVERRIDE_ADDRESS_ADVICE)
        )
        return JdbcUrl([(mark, mark)], mark, {"currentSchema": UNKNOWN_SEARCH_PATH})
    return url


def _read_driver_properties(
    connection: Mapping, url: JdbcUrl, version: str | None
) -> tuple[list[str], list[ConfigKeyFinding], dict[str, DriverParameter]]:
    """Read a connection block's JDBC properties. Return their names, findings on bad ones, and some values.

    Those are the properties that the collection follows when it connects.
    """
    hikari_properties = mapping_of(connection, "hikariProperties", "connection.hikariProperties")
    name = "connectionParameters" if hikari_properties is None else "hikariProperties"
    block = mapping_of(connection, name, f"connection.{name}")
    effective = [*([] if url.hosts else ["PGHOST", "PGPORT"]), *([] if url.database else ["PGDBNAME"])]
    names = [key for key in (block.names() if block else []) if key not in URL_ONLY_PARAMETERS or key in effective]
    properties: dict[str, DriverParameter] = {}
    for key in names:
        value = _read_property_value(block, key, name) if block and key in DRIVER_PARAMETERS.followed else None
        if hikari_properties is None and (key, value) == ("ssl", "true") and _maps_ssl_to_sslmode_require(version):
            properties["sslmode"] = DriverParameter(f"{CONNECTION_KEY_PREFIX}{name}.ssl", "require")
        elif value is not None:
            properties[key] = DriverParameter(f"{CONNECTION_KEY_PREFIX}{name}.{key}", value)
    findings = check_key_names(names, DRIVER_PARAMETERS, f"{CONNECTION_KEY_PREFIX}{name}.", block)
    return names, list(findings), properties


def _maps_ssl_to_sslmode_require(version: str | None) -> bool:
    return not version or parse_version(version) >= SSL_IS_REQUIRE_SINCE


def _read_property_value(block: Mapping, key: str, name: str) -> str | Finding | None:
    """Return a driver property's text as AtlasDB reads it. ``ssl`` becomes true or false, however it is spelt."""
    entry = block.entry(key)
    value = entry.value if entry and key == "ssl" else None
    return (text_read(value) if isinstance(value, Scalar) and not is_null(value) else None) or told(block, key, name)


def _read_login_parameters(
    connection: Mapping, runtime: Mapping | None, properties: dict[str, DriverParameter]
) -> dict[str, DriverParameter]:
    """Return the user and password parameters that override those in the driver's ``properties``.

    dbLogin and dbPassword override connectionParameters. They override hikariProperties only if the runtime
    configuration's password differs from the install configuration's.
    """
    password = _read_db_password(connection, "connection")
    runtime_password = _read_db_password(runtime, "the runtime keyValueService") if runtime else None
    login = {
        "user": DriverParameter(f"{CONNECTION_KEY_PREFIX}dbLogin", told(connection, "dbLogin", "connection")),
        "password": DriverParameter(
            f"{CONNECTION_KEY_PREFIX}dbPassword", password if runtime_password is None else runtime_password
        ),
    }
    if connection.get("hikariProperties") is None:
        return login
    if runtime_password is not None and (is_unresolved(runtime_password) or is_unresolved(password)):
        found = (
            "The service's login is unknown. AtlasDB uses dbLogin if the install and the runtime dbPassword differ, and"
            " otherwise hikariProperties. The run cannot compare the two passwords, because one is encrypted."
        )
        return {
            name: DriverParameter(login[name].key, Finding("config-invalid", found, _OVERRIDE_LOGIN_ADVICE))
            for name in login
        }
    if runtime_password not in (None, password):
        return login
    found = f"hikariProperties{at(connection.get('hikariProperties'))} replaces dbLogin and dbPassword, but has no"
    missing = [name for name in login if name not in properties]
    return {
        name: DriverParameter(login[name].key, Finding("config-invalid", f"{found} {name}.", _OVERRIDE_LOGIN_ADVICE))
        for name in missing
    }


def _read_db_password(block: Mapping, name: str) -> str | Finding | None:
    """Return the dbPassword of ``block``, which is a text or a mapping with a ``value`` (MaskedValue.java)."""
    value = block.get("dbPassword")
    return told(value, "value", "dbPassword") if isinstance(value, Mapping) else told(block, "dbPassword", name)


class _PlaceholderMasker:
    """Makes partly unknown text parseable, by replacing each placeholder or unknown value with a neutral mark."""

    _MARK = re.compile("\ue000([0-9]+)\ue001")

    def __init__(self) -> None:
        self._values: list[str | Finding] = []

    def mask_unknowns(self, text: str | Finding | None) -> str:
        """Return ``text`` with a neutral mark in place of each placeholder or unknown value.

        An empty value becomes a mark too, since the driver would use a default for it.
        """
        if not text or isinstance(text, Finding):
            return self._create_mark(text or "")
        return with_placeholders(text, self._create_mark)

    def unmask_unknowns(self, text: str) -> str | Finding:
        """Undo the masking: return ``text`` with its original placeholders and values in place of the marks.

        If one of these values could not be read, return the Finding that says why.
        """
        values = [self._values[int(number)] for number in self._MARK.findall(text)]
        problem = next((value for value in values if isinstance(value, Finding)), None)
        return problem or self._MARK.sub(lambda found: str(self._values[int(found[1])]), text)

    def _create_mark(self, value: str | Finding) -> str:
        self._values.append(value)
        return f"\ue000{len(self._values) - 1}\ue001"
