# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The two binary formats of Java's stores, as far as they can be read without a cipher.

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
from ...tls.certificates import algorithm_of, certificate
from ...tls.der import Damaged, Element, NotUnderstood, require

_JKS_MAGIC = bytes.fromhex("feedfeed")
_KEY_ENTRY, _CERTIFICATE_ENTRY, _SHA1_BYTES = 1, 2, 20
_JAVA_TEXT = re.compile(rb"(?:[\x00-\x7f]|[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2})*")

_PLAIN_DATA, _ENCRYPTED_DATA = "1.2.840.113549.1.7.1", "1.2.840.113549.1.7.6"
_PLAIN_KEY_BAG, _KEY_BAG, _CERTIFICATE_BAG = (f"1.2.840.113549.1.12.10.1.{last}" for last in (1, 2, 3))
_ALIAS, _KEY_ID, _TRUSTED_BY_JAVA = "1.2.840.113549.1.9.20", "1.2.840.113549.1.9.21", "2.16.840.1.113894.746875.1.1"
_BMP = 30
_DIGESTS = {
    "1.3.14.3.2.26": "sha1",
    **{
        f"2.16.840.1.101.3.4.2.{last}": name
        for last, name in enumerate(("sha256", "sha384", "sha512", "sha224", "sha512_224", "sha512_256"), start=1)
    },
}
_PBES2, _PBMAC1 = "1.2.840.113549.1.5.13", "1.2.840.113549.1.5.14"
_CIPHERS = (
    *(f"1.2.840.113549.1.12.1.{last}" for last in (1, 2, 3, 5, 6)),  # RC4, triple DES and RC2
    "1.2.840.113549.1.5.3",  # DES
    "2.16.840.1.101.3.4.1.2",  # AES-128
    "2.16.840.1.101.3.4.1.42",  # AES-256
)
_FOR_THE_MAC = b"\x03"
_MOST_ROUNDS = 5_000_000
_SALT_OF_JAVA = 20


class JksKey(NamedTuple):
    """A private key under its password, and its certificates in DER."""

    alias: str
    protected: bytes
    chain: list[bytes]

    def opened(self, password: str) -> bytes | None:
        """The key in PKCS #8; None if it has another password."""
        secret, sealed = password.encode("utf-16-be"), der.first(self.protected).sequence(2)[1].octets()
        block, cipher, check = sealed[:_SHA1_BYTES], sealed[_SHA1_BYTES:-_SHA1_BYTES], sealed[-_SHA1_BYTES:]
        stream = b""
        while len(stream) < len(cipher):
            block = hashlib.sha1(secret + block).digest()
            stream += block
        key = bytes(one ^ other for one, other in zip(cipher, stream))
        return key if hashlib.sha1(secret + key).digest() == check else None


class Jks:
    """A store in JKS. ``trusted`` is what a trust manager takes from it: also the own certificate of each key."""

    def __init__(self, content: bytes):
        self._file = io.BytesIO(content)
        self._take(len(_JKS_MAGIC))
        self._version = self._number(4)
        require(self._version in (1, 2))
        listed = (self._entry() for _entry in range(self._count()))
        entries = {alias: entry for alias, entry in listed if alias == alias.lower()}  # Java looks up no other
        self.keys = [entry for entry in entries.values() if isinstance(entry, JksKey)]
        self.trusted = [entry for entry in entries.values() if isinstance(entry, bytes)]
        self.trusted += [key.chain[0] for key in self.keys if key.chain]
        self._signed, self._signature = content[: self._file.tell()], self._file.read(_SHA1_BYTES)

    def has_password(self, password: str) -> bool:
        if len(self._signature) < _SHA1_BYTES:
            raise Damaged("is cut short")
        signed = password.encode("utf-16-be") + b"Mighty Aphrodite" + self._signed
        return hashlib.sha1(signed).digest() == self._signature

    def _entry(self) -> tuple[str, JksKey | bytes]:
        kind = self._number(4)
        require(kind in (_KEY_ENTRY, _CERTIFICATE_ENTRY))
        alias = self._text()
        self._take(8)  # when it was made
        if kind == _CERTIFICATE_ENTRY:
            return alias, self._certificate()
        protected = self._take(self._number(4))
        return alias, JksKey(alias, protected, [self._certificate() for _one in range(self._count())])

    def _certificate(self) -> bytes:
        require(self._version == 1 or self._text().upper() in ("X.509", "X509"))
        return certificate_in(self._take(self._number(4)))

    def _text(self) -> str:
        text = self._take(self._number(2))
        require(_JAVA_TEXT.fullmatch(text))
        return text.decode("utf-8", "replace")

    def _count(self) -> int:
        return int.from_bytes(self._take(4), "big", signed=True)

    def _number(self, size: int) -> int:
        return int.from_bytes(self._take(size), "big")

    def _take(self, size: int) -> bytes:
        taken = self._file.read(size)
        if len(taken) < size:
            raise Damaged("is cut short, or damaged")
        return taken


