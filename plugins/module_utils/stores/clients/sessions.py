# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Other clients' sessions at a key-value service, from its own list and from the sockets on its hosts."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING, TypedDict

from ... import sentences
from ...addresses import AddressSet, leads_to_server, spelled, split
from ...proofs import stamp_now
from ...refusal import Refusal
from ..interface import Store
from ..session_names import ServerEndpointsAndLocks, SessionUserAndApp, StoreSession, matches_any_user_and_app
from .poolers import HostSocketSnapshot, Pooler, collect_pooler_ports, resolve_pooled_clients

if TYPE_CHECKING:
    from .pgbouncer import PgBouncerConnections

STORE = "store"
HOSTS = "hosts"
NODES = "nodes"
"""Where the service's sessions are seen: by the store itself, on its hosts, or on the service's own hosts."""


class View(TypedDict, total=False):
    """How a store's sessions are observed. A plan holds one, so each field names the release that brought it."""

    kind: str
    """STORE, HOSTS or NODES. Since 0.1.0."""
    addresses: list[str]
    """Those to which clients connect. Since 0.1.0."""
    ports: list[int]
    """The same. Since 0.1.0."""
    hosts: list[str]
    """Those whose probe counts. Since 0.1.0."""
    unseen: list[str]
    """Sentences on what was not inspected. Since 0.1.0."""
    unchecked: list[str]
    """The addresses of the Cassandra nodes whose sockets were not read. Since 1.1.0."""
    lost_hosts: list[str]
    """The hosts of Cassandra that have not answered, if others have, and no more nodes are missing. Since 1.1.0."""
    lost_nodes: list[str]
    """What the operator can confirm then: each missing node, by its host's name or else its address. Since 1.1.0."""
    names: list[SessionUserAndApp]
    """On PostgreSQL, the login of the nodes' sessions, and how their application name begins. Since 0.3.0."""
    pooler: Pooler
    """Only if PostgreSQL has one. Since 0.3.0."""
    unasked: list[str]
    """The poolers that may lead to it, and that nobody asks. Since 0.4.0."""


class SeenSessions(TypedDict, total=False):
    """The ``sessions`` of others, apart from those ``ignored`` since ``ignore`` names them."""

    sessions: list[StoreSession]
    view: View
    ignore: list[SessionUserAndApp]
    ignored: list[StoreSession]
    server: ServerEndpointsAndLocks
    """Only of PostgreSQL."""


class StoreHosts:
    """The ``looks`` at the hosts of all stores. Each store gets its own without a search through the others."""

    def __init__(self, looks: Sequence[HostSocketSnapshot]) -> None:
        self.poolers = [look for look in looks if look.get("pooler")]
        self._looks = looks
        self._failed: set[int] = set()
        self._by_address: dict[str, set[int]] = {}
        for position, look in enumerate(looks):
            if not look["failed"]:
                listening = [address for address, _port in map(split, look["listening"])]
                for address in (*listening, *look["addresses"], look["address"]):
                    self._by_address.setdefault(address, set()).add(position)
            elif not look.get("pooler"):
                self._failed.add(position)

    def find(self, addresses: Sequence[str]) -> list[HostSocketSnapshot]:
        """Return the looks that may be of a Cassandra with these ``addresses``. One that has failed may be of any."""
        positions = self._failed.union(*(self._by_address.get(address, ()) for address in addresses))
        return [self._looks[position] for position in sorted(positions)]


def sessions_of(store: Store, ignore: list, store_hosts: StoreHosts, pooler: Pooler | None = None) -> SeenSessions:
    """The sessions at ``store``, with those that only the looks at its hosts, or at its ``pooler``, show."""
    view = store.session_view()
    if view["complete"]:
        nowhere: View = {"kind": STORE, "addresses": [], "ports": [], "hosts": [], "unseen": []}
        seen: SeenSessions = {**_sorted_out(store.sessions(), ignore), "view": nowhere}
        seen["server"] = {**view.get("server", {}), "taken": stamp_now()}
        return {**seen, **behind(pooler, seen, store_hosts.poolers, [])} if pooler else seen
    addresses = sorted(spelled(address) for address in view["addresses"])
    place: View = {"addresses": addresses, "ports": view["ports"]}
    told = [{**session, "address": spelled(session["address"])} for session in store.sessions()]
    seen = _sorted_out(told, ignore)
    looks = store_hosts.find(addresses)
    counting = [look for look in looks if _covered(look, place)]
    if not counting and not any(look["failed"] for look in looks):
        return {**seen, "view": {"kind": NODES, **place, "hosts": [], "unseen": []}}
    known = {_key(one) for one in told} | {(spelled(one["address"]), one["port"]) for one in view["own"]}
    shown = {(*_key(one), one["at"]): one for look in counting for one in _sessions(look, place)}
    seen["sessions"] += [one for one in shown.values() if _key(one) not in known]
    hosts = sorted(look["host"] for look in counting)
    members = [list(map(spelled, member)) for member in view.get("members", ())] or [[one] for one in addresses]
    return {**seen, "view": {"kind": HOSTS, **place, "hosts": hosts, **_unseen(looks, place, members)}}


def _sorted_out(told: list, ignore: list) -> SeenSessions:
    ignored = [one for one in told if matches_any_user_and_app(one, ignore)]
    others = [one for one in told if not matches_any_user_and_app(one, ignore)]
    return {"sessions": others, "ignore": ignore, "ignored": ignored}


