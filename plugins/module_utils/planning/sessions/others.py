# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sessions and locks at PostgreSQL that are not the nodes': which are in the way of a run, and which are ignored."""

from __future__ import annotations

from ...addresses import AddressSet, split
from ...findings import Finding, note
from ...refusal import Refusal
from ...stores.clients.messages import AWAIT_THE_LOCK, advice, describe_lock_holders, ignore_entries, named_like_nodes
from ...stores.clients.poolers import without_spare_poolers
from ...stores.clients.sessions import STORE
from ...stores.session_names import LockHolder, Session, SessionName, describe_sessions
from ..course import MOVES, Course
from ..facts import Service
from ..nodes import Node
from ..procedure import get_procedure
from ..service_plan import InTheWay
from ..store_look import will_be_fenced
from .route import application_of, connections, end_of, is_newer, local_ends_of, not_among

_MOST_SHOWN = 5


def is_postgres(service: Service) -> bool:
    """Whether the store lists its sessions itself, even if a pooler's hosts are looked at besides."""
    view = service.store["view"]
    return view["kind"] == STORE or "pooler" in view


def at_the_database(service: Service) -> list[Session]:
    """The sessions that PostgreSQL itself lists, and not the host of a pooler."""
    return [one for one in service.store["sessions"] if "at" not in one]


def check_no_node_is_ignored(service: Service) -> Refusal | None:
    """A refusal for entries of timelock_ignore_sessions that match the nodes' own sessions.

    A node that is still shown has only a second pool under that name, and a forgotten one is shown as well.
    """
    if not is_postgres(service):
        return None
    hidden = not_among(at_the_database(service), service.nodes, service.store)
    ends = local_ends_of(*hidden)
    theirs: list[SessionName] = [one for one in service.store.get("ignored", []) if end_of(one) in ends]
    names = _names(service)
    if not any(map(connections, hidden)):
        # Nodes that are down hide nothing. Only their configuration says what they called themselves.
        own = set(map(application_of, hidden))
        names = [name for name in names if name["application"] in own]
    if hidden:
        theirs += named_like_nodes(service.store.get("ignore", []), names)
    if not theirs:
        return None
    found = f"timelock_ignore_sessions matches the nodes' own sessions with {ignore_entries(theirs)}"
    do = (
        "Take that entry out of the variable. If a pooler's idle connections were the reason for it, the plan then"
        " says what to add."
    )
    return Refusal("probe-blind", f"{found}, so that a forgotten node would be ignored too.", do)


def blocking_sessions(service: Service, course: Course) -> InTheWay:
    """The ``sessions`` and ``locks`` that will end the run in its outage unless they go, and that it cannot end."""
    hooked = any(node.facts.get("has_stop_hook") for node in service.nodes)
    if hooked or course.turns or not _goes_down(service, course):
        return {"sessions": [], "locks": []}
    found: InTheWay = {"sessions": _others(service, course), "locks": _locks(service, course)}
    return {what: [one for one in ones if not _may_be_ended(service, one)] for what, ones in found.items()}


def note_other_sessions(service: Service, course: Course) -> list[Finding]:
    """Notes on sessions and locks of others. They may be gone by the service's turn, so the plan does not refuse."""
    if not _goes_down(service, course):
        return []
    others, locks = _others(service, course), _locks(service, course)
    lasting = [one for one in others if not _is_fenced(service, one)]
    found = []
    if lasting:
        shown = [_described(one) for one in lasting[:_MOST_SHOWN]]
        shown += [f"and {len(lasting) - _MOST_SHOWN} more"] if len(lasting) > _MOST_SHOWN else []
        found.append(
            f"other clients use the store, and must disconnect before the outage: {'; '.join(shown)}. Is a node of the"
            f" service missing in the inventory? {advice(lasting, _names(service), service.store.get('ignore', []))}"
        )
    if locks:
        said = f"a lock on the timestamp table must be gone before the outage: {describe_lock_holders(locks)}."
        found.append(f"{said} {AWAIT_THE_LOCK}")
    return [note(text) for text in found]


