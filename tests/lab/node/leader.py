# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The leader block: one node of the service leads and issues, the others ask it over HTTP.

Real nodes elect their leader by Paxos among themselves. Here it is whoever holds the lock on a file in the folder
that the nodes of a service share: the kernel gives it up with the process. So a leader that is paused keeps its
leadership, where the real one would lose it. It serves only while a quorum of the nodes lives: each votes by a lock on
a file of its own.
"""

from __future__ import annotations

import fcntl
import hashlib
import http.client
import json
import os
import struct
import threading
import time
from collections.abc import Callable
from pathlib import Path

from lab.layout import NO_QUORUM
from lab.node.embedded import EmbeddedTimestamps
from lab.node.failures import AtlasFailure
from lab.node.limits import LEADERSHIP_RETRY_PAUSE
from lab.node.log import log
from lab.node.service_http import Server

RETRY_PAUSE = 0.02
FORWARDED_WAIT_SECONDS = 4.0
QUORUM_SECONDS = 0.1
"""For so long a quorum that was counted is not counted again."""

_VOTE, _COUNT = (struct.pack("hhqqi", kind, os.SEEK_SET, 0, 0, 0) + bytes(4) for kind in (fcntl.F_RDLCK, fcntl.F_WRLCK))


class NotLeader(AtlasFailure):
    """Another node leads, or this one does and cannot read its bound."""

    java_class = "com.palantir.leader.NotCurrentLeaderException"


class LeaderTimestamps:
    """Says that it is initialised at once, whatever the store is; a request waits for a leader that can issue.

    On a store that was invalidated a leader never gets its bound, and requests hang without an exception, as seen
    with the real client. A new leader reads the bound again.
    """

    mode = "leader"

    def __init__(
        self, create_embedded: Callable[[], EmbeddedTimestamps], shared: Path, local_server: str, others: list[str],
        quorum: int, reached_at: str | None = None,
    ):  # fmt: skip
        self._create_embedded = create_embedded
        self._others = [_ballot(shared, url) for url in others]
        self._quorum = quorum
        self._shared = shared
        self._url = reached_at or local_server
        self._leading = False
        self._delegate: EmbeddedTimestamps | None = None
        self._delegate_is_there = threading.Event()
        self._leader: Server | None = None
        shared.mkdir(parents=True, exist_ok=True)
        self._quorum_until = 0.0
        fcntl.fcntl(os.open(_ballot(shared, local_server), os.O_RDWR | os.O_CREAT, 0o666), fcntl.F_OFD_SETLK, _VOTE)
        threading.Thread(target=self._campaign, daemon=True).start()

    def _campaign(self) -> None:
        lock = os.open(self._shared / "leader.lock", os.O_RDWR | os.O_CREAT, 0o644)
        fcntl.flock(lock, fcntl.LOCK_EX)
        self._await_quorum()
        self._leading = True
        partial = self._shared / f".leader-{os.getpid()}"
        partial.write_text(self._url)
        partial.rename(self._shared / "leader")
        log("INFO", "com.palantir.leader.PaxosLeaderElectionService", "Successfully became leader!")
        while self._delegate is None:
            try:
                self._delegate = self._create_embedded()
            except AtlasFailure as error:
                log("ERROR", "com.palantir.leader.proxy.LeadershipStateManager", "problem creating delegate", error)
                time.sleep(LEADERSHIP_RETRY_PAUSE)
        self._delegate_is_there.set()

    @property
    def leads(self) -> bool:
        """As a real node, it says so even after it has lost its quorum."""
        return self._leading

    def _has_quorum(self) -> bool:
        if time.monotonic() < self._quorum_until:
            return True
        if 1 + sum(map(_votes, self._others)) < self._quorum and not (self._shared / NO_QUORUM).exists():
            return False
        self._quorum_until = time.monotonic() + QUORUM_SECONDS
        return True

    def _await_quorum(self) -> None:
        while not self._has_quorum():
            time.sleep(RETRY_PAUSE)

    def fresh(self, count: int) -> tuple[int, int]:
        while not self._leading:
            answer = self._ask_leader("POST", f"/leader/fresh-timestamps?number={count}")
            if answer is not None:
                return answer["lower"], answer["upper"]
            time.sleep(RETRY_PAUSE)
        self._delegate_is_there.wait()
        self._await_quorum()
        return self._delegate.fresh(count)

    def clock(self) -> float:
        while not self._leading:
            answer = self._ask_leader("GET", "/leader/clock")
            if answer is not None:
                return answer["seconds"]
            time.sleep(RETRY_PAUSE)
        return time.time()

    def fresh_as_leader(self, count: int) -> tuple[int, int]:
        """What another node of the service asks of its leader. Raises NotLeader after a while without a bound."""
        if not (self._leading and self._has_quorum()) or not self._delegate_is_there.wait(FORWARDED_WAIT_SECONDS):
            raise NotLeader("not the leader, or not ready to lead")
        return self._delegate.fresh(count)

    def _ask_leader(self, method: str, path: str) -> dict | None:
        """The leader's answer; None if there is none now. Raises AtlasFailure with what the leader failed with."""
        try:
            url = (self._shared / "leader").read_text()
            if self._leader is None or self._leader.base_url != url:
                self._leader = Server(url)
            answer = self._leader.ask(method, path, {})
        except (OSError, http.client.HTTPException):
            return None
        if answer.status == 500:
            raise AtlasFailure(answer.body.decode(errors="replace"))
        return json.loads(answer.body) if answer.status == 200 else None

    def health(self) -> str | None:
        if not self._leading:
            return None if self._ask_leader("GET", "/leader/health") else "the leader does not serve"
        return self.health_as_leader()

    def health_as_leader(self) -> str | None:
        """Why this node cannot serve as leader, or None."""
        if self._delegate is None:
            return "no leader, or a leader that cannot read its bound"
        return self._delegate.health() if self._has_quorum() else "no quorum"


def _ballot(shared: Path, url: str) -> Path:
    return shared / f"vote-{hashlib.sha256(url.encode()).hexdigest()[:8]}"


def _votes(ballot: Path) -> bool:
    """Whether another node lives, and has a leader block."""
    try:
        with ballot.open("rb") as file:
            return struct.unpack_from("h", fcntl.fcntl(file, fcntl.F_OFD_GETLK, _COUNT))[0] != fcntl.F_UNLCK
    except FileNotFoundError:
        return False
