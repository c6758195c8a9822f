# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the address and TLS strictness of a DbKVS on PostgreSQL from its ``connection`` block."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from ..findings import Finding
from ..stores.postgres.settings import CHECKED_SETTINGS
from .documents import Mapping
from .driver_settings import (
    CONNECTION_KEY_PREFIX,
    DEFAULT_PORT,
    UNKNOWN_SEARCH_PATH,
    DriverParameter,
    DriverSettings,
    read_driver_settings,
)
from .known_keys import ConfigKeyFinding, UnsupportedKey, build_unsupported_key_finding
from .store_settings import Options, StoreAddress, given_of, is_unresolved, told, wants_all_verified, wrong_port
from .versions import parse_version

OPTIONS = Options(
    kind="postgres",
    names=(
        "hosts", "port", "user", "password", "database", "table_prefix", "service_user", "search_path", "sslmode",
    ),
    needed={
        "hosts": ("keyValueService.connection", "host"),
        "user": ("keyValueService.connection", "dbLogin"),
        "database": ("keyValueService.connection", "dbName"),
    },
    ports=("port",),
)  # fmt: skip

DRIVER = "org.postgresql.Driver"
PRIMARY_SINCE = (0, 1133, 0)
"""From here on AtlasDB asks the driver for the primary, whatever the connectionParameters say."""

MODES = ("disable", "allow", "prefer", "require", "verify-ca", "verify-full")
_VERIFYING = MODES[4:]

_PARAMETERS = {
    "user": "user", "password": "password", "search_path": "currentSchema", "sslmode": "sslmode",
    "ca_path": "sslrootcert", "client_cert": "sslcert", "client_key": "sslkey",
}  # fmt: skip
"""Options of ``kvs``, with the driver's own names."""

_WITH_PORT = re.compile(r"(?:\[[^\]]+\]|[^:]+):[0-9]+\Z")
_GIVE_PORT = "Write each of the hosts in atlasdb_kvs_overrides with its port, as host:port."


def postgres_address(
    connection: Mapping, ddl: Mapping | None, runtime: Mapping | None, overrides: dict, version: str | None
) -> StoreAddress:
    """``runtime`` is the runtime configuration's ``keyValueService``; ``version`` the client's, None for the newest."""
    if overrides.get("sslmode") not in (None, *MODES):
        found = f"sslmode in atlasdb_kvs_overrides is '{overrides['sslmode']}', which PostgreSQL does not know."
        return StoreAddress(None, [Finding("config-invalid", found, f"Use one of {', '.join(MODES)}.")])
    settings = read_driver_settings(connection, runtime, version)
    user, tls = settings.get("user"), _tls(settings, overrides)
    if unverified := _check_server_is_verified(settings, tls, overrides):
        return StoreAddress(None, [unverified])
    said = {
        **_server(settings, given_of(overrides)),
        "user": user,
        "password": settings.get("password") or "",
        "database": user if settings.database is None else settings.database,
        "table_prefix": (told(ddl, "tablePrefix", "ddl") if ddl else None) or "",
    }
    path = settings.get("currentSchema")
    # A login that only the service can resolve may be the same as the operator's override.
    service_user = overrides.get("user") if isinstance(user, Finding) or is_unresolved(user) else user
    if service_user is not user and path is None and not overrides.get("service_user"):
        path = UNKNOWN_SEARCH_PATH
    own = _own_settings(settings.get("options"))
    if service_user is not user and overrides.get("user") and overrides.get("service_user") != overrides["user"]:
        said["is_administrator"] = True
    known = {"service_user": service_user, "search_path": path, "service_settings": own or None, **tls}
    said.update({key: value for key, value in known.items() if value is not None})
    objections = (*settings.key_findings, *_judged(connection, settings, version))
    called = {
        option: settings.parameters[name].key[len(CONNECTION_KEY_PREFIX) :]
        for option, name in _PARAMETERS.items()
        if name in settings.parameters
    }
    return OPTIONS.address(connection, said, overrides, objections, {**called, "table_prefix": "tablePrefix"})


