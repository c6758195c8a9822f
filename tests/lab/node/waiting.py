# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`initializeAsync: true`: the node starts at once, and takes its timestamps when the store and TimeLock let it."""

from __future__ import annotations

import itertools
import threading
import time
from collections.abc import Callable
from pathlib import Path

from lab.node.failures import AtlasFailure, NotInitialized
from lab.node.limits import ASYNC_INITIALIZE_PAUSE
from lab.node.log import log
from lab.node.timestamps import Timestamps

LOGGER = "com.palantir.async.initializer.AsyncInitializer"


class WaitingTimestamps:
    """Fails every request until `create` succeeds, which is tried again and again (AsyncInitializer, 0.905.0).

    The thread that tries has the real one's name, as far as Linux keeps it, and ends when it has succeeded.
    """

    def __init__(self, mode: str, create: Callable[[], Timestamps]):
        self.mode = mode
        self._create = create
        self._created: Timestamps | None = None
        self._part = "TimeLockMigrator" if mode == "timelock" else "PersistentTimestampService"
        named = threading.Event()
        threading.Thread(target=self._initialize, args=(named,), daemon=True).start()
        named.wait()

    @property
    def waits(self) -> bool:
        return self._created is None

    def _initialize(self, named: threading.Event) -> None:
        Path("/proc/thread-self/comm").write_text(f"AsyncInitializer-{self._part}-0")
        named.set()
        began = time.monotonic()
        for attempt in itertools.count(1):
            which = f"{self._part} on the attempt {attempt}"
            log("INFO", LOGGER, f"Attempting to initialize {which}.")
            try:
                self._created = self._create()
            except AtlasFailure as error:
                log("INFO", LOGGER, f"Failed to initialize {which}", error)
                time.sleep(ASYNC_INITIALIZE_PAUSE)
            else:
                log("INFO", LOGGER, f"Initialized {which} in {(time.monotonic() - began) * 1000:.0f} milliseconds")
                return

    def fresh(self, count: int) -> tuple[int, int]:
        return self._initialized().fresh(count)

    def clock(self) -> float:
        return self._initialized().clock()

    def _initialized(self) -> Timestamps:
        if self._created is None:
            raise NotInitialized("TransactionManager is not initialized yet")
        return self._created

    def health(self) -> str | None:
        return "not initialized" if self._created is None else self._created.health()
