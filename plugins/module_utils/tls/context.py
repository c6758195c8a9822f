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
from collections.abc import Mapping
from typing import Any

from . import der
from .certificates import DSA, EC, RSA, RSA_PSS, parse_algorithm_identifier

JAVA_CIPHERS = "DEFAULT:!RC4:!3DES:@SECLEVEL=0"
"""The ciphers that Java accepts. Cassandra 2.2 offers only some that Python 3.10 has dropped from its defaults."""
PARTIAL_CHAIN, NO_CHECK_TIME = 0x80000, 0x200000
"""Two verification flags of OpenSSL (X509_V_FLAG_*), which not every Python defines."""

UNTRUSTED_CHAIN_CODES = (2, 7, 18, 19, 20, 21)
"""OpenSSL's error codes (X509_V_ERR_*) for a chain that leads to no trusted certificate."""

DecodedCertificate = Mapping[str, Any]
"""A certificate's fields, as Python's ``ssl`` decodes them."""

_VERIFY_CODES = {"certificate is not yet valid": 9, "certificate has expired": 10}
"""OpenSSL's error codes (X509_V_ERR_*) for a certificate's dates, by message. Any other fault has the code 1."""
OUT_OF_DATE_CODES = tuple(_VERIFY_CODES.values())

_BROKEN_SIGNATURES = ("1.2.840.113549.1.1.2", "1.2.840.113549.1.1.3", "1.2.840.113549.1.1.4", "1.3.14.3.2.3")
"""The OIDs of the signature algorithms that are rejected: those with MD2, MD4 or MD5."""


def create_client_context(
    ca_path: str | None, client_cert: str | None, client_key: str | None, validate_certs: bool
) -> ssl.SSLContext:
    """Return a TLS client context that trusts the PEM file ``ca_path``, or else the system's CAs. Raises OSError."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.verify_flags |= PARTIAL_CHAIN
    context.set_ciphers(JAVA_CIPHERS)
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
        context.sslsocket_class, context.sslobject_class = _ChainCheckingSocket, _ChainCheckingSslObject
    else:
        context.set_ciphers("DEFAULT:@SECLEVEL=2")
    return context


class _ChainCheckingSocket(ssl.SSLSocket):
    def do_handshake(self, block: bool = False) -> None:
        super().do_handshake(block)
        check_chain(self)


class _ChainCheckingSslObject(ssl.SSLObject):
    def do_handshake(self) -> None:
        super().do_handshake()
        check_chain(self)


def check_chain(connection: Any) -> None:
    """Raise SSLCertVerificationError, as OpenSSL does, if a certificate in the peer's chain is out of date or weak.

    The last certificate is the trusted one. An older Python shows only the peer's own, which counts as not trusted.
    """
    if sys.version_info >= (3, 10):
        chain = connection._sslobj.get_verified_chain()  # public from Python 3.13 on
        links = [(ssl.PEM_cert_to_DER_cert(link.public_bytes()), link.get_info(), link is chain[-1]) for link in chain]
    else:
        links = [(connection.getpeercert(binary_form=True), connection.getpeercert(), False)]
    for certificate, decoded, is_trusted in links:
        try:
            fault = _find_certificate_fault(certificate, decoded, is_trusted)
        except (der.RejectedByJava, der.UnsupportedFormat, ValueError):
            fault = "certificate cannot be read"
        if fault:
            error = ssl.SSLCertVerificationError(ssl.SSL_ERROR_SSL, f"certificate verify failed: {fault}")
            error.verify_message, error.reason = fault, "CERTIFICATE_VERIFY_FAILED"
            error.verify_code = _VERIFY_CODES.get(fault, 1)
            raise error


def read_public_key(certificate: bytes) -> der.DerElement:
    """Return a certificate's SubjectPublicKeyInfo. Raises RejectedByJava or UnsupportedFormat."""
    signed = der.parse_only_element(certificate).read_sequence(3)[0]
    return [field for field in signed.read_children() if field.tag == der.SEQUENCE][4]


def _find_certificate_fault(certificate: bytes, decoded: DecodedCertificate, is_trusted: bool) -> str | None:
    _signed, signature, _value = der.parse_only_element(certificate).read_sequence(3)
    identifier, key = read_public_key(certificate).read_sequence(2)
    if _is_key_too_short(parse_algorithm_identifier(identifier)[0], key.read_bits()):
        return "certificate key too weak"
    if is_trusted:
        return None
    if parse_algorithm_identifier(signature)[0] in _BROKEN_SIGNATURES:
        return "certificate signature digest algorithm too weak"
    if ssl.cert_time_to_seconds(decoded["notAfter"]) < time.time():
        return "certificate has expired"
    return "certificate is not yet valid" if ssl.cert_time_to_seconds(decoded["notBefore"]) > time.time() else None


def _is_key_too_short(algorithm: str, key: bytes) -> bool:
    """Return whether a public key is too short: under 1024 bits for RSA and DSA, or under 224 for a curve."""
    if algorithm == EC:
        return (len(key) - 1) * 8 < 224 * (2 if key[:1] == b"\x04" else 1)
    if algorithm in (RSA, RSA_PSS):
        return der.parse_first_element(key).read_sequence(2)[0].read_integer().bit_length() < 1024
    return algorithm == DSA and len(key) * 8 < 1024
