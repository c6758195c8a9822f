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

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple, Optional, Tuple

from ...addresses import joined, split
from ...arguments import Kvs
from ...client_config.service_route import DRIVERS_NAME
from ...look import Ends
from ...refusal import Refusal
from ...stores.clients.messages import named_like_nodes
from ...stores.clients.pgbouncer import Console
from ...stores.clients.poolers import (
    PGBOUNCER,
    HostProbe,
    Listener,
    Pooler,
    PoolerHost,
    is_held_by,
    is_loopback,
    without_spare_poolers,
)
from ...stores.clients.sessions import SeenSessions, behind, listed
from ...stores.session_names import Session, SessionName
from ..nodes import Node
from ..on_record import OnRecord
from ..procedure import Procedure
from ..store_look import StoreLook, asks_for_fence, will_be_fenced
from .pods import sockets_of_pods, with_sockets

End = Tuple[str, Optional[int]]
"""The address and port of a client."""

_PROGRAMS = (PGBOUNCER, "haproxy")
"""These count as poolers on any port. Another program counts on a port that the nodes' configuration names."""

_UNKNOWN_AGE = 60.0
_SHARE = 0.75
"""A list has more than this share of the nodes' connections. Not all: a pool may have closed some since the probe."""

_BEYOND_CHANCE = 4
"""Linux gives one source port to connections with different destinations, so a pooler's session may have that of a
node's socket. Sockets that do not lead to the server's port must match this often, or for half of the node's pool.
"""

_NO_POOLER_SEEN = "The unfinished run left the clients behind a pooler to its fence, and there is no fence any more."


class Asked(NamedTuple):
    """The run's ``procedure``, whether TimeLock ``is_lost``, the collection's ``kvs``, and the ``local`` nodes.

    These run where the collection's connections begin, so their loopback network is the collection's too. ``console``
    is as pgbouncer.read_console.
    """

    procedure: Procedure
    is_lost: bool
    kvs: Kvs
    local: Sequence[str]
    console: Callable[[Kvs, str, str], Console]


def follow_nodes_to_store(
    store: StoreLook, nodes: Sequence[Node], probes: Sequence[HostProbe], asked: Asked
) -> StoreLook:
    """The ``sessions`` and the ``view`` of a ``store`` as the ``nodes`` reach it; nothing unless it is PostgreSQL."""
    if "server" not in store:
        return {}
    names = _names(nodes, asked.kvs)
    store = {**store, "view": {**store["view"], "names": names}}
    of_pods: StoreLook = {"pod_sockets": sockets_of_pods(store, nodes)}
    nodes = [with_sockets(node, of_pods) for node in nodes]
    hidden = not_among(store["sessions"], [node for node in nodes if node.running and node.config], store)
    probes = [probe for probe in probes if probe.get("pooler")]
    record = OnRecord(store.get("record") or {})
    shows_no_route = record.unfinished and not all(map(connections, nodes))
    pooler = without_spare_poolers(record.document.get("pooler")) if shows_no_route else None
    found: StoreLook = {"sessions": store["sessions"], "view": store["view"], "shown": [], "astray": False}
    if pooler:
        found = {**found, **_resumed(store, pooler, probes, asked), "shown": [node.name for node in hidden]}
    elif hidden:
        found.update(_found(store, hidden, probes, asked, _is_relayed(store, nodes, hidden, asked)))
    others = [node for node in hidden if node.name not in found["shown"] and not _goes_straight(store, node, asked)]
    return {**found, **of_pods, "through": {node.name: _entries(node) for node in others if _entries(node)}}


