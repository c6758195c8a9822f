# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The poolers that the inventory names, and that no node of a service is seen to use. A forgotten node may use one.

Such a pooler closes its idle sessions, and then the database shows nothing of its clients. So each is asked: by its
list if it gives one, else by the sockets of its host. Sockets do not tell which database a client uses. So a pooler
that is only found on a host of the group, and that is seen to serve others, is left unasked, and the plan says so.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from ...addresses import joined, split
from ...findings import NO_ANSWER, WHOLE_FLEET, Finding, note, note_unchecked
from ...refusal import Refusal
from ...route import current_route
from ...stores.clients.pgbouncer import Console
from ...stores.clients.poolers import GROUP, PGBOUNCER, HostProbe, Pooler, PoolerHost, is_loopback
from ...stores.clients.sessions import HOSTS, View, behind, with_spare_lists
from ...stores.postgres.parameters import hosts_of
from ...stores.session_names import Session
from ..course import MIGRATE, MOVES, Course
from ..facts import Service
from ..grouping import abbreviate_names
from ..nodes import Node
from ..plan_file import KeptPlan, kept_service
from ..service_plan import ServicePlan
from ..store_look import StoreLook, will_be_fenced
from .route import Asked, End, configured_ports, connections, end_of, local_ends_of

VARIABLE = "timelock_kvs_poolers"
UNNAMED = note_unchecked(
    "whether a forgotten node idles behind a pooler that the inventory does not name. A fence"
    f" (atlasdb_kvs_new_login) shuts out every such node; a pooler in {VARIABLE} is asked",
    WHOLE_FLEET,
)

_POOLING = (PGBOUNCER, "pgpool", "odyssey", "pgcat")
"""These have clients without a session. A proxy has none."""
_EVERYWHERE = ("0.0.0.0", "::")
_USUAL_PORT = 6432


@dataclass
class Fleet:
    """What the services of a plan share: all ``nodes``, the ``probes`` at hosts, and the ``kept`` plan, if any.

    ``silent`` has the refusal of each pooler that has let its time run out, so that no other service waits for it.
    """

    nodes: Sequence[Node]
    probes: Sequence[HostProbe]
    kept: KeptPlan | None
    silent: dict[str, Refusal] = field(default_factory=dict)


class _Found(NamedTuple):
    """A pooler on a host of the group. ``server`` is where the collection can reach it, if anywhere."""

    host: PoolerHost
    server: str | None

    @property
    def name(self) -> str:
        return f"{self.host.probe['host']}:{self.host.ports[0]}"

    @property
    def clients(self) -> set[End]:
        return _ends(self.host.clients)

    @property
    def onward(self) -> set[End]:
        return {split(end) for one in self.host.processes for end in one["onward"]}


