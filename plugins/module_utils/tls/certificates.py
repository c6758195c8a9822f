# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Certificates and private keys in DER: what Java requires of them to load them, and what they say.

Sources: X509CertImpl, X509CertInfo and CertificateExtensions of sun.security.x509, and sun.security.rsa, in Java 17.
Everything here raises Damaged or NotUnderstood.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Hashable
from typing import NamedTuple

from . import der
from .der import Damaged, Element, NotUnderstood, require

RSA, EC = "1.2.840.113549.1.1.1", "1.2.840.10045.2.1"
RSA_PSS, DSA = "1.2.840.113549.1.1.10", "1.2.840.10040.4.1"
_DIFFIE_HELLMAN = ("1.2.840.113549.1.3.1", "1.2.840.10046.2.1")
_POINT_BYTES = {
    "1.2.840.10045.3.1.7": 65, "1.3.132.0.10": 65, "1.3.132.0.33": 57, "1.3.132.0.34": 97, "1.3.132.0.35": 133,
    "1.3.36.3.3.2.8.1.1.7": 65, "1.3.36.3.3.2.8.1.1.11": 97, "1.3.36.3.3.2.8.1.1.13": 129,
}  # fmt: skip
"""The usual curves of NIST, SEC and Brainpool, each with the size of a point that is not compressed."""
_KEY_BYTES = {"1.3.101.110": 32, "1.3.101.111": 56, "1.3.101.112": 32, "1.3.101.113": 57}
"""X25519, X448, Ed25519 and Ed448."""

_UTF8, _PRINTABLE, _BMP, _UTC_TIME, _GENERALIZED_TIME = 12, 19, 30, 23, 24
_TIME = rb"(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])([01]\d|2[0-3])[0-5]\d([0-5]\d)?(Z|[+-]([01]\d|2[0-3])[0-5]\d)"
_VERSION_1, _VERSION_3 = 0, 2

_KEY_ID, _KEY_USAGE, _ALTERNATIVE_NAMES, _CONSTRAINTS, _PURPOSES = (f"2.5.29.{last}" for last in (14, 15, 17, 19, 37))
_LISTS = (_ALTERNATIVE_NAMES, "2.5.29.30", "2.5.29.32")
"""Extensions that are often critical, and of which only the outside is read: names, name constraints and policies."""
_KNOWN_TO_JAVA = ("2.5.29.", "1.3.6.1.5.5.7.", "2.16.840.1.113730.1.1")


class Certificate(NamedTuple):
    """``issuer`` and ``subject`` are equal where Java takes two names for the same; ``key`` is its key's algorithm."""

    encoded: bytes
    issuer: Hashable
    subject: Hashable
    key: str


def certificate(content: bytes) -> Certificate:
    """The certificate that is all of ``content``."""
    signed, algorithm, signature = der.only(content).sequence(3)
    signature.bits()
    fields, version = signed.sequence(), _VERSION_1
    if fields and fields[0].is_tagged(0):
        tagged = fields.pop(0)
        version = tagged.fields(1)[0].integer() if tagged.tag == 0xA0 else version
    require(len(fields) >= 6)
    serial, inner_algorithm, issuer, validity, subject, key, *more = fields
    serial.integer()
    require(algorithm_of(inner_algorithm) == algorithm_of(algorithm) and issuer.body)
    for moment in validity.sequence(2):
        year = rb"\d\d" if moment.of(_UTC_TIME, _GENERALIZED_TIME).tag == _UTC_TIME else rb"\d{4}"
        require(re.fullmatch(year + _TIME, moment.body))
    require(version != _VERSION_1 or not more)
    while more and (more[0].is_tagged(1) or more[0].is_tagged(2)):  # a unique identifier
        more.pop(0)._replace(tag=der.BITS).bits()
    require(version == _VERSION_3 or not more)
    critical = _critical_extensions(der.first(more[0].body)) if more and more[0].tag == 0xA3 else set()
    if not subject.body and _ALTERNATIVE_NAMES not in critical:
        raise Damaged("has no subject, and its subjectAltName is not critical")
    return Certificate(content, _name(issuer), _name(subject), _public_key(key))


def algorithm_of(identifier: Element) -> tuple[str, Element | None]:
    """An algorithm, and its parameters if it has any."""
    name, *parameters = identifier.sequence(1, 2)
    if parameters and parameters[0].tag == der.NULL:
        require(not parameters.pop().body)
    return name.oid(), parameters[0] if parameters else None


def private_key(content: bytes) -> str:
    """The algorithm of the key in PKCS #8 with which ``content`` begins."""
    version, identifier, key, *more = der.first(content).sequence(3, 4, 5)
    require(version.integer() in (0, 1) and all(one.is_tagged(0) or one.is_tagged(1) for one in more))
    algorithm, parameters = algorithm_of(identifier)
    if algorithm == RSA:
        if parameters:
            raise NotUnderstood
        fields = der.first(key.octets()).sequence(9)
        require(fields[0].integer() == 0)
        _rsa_numbers(fields[1:])
    return algorithm


