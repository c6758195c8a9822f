# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service's process: reads its configuration, takes timestamps as that says, until it is told to stop."""

from __future__ import annotations

import argparse
import contextlib
import functools
import os
import signal
import ssl
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

from lab.journal import Journal, Origin
from lab.layout import DEAF
from lab.node import configuration
from lab.node.embedded import EmbeddedTimestamps
from lab.node.failures import AtlasFailure, ClocksWentBackwards, ConfigurationRefused
from lab.node.leader import LeaderTimestamps
from lab.node.log import log, log_failed_start, log_start
from lab.node.punch import CHECKED_SINCE, WHEN_IDLE_SINCE, punch_every_minute, require_above_punch
from lab.node.server import serve
from lab.node.service_http import Server
from lab.node.store import BoundStore, bound_store, no_invalidator
from lab.node.timelock import TimeLockClient, TimeLockTimestamps
from lab.node.timestamps import Timestamps
from lab.node.tls import context_of
from lab.node.waiting import WaitingTimestamps
from lab.node.work import Load, work_when_idle

TERMINATED = 143


def main(arguments: list[str]) -> int:
    """Exit status 1 for a start that failed; a SIGTERM ends the process with 143, as a JVM does."""
    parser = argparse.ArgumentParser(prog="python -m lab.node", description=__doc__)
    parser.add_argument("--config", type=Path, required=True, help="the install configuration")
    parser.add_argument("--runtime", type=Path, help="the runtime configuration, where it is a file of its own")
    parser.add_argument("--root", default="atlasdb", help="where the AtlasDB block is in it")
    parser.add_argument("--runtime-root", default="atlasdb-runtime")
    parser.add_argument("--service", required=True)
    parser.add_argument("--node", required=True)
    parser.add_argument("--shared", type=Path, required=True, help="the folder that the service's nodes share")
    parser.add_argument("--journal", type=Path, required=True, help="the folder of the journals")
    parser.add_argument("--address", default="", help="of the node, where its connections to Cassandra come from")
    parser.add_argument("--listen", default="127.0.0.1", help="the address where it is asked")
    parser.add_argument("--reached-at", help="its URL for the other nodes, where no DNS knows its `localServer`")
    parser.add_argument("--substitute", action="store_true", help="${NAME} from the environment, as Dropwizard does")
    parser.add_argument("--atlasdb-version", default="0.905.0")
    parser.add_argument("--start-seconds", type=float, default=0, help="until it does anything, as a JVM that loads")
    parser.add_argument("--hang-seconds", type=float, default=0.2, help="for which it listens, and accepts nobody")
    parser.add_argument("--distrust-timelock", action="store_true", help="no handshake with TimeLock succeeds")
    options = parser.parse_args(arguments)
    # libpq heeds them, and the Java driver does not.
    for name in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[name]
    signal.signal(signal.SIGTERM, lambda number, frame: _stop(options.shared / DEAF))
    try:
        time.sleep(options.start_seconds)
        _run(options)
    except (ConfigurationRefused, AtlasFailure, OSError) as error:
        log_failed_start(error, options.config)
    except SystemExit:
        log("INFO", "lab.node", "stopped")
        return TERMINATED
    return 1


def _stop(deaf: Path) -> None:
    if not deaf.exists():
        raise SystemExit(TERMINATED)


def _run(options: argparse.Namespace) -> None:
    read = configuration.read(
        options.config, options.runtime, options.root, options.runtime_root, options.atlasdb_version,
        os.environ if options.substitute else {},
    )  # fmt: skip
    log_start(read.store.kind == "relational")
    store = bound_store(read.store, options.address)
    with contextlib.closing(store):
        store.open()
        store.create_punch_table()
        has_tried_punch = threading.Event()
        timestamps = _create(read, options, store, has_tried_punch)
        origin = Origin(options.service, read.namespace, options.node, os.getpid(), timestamps.mode)
        take = _recorded(timestamps, Journal(options.journal, origin))
        start_puncher = functools.partial(_start_puncher, read, options, timestamps, take, store, has_tried_punch)
        checks_before_serving = isinstance(timestamps, TimeLockTimestamps)
        if checks_before_serving:
            start_puncher()
            _check_after_first_punch(options, timestamps, store, has_tried_punch)
        serve(options.listen, read.port, timestamps, take, options.hang_seconds)
        log("INFO", "com.palantir.atlasdb.factory.TransactionManagers", "Successfully created, and now returning a"
            " transaction manager: this may not be fully initialised.")  # fmt: skip
        log("INFO", "org.eclipse.jetty.server.Server", "Started @1ms")
        work_when_idle(take, store.replace_broken)
        if not checks_before_serving:
            start_puncher()
        # This thread must keep waking: after a SIGSTOP another may get the SIGTERM, and it would never hear of it.
        Load(options.shared / "load.json", take).run()


