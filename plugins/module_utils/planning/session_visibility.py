# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the sessions at a store show the service's nodes now, and no other clients.

The same look must later prove that no client is left.
"""

from __future__ import annotations

from typing import Callable, Mapping

from ..addresses import AddressSet, Endpoints, split
from ..cluster_sessions import HOSTS, NODES, STORE, strangers, words
from ..refusal import Refusal
from .facts import MIGRATE, MOVES, Course, Node, Service

_LOCALHOST = ("127.0.0.1", "::1")
"""Every host has these addresses, so they identify no client."""


def clients_of(services: Mapping, stores: Mapping, kept: Mapping | None) -> dict:
    """The ``store``, ``keyspace`` and node ``addresses`` of each service that may share its store with others.

    ``services`` has the nodes by service. ``store`` has the store's addresses, or None if the store is unknown.
    ``keyspace`` comes from the configuration. The ``kept`` plan may supply a service that was not inspected now. The
    result is empty if every store tells its sessions apart itself.
    """
    views = {name: (stores.get(name) or {}).get("view") for name in services}
    if not any(view and view["kind"] != STORE for view in views.values()):
        return {}
    clients = {}
    for name, nodes in services.items():
        config = next((node.config for node in nodes if node.config), None)
        then = {} if config else _seen_then(kept, name)
        view = views[name] or then.get("view")
        if not (view and view["kind"] == STORE):
            clients[name] = {
                "store": view and view["addresses"],
                "keyspace": ((config or {}).get("shared", {}).get("kvs") or {}).get("keyspace"),
                "addresses": sorted(set(then.get("addresses", [])).union(*map(_addresses, nodes))),
            }
    return clients


def _seen_then(kept: Mapping | None, name: str) -> dict:
    """The ``view`` of a service's store and its ``addresses``, as the ``kept`` plan has them, if it does."""
    services = (kept or {}).get("services")
    before = services.get(name) if isinstance(services, dict) else None
    view, addresses = map(before.get, ("view", "addresses")) if isinstance(before, dict) else (None, None)
    if not isinstance(view, dict) or not isinstance(view.get("kind"), str) or not _texts(view.get("addresses")):
        return {}
    return {"view": view, "addresses": addresses if _texts(addresses) else []}


def _texts(value: object) -> bool:
    return isinstance(value, list) and all(isinstance(each, str) for each in value)


def other_clients(clients: Mapping, service: str) -> dict:
    """The addresses of the services that may use the store of ``service`` as well, by their names."""
    own = clients.get(service, {}).get("store")
    return {
        name: one["addresses"]
        for name, one in clients.items()
        if name != service and (own is None or one["store"] is None or set(own) & set(one["store"]))
    }


def unidentified(clients: Mapping, service: str) -> list:
    """The other clients of the store that may be ``service`` under another name.

    Their store was not read, and their keyspace is not known to differ.
    """
    if service not in clients:
        return []
    own = clients[service]["keyspace"]
    unread = [name for name in other_clients(clients, service) if clients[name]["store"] is None]
    return [name for name in unread if not own or clients[name]["keyspace"] in (None, own)]


def overlooked(view: Mapping | None, names: list) -> str | None:
    """A note that a ``view`` of only the service's own hosts cannot see the unidentified services ``names``."""
    if not names or (view or {}).get("kind") != NODES:
        return None
    return (
        f"nobody has read which keyspace {', '.join(names)} uses, and without cassandra_nodes nobody sees whether it"
        " has a session: see a plan of all services"
    )


def _addresses(node: Node) -> set:
    """The source addresses of a node's connections, or its inventory addresses if it has no connection."""
    found = {split(pair["local"])[0] for pair in node.process.sockets} - set(_LOCALHOST)
    return found or set(node.addresses) - set(_LOCALHOST)


def sessions(service: Service, course: Course) -> list:
    """Refusals where the store's sessions cannot prove later that the nodes have gone, or show a stranger now.

    The operator can accept a missing proof, but not an unknown client.
    """
    if not service.whole or "sessions" not in service.store:
        return []
    found = [service.request.unless_accepted(refusal) for refusal in _unprovable(service, course)]
    return found + _strange(service, course) + _others_at_store(service, course)


_NEW_SECONDS = 60.0
"""A pool opens connections at any time, so a node's sessions may be newer than the look at the node."""


