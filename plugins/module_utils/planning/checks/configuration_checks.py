# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the nodes' configurations against each other, the inventory and the record."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...bound import ACTIVE, INVALIDATED
from ...client_config.reading import LEADER
from ...findings import Finding, note, note_unchecked
from ...refusal import Refusal
from ...timelock.servers import in_common, in_order
from ..course import MIGRATE, REVERSE, Course
from ..facts import Findings, Service
from ..grouping import grouped
from ..nodes import HELD, TIMELOCK, Node
from ..on_record import OnRecord
from ..service_state import Handover, ServiceState
from .first_start import corrected_nodes, has_served

_OF_ALL = ("namespace", "store", "kvs")
"""The keys that all nodes of a service share, even while some are on TimeLock already and others are held."""

GIVE_IT_THEIRS = (
    "Do not release it as its file says: the file that is kept may be out of date. Give it the file that the others "
    "have, and remove its hold: see 'A node is gone for good' in the runbook."
)


def check_nodes_agree(service: Service, _course: Course) -> list[Refusal]:
    """Refusals if the nodes' configurations do not describe the same service."""
    # other_timelock judges the lists of an unfinished run.
    return differences(service.read, ("timelock_servers",) if _goes_on(service) else ())


def _goes_on(service: Service) -> bool:
    """Return whether the run must come before server_list.yml, which takes no service that is in between."""
    return service.record.unfinished or service.is_joined


def differences(nodes: Sequence[Node], but: tuple[str, ...] = ()) -> list[Refusal]:
    """Refusals for the keys in which ``nodes`` differ, except the keys in ``but``."""
    shared = {node.name: node.config["shared"] for node in nodes}
    switched = [node.name for node in nodes if node.own_mode == TIMELOCK]
    others = [name for name in shared if name not in switched]
    refusals = [_difference(shared, list(shared), key) for key in _OF_ALL if key not in but] if shared else []
    for group in (switched, others):
        keys = sorted(set(shared[group[0]]) - {*_OF_ALL, *but}) if group else []
        refusals += [_difference(shared, group, key) for key in keys]
    return [refusal for refusal in refusals if refusal]


def _difference(shared: Mapping[str, Mapping[str, object]], names: list[str], key: str) -> Refusal | None:
    values = {name: shared[name][key] for name in names}
    if all(value == values[names[0]] for value in values.values()):
        return None
    found = ", ".join(f"{name}: {value}" for name, value in values.items())
    do = _OF_ONE_SERVICE if key in ("namespace", "kvs") else None
    return Refusal("config-nodes-disagree", f"The nodes differ in {key} ({found}).", do)


_OF_ONE_SERVICE = (
    "If these are nodes of two services, correct atlasdb_service_name, or the groups of the inventory. Only if"
    " they are one service, make their configuration files agree."
)


def note_harmless_keys(service: Service, _course: Course) -> list[Finding]:
    """Notes on keys that pass only because atlasdb_config_harmless_keys names them, or that cannot matter."""
    remarks = dict.fromkeys(remark.rstrip(".") for node in service.read for remark in node.config.get("remarks", []))
    found = grouped((key, node.name) for node in service.read for key in node.config.get("harmless_keys", []))
    harmless = [
        f"{key} in the configuration of {', '.join(names)} changes neither store nor namespace, says"
        " atlasdb_config_harmless_keys"
        for key, names in found.items()
    ]
    return [note(text) for text in (*harmless, *remarks)]


def check_leaders_are_nodes(service: Service, course: Course) -> Findings:
    """A refusal if a leader block names more nodes than the inventory: the block of now, or that of the rollback.

    If the list of leaders is a placeholder, only its quorum can be compared. The operator can accept with a reason.
    """
    is_at_origin = (course.todo, service.store_state) in ((MIGRATE, ACTIVE), (REVERSE, INVALIDATED))
    if service.record.unfinished or not is_at_origin:
        return []
    counts = [(_leaders(node, course), node.config["quorum"]) for node in service.read]
    named = max((count or 0 for count, _quorum in counts), default=0)
    quorums = [quorum for count, quorum in counts if count == 0]
    accounted_for = service.replicas + len(service.gone)
    if named > accounted_for:
        found = f"The leader block of {service.name} names {named} nodes, and the inventory {service.replicas}."
    elif max(quorums, default=0) > accounted_for:
        found = f"The leader block of {service.name} needs {max(quorums)} nodes."
        found += f" The inventory has {service.replicas}."
    else:
        return [_UNCOUNTED] if quorums else []
    return [service.request.unless_accepted(Refusal("inventory-node-missing", found))]


_UNCOUNTED = note_unchecked("whether the inventory has every node. The list in the leader block is a placeholder")


def _leaders(node: Node, course: Course) -> int | None:
    """How many nodes the leader block of ``node`` names: 0 behind a placeholder, and None without a block."""
    if node.own_mode == LEADER:
        return node.config["shared"].get("leader_count")
    return node.config.get("leaders_back") if course.todo == REVERSE else None


def check_same_timelock(service: Service, _course: Course) -> Findings:
    """Refusals for nodes whose TimeLock servers differ from the inventory's.

    An unfinished run goes on with another list of the same cluster, since no other playbook takes the service until it
    has ended.
    """
    found: Findings = []
    lost, rewritten = service.request.timelock_is_lost, [node.name for node in corrected_nodes(service)]
    for node, used, named in lists_of_servers(service):
        one_cluster = in_common(used, named)
        if in_order(used) == in_order(named) or (node.name in rewritten and (one_cluster or not has_served(service))):
            continue
        said = f"The node {node.name} uses {', '.join(in_order(used)) or 'no server'}."
        said += f" The inventory names {', '.join(in_order(named)) or 'none'}."
        if one_cluster and _goes_on(service) and not lost:
            found.append(note(f"{said} If the service stays on TimeLock, run server_list.yml when this run has ended"))
        else:
            do = _ASK_THE_LOST_ONE if lost else _ONE_CLUSTER if one_cluster else None
            found.append(Refusal("config-other-timelock", said, do))
    return found


