# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""PEM as an AtlasDB client reads it: more strictly than OpenSSL, and by other rules for keys than for certificates.

Sources: sun.security.provider.X509Factory of Java 17, and KeyStores of conjure-java-runtime, which has the same rules
from 6.16.0 to 8.16.0. Everything here raises Damaged or NotUnderstood.
"""

from __future__ import annotations

import base64
import codecs
import contextlib
import re
from collections.abc import Iterator

from ...tls import der
from ...tls.certificates import RSA, Certificate, certificate, private_key, rsa_key
from ...tls.der import Damaged, NotUnderstood

BEGIN = b"-----BEGIN CERTIFICATE-----"

# What has begun and does not end matches up to the end of the file, so that no file is searched twice.
_KEY = re.compile(rb"-----BEGIN (RSA)? ?PRIVATE KEY-----\n?(.+?)(?:(\n?-----END (RSA)? ?PRIVATE KEY-----)|\Z)", re.S)
_CERTIFICATE = re.compile(BEGIN + rb".+?(?:(-----END CERTIFICATE-----)|\Z)", re.S)
_DASHES = re.compile(rb"(?<=[\r\n])-----")
_BLOCK = re.compile(rb"([^\r\n]*)(?:\r?\n([^-]*)(-[^\n]*)\n?|\r(.[^-]*)(-[^\r\n]*)[\r\n]?)", re.S)
_BLANK = b" \t\r\n\x0b\x0c\x1c\x1d\x1e\x1f"
_BASE64 = re.compile(rb"([A-Za-z0-9+/]*)(=*)")
_UTF_16 = b"-\0-\0-\0"
_SIGNED_DATA = bytes.fromhex("06092a864886f70d010702")

_CAUSES = (
    (_UTF_16, "is in UTF-16"),
    (rb"\A" + codecs.BOM_UTF8 + b"-", "begins with a byte order mark"),
    (rb"-----BEGIN [A-Z0-9 ]{1,40}----- *[A-Za-z0-9]", "has no line break after a BEGIN line"),
    (rb"-----END [A-Z0-9 ]{1,40}----- *(\xef\xbb\xbf)?-", "has two blocks that are joined without a line break"),
    (codecs.BOM_UTF8 + b"-----BEGIN", "has a byte order mark before a BEGIN line"),
    (rb"-----\\n", "has \\n in place of its line breaks"),
    (rb"[ \t]-----BEGIN", "has a BEGIN line that is indented"),
)
"""What editors and copying do to a file. One of these is named only after Java's rules have refused the file."""


def trusted_certificates(content: bytes) -> list[Certificate]:
    """The certificates in a file of a trust store: PEM with any label, DER, or one bundle in PKCS #7."""
    found: list[Certificate] = []
    with _naming_the_cause(content):
        for label, body in _blocks(content):
            if label.endswith("PRIVATE KEY"):
                raise Damaged("holds a private key")
            if not found and body.find(_SIGNED_DATA, 2, 17) > 0:
                return _bundle(body)
            found.append(_certificate(label, body, len(found) + 1))
        if content and not found:
            raise Damaged("holds no certificate")
    return found


def key_of(content: bytes) -> tuple[str, bytes]:
    """The label and the DER of the first private key in a file of a key store."""
    found = _KEY.search(content)
    if found is None and b"-----BEGIN EC PRIVATE KEY" in content:
        raise Damaged("holds a key that is not RSA")
    if found is None or not found[3] or found[1] != found[4] or b"ENCRYPTED" in found[2]:
        raise Damaged("is in UTF-16" if _UTF_16 in content else "holds no plain private key")
    text = found[2].replace(b"\n", b"")
    if b"\r" in text:
        raise Damaged("has the line ends of Windows (CRLF) in its private key")
    if re.search(rb"[ \t]", text):
        raise Damaged("has blanks in its private key")
    try:
        key = _decoded(text.rstrip(b"="))
        if found[1]:
            rsa_key(key)
        is_rsa = bool(found[1]) or private_key(key) == RSA
    except Damaged:
        raise Damaged("holds a damaged private key") from None
    if not is_rsa:
        raise Damaged("holds a key that is not RSA")
    return "RSA PRIVATE KEY" if found[1] else "PRIVATE KEY", key


