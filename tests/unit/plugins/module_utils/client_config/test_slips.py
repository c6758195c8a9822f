# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Usual slips in a node's file, and in what the inventory says of it."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import TimelockBlock, to_timelock

TRUST = {"trust_store_path": "/trust.jks"}
POSTGRES = """atlasdb:
  keyValueService:
    type: relational
    connection: {type: postgres, host: db, port: 5432, dbName: orders, dbLogin: orders, dbPassword: secret}
"""
CASSANDRA = """atlasdb:
  keyValueService:
    type: cassandra
    keyspace: orders
    credentials: {username: orders, password: secret}
    servers:
      type: cqlCapable
      thriftHosts: ${THRIFT}
      cqlHosts: ${CQL}
"""


@pytest.mark.parametrize(("size", "quorum"), [("2", 2), ("${QUORUM}", 0)])
def test_a_placeholder_may_stand_for_the_whole_list_of_leaders(size, quorum):
    text = f"{POSTGRES}  leader:\n    quorumSize: {size}\n    leaders: ${{LEADERS}}\n"
    config = read_config(text)
    assert (config.problems, config.mode, config.leader_count, config.quorum) == ([], "leader", 0, quorum)
    moved = to_timelock(text, None, version="0.905.0", timelock=TimelockBlock(["https://tl:8421"], TRUST))
    assert "LEADERS" not in moved.install_text


def test_a_placeholder_for_a_whole_list_of_hosts_is_settled_by_the_inventory():
    (problem,) = read_config(CASSANDRA).problems
    assert "give hosts with atlasdb_kvs_overrides" in problem.do
    assert read_config(CASSANDRA, overrides={"hosts": ["db"]}).kvs["hosts"] == ["db"]