_ONE_CLUSTER = (
    "A server is in both lists. If the inventory's is right, bring it to the nodes: see 'Another list of TimeLock' in"
    " the runbook. If not, correct timelock_server_urls."
)
_ASK_THE_LOST_ONE = (
    "Name these servers for this run (timelock_server_urls), even if there is a new TimeLock: so the run sees that "
    "they are lost. See 'TimeLock is lost' in the runbook."
)


def is_on_another_timelock(service: Service) -> bool:
    """Whether a node takes timestamps from a counter that is not known to be the service's."""
    strange = not service.record.unfinished and _on_other_namespace(service.read, service.record)
    elsewhere = any(named and not in_common(used, named) for _node, used, named in lists_of_servers(service))
    return bool(strange) or elsewhere


def lists_of_servers(service: Service) -> list[tuple[Node, list[str], list[str]]]:
    """(node, servers used, servers wanted) for each node on TimeLock. A held node is judged by its kept file."""
    return [
        (
            node,
            timelock["servers"] if (timelock := node.config["timelock"]) else [],
            node.facts.get("servers") or list(service.request.servers),
        )
        for node in service.read
        if node.own_mode == TIMELOCK
    ]


def check_namespace_on_record(service: Service, _course: Course) -> list[Refusal]:
    """Refusals for nodes whose namespace differs from the recorded one, unless a run is about to change that."""
    record = service.record
    # Once an unfinished migration has let nodes start, no other namespace of TimeLock tells what they were given.
    may_have_served = service.noted_sides.get("open") and service.namespace in service.timelock.namespaces
    has_let_start = service.invalidated and service.state.is_migrating and bool(may_have_served)
    is_migrated = service.handover is Handover.FINISHED or has_let_start
    if service.state is ServiceState.RENAMING or (record.unfinished and not is_migrated):
        return []
    return _on_left_namespace(service.read, record) + _on_other_namespace(service.read, record, is_migrated)


def _is_ahead(node: Node, record: OnRecord) -> bool:
    """Whether ``node`` has obeyed a run that the ``record`` has forgotten."""
    return node.obeyed_epoch > record.epoch


def is_of_later_run(node: Node, record: OnRecord) -> bool:
    """Whether ``node`` got its file from a run that the ``record`` has forgotten."""
    return _is_ahead(node, record) and bool(node.probe.get("as_switched"))


def _judged_by(record: OnRecord, nodes: Sequence[Node]) -> list[Node]:
    """The nodes whose namespace the ``record`` can judge.

    A record restored from an older copy of the store does not know the files that a later run has switched in.
    """
    return [node for node in nodes if not is_of_later_run(node, record)]


def _on_left_namespace(nodes: Sequence[Node], record: OnRecord) -> list[Refusal]:
    """Refusals for nodes that are back on the namespace from before a rename."""
    left, now = record.document.get("renamed_from"), record.document.get("namespace")
    back = [node for node in _judged_by(record, nodes) if left and node.namespace == left != now]
    down = [node.name for node in back if node.mode == HELD and not node.running]
    names = [node.name for node in back if node.name not in down]
    refusals = []
    if names:
        found = f"{', '.join(names)} has the old namespace {left} again. The service's namespace was renamed to {now}."
        do = (
            f"Stop it now: timestamps of {left} are old ones. Find who put its old file back, and give the node the"
            " file with the namespace"
        )
        refusals.append(Refusal("config-drifted", found, _unless_forgotten(f"{do} {now}.", back, record)))
    if down:
        found = (
            f"{', '.join(down)} is held, and down, with the old namespace {left}. The service's namespace was"
            f" renamed to {now}."
        )
        refusals.append(Refusal("config-nodes-disagree", found, GIVE_IT_THEIRS))
    return refusals


def _on_other_namespace(nodes: Sequence[Node], record: OnRecord, is_migrated: bool = False) -> list[Refusal]:
    """Refusals for nodes on TimeLock with a namespace that the ``record`` knows nothing of.

    That namespace's counter is unrelated to the timestamps that the service got before. If the service
    ``is_migrated``, an embedded or held node counts too: a run would ask TimeLock for its namespace.
    """
    now, own = record.document.get("namespace"), (record.document.get("namespace"), record.document.get("renamed_from"))
    judged = [node for node in _judged_by(record, nodes) if is_migrated or node.mode == TIMELOCK]
    others = [node for node in judged if node.namespace not in own]
    if not now or not others:
        return []
    found = ", ".join(f"{node.name} uses the namespace {node.namespace}" for node in others)
    do = (
        "Stop it now: timestamps of that namespace may be old ones. Find who changed its file, and give the node"
        f" the file with the namespace {now}."
    )
    do = _unless_forgotten(do, others, record)
    return [Refusal("config-other-timelock", f"{found}, but the service's record has the namespace {now}.", do)]


def _unless_forgotten(do: str, nodes: Sequence[Node], record: OnRecord) -> str:
    """``do``, unless the record has forgotten a run that may have renamed the service."""
    return _LEARN_WHICH if any(_is_ahead(node, record) for node in nodes) else do


_LEARN_WHICH = (
    "Stop it now, and change no file yet: the record is older than a run that this node has obeyed, which may have "
    "renamed the service. Learn from the reports of its last runs which namespace it has, and give it that one."
)
