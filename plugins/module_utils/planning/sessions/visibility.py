# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the sessions at a store show the service's nodes now, and no other clients.

The same probe must later prove that no client is left.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Callable, Mapping

from ...addresses import AddressSet, Endpoints, split
from ...findings import Finding, note
from ...refusal import Refusal
from ...stores.clients.poolers import GROUP, is_loopback, ports_of, without_spare_poolers
from ...stores.clients.sessions import HOSTS, NODES, STORE, View, strangers
from ...stores.interface import IDLE_SESSIONS
from ...stores.session_names import Session, describe_sessions
from ..course import MOVES, Course
from ..facts import Findings, Service
from ..nodes import Node
from ..plan_file import KeptPlan, kept_service
from ..service_plan import Seen, ServicePlan, StoreClient
from ..store_look import Stores, asks_for_fence, replication_of
from . import spare_poolers
from .others import at_the_database, check_no_node_is_ignored, is_postgres, note_ignored_sessions, note_other_sessions
from .pods import addresses_of_pods, shows_each_pod
from .route import End, end_of, not_among

_LOCALHOST = ("127.0.0.1", "::1")
"""Every host has these addresses, so they identify no client."""


def clients_of(services: Mapping[str, Sequence[Node]], stores: Stores, kept: KeptPlan | None) -> dict[str, StoreClient]:
    """Each service that may share its store with others; none if every store tells its sessions apart itself.

    ``services`` has the nodes by service. The ``kept`` plan may supply a service that was not inspected now.
    """
    views = {name: (stores.get(name) or {}).get("view") for name in services}
    if not any(view and view["kind"] != STORE for view in views.values()):
        return {}
    clients: dict[str, StoreClient] = {}
    for name, nodes in services.items():
        config = next((node.config for node in nodes if node.config), None)
        view_then, addresses_then = (None, []) if config else _seen_then(kept, name)
        view = views[name] or view_then
        if not (view and view["kind"] == STORE):
            clients[name] = {
                "store": view["addresses"] if view else None,
                "keyspace": (config["shared"].get("kvs") or {}).get("keyspace") if config else None,
                "addresses": sorted(set(addresses_then).union(*map(_addresses, nodes))),
            }
    return clients


def _seen_then(kept: KeptPlan | None, name: str) -> tuple[View | None, Sequence[str]]:
    """The view of a service's store and the addresses of its nodes, as the ``kept`` plan has them, if it does."""
    then = ServicePlan.of(kept_service(kept, name))
    view = then.view
    if not isinstance(view, dict) or not isinstance(view.get("kind"), str) or not _texts(view.get("addresses")):
        return None, []
    return view, then.addresses if _texts(then.addresses) else []


def _texts(value: object) -> bool:
    return isinstance(value, list) and all(isinstance(each, str) for each in value)


def other_clients(clients: Mapping[str, StoreClient], service: str) -> dict[str, list[str]]:
    """The addresses of the services that may use the store of ``service`` as well, by their names."""
    own = clients[service]["store"] if service in clients else None
    return {
        name: one["addresses"]
        for name, one in clients.items()
        if name != service and (own is None or one["store"] is None or set(own) & set(one["store"]))
    }


def unidentified_clients(clients: Mapping[str, StoreClient], service: str) -> list[str]:
    """The other clients of the store that may be ``service`` under another name.

    Their store was not read, and their keyspace is not known to differ.
    """
    if service not in clients:
        return []
    own = clients[service]["keyspace"]
    unread = [name for name in other_clients(clients, service) if clients[name]["store"] is None]
    return [name for name in unread if not own or clients[name]["keyspace"] in (None, own)]


def note_overlooked_clients(view: View, names: list[str]) -> Finding | None:
    """A note that a ``view`` of only the service's own hosts cannot see the unidentified services ``names``."""
    if not names or view.get("kind") != NODES:
        return None
    return note(
        f"nobody has read which keyspace {', '.join(names)} uses, and without cassandra_nodes nobody sees whether it"
        " has a session: see a plan of all services"
    )


