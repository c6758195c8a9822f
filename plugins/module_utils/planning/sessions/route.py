# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out what lies between a service's nodes and PostgreSQL, and so where its clients can be seen.

- Nothing, or something that passes each connection on by itself (a proxy, a translation of addresses): the database
  has one session for each client, and shows them all.
- A PgBouncer that lets the collection read its own list of clients.
- A pooler whose hosts are in the inventory: their sockets show its clients (see clients.poolers).
- A pooler and a fence: nobody needs to see its clients, since the fence shuts them all out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple, Optional

from ...addresses import joined, split
from ...arguments import Kvs
from ...client_config.service_route import DEFAULT_APPLICATION_NAME
from ...refusal import Refusal
from ...snapshot import SocketEndpoints
from ...stores.clients.messages import select_sessions_matching_nodes
from ...stores.clients.pgbouncer import PgBouncerConnections
from ...stores.clients.poolers import (
    PGBOUNCER,
    HostSocketSnapshot,
    ListenerProcessInfo,
    Pooler,
    PoolerHost,
    exclude_unused_poolers,
    is_loopback,
    is_session_opened_by,
)
from ...stores.clients.sessions import SeenSessions, behind, listed
from ...stores.session_names import SessionUserAndApp, StoreSession
from ..nodes import Node
from ..procedure import Procedure
from ..service_record import StoredRunHistory
from ..store_snapshot import StoreSnapshot, is_login_fence_requested, will_fence_old_login
from .pods import attach_pod_sockets, infer_pod_sockets

ClientEndpoint = tuple[str, Optional[int]]
"""The address and port of a client."""

_POOLER_PROGRAMS = (PGBOUNCER, "haproxy")
"""The programs that count as connection poolers on any port.

Another program counts on a port that the nodes' configuration names.
"""

_DEFAULT_AGE_SECONDS = 60.0
_MIN_LISTED_SHARE = 0.75
"""The share of the nodes' connections that a PgBouncer's list of clients must exceed to count as complete.

Not all are required: a pool may have closed some since the probe.
"""

_MIN_PORT_MATCHES = 4
"""How many of a node's sockets must match database sessions by source port before that is no coincidence.

Linux gives one source port to connections with different destinations, so a session of a pooler or proxy on the node's
host may have that of a node's socket. Half of the node's pool is enough too. Fewer matches count only at a port that
leads to the server without pooling, and only if the host does not have this many other sessions, as a proxy would.
"""

_FENCE_REMOVED_MESSAGE = (
    "The unfinished run relied on a fence to lock out clients behind a pooler, but atlasdb_kvs_new_login is unset now."
)


class RouteTracingInputs(NamedTuple):
    """The run's inputs for tracing how a service's nodes connect to PostgreSQL.

    ``kvs`` has the collection's own connection settings. The ``local_nodes`` run where the collection's connections
    begin, so their loopback network is the collection's too. ``read_console`` is as
    pgbouncer.read_pgbouncer_connections.
    """

    procedure: Procedure
    timelock_is_lost: bool
    kvs: Kvs
    local_nodes: Sequence[str]
    read_console: Callable[[Kvs, str, str], PgBouncerConnections]


def trace_route_to_store(
    store: StoreSnapshot, nodes: Sequence[Node], probes: Sequence[HostSocketSnapshot], query: RouteTracingInputs
) -> StoreSnapshot:
    """Find out whether the ``nodes`` reach PostgreSQL directly or by a pooler, and where their sessions can be seen.

    Returns the ``sessions`` and the ``view`` of the ``store`` by that route; nothing unless it is PostgreSQL.
    """
    if "server" not in store:
        return {}
    names = _list_logins_and_app_names(store, nodes, query.kvs)
    store = {**store, "view": {**store["view"], "names": names}}
    of_pods: StoreSnapshot = {"pod_sockets": infer_pod_sockets(store, nodes)}
    nodes = [attach_pod_sockets(node, of_pods) for node in nodes]
    hidden = find_nodes_not_seen_in_sessions(
        store["sessions"], [node for node in nodes if node.running and node.config], store
    )
    probes = [probe for probe in probes if probe.get("pooler")]
    record = StoredRunHistory(store.get("record") or {})
    recorded = exclude_unused_poolers(record.document.get("pooler")) if record.has_unfinished_run else None
    pooler = None if all(map(list_db_connections, nodes)) else recorded
    found: StoreSnapshot = {"sessions": store["sessions"], "view": store["view"], "shown": [], "astray": False}
    if hidden and not pooler:
        found.update(_locate_hidden_sessions(store, nodes, hidden, probes, query))
        answered = {probe["host"] for probe in probes if not probe["failed"]}
        if recorded and not found["shown"] and set(recorded["ports"]) - answered:
            pooler = recorded
    if pooler:
        found = {
            **found,
            **_find_sessions_via_recorded_pooler(store, pooler, probes, query),
            "shown": [node.name for node in hidden],
        }
    others = [node for node in hidden if node.name not in found["shown"] and not _connects_directly(store, node, query)]
    return {
        **found,
        **of_pods,
        "through": {node.name: _list_db_endpoints(node) for node in others if _list_db_endpoints(node)},
    }