def _server(settings: DriverSettings, given: dict) -> dict:
    """``hosts`` and ``port``; each host has a port of its own where they differ, unless one is ``given`` for all."""
    hosts, ports = zip(*settings.hosts)
    own = given.get("hosts") or ()
    if own and all(_WITH_PORT.match(host) for host in own):
        return {"hosts": None, "port": DEFAULT_PORT}
    if len(set(ports)) == 1 or "port" in given:
        untold = next((host for host in hosts if isinstance(host, Finding)), None)
        return {"hosts": untold or [host.strip("[]") for host in hosts], "port": ports[0]}
    if own:
        found = "The hosts of the database connection have several ports."
        return {"hosts": None, "port": Finding("config-invalid", found, _GIVE_PORT)}
    parts = [*hosts, *ports, *map(wrong_port, ports)]
    untold = next((part for part in parts if isinstance(part, Finding)), None)
    return {"hosts": untold or [_with_port(*map(str, pair)) for pair in settings.hosts], "port": DEFAULT_PORT}


def _with_port(host: str, port: str) -> str:
    return f"[{host}]:{port}" if ":" in host.strip("[]") and not host.endswith("]") else f"{host}:{port}"


def _tls(settings: DriverSettings, overrides: dict) -> dict:
    """The TLS options: as strict as the service's, or stricter if the operator asks. File paths are the node's."""
    mode, ssl = settings.get("sslmode"), settings.get("ssl")
    if mode is None and ssl is not None:
        mode = ssl if isinstance(ssl, Finding) or is_unresolved(ssl) else ("verify-full" if _is_on(ssl) else None)
    if isinstance(mode, str) and not is_unresolved(mode):
        mode = mode.lower()
        if mode not in MODES:
            mode = Finding("config-invalid", f"sslmode of the connection is {mode}, which PostgreSQL does not know.")
        elif mode in _VERIFYING and str(settings.get("sslfactory")).endswith("NonValidatingFactory"):
            mode = "require"
    if wants_all_verified(overrides):
        mode = "verify-full"
    elif mode in (None, *MODES) and find_own_verification(settings):
        mode = "verify-full" if mode == "verify-full" or _requires(settings, "gssEncMode") else "verify-ca"
    elif overrides.get("ca_path") and mode in MODES and mode not in _VERIFYING:
        mode = "verify-ca"
    files = {"client_cert": settings.get("sslcert"), "client_key": settings.get("sslkey")}
    if overrides.get("client_cert"):
        files = {}  # The service's key does not match the operator's certificate.
    return {
        "sslmode": mode,
        "ca_path": settings.get("sslrootcert") if (overrides.get("sslmode") or mode) in _VERIFYING else None,
        "channel_binding": _requires(settings, "channelBinding") or None,
        **(files if mode != "disable" else {}),
    }


def find_own_verification(settings: DriverSettings) -> str | None:
    """Return the setting by which the service verifies its server in a way that a run cannot; None if it has none."""
    if _requires(settings, "gssEncMode"):
        return "gssEncMode"
    factory = settings.get("sslfactory")
    is_known = factory is None or str(factory).endswith((".LibPQFactory", ".NonValidatingFactory"))
    return None if is_known or settings.get("sslmode") == "disable" else "sslfactory"


def list_password_guards(settings: DriverSettings) -> list[str]:
    """Return the settings that keep the service's password from a false server, and that a node's trial lacks."""
    binding = "channelBinding" if _requires(settings, "channelBinding") else None
    return [name for name in (find_own_verification(settings), binding) if name]


def _requires(settings: DriverSettings, name: str) -> bool:
    """Whether the driver's parameter ``name`` is ``require``. One whose value is hidden may be."""
    value = settings.get(name)
    return value is not None and str(value).lower() not in ("disable", "allow", "prefer")


