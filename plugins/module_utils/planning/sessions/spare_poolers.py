# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Looks for forgotten nodes behind spare poolers: those in the inventory that no known node is seen to use.

Such a pooler closes its idle sessions, and then the database shows nothing of its clients. So each is asked: by its
list if it gives one, else by the sockets of its host. Sockets do not tell which database a client uses. So a pooler
that is only found on a host of the group, and that is seen to serve others, is left unasked, and the plan says so.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from ...addresses import joined, split
from ...findings import NO_ANSWER, PROOF_BASIS, WHOLE_FLEET, Finding, build_note, build_unchecked_note
from ...refusal import Refusal
from ...route import get_current_route
from ...stores.clients.pgbouncer import PgBouncerConnections
from ...stores.clients.poolers import PGBOUNCER, POOLER_GROUP, HostSocketSnapshot, Pooler, PoolerHost, is_loopback
from ...stores.clients.sessions import HOSTS, View, behind, with_spare_lists
from ...stores.postgres.parameters import parse_kvs_hosts
from ...stores.session_names import StoreSession
from ..action_plan import MIGRATE, RUN_ACTIONS, ActionPlan
from ..facts import ServiceFacts
from ..grouping import abbreviate_names
from ..nodes import Node
from ..plan_file import SavedPlan, get_saved_service_plan
from ..service_plan import ServicePlan
from ..store_snapshot import StoreSnapshot, will_fence_old_login
from .route import (
    ClientEndpoint,
    RouteTracingInputs,
    get_endpoint,
    get_local_endpoints,
    list_database_ports,
    list_db_connections,
)

POOLERS_OPTION = "timelock_kvs_poolers"
UNLISTED_POOLER_NOTE = build_unchecked_note(
    f"idle clients behind a connection pooler. If there is one, list it in {POOLERS_OPTION}, or use a fence.",
    WHOLE_FLEET,
)

_POOLER_PROGRAMS = (PGBOUNCER, "pgpool", "odyssey", "pgcat")
"""The programs that pool connections, and so can have clients without a database session. A proxy has none."""
_WILDCARD_ADDRESSES = ("0.0.0.0", "::")
_DEFAULT_POOLER_PORT = 6432


@dataclass
class SharedPoolerScanData:
    """The data that a plan's services share while spare (unused) poolers are searched for forgotten clients.

    These are all ``nodes``, the ``probes`` at hosts, and the ``saved_plan``, if any. ``timed_out`` has the refusal of
    each pooler that has let its time run out, so that no other service waits for it.
    """

    nodes: Sequence[Node]
    probes: Sequence[HostSocketSnapshot]
    saved_plan: SavedPlan | None
    timed_out: dict[str, Refusal] = field(default_factory=dict)


class _DiscoveredPooler(NamedTuple):
    """A connection pooler that was found running on one of the inventory's pooler hosts.

    ``server`` is where the collection can reach it, if anywhere.
    """

    host: PoolerHost
    server: str | None

    @property
    def host_and_port(self) -> str:
        return f"{self.host.snapshot['host']}:{self.host.ports[0]}"

    @property
    def client_endpoints(self) -> set[ClientEndpoint]:
        return _get_endpoints(self.host.client_sessions)

    @property
    def outgoing_endpoints(self) -> set[ClientEndpoint]:
        return {split(end) for process in self.host.pooler_processes for end in process["onward"]}


