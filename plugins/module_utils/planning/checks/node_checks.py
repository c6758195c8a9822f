# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of each node by itself: whether it was read, runs, and is seen by the probes that are to prove it gone."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Callable

from ...bound import ACTIVE
from ...findings import DRY_RUN, Finding, note
from ...look import NamedInstead
from ...node.failed_start.kinds import ADVICE, HEALTH_TIMEOUT
from ...node.files.hold import GIVE_BACK
from ...refusal import Refusal
from ..ansible_errors import unread_host
from ..course import RENAME, REVERSE, Course
from ..facts import Findings, Service
from ..grouping import grouped
from ..nodes import EMBEDDED_MODES, HELD, TIMELOCK, Node
from ..sessions.visibility import nodes_without_session, sessions_seen
from .manual_migration import refuse_unseen_nodes
from .record_checks import check_no_other_procedure

DOWN = "node-unhealthy-before"
"""The code for a node that was not seen to serve."""

_OF_A_MIGRATION = {REVERSE: ("config-template", "config-tls-missing"), RENAME: ("config-template",)}
"""The problems with a node's new file for TimeLock that do not matter to another procedure."""


def check_nodes_ready(service: Service, course: Course, sound: bool) -> list[Refusal]:
    """Refusals for nodes that cannot take part.

    ``sound`` says whether the store was read and is in order. If not, no refusal advises starting a node.
    """
    found = []
    for node in service.nodes:
        if not node.facts or node.facts.get("unreachable") or node.facts.get("failed"):
            found.append(_unread(node))
            continue
        objected = _objected(node, course)
        # Why a file is not on the host says more than that it is not.
        beside_the_point = ("config-missing",) * bool(objected) + _OF_A_MIGRATION.get(service.request.direction, ())
        # A node that stays held needs no new file.
        beside_the_point += ("config-invalid",) * (node.name in course.left_out)
        problems = [one for one in node.problems if one.code not in beside_the_point]
        found += [node.refusal(one) for one in problems] + objected
        if node.config:
            found += [] if objected else _unseen(service, node, course, sound)
            backups = [one for one in node.probe.get("named_instead", []) if one["is_backup"]]
            found += [Refusal("config-missing", f"{_runs_with(node, one)}.", _WHICH_FILE) for one in backups]
    return found


def _objected(node: Node, course: Course) -> list[Refusal]:
    """Refusals for what would go wrong when ``node`` is stopped and started."""
    if node.config and node.name not in (*course.stop, *course.in_place) and node.mode != HELD:
        return []
    grave = [one for one in node.objections if one.refuses]
    # A workload that gets its file back in place is not stopped.
    return [node.refusal(one) for one in grave if not (one.concerns == DRY_RUN and node.name in course.in_place)]


def note_inventory_slips(nodes: Sequence[Node]) -> list[Finding]:
    """Notes on what looks wrong in the inventory of ``nodes``, and may work all the same."""
    objections = [
        note(f"{node.name}: {one.found} {(one.do or '').rstrip('.')}") for node in nodes for one in node.objections
    ]
    return objections + [
        note(f"{_runs_with(node, one)}. Correct the inventory, unless each start makes the one file from the other")
        for node in nodes
        for one in node.probe.get("named_instead", [])
    ]


def _runs_with(node: Node, other: NamedInstead) -> str:
    return f"{node.name} runs with {other['named']}, and the inventory names {other['path']}"


_WHICH_FILE = "Name the file that the service reads in atlasdb_config_path or atlasdb_runtime_config_path."


def _unread(node: Node) -> Refusal:
    """The refusal that explains why ``node`` was not inspected."""
    if not node.facts:
        return Refusal("node-unreachable", f"{node.name} was not looked at: this run leaves it out.", _LIMIT)
    return unread_host(node.name, node.facts)


_LIMIT = "Run it with all nodes of the service: without --limit, or with the service's group there."