def _others_at_store(service: Service, course: Course) -> list:
    """A note on sessions that belong to no node, if the store reports its sessions itself.

    They end the run only if they are still there once the nodes have stopped.
    """
    if not course.stop or course.todo not in MOVES or _kind(service) != STORE:
        return []
    sockets = {split(pair["local"]) for node in _running(service) for pair in node.process.sockets}
    own = {address for address, _port in sockets}
    others = [
        f"{one['user']} ({one['application'] or 'no name'}) from {one['address'] or 'an unknown address'}"
        f"{'' if one['port'] in (None, -1) else ' port ' + str(one['port'])} since {one.get('since') or '?'}"
        for one in service.store["sessions"]
        if (one["address"], one["port"]) not in sockets
        and not (one["address"] in own and (one.get("seconds") or 0.0) < _NEW_SECONDS)
    ]
    if not others:
        return []
    shown = "; ".join(others[:5]) + (f"; and {len(others) - 5} more" if len(others) > 5 else "")
    return [
        f"other clients use the store, and must disconnect before the outage: {shown}. Is a node of the service missing"
        " in the inventory?"
    ]


def _kind(service: Service) -> str:
    """Where the sessions are seen: by the store itself, on its hosts, or on the service's own."""
    return service.store["view"]["kind"]


def _unprovable(service: Service, course: Course) -> list:
    starting = [node.name for node in service.nodes if node.may_be_starting]
    hidden = [name for name in blind(service) if name in course.watched and name not in starting]
    kind = _kind(service)
    found = [Refusal("probe-blind", _BLIND[kind].format(", ".join(hidden)), _SHOW_IT[kind])] if hidden else []
    if not course.stop or _kind(service) == STORE:
        return found
    unseen = service.store["view"]["unseen"]
    if unseen:
        found.append(Refusal("proof-missing", " ".join(unseen), _LOOK_THERE))
    doubtful = [f"{name}: {why}" for name, why in _doubtful(service).items() if name in course.stop]
    if doubtful:
        said = f"Once stopped, these nodes cannot be told from others: {'; '.join(doubtful)}."
        found.append(Refusal("proof-missing", said, _TELL_APART))
    nameless = _connected_unidentified(service)
    if nameless:
        who = ", ".join(nameless)
        said = f"{who} has sessions at the same store, and nobody has read that its keyspace is another one."
        found.append(Refusal("proof-missing", said, _IDENTIFY.format(who)))
    return found


def _strange(service: Service, course: Course) -> list:
    """A refusal for sessions of clients that the inventory does not know."""
    if not course.stop or _kind(service) == STORE:
        return []
    known = set().union(*service.request.other_clients.values(), *map(_own_addresses(service), _running(service)))
    unknown = strangers(service.store["sessions"], AddressSet(list(service.request.known_clients)))
    unknown = [session for session in unknown if session["address"] not in known]
    if not unknown:
        return []
    found = f"The store has sessions of clients that the inventory does not know: {words(unknown)}."
    return [Refusal("kvs-session-open", found)]


def _running(service: Service) -> list:
    return [node for node in service.nodes if node.running]


def _endpoints(service: Service) -> Endpoints:
    """The endpoints that the store's clients connect to."""
    return Endpoints(service.store["view"]["addresses"], service.store["view"]["ports"])


def _own_addresses(service: Service) -> Callable[[Node], set]:
    """Gives the addresses from which a node is connected to the store."""
    endpoints = _endpoints(service)
    return lambda node: {split(pair["local"])[0] for pair in node.process.sockets if pair["remote"] in endpoints}


def blind(service: Service) -> list:
    """The running nodes that are missing from the view of the store's sessions; empty without a view."""
    if not service.whole or "sessions" not in service.store:
        return []
    nodes, endpoints = _running(service), _endpoints(service)
    if _kind(service) == NODES:
        return [node.name for node in nodes if not _leading_to(endpoints, node.process.connected)]
    seen = {(one["address"], one["port"]) for one in service.store["sessions"]}
    if _kind(service) == STORE:
        return [node.name for node in nodes if not {split(pair["local"]) for pair in node.process.sockets} & seen]
    return [node.name for node in nodes if not _is_shown(node, endpoints, seen)]


def _leading_to(endpoints: Endpoints, remotes: tuple) -> list:
    return [remote for remote in remotes if remote in endpoints]


