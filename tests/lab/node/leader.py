# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The leader block: one node of the service leads and issues, the others ask it over HTTP.

Real nodes elect their leader by Paxos, among the `leaders` of their own files. Here each of those names is a file in
the folder that the nodes of a service share, and a node leads if it holds the locks on `quorumSize` of them. So nodes
whose quorums have no name in common lead at once, as real ones do. A second process with one `localServer` has that
vote for itself. The kernel gives a lock up with the process: a leader that is paused keeps its leadership, where the
real one would lose it. It serves only while a quorum of the nodes lives: each shows that by a lock on a further file.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import http.client
import json
import os
import struct
import threading
import time
import uuid
from collections.abc import Callable, Iterator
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
        self._leaders_promise: Path | None = None
        self._local_server = local_server

    def join_election(self) -> None:
        """Votes are asked for over HTTP, so a node has none before it accepts connections."""
        shared, local_server = self._shared, self._local_server
        with _locked(shared / "campaign.lock"):
            is_twin = _votes(_ballot(shared, local_server))
            ballot = os.open(_ballot(shared, local_server), os.O_RDWR | os.O_CREAT, 0o666)
            fcntl.fcntl(ballot, fcntl.F_OFD_SETLK, _VOTE)
        own = _ballot(shared, f"{local_server} {uuid.uuid4()}" if is_twin else local_server)
        self._promises = [ballot.with_suffix(".promise") for ballot in (own, *self._others)]
        threading.Thread(target=self._campaign, daemon=True).start()

    def _collect_promises(self) -> bool:
        """Take the locks of a quorum, and keep them; or take none, and note one that another node has."""
        with _locked(self._shared / "campaign.lock"), contextlib.ExitStack() as stack:
            taken = []
            for promise in self._promises:
                try:
                    stack.enter_context(_locked(promise, fcntl.LOCK_NB))
                except BlockingIOError:
                    self._leaders_promise = promise
                    continue
                taken.append(promise)
                if len(taken) == self._quorum:
                    for one in taken:
                        one.write_text(self._url)
                    self._held = stack.pop_all()
                    return True
        return False

    def _campaign(self) -> None:
        while not self._collect_promises():
            assert self._leaders_promise
            with _locked(self._leaders_promise, fcntl.LOCK_SH):
                pass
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
            if not (url := self._leaders_promise and self._leaders_promise.read_text()):
                return None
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


@contextlib.contextmanager
def _locked(path: Path, how: int = 0) -> Iterator[None]:
    """Hold the lock on `path`: an exclusive one, unless `how` has LOCK_SH."""
    with path.open("a") as file:
        fcntl.flock(file, how if how & fcntl.LOCK_SH else how | fcntl.LOCK_EX)
        yield


def _ballot(shared: Path, url: str) -> Path:
    return shared / f"vote-{hashlib.sha256(url.encode()).hexdigest()[:8]}"


def _votes(ballot: Path) -> bool:
    """Whether another node lives, and has a leader block."""
    try:
        with ballot.open("rb") as file:
            return struct.unpack_from("h", fcntl.fcntl(file, fcntl.F_OFD_GETLK, _COUNT))[0] != fcntl.F_UNLCK
    except FileNotFoundError:
        return False
