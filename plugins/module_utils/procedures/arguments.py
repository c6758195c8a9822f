# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the input of a service's steps from the results that earlier Ansible tasks have registered on its nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TypedDict, cast

from ..failure_reason import describe_failure
from ..planning.action_plan import MIGRATE, RESTORE_NODES, ROLLING
from ..planning.checks.client_migration import AUTOMATED
from ..planning.confirmation import parse_node_names
from ..planning.node_state import NodeState, get_node_states
from ..planning.nodes import HELD, Node
from ..planning.procedure import get_procedure
from ..planning.service_plan import PlanResult, ServicePlan
from ..planning.sessions.pods import get_all_pod_addresses
from ..proofs import age, stamp_now
from ..refusal import Refusal
from ..run.operation import Result
from ..snapshot import NodeSnapshot
from ..stores.clients.poolers import POOLER_GROUP as POOLERS, HostSocketSnapshot
from ..stores.clients.sessions import HOSTS, View, list_gaps
from ..typed_values import to_number
from .results import (
    NODE_RESULT_NAMES,
    RESULT_CLASSES,
    RESULT_VARIABLES,
    FirstStartResult,
    HostVariables,
    LockResult,
    PrepareResult,
    StateBeforeFirstStart,
)
from .step_input import get_planned_procedure


class RoleSettings(TypedDict, total=False):
    """The settings of a service from the Ansible variable ``timelock_settings``, as far as this module reads them.

    All go into the ServiceContext.
    """

    service: str
    nodes: list[str]
    direction: str
    procedure: str | None
    view: View
    other_clients: list[str]
    adopt_namespace: bool
    """The plan has checked that the nodes agree in it. Their own variables are not templated here."""
    start_together: bool
    session_wait: float
    quiet_seconds: float
    idle_seconds: float


def gather_step_arguments(
    settings: RoleSettings, nodes: Sequence[HostVariables], others: Iterable[HostVariables]
) -> Result:
    """Return the arguments for a StepInput, collected from the variables registered on the service's ``nodes``.

    ``others`` are the variables of the wave's other nodes.
    """
    coordinator, context = nodes[0], build_service_context(settings, nodes)
    plan = ServicePlan.from_result(context["plan"])
    if plan.in_the_way.get("sessions"):
        context["logins_in_wave"] = _list_database_logins(context["kvs"].get("database"), others)
    results: Result = {name: coordinator.get(RESULT_VARIABLES[name]) for name in RESULT_CLASSES}
    results.update(_gather_node_results(settings, nodes))
    stops = _collect_stop_results(settings, nodes, plan)
    results["offline"] = [stops.get(name, stop) for name, stop in zip(settings["nodes"], results["offline"])]
    # A rollback has answered the failure, which its first step still finds among the variables.
    if not coordinator.get("timelock_has_failed"):
        results["failure"] = None
    return {**results, **gather_readings(settings, nodes), "context": context}


def gather_readings(settings: RoleSettings, nodes: Sequence[HostVariables]) -> Result:
    """Return what the gate must know of the ``nodes``: their readings, their addresses, and who is confirmed down."""
    by_name = dict(zip(settings["nodes"], nodes))
    named = (node.get("timelock_settings", settings).get("confirmed_down") for node in nodes)
    adopts = settings.get("adopt_namespace", False)
    read = [_read_node(name, node, adopts) for name, node in by_name.items()]
    return {
        "readings": {node.name: node.reading._asdict() for node in read},
        "hosts": {name: node.get("ansible_host", name) for name, node in by_name.items()},
        "pod_addresses": {node.name: sorted(get_all_pod_addresses(node)) for node in read},
        "confirmed_down": sorted({name for given in named for name in parse_node_names(given)}),
    }


def _read_node(name: str, variables: HostVariables, adopts: bool) -> Node:
    host = "localhost" if is_local_connection(variables) else str(variables.get("ansible_host", name))
    return Node.of({"name": name, "look": _get_node_snapshot(variables), "host": host, "adopt_namespace": adopts})


