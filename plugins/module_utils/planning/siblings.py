# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Workloads of one service that mount the same ConfigMap or Secret. Those with the same file move as one node does."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from ..look import Sibling
from ..refusal import Refusal
from . import sides
from .course import MIGRATE, MOVES, Course
from .facts import Findings, Service
from .nodes import HELD, Node

_LIST_IT = (
    "If that is a part of the service, give it a host of the service in the inventory. If it never reads the file, have"
    " its volume list only the items that it needs."
)
_ALL_OR_NONE = "Give both the same install and runtime files, or each its own, and deploy that."
_AGREE = "Set what makes the new file, such as timelock_client_ssl, once for the service's group."
_GIVE_IT_LEADERS = "Give the file a leader block, or take all but one of them out of the cluster and the inventory."
_KEEP_ONE = (
    "Take all but {name} out of the cluster and the inventory, and name them in timelock_confirmed_down: see 'Back to"
    " embedded timestamps' in the runbook."
)


def plan_course(service: Service, course_of: Callable[[Service], Course]) -> tuple[Service, Course]:
    """Return what ``sides.without_absent`` does, with a course in which workloads of one file are never parted."""

    def together(asked: Service) -> Course:
        return _keep_together(asked, _spare_serving_pods(asked, course_of(asked)))

    present, course = sides.without_absent(service, together)
    absent = [node for node in service.nodes if node.name in present.absent]
    if any(_with_same_file(present, node) for node in absent):
        return service, together(service)
    return present, course


def describe_siblings(service: Service) -> dict[str, list[Sibling]]:
    """Return for each workload the others of the service that mount its file, as a call for it must know them."""
    return {
        node.name: [
            {
                "settings": other.workload["settings"],
                "pods": other.probe["process"]["pids"],
                "has_same_file": _files(other) == _files(node),
            }
            for other in others
        ]
        for node in service.read
        if (others := _mounting(service, node))
    }


def check_siblings(service: Service, course: Course) -> Findings:
    """Refuse to write a file that another workload mounts, unless that is a node which the run can move along."""
    written = (*course.stop, *course.in_place)
    nodes = [node for node in service.read if node.workload and (node.name in written or node.mode == HELD)]
    found = [refusal for node in nodes if course.todo in MOVES for refusal in _refuse_sharing(service, course, node)]
    return list({refusal.found: refusal for refusal in found}.values())


def _refuse_sharing(service: Service, course: Course, node: Node) -> Iterator[Refusal]:
    others = _mounting(service, node)
    if strangers := sorted({*node.workload.get("shared_with", ())} - {other.workload["name"] for other in others}):
        found = f"{node.name}: its file is also mounted by {', '.join(strangers)}, which was not read as a node of"
        found += f" {service.name}."
        yield Refusal("config-shared", found, _LIST_IT)
    for other in others:
        if _files(other) != _files(node) and {*_files(other)} & {*_files(node)} - {None}:
            found = f"{_name_all([node, other])} have one of their two files in common, and not the other."
            yield Refusal("config-shared", found, _ALL_OR_NONE)
    group = [node, *_with_same_file(service, node)]
    if len({other.config.get("own_digest") for other in group} - {None}) > 1 and not service.record.unfinished:
        found = f"{_name_all(group)} have one file, and would get different ones."
        yield Refusal("inventory-vars-disagree", found, _AGREE)
    if len(group) > 1 and node.mode == "embedded" and not (service.invalidated or service.record.unfinished):
        found = f"{_name_all(group)} have one file, and no leader block: each issues timestamps of its own."
        yield Refusal("workload-unsupported", found, _GIVE_IT_LEADERS)
    # The rollback counts on a node without a former file to stay held. One that shares its file starts with the others.
    if node.name in service.leaderless and any(other.name in course.left_out for other in group[1:]):
        found = f"{_name_all(group)} would get one embedded file, which has no leader block."
        yield Refusal("reverse-multi-node", found, _KEEP_ONE.format(name=node.name))


def _spare_serving_pods(service: Service, course: Course) -> Course:
    """Return the ``course`` without a stop of the workloads whose old file is back, while pods serve on TimeLock."""
    request = service.request
    if course.todo != MIGRATE or request.repair or request.rehearsal or request.puts_back:
        return course
    spared = []
    for node in service.read:
        group = [node, *_with_same_file(service, node)]
        if all(member.name in service.nodes_with_old_file for member in group) and any(map(_count_right_pods, group)):
            spared.append(node.name)
    stop, watched = (tuple(name for name in names if name not in spared) for names in (course.stop, course.watched))
    return replace(course, stop=stop, watched=watched, in_place=tuple(spared))


def _count_right_pods(node: Node) -> int:
    replaced = node.workload.get("replaced")
    return replaced["serving"] if replaced else 0


def _keep_together(service: Service, course: Course) -> Course:
    """Return the ``course`` with a stop of all workloads of a file if it stops one, and with those in one turn."""
    stopped = [node for node in service.read if node.name in course.stop]
    along = {node.name: [other.name for other in _with_same_file(service, node)] for node in stopped}
    if not any(along.values()):
        return course
    stop = {*course.stop, *(name for names in along.values() for name in names)}
    turns: list[list[str]] = []
    for turn in course.turns:
        names = {*turn, *(name for member in turn for name in along.get(member, ()))}.difference(*turns)
        turns += [[name for name in service.names if name in names]] if names else []
    return replace(course, stop=tuple(name for name in service.names if name in stop), turns=tuple(turns))


def _files(node: Node) -> tuple[str | None, str | None]:
    return node.probe.get("same_file"), node.probe.get("same_runtime_file")


def _mounting(service: Service, node: Node) -> list[Node]:
    """Return the other nodes that mount a file of ``node``. A workload's name is unique only in its namespace."""
    names, place = node.workload.get("shared_with", ()), node.workload.get("namespace_id")
    others = [other for other in service.read if other.workload.get("name") in names]
    return [other for other in others if other.workload.get("namespace_id") == place]


def _with_same_file(service: Service, node: Node) -> list[Node]:
    return [other for other in _mounting(service, node) if _files(other) == _files(node)]


def _name_all(nodes: Sequence[Node]) -> str:
    return ", ".join(sorted(node.name for node in nodes))
