# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses Java's binary key stores and trust stores, JKS and PKCS12, as far as that needs no cipher.

Starting a JVM takes longer than the rest of a node's probe, and no library for them is on every node. Sources:
sun.security.provider.JavaKeyStore and KeyProtector, sun.security.pkcs12.PKCS12KeyStore, and RFC 7292.
"""

from __future__ import annotations

import hashlib
import hmac
import io
import itertools
import re
from typing import NamedTuple

from ...tls import der
from ...tls.certificates import parse_algorithm_identifier, parse_certificate
from ...tls.der import DerElement, RejectedByJava, UnsupportedFormat, reject_unless

_JKS_MAGIC = bytes.fromhex("feedfeed")
_KEY_ENTRY, _CERTIFICATE_ENTRY, _SHA1_BYTES = 1, 2, 20
_MODIFIED_UTF_8 = re.compile(rb"(?:[\x00-\x7f]|[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2})*")

_PLAIN_DATA, _ENCRYPTED_DATA = "1.2.840.113549.1.7.1", "1.2.840.113549.1.7.6"
_PLAIN_KEY_BAG, _KEY_BAG, _CERTIFICATE_BAG = (f"1.2.840.113549.1.12.10.1.{last}" for last in (1, 2, 3))
_ALIAS_OID, _KEY_ID_OID, _JAVA_TRUST_OID = (
    "1.2.840.113549.1.9.20",
    "1.2.840.113549.1.9.21",
    "2.16.840.1.113894.746875.1.1",
)
_BMP_STRING_TAG = 30
_DIGESTS_BY_OID = {
    "1.3.14.3.2.26": "sha1",
    **{
        f"2.16.840.1.101.3.4.2.{last}": name
        for last, name in enumerate(("sha256", "sha384", "sha512", "sha224", "sha512_224", "sha512_256"), start=1)
    },
}
_PBES2, _PBMAC1 = "1.2.840.113549.1.5.13", "1.2.840.113549.1.5.14"
_JAVA_CIPHER_OIDS = (
    *(f"1.2.840.113549.1.12.1.{last}" for last in (1, 2, 3, 5, 6)),  # RC4, triple DES and RC2
    "1.2.840.113549.1.5.3",  # DES
    "2.16.840.1.101.3.4.1.2",  # AES-128
    "2.16.840.1.101.3.4.1.42",  # AES-256
)
_MAC_KEY_PURPOSE = b"\x03"
_MAX_MAC_ROUNDS = 5_000_000
_JAVA_SALT_BYTES = 20


class JksKey(NamedTuple):
    """A password-protected private key of a JKS store, and its certificates in DER."""

    alias: str
    protected: bytes
    chain: list[bytes]

    def decrypt(self, password: str) -> bytes | None:
        """Decrypt the private key, and return it in PKCS #8; None if the password is wrong."""
        secret, sealed = (
            password.encode("utf-16-be"),
            der.parse_first_element(self.protected).read_sequence(2)[1].read_octets(),
        )
        block, cipher, check = sealed[:_SHA1_BYTES], sealed[_SHA1_BYTES:-_SHA1_BYTES], sealed[-_SHA1_BYTES:]
        stream = b""
        while len(stream) < len(cipher):
            block = hashlib.sha1(secret + block).digest()
            stream += block
        key = bytes(byte ^ mask for byte, mask in zip(cipher, stream))
        return key if hashlib.sha1(secret + key).digest() == check else None


class JksStore:
    """A parsed Java key store or trust store in the JKS format.

    ``trusted`` is what a trust manager takes from it: also the own certificate of each key.
    """

    def __init__(self, content: bytes):
        self._file = io.BytesIO(content)
        self._read_bytes(len(_JKS_MAGIC))
        self._version = self._read_unsigned(4)
        reject_unless(self._version in (1, 2))
        listed = (self._read_entry() for _entry in range(self._read_count()))
        entries = {alias: entry for alias, entry in listed if alias == alias.lower()}  # Java looks up no other
        self.keys = [entry for entry in entries.values() if isinstance(entry, JksKey)]
        self.trusted = [entry for entry in entries.values() if isinstance(entry, bytes)]
        self.trusted += [key.chain[0] for key in self.keys if key.chain]
        self._signed, self._signature = content[: self._file.tell()], self._file.read(_SHA1_BYTES)

    def accepts_password(self, password: str) -> bool:
        if len(self._signature) < _SHA1_BYTES:
            raise RejectedByJava("is truncated")
        signed = password.encode("utf-16-be") + b"Mighty Aphrodite" + self._signed
        return hashlib.sha1(signed).digest() == self._signature

    def _read_entry(self) -> tuple[str, JksKey | bytes]:
        kind = self._read_unsigned(4)
        reject_unless(kind in (_KEY_ENTRY, _CERTIFICATE_ENTRY))
        alias = self._read_string()
        self._read_bytes(8)  # when it was made
        if kind == _CERTIFICATE_ENTRY:
            return alias, self._read_certificate()
        protected = self._read_bytes(self._read_unsigned(4))
        return alias, JksKey(alias, protected, [self._read_certificate() for _index in range(self._read_count())])

    def _read_certificate(self) -> bytes:
        reject_unless(self._version == 1 or self._read_string().upper() in ("X.509", "X509"))
        return extract_certificate(self._read_bytes(self._read_unsigned(4)))

    def _read_string(self) -> str:
        text = self._read_bytes(self._read_unsigned(2))
        reject_unless(_MODIFIED_UTF_8.fullmatch(text))
        return text.decode("utf-8", "replace")

    def _read_count(self) -> int:
        return int.from_bytes(self._read_bytes(4), "big", signed=True)

    def _read_unsigned(self, size: int) -> int:
        return int.from_bytes(self._read_bytes(size), "big")

    def _read_bytes(self, size: int) -> bytes:
        taken = self._file.read(size)
        if len(taken) < size:
            raise RejectedByJava("is truncated, or damaged")
        return taken


