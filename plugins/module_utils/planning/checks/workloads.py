# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the nodes that are workloads of Kubernetes. What needs no other facts is among a node's objections."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...findings import Finding, note
from ...refusal import Refusal
from ..course import MOVES, NEW_LIST, ROLLING, Course
from ..facts import Findings, Service
from ..nodes import Node
from ..store_look import asks_for_fence, will_be_fenced
from .client_migration import AUTOMATED

_UNSUPPORTED = "workload-unsupported"
_LOOPBACK = re.compile(r"localhost|::1|127(\.[0-9]+){3}")
_AWAIT_IT = (
    "Wait until it has. If its machine is lost, a migration needs a fence (atlasdb_kvs_new_login). Or see that its"
    " processes are gone, and say so in timelock_accept_unproven."
)
_SCALE_IT = "Scale it to 1, and keep any autoscaler from raising that."
_GO_ON = "It is held with these replicas. Take it to TimeLock, and scale it to 1 before any rollback."
_FENCE = "Put up a fence (atlasdb_kvs_new_login)"


def check_workloads(service: Service, course: Course) -> Findings:
    """Refusals for what cannot be done, or not be proved, on Kubernetes."""
    nodes = [node for node in service.read if node.workload] if course.todo in MOVES else []
    checks = (_procedure, _rollout, _proxy, _lost_pods, _leader_block, _check_autoscalers, _surge, _order)
    found = [finding for node in nodes for check in checks for finding in check(service, node)]
    return [*found, *(_outage_by_list(service, node) for node in nodes if _stops_for_list(course, node))]


def _stops_for_list(course: Course, node: Node) -> bool:
    return course.todo == NEW_LIST and node.name in course.stop and node.process.listening_anywhere


def _outage_by_list(service: Service, node: Node) -> Finding:
    """Hosts take turns. The pods of a workload cannot, since they have one file."""
    cost = "the service's other nodes serve meanwhile" if len(service.nodes) > 1 else "the service is down meanwhile"
    why = f"all pods of {node.workload['name']} restart together, and {cost}"
    return note(f"the new list costs {node.name} an outage: {why}")


def _is_left_by_a_run(service: Service) -> bool:
    """A run that brings a new list is on record by that list alone, and one that only starts nodes by its lock."""
    request, record = service.request, service.record
    is_begun = record.document.get("new_list") or (request.starts_only and record.document.get("holder"))
    return record.unfinished or bool(request.procedure.keeps_namespace and is_begun)


def _procedure(service: Service, node: Node) -> Iterator[Refusal]:
    request = service.request
    missing = (
        (request.rehearsal == ROLLING, "A rolling rehearsal", "Rehearse it without timelock_rehearse_rolling."),
        (
            request.procedure.starts_embedded and request.migration == AUTOMATED and not request.puts_back,
            "The client's own migration",
            "Set timelock_migration to manual.",
        ),
    )
    for applies, what, do in missing:
        if applies:
            yield Refusal(_UNSUPPORTED, f"{node.name}: {what} is not supported on Kubernetes.", do)


def _rollout(service: Service, node: Node) -> Iterator[Refusal]:
    """The start by a run, and an old file that has come back, leave rollouts that only a run can end."""
    if node.workload["rollout"] and not (_is_left_by_a_run(service) or node.was_switched_back):
        found = f"{node.name}: a rollout of {node.workload['name']} is under way: {node.workload['rollout']}."
        yield Refusal("workload-rollout", found)


def _proxy(service: Service, node: Node) -> Iterator[Refusal]:
    """A proxy in each pod need not keep a session for a client that the run has missed."""
    local = [f"a proxy at {host}" for host, _port in node.store_servers if host and _LOOPBACK.fullmatch(host)]
    has_fence = asks_for_fence(service.store)
    if (proxies := [*node.workload["proxies"], *local]) and service.store_state is not None and not has_fence:
        found = f"{node.name}: its pods reach the store through {proxies[0]}. A service mesh needs a fence."
        yield Refusal(_UNSUPPORTED, found, f"{_FENCE}.")


