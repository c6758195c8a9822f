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
    store_checks,
    timelock_checks,
    timestamp_source_checks,
    version_checks,
    wall_clock_checks,
)
from ..facts import EMBEDDED_MODES, LEFT_ALONE, MIGRATE, NOTHING, TIMELOCK, Course, Service
from ..sessions import visibility as session_visibility

CHECKS = (
    node_checks.waiting_to_be_held,
    node_checks.never_seen,
    configuration_checks.disagreement,
    configuration_checks.harmless_keys,
    configuration_checks.leaders_are_nodes,
    configuration_checks.other_timelock,
    configuration_checks.namespace_on_record,
    first_start.new_files,
    client_migration.suitable,
    session_visibility.sessions,
    store_checks.unreadable,
    store_checks.never_held_a_bound,
    store_checks.taken_back_by_hand,
    store_checks.usable,
    store_checks.rights,
    store_checks.record_at_risk,
    store_checks.replication,
    store_checks.contradicted,
    wall_clock_checks.uses_this_store,
    wall_clock_checks.timelock_clocks,
    wall_clock_checks.timestamps_rose,
    wall_clock_checks.history,
    record_checks.same_store,
    record_checks.same_group,
    record_checks.locked,
    manual_migration.manual_migration,
    timestamp_source_checks.not_restarted,
    timestamp_source_checks.client_may_migrate,
    timestamp_source_checks.active_under_timelock,
    timestamp_source_checks.live_beside_timelock,
    timelock_checks.answers,
    timelock_checks.ready,
    reach_checks.nodes_get_through,
    fence.shuts_out_the_old_login,
    version_checks.client_fits_server,
)


def course(service: Service) -> Course:
    """A service that is not on TimeLock is migrated. Every node is stopped unless a run has already moved it."""
    unfinished = service.record.unfinished
    return Course(
        todo=_todo(service),
        stop=tuple(_to_stop(service)),
        watched=tuple(node.name for node in service.read if node.mode in EMBEDDED_MODES),
        changes_store=not service.done,
        held=unfinished or bool(service.request.accept_identity) or service.invalidated or "refusal" in service.store,
        down=service.invalidated or service.record.client_may_migrate,
    )


def _todo(service: Service) -> str:
    if service.request.repair:
        return MIGRATE if manual_migration.repair_of(service) else LEFT_ALONE
    return NOTHING if service.done else MIGRATE


def _to_stop(service: Service) -> list:
    """All nodes except those that an unfinished run, or the service's own client, has put on TimeLock.

    While the backup is misplaced, nodes cannot be on TimeLock, and may be trying to start. A node whose automated
    migration has not happened is not on TimeLock either, nor is one that has not come to serve.
    """
    misplaced = service.store.get("code") == manual_migration.MISPLACED
    if misplaced or (service.record.client_may_migrate and service.state == ACTIVE):
        return service.names
    again = first_start.to_restart(service)
    return [node.name for node in service.read if node.mode != TIMELOCK or node.name in again]