def _is_shown(node: Node, endpoints: Endpoints, seen: set) -> bool:
    """Whether each store host that ``node`` is connected to shows at least one of those connections."""
    shown: dict = {}
    for pair in node.process.sockets:
        if pair["remote"] in endpoints:
            server = split(pair["remote"])[0]
            shown[server] = shown.get(server, False) or split(pair["local"]) in seen
    return bool(shown) and all(shown.values())


def _doubtful(service: Service) -> dict:
    """The nodes whose connections cannot be told from those of others, and why, as the end of a sentence."""
    if _kind(service) == STORE:
        return {}
    nodes, endpoints = _running(service), _endpoints(service)
    if _kind(service) == NODES:
        others = {node.name: _leading_to(endpoints, node.process.connected_others) for node in nodes}
        return {
            name: f"another process on its host is connected to {', '.join(found)}"
            for name, found in others.items()
            if found
        }
    known, addresses_of = AddressSet(list(service.request.known_clients)), _own_addresses(service)
    found = {}
    for node in nodes:
        for address in sorted(addresses_of(node)):
            sharing = [name for name, addresses in service.request.other_clients.items() if address in addresses]
            if sharing:
                found[node.name] = f"it connects from {address}, which is an address of {', '.join(sharing)} too"
            elif address in known:
                found[node.name] = f"it connects from {address}, which is said to be another client's"
    return found


def _not_identified(service: Service) -> list:
    """The services that may be this one under another name.

    An unfinished run has checked this before it invalidated the store. If a service leaves TimeLock or its namespace,
    the counter shows whether other clients use it.
    """
    weighed = service.record.unfinished and service.invalidated
    return [] if weighed or service.request.direction != MIGRATE else list(service.request.unidentified)


def _connected_unidentified(service: Service) -> list:
    own = set().union(*map(_own_addresses(service), _running(service)))
    unknown = strangers(service.store["sessions"], AddressSet(list(service.request.known_clients)))
    seen = {session["address"] for session in unknown} - own
    return [name for name in _not_identified(service) if seen & set(service.request.other_clients[name])]


def known_clients(service: Service) -> list:
    """The client addresses that are known or accepted not to belong to this service."""
    doubtful = [] if service.request.accept_unproven else _not_identified(service)
    others = service.request.other_clients
    known = (addresses for name, addresses in others.items() if name not in doubtful)
    return sorted({*service.request.known_clients}.union(*known))


def seen_by(service: Service) -> dict:
    """For each node, which probes see it now; ``sessions`` is the store's view."""
    if "sessions" not in service.store or not service.whole:
        return {}
    hidden = {*blind(service), *_doubtful(service)}
    return {
        node.name: {"process": node.running, "sessions": node.running and node.name not in hidden}
        for node in service.nodes
    }


def sessions_seen(service: Service) -> list:
    """The nodes that have a session at the store, or had one before an unfinished run stopped them."""
    earlier = service.record.get("sessions_seen", []) if service.record.unfinished else []
    now = [name for name, proof in seen_by(service).items() if proof["sessions"]]
    return [name for name in service.names if name in now or name in earlier]


_IDENTIFY = (
    "Mend what the plan says of {0}. Where --limit leaves it out, make a plan of all services (plan.yml with"
    " timelock_plan_file), and apply that one. Or vouch for it: for the group of the service that is refused here, name"
    " the addresses of the nodes of {0} in timelock_kvs_known_clients, or accept it with timelock_accept_unproven."
)
_LOOK_THERE = (
    "Put every host of the cluster into cassandra_nodes, and make it reachable for Ansible. Where that cannot be,"
    " timelock_accept_unproven takes the reason for going without."
)
_TELL_APART = (
    "Give the nodes addresses of their own, stop the other process, or take their addresses out of"
    " timelock_kvs_known_clients. Where that cannot be, timelock_accept_unproven takes the reason for going without."
)
_SHOW_IT = {
    STORE: "Give the address of the database itself, not of a pooler, with hosts and port in atlasdb_kvs_overrides.",
    HOSTS: "Put the machines on which Cassandra itself runs into cassandra_nodes, and correct the store's address.",
    NODES: "Correct the store's address, or name Cassandra's hosts in cassandra_nodes.",
}
_BLIND = {
    STORE: "The store shows no session of {0}: it is not the one that they use, or a pooler hides them.",
    HOSTS: "The store's hosts do not show the connections of {0}: something between them hides whose they are.",
    NODES: "The host of {0} shows no connection of it to the store: it uses another one, or a network namespace of its"
    " own.",
}
