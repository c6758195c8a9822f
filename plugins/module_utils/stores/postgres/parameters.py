# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the connection parameters for PostgreSQL's client library.

They come from ``kvs`` alone, never from the user's environment or home folder.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Literal

from ...arguments import Kvs
from ...refusal import Refusal
from ...route import get_current_route

APPLICATION_NAME = "atlasdb.timelock"
CONNECT_TIMEOUT_SECONDS = 5
DEFAULT_PORT = 5432
VERIFYING_SSLMODES = ("verify-ca", "verify-full")
_NONEXISTENT_PATH = "/dev/null/none"
"""A path that cannot exist. Without any path, the library would search the home folder."""

_COPY_FILE_ADVICE = "Copy the file to the controller, and set {} in atlasdb_kvs_overrides to its path there."


def parse_kvs_hosts(kvs: Kvs) -> list[tuple[str, int]]:
    """Return host and port for each of ``kvs.hosts``: ``host``, ``host:port``, ``[v6]:port``, or a bare IPv6 address.

    Raises Refusal ``config-invalid`` for an invalid port.
    """
    endpoints = []
    for given in kvs["hosts"]:
        host, colon, port = given.rpartition(":")
        if not colon or given.endswith("]") or (":" in host and not host.endswith("]")):
            host, port = given, str(kvs.get("port") or DEFAULT_PORT)
        if not (host and port.isascii() and port.isdecimal() and 0 < int(port) < 65536):
            raise Refusal(
                "config-invalid",
                f"The PostgreSQL address {given!r} is not a valid host and port.",
                "Correct it where it is set: hosts and port in atlasdb_kvs_overrides, or else the connection"
                " under keyValueService in the file that atlasdb_config_path names.",
            )
        endpoints.append((host.strip("[]"), int(port)))
    return endpoints


def choose_sslmode(kvs: Kvs) -> str:
    """Return the sslmode for our connection: as strict as the service's, unless the operator has relaxed it."""
    mode = kvs.get("sslmode") or ("verify-full" if kvs.get("ca_path") else "prefer")
    return "require" if mode in VERIFYING_SSLMODES and not kvs.get("validate_certs", True) else mode


def build_connection_parameters(kvs: Kvs) -> dict[str, str | int]:
    """Return the keyword arguments for psycopg.connect: the servers, the login and the TLS settings of ``kvs``.

    Raises Refusal: ``config-invalid`` for an invalid host, ``kvs-unreachable`` for a file missing on this machine.
    """
    hosts, mode = parse_kvs_hosts(kvs), choose_sslmode(kvs)
    targets = [get_current_route().get_connect_address(host, port) for host, port in hosts]
    verifying = mode in VERIFYING_SSLMODES
    if verifying and not kvs.get("ca_path"):
        raise Refusal(
            "kvs-unreachable",
            f"The database connection has sslmode {mode}, but no CA file to verify the server's certificate with.",
            "Set ca_path in atlasdb_kvs_overrides to the CA's PEM file on the controller.",
        )
    certificate = kvs.get("client_cert")
    files = {
        "sslrootcert": _require_readable_file(kvs, "ca_path") if verifying else _NONEXISTENT_PATH,
        "sslcert": _require_readable_file(kvs, "client_cert") if certificate else _NONEXISTENT_PATH,
        "sslkey": _require_readable_file(kvs, "client_key" if kvs.get("client_key") else "client_cert")
        if certificate
        else _NONEXISTENT_PATH,
    }
    return {
        "host": ",".join(host for host, _port in hosts),
        "port": ",".join(str(port) for _host, port in targets),
        # A forwarded connection still verifies the certificate against the host's name. If hostaddr were left out,
        # psycopg would take it from the environment.
        "hostaddr": "" if targets == hosts else ",".join(address for address, _port in targets),
        "user": kvs["user"],
        "password": kvs.get("password") or "",
        "dbname": kvs["database"],
        # AtlasDB's driver picks the primary too. A single host is checked later, for a clear refusal.
        "target_session_attrs": "primary" if len(hosts) > 1 else "any",
        "sslmode": mode,
        **files,
        "sslcrl": _NONEXISTENT_PATH,
        "passfile": _NONEXISTENT_PATH,
        "application_name": APPLICATION_NAME,
        # A database without an encoding (SQL_ASCII) would otherwise return every name as bytes.
        "client_encoding": "UTF8",
        "connect_timeout": CONNECT_TIMEOUT_SECONDS,
        # With a Kerberos ticket in the environment libpq would encrypt by GSSAPI, and verify no certificate.
        "gssencmode": "disable",
        **({"channel_binding": "require"} if kvs.get("channel_binding") else {}),
        **({"require_auth": "!password"} if _is_administrator(kvs) and not verifying else {}),
    }


def _is_administrator(kvs: Kvs) -> bool:
    """Return whether the login may be another than the service's, and so needs more care than the service takes."""
    return bool(kvs.get("is_administrator")) or kvs["user"] != (kvs.get("service_user") or kvs["user"])


def _require_readable_file(kvs: Kvs, option: Literal["ca_path", "client_cert", "client_key"]) -> str:
    """Return the path in the ``option`` of ``kvs``, or raise Refusal if the file is not readable on the controller.

    A service's configuration names paths on its node.
    """
    path = kvs[option]
    try:
        with open(path, "rb"):
            return path
    except OSError as error:
        found = f"The database connection needs {path}, which cannot be read on the controller: {error.strerror}."
        raise Refusal("kvs-unreachable", found, _COPY_FILE_ADVICE.format(option)) from None


class _PgVariableHider:
    """Hides the PG* environment variables from libpq while a connection is being made.

    They are unset only in the process environment. ``os.environ`` is a copy and keeps them, so other Python code in
    this process still sees them. Several threads may connect at once.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._connecting = 0

    @contextmanager
    def hide_variables(self) -> Iterator[None]:
        with self._lock:
            if not self._connecting:
                for name in self._list_pg_variables():
                    os.unsetenv(name)
            self._connecting += 1
        try:
            yield
        finally:
            with self._lock:
                self._connecting -= 1
                if not self._connecting:
                    for name in self._list_pg_variables():
                        os.putenv(name, os.environ[name])

    @staticmethod
    def _list_pg_variables() -> list[str]:
        return [name for name in os.environ if name.startswith("PG")]


pg_variable_hider = _PgVariableHider()