def _addresses(node: Node) -> set[str]:
    """The source addresses of a node's connections, or its inventory addresses if it has no connection."""
    found = {split(pair["local"])[0] for pair in node.process.sockets} - set(_LOCALHOST)
    if node.workload:
        return found.union(*addresses_of_pods(node))
    return found or set(node.addresses) - set(_LOCALHOST)


def check_sessions_visible(service: Service, course: Course) -> Findings:
    """Refusals where the store's sessions cannot prove later that the nodes have gone, or show a stranger now.

    The operator can accept a missing proof, but not an unknown client.
    """
    if not service.whole or "sessions" not in service.store:
        return []
    hiding = check_no_node_is_ignored(service) if course.stop and course.todo in MOVES else None
    # Away from TimeLock, a namespace that stays idle shows that no client is left, whatever the store hides.
    hard = [hiding] if hiding and service.request.procedure.starts_embedded else []
    unprovable = _unprovable(service, course) if not hiding else [] if hard else [hiding]
    notes = (_behind, note_other_sessions, note_ignored_sessions, spare_poolers.note_spare_poolers)
    found = [*hard, *map(service.request.unless_accepted, unprovable), *_strange(service, course)]
    return [*found, *(finding for check in notes for finding in check(service, course))]


def _behind(service: Service, course: Course) -> list[Finding]:
    """A note on what proves that no client is left, if the database does not show the nodes' own connections."""
    if not course.stop or course.todo not in MOVES or not service.store.get("shown"):
        return []
    pooler = without_spare_poolers(service.store["view"].get("pooler"))
    if not pooler:
        found = "the database shows the nodes under another address, with a session for each of their connections"
        return [note(found)]
    if "consoles" in pooler:
        return [note(f"behind a pooler: its clients are looked for in its list at {', '.join(pooler['consoles'])}")]
    if pooler["ports"]:
        return [note(f"behind a pooler: its clients are looked for on {', '.join(pooler['ports'])}")]
    if service.request.procedure.may_fence:
        return [note("behind a pooler: its clients are not looked for, since the fence shuts them all out")]
    return [
        note(
            "behind a pooler: its clients are not looked for, and only a namespace that stays quiet for"
            f" timelock_idle_seconds shows that none is left. With its hosts in {GROUP} they would be"
        )
    ]


def _kind(service: Service) -> str:
    """Where the sessions are seen: by the store itself, on its hosts, or on the service's own."""
    return service.store["view"]["kind"]


def _unprovable(service: Service, course: Course) -> list[Refusal]:
    # Another check judges a node that does not serve.
    idle = [
        node.name for node in service.nodes if node.may_be_starting or (node.is_down and not service.must_be_healthy)
    ]
    hidden = [name for name in nodes_without_session(service) if name in course.watched and name not in idle]
    found = [_not_shown(service, hidden)] if hidden else []
    pooled = "pooler" in service.store["view"]
    if not course.stop or (_kind(service) == STORE and not pooled):
        return found
    unseen = service.store["view"]["unseen"]
    if unseen:
        found.append(Refusal("proof-missing", " ".join(unseen), _probe_there(service)))
    doubtful = [f"{name}: {why}" for name, why in _doubtful(service).items() if name in course.stop]
    if doubtful:
        said = f"Once stopped, these nodes cannot be told from others: {'; '.join(doubtful)}."
        found.append(Refusal("proof-missing", said, _FENCE_IT if pooled else _TELL_APART))
    nameless = _connected_unidentified(service)
    if nameless:
        who = ", ".join(nameless)
        where, own = ("pooler", "database") if pooled else ("store", "keyspace")
        said = f"{who} has sessions at the same {where}, and the plan could not check that it uses another {own}."
        found.append(Refusal("proof-missing", said, _IDENTIFY.format(who)))
    return found