def _found(
    store: StoreLook, hidden: Sequence[Node], probes: Sequence[HostProbe], asked: Asked, relayed: bool
) -> StoreLook:
    """The best view of nodes that the database does not show by their own sockets."""
    names = [node.name for node in hidden]
    if not relayed and _is_left_to_the_fence(store, hidden, asked):
        return {**store, **_fenced(store, store["fence"]["new"] or "", asked), "shown": names}
    closed = None
    try:
        by_lists = None if relayed else _by_their_lists(store, hidden, asked)
        if by_lists:
            return {**store, **by_lists, "shown": names}
    except Refusal as refusal:
        closed = refusal if refusal.code == "kvs-denied" else None
    poolers = _poolers(store, hidden, probes)
    shown = [node for node in hidden if any(_shows(host, node) for host in poolers)]
    leads_here = any(_takes_our_route(store, node, asked) for node in shown) or _has_their_session(store, poolers)
    # A fence cuts off what a probe of the hosts would only find.
    if shown and (leads_here or any(host.is_closed for host in poolers)) and not (relayed and store.get("fence")):
        ports = {host.probe["host"]: host.ports for host in poolers}
        lost = [probe["host"] for probe in probes if probe["failed"] and _are_shared(hidden)]
        ports.update(dict.fromkeys(lost, configured_ports(hidden)))
        seen = behind({"ports": ports, "idle": []}, store, probes, [end for node in shown for end in _entries(node)])
        return {**store, **seen, "shown": [node.name for node in shown]}
    if relayed:
        return {"shown": names}
    fence = (store.get("record") or {}).get("fence")
    if fence and not asked.procedure.may_fence and not asked.is_lost and _are_pooled(store, hidden, asked):
        return {**store, **_fenced(store, fence["new"], asked), "shown": names}
    failed = [f"{probe['host']} could not be looked at: {probe['failed']}." for probe in probes if probe["failed"]]
    return {"astray": bool(shown), "closed": closed, "view": {**store["view"], "unseen": failed}}


def _resumed(store: StoreLook, pooler: Pooler, probes: Sequence[HostProbe], asked: Asked) -> SeenSessions:
    """The view of an unfinished run. Its nodes may be down, and show their route no more."""
    seen = behind(pooler, store, probes, [])
    if pooler["idle"] and not asks_for_fence(store):
        seen["view"]["unseen"] = [_NO_POOLER_SEEN]
    try:
        return {**seen, **listed(_read(store, pooler["consoles"], asked), store)} if "consoles" in pooler else seen
    except Refusal as refusal:
        return {**seen, "view": {**seen["view"], "unseen": [refusal.found]}}


def _by_their_lists(store: StoreLook, hidden: Sequence[Node], asked: Asked) -> SeenSessions | None:
    """The view by the consoles at the nodes' servers, if these list the nodes, and lead to this database.

    Of several poolers behind one address only one answers, and lists only its share of the nodes' connections.
    """
    servers = sorted({(host, port) for node in hidden for host, port in node.store_servers if host})
    if not servers or not all(_is_reached_alike(node, asked) for node in hidden):
        return None
    named = [joined(host, port) for host, port in servers]
    consoles = _read(store, named, asked)
    theirs = named_like_nodes([one for console in consoles for one in console.clients], store["view"]["names"])
    pids = {one["pid"] for one in (*store["sessions"], *store["ignored"])}
    leads_here = any(one.pids & pids for one in consoles) or all(
        _takes_our_route(store, node, asked) for node in hidden
    )
    if not leads_here or len(theirs) <= _SHARE * sum(len(connections(node)) for node in hidden):
        return None
    pooler: Pooler = {"ports": {}, "idle": [], "consoles": named}
    return {**behind(pooler, store, [], []), **listed(consoles, store)}


def _read(store: StoreLook, servers: Sequence[str], asked: Asked) -> list[Console]:
    return [asked.console(asked.kvs, server, store["identity"]["database"]) for server in servers]


def _fenced(store: StoreLook, new: str, asked: Asked) -> SeenSessions:
    """The view behind a fence. Whoever has the ``new`` login has a configuration for TimeLock."""
    return behind({"ports": {}, "idle": [{"user": new}, {"user": asked.kvs["user"], "application": ""}]}, store, [], [])


