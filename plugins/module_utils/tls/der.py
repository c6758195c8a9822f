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
_CONSTRUCTED, _CONTEXT, _NUMBER, _LONG_FORM = 0x20, 0x80, 0x1F, 0x80
_MOST_FIELDS = 10_000
_OID = re.compile(rb"(?:(?:[\x81-\xff][\x80-\xff]{0,40})?[\x00-\x7f]){1,200}")


class Damaged(Exception):
    """Java cannot load this. The text says why, and follows the file's name in a sentence."""

    def __init__(self, why: str = "is damaged"):
        super().__init__(why)


class NotUnderstood(Exception):
    """This uses a part of its format that is not read here. Java may well load it."""


def require(condition: object) -> None:
    """Raise Damaged unless ``condition`` holds."""
    if not condition:
        raise Damaged


class Element(NamedTuple):
    """A tag and its ``body``; ``whole`` is both as they are written. All methods raise Damaged or NotUnderstood."""

    tag: int
    body: bytes
    whole: bytes

    def of(self, *tags: int) -> Element:
        """The element itself, which must have one of these tags."""
        require(self.tag in tags)
        return self

    def is_tagged(self, number: int) -> bool:
        """Whether the tag is what ASN.1 writes as ``[number]``."""
        return self.tag & ~_CONSTRUCTED == _CONTEXT | number

    def fields(self, *counts: int) -> list[Element]:
        """The elements inside, whose number must be one of ``counts``, if any are given."""
        found = list(itertools.islice(elements(self.body), _MOST_FIELDS))
        require(not counts or len(found) in counts)
        if len(found) == _MOST_FIELDS:
            raise NotUnderstood
        return found

    def leading(self, count: int) -> list[Element]:
        """The first ``count`` elements inside, whatever follows them."""
        found = list(itertools.islice(elements(self.body), count))
        require(len(found) == count)
        return found

    def sequence(self, *counts: int) -> list[Element]:
        return self.of(SEQUENCE).fields(*counts)

    def integer(self) -> int:
        require(self.of(INTEGER).body)
        return int.from_bytes(self.body, "big", signed=True)

    def bits(self) -> bytes:
        """The bytes of a bit string, with its unused bits."""
        require(self.of(BITS).body and self.body[0] < 8)
        return self.body[1:]

    def octets(self) -> bytes:
        if self.tag == OCTETS | _CONSTRUCTED:
            return b"".join(piece.of(OCTETS).body for piece in self.fields())
        return self.of(OCTETS).body

    def oid(self) -> str:
        """An object identifier, with dots."""
        require(_OID.fullmatch(self.of(OID).body))
        numbers, number = [], 0
        for byte in self.body:
            number = number << 7 | byte & 0x7F
            if byte < 0x80:
                numbers.append(number)
                number = 0
        root = min(numbers[0] // 40, 2)
        return ".".join(map(str, (root, numbers[0] - 40 * root, *numbers[1:])))


def elements(content: bytes) -> Iterator[Element]:
    """Each element of ``content``. What follows the last one that is asked for is not read."""
    at = 0
    while at < len(content):
        element = first(content, at)
        yield element
        at += len(element.whole)


def first(content: bytes, at: int = 0) -> Element:
    """The element that begins ``at`` this place, whatever follows it."""
    require(len(content) - at >= 2 and content[at] & _NUMBER != _NUMBER)
    tag, size, start = content[at], content[at + 1], at + 2
    if size == _LONG_FORM and tag & _CONSTRUCTED:  # BER, with no length
        raise NotUnderstood
    if size >= _LONG_FORM:
        require(1 <= size - _LONG_FORM <= 4)
        size, start = int.from_bytes(content[start : start + size - _LONG_FORM], "big"), start + size - _LONG_FORM
    if start + size > len(content):
        raise Damaged("is cut short, or damaged")
    return Element(tag, content[start : start + size], content[at : start + size])


def only(content: bytes) -> Element:
    """The element that is all of ``content``."""
    element = first(content)
    require(len(element.whole) == len(content))
    return element
