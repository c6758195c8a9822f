# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock HTTP client: who leads, which namespaces exist, fresh timestamps, fast-forward.

The paths and their answers are those recorded from TimeLock 0.905.0; timestamps and their management did not
change up to 0.1175.0.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from typing import TypedDict

from ..bound import LARGEST_BOUND
from ..refusal import Refusal
from ..route import add_route_diagnosis
from . import transport
from .namespace import require_namespace
from .remedies import (
    SLOW_SERVER_REMEDY,
    choose_failure_advice,
    choose_no_quorum_error_code,
    detect_closed_port_cause,
    has_timed_out,
)
from .servers import Server, find_listed, majority, parse_servers
from .transport import Deadline

_LEADER_PING = transport.Request("GET", "/leader/ping", 200, transport.parse_bool)
_LEADER_UUID = transport.Request("GET", "/leader/uuid", 200, transport.parse_uuid)
_LIFECYCLE_ID = transport.Request("POST", "/tl/management/getServerLifecycleId", 200, transport.parse_uuid, bearer=True)
_NAMESPACES = transport.Request("POST", "/tl/management/getNamespaces", 200, transport.parse_names, bearer=True)
_UNLOCK_NOTHING = transport.Request("POST", "/tl/multi/ul", 200, transport.parse_empty_map, bearer=True, body=b"{}")

_FIRST_PAUSE = 0.05
_LONGEST_PAUSE = 1.0
_ELECTION_SECONDS = 10.0
"""The longest that an election may show two leaders. Recorded changes of leader took 0.6 to 8.3 s, mostly from load."""
_SETTLE_SECONDS = 1.0
"""How long a server may go on pointing elsewhere after another has become leader."""
_DIAGNOSIS_SECONDS = 2.0
_REQUEST_SECONDS = 5.0
_REQUEST_SHARE = 1 / 6
"""The part of the deadline that one request may take, if that is longer. So a longer deadline helps a slow server."""

_AT_LIMIT = "TimeLock probably accepts no more namespaces, which it calls clients."
_STUCK_ADVICE = (
    "Find the error in the log of the server that answered 500, and fix its cause. If the error is a numeric overflow,"
    " the namespace was fast-forwarded too far, and may never answer again: ask the AtlasDB team."
)


class ServerState(TypedDict, total=False):
    """What a server says of itself."""

    url: str  # As this client writes it.
    reachable: bool  # Whether it has answered as TimeLock.
    is_leader: bool | None  # None where that is not known, or each namespace has a leader of its own.
    uuid: str | None  # Its identity.
    clock_ahead: int | None  # By how many seconds its clock is ahead of this machine's.
    code: str | None  # Unless it is reachable: the refusal's code.
    error: str | None  # What it has done instead.
    do: str | None  # The remedy.
    concerns: str  # Only if nothing listens there: CLOSED_PORT.
    leader_seen: str | None  # Only in a probe with a fresh timestamp: the URL of the leader that it sees.


