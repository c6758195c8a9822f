# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fleets start processes that outlive a killed run: what belongs to a run, and how the next one ends it."""

from __future__ import annotations

import fcntl
import os
import shutil
import signal
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from run import BUILD

VARIABLE = "ATLASDB_TIMELOCK_RUN"
GRACE_SECONDS = 5
RUNS = BUILD / "runs"
"""A file for each run, which names its temporary folder, and is locked while the run lives."""


@contextmanager
def own_temporary_folder() -> Iterator[str]:
    """Give this process and all that it starts a temporary folder. First end and remove what killed runs have left."""
    RUNS.mkdir(parents=True, exist_ok=True)
    for record in RUNS.iterdir():
        with suppress(BlockingIOError, FileNotFoundError), record.open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            if left := lock.read():
                _remove(record, left)
    temporary = tempfile.mkdtemp(prefix="atlasdb-")
    # PostgreSQL does not run as root, and must reach what is in here.
    os.chmod(temporary, 0o755)
    record = RUNS / Path(temporary).name
    with record.open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        print(temporary, end="", file=lock, flush=True)
        os.environ[VARIABLE] = os.environ["TMPDIR"] = tempfile.tempdir = temporary
        yield temporary
        _remove(record, temporary)


def _remove(record: Path, temporary: str) -> None:
    end_processes(temporary)
    shutil.rmtree(temporary, ignore_errors=True)
    record.unlink()


def end_processes(temporary: str) -> list[str]:
    """End every process of the run that had this temporary folder; the command lines of those there were."""
    found = processes(temporary)
    for number in (signal.SIGTERM, signal.SIGKILL):
        for pid in processes(temporary):
            with suppress(ProcessLookupError):
                os.kill(pid, number)
        deadline = time.monotonic() + GRACE_SECONDS
        while processes(temporary) and time.monotonic() < deadline:
            time.sleep(0.1)
    return list(found.values())


def processes(temporary: str) -> dict[int, str]:
    """Command lines by pid: what has the run's variable, and what runs with its files in a clean environment."""
    variable = f"{VARIABLE}={temporary}".encode()
    found = {}
    for folder in Path("/proc").glob("[0-9]*"):
        # A process may end while it is looked at, or belong to somebody else.
        with suppress(OSError):
            command = (folder / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
            ours = variable in (folder / "environ").read_bytes().split(b"\0")
            if ours or f"{temporary}/" in command:
                found[int(folder.name)] = command
    return found
