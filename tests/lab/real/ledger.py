# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The judge of a real service's data: no acknowledged write may be lost or hidden.

Ledger.java appends numbered entries to a table, one in each transaction. Each process writes a file
`SERVICE/NODE-PID-START.ledger` beside its journal, with times on the journal's clock. It has two kinds of lines:

    write START END NUMBER ENTRY    the transaction that appended this entry was acknowledged
    audit START END ENTRY...        a transaction read all entries, in the order of their numbers

A transaction that failed has no line. It may have been committed all the same, so numbers can have gaps.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

EXCUSES = "excuses"
WRITE_SECONDS = 180


class Write(NamedTuple):
    process: str
    start: int
    end: int
    number: int
    entry: str

    def __str__(self) -> str:
        return f"entry {self.number} of {self.process}"


class Audit(NamedTuple):
    process: str
    start: int
    entries: dict[int, str]


class Verdict(NamedTuple):
    writes: int
    audits: int
    faults: list[str]


def judge(journals: Path, service: str) -> Verdict:
    """The verdict on all transactions of the service so far."""
    writes, audits = _read(journals / service)
    for since, until in _read_excuses(journals / service):
        writes = [write for write in writes if write.end < since or write.start > until]
    faults = [*_numbers_used_twice(writes), *_numbers_that_go_back(writes), *_entries_not_read_back(writes, audits)]
    return Verdict(len(writes), len(audits), faults)


def excuse(journals: Path, service: str, since: int, until: int) -> None:
    """Declare that the writes between these times are lost on purpose: a backup from `since` was restored."""
    with (journals / service / EXCUSES).open("a") as file:
        file.write(f"{since} {until}\n")


def await_writes(journals: Path, service: str) -> None:
    """Wait until a write that begins after this call is acknowledged. Raises TimeoutError."""
    called = time.monotonic_ns()
    deadline = time.monotonic() + WRITE_SECONDS
    while not any(write.start > called for write in _read(journals / service)[0]):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{service} has committed no transaction within {WRITE_SECONDS} s")
        time.sleep(0.2)


def _numbers_used_twice(writes: list[Write]) -> Iterator[str]:
    first: dict[int, Write] = {}
    for write in sorted(writes, key=lambda write: write.end):
        if first.setdefault(write.number, write) is not write:
            yield f"{first[write.number]} was overwritten by {write.process}"


def _numbers_that_go_back(writes: list[Write]) -> Iterator[str]:
    """A write must see every write that had ended before it began, and so get a larger number."""
    to_end = sorted(writes, key=lambda write: write.end, reverse=True)
    highest = None
    for write in sorted(writes, key=lambda write: write.start):
        while to_end and to_end[-1].end < write.start:
            ended = to_end.pop()
            if highest is None or ended.number > highest.number:
                highest = ended
        if highest is not None and write.number <= highest.number:
            yield f"{highest} was hidden from the later {write}"


def _entries_not_read_back(writes: list[Write], audits: list[Audit]) -> Iterator[str]:
    for audit in audits:
        acknowledged = [write for write in writes if write.end < audit.start]
        missed = [write for write in acknowledged if audit.entries.get(write.number) != write.entry]
        if missed:
            yield f"{audit.process} did not read back {len(missed)} of {len(acknowledged)} entries, such as {missed[0]}"


def _read(folder: Path) -> tuple[list[Write], list[Audit]]:
    """A last line without its end is still being written, and is passed over."""
    writes, audits = [], []
    for path in sorted(folder.glob("*.ledger")):
        for line in path.read_text().split("\n")[:-1]:
            kind, start, end, *rest = line.split()
            if kind == "audit":
                audits.append(Audit(path.stem, int(start), dict(enumerate(rest, 1))))
            else:
                number, entry = rest
                writes.append(Write(path.stem, int(start), int(end), int(number), entry))
    return writes, audits


def _read_excuses(folder: Path) -> list[tuple[int, int]]:
    path = folder / EXCUSES
    lines = path.read_text().splitlines() if path.exists() else []
    return [(int(since), int(until)) for since, until in map(str.split, lines)]