def rsa_key(content: bytes) -> None:
    """Read a key in PKCS #1 as the client's library does (Pkcs1PrivateKeyReader)."""
    fields = der.first(content).of(der.SEQUENCE).leading(9)
    require(fields[0].integer() != 1)
    _rsa_numbers(fields[1:])


def _rsa_numbers(fields: list[Element]) -> list[int]:
    """Modulus, public exponent, and what follows them."""
    require(all(one.of(der.INTEGER).body for one in fields))
    numbers = [int.from_bytes(one.body, "big") for one in fields]
    size = numbers[0].bit_length()
    require(504 < size <= 16384 and (size <= 3072 or numbers[1].bit_length() <= 64))
    return numbers


def _public_key(info: Element) -> str:
    identifier, bits = info.sequence(2)
    (algorithm, parameters), key = algorithm_of(identifier), bits.bits()
    if algorithm in _DIFFIE_HELLMAN or (algorithm == RSA and parameters):
        raise NotUnderstood
    if algorithm in (RSA, RSA_PSS):
        require(parameters is None or parameters.tag == der.SEQUENCE)
        key = key[:-1] + bytes(last >> bits.body[0] << bits.body[0] for last in key[-1:])
        modulus, exponent = _rsa_numbers(der.first(key).sequence(2))
        require(3 <= exponent < modulus)
    elif algorithm == EC:
        if parameters is None or parameters.tag != der.OID:
            raise Damaged("has a key whose curve is not given by its name")
        if parameters.oid() not in _POINT_BYTES:
            raise NotUnderstood
        if key[:1] != b"\x04" or len(key) != _POINT_BYTES[parameters.oid()]:
            raise Damaged("has a key whose point is compressed, or damaged")
    elif algorithm in _KEY_BYTES:
        require(parameters is None and len(key) == _KEY_BYTES[algorithm] and not bits.body[0])
    elif algorithm == DSA:
        for number in (der.first(key), *(parameters.sequence(3) if parameters else ())):
            number.integer()
    return algorithm


def _name(name: Element) -> Hashable:
    return tuple(frozenset(map(_part_of_name, parts.of(der.SET).fields())) for parts in name.sequence())


def _part_of_name(part: Element) -> tuple[str, str | bytes]:
    kind, value = part.sequence(2)
    if value.tag == _BMP and len(value.body) % 2:
        raise NotUnderstood
    if value.tag in (_UTF8, _PRINTABLE):
        return kind.oid(), " ".join(value.body.decode("utf-8", "replace").casefold().split())
    return kind.oid(), value.whole


def _critical_extensions(extensions: Element) -> set[str]:
    """Java passes over an extension that it cannot read, unless that is critical."""
    critical, seen = set(), set()
    for extension in extensions.sequence():
        identifier, second = extension.of(der.SEQUENCE, der.SET).leading(2)
        is_marked = second.tag == der.BOOLEAN
        require(not is_marked or len(second.body) == 1)
        name, value = identifier.oid(), (extension.leading(3)[2] if is_marked else second).octets()
        is_critical = is_marked and second.body != b"\0"
        is_known = name in (_KEY_ID, _KEY_USAGE, _CONSTRAINTS, _PURPOSES, *_LISTS)
        if (is_critical or name in seen) and not is_known and name.startswith(_KNOWN_TO_JAVA):
            raise NotUnderstood
        if is_critical:
            critical.add(name)
            _extension(name, value)
        elif not _is_readable(name, value):
            continue
        if name in seen:
            raise Damaged(f"has the extension {name} twice")
        seen.add(name)
    return critical


def _is_readable(name: str, value: bytes) -> bool:
    with contextlib.suppress(Damaged):
        _extension(name, value)
        return True
    return False


def _extension(name: str, value: bytes) -> None:
    if name == _KEY_ID:
        der.only(value).octets()
    elif name == _KEY_USAGE:
        der.only(der.only(value).octets() if value[:1] == bytes([der.OCTETS]) else value).bits()
    elif name == _PURPOSES:
        for purpose in der.only(value).sequence():
            purpose.oid()
    elif name == _CONSTRAINTS:
        fields = der.elements(der.only(value).of(der.SEQUENCE).body)
        is_authority = next(fields, None)
        if is_authority and is_authority.tag == der.BOOLEAN:
            require(len(is_authority.body) == 1)
            if path_length := next(fields, None):
                path_length.integer()
    elif name in _LISTS:
        listed = der.only(value).sequence()
        require(listed and all(one.tag >= der.SEQUENCE for one in listed))
