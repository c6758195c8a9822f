# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The URL and properties that AtlasDB passes to PostgreSQL's driver.

The URL overrides the properties. It is parsed as in driver 42.7 (Driver.parseURL).
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from urllib.parse import unquote_plus

from ..findings import Finding
from .documents import Mapping, Scalar, at, is_null
from .known_keys import IN_URL_ALONE, PARAMETERS, Objection, Refused, objection, objections_to
from .store_settings import is_unresolved, told, told_number, unresolved, with_placeholders
from .values import mapping_of, text_read
from .versions import parse_version

PREFIX = "jdbc:postgresql:"
DEFAULT_HOST = "localhost"
DEFAULT_PORT = "5432"

_NO_ESCAPE = re.compile(r"%(?![0-9a-fA-F]{2})")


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
    """``url`` taken apart; None for one that the driver does not accept."""
    place, _mark, query = url.partition("?")
    if not place.startswith(PREFIX) or _NO_ESCAPE.search(query):
        return None
    place = place[len(PREFIX) :]
    hosts: list[tuple[str, str | None]] = []
    if place in ("//", "///"):
        place = ""
    elif place.startswith("//"):
        servers, slash, place = place[2:].partition("/")
        # A login before the host is rejected: it would be parsed, and shown, as a host and port.
        if not slash or "/" in place or "@" in servers:
            return None
        hosts = [_host_and_port(server) for server in servers.rstrip(",").split(",")]
    elif place.startswith("/"):
        return None
    if _NO_ESCAPE.search(place):
        return None
    pairs = [token.partition("=") for token in query.split("&") if token]
    return JdbcUrl(hosts, unquote_plus(place) or None, {name: unquote_plus(value) for name, _equals, value in pairs})


def _host_and_port(server: str) -> tuple[str, str | None]:
    host, colon, port = server.rpartition(":")
    if not colon or "]" in port:
        return server or DEFAULT_HOST, None
    return host or DEFAULT_HOST, port


PATH = "keyValueService.connection."
SSL_IS_REQUIRE_SINCE = (0, 546, 0)
"""From here on ``ssl: true`` among the connectionParameters is ``sslmode: require``, which verifies nothing."""

UNKNOWN_PATH = ""
"""Stands for a search path that nobody knows. The service itself could not use an empty one."""

_GIVE_PLACE = (
    "Give hosts, port and database with atlasdb_kvs_overrides, as they are for the service, and search_path where the"
    " URL has a currentSchema."
)
_ANY_SETTING = Refused("stands for settings that only the service itself can resolve", ("search_path",))
_GIVE_LOGIN = "Give user and password with atlasdb_kvs_overrides."


@dataclass(frozen=True)
class Setting:
    """A parameter of the driver, with the ``key`` of the configuration that it comes from."""

    key: str
    value: str | Finding | None = field(repr=False)


@dataclass(frozen=True)
class DriverSettings:
    """``hosts`` are pairs of a host and its port. ``parameters`` are those that the collection follows, by name."""

    hosts: list[tuple[str | Finding, str | Finding]]
    database: str | Finding | None
    parameters: dict[str, Setting]
    objections: list[Objection]

    def get(self, name: str) -> str | Finding | None:
        """The value of a parameter, None where there is none."""
        setting = self.parameters.get(name)
        return setting.value if setting else None


def driver_settings(connection: Mapping, runtime: Mapping | None, version: str | None) -> DriverSettings:
    """What the driver is told by a ``connection`` block.

    ``runtime`` is the runtime configuration's ``keyValueService``, whose password wins since 0.321.3. ``version`` is
    the client's, None for the newest.
    """
    hidden = _Hidden()
    url = _url(connection, hidden)
    query = {str(hidden.back(name)): hidden.back(value) for name, value in url.parameters.items()}
    of_url = {name: Setting(f"{PATH}url.{name}", value) for name, value in query.items()}
    names, properties = _properties(connection, url, version)
    return DriverSettings(
        hosts=[_server(hidden.back(host), port and hidden.back(port)) for host, port in url.hosts]
        or [(DEFAULT_HOST, DEFAULT_PORT)],
        database=None if url.database is None else hidden.back(url.database),
        parameters={**properties, **_login(connection, runtime, properties), **of_url},
        objections=[
            *objections_to((name for name in query if not is_unresolved(name)), PARAMETERS, f"{PATH}url."),
            *(objection(f"{PATH}url.{name}", _ANY_SETTING) for name in query if is_unresolved(name)),
            *names,
        ],
    )


def _server(host: str | Finding, port: str | Finding | None) -> tuple[str | Finding, str | Finding]:
    """Host and port. Without a port, a placeholder for the host may contain one."""
    return host, port or (unresolved("port", "port") if is_unresolved(host) else DEFAULT_PORT)