def _lost_pods(service: Service, node: Node) -> Iterator[Finding]:
    """Pods whose end no stop can be sure to see. A rollback lets the old login in again, so no fence helps there."""
    if will_be_fenced(service.store, service.request.procedure) and not service.request.puts_back:
        return
    if node.workload["ending"] and not _is_left_by_a_run(service):
        found = f"{node.name}: the deletion of {', '.join(node.workload['ending'])} has not ended."
        yield service.request.unless_accepted(Refusal("workload-rollout", found, _AWAIT_IT))
    if node.workload["lost"]:
        found = f"{node.name}: the API has lost {', '.join(node.workload['lost'])}, and no run has seen the end."
        vouch = "see that its processes are gone, and say so in timelock_accept_unproven."
        do = f"{_FENCE}. Or {vouch}" if service.request.procedure.may_fence else f"On its machine, {vouch}"
        yield service.request.unless_accepted(Refusal("proof-missing", found, do))


def _leader_block(service: Service, node: Node) -> Iterator[Refusal]:
    """Several embedded pods need one. A workload may have grown on TimeLock, and any run may have to put it back."""
    if node.replicas > 1 and node.mode == "embedded" and not (service.invalidated or service.record.unfinished):
        found = f"{node.name} has {node.replicas} replicas, and no leader block: each issues timestamps of its own."
        yield Refusal(_UNSUPPORTED, found, _SCALE_IT)
        return
    goes_back = service.request.procedure.reactivates_bound or service.request.puts_back
    if goes_back and node.replicas > 1 and _may_start_leaderless(service, node):
        found = f"{node.name} has {node.replicas} replicas, and its embedded configuration has no leader block."
        yield Refusal("reverse-multi-node", found, _GO_ON if node.hold else _SCALE_IT)


def _may_start_leaderless(service: Service, node: Node) -> bool:
    """Return whether the run may start the workload with an embedded file that has no leader block."""
    is_embedded = node.own_mode == "embedded"
    if not service.request.procedure.reactivates_bound:
        return is_embedded and not service.invalidated
    # The status weighs a rollback without the file that it would bring, so the kept one has to tell.
    config = node.config
    has_no_leaders = config["leaders_back"] is None if "leaders_back" in config else config.get("leaderless")
    return not service.request.puts_back and bool(is_embedded or has_no_leaders)


def _check_autoscalers(service: Service, node: Node) -> Iterator[Refusal]:
    """Refuse a run that may start an embedded pod without a leader block, if an autoscaler may add a second one.

    The load of a starting JVM is enough to set it off.
    """
    for name, most in node.workload.get("autoscalers", {}).items():
        if most > 1 and _may_start_leaderless(service, node):
            found = f"{name} may raise {node.name} to {most} replicas, and its embedded file has no leader block."
            yield Refusal(_UNSUPPORTED, found, "Set its maxReplicas to 1 for as long as the service is embedded.")


def find_leaderless_pods(service: Service) -> list[Refusal]:
    """Return an alarm for each workload of which several embedded pods serve without a leader block.

    A pod that is being deleted is not ready, and issues timestamps until it has ended.
    """
    serving = [node for node in service.read if service.live and node.mode == "embedded" and node.workload.get("ready")]
    counts = {node.name: node.workload["ready"] + len(node.workload["ending"]) for node in serving}
    return [
        Refusal(
            "second-timestamp-service",
            f"{count} pods of {name} serve without a leader block: their timestamps go back.",
            _SCALE_IT,
        )
        for name, count in counts.items()
        if count > 1
    ]


def _surge(service: Service, node: Node) -> Iterator[Finding]:
    """With several replicas there is a leader block, under which one more pod does no harm."""
    may_be_embedded = service.request.procedure.changes_bound and node.name not in service.nodes_with_old_file
    if node.workload.get("can_surge") and may_be_embedded:
        yield note(
            f"{node.name}: a rollout of {node.workload['name']} starts a second pod beside its only one, and with"
            " embedded timestamps these then go back. The run sets the strategy Recreate, and leaves it so unless the"
            " service ends on TimeLock. Put that into its chart"
        )


def _order(_service: Service, node: Node) -> Iterator[Finding]:
    if node.workload.get("starts_in_turn"):
        yield note(f"{node.name}: the {node.replicas} pods of {node.workload['name']} start one by one (OrderedReady)")