def behind(
    pooler: Pooler, seen: SeenSessions, looks: Sequence[HostSocketSnapshot], entries: Sequence[str]
) -> SeenSessions:
    """The ``sessions`` and the ``view`` of what was ``seen`` at PostgreSQL, if it is behind ``pooler``.

    ``entries`` are the endpoints by which nodes reach it, which may be those of a load balancer.
    """
    clients = resolve_pooled_clients(pooler, seen["sessions"], looks, seen["server"])
    ends = [*map(split, entries), *(split(one["at"]) for one in clients.sessions if "at" in one)]
    addresses = {address for address, _port in ends}.union(*(host.snapshot["addresses"] for host in clients.hosts))
    place: View = {
        "kind": HOSTS if collect_pooler_ports(pooler) else STORE,
        "addresses": sorted(addresses),
        "ports": sorted({port for _address, port in ends}.union(*collect_pooler_ports(pooler).values())),
        "hosts": sorted(host.snapshot["host"] for host in clients.hosts),
    }
    return {"sessions": clients.sessions, "view": {**seen["view"], **place, "unseen": clients.unseen, "pooler": pooler}}


def listed(consoles: Sequence[PgBouncerConnections], seen: SeenSessions) -> SeenSessions:
    """What was ``seen`` at PostgreSQL, with the clients of the ``consoles`` in place of their poolers' sessions."""
    pids = set().union(*(console.pids for console in consoles))
    direct = [one for one in (*seen["sessions"], *seen["ignored"]) if one.get("pid") not in pids]
    for console in consoles:
        # One pooler may have been asked under two names.
        known = {(*_key(one), one["user"], one.get("since")) for one in direct}
        direct += [one for one in console.clients if (*_key(one), one["user"], one.get("since")) not in known]
    return {**_sorted_out(direct, seen["ignore"]), "server": {**seen["server"], "taken": stamp_now()}}


def with_spare_lists(seen: SeenSessions, read: Callable[[str], PgBouncerConnections]) -> SeenSessions:
    """What was ``seen``, with the clients that the spare poolers of its view list. One that lists none is unseen."""
    consoles, unseen = [], list(seen["view"]["unseen"])
    for server in seen["view"].get("pooler", {}).get("spare", {}).get("consoles", []):
        try:
            consoles.append(read(server))
        except Refusal as refusal:
            unseen.append(refusal.found)
    return {**seen, **(listed(consoles, seen) if consoles else {}), "view": {**seen["view"], "unseen": unseen}}


def strangers(sessions: list[StoreSession], known: AddressSet, view: View) -> list[StoreSession]:
    """The sessions that do not come from ``known``. What PostgreSQL lists is in this database, wherever it is from."""
    by_address = view["kind"] != STORE and "pooler" not in view
    return [one for one in sessions if not (by_address or "at" in one) or one["address"] not in known]


def list_gaps(view: View) -> list[str]:
    """Return a sentence for each place where a client of the store does not show in this ``view``."""
    gaps = [*view.get("unseen", ()), *(f"The pooler at {name} was not checked." for name in view.get("unasked", ()))]
    if view["kind"] == NODES:
        gaps.append("Without the group cassandra_nodes, no run sees a client on another host.")
    if view.get("pooler", {}).get("idle"):
        gaps.append(sentences.POOLER_CLIENTS_UNCHECKED)
    return gaps


def _key(session: dict) -> tuple:
    return (session["address"], session["port"])


def _covered(look: HostSocketSnapshot, place: View) -> set:
    """The addresses of the cluster whose sockets a look shows.

    The host's listening addresses, its own addresses and its inventory address all count, since nothing listens while
    the server is down.
    """
    if look["failed"]:
        return set()
    listening = {address for address, port in map(split, look["listening"]) if port in place["ports"]}
    return set(place["addresses"]) & (listening | set(look["addresses"]) | {look["address"]})


def _sessions(look: HostSocketSnapshot, place: View) -> list:
    """The connections to the cluster that a look shows."""
    listening = set(look["listening"])
    found = []
    for pair in look["sockets"]:
        if split(pair["local"])[1] in place["ports"] and leads_to_server(pair["local"], place["addresses"], listening):
            address, remote_port = split(pair["remote"])
            found.append({"user": "", "application": "", "address": address, "port": remote_port, "at": pair["local"]})
    return found


def _unseen(looks: Sequence[HostSocketSnapshot], place: View, members: list[list[str]]) -> View:
    """What the ``looks`` have not shown of the cluster's ``members``. A host may have any one address of its member."""
    covered = set().union(*(_covered(look, place) for look in looks))
    missing = [member for member in members if covered.isdisjoint(member)]
    if not missing:
        return {"unseen": []}
    names, failed = ", ".join(" or ".join(member) for member in missing), [look for look in looks if look["failed"]]
    found = [f"The run has not checked the connections to the Cassandra node {names}."]
    # A host that has not answered may be a former one, and then says nothing of a node that the inventory lacks.
    hosts = {look["address"]: look["host"] for look in failed}
    lost = [next(filter(None, map(hosts.get, member)), member[0]) for member in missing]
    are_lost = covered and len(missing) <= len(failed)
    return {
        "unseen": found + [f"The run could not check {look['host']}: {look['failed']}." for look in failed],
        "unchecked": [address for member in missing for address in member],
        "lost_hosts": sorted(look["host"] for look in failed) if are_lost else [],
        "lost_nodes": sorted(lost) if are_lost else [],
    }


def list_unconfirmed_gaps(view: View, confirmed_hosts: Collection[str]) -> list[str]:
    """Return the sentences on what is unseen, unless the operator vouches for each node that is lost."""
    lost = view.get("lost_nodes")
    return [] if lost and set(lost) <= set(confirmed_hosts) else view["unseen"]
