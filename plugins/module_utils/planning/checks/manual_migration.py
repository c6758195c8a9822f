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
from ...findings import build_note
from ...refusal import Refusal
from ...stores.interface import MANUAL_BACKUP
from ..action_plan import ActionPlan
from ..facts import Findings, ServiceFacts
from ..service_state import MISPLACED_BACKUP_CODE, REPAIR_BACKUP, REPAIR_HANDOVER

CONFIRM_ADVICE = "set timelock_accept_unproven to a sentence that says what you checked."
RUN_REPAIR_ADVICE = "Start nothing. If no client ever ran on TimeLock, the playbook repair can finish the migration."


def get_requested_repair(service: ServiceFacts) -> str | None:
    """Return the kind of repair that a manual migration needs, if the operator asked for a repair; else None."""
    return service.required_repair_kind if service.request.repair else None


def check_manual_migration(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a note on the migration steps done by hand, and a refusal if their repair cannot prove the nodes stopped.

    Only a probe that has seen a node run can prove that it has stopped, and no probe sees a node that cannot start.
    """
    if service.store_state is None or not service.all_nodes_readable:
        return []
    repair = service.required_repair_kind
    description = _describe_manual_steps(service, repair)
    # During a rollback or a rename, repair.yml repairs nothing, and the refusal says what to do instead.
    findings: Findings = (
        [build_note(description)] if description and not service.state.is_rolling_back_or_renaming else []
    )
    is_new_repair = repair == REPAIR_HANDOVER and not service.record.has_unfinished_run
    if is_new_repair or (
        get_requested_repair(service) == REPAIR_BACKUP and service.store["code"] == MISPLACED_BACKUP_CODE
    ):
        findings += refuse_nodes_never_seen_running(service, [node.name for node in service.nodes if not node.running])
    return findings


def refuse_nodes_never_seen_running(service: ServiceFacts, names: list[str]) -> Findings:
    """Return a refusal for nodes that were never seen running, since the check that they have stopped is untested."""
    names = [name for name in names if name not in service.confirmed_down]
    if not names:
        return []
    found = f"No run has seen {', '.join(names)} running, so this run cannot prove that the service has stopped there."
    do = f"Check that no process of the service is left on any host. Then {CONFIRM_ADVICE}"
    return [service.request.refuse_unless_accepted(Refusal("proof-missing", found, do))]


def _describe_manual_steps(service: ServiceFacts, repair: str | None) -> str | None:
    """Return a sentence on which steps of a migration somebody has done by hand; None if there is no sign of any."""
    store, namespace = service.store, service.namespace
    if repair == REPAIR_BACKUP and store["code"] == MISPLACED_BACKUP_CODE:
        return (
            f"a migration by hand has put the backup of the bound, {store['backup']}, in a column that AtlasDB does "
            "not read, so no node starts on TimeLock. repair.yml moves it, and finishes the migration."
        )
    if repair == REPAIR_HANDOVER:
        listed = namespace in service.timelock.namespaces
        known = f"has a namespace {namespace}" if listed else f"has no namespace {namespace}"
        return (
            f"the store was invalidated at the bound {store['backup']}. No node is configured for TimeLock, "
            f"and TimeLock {known}. repair.yml finishes the migration. Do not run it if the store is a copy of a "
            "migrated one, which can look the same."
        )
    manual = [entry["number"] for entry in store["corroboration"] if entry["source"] == MANUAL_BACKUP]
    if store["state"] == ACTIVE and manual:
        return (
            f"an abandoned migration by hand has left a backup of the bound, {manual[0]}, in column 0x7472. The store "
            "is still active, so you can migrate as usual."
        )
    return None
