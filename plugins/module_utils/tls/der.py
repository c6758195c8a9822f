# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads DER, the encoding of certificates, keys and PKCS12, as strictly as Java's sun.security.util.DerValue."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator
from typing import NamedTuple

BOOLEAN, INTEGER, BITS, OCTETS, NULL, OID, SEQUENCE, SET = 1, 2, 3, 4, 5, 6, 0x30, 0x31
_CONSTRUCTED, _CONTEXT, _TAG_NUMBER_MASK, _LONG_FORM = 0x20, 0x80, 0x1F, 0x80
_MAX_CHILDREN = 10_000
_OID_BODY = re.compile(rb"(?:(?:[\x81-\xff][\x80-\xff]{0,40})?[\x00-\x7f]){1,200}")


class RejectedByJava(Exception):
    """The error for a certificate, key or key store that Java cannot load. Its text says why, after the file's name."""

    def __init__(self, reason: str = "is damaged"):
        super().__init__(reason)


class UnsupportedFormat(Exception):
    """The error for data that uses a part of its format that this parser does not read. Java may well load it."""


def reject_unless(condition: object) -> None:
    """Reject a certificate or key as one that Java cannot load (RejectedByJava), unless ``condition`` holds."""
    if not condition:
        raise RejectedByJava


class DerElement(NamedTuple):
    """One DER element: its ``tag``, its ``body``, and all of its bytes as they are ``encoded``.

    All methods raise RejectedByJava or UnsupportedFormat.
    """

    tag: int
    body: bytes
    encoded: bytes

    def require_tag(self, *tags: int) -> DerElement:
        """Check that this element has one of ``tags``, and return the element."""
        reject_unless(self.tag in tags)
        return self

    def has_context_tag(self, number: int) -> bool:
        """Return whether this element has the context-specific tag that ASN.1 writes as ``[number]``."""
        return self.tag & ~_CONSTRUCTED == _CONTEXT | number

    def read_children(self, *counts: int) -> list[DerElement]:
        """Return this element's child elements, whose number must be one of ``counts``, if any are given."""
        children = list(itertools.islice(parse_elements(self.body), _MAX_CHILDREN))
        reject_unless(not counts or len(children) in counts)
        if len(children) == _MAX_CHILDREN:
            raise UnsupportedFormat
        return children

    def read_first_children(self, count: int) -> list[DerElement]:
        """Return the first ``count`` child elements, and ignore whatever follows them."""
        children = list(itertools.islice(parse_elements(self.body), count))
        reject_unless(len(children) == count)
        return children

    def read_sequence(self, *counts: int) -> list[DerElement]:
        return self.require_tag(SEQUENCE).read_children(*counts)

    def read_integer(self) -> int:
        reject_unless(self.require_tag(INTEGER).body)
        return int.from_bytes(self.body, "big", signed=True)

    def read_bits(self) -> bytes:
        """Return the bytes of this BIT STRING, including its unused bits."""
        reject_unless(self.require_tag(BITS).body and self.body[0] < 8)
        return self.body[1:]

    def read_octets(self) -> bytes:
        if self.tag == OCTETS | _CONSTRUCTED:
            return b"".join(piece.require_tag(OCTETS).body for piece in self.read_children())
        return self.require_tag(OCTETS).body

    def read_oid(self) -> str:
        """Return this OBJECT IDENTIFIER in dotted notation."""
        reject_unless(_OID_BODY.fullmatch(self.require_tag(OID).body))
        numbers, number = [], 0
        for byte in self.body:
            number = number << 7 | byte & 0x7F
            if byte < 0x80:
                numbers.append(number)
                number = 0
        root = min(numbers[0] // 40, 2)
        return ".".join(map(str, (root, numbers[0] - 40 * root, *numbers[1:])))


def parse_elements(content: bytes) -> Iterator[DerElement]:
    """Yield the consecutive DER elements of ``content``. Each is parsed only when it is asked for."""
    offset = 0
    while offset < len(content):
        element = parse_first_element(content, offset)
        yield element
        offset += len(element.encoded)


def parse_first_element(content: bytes, offset: int = 0) -> DerElement:
    """Parse the DER element that begins at ``offset`` in ``content``, and ignore whatever follows it."""
    reject_unless(len(content) - offset >= 2 and content[offset] & _TAG_NUMBER_MASK != _TAG_NUMBER_MASK)
    tag, size, start = content[offset], content[offset + 1], offset + 2
    if size == _LONG_FORM and tag & _CONSTRUCTED:  # BER, with no length
        raise UnsupportedFormat
    if size >= _LONG_FORM:
        reject_unless(1 <= size - _LONG_FORM <= 4)
        size, start = int.from_bytes(content[start : start + size - _LONG_FORM], "big"), start + size - _LONG_FORM
    if start + size > len(content):
        raise RejectedByJava("is cut short, or damaged")
    return DerElement(tag, content[start : start + size], content[offset : start + size])


def parse_only_element(content: bytes) -> DerElement:
    """Parse ``content`` as exactly one DER element, with nothing after it."""
    element = parse_first_element(content)
    reject_unless(len(element.encoded) == len(content))
    return element
