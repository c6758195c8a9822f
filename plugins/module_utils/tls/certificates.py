# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses certificates and private keys in DER, and checks them as Java does when it loads them.

Sources: X509CertImpl, X509CertInfo and CertificateExtensions of sun.security.x509, and sun.security.rsa, in Java 17.
Everything here raises RejectedByJava or UnsupportedFormat.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Hashable
from typing import NamedTuple

from . import der
from .der import DerElement, RejectedByJava, UnsupportedFormat, reject_unless

RSA, EC = "1.2.840.113549.1.1.1", "1.2.840.10045.2.1"
RSA_PSS, DSA = "1.2.840.113549.1.1.10", "1.2.840.10040.4.1"
_DIFFIE_HELLMAN = ("1.2.840.113549.1.3.1", "1.2.840.10046.2.1")
_POINT_BYTES_BY_CURVE = {
    "1.2.840.10045.3.1.7": 65, "1.3.132.0.10": 65, "1.3.132.0.33": 57, "1.3.132.0.34": 97, "1.3.132.0.35": 133,
    "1.3.36.3.3.2.8.1.1.7": 65, "1.3.36.3.3.2.8.1.1.11": 97, "1.3.36.3.3.2.8.1.1.13": 129,
}  # fmt: skip
"""The size of an uncompressed point on each of the usual curves of NIST, SEC and Brainpool, by OID."""
_KEY_BYTES_BY_ALGORITHM = {"1.3.101.110": 32, "1.3.101.111": 56, "1.3.101.112": 32, "1.3.101.113": 57}
"""The size of a public key of X25519, X448, Ed25519 and Ed448, by OID."""

_UTF8, _PRINTABLE, _BMP, _UTC_TIME, _GENERALIZED_TIME = 12, 19, 30, 23, 24
_TIME_AFTER_YEAR = (
    rb"(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])([01]\d|2[0-3])[0-5]\d([0-5]\d)?(Z|[+-]([01]\d|2[0-3])[0-5]\d)"
)
_VERSION_1, _VERSION_3 = 0, 2

_KEY_ID, _KEY_USAGE, _ALTERNATIVE_NAMES, _CONSTRAINTS, _PURPOSES = (f"2.5.29.{last}" for last in (14, 15, 17, 19, 37))
_LIST_EXTENSIONS = (_ALTERNATIVE_NAMES, "2.5.29.30", "2.5.29.32")
"""The often critical extensions whose entries are not parsed: alternative names, name constraints and policies."""
_JAVA_EXTENSION_PREFIXES = ("2.5.29.", "1.3.6.1.5.5.7.", "2.16.840.1.113730.1.1")


class Certificate(NamedTuple):
    """A parsed X.509 certificate.

    ``issuer`` and ``subject`` are equal where Java takes two names for the same. ``key`` is its key's algorithm.
    """

    encoded: bytes
    issuer: Hashable
    subject: Hashable
    key: str


def parse_certificate(content: bytes) -> Certificate:
    """Parse ``content`` as exactly one X.509 certificate in DER, as strictly as Java does."""
    signed, algorithm, signature = der.parse_only_element(content).read_sequence(3)
    signature.read_bits()
    fields, version = signed.read_sequence(), _VERSION_1
    if fields and fields[0].has_context_tag(0):
        tagged = fields.pop(0)
        version = tagged.read_children(1)[0].read_integer() if tagged.tag == 0xA0 else version
    reject_unless(len(fields) >= 6)
    serial, inner_algorithm, issuer, validity, subject, key, *more = fields
    serial.read_integer()
    reject_unless(parse_algorithm_identifier(inner_algorithm) == parse_algorithm_identifier(algorithm) and issuer.body)
    for moment in validity.read_sequence(2):
        year = rb"\d\d" if moment.require_tag(_UTC_TIME, _GENERALIZED_TIME).tag == _UTC_TIME else rb"\d{4}"
        reject_unless(re.fullmatch(year + _TIME_AFTER_YEAR, moment.body))
    reject_unless(version != _VERSION_1 or not more)
    while more and (more[0].has_context_tag(1) or more[0].has_context_tag(2)):  # a unique identifier
        more.pop(0)._replace(tag=der.BITS).read_bits()
    reject_unless(version == _VERSION_3 or not more)
    critical = (
        _find_critical_extensions(der.parse_first_element(more[0].body)) if more and more[0].tag == 0xA3 else set()
    )
    if not subject.body and _ALTERNATIVE_NAMES not in critical:
        raise RejectedByJava("has no subject, and its subjectAltName is not critical")
    return Certificate(content, _normalize_name(issuer), _normalize_name(subject), _check_public_key(key))


def parse_algorithm_identifier(identifier: DerElement) -> tuple[str, DerElement | None]:
    """Return the OID in an ASN.1 AlgorithmIdentifier, and its parameters if it has any."""
    name, *parameters = identifier.read_sequence(1, 2)
    if parameters and parameters[0].tag == der.NULL:
        reject_unless(not parameters.pop().body)
    return name.read_oid(), parameters[0] if parameters else None


def check_pkcs8_key(content: bytes) -> str:
    """Check the PKCS #8 private key with which ``content`` begins, and return the OID of its algorithm."""
    version, identifier, key, *more = der.parse_first_element(content).read_sequence(3, 4, 5)
    reject_unless(
        version.read_integer() in (0, 1) and all(field.has_context_tag(0) or field.has_context_tag(1) for field in more)
    )
    algorithm, parameters = parse_algorithm_identifier(identifier)
    if algorithm == RSA:
        if parameters:
            raise UnsupportedFormat
        fields = der.parse_first_element(key.read_octets()).read_sequence(9)
        reject_unless(fields[0].read_integer() == 0)
        _parse_rsa_numbers(fields[1:])
    return algorithm


