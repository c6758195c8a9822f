# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""AtlasDB's table of timestamps by wall clock: a row for each minute that a node runs, with a timestamp of then.

A row is dated by the clock of the lock service.

Sources: KeyValueServicePuncherStore, AsyncPuncher, DefaultCleanerBuilder (AtlasDB 0.905.0) and the release notes of
0.158.6. That the first punch comes before the check at the start was seen with 0.1175.0.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable

from lab.node.failures import AtlasFailure
from lab.node.limits import PUNCH_PAUSE
from lab.node.log import log
from lab.node.store import BoundStore

TABLE = "_punch"
COLUMN = b"t"
WHEN_IDLE_SINCE, CHECKED_SINCE = (0, 158, 6), (0, 80, 0)


def row_name(seconds: float) -> bytes:
    """The milliseconds of a time since 1970 with all bits flipped, so that the newest row is the first."""
    return bytes(byte ^ 0xFF for byte in encode(int(seconds * 1000)))


def encode(number: int) -> bytes:
    """EncodingUtils.encodeUnsignedVarLong: as many leading ones as bytes follow the first, a zero, the number."""
    size = max(1, -(-number.bit_length() // 7))
    ones = (1 << (size - 1)) - 1
    return (ones << (7 * size + 1) | number).to_bytes(size, "big")


def require_above_punch(take: Callable[[int], tuple[int, int]], store: BoundStore) -> None:
    """TimestampCorroborationConsistencyCheck: a client of TimeLock does not start below the latest entry.

    From 0.158.6 on the client punches first. The latest entry is then its own, and the check passes.
    """
    lower_bound = store.read_punch(time.time())
    if (fresh := take(1)[0]) <= lower_bound:
        log("ERROR", "com.palantir.atlasdb.transaction.impl.consistency.TimestampCorroborationConsistencyCheck",
            f"Your AtlasDB client believes that a strict lower bound for the timestamp was {lower_bound}")  # fmt: skip
        raise AtlasFailure(f"Expected timestamp to be greater than {lower_bound}, but a fresh timestamp was {fresh}!")


def punch_every_minute(
    take: Callable[[int], tuple[int, int]], clock: Callable[[], float], store: BoundStore, has_tried: threading.Event
) -> None:
    """From now on. A timestamp that cannot be written is tried again a minute later, in place of a new one.

    ``has_tried`` is set after the first attempt.
    """

    def work() -> None:
        timestamp = None
        while True:
            try:
                if timestamp is None:
                    timestamp, _same = take(1)
                store.punch(clock(), timestamp)
                timestamp = None
            except AtlasFailure as error:
                log("WARN", "com.palantir.atlasdb.cleaner.AsyncPuncher", f"Attempt to punch timestamp {timestamp}"
                    f" failed. Retrying in {PUNCH_PAUSE * 1000:.0f} milliseconds. | {error}")  # fmt: skip
            has_tried.set()
            time.sleep(PUNCH_PAUSE)

    threading.Thread(target=work, daemon=True).start()