def _probe_there(service: Service) -> str:
    pooler, unanswered = service.store["view"].get("pooler"), service.store.get("unanswered")
    if pooler is None:
        return _LOOK_THERE
    if unanswered:
        do = unanswered.do if unanswered.code == "kvs-denied" else _ASK_THE_SPARE
        return f"{do} {_OR_A_FENCE}" if service.request.procedure.may_fence else do
    return _LOOK_AT_POOLERS if ports_of(pooler) else "Make that as it was when the unfinished run began."


def _not_shown(service: Service, hidden: list[str]) -> Refusal:
    """The refusal for nodes that are missing from the view, with the one thing that would show them."""
    who, kind = ", ".join(hidden), STORE if is_postgres(service) else _kind(service)
    entries = sorted({end for name in hidden for end in service.store.get("through", {}).get(name, [])})
    ending = [one for one in replication_of(service.store) if one.concerns == IDLE_SESSIONS]
    if ending and not entries:
        return Refusal("probe-blind", f"The store shows no session of {who}. {ending[0].found}", ending[0].do)
    if any(node.workload for node in service.nodes if node.name in hidden):
        return _pods_not_shown(service, who, kind)
    if not entries:
        return Refusal("probe-blind", _BLIND[kind].format(who), _SHOW_IT[kind])
    found = f"The store shows no session of {who}: they connect to {', '.join(entries)}"
    if service.store["astray"]:
        return Refusal("probe-blind", f"{found}, where a pooler has no session of theirs in this database.", _SAME_WAY)
    found += ", where a pooler or proxy hides whose session is whose."
    found = " ".join([found, *service.store["view"]["unseen"]])
    do = _NAME_THE_POOLER.format(who if any(is_loopback(split(end)[0]) for end in entries) else "each of its hosts")
    closed = service.store.get("closed")
    if closed:
        found, do = f"{found} {closed.found}", f"{closed.do} Or {do[0].lower()}{do[1:]}"
    may_fence = service.request.procedure.may_fence and not service.store.get("fence")
    return Refusal("probe-blind", found, f"{do} {_OR_A_FENCE}" if may_fence else do)


def _pods_not_shown(service: Service, who: str, kind: str) -> Refusal:
    if kind != NODES:
        return Refusal("probe-blind", f"The store does not show a session of each pod of {who}.", _SHOW_PODS[kind])
    found = f"Nothing can prove that no client of {who} is left: Cassandra lists none, and nobody sees a pod's sockets."
    may_fence = service.request.procedure.may_fence
    return Refusal("proof-missing", found, f"{_NAME_CASSANDRA} {_OR_FENCE_PODS if may_fence else _OR_GO_WITHOUT}")


def _strange(service: Service, course: Course) -> list[Refusal]:
    """A refusal for sessions of clients that the inventory does not know."""
    if not course.stop or is_postgres(service):
        return []
    known = set().union(*service.request.other_clients.values(), *map(_own_addresses(service), _running(service)))
    unknown = [session for session in _unknown(service) if session["address"] not in known]
    if not unknown:
        return []
    found = f"The store has sessions of clients that the inventory does not know: {describe_sessions(unknown)}."
    return [Refusal("kvs-session-open", found)]


def _unknown(service: Service) -> list[Session]:
    return strangers(service.store["sessions"], AddressSet(list(service.request.known_clients)), service.store["view"])


def _running(service: Service) -> list[Node]:
    return [node for node in service.nodes if node.running]


def _endpoints(service: Service) -> Endpoints:
    """The endpoints that the store's clients connect to."""
    return Endpoints(service.store["view"]["addresses"], service.store["view"]["ports"])