def chain_of(content: bytes) -> list[Certificate]:
    """The certificates in a file of a key store: that of the key first, and then the issuer of each."""
    chain: list[Certificate] = []
    for found in _CERTIFICATE.finditer(content):
        if found[1]:
            with _naming_the_cause(found[0]):
                chain.append(_certificate(*next(_blocks(found[0])), len(chain) + 1))
    if not chain:
        raise Damaged("holds no certificate for the client's key")
    if len(set(chain)) < len(chain):
        raise Damaged("holds a certificate twice")
    for number, (one, following) in enumerate(zip(chain, chain[1:]), start=1):
        if one.issuer != following.subject:
            raise Damaged(f"holds no chain: its certificate {number + 1} is not the issuer of certificate {number}")
    if chain[0].key != RSA:
        raise Damaged("begins with the certificate of another key")
    return chain


@contextlib.contextmanager
def _naming_the_cause(content: bytes) -> Iterator[None]:
    try:
        yield
    except Damaged as error:
        causes = (cause for pattern, cause in _CAUSES if re.search(pattern, content))
        raise Damaged(next(causes, str(error))) from None


def _blocks(content: bytes) -> Iterator[tuple[str, bytes]]:
    """The label and the DER of each block. Text around the blocks is passed over, unless it looks like one."""
    at = 0
    while at < len(content):
        if content[at] == der.SEQUENCE:
            try:
                whole = der.first(content, at).whole
            except Damaged:
                raise Damaged("is cut short, or has text that begins with 0, which Java takes for DER") from None
            yield "CERTIFICATE", whole
            at += len(whole)
            continue
        if not content.startswith(b"-----", at):
            dashes = _DASHES.search(content, at)
            if dashes is None:
                return
            at = dashes.start()
        block = _BLOCK.match(content, at)
        if block is None:
            raise Damaged("is cut short, or has a line of dashes that begins no block")
        header, footer = block[1].rstrip(_BLANK), (block[3] or block[5]).replace(b"\r", b"").rstrip(_BLANK)
        label = re.fullmatch(rb"-----BEGIN (.*)-----", header)
        if label is None or footer != b"-----END " + label[1] + b"-----":
            raise Damaged("has a BEGIN line or an END line that is damaged or missing")
        yield label[1].decode("latin-1"), _decoded((block[2] or block[4] or b"").translate(None, b" \t\r\n"))
        at = block.end()


def _decoded(text: bytes) -> bytes:
    """Base64, whose padding is either right or absent."""
    found = _BASE64.fullmatch(text)
    lacking = -len(found[1]) % 4 if found else 0
    if found is None or lacking == 3 or len(found[2]) not in (0, lacking):
        raise Damaged("has a block that is not Base64: a character is lost or foreign")
    return base64.b64decode(found[1] + b"=" * lacking)


def _certificate(label: str, body: bytes, number: int) -> Certificate:
    try:
        return certificate(body)
    except Damaged as error:
        if label in ("TRUSTED CERTIFICATE", "X509 CRL", "PUBLIC KEY", "CERTIFICATE REQUEST", "EC PARAMETERS"):
            raise Damaged(f"holds a block of the kind {label}") from None
        raise Damaged(f"holds a certificate, number {number}, that {error}") from None


def _bundle(body: bytes) -> list[Certificate]:
    """The certificates of PKCS #7, as ``openssl crl2pkcs7`` and Windows write it."""
    tagged = der.first(body).sequence(2)[1]
    fields = tagged.fields(1)[0].of(der.SEQUENCE, der.SET).fields()
    der.require(len(fields) >= 4)
    version, digests, data, *more = fields
    version.integer()
    data.sequence(1, 2)[0].oid()
    listed = more.pop(0).fields() if more[0].tag == 0xA0 else []
    revoked = more.pop(0).body if more and more[0].tag == 0xA1 else b""
    der.require(more)
    if digests.of(der.SET).body or revoked or more[0].of(der.SET).body:  # a signed message
        raise NotUnderstood
    plain = (one.whole for one in listed if one.tag == der.SEQUENCE)
    return [_certificate("", one, number) for number, one in enumerate(plain, start=1)]
