# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which looks at a key-value service are looks at the same one."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.identity import bound_of, require_same_store, same_kvs
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.judged import SERVER as POSTGRES
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

CASSANDRA = {
    "type": "cassandra",
    "cluster_name": "prod",
    "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner",
    "host_ids": ["h1", "h2", "h3"],
    "keyspace": "orders",
    "table": "_timestamp",
    "table_id": "fc8f6ad3-6088-3324-a0f3-4abad3f905e0",
}


@pytest.mark.parametrize("key", ["type", "cluster_name", "partitioner", "keyspace", "table", "table_id"])
@pytest.mark.parametrize("other", ["other", None])
def test_another_cassandra_is_refused(key, other):
    for before, now in ((CASSANDRA, {**CASSANDRA, key: other}), ({**CASSANDRA, key: other}, CASSANDRA)):
        refusal = refused(require_same_store, before, now)
        assert refusal.code == "kvs-identity"
        assert key in refusal.found or key == "type"


def test_another_table_of_the_same_name_is_refused_where_both_looks_tell_which_one_it_was():
    known = {**POSTGRES, "table_oid": 16400}
    assert all(word in same_kvs(known, {**known, "table_oid": 16500}) for word in ("table_oid", "16500", "16400"))
    assert same_kvs(known, known) is same_kvs(POSTGRES, known) is same_kvs(known, POSTGRES) is None


@pytest.mark.parametrize("withheld", ["system_identifier", "timeline", "position"])
def test_a_server_that_withholds_something_is_the_same_only_while_it_runs_on(withheld):
    known = {**{key: value for key, value in POSTGRES.items() if key != withheld}, "started": "5.1"}
    require_same_store(known, known)
    for now in ({**known, "started": "6.1"}, {**known, "database_oid": 1}, POSTGRES):
        with pytest.raises(Refusal, match="kvs-identity"):
            require_same_store(known, now)
    assert same_kvs(POSTGRES, known)


def test_two_servers_that_withhold_their_identifiers_have_two_bounds():
    nameless = {key: value for key, value in POSTGRES.items() if key != "system_identifier"}
    assert bound_of({**nameless, "started": "5.1"}) != bound_of({**nameless, "started": "6.1"})


def test_a_cluster_may_have_a_node_replaced_or_added_and_is_another_with_other_nodes():
    assert same_kvs(CASSANDRA, {**CASSANDRA, "host_ids": ["h1", "h2", "h4", "h5"]}) is None
    assert "h4" in same_kvs(CASSANDRA, {**CASSANDRA, "host_ids": ["h1", "h4", "h5"]})
    assert same_kvs(CASSANDRA, {**CASSANDRA, "host_ids": []})


def test_a_store_that_was_put_back_to_an_older_state_is_refused():
    reached = {**CASSANDRA, "position": 7}
    require_same_store(reached, reached)
    assert refused(require_same_store, reached, {**reached, "position": 6}).code == "kvs-identity"


def test_an_identity_of_an_unknown_kind_equals_none():
    assert same_kvs({"type": "memory"}, {"type": "memory"})
    assert bound_of({"type": "memory"}) is None


def test_two_keyspaces_of_a_cluster_are_two_bounds_and_a_missing_table_is_none():
    other = {**CASSANDRA, "keyspace": "users", "table_id": "a"}
    assert len({bound_of(CASSANDRA), bound_of(other), bound_of({**CASSANDRA, "host_ids": ["x"]})}) == 3
    assert bound_of({**CASSANDRA, "table_id": None}) is None