def _unseen(service: Service, node: Node, course: Course, sound: bool) -> list[Refusal]:
    """Refusals where ``node`` does not run, or the probes that are to prove its absence do not see it run."""
    if node.mode == HELD:
        rewritten = course.held and not node.probe["hold_intact"] and not node.probe["hold_undone"]
        found = f"{node.name} is held, and somebody has rewritten its configuration file."
        return [Refusal("hold-impossible", found, GIVE_BACK)] if rewritten else []
    stays = node.mode == TIMELOCK and not service.request.procedure.leaves_namespace
    if stays or (course.down and not node.running):
        return []
    if node.is_down and not service.must_be_healthy:
        # The stop of a suspended process would run into its timeout, which is an outage for nothing.
        return [_suspended(node)] if node.process.suspended and not service.record.unfinished else []
    if _is_starting(service, node):
        found = f"{node.name} is still starting: its process began {node.up_for:.0f} s ago, and does not serve yet."
        return [Refusal(DOWN, found, "Wait until it serves.")]
    state, ports = node.probe["manager_state"], node.facts["ports"]
    silent = [str(port) for port in ports if port not in node.process.listening_own]
    if node.serves_unseen:
        return [_serves_unseen(node)]
    if not node.running:
        return _down(service, node, f"{node.name} does not run: {state}.", sound, _START_IT)
    if node.process.suspended:
        return [_suspended(node)]
    if silent:
        found = f"{node.name} runs, and its processes do not listen on port {', '.join(silent)}."
        return [Refusal("probe-blind", found, _WHICH_PORTS)]
    if (health := node.probe.get("health")) and health["ok"] is False:
        found = f"{node.name} runs, and is not healthy: {health['detail']}."
        return _down(service, node, found, sound, ADVICE[HEALTH_TIMEOUT] if health.get("timeout") else _HEAL_IT)
    return []


def check_down_nodes_were_seen(service: Service, course: Course) -> Findings:
    """A refusal for nodes that are down, if no run has seen them before. The run could not prove them gone."""
    if service.must_be_healthy or service.request.rehearsal or not service.whole or "sessions" not in service.store:
        return []
    if check_no_other_procedure(service):
        return []
    # Only the effect on the bound asks for these proofs.
    if not (service.store_state == ACTIVE if service.request.procedure.starts_embedded else service.invalidated):
        return []
    # A client's own migration has a stricter check of the nodes that are not held.
    stopped = () if service.record.client_may_migrate and service.live else course.stop
    seen = sessions_seen(service)
    down = [node for node in service.nodes if node.name in stopped and node.mode != HELD and node.is_down]
    unseen = [node.name for node in down if not (node.was_seen and node.name in seen)]
    if not (service.request.puts_back or course.only_back):
        unseen += [node.name for node in service.nodes if node.mode == HELD and not node.was_seen]
    return refuse_unseen_nodes(service, unseen)


def check_no_node_serves_unseen(service: Service, _course: Course) -> list[Refusal]:
    """Refusals for nodes that would be taken for down, and be started a second time."""
    return [_serves_unseen(node) for node in service.read if node.serves_unseen]


def _serves_unseen(node: Node) -> Refusal:
    found = f"{node.name} serves, and its service manager shows no process of it: {node.probe['manager_state']}."
    return Refusal("probe-blind", found, _WHICH_SERVICE)


def _is_starting(service: Service, node: Node) -> bool:
    """Whether ``node`` started a moment ago, and is not yet seen to serve."""
    if not node.may_be_starting:
        return False
    closed = set(node.facts["ports"]) - set(node.process.listening_own)
    return bool(closed) or node.healthy is False or node.name in nodes_without_session(service)


def _suspended(node: Node) -> Refusal:
    """The refusal for a suspended process, whose stop would run into the timeout."""
    pids = " ".join(map(str, node.process.suspended))
    found = f"{node.name} runs, and is suspended: a signal or a debugger has stopped process {pids}."
    do = f"Find out who did that. On the node, kill -CONT {pids} lets it go on, and kill -KILL {pids} ends it."
    return Refusal(DOWN, found, do)


def _down(service: Service, node: Node, found: str, sound: bool, do: str) -> list[Refusal]:
    """A refusal for a node that does not serve, with advice that depends on the store's state."""
    if service.request.is_new:
        return []
    if not sound:
        return [Refusal(DOWN, found, _NOT_YET)]
    if service.has_rival_nodes and not node.running:
        return [Refusal(DOWN, found, _NOT_BESIDE_ANOTHER)]
    old, do = node.mode in EMBEDDED_MODES and service.invalidated, _READY_IT if node.workload else do
    return [Refusal(DOWN, found, _TAKE_IT_TO_TIMELOCK if old else do)]