def _gather_node_results(settings: RoleSettings, nodes: Sequence[HostVariables]) -> dict[str, list[Result]]:
    """Return the nodes' registered task results by result name, each as a list in the order of the ``nodes``."""
    results = {name: [node.get(RESULT_VARIABLES[name], {}) for node in nodes] for name in NODE_RESULT_NAMES}
    # The first nodes skip the task that starts the others, and Ansible registers that in place of their start.
    first_starts = nodes[0].get("timelock_first_start", {}).get("starts", {})
    results["online"] = [first_starts.get(name, start) for name, start in zip(settings["nodes"], results["online"])]
    results["probed"] = [_summarize_node_probe(probe, node) for probe, node in zip(results["probed"], nodes)]
    return results


def _collect_stop_results(
    settings: RoleSettings, nodes: Sequence[HostVariables], plan: ServicePlan
) -> dict[str, Result]:
    """Return the stop result of each node that has to stop, or the failure of its atlasdb_before_stop_tasks."""
    by_name = dict(zip(settings["nodes"], nodes))
    return {
        name: by_name[name].get("atlasdb_offline") or _build_stop_hook_failure(by_name[name])
        for name in plan.nodes_to_stop
    }


def _list_database_logins(database: str | None, nodes: Iterable[HostVariables]) -> list[str | None]:
    configs = (_get_node_snapshot(node).get("config") or {} for node in nodes)
    stores = ((config.get("login"), config["shared"]["kvs"] or {}) for config in configs if "shared" in config)
    return [login for login, kvs in stores if database and kvs.get("database") == database]


def _get_node_snapshot(node: HostVariables) -> NodeSnapshot:
    snapshot: NodeSnapshot = node.get("atlasdb_look", {})
    return snapshot


def build_service_context(settings: RoleSettings, nodes: Sequence[HostVariables]) -> Result:
    """Return a service's ``settings`` merged with its plan, its lock and what else the run has learned so far.

    This is the filter known_so_far. The result holds the store's password.

    ``nodes`` are the variables of its nodes, the coordinator's first. A service may fail at any point, and is then
    restored with what is known by then.
    """
    coordinator = nodes[0]
    planned, locked = _get_service_plan(settings, coordinator), coordinator.get("timelock_lock", {})
    lock = LockResult.from_registered(locked)
    plan = ServicePlan.from_result(planned)
    snapshots = [_get_node_snapshot(node) for node in nodes]
    context: Result = {
        **settings,
        "plan": planned,
        "namespace": plan.namespace,
        "left_namespace": plan.renamed_from or plan.namespace,
        "fenced": _is_login_fenced(settings, plan),
        "first_nodes": _choose_nodes_to_start_first(settings, plan),
        "has_stop_hook": any(snapshot.get("has_stop_hook") for snapshot in snapshots),
        "kvs": next((snapshot["kvs"] for snapshot in snapshots if snapshot.get("kvs")), {}),
        "obeyed_epoch": max((snapshot.get("probe", {}).get("epoch") or {}).get("epoch", 0) for snapshot in snapshots),
        "start_timeout": max(snapshot.get("probe", {}).get("start_timeout", 0) for snapshot in snapshots),
        "epoch": lock.epoch,
        "idle": _find_namespace_idle_period(coordinator),
    }
    if "epoch" in locked:
        operator = f"{lock.holder['user']}@{lock.holder['host']}"
        context["run"] = {"operator": operator, **{key: context[key] for key in ("run_id", "epoch", "playbook")}}
    staged = coordinator.get("timelock_all_staged", {})
    if "at" in staged and not staged.get("failed"):
        seen = PrepareResult.from_registered(coordinator["timelock_intent"]).document.get("sessions_seen", [])
        stops = [node.get("atlasdb_offline", {}) for node in nodes]
        context.update(
            _build_session_check_rules(settings, plan, seen),
            down_since=staged["at"] + get_seconds_served_after_stop(stops),
        )
    return context


