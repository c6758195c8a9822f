# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether the namespace that a service's files name is its own, or may be that of another installation.

A copy of a store, such as staging from production, may come with the original's record and with the original's files.
So neither shows alone whose the namespace is. What runs have noted on the nodes is not copied with them.
"""

from __future__ import annotations

from ..refusal import Refusal
from .action_plan import RUN_ACTIONS, ActionPlan
from .copied_store import has_only_new_nodes, may_have_record_of_original
from .facts import ServiceFacts

NAMESPACE_USED = "timelock-namespace-used"
_ADVICE = (
    "If the store is a copy from another installation, give the nodes a namespace of their own: see 'The store is a"
    " copy' in the manual. If you are sure that no other service uses this namespace, set timelock_adopt_namespace to"
    " true for this service. The run cannot check that."
)


def is_namespace_on_own_record(service: ServiceFacts) -> bool:
    """Return whether a record that was written for this very installation gives it its namespace."""
    is_on_record = service.record.document.get("namespace") == service.namespace
    return is_on_record and service.uses_recorded_timelock_cluster and not may_have_record_of_original(service)


def has_left_namespace_before(service: ServiceFacts) -> bool:
    """Return whether nodes with embedded files are known to have been on their namespace, or are said to own it."""
    if service.request.adopt_namespace or is_namespace_on_own_record(service):
        return True
    was_migrated = any(node.was_switched_back for node in service.readable_nodes)
    return was_migrated and not may_have_record_of_original(service)


def is_on_own_namespace(service: ServiceFacts) -> bool:
    """Return whether nodes with files for TimeLock are known to have their own namespace there, or are said to."""
    nodes = service.readable_nodes
    if service.request.adopt_namespace:
        return True
    if any(node.probe.get("as_switched") for node in nodes):
        return True  # A run has given that node the very file that it has now.
    if may_have_record_of_original(service):
        return False  # Both the record and the files may have come with the copy.
    if any(node.serving.is_up and node.timelock_use.is_proved for node in nodes):
        return True  # They have it already, as after a migration by hand.
    if service.namespace in service.record.namespaces and service.uses_recorded_timelock_cluster:
        # A physical copy has the identity of its original, so only the nodes tell the two apart.
        return not has_only_new_nodes(service)
    # The store is from before a migration, and configuration management has rewritten the files since.
    return not service.is_bound_invalidated and any(node.switched.get("was_migration") for node in nodes)


def check_run_inherits_no_namespace(service: ServiceFacts, action_plan: ActionPlan) -> Refusal | None:
    """Refuse a run that would make a record this installation's, while it may give it the namespace of another.

    Any run does that, even an abort, which needs no TimeLock: the nodes remember it, so later runs trust the record.
    """
    if action_plan.todo not in RUN_ACTIONS or not may_have_record_of_original(service):
        return None
    if service.namespace not in service.record.namespaces or not service.uses_recorded_timelock_cluster:
        return None  # The record does not give the nodes the namespace that they name.
    if not service.timelock.refusals and service.namespace not in service.timelock.namespaces:
        return None  # Nobody has it yet.
    if is_on_own_namespace(service):
        return None
    if any(node.serves_on_timelock for node in service.nodes):
        return None  # They have it already, and no refusal takes it from them.
    found = f"The store's record names the namespace {service.namespace}, but may be that of another installation."
    return Refusal(NAMESPACE_USED, found, _ADVICE)


def refuse_namespace_of_another(service: ServiceFacts) -> Refusal:
    """Return the refusal for a namespace that TimeLock has, and that nothing shows to be this service's."""
    found = f"TimeLock already has the namespace {service.namespace}, and"
    if may_have_record_of_original(service):
        return Refusal(NAMESPACE_USED, f"{found} the store's record may be that of another installation.", _ADVICE)
    return Refusal(NAMESPACE_USED, f"{found} nothing shows that it belongs to {service.name}.", _ADVICE)
