# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How the service itself connects to PostgreSQL, whatever the operator has overridden for the collection."""

from __future__ import annotations

from ..look import ServiceRoute
from .documents import Mapping, Scalar, resolved
from .driver_settings import driver_settings
from .store_settings import is_unresolved, wrong_port
from .values import mapping_of, text_of

DRIVERS_NAME = "PostgreSQL JDBC Driver"
"""The application name of a client whose configuration sets none."""

_NAME = "ApplicationName"
_LONGEST_NAME = 63


def service_route(block: Mapping, runtime: Mapping | None, version: str | None) -> ServiceRoute | None:
    """The route in a ``keyValueService`` block that store_address has read without a problem; None for Cassandra."""
    connection = mapping_of(block, "connection", "keyValueService.connection")
    if connection is None or text_of(block, "type", "keyValueService") != "relational":
        return None
    same_type = runtime is not None and text_of(runtime, "type", "the runtime keyValueService") == "relational"
    settings = driver_settings(connection, runtime if same_type else None, version)
    numbered = all(_known(port) and not wrong_port(port) for _host, port in settings.hosts)
    servers = settings.hosts if numbered else []
    name, ssl = settings.get(_NAME), settings.get("ssl")
    name = _among_properties(connection) if name is None else name
    otherwise = "verify-full" if ssl is not None and str(ssl).lower() != "false" else "prefer"
    mode = _known(settings.get("sslmode") or otherwise)
    return ServiceRoute(
        hosts=[(_known(host) or "").strip("[]") or None for host, _port in servers],
        ports=[int(str(port)) for _host, port in servers],
        database=_known(settings.get("user") if settings.database is None else settings.database),
        application=DRIVERS_NAME if name is None else _beginning(name),
        sslmode=mode and mode.lower(),
        ca_path=_known(settings.get("sslrootcert")),
        shows_certificate=settings.get("sslcert") is not None,
    )


def _among_properties(connection: Mapping) -> str | None:
    names = ("hikariProperties", "connectionParameters")
    blocks = (mapping_of(connection, name, f"connection.{name}") for name in names)
    block = next((one for one in blocks if one is not None), None)
    entry = block and block.entry(_NAME)
    value = entry and resolved(entry.value)
    return value.value if isinstance(value, Scalar) else None


def _known(value: object) -> str | None:
    return value if isinstance(value, str) and not is_unresolved(value) else None


def _beginning(name: object) -> str:
    return name.partition("${")[0][:_LONGEST_NAME] if isinstance(name, str) else ""
