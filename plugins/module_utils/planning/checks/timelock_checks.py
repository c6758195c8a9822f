# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of TimeLock: that it answers, is ahead of the store's timestamps, and has no other owner of the namespace."""

from __future__ import annotations

from itertools import takewhile
from typing import Callable

from ...bound import INVALIDATED
from ...findings import WHOLE_FLEET, Finding, build_note
from ...gate.numbers import check_timelock_is_highest, highest_of_rename
from ...readings import KnownNumbers
from ...refusal import Refusal
from ...run.journal import CHANGED, EFFECTS
from ...server.configuration import SMALLEST_CLUSTER
from ...sources import EMBEDDED
from ...stores.record import JournalEntrySummary, RunLockHolder
from ...timelock.servers import in_common
from ..action_plan import RENAME, ActionPlan
from ..copied_store import may_have_record_of_original
from ..facts import ServiceFacts
from ..namespace_owner import is_namespace_on_own_record, is_on_own_namespace, refuse_namespace_of_another
from ..nodes import HELD, TIMELOCK, FleetNode, Node
from ..service_record import StoredRunHistory
from ..store_snapshot import StoreSnapshot, StoreSnapshots
from .configuration_checks import has_config_from_unrecorded_run
from .inventory import services_of
from .manual_migration import RUN_REPAIR_ADVICE, get_requested_repair
from .record_checks import advise_on_timelock_lost_in_rename


def find_namespaces_of_services(
    nodes: list[FleetNode], stores: StoreSnapshots, servers: list[str], take_over: str | None,
    holder_gone: Callable[[RunLockHolder], bool],
) -> list[str]:  # fmt: skip
    """Return the TimeLock namespaces that are known to belong to the services of the ``nodes``.

    Records, stores or configurations show that, for the TimeLock at ``servers`` (URLs). A service that another run has
    locked is skipped: that run may be checking that nobody takes timestamps.
    """
    owned: set[str | None] = set()
    for name, members in services_of(nodes).items():
        store = stores.get(name) or {}
        record = StoredRunHistory(store.get("record") or {})
        if record.find_blocking_lock_holder(take_over, holder_gone) is None:
            owned |= _find_namespaces_of_service(
                [Node.of(node) for node in members], members[0]["adopt_namespace"], store, record, servers
            )
    return sorted(filter(None, owned))


def _find_namespaces_of_service(
    nodes: list[Node], adopted: bool, store: StoreSnapshot, record: StoredRunHistory, servers: list[str]
) -> set[str | None]:
    read = [node for node in nodes if node.config]
    used = {node.namespace for node in read}
    is_claimed = adopted or any(node.mode == TIMELOCK or node.was_switched_back for node in read)
    if record.document.get("namespace"):
        is_this_cluster = is_claimed or in_common(record.document.get("servers") or [], servers)
        later = {node.namespace for node in read if has_config_from_unrecorded_run(node, record)}
        own = record.namespaces if record.unfinished_direction == RENAME else used & {record.document["namespace"]}
        return own | later if is_this_cluster else set()
    return used if is_claimed or store.get("state") == INVALIDATED else set()


_STOP_EFFECT, _FAST_FORWARD_EFFECT = EFFECTS["node_offline"], EFFECTS["timelock_fast_forward"]
_INVALIDATE_EFFECT = EFFECTS["timestamp_invalidate"]


def find_proven_highest_timestamp(service: ServiceFacts) -> int | None:
    """Return the largest timestamp that the service may have been given; None if that cannot be proved.

    It is the backup, if by the gate no namespace was used, and the run that holds the nodes has invalidated the store.
    """
    if service.store.get("punches", {}).get("unread"):
        return None  # A client outside the inventory may have written timestamps from TimeLock there.

    store, document = service.store_reading, service.record.document
    is_backup_highest = service.is_bound_invalidated and not service.store["code"] and store.highest == store.number
    is_unused = is_backup_highest and list(service.foresee_stop(service.node_names).used) == [EMBEDDED]
    if not is_unused or document.get("repair") or service.record.recorded_timestamps != {"bound": str(store.number)}:
        return None
    is_held = all(
        node.mode == HELD and node.hold.get("epoch") == node.obeyed_epoch == document["epoch"] for node in service.nodes
    )
    is_proved = is_held and _was_bound_invalidated_safely(document.get("journal") or [], service.node_names)
    return store.number if is_proved else None


def _was_bound_invalidated_safely(journal: list[JournalEntrySummary], names: list[str]) -> bool:
    """Return whether the run held every node and fast-forwarded TimeLock before it invalidated the store's bound.

    The ``journal`` must show it. TimeLock was not above the handover bound (TS), or the run would not have changed it.
    """
    done = [(entry["effect"], entry["node"]) for entry in journal if entry["came"] == CHANGED]
    before = list(takewhile(lambda step: step[0] != _INVALIDATE_EFFECT, done))
    forwarded = _FAST_FORWARD_EFFECT in [effect for effect, _node in before]
    return len(before) < len(done) and forwarded and all((_STOP_EFFECT, name) in before for name in names)


