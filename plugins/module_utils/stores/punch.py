# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Encodes and decodes the rows of AtlasDB's punch table, which maps wall-clock times to timestamps in any store.

Each client writes a row when it starts and once a minute: the time, and a current timestamp. Since 0.158.6 idle clients
do so too (KeyValueServicePuncherStore.java, AsyncPuncher.java). The time is that of the client's lock service
(DefaultCleanerBuilder.java): its own, the leading node's, or TimeLock's. Rows are never deleted. A row's key is the
time with all bits flipped, so the newest row comes first.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import TypedDict

from ..proofs import Stamp

ROWS_PER_LOOKUP = 3
"""The number of punch rows read per time: a failed client may write an old timestamp late, beside newer ones."""

CLOCK_AHEAD_SECONDS = 3600
"""The seconds that a clock may be ahead, for the last punch by it to be returned."""

RECENT_ROWS_LIMIT = 500
"""The number of punch rows that covers some minutes of a large service, even if two clocks have dated rows alike."""


@dataclass(frozen=True)
class PunchTimeAndTimestamp:
    """An AtlasDB ``timestamp`` and the wall-clock time ``at`` which a client wrote it to AtlasDB's punch table.

    That time is by the clock of the lock service, in milliseconds since 1970.
    """

    at: int
    timestamp: int


class PunchScan(TypedDict, total=False):
    """What was found in a punch table that can only be read from end to end, which takes seconds.

    A run hands it from one call to the next in ``kvs.punch_scan``, so that an outage has a single scan.
    """

    highest: int
    """The largest timestamp that was read. It was issued, however old or partial the scan is."""
    is_whole: bool
    taken: Stamp

    # These are added with the bound: see ``read_bound``.
    bound: int | None
    """The live bound, as it was read right after the scan."""
    punched: float | None
    is_conclusive: bool
    """Whether a block of the present bound counts as unused if the scan has no timestamp of it."""


def encode_time_as_punch_key(millis: int) -> bytes:
    """Encode the wall-clock time ``millis`` as a row key of AtlasDB's punch table, which maps times to timestamps.

    The encoding is AtlasDB's order-preserving encodeUnsignedVarLong: a 1 bit for each byte after the first, then a 0
    bit, which leaves seven bits per byte for the number.
    """
    size = max(1, -(-max(millis, 0).bit_length() // 7))
    number = ((1 << (size - 1)) - 1) << (7 * size + 1) | max(millis, 0)
    return _invert_bits(number.to_bytes(size, "big"))


def decode_time_from_punch_key(key: bytes) -> int:
    """Decode a row ``key`` of AtlasDB's punch table into its wall-clock time, in milliseconds since 1970."""
    return int.from_bytes(_invert_bits(key), "big") & ((1 << 7 * len(key)) - 1)


def _invert_bits(key: bytes) -> bytes:
    return bytes(byte ^ 0xFF for byte in key)


def find_max_time_and_timestamp(rows: Iterable[tuple[bytes, int]]) -> PunchTimeAndTimestamp | None:
    """Return the latest wall-clock time and the highest timestamp in ``rows`` of AtlasDB's punch table.

    Each row is a key and a timestamp. Returns None without rows.
    """
    pairs = list(rows)
    if not pairs:
        return None
    return PunchTimeAndTimestamp(
        max(decode_time_from_punch_key(key) for key, _timestamp in pairs), max(timestamp for _key, timestamp in pairs)
    )
