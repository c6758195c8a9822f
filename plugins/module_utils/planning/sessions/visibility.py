# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the sessions at a store show the service's nodes now, and no other clients.

The same probe must later prove that no client is left.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ... import sentences
from ...addresses import AddressSet, Endpoints, split
from ...findings import PROOF_BASIS, Finding, build_note, build_unchecked_note
from ...refusal import Refusal
from ...stores.clients.poolers import POOLER_GROUP, collect_pooler_ports, exclude_unused_poolers, is_loopback
from ...stores.clients.sessions import HOSTS, NODES, STORE, View, list_unconfirmed_gaps, strangers
from ...stores.interface import IDLE_SESSIONS
from ...stores.session_names import StoreSession, describe_sessions
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key
from ..nodes import Node
from ..plan_file import SavedPlan, get_saved_service_plan
from ..service_plan import NodeVisibility, ServicePlan, StoreClientAddresses
from ..store_snapshot import StoreSnapshots, is_login_fence_requested, list_replication_findings, will_fence_old_login
from . import spare_poolers
from .foreign_sessions import (
    check_node_sessions_not_ignored,
    is_postgres,
    list_database_sessions,
    note_ignored_sessions,
    note_other_sessions,
)
from .pods import get_all_pod_addresses, has_session_per_pod
from .route import ClientEndpoint, find_nodes_not_seen_in_sessions, get_endpoint

_LOCALHOST = ("127.0.0.1", "::1")
"""The loopback addresses, which identify no client since every host has them."""


def collect_store_clients(
    services: Mapping[str, Sequence[Node]], stores: StoreSnapshots, saved_plan: SavedPlan | None
) -> dict[str, StoreClientAddresses]:
    """Return the store, keyspace and node addresses of each service that may share its store with others.

    The result is empty if every store tells its sessions apart itself. ``services`` has the nodes by service. The
    ``saved_plan`` may supply a service that was not inspected now.
    """
    views = {name: (stores.get(name) or {}).get("view") for name in services}
    if not any(view and view["kind"] != STORE for view in views.values()):
        return {}
    clients: dict[str, StoreClientAddresses] = {}
    for name, nodes in services.items():
        config = next((node.config for node in nodes if node.config), None)
        saved_view, saved_addresses = (None, []) if config else _read_saved_session_view(saved_plan, name)
        view = views[name] or saved_view
        if not (view and view["kind"] == STORE):
            clients[name] = {
                "store": view["addresses"] if view else None,
                "keyspace": (config["shared"].get("kvs") or {}).get("keyspace") if config else None,
                "addresses": sorted(set(saved_addresses).union(*map(_get_node_addresses, nodes))),
            }
    return clients


def _read_saved_session_view(saved_plan: SavedPlan | None, name: str) -> tuple[View | None, Sequence[str]]:
    """Return from the saved plan how a service's sessions are observed, and its nodes' addresses, if valid."""
    saved = ServicePlan.from_result(get_saved_service_plan(saved_plan, name))
    view = saved.view
    if (
        not isinstance(view, dict)
        or not isinstance(view.get("kind"), str)
        or not _is_string_list(view.get("addresses"))
    ):
        return None, []
    return view, saved.addresses if _is_string_list(saved.addresses) else []


def _is_string_list(value: object) -> bool:
    return isinstance(value, list) and all(isinstance(item, str) for item in value)