class TimeLock:
    """A TimeLock cluster, for one operation: the deadline runs from the making of the object.

    ``servers`` are base URLs with their context path (https://HOST:PORT or https://HOST:PORT/CONTEXT);
    ``deadline`` are the seconds for everything asked of the object, repetitions and waiting for an election
    included; ``request_timeout`` the seconds for one request, which by default grow with the deadline. A server's
    redirect is never followed to a server that is not listed. Proxies of the environment are ignored (see
    ``transport.Transport``).

    Asking for a namespace in any way creates it (TimeLock 0.905.0): ``ping``, ``fresh_timestamp`` and
    ``fast_forward`` do; ``nodes`` and ``namespaces`` do not.

    All methods raise Refusal: ``timelock-unreachable``, ``timelock-tls``, ``timelock-not-timelock``,
    ``timelock-clusters-differ``; those with a namespace also ``config-namespace-illegal``,
    ``timelock-no-leader``, ``timelock-many-leaders``, ``timelock-client-limit`` and ``timelock-stuck``.
    """

    def __init__(
        self,
        servers: list[str],
        *,
        ca_path: str | None = None,
        client_cert: str | None = None,
        client_key: str | None = None,
        validate_certs: bool = True,
        deadline: float = 30.0,
        request_timeout: float | None = None,
    ):
        self.servers = parse_servers(servers)
        self.quorum = majority(len(self.servers))
        encrypted = any(server.scheme == "https" for server in self.servers)
        context = transport.tls_context(ca_path, client_cert, client_key, validate_certs) if encrypted else None
        request_timeout = request_timeout or max(_REQUEST_SECONDS, deadline * _REQUEST_SHARE)
        self._transport = transport.Transport(context, request_timeout)
        reserve = min(_DIAGNOSIS_SECONDS, deadline / 4)
        self._whole = Deadline(deadline)
        self._trying = Deadline(deadline - reserve)
        self._leader: Server | None = None
        self._highest: dict[str, int] = {}
        self.requests = 0
        """The number of leader-only requests sent. A request whose answer was lost may have been served."""

    @property
    def urls(self) -> list[str]:
        """The servers, as this client writes them."""
        return [server.url for server in self.servers]

    @property
    def leader(self) -> str | None:
        """The URL of the server that last answered as leader."""
        return self._leader.url if self._leader else None

    def nodes(self) -> list[ServerState]:
        """What each server says of itself, in the order listed; creates nothing.

        No server need lead: none does until a namespace has been asked for since the cluster started. A server that
        has lost its quorum goes on calling itself leader.

        Raises Refusal: ``timelock-clusters-differ`` when two of the URLs lead to one server;
        ``timelock-many-leaders`` when several servers call themselves leader for longer than an election.
        """
        election = self._trying.cut(_ELECTION_SECONDS)
        answers = self._ask_quorum(self._ask_who_leads, lambda found: len(_leaders(found)) < 2 or not election.left())
        leaders = _leaders(answers)
        nodes = self._describe(answers)
        _require_distinct(nodes)
        if len(leaders) > 1:
            raise Refusal("timelock-many-leaders", f"{' and '.join(leaders)} each claim to be the leader.")
        return nodes

    def namespaces(self) -> list[str]:
        """The names of all namespaces, sorted; creates nothing.

        What a majority of the servers lists is complete, since a namespace's first timestamp needs a
        majority. Only leaderPaxos would be missing, which ``require_namespace`` refuses.

        Also raises Refusal ``timelock-too-old`` for servers before 0.211.2, which have no such list.
        """
        try:
            answers = self._ask_quorum(partial(self._ask_all, _NAMESPACES))
        except Refusal as refusal:
            if refusal.code == "timelock-not-timelock" and self._has_no_list():
                found = f"{', '.join(self.urls)} do not list their namespaces, so their TimeLock is too old."
                raise Refusal("timelock-too-old", found) from None
            raise
        return sorted({name for answer in answers if answer.kind == transport.ANSWERED for name in answer.value})

    def find_servers_that_may_be_old(self, urls: Collection[str]) -> dict[str, str]:
        """Those of the servers at ``urls`` that do not show AtlasDB 0.677.0 or later, each with what it did instead.

        No server tells its version. But since that one, each answers a request to unlock nothing, which names no
        namespace and needs no leader (MultiClientConjureTimelockResource.java).
        """
        asked = [server for server in self.servers if server.url in urls]
        answers: list[transport.Answer] = []
        for answers in self._rounds(lambda: [self._transport.ask(one, _UNLOCK_NOTHING, self._trying) for one in asked]):
            if all(answer.status for answer in answers):
                break
        return {answer.server.url: answer.words for answer in answers if answer.kind != transport.ANSWERED}

    def _has_no_list(self) -> bool:
        """Whether a majority of the servers are TimeLock but lack the endpoint that lists namespaces."""
        listings, pings = (self._ask_all(request, self._whole) for request in (_NAMESPACES, _LEADER_PING))
        lacking = [listing.status == 404 and ping.kind == transport.ANSWERED for listing, ping in zip(listings, pings)]
        return sum(lacking) >= self.quorum

    def ping(self, namespace: str) -> dict:
        """Ask for ``namespace`` through every server, which creates it and wakes the election, until exactly
        one leads.

        Returns ``leader`` (a URL) and ``answers``: for each server ``url``, ``answer`` (a kind of ``transport``),
        ``detail``, and ``leader``, the URL of the leader that it sees (or None). A pong proves that its server leads
        with a quorum, but not that the namespace can issue timestamps.
        """
        path = f"/{require_namespace(namespace)}/timestamp-management/ping"
        request = transport.Request("GET", path, 200, transport.parse_pong)
        election = self._trying.cut(_ELECTION_SECONDS)
        settling = None
        answers, pongs = [], []
        for answers in self._rounds(lambda: self._ask_all(request, self._trying)):
            self._require_listed(answers)
            pongs = [answer for answer in answers if answer.kind == transport.ANSWERED]
            if len(pongs) == 1:
                settling = settling or Deadline(_SETTLE_SECONDS)
                if not settling.left() or self._agree(answers, pongs[0].server):
                    break
            if _hopeless(answers) or (len(pongs) > 1 and not election.left()):
                break
        if not pongs:
            raise self._below_quorum(answers) if _hopeless(answers) else self._no_answer(namespace, answers)
        if len(pongs) > 1:
            raise Refusal(
                "timelock-clusters-differ",
                f"Several TimeLock servers answer as leader of namespace {namespace}. They are separate clusters, or"
                f" one server under several names: {_words(pongs)}.",
            )
        self._leader = pongs[0].server
        return {"leader": self._leader.url, "answers": [self._reported(answer) for answer in answers]}

    def fresh_timestamp(self, namespace: str) -> int:
        """The next timestamp of ``namespace``, which is consumed.

        Raises Refusal: ``timelock-went-backwards`` unless it is above all that this object was given before,
        ``bound-out-of-range`` for one below 1 or without headroom.
        """
        path = f"/{require_namespace(namespace)}/timestamp/fresh-timestamp"
        number = self._ask_leader(namespace, transport.Request("POST", path, 200, transport.parse_long))
        before = self._highest.get(namespace)
        if before is not None and number <= before:
            found = f"TimeLock issued the timestamp {number} after {before} in namespace {namespace}."
            raise Refusal("timelock-went-backwards", found)
        if not 0 < number <= LARGEST_BOUND:
            raise Refusal(
                "bound-out-of-range",
                f"TimeLock issued the timestamp {number} in namespace {namespace}, outside the range 1 to"
                f" {LARGEST_BOUND}.",
                "Start no node. Find out whether somebody fast-forwarded that namespace, and ask the AtlasDB team.",
            )
        self._highest[namespace] = number
        return number

    def fast_forward(self, namespace: str, timestamp: int) -> None:
        """Make ``namespace`` issue only timestamps above ``timestamp``; a lower one than it already issues
        changes nothing.

        The request is resent if its answer is lost, since repeating does no harm (PersistentTimestamp.increaseTo takes
        the larger). A successful answer proves nothing: read a fresh timestamp afterwards.
        """
        if not 0 <= timestamp <= LARGEST_BOUND:
            found = f"TimeLock cannot be fast-forwarded to {timestamp}: the maximum is {LARGEST_BOUND}."
            raise Refusal("bound-out-of-range", found)
        path = f"/{require_namespace(namespace)}/timestamp-management/fast-forward?currentTimestamp={timestamp:d}"
        self._ask_leader(namespace, transport.Request("POST", path, 204, transport.parse_nothing))

    def _ask_all(self, request: transport.Request, deadline: Deadline) -> list[transport.Answer]:
        with ThreadPoolExecutor(max_workers=len(self.servers)) as pool:
            return list(pool.map(lambda server: self._transport.ask(server, request, deadline), self.servers))

    def _ask_who_leads(self, deadline: Deadline) -> list[transport.Answer]:
        """Each server's answer to whether it leads: True, False, or None if it has no cluster-wide leader.

        With ``leader-mode: LEADER_PER_CLIENT`` there is no path /leader (PaxosResourcesFactory.java, 0.1175.0). A
        server lists its namespaces in every mode.
        """
        answers = self._ask_all(_LEADER_PING, deadline)
        if all(answer.status != 404 for answer in answers):
            return answers
        listings = self._ask_all(_NAMESPACES, deadline)
        return [
            replace(listing, value=None) if answer.status == 404 else answer
            for answer, listing in zip(answers, listings)
        ]

    def _ask_quorum(
        self,
        ask: Callable[[Deadline], list[transport.Answer]],
        is_settled: Callable[[list[transport.Answer]], bool] = lambda _answers: True,
    ) -> list[transport.Answer]:
        """All servers' answers from the first settled round in which a majority succeeds, or from the last round."""
        answers = []
        for answers in self._rounds(lambda: ask(self._trying)):
            if _hopeless(answers) or (_successes(answers) >= self.quorum and is_settled(answers)):
                break
        if _successes(answers) < self.quorum:
            raise self._below_quorum(answers)
        return answers

    def _rounds(self, ask):
        """Yield the answers of repeated calls of ``ask`` until the deadline.

        A round that the deadline cut short may say less than the one before. So it is yielded only if it has a success,
        and no fewer than that one.
        """
        answers = ask()
        yield answers
        for pause in _pauses():
            if not self._trying.pause(pause):
                return
            before, answers = answers, ask()
            if self._trying.left() or _successes(answers) >= max(1, _successes(before)):
                yield answers

    def _describe(self, answers: list[transport.Answer]) -> list[ServerState]:
        one_leads = any(answer.value is not None for answer in answers)
        identity = _LEADER_UUID if one_leads else _LIFECYCLE_ID
        uuids = {answer.server: answer.value for answer in self._ask_all(identity, self._whole)}
        nodes: list[ServerState] = []
        for answer in answers:
            reachable = answer.kind == transport.ANSWERED
            nodes.append(
                {
                    "url": answer.server.url,
                    "reachable": reachable,
                    "is_leader": answer.value,
                    "uuid": uuids[answer.server] if reachable else None,
                    "clock_ahead": answer.clock_ahead if reachable else None,
                    "code": None if reachable else choose_no_quorum_error_code([answer]),
                    "error": None if reachable else answer.words,
                    "do": None if reachable else choose_failure_advice([answer], 1),
                }
            )
            if concerns := detect_closed_port_cause([answer], 1):
                nodes[-1]["concerns"] = concerns
        return nodes

    def _ask_leader(self, namespace: str, request: transport.Request):
        """The value of the first 2xx answer. Servers are tried in turn, redirect targets first, until the deadline."""
        slow: set[Server] = set()
        answers = []
        for answers in self._rounds(lambda: self._sweep(request, slow)):
            last = answers[-1]
            if last.kind == transport.ANSWERED:
                self._leader = last.server
                return last.value
            self._require_listed(answers)
            if _hopeless(answers):
                raise self._below_quorum(answers)
            slow.clear()
            slow.update(answer.server for answer in answers if answer.kind == transport.SILENT)
        raise self._no_answer(namespace, answers)

    def _sweep(self, request: transport.Request, slow: set[Server]) -> list[transport.Answer]:
        """Each server's answer, ending with the first success."""
        waiting = sorted(self.servers, key=lambda server: (server in slow, server != self._leader))
        answers: list[transport.Answer] = []
        while waiting:
            self.requests += 1
            answer = self._transport.ask(waiting.pop(0), request, self._trying)
            answers.append(answer)
            if answer.kind == transport.ANSWERED:
                break
            target = find_listed(self.servers, answer.target) if answer.target else None
            if target in waiting:
                waiting.remove(target)
                waiting.insert(0, target)
        return answers

    def _agree(self, answers: list[transport.Answer], leader: Server) -> bool:
        """Whether every other server that answered points to ``leader``."""
        others = [answer for answer in answers if answer.kind in (transport.REDIRECTED, transport.NOT_LEADING)]
        return all(answer.target and find_listed(self.servers, answer.target) == leader for answer in others)

    def _reported(self, answer: transport.Answer) -> dict:
        seen = find_listed(self.servers, answer.target) if answer.target else None
        if answer.kind == transport.ANSWERED:
            seen = answer.server
        return {"url": answer.server.url, "answer": answer.kind, "leader": seen.url if seen else None}

    def _require_listed(self, answers: list[transport.Answer]) -> None:
        for answer in answers:
            if answer.target and find_listed(self.servers, answer.target) is None:
                found = f"{answer.server.url} {answer.words}, which is not in the server list: {', '.join(self.urls)}."
                raise Refusal("timelock-clusters-differ", found)

    def _below_quorum(self, answers: list[transport.Answer]) -> Refusal:
        found = f"Fewer than {self.quorum} of {len(self.servers)} TimeLock servers answer: {_words(answers)}."
        silent = [answer.server for answer in answers if answer.kind == transport.SILENT]
        refusal = Refusal(
            choose_no_quorum_error_code(answers),
            found,
            choose_failure_advice(answers, self.quorum),
            detect_closed_port_cause(answers, self.quorum),
        )
        return add_route_diagnosis(refusal, [(server.host, server.port) for server in silent])

    def _no_answer(self, namespace: str, answers: list[transport.Answer]) -> Refusal:
        """The refusal that says why no server served ``namespace`` in time. Its diagnosis creates nothing."""
        found = f"No TimeLock server served namespace {namespace} in time: {_words(answers)}."
        listing = [
            answer.value for answer in self._ask_all(_NAMESPACES, self._whole) if answer.kind == transport.ANSWERED
        ]
        absent = len(listing) >= self.quorum and not any(namespace in names for names in listing)
        if any(answer.kind == transport.FAILED for answer in answers):
            if absent:
                return Refusal("timelock-client-limit", f"{found} The namespace was not created. {_AT_LIMIT}")
            return Refusal("timelock-stuck", f"{found} The namespace seems to exist.", _STUCK_ADVICE)
        if any(answer.kind == transport.NOT_TIMELOCK and answer.status in (200, 204) for answer in answers):
            return Refusal("timelock-not-timelock", found)
        pings = [answer for answer in self._ask_who_leads(self._whole) if answer.kind == transport.ANSWERED]
        if len(pings) < self.quorum:
            return self._below_quorum(answers)
        leaders = _leaders(pings)
        if len(leaders) > 1:
            return Refusal("timelock-many-leaders", f"{found} {' and '.join(leaders)} each claim to be the leader.")
        may_lead = {answer.server for answer in pings if answer.value is not False}
        silenced = [answer.kind == transport.NOT_LEADING for answer in answers if answer.server in may_lead]
        if absent and silenced and all(silenced):
            return Refusal("timelock-client-limit", f"{found} The leader did not create the namespace. {_AT_LIMIT}")
        found = f"{found} {' and '.join(leaders) or 'No server'} claims to be the leader."
        return Refusal("timelock-no-leader", found, SLOW_SERVER_REMEDY if any(map(has_timed_out, answers)) else None)


