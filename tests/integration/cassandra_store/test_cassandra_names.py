# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names of keyspaces, roles and data centres stay text in each statement on Cassandra, executed or printed."""

from __future__ import annotations

import os
import random
import re
import time
from contextlib import closing

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import describe_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.replication import format_replication
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store

from other_clients.test_fence_cassandra import BOUND, one_node
from support.databases.drawn_names import draw_names
from support.databases.stores import refused

pytestmark = pytest.mark.long("cassandra")

FIRST_SEED = int(os.environ["FIRST_SEED"])
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("DRAWS", "3")))
PASSWORD = "secret"
CACHE_SECONDS = 1.2
"""So long the lab's servers remember what a role may do."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with one_node(tmp_path_factory.mktemp("cassandra")) as running:
        yield running


@pytest.fixture(scope="module")
def superuser(cluster):
    session = cluster.connect()
    yield session
    session.cluster.shutdown()


def as_string(name: str) -> str:
    """The tests write a role as a string, and the collection as a quoted name."""
    return "'" + name.replace("'", "''") + "'"


def list_missing(kvs: dict, old: str, new: str) -> list[str]:
    """Return the statements that the plan of a fenced migration prints first."""
    try:
        with closing(open_store(kvs)) as store, closing(open_store({**kvs, "user": new})) as successor:
            return store.missing_rights() + store.login(old).missing_rights + successor.missing_use(old, kvs["user"])
    except Refusal as refusal:
        assert refusal.code == "fence-denied", refusal
        return re.split("; (?=GRANT )", refusal.do[refusal.do.index("GRANT ") :].removesuffix("."))


def draw_case(seed: int):
    draw = random.Random(seed)
    # CQL has no escape by which a screen could show an unprintable name.
    roles = [name for name in draw_names(draw, 40) if name.isprintable()][:4]
    keyspace = draw.choice(("select", "Table", "2_shops", "_", "token", "A" * 48))
    return pytest.param(roles, keyspace, id=str(seed))


WITH_SLASHES = pytest.param(["/表{}", "/new", "/dba", "//shop/team/"], "select", id="slashes")


@pytest.mark.parametrize(("names", "keyspace"), [WITH_SLASHES, *map(draw_case, SEEDS)])
def test_the_printed_grants_lead_to_a_fence_and_back_whatever_the_names(cluster, superuser, names, keyspace):
    old, new, dba, group = names
    superuser.execute(f'DROP KEYSPACE IF EXISTS "{keyspace}"')
    superuser.execute("DROP KEYSPACE IF EXISTS atlasdb_timelock")
    superuser.execute(
        f"CREATE KEYSPACE \"{keyspace}\" WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}}"
    )
    cluster.create_timestamp_table(keyspace)
    for statement in (
        *(f"DROP ROLE IF EXISTS {as_string(role)}" for role in (old, new, dba, group)),
        *(f"CREATE ROLE {as_string(role)} WITH LOGIN = true AND PASSWORD = '{PASSWORD}'" for role in (old, new, dba)),
        f"CREATE ROLE {as_string(group)}",
        f"GRANT {as_string(group)} TO {as_string(old)}",
        f'GRANT ALL PERMISSIONS ON KEYSPACE "{keyspace}" TO {as_string(old)}',
        f'INSERT INTO "{keyspace}"."_timestamp" (key, column1, column2, value)'
        f" VALUES (0x7473, 0x7473, -1, 0x{BOUND:016x})",
    ):
        superuser.execute(statement)
    kvs = {
        "type": "cassandra", "hosts": cluster.addresses[:1], "port": cluster.port, "keyspace": keyspace, "user": dba,
        "password": PASSWORD, "service_login": {"username": old, "password": PASSWORD},
    }  # fmt: skip
    followed: set[str] = set()
    time.sleep(CACHE_SECONDS)
    while missing := list_missing(kvs, old, new):
        assert followed.isdisjoint(missing)
        followed.update(missing)
        for statement in missing:
            superuser.execute(statement)
        time.sleep(CACHE_SECONDS)

    with closing(open_store(kvs)) as store:
        assert describe_store(store)["bound"] == BOUND and store.hindrances() == []
        guard = Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch)
        store.put_login(old, False, guard)
        assert store.login(old).shut_out
        assert store.invalidate(BOUND, guard).after.backup == BOUND
        assert store.restore(BOUND + 1, guard).after.bound == BOUND + 1
        store.put_login(old, True, guard)
    roles = [row.role for row in superuser.execute(f"LIST ROLES OF {as_string(old)}")]
    assert sorted(roles) == sorted([old, group])


@pytest.mark.parametrize("keyspace", ['a"."b', "a b", "a;", "a'", "a%s", "a\n", "é", ""])
def test_a_keyspace_that_cassandra_cannot_have_is_refused_before_any_statement(cluster, keyspace):
    kvs = {"type": "cassandra", "hosts": cluster.addresses[:1], "port": cluster.port, "keyspace": keyspace}
    assert refused(open_store, kvs).code == "config-invalid"


def test_the_name_of_a_data_centre_stays_text(superuser):
    names = [*draw_names(random.Random(FIRST_SEED), 20), "l'est"]
    replication = {"class": "NetworkTopologyStrategy", **dict.fromkeys(names, "1")}
    superuser.execute(f"CREATE KEYSPACE centres WITH replication = {format_replication(replication)}")
    stored = superuser.execute("SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = 'centres'")
    assert set(stored.one().replication) == set(replication)
