# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the nodes that are Kubernetes workloads.

What needs no facts beyond the workload's own is checked when it is inspected.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...findings import NAMED_NODE, Finding, build_note
from ...refusal import Refusal
from ..action_plan import NEW_SERVER_LIST, ROLLING, RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import TIMELOCK, Node
from ..store_snapshot import is_login_fence_requested, will_fence_old_login
from .client_migration import AUTOMATED
from .manual_migration import CONFIRM_ADVICE

_UNSUPPORTED_CODE = "workload-unsupported"
_LOOPBACK_HOST = re.compile(r"localhost|::1|127(\.[0-9]+){3}")
_AWAIT_DELETION_ADVICE = (
    "Wait until the pod is gone. If its machine is lost, use a fence for a migration (atlasdb_kvs_new_login), or"
    f" check that its processes are gone and {CONFIRM_ADVICE}"
)
_MAY_NEED_DEPLOYMENT = (
    "config-", "workload-", "node-unhealthy", "kvs-rejected", "probe-blind", "inventory-node", "fence-shared",
)  # fmt: skip
"""The prefixes of the refusal codes that an operator may mend by changing or restarting the workload."""
_FENCE_ADVICE = "Use a fence (atlasdb_kvs_new_login)"


def check_workloads(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return refusals and notes on what the run cannot do, or cannot prove, for the service's Kubernetes workloads."""
    nodes = [node for node in service.readable_nodes if node.workload] if action_plan.todo in RUN_ACTIONS else []
    checks = (
        _check_procedure_supported,
        _check_no_rollout,
        _check_no_sidecar_proxy,
        _check_no_lost_pods,
        _note_rollout_surge,
        _note_ordered_start,
    )
    findings = [finding for node in nodes for check in checks for finding in check(service, node)]
    stopped = [node for node in nodes if action_plan.todo == NEW_SERVER_LIST and node.name in action_plan.stop]
    return findings + [_note_server_list_outage(service, node) for node in stopped if node.process.listening_anywhere]


def add_recreate_advice(service: ServiceFacts, refusals: list[Refusal]) -> list[Refusal]:
    """Begin the advice of the ``refusals`` with a warning, if a deployment that mends one would add an embedded pod."""
    nodes = [node for node in service.nodes if node.workload.get("can_surge") and node.own_mode != TIMELOCK]
    if not nodes or service.is_bound_invalidated:
        return refusals
    first = (
        f"Before any deployment or restart, give {', '.join(node.workload['name'] for node in nodes)} the strategy"
        " Recreate, also in its chart, or timestamps go back."
    )
    return [
        Refusal(refusal.code, refusal.found, f"{first} {refusal.do}", refusal.concerns)
        if refusal.concerns == NAMED_NODE or refusal.code.startswith(_MAY_NEED_DEPLOYMENT)
        else refusal
        for refusal in refusals
    ]


def _note_server_list_outage(service: ServiceFacts, node: Node) -> Finding:
    """Return the note that a new list of TimeLock's servers restarts all pods of a workload at once.

    Hosts take turns. The pods of a workload cannot, since they have one file.
    """
    cost = "the service's other nodes serve meanwhile" if len(service.nodes) > 1 else "the service is down meanwhile"
    reason = f"all pods of {node.workload['name']} restart together, and {cost}"
    return build_note(f"the new server list costs {node.name} an outage: {reason}. Choose the time accordingly")


def _has_unfinished_run(service: ServiceFacts) -> bool:
    """Return whether an earlier run has begun with the service, and has not finished.

    A run that brings a new list is on record by that list alone, and one that only starts nodes by its lock.
    """
    request, record = service.request, service.record
    is_begun = record.document.get("new_list") or (request.starts_only and record.document.get("holder"))
    return record.has_unfinished_run or bool(request.procedure.keeps_namespace and is_begun)


def _check_procedure_supported(service: ServiceFacts, node: Node) -> Iterator[Refusal]:
    request = service.request
    if request.rehearsal == ROLLING:
        found = f"{node.name}: A rolling rehearsal is not supported on Kubernetes."
        yield Refusal(_UNSUPPORTED_CODE, found, "Rehearse it without timelock_rehearse_rolling.")
    if request.procedure.starts_embedded and request.migration == AUTOMATED and not request.puts_back:
        found = f"{node.name}: timelock_migration: automated is not supported on Kubernetes."
        yield Refusal(_UNSUPPORTED_CODE, found, "Set timelock_migration to manual.")


def _check_no_rollout(service: ServiceFacts, node: Node) -> Iterator[Refusal]:
    """Refuse a workload whose Kubernetes rollout is under way, unless it is one that only this collection can end.

    The start by a run, and an old file that has come back, leave such rollouts.
    """
    if node.workload["rollout"] and not (_has_unfinished_run(service) or node.was_switched_back):
        found = f"{node.name}: a rollout of {node.workload['name']} is under way: {node.workload['rollout']}."
        yield Refusal("workload-rollout", found)


def _check_no_sidecar_proxy(service: ServiceFacts, node: Node) -> Iterator[Refusal]:
    """Refuse a workload whose pods reach the store through a proxy in each pod, unless a fence is asked for.

    Such a proxy need not keep a session for a client that the run has missed.
    """
    local = [f"a proxy at {host}" for host, _port in node.store_servers if host and _LOOPBACK_HOST.fullmatch(host)]
    has_fence = is_login_fence_requested(service.store)
    if (proxies := [*node.workload["proxies"], *local]) and service.store_state is not None and not has_fence:
        found = f"{node.name}: its pods reach the store through {proxies[0]}. A proxy can hide idle clients."
        yield Refusal(_UNSUPPORTED_CODE, found, f"{_FENCE_ADVICE}.")


def _check_no_lost_pods(service: ServiceFacts, node: Node) -> Iterator[Finding]:
    """Refuse a workload whose terminating or vanished pods may still run, unless their login will be locked out.

    No stop can be sure to see their end. A rollback lets the old login in again, so no fence helps there.
    """
    if will_fence_old_login(service.store, service.request.procedure) and not service.request.puts_back:
        return
    if node.workload["ending"] and not _has_unfinished_run(service):
        found = f"{node.name}: {', '.join(node.workload['ending'])} is still terminating."
        yield service.request.refuse_unless_accepted(Refusal("workload-rollout", found, _AWAIT_DELETION_ADVICE))
    if node.workload["lost"]:
        found = f"{node.name}: {', '.join(node.workload['lost'])} vanished from Kubernetes, and may still be running."
        vouch = f"check that the pod's processes are gone, and {CONFIRM_ADVICE}"
        do = (
            f"{_FENCE_ADVICE}. Or {vouch}"
            if service.request.procedure.may_fence_old_login
            else f"On its machine, {vouch}"
        )
        yield service.request.refuse_unless_accepted(Refusal("proof-missing", found, do))


def _note_rollout_surge(service: ServiceFacts, node: Node) -> Iterator[Finding]:
    """Yield a note if a rollout would start a second pod beside the only one, which embedded timestamps forbid.

    Several replicas need an election that covers them: see election_checks.py.
    """
    may_be_embedded = (
        service.request.procedure.changes_bound and node.name not in service.workloads_with_reverted_config
    )
    if node.workload.get("can_surge") and may_be_embedded:
        yield build_note(
            f"{node.name}: a rollout of {node.workload['name']} would run two pods at once, which makes embedded"
            " timestamps go back. The run sets the strategy Recreate, and keeps it unless the service ends on"
            " TimeLock. Set Recreate in the chart too, before you deploy anything"
        )


def _note_ordered_start(_service: ServiceFacts, node: Node) -> Iterator[Finding]:
    if node.workload.get("starts_in_turn"):
        yield build_note(
            f"{node.name}: the {node.replicas} pods of {node.workload['name']} start one by one (OrderedReady), which"
            " takes longer. No action is needed"
        )
