# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the nodes' configurations against each other, the inventory and the record."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ... import sentences
from ...findings import PROOF_BASIS, Finding, build_note, build_unchecked_note
from ...gate.missing_nodes import count_nodes
from ...refusal import Refusal
from ...timelock.servers import in_common, in_order
from ..action_plan import ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import describe_difference, group_by_key
from ..nodes import HELD, TIMELOCK, Node
from ..service_record import StoredRunHistory
from ..service_state import ServiceState
from ..store_snapshot import is_locked_out
from .first_start import find_nodes_to_reconfigure, has_served_on_timelock
from .rejoining import advise_on_node_left_held

_KEYS_SHARED_BY_ALL = ("namespace", "store", "kvs")
"""The configuration keys in which all nodes of a service must agree, even while only some are on TimeLock."""
_KEYS_OF_A_NAMESPACE = ("namespace", "timelock_client")
"""The keys in which nodes differ while only some are renamed."""


def check_node_configs_agree(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Return a refusal for each key in which the nodes' configurations differ, unless the run is changing it."""
    nodes, procedure = service.readable_nodes, service.request.procedure
    # check_same_timelock judges the lists of an unfinished run.
    ignored: Sequence[str] = ("timelock_servers",) if service.is_in_between or procedure.keeps_namespace else ()
    if procedure.enters_new_namespace and service.state is ServiceState.RENAMING:
        ignored = _KEYS_OF_A_NAMESPACE
    compared = [(key, nodes) for key in _KEYS_SHARED_BY_ALL]
    for is_switched in (True, False):
        if group := [node for node in nodes if (node.own_mode == TIMELOCK) == is_switched]:
            compared += [(key, group) for key in sorted(group[0].config["shared"]) if key not in _KEYS_SHARED_BY_ALL]
    refusals = []
    for key, group in compared:
        shared: dict[str, Mapping[str, object]] = {node.name: node.config["shared"] for node in group}
        if key not in ignored and (found := describe_difference(key, {name: shared[name][key] for name in shared})):
            refusals.append(Refusal("config-nodes-disagree", found, _advise_on_difference(service, action_plan, key)))
    return refusals


def _advise_on_difference(service: ServiceFacts, action_plan: ActionPlan, key: str) -> str | None:
    """Return what to do about nodes that differ in ``key``; None for the usual advice.

    Where the record says which value is right, the nodes that have it must not be made to agree with the others.
    """
    if key in _KEYS_OF_A_NAMESPACE and _has_node_missed_rename(service, action_plan):
        recorded = service.record.document.get("namespace")
        return sentences.KEEP_NAMESPACE.format(namespace=recorded)
    # A rollback enables the old login again, and may have asked for it to be written into a file.
    if key == "service_user" and not service.request.procedure.reactivates_bound:
        for node in service.readable_nodes:
            if node.own_mode == TIMELOCK and is_locked_out(service.store, node.config["login"]):
                return sentences.COPY_LOGIN_TO.format(node=node.name)
    return _SERVICE_MIXUP_ADVICE if key in ("namespace", "kvs") else None


def _has_node_missed_rename(service: ServiceFacts, action_plan: ActionPlan) -> bool:
    """Return whether some nodes have the recorded namespace, and others of the same store are refused for theirs."""
    nodes = service.readable_nodes
    record = service.record
    may_be_stale = any(node.obeyed_epoch > record.epoch for node in nodes)
    has_one_store = all(node.config["shared"]["kvs"] == service.config["shared"]["kvs"] for node in nodes)
    if may_be_stale or not has_one_store:
        return False
    has_right_node = any(node.namespace == record.document.get("namespace") for node in nodes)
    return has_right_node and bool(check_namespace_matches_record(service, action_plan))


_SERVICE_MIXUP_ADVICE = (
    "If these are nodes of two services, correct atlasdb_service_name, or the groups of the inventory. Only if"
    " they are one service, stop all its nodes, and then make their configuration files agree."
)


def check_java_options_keep_edits(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse the nodes that the run would give a new file, if their Java options would undo that edit.

    A rehearsal refuses what its migration would. A run that only starts nodes on their own files is never refused.
    """
    request = service.request
    finishes_rehearsal = request.rehearsal and service.record.has_unfinished_run
    if request.puts_back or request.starts_only or finishes_rehearsal or action_plan.only_back:
        return []
    return [
        node.refusal(Finding.from_data(problem))
        for node in service.readable_nodes
        if node.name in action_plan.stop and node.name not in action_plan.left_out
        for problem in (node.facts.get("planned") or {}).get("problems", [])
    ]


def check_new_files_harm_nothing(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse new files that would change another setting, or expose a secret. No reason lifts that.

    A run that brings a service back only says so.
    """
    if service.is_restored_by(action_plan) or service.request.starts_only:
        return []
    refusals = [
        node.refusal(Finding.from_data(effect))
        for node in service.readable_nodes
        if node.name in action_plan.stop and node.name not in action_plan.left_out
        for effect in (node.facts.get("planned") or {}).get("side_effects", [])
    ]
    if service.can_wait(action_plan) or not service.record.has_unfinished_run:
        return [*refusals]
    return [build_note(f"{refusal.found} {refusal.do.rstrip('.')}") for refusal in refusals]


def note_harmless_config_keys(service: ServiceFacts, _action_plan: ActionPlan) -> list[Finding]:
    """Return notes on suspicious configuration keys that are accepted, as they change neither store nor namespace.

    Either atlasdb_config_harmless_keys names them, or they cannot matter.
    """
    do = "The run does not use this setting. No action is needed, unless it is misspelt or the run cannot connect"
    remarks = {f"{remark} {do}": None for node in service.readable_nodes for remark in node.config.get("remarks", [])}
    names_by_key = group_by_key(
        (key, node.name) for node in service.readable_nodes for key in node.config.get("harmless_keys", [])
    )
    harmless = [
        f"{key} in the configuration of {', '.join(names)} is ignored, because atlasdb_config_harmless_keys lists it. "
        "No action is needed if that key changes neither the store nor the namespace"
        for key, names in names_by_key.items()
    ]
    return [*(build_note(text, PROOF_BASIS) for text in harmless), *(build_note(text) for text in remarks)]


def check_inventory_has_all_leaders(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a service whose configuration's leader block names more nodes than the inventory has.

    That is the present block, or the one that a rollback would bring back. If the list of leaders is a placeholder,
    only its quorum can be compared. The operator can accept with a reason.
    """
    count = count_nodes(service.name, action_plan.todo, service.sources, service.store_reading, service.readings)
    if count.refusal:
        return [service.request.refuse_unless_accepted(count.refusal)]
    return [_UNCOUNTED_NOTE] if count.is_partial else []


_UNCOUNTED_NOTE = build_unchecked_note(
    "whether the inventory has every node, because the leader block's list is a placeholder. Check that yourself"
)


def check_same_timelock(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return refusals for nodes whose TimeLock servers differ from the inventory's.

    An unfinished run goes on with another list of the same cluster, since no other playbook takes the service until it
    has ended. Nor does server_list.yml take one that still has nodes to switch to TimeLock.
    """
    found: Findings = []
    lost, rewritten = (
        service.request.rolls_back_without_timelock,
        [node.name for node in find_nodes_to_reconfigure(service)],
    )
    for node, used, named in list_used_and_wanted_servers(service):
        same_cluster = in_common(used, named)
        if in_order(used) == in_order(named) or (
            node.name in rewritten and (same_cluster or not has_served_on_timelock(service))
        ):
            continue
        message = f"{node.name} gets timestamps from {', '.join(in_order(used)) or 'no server'}."
        message += f" The inventory names {', '.join(in_order(named)) or 'none'}."
        if same_cluster and service.is_in_between and not lost:
            found.append(
                build_note(f"{message} If the service stays on TimeLock, run server_list.yml when this run has ended")
            )
        else:
            do = _NAME_LOST_SERVERS_ADVICE if lost else _LISTS_OVERLAP_ADVICE if same_cluster else None
            found.append(Refusal("config-other-timelock", message, do))
    return found


_LISTS_OVERLAP_ADVICE = (
    "The lists share a server, so they are one cluster. If the inventory's list is right, give it to the nodes with "
    "the playbook server_list. If not, correct timelock_server_urls."
)
_NAME_LOST_SERVERS_ADVICE = (
    "Set timelock_server_urls to the node's servers for this run, even if there is a new TimeLock. The run must check "
    "that they are lost. See 'TimeLock is lost' in the manual."
)


def is_on_another_timelock(service: ServiceFacts) -> bool:
    """Return whether a node uses a TimeLock cluster or namespace that is not known to be the service's."""
    other_namespace = not service.record.has_unfinished_run and _refuse_unknown_namespace(
        service.readable_nodes, service.record
    )
    other_cluster = any(
        named and not in_common(used, named) for _node, used, named in list_used_and_wanted_servers(service)
    )
    return bool(other_namespace) or other_cluster


def list_used_and_wanted_servers(service: ServiceFacts) -> list[tuple[Node, list[str], list[str]]]:
    """Return (node, TimeLock servers it uses, servers the inventory wants) for each node on TimeLock.

    A held node is judged by its saved original configuration.
    """
    return [
        (
            node,
            timelock["servers"] if (timelock := node.config["timelock"]) else [],
            node.facts.get("servers") or list(service.request.servers),
        )
        for node in service.readable_nodes
        if node.own_mode == TIMELOCK
    ]


def check_namespace_matches_record(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Return refusals for nodes whose namespace differs from the recorded one, unless a run is about to change it."""
    record = service.record
    # Once an unfinished migration has let nodes start, no other namespace of TimeLock tells what they were given.
    may_have_served = (
        service.trusted_node_sources_record.get("open") and service.namespace in service.timelock.namespaces
    )
    has_let_start = service.is_bound_invalidated and service.state.is_migrating and bool(may_have_served)
    is_migrated = service.was_handed_over or has_let_start
    if service.state is ServiceState.RENAMING or (record.has_unfinished_run and not is_migrated):
        return []
    unknown = _refuse_unknown_namespace(service.readable_nodes, record, is_migrated)
    return _refuse_pre_rename_namespace(service) + unknown


def has_config_from_unrecorded_run(node: Node, record: StoredRunHistory) -> bool:
    """Return whether ``node`` got its configuration file from a later run than the service's ``record`` knows."""
    return node.obeyed_epoch > record.epoch and bool(node.probe.get("as_switched"))


def _drop_nodes_with_unrecorded_config(record: StoredRunHistory, nodes: Sequence[Node]) -> list[Node]:
    """Return the ``nodes`` without those whose configuration comes from a later run than the ``record`` knows.

    A record restored from an older copy of the store does not know the files that a later run has switched in.
    """
    return [node for node in nodes if not has_config_from_unrecorded_run(node, record)]


def _refuse_pre_rename_namespace(service: ServiceFacts) -> list[Refusal]:
    """Return refusals for nodes whose configuration has gone back to the namespace from before a rename."""
    record = service.record
    left = record.document.get("renamed_from")
    now = record.document.get("namespace")
    judged = _drop_nodes_with_unrecorded_config(record, service.readable_nodes)
    reverted = [node for node in judged if left and node.namespace == left != now]
    held = [node for node in reverted if node.mode == HELD and not node.running]
    names = [node.name for node in reverted if node not in held]
    refusals = []
    if names:
        found = f"{', '.join(names)} has the old namespace {left} again. The service's namespace was renamed to {now}."
        do = sentences.LEAVE_OLD_NAMESPACE.format(old=left, namespace=now)
        refusals.append(Refusal("config-drifted", found, _choose_namespace_advice(do, reverted, record)))
    for node in held:
        found = (
            f"{node.name} is held and stopped, and its kept file has the old namespace {left}. The service's "
            f"namespace was renamed to {now}."
        )
        refusals.append(Refusal("config-nodes-disagree", found, advise_on_node_left_held(service, node)))
    return refusals


def _refuse_unknown_namespace(
    nodes: Sequence[Node], record: StoredRunHistory, is_migrated: bool = False
) -> list[Refusal]:
    """Return a refusal for nodes on TimeLock whose namespace the service's ``record`` does not know.

    That namespace's counter is unrelated to the timestamps that the service got before. If the service ``is_migrated``,
    an embedded or held node counts too: a run would ask TimeLock for its namespace.
    """
    now, own = record.document.get("namespace"), (record.document.get("namespace"), record.document.get("renamed_from"))
    judged = [
        node for node in _drop_nodes_with_unrecorded_config(record, nodes) if is_migrated or node.mode == TIMELOCK
    ]
    others = [node for node in judged if node.namespace not in own]
    if not now or not others:
        return []
    found = ", ".join(f"{node.name} uses the namespace {node.namespace}" for node in others)
    do = _choose_namespace_advice(sentences.LEAVE_OTHER_NAMESPACE.format(namespace=now), others, record)
    return [Refusal("config-other-timelock", f"{found}, but the service's recorded namespace is {now}.", do)]


def _choose_namespace_advice(do: str, nodes: Sequence[Node], record: StoredRunHistory) -> str:
    """Return the advice for nodes with a wrong namespace: ``do``, or a cautious one if the ``record`` may be stale.

    It may be if a node has seen a later run than the record knows.

    That run may have renamed the service.
    """
    return _FIND_NAMESPACE_ADVICE if any(node.obeyed_epoch > record.epoch for node in nodes) else do


_FIND_NAMESPACE_ADVICE = (
    f"{sentences.STOP_NOW}, and change no file yet. A run that the store has no record of may have renamed the service."
    " Find the current namespace in the reports of the last runs, and give the node a file with that namespace."
)
