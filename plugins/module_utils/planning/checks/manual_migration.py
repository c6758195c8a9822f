# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects and explains a partial or complete manual migration, and chooses its repair.

AtlasDB's document for a manual migration puts the backup into a column in which AtlasDB never looks
(manual-migration.rst, 0.40.0 to 0.1175.0), so no client starts afterwards. The operator may also have stopped after any
step.
"""

from __future__ import annotations

from ...bound import ACTIVE
from ...findings import note
from ...refusal import Refusal
from ...stores.interface import MANUAL_BACKUP
from ..course import Course
from ..facts import Findings, Service
from ..service_state import BACKUP, MISPLACED, REST

DO = (
    "Start nothing. If no client ever ran on TimeLock, a repair does the rest: see 'A service was migrated by hand' in"
    " the runbook."
)


def requested_repair(service: Service) -> str | None:
    """The repair needed, if the operator asked for a repair."""
    return service.needed_repair if service.request.repair else None


def check_manual_migration(service: Service, _course: Course) -> Findings:
    """A note on what was done by hand, and refusals if a repair cannot prove that all nodes are gone.

    Only a probe that has seen a node can prove it gone, and no probe sees a node that cannot start.
    """
    if service.store_state is None or not service.whole:
        return []
    repair = service.needed_repair
    explained = _explained(service, repair)
    # During a rollback or a rename, repair.yml repairs nothing, and the refusal says what to do instead.
    found: Findings = [note(explained)] if explained and not service.state.is_leaving_namespace else []
    anew = repair == REST and not service.record.unfinished
    if anew or (requested_repair(service) == BACKUP and service.store["code"] == MISPLACED):
        found += refuse_unseen_nodes(service, [node.name for node in service.nodes if not node.running])
    return found


def refuse_unseen_nodes(service: Service, names: list[str]) -> Findings:
    """A refusal for the stopped nodes ``names``: no probe has seen them run, so none can prove them gone."""
    names = [name for name in names if name not in service.confirmed_down]
    if not names:
        return []
    found = f"{', '.join(names)} do not run, so the run cannot test that its checks would notice them."
    do = "Make sure that no process of the service is left anywhere, and say so with timelock_accept_unproven."
    return [service.request.unless_accepted(Refusal("proof-missing", found, do))]


def _explained(service: Service, repair: str | None) -> str | None:
    """What was done by hand, as a sentence, or None."""
    store, namespace = service.store, service.namespace
    if repair == BACKUP and store["code"] == MISPLACED:
        return (
            f"migrated by hand, as AtlasDB's document says: that puts the backup, {store['backup']}, where AtlasDB does"
            " not look, and no node starts on TimeLock. repair.yml brings it there, and does the rest."
        )
    if repair == REST:
        listed = namespace in service.timelock.namespaces
        known = f"has a namespace {namespace}" if listed else f"has no namespace {namespace}"
        return (
            f"invalidated by hand at {store['backup']}, no node is configured for TimeLock, and TimeLock {known}."
            " repair.yml does the rest."
        )
    manual = [one["number"] for one in store["corroboration"] if one["source"] == MANUAL_BACKUP]
    if store["state"] == ACTIVE and manual:
        return (
            f"a migration by hand was begun: a backup, {manual[0]}, stands in column 0x7472, and the store is active."
            " Nothing has come of it; migrate.yml does not need it."
        )
    return None