def _start_puncher(
    read: configuration.Configuration, options: argparse.Namespace, timestamps: Timestamps,
    take: Callable[[int], tuple[int, int]], store: BoundStore, has_tried_punch: threading.Event,
) -> None:  # fmt: skip
    if configuration.parse_version(options.atlasdb_version) >= WHEN_IDLE_SINCE:
        punch_every_minute(*_sources_of_punches(read, options, timestamps, take), store, has_tried_punch)


def _check_after_first_punch(
    options: argparse.Namespace, timestamps: TimeLockTimestamps, store: BoundStore, has_tried_punch: threading.Event
) -> None:
    """The real client starts its puncher before it checks, and the punch mostly comes first. Here it always does."""
    version = configuration.parse_version(options.atlasdb_version)
    if version >= WHEN_IDLE_SINCE:
        has_tried_punch.wait()
    if version >= CHECKED_SINCE:
        require_above_punch(timestamps.fresh, store)


def _create(
    read: configuration.Configuration, options: argparse.Namespace, store: BoundStore, has_tried_punch: threading.Event
) -> Timestamps:
    def embedded() -> EmbeddedTimestamps:
        return EmbeddedTimestamps(store)

    def timelock() -> TimeLockTimestamps:
        migrates = read.store.invalidates
        invalidate = store.backup_and_invalidate if migrates else lambda: no_invalidator(read.store.kind)
        timestamps = TimeLockTimestamps(_connect_to_timelock(read, options), invalidate)
        if read.initialize_async:
            _check_after_first_punch(options, timestamps, store, has_tried_punch)
        return timestamps

    if read.mode == "leader":
        others = [url for url in read.leaders if url != read.local_server]
        return LeaderTimestamps(embedded, options.shared, read.local_server, others, read.quorum, options.reached_at)
    create = timelock if read.mode == "timelock" else embedded
    return WaitingTimestamps(read.mode, create) if read.initialize_async else create()


def _connect_to_timelock(read: configuration.Configuration, options: argparse.Namespace) -> TimeLockClient:
    tls, urls = context_of(read.ssl) if read.ssl else None, read.servers
    if options.distrust_timelock:
        tls, urls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), [url.replace("http:", "https:") for url in urls]
    return TimeLockClient(options.service, read.namespace, [Server(url, tls) for url in urls])


def _sources_of_punches(
    read: configuration.Configuration, options: argparse.Namespace, timestamps: Timestamps,
    take: Callable[[int], tuple[int, int]],
) -> tuple[Callable[[int], tuple[int, int]], Callable[[], float]]:  # fmt: skip
    """The timestamps and the clock for `_punch`. The real puncher asks TimeLock also while its node waits.

    The application does not get such a timestamp, so the journal does not either.
    """
    if not (isinstance(timestamps, WaitingTimestamps) and read.mode == "timelock"):
        return take, timestamps.clock
    client = _connect_to_timelock(read, options)
    return lambda count: client.fresh(count) if timestamps.waits else take(count), lambda: client.current_time() / 1000


def _recorded(timestamps: Timestamps, journal: Journal) -> Callable[[int], tuple[int, int]]:
    def take(count: int) -> tuple[int, int]:
        start = time.monotonic_ns()
        try:
            lower, upper = timestamps.fresh(count)
        except ClocksWentBackwards as error:
            journal.record(start, time.monotonic_ns(), error.lower, error.upper)
            raise
        journal.record(start, time.monotonic_ns(), lower, upper)
        return lower, upper

    return take


if __name__ == "__main__":
    status = main(sys.argv[1:])
    sys.stderr.flush()
    os._exit(status)