class StoreNeighbours:
    """Finds the other services at a service's store, among the ``clients`` that ``collect_store_clients`` gives."""

    def __init__(self, clients: Mapping[str, StoreClientAddresses], stores: StoreSnapshots) -> None:
        self._clients = clients
        self._stores = stores
        self._positions = {name: position for position, name in enumerate(clients)}
        self._unread = [name for name, client in clients.items() if client["store"] is None]
        self._by_address = group_by_key(
            (address, name) for name, client in clients.items() for address in client["store"] or ()
        )

    def find_sharing_store(self, service: str) -> dict[str, list[str]]:
        """Return the other services that may use the same store as ``service``, each with its nodes' addresses."""
        view = (self._stores.get(service) or {}).get("view")
        if view and view["kind"] == STORE:
            return {}  # That store lists only the sessions of this service's database.

        addresses = self._clients[service]["store"] if service in self._clients else None
        if addresses is None:
            names = list(self._clients)  # Its store was not read, and may be any.
        else:
            sharing = {name for address in addresses for name in self._by_address[address]}
            names = sorted(sharing.union(self._unread), key=self._positions.__getitem__)
        return {name: self._clients[name]["addresses"] for name in names if name != service}

    def find_possible_duplicates(self, service: str) -> list[str]:
        """Return the other services at the same store that may really be ``service`` under another name.

        Their store was not read, and their keyspace is not known to differ.
        """
        if service not in self._clients:
            return []
        own = self._clients[service]["keyspace"]
        unread = [name for name in self._unread if name != service]
        return [name for name in unread if not own or self._clients[name]["keyspace"] in (None, own)]


def note_services_of_unknown_keyspace(view: View, names: list[str]) -> Finding | None:
    """Return a note that other services, whose keyspace is unknown, may have sessions that the run cannot see.

    That is so if the ``view`` has only the service's own hosts. ``names`` are the other services.
    """
    if not names or view.get("kind") != NODES:
        return None
    return build_unchecked_note(
        f"whether {', '.join(names)} uses the same keyspace, or has a session (cassandra_nodes is not set). To find "
        "out, plan all services"
    )


def _get_node_addresses(node: Node) -> set[str]:
    """Return the source addresses of a node's connections, or its inventory addresses if it has no connection."""
    sources = {split(pair["local"])[0] for pair in node.process.sockets} - set(_LOCALHOST)
    if node.workload:
        return sources | get_all_pod_addresses(node)
    return sources or set(node.addresses) - set(_LOCALHOST)