_WHICH_SERVICE = (
    "Correct atlasdb_service_manager and atlasdb_service_unit (atlasdb_pid_file, where there is one): they have to name"
    " what runs."
)
_START_IT = "Bring the node into service first. If it does run, correct atlasdb_service_unit or atlasdb_pid_file."
_HEAL_IT = (
    "Bring the node into service first. If it does serve, correct atlasdb_health_url, which must"
    " answer 200. atlasdb_health_login or atlasdb_health_headers give it a login."
)
_READY_IT = "See that the workload has its replicas, and that all are ready."
_WHICH_PORTS = "Set atlasdb_service_ports to the ports on which the service listens, or leave it out."
_NOT_BESIDE_ANOTHER = (
    "Do not start it beside another node: without a leader block each issues timestamps of its own. Keep one node in"
    " the service's group, or migrate with those that are down in timelock_confirmed_down."
)
_NOT_YET = "Do not start it yet. Fix the other refusals first: with a wrong store it could issue old timestamps again."
_TAKE_IT_TO_TIMELOCK = (
    "It has its old configuration, and the store is invalidated: stop it if it runs, and do not start it."
)


def note_left_out(course: Course) -> list[Finding]:
    """Notes on the nodes that the run will not start."""
    then = "It is not proved gone, so the others are put back" if course.only_back else "The run goes on without it"
    return [note(f"{why.found} {then}. {why.do.rstrip('.')}") for why in course.left_out.values()]


def note_undone_holds(service: Service, _course: Course) -> list[Finding]:
    """A note on held nodes that have their original file again. The next run holds them again, and stops them."""
    held = [node for node in service.nodes if node.mode == HELD]
    names = [node.name for node in held if not node.probe["hold_intact"] and node.probe["hold_undone"]]
    if not names:
        return []
    found = f"{', '.join(names)} is held, and has its file of before again: nothing keeps it down. The next run"
    return [note(f"{found} holds it again, and stops it if it runs")]


def note_held_but_running(service: Service) -> list[Finding]:
    """Notes on held nodes whose process has not ended: nothing starts them again once it has."""
    notes = []
    for node in service.nodes:
        if node.mode != HELD or not node.running or not node.probe["hold_intact"]:
            continue
        pids = " ".join(str(process["pid"]) for process in node.probe["process"].get("pids", []))
        then = "it is down as soon as that ends, and stays down"
        if node.process.suspended:
            then = f"that is suspended, and ends only after kill -CONT {pids}, or kill -KILL {pids}"
        notes.append(note(f"{node.name} is held, and its process {pids} still runs: {then}"))
    return notes


def note_stopped_along(nodes: Sequence[Node]) -> list[Finding]:
    """Notes on the other services that stop with these ``nodes``, and stay down."""
    return [
        note(
            f"{unit} stops with the service on {names}, and does not start again by itself: have"
            " atlasdb_after_start_tasks start it"
        )
        for unit, names in _where(nodes, lambda node: node.probe.get("stops_along", []))
    ]


def note_lost_settings(nodes: Sequence[Node]) -> list[Finding]:
    """Notes on what the processes of these ``nodes`` have, and the next ones may lack."""
    return [
        note(f"on {names} the service comes back without {what}, unless its start command sees to that")
        for what, names in _where(nodes, lambda node: node.probe.get("not_carried", []))
    ]


def note_unchecked_includes(nodes: Sequence[Node]) -> list[Finding]:
    """Notes on includes in the task files of these ``nodes`` that could not be checked."""
    return [
        note(f"{include}, which only the run can name on {names}: whether Ansible can load it was not looked at")
        for include, names in _where(nodes, lambda node: node.facts.get("unseen_tasks", []))
    ]


def _where(nodes: Sequence[Node], found_on: Callable[[Node], list[str]]) -> list[tuple[str, str]]:
    """Pairs of a finding and the comma-separated names of the nodes that have it."""
    found = grouped((one, node.name) for node in nodes for one in found_on(node))
    return [(one, ", ".join(names)) for one, names in found.items()]
