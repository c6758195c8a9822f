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

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from ...addresses import joined, split
from ...client_config.service_route import DRIVERS_NAME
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
from ...stores.clients.sessions import behind, listed
from ...stores.session_names import Session
from ..course import MIGRATE
from ..nodes import Node
from ..on_record import OnRecord
from ..store_look import asks_for_fence
from .pods import sockets_of_pods, with_sockets

_PROGRAMS = (PGBOUNCER, "haproxy")
"""These count as poolers on any port. Another program counts on a port that the nodes' configuration names."""

_UNKNOWN_AGE = 60.0
_SHARE = 0.75
"""A list has more than this share of the nodes' connections. Not all: a pool may have closed some since the probe."""

_NO_POOLER_SEEN = "The unfinished run left the clients behind a pooler to its fence, and there is no fence any more."


class Asked(NamedTuple):
    """The run's ``direction``, whether TimeLock ``is_lost``, the collection's ``kvs``, and the ``local`` nodes.

    These run where the collection's connections begin, so their loopback network is the collection's too. ``console``
    is as pgbouncer.read_console.
    """

    direction: str
    is_lost: bool
    kvs: Mapping
    local: Sequence[str]
    console: Callable[[Mapping, str, str], Console]


def follow_nodes_to_store(store: Mapping, nodes: Sequence[Node], probes: Sequence[HostProbe], asked: Asked) -> dict:
    """The ``sessions`` and the ``view`` of a ``store`` as the ``nodes`` reach it; nothing unless it is PostgreSQL.

    ``shown`` are the nodes that the view shows, though the database has no session of their own sockets. ``through``
    has the endpoints to which each other one connects instead of the database. ``astray`` says that a pooler shows
    them, and is not seen to lead to this database. ``closed`` is the Refusal of a PgBouncer that could list them.
    """
    if "server" not in store:
        return {}
    names = _names(nodes, asked.kvs)
    store = {**store, "view": {**store["view"], "names": names}}
    of_pods = {"pod_sockets": sockets_of_pods(store, nodes)}
    nodes = [with_sockets(node, of_pods) for node in nodes]
    told = {(one["address"], one["port"]) for one in store["sessions"]}
    hidden = [node for node in nodes if node.running and node.config and not local_ends_of(node) & told]
    probes = [probe for probe in probes if probe.get("pooler")]
    record = OnRecord(store.get("record") or {})
    pooler = (
        without_spare_poolers(record.get("pooler")) if record.unfinished and not all(map(connections, nodes)) else None
    )
    found: dict = {"sessions": store["sessions"], "view": store["view"], "shown": [], "astray": False}
    if pooler:
        found.update(_resumed(store, pooler, probes, asked), shown=[node.name for node in hidden])
    elif hidden:
        found.update(_found(store, hidden, probes, asked, _is_relayed(store, nodes, hidden, asked)))
    others = [node for node in hidden if node.name not in found["shown"] and not _goes_straight(store, node, asked)]
    return {**found, **of_pods, "through": {node.name: _entries(node) for node in others if _entries(node)}}


def _found(store: Mapping, hidden: Sequence[Node], probes: Sequence[HostProbe], asked: Asked, relayed: bool) -> dict:
    """The best view of nodes that the database does not show by their own sockets."""
    names = [node.name for node in hidden]
    if not relayed and _will_be_fenced(store, hidden, asked):
        return {**_fenced(store, store["fence"]["new"], asked), "shown": names}
    closed = None
    try:
        by_lists = None if relayed else _by_their_lists(store, hidden, asked)
        if by_lists:
            return {**by_lists, "shown": names}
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
        return {**seen, "shown": [node.name for node in shown]}
    if relayed:
        return {"shown": names}
    fence = (store.get("record") or {}).get("fence")
    if fence and asked.direction != MIGRATE and not asked.is_lost and _are_pooled(store, hidden, asked):
        return {**_fenced(store, fence["new"], asked), "shown": names}
    failed = [f"{probe['host']} could not be looked at: {probe['failed']}." for probe in probes if probe["failed"]]
    return {"astray": bool(shown), "closed": closed, "view": {**store["view"], "unseen": failed}}


def _resumed(store: Mapping, pooler: Pooler, probes: Sequence[HostProbe], asked: Asked) -> dict:
    """The view of an unfinished run. Its nodes may be down, and show their route no more."""
    seen = behind(pooler, store, probes, [])
    if pooler["idle"] and not asks_for_fence(store):
        seen["view"]["unseen"] = [_NO_POOLER_SEEN]
    try:
        return {**seen, **listed(_read(store, pooler["consoles"], asked), store)} if "consoles" in pooler else seen
    except Refusal as refusal:
        return {**seen, "view": {**seen["view"], "unseen": [refusal.found]}}


def _by_their_lists(store: Mapping, hidden: Sequence[Node], asked: Asked) -> dict | None:
    """The view by the consoles at the nodes' servers, if these list the nodes, and lead to this database.

    Of several poolers behind one address only one answers, and lists only its share of the nodes' connections.
    """
    routes = [_route(node) for node in hidden]
    servers = sorted({one for route in routes for one in zip(route.get("hosts", []), route.get("ports", [])) if one[0]})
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


def _read(store: Mapping, servers: Sequence[str], asked: Asked) -> list[Console]:
    return [asked.console(asked.kvs, server, store["identity"]["database"]) for server in servers]


def _fenced(store: Mapping, new: str, asked: Asked) -> dict:
    """The view behind a fence. Whoever has the ``new`` login has a configuration for TimeLock."""
    return behind({"ports": {}, "idle": [{"user": new}, {"user": asked.kvs["user"], "application": ""}]}, store, [], [])