def _names(nodes: Sequence[Node], kvs: Kvs) -> list[SessionName]:
    """The ``user`` of the nodes' sessions, and how their ``application`` begins. A forgotten one may set no name."""
    users = {node.config.get("login") or kvs.get("service_user") or kvs["user"] for node in nodes if node.config}
    applications = {DRIVERS_NAME, *map(application_of, nodes)}
    return [{"user": user, "application": name} for user in sorted(users) for name in sorted(applications)]


def end_of(session: Session) -> End:
    return session["address"], session["port"]


def local_ends_of(*nodes: Node) -> set[End]:
    """The local ends of the connections of these nodes."""
    return {split(pair["local"]) for node in nodes for pair in node.process.sockets}


def not_among(sessions: Iterable[Session], nodes: Iterable[Node], store: StoreLook) -> list[Node]:
    """The ``nodes`` that the ``sessions`` of ``store`` do not show by their own sockets."""
    told = set(map(end_of, sessions))
    ports = {split(end)[1] for end in store.get("server", {}).get("straight", ())}

    def is_shown(node: Node) -> bool:
        leading_to = [split(pair["remote"])[1] for pair in node.process.sockets if split(pair["local"]) in told]
        is_no_chance = len(leading_to) >= min(_BEYOND_CHANCE, len(connections(node)) / 2)
        return any(port in ports or is_no_chance for port in leading_to)

    return [node for node in nodes if not is_shown(node)]


def is_newer(session: Session, node: Node, store: StoreLook) -> bool:
    """Whether ``session`` may have begun after the probe at ``node``: a pool opens connections at any time."""
    looked, told = node.facts.get("taken"), store.get("server", {}).get("taken")
    age = told["boot"] - looked["boot"] if looked and told and looked["boot_id"] == told["boot_id"] else _UNKNOWN_AGE
    return (session.get("seconds") or 0.0) < age


def application_of(node: Node) -> str:
    """How the application name of its sessions begins."""
    way = node.config.get("way")
    return way.get("application", DRIVERS_NAME) if way else DRIVERS_NAME


def configured_ports(nodes: Sequence[Node]) -> list[int]:
    """The database's ports, as the configuration of the ``nodes`` has them."""
    return sorted({port for node in nodes for _host, port in node.store_servers})


def connections(node: Node) -> list[Ends]:
    """The node's connections to a port of its configuration."""
    ports = configured_ports([node])
    return [pair for pair in node.process.sockets if split(pair["remote"])[1] in ports]


def _entries(node: Node) -> list[str]:
    return sorted({pair["remote"] for pair in connections(node)})


def _leads_to(endpoints: Sequence[str], node: Node, asked: Asked) -> bool:
    """Whether the node has connections, all to ``endpoints`` as the collection knows them, and to the same database."""
    way = node.config.get("way")
    same = not way or way.get("database") in (None, asked.kvs["database"])
    return same and _connects_only_to(endpoints, node, asked)


def _connects_only_to(endpoints: Sequence[str], node: Node, asked: Asked) -> bool:
    return _is_reached_alike(node, asked) and set(_entries(node)) <= set(endpoints)


def _is_reached_alike(node: Node, asked: Asked) -> bool:
    """Whether the node has connections, and to addresses that mean the same to the collection."""
    entries = _entries(node)
    return bool(entries) and (node.name in asked.local or not any(is_loopback(split(end)[0]) for end in entries))


def _takes_our_route(store: StoreLook, node: Node, asked: Asked) -> bool:
    return _leads_to(store["server"]["entries"], node, asked)


def _goes_straight(store: StoreLook, node: Node, asked: Asked) -> bool:
    """Whether each connection of the node is a session of its own at the server, in whichever database."""
    return _connects_only_to(store["server"]["straight"], node, asked)