def _locate_hidden_sessions(
    store: StoreSnapshot,
    nodes: Sequence[Node],
    hidden: Sequence[Node],
    probes: Sequence[HostSocketSnapshot],
    query: RouteTracingInputs,
) -> StoreSnapshot:
    """Choose how to observe the sessions of nodes that a pooler or proxy hides from PostgreSQL, and return them."""
    names, relayed = [node.name for node in hidden], _is_behind_nat_or_proxy(store, nodes, hidden, query)
    if not relayed and _can_rely_on_fence(store, hidden, query) and has_session_of_hidden_node(store, nodes):
        return {**store, **_select_sessions_given_fence(store, store["fence"]["new"] or "", query), "shown": names}
    closed = None
    try:
        by_lists = None if relayed else _read_sessions_from_pgbouncer(store, hidden, query)
        if by_lists:
            return {**store, **by_lists, "shown": names}
    except Refusal as refusal:
        closed = refusal if refusal.code == "kvs-denied" else None
    poolers = _find_pooler_hosts(store, hidden, probes)
    shown = [node for node in hidden if any(_is_pooler_of_node(host, node) for host in poolers)]
    leads_here = any(_reaches_db_like_controller(store, node, query) for node in shown) or _has_pooled_node_session(
        store, poolers
    )
    # A fence cuts off what a probe of the hosts would only find.
    if (
        shown
        and (leads_here or any(host.has_unidentified_listener for host in poolers))
        and not (relayed and store.get("fence"))
    ):
        ports = {host.snapshot["host"]: host.ports for host in poolers}
        lost = [probe["host"] for probe in probes if probe["failed"] and _any_node_uses_remote_pooler(hidden)]
        ports.update(dict.fromkeys(lost, list_database_ports(hidden)))
        seen = behind(
            {"ports": ports, "idle": []}, store, probes, [end for node in shown for end in _list_db_endpoints(node)]
        )
        return {**store, **seen, "shown": [node.name for node in shown]}
    if relayed:
        return {"shown": names}
    fence = (store.get("record") or {}).get("fence")
    if (
        fence
        and not query.procedure.may_fence_old_login
        and not query.timelock_is_lost
        and _appear_to_use_pooler(store, hidden, query)
    ):
        return {**store, **_select_sessions_given_fence(store, fence["new"], query), "shown": names}
    failed = [f"{probe['host']} could not be checked: {probe['failed']}." for probe in probes if probe["failed"]]
    return {"astray": bool(shown), "closed": closed, "view": {**store["view"], "unseen": failed}}


def _find_sessions_via_recorded_pooler(
    store: StoreSnapshot, pooler: Pooler, probes: Sequence[HostSocketSnapshot], query: RouteTracingInputs
) -> SeenSessions:
    """Return the client sessions behind a connection ``pooler`` that is known from an unfinished run's record.

    Its nodes may be down, or the pooler's host lost, so that nothing shows their route.
    """
    seen = behind(pooler, store, probes, [])
    if pooler["idle"] and not is_login_fence_requested(store):
        seen["view"]["unseen"] = [_FENCE_REMOVED_MESSAGE]
    try:
        return (
            {**seen, **listed(_read_pgbouncer_consoles(store, pooler["consoles"], query), store)}
            if "consoles" in pooler
            else seen
        )
    except Refusal as refusal:
        return {**seen, "view": {**seen["view"], "unseen": [refusal.found]}}


