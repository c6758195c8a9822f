# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the course of a rename, which moves a service to another TimeLock namespace."""

from __future__ import annotations

from ... import sentences
from ...bound import ACTIVE
from ...findings import Finding, build_accepted_risk_note, build_unchecked_note
from ...refusal import Refusal
from ..action_plan import NOTHING, RENAME, ActionPlan
from ..checks import record_checks, store_checks, timelock_checks, wall_clock_checks
from ..checks.store_in_use import check_store_is_in_use
from ..checks.timestamp_source_checks import refuse_not_on_timelock
from ..copied_store import may_have_record_of_original
from ..facts import ServiceFacts
from ..nodes import TIMELOCK
from ..service_plan import ServicePlan
from ..service_state import ServiceState
from ..sessions import visibility as session_visibility
from ..timelock_use import TimelockUse
from ..timestamp_sources import may_start_on_target_source
from .migrate import NODE_CHECKS, RECORD_CHECKS


def wrong_request(target: str | None, playing: list) -> Refusal | None:
    """A refusal of the request to rename the services ``playing`` to ``target``, before any is inspected, or None."""
    if not target:
        return Refusal("rename-unclear", "timelock_rename_to, the new namespace, is not set.")
    if len(playing) > 1:
        return Refusal("rename-unclear", f"The services {', '.join(playing)} cannot all have the namespace {target}.")
    return None


def former(service: ServiceFacts) -> str | None:
    """The namespace that the service leaves; None where it has left it."""
    if service.state is ServiceState.RENAMING:
        return (
            service.unfinished_rename_target
            if service.requests_undo_of_rename
            else service.record.document.get("renamed_from")
        )
    return next(
        (node.namespace for node in service.readable_nodes if node.namespace != service.request.rename_to), None
    )


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """All nodes are stopped, so that one look shows that no client is left; but see _serving_renamed."""
    unfinished = service.record.has_unfinished_run
    todo = RENAME if former(service) or unfinished else NOTHING
    return ActionPlan(
        todo=todo,
        stop=tuple(name for name in service.node_names if name not in _serving_renamed(service)),
        watched=tuple(service.timelock_node_names),
        changes_store=todo == RENAME,
        held=unfinished,
        down=unfinished,
    )


def complete_plan(plan: ServicePlan, service: ServiceFacts) -> ServicePlan:
    """Return the ``plan`` with the fields that only a rename has."""
    goes_on_back = bool(service.unfinished_rename_target and service.record.document.get("renames_back"))
    return plan._replace(
        namespace=service.request.rename_to,
        renamed_from=former(service),
        renames_back=service.requests_undo_of_rename != goes_on_back,
    )


def _serving_renamed(service: ServiceFacts) -> list[str]:
    """The nodes that go on serving with the new namespace, if no node can have been on the old one since its proof."""
    renamed = [
        node for node in service.readable_nodes if node.name in service.renamed_node_names and node.mode == TIMELOCK
    ]
    # A connection to TimeLock does not tell which namespace an older process has read.
    serving = [node.name for node in renamed if node.serves and node.timelock_use is TimelockUse.STARTED_WITH_FILE]
    return serving if may_start_on_target_source(service) else []


def check_no_third_namespace(service: ServiceFacts, _course: ActionPlan) -> list[Refusal]:
    """Refuse nodes that have neither the old nor the new namespace of an unfinished rename."""
    leaving, target = former(service), service.request.rename_to
    found = "The node {} has the namespace {}, but the rename is from {} to {}."
    # A rename changes more than one key, so a whole file is copied.
    do = sentences.JOIN_RENAME.format(namespace=leaving)
    return [
        Refusal("config-nodes-disagree", found.format(node.name, node.namespace, leaving, target), do)
        for node in service.readable_nodes
        if service.state is ServiceState.RENAMING and node.namespace not in (leaving, target)
    ]


def timestamp_source(service: ServiceFacts, _course: ActionPlan) -> list:
    """A refusal unless every node is on TimeLock. A held node is judged by its kept file."""
    if service.store_state is None or (service.is_bound_invalidated and not service.embedded_node_names):
        return []
    return [refuse_not_on_timelock(service, _way_on(service))]


