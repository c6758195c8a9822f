# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which servers may start as new."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.founding import founding
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.server import test_plan_and_gates
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

MEMBERS = ["tl-1:8421", "tl-2:8421", "tl-3:8421"]


def record(state="serving", cluster="c1", members=None, version="0.1175.0"):
    return {"state": state, "cluster": cluster, "members": members or MEMBERS, "version": version}


def node(number, paxos="present", sqlite="present", written=None):
    return test_plan_and_gates.node(f"tl-{number}", record=written, paxos=paxos, sqlite=sqlite)


def bare(number):
    return node(number, "absent", "absent")


def told(number, paxos="absent", sqlite="absent"):
    return node(number, paxos, sqlite, record("founding"))


def serving(number, **changes):
    return node(number, written=record(), **changes)


def test_hosts_without_anything_are_founded_as_one_new_cluster():
    found = founding([bare(1), bare(2), bare(3)], MEMBERS)
    assert found["unfinished"] and found["new"] == ["tl-1", "tl-2", "tl-3"]
    assert found["cluster"] != founding([bare(1), bare(2), bare(3)], MEMBERS)["cluster"]


UNIT = "/etc/systemd/system/timelock.service"


@pytest.mark.parametrize(
    "nodes",
    [
        [{**bare(number), "changed_files": [UNIT]} for number in (1, 2, 3)],
        [serving(1), serving(2), bare(3)],
        [serving(1), serving(2), serving(3, paxos="absent")],
        [serving(1), serving(2), serving(3, paxos="empty")],
        [serving(1), serving(2), serving(3, sqlite="empty")],
    ],
)
def test_a_server_that_lacks_its_volume_its_disk_or_a_directory_is_not_started(nodes, snapshot):
    refusal = refused(founding, nodes, MEMBERS)
    assert refusal.code == "server-data-lost" and refusal.found == snapshot


@pytest.mark.parametrize("count", [4, 2])
def test_added_and_removed_members_are_named(count, snapshot):
    nodes = [serving(1), serving(2), serving(3), bare(4)][:count]
    refusal = refused(founding, nodes, [f"{one['name']}:8421" for one in nodes])
    assert refusal.code == "server-members-changed" and refusal.found == snapshot


FOUNDED = node(1, written=record("founded"))
GOES_ON = {
    "cut off before any start": ([told(1), bare(2), bare(3)], ["tl-1", "tl-2", "tl-3"]),
    "cut off between starts": ([told(1, "present", "present"), told(2), told(3, "present", "present")], ["tl-2"]),
    "all have started": ([FOUNDED, serving(2), serving(3)], []),
    "another says that all have started": ([FOUNDED, told(2, "present", "present"), serving(3)], []),
    "before SQLite": ([node(number, sqlite="absent", written=record(version="0.218.0")) for number in (1, 2, 3)], []),
}


@pytest.mark.parametrize(("nodes", "new"), GOES_ON.values(), ids=GOES_ON)
def test_only_the_servers_of_a_founding_that_have_not_started_are_new(nodes, new):
    found = founding(nodes, MEMBERS)
    assert (found["cluster"], found["new"], found["unfinished"]) == ("c1", new, bool(new))


REFUSED = {
    "a lost disk in a founding": ([told(1, "present", "present"), told(2), bare(3)], "server-data-lost"),
    "files gone and SQLite left in a founding": ([told(1), told(2), told(3, "absent", "present")], "server-data-lost"),
    "a lost disk after all have started": ([FOUNDED, told(2), serving(3)], "server-data-lost"),
    "records alone": ([node(number, "absent", "absent", record()) for number in (1, 2, 3)], "server-data-lost"),
    "files without a record": ([bare(1), bare(2), node(3, "present", "absent")], "server-data-unknown"),
    "SQLite without a record": ([bare(1), bare(2), node(3, "absent", "present")], "server-data-unknown"),
    "a directory made beforehand": ([bare(1), bare(2), node(3, "empty", "absent")], "server-data-precreated"),
    "a directory made in a founding": ([told(1), told(2), told(3, "empty")], "server-data-precreated"),
    "two clusters": ([serving(1), serving(2), node(3, written=record(cluster="c2"))], "server-clusters-differ"),
}


@pytest.mark.parametrize(("nodes", "code"), REFUSED.values(), ids=REFUSED)
def test_what_is_neither_one_cluster_nor_a_new_one_is_refused(nodes, code):
    assert refused(founding, nodes, MEMBERS).code == code