def _read_sessions_from_pgbouncer(
    store: StoreSnapshot, hidden: Sequence[Node], query: RouteTracingInputs
) -> SeenSessions | None:
    """Return the sessions as PgBouncer's admin console lists them, at the servers that the nodes connect to.

    None unless these list the nodes, and lead to this database. Of several poolers behind one address only one answers,
    and lists only its share of the nodes' connections.
    """
    servers = sorted({(host, port) for node in hidden for host, port in node.store_servers if host})
    if not servers or not all(_are_db_endpoints_valid_here(node, query) for node in hidden):
        return None
    named = [joined(host, port) for host, port in servers]
    consoles = _read_pgbouncer_consoles(store, named, query)
    own = select_sessions_matching_nodes(
        [client for console in consoles for client in console.clients], store["view"]["names"]
    )
    pids = {session["pid"] for session in (*store["sessions"], *store["ignored"])}
    leads_here = any(console.pids & pids for console in consoles) or all(
        _reaches_db_like_controller(store, node, query) for node in hidden
    )
    if not leads_here or len(own) <= _MIN_LISTED_SHARE * sum(len(list_db_connections(node)) for node in hidden):
        return None
    pooler: Pooler = {"ports": {}, "idle": [], "consoles": named}
    return {**behind(pooler, store, [], []), **listed(consoles, store)}


def _read_pgbouncer_consoles(
    store: StoreSnapshot, servers: Sequence[str], query: RouteTracingInputs
) -> list[PgBouncerConnections]:
    return [query.read_console(query.kvs, server, store["identity"]["database"]) for server in servers]


def _select_sessions_given_fence(store: StoreSnapshot, new: str, query: RouteTracingInputs) -> SeenSessions:
    """Return the sessions to watch if a pooler's clients need no watching, since their old login is locked out.

    Whoever has the ``new`` login has a configuration for TimeLock.
    """
    return behind({"ports": {}, "idle": [{"user": new}, {"user": query.kvs["user"], "application": ""}]}, store, [], [])


def _list_logins_and_app_names(store: StoreSnapshot, nodes: Sequence[Node], kvs: Kvs) -> list[SessionUserAndApp]:
    """Return the logins and application-name prefixes that the nodes' sessions may have.

    A forgotten node may set no name. A gateway may take the server's name off a login such as ``orders@db1``, unless a
    session shows that the role has that very name.
    """
    users = {node.config.get("login") or kvs.get("service_user") or kvs["user"] for node in nodes if node.config}
    connected = {session["user"] for session in store["sessions"]}
    users |= {user.rpartition("@")[0] or user for user in users - connected}
    applications = {DEFAULT_APPLICATION_NAME, *map(get_application_name, nodes)}
    return [{"user": user, "application": name} for user in sorted(users) for name in sorted(applications)]


def get_endpoint(session: StoreSession) -> ClientEndpoint:
    return session["address"], session["port"]


def get_local_endpoints(*nodes: Node) -> set[ClientEndpoint]:
    """Return the source address and port of each connection of the ``nodes``."""
    return {split(pair["local"]) for node in nodes for pair in node.process.sockets}


def find_nodes_not_seen_in_sessions(
    sessions: Iterable[StoreSession], nodes: Sequence[Node], store: StoreSnapshot
) -> list[Node]:
    """Return the ``nodes`` whose TCP connections cannot be matched to any of the database's ``sessions``."""
    listed_ends = set(map(get_endpoint, sessions))
    unmatched = Counter(address for address, _port in listed_ends - get_local_endpoints(*nodes))
    ports = {split(end)[1] for end in store.get("server", {}).get("straight", ())}

    def has_matching_session(node: Node) -> bool:
        matches = [pair for pair in node.process.sockets if split(pair["local"]) in listed_ends]
        enough = min(_MIN_PORT_MATCHES, len(list_db_connections(node)) / 2)
        if matches and len(matches) >= enough:
            return True
        sources = [split(pair["local"])[0] for pair in matches if split(pair["remote"])[1] in ports]
        return any(unmatched[address] < enough for address in sources)

    return [node for node in nodes if not has_matching_session(node)]