class Bag(NamedTuple):
    """A key or a certificate of PKCS12. A key and its own certificate have one ``key_id``, or one ``alias``."""

    content: bytes
    alias: str | None
    key_id: bytes | None


class Pkcs12:
    """A store in PKCS12, as Java finds it without a password.

    ``trusted`` is what a trust manager takes from it, and ``unmarked`` are the certificates that lack Java's attribute
    for that. ``keys`` are encrypted; ``has_plain_key`` says that there is one that is not, which Java passes over.
    ``hides`` says that a part is encrypted, which is where certificates usually are.
    """

    def __init__(self, content: bytes):
        self.keys: list[Bag] = []
        self.unmarked: list[Bag] = []
        self.has_plain_key = False
        self._marked: dict[str, bytes] = {}
        self._encrypted: list[Element] = []
        self._numbers = map(str, itertools.count(1))
        whole = der.first(content)
        version, safe = whole.leading(2)
        require(version.integer() == 3)
        self._mac = whole.body[len(version.whole) + len(safe.whole) :]
        kind, signed = _typed(safe)
        require(kind == _PLAIN_DATA)
        self._signed = _inside(signed).octets()
        for kind, part in map(_typed, der.first(self._signed).sequence()):
            require(kind in (_PLAIN_DATA, _ENCRYPTED_DATA))
            if kind == _ENCRYPTED_DATA:
                self._encrypted += part
                continue
            for bag in der.first(_inside(part).octets()).sequence():
                self._read_bag(bag)
        self.hides = bool(self._encrypted)
        self.has_mac = bool(self._mac)
        own = (own_certificate(key, self.unmarked) for key in self.keys)
        self.trusted = [*self._marked.values(), *(one.content for one in own if one)]

    def is_of_java(self) -> bool:
        """Whether Java has written it, by the size of its salt. OpenSSL's has 8 or 16 bytes."""
        try:
            return len(der.first(self._mac).sequence(2, 3)[1].body) == _SALT_OF_JAVA
        except Damaged:
            return False

    def has_password(self, password: str) -> bool:
        """Whether the store's MAC agrees, or it has none."""
        if not self._mac:
            return True
        signature, salt, *counted = der.first(self._mac).sequence(2, 3)
        identifier, expected = signature.sequence(2)
        algorithm, rounds = algorithm_of(identifier)[0], counted[0].integer() if counted else 1
        if algorithm == _PBMAC1:
            raise NotUnderstood
        if algorithm not in _DIGESTS:
            raise Damaged(f"has a MAC that Java does not know ({algorithm})")
        require(0 < rounds <= _MOST_ROUNDS)
        name = _DIGESTS[algorithm]
        size = hashlib.new(name).block_size
        key = _FOR_THE_MAC * size + _filled(salt.octets(), size) + _filled(f"{password}\0".encode("utf-16-be"), size)
        for _round in range(rounds):
            key = hashlib.new(name, key).digest()
        return hmac.digest(key, self._signed, name) == expected.octets()

    def require_ciphers_of_java(self) -> None:
        """Raise Damaged if a key or a part has one of the ciphers that only OpenSSL has."""
        identifiers = [der.first(key.content).fields(2)[0] for key in self.keys]
        identifiers += [part.sequence(2, 3)[1].sequence(3)[1] for part in self._encrypted]
        for cipher, parameters in map(algorithm_of, identifiers):
            if cipher == _PBES2 and parameters:
                cipher = algorithm_of(parameters.sequence(2)[1])[0]
            if cipher not in _CIPHERS:
                raise Damaged(f"has a cipher that Java does not know ({cipher})")

    def _read_bag(self, bag: Element) -> None:
        identifier, tagged = bag.of(der.SEQUENCE, der.SET).leading(2)
        require(tagged.is_tagged(0))
        kind, value, attributes = identifier.oid(), der.first(tagged.body), _attributes(bag)
        alias = attributes[_ALIAS].of(_BMP).body.decode("utf-16-be", "replace") if _ALIAS in attributes else None
        key_id = attributes[_KEY_ID].octets() if _KEY_ID in attributes else None
        if _TRUSTED_BY_JAVA in attributes:
            attributes[_TRUSTED_BY_JAVA].oid()
        self.has_plain_key |= kind == _PLAIN_KEY_BAG
        if kind == _KEY_BAG:
            self.keys.append(Bag(value.whole, alias or next(self._numbers), key_id))
        elif kind == _CERTIFICATE_BAG:
            form, tagged = value.sequence(2)
            require(form.oid() and tagged.is_tagged(0))
            content = certificate_in(der.first(tagged.body).octets())
            if _TRUSTED_BY_JAVA in attributes:
                self._marked[(alias or next(self._numbers)).lower()] = content
            else:
                self.unmarked.append(Bag(content, alias, key_id))


