# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the PostgreSQL sessions and locks that are not the nodes': those that block a run, and the ignored ones."""

from __future__ import annotations

from itertools import chain

from ...addresses import AddressSet, split
from ...findings import PROOF_BASIS, Finding, build_note
from ...refusal import Refusal
from ...stores.clients.messages import (
    TABLE_LOCK_ADVICE,
    build_session_advice,
    describe_lock_holders,
    format_ignore_sessions_yaml,
    select_sessions_matching_nodes,
)
from ...stores.clients.poolers import exclude_unused_poolers
from ...stores.clients.sessions import STORE
from ...stores.session_names import SessionUserAndApp, StoreSession, TableLockHolder, describe_sessions
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import ServiceFacts
from ..grouping import group_by_key
from ..nodes import Node
from ..procedure import get_procedure
from ..service_plan import BlockingSessions
from ..store_snapshot import will_fence_old_login
from .route import (
    find_nodes_not_seen_in_sessions,
    get_application_name,
    get_endpoint,
    get_local_endpoints,
    list_db_connections,
    may_session_postdate_snapshot,
)

_MAX_SHOWN = 5


def is_postgres(service: ServiceFacts) -> bool:
    """Return whether the store is PostgreSQL, which lists its sessions itself, with or without a pooler."""
    view = service.store["view"]
    return view["kind"] == STORE or "pooler" in view


def list_database_sessions(service: ServiceFacts) -> list[StoreSession]:
    """Return the sessions that PostgreSQL itself lists, without those that only a pooler's host shows."""
    return [session for session in service.store["sessions"] if "at" not in session]


