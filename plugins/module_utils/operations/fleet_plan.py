# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the handover of a whole fleet: look at each store and at TimeLock, and weigh it with what the nodes said."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import asdict
from functools import lru_cache, partial
from typing import Any, NamedTuple, cast

from ..addresses import split
from ..announced_waits import announce_end_of_wait, announce_wait
from ..arguments import KVS, LOGIN, TIMELOCK
from ..findings import CLUSTER_ROUTE, MAY_NOT_CONNECT
from ..planning import internal_errors
from ..planning.action_plan import MIGRATE, NEW_SERVER_LIST, RENAME, REPAIRS, ROLL_BACK, ROLLING, WHOLE
from ..planning.checks.fence import old_login
from ..planning.checks.timelock_checks import find_namespaces_of_services
from ..planning.fleet import Settings, choice_of, plan_fleet
from ..planning.grouping import group_by_key
from ..planning.nodes import Node
from ..planning.punches import read_punches
from ..planning.resume_abort import ABORT, RESUME
from ..planning.service_plan import ServicePlan
from ..planning.service_record import StoredRunHistory
from ..planning.sessions.route import RouteTracingInputs, trace_route_to_store
from ..planning.sessions.spare_poolers import SharedPoolerScanData, UnusedPoolerClientScanner
from ..planning.store_snapshot import LoginFenceSnapshot, StoreSnapshot
from ..proofs import boot_id
from ..refusal import Refusal
from ..route import VIA_KUBERNETES_VARIABLE, KubernetesDnsViewpoint, get_current_route, use_dns_viewpoint
from ..run.holder import holder_gone, holder_lives, is_young, refuse_suspended
from ..run.operation import Caller, Result, operation
from ..stores.clients.pgbouncer import read_pgbouncer_connections
from ..stores.clients.sessions import STORE, StoreHosts, sessions_of
from ..stores.interface import STORE_AWAY, Store
from ..stores.opening import open_store, trust_in
from ..timelock.cluster import create_timelock_client, get_clock_offsets, inspect_cluster
from ..timelock.exchange import require_requests_library
from .kvs_sessions_info import HOST_LOOKS, IGNORE_SESSIONS, KNOWN_CLIENTS
from .lagging_namespaces import record_timestamps_used_by_plans, subtract_timestamps_used_by_plans
from .start_trial import try_store_for_start
from .timestamp_info import describe_store

_AGAINST = ("fence-unsupported", "fence-denied")
_UNREACHED = (STORE_AWAY, "timelock-unreachable")


def _find_first_lock_refusal(store: Store) -> Refusal | None:
    try:
        store.check_first_lock()
    except Refusal as refusal:
        return refusal
    return None


def fence_look(store: Store, kvs: dict, old: str | None, new: dict | None) -> LoginFenceSnapshot:
    """What a fence would meet. Writes nothing; raises Refusal as ``store`` does."""
    look: LoginFenceSnapshot = {
        "new": new["username"] if new else None, "old": old, "state": None, "untried": None, "trial": None,
        "user": kvs.get("user"),
    }  # fmt: skip
    try:
        state = store.login(old) if old else None
    except Refusal as refusal:
        if refusal.code not in _AGAINST:
            raise
        return {**look, "refusal": refusal}
    look["state"] = asdict(state) if state else None
    if state and new:
        look["untried"] = None if state.shut_out else store.untried(old)
        login = {"user": new["username"], "service_user": new["username"], "password": new["password"]}
        login["is_administrator"] = False
        login["search_path"] = kvs.get("search_path") or None  # This login's search path is known.
        look["trial"] = _trial({**kvs, **login}, old, kvs["user"])
    return look


def _trial(kvs: dict, old: str, looker: str) -> dict:
    try:
        with closing(open_store(kvs)) as store:
            missing = store.missing_use(old, looker)
            return {"identity": store.identity(), "missing": missing, "role_loss": store.role_loss()}
    except Refusal as refusal:
        # Other advice is about the run's own login.
        return {"refusal": refusal.found, "do": refusal.do if refusal.concerns == MAY_NOT_CONNECT else None}


STORES_AT_ONCE = 8
NAMES_AT_ONCE = 32
NAMESPACES_AT_ONCE = 8

