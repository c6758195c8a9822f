# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which leader blocks make one election."""

from __future__ import annotations

import itertools
import json

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.election import choose_one_election, judge_election
from ansible_collections.atlasdb.timelock.plugins.module_utils.voters import LeaderBlock, Voter
from hypothesis import given, strategies

FILE = """\
atlasdb:
  keyValueService:
    type: relational
    connection: {{type: postgres, host: db, port: 1, dbName: orders, dbLogin: orders, dbPassword: secret}}
  leader:
    localServer: {}
    leaders: {}
    quorumSize: {}
"""
UNREAD = Voter("gone", LeaderBlock())


def voter(name, own, leaders, quorum, options=(), **more):
    """A node on the host ``name``. Each word of ``leaders`` is a host, unless it is one placeholder for the list."""

    def url(host):
        return host if host.startswith("${") or "://" in host else f"https://{host}:3828"

    listed = leaders if leaders == "${ALL}" else json.dumps([url(host) for host in leaders.split()])
    block = read_config(FILE.format(url(own), listed, quorum), harmless_keys=options).leader_block
    return Voter(name, block, **{"machine": name, **more})


def each(names, own, leaders, quorum, **more):
    """Nodes with one file, in which @ stands for the node's name."""
    return [voter(name, own.replace("@", name), leaders.replace("@", name), quorum, **more) for name in names]


THREE = each("abc", "@", "a b c", 2)
SPLIT = {
    "no block beside blocks": [*THREE, Voter("d", None)],
    "pods without a block": [Voter("a", None, 2)],
    "each names itself": each("ab", "@", "@", 1),
    "one image": each("ab", "localhost", "localhost", 1),
    "two spellings": [voter("a", "a", "a", 1), voter("b", "127.0.0.1", "127.0.0.1", 1, machine="a")],
    "pods that name their address": each("a", "${IP}", "${IP}", 1, processes=3),
    "such a pod under an autoscaler": each("a", "${IP}", "${IP}", 1, spare=1),
    "a hidden quorum of a list of one": each("ab", "@", "@", "${Q}"),
    "a hidden list with a quorum of one": each("ab", "${ME}", "${ALL}", 1),
    "one beside a node that was not read": [voter("a", "a", "a", 1), UNREAD],
    "one beside three": [*THREE, voter("d", "d", "d", 1)],
    "one name twice": [*THREE[:2], voter("c", "a", "a b c", 2)],
    "one name in two spellings": [THREE[0], voter("b", "http://A:3828/", "http://A:3828/ b c", 2)],
    "pods with one name": each("a", "a", "a b c", 2, processes=3),
    "localhost in one list": each("abc", "localhost", "localhost b c", 2, machine=""),
    "more pods than names": each("a", "${ME}", "a b c", 2, processes=4),
    "more nodes than a hidden list has": each("abcd", "${ME}", "${ALL}", 2),
    "two pairs": [*each("ab", "@", "a b", 2), *each("cd", "@", "c d", 2)],
    "lists that overlap": [*THREE, voter("d", "d", "b c d", 2)],
    "a node that votes twice": [THREE[0], voter("b", "localhost", "localhost b c", 2), THREE[2]],
}
ONE = {
    "no node": [],
    "one without a block": [Voter("a", None)],
    "one beside a workload of no pods": [Voter("a", None), Voter("b", None, 0)],
    "three": THREE,
    "two of three": THREE[:2],
    "a hidden quorum": each("abc", "@", "a b c", "${Q}"),
    "a list that grows": [*THREE, voter("d", "d", "a b c d", 3)],
    "one that needs the other's vote": [voter("a", "a", "a", 1), voter("b", "b", "a b", 2)],
    "each calls itself localhost": [
        voter(name, "localhost", "a b c".replace(name, "localhost"), 2) for name in "abc"
    ],
    "ports of one machine": [
        voter(name, f"http://localhost:{port}", "http://localhost:1 http://localhost:2", 2, machine="m")
        for port, name in enumerate("ab", 1)
    ],
    "a lone pod that only its name lets in": each("a", "${ME}", "a", 1, spare=2),
}  # fmt: skip
IN_DOUBT = {
    "a StatefulSet": each("a", "${POD}", "a b c", 2, processes=3),
    "a StatefulSet under an autoscaler": each("a", "${POD}", "a b c", 2, processes=3, spare=5),
    "a hidden list": each("abc", "@", "${ALL}", 2),
    "an entry that may be several": each("abc", "@", "${PEERS}", "${Q}"),
    "encrypted names": each("abc", "${enc:one}", "${enc:one} ${enc:two} ${enc:three}", 2),
    "a name from a Java option": each("abc", "a", "a b c", 2, options=["dw.atlasdb.leader.localServer"]),
    "other names for the same nodes": [*THREE[:2], voter("c", "c", "a.example b.example c", 2)],
    "ports of several machines": [
        voter(name, f"http://localhost:{port}", "http://localhost:1 http://localhost:2", 2)
        for port, name in enumerate("ab", 1)
    ],
    "a node that was not read": [*THREE[:2], UNREAD],
}


@pytest.mark.parametrize("voters", SPLIT.values(), ids=SPLIT)
def test_two_that_can_lead_at_once_are_named_with_the_reason(voters, snapshot):
    split = judge_election(voters).split
    assert split and split == snapshot


@pytest.mark.parametrize("voters", ONE.values(), ids=ONE)
def test_one_election_is_proved(voters):
    assert judge_election(voters) == ("", "")


@pytest.mark.parametrize("voters", IN_DOUBT.values(), ids=IN_DOUBT)
def test_what_the_files_do_not_show_is_a_doubt_and_no_split(voters):
    split, doubt = judge_election(voters)
    assert doubt and not split


@strategies.composite
def clusters(draw):
    """Two to five nodes with any lists and quorums that the client accepts."""
    names, voters = "abcde"[: draw(strategies.integers(2, 5))], []
    for name in names:
        leaders = tuple(sorted({name, *draw(strategies.sets(strategies.sampled_from(names)))}))
        quorum = draw(strategies.integers(len(leaders) // 2 + 1, len(leaders)))
        voters.append(Voter(name, LeaderBlock(name, leaders, quorum)))
    return voters


@given(clusters())
def test_there_is_a_split_exactly_if_two_quorums_have_no_node_in_common(voters):
    quorums = [set(some) for one in voters for some in itertools.combinations(one.block.leaders, one.block.quorum)]
    assert bool(judge_election(voters).split) == any(not a & b for a, b in itertools.combinations(quorums, 2))


@given(clusters())
def test_the_nodes_that_are_chosen_have_one_election_and_include_the_first(voters):
    left_out = choose_one_election(voters, running=())
    assert "a" not in left_out and not judge_election([one for one in voters if one.name not in left_out]).split


def test_no_node_is_chosen_beside_one_that_may_run_and_none_that_would_take_another_along():
    alone = each("ab", "@", "@", 1)
    assert list(choose_one_election(alone, running=["b"])) == ["a"]
    assert list(choose_one_election([one._replace(shared_file="f") for one in alone], running=())) == ["a", "b"]


def test_a_block_holds_no_secret_and_survives_a_plan_file():
    one = voter("a", "https://admin:hunter22@a", "https://admin:hunter22@a https://${enc:hunter22}:1", 2)
    text = json.dumps(one.as_data())
    assert "hunter22" not in text and Voter.from_data(json.loads(text)) == one