def _own_addresses(service: Service) -> Callable[[Node], set[str]]:
    """Gives the addresses from which a node is connected to the store."""
    endpoints = _endpoints(service)

    def addresses_of(node: Node) -> set[str]:
        connected = {split(pair["local"])[0] for pair in node.process.sockets if pair["remote"] in endpoints}
        return connected if is_postgres(service) else connected.union(*addresses_of_pods(node))

    return addresses_of


def nodes_without_session(service: Service) -> list[str]:
    """The running nodes that are missing from the view of the store's sessions; empty without a view."""
    if not service.whole or "sessions" not in service.store:
        return []
    nodes, endpoints = _running(service), _endpoints(service)
    if _kind(service) == NODES:
        # A pod that has ended has no connection, and a fence shuts out the pods that the run does not know.
        unfenced = [node for node in nodes if not (node.workload and asks_for_fence(service.store))]
        return [node.name for node in unfenced if not _leading_to(endpoints, node.process.connected)]
    if is_postgres(service):
        shown = [] if check_no_node_is_ignored(service) else service.store.get("shown", [])
        hidden = not_among(at_the_database(service), nodes, service.store)
        return [node.name for node in hidden if node.name not in shown]
    seen = set(map(end_of, service.store["sessions"]))
    return [
        node.name
        for node in nodes
        if not (shows_each_pod(node, service.store["sessions"]) if node.workload else _is_shown(node, endpoints, seen))
    ]


def _leading_to(endpoints: Endpoints, remotes: Sequence[str]) -> list[str]:
    return [remote for remote in remotes if remote in endpoints]


def _is_shown(node: Node, endpoints: Endpoints, seen: set[End]) -> bool:
    """Whether each store host that ``node`` is connected to shows at least one of those connections."""
    shown: dict[str, bool] = {}
    for pair in node.process.sockets:
        if pair["remote"] in endpoints:
            server = split(pair["remote"])[0]
            shown[server] = shown.get(server, False) or split(pair["local"]) in seen
    return bool(shown) and all(shown.values())


def _doubtful(service: Service) -> dict[str, str]:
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


def _not_identified(service: Service) -> list[str]:
    """The services that may be this one under another name.

    An unfinished run has checked this before it invalidated the store. If a service leaves TimeLock or its namespace,
    the counter shows whether other clients use it.
    """
    weighed = service.record.unfinished and service.invalidated
    return [] if weighed or not service.request.procedure.starts_embedded else list(service.request.unidentified)


def _connected_unidentified(service: Service) -> list[str]:
    own = set().union(*map(_own_addresses(service), _running(service)))
    seen = {session["address"] for session in _unknown(service)} - own
    return [name for name in _not_identified(service) if seen & set(service.request.other_clients[name])]


def known_clients(service: Service) -> list[str]:
    """The client addresses that are known or accepted not to belong to this service."""
    doubtful = [] if service.request.accept_unproven else _not_identified(service)
    others = service.request.other_clients
    known = (addresses for name, addresses in others.items() if name not in doubtful)
    return sorted({*service.request.known_clients}.union(*known))


def probes_that_see_nodes(service: Service) -> dict[str, Seen]:
    """For each node, which probes see it now; ``sessions`` is the store's view."""
    if "sessions" not in service.store or not service.whole:
        return {}
    hidden = {*nodes_without_session(service), *_doubtful(service)}
    return {
        node.name: {"process": node.running, "sessions": node.running and node.name not in hidden}
        for node in service.nodes
    }


def sessions_seen(service: Service) -> list[str]:
    """The nodes that have a session at the store, or had one before a run stopped them.

    What a finished run saw counts only for a node that is down now. The operator's confirmation stands in for it.
    """
    recalled = [node.name for node in service.nodes if service.record.unfinished or node.is_down]
    seen, known = service.record.document.get("sessions_seen", []), service.record.document.get("nodes", [])
    # A node that a run has seen, and the record does not name, had another name in the inventory then.
    renamed = [node.name for node in service.nodes if node.obeyed_epoch and node.was_seen and node.name not in known]
    earlier = [name for name in recalled if name in seen or (name in renamed and known and set(known) <= set(seen))]
    now = [name for name, proof in probes_that_see_nodes(service).items() if proof["sessions"]]
    return [name for name in service.names if name in (*now, *earlier, *service.confirmed_down)]