def _way_on(service: ServiceFacts) -> str | None:
    """Advice on resuming an unfinished rename. No other playbook accepts the service until the rename ends."""
    if service.state is not ServiceState.RENAMING:
        return None
    ways = []
    if service.embedded_node_names:
        names = ", ".join(service.embedded_node_names)
        ways.append(sentences.GIVE_NAMESPACE.format(nodes=names, namespace=former(service)))
    if service.store_state == ACTIVE:
        ways.append(_INVALIDATE_IT_AGAIN)
    elif not service.is_bound_invalidated:
        ways.append("Fix the store first: see the refusal about it.")
    return " ".join(ways) or None


_INVALIDATE_IT_AGAIN = (
    "Check that no node has an old configuration. Then raise the store's bound, and invalidate the store again: see "
    "'Somebody restored a backup' in the manual."
)


def new_namespace(service: ServiceFacts, course: ActionPlan) -> list:
    """Refusals for a new namespace that is somebody else's, and a TimeLock that cannot tell about the old one."""
    if service.store_state is None:
        return list(service.timelock.refusals)
    target = service.request.rename_to
    namespaces = {name: namespace for name, namespace in service.request.namespaces.items() if name != service.name}
    found: list = list(service.timelock.refusals)
    unseen = [name for name, namespace in namespaces.items() if namespace is None]
    if unseen and course.todo != NOTHING:
        found.append(
            build_unchecked_note(
                f"whether one of {len(unseen)} other services, which this run did not read, uses the namespace"
                f" {target}. Two services must not share one. To find out, run the status for all services"
            )
        )
    shared = [name for name, namespace in namespaces.items() if target and namespace == target]
    if shared:
        said = f"The new name {target} is already the namespace of {', '.join(shared)}."
        found.append(Refusal("inventory-namespace-shared", said, _ANOTHER))
    if (
        service.timelock.refusals
        or course.todo == NOTHING
        or (service.is_bound_live and not service.timelock_node_names)
    ):
        return found
    wrong = _unusable(service)
    return [*found, wrong] if wrong else found


def _unusable(service: ServiceFacts) -> Refusal | None:
    """A refusal based on TimeLock's state of the old or the new namespace."""
    target, leaving, listed = service.request.rename_to, former(service), service.timelock.namespaces
    if leaving and leaving not in listed:
        found = f"TimeLock has no namespace {leaving}, so the service's highest timestamp is unknown."
        return Refusal("timelock-behind-backup", found, record_checks.advise_on_timelock_lost_in_rename(service))
    is_on_record = target in service.record.namespaces and service.uses_recorded_timelock_cluster
    own = is_on_record and not may_have_record_of_original(service)
    wrong = timelock_checks.check_timelock_ahead_of_store(service)
    if wrong or target not in listed or own or service.request.adopt_namespace:
        return wrong
    found = f"TimeLock has a namespace {target} already, and no record says that it is {service.name}'s."
    return Refusal("timelock-namespace-used", found)


def describe_danger_of_namespace(left: str) -> str:
    """Return the warning on the namespace that a rename has ``left``, for the last screen.

    TimeLock cannot close a namespace. A client's own check of _punch passes, since it reads the row that the client
    has just written.
    """
    return (
        f"a node that starts with the old namespace {left} after the rename corrupts the data, and nothing stops it."
        " Pause deployments until every template, image and spare host has the new namespace: see 'Another namespace"
        " on TimeLock' in the manual"
    )


def check_old_namespace_is_vouched_for(service: ServiceFacts, course: ActionPlan) -> list[Finding]:
    """Refuse to begin a rename unless the operator vouches that no copy of the old file can start a node."""
    left, reason = former(service), service.request.accept_old_namespace
    if not left or not service.can_wait(course):
        return []
    if reason:
        return [build_accepted_risk_note(reason, f"no node will start with the old namespace {left}")]
    found = f"A node that starts with the old namespace {left} after the rename would corrupt the data."
    do = (
        "Pause deployments and configuration management until every template, image and spare host has the new"
        " namespace. Then say so in a sentence in timelock_accept_old_namespace."
    )
    return [Refusal("proof-missing", found, do)]


CHECKS = (
    *NODE_CHECKS,
    check_no_third_namespace,
    check_store_is_in_use,
    session_visibility.check_sessions_visible,
    *store_checks.COMMON_STORE_CHECKS,
    store_checks.check_no_timestamp_above_bound,
    wall_clock_checks.check_nodes_write_to_store,
    *RECORD_CHECKS,
    timestamp_source,
    new_namespace,
    check_old_namespace_is_vouched_for,
)


_ANOTHER = "Choose another name with timelock_rename_to."