class SparePoolers:
    """Those of one service, whose ``store`` is as route.follow_nodes_to_store has left it."""

    def __init__(self, service: str, store: StoreLook, nodes: Sequence[Node], fleet: Fleet, asked: Asked):
        self._service, self._store, self._nodes, self._fleet, self._asked = service, store, nodes, fleet, asked
        self._probes = [probe for probe in fleet.probes if probe.get("pooler")]
        self._answers: dict[str, Console | Refusal] = {}
        self._consoles: list[str] = []
        self._ports: dict[str, list[int]] = {}
        self._unasked: list[str] = []

    def seen(self, named: Sequence[str]) -> StoreLook:
        """What changes in the store's view and sessions by them. ``named`` are those of the variable, as host:port.

        The view gets the ``unasked`` ones. ``unanswered`` is the Refusal of one that gives no list.
        """
        if "server" not in self._store or will_be_fenced(self._store, self._asked.procedure):
            return {}
        self._keep()
        for host, port in hosts_of({"hosts": [one.strip() for one in named], "port": _USUAL_PORT}):
            self._take_named(host, port)
        for found in (one for probe in self._probes if not probe["failed"] for one in _poolers_on(probe)):
            self._take_found(found)
        # A login that is not root sees no process behind the ports.
        unseen = [probe for probe in self._probes if probe["failed"] or (probe["listening"] and not probe["servers"])]
        self._unasked += [probe["host"] for probe in unseen]
        unasked: View = {"unasked": sorted(set(self._unasked))} if self._unasked else {}
        store: StoreLook = {**self._store, "view": {**self._store["view"], **unasked}}
        return self._with_clients(store) if self._consoles or self._ports else store

    def _keep(self) -> None:
        """The plan at a service's turn sees only that service and the hosts of its view, so the first one decides."""
        try:
            view = ServicePlan.of(kept_service(self._fleet.kept, self._service)).view
            spare = view.get("pooler", {}).get("spare", {})
            self._unasked = [str(one) for one in view.get("unasked", [])]
            self._consoles = [str(one) for one in spare.get("consoles", [])]
            self._ports = {str(host): [int(one) for one in ports] for host, ports in spare.get("ports", {}).items()}
        except (AttributeError, TypeError, ValueError):
            return  # kept_plan refuses such a plan.

    def _take_named(self, host: str, port: int) -> None:
        server = joined(host, port)
        if server in self._consoles or server in self._store["view"].get("pooler", {}).get("consoles", []):
            return
        there = [one for one in self._probes if host in (one["host"], one["address"], *one.get("addresses", []))]
        if there and isinstance(self._answer(server), Refusal):
            self._watch(there[0]["host"], [port])
        else:
            self._consoles.append(server)

    def _take_found(self, found: _Found) -> None:
        name, ports = found.host.probe["host"], found.host.ports
        watched = {*self._store["view"].get("pooler", {}).get("ports", {}).get(name, []), *self._ports.get(name, [])}
        sessions = [*self._store["sessions"], *self._store["ignored"]]
        listed = [one for server in self._consoles for one in getattr(self._answer(server), "clients", [])]
        shown = _ends([*sessions, *listed]) | local_ends_of(*self._nodes)
        if watched & set(ports) or found.server in self._consoles or found.clients & shown:
            return
        answer = self._answer(found.server) if found.server else None
        if found.server and isinstance(answer, Console):
            elsewhere = bool(answer.pids) and not answer.pids & {one.get("pid") for one in sessions}
            # Another service's database, on another server, may have the same name.
            if not (self._has_other_nodes(_ends(answer.clients)) or (elsewhere and self._some_are_unread())):
                self._consoles.append(found.server)
                return
        else:
            # A session may have closed since the probe of the host. That is no excuse if the pooler knows the login.
            knows_us = isinstance(answer, Refusal) and answer.code == "kvs-denied"
            elsewhere = bool(found.onward - _ends(sessions)) and (self._some_are_unread() or not knows_us)
            will_come = set(ports) & set(configured_ports([one for one in self._others() if not connections(one)]))
            if not (elsewhere or will_come or self._has_other_nodes(found.clients)):
                self._watch(name, ports)
                return
        self._unasked.append(found.name)

    def _watch(self, host: str, ports: Sequence[int]) -> None:
        self._ports[host] = sorted({*self._ports.get(host, []), *ports})

    def _others(self) -> list[Node]:
        own = {node.name for node in self._nodes}
        return [node for node in self._fleet.nodes if node.name not in own]

    def _has_other_nodes(self, clients: set[End]) -> bool:
        return bool(clients and clients & local_ends_of(*self._others()))

    def _some_are_unread(self) -> bool:
        return not all(node.config for node in self._others())

    def _answer(self, server: str) -> Console | Refusal:
        if server not in self._answers:
            try:
                database = self._store["identity"]["database"]
                self._answers[server] = self._fleet.silent.get(server) or self._asked.console(
                    self._asked.kvs, server, database
                )
            except Refusal as refusal:
                self._answers[server] = refusal
                if refusal.concerns == NO_ANSWER:
                    self._fleet.silent[server] = refusal
        return self._answers[server]

    def _read(self, server: str) -> Console:
        """Its list without the nodes, and without a proxy's connections: the nodes' own route must show these."""
        answer = self._answer(server)
        if isinstance(answer, Refusal):
            raise answer
        proxies = [probe for probe in self._probes if probe["host"] in self._store["view"]["hosts"]]
        relayed = {split(end) for probe in proxies for one in probe["servers"] for end in one["onward"]}
        theirs = relayed | local_ends_of(*self._nodes)
        return answer._replace(clients=[one for one in answer.clients if end_of(one) not in theirs])

    def _with_clients(self, store: StoreLook) -> StoreLook:
        view = store["view"]
        if self._ports:
            there = behind({"ports": self._ports, "idle": []}, store, self._probes, [])
            store, view = {**store, "sessions": there["sessions"]}, _both(view, there["view"])
        spare: Pooler = {"ports": self._ports, "consoles": self._consoles}
        pooler: Pooler = {"ports": {}, "idle": [], **view.get("pooler", {}), "spare": spare}
        refusals = (one for one in map(self._answer, self._consoles) if isinstance(one, Refusal))
        store = {**store, "view": {**view, "pooler": pooler}, "unanswered": next(refusals, None)}
        return {**store, **with_spare_lists(store, self._read)}