def are_recalled(service: Service) -> bool:
    """Whether only a finished run has seen sessions of the nodes. Their route to the store may have changed since."""
    is_seen_now = any(proof["sessions"] for proof in probes_that_see_nodes(service).values())
    return not is_seen_now and (not service.record.unfinished or bool(service.record.document.get("sessions_recalled")))


_WITHOUT = "timelock_accept_unproven takes the reason for going without; a forgotten node may then go unnoticed."
_IDENTIFY = (
    "Fix what the plan says of {0}. Where --limit leaves it out, make a plan of all services (timelock_plan_file), and"
    " apply that one. Or vouch for it, which proves nothing: for the group of the service that"
    " is refused here, name the addresses of the nodes of {0} in timelock_kvs_known_clients, or accept it with"
    " timelock_accept_unproven."
)
_LOOK_THERE = (
    "Put every host of the cluster into cassandra_nodes, and make it reachable for Ansible. Where that cannot be,"
    f" {_WITHOUT}"
)
_TELL_APART = (
    "Give the nodes addresses of their own, stop the other process, or take their addresses out of"
    f" timelock_kvs_known_clients. Where that cannot be, {_WITHOUT}"
)
_OR_A_FENCE = "Where that cannot be, put up a fence (atlasdb_kvs_new_login), which needs no check of the pooler."
_NAME_THE_POOLER = f"Put {{0}} into the group {GROUP}, with a login that becomes root."
_LOOK_AT_POOLERS = f"Have every host of the pooler in {GROUP}, reachable, and with ansible_become. {_OR_A_FENCE}"
_ASK_THE_SPARE = (
    f"If that pooler is gone, take it out of {spare_poolers.VARIABLE}. Otherwise let the collection's login read its"
    f" list, or put its host into the group {GROUP}."
)
_FENCE_IT = f"Take the nodes' addresses out of timelock_kvs_known_clients, or give them their own. {_OR_A_FENCE}"
_SHOW_PODS = {
    STORE: "See that every pod is ready, and that atlasdb_kvs_overrides names their database, with a login that has"
    " pg_read_all_stats. If a pooler or a translation of addresses hides the pods, put up a fence"
    " (atlasdb_kvs_new_login).",
    HOSTS: "See that every pod is ready, and that the store's address is that of their cluster. If a translation of"
    " addresses hides the pods, put up a fence (atlasdb_kvs_new_login), and take its hosts out of cassandra_nodes.",
}
_NAME_CASSANDRA = "Put Cassandra's hosts into the group cassandra_nodes."
_OR_FENCE_PODS = "Or put up a fence (atlasdb_kvs_new_login)."
_OR_GO_WITHOUT = f"Where that cannot be, {_WITHOUT}"
_SAME_WAY = (
    "Correct hosts, port and database in atlasdb_kvs_overrides, or leave them out: then the collection connects as the"
    " nodes do."
)
_SHOW_IT = {
    STORE: "Correct hosts, port and database in atlasdb_kvs_overrides. If they are right, and it names another user,"
    " GRANT pg_read_all_stats to that one.",
    HOSTS: "Put the machines on which Cassandra itself runs into cassandra_nodes, and correct the store's address.",
    NODES: "Correct the store's address, or name Cassandra's hosts in cassandra_nodes.",
}
_BLIND = {
    STORE: "The store shows no session of {0}: it is not the one that they use, or the login does not see their"
    " addresses.",
    HOSTS: "The store's hosts do not show the connections of {0}: something between them hides whose they are.",
    NODES: "The host of {0} shows no connection of it to the store: it uses another one, or a network namespace of its"
    " own.",
}