def _names(nodes: Sequence[Node], kvs: Mapping) -> list[dict]:
    """The ``user`` of the nodes' sessions, and how their ``application`` begins. A forgotten one may set no name."""
    users = {node.config.get("login") or kvs.get("service_user") or kvs["user"] for node in nodes if node.config}
    applications = {DRIVERS_NAME, *(_route(node).get("application", DRIVERS_NAME) for node in nodes)}
    return [{"user": user, "application": name} for user in sorted(users) for name in sorted(applications)]


def local_ends_of(node: Node) -> set[tuple[str, int]]:
    """The local ends of a node's connections."""
    return {split(pair["local"]) for pair in node.process.sockets}


def is_newer(session: Mapping, node: Node, store: Mapping) -> bool:
    """Whether ``session`` may have begun after the probe at ``node``: a pool opens connections at any time."""
    looked, told = node.facts.get("taken"), store.get("server", {}).get("taken")
    age = told["boot"] - looked["boot"] if looked and told and looked["boot_id"] == told["boot_id"] else _UNKNOWN_AGE
    return (session.get("seconds") or 0.0) < age


def _route(node: Node) -> Mapping:
    return node.config.get("way") or {}


def configured_ports(nodes: Sequence[Node]) -> list[int]:
    """The database's ports, as the configuration of the ``nodes`` has them."""
    return sorted({port for node in nodes for port in _route(node).get("ports", [])})


def connections(node: Node) -> list[Mapping]:
    """The node's connections to a port of its configuration."""
    ports = configured_ports([node])
    return [pair for pair in node.process.sockets if split(pair["remote"])[1] in ports]


def _entries(node: Node) -> list[str]:
    return sorted({pair["remote"] for pair in connections(node)})


def _leads_to(endpoints: Sequence[str], node: Node, asked: Asked) -> bool:
    """Whether the node has connections, all to ``endpoints`` as the collection knows them, and to the same database."""
    entries, same = _entries(node), _route(node).get("database") in (None, asked.kvs["database"])
    return same and _is_reached_alike(node, asked) and set(entries) <= set(endpoints)


def _is_reached_alike(node: Node, asked: Asked) -> bool:
    """Whether the node has connections, and to addresses that mean the same to the collection."""
    entries = _entries(node)
    return bool(entries) and (node.name in asked.local or not any(is_loopback(split(end)[0]) for end in entries))


def _takes_our_route(store: Mapping, node: Node, asked: Asked) -> bool:
    return _leads_to(store["server"]["entries"], node, asked)


def _goes_straight(store: Mapping, node: Node, asked: Asked) -> bool:
    """Whether each connection of the node is a session of its own at the server, in whichever database."""
    return _leads_to(store["server"]["straight"], node, asked._replace(kvs={"database": _route(node).get("database")}))


def _is_relayed(store: Mapping, nodes: Sequence[Node], hidden: Sequence[Node], asked: Asked) -> bool:
    """Whether the database shows the sessions of the ``hidden`` ones among ``nodes`` under other addresses.

    If these were somebody else's, they would outlast the nodes, and the probe after the stop would find them.
    """
    ends = set().union(*map(local_ends_of, nodes))
    named = named_like_nodes(store["sessions"], store["view"]["names"])
    theirs = [one for one in named if one["port"] is not None and (one["address"], one["port"]) not in ends]
    return len(theirs) >= len(hidden) and all(_leads_to(store["server"]["straight"], node, asked) for node in hidden)


def _are_pooled(store: Mapping, hidden: Sequence[Node], asked: Asked) -> bool:
    has_sessions = bool(named_like_nodes(store["sessions"], store["view"]["names"]))
    return has_sessions or all(_takes_our_route(store, node, asked) for node in hidden)


def _will_be_fenced(store: Mapping, hidden: Sequence[Node], asked: Asked) -> bool:
    """Whether a fence is asked for, and each node has tried its new login.

    The fence's own checks refuse unless that login arrives in this database as itself. Then the old one does so too,
    and is shut out behind the pooler as anywhere. No pod can try a login: there the old one must have a session.
    """
    trials = [node.facts.get("login_tried") or {} for node in hidden if not node.workload]
    wanted = asks_for_fence(store) and asked.direction == MIGRATE
    if wanted and len(trials) < len(hidden):
        wanted = any(one["user"] == store["fence"]["old"] for one in store["sessions"])
    return wanted and all(one.get("sessions") or one.get("denied") for one in trials)


def _poolers(store: Mapping, hidden: Sequence[Node], probes: Sequence[HostProbe]) -> list[PoolerHost]:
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


def _holds_any(process: Listener, probe: HostProbe, sessions: Sequence[Session], store: Mapping) -> bool:
    return any(is_held_by(process, probe, one, store["server"]) for one in sessions)


def _has_their_session(store: Mapping, poolers: Sequence[PoolerHost]) -> bool:
    """Whether one of the ``poolers`` has a session with the nodes' login or application name: it may change either."""
    names = store["view"]["names"]
    theirs = [one for one in store["sessions"] if any(one.items() & name.items() for name in names)]
    return any(_holds_any(one, host.probe, theirs, store) for host in poolers for one in host.processes)


def _shows(host: PoolerHost, node: Node) -> bool:
    """Whether the node is among the pooler's clients. In the loopback network, one equal port may be chance."""
    clients = {(one["address"], one["port"]) for one in host.clients}
    own = [split(pair["local"]) for pair in (connections(node) if configured_ports([node]) else node.process.sockets)]
    shown = [end for end in own if end in clients]
    looped = [end for end in own if is_loopback(end[0])]
    return any(end not in looped for end in shown) or (bool(shown) and 2 * len(shown) >= len(looped))
