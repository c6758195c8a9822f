# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the command that a service needs next, by asking the planner whether it would accept that command."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ..bound import ACTIVE, LARGEST_BOUND
from ..findings import Finding
from ..printable import limit_to
from .checks.node_checks import DOWN
from .checks.record_checks import refuse_locked
from .confirmation import confirmed_on_record, unproved_nodes, with_confirmed
from .course import MOVES, NEW_LIST, RENAME, REVERSE, ROLLING
from .facts import Service
from .nodes import EMBEDDED_MODES, HELD, Node
from .service import plan_service
from .service_plan import ServicePlan
from .service_state import ServiceState
from .sides import origin_of, side_of, sides_that_count
from .ways_out import ABORT, RESUME, Choice, asking, choose, number_to_vouch_for, timelock_is_away

MIGRATE_ALL = "migrate.yml"
"""The next command of a service that no run has begun with. It is the same for the whole fleet."""

NUMBER = "NUMBER"
"""Stands in a command for the number that only the operator can name for a lost TimeLock."""
CONFIRMED_DOWN = "timelock_confirmed_down"
_OF_ONE_NODE = ("node-unreachable", "config-not-writable", "proof-missing", "inventory-changed", DOWN)
"""The codes that say nothing against the store, or against the other nodes."""


class Next(NamedTuple):
    """The way out of a service's state. Each command is a playbook with its options."""

    do: str | None = None
    """What finishes the unfinished run, starts the nodes that are down, or migrates the service."""
    refusals: Sequence[Mapping[str, Any]] = ()
    """What must be fixed before the plan accepts ``do``."""
    otherwise: str | None = None
    """What the plan accepts now: it takes the service back, or goes on with nodes that are confirmed to be down."""
    again: str | None = None
    """What the last run has tried in vain, if the service needs nothing."""
    start: Sequence[str] = ()
    """The nodes to start by hand: they have the right file, and no run would start them."""
    stay_held: Sequence[Mapping[str, Any]] = ()
    """Why ``do`` would not start some of the nodes that it reaches."""


class Call(NamedTuple):
    """A playbook with its options, and what it asks of the planner."""

    do: str
    choice: Choice


def next_command(service: Service, plan: ServicePlan, found: Sequence[Finding]) -> Next:
    """``plan`` is the one for the service's own request, and ``found`` is what the inventory's checks have found."""

    def planned(call: Call) -> ServicePlan:
        asked = asking(service, call.choice)
        return plan if asked.request == service.request else plan_service(asked, found)

    def accepted(calls: Iterator[Call | None]) -> str | None:
        return next((call.do for call in calls if call and planned(call).todo in MOVES), None)

    if service.store_state is None:
        is_held = any(node.mode == HELD for node in service.nodes)
        return Next(_for(service, f"{RESUME}.yml") if is_held else None, plan.refusals)
    if service.holder and service.request.holder_lives(service.holder):
        return Next(refusals=[refuse_locked(service, service.holder).result()])
    wanted = _wanted(service)
    if wanted is None:
        return Next(again=accepted(_given_up(service)))
    onward = planned(wanted)
    refusals = onward.refusals or _reasons_for_no_start(service, onward)
    waits_for_node = bool(refusals) and all(refusal["code"] in _OF_ONE_NODE for refusal in refusals)
    starts_no_more = waits_for_node or (not refusals and (wanted.choice.puts_back or wanted.choice.rehearsal))
    left = _left_stopped(service) if starts_no_more else []
    # If one of them needs a start by hand, all get one: its start may fail, and must keep no other down.
    by_hand = [node.name for node in left] if refusals or not all(node.is_put_back_to_run for node in left) else []
    if (stopped := _only_stopped(service, refusals) or by_hand) and not service.has_rival_nodes:
        return Next(start=stopped)
    others = _fallbacks(service, wanted, is_stuck=bool(refusals) or service.is_down)
    otherwise = accepted(call for call in others if call and call.choice != wanted.choice)
    otherwise = otherwise or (_on_confirmation(service, found) if refusals else None)
    stay_held = [why for name, why in onward.nodes_left_out.items() if name not in onward.absent]
    return Next(wanted.do, refusals, otherwise, stay_held=stay_held or ())


def _reasons_for_no_start(service: Service, plan: ServicePlan) -> list[Mapping[str, Any]]:
    """Return why the nodes are left out, if the ``plan`` leaves out all that do not serve."""
    starts_one = any(not node.serves and node.name not in plan.nodes_left_out for node in service.nodes)
    return [] if starts_one else list(plan.nodes_left_out.values())


def _on_confirmation(service: Service, found: Sequence[Finding]) -> str | None:
    """Return the command that the plan accepts if the operator confirms nodes to be down. It names none needlessly."""

    def accepted(names: list[str]) -> str | None:
        confirmed = with_confirmed(service, names)
        calls = [_wanted(confirmed), _way_out(confirmed, ABORT)] if confirmed is not service else []
        plans = ((call.do, plan_service(asking(confirmed, call.choice), found)) for call in calls if call)
        return next((do for do, plan in plans if plan.todo in MOVES), None)

    names = [name for name in unproved_nodes(service) if name not in service.confirmed_down]
    command = accepted(names) if names else None
    # An absent node that the record accounts for still counts for a quorum, and a confirmed one does not.
    for name in list(names):
        fewer = [other for other in names if other != name]
        if fewer and (shorter := accepted(fewer)):
            names, command = fewer, shorter
    return command


