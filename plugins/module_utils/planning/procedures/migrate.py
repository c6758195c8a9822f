# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the course of a migration to TimeLock."""

from __future__ import annotations

from ...bound import ACTIVE
from ..checks import (
    client_migration,
    configuration_checks,
    fence,
    first_start,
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
from ..course import LEFT_ALONE, MIGRATE, NOTHING, Course
from ..facts import Service
from ..nodes import EMBEDDED_MODES, TIMELOCK
from ..service_state import MISPLACED
from ..sessions import visibility as session_visibility

CHECKS = (
    second_service.check_no_second_service,
    node_checks.note_undone_holds,
    node_checks.check_down_nodes_were_seen,
    configuration_checks.check_nodes_agree,
    configuration_checks.note_harmless_keys,
    configuration_checks.check_leaders_are_nodes,
    configuration_checks.check_same_timelock,
    configuration_checks.check_namespace_on_record,
    first_start.check_new_files,
    client_migration.suitable,
    session_visibility.check_sessions_visible,
    *store_checks.OF_A_HANDOVER,
    store_checks.check_bound_is_highest,
    wall_clock_checks.check_uses_this_store,
    wall_clock_checks.note_timelock_clocks,
    wall_clock_checks.check_timestamps_rose,
    wall_clock_checks.note_history,
    record_checks.check_same_store,
    unlisted_nodes.check_unlisted_nodes,
    record_checks.check_not_locked,
    manual_migration.check_manual_migration,
    timestamp_source_checks.check_nodes_restarted,
    timestamp_source_checks.check_own_migration,
    timestamp_source_checks.check_not_active_under_timelock,
    timestamp_source_checks.check_not_live_beside_timelock,
    timelock_checks.check_timelock_answers,
    timelock_checks.check_timelock_ready,
    reach_checks.check_nodes_reach_timelock,
    fence.shuts_out_the_old_login,
    version_checks.check_client_fits_server,
)


def course(service: Service) -> Course:
    """A service that is not on TimeLock is migrated. Every node is stopped unless a run has already moved it."""
    unfinished = service.record.unfinished
    return Course(
        todo=_todo(service),
        stop=tuple(_to_stop(service)),
        watched=tuple(node.name for node in service.read if node.mode in EMBEDDED_MODES),
        changes_store=not service.has_arrived,
        held=unfinished or bool(service.request.accept_identity) or service.invalidated or "refusal" in service.store,
        down=service.invalidated or service.record.client_may_migrate,
    )


def _todo(service: Service) -> str:
    if service.request.repair:
        return MIGRATE if service.needed_repair else LEFT_ALONE
    return NOTHING if service.has_arrived and not service.is_joined else MIGRATE


def _to_stop(service: Service) -> list[str]:
    """All nodes except those that an unfinished run, or the service's own client, has put on TimeLock.

    While the backup is misplaced, nodes cannot be on TimeLock, and may be trying to start. A node whose automated
    migration has not happened is not on TimeLock either, nor is one that has not come to serve.
    """
    misplaced = service.store.get("code") == MISPLACED
    if misplaced or (service.record.client_may_migrate and service.store_state == ACTIVE):
        return service.names
    again = first_start.nodes_to_restart(service)
    return [node.name for node in service.read if node.mode != TIMELOCK or node.name in again]
