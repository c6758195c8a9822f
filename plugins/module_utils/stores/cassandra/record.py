# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a service on Cassandra: one row in the keyspace ``atlasdb_timelock`` of its own cluster.

Each service has its own table there, named after its keyspace, because services have separate logins, and none may use
a table that another created.

Each change is a compare-and-set on epoch, holder and document, so one of two concurrent changes is refused. After a
lost answer the record is read again, and the change is repeated if it was not applied.
"""

from __future__ import annotations

import json
import time
import uuid

from ...findings import NOTE, Finding
from ...gate.epochs import require_guard
from ...proofs import Guard
from ...refusal import Refusal
from .. import lock
from ..interface import ANY_RUN, REJECTED
from ..record import HandoverRecord, RecordedRunState, RunLockHolder
from . import cluster as cassandra_cluster
from .connection import TOO_FEW_REPLICAS, CassandraConnection
from .durability import FUTURE_WRITE_ADVICE, check_record_lasts
from .replication import (
    count_spare_replicas,
    format_replication,
    is_at_least_as_durable,
    list_nodes_in_use,
    list_other_datacentres,
    may_lack_writes,
    merge_replications,
    narrow_replication,
)
from .rights import missing_rights
from .row import RECORD_KEYSPACE, TABLE

SETTLE_SECONDS = 45
_SCHEMA_SECONDS = 10
_PAUSE_SECONDS = 0.3


class CassandraRecord:
    """The record of the bound in ``keyspace``."""

    def __init__(self, connection: CassandraConnection, keyspace: str):
        self._connection = connection
        self._keyspace = keyspace
        self._key = f"{keyspace}.{TABLE}"
        self._table = f'{RECORD_KEYSPACE}."{keyspace}"'

    def missing_rights(self) -> list:
        """See Store.missing_rights."""
        has_keyspace = cassandra_cluster.replication(self._connection, RECORD_KEYSPACE) is not None
        missing = missing_rights(self._connection, self._keyspace, has_keyspace and self._exists())
        if has_keyspace or not missing.on_record:
            return missing.on_others + missing.on_record
        # The administrator creates the keyspace. The right to do that would cover the keyspaces of all services.
        return [*missing.on_others, self._build_keyspace_cql(self._require_own_replication()), *missing.on_record]

    def check_first_lock(self) -> None:
        """See Store.check_first_lock."""
        if self._exists():
            return
        lock.require_rights(self.missing_rights())
        if refusal := self.at_risk():
            raise refusal

    def at_risk(self) -> Refusal | None:
        """See Store.record_at_risk."""
        there = cassandra_cluster.replication(self._connection, RECORD_KEYSPACE)
        own = cassandra_cluster.replication(self._connection, self._keyspace)
        if there is None or own is None:
            return None
        nodes = cassandra_cluster.nodes_by_datacentre(self._connection)
        if is_at_least_as_durable(there, own, nodes):
            return None
        return Refusal(
            "kvs-record-at-risk",
            f"The keyspace {RECORD_KEYSPACE}, with the handover records, has fewer replicas than {self._keyspace}: "
            f"{format_replication(there)} against {format_replication(own)}.",
            "While no run is active for any service on this cluster, run: "
            f"ALTER KEYSPACE {RECORD_KEYSPACE} WITH replication = "
            f"{format_replication(merge_replications([there, own], nodes))}; "
            f"then, on each Cassandra node, since the new replicas are empty: nodetool repair --full {RECORD_KEYSPACE}",
        )

    def hindrances(self) -> list[Finding]:
        """Return what would make a write to the record fail, or not last, while the service works."""
        record, written = self.read(), 0
        if record:
            [row] = self._select("writetime(epoch) AS a, writetime(holder) AS b, writetime(document) AS c")
            written = max(at or 0 for at in row.values())
        is_unfinished, dependence = bool(record and record.document.get("unfinished")), self._describe_dependence()
        notes = [dependence.copy_with(kind=NOTE, concerns=ANY_RUN)] if dependence else []
        return check_record_lasts(self._connection, self._keyspace, written, is_unfinished) + notes

    def _describe_dependence(self) -> Finding | None:
        """Every release must find the lock in one keyspace, which therefore has the data centres of all services."""
        own = cassandra_cluster.replication(self._connection, self._keyspace)
        nodes = cassandra_cluster.nodes_by_datacentre(self._connection)
        there = cassandra_cluster.replication(self._connection, RECORD_KEYSPACE)
        if own is None or (there is None and len(nodes) == 1):
            return None
        there, near = there or self._merge_all(own), list_nodes_in_use(own, nodes)
        if (spare := count_spare_replicas(there, near)) >= count_spare_replicas(own, near):
            return None
        far = list_other_datacentres(there, near)
        names = [name + ("" if name in nodes else " (which has no node)") for name in far]
        lacking = [*names, *([f"{spare + 1} more of its replicas"] if spare >= 0 else [])]
        without = f"without {' and '.join(lacking)}" if lacking else f"on {sum(near.values())} node(s)"
        found = f"The keyspace {RECORD_KEYSPACE} has no quorum {without}, although {self._keyspace} has."
        kept = format_replication(narrow_replication(there, own, near))
        do = (
            "If those replicas are down or gone, no run can start a node. Then, while no run is active on this cluster"
            f", run: ALTER KEYSPACE {RECORD_KEYSPACE} WITH replication = {kept}; then, on each node that is up:"
            f" nodetool repair --full {RECORD_KEYSPACE}. Start no node by hand."
        )
        do += " The records may then lack their last changes, or be empty." if may_lack_writes(there, near) else ""
        return Finding("kvs-unreachable", found, do)

    def read(self) -> HandoverRecord | None:
        """See Store.record."""
        return self._find() if self._exists() else None

    def take_lock(
        self, holder: RunLockHolder, service: str, take_over: str | None, above: int, planned: int | None,
        claim: lock.Claim | None,
    ) -> HandoverRecord:  # fmt: skip
        """See Store.take_lock."""
        self._prepare()

        def attempt(before: HandoverRecord | None) -> HandoverRecord | None:
            if not lock.must_take(before, service, holder["run_id"], take_over, planned):
                return before
            after = lock.taken(before, holder, above, claim)
            return after if self._replace(before, after) else None

        return self._settled(attempt)

    def note(self, guard: Guard | None, changes: RecordedRunState, release: bool) -> HandoverRecord:
        """See Store.note."""

        def attempt(before: HandoverRecord | None) -> HandoverRecord | None:
            if release and lock.is_released_by(before, guard):
                return before
            require_guard(before, guard)
            after = lock.noted(before, guard, changes, release)
            return after if self._replace(before, after) else None

        return self._settled(attempt)

    def _prepare(self) -> None:
        """Find the record's table, or create it.

        Cassandra lists a keyspace or table that another run is creating a moment before it can be used.
        """
        deadline = time.monotonic() + _SCHEMA_SECONDS
        while True:
            try:
                if self._exists():
                    self._find()
                else:
                    self._create()
                return
            except Refusal as refusal:
                if refusal.code != "kvs-unreachable" or time.monotonic() > deadline:
                    raise
            time.sleep(_PAUSE_SECONDS)

    def _exists(self) -> bool:
        return cassandra_cluster.has_table(self._connection, RECORD_KEYSPACE, self._keyspace)

    def _create(self) -> None:
        """Raises Refusal ``kvs-denied``, ``bound-absent``, and ``kvs-record-at-risk``."""
        lock.require_rights(self.missing_rights())
        replication = self._require_own_replication()
        if cassandra_cluster.replication(self._connection, RECORD_KEYSPACE) is None:
            self._create_keyspace(replication)
        refusal = self.at_risk()
        if refusal:
            raise refusal
        # The fixed id keeps two concurrent runs from creating two tables with the same name.
        table_id = uuid.uuid3(uuid.UUID(int=0), self._table)
        self._connection.define(
            f"CREATE TABLE IF NOT EXISTS {self._table}"
            " (bound text PRIMARY KEY, epoch bigint, holder text, document text)"
            # Reads do not wait for a dead node, which its peers take 20 s to notice.
            f" WITH id = '{table_id}' AND speculative_retry = 'ALWAYS'"
        )

    def _require_own_replication(self) -> dict:
        replication = cassandra_cluster.replication(self._connection, self._keyspace)
        if replication is None:
            raise Refusal("bound-absent", f"There is no keyspace {self._keyspace}.")
        return replication

    def _create_keyspace(self, replication: dict) -> None:
        self._connection.define(self._build_keyspace_cql(replication))

    def _build_keyspace_cql(self, replication: dict) -> str:
        """The statement that creates the records' keyspace, if the service's own has that ``replication``."""
        enough = format_replication(self._merge_all(replication))
        return f"CREATE KEYSPACE IF NOT EXISTS {RECORD_KEYSPACE} WITH replication = {enough}"

    def _merge_all(self, replication: dict) -> dict:
        """Enough replicas for every service of the cluster, since all share the records' keyspace."""
        others = [
            cassandra_cluster.replication(self._connection, keyspace) or replication
            for keyspace in cassandra_cluster.keyspaces(self._connection)
            if cassandra_cluster.table_id(self._connection, keyspace, TABLE)
        ]
        return merge_replications([replication, *others], cassandra_cluster.nodes_by_datacentre(self._connection))

    def _find(self) -> HandoverRecord | None:
        """The record. If a quorum has none, a read at ALL fills any empty replicas.

        Replicas are empty if somebody raised the keyspace's replication without a repair.
        """
        record = self._read()
        if record is None:
            self._connection.look(f"SELECT * FROM {self._table} WHERE bound = %s", (self._key,), everywhere=True)
            record = self._read()
        return record

    def _select(self, columns: str) -> list:
        """Read the row at SERIAL."""
        statement = f"SELECT {columns} FROM {self._table} WHERE bound = %s"
        return cassandra_cluster.look_in_turn(self._connection, statement, (self._key,), serial=True)

    def _read(self) -> HandoverRecord | None:
        try:
            rows = self._select("epoch, holder, document")
        except Refusal as refusal:
            if refusal.concerns == TOO_FEW_REPLICAS and (dependence := self._describe_dependence()):
                raise Refusal(refusal.code, f"{dependence.found} {refusal.found}", dependence.do) from None
            raise
        if not rows:
            return None
        row = rows[0]
        return HandoverRecord(
            row["epoch"], json.loads(row["holder"]) if row["holder"] else None, json.loads(row["document"])
        )

    def _replace(self, before: HandoverRecord | None, after: HandoverRecord) -> bool:
        """Replace ``before`` with ``after`` by compare-and-set, and return whether that was applied.

        Raises Refusal ``kvs-rejected`` if a read shows that a column has ignored it.
        """
        if not self._compare_and_set(before, after):
            return False
        now = self._read()
        columns = zip(*map(_columns, (before, after, now)))
        if not (now and now.epoch > after.epoch) and any(old == read != new for old, new, read in columns):
            found = f'Cassandra has answered a change of {self._table} with "applied", but the row has ignored it.'
            raise Refusal(REJECTED, found, FUTURE_WRITE_ADVICE)
        return True

    def _compare_and_set(self, before: HandoverRecord | None, after: HandoverRecord) -> bool:
        written = _columns(after)
        if before is None:
            return self._connection.compare_and_set(
                f"INSERT INTO {self._table} (bound, epoch, holder, document) VALUES (%s, %s, %s, %s) IF NOT EXISTS",
                (self._key, *written),
            )
        return self._connection.compare_and_set(
            f"UPDATE {self._table} SET epoch = %s, holder = %s, document = %s WHERE bound = %s"
            " IF epoch = %s AND holder = %s AND document = %s",
            (*written, self._key, *_columns(before)),
        )

    def _settled(self, attempt) -> HandoverRecord:
        """Call ``attempt(current record)`` until it returns the new record.

        A failed condition or a lost answer is retried until a read shows that the change is done or not allowed.
        """
        deadline = time.monotonic() + SETTLE_SECONDS
        while True:
            try:
                after = attempt(self._read())
                if after is not None:
                    return after
                do = "Wait until the other run has ended, and try again."
                problem = Refusal("operator-locked", "Another run keeps changing the service's handover record.", do)
            except Refusal as refusal:
                if refusal.code != "kvs-unreachable":
                    raise
                problem = Refusal(refusal.code, refusal.found, refusal.do)
            if time.monotonic() > deadline:
                raise problem
            time.sleep(_PAUSE_SECONDS)


def _columns(record: HandoverRecord | None) -> tuple:
    return (record.epoch, _text(record.holder), _text(record.document)) if record else (None, None, None)


def _text(value: RunLockHolder | RecordedRunState | None) -> str | None:
    return None if value is None else json.dumps(value, sort_keys=True)
