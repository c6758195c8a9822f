# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The arguments of a service's steps, built from the results that earlier tasks have registered on its nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, TypedDict

from ..look import NodeLook
from ..planning.checks.client_migration import AUTOMATED
from ..planning.course import GO_BACK, MIGRATE, REHEARSE, RENAME, ROLLING
from ..planning.node_state import NodeState, states_of
from ..planning.nodes import HELD, Node
from ..planning.service_plan import PlanResult, ServicePlan
from ..proofs import age
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.clients.poolers import GROUP as POOLERS, HostProbe
from ..stores.clients.sessions import HOSTS, STORE
from .results import Intent, Lock

Variables = Mapping[str, Any]
"""The variables of a host, with what its tasks have registered."""


class Settings(TypedDict, total=False):
    """The keys of the role's ``timelock_settings`` that are read here. All of them are passed on to given.Known."""

    service: str
    nodes: list[str]
    direction: str
    way: str | None
    view: Result
    other_clients: list[str]
    start_together: bool
    session_wait: float
    quiet_seconds: float
    idle_seconds: float


OF_COORDINATOR = {
    "lock": "timelock_lock",
    "quiet": "timelock_quiet",
    "read": "timelock_bound",
    "forwarded": "timelock_forwarded",
    "invalidated": "timelock_invalidated",
    "restored": "timelock_restored",
    "read_back": "timelock_read_back",
    "failure": "timelock_failure",
    "chosen": "timelock_chosen",
    "let_in": "timelock_let_in",
    "released": "timelock_released",
}
"""For each option of handover_step, the variable in which the role keeps it."""


def registered_options(settings: Settings, nodes: Sequence[Variables], others: Iterable[Variables]) -> Result:
    """The options of handover_step, as the role has registered them. ``others`` are the wave's other nodes."""
    coordinator, known, results = nodes[0], known_so_far(settings, nodes), node_results(settings, nodes)
    plan = ServicePlan.of(known["plan"])
    if plan.in_the_way.get("sessions"):
        known["logins_in_wave"] = _logins_in(known["kvs"].get("database"), others)
    stops = dict(zip(plan.nodes_to_stop, results["stopped"]))
    stops.update({node: _as_confirmed(stop) for node, stop in stops.items() if node in plan.confirmed_down})
    return {
        **{option: coordinator.get(variable) for option, variable in OF_COORDINATOR.items()},
        **results["all"],
        "stopped": [stops.get(name, stop) for name, stop in zip(settings["nodes"], results["all"]["stopped"])],
        "known": known,
        "serving": coordinator.get("timelock_serving") or coordinator.get("timelock_serving_first"),
    }


def _as_confirmed(stop: Result) -> Result:
    """Return the result of a ``stop`` with proofs that count, although no probe has seen the node run."""
    return {**stop, "proofs": [{**one, "seen_before": True} for one in stop["proofs"]]} if "proofs" in stop else stop


def _logins_in(database: str | None, nodes: Iterable[Variables]) -> list[str | None]:
    configs = (_look(node).get("config") or {} for node in nodes)
    stores = ((one.get("login"), one["shared"]["kvs"] or {}) for one in configs if "shared" in one)
    return [login for login, kvs in stores if database and kvs.get("database") == database]


def _look(node: Variables) -> NodeLook:
    look: NodeLook = node.get("atlasdb_look", {})
    return look