def _is_relayed(store: StoreLook, nodes: Sequence[Node], hidden: Sequence[Node], asked: Asked) -> bool:
    """Whether the database shows the sessions of the ``hidden`` ones among ``nodes`` under other addresses.

    If these were somebody else's, they would outlast the nodes, and the probe after the stop would find them.
    """
    ends = local_ends_of(*nodes)
    named = named_like_nodes(store["sessions"], store["view"]["names"])
    theirs = [one for one in named if one["port"] is not None and end_of(one) not in ends]
    return len(theirs) >= len(hidden) and all(_leads_to(store["server"]["straight"], node, asked) for node in hidden)


def _are_pooled(store: StoreLook, hidden: Sequence[Node], asked: Asked) -> bool:
    has_sessions = bool(named_like_nodes(store["sessions"], store["view"]["names"]))
    return has_sessions or all(_takes_our_route(store, node, asked) for node in hidden)


def _is_left_to_the_fence(store: StoreLook, hidden: Sequence[Node], asked: Asked) -> bool:
    """Whether a fence is asked for, and each node has tried its new login.

    The fence's own checks refuse unless that login arrives in this database as itself. Then the old one does so too,
    and is shut out behind the pooler as anywhere. No pod can try a login: there the old one must have a session.
    """
    trials = [node.facts.get("login_tried") for node in hidden if not node.workload]
    wanted = will_be_fenced(store, asked.procedure)
    if wanted and len(trials) < len(hidden):
        wanted = any(one["user"] == store["fence"]["old"] for one in store["sessions"])
    return wanted and all(one and (one.get("sessions") or one.get("denied")) for one in trials)


def _poolers(store: StoreLook, hidden: Sequence[Node], probes: Sequence[HostProbe]) -> list[PoolerHost]:
    """The hosts of the nodes' poolers.

    A pooler counts if it shows a node, or has a session in the database. Its twin on another host counts too: a
    forgotten node may have got that one, and be idle.
    """
    named = set(configured_ports(hidden))
    found = []
    for probe in (probe for probe in probes if not probe["failed"]):
        candidates = [one for one in probe["servers"] if one["program"] in _PROGRAMS or set(one["ports"]) & named]
        holding = [one for one in candidates if _holds_any(one, probe, store["sessions"], store)]
        ports = {port for one in holding for port in one["ports"]}
        listening = {port for _address, port in map(split, probe["listening"])}
        for port in listening & named.union(*(one["ports"] for one in candidates)):
            is_twin = port in named and _are_shared(hidden)
            if is_twin or any(_shows(PoolerHost(probe, [port]), node) for node in hidden):
                ports.add(port)
        found += [PoolerHost(probe, sorted(ports))] if ports else []
    return found


def _are_shared(hidden: Sequence[Node]) -> bool:
    """Whether the nodes' pooler is on another host than their own."""
    return any(not is_loopback(split(end)[0]) for node in hidden for end in _entries(node))


def _holds_any(process: Listener, probe: HostProbe, sessions: Sequence[Session], store: StoreLook) -> bool:
    return any(is_held_by(process, probe, one, store["server"]) for one in sessions)


def _has_their_session(store: StoreLook, poolers: Sequence[PoolerHost]) -> bool:
    """Whether one of the ``poolers`` has a session with the nodes' login or application name: it may change either."""
    names = store["view"]["names"]
    theirs = [one for one in store["sessions"] if any(one.items() & name.items() for name in names)]
    return any(_holds_any(one, host.probe, theirs, store) for host in poolers for one in host.processes)


def _shows(host: PoolerHost, node: Node) -> bool:
    """Whether the node is among the pooler's clients. In the loopback network, one equal port may be chance."""
    clients = set(map(end_of, host.clients))
    own = [split(pair["local"]) for pair in (connections(node) if configured_ports([node]) else node.process.sockets)]
    shown = [end for end in own if end in clients]
    looped = [end for end in own if is_loopback(end[0])]
    return any(end not in looped for end in shown) or (bool(shown) and 2 * len(shown) >= len(looped))
