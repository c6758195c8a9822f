# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a `connection` block leads, by the rules of AtlasDB and of PostgreSQL's Java driver.

Sources: ConnectionConfig, PostgresConnectionConfig (AtlasDB 0.905.0), and what both did when they were run.
"""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import parse_qsl, unquote

from lab.node.failures import ConfigurationRefused
from lab.node.typed import text

URL = re.compile(r"jdbc:postgresql://(?P<servers>[^/?]*)/(?P<database>[^?]*)\??(?P<parameters>.*)")
SERVER = re.compile(r"(\[[^]]*\]|[^:,]+)(?::(\d+))?")
PORT = "5432"


def parameters(block: dict[str, Any]) -> dict[str, str]:
    """For psycopg. Raises ConfigurationRefused.

    `url` stands for `host`, `port` and `dbName`, which are pasted into one where there is none. `hikariProperties`
    stand for `connectionParameters` and the login, and what the URL has after its `?` wins over them all.
    """
    url = text(block.get("url")) or "jdbc:postgresql://{host}:{port}/{dbName}".format_map(
        {name: text(block.get(name)) for name in ("host", "port", "dbName")}
    )
    match = URL.fullmatch(url)
    if match is None:
        raise ConfigurationRefused(f"Driver org.postgresql.Driver claims to not accept jdbcUrl, {url}")
    properties = block.get("hikariProperties")
    if properties is None:
        login = {"user": block.get("dbLogin"), "password": block.get("dbPassword")}
        properties = {**(block.get("connectionParameters") or {}), **login}
    properties = {name: text(value) for name, value in properties.items()} | dict(parse_qsl(match["parameters"]))
    servers = SERVER.findall(match["servers"])
    return {
        "host": ",".join(host.strip("[]") for host, _port in servers),
        "port": ",".join(port or PORT for _host, port in servers),
        "dbname": unquote(match["database"]),
        "user": properties.get("user", ""),
        "password": properties.get("password", ""),
        "options": _options(properties),
        # AtlasDB asks for it since 0.1133.0; before, a service did not work with a standby in the first place.
        "target_session_attrs": "primary",
    }


def _options(properties: dict[str, str]) -> str:
    """The server's settings for the session; the search path comes last, as it does in the driver's first message."""
    given = [properties["options"]] if "options" in properties else []
    if "currentSchema" in properties:
        escaped = re.sub(r"([\\ ])", r"\\\1", properties["currentSchema"])
        given.append(f"-c search_path={escaped}")
    return " ".join(given)