def known_so_far(settings: Settings, nodes: Sequence[Variables]) -> Result:
    """The service's ``settings``, and what its preparation has found out until now. Holds the store's password.

    ``nodes`` are the variables of its nodes, the coordinator's first. A service may fail at any point, and is then put
    back with what is known by then.
    """
    coordinator = nodes[0]
    planned, locked = _plan(settings, coordinator), coordinator.get("timelock_lock", {})
    lock = Lock.of(locked)
    plan = ServicePlan.of(planned)
    probes = [_look(node) for node in nodes]
    known: Result = {
        **settings,
        "plan": planned,
        "namespace": plan.namespace,
        "left_namespace": plan.renamed_from or plan.namespace,
        "fenced": _is_fenced(settings, plan),
        "first_nodes": _first_nodes(settings, plan),
        "has_stop_hook": any(facts.get("has_stop_hook") for facts in probes),
        "kvs": next((facts["kvs"] for facts in probes if facts.get("kvs")), {}),
        "obeyed_epoch": max((facts.get("probe", {}).get("epoch") or {}).get("epoch", 0) for facts in probes),
        "epoch": lock.epoch,
        "idle": (coordinator.get("timelock_intent") or coordinator.get("timelock_given_up") or {}).get("idle"),
    }
    if "epoch" in locked:
        operator = f"{lock.holder['user']}@{lock.holder['host']}"
        known["run"] = {"operator": operator, **{key: known[key] for key in ("run_id", "epoch", "playbook")}}
    staged = coordinator.get("timelock_staged", {})
    if "at" in staged and not staged.get("failed"):
        seen = Intent.of(coordinator["timelock_intent"]).document.get("sessions_seen", [])
        stops = [node.get("atlasdb_offline", {}) for node in nodes]
        known.update(_session_rules(settings, plan, seen), down_since=staged["at"] + served_for(stops))
    return known


def _is_fenced(settings: Settings, plan: ServicePlan) -> bool:
    """Whether the old login is shut out by this run, or may have been by the one that it puts back."""
    if plan.todo == GO_BACK:
        return settings["direction"] == MIGRATE and (plan.record or {}).get("rehearsal") != ROLLING and bool(plan.fence)
    return plan.todo in (MIGRATE, REHEARSE) and plan.rehearsal != ROLLING and bool(plan.fence)


def served_for(stops: Sequence[Result]) -> float:
    """For how many seconds after they were told to stop all nodes still served. Only a workload tells that."""
    return min((stop.get("served_for") or 0.0 for stop in stops), default=0.0)


def _plan(settings: Settings, coordinator: Variables) -> PlanResult:
    services: dict[str, PlanResult] = coordinator.get("timelock_now", {}).get("services", {})
    return services.get(settings["service"], {})


def _first_nodes(settings: Settings, plan: ServicePlan) -> Sequence[str]:
    """One node starts first, to try the new configuration. A client that migrates itself always starts alone.

    All start together in a rollback, and where a node has served so before: one that fails keeps no other down.
    """
    migrates_itself = settings.get("direction") == MIGRATE and settings.get("way") == AUTOMATED
    is_tried = plan.resuming and (plan.renamed if plan.todo == RENAME else plan.has_served)
    if (settings.get("start_together") or is_tried or plan.renames_back) and not migrates_itself:
        return settings["nodes"]
    return plan.start_first or settings["nodes"][:1]


def _session_rules(settings: Settings, plan: ServicePlan, seen: Sequence[str]) -> Result:
    """What a probe of the store's sessions can prove, and how long to wait. ``seen`` are the nodes it showed before."""
    # Nodes that an earlier run has started have sessions again, which stay.
    unread = [*plan.absent, *plan.unlisted]
    may_serve = [node for node in unread if plan.is_open and plan.sides.get(node) != HELD]
    if plan.todo == MIGRATE and not plan.live:
        # One that cannot be written to may have been read, and then counts as any other that serves on TimeLock.
        states = states_of(plan)
        may_serve += [node for node in plan.absent if states[node].serves and states[node].on_timelock]
    all_are_down = len(plan.nodes_to_stop) + len(plan.absent) == len(plan.nodes) and not may_serve
    all_were_seen = set(plan.nodes_to_stop) <= set(seen)
    # On the store's hosts, a forgotten client at the address of another service counts as that service.
    kind, pooled = settings["view"]["kind"], settings["view"].get("pooler", {}).get("idle")
    shows_all = (kind == STORE and not pooled) or (kind == HOSTS and not settings["other_clients"])
    may_miss_clients = all_are_down and not (all_were_seen and shows_all and not plan.sessions_recalled)
    return {
        "all_are_down": all_are_down,
        "all_were_seen": all_were_seen,
        "may_miss_clients": may_miss_clients,
        "session_wait": settings["session_wait"] if all_are_down else 0,
        "quiet_wait": max(float(settings["quiet_seconds"]), float(settings["idle_seconds"]) if may_miss_clients else 0),
    }