class Pkcs12Bag(NamedTuple):
    """One entry (bag) of a PKCS12 file: a private key or a certificate.

    A key and its own certificate have the same ``key_id``, or the same ``alias``.
    """

    content: bytes
    alias: str | None
    key_id: bytes | None


class Pkcs12Store:
    """A parsed key store or trust store in PKCS12, as Java sees it without a password.

    ``trusted`` is what a trust manager takes from it, and ``unmarked`` are the certificates that lack Java's attribute
    for that. ``keys`` are encrypted; ``has_plain_key`` says that there is one that is not, which Java passes over.
    Certificates are usually in an encrypted part (``has_encrypted_part``).
    """

    def __init__(self, content: bytes):
        self.keys: list[Pkcs12Bag] = []
        self.unmarked: list[Pkcs12Bag] = []
        self.has_plain_key = False
        self._marked: dict[str, bytes] = {}
        self._encrypted: list[DerElement] = []
        self._numbers = map(str, itertools.count(1))
        whole = der.parse_first_element(content)
        version, safe = whole.read_first_children(2)
        reject_unless(version.read_integer() == 3)
        self._mac = whole.body[len(version.encoded) + len(safe.encoded) :]
        kind, signed = _parse_content_info(safe)
        reject_unless(kind == _PLAIN_DATA)
        self._signed = _require_first_element(signed).read_octets()
        for kind, part in map(_parse_content_info, der.parse_first_element(self._signed).read_sequence()):
            reject_unless(kind in (_PLAIN_DATA, _ENCRYPTED_DATA))
            if kind == _ENCRYPTED_DATA:
                self._encrypted += part
                continue
            for bag in der.parse_first_element(_require_first_element(part).read_octets()).read_sequence():
                self._read_bag(bag)
        self.has_encrypted_part = bool(self._encrypted)
        self.has_mac = bool(self._mac)
        own = (find_key_certificate(key, self.unmarked) for key in self.keys)
        self.trusted = [
            *self._marked.values(),
            *(certificate_bag.content for certificate_bag in own if certificate_bag),
        ]

    def is_written_by_java(self) -> bool:
        """Return whether Java wrote the PKCS12 file, judged by the size of its salt: OpenSSL's has 8 or 16 bytes."""
        try:
            return len(der.parse_first_element(self._mac).read_sequence(2, 3)[1].body) == _JAVA_SALT_BYTES
        except RejectedByJava:
            return False

    def accepts_password(self, password: str) -> bool:
        """Return whether ``password`` verifies the MAC of the PKCS12 file; True if the file has no MAC."""
        if not self._mac:
            return True
        signature, salt, *counted = der.parse_first_element(self._mac).read_sequence(2, 3)
        identifier, expected = signature.read_sequence(2)
        algorithm, rounds = parse_algorithm_identifier(identifier)[0], counted[0].read_integer() if counted else 1
        if algorithm == _PBMAC1:
            raise UnsupportedFormat
        if algorithm not in _DIGESTS_BY_OID:
            raise RejectedByJava(f"has a MAC that Java does not know ({algorithm})")
        reject_unless(0 < rounds <= _MAX_MAC_ROUNDS)
        name = _DIGESTS_BY_OID[algorithm]
        size = hashlib.new(name).block_size
        key = (
            _MAC_KEY_PURPOSE * size
            + _repeat_to_block_size(salt.read_octets(), size)
            + _repeat_to_block_size(f"{password}\0".encode("utf-16-be"), size)
        )
        for _round in range(rounds):
            key = hashlib.new(name, key).digest()
        return hmac.digest(key, self._signed, name) == expected.read_octets()

    def require_ciphers_known_to_java(self) -> None:
        """Raise RejectedByJava if a key or a part of the PKCS12 file is encrypted with a cipher that Java lacks."""
        identifiers = [der.parse_first_element(key.content).read_children(2)[0] for key in self.keys]
        identifiers += [part.read_sequence(2, 3)[1].read_sequence(3)[1] for part in self._encrypted]
        for cipher, parameters in map(parse_algorithm_identifier, identifiers):
            if cipher == _PBES2 and parameters:
                cipher = parse_algorithm_identifier(parameters.read_sequence(2)[1])[0]
            if cipher not in _JAVA_CIPHER_OIDS:
                raise RejectedByJava(f"has a cipher that Java does not know ({cipher})")

    def _read_bag(self, bag: DerElement) -> None:
        identifier, tagged = bag.require_tag(der.SEQUENCE, der.SET).read_first_children(2)
        reject_unless(tagged.has_context_tag(0))
        kind, value, attributes = (
            identifier.read_oid(),
            der.parse_first_element(tagged.body),
            _parse_bag_attributes(bag),
        )
        alias = (
            attributes[_ALIAS_OID].require_tag(_BMP_STRING_TAG).body.decode("utf-16-be", "replace")
            if _ALIAS_OID in attributes
            else None
        )
        key_id = attributes[_KEY_ID_OID].read_octets() if _KEY_ID_OID in attributes else None
        if _JAVA_TRUST_OID in attributes:
            attributes[_JAVA_TRUST_OID].read_oid()
        self.has_plain_key |= kind == _PLAIN_KEY_BAG
        if kind == _KEY_BAG:
            self.keys.append(Pkcs12Bag(value.encoded, alias or next(self._numbers), key_id))
        elif kind == _CERTIFICATE_BAG:
            form, tagged = value.read_sequence(2)
            reject_unless(form.read_oid() and tagged.has_context_tag(0))
            content = extract_certificate(der.parse_first_element(tagged.body).read_octets())
            if _JAVA_TRUST_OID in attributes:
                self._marked[(alias or next(self._numbers)).lower()] = content
            else:
                self.unmarked.append(Pkcs12Bag(content, alias, key_id))