def check_node_sessions_not_ignored(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if entries of timelock_ignore_sessions match the nodes' own sessions.

    A node that is still shown has only a second pool under that name, and a forgotten one is shown as well.
    """
    if not is_postgres(service):
        return None
    hidden = find_nodes_not_seen_in_sessions(list_database_sessions(service), service.nodes, service.store)
    ends = get_local_endpoints(*hidden)
    matches: list[SessionUserAndApp] = [
        session for session in service.store.get("ignored", []) if get_endpoint(session) in ends
    ]
    names = _list_node_logins(service)
    if not any(map(list_db_connections, hidden)):
        # Nodes that are down hide nothing. Only their configuration says what they called themselves.
        own = set(map(get_application_name, hidden))
        names = [name for name in names if name["application"] in own]
    if hidden:
        matches += select_sessions_matching_nodes(service.store.get("ignore", []), names)
    if not matches:
        return None
    found = f"timelock_ignore_sessions matches the nodes' own sessions with {format_ignore_sessions_yaml(matches)}"
    do = "Remove that entry. If it was meant for a pooler's idle connections, the next plan shows what to add instead."
    return Refusal("probe-blind", f"{found}, so that a forgotten node would be ignored too.", do)


def find_blocking_sessions(service: ServiceFacts, action_plan: ActionPlan) -> BlockingSessions:
    """Return other clients' ``sessions`` and ``locks`` that would make the run fail during its outage.

    Those that the run itself may end are left out.
    """
    hooked = any(node.facts.get("has_stop_hook") for node in service.nodes)
    if hooked or action_plan.turns or not _will_stop_postgres_service(service, action_plan):
        return {"sessions": [], "locks": []}
    foreign: BlockingSessions = {
        "sessions": _find_foreign_sessions(service, action_plan),
        "locks": _find_foreign_locks(service, action_plan),
    }
    return {
        kind: [item for item in items if not _may_run_end_session(service, item)] for kind, items in foreign.items()
    }


def note_other_sessions(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Return notes on other clients' sessions and locks that must be gone before the outage.

    They may be gone by the service's turn, so the plan does not refuse.
    """
    if not _will_stop_postgres_service(service, action_plan):
        return []
    others, locks = _find_foreign_sessions(service, action_plan), _find_foreign_locks(service, action_plan)
    lasting = [session for session in others if not _will_be_fenced_out(service, session)]
    messages = []
    if lasting:
        shown = [_describe_session(session) for session in lasting[:_MAX_SHOWN]]
        shown += [f"and {len(lasting) - _MAX_SHOWN} more"] if len(lasting) > _MAX_SHOWN else []
        messages.append(
            f"other clients use the store, and must disconnect before the outage: {'; '.join(shown)}. Is a node of the"
            " service missing in the inventory?"
            f" {build_session_advice(lasting, _list_node_logins(service), service.store.get('ignore', []))}"
        )
    if locks:
        message = f"a lock on the timestamp table must be gone before the outage: {describe_lock_holders(locks)}."
        messages.append(f"{message} {TABLE_LOCK_ADVICE}")
    return [build_note(text) for text in messages]


def note_ignored_sessions(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Return notes on the sessions and addresses that the inventory exempts from the proof that no client is left."""
    if action_plan.todo not in RUN_ACTIONS:
        return []
    ignore, ignored = service.store.get("ignore"), service.store.get("ignored")
    known = service.store.get("known_clients")
    messages = []
    if ignore:
        messages.append(
            f"the check for other clients ignores {format_ignore_sessions_yaml(ignore)} (timelock_ignore_sessions), "
            f"which now matches {describe_sessions(ignored or []) or 'no session'}"
        )
    if known and service.store["view"]["kind"] != STORE:
        messages.append(
            f"the check for other clients ignores connections from {', '.join(known)} (timelock_kvs_known_clients)"
        )
    do = "No action is needed, unless an AtlasDB client is among them"
    return [build_note(f"{text}. {do}", PROOF_BASIS) for text in messages]


def _will_stop_postgres_service(service: ServiceFacts, action_plan: ActionPlan) -> bool:
    """Return whether the run will stop a running node of a service on PostgreSQL, to change its timestamp source."""
    running = [node for node in service.nodes if node.running and node.name in action_plan.stop]
    stops = get_procedure(action_plan.todo).changes_timestamp_source and bool(running)
    return stops and service.all_nodes_readable and "sessions" in service.store and is_postgres(service)


def _list_node_logins(service: ServiceFacts) -> list[SessionUserAndApp]:
    """Return the logins and application names of the nodes' sessions, from the store and from their configuration."""
    ends = get_local_endpoints(*service.nodes)
    shown = [
        session
        for session in service.store["sessions"]
        if get_endpoint(session) in ends and session["user"] and session["application"]
    ]
    one_of_each = {_get_user_and_application(session): session for session in shown}
    return [*service.store["view"].get("names", []), *one_of_each.values()]


def _get_user_and_application(session: SessionUserAndApp) -> tuple[str, str]:
    return session["user"], session["application"]


def _find_foreign_sessions(service: ServiceFacts, action_plan: ActionPlan) -> list[StoreSession]:
    """Return the store's sessions that belong to none of the service's nodes.

    They do not count if nodes that an earlier run has started stay up.
    """
    if len(action_plan.stop) < len(service.nodes):
        return []
    nodes = [node for node in service.nodes if node.running]
    known = AddressSet([*service.request.known_clients, *chain.from_iterable(service.request.other_clients.values())])
    sessions = [
        session for session in service.store["sessions"] if "at" not in session or session["address"] not in known
    ]
    others = _drop_sessions_of_nodes(sessions, nodes, service)
    hidden = find_nodes_not_seen_in_sessions(service.store["sessions"], nodes, service.store)
    if not hidden:
        return others
    logins = {name["user"] for name in _list_node_logins(service)}
    alike = select_sessions_matching_nodes(others, _list_node_logins(service))
    like_a_node = set(map(_get_user_and_application, alike))
    unlike = [session for session in others if _get_user_and_application(session) not in like_a_node]
    pooler = exclude_unused_poolers(service.store["view"].get("pooler"))
    if (pooler and "consoles" not in pooler) or {node.name for node in hidden} - set(service.store.get("shown", [])):
        # Nobody can tell which of these are a pooler's.
        return [session for session in unlike if session["application"] or session["user"] not in logins]
    old = [
        session
        for session in alike
        if not any(may_session_postdate_snapshot(session, node, service.store) for node in hidden)
    ]
    old.sort(key=lambda session: session["seconds"] or 0.0, reverse=True)
    matched = set(map(get_endpoint, sessions))
    relayed = [pair for node in hidden for pair in list_db_connections(node) if split(pair["local"]) not in matched]
    return unlike + old[len(relayed) :]


def _drop_sessions_of_nodes(
    sessions: list[StoreSession], nodes: list[Node], service: ServiceFacts
) -> list[StoreSession]:
    """Return the ``sessions`` that no node has, and that none may have opened since it was inspected."""
    ends = get_local_endpoints(*nodes)
    nodes_by_address = group_by_key(
        (address, node) for node in nodes for address in {address for address, _port in get_local_endpoints(node)}
    )
    return [
        session
        for session in sessions
        if get_endpoint(session) not in ends
        and not any(_may_have_opened(node, session, service) for node in nodes_by_address.get(session["address"], ()))
    ]


def _may_have_opened(node: Node, session: StoreSession, service: ServiceFacts) -> bool:
    """Return whether a ``session`` from an address of the ``node`` may be newer than the look at that node."""
    if "at" in session:
        return not any(split(end)[1] == split(session["at"])[1] for end in node.process.connected_others)
    return may_session_postdate_snapshot(session, node, service.store)


def _find_foreign_locks(service: ServiceFacts, action_plan: ActionPlan) -> list[TableLockHolder]:
    """Return other clients' locks on the timestamp table, if the run changes that table. Ignored sessions count too."""
    is_untouched = get_procedure(action_plan.todo).enters_new_namespace
    locks = [] if is_untouched else service.store.get("server", {}).get("locks", [])
    own = select_sessions_matching_nodes(locks, _list_node_logins(service))
    return [lock for lock in locks if lock not in own and not _will_be_fenced_out(service, lock)]


def _will_be_fenced_out(service: ServiceFacts, session: SessionUserAndApp) -> bool:
    store = service.store
    return will_fence_old_login(store, service.request.procedure) and session["user"] == store["fence"]["old"]


def _may_run_end_session(service: ServiceFacts, session: StoreSession | TableLockHolder) -> bool:
    """Return whether the run may itself end the database ``session``, so that it does not block the run.

    The fence may do that, or a unit that stops along with a node.
    """
    along = [node for node in service.nodes if node.probe.get("stops_along")]
    addresses = {address for address, _port in get_local_endpoints(*along)}
    # Behind a proxy every session has the proxy's address.
    anywhere = not session["address"] or ("at" not in session and bool(service.store.get("shown")))
    return _will_be_fenced_out(service, session) or (bool(along) and (anywhere or session["address"] in addresses))


def _describe_session(session: StoreSession) -> str:
    if "at" in session:
        return f"a client of the pooler at {session['at']} from {session['address']} port {session['port']}"
    port = "" if session["port"] in (None, -1) else f" port {session['port']}"
    return (
        f"{session['user']} ({session['application'] or 'no name'}) from {session['address'] or 'an unknown address'}"
        f"{port} since {session.get('since') or '?'}"
    )
