# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The TLS context of the controller, for TimeLock and Cassandra: it accepts the certificates that Java accepts.

Java trusts any certificate of its store, whatever its dates, and requires no extension that OpenSSL's strict mode does.
It accepts SHA-1 and keys of 1024 bits from a private authority (jdk.certpath.disabledAlgorithms). OpenSSL cannot be set
to just that, so it checks the signatures, the purposes and the names, and dates and strength are checked here.
"""

from __future__ import annotations

import ssl
import sys
import time
from typing import Any, Mapping

from . import der
from .certificates import DSA, EC, RSA, RSA_PSS, algorithm_of

CIPHERS_OF_JAVA = "DEFAULT:!RC4:!3DES:@SECLEVEL=0"
"""Cassandra 2.2 offers only ciphers that Python 3.10 and later dropped from their default list."""
PARTIAL_CHAIN, NO_CHECK_TIME = 0x80000, 0x200000
"""OpenSSL's X509_V_FLAG_*, which not every Python names."""

NO_AUTHORITY = (2, 7, 18, 19, 20, 21)
"""OpenSSL's X509_V_ERR_* for a chain that leads to no trusted certificate."""

Decoded = Mapping[str, Any]
"""A certificate as ``ssl`` gives it."""

_VERIFY_CODES = {"certificate is not yet valid": 9, "certificate has expired": 10}
"""OpenSSL's X509_V_ERR_*. 1 is that of any other fault."""

_BROKEN_SIGNATURES = ("1.2.840.113549.1.1.2", "1.2.840.113549.1.1.3", "1.2.840.113549.1.1.4", "1.3.14.3.2.3")
"""MD2, MD4 and MD5."""


def client_context(
    ca_path: str | None, client_cert: str | None, client_key: str | None, validate_certs: bool
) -> ssl.SSLContext:
    """A context that trusts the certificates of ``ca_path``, a PEM file, or else the system's. Raises OSError."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.verify_flags |= PARTIAL_CHAIN
    context.set_ciphers(CIPHERS_OF_JAVA)
    if client_cert:
        # Without a password, OpenSSL would prompt on the terminal if the key is encrypted.
        context.load_cert_chain(client_cert, client_key or None, password="")
    if not validate_certs:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        return context
    if ca_path:
        context.load_verify_locations(ca_path)
    else:
        context.load_default_certs()
    # The system's authorities are public ones, and an older Python does not show the chain.
    if ca_path and sys.version_info >= (3, 10):
        context.verify_flags |= NO_CHECK_TIME
        context.sslsocket_class, context.sslobject_class = _Socket, _Object
    else:
        context.set_ciphers("DEFAULT:@SECLEVEL=2")
    return context


class _Socket(ssl.SSLSocket):
    def do_handshake(self, block: bool = False) -> None:
        super().do_handshake(block)
        _check_chain(self)


class _Object(ssl.SSLObject):
    def do_handshake(self) -> None:
        super().do_handshake()
        _check_chain(self)


def _check_chain(connection: Any) -> None:
    """Raise what OpenSSL raises for a certificate that is out of date or weak. The last one is the trusted one."""
    chain = connection._sslobj.get_verified_chain()  # public from Python 3.13 on
    for one in chain:
        try:
            fault = _fault(ssl.PEM_cert_to_DER_cert(one.public_bytes()), one.get_info(), is_trusted=one is chain[-1])
        except (der.Damaged, der.NotUnderstood, ValueError):
            fault = "certificate cannot be read"
        if fault:
            error = ssl.SSLCertVerificationError(ssl.SSL_ERROR_SSL, f"certificate verify failed: {fault}")
            error.verify_message, error.reason = fault, "CERTIFICATE_VERIFY_FAILED"
            error.verify_code = _VERIFY_CODES.get(fault, 1)
            raise error


def _fault(certificate: bytes, said: Decoded, is_trusted: bool) -> str | None:
    signed, signature, _value = der.only(certificate).sequence(3)
    identifier, key = [field for field in signed.fields() if field.tag == der.SEQUENCE][4].sequence(2)
    if _is_weak(algorithm_of(identifier)[0], key.bits()):
        return "certificate key too weak"
    if is_trusted:
        return None
    if algorithm_of(signature)[0] in _BROKEN_SIGNATURES:
        return "certificate signature digest algorithm too weak"
    if ssl.cert_time_to_seconds(said["notAfter"]) < time.time():
        return "certificate has expired"
    return "certificate is not yet valid" if ssl.cert_time_to_seconds(said["notBefore"]) > time.time() else None


def _is_weak(algorithm: str, key: bytes) -> bool:
    """RSA and DSA need 1024 bits, and a curve 224."""
    if algorithm == EC:
        return (len(key) - 1) * 8 < 224 * (2 if key[:1] == b"\x04" else 1)
    if algorithm in (RSA, RSA_PSS):
        return der.first(key).sequence(2)[0].integer().bit_length() < 1024
    return algorithm == DSA and len(key) * 8 < 1024
