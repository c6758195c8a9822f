# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads how the service itself connects to PostgreSQL, whatever the operator has overridden for the collection."""

from __future__ import annotations

from ..printable import key_name
from ..snapshot import ServicePostgresSettings
from .documents import Mapping, Scalar, resolved
from .driver_settings import DriverSettings, read_driver_settings
from .known_keys import NEUTRAL_PARAMETERS
from .postgres_address import DRIVER, list_password_guards, seeks_primary
from .store_settings import get_resolved_text, wrong_port
from .values import mapping_of, text_of

DEFAULT_APPLICATION_NAME = "PostgreSQL JDBC Driver"
"""The application name of a client whose configuration sets none."""

_APPLICATION_NAME_KEY = "ApplicationName"
_MAX_NAME_LENGTH = 63
_CHOOSE_SERVER = ("loadBalanceHosts", "targetServerType")
_SESSION_SETTINGS = {"currentSchema": "search_path", "options": "options"}
"""The parameters that the driver sends in its first message, with their names there."""
_REPRODUCED_PARAMETERS = (*_SESSION_SETTINGS, "password", "ssl", "sslmode", "sslrootcert", "targetServerType", "user")
"""The parameters that the trial of a start follows as the driver does."""


def read_service_postgres_settings(
    block: Mapping, runtime: Mapping | None, version: str | None
) -> ServicePostgresSettings | None:
    """Return the servers, database and TLS settings with which the service connects to PostgreSQL; None for Cassandra.

    ``block`` is a ``keyValueService`` block that store_address has read without a problem.
    """
    connection = mapping_of(block, "connection", "keyValueService.connection")
    if connection is None or text_of(block, "type", "keyValueService") != "relational":
        return None
    same_type = runtime is not None and text_of(runtime, "type", "the runtime keyValueService") == "relational"
    settings = read_driver_settings(connection, runtime if same_type else None, version)
    has_valid_ports = all(get_resolved_text(port) and not wrong_port(port) for _host, port in settings.hosts)
    servers = settings.hosts if has_valid_ports else []
    name, ssl = settings.get(_APPLICATION_NAME_KEY), settings.get("ssl")
    name = _read_application_name(connection) if name is None else name
    default_mode = "verify-full" if ssl is not None and str(ssl).lower() in ("", "true") else "prefer"
    mode = get_resolved_text(settings.get("sslmode") or default_mode)
    return ServicePostgresSettings(
        hosts=[(get_resolved_text(host) or "").strip("[]") or None for host, _port in servers],
        ports=[int(str(port)) for _host, port in servers],
        database=get_resolved_text(settings.get("user") if settings.database is None else settings.database),
        application=DEFAULT_APPLICATION_NAME if name is None else _cut_name_at_placeholder(name),
        sslmode=mode and mode.lower(),
        names_sslmode=settings.get("sslmode") is not None,
        session_settings={
            sent: value for key, sent in _SESSION_SETTINGS.items() if (value := get_resolved_text(settings.get(key)))
        },
        ca_path=get_resolved_text(settings.get("sslrootcert")),
        shows_certificate=settings.get("sslcert") is not None,
        takes_first_server=not (seeks_primary(settings, version) or {*_CHOOSE_SERVER} & {*settings.names}),
        target_server_type=get_resolved_text(settings.get("targetServerType")),
        password_guards=list_password_guards(settings),
        unreproduced=list_unreproduced_settings(connection, settings),
    )


def list_unreproduced_settings(connection: Mapping, settings: DriverSettings) -> list[str]:
    """Return the settings that may bear on the connection, and that a node's trial does not reproduce.

    An unknown one counts too, since a later driver may know it.
    """
    names = set(settings.names) - {*_REPRODUCED_PARAMETERS, *NEUTRAL_PARAMETERS}
    if str(settings.get("sslfactory")).endswith(".LibPQFactory"):
        names.discard("sslfactory")
    names |= {
        name
        for name in ("options", "ssl", "sslrootcert")
        if settings.get(name) and not get_resolved_text(settings.get(name))
    }
    driver = connection.get("driverClass")
    if isinstance(driver, Scalar) and driver.value != DRIVER:
        names.add("driverClass")
    return sorted(map(key_name, names))


def _read_application_name(connection: Mapping) -> str | None:
    names = ("hikariProperties", "connectionParameters")
    blocks = (mapping_of(connection, name, f"connection.{name}") for name in names)
    block = next((candidate for candidate in blocks if candidate is not None), None)
    entry = block and block.entry(_APPLICATION_NAME_KEY)
    value = entry and resolved(entry.value)
    return value.value if isinstance(value, Scalar) else None


def _cut_name_at_placeholder(name: object) -> str:
    return name.partition("${")[0][:_MAX_NAME_LENGTH] if isinstance(name, str) else ""