def _check_server_is_verified(settings: DriverSettings, tls: dict, overrides: dict) -> Finding | None:
    """Refuse to log in without a CA, where the service has its own way to verify the server."""
    own = find_own_verification(settings)
    is_decided_by_operator = {"ca_path", "sslmode", "validate_certs"} & set(given_of(overrides))
    if not own or tls["ca_path"] or is_decided_by_operator:
        return None
    found = f"The service verifies its database server by {own}, which a run cannot do. So it has sent no password."
    do = "Set ca_path in atlasdb_kvs_overrides to the CA's PEM file on the controller."
    return Finding("kvs-unreachable", found, do)


def _is_on(ssl: str) -> bool:
    """Whether the driver treats its ``ssl`` parameter as on. An empty value, as in ``?ssl``, is on."""
    return ssl.lower() in ("", "true")


def seeks_primary(settings: DriverSettings, version: str | None) -> bool:
    """Whether the driver passes over a standby. A newer AtlasDB makes it do that, unless the URL says otherwise."""
    target = settings.parameters.get("targetServerType")
    of_atlasdb = target is None or target.key.startswith(f"{CONNECTION_KEY_PREFIX}connectionParameters")
    is_forced = of_atlasdb and (not version or parse_version(version) >= PRIMARY_SINCE)
    return is_forced or settings.get("targetServerType") in ("primary", "master")


def _judged(connection: Mapping, settings: DriverSettings, version: str | None) -> Iterator[ConfigKeyFinding]:
    """Objections to keys whose values the collection cannot follow."""
    judgements: dict[str, tuple[Callable[[str], bool], UnsupportedKey]] = {
        "driverClass": (
            lambda name: name != DRIVER,
            UnsupportedKey("is not PostgreSQL's driver, and may use other hosts", ("hosts", "database")),
        ),
        "testQuery": (
            query_decides,
            UnsupportedKey("is more than a SELECT, and may change the service's schema", ("search_path",)),
        ),
        "options": (options_decide, UnsupportedKey("may change the schema of the service's tables", ("search_path",))),
        "targetServerType": (
            lambda _kind: len(settings.hosts) > 1 and not seeks_primary(settings, version),
            UnsupportedKey("may select a host that is not the primary", ("hosts",)),
        ),
    }
    of_connection = {
        name: DriverParameter(CONNECTION_KEY_PREFIX + name, told(connection, name, "connection"))
        for name in ("driverClass", "testQuery")
    }
    for name, setting in {**settings.parameters, **of_connection}.items():
        if name in judgements and setting.value is not None:
            speaks_against, refused = judgements[name]
            if isinstance(setting.value, Finding) or speaks_against(setting.value):
                yield build_unsupported_key_finding(setting.key, refused)


_DECIDING = ("search_path", "role", "session_authorization", "session_preload_libraries", "local_preload_libraries")
_WORD = re.compile(r"(?:\\.|[^\s\\])+", re.DOTALL)
_SELECT = re.compile(r"(?:\s|/\*[^*]*\*/)*(?:(?:select|show|values)\b[^;]*)?(?:;\s*)?\Z", re.IGNORECASE)


def _settings_in(options: str) -> dict[str, str] | None:
    """What the driver's ``options``, a command line for the server, set. None if they have anything but settings."""
    words = (re.sub(r"\\(.)", r"\1", word, flags=re.DOTALL) for word in _WORD.findall(options))
    found = {}
    for word in words:
        name, equals, value = (next(words, "") if word == "-c" else word[2:]).partition("=")
        if not equals or not word.startswith(("-c", "--")):
            return None
        found[name.lower().replace("-", "_")] = value
    return found


def options_decide(options: str) -> bool:
    """Whether the driver's ``options`` set more than harmless settings."""
    found = _settings_in(options)
    return found is None or not found.keys().isdisjoint(_DECIDING)


def _own_settings(options: str | Finding | None) -> dict[str, str]:
    """Those of the settings that a plan judges which the service sets for itself, whatever the server has."""
    found = (_settings_in(options) if isinstance(options, str) else None) or {}
    return {name: found[name] for name in CHECKED_SETTINGS if name in found and not is_unresolved(found[name])}


def query_decides(query: str) -> bool:
    """Whether a ``testQuery`` is more than one plain SELECT, SHOW or VALUES."""
    return not _SELECT.match(query) or "set_config" in query.lower()