ARGUMENT_SPEC = {
    "nodes": {"type": "list", "elements": "dict", "required": True},
    "stores": {
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": {
            "service": {"type": "str", "required": True},
            "kvs": KVS,
            "new_login": LOGIN,
            "logins": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {**LOGIN["options"], "node": {"type": "str"}, "files": {"type": "str"}},
            },
            "ignore_sessions": IGNORE_SESSIONS,
            "known_clients": KNOWN_CLIENTS,
            "poolers": {"type": "list", "elements": "str", "default": []},
        },
    },
    "playing": {"type": "list", "elements": "str", "required": True},
    "host_looks": HOST_LOOKS,
    "known_clients": KNOWN_CLIENTS,
    "take_over": {"type": "str"},
    "store_timeout": {"type": "float", "default": 0},
    "own_run": {"type": "str"},
    "kept": {"type": "dict"},
    "skip_refused": {"type": "bool", "default": False},
    "server_version": {"type": "str"},
    "repair": {"type": "bool", "default": False},
    "repair_action": {"type": "str", "choices": list(REPAIRS)},
    "closes_store": {"type": "bool", "default": False},
    "fresh_timestamps": {"type": "bool", "default": False},
    "direction": {"type": "str", "choices": [MIGRATE, ROLL_BACK, RENAME, NEW_SERVER_LIST], "default": MIGRATE},
    "rename_to": {"type": "str"},
    "rehearsal": {"type": "str", "choices": [WHOLE, ROLLING]},
    "highest_issued": {"type": "str"},
    "automatic": {"type": "bool", "default": False},
    "way_out": {"type": "str", "choices": [RESUME, ABORT]},
    "choices": {"type": "dict", "default": {}},
    "history_hours": {"type": "int", "default": 0},
    **TIMELOCK,
}


@operation(ARGUMENT_SPEC)
def fleet_plan(caller: Caller, **params: Any) -> Result:
    """The plan of all services at once; see the module's RETURN. Creates nothing, and writes only shortfalls."""
    # Not one of TimeLock's refusals: a TimeLock that nobody could ask must not pass for a lost one.
    require_requests_library()
    named = params["stores"]
    timelock = _look_at_timelock(params)
    fleet = _index_fleet(params)
    with ThreadPoolExecutor(STORES_AT_ONCE) as pool:
        views = pool.map(lambda store: _await_store(store, params, timelock["ahead"], fleet), named)
        stores = {store["service"]: view for store, view in zip(named, views)}
    fresh = {}
    # Without TimeLock's counter, check mode could not tell what a repair would do.
    if params["repair_action"] or ((params["fresh_timestamps"] or _is_lost(params)) and not caller.check_mode):
        try_records = partial(_try_records, params)
        params["nodes"], stores = internal_errors.isolate_failing_services(params["nodes"], stores, try_records)
        fresh = _fresh_timestamps(params, stores, _listed(params, timelock))
        timelock["fresh"] = subtract_timestamps_used_by_plans(fresh, stores)
    settings: Settings = {
        **cast(Settings, {name: params[name] for name in Settings.__annotations__ if name in params}),
        "holder_gone": lambda holder: holder["run_id"] == params["own_run"] or holder_gone(holder),
        "holder_lives": holder_lives,
        "is_young": is_young,
        "refuse_suspended": refuse_suspended,
        "is_automatic": params["automatic"],
        "resolve": lru_cache(maxsize=None)(get_current_route().resolve_host),
        "is_task_file_absent": lru_cache(maxsize=None)(partial(_is_task_file_absent, params["nodes"])),
    }
    shared = any(view.get("view", {}).get("kind", STORE) != STORE for view in stores.values())
    nodes = _located(params["nodes"]) if shared else params["nodes"]
    plan = plan_fleet(nodes, stores, timelock, settings)
    for store in named if fresh else ():
        planned = ServicePlan.from_result(plan["services"].get(store["service"]))
        record_timestamps_used_by_plans(store["kvs"], planned, fresh, timelock["fresh"])
    return {"changed": False, "boot_id": boot_id(), **plan}


