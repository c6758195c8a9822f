# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 6: one election must cover all embedded nodes that run together. Decides whether it does, and says why not.

Each leader issues timestamps from a block of its own, and the client does not notice a second leader. A node leads if
``quorumSize`` of its voters agree. Its voters are its own process, and whatever answers at the other ``leaders``
(AtlasDB's Leaders and LeaderConfig, 0.905.0). So there is one election if any two quorums have a process in common.
AtlasDB insists that ``quorumSize`` is a majority of ``leaders``, and that ``localServer`` is one of them.

A ``Voter`` is a node, or a workload of several processes, with the leader block of its file. A *candidate* is one that
has such a block. Its *electorate* is the processes that it asks, and the fewest of them that make its quorum.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from ..voters import LOOPBACK, PLACEHOLDER, LeaderBlock, Voter, is_loopback, strip_scheme

_EACH_ITS_OWN = "so {} processes would each issue their own timestamps."


class Election(NamedTuple):
    """The verdict on some nodes. Both sentences are empty if one election is proved to cover them."""

    split: str = ""
    """Why two of their processes can lead at once."""
    doubt: str = ""
    """Why that is neither shown nor ruled out."""


class _Candidate(NamedTuple):
    """A Voter that has a leader block, with the number of its processes that can start."""

    name: str
    block: LeaderBlock
    processes: int
    machine: str


class _Electorate(NamedTuple):
    """Those whom a candidate asks for their votes, and how many of them must agree before it leads."""

    members: frozenset[str]
    needed: int


def judge_election(voters: Sequence[Voter]) -> Election:
    """Return whether two processes of the ``voters`` can lead at once.

    The result has a ``split`` if they can, and a ``doubt`` if the files hide the answer; nodes then start, with a note.
    It has neither if one election covers them all. With two processes or more, each of these is a split:

    - one has no leader block;
    - several need only their own vote, or one does beside a list that is hidden;
    - two vote in the same name, or more use a list than it has entries;
    - two can each get a quorum, with no process in common.
    """
    processes = {voter.name: _count_processes(voter) for voter in voters}
    total = sum(processes.values())
    if total < 2:
        return Election()  # A single process has no rival.

    # A process without a leader block asks nobody, and issues timestamps whoever else does.
    present = [voter for voter in voters if processes[voter.name]]
    if without_block := [voter.name for voter in present if voter.block is None]:
        names = ", ".join(without_block)
        return Election(f"The embedded file of {names} has no leader block, {_EACH_ITS_OWN.format(total)}")

    candidates = [
        _Candidate(voter.name, voter.block, processes[voter.name], voter.machine) for voter in present if voter.block
    ]
    # Counting quorums is sound only if each process has one vote, under a name of its own. These three rule out the
    # files with which that is not so.
    split = _find_lone_leaders(candidates, total) or _find_twins(candidates) or _find_crowd(candidates)
    if split:
        return Election(split)
    return _compare_quorums(candidates, total)


def choose_one_election(voters: Sequence[Voter], running: Collection[str]) -> dict[str, str]:
    """Return the ``voters`` that must not be started, each with the reason. No split is known among the others.

    Voters are admitted one by one, in the given order, each only if it makes no second leader possible beside those
    admitted before. Those that may be ``running`` count from the beginning, since leaving them out does not stop them.
    If those are split already, every voter is left out.
    """
    if not judge_election(voters).split:
        return {}

    admitted = set(running)
    left_out = {}
    for voter in voters:
        # Nodes that share a file cannot start without each other, so they are admitted together or not at all.
        sharing = {other.name for other in voters if other.shared_file and other.shared_file == voter.shared_file}
        with_voter = admitted | sharing | {voter.name}
        if split := judge_election([other for other in voters if other.name in with_voter]).split:
            left_out[voter.name] = split
        else:
            admitted = with_voter
    return left_out


def _count_processes(voter: Voter) -> int:
    """Return how many processes may run with the ``voter``'s file. One that is not counted could lead unnoticed."""
    if voter.block and voter.block.shuts_out_strangers:
        # Each pod fills in its own ``localServer``, and the list is fixed. AtlasDB does not start a further pod, since
        # the list lacks its name.
        return voter.processes
    return voter.processes + voter.spare  # An autoscaler may add the spare ones at any time.


def _find_lone_leaders(candidates: Sequence[_Candidate], total: int) -> str | None:
    """Return why two of the ``total`` processes can lead because one needs only its own vote; None if that is not so.

    A quorum of 1 is a majority only of a list with one node. Another node may run beside that one only if its own list
    shows that it needs that node's vote, which ``_compare_quorums`` checks. So here, for once, a hidden list is
    refused.
    """
    alone = [candidate for candidate in candidates if candidate.block.quorum == 1]
    others = [candidate for candidate in candidates if candidate.block.quorum != 1]
    are_several_alone = _sum_processes(alone) > 1
    is_other_list_unknown = any(not other.block.leaders for other in others)
    if are_several_alone or (alone and is_other_list_unknown):
        names = _join_names(alone)
        return f"The leader block of {names} names only one node (quorumSize 1), {_EACH_ITS_OWN.format(total)}"
    return None


def _find_twins(candidates: Sequence[_Candidate]) -> str | None:
    """Return which processes have the same ``localServer``; None if no two are known to.

    A process votes in the name of its ``localServer``. Two with one name give that vote twice, so two quorums that
    share the name need not share a process.
    """
    by_name: dict[tuple[str, frozenset[str]], list[_Candidate]] = {}
    for candidate in candidates:
        if name := _get_voting_name(candidate.block):
            by_name.setdefault(name, []).append(candidate)

    for twins in by_name.values():
        count = _sum_processes(twins)
        if count > 1:
            return (
                f"{count} processes of {_join_names(twins)} have the same localServer, {twins[0].block.local_server}."
            )
    return None


def _get_voting_name(block: LeaderBlock) -> tuple[str, frozenset[str]] | None:
    """Return a value that is equal for two leader blocks if their processes vote in the same name; None if unknown.

    An unknown name proves no twin. ``_compare_quorums`` then reports that the election was not checked.
    """
    own = block.local_server
    if own not in block.leaders:
        return None  # The name is a placeholder or an option of Java, which each process fills in when it starts.

    if is_loopback(own):
        # Every node may call itself localhost: in [localhost, b, c] that is a, and in [a, localhost, c] it is b. So the
        # list is part of its name.
        if any(PLACEHOLDER in url for url in block.leaders):
            return None
        return strip_scheme(own), frozenset(block.leaders)

    if PLACEHOLDER in own:
        return None  # Only the node knows the value.
    return strip_scheme(own), frozenset()


def _find_crowd(candidates: Sequence[_Candidate]) -> str | None:
    """Return which list of leaders is used by more processes than it has entries; None if there is none.

    Two of those processes must then vote in one name, even if a placeholder hides which two.
    """
    by_list: dict[tuple[frozenset[str], int], list[_Candidate]] = {}
    for candidate in candidates:
        by_list.setdefault((frozenset(candidate.block.leaders), candidate.block.size), []).append(candidate)

    for (_leaders, size), crowd in by_list.items():
        count = _sum_processes(crowd)
        is_size_known = size > 0
        if is_size_known and count > size:
            return f"The leader block of {_join_names(crowd)} allows {size} nodes, and {count} processes use it."
    return None


def _compare_quorums(candidates: Sequence[_Candidate], total: int) -> Election:
    """Look for two candidates that can each get a quorum of the ``total`` processes, with no process in common."""
    doubt = ""
    for (ours, one), (theirs, other) in itertools.combinations(_list_electorates(candidates).items(), 2):
        if not (one.block.quorum and other.block.quorum):
            continue  # An unknown quorum cannot be compared. It is reported below.

        votes_for_both = ours.needed + theirs.needed
        if votes_for_both > len(ours.members | theirs.members):
            continue  # Some process would have to vote for both, so only one of them can lead.

        pair = f"{one.name} and {other.name}"
        if votes_for_both <= total:
            # There are enough processes to give each its quorum.
            lists = " and ".join(f"{it.block.quorum} of {', '.join(it.block.leaders)}" for it in (one, other))
            return Election(f"{pair} can both be leader at once, with the votes of {lists}.")

        # The lists have more names than there are processes. Probably they spell the same nodes differently.
        doubt = doubt or f"The leader blocks of {pair} may list different nodes."

    if hidden := [candidate for candidate in candidates if not _is_known(candidate.block)]:
        return Election(doubt=f"The leader block of {_join_names(hidden)} has a placeholder or an unknown value.")
    return Election(doubt=doubt)


def _list_electorates(candidates: Sequence[_Candidate]) -> dict[_Electorate, _Candidate]:
    """Return each different electorate, with the first candidate that has it, so that they can be compared in pairs.

    Candidates with the same list need no comparison: the client insists that a quorum is a majority of its list, and
    two majorities meet. Lists that differ only in which process they name twice count as the same too, so two leaders
    between those go unnoticed. docs/maintainers/gate.md names that limit.
    """
    # A place is a host and port. This tells which node answers at each.
    nodes_by_place = {_locate(candidate, candidate.block.local_server): candidate.name for candidate in candidates}
    electorates: dict[_Electorate, _Candidate] = {}
    for candidate in candidates:
        members = [_name_member(candidate, url, nodes_by_place) for url in candidate.block.leaders]
        if not members:
            continue  # A placeholder hides its list. The caller reports that it was not checked.
        # A process that the list names in two spellings has two votes. Fewer processes may then make a quorum, and to
        # assume the fewest can only find more pairs of leaders.
        double_votes = len(members) - len(set(members))
        electorates.setdefault(_Electorate(frozenset(members), candidate.block.quorum - double_votes), candidate)
    return electorates


def _name_member(candidate: _Candidate, url: str, nodes_by_place: Mapping[str, str]) -> str:
    """Return who answers at a ``url`` in the ``candidate``'s list: a node's name if that is known, or else the place.

    Two lists thus have a member in common only if they are known to ask the same process.
    """
    if url == candidate.block.local_server:
        return candidate.name
    place = _locate(candidate, url)
    return nodes_by_place.get(place, place)


def _locate(candidate: _Candidate, url: str) -> str:
    """Return where a ``url`` leads for the ``candidate``. Two results are equal only if they are the same place."""
    if PLACEHOLDER in url:
        return f"{candidate.name} {url}"  # Each node may fill in another value.

    place = strip_scheme(url)
    if loopback := LOOPBACK.match(place):
        # A loopback address means the candidate's own machine.
        machine = candidate.machine or candidate.name
        return machine.lower() + place[loopback.end() :]
    return place


def _is_known(block: LeaderBlock) -> bool:
    """Return whether the file shows the quorum, the node's own name and every other name.

    If it does not, to find no split proves nothing, and the election is reported as not checked.
    """
    return bool(block.quorum) and block.shows_all_names


def _sum_processes(candidates: Sequence[_Candidate]) -> int:
    """Return how many processes the ``candidates`` have together. Each process votes, and may lead."""
    return sum(candidate.processes for candidate in candidates)


def _join_names(candidates: Sequence[_Candidate]) -> str:
    """Return the names of the ``candidates``, for a message."""
    return ", ".join(candidate.name for candidate in candidates)


def list_voters_with_hidden_quorum(voters: Sequence[Voter]) -> list[str]:
    """Return the ``voters`` that would be one of two leaders, for some values of their placeholders.

    A list that the file shows in full is no such case, since the client insists on a majority of it. Nor is a quorum
    that is a majority of all processes, whatever the list.
    """
    total = sum(map(_count_processes, voters))
    hidden = []
    for voter in voters if total > 1 else ():
        if not voter.block or not _count_processes(voter):
            continue
        shown = {url for url in voter.block.leaders if PLACEHOLDER not in url}
        if shown and shown == set(voter.block.leaders):
            continue
        # The client keeps the list as a set, so entries with placeholders may turn out to be one.
        fewest_votes = voter.block.quorum or len(shown) // 2 + 1
        if 2 * fewest_votes <= total:
            hidden.append(voter.name)
    return hidden