def _url(connection: Mapping, hidden: _Hidden) -> JdbcUrl:
    """The URL, by default the one that AtlasDB makes of host, port and dbName. Its parts still contain the marks of
    ``hidden``.
    """
    given = told(connection, "url", "connection")
    if given is None:
        port = told_number(connection, "port", "connection") or DEFAULT_PORT
        parts = told(connection, "host", "connection"), port, told(connection, "dbName", "connection")
        text = "{}//{}:{}/{}".format(PREFIX, *map(hidden.take, parts))
        wrong = "host, port and dbName of the connection make no URL that PostgreSQL's driver takes."
    else:
        text = hidden.take(given)
        wrong = "url of the connection is not a URL of PostgreSQL's own driver."
    url = parse_jdbc_url(text)
    if url is None:
        unknown = unresolved("url", "hosts, port and database") if is_unresolved(given) else None
        untold = given.copy_with(do=_GIVE_PLACE) if isinstance(given, Finding) else None
        place = hidden.take(unknown or untold or Finding("config-store-unsupported", wrong, _GIVE_PLACE))
        return JdbcUrl([(place, place)], place, {"currentSchema": UNKNOWN_PATH})
    return url


def _properties(connection: Mapping, url: JdbcUrl, version: str | None) -> tuple[list[Objection], dict[str, Setting]]:
    """The objections to the property names, and the properties that the collection follows."""
    replacing = mapping_of(connection, "hikariProperties", "connection.hikariProperties")
    name = "connectionParameters" if replacing is None else "hikariProperties"
    block = mapping_of(connection, name, f"connection.{name}")
    effective = [*([] if url.hosts else ["PGHOST", "PGPORT"]), *([] if url.database else ["PGDBNAME"])]
    names = [one for one in (block.names() if block else []) if one not in IN_URL_ALONE or one in effective]
    found: dict[str, Setting] = {}
    for one in names:
        value = _value(block, one, name) if block and one in PARAMETERS.followed else None
        if replacing is None and (one, value) == ("ssl", "true") and _ssl_is_require(version):
            found["sslmode"] = Setting(f"{PATH}{name}.ssl", "require")
        elif value is not None:
            found[one] = Setting(f"{PATH}{name}.{one}", value)
    return list(objections_to(names, PARAMETERS, f"{PATH}{name}.", block)), found


def _ssl_is_require(version: str | None) -> bool:
    return not version or parse_version(version) >= SSL_IS_REQUIRE_SINCE


def _value(block: Mapping, key: str, name: str) -> str | Finding | None:
    """Like ``told``, but the driver gets ``ssl`` as true or false, however it is spelt."""
    entry = block.entry(key)
    value = entry.value if entry and key == "ssl" else None
    return (text_read(value) if isinstance(value, Scalar) and not is_null(value) else None) or told(block, key, name)


def _login(connection: Mapping, runtime: Mapping | None, properties: dict[str, Setting]) -> dict[str, Setting]:
    """The user and password that override those in ``properties``.

    dbLogin and dbPassword override connectionParameters. They override hikariProperties only if the runtime
    configuration's password differs from the install configuration's.
    """
    password = _password(connection, "connection")
    newer = _password(runtime, "the runtime keyValueService") if runtime else None
    own = {
        "user": Setting(f"{PATH}dbLogin", told(connection, "dbLogin", "connection")),
        "password": Setting(f"{PATH}dbPassword", password if newer is None else newer),
    }
    if connection.get("hikariProperties") is None:
        return own
    if newer is not None and (is_unresolved(newer) or is_unresolved(password)):
        found = "Nobody can tell which login is used: that depends on two passwords, and one of them is encrypted."
        return {name: Setting(own[name].key, Finding("config-invalid", found, _GIVE_LOGIN)) for name in own}
    if newer not in (None, password):
        return own
    found = f"hikariProperties{at(connection.get('hikariProperties'))} replaces dbLogin and dbPassword, and has no"
    missing = [name for name in own if name not in properties]
    return {
        name: Setting(own[name].key, Finding("config-invalid", f"{found} {name}.", _GIVE_LOGIN)) for name in missing
    }


def _password(block: Mapping, name: str) -> str | Finding | None:
    """A password is a text, or a block with that as its ``value`` (MaskedValue.java)."""
    value = block.get("dbPassword")
    return told(value, "value", "dbPassword") if isinstance(value, Mapping) else told(block, "dbPassword", name)


class _Hidden:
    """Makes partly unknown text parseable, by replacing each placeholder or unknown value with a neutral mark."""

    _MARK = re.compile("\ue000([0-9]+)\ue001")

    def __init__(self) -> None:
        self._values: list[str | Finding] = []

    def take(self, text: str | Finding | None) -> str:
        """``text`` with marks in it. An empty value becomes a mark too, since the driver would use a default for it."""
        if not text or isinstance(text, Finding):
            return self._mark(text or "")
        return with_placeholders(text, self._mark)

    def back(self, text: str) -> str | Finding:
        """``text`` with what its marks stand for."""
        values = [self._values[int(number)] for number in self._MARK.findall(text)]
        problem = next((value for value in values if isinstance(value, Finding)), None)
        return problem or self._MARK.sub(lambda found: str(self._values[int(found[1])]), text)

    def _mark(self, value: str | Finding) -> str:
        self._values.append(value)
        return f"\ue000{len(self._values) - 1}\ue001"