def own_certificate(key: Bag, certificates: list[Bag]) -> Bag | None:
    """The one of ``certificates`` that Java gives to ``key``. If neither has an id, that is the first."""
    named = [one for one in certificates if (one.alias or "").lower() == (key.alias or "").lower()]
    same = [one for one in (certificates if key.key_id else certificates[:1]) if one.key_id == key.key_id]
    return next(iter([one for one in same if one in named] or same[::-1] or named[::-1]), None)


def binary_store(content: bytes) -> Jks | Pkcs12 | None:
    """The store that Java finds in ``content``, whichever of the two types it is told; None if it is neither.

    Raises Damaged or NotUnderstood, as the methods of a store do.
    """
    if content.startswith(_JKS_MAGIC):
        return Jks(content)
    # A sequence that begins with the version 3.
    is_pkcs12 = content[:1] in (bytes([der.SEQUENCE]), bytes([der.SET])) and b"\x02\x01\x03" in content[2:9]
    return Pkcs12(content) if is_pkcs12 else None


def certificate_in(content: bytes) -> bytes:
    """The certificate with which an entry of a store begins."""
    try:
        return certificate(der.first(content).whole).encoded
    except Damaged as error:
        raise Damaged(f"holds a certificate that {error}") from None


def _typed(info: Element) -> tuple[str, list[Element]]:
    """The type of a ContentInfo, and its content if it has one."""
    kind, *tagged = info.sequence(1, 2)
    return kind.oid(), tagged[0].fields(1) if tagged else []


def _inside(content: list[Element]) -> Element:
    require(content)
    return content[0]


def _attributes(bag: Element) -> dict[str, Element]:
    """The first value of each attribute. What is no set counts as none."""
    try:
        listed = bag.leading(3)[2].of(der.SET).fields()
    except Damaged:
        return {}
    pairs = (attribute.sequence(2) for attribute in listed)
    return {name.oid(): _inside(values.of(der.SET).fields()) for name, values in pairs}


def _filled(text: bytes, size: int) -> bytes:
    """``text``, repeated up to the next multiple of ``size``."""
    return (text * size)[: -(-len(text) // size) * size]
