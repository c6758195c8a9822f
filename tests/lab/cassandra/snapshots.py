# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots of single tables, on a cluster of one node.

The lab's Cassandra has no JMX port, so this does what `nodetool snapshot` does: it has the tables flushed, and links
their SSTables into a folder. They are restored in the documented way, by a truncation and a restart with those files.
"""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from pathlib import Path

from lab.cassandra.cluster import Cassandra
from lab.cassandra.schema import quoted

FLUSH_SECONDS = 60


class Snapshot:
    """A snapshot of some ``tables`` of a ``keyspace``. They must have rows, and never have been flushed before."""

    def __init__(self, cluster: Cassandra, keyspace: str, tables: Sequence[str]):
        self._cluster = cluster
        self._keyspace = keyspace
        self._tables = tables
        for table in tables:
            self._flush(table)
            self._saved_folder(table).mkdir(parents=True)
            _link_files(self._live_folder(table), self._saved_folder(table))

    def restore(self) -> None:
        """Give the tables the rows of the snapshot. All other tables stay as they are."""
        for table in self._tables:
            self._run(f"TRUNCATE {quoted(self._keyspace)}.{quoted(table)}")
        self._cluster.stop()
        for table in self._tables:
            _link_files(self._saved_folder(table), self._live_folder(table))
        self._cluster.start()

    def _flush(self, table: str) -> None:
        """Raises TimeoutError if no SSTable appears."""
        setting = f"ALTER TABLE {quoted(self._keyspace)}.{quoted(table)} WITH memtable_flush_period_in_ms"
        self._run(f"{setting} = 100")
        deadline = time.monotonic() + FLUSH_SECONDS
        while not self._has_whole_sstable(table):
            if time.monotonic() > deadline:
                raise TimeoutError(f"Cassandra does not flush {self._keyspace}.{table}.")
            time.sleep(0.1)
        self._run(f"{setting} = 0")

    def _has_whole_sstable(self, table: str) -> bool:
        folder = self._live_folder(table)
        # Cassandra keeps the log of a transaction beside the files until it has written them all.
        return any(folder.glob("*-TOC.txt")) and not any(folder.glob("*.log"))

    def _live_folder(self, table: str) -> Path:
        (folder,) = self._cluster.folder.glob(f"node1/data/{self._keyspace}/{table}-*")
        return folder

    def _saved_folder(self, table: str) -> Path:
        return self._live_folder(table) / "snapshots" / "lab"

    def _run(self, statement: str) -> None:
        session = self._cluster.connect()
        try:
            session.execute(statement)
        finally:
            session.cluster.shutdown()


def _link_files(source: Path, target: Path) -> None:
    for file in source.iterdir():
        if file.is_file():
            os.link(file, target / file.name)
