# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the action plan of a migration to TimeLock."""

from __future__ import annotations

from ...bound import ACTIVE
from ..action_plan import LEFT_ALONE, MIGRATE, NOTHING, ActionPlan
from ..checks import (
    client_migration,
    configuration_checks,
    election_checks,
    fence,
    first_start,
    jumps,
    manual_migration,
    node_checks,
    reach_checks,
    record_checks,
    second_service,
    store_checks,
    timelock_checks,
    timestamp_source_checks,
    unlisted_nodes,
    version_checks,
    wall_clock_checks,
)
from ..checks.store_in_use import check_store_is_in_use
from ..facts import ServiceFacts
from ..nodes import EMBEDDED_MODES, TIMELOCK
from ..service_state import MISPLACED_BACKUP_CODE
from ..sessions import visibility as session_visibility

NODE_CHECKS = (
    second_service.check_no_second_timestamp_service,
    node_checks.note_held_nodes_with_old_config,
    node_checks.check_down_nodes_once_seen_running,
    configuration_checks.check_node_configs_agree,
    configuration_checks.note_harmless_config_keys,
    configuration_checks.check_inventory_has_all_leaders,
    configuration_checks.check_same_timelock,
    configuration_checks.check_namespace_matches_record,
)
RECORD_CHECKS = (
    record_checks.check_store_matches_earlier_runs,
    unlisted_nodes.check_unlisted_nodes,
    record_checks.check_service_not_locked,
    manual_migration.check_manual_migration,
)
"""A rollback and a rename have these two groups of checks too."""

TIMELOCK_CHECKS = (
    timelock_checks.check_timelock_ready,
    version_checks.check_servers_issue_once,
    reach_checks.check_nodes_reach_timelock,
)

CHECKS = (
    # The first refusal is the one on the screen, and no change of the inventory helps nodes without a quorum.
    election_checks.check_nodes_can_elect,
    *NODE_CHECKS,
    election_checks.check_restore_has_one_election,
    first_start.check_regenerated_configs,
    client_migration.suitable,
    client_migration.check_client_log_is_readable,
    check_store_is_in_use,
    session_visibility.check_sessions_visible,
    *store_checks.COMMON_STORE_CHECKS,
    store_checks.check_no_timestamp_above_bound,
    wall_clock_checks.check_nodes_write_to_store,
    wall_clock_checks.note_timelock_clock_skew,
    wall_clock_checks.check_timestamps_rose,
    wall_clock_checks.note_timestamp_history,
    *RECORD_CHECKS,
    timestamp_source_checks.check_restarted_since_switch,
    timestamp_source_checks.check_pending_self_migration,
    timestamp_source_checks.check_store_invalidated_for_timelock,
    timestamp_source_checks.check_no_timelock_nodes_mid_rollback,
    *TIMELOCK_CHECKS,
    jumps.note_jump_to_namespace,
    fence.shuts_out_the_old_login,
    version_checks.check_client_server_compatible,
)


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """Return the action plan of a migration to TimeLock.

    A service that is not on TimeLock is migrated. Every node is stopped unless a run has already moved it.
    """
    unfinished = service.record.has_unfinished_run
    embedded = [node.name for node in service.readable_nodes if node.mode in EMBEDDED_MODES]
    return ActionPlan(
        todo=_choose_action(service),
        stop=tuple(_list_nodes_to_stop(service)),
        watched=tuple(name for name in embedded if name not in service.broken_node_names),
        changes_store=not service.is_fully_on_timelock,
        held=unfinished
        or bool(service.request.accept_identity)
        or service.is_bound_invalidated
        or "refusal" in service.store,
        down=service.is_bound_invalidated or service.record.client_may_self_migrate,
        left_out={name: node_checks.refuse_broken_node(name) for name in service.broken_node_names},
    )


def _choose_action(service: ServiceFacts) -> str:
    if service.request.repair:
        return MIGRATE if service.required_repair_kind else LEFT_ALONE
    return NOTHING if service.is_fully_on_timelock and not service.migrates_remaining_nodes else MIGRATE


def _list_nodes_to_stop(service: ServiceFacts) -> list[str]:
    """Return the nodes that a migration stops: all except those that are already on TimeLock.

    An unfinished run, or the service's own client, may have put them there.

    While the backup is misplaced, nodes cannot be on TimeLock, and may be trying to start. A node whose automated
    migration has not happened is not on TimeLock either, nor is one that has not come to serve.
    """
    misplaced = service.store.get("code") == MISPLACED_BACKUP_CODE
    if misplaced or (service.record.client_may_self_migrate and service.store_state == ACTIVE):
        return service.node_names
    to_restart = first_start.list_nodes_to_restart(service)
    return [node.name for node in service.readable_nodes if node.mode != TIMELOCK or node.name in to_restart]
