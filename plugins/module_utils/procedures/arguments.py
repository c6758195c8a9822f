# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The arguments of a service's steps, built from the results that earlier tasks have registered on its nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TypedDict, cast

from ..look import NodeLook
from ..planning.checks.client_migration import AUTOMATED
from ..planning.course import GO_BACK, MIGRATE, ROLLING
from ..planning.node_state import NodeState, states_of
from ..planning.nodes import HELD, Node
from ..planning.procedure import get_procedure
from ..planning.service_plan import PlanResult, ServicePlan
from ..proofs import age
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.clients.poolers import GROUP as POOLERS, HostProbe
from ..stores.clients.sessions import HOSTS, STORE
from .results import OF_NODES, RECORDS, VARIABLES, FirstStart, Intent, Lock, ReadBack, Variables


class Settings(TypedDict, total=False):
    """The keys of the role's ``timelock_settings`` that are read here. All of them go into the ServiceContext."""

    service: str
    nodes: list[str]
    direction: str
    procedure: str | None
    view: Result
    other_clients: list[str]
    start_together: bool
    session_wait: float
    quiet_seconds: float
    idle_seconds: float


def gather_arguments(settings: Settings, nodes: Sequence[Variables], others: Iterable[Variables]) -> Result:
    """Return the arguments of StepInput, as the role has registered them. ``others`` are the wave's other nodes."""
    coordinator, context = nodes[0], known_so_far(settings, nodes)
    plan = ServicePlan.of(context["plan"])
    if plan.in_the_way.get("sessions"):
        context["logins_in_wave"] = _logins_in(context["kvs"].get("database"), others)
    results: Result = {name: coordinator.get(VARIABLES[name]) for name in RECORDS}
    results.update(_gather_from_nodes(settings, nodes))
    stops = _stops_by_node(settings, nodes, plan)
    stops.update({node: _as_confirmed(stop) for node, stop in stops.items() if node in plan.confirmed_down})
    results["offline"] = [stops.get(name, stop) for name, stop in zip(settings["nodes"], results["offline"])]
    # A rollback has answered the failure, which its first step still finds among the variables.
    if not coordinator.get("timelock_has_failed"):
        results["failure"] = None
    return {**results, "context": context}


def _gather_from_nodes(settings: Settings, nodes: Sequence[Variables]) -> dict[str, list[Result]]:
    """Return each result of the role atlasdb by its name, as a list in the order of the ``nodes``."""
    results = {name: [node.get(VARIABLES[name], {}) for node in nodes] for name in OF_NODES}
    # The first nodes skip the task that starts the others, and Ansible registers that in place of their start.
    firsts = nodes[0].get("timelock_first_start", {}).get("starts", {})
    results["online"] = [firsts.get(name, start) for name, start in zip(settings["nodes"], results["online"])]
    results["probed"] = [_serving_state(probe, node) for probe, node in zip(results["probed"], nodes)]
    return results


def _stops_by_node(settings: Settings, nodes: Sequence[Variables], plan: ServicePlan) -> dict[str, Result]:
    """Return the result of each node that has to stop: that of its stop, or of the hook that has failed before it."""
    by_name = dict(zip(settings["nodes"], nodes))
    return {name: by_name[name].get("atlasdb_offline") or _failed_hook(by_name[name]) for name in plan.nodes_to_stop}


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

    ``nodes`` are the variables of its nodes, the coordinator's first. A service may fail at any point, and is then
    restored with what is known by then.
    """
    coordinator = nodes[0]
    planned, locked = _plan(settings, coordinator), coordinator.get("timelock_lock", {})
    lock = Lock.of(locked)
    plan = ServicePlan.of(planned)
    probes = [_look(node) for node in nodes]
    context: Result = {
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
        "idle": _idle_period(coordinator),
    }
    if "epoch" in locked:
        operator = f"{lock.holder['user']}@{lock.holder['host']}"
        context["run"] = {"operator": operator, **{key: context[key] for key in ("run_id", "epoch", "playbook")}}
    staged = coordinator.get("timelock_all_staged", {})
    if "at" in staged and not staged.get("failed"):
        seen = Intent.of(coordinator["timelock_intent"]).document.get("sessions_seen", [])
        stops = [node.get("atlasdb_offline", {}) for node in nodes]
        context.update(_session_rules(settings, plan, seen), down_since=staged["at"] + served_for(stops))
    return context


def _idle_period(coordinator: Variables) -> Result | None:
    """Return the idle period that is under way. An automatic rollback goes on with that of the failed start."""
    if intent := coordinator.get("timelock_intent"):
        return Intent.of(intent).idle
    first_attempt = coordinator.get("timelock_first_attempt") or {}
    first_start, read_back = first_attempt.get("timelock_first_start"), first_attempt.get("timelock_read_back")
    return FirstStart.of(first_start).idle or ReadBack.of(read_back).idle


def _is_fenced(settings: Settings, plan: ServicePlan) -> bool:
    """Whether the old login is shut out by this run, or may have been by the one that it restores."""
    if plan.todo == GO_BACK:
        procedure, rehearsal = get_procedure(settings["direction"]), (plan.record or {}).get("rehearsal")
    else:
        procedure, rehearsal = plan.procedure, plan.rehearsal
    return procedure.may_fence and rehearsal != ROLLING and bool(plan.fence)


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
    migrates_itself = settings.get("direction") == MIGRATE and settings.get("procedure") == AUTOMATED
    is_tried = plan.resuming and (plan.renamed if plan.procedure.enters_new_namespace else plan.has_served)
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
    """Return the results of the ``nodes`` under the keys that the filter node_results has offered; see its RETURN."""
    plan = ServicePlan.of(_plan(settings, nodes[0]))
    of_all = _gather_from_nodes(settings, nodes)
    of_all["stopped"], of_all["started"], of_all["sights"] = map(of_all.pop, ("offline", "online", "probed"))
    positions = [settings["nodes"].index(name) for name in plan.nodes_to_stop]
    stops = list(_stops_by_node(settings, nodes, plan).values())
    starts, first = [node.get("atlasdb_online", {}) for node in nodes], len(_first_nodes(settings, plan))
    return {
        **{key: [of_all[key][at] for at in positions] for key in ("staged", "configured", "put_back", "tried")},
        "stopped": stops,
        "started_first": starts[:first],
        "started_later": starts[first:],
        "all": of_all,
        "proof_age": max((age(proof["taken"]) for stop in stops for proof in stop.get("proofs", [])), default=0),
    }


def _failed_hook(variables: Variables) -> Result:
    """The result of a node that has not come to its stop, if its own tasks before the stop have failed."""
    failure = variables.get("timelock_failure")
    if not failure or failure["code"] != "unexpected":
        return {}
    return Refusal("hook-failed", f"atlasdb_before_stop_tasks failed: {failure['msg'].rstrip('.')}.").result()


def _serving_state(probe: Result, variables: Variables) -> Result:
    """Return whether a node ``serves`` by its last ``probe``, and its ``state``; or why that probe has failed."""
    if "process" not in probe:
        return dict(probe)
    look = cast(NodeLook, {"probe": probe, "ports": variables["atlasdb_look"].get("ports")})
    node = Node.of({"name": "", "look": look})
    state = probe["health"]["detail"] if node.running and node.healthy is False else probe["manager_state"]
    return {"serves": node.serves, "state": state, "node": NodeState.of(node)._asdict()}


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