def find_key_certificate(key: Pkcs12Bag, certificates: list[Pkcs12Bag]) -> Pkcs12Bag | None:
    """Return the certificate that Java pairs with a PKCS12 ``key``, by id or alias; the first if neither has an id."""
    named = [bag for bag in certificates if (bag.alias or "").lower() == (key.alias or "").lower()]
    same = [bag for bag in (certificates if key.key_id else certificates[:1]) if bag.key_id == key.key_id]
    return next(iter([bag for bag in same if bag in named] or same[::-1] or named[::-1]), None)


def parse_binary_store(content: bytes) -> JksStore | Pkcs12Store | None:
    """Parse ``content`` as JKS or PKCS12, whichever it is, as Java does for either type; None if it is neither.

    Raises RejectedByJava or UnsupportedFormat, as the methods of a store do.
    """
    if content.startswith(_JKS_MAGIC):
        return JksStore(content)
    # A sequence that begins with the version 3.
    is_pkcs12 = content[:1] in (bytes([der.SEQUENCE]), bytes([der.SET])) and b"\x02\x01\x03" in content[2:9]
    return Pkcs12Store(content) if is_pkcs12 else None


def extract_certificate(content: bytes) -> bytes:
    """Return the DER certificate at the start of a key store's entry. Raises RejectedByJava if it is not valid."""
    try:
        return parse_certificate(der.parse_first_element(content).encoded).encoded
    except RejectedByJava as error:
        raise RejectedByJava(f"contains a certificate that {error}") from None


def _parse_content_info(info: DerElement) -> tuple[str, list[DerElement]]:
    """Return the type of a PKCS #7 ContentInfo, and its content if it has one."""
    kind, *tagged = info.read_sequence(1, 2)
    return kind.read_oid(), tagged[0].read_children(1) if tagged else []


def _require_first_element(content: list[DerElement]) -> DerElement:
    reject_unless(content)
    return content[0]


def _parse_bag_attributes(bag: DerElement) -> dict[str, DerElement]:
    """Return the first value of each attribute of a PKCS12 bag, by OID; empty if they are not an ASN.1 set."""
    try:
        listed = bag.read_first_children(3)[2].require_tag(der.SET).read_children()
    except RejectedByJava:
        return {}
    pairs = (attribute.read_sequence(2) for attribute in listed)
    return {
        name.read_oid(): _require_first_element(values.require_tag(der.SET).read_children()) for name, values in pairs
    }


def _repeat_to_block_size(text: bytes, size: int) -> bytes:
    """Return ``text``, repeated up to the next multiple of ``size`` bytes."""
    return (text * size)[: -(-len(text) // size) * size]
