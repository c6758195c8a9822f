# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognises a store that was restored from a backup of another one, as when staging is refreshed from production.

The record in such a copy speaks of the original's nodes, namespace and logins, so no advice may come from it. A service
that has moved to another database has a copy too, but its nodes show that the record is their own.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, cast

from ..findings import Finding, FindingData, build_accepted_risk_note, build_note
from ..identity import describe_original
from ..node.files.switching import REVERSED, SWITCHED
from ..refusal import Refusal
from ..run.journal import CHANGED, EFFECTS
from ..stores.cassandra.row import RECORD_KEYSPACE, quoted
from ..stores.postgres.record import SCHEMA
from ..timelock.servers import in_common
from .checks.jumps import BOTH_SIDES
from .facts import ServiceFacts
from .next_advice import NextCommandAdvice
from .nodes import TIMELOCK, Node
from .service_plan import ServicePlan
from .service_state import REPAIR_HANDOVER

_SECTION = "'The store is a copy' in the manual"

_CODES_OF_A_COPY = {
    "timelock-behind-backup", "store-reactivated", "bound-ambiguous", "bound-below-record", "kvs-identity",
    "config-other-timelock", "config-drifted", "node-on-old-service", "inventory-changed", "operator-locked",
    "invalidated-after-rollback",
}  # fmt: skip
"""What the checks find if they take a copy's record and bound for the service's own."""


def has_foreign_record(service: ServiceFacts) -> bool:
    """Return whether the record was written for another installation, as far as the store and the nodes show."""
    document = service.record.document
    if not _has_recorded_run(service) or any(_is_on_record(service, node) for node in service.nodes):
        return False
    if describe_original(document["identity"], service.store["identity"]):
        return True
    if document["service"] != service.name and document["service"] in service.request.namespaces:
        return False  # That service is in this inventory, whose checks find a shared store.
    # A physical copy has the identity of its original. New nodes alone are no sign of one.
    has_other_namespace = service.namespace not in service.record.namespaces
    is_elsewhere = bool(document.get("servers")) and (has_other_namespace or not service.uses_recorded_timelock_cluster)
    machines = {voter["machine"] for voter in service.store_reading.entry.get("voters", {}).values()}
    is_elsewhere &= not any(node.machine and node.machine in machines for node in service.nodes)
    return has_only_new_nodes(service) and (document["service"] != service.name or is_elsewhere)


def may_have_record_of_original(service: ServiceFacts) -> bool:
    """Return whether the record may be another installation's, so that its namespace is not known to be this one's.

    Unlike for has_foreign_record, a node's name or file is no proof: a copy may have those of its original. Nor is
    timelock_accept_identity, which says that the store has every commit: that is true of a copy too.
    """
    if not _has_recorded_run(service):
        return False
    if any(_has_obeyed_last_run(service, node) or _was_moved_by_other_run(service, node) for node in service.nodes):
        return False
    is_other_store = describe_original(service.record.document["identity"], service.store["identity"]) is not None
    return is_other_store or has_foreign_record(service)


def _has_obeyed_last_run(service: ServiceFacts, node: Node) -> bool:
    last_run = service.record.document.get("holder") or service.record.document.get("released")
    obeyed = node.probe.get("epoch")
    return bool(last_run and obeyed and obeyed.get("run_id") == last_run["run_id"])


def _may_have_missed_last_run(service: ServiceFacts, node: Node) -> bool:
    """The record names no run of another epoch. But a node that its run has stopped cannot be at an earlier one."""
    document = service.record.document
    effects = [(entry["node"], entry["effect"], entry["came"]) for entry in document.get("journal") or ()]
    was_stopped = not document.get("holder") and (node.name, EFFECTS["node_offline"], CHANGED) in effects
    return 0 < node.obeyed_epoch < service.record.epoch and not was_stopped


def _was_moved_by_other_run(service: ServiceFacts, node: Node) -> bool:
    """Return whether a run before or after the last on record has moved a recorded node to or from TimeLock."""
    if node.name not in service.record.document["nodes"] or node.switched.get("how") not in (SWITCHED, REVERSED):
        return False
    return node.obeyed_epoch > service.record.epoch or _may_have_missed_last_run(service, node)


def _has_recorded_run(service: ServiceFacts) -> bool:
    return service.store_state is not None and {"identity", "service", "nodes"} <= set(service.record.document)


def has_only_new_nodes(service: ServiceFacts) -> bool:
    """Return whether the last recorded run had none of the inventory's nodes."""
    return {*service.node_names, *service.absent}.isdisjoint(service.record.document.get("nodes", ()))


def _is_on_record(service: ServiceFacts, node: Node) -> bool:
    """Return whether a node may belong to the installation of the record. Its name alone does not show that."""
    record, document = service.record, service.record.document
    if _has_obeyed_last_run(service, node):
        return True
    if node.own_mode == TIMELOCK and node.namespace in record.namespaces:
        in_its_file = timelock["servers"] if (timelock := node.config["timelock"]) else []
        if service.uses_recorded_timelock_cluster or in_common(document.get("servers") or [], in_its_file):
            return True
    is_unknown = not node.config or _may_have_missed_last_run(service, node) or node.obeyed_epoch > record.epoch
    return is_unknown and node.name in document["nodes"] and document["service"] == service.name


