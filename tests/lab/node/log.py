# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Logs as a service on Dropwizard does in its text layout (see lab/dropwizard/logs), to standard error."""

from __future__ import annotations

import errno
import sys
import time
from pathlib import Path

from lab.node.failures import AtlasFailure, ConfigurationRefused

APACHE_CLIENT = (
    "Created Apache client dialogue-timelock 369c9bb ClientConfiguration{uris=[], connectTimeout=PT0.5S,"
    " retryOnTimeout=DISABLED, retryOnSocketException=ENABLED}"
)
_FRAME = "at lab.Node.run(Node.java:1)"
_OF_JAVA = {errno.EADDRINUSE: "java.net.BindException", errno.ECONNREFUSED: "java.net.ConnectException"}


def log_start(is_relational: bool) -> None:
    """What the real client 0.905.0 was seen to log at each start, whatever comes of it; shortened."""
    if is_relational:
        log("INFO", "com.zaxxer.hikari.HikariDataSource", "db-pool-atlas - Starting...")
        log("INFO", "com.zaxxer.hikari.HikariDataSource", "db-pool-atlas - Start completed.")
        log("ERROR", "com.palantir.atlasdb.keyvalue.dbkvs.impl.postgres.PostgresDdlTable", "Assertion with exception!")
    log("INFO", "com.palantir.dialogue.hc5.ApacheHttpClientChannels", APACHE_CLIENT)


def log(level: str, logger: str, message: str, error: BaseException | None = None) -> None:
    """Log an entry. The trace of its ``error`` has the root cause first."""
    now = time.time()
    clock = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(now)) + f",{int(now % 1 * 1000):03d}"
    trace = "Causing: ".join(f"{thrown}\n{_FRAME}\n" for thrown in reversed(_list_causes(error)))
    _write(f"{level:5} [{clock}] {logger}: {message}\n" + "".join(f"! {line}\n" for line in trace.splitlines()))


def log_request(client: str, request: str, status: int, length: int) -> None:
    """Write a line of the request log."""
    clock = time.strftime("%d/%b/%Y:%H:%M:%S +0000", time.gmtime())
    _write(f'{client} - - [{clock}] "{request}" {status} {length} "-" "-" 1\n')


def log_failed_start(error: Exception, config: Path) -> None:
    """Log why the start has failed, and print that past the log too. A refused ``config`` is only printed."""
    if isinstance(error, ConfigurationRefused):
        heading = f"io.dropwizard.configuration.ConfigurationParsingException: {config} has an error:"
        _write(f"{heading}\n  * {error}\n\n\t{_FRAME}\n")
        return
    log("WARN", "com.palantir.atlasdb.factory.TransactionManagers", "Exception thrown when creating transaction"
        " manager. Closing previously opened resources: []", error)  # fmt: skip
    _write("Caused by: ".join(f"{thrown}\n\t{_FRAME}\n" for thrown in _list_causes(error)))


def _list_causes(error: BaseException | None) -> list[str]:
    """Return the ``error`` and its causes as Java names them, the root last. A Python driver's own are left out."""
    if isinstance(error, OSError):
        return [f"{_OF_JAVA.get(error.errno, 'java.io.IOException')}: {error.strerror or error}"]
    return [str(error), *_list_causes(error.__cause__)] if isinstance(error, AtlasFailure) else []


def _write(text: str) -> None:
    sys.stderr.write(text)
    sys.stderr.flush()
