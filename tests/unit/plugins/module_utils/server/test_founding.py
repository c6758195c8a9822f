# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which servers may start as new."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.founding import founding

MEMBERS = ["tl-1:8421", "tl-2:8421", "tl-3:8421"]


def record(state="serving", cluster="c1", members=None, version="0.1175.0"):
    return {"state": state, "cluster": cluster, "members": members or MEMBERS, "version": version}


def node(number, paxos="present", sqlite="present", written=None):
    return {
        "name": f"tl-{number}",
        "record": written,
        "paxos": paxos,
        "paxos_directory": "/data/paxos",
        "sqlite": sqlite,
        "sqlite_directory": "/data/sqlite",
        "changed_files": [],
    }


def bare(number):
    return node(number, "absent", "absent")


def told(number, paxos="absent", sqlite="absent"):
    return node(number, paxos, sqlite, record("founding"))


def serving(number, **changes):
    return node(number, written=record(), **changes)


def refused(*nodes, members=None):
    with pytest.raises(Refusal) as refusal:
        founding(list(nodes), members or MEMBERS)
    return refusal.value.code, refusal.value.found


def test_hosts_without_anything_are_founded_as_one_new_cluster():
    found = founding([bare(1), bare(2), bare(3)], MEMBERS)
    assert found["unfinished"] and found["new"] == ["tl-1", "tl-2", "tl-3"]
    assert found["cluster"] != founding([bare(1), bare(2), bare(3)], MEMBERS)["cluster"]


UNIT = "/etc/systemd/system/timelock.service"


@pytest.mark.parametrize(
    ("nodes", "named"),
    [
        ([{**bare(number), "changed_files": [UNIT]} for number in (1, 2, 3)], f"tl-1 has {UNIT}"),
        ([serving(1), serving(2), bare(3)], "tl-1, tl-2"),
        ([serving(1), serving(2), serving(3, paxos="absent")], "/data/paxos is absent"),
        ([serving(1), serving(2), serving(3, paxos="empty")], "/data/paxos is empty"),
        ([serving(1), serving(2), serving(3, sqlite="empty")], "/data/sqlite is empty"),
    ],
)
def test_a_server_that_lacks_its_volume_its_disk_or_a_directory_is_not_started(nodes, named):
    code, found = refused(*nodes)
    assert code == "server-data-lost" and named in found


def test_added_and_removed_members_are_named():
    added = refused(serving(1), serving(2), serving(3), bare(4), members=[*MEMBERS, "tl-4:8421"])
    assert added[0] == "server-members-changed" and "tl-4:8421 would be added" in added[1]
    removed = refused(serving(1), serving(2), members=MEMBERS[:2])
    assert removed[0] == "server-members-changed" and "tl-3:8421 would be removed" in removed[1]


def test_a_founding_that_was_cut_off_before_any_start_goes_on():
    found = founding([told(1), bare(2), bare(3)], MEMBERS)
    assert (found["cluster"], found["new"]) == ("c1", ["tl-1", "tl-2", "tl-3"])


def test_a_founding_that_was_cut_off_between_starts_goes_on_with_those_that_have_not_started():
    found = founding([told(1, "present", "present"), told(2), told(3, "present", "present")], MEMBERS)
    assert found["unfinished"] and found["new"] == ["tl-2"]


def test_where_all_have_started_none_is_new_again():
    found = founding([serving(1), serving(2), node(3, written=record("founded"))], MEMBERS)
    assert not found["unfinished"] and found["new"] == []


def test_a_record_of_founding_counts_as_founded_where_another_server_says_that_all_have_started():
    found = founding([node(1, written=record("founded")), told(2, "present", "present"), serving(3)], MEMBERS)
    assert not found["unfinished"] and found["new"] == []
    assert refused(node(1, written=record("founded")), told(2), serving(3))[0] == "server-data-lost"


def test_a_version_before_sqlite_needs_only_its_files():
    old = [node(number, sqlite="absent", written=record(version="0.218.0")) for number in (1, 2, 3)]
    assert founding(old, MEMBERS)["new"] == []


REFUSED = {
    "a lost disk in a founding": ([told(1, "present", "present"), told(2), bare(3)], "server-data-lost"),
    "files gone and SQLite left in a founding": ([told(1), told(2), told(3, "absent", "present")], "server-data-lost"),
    "records alone": ([node(number, "absent", "absent", record()) for number in (1, 2, 3)], "server-data-lost"),
    "files without a record": ([bare(1), bare(2), node(3, "present", "absent")], "server-data-unknown"),
    "SQLite without a record": ([bare(1), bare(2), node(3, "absent", "present")], "server-data-unknown"),
    "a directory made beforehand": ([bare(1), bare(2), node(3, "empty", "absent")], "server-data-precreated"),
    "a directory made in a founding": ([told(1), told(2), told(3, "empty")], "server-data-precreated"),
    "two clusters": ([serving(1), serving(2), node(3, written=record(cluster="c2"))], "server-clusters-differ"),
}


@pytest.mark.parametrize(("nodes", "code"), REFUSED.values(), ids=REFUSED)
def test_what_is_neither_one_cluster_nor_a_new_one_is_refused(nodes, code):
    assert refused(*nodes)[0] == code