def explain_copy(service: ServiceFacts, plan: ServicePlan) -> ServicePlan:
    """Return the ``plan`` with what is known of a copied store, and without the advice that a foreign record gave."""
    is_amiss = any(finding["code"] in _CODES_OF_A_COPY for finding in plan.refusals_and_drift_findings)
    if not has_foreign_record(service):
        asks_for_action = bool(plan.refusals_and_drift_findings or plan.next.refusals or plan.next.repair)
        notes = _note_signs_of_copy(service, is_amiss, asks_for_action)
        # Only timestamps in _punch show that no client has used TimeLock, which a repair relies on.
        if notes and service.required_repair_kind == REPAIR_HANDOVER and not service.store["corroboration"]:
            advice = plan.next._replace(refusals=_warn_of_copy(plan.next.refusals))
            plan = plan._replace(refusals=_warn_of_copy(plan.refusals), next=advice)
        return _add_notes(plan, notes)
    record, found = service.record, _describe_foreign_record(service)
    if service.request.accept_identity:
        return _add_notes(plan, [build_accepted_risk_note(service.request.accept_identity, found)])
    # A run on the copy would finish the original's, or alter the original's login if they share a server.
    has_fence = record.document.get("fence") and not record.last_run_ended_embedded
    if is_amiss or record.has_unfinished_run or has_fence:
        refusals = [cast(FindingData, Refusal("store-copied", found, _advise(service)).result())]
        refusals += [one for one in plan.refusals if one["code"] == "bound-contradicted"]
        drifted = [one for one in plan.drifted if one["code"] not in _CODES_OF_A_COPY]
        plan = plan._replace(
            record=None, rehearsed=None, resuming=False, unlisted=[], in_place=[], drifted=drifted,
            next=NextCommandAdvice(refusals=refusals),
        )  # fmt: skip
        return plan.copy_as_refused(refusals).copy_with_notes([])
    plan = plan._replace(rehearsed=None, record={**record.document, "released": None})
    do = "check that TimeLock is above the copied timestamps" if service.timelock_node_names else "delete that record"
    return _add_notes(
        plan, [build_note(f"{found} Unless you moved this service here on purpose, {do}: see {_SECTION}")]
    )


def _warn_of_copy(refusals: Sequence[Mapping[str, Any]]) -> list[FindingData]:
    do = f"If the database is a copy from another installation, follow only {_SECTION}. Otherwise: "
    return [cast(FindingData, Refusal(one["code"], one["found"], do + one["do"]).result()) for one in refusals]


def _add_notes(plan: ServicePlan, notes: Sequence[Finding]) -> ServicePlan:
    return plan.copy_with_notes([*notes, *plan.notes_as_findings]) if notes else plan


def _describe_foreign_record(service: ServiceFacts) -> str:
    document = service.record.document
    original = describe_original(document["identity"], service.store["identity"])
    whose = (
        f"{'another installation of' if document['service'] == service.name else 'the service'} {document['service']}"
    )
    if original:
        return f"This database is a copy from {whose}: its handover record was written in {original}, for other nodes."
    return f"This database belongs to {whose}, or is a physical copy from there: its handover record names other nodes."


def _advise(service: ServiceFacts) -> str:
    identity = service.store["identity"]
    if "keyspace" in identity:
        place, table = identity["keyspace"], f"{RECORD_KEYSPACE}.{quoted(identity['keyspace'])}"
    else:
        place, table = identity["schema"] or "", f"{SCHEMA}.record"
    key = f"{place}.{identity['table']}".replace("'", "''")
    effect = f"fast-forward the namespace {service.namespace}" if service.timelock_node_names else "raise the bound"
    has_same_namespace = service.namespace in service.record.namespaces and service.uses_recorded_timelock_cluster
    if service.timelock_node_names and has_same_namespace:
        effect = "give the nodes a namespace of their own, and fast-forward that"
    return (
        f"Stop the nodes of {service.name}, and check that no other service uses this database. Delete the copied"
        f" record (DELETE FROM {table} WHERE bound = '{key}';). Then {effect} to a safe number above"
        f" {service.store_reading.highest}: see {_SECTION}. {BOTH_SIDES} If it is no copy, and you moved the service"
        " here on purpose, give that reason in timelock_accept_identity instead."
    )


def _note_signs_of_copy(service: ServiceFacts, is_amiss: bool, asks_for_action: bool) -> list[Finding]:
    """Return a note on what points to a copy, where the store has no record, or one that may be the service's own."""
    document, is_closed = service.record.document, service.store.get("guarded")
    otherwise = "no action is needed"
    if _has_recorded_run(service):
        if original := describe_original(document["identity"], service.store["identity"]):
            found = f"the database was restored or moved: the last run, for {document['service']}, used {original}"
            otherwise = "record the move while the nodes serve: see 'The database was only moved' in the manual"
        elif has_only_new_nodes(service) and not any(_is_on_record(service, node) for node in service.nodes):
            found = "the last recorded run had none of the inventory's nodes"
        else:
            return []
    elif is_amiss and not document and service.embedded_node_names and (service.is_bound_invalidated or is_closed):
        found = f"the store is {'closed' if is_closed else 'invalidated'}, but has no record of a run that did that"
    else:
        return []
    otherwise = "follow the other messages" if asks_for_action else otherwise
    do = f"If so, run no other playbook, not even repair.yml, and follow {_SECTION}. If not, {otherwise}"
    return [build_note(f"{found}. The database may be a copy from another installation, such as production. {do}")]
