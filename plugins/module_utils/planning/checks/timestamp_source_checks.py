# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that all nodes of a service take their timestamps from the same source."""

from __future__ import annotations

from collections.abc import Iterable

from ... import sentences
from ...bound import ACTIVE
from ...findings import Finding, build_note
from ...gate.numbers import is_above, is_below_final_bound
from ...node.files.rewriting import REWRITE_ADJECTIVES, UNDONE
from ...refusal import Refusal
from ..action_plan import ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import EMBEDDED_MODES, TIMELOCK, Node
from ..service_state import ServiceState
from ..start_by_hand import ASK_STATUS, offer_start_after_edit
from ..timelock_use import TimelockUse
from .closed_store import find_unrecorded_invalidation, is_closed_mid_rollback, was_timelock_blocked_since_rollback
from .configuration_checks import is_on_another_timelock
from .manual_migration import CONFIRM_ADVICE, refuse_nodes_never_seen_running
from .record_checks import check_no_node_epoch_above_record
from .rejoining import advise_on_joining_embedded_nodes


def check_restarted_since_switch(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Refuse nodes that were not restarted since they were configured for TimeLock, if the store is invalidated.

    A process reads the file at its start, and a TimeLock client has a connection to TimeLock. Until the service is
    done, a connection counts only if the file is the one that was switched in: a run proves each node before it starts
    the next, and the node could be connected for another reason.
    """
    if not service.is_bound_invalidated:
        return []
    refusals = []
    for node in _list_nodes_with_timelock_file(service):
        is_connection_enough = service.is_fully_on_timelock or node.probe.get("as_switched")
        if node.timelock_use.may_use_former_file:
            found = f"{node.name} started before its file for TimeLock was written, and has no connection to TimeLock."
            refusals.append(Refusal("node-on-old-service", found, RESTART_ADVICE))
        elif node.timelock_use is TimelockUse.OLDER_AND_CONNECTED and not is_connection_enough:
            found = f"{node.name} started before its file for TimeLock was last changed."
            refusals.append(Refusal("node-on-old-service", found, RESTART_ADVICE))
    return refusals


RESTART_ADVICE = f"{sentences.STOP_NOW}: it may still issue embedded timestamps. {ASK_STATUS}"


def _list_nodes_with_timelock_file(service: ServiceFacts) -> list[Node]:
    """Return the nodes whose present file is for TimeLock, which leaves out those that are held."""
    return [node for node in service.readable_nodes if node.mode == TIMELOCK]


def check_pending_self_migration(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Refuse nodes that may run with their old configuration while another node may migrate the store by itself.

    A node that was started to migrate its service itself may do so at any time.
    """
    if service.store_state != ACTIVE or not service.record.client_may_self_migrate:
        return []
    findings: Findings = [build_note(_SELF_MIGRATION_NOTE)]
    running = [node.name for node in service.nodes if node.runs_old]
    if running and not service.is_locked_by_live_run:
        message = f"{', '.join(running)} runs with its old configuration, beside a node that may be on TimeLock."
        findings.append(Refusal("config-mixed-active", message, _STOP_OLD_NODE_ADVICE))
    down = [node.name for node in service.readable_nodes if node.mode in EMBEDDED_MODES and node.name not in running]
    return findings + refuse_nodes_never_seen_running(service, down)


_SELF_MIGRATION_NOTE = (
    "a node was started on TimeLock, and may invalidate the store at any time. Release no held node by hand, and start "
    "none with its old configuration. resume.yml finishes the migration."
)
_STOP_OLD_NODE_ADVICE = (
    f"{sentences.STOP_NOW}, and check that its process is gone. Then {CONFIRM_ADVICE} See 'Nodes use both sources' in"
    " the manual."
)


def check_no_timelock_nodes_mid_rollback(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Return a refusal if an unfinished rollback has reactivated the bound while nodes are configured for TimeLock."""
    if is_closed_mid_rollback(service) and service.timelock_node_names and not service.is_locked_by_live_run:
        return [refuse_live_bound_with_timelock(service)]
    return []


def refuse_live_bound_with_timelock(service: ServiceFacts, do: str | None = None) -> Refusal:
    """Return the refusal for a store whose bound is live while nodes are configured for TimeLock."""
    found = (
        f"The store of the service {service.name} is active, but these nodes are configured for TimeLock: "
        f"{', '.join(service.timelock_node_names)}."
    )
    return Refusal("config-mixed-active", found, do)


def refuse_not_on_timelock(service: ServiceFacts, do: str | None) -> Refusal:
    """Return the refusal of a procedure that takes only a service whose store and nodes are all on TimeLock."""
    names = ", ".join(service.embedded_node_names)
    found = f"The service {service.name} is not on TimeLock: its store is {service.store_state}"
    return Refusal(
        "rename-not-migrated",
        f"{found}, and these nodes have an embedded configuration: {names}." if names else f"{found}.",
        do,
    )


def check_store_invalidated_for_timelock(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return refusals if the store is still active, although nodes are configured for TimeLock.

    If the store has lost its invalidation, the operator can declare that no other client is left.
    """
    if not _has_timelock_nodes_on_active_store(service):
        return []
    stale = _list_unrestarted_nodes(service)
    switched = _list_nodes_with_timelock_file(service)
    may_serve = any(node.serving.is_up and node.timelock_use.is_proved for node in switched)
    if was_timelock_blocked_since_rollback(service) and not (check_no_node_epoch_above_record(service) or may_serve):
        return [refuse_live_bound_with_timelock(service, _advise_on_closed_store(service))]
    refusals: Findings = [_refuse_unrestarted_nodes(service, stale)] if stale else []
    refusal = _refuse_active_store(service)
    if refusal is None:
        return refusals
    return [*refusals, service.request.refuse_unless_accepted(refusal) if service.store_lost_invalidation else refusal]


def _advise_on_closed_store(service: ServiceFacts) -> str:
    """Return the advice for nodes that have a file for TimeLock, and that the closed store keeps from serving.

    A host that the rollback has missed may have no embedded file, or one whose place in the election is gone.
    """
    last_run = max(node.obeyed_epoch for node in service.readable_nodes)
    hosts = [node for node in service.readable_nodes if node.mode == TIMELOCK and not node.workload]
    missed = [node for node in hosts if node.obeyed_epoch < last_run]
    if missed and (steps := advise_on_joining_embedded_nodes(service, missed[0])):
        return f"{sentences.CLOSED_TO_NODE.format(node=missed[0].name)} {steps}"
    restart = offer_start_after_edit(service, sentences.RESTART_IDLE_NODES)
    return f"{_CLOSED_STORE_ADVICE} {restart}"


def report_lost_store_invalidation(service: ServiceFacts) -> list[Refusal]:
    """Return an alarm if the store's invalidated bound is live again, as after a failover.

    This is only for an operator who has accepted that risk, so that the checks do not refuse. The state is still wrong.
    """
    forward = service.request.procedure.starts_embedded
    if not forward or not _has_timelock_nodes_on_active_store(service) or not service.store_lost_invalidation:
        return []
    refusal = _refuse_active_store(service)
    return [refusal] if refusal and service.request.accept_unproven else []


def _has_timelock_nodes_on_active_store(service: ServiceFacts) -> bool:
    has_own_check = service.record.client_may_self_migrate or is_closed_mid_rollback(service)
    return service.store_state == ACTIVE and bool(service.timelock_node_names) and not has_own_check


def _list_unrestarted_nodes(service: ServiceFacts) -> list[str]:
    """Return the names of the nodes that were not restarted since their configuration was switched to TimeLock."""
    return [node.name for node in _list_nodes_with_timelock_file(service) if node.timelock_use.may_use_former_file]


def _may_never_have_used_timelock(service: ServiceFacts) -> bool:
    """Return whether the service may never have used TimeLock, although nodes are configured for it.

    That is so if no run has switched any node, and the only nodes that run were not restarted since their file changed.
    """
    return [node.name for node in service.readable_nodes if node.running] == _list_unrestarted_nodes(
        service
    ) and service.no_run_left_it_on_timelock


def _refuse_unrestarted_nodes(service: ServiceFacts, names: list[str]) -> Refusal:
    """Return the refusal for nodes not restarted since their switch to TimeLock, while the store is active.

    Such a process may keep running if TimeLock has issued no timestamp to the service, and issues none now.
    """
    found = f"{', '.join(names)} started before its file for TimeLock was written, and has no connection to TimeLock"
    if not service.no_run_left_it_on_timelock:
        return Refusal("node-on-old-service", f"{found}.", _STOP_UNTIL_INVALIDATED_ADVICE)
    found += ": it still uses embedded timestamps."
    unused = _may_never_have_used_timelock(service) and _timelock_lacks_namespace(service)
    if not unused:
        return Refusal("node-on-old-service", found, f"Stop it. {_CHECK_IF_SERVED_ADVICE}")
    start = offer_start_after_edit(service, sentences.START_STOPPED_NODES)
    return Refusal("node-on-old-service", found, f"{_RESTORE_CONFIG_ADVICE} {start}")


def _refuse_active_store(service: ServiceFacts) -> Refusal | None:
    """Return the refusal for a store that is active while its nodes are configured for TimeLock.

    It may have lost its invalidation. Nodes that were not restarted still use the store, and a stopped node may never
    have started with its current file. If no other node runs and no run has switched them, nothing shows that the store
    was reactivated.
    """
    unused, stale = _may_never_have_used_timelock(service), _list_unrestarted_nodes(service)
    renamed = service.state is ServiceState.RENAMING and not service.embedded_node_names
    everywhere = len(service.timelock_node_names) == len(service.nodes) or renamed
    do = _LOST_INVALIDATION_ADVICE if service.store_lost_invalidation else None
    if not everywhere or (stale and service.no_run_left_it_on_timelock and not unused):
        found = (
            "The store is still active, but these nodes are configured for TimeLock: "
            f"{', '.join(service.timelock_node_names)}."
        )
        waiting = service.no_run_left_it_on_timelock and not any(node.may_be_on_timelock for node in service.nodes)
        return Refusal("config-mixed-active", found, _MIXED_CONFIGS_ADVICE if waiting else do)
    if unused and stale:
        return None
    if unused and not service.record.document.get("namespace") and _timelock_lacks_namespace(service):
        found = (
            f"All nodes of {service.name} are down and configured for TimeLock. TimeLock has no namespace"
            f" {service.namespace}, and"
        )
        return Refusal("migration-by-hand", f"{found} the store is active: somebody began a migration by hand.")
    found = f"All nodes of {service.name} are on TimeLock, but its store is active."
    return Refusal(
        "store-reactivated", found, _CHECK_IF_SERVED_ADVICE if unused else _advise_on_repeated_timestamps(service) or do
    )


def _timelock_lacks_namespace(service: ServiceFacts) -> bool:
    """Return whether the nodes' TimeLock lacks their namespace, so that it never gave them a timestamp."""
    known = {node.namespace for node in service.readable_nodes} & set(service.timelock.namespaces)
    return service.all_nodes_readable and not (service.timelock.refusals or known or is_on_another_timelock(service))


def _advise_on_repeated_timestamps(service: ServiceFacts) -> str | None:
    """Return the advice if TimeLock repeats, or may have repeated, timestamps that the store has issued.

    That is possible if a run has left the bound live, and no later run is known. A reactivated store has an old bound.
    """
    left_live = service.record.last_run_ended_embedded and service.no_run_left_it_on_timelock
    if service.fresh_timestamp is None:
        return _STOP_ALL_ADVICE if left_live else None
    if not is_above(service.fresh_timestamp, service.store["bound"] or 0):
        return _STOP_ALL_ADVICE
    return _CHECK_FIRST_TIMESTAMPS_ADVICE if left_live else None


_CLOSED_STORE_ADVICE = (
    "A run has closed the store, so a node that starts with this file does not serve. Processes that started "
    f"earlier can keep running. {sentences.GIVE_EMBEDDED_FILES} With "
    "initializeAsync, a node that does not serve stays up and waits to migrate the store, until it is stopped."
)
_LOST_INVALIDATION_ADVICE = (
    "Start nothing. The store still has the final bound, so no client has used it since the migration. Check on every "
    f"host that only nodes on TimeLock run. Then {CONFIRM_ADVICE}"
)
_STOP_UNTIL_INVALIDATED_ADVICE = (
    f"{sentences.STOP_NOW}: it may still issue embedded timestamps. The store has become active again: follow"
    " 'Somebody restored a backup' in the manual. The node must stay down until the store is invalidated again."
    f" {ASK_STATUS}"
)
_RESTORE_CONFIG_ADVICE = (
    "Do not restart these nodes with this configuration: they would use TimeLock while the store is active. "
    + sentences.GIVE_PREVIOUS_FILES
)
_MIXED_CONFIGS_ADVICE = (
    "Start none of these nodes with this configuration: they would use TimeLock, while the others use the store. The "
    "others can keep running. Read the service's log on these nodes. If none has served on TimeLock with this file, "
    "give each its own former file. Do not copy another node's file: both nodes could become leader. Otherwise stop "
    f"the service, and see 'Nodes use both sources' in the manual. {ASK_STATUS}"
)
_CHECK_IF_SERVED_ADVICE = (
    f"{sentences.GIVE_PREVIOUS_FILES_IF_UNUSED} If one has, see 'Files for TimeLock, and an active store' in the"
    f" manual. {ASK_STATUS}"
)
_STOP_ALL_ADVICE = (
    "Stop every node now, and start none: TimeLock may repeat timestamps that embedded nodes have issued. See "
    "'Timestamps went back' in the manual."
)
_CHECK_FIRST_TIMESTAMPS_ADVICE = (
    "TimeLock is above the store's bound now, but may not have been when the first node started on it. Find each "
    "node's first timestamp in its log. If one was not above the bound, stop every node, and see 'Timestamps went "
    "back' in the manual. Otherwise see 'Files for TimeLock, and an active store' in the manual."
)


def find_unsafe_drift(service: ServiceFacts) -> list[Refusal]:
    """Return refusals for states that must never occur, such as nodes that run on different timestamp sources.

    They count whatever the run is to do, and ``status`` raises an alarm for them. If the nodes are switched back and
    the store is active, the service was rolled back by hand: the checks report that, as for any live bound. If the
    store is unreadable or inconclusive, the nodes alone are judged.
    """
    undone = [Refusal("config-rewritten", f"{found}.") for found, alarms in _list_rewritten_files(service) if alarms]
    return undone + _find_timestamp_source_conflicts(service) + find_unrecorded_invalidation(service)


def note_config_rewritten_at_start(service: ServiceFacts) -> list[Finding]:
    """Return notes on nodes whose start overwrites their configuration file.

    It is no refusal, since only a start shows that it is mended.
    """
    do = "make the start script or unit keep the file or write the new configuration, or it will undo the run's change"
    return [build_note(f"{found}: {do}") for found, _alarms in _list_rewritten_files(service)]


def _list_rewritten_files(service: ServiceFacts) -> list[tuple[str, bool]]:
    """List the configuration files that were overwritten when a run last started their node.

    Each entry is a message, and whether the node is down because of it.
    """
    return [
        (
            f"The last start of {node.name} by a run has rewritten {file['path']},"
            f" with {REWRITE_ADJECTIVES[file['how']]} settings",
            file["how"] == UNDONE and not node.serving.is_up,
        )
        for node in service.nodes
        for file in node.switched.get("rewritten", [])
    ]


def _find_timestamp_source_conflicts(service: ServiceFacts) -> list[Refusal]:
    if service.is_bound_live:
        return report_lost_store_invalidation(service) + _refuse_embedded_on_restored_store(service)
    has_left_store = service.is_bound_invalidated and service.state is not ServiceState.ROLLING_BACK
    refusals = [] if service.is_locked_by_live_run else _refuse_mixed_timestamp_sources(service, has_left_store)
    if not (has_left_store and service.all_nodes_readable) or service.record.has_unfinished_run:
        return refusals
    nodes = [node for node in service.nodes if node.name not in service.workloads_with_reverted_config]
    if is_below_final_bound(service.store_reading):
        # A migration refuses that store, and its repair needs a file for TimeLock on every node.
        return refusals + _refuse_reverted_nodes(nodes, _REVERTED_ON_OLDER_STORE_ADVICE)
    return refusals + _refuse_reverted_nodes(nodes)


def _refuse_reverted_nodes(nodes: Iterable[Node], do: str | None = None) -> list[Refusal]:
    """Return refusals for nodes that a run switched to TimeLock, and that have an embedded configuration again.

    A handover repairs them, unless ``do`` gives other advice.
    """
    return [
        Refusal(
            "config-drifted",
            f"{node.name} was switched to TimeLock by run {node.switched['run_id']}, but has an embedded configuration "
            "again.",
            do or _REVERTED_ADVICE,
        )
        for node in nodes
        if node.was_switched_back
    ]


def _refuse_embedded_on_restored_store(service: ServiceFacts) -> list[Refusal]:
    """Refuse migrated nodes that have an embedded file again, on a store restored from a pre-migration backup."""
    if service.is_locked_by_live_run or not check_no_node_epoch_above_record(service):
        return []
    return _refuse_reverted_nodes(service.readable_nodes, _RESTORED_BACKUP_ADVICE)


_REVERTED_ADVICE = (
    f"{sentences.STOP_IF_RUNNING}. Find what changed its configuration, and keep it from doing so again."
    f" {sentences.MIGRATE_AGAIN}"
)
_REVERTED_ON_OLDER_STORE_ADVICE = (
    f"{sentences.STOP_IF_RUNNING}. The store is an older copy, so no migration can correct the node's file."
    f" {sentences.GIVE_TIMELOCK_FILE} The status then prints the store's repair. {ASK_STATUS}"
)
_RESTORED_BACKUP_ADVICE = (
    f"{sentences.STOP_NOW} if it runs, and do not start it: the store is an older copy, and its bound may be below"
    " TimeLock's timestamps. See 'Somebody restored a backup' in the manual."
)


def _refuse_mixed_timestamp_sources(service: ServiceFacts, has_left_store: bool) -> list[Refusal]:
    """Return refusals for nodes that run on different sources, or on the store although the service has left it.

    Such a node issues what is left of its block from memory, below what TimeLock issues. A handover stops it.
    A held node is judged by its saved original configuration.
    """
    old = [node.name for node in service.nodes if node.runs_old]
    new = {node.name: node.namespace for node in service.nodes if node.timelock_use.is_possible}
    if not has_left_store:
        found = f"{', '.join(old)} runs with its old configuration, and {', '.join(new)} with one for TimeLock."
        return [Refusal("config-mixed-active", found)] if old and new else []
    found = "{} runs with its old configuration, but the store is invalidated."
    refusals = [
        Refusal("node-on-old-service", found.format(name))
        for name in old
        if name not in service.workloads_with_reverted_config
    ]
    if len(set(new.values())) > 1:
        found = ", ".join(f"{name} runs with the namespace {namespace}" for name, namespace in new.items())
        do = "Stop these nodes now: the two namespaces issue the same timestamps. Find what restored an old file."
        do += " See 'Timestamps went back' in the manual."
        refusals.append(Refusal("config-drifted", f"{found}.", do))
    return refusals
