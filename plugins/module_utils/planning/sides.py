# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On which side each node may live, by the record; and when a run goes on without a node that it cannot reach.

A run writes a node's side into the record *before* it gives that node leave to start there, and HELD once it has proved
the node gone. So the record speaks for a node that is absent.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace

from ..bound import ACTIVE
from ..refusal import Refusal
from .ansible_errors import unread_host
from .checks.node_checks import check_nodes_ready
from .checks.reach_checks import check_nodes_reach_timelock
from .checks.record_checks import check_no_other_procedure
from .course import MOVES, Course
from .facts import Service
from .nodes import HELD, NOT_WRITABLE, TIMELOCK, Node
from .service_state import Arrival, Handover, ServiceState
from .starts import EMBEDDED, UNKNOWN, Standing, decide_starts, timelock_side


def side_of(node: Node) -> str:
    """The side of a node's own file."""
    return timelock_side(node.namespace) if node.own_mode == TIMELOCK else EMBEDDED


def goal_of(service: Service) -> str:
    """The side to which the request takes the service."""
    request = service.request
    if request.procedure.ends_embedded:
        return EMBEDDED
    return timelock_side(request.rename_to if request.procedure.enters_new_namespace else service.namespace)


def origin_of(service: Service) -> str | None:
    """Return the side that the unfinished run was leaving; None unless nodes may still start there."""
    record = service.record
    if service.state.is_migrating:
        return EMBEDDED if service.state is ServiceState.MIGRATING and not record.client_may_migrate else None
    is_untouched = record.unfinished and service.invalidated and not service.may_be_renamed
    return timelock_side(record.document.get("namespace")) if is_untouched else None


def sides_now(service: Service) -> dict[str, str]:
    """Return where each node may live: those on record, read or not, and those of the inventory.

    Only the record knows what a held node was told, and may still obey.
    """
    sides = {name: _side_on_record(service, name) for name in service.sides_on_record if name not in service.names}
    sides.update({node.name: _side_now(service, node) for node in service.nodes})
    # A side names no cluster. The same namespace of another one has a counter of its own.
    if service.record.document.get("servers") and not service.same_cluster:
        return {name: side if side in (HELD, EMBEDDED) else UNKNOWN for name, side in sides.items()}
    return sides


def _side_on_record(service: Service, name: str) -> str:
    record = service.record
    if name not in service.sides_on_record or (record.left_embedded and service.invalidated):
        return UNKNOWN
    # Once a run has ended, anybody may give a node that it has left behind the file of the others, and start it.
    is_left_behind = service.sides_on_record[name] in (HELD, EMBEDDED) and not record.unfinished
    if is_left_behind and name not in [node.name for node in service.read]:
        namespace = record.document.get("namespace") or service.namespace
        return timelock_side(namespace) if service.invalidated else EMBEDDED
    if service.noted_sides or name not in record.document.get("nodes", ()):
        return service.sides_on_record[name]
    # All were gone when TS was read, and none has taken a block since. A later run may have further nodes.
    has_ts = service.invalidated and record.is_ts(service.store["backup"])
    is_handed_over = has_ts and service.handover is not Handover.FINISHED
    is_unnoted = service.request.procedure.starts_embedded and _relies_on_record(service)
    return goal_of(service) if is_handed_over and is_unnoted else service.sides_on_record[name]


def _side_now(service: Service, node: Node) -> str:
    if _may_start_unseen(service, node):
        return UNKNOWN
    noted = _side_on_record(service, node.name)
    # Unless a rollback has proved it gone, such a node may have a block from before the invalidation.
    if noted == EMBEDDED and not service.live and service.state is not ServiceState.ROLLING_BACK:
        noted = UNKNOWN
    if not node.config:
        return noted
    own = side_of(node)
    if node.mode == HELD:
        return noted if node.is_held_and_down else own if noted in (HELD, own) and _is_in_use(service, own) else UNKNOWN
    # The store refuses the file of such a node, as AtlasDB refuses a hold.
    is_stopped = node.is_absent and node.is_down and not node.running
    if is_stopped and own == EMBEDDED and service.invalidated and service.state is not ServiceState.ROLLING_BACK:
        return HELD
    has_old_process = own != EMBEDDED and own == goal_of(service) and node.process.older_than_file
    return own if noted == own or (_is_in_use(service, own) and not has_old_process) else UNKNOWN