def _both(view: View, of_hosts: View) -> View:
    return {
        **view,
        "kind": HOSTS,
        "addresses": sorted({*view["addresses"], *of_hosts["addresses"]}),
        "ports": sorted({*view["ports"], *of_hosts["ports"]}),
        "hosts": sorted({*view["hosts"], *of_hosts["hosts"]}),
        "unseen": sorted({*view["unseen"], *of_hosts["unseen"]}),
    }


def _ends(sessions: Sequence[Session]) -> set[End]:
    return set(map(end_of, sessions))


def _poolers_on(probe: HostProbe) -> Iterator[_Found]:
    programs = {tuple(one["ports"]): one["program"] for one in probe["servers"] if one["program"] in _POOLING}
    for ports, program in programs.items():
        yield _Found(PoolerHost(probe, list(ports)), _console_of(probe, ports) if program == PGBOUNCER else None)


def _console_of(probe: HostProbe, ports: Sequence[int]) -> str | None:
    """Where the collection reaches the pooler that listens on ``ports``. The loopback of another host it does not."""
    is_here = probe.get("is_local") and current_route().is_straight
    for address, port in map(split, probe["listening"]):
        host = address if address not in _EVERYWHERE else "127.0.0.1" if is_here else probe["address"]
        if port in ports and (is_here or not is_loopback(address)):
            return joined(host, port)
    return None


def note_spare_poolers(service: Service, course: Course) -> list[Finding]:
    """Notes on the spare poolers that are asked, and on those that nobody asks."""
    is_fenced = will_be_fenced(service.store, service.request.procedure)
    if "server" not in service.store or is_fenced or not course.stop or course.todo not in MOVES:
        return []
    view = service.store["view"]
    spare, unasked = view.get("pooler", {}).get("spare", {}), view.get("unasked", [])
    asked = [f"{host}:{port}" for host, ports in spare.get("ports", {}).items() for port in ports]
    asked += spare.get("consoles", [])
    found = [note(f"its clients are also looked for at the pooler {abbreviate_names(asked)}")] if asked else []
    if unasked:
        fence = ", or put up a fence (atlasdb_kvs_new_login)" if service.request.procedure.may_fence else ""
        found.append(
            note_unchecked(
                f"whether a forgotten node idles behind the pooler at {abbreviate_names(unasked)}"
                f" ({GROUP}), which serves others too, or could not be seen. If it leads to this database, name it in"
                f" {VARIABLE}{fence}"
            )
        )
    return found + ([UNNAMED] if course.todo == MIGRATE else [])