class UnusedPoolerClientScanner:
    """Searches for a service's forgotten clients behind connection poolers that none of its known nodes uses.

    ``store`` is as route.trace_route_to_store has left it.
    """

    def __init__(
        self,
        service: str,
        store: StoreSnapshot,
        nodes: Sequence[Node],
        fleet: SharedPoolerScanData,
        query: RouteTracingInputs,
    ):
        self._service, self._store, self._nodes, self._fleet, self._query = service, store, nodes, fleet, query
        self._probes = [probe for probe in fleet.probes if probe.get("pooler")]
        self._answers: dict[str, PgBouncerConnections | Refusal] = {}
        self._consoles: list[str] = []
        self._ports: dict[str, list[int]] = {}
        self._unasked: list[str] = []

    def scan(self, named: Sequence[str]) -> StoreSnapshot:
        """Query the poolers that no node uses, and return the store's snapshot with their clients added as sessions.

        ``named`` are the poolers of timelock_kvs_poolers, as host:port. The view gets the ``unasked`` ones.
        ``unanswered`` is the Refusal of one that gives no list. The result is empty unless the store is PostgreSQL and
        gets no fence.
        """
        if "server" not in self._store or will_fence_old_login(self._store, self._query.procedure):
            return {}
        self._load_from_saved_plan()
        for host, port in parse_kvs_hosts({"hosts": [entry.strip() for entry in named], "port": _DEFAULT_POOLER_PORT}):
            self._add_configured_pooler(host, port)
        for pooler in (pooler for probe in self._probes if not probe["failed"] for pooler in _discover_poolers(probe)):
            self._classify_discovered_pooler(pooler)
        # A login that is not root sees no process behind the ports.
        unseen = [probe for probe in self._probes if probe["failed"] or (probe["listening"] and not probe["servers"])]
        self._unasked += [probe["host"] for probe in unseen]
        unasked: View = {"unasked": sorted(set(self._unasked))} if self._unasked else {}
        store: StoreSnapshot = {**self._store, "view": {**self._store["view"], **unasked}}
        store["unread_poolers"] = [probe["host"] for probe in self._probes if probe["failed"]]
        return self._add_pooler_clients(store) if self._consoles or self._ports else store

    def _load_from_saved_plan(self) -> None:
        """Load from the saved fleet plan which spare (unused) poolers to query for clients, and which to skip.

        The plan at a service's turn sees only that service and the hosts of its view, so the first one decides.
        """
        try:
            view = ServicePlan.from_result(get_saved_service_plan(self._fleet.saved_plan, self._service)).view
            spare = view.get("pooler", {}).get("spare", {})
            self._unasked = [str(name) for name in view.get("unasked", [])]
            self._consoles = [str(server) for server in spare.get("consoles", [])]
            self._ports = {str(host): [int(port) for port in ports] for host, ports in spare.get("ports", {}).items()}
        except (AttributeError, TypeError, ValueError):
            return  # kept_plan refuses such a plan.

    def _add_configured_pooler(self, host: str, port: int) -> None:
        server = joined(host, port)
        if server in self._consoles or server in self._store["view"].get("pooler", {}).get("consoles", []):
            return
        probes = [
            probe for probe in self._probes if host in (probe["host"], probe["address"], *probe.get("addresses", []))
        ]
        if probes and isinstance(self._query_console(server), Refusal):
            self._add_pooler_ports_to_watch(probes[0]["host"], [port])
        else:
            self._consoles.append(server)

    def _classify_discovered_pooler(self, pooler: _DiscoveredPooler) -> None:
        name, ports = pooler.host.snapshot["host"], pooler.host.ports
        watched = {*self._store["view"].get("pooler", {}).get("ports", {}).get(name, []), *self._ports.get(name, [])}
        sessions = [*self._store["sessions"], *self._store["ignored"]]
        listed = [client for server in self._consoles for client in getattr(self._query_console(server), "clients", [])]
        shown = _get_endpoints([*sessions, *listed]) | get_local_endpoints(*self._nodes)
        if watched & set(ports) or pooler.server in self._consoles or pooler.client_endpoints & shown:
            return
        answer = self._query_console(pooler.server) if pooler.server else None
        if pooler.server and isinstance(answer, PgBouncerConnections):
            elsewhere = bool(answer.pids) and not answer.pids & {session.get("pid") for session in sessions}
            # Another service's database, on another server, may have the same name.
            if not (
                self._serves_other_service(_get_endpoints(answer.clients))
                or (elsewhere and self._has_unread_other_service())
            ):
                self._consoles.append(pooler.server)
                return
        else:
            # A session may have closed since the probe of the host. That is no excuse if the pooler knows the login.
            knows_login = isinstance(answer, Refusal) and answer.code == "kvs-denied"
            elsewhere = bool(pooler.outgoing_endpoints - _get_endpoints(sessions)) and (
                self._has_unread_other_service() or not knows_login
            )
            reserved = set(ports) & set(
                list_database_ports(
                    [node for node in self._list_other_services_nodes() if not list_db_connections(node)]
                )
            )
            if not (elsewhere or reserved or self._serves_other_service(pooler.client_endpoints)):
                self._add_pooler_ports_to_watch(name, ports)
                return
        self._unasked.append(pooler.host_and_port)

    def _add_pooler_ports_to_watch(self, host: str, ports: Sequence[int]) -> None:
        self._ports[host] = sorted({*self._ports.get(host, []), *ports})

    def _list_other_services_nodes(self) -> list[Node]:
        own = {node.name for node in self._nodes}
        return [node for node in self._fleet.nodes if node.name not in own]

    def _serves_other_service(self, clients: set[ClientEndpoint]) -> bool:
        return bool(clients and clients & get_local_endpoints(*self._list_other_services_nodes()))

    def _has_unread_other_service(self) -> bool:
        return not all(node.config for node in self._list_other_services_nodes())

    def _query_console(self, server: str) -> PgBouncerConnections | Refusal:
        if server not in self._answers:
            try:
                database = self._store["identity"]["database"]
                self._answers[server] = self._fleet.timed_out.get(server) or self._query.read_console(
                    self._query.kvs, server, database
                )
            except Refusal as refusal:
                self._answers[server] = refusal
                if refusal.concerns == NO_ANSWER:
                    self._fleet.timed_out[server] = refusal
        return self._answers[server]

    def _read_foreign_clients(self, server: str) -> PgBouncerConnections:
        """Return a PgBouncer's clients, except the service's own nodes and the proxy that they connect through.

        The nodes' own route must show these.
        """
        answer = self._query_console(server)
        if isinstance(answer, Refusal):
            raise answer
        proxies = [probe for probe in self._probes if probe["host"] in self._store["view"]["hosts"]]
        relayed = {split(end) for probe in proxies for process in probe["servers"] for end in process["onward"]}
        known = relayed | get_local_endpoints(*self._nodes)
        return answer._replace(clients=[client for client in answer.clients if get_endpoint(client) not in known])

    def _add_pooler_clients(self, store: StoreSnapshot) -> StoreSnapshot:
        view = store["view"]
        if self._ports:
            on_hosts = behind({"ports": self._ports, "idle": []}, store, self._probes, [])
            store, view = {**store, "sessions": on_hosts["sessions"]}, _merge_session_views(view, on_hosts["view"])
        spare: Pooler = {"ports": self._ports, "consoles": self._consoles}
        pooler: Pooler = {"ports": {}, "idle": [], **view.get("pooler", {}), "spare": spare}
        refusals = (answer for answer in map(self._query_console, self._consoles) if isinstance(answer, Refusal))
        store = {**store, "view": {**view, "pooler": pooler}, "unanswered": next(refusals, None)}
        return {**store, **with_spare_lists(store, self._read_foreign_clients)}