def _find_namespace_idle_period(coordinator: HostVariables) -> Result | None:
    """Return the period in which the TimeLock namespace has been unused, from earlier steps' results, or None.

    An automatic rollback continues the period of the failed start.
    """
    if intent := coordinator.get("timelock_intent"):
        return PrepareResult.from_registered(intent).idle
    first_attempt = coordinator.get("timelock_first_attempt") or {}
    first_start, read_back = first_attempt.get("timelock_first_start"), first_attempt.get("timelock_read_back")
    return FirstStartResult.from_registered(first_start).idle or StateBeforeFirstStart.from_registered(read_back).idle


def _is_login_fenced(settings: RoleSettings, plan: ServicePlan) -> bool:
    """Return whether this run disables the old database login, or the run that it undoes may have disabled it."""
    if plan.todo == RESTORE_NODES:
        procedure, rehearsal = get_procedure(settings["direction"]), (plan.record or {}).get("rehearsal")
    else:
        procedure, rehearsal = plan.procedure, plan.rehearsal
    return procedure.may_fence_old_login and rehearsal != ROLLING and bool(plan.fence)


def get_seconds_served_after_stop(stops: Sequence[Result]) -> float:
    """Return for how many seconds all nodes kept serving after the stop request. Only workloads report this."""
    return min((stop.get("served_for") or 0.0 for stop in stops), default=0.0)


def _get_service_plan(settings: RoleSettings, coordinator: HostVariables) -> PlanResult:
    services: dict[str, PlanResult] = coordinator.get("timelock_now", {}).get("services", {})
    return services.get(settings["service"], {})


def _choose_nodes_to_start_first(settings: RoleSettings, plan: ServicePlan) -> Sequence[str]:
    """Return the nodes that start before the others, to test the new configuration; usually only one.

    A client that migrates itself always starts alone. All start together in a rollback, and where a node has served
    with that configuration before: one that fails keeps no other down.
    """
    migrates_itself = settings.get("direction") == MIGRATE and get_planned_procedure(settings) == AUTOMATED
    is_tried = plan.resuming and (plan.renamed if plan.procedure.enters_new_namespace else plan.has_served)
    if (settings.get("start_together") or is_tried or plan.renames_back) and not migrates_itself:
        return settings["nodes"]
    return plan.start_first or settings["nodes"][:1]


def _build_session_check_rules(settings: RoleSettings, plan: ServicePlan, seen: Sequence[str]) -> Result:
    """Return the settings of the check for other database clients: how long it waits, and if it may miss any.

    ``seen`` are the nodes whose sessions the store showed before the stop.
    """
    # Nodes that an earlier run has started have sessions again, which stay.
    unread = [*plan.absent, *plan.unlisted]
    may_serve = [node for node in unread if plan.is_open and plan.sides.get(node) != HELD]
    if plan.todo == MIGRATE and not plan.live:
        # One that cannot be written to may have been read, and then counts as any other that serves on TimeLock.
        states = get_node_states(plan)
        may_serve += [node for node in plan.absent if states[node].is_available and states[node].on_timelock]
    all_are_down = len(plan.nodes_to_stop) + len(plan.absent) == len(plan.nodes) and not may_serve
    all_were_seen = set(plan.nodes_to_stop) <= set(seen)
    # On the store's hosts, a forgotten client at the address of another service counts as that service.
    view = settings["view"]
    shows_all = not (list_gaps(view) or (view["kind"] == HOSTS and settings["other_clients"]))
    may_miss_clients = all_are_down and not (all_were_seen and shows_all and not plan.sessions_recalled)
    # A run that goes on beside nodes that may serve can be the first to have a TimeLock to watch.
    idle_wait = to_number(settings["idle_seconds"]) if may_miss_clients or not shows_all else 0
    return {
        "all_are_down": all_are_down,
        "all_were_seen": all_were_seen,
        "may_miss_clients": may_miss_clients,
        "session_wait": settings["session_wait"] if all_are_down else 0,
        "quiet_wait": max(to_number(settings["quiet_seconds"]), idle_wait),
    }


