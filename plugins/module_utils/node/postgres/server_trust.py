# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Accepts the certificates of a PostgreSQL server that the JDBC driver accepts, on a node.

Java does not look at the dates of a certificate in ``sslrootcert``, be it an authority's or the server's own.
"""

from __future__ import annotations

import base64
import re
import socket
import ssl

from ...tls import der
from ...tls.context import JAVA_CIPHERS, NO_CHECK_TIME, PARTIAL_CHAIN, check_chain, read_public_key

_PEM_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----([^-]*)-----END")


class ServerTrust:
    """What a service with this ``sslmode`` and this file of authorities demands of its server. Raises OSError."""

    def __init__(self, sslmode: str, ca_path: str | None):
        self._trusted: list[bytes] = []
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._context.minimum_version = ssl.TLSVersion.TLSv1_2
        self._context.check_hostname = sslmode == "verify-full"
        if not sslmode.startswith("verify"):
            self._context.verify_mode = ssl.CERT_NONE
            self._context.set_ciphers(JAVA_CIPHERS)
        elif ca_path:
            self._context.load_verify_locations(ca_path)
            self._context.verify_flags |= PARTIAL_CHAIN | NO_CHECK_TIME
            self._context.set_ciphers(JAVA_CIPHERS)
            with open(ca_path, "rb") as file:
                self._trusted = [base64.b64decode(body) for body in _PEM_CERTIFICATE.findall(file.read())]
        else:
            self._context.load_default_certs()

    def shake_hands(self, plain: socket.socket, host: str) -> ssl.SSLSocket:
        """Return the connection with TLS. Raises SSLCertVerificationError for a certificate that is not accepted."""
        wire = self._context.wrap_socket(plain, server_hostname=host)
        try:
            if self._context.verify_flags & NO_CHECK_TIME and wire.getpeercert(binary_form=True) not in self._trusted:
                check_chain(wire)
        except ssl.SSLCertVerificationError:
            wire.close()
            raise
        return wire

    def has_key_of(self, certificate: bytes) -> bool:
        """Return whether a trusted certificate has the public key of this one, as it may if that cannot be read."""
        try:
            key = read_public_key(certificate).encoded
        except (der.RejectedByJava, der.UnsupportedFormat):
            return True
        return any(key in trusted for trusted in self._trusted)
