# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Log lines in the shape of the real client's, to standard error."""

from __future__ import annotations

import sys
import time

APACHE_CLIENT = (
    "Created Apache client dialogue-timelock 369c9bb ClientConfiguration{uris=[], connectTimeout=PT0.5S,"
    " retryOnTimeout=DISABLED, retryOnSocketException=ENABLED}"
)


def log_start(is_relational: bool) -> None:
    """What the real client 0.905.0 was seen to log at each start, whatever comes of it; shortened."""
    if is_relational:
        log("INFO", "com.zaxxer.hikari.HikariDataSource", "db-pool-atlas - Starting...")
        log("INFO", "com.zaxxer.hikari.HikariDataSource", "db-pool-atlas - Start completed.")
        log("ERROR", "com.palantir.atlasdb.keyvalue.dbkvs.impl.postgres.PostgresDdlTable", "Assertion with exception!")
    log("INFO", "com.palantir.dialogue.hc5.ApacheHttpClientChannels", APACHE_CLIENT)


def log(level: str, logger: str, message: str) -> None:
    now = time.time()
    clock = time.strftime("%H:%M:%S", time.gmtime(now)) + f".{int(now % 1 * 1000):03d}"
    sys.stderr.write(f"{level:5} {clock} {logger} - {message}\n")
    sys.stderr.flush()
