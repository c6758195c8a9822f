# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans for siblings: Kubernetes workloads of one service that mount the same ConfigMap or Secret.

Those that have the same file move together, as one node does.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from ..refusal import Refusal
from ..snapshot import ConfigSharingWorkload
from . import timestamp_sources
from .action_plan import MIGRATE, RUN_ACTIONS, ActionPlan
from .facts import Findings, ServiceFacts
from .nodes import HELD, Node

_UNLISTED_WORKLOAD_ADVICE = (
    "If that workload is part of the service, add it to the service's group in the inventory. If it never reads the"
    " file, list only the items that it needs in its volume."
)
_PARTLY_SHARED_FILES_ADVICE = "Make the two share both files (install and runtime) or neither, and deploy that."
_DIFFERING_NEW_FILES_ADVICE = "Set the variables for the new file, such as timelock_client_ssl, on the service's group."


def plan_actions_for_shared_configs(
    service: ServiceFacts, plan_actions: Callable[[ServiceFacts], ActionPlan]
) -> tuple[ServiceFacts, ActionPlan]:
    """Plan a run in which workloads that share a configuration file move together; return the service and the plan.

    Absent nodes are left out as ``timestamp_sources.plan_without_absent_nodes`` does it, unless one of them shares its
    file with a node that is present.
    """

    def plan_workloads_together(variant: ServiceFacts) -> ActionPlan:
        return _group_stops_by_shared_config(variant, _skip_stop_of_serving_workloads(variant, plan_actions(variant)))

    present, action_plan = timestamp_sources.plan_without_absent_nodes(service, plan_workloads_together)
    absent = [node for node in service.nodes if node.name in present.absent]
    if any(_find_workloads_with_same_files(present, node) for node in absent):
        return service, plan_workloads_together(service)
    return present, action_plan


def map_workloads_sharing_config(service: ServiceFacts) -> dict[str, list[ConfigSharingWorkload]]:
    """Map each workload to the settings and pods of the service's other workloads that mount its configuration.

    A call for the workload must know them.
    """
    return {
        node.name: [
            {
                "settings": other.workload["settings"],
                "pods": other.probe["process"]["pids"],
                "has_same_file": _get_config_file_ids(other) == _get_config_file_ids(node),
            }
            for other in others
        ]
        for node in service.readable_nodes
        if (others := _find_workloads_sharing_mount(service, node))
    }


def check_shared_config_mounts(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse to write a configuration that another workload mounts, unless the run can move that workload along."""
    written = (*action_plan.stop, *action_plan.in_place)
    nodes = [node for node in service.readable_nodes if node.workload and (node.name in written or node.mode == HELD)]
    refusals = [
        refusal
        for node in nodes
        if action_plan.todo in RUN_ACTIONS
        for refusal in _refuse_unsafe_file_sharing(service, node)
    ]
    return list({refusal.found: refusal for refusal in refusals}.values())


def _refuse_unsafe_file_sharing(service: ServiceFacts, node: Node) -> Iterator[Refusal]:
    others = _find_workloads_sharing_mount(service, node)
    if foreign_workloads := sorted(
        {*node.workload.get("shared_with", ())} - {other.workload["name"] for other in others}
    ):
        found = (
            f"{node.name}: its file is also mounted by {', '.join(foreign_workloads)}, which was not read as a node of"
        )
        found += f" {service.name}."
        yield Refusal("config-shared", found, _UNLISTED_WORKLOAD_ADVICE)
    for other in others:
        if _get_config_file_ids(other) != _get_config_file_ids(node) and {*_get_config_file_ids(other)} & {
            *_get_config_file_ids(node)
        } - {None}:
            found = f"{_join_node_names([node, other])} share only one of their two configuration files."
            yield Refusal("config-shared", found, _PARTLY_SHARED_FILES_ADVICE)
    group = [node, *_find_workloads_with_same_files(service, node)]
    if len({other.config.get("own_digest") for other in group} - {None}) > 1 and not service.record.has_unfinished_run:
        found = f"{_join_node_names(group)} share one configuration file, but would get different new files."
        yield Refusal("inventory-vars-disagree", found, _DIFFERING_NEW_FILES_ADVICE)


def _skip_stop_of_serving_workloads(service: ServiceFacts, action_plan: ActionPlan) -> ActionPlan:
    """Return the action plan, changed so that it does not stop workloads whose pods still serve on TimeLock.

    This concerns workloads whose configuration file was reverted. They get their file for TimeLock back in place.
    """
    request = service.request
    if action_plan.todo != MIGRATE or request.repair or request.rehearsal or request.puts_back:
        return action_plan
    spared = []
    for node in service.readable_nodes:
        group = [node, *_find_workloads_with_same_files(service, node)]
        if all(member.name in service.workloads_with_reverted_config for member in group) and any(
            map(_count_pods_serving_on_timelock, group)
        ):
            spared.append(node.name)
    stop, watched = (
        tuple(name for name in names if name not in spared) for names in (action_plan.stop, action_plan.watched)
    )
    return replace(action_plan, stop=stop, watched=watched, in_place=tuple(spared))


def _count_pods_serving_on_timelock(node: Node) -> int:
    replaced = node.workload.get("replaced")
    return replaced["serving"] if replaced else 0


def _group_stops_by_shared_config(service: ServiceFacts, action_plan: ActionPlan) -> ActionPlan:
    """Return the action plan, extended so that workloads which share a configuration file are stopped together."""
    stopped = [node for node in service.readable_nodes if node.name in action_plan.stop]
    siblings = {node.name: [other.name for other in _find_workloads_with_same_files(service, node)] for node in stopped}
    if not any(siblings.values()):
        return action_plan
    stop = {*action_plan.stop, *(name for names in siblings.values() for name in names)}
    turns: list[list[str]] = []
    for turn in action_plan.turns:
        names = {*turn, *(name for member in turn for name in siblings.get(member, ()))}.difference(*turns)
        turns += [[name for name in service.node_names if name in names]] if names else []
    return replace(action_plan, stop=tuple(name for name in service.node_names if name in stop), turns=tuple(turns))


def _get_config_file_ids(node: Node) -> tuple[str | None, str | None]:
    return node.probe.get("same_file"), node.probe.get("same_runtime_file")


def _find_workloads_sharing_mount(service: ServiceFacts, node: Node) -> list[Node]:
    """Return the service's other workloads that mount the ConfigMap or Secret with the configuration of ``node``.

    A workload's name is unique only in its namespace.
    """
    names, namespace_id = node.workload.get("shared_with", ()), node.workload.get("namespace_id")
    if not names:
        return []
    others = [other for other in service.readable_nodes if other.workload.get("name") in names]
    return [other for other in others if other.workload.get("namespace_id") == namespace_id]


def _find_workloads_with_same_files(service: ServiceFacts, node: Node) -> list[Node]:
    return [
        other
        for other in _find_workloads_sharing_mount(service, node)
        if _get_config_file_ids(other) == _get_config_file_ids(node)
    ]


def _join_node_names(nodes: Sequence[Node]) -> str:
    return ", ".join(sorted(node.name for node in nodes))
