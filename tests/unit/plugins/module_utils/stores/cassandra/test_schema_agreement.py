# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which differences of the schema count: those of living nodes, and only if they last."""

from __future__ import annotations

import re
import socket
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import schema_agreement
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import ANY_RUN, SPLIT_SCHEMA

OLD, UPGRADED = ADDRESSES = ("127.0.0.1", "127.0.0.2")


class Connection:
    """One to a cluster of two nodes, which only the node ``reached`` answers. That gives its ``answers`` in turn."""

    def __init__(self, reached: str, answers: list[str], port: int):
        self._reached, self._answers, self.port = reached, iter(answers), port

    def hosts(self) -> list[SimpleNamespace]:
        return [SimpleNamespace(address=address, host_id=address) for address in ADDRESSES]

    def look_at_one(self, _statements: list[str]) -> list[list[dict[str, object]]]:
        place = {"data_center": "dc1", "rack": "rack1", "tokens": {"0"}}
        return [
            [{"host_id": address, "rpc_address": address, "peer": address, "schema_version": version, **place}]
            for address, version in zip(ADDRESSES, ("old", "new"), strict=True)
        ]

    def look(self, _statement: str, host: SimpleNamespace) -> list[dict[str, str]]:
        if host.address != self._reached:
            raise Refusal("kvs-unreachable", "No connection.")
        return [{"schema_version": next(self._answers)}]

    def close(self) -> None:
        pass


@pytest.mark.parametrize(
    ("answers", "concerns"),
    [(["new", "new"], SPLIT_SCHEMA), (["new", "old"], ANY_RUN), (["new", "newer"], ANY_RUN), ([], ANY_RUN)],
    ids=["lasting", "caught up", "changing", "dead"],
)
def test_only_a_lasting_difference_of_living_nodes_is_a_split(monkeypatch, answers, concerns):
    with socket.socket() as upgraded:
        upgraded.bind((UPGRADED, 0))
        if answers:
            upgraded.listen()
        port = upgraded.getsockname()[1]
        own = {UPGRADED: Connection(UPGRADED, answers, port)}
        monkeypatch.setattr(schema_agreement, "CassandraConnection", lambda kvs: own[kvs["hosts"][0]])
        monkeypatch.setattr(schema_agreement, "_SPREAD_SECONDS", 0)
        (finding,) = schema_agreement.check_schema_agreement(Connection(OLD, ["old", "old"], port), {})
    assert finding.concerns == concerns
    assert re.search(f"{OLD} [^,]*old, {UPGRADED} [^,]*new", finding.found)