def get_seconds_between_readings(node: Node, store: StoreSnapshot) -> float:
    """Return how long after the inspection of the ``node`` the ``store`` was read."""
    at_node, at_store = node.facts.get("taken"), store.get("server", {}).get("taken")
    if at_node and at_store and at_node["boot_id"] == at_store["boot_id"]:
        return at_store["boot"] - at_node["boot"]
    return _DEFAULT_AGE_SECONDS


def may_session_postdate_snapshot(session: StoreSession, node: Node, store: StoreSnapshot) -> bool:
    """Return whether ``session`` may have begun after ``node`` was inspected: a pool opens connections at any time."""
    return (session.get("seconds") or 0.0) < get_seconds_between_readings(node, store)


def has_session_of_hidden_node(store: StoreSnapshot, nodes: Sequence[Node]) -> bool:
    """Return whether the database has a session with the nodes' login that is none of their own connections.

    A pooler or proxy that brings a node to this database has one.
    """
    logins, ends = {name["user"] for name in store["view"]["names"]}, get_local_endpoints(*nodes)
    return any(one["user"] in logins and get_endpoint(one) not in ends for one in store["sessions"] if "at" not in one)


def get_application_name(node: Node) -> str:
    """Return the prefix of the application name that the node's PostgreSQL sessions have."""
    route = node.config.get("way")
    return route.get("application", DEFAULT_APPLICATION_NAME) if route else DEFAULT_APPLICATION_NAME


def list_database_ports(nodes: Sequence[Node]) -> list[int]:
    """Return the database ports in the configuration of the ``nodes``."""
    return sorted({port for node in nodes for _host, port in node.store_servers})


def list_db_connections(node: Node) -> list[SocketEndpoints]:
    """Return the node's TCP connections to a database port of its configuration."""
    ports = list_database_ports([node])
    return [pair for pair in node.process.sockets if split(pair["remote"])[1] in ports]


def _list_db_endpoints(node: Node) -> list[str]:
    return sorted({pair["remote"] for pair in list_db_connections(node)})


def _uses_same_database_via(endpoints: Sequence[str], node: Node, query: RouteTracingInputs) -> bool:
    """Return whether ``node`` is configured for the same database as the run, and reaches it only at ``endpoints``.

    The endpoints are as the collection knows them. A node without connections does not count.
    """
    route = node.config.get("way")
    same = not route or route.get("database") in (None, query.kvs["database"])
    return same and _connects_only_to(endpoints, node, query)


def _connects_only_to(endpoints: Sequence[str], node: Node, query: RouteTracingInputs) -> bool:
    return _are_db_endpoints_valid_here(node, query) and set(_list_db_endpoints(node)) <= set(endpoints)


def _are_db_endpoints_valid_here(node: Node, query: RouteTracingInputs) -> bool:
    """Return whether ``node`` has database connections, all to addresses that mean the same on the run's own host.

    The loopback addresses of another host do not.
    """
    endpoints = _list_db_endpoints(node)
    return bool(endpoints) and (
        node.name in query.local_nodes or not any(is_loopback(split(end)[0]) for end in endpoints)
    )


def _reaches_db_like_controller(store: StoreSnapshot, node: Node, query: RouteTracingInputs) -> bool:
    return _uses_same_database_via(store["server"]["entries"], node, query)


def _connects_directly(store: StoreSnapshot, node: Node, query: RouteTracingInputs) -> bool:
    """Return whether ``node`` connects to the PostgreSQL server with no pooler between, in whichever database.

    Each of its connections is then a session of its own at the server.
    """
    return _connects_only_to(store["server"]["straight"], node, query)


def _is_behind_nat_or_proxy(
    store: StoreSnapshot, nodes: Sequence[Node], hidden: Sequence[Node], query: RouteTracingInputs
) -> bool:
    """Return whether the ``hidden`` nodes reach the database through NAT or a proxy, which changes their addresses.

    If these were somebody else's, they would outlast the nodes, and the probe after the stop would find them.
    """
    ends = get_local_endpoints(*nodes)
    named = select_sessions_matching_nodes(store["sessions"], store["view"]["names"])
    unmatched = [session for session in named if session["port"] is not None and get_endpoint(session) not in ends]
    return len(unmatched) >= len(hidden) and all(
        _uses_same_database_via(store["server"]["straight"], node, query) for node in hidden
    )