def check_pkcs1_key(content: bytes) -> None:
    """Check that the client's Java library can load an RSA private key in PKCS #1 (Pkcs1PrivateKeyReader)."""
    fields = der.parse_first_element(content).require_tag(der.SEQUENCE).read_first_children(9)
    reject_unless(fields[0].read_integer() != 1)
    _parse_rsa_numbers(fields[1:])


def _parse_rsa_numbers(fields: list[DerElement]) -> list[int]:
    """Return an RSA key's modulus, public exponent and further numbers, after checking Java's limits on their size."""
    reject_unless(all(field.require_tag(der.INTEGER).body for field in fields))
    numbers = [int.from_bytes(field.body, "big") for field in fields]
    size = numbers[0].bit_length()
    reject_unless(504 < size <= 16384 and (size <= 3072 or numbers[1].bit_length() <= 64))
    return numbers


def _check_public_key(info: DerElement) -> str:
    identifier, bits = info.read_sequence(2)
    (algorithm, parameters), key = parse_algorithm_identifier(identifier), bits.read_bits()
    if algorithm in _DIFFIE_HELLMAN or (algorithm == RSA and parameters):
        raise UnsupportedFormat
    if algorithm in (RSA, RSA_PSS):
        reject_unless(parameters is None or parameters.tag == der.SEQUENCE)
        key = key[:-1] + bytes(last >> bits.body[0] << bits.body[0] for last in key[-1:])
        modulus, exponent = _parse_rsa_numbers(der.parse_first_element(key).read_sequence(2))
        reject_unless(3 <= exponent < modulus)
    elif algorithm == EC:
        if parameters is None or parameters.tag != der.OID:
            raise RejectedByJava("has a key that does not use a named curve")
        if parameters.read_oid() not in _POINT_BYTES_BY_CURVE:
            raise UnsupportedFormat
        if key[:1] != b"\x04" or len(key) != _POINT_BYTES_BY_CURVE[parameters.read_oid()]:
            raise RejectedByJava("has a compressed or damaged elliptic-curve key")
    elif algorithm in _KEY_BYTES_BY_ALGORITHM:
        reject_unless(parameters is None and len(key) == _KEY_BYTES_BY_ALGORITHM[algorithm] and not bits.body[0])
    elif algorithm == DSA:
        for number in (der.parse_first_element(key), *(parameters.read_sequence(3) if parameters else ())):
            number.read_integer()
    return algorithm


def _normalize_name(name: DerElement) -> Hashable:
    return tuple(
        frozenset(map(_normalize_name_attribute, parts.require_tag(der.SET).read_children()))
        for parts in name.read_sequence()
    )


def _normalize_name_attribute(part: DerElement) -> tuple[str, str | bytes]:
    kind, value = part.read_sequence(2)
    if value.tag == _BMP and len(value.body) % 2:
        raise UnsupportedFormat
    if value.tag in (_UTF8, _PRINTABLE):
        return kind.read_oid(), " ".join(value.body.decode("utf-8", "replace").casefold().split())
    return kind.read_oid(), value.encoded


def _find_critical_extensions(extensions: DerElement) -> set[str]:
    """Check a certificate's ``extensions``, and return the OIDs of the critical ones.

    Java skips an extension that it cannot read, unless that is critical.
    """
    critical, seen = set(), set()
    for extension in extensions.read_sequence():
        identifier, second = extension.require_tag(der.SEQUENCE, der.SET).read_first_children(2)
        is_marked = second.tag == der.BOOLEAN
        reject_unless(not is_marked or len(second.body) == 1)
        name, value = (
            identifier.read_oid(),
            (extension.read_first_children(3)[2] if is_marked else second).read_octets(),
        )
        is_critical = is_marked and second.body != b"\0"
        is_known = name in (_KEY_ID, _KEY_USAGE, _CONSTRAINTS, _PURPOSES, *_LIST_EXTENSIONS)
        if (is_critical or name in seen) and not is_known and name.startswith(_JAVA_EXTENSION_PREFIXES):
            raise UnsupportedFormat
        if is_critical:
            critical.add(name)
            _check_extension(name, value)
        elif not _is_valid_extension(name, value):
            continue
        if name in seen:
            raise RejectedByJava(f"has the extension {name} twice")
        seen.add(name)
    return critical


def _is_valid_extension(name: str, value: bytes) -> bool:
    with contextlib.suppress(RejectedByJava):
        _check_extension(name, value)
        return True
    return False


def _check_extension(name: str, value: bytes) -> None:
    if name == _KEY_ID:
        der.parse_only_element(value).read_octets()
    elif name == _KEY_USAGE:
        der.parse_only_element(
            der.parse_only_element(value).read_octets() if value[:1] == bytes([der.OCTETS]) else value
        ).read_bits()
    elif name == _PURPOSES:
        for purpose in der.parse_only_element(value).read_sequence():
            purpose.read_oid()
    elif name == _CONSTRAINTS:
        fields = der.parse_elements(der.parse_only_element(value).require_tag(der.SEQUENCE).body)
        is_authority = next(fields, None)
        if is_authority and is_authority.tag == der.BOOLEAN:
            reject_unless(len(is_authority.body) == 1)
            if path_length := next(fields, None):
                path_length.read_integer()
    elif name in _LIST_EXTENSIONS:
        listed = der.parse_only_element(value).read_sequence()
        reject_unless(listed and all(entry.tag >= der.SEQUENCE for entry in listed))