def build_node_results(settings: RoleSettings, nodes: Sequence[HostVariables]) -> Result:
    """Return the results that the tasks have registered on a service's nodes, grouped by task.

    This is the format of the filter node_results; see its RETURN.
    """
    plan = ServicePlan.from_result(_get_service_plan(settings, nodes[0]))
    all_results = _gather_node_results(settings, nodes)
    all_results["stopped"], all_results["started"], all_results["sights"] = map(
        all_results.pop, ("offline", "online", "probed")
    )
    positions = [settings["nodes"].index(name) for name in plan.nodes_to_stop]
    stops = list(_collect_stop_results(settings, nodes, plan).values())
    starts, first = (
        [node.get("atlasdb_online", {}) for node in nodes],
        len(_choose_nodes_to_start_first(settings, plan)),
    )
    return {
        **{
            key: [all_results[key][position] for position in positions]
            for key in ("staged", "configured", "put_back", "tried")
        },
        "stopped": stops,
        "started_first": starts[:first],
        "started_later": starts[first:],
        "all": all_results,
        "proof_age": max(
            (age(one["taken"], stamp_now()) for stop in stops for one in stop.get("proofs", [])), default=0
        ),
    }


def _build_stop_hook_failure(variables: HostVariables) -> Result:
    """Return a ``hook-failed`` result if the node's atlasdb_before_stop_tasks have failed, or else an empty one."""
    failure = variables.get("timelock_failure")
    if not failure or failure["code"] != "unexpected":
        return {}
    return Refusal("hook-failed", f"atlasdb_before_stop_tasks failed: {failure['msg'].rstrip('.')}.").result()


def _summarize_node_probe(probe: Result, variables: HostVariables) -> Result:
    """Reduce a node's process and health ``probe`` to whether the node serves, and in which state it is.

    A failed probe is passed on.
    """
    if "process" not in probe:
        return dict(probe)
    snapshot = cast(NodeSnapshot, {"probe": probe, "ports": variables["atlasdb_look"].get("ports")})
    node = Node.of({"name": "", "look": snapshot})
    return {
        "serves": node.serving.is_proved_to_serve,
        "may_be_stopped": node.serving.may_be_stopped,
        "state": node.serving.reason if node.running and not node.serves else probe["manager_state"],
        "node": NodeState.from_node(node)._asdict(),
    }


def collect_database_host_sockets(
    settings: RoleSettings, nodes: Sequence[HostVariables], hostvars: Mapping[str, HostVariables]
) -> list[HostSocketSnapshot]:
    """Return the latest snapshots of the sockets on the database's hosts, from the results on the ``nodes``."""
    probes = [node.get("timelock_host_looks", {}) for node in nodes] if settings["view"]["kind"] == HOSTS else []
    # The coordinator comes first. If it has probed another node's share of the hosts, it has done so later.
    items = [item for probe in probes for item in probe.get("results") or [] if not item.get("skipped")]
    latest = {item["item"]: item for item in reversed(items)}
    return [_build_socket_snapshot(latest[host], hostvars[host]) for host in sorted(latest)]


def collect_socket_snapshots(
    results: Iterable[Result], hostvars: Mapping[str, HostVariables]
) -> list[HostSocketSnapshot]:
    """Return a snapshot of each host's sockets, from the registered results of tasks that loop over host names."""
    items = [item for result in results for item in result.get("results") or []]
    return [_build_socket_snapshot(item, hostvars[item["item"]]) for item in items]


def is_local_connection(variables: HostVariables) -> bool:
    return str(variables.get("ansible_connection")).rpartition(".")[2] == "local"


def _build_socket_snapshot(item: Result, variables: HostVariables) -> HostSocketSnapshot:
    host = item["item"]
    has_failed = item.get("failed") or item.get("unreachable") or item.get("skipped")
    reason = str(item.get("found") or describe_failure(item)).rstrip(".") if has_failed else None
    snapshot: HostSocketSnapshot = {"host": host, "address": variables.get("ansible_host", host), "failed": reason}
    if not has_failed:
        for key in ("sockets", "listening", "addresses", "taken"):
            snapshot[key] = item[key]
    if POOLERS in variables.get("group_names", []):
        snapshot["pooler"], snapshot["servers"] = True, item.get("servers", [])
        if is_local_connection(variables):
            snapshot["is_local"] = True
    return snapshot
