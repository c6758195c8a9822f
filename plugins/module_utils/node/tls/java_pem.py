# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses PEM as an AtlasDB client does: more strictly than OpenSSL, with other rules for keys than for certificates.

Sources: sun.security.provider.X509Factory of Java 17, and KeyStores of conjure-java-runtime, which has the same rules
from 6.16.0 to 8.16.0. Everything here raises RejectedByJava or UnsupportedFormat.
"""

from __future__ import annotations

import base64
import codecs
import contextlib
import re
from collections.abc import Iterator

from ...tls import der
from ...tls.certificates import RSA, Certificate, check_pkcs1_key, check_pkcs8_key, parse_certificate
from ...tls.der import RejectedByJava, UnsupportedFormat

BEGIN_CERTIFICATE = b"-----BEGIN CERTIFICATE-----"

# What has begun and does not end matches up to the end of the file, so that no file is searched twice.
_KEY_BLOCK = re.compile(
    rb"-----BEGIN (RSA)? ?PRIVATE KEY-----\n?(.+?)(?:(\n?-----END (RSA)? ?PRIVATE KEY-----)|\Z)", re.S
)
_CERTIFICATE_BLOCK = re.compile(BEGIN_CERTIFICATE + rb".+?(?:(-----END CERTIFICATE-----)|\Z)", re.S)
_DASHES_AT_LINE_START = re.compile(rb"(?<=[\r\n])-----")
_PEM_BLOCK = re.compile(rb"([^\r\n]*)(?:\r?\n([^-]*)(-[^\n]*)\n?|\r(.[^-]*)(-[^\r\n]*)[\r\n]?)", re.S)
_WHITESPACE = b" \t\r\n\x0b\x0c\x1c\x1d\x1e\x1f"
_BASE64 = re.compile(rb"([A-Za-z0-9+/]*)(=*)")
_UTF_16_DASHES = b"-\0-\0-\0"
_SIGNED_DATA_OID = bytes.fromhex("06092a864886f70d010702")

_DAMAGE_PATTERNS = (
    (_UTF_16_DASHES, "is in UTF-16"),
    (rb"\A" + codecs.BOM_UTF8 + b"-", "begins with a byte order mark"),
    (rb"-----BEGIN [A-Z0-9 ]{1,40}----- *[A-Za-z0-9]", "has no line break after a BEGIN line"),
    (rb"-----END [A-Z0-9 ]{1,40}----- *(\xef\xbb\xbf)?-", "has two blocks that are joined without a line break"),
    (codecs.BOM_UTF8 + b"-----BEGIN", "has a byte order mark before a BEGIN line"),
    (rb"-----\\n", "has \\n in place of its line breaks"),
    (rb"[ \t]-----BEGIN", "has a BEGIN line that is indented"),
)
"""Patterns of the damage that editors and copying do to a PEM file, each with its description.

One is named only after Java's rules have refused the file.
"""


def parse_trusted_certificates(content: bytes) -> list[Certificate]:
    """Return the certificates in a file of a trust store: PEM with any label, DER, or one bundle in PKCS #7."""
    found: list[Certificate] = []
    with _explain_pem_damage_on_error(content):
        for label, body in _split_blocks(content):
            if label.endswith("PRIVATE KEY"):
                raise RejectedByJava("contains a private key")
            if not found and body.find(_SIGNED_DATA_OID, 2, 17) > 0:
                return _parse_pkcs7_bundle(body)
            found.append(_parse_certificate_block(label, body, len(found) + 1))
        if content and not found:
            raise RejectedByJava("contains no certificate")
    return found


def parse_private_key(content: bytes) -> tuple[str, bytes]:
    """Return the PEM label and the DER of the first private key in a file of a key store."""
    found = _KEY_BLOCK.search(content)
    if found is None and b"-----BEGIN EC PRIVATE KEY" in content:
        raise RejectedByJava("contains a key that is not RSA")
    if found is None or not found[3] or found[1] != found[4] or b"ENCRYPTED" in found[2]:
        raise RejectedByJava("is in UTF-16" if _UTF_16_DASHES in content else "contains no unencrypted private key")
    text = found[2].replace(b"\n", b"")
    if b"\r" in text:
        raise RejectedByJava("has Windows line endings (CRLF) in its private key")
    if re.search(rb"[ \t]", text):
        raise RejectedByJava("has spaces in its private key")
    try:
        key = _decode_base64(text.rstrip(b"="))
        if found[1]:
            check_pkcs1_key(key)
        is_rsa = bool(found[1]) or check_pkcs8_key(key) == RSA
    except RejectedByJava:
        raise RejectedByJava("contains a damaged private key") from None
    if not is_rsa:
        raise RejectedByJava("contains a key that is not RSA")
    return "RSA PRIVATE KEY" if found[1] else "PRIVATE KEY", key


