# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether one election covers all embedded nodes that run together, and says why not.

Each leader issues timestamps from a block of its own, and the client does not notice a second leader. A node leads if
``quorumSize`` of its voters agree. Its voters are its own process, and whatever answers at the other ``leaders``
(AtlasDB's Leaders and LeaderConfig, 0.905.0). So there is one election if any two quorums have a process in common.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from ..voters import LOOPBACK, PLACEHOLDER, LeaderBlock, Voter, is_loopback, strip_scheme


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

    def locate(self, url: str) -> str:
        """Return a text that is equal for two URLs only if they lead to the same place."""
        if PLACEHOLDER in url:
            return f"{self.name} {url}"
        place = strip_scheme(url)
        loopback = LOOPBACK.match(place)
        return (self.machine or self.name).lower() + place[loopback.end() :] if loopback else place


def judge_election(voters: Sequence[Voter]) -> Election:
    """Return whether one election covers all processes of the ``voters``."""
    counts = {
        voter.name: voter.processes + (0 if voter.block and voter.block.shuts_out_strangers else voter.spare)
        for voter in voters
    }
    voters, total = [voter for voter in voters if counts[voter.name]], sum(counts.values())
    if total < 2:
        return Election()
    if without := [voter.name for voter in voters if voter.block is None]:
        return Election(f"The embedded file of {', '.join(without)} has no leader block, {_EACH_ITS_OWN.format(total)}")
    candidates = [_Candidate(one.name, one.block, counts[one.name], one.machine) for one in voters if one.block]
    reasons = itertools.chain(_find_lone_leaders(candidates, total), _find_twins(candidates), _find_crowds(candidates))
    if reason := next(reasons, None):
        return Election(reason)
    return _compare_quorums(candidates, total)


def choose_one_election(voters: Sequence[Voter], running: Collection[str]) -> dict[str, str]:
    """Return the ``voters`` that must not be started, each with the reason. Earlier ones are preferred.

    Those that may be ``running`` count whether they are started or not.
    """
    if not judge_election(voters).split:
        return {}
    counted, left_out = set(running), {}
    for voter in voters:
        together = {other.name for other in voters if other.shared_file and other.shared_file == voter.shared_file}
        names = counted | together | {voter.name}
        if reason := judge_election([other for other in voters if other.name in names]).split:
            left_out[voter.name] = reason
        else:
            counted = names
    return left_out


_EACH_ITS_OWN = "so {} processes would each issue their own timestamps."


def _find_lone_leaders(candidates: Sequence[_Candidate], total: int) -> Iterator[str]:
    """A block with a quorum of 1 names only its own node. Only a node that is known to need its vote may run too."""
    alone = [candidate for candidate in candidates if candidate.block.quorum == 1]
    has_unknown = any(not other.block.leaders for other in candidates if other.block.quorum != 1)
    if _count(alone) > 1 or (alone and has_unknown):
        yield f"The leader block of {_join(alone)} names only one node (quorumSize 1), {_EACH_ITS_OWN.format(total)}"


def _find_twins(candidates: Sequence[_Candidate]) -> Iterator[str]:
    """A process votes in the name of its ``localServer``. Two with one name give that vote twice.

    A loopback address is a name of its own on each machine, if each list leaves out another node for it.
    """
    by_name: dict[tuple[str, frozenset[str]], list[_Candidate]] = {}
    for candidate in candidates:
        own, leaders = candidate.block.local_server, candidate.block.leaders
        is_hidden = any(PLACEHOLDER in url for url in (leaders if is_loopback(own) else [own]))
        if own in leaders and not is_hidden:
            name = strip_scheme(own), frozenset(leaders if is_loopback(own) else ())
            by_name.setdefault(name, []).append(candidate)
    for twins in by_name.values():
        if _count(twins) > 1:
            own = twins[0].block.local_server
            yield f"{_count(twins)} processes of {_join(twins)} have the same localServer, {own}."


def _find_crowds(candidates: Sequence[_Candidate]) -> Iterator[str]:
    """Of more processes than their list has room for, two have one name, or one does not start."""
    by_list: dict[tuple[frozenset[str], int], list[_Candidate]] = {}
    for candidate in candidates:
        by_list.setdefault((frozenset(candidate.block.leaders), candidate.block.size), []).append(candidate)
    for (_leaders, size), crowd in by_list.items():
        if 0 < size < _count(crowd):
            yield f"The leader block of {_join(crowd)} allows {size} nodes, and {_count(crowd)} processes use it."


def _compare_quorums(candidates: Sequence[_Candidate], total: int) -> Election:
    """Look for two quorums with no process in common, among the ``total`` that there are."""
    owners = {candidate.locate(candidate.block.local_server): candidate.name for candidate in candidates}
    by_voters: dict[tuple[frozenset[str], int], _Candidate] = {}
    for candidate in candidates:
        block = candidate.block
        places = [
            candidate.name if url == block.local_server else owners.get(candidate.locate(url), candidate.locate(url))
            for url in block.leaders
        ]
        if places:
            # A process that the list names twice has two votes.
            by_voters.setdefault((frozenset(places), block.quorum - len(places) + len(set(places))), candidate)
    doubt = ""
    for ((own, quorum), one), ((others, other_quorum), other) in itertools.combinations(by_voters.items(), 2):
        needed, pair = quorum + other_quorum, f"{one.name} and {other.name}"
        if not (one.block.quorum and other.block.quorum) or needed > len(own | others):
            continue
        if needed <= total:
            lists = " and ".join(f"{it.block.quorum} of {', '.join(it.block.leaders)}" for it in (one, other))
            return Election(f"{pair} can both be leader at once, with the votes of {lists}.")
        doubt = doubt or f"The leader blocks of {pair} may list different nodes."
    if hidden := [candidate for candidate in candidates if not _is_known(candidate.block)]:
        doubt = f"The leader block of {_join(hidden)} has a placeholder or an unknown value."
    return Election(doubt=doubt)


def _is_known(block: LeaderBlock) -> bool:
    return bool(block.quorum) and block.local_server in block.leaders and PLACEHOLDER not in "".join(block.leaders)


def _count(candidates: Sequence[_Candidate]) -> int:
    return sum(candidate.processes for candidate in candidates)


def _join(candidates: Sequence[_Candidate]) -> str:
    return ", ".join(candidate.name for candidate in candidates)
