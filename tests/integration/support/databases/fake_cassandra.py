# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three replicas of Cassandra 3.11 in memory, behind the interface of the product's CassandraConnection."""

from __future__ import annotations

import copy
import re
import threading
from collections.abc import Callable
from types import SimpleNamespace

from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.connection import NotUnderstood
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import LIVE, encode
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import (
    decode_time_from_punch_key,
    encode_time_as_punch_key,
)

REPLICAS = [f"127.0.8.{number}" for number in (1, 2, 3)]
_UPDATE = re.compile(r"SET value=0x(?P<new>\w*) .*column1=0x(?P<column>\w+) .*IF value=0x(?P<old>\w*);")
_INSERT = re.compile(r"VALUES \(\w+, 0x(?P<column>\w+), -1, 0x(?P<new>\w*)\) IF NOT EXISTS")
_TABLE, _PUNCHES = re.compile(r"(?<= FROM )\S+|^LIST \w+"), re.compile(r"(?:0x(\w+)\))? LIMIT (\d+)")
_NODE = {
    "cluster_name": "fake", "release_version": "3.11.19",
    "data_center": "dc1", "schema_version": "one", "rack": "rack1", "tokens": {"0"}, "now": 0,
}  # fmt: skip
_NODES = [{**_NODE, "host_id": address, "rpc_address": address, "peer": address} for address in REPLICAS]
_CONSTANT_ROWS = {
    "system.peers": _NODES[1:],
    "system_schema.keyspaces": [
        {"replication": {"class": "NetworkTopologyStrategy", "dc1": "3"}, "durable_writes": True}
    ],
    "LIST ROLES": [{"role": "dba", "super": True}],
    "LIST ALL": [],
}
_LOCK = threading.RLock()


def _deliver(write: Callable[[], bool]) -> bool:
    return write()


class FakeCassandra:
    """The keyspace orders, and every connection to it. ``sending`` stands between a conditional write and the rows.

    Only a read at SERIAL completes the cells that are ``half_made``, and the ``frozen`` ones ignore every write.
    ``punches`` are times and timestamps, the latest first. The replicas that are ``away`` answer nothing.
    """

    user, port = "dba", 9042
    partitioner = "ByteOrderedPartitioner"
    kvs = {"type": "cassandra", "keyspace": "orders", "service_login": {"username": "orders", "password": "old"}}

    def __init__(self, bound: int):
        self.cells, self.half_made, self.record, self.punches = {LIVE: encode(bound)}, {}, None, []
        self.rights, self.may_log_in, self.remembers, self.frozen = {"SELECT", "MODIFY"}, True, False, ()
        self.table_id, self.has_record_table, self.away, self.sending = "one", False, (), _deliver

    def everything(self) -> tuple:
        return copy.deepcopy((self.cells, self.record, self.rights, self.may_log_in))

    def close(self) -> None:
        pass

    def hosts(self) -> list:
        return [SimpleNamespace(address=address, host_id=address) for address in REPLICAS]

    def own_addresses(self) -> list:
        return []

    def tells_own(self) -> Callable:
        return lambda _client: False

    def _reach(self, host=None, everywhere: bool = False, **_level) -> None:
        if len(self.away) > (0 if everywhere else 1) or (host and host.address in self.away):
            raise Refusal("kvs-unreachable", f"The replica {self.away[0]} does not answer.")

    def look(self, statement: str, parameters: tuple = (), serial: bool = False, **level) -> list:
        self._reach(**level)
        table = _TABLE.search(statement)[0]
        if table == "system.local":
            return [{**_NODES[0], "partitioner": self.partitioner}]
        if table in _CONSTANT_ROWS:
            return _CONSTANT_ROWS[table]
        if table == "system_schema.tables":
            exists = parameters[0] == "orders" or self.has_record_table
            return [{"id": self.table_id, "table_name": "_timestamp", "default_time_to_live": 0}] * exists
        if table == "system_auth.roles":
            return [{"can_login": self.may_log_in, "is_superuser": False, "member_of": None}]
        if table == "system_auth.role_permissions":
            return [{"resource": "data/orders", "permissions": self.rights}]
        if statement.startswith("SELECT writetime(epoch)"):
            return [{"a": None}]
        if table == 'atlasdb_timelock."orders"':
            return [dict(zip(("epoch", "holder", "document"), self.record, strict=True))] if self.record else []
        if table != '"orders"."_timestamp"':
            raise NotUnderstood("kvs-rejected", f"There is no table {table}.")
        with _LOCK:
            while serial and self.half_made:
                self.cells.update([self.half_made.popitem()])
            rest = {"column2": -1, "ttl(value)": None, "written": None}
            return [{"column1": column, "value": value, **rest} for column, value in self.cells.items()]

    def look_at_one(self, statements: list) -> list:
        return list(map(self.look, statements))

    def scan(self, statement: str, _seconds: float, _quorum: bool = False) -> list:
        self._reach()
        clause = _PUNCHES.search(statement)
        key, count = clause.groups() if clause else (None, len(self.punches))
        until = decode_time_from_punch_key(bytes.fromhex(key)) if key else float("inf")
        rows = [punch for punch in self.punches if punch[0] <= until][: int(count)]
        return [{"key": encode_time_as_punch_key(at), "column2": ~timestamp} for at, timestamp in rows]

    def compare_and_set(self, statement: str, parameters: tuple = ()) -> bool:
        self._reach()
        with _LOCK:
            return self.sending(lambda: self.apply(statement, parameters))

    def apply(self, statement: str, parameters: tuple) -> bool:
        """Make a conditional write, if its condition holds now."""
        if parameters:
            old, new = (None, parameters[1:]) if len(parameters) == 4 else (parameters[4:], parameters[:3])
            applies = self.record == old
            self.record = new if applies else self.record
            return applies
        found = [match.groupdict() for pattern in (_UPDATE, _INSERT) for match in pattern.finditer(statement)]
        changes = [{name: bytes.fromhex(value) for name, value in one.items()} for one in found]
        applies = all(self.cells.get(one["column"]) == one.get("old") for one in changes)
        taken = [one for one in changes if applies and one["column"] not in self.frozen]
        self.cells.update({one["column"]: one["new"] for one in taken})
        return applies

    def define(self, statement: str) -> None:
        self._reach()
        verb, right = statement.split()[:2]
        if verb == "CREATE":
            self.has_record_table = True
        elif verb == "ALTER":
            self.may_log_in = statement.endswith("true")
        else:
            (self.rights.add if verb == "GRANT" else self.rights.discard)(right)

    def as_the_service(self, _kvs: dict, **_more) -> SimpleNamespace:
        def look(statement: str, **where) -> None:
            self._reach(**where)
            if not (self.rights or self.remembers or "system.local" in statement):
                raise Refusal("kvs-denied", "No permission.")

        if not self.may_log_in:
            raise Refusal("kvs-denied", "No login.")
        return SimpleNamespace(look=look, close=self.close, hosts=self.hosts)

    def next_write(self, fate: Callable[[Callable[[], bool]], bool]) -> None:
        def once(write: Callable[[], bool]) -> bool:
            self.sending = _deliver
            return fate(write)

        self.sending = once