def _is_task_file_absent(nodes: list, path: str) -> bool:
    """Return whether the controller is known to have no file at ``path`` that it can read.

    That is unknown if timelock_delegate makes the plan on another machine than the one that has looked at the
    ``nodes``.
    """
    if not any((node["look"] or {}).get("taken", {}).get("boot_id") == boot_id() for node in nodes):
        return False
    file = os.path.expanduser(os.path.expandvars(path)) if path.isprintable() else path
    return not (os.path.isfile(file) and os.access(file, os.R_OK))


def _located(nodes: list) -> list:
    """``nodes``, with the inventory's ``addresses`` added for each node that has no observed connection."""
    unseen = [node for node in nodes if not Node.of(node).process.sockets]
    with ThreadPoolExecutor(NAMES_AT_ONCE) as pool:
        addresses = pool.map(get_current_route().resolve_host, [node["host"] for node in unseen])
        found = dict(zip((node["name"] for node in unseen), addresses))
    return [{**node, "addresses": found.get(node["name"], [])} for node in nodes]


class _Fleet(NamedTuple):
    """What the looks at all stores share, so that none has to search the whole fleet."""

    members: dict[str, list[dict]]
    """The nodes of each service."""
    playing: frozenset[str]
    store_hosts: StoreHosts
    poolers: SharedPoolerScanData


def _index_fleet(params: dict) -> _Fleet:
    store_hosts = StoreHosts(params["host_looks"])
    return _Fleet(
        members=group_by_key((node["service"], node) for node in params["nodes"]),
        playing=frozenset(params["playing"]),
        store_hosts=store_hosts,
        poolers=SharedPoolerScanData([Node.of(node) for node in params["nodes"]], store_hosts.poolers, params["kept"]),
    )


def _await_store(named: dict, params: dict, ahead: dict, fleet: _Fleet) -> StoreSnapshot:
    """The look at a store, which is repeated for ``store_timeout`` seconds while the store is away."""
    plays = any(node["name"] in fleet.playing for node in fleet.members.get(named["service"], []))
    deadline = time.monotonic() + (params["store_timeout"] if plays else 0)
    was_away = False
    while True:
        view = _look_at_store(named, params, ahead, fleet)
        if "refusal" not in view or view["refusal"].code != STORE_AWAY or time.monotonic() >= deadline:
            if was_away:
                announce_end_of_wait()
            return view
        was_away = True
        announce_wait(f"the store of {named['service']}, which is unavailable", deadline - time.monotonic())
        time.sleep(1)


def _look_at_store(named: dict, params: dict, ahead: dict, fleet: _Fleet) -> StoreSnapshot:
    """Everything that can be read from the store of one service."""
    kvs, new = named["kvs"], named["new_login"]
    view: StoreSnapshot = {"trust": trust_in(kvs), "known_clients": named["known_clients"]}
    members = fleet.members.get(named["service"], [])
    try:
        with use_dns_viewpoint(viewpoint_of(members)), closing(open_store(kvs)) as store:
            nodes = [Node.of(node) for node in members]
            # Nobody sees the connections of a pod, so its configuration says which port it uses.
            used = {kvs["thrift_port"] for node in nodes if node.workload and kvs.get("thrift_port")}
            of_ports = store.other_ports(used | {split(end)[1] for node in nodes for end in node.process.connected})
            view.update(cast(StoreSnapshot, sessions_of(store, named["ignore_sessions"], fleet.store_hosts)))
            view.update(cast(StoreSnapshot, describe_store(store)))
            view["replication"] += [finding.as_replication_entry() for finding in of_ports + store.hindrances()]
            if not view["record"] and (lock_refusal := _find_first_lock_refusal(store)):
                view["first_lock_refusal"] = lock_refusal
            was_rolled_back = bool(StoredRunHistory(view["record"] or {}).skipped_ranges)
            view["punches"] = read_punches(store, nodes, params["history_hours"], ahead, was_rolled_back)
            view["elsewhere"] = store.records_elsewhere([node.name for node in nodes])
            if new or (view["record"] or {}).get("fence"):
                view["fence"] = fence_look(store, kvs, old_login(nodes, view["record"] or {}), new)
            local = [node["name"] for node in members if node.get("is_local") and get_current_route().keeps_source_port]
            choice = choice_of(named["service"], params)
            asked = RouteTracingInputs(
                choice.procedure, choice.highest_issued is not None, kvs, local, read_pgbouncer_connections
            )
            view.update(trace_route_to_store(view, nodes, fleet.store_hosts.poolers, asked))
            scanner = UnusedPoolerClientScanner(named["service"], view, nodes, fleet.poolers, asked)
            view.update(scanner.scan(named["poolers"]))
            # This comes last, so that no session of a trial is taken for a client's.
            view.update(try_store_for_start(store, kvs, named["logins"], nodes, view))
    except Refusal as refusal:
        view["refusal"] = _with_way_into_cluster(refusal, members)
    except Exception as error:
        return {"refusal": internal_errors.refuse_for_exception(named["service"], error)}
    return view


