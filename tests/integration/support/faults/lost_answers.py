# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalidations of which nobody knows whether they are made: they are sent, and not answered."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator

from lab.postgres import Postgres
from lab.service import Service
from support.fleets.fleet import Fleet, wait_for

Meanwhile = dict[str, Callable[[], object]]
"""By the moments of a run, what is to be done at each."""


@contextlib.contextmanager
def lost_invalidations(services: Fleet) -> Iterator[Meanwhile]:
    """What is to be done in a run of the only service so that its invalidation is lost, and not made before the service
    is put back.

    The server's process that makes it is suspended, so that it neither answers nor ends for who tells it to.
    """
    (service,), server, suspended = services.services, services.lab.postgres, []

    def begin() -> None:
        holder = lock_table(server, service)
        thread = threading.Thread(target=suspend, args=(holder,))
        thread.start()

    def suspend(holder) -> None:
        with holder:
            suspended.append(wait_for(lambda: waiting_for_the_table(server, service), "nobody waits for the table"))
            os.kill(suspended[-1], signal.SIGSTOP)

    def end() -> None:
        while suspended:
            process = suspended.pop()
            os.kill(process, signal.SIGCONT)
            wait_for(lambda process=process: not _is_there(server, process), "it does not end")

    services.set(timelock_ignore_sessions=[{"user": "postgres", "application": "lab"}])
    try:
        yield {"begin-invalidate": begin, "begin-put_back": end}
    finally:
        end()


def lock_table(server: Postgres, service: Service):
    """A session that lets others read the table of timestamps, and not change it."""
    session = server.connect(service.name)
    session.autocommit = False
    session.execute("LOCK TABLE _timestamp IN SHARE MODE")
    return session


def waiting_for_the_table(server: Postgres, service: Service) -> int | None:
    """The number of the server's process that waits for the lock on the table, and is of no node."""
    waiting = (
        "SELECT pid FROM pg_stat_activity WHERE datname = %s AND wait_event_type = 'Lock'"
        " AND application_name <> 'PostgreSQL JDBC Driver'"
    )
    with server.connect() as session:
        row = session.execute(waiting, [service.name]).fetchone()
    return row[0] if row else None


def _is_there(server: Postgres, process: int) -> bool:
    with server.connect() as session:
        return bool(session.execute("SELECT 1 FROM pg_stat_activity WHERE pid = %s", [process]).fetchall())