def _is_in_use(service: Service, side: str) -> bool:
    """Whether the store lets nodes serve on ``side``."""
    return service.live if side == EMBEDDED else service.invalidated


def _may_start_unseen(service: Service, node: Node) -> bool:
    """Whether a node that has answered has a file that was not read, and that no run can replace with a hold.

    The plan reads only the kept file of a node that a run has held. A node whose file is missing cannot start, so it
    does not count while no run is unfinished.
    """
    is_unread = not node.config or bool(node.hold and why_absent(node))
    cannot_start = node.has_no_file and not (node.running or service.record.unfinished)
    return is_unread and bool(node.probe) and not (node.is_held_and_down or cannot_start)


def is_open(service: Service) -> bool:
    """Whether the unfinished run has taken all proofs that let nodes start at its goal, and they still hold."""
    if service.request.procedure.reactivates_bound:
        return service.live
    if not _was_opened(service):
        return service.turns_around or service.is_joined
    # Only a rename depends on what a node did before it was held: it may have used the old namespace.
    held = [node.name for node in service.read if node.is_held_and_down]
    gone = held if service.request.procedure.starts_embedded else []
    return all(side in (HELD, goal_of(service)) for name, side in sides_that_count(service).items() if name not in gone)


def sides_that_count(service: Service) -> dict[str, str]:
    """Return ``sides_now`` without the nodes that have left the inventory, and take no timestamps."""
    listed = (*service.names, *service.absent)
    return {**{name: side for name, side in sides_now(service).items() if name in listed}, **unlisted_sides(service)}


def _was_opened(service: Service) -> bool:
    return service.invalidated and opened_side(service) == goal_of(service)


def opened_side(service: Service) -> str | None:
    """Return the side for which the unfinished run has taken all proofs of a start."""
    return service.noted_sides.get("open") if service.record.unfinished else None


def _relies_on_record(service: Service) -> bool:
    """Whether the run goes on from an earlier one. A repair may lack proofs until it has passed its read back."""
    request, record = service.request, service.record
    needs_all = request.rehearsal or request.puts_back or (record.document.get("repair") and not _was_opened(service))
    return (record.unfinished or service.is_joined) and not needs_all and not check_no_other_procedure(service)


def _stays_on_timelock(service: Service) -> bool:
    """Whether the run only starts or restarts nodes of a migrated service, which all have one counter."""
    request = service.request
    is_migrated = service.invalidated and service.arrival not in (Arrival.NONE, Arrival.PARTIAL)
    return request.procedure.keeps_namespace and not request.puts_back and is_migrated


def why_absent(node: Node) -> Refusal | None:
    """Why no run can work on ``node``, if the cause lies with its host or its disk."""
    if not node.is_absent:
        return None
    unwritable = [problem for problem in node.problems if problem.code == NOT_WRITABLE]
    return node.refusal(unwritable[0]) if unwritable else unread_host(node.name, node.facts)


def unlisted_sides(service: Service) -> dict[str, str]:
    """Return where each node may take timestamps that is on record, and not in the inventory.

    A held one takes none. Nor does an embedded one that a run did not begin with: the store shows its sessions, and
    refuses it once it is invalidated.
    """
    record, listed = service.record, {*service.names, *service.absent}
    if listed.issuperset(service.sides_on_record):
        return {}
    is_begun = service.state.is_migrating and service.live
    return {
        name: side
        for name, side in sides_now(service).items()
        if name not in listed and side != HELD and (side != EMBEDDED or (is_begun and name in record.document["nodes"]))
    }


def accounted_for(service: Service) -> list[str]:
    """The nodes that need no new proof: they are held and gone on record, or can only live at the goal."""
    if not _relies_on_record(service):
        return []
    request, record, sides, goal = service.request, service.record, sides_now(service), goal_of(service)
    # A node on TimeLock beside an active store means that the store has lost its invalidation.
    has_lost = request.procedure.starts_embedded and service.store_state == ACTIVE and not record.client_may_migrate
    return [name for name, side in sides.items() if side == HELD or (side == goal and not has_lost)]


