# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A leader for each namespace, as with ``leader-mode: LEADER_PER_CLIENT``."""
from __future__ import annotations

import asyncio
import os
from collections.abc import Awaitable
from typing import Any

from lab.timelock.election import LONGEST_NAME, Election
from lab.timelock.errors import NotLeading
from lab.timelock.peers import Peer
from lab.timelock.store import Store

Message = dict[str, Any]
"""What one node says to another, as JSON."""


class ElectionForEach:
    """One node's part in as many elections as there are namespaces; each has a store of its own below ``folder``."""

    def __init__(
        self, index: int, folder: str, peers: dict[int, Peer], leader_timeout: float, no_quorum_wait: float
    ):
        self._index = index
        self._folder = folder
        self._peers = peers
        self._times = leader_timeout, no_quorum_wait
        self._elections: dict[str, Election] = {}
        self._running: list[asyncio.Future[None]] = []
        os.makedirs(folder, exist_ok=True)
        for namespace in sorted(os.listdir(folder)):
            self.of(namespace)

    def of(self, namespace: str) -> Election:
        """Return the Election of the namespace."""
        if namespace not in self._elections:
            if len(namespace) > LONGEST_NAME:
                raise NotLeading("a file name of the log would be too long")
            place = os.path.join(self._folder, namespace)
            os.makedirs(place, exist_ok=True)
            peers = {index: _PeerInOne(peer, namespace) for index, peer in self._peers.items()}
            election = Election(self._index, Store(os.path.join(place, "state.sqlite")), peers, *self._times)
            self._elections[namespace] = election
            self._running.append(asyncio.ensure_future(election.run()))
        return self._elections[namespace]

    def leader_of(self, namespace: str) -> int | None:
        """Return the index of the last leader heard of, or None."""
        return self._elections[namespace].leader if namespace in self._elections else None

    @property
    def bounds(self) -> dict[str, int]:
        """The bound of every namespace that this node has on disk."""
        return {name: bound for one in self._elections.values() for name, bound in one.bounds.items()}

    def answer(self, message: Message) -> Message:
        """Answer a message of another node, or of the cluster's starter, who asks for no namespace."""
        namespace = message.get("namespace_of_election")
        return {"leading": False} if namespace is None else self.of(namespace).answer(message)

    async def run(self) -> None:
        """Keep a leader for each, until the node ends."""
        await asyncio.Event().wait()


class _PeerInOne:
    """Another node, as it takes part in the election of one namespace."""

    def __init__(self, peer: Peer, namespace: str):
        self._peer = peer
        self._namespace = namespace

    def call(self, message: Message, timeout: float) -> Awaitable[Message]:
        answer: Awaitable[Message] = self._peer.call(dict(message, namespace_of_election=self._namespace), timeout)
        return answer