def _require_distinct(nodes: list[ServerState]) -> None:
    seen: dict[str, str] = {}
    for node in nodes:
        if node["uuid"] in seen:
            raise Refusal(
                "timelock-clusters-differ",
                f"{seen[node['uuid']]} and {node['url']} are the same TimeLock server, {node['uuid']}.",
                "List each server once, by its own address and not a load balancer's.",
            )
        if node["uuid"]:
            seen[node["uuid"]] = node["url"]


def _pauses():
    pause = _FIRST_PAUSE
    while True:
        yield pause
        pause = min(2 * pause, _LONGEST_PAUSE)


def _successes(answers: list[transport.Answer]) -> int:
    return sum(answer.kind == transport.ANSWERED for answer in answers)


def _leaders(answers: list[transport.Answer]) -> list[str]:
    """The URLs of the servers that say in ``answers`` that they lead."""
    return [answer.server.url for answer in answers if answer.value]


def _hopeless(answers: list[transport.Answer]) -> bool:
    """Whether all ``answers`` are failures that waiting cannot fix."""
    return all(answer.kind in (transport.TLS, transport.NOT_TIMELOCK) for answer in answers)


def _words(answers: list[transport.Answer]) -> str:
    return "; ".join(f"{answer.server.url} {answer.words}" for answer in answers)