def without_absent(service: Service, course_of: Callable[[Service], Course]) -> tuple[Service, Course]:
    """The service as a run works on it, and the run's course.

    The nodes that no run can work on are left out, if another one can be started without them. An unfinished run
    starts it at its goal, or else where the service was. Otherwise they stay in, and the plan refuses them.
    """
    whole = course_of(service)
    absent = {**_unfit(service, whole), **{node.name: why for node in service.nodes if (why := why_absent(node))}}
    rest = replace(
        service, nodes=tuple(node for node in service.nodes if node.name not in absent), absent=tuple(absent)
    )
    if not (absent and rest.nodes and service.store_state):
        return service, whole
    down, goal = [node.name for node in rest.nodes if not node.serves], goal_of(service)
    # Unless a run has ended from this bound, an absent node may have a block of the store still.
    has_arrived = _stays_on_timelock(service) and service.handover is Handover.FINISHED
    if has_arrived and down and {sides_now(service)[name] for name in absent} <= {HELD, goal}:
        # No node that serves is stopped while another one is missing.
        course = course_of(rest)
        stop = tuple(name for name in course.stop if name in down)
        return rest, replace(course, stop=stop, turns=(down,), left_out=absent)
    goes_on = (service.record.unfinished or service.is_joined) and not check_no_other_procedure(service)
    if goes_on and not service.request.procedure.keeps_namespace:
        course, sides = course_of(rest), sides_that_count(service)
        goes_forward = course.todo in MOVES and not service.request.puts_back
        if goes_forward and _can_go_on(service, rest, {**absent, **course.left_out}):
            return rest, replace(course, left_out={**absent, **course.left_out})
        held = tuple(node.name for node in rest.nodes if node.mode == HELD)
        # A node that has lost its hold may be started by hand once a run has corrected the record.
        has_held = held or any(service.sides_on_record.get(name) == HELD for name in rest.names)
        if course.todo in MOVES and has_held and _can_go_back(rest, sides):
            return rest, replace(course, stop=held, watched=(), turns=(), left_out=absent, only_back=True)
    return service, whole


def _unfit(service: Service, course: Course) -> dict[str, Refusal]:
    """The nodes that are down and need no new proof, and that the plan would refuse for a cause of their own."""
    proved = service.names if _stays_on_timelock(service) else accounted_for(service)
    found = {}
    for node in service.nodes:
        is_down = node.is_held_and_down if node.hold else node.is_down and not node.running
        if node.name in proved and is_down:
            alone = replace(service, nodes=(node,))
            findings = (*check_nodes_ready(alone, course, True), *check_nodes_reach_timelock(alone, course))
            if refusal := next((one for one in findings if isinstance(one, Refusal)), None):
                found[node.name] = refusal
    return found


def _can_go_on(service: Service, rest: Service, left_out: Mapping[str, Refusal]) -> bool:
    goal, known = goal_of(service), accounted_for(service)
    # A rename must then see the old namespace unused, which takes the end of every session.
    has_session = any(node.running for node in service.nodes if node.name in rest.absent)
    if service.request.procedure.enters_new_namespace and has_session and not is_open(service):
        return False
    # The run holds each node that it reaches, and proves it gone.
    nodes = {node.name: Standing(serves=node.serves and side_of(node) == goal) for node in rest.nodes}
    for name, why in left_out.items():
        nodes[name] = Standing(UNKNOWN if name in rest.absent and name not in known else HELD, fault=why.found)
    return bool(decide_starts(goal, nodes, quorum=quorum_to_go_on(rest)).now)


def _can_go_back(rest: Service, sides: Mapping[str, str]) -> bool:
    """Whether the held nodes may start as they were before the unfinished run."""
    origin = origin_of(rest) if rest.record.began == rest.request.direction else None
    nodes = {name: Standing(side, fault=name if name in rest.absent else None) for name, side in sides.items()}
    # The record may not know a held node by its present name. The run proves that one gone.
    stopped = [node.name for node in rest.read if node.mode == HELD and node.is_down and not node.running]
    nodes.update({name: Standing() for name in stopped if sides[name] == UNKNOWN})
    return all(side_of(node) == origin for node in rest.read) and bool(decide_starts(origin, nodes).now)


def quorum_to_go_on(service: Service) -> int:
    """How many nodes it takes for a rollback to make the bound live: fewer would elect no leader."""
    return service.quorum if service.request.procedure.reactivates_bound and not service.live else 1
