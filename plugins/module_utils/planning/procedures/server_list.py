# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the action plan for giving a new list of TimeLock's servers to nodes that are already on TimeLock."""

from __future__ import annotations

from ...refusal import Refusal
from ...timelock.servers import in_common, in_order
from ..action_plan import NEW_SERVER_LIST, NOTHING, ActionPlan
from ..checks import (
    configuration_checks,
    node_checks,
    record_checks,
    store_checks,
    timestamp_source_checks,
    unlisted_nodes,
)
from ..facts import ServiceFacts
from ..nodes import HELD
from ..turns import plan_turns
from .migrate import TIMELOCK_CHECKS


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """Return the action plan of a rolling restart that gives the nodes a new list of TimeLock's servers.

    Nodes can take turns, since each continues with the same counter.
    """
    outdated = [
        node.name
        for node, used, listed in configuration_checks.list_used_and_wanted_servers(service)
        if in_order(used) != in_order(listed)
    ]
    outdated = [] if service.request.starts_only else outdated
    hanging = [node.name for node in service.readable_nodes if not node.serves and node.is_stuck]
    stop = [node.name for node in service.readable_nodes if node.name in (*outdated, *hanging) or node.mode == HELD]
    turns = plan_turns(service.readable_nodes, stop)
    todo = NEW_SERVER_LIST if turns else NOTHING
    return ActionPlan(todo=todo, stop=tuple(stop), watched=(), changes_store=False, held=True, down=True, turns=turns)


def check_fully_on_timelock(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Refuse a service unless it and all its nodes are on TimeLock, and no run of another playbook is unfinished."""
    if service.store_state is None or not service.all_nodes_readable:
        return []
    if service.record.has_unfinished_run:
        found = f"The service {service.name} has an unfinished run of another playbook."
        return [Refusal("rename-not-migrated", found, "Finish that run first, or abort it.")]
    if service.embedded_node_names or not (service.is_bound_invalidated or service.never_had_timestamp_table):
        return [timestamp_source_checks.refuse_not_on_timelock(service, _MIGRATE_FIRST_ADVICE)]
    return []


def check_same_cluster(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Refuse nodes that share no TimeLock server with the new list, since it may then be another cluster."""
    disjoint = [
        (node, used)
        for node, used, listed in configuration_checks.list_used_and_wanted_servers(service)
        if not in_common(used, listed)
    ]
    return [
        Refusal(
            "config-other-timelock",
            f"The node {node.name} uses {', '.join(used) or 'no server'}, and the new list has none of these.",
            "If the new list is the same cluster, keep one of these servers in timelock_server_urls: the run then "
            "checks that they are one cluster. If it is another cluster, a new list cannot move the service: roll it "
            "back with the old list, then migrate it with the new one.",
        )
        for node, used in disjoint
    ]


def check_lock_can_be_taken(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse a service that was migrated by other means, if the run cannot make the record that holds its lock.

    The other procedures ask for that together with the rights to change the bound, which this one does not need.
    """
    refusal = service.store.get("first_lock_refusal")
    return [refusal] if refusal and action_plan.turns else []


_MIGRATE_FIRST_ADVICE = "Migrate the service first. That also gives its nodes the new list."

CHECKS = (
    node_checks.check_no_unmanaged_process,
    node_checks.check_ports_of_rolling_restart,
    configuration_checks.check_node_configs_agree,
    configuration_checks.check_namespace_matches_record,
    check_same_cluster,
    store_checks.check_store_was_read,
    check_lock_can_be_taken,
    store_checks.check_replication,
    check_fully_on_timelock,
    timestamp_source_checks.check_restarted_since_switch,
    record_checks.check_store_matches_earlier_runs,
    unlisted_nodes.check_unlisted_nodes,
    record_checks.check_service_not_locked,
    *TIMELOCK_CHECKS,
)