def _merge_session_views(view: View, of_hosts: View) -> View:
    return {
        **view,
        "kind": HOSTS,
        "addresses": sorted({*view["addresses"], *of_hosts["addresses"]}),
        "ports": sorted({*view["ports"], *of_hosts["ports"]}),
        "hosts": sorted({*view["hosts"], *of_hosts["hosts"]}),
        "unseen": sorted({*view["unseen"], *of_hosts["unseen"]}),
    }


def _get_endpoints(sessions: Sequence[StoreSession]) -> set[ClientEndpoint]:
    return set(map(get_endpoint, sessions))


def _discover_poolers(probe: HostSocketSnapshot) -> Iterator[_DiscoveredPooler]:
    programs = {
        tuple(process["ports"]): process["program"]
        for process in probe["servers"]
        if process["program"] in _POOLER_PROGRAMS
    }
    for ports, program in programs.items():
        yield _DiscoveredPooler(
            PoolerHost(probe, list(ports)), _find_console_address(probe, ports) if program == PGBOUNCER else None
        )


def _find_console_address(probe: HostSocketSnapshot, ports: Sequence[int]) -> str | None:
    """Return the host:port at which the run can reach the admin console of the PgBouncer on ``ports``, or None.

    It cannot reach the loopback of another host.
    """
    is_here = probe.get("is_local") and get_current_route().keeps_source_port
    for address, port in map(split, probe["listening"]):
        host = address if address not in _WILDCARD_ADDRESSES else "127.0.0.1" if is_here else probe["address"]
        if port in ports and (is_here or not is_loopback(address)):
            return joined(host, port)
    return None


def check_listed_poolers_were_read(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Refuse a run that cannot read a pooler's host of the inventory. A forgotten client may be idle behind it."""
    unread = service.store.get("unread_poolers")
    if not unread or not action_plan.stop:
        return []
    found = f"The run could not check {abbreviate_names(unread)} ({POOLER_GROUP}) for clients of {service.name}."
    do = f"Make it reachable for Ansible. If it is gone, take it out of the group {POOLER_GROUP}."
    return service.demand_proof(action_plan, Refusal("proof-missing", found, do))


def note_checks_of_unused_poolers(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Return notes on which of the poolers that no node uses are checked for forgotten clients, and which are not."""
    is_fenced = will_fence_old_login(service.store, service.request.procedure)
    if "server" not in service.store or is_fenced or not action_plan.stop or action_plan.todo not in RUN_ACTIONS:
        return []
    view = service.store["view"]
    spare, unasked = view.get("pooler", {}).get("spare", {}), view.get("unasked", [])
    asked = [f"{host}:{port}" for host, ports in spare.get("ports", {}).items() for port in ports]
    asked += spare.get("consoles", [])
    checked = f"the run also checks the pooler {abbreviate_names(asked)} for clients. No action is needed"
    notes = [build_note(checked, PROOF_BASIS)] if asked else []
    if unasked:
        fence = ", or use a fence (atlasdb_kvs_new_login)" if service.request.procedure.may_fence_old_login else ""
        notes.append(
            build_unchecked_note(
                f"idle clients behind the pooler at {abbreviate_names(unasked)} ({POOLER_GROUP}), which is shared or "
                f"could not be read. If it connects to this database, list it in {POOLERS_OPTION}{fence}"
            )
        )
    return notes + ([UNLISTED_POOLER_NOTE] if action_plan.todo == MIGRATE else [])
