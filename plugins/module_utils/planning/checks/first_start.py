# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the stranded nodes: an unfinished migration has switched them to TimeLock, and they do not serve there."""

from __future__ import annotations

from ...findings import Finding, build_note
from ..action_plan import ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import HELD, TIMELOCK, Node
from ..service_state import is_above_bound
from ..timelock_use import has_reached_timelock


def has_served_on_timelock(service: ServiceFacts) -> bool:
    """Return whether any node is known to have served on TimeLock since the embedded timestamps were last in use."""
    written = max(service.store_reading.witnesses, default=0)
    has_written = is_above_bound(written, service.store.get("backup"), service.store.get("bound"))
    if service.never_ran_embedded or has_migration_finished(service) or has_written:
        return True
    return any(
        node.mode == TIMELOCK and node.serves and has_reached_timelock(node.facts) for node in service.readable_nodes
    )


def has_migration_finished(service: ServiceFacts) -> bool:
    """Return whether a run has finished a migration to TimeLock from the store's present bound.

    Later runs may have renamed the service since.
    """
    fresh = service.store_reading.get_recorded("fresh")
    return is_above_bound(fresh, service.store.get("backup"), service.store.get("bound"))


def find_switched_nodes_not_serving(service: ServiceFacts) -> list[Node]:
    """Return the nodes that an unfinished migration has switched to TimeLock, and that do not serve there.

    They still have the file which that migration gave them.
    """
    unfinished = service.request.procedure.starts_embedded and service.state.is_migrating
    if (
        not unfinished
        or has_migration_finished(service)
        or not (service.is_bound_invalidated or service.record.client_may_self_migrate)
    ):
        return []
    served = has_served_on_timelock(service)
    switched = [node for node in service.readable_nodes if node.anew]
    return [node for node in switched if node.mode == HELD or not (served and node.serves)]


def find_nodes_to_reconfigure(service: ServiceFacts) -> list[Node]:
    """Return the nodes that are switched to TimeLock but do not serve, and whose configuration must be rewritten.

    The present inventory gives them other files than they have.
    """
    return [node for node in find_switched_nodes_not_serving(service) if node.anew["changed"]]


def list_nodes_to_restart(service: ServiceFacts) -> list[str]:
    """Return the names of the nodes that are switched to TimeLock, do not serve, and must be stopped again.

    Either they get other files, or their start hangs.
    """
    hanging = [node for node in find_switched_nodes_not_serving(service) if node.is_stuck]
    return [node.name for node in (*find_nodes_to_reconfigure(service), *hanging)]


def check_regenerated_configs(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return refusals for nodes that fail to serve on TimeLock, if their configuration cannot be generated again.

    A note names the nodes whose files will change.
    """
    found: Findings = [
        node.refusal(Finding.from_data(problem))
        for node in find_switched_nodes_not_serving(service)
        for problem in node.anew["problems"]
    ]
    if names := ", ".join(node.name for node in find_nodes_to_reconfigure(service)):
        do = "The run rewrites the file from the inventory, and restarts the node. No action is needed"
        found.append(build_note(f"{names}: configured for TimeLock, but not serving. {do}"))
    return found
