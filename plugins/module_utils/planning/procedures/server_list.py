# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the course of giving a new server list to nodes that are on TimeLock."""

from __future__ import annotations

from ...refusal import Refusal
from ...timelock.servers import in_common, in_order
from ..checks import (
    configuration_checks,
    node_checks,
    reach_checks,
    record_checks,
    store_checks,
    timelock_checks,
    timestamp_source_checks,
)
from ..course import NEW_LIST, NOTHING, Course, in_turns
from ..facts import Service
from ..nodes import HELD


def course(service: Service) -> Course:
    """Nodes take turns, since each continues with the same counter."""
    old = [node.name for node, used, named in configuration_checks.lists_of_servers(service) if _differ(used, named)]
    old = [] if service.request.starts_only else old
    down = [node.name for node in service.read if not node.serves]
    hanging = [node.name for node in service.read if node.name in down and node.is_stuck]
    stop = [node.name for node in service.read if node.name in (*old, *hanging) or node.mode == HELD]
    turns = in_turns(down, stop)
    todo = NEW_LIST if turns else NOTHING
    return Course(todo=todo, stop=tuple(stop), watched=(), changes_store=False, held=True, down=True, turns=turns)


def _differ(used: list[str], named: list[str]) -> bool:
    return in_order(used) != in_order(named)


def check_configurations(service: Service, _course: Course) -> list[Refusal]:
    """Refusals where the nodes' configurations differ in more than their servers."""
    return configuration_checks.differences(service.read, ("timelock_servers",))


def check_on_timelock(service: Service, _course: Course) -> list[Refusal]:
    """A refusal unless the service and all its nodes are on TimeLock, and no run of another playbook is unfinished."""
    if service.store_state is None or not service.whole:
        return []
    if service.record.unfinished:
        found = f"A run of another playbook began with the service {service.name}, and did not end."
        return [Refusal("rename-not-migrated", found, "Finish that run first, or give it up.")]
    if service.embedded or not (service.invalidated or service.never_had_a_table):
        found = f"The service {service.name} is not on TimeLock: its store is {service.store_state}"
        found += f", and {', '.join(service.embedded)} not configured for it." if service.embedded else "."
        return [Refusal("rename-not-migrated", found, _MIGRATE)]
    return []


def check_same_cluster(service: Service, _course: Course) -> list[Refusal]:
    """Refusals for nodes that share no server with the new list, so the cluster cannot be proved the same."""
    strange = [
        (node, used)
        for node, used, named in configuration_checks.lists_of_servers(service)
        if not in_common(used, named)
    ]
    return [
        Refusal(
            "config-other-timelock",
            f"The node {node.name} uses {', '.join(used) or 'no server'}, and the new list has none of these.",
            "If the new list is the same cluster, keep one of these servers in timelock_server_urls: the run then"
            " asks the servers whether they are one cluster. If it is another cluster, a new list cannot move the"
            " service: roll it back with the old list, then migrate it with the new one.",
        )
        for node, used in strange
    ]


_MIGRATE = "Migrate it: that writes the list into its nodes."

CHECKS = (
    node_checks.check_no_node_serves_unseen,
    check_configurations,
    configuration_checks.check_namespace_on_record,
    check_same_cluster,
    store_checks.check_store_was_read,
    store_checks.check_replication,
    check_on_timelock,
    timestamp_source_checks.check_nodes_restarted,
    record_checks.check_same_store,
    record_checks.check_not_locked,
    timelock_checks.check_timelock_answers,
    timelock_checks.check_timelock_ready,
    reach_checks.check_nodes_reach_timelock,
)