def _appear_to_use_pooler(store: StoreSnapshot, hidden: Sequence[Node], query: RouteTracingInputs) -> bool:
    has_sessions = bool(select_sessions_matching_nodes(store["sessions"], store["view"]["names"]))
    return has_sessions or all(_reaches_db_like_controller(store, node, query) for node in hidden)


def _can_rely_on_fence(store: StoreSnapshot, hidden: Sequence[Node], query: RouteTracingInputs) -> bool:
    """Return whether the run will fence out the old database login, and each node has tested its new login.

    The fence's own checks refuse unless that login arrives in this database as itself. Then the old one does so too,
    and is shut out behind the pooler as anywhere. No pod can try a login. A trial shows where a new connection leads,
    and says nothing about those that a node has.
    """
    login_tests = [node.facts.get("login_tried") for node in hidden if not node.workload]
    are_tested = all(test and (test.get("sessions") or test.get("denied")) for test in login_tests)
    return are_tested and will_fence_old_login(store, query.procedure)


def _find_pooler_hosts(
    store: StoreSnapshot, hidden: Sequence[Node], probes: Sequence[HostSocketSnapshot]
) -> list[PoolerHost]:
    """Return the hosts, with their ports, on which the connection poolers of the nodes run.

    A pooler counts if it shows a node, or has a session in the database. Its twin on another host counts too: a
    forgotten node may have got that one, and be idle.
    """
    named = set(list_database_ports(hidden))
    hosts = []
    for probe in (probe for probe in probes if not probe["failed"]):
        candidates = [
            process
            for process in probe["servers"]
            if process["program"] in _POOLER_PROGRAMS or set(process["ports"]) & named
        ]
        holding = [process for process in candidates if _owns_any_session(process, probe, store["sessions"], store)]
        ports = {port for process in holding for port in process["ports"]}
        listening = {port for _address, port in map(split, probe["listening"])}
        for port in listening & named.union(*(process["ports"] for process in candidates)):
            is_twin = port in named and _any_node_uses_remote_pooler(hidden)
            if is_twin or any(_is_pooler_of_node(PoolerHost(probe, [port]), node) for node in hidden):
                ports.add(port)
        hosts += [PoolerHost(probe, sorted(ports))] if ports else []
    return hosts


def _any_node_uses_remote_pooler(hidden: Sequence[Node]) -> bool:
    """Return whether any of the nodes connects to a pooler on another host than its own."""
    return any(not is_loopback(split(end)[0]) for node in hidden for end in _list_db_endpoints(node))


def _owns_any_session(
    process: ListenerProcessInfo, probe: HostSocketSnapshot, sessions: Sequence[StoreSession], store: StoreSnapshot
) -> bool:
    return any(is_session_opened_by(process, probe, session, store["server"]) for session in sessions)


def _has_pooled_node_session(store: StoreSnapshot, poolers: Sequence[PoolerHost]) -> bool:
    """Return whether one of the ``poolers`` has a database session with the nodes' login or application name.

    One of the two is enough, since a pooler may change either.
    """
    names = store["view"]["names"]
    alike = [session for session in store["sessions"] if any(session.items() & name.items() for name in names)]
    return any(
        _owns_any_session(process, host.snapshot, alike, store) for host in poolers for process in host.pooler_processes
    )


def _is_pooler_of_node(host: PoolerHost, node: Node) -> bool:
    """Return whether ``node`` is among the clients of the pooler on ``host``.

    In the loopback network, one equal port may be chance.
    """
    clients = set(map(get_endpoint, host.client_sessions))
    own = [
        split(pair["local"])
        for pair in (list_db_connections(node) if list_database_ports([node]) else node.process.sockets)
    ]
    shown = [end for end in own if end in clients]
    looped = [end for end in own if is_loopback(end[0])]
    return any(end not in looped for end in shown) or (bool(shown) and 2 * len(shown) >= len(looped))