def viewpoint_of(nodes: Sequence[Mapping]) -> KubernetesDnsViewpoint | None:
    """That of the first workload among ``nodes``."""
    return next((KubernetesDnsViewpoint(*node["viewpoint"]) for node in nodes if node.get("viewpoint")), None)


def _with_way_into_cluster(refusal: Refusal, nodes: Sequence[Mapping]) -> Refusal:
    """What pods reach and the controller does not may be in their cluster, unless the route has found it there."""
    if refusal.code not in _UNREACHED or not viewpoint_of(nodes) or refusal.concerns == CLUSTER_ROUTE:
        return refusal
    do = f"If only pods can reach that server, add its Kubernetes namespace to {VIA_KUBERNETES_VARIABLE}."
    return Refusal(refusal.code, refusal.found, f"{refusal.do} {do}")


def _look_at_timelock(params: dict) -> dict:
    """TimeLock's namespaces and ``silent`` servers, or why it cannot be used. ``fresh`` is still empty."""
    nothing: dict = {"refusals": [], "namespaces": [], "fresh": {}, "ahead": {}}
    try:
        client = create_timelock_client(params)
        seen = inspect_cluster(client)
        silent = {node["url"]: node["error"] for node in seen["nodes"] if not node["reachable"]}
        maybe_old = client.find_servers_that_may_be_old([url for url in client.urls if url not in silent])
        servers = {"silent": silent, "maybe_old": maybe_old, "ahead": get_clock_offsets(seen)}
        return {**nothing, "namespaces": seen["namespaces"], **servers}
    except Refusal as refusal:
        return {**nothing, "refusals": [_with_way_into_cluster(refusal, params["nodes"])]}


def _is_lost(params: dict) -> bool:
    """Whether a rollback is to do without TimeLock. Its remaining servers may show that it is not lost."""
    return any(choice_of(node["service"], params).highest_issued is not None for node in params["nodes"])


def _listed(params: dict, timelock: dict) -> list:
    """The namespaces that can be queried.

    A TimeLock that is unfit for a handover, such as one listed with a foreign server, is not necessarily lost.
    """
    if not _is_lost(params) or not timelock["refusals"] or timelock["refusals"][0].code == "timelock-unreachable":
        return timelock["namespaces"]
    try:
        return create_timelock_client(params).namespaces()
    except Refusal:
        return []


def _try_records(params: dict, nodes: list, stores: dict) -> None:
    """Read from the services' facts all that taking fresh timestamps needs, without taking one."""
    find_namespaces_of_services(nodes, stores, params["servers"], params["take_over"], holder_gone)
    subtract_timestamps_used_by_plans({}, stores)


def _fresh_timestamps(params: dict, stores: dict, listed: list) -> dict:
    """The next timestamp of each namespace, or the Refusal of that request.

    Only existing namespaces are queried, since TimeLock would create any other.
    """
    own = find_namespaces_of_services(params["nodes"], stores, params["servers"], params["take_over"], holder_gone)
    wanted = sorted(set(own).intersection(listed))

    def take(name: str):
        try:
            timelock = create_timelock_client(params)
            timelock.ping(name)
            return timelock.fresh_timestamp(name)
        except Refusal as refusal:
            return refusal

    with ThreadPoolExecutor(NAMESPACES_AT_ONCE) as pool:
        return dict(zip(wanted, pool.map(take, wanted)))