def note_ignored_sessions(service: Service, course: Course) -> list[Finding]:
    """Notes on all that the inventory takes out of the proof that no client is left."""
    if course.todo not in MOVES:
        return []
    ignore, ignored = service.store.get("ignore"), service.store.get("ignored")
    known = service.store.get("known_clients")
    found = []
    if ignore:
        found.append(
            f"ignored (timelock_ignore_sessions): {ignore_entries(ignore)},"
            f" now {describe_sessions(ignored or []) or 'nobody'}"
        )
    if known and service.store["view"]["kind"] != STORE:
        found.append(f"ignored (timelock_kvs_known_clients): every connection from {', '.join(known)}")
    return [note(text) for text in found]


def _goes_down(service: Service, course: Course) -> bool:
    """Whether the run will stop a node that runs, of a service on PostgreSQL."""
    running = [node for node in service.nodes if node.running and node.name in course.stop]
    stops = get_procedure(course.todo).changes_source and bool(running)
    return stops and service.whole and "sessions" in service.store and is_postgres(service)


def _names(service: Service) -> list[SessionName]:
    """The names of the nodes' sessions: as the store shows them, and as their configuration has them."""
    ends = local_ends_of(*service.nodes)
    shown = [one for one in service.store["sessions"] if end_of(one) in ends and one["user"] and one["application"]]
    return [*service.store["view"].get("names", []), *shown]


def _others(service: Service, course: Course) -> list[Session]:
    """The sessions that are of no node. They do not count if nodes that an earlier run has started stay up."""
    if len(course.stop) < len(service.nodes):
        return []
    nodes = [node for node in service.nodes if node.running]
    known = AddressSet([*service.request.known_clients, *sum(service.request.other_clients.values(), [])])
    sessions = [one for one in service.store["sessions"] if "at" not in one or one["address"] not in known]
    others = [one for one in sessions if not any(_may_be_of(node, one, service) for node in nodes)]
    hidden = not_among(service.store["sessions"], nodes, service.store)
    if not hidden:
        return others
    logins = {name["user"] for name in _names(service)}
    theirs = named_like_nodes(others, _names(service))
    pooler = without_spare_poolers(service.store["view"].get("pooler"))
    if (pooler and "consoles" not in pooler) or {node.name for node in hidden} - set(service.store.get("shown", [])):
        # Nobody can tell which of these are a pooler's.
        return [one for one in others if one not in theirs and (one["application"] or one["user"] not in logins)]
    old = [one for one in theirs if not any(is_newer(one, node, service.store) for node in hidden)]
    old.sort(key=lambda one: one["seconds"] or 0.0, reverse=True)
    return [one for one in others if one not in theirs] + old[sum(len(connections(node)) for node in hidden) :]


def _may_be_of(node: Node, session: Session, service: Service) -> bool:
    """Whether ``session`` is the node's, or may be one that the node has opened since the probe of it."""
    ends = local_ends_of(node)
    if end_of(session) in ends or session["address"] not in {address for address, _port in ends}:
        return end_of(session) in ends
    if "at" in session:
        return not any(split(end)[1] == split(session["at"])[1] for end in node.process.connected_others)
    return is_newer(session, node, service.store)


def _locks(service: Service, course: Course) -> list[LockHolder]:
    """The locks of others on the timestamp table, where the run changes that table. Ignored sessions count too."""
    is_untouched = get_procedure(course.todo).enters_new_namespace
    locks = [] if is_untouched else service.store.get("server", {}).get("locks", [])
    theirs = named_like_nodes(locks, _names(service))
    return [one for one in locks if one not in theirs and not _is_fenced(service, one)]


def _is_fenced(service: Service, session: SessionName) -> bool:
    store = service.store
    return will_be_fenced(store, service.request.procedure) and session["user"] == store["fence"]["old"]


def _may_be_ended(service: Service, session: Session | LockHolder) -> bool:
    """Whether the fence ends ``session``, or it may be that of a unit which stops along with a node."""
    along = [node for node in service.nodes if node.probe.get("stops_along")]
    addresses = {address for address, _port in local_ends_of(*along)}
    # Behind a proxy every session has the proxy's address.
    anywhere = not session["address"] or ("at" not in session and bool(service.store.get("shown")))
    return _is_fenced(service, session) or (bool(along) and (anywhere or session["address"] in addresses))


def _described(session: Session) -> str:
    if "at" in session:
        return f"a client of the pooler at {session['at']} from {session['address']} port {session['port']}"
    port = "" if session["port"] in (None, -1) else f" port {session['port']}"
    return (
        f"{session['user']} ({session['application'] or 'no name'}) from {session['address'] or 'an unknown address'}"
        f"{port} since {session.get('since') or '?'}"
    )