def check_sessions_visible(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a service if its nodes' database sessions cannot be observed, or an unknown client has a session.

    The sessions must later prove the nodes stopped. The operator can accept a missing proof, but not an unknown client.
    """
    if not service.all_nodes_readable or "sessions" not in service.store:
        return []
    hiding = check_node_sessions_not_ignored(service) if action_plan.stop and action_plan.todo in RUN_ACTIONS else None
    # Away from TimeLock, a namespace that stays idle shows that no client is left, whatever the store hides.
    hard = [hiding] if hiding and service.request.procedure.starts_embedded else []
    unprovable = _check_can_prove_no_client_left(service, action_plan) if not hiding else [] if hard else [hiding]
    notes = (
        _note_indirect_connection,
        _note_unchecked_pooler,
        note_other_sessions,
        note_ignored_sessions,
        spare_poolers.note_checks_of_unused_poolers,
    )
    found = [
        *hard,
        *map(service.request.refuse_unless_accepted, unprovable),
        *([] if unprovable else _check_other_hosts_are_seen(service, action_plan)),
        *([] if unprovable else spare_poolers.check_listed_poolers_were_read(service, action_plan)),
        *_refuse_unknown_clients(service, action_plan),
    ]
    return [*found, *(finding for check in notes for finding in check(service, action_plan))]


def _check_other_hosts_are_seen(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a run that sees only the nodes' own connections, unless a fence locks out every other client.

    Cassandra lists no Thrift clients, so only the sockets on its own hosts show a client elsewhere.
    """
    procedure = service.request.procedure
    has_fence = will_fence_old_login(service.store, procedure) or (
        procedure.leaves_namespace and service.record.document.get("fence")
    )
    if service.store["view"]["kind"] != NODES or has_fence or not action_plan.stop:
        return []
    if service.request.rolls_back_without_timelock:
        return []  # The service is down, and with timelock_lost the operator vouches for its other clients.
    found = f"The run cannot see whether a client of {service.name} is connected to Cassandra from another host."
    do = f"{_CASSANDRA_GROUP_ADVICE} {_OR_USE_FENCE_HINT if procedure.may_fence_old_login else _OR_ACCEPT_HINT}"
    return service.demand_proof(action_plan, Refusal("proof-missing", found, do))


def _note_indirect_connection(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Return a note on how the run proves that no client is left, if a pooler or proxy hides the nodes' connections."""
    if not action_plan.stop or action_plan.todo not in RUN_ACTIONS or not service.store.get("shown"):
        return []
    pooler = exclude_unused_poolers(service.store["view"].get("pooler"))
    if not pooler:
        found = "the nodes reach the database through NAT or a proxy. The run still sees their sessions: nothing to do"
        return [build_note(found, PROOF_BASIS)]
    if "consoles" in pooler:
        check = f"The run checks its list of clients at {', '.join(pooler['consoles'])}. No action is needed"
    elif pooler["ports"]:
        check = f"The run checks for its clients on {', '.join(pooler['ports'])}. No action is needed"
    elif service.request.procedure.may_fence_old_login:
        check = "The fence locks out all its clients, so no action is needed"
    else:
        check = (
            "The run cannot see its clients, and checks only that the namespace stays idle for timelock_idle_seconds."
            f" For a full check, put the pooler's hosts into the group {POOLER_GROUP}"
        )
    return [build_note(f"the nodes use a connection pooler. {check}", PROOF_BASIS)]


def _note_unchecked_pooler(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Warn that a waiver does not cover a pooler's own sessions. A proxy, which looks the same, keeps none."""
    is_unchecked = is_postgres(service) and (service.store.get("through") or service.store["view"]["unseen"])
    moves = action_plan.stop and action_plan.todo in RUN_ACTIONS and not service.is_restored_by(action_plan)
    return [UNCHECKED_POOLER_NOTE] if service.request.accept_unproven and is_unchecked and moves else []


UNCHECKED_POOLER_NOTE = build_note(
    f"{sentences.POOLER_MAY_FAIL_RUN} To avoid that outage, let Ansible reach the pooler's hosts in the group"
    f" {POOLER_GROUP}"
)


def _check_can_prove_no_client_left(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    # Another check judges a node that does not serve.
    idle = [
        node.name
        for node in service.nodes
        if node.may_be_starting or (node.is_down and not service.requires_healthy_nodes)
    ]
    hidden = [name for name in list_nodes_without_session(service) if name in action_plan.watched and name not in idle]
    refusals = [_refuse_nodes_without_session(service, hidden)] if hidden else []
    pooled = "pooler" in service.store["view"]
    if not action_plan.stop or (service.store["view"]["kind"] == STORE and not pooled):
        return refusals
    # Where the source stays, a gap counts only beside a foreign block, which another check refuses.
    keeps_source = service.is_restored_by(action_plan) or _joins_nodes_on_timelock(service, action_plan)
    if not keeps_source and (unseen := list_unconfirmed_gaps(service.store["view"], service.confirmed_hosts)):
        refusals.append(Refusal("proof-missing", " ".join(unseen), _advise_on_uninspected_hosts(service)))
    doubtful = [
        f"{name}: {reason}"
        for name, reason in _find_indistinguishable_nodes(service).items()
        if name in action_plan.stop
    ]
    if doubtful:
        message = f"These nodes' connections look like other clients': {'; '.join(doubtful)}."
        refusals.append(Refusal("proof-missing", message, _POOLED_ADDRESS_ADVICE if pooled else _OWN_ADDRESS_ADVICE))
    nameless = _find_connected_duplicate_services(service)
    if nameless:
        names = ", ".join(nameless)
        where, own = ("pooler", "database") if pooled else ("store", "keyspace")
        message = f"{names} has sessions at the same {where}, and the plan could not check that it uses another {own}."
        refusals.append(Refusal("proof-missing", message, _IDENTIFY_SERVICE_ADVICE.format(names)))
    return refusals


def _joins_nodes_on_timelock(service: ServiceFacts, action_plan: ActionPlan) -> bool:
    """Return whether an earlier run has moved the service to TimeLock, where nodes keep serving during this one."""
    stay = [node for node in service.nodes if node.name not in action_plan.stop]
    has_moved = service.is_in_between and service.is_bound_invalidated and service.request.procedure.starts_embedded
    return has_moved and any(node.serves_on_timelock for node in stay)


def _advise_on_uninspected_hosts(service: ServiceFacts) -> str:
    pooler, unanswered = service.store["view"].get("pooler"), service.store.get("unanswered")
    if pooler is None:
        view = service.store["view"]
        hosts, nodes = ", ".join(view.get("lost_hosts", ())), ", ".join(view.get("lost_nodes", ()))
        return _LOST_HOSTS_ADVICE.format(hosts, nodes) if hosts else _LIST_CLUSTER_HOSTS_ADVICE
    if unanswered:
        do = unanswered.do if unanswered.code == "kvs-denied" else _SPARE_POOLER_ADVICE
        return f"{do} {_OR_FENCE_HINT}" if service.request.procedure.may_fence_old_login else do
    do = "Set atlasdb_kvs_new_login and the pooler's settings as they were in the unfinished run."
    return _POOLER_ACCESS_ADVICE if collect_pooler_ports(pooler) else do


def _refuse_nodes_without_session(service: ServiceFacts, hidden: list[str]) -> Refusal:
    """Return the refusal for running nodes of which the store shows no session, with advice on how to see them."""
    names, kind = ", ".join(hidden), STORE if is_postgres(service) else service.store["view"]["kind"]
    endpoints = sorted({end for name in hidden for end in service.store.get("through", {}).get(name, [])})
    ending = [finding for finding in list_replication_findings(service.store) if finding.concerns == IDLE_SESSIONS]
    if ending and not endpoints:
        return Refusal("probe-blind", f"The store shows no session of {names}. {ending[0].found}", ending[0].do)
    if any(node.workload for node in service.nodes if node.name in hidden):
        return _refuse_pods_without_session(service, names, kind)
    if not endpoints:
        return Refusal("probe-blind", _NO_SESSION_MESSAGES[kind].format(names), _NO_SESSION_ADVICE[kind])
    found = f"The store shows no session of {names}: they connect to {', '.join(endpoints)}"
    if service.store["astray"]:
        return Refusal(
            "probe-blind", f"{found}, a pooler that has no session for them in this database.", _SAME_ROUTE_ADVICE
        )
    found += ", a pooler or proxy that hides its clients."
    found = " ".join([found, *service.store["view"]["unseen"]])
    do = _ADD_POOLER_HOST_ADVICE.format(names if any(is_loopback(split(end)[0]) for end in endpoints) else "its hosts")
    closed = service.store.get("closed")
    if closed:
        found, do = f"{found} {closed.found}", f"{closed.do} Or {do[0].lower()}{do[1:]}"
    may_fence = service.request.procedure.may_fence_old_login and not service.store.get("fence")
    return Refusal("probe-blind", found, f"{do} {_OR_FENCE_HINT}" if may_fence else do)


def _refuse_pods_without_session(service: ServiceFacts, names: str, kind: str) -> Refusal:
    if kind != NODES:
        return Refusal(
            "probe-blind", f"The store does not show a session of each pod of {names}.", _HIDDEN_PODS_ADVICE[kind]
        )
    found = f"Nothing proves that {names} disconnects: Cassandra lists no clients, and pod sockets are hidden."
    may_fence = service.request.procedure.may_fence_old_login
    return Refusal(
        "proof-missing", found, f"{_CASSANDRA_GROUP_ADVICE} {_OR_USE_FENCE_HINT if may_fence else _OR_ACCEPT_HINT}"
    )


def _refuse_unknown_clients(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Return a refusal for sessions of clients that the inventory does not know."""
    if not action_plan.stop or is_postgres(service):
        return []
    known = set().union(*service.request.other_clients.values(), *_map_source_addresses(service).values())
    has_moved = service.is_bound_invalidated or service.request.procedure.reactivates_bound
    own = [name for name, node in service.absent.items() if node.serves and has_moved]
    own += [name for name, node in service.absent.items() if node.is_running and service.is_restored_by(action_plan)]
    known.update(*(service.request.resolve(service.request.hosts[name]) for name in own))
    unknown = [session for session in _drop_known_client_sessions(service) if session["address"] not in known]
    if not unknown:
        return []
    found = f"The store has sessions of clients that the inventory does not know: {describe_sessions(unknown)}."
    return [Refusal("kvs-session-open", found)]


def _drop_known_client_sessions(service: ServiceFacts) -> list[StoreSession]:
    return strangers(service.store["sessions"], AddressSet(list(service.request.known_clients)), service.store["view"])


def _list_running_nodes(service: ServiceFacts) -> list[Node]:
    return [node for node in service.nodes if node.running]


def _get_store_endpoints(service: ServiceFacts) -> Endpoints:
    """Return the addresses and ports that the store's clients connect to."""
    return Endpoints(service.store["view"]["addresses"], service.store["view"]["ports"])


def _map_source_addresses(service: ServiceFacts) -> dict[str, set[str]]:
    """Return, for each running node, the addresses from which it is connected to the store."""
    endpoints, addresses = _get_store_endpoints(service), {}
    for node in _list_running_nodes(service):
        connected = {split(pair["local"])[0] for pair in node.process.sockets if pair["remote"] in endpoints}
        addresses[node.name] = connected if is_postgres(service) else connected | get_all_pod_addresses(node)
    return addresses


def list_nodes_without_session(service: ServiceFacts) -> list[str]:
    """Return the names of the running nodes that have no visible session at the store; none if it was not read."""
    if not service.all_nodes_readable or "sessions" not in service.store:
        return []
    nodes, endpoints = _list_running_nodes(service), _get_store_endpoints(service)
    if service.store["view"]["kind"] == NODES:
        # A pod that has ended has no connection, and a fence shuts out the pods that the run does not know.
        unfenced = [node for node in nodes if not (node.workload and is_login_fence_requested(service.store))]
        return [node.name for node in unfenced if not _select_store_endpoints(endpoints, node.process.connected)]
    if is_postgres(service):
        shown = [] if check_node_sessions_not_ignored(service) else service.store.get("shown", [])
        hidden = find_nodes_not_seen_in_sessions(list_database_sessions(service), nodes, service.store)
        return [node.name for node in hidden if node.name not in shown]
    seen, view = set(map(get_endpoint, service.store["sessions"])), service.store["view"]
    if view.get("lost_hosts"):  # These have a refusal of their own.
        endpoints = Endpoints([one for one in view["addresses"] if one not in view["unchecked"]], view["ports"])
    return [
        node.name
        for node in nodes
        if not (
            has_session_per_pod(node, service.store["sessions"])
            if node.workload
            else _do_store_hosts_see_node(node, endpoints, seen)
        )
    ]


def _select_store_endpoints(endpoints: Endpoints, remotes: Sequence[str]) -> list[str]:
    return [remote for remote in remotes if remote in endpoints]


def _do_store_hosts_see_node(node: Node, endpoints: Endpoints, seen: set[ClientEndpoint]) -> bool:
    """Return whether each store host that ``node`` is connected to shows at least one of those connections."""
    shown: dict[str, bool] = {}
    for pair in node.process.sockets:
        if pair["remote"] in endpoints:
            server = split(pair["remote"])[0]
            shown[server] = shown.get(server, False) or split(pair["local"]) in seen
    return bool(shown) and all(shown.values())


def _find_indistinguishable_nodes(service: ServiceFacts) -> dict[str, str]:
    """Return the nodes whose connections to the store cannot be told from other clients', each with the reason.

    A reason is the end of a sentence.
    """
    if service.store["view"]["kind"] == STORE:
        return {}
    nodes, endpoints = _list_running_nodes(service), _get_store_endpoints(service)
    if service.store["view"]["kind"] == NODES:
        others = {node.name: _select_store_endpoints(endpoints, node.process.connected_others) for node in nodes}
        return {
            name: f"another process on its host is connected to {', '.join(remotes)}"
            for name, remotes in others.items()
            if remotes
        }
    known = AddressSet(list(service.request.known_clients))
    reasons = {}
    for node_name, sources in _map_source_addresses(service).items():
        for address in sorted(sources):
            sharing = [name for name, addresses in service.request.other_clients.items() if address in addresses]
            if sharing:
                reasons[node_name] = f"it connects from {address}, which is an address of {', '.join(sharing)} too"
            elif address in known:
                reasons[node_name] = f"it connects from {address}, which is in timelock_kvs_known_clients"
    return reasons


def _list_suspected_duplicate_services(service: ServiceFacts) -> list[str]:
    """Return the other services that may really be this one under another name, if that still matters to the run.

    An unfinished run has checked this before it invalidated the store. If a service leaves TimeLock or its namespace,
    the counter shows whether other clients use it.
    """
    weighed = service.record.has_unfinished_run and service.is_bound_invalidated
    return [] if weighed or not service.request.procedure.starts_embedded else list(service.request.unidentified)


def _find_connected_duplicate_services(service: ServiceFacts) -> list[str]:
    own = set().union(*_map_source_addresses(service).values())
    seen = {session["address"] for session in _drop_known_client_sessions(service)} - own
    return [
        name for name in _list_suspected_duplicate_services(service) if seen & set(service.request.other_clients[name])
    ]


def list_unrelated_client_addresses(service: ServiceFacts) -> list[str]:
    """Return the client addresses that are known or accepted not to belong to this service."""
    doubtful = [] if service.request.accept_unproven else _list_suspected_duplicate_services(service)
    others = service.request.other_clients
    known = (addresses for name, addresses in others.items() if name not in doubtful)
    return sorted({*service.request.known_clients}.union(*known))


def get_node_visibility(service: ServiceFacts) -> dict[str, NodeVisibility]:
    """Return for each node whether its ``process`` is seen now, and whether its ``sessions`` at the store are."""
    if "sessions" not in service.store or not service.all_nodes_readable:
        return {}
    hidden = {*list_nodes_without_session(service), *_find_indistinguishable_nodes(service)}
    return {
        node.name: {"process": node.running, "sessions": node.running and node.name not in hidden}
        for node in service.nodes
    }


def list_nodes_seen_with_session(service: ServiceFacts) -> list[str]:
    """Return the names of the nodes that have a session at the store, or had one before a run stopped them.

    What a finished run saw counts only for a node that is down now. The operator's confirmation stands in for it.
    """
    recalled = [node.name for node in service.nodes if service.record.has_unfinished_run or node.is_down]
    seen, known = service.record.document.get("sessions_seen", []), service.record.document.get("nodes", [])
    # A node that a run has seen, and the record does not name, had another name in the inventory then.
    renamed = [node.name for node in service.nodes if node.obeyed_epoch and node.was_seen and node.name not in known]
    were_former_seen = known and set(known) - set(service.node_names) <= set(seen)
    earlier = [name for name in recalled if name in seen or (name in renamed and were_former_seen)]
    now = [name for name, proof in get_node_visibility(service).items() if proof["sessions"]]
    with_session = {*now, *earlier, *service.confirmed_down}
    return [name for name in service.node_names if name in with_session]


def were_sessions_only_seen_earlier(service: ServiceFacts) -> bool:
    """Return whether the nodes' sessions are known only from an earlier, finished run, and none is seen now.

    Their route to the store may have changed since.
    """
    is_seen_now = any(proof["sessions"] for proof in get_node_visibility(service).values())
    return not is_seen_now and (
        not service.record.has_unfinished_run or bool(service.record.document.get("sessions_recalled"))
    )


_ACCEPT_UNPROVEN_HINT = "give a reason in timelock_accept_unproven. The run may then miss a forgotten node."
_IDENTIFY_SERVICE_ADVICE = (
    "Fix what the plan reports for {0}. If --limit leaves it out, save a plan of all services (timelock_plan_file), "
    "and apply that. Or confirm, without any check, that it is a separate service: for the refused service, list the "
    "node addresses of {0} in timelock_kvs_known_clients, or set timelock_accept_unproven to a sentence that says so."
)
_LIST_CLUSTER_HOSTS_ADVICE = (
    "Put every host of the cluster into cassandra_nodes, and make it reachable for Ansible. If nodetool status lacks "
    "that node, its row is stale: on each node, DELETE FROM system.peers WHERE peer = its last address. If you cannot, "
    f"{_ACCEPT_UNPROVEN_HINT}"
)
_LOST_HOSTS_ADVICE = (
    "Make {} reachable for Ansible again. Or, if {} is down or has no client of the service, name it in "
    "timelock_confirmed_down. The run then cannot see a client there."
)
_OWN_ADDRESS_ADVICE = (
    "Give the nodes addresses of their own, stop the other process, or take their addresses out of "
    f"timelock_kvs_known_clients. If you cannot, {_ACCEPT_UNPROVEN_HINT}"
)
_OR_FENCE_HINT = "If you cannot, use a fence (atlasdb_kvs_new_login), which needs no check of the pooler."
_ADD_POOLER_HOST_ADVICE = f"Put {{0}} into the group {POOLER_GROUP}, with ansible_become."
_POOLER_ACCESS_ADVICE = (
    f"Put every pooler host into {POOLER_GROUP}, reachable and with ansible_become. {_OR_FENCE_HINT}"
)
_SPARE_POOLER_ADVICE = (
    f"If that pooler is gone, take it out of {spare_poolers.POOLERS_OPTION}. Otherwise let the collection's login read "
    f"its client list, or put its host into the group {POOLER_GROUP}."
)
_POOLED_ADDRESS_ADVICE = (
    f"Take the nodes' addresses out of timelock_kvs_known_clients, or give them their own. {_OR_FENCE_HINT}"
)
_HIDDEN_PODS_ADVICE = {
    STORE: "Check that every pod is ready, and that atlasdb_kvs_overrides names their database, with a login that has "
    "pg_read_all_stats. If a pooler or NAT hides the pods, use a fence (atlasdb_kvs_new_login).",
    HOSTS: "Check that every pod is ready, and that the store's address is right. If NAT hides the pods, use a fence "
    "(atlasdb_kvs_new_login), and take Cassandra's hosts out of cassandra_nodes.",
}
_CASSANDRA_GROUP_ADVICE = "Put Cassandra's hosts into the group cassandra_nodes."
_OR_USE_FENCE_HINT = "Or use a fence (atlasdb_kvs_new_login)."
_OR_ACCEPT_HINT = f"If you cannot, {_ACCEPT_UNPROVEN_HINT}"
_SAME_ROUTE_ADVICE = (
    "Correct hosts, port and database in atlasdb_kvs_overrides, or leave them out: then the collection connects as the"
    " nodes do."
)
_NO_SESSION_ADVICE = {
    STORE: "Correct hosts, port and database in atlasdb_kvs_overrides. If they are right, and that variable sets a "
    "user that is not the service's, GRANT pg_read_all_stats to that user.",
    HOSTS: "Put the machines on which Cassandra itself runs into cassandra_nodes, and correct the store's address.",
    NODES: "Correct the store's address, or name Cassandra's hosts in cassandra_nodes.",
}
_NO_SESSION_MESSAGES = {
    STORE: "The store shows no session of {0}. Either the nodes use another database, or the login cannot see their "
    "addresses.",
    HOSTS: "The store's hosts do not show the connections of {0}: a proxy or NAT may hide them.",
    NODES: "{0} has no visible connection to the store. It uses another store, or its own network namespace.",
}
