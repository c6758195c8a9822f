# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out why the controller has rejected a server's certificate. libpq says only that it has."""

from __future__ import annotations

import socket
import ssl

from ...arguments import Kvs
from ...node.postgres.client import request_tls
from ...route import get_current_route
from ...tls.context import OUT_OF_DATE_CODES
from .parameters import CONNECT_TIMEOUT_SECONDS, parse_kvs_hosts


def explain_rejected_certificate(kvs: Kvs) -> tuple[str, str]:
    """Return a sentence on the fault, which is empty if none is found, and what to do. No login is sent."""
    error = next(filter(None, (_verify(kvs["ca_path"], host, port) for host, port in parse_kvs_hosts(kvs))), None)
    found = f" The check against {kvs['ca_path']} says: {error.verify_message}." if error else ""
    if error and error.verify_code in OUT_OF_DATE_CODES:
        return found, (
            "Renew the certificate that is out of date: the server's, or its CA's. If it is in ca_path or in the"
            " nodes' sslrootcert, put the new one there too."
        )
    return found, f"Add the root CA of the server's certificate to {kvs['ca_path']}, the controller's ca_path."


def _verify(ca_path: str, host: str, port: int) -> ssl.SSLCertVerificationError | None:
    """Return OpenSSL's objection under its default rules, which are libpq's."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    try:
        context.load_verify_locations(ca_path)
        address = get_current_route().get_connect_address(host, port)
        with socket.create_connection(address, CONNECT_TIMEOUT_SECONDS) as plain:
            if request_tls(plain):
                context.wrap_socket(plain, server_hostname=host).close()
    except (OSError, UnicodeError) as error:
        return error if isinstance(error, ssl.SSLCertVerificationError) else None
    return None