def parse_certificate_chain(content: bytes) -> list[Certificate]:
    """Parse the certificate chain in a PEM key store file: the client's certificate first, then each issuer."""
    chain: list[Certificate] = []
    for found in _CERTIFICATE_BLOCK.finditer(content):
        if found[1]:
            with _explain_pem_damage_on_error(found[0]):
                chain.append(_parse_certificate_block(*next(_split_blocks(found[0])), len(chain) + 1))
    if not chain:
        raise RejectedByJava("contains no certificate for the client's key")
    if len(set(chain)) < len(chain):
        raise RejectedByJava("contains a certificate twice")
    for number, (current, following) in enumerate(zip(chain, chain[1:]), start=1):
        if current.issuer != following.subject:
            raise RejectedByJava(
                f"has a broken chain: its certificate {number + 1} is not the issuer of certificate {number}"
            )
    if chain[0].key != RSA:
        raise RejectedByJava("begins with the certificate of another key")
    return chain


@contextlib.contextmanager
def _explain_pem_damage_on_error(content: bytes) -> Iterator[None]:
    try:
        yield
    except RejectedByJava as error:
        causes = (cause for pattern, cause in _DAMAGE_PATTERNS if re.search(pattern, content))
        raise RejectedByJava(next(causes, str(error))) from None


def _split_blocks(content: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield the label and the DER bytes of each PEM block in a file.

    Text around the blocks is skipped, unless it looks like the start of one.
    """
    at = 0
    while at < len(content):
        if content[at] == der.SEQUENCE:
            try:
                whole = der.parse_first_element(content, at).encoded
            except RejectedByJava:
                raise RejectedByJava("is truncated, or has text that begins with 0, which Java reads as DER") from None
            yield "CERTIFICATE", whole
            at += len(whole)
            continue
        if not content.startswith(b"-----", at):
            dashes = _DASHES_AT_LINE_START.search(content, at)
            if dashes is None:
                return
            at = dashes.start()
        block = _PEM_BLOCK.match(content, at)
        if block is None:
            raise RejectedByJava("is truncated, or has a line of dashes that begins no block")
        header, footer = block[1].rstrip(_WHITESPACE), (block[3] or block[5]).replace(b"\r", b"").rstrip(_WHITESPACE)
        label = re.fullmatch(rb"-----BEGIN (.*)-----", header)
        if label is None or footer != b"-----END " + label[1] + b"-----":
            raise RejectedByJava("has a BEGIN line or an END line that is damaged or missing")
        yield label[1].decode("latin-1"), _decode_base64((block[2] or block[4] or b"").translate(None, b" \t\r\n"))
        at = block.end()


def _decode_base64(text: bytes) -> bytes:
    """Decode Base64 whose padding is either right or absent. Raises RejectedByJava otherwise."""
    found = _BASE64.fullmatch(text)
    lacking = -len(found[1]) % 4 if found else 0
    if found is None or lacking == 3 or len(found[2]) not in (0, lacking):
        raise RejectedByJava("has a block that is not Base64: a character is missing or invalid")
    return base64.b64decode(found[1] + b"=" * lacking)


def _parse_certificate_block(label: str, body: bytes, number: int) -> Certificate:
    try:
        return parse_certificate(body)
    except RejectedByJava as error:
        if label in ("TRUSTED CERTIFICATE", "X509 CRL", "PUBLIC KEY", "CERTIFICATE REQUEST", "EC PARAMETERS"):
            raise RejectedByJava(f"contains a {label} block") from None
        raise RejectedByJava(f"contains a certificate, number {number}, that {error}") from None


def _parse_pkcs7_bundle(body: bytes) -> list[Certificate]:
    """Return the certificates of a PKCS #7 bundle, as ``openssl crl2pkcs7`` and Windows write it."""
    tagged = der.parse_first_element(body).read_sequence(2)[1]
    fields = tagged.read_children(1)[0].require_tag(der.SEQUENCE, der.SET).read_children()
    der.reject_unless(len(fields) >= 4)
    version, digests, data, *more = fields
    version.read_integer()
    data.read_sequence(1, 2)[0].read_oid()
    listed = more.pop(0).read_children() if more[0].tag == 0xA0 else []
    revoked = more.pop(0).body if more and more[0].tag == 0xA1 else b""
    der.reject_unless(more)
    if digests.require_tag(der.SET).body or revoked or more[0].require_tag(der.SET).body:  # a signed message
        raise UnsupportedFormat
    plain = (element.encoded for element in listed if element.tag == der.SEQUENCE)
    return [_parse_certificate_block("", encoded, number) for number, encoded in enumerate(plain, start=1)]