def node_results(settings: Settings, nodes: Sequence[Variables]) -> Result:
    """The results of each task of the role atlasdb, as lists in the order of the ``nodes``; see the filter's RETURN."""
    coordinator = nodes[0]
    plan = ServicePlan.of(_plan(settings, coordinator))
    by_name = dict(zip(settings["nodes"], nodes))
    to_stop = [by_name[name] for name in plan.nodes_to_stop]
    results = _results(to_stop)
    results["stopped"] = [stop or _failed_hook(node) for stop, node in zip(results["stopped"], to_stop)]
    of_all = _results(nodes)
    started = [node.get("atlasdb_online", {}) for node in nodes]
    first = len(_first_nodes(settings, plan))
    # The first nodes skip the task that starts the others, and Ansible registers that in place of their start.
    firsts = coordinator.get("timelock_serving_first", {}).get("starts", {})
    of_all["started"] = [firsts.get(name, start) for name, start in zip(settings["nodes"], started)]
    of_all["sights"] = [_serving_state(node) for node in nodes]
    ages = [age(proof["taken"]) for stop in results["stopped"] for proof in stop.get("proofs", [])]
    return {
        **results,
        "started_first": started[:first],
        "started_later": started[first:],
        "all": of_all,
        "proof_age": max(ages, default=0),
    }


def _failed_hook(variables: Variables) -> Result:
    """The result of a node that has not come to its stop, if its own tasks before the stop have failed."""
    failure = variables.get("timelock_failure")
    if not failure or failure["code"] != "unexpected":
        return {}
    return Refusal("hook-failed", f"atlasdb_before_stop_tasks failed: {failure['msg'].rstrip('.')}.").result()


def _serving_state(variables: Variables) -> Result:
    """Whether a node ``serves`` by its last probe between two turns, and its ``state``; or why that probe failed."""
    seen = variables.get("atlasdb_seen", {})
    if "process" not in seen:
        return dict(seen)
    node = Node.of({"name": "", "look": {"probe": seen, "ports": variables["atlasdb_look"].get("ports")}})
    state = seen["health"]["detail"] if node.running and node.healthy is False else seen["manager_state"]
    return {"serves": node.serves, "state": state, "node": NodeState.of(node)._asdict()}


_REGISTERED = {
    "staged": "atlasdb_staged",
    "stopped": "atlasdb_offline",
    "configured": "atlasdb_configured",
    "put_back": "atlasdb_put_back",
    "tried": "atlasdb_tried",
}


def _results(nodes: Sequence[Variables]) -> Result:
    return {what: [node.get(variable, {}) for node in nodes] for what, variable in _REGISTERED.items()}


def store_host_probes(
    settings: Settings, nodes: Sequence[Variables], hostvars: Mapping[str, Variables]
) -> list[HostProbe]:
    """What the ``nodes`` of a service have last seen on the hosts of its store."""
    probes = [node.get("timelock_host_looks", {}) for node in nodes] if settings["view"]["kind"] == HOSTS else []
    return host_looks(probes, hostvars)


def host_looks(results: Iterable[Result], hostvars: Mapping[str, Variables]) -> list[HostProbe]:
    """The probes of hosts' sockets, from the registered results of tasks that loop over host names."""
    items = [item for result in results for item in result.get("results") or []]
    return [_host_probe(item, hostvars[item["item"]]) for item in items]


def _host_probe(item: Result, variables: Variables) -> HostProbe:
    host = item["item"]
    wrong = item.get("failed") or item.get("unreachable") or item.get("skipped")
    why = str(item.get("found") or item.get("msg") or "no reason given").rstrip(".") if wrong else None
    seen: HostProbe = {"host": host, "address": variables.get("ansible_host", host), "failed": why}
    if not wrong:
        for key in ("sockets", "listening", "addresses", "taken"):
            seen[key] = item[key]
    if POOLERS in variables.get("group_names", []):
        seen["pooler"], seen["servers"] = True, item.get("servers", [])
        if str(variables.get("ansible_connection")).rpartition(".")[2] == "local":
            seen["is_local"] = True
    return seen