def note_unresponsive_servers(service: ServiceFacts) -> list[Finding]:
    """Return a note on the listed TimeLock servers that do not answer.

    One may be misspelt, and a quorum is counted over the list.
    """
    silent, listed = service.timelock.silent, service.request.servers
    if not silent:
        return []
    verb = "does" if len(silent) == 1 else "do"
    errors = "; ".join(f"{url} {error}" for url, error in silent.items())
    errors += ". A run needs only a majority of the servers. Check these addresses, and that a safe version runs there"
    return [build_note(f"TimeLock: {len(silent)} of {len(listed)} servers {verb} not answer: {errors}", WHOLE_FLEET)]


def note_too_few_servers(service: ServiceFacts) -> list[Finding]:
    """Return a note if the inventory lists fewer TimeLock servers than the smallest cluster has.

    The servers do not tell the plan who else there is.
    """
    count = len(service.request.servers)
    if not 0 < count < SMALLEST_CLUSTER:
        return []
    found = (
        f"TimeLock: only {count} {'server is' if count == 1 else 'servers are'} listed, and a cluster has "
        f"{SMALLEST_CLUSTER} or more. List them all, or the nodes get no timestamps whenever an unlisted server is the "
        "leader"
    )
    return [build_note(found, WHOLE_FLEET)]


def check_timelock_ready(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Return refusals if TimeLock cannot be used, is behind the store, or the namespace there is somebody else's."""
    if service.store_state is None or service.timelock.refusals:
        return list(service.timelock.refusals)
    name, namespace = service.name, service.namespace
    listed = namespace in service.timelock.namespaces
    if service.is_bound_invalidated and not listed and not get_requested_repair(service):
        found = (
            f"The store of {name} was invalidated at the bound {service.store['backup']}, but TimeLock has no"
            f" namespace {namespace}."
        )
        do = RUN_REPAIR_ADVICE if service.required_repair_kind else advise_on_timelock_lost_in_rename(service)
        return [Refusal("timelock-behind-backup", found, do)]
    refusal = check_timelock_ahead_of_store(service)
    if refusal:
        return [refusal]
    own = is_namespace_on_own_record(service)
    used_already = service.all_configs_use_timelock and not service.record.has_unfinished_run
    if listed and may_have_record_of_original(service) and not is_on_own_namespace(service):
        # Nodes that serve on it have it already, and no refusal takes it from them.
        return [] if used_already and not service.is_down else [refuse_namespace_of_another(service)]
    if listed and not (own or used_already or service.request.adopt_namespace):
        found = f"TimeLock already has the namespace {namespace}, {_explain_foreign_namespace(service)}."
        return [Refusal("timelock-namespace-used", found)]
    return []


def _explain_foreign_namespace(service: ServiceFacts) -> str:
    """Return a clause on why an existing TimeLock namespace does not count as this service's own."""
    if service.record.document.get("namespace") == service.namespace:
        servers = ", ".join(service.record.document.get("servers") or ["not named"])
        return f"but the service's recorded namespace is on other servers: {servers}"
    return f"and no record says that it belongs to {service.name}"


def check_timelock_ahead_of_store(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if TimeLock's next timestamp is not above the store's, or the request for it failed."""
    fresh = service.timelock.fresh.get(service.namespace)
    if not isinstance(fresh, int):
        return fresh
    if service.may_have_used_rename_target:
        other = max(service.timelock.get_fresh_timestamp(name) or 0 for name in service.record.namespaces)
        fresh = highest_of_rename(fresh, other, service.store["backup"])
    unused = bool(service.required_repair_kind) and not any(node.timelock_use.is_possible for node in service.nodes)
    record = service.record.document
    if service.unfinished_rename_target is not None and service.namespace == service.unfinished_rename_target:
        # The recorded numbers belong to the old namespace.
        record = {}
    known = KnownNumbers.from_result(service.store, record)
    if service.renamed_node_names and (record or service.record.document.get("renames_back")):
        known = known.without_punches()  # Those nodes write the new namespace's timestamps into _punch.
    refusal = check_timelock_is_highest(known, fresh, bool(get_requested_repair(service)) and unused)
    return refusal and Refusal(
        refusal.code, refusal.found, RUN_REPAIR_ADVICE if unused else advise_on_timelock_lost_in_rename(service)
    )


def describe_namespace_status(service: ServiceFacts) -> str:
    """Return for the plan's table whether the service's namespace on TimeLock is listed, free or unusable."""
    if service.timelock.refusals or isinstance(service.timelock.fresh.get(service.namespace), Refusal):
        return "unusable"
    return "listed" if service.namespace in service.timelock.namespaces else "free"