def _wanted(service: Service) -> Call | None:
    record = service.record
    resume = _way_out(service, ABORT if record.is_being_put_back else RESUME)
    if record.unfinished:
        repairs = bool(service.needed_repair)
        return resume or Call(_for(service, "repair.yml" if repairs else "migrate.yml"), Choice(repair=repairs))
    if resume:
        may_be_down = any(node.is_down or node.mode == HELD or node.is_absent for node in service.nodes)
        return resume if may_be_down else None
    if record.rehearsal and service.store_state == ACTIVE and _has_failed(service):
        rolling = f"-e timelock_rehearse_rolling={str(record.rehearsal == ROLLING).lower()}"
        return Call(f"{_for(service, 'rehearse.yml')} {rolling}", Choice(rehearsal=record.rehearsal))
    if service.state is ServiceState.NEEDS_REPAIR:
        return Call(_for(service, "repair.yml") if service.confirmed_down else "repair.yml", Choice(repair=True))
    # The command for the whole fleet keeps the --limit of this call, which may have left a node out.
    is_whole = all(node.facts for node in service.nodes) and not (service.confirmed_down or service.nodes_with_old_file)
    do = MIGRATE_ALL if is_whole else _for(service, MIGRATE_ALL)
    return None if service.has_arrived or service.request.is_new else Call(do, Choice())


def _has_failed(service: Service) -> bool:
    """Whether the last run has put the service back, and nobody had asked for that."""
    return service.record.was_put_back and not service.record.document.get("aborted")


def _given_up(service: Service) -> Iterator[Call | None]:
    """The procedure that the last run began with a migrated service, if that is where it was before."""
    record, resume = service.record, _way_out(service, RESUME)
    if resume and not resume.choice.starts_only:
        yield resume
    elif record.document.get("new_list"):
        yield Call(_for(service, "server_list.yml"), Choice(NEW_LIST))
    elif record.document.get("renames_back"):
        yield _rename(service, record.document.get("renamed_from"))
    elif _has_failed(service) and record.procedure.leaves_namespace:
        is_rename = record.procedure.enters_new_namespace
        yield _rename(service, record.document.get("rename_to")) if is_rename else _rollback(service)


def _fallbacks(service: Service, wanted: Call, is_stuck: bool) -> Iterator[Call | None]:
    """The other ways to bring the service up, with the strongest proof first."""
    yield _way_out(service, ABORT)
    if not is_stuck:
        return
    yield _rollback(service)
    # A TimeLock that only the controller does not reach is not lost.
    is_used = any(node.runs_on_timelock and node.healthy for node in service.nodes)
    if wanted.choice.highest_issued is None and timelock_is_away(service) and not is_used:
        yield _rollback(service, "")
        yield _rollback(service, NUMBER)


def _only_stopped(service: Service, refusals: Sequence[Mapping[str, Any]]) -> list[str]:
    """The stopped nodes of an embedded service, if the plan objects to nothing else."""
    is_embedded = service.store_state == ACTIVE and all(node.mode in EMBEDDED_MODES for node in service.nodes)
    if not is_embedded or {refusal["code"] for refusal in refusals} != {DOWN}:
        return []
    return [node.name for node in service.nodes if not node.running]


def _left_stopped(service: Service) -> list[Node]:
    """Return the nodes that are down, and may start where the service was. A run puts back only those that ran."""
    origin, fence = origin_of(service), service.store.get("fence") or {}
    is_fenced = (login := fence.get("state")) and not login["enabled"]
    is_shut_out = is_fenced and any(node.config["login"] == fence["old"] for node in service.read)
    # A node that has joined since the run began is in nobody's way, if the service serves where it was.
    is_there = any(node.serves and side_of(node) == origin for node in service.read)
    joined = [node.name for node in service.nodes if node.is_absent and node.name not in service.sides_on_record]
    sides = {side for name, side in sides_that_count(service).items() if not (is_there and name in joined)}
    if origin is None or is_shut_out or service.holder or sides - {origin, HELD}:
        return []
    present = [node for node in service.nodes if not node.is_absent]
    if any(node.hold or service.sides_on_record.get(node.name, origin) != origin for node in present):
        return []
    return [node for node in present if not node.running]


def _way_out(service: Service, way_out: str) -> Call | None:
    named = number_to_vouch_for(service)
    choice = choose(way_out, service, named)
    return Call(_for(service, f"{way_out}.yml") + as_lost(named), choice) if choice else None


def as_lost(named: str | None) -> str:
    """The options that say that TimeLock is lost, unless ``named`` is None."""
    number = f" -e timelock_highest_issued={shlex.quote(named)}" if named else ""
    return "" if named is None else f" -e timelock_lost=true{number}"


def _rollback(service: Service, named: str | None = None) -> Call | None:
    """``named`` is given for a TimeLock that is lost: NUMBER, or empty where the record has what is needed."""
    lost = as_lost(named)
    highest = str(LARGEST_BOUND) if named else named
    if not service.record.unfinished or service.state is ServiceState.JOINING:
        return Call(_for(service, "reverse.yml") + lost, Choice(REVERSE, highest_issued=highest))
    way_out = RESUME if service.state is ServiceState.ROLLING_BACK and not service.record.is_being_put_back else ABORT
    choice = choose(way_out, service, highest)
    if choice is None or not choice.procedure.reactivates_bound:
        return None
    return Call(_for(service, f"{way_out}.yml") + lost, choice)


def _rename(service: Service, namespace: str | None) -> Call:
    playbook = shlex.join(["rename_namespace.yml", "-e", f"timelock_rename_to={namespace}"])
    return Call(_for(service, playbook), Choice(RENAME, rename_to=namespace))


def _for(service: Service, playbook: str) -> str:
    named = [name for name in service.confirmed_down if name not in confirmed_on_record(service)]
    option = f" -e {shlex.quote(CONFIRMED_DOWN + '=' + ','.join(named))}" if named else ""
    return f"{playbook} {limit_to([service.request.limit])}{option}{service.request.task_file_options}"
