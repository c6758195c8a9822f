# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the course of the way back from TimeLock to embedded timestamps."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from ... import sentences
from ...bound import ACTIVE, out_of_range, parse_number
from ...client_config.reversal import refuse_new_login
from ...client_config.versions import parse_version
from ...findings import PROOF_BASIS, build_accepted_risk_note, build_note
from ...gate.numbers import is_above, list_not_below
from ...readings import KnownNumbers
from ...refusal import Refusal
from ...stores.clients.sessions import list_gaps
from ...voters import Voter
from ..action_plan import NOTHING, ROLL_BACK, ROLLED_BACK, ActionPlan
from ..checks import (
    election_checks,
    fence,
    jumps,
    rejoining,
    store_checks,
    timelock_checks,
    timestamp_source_checks,
    wall_clock_checks,
)
from ..checks.first_start import has_served_on_timelock
from ..checks.store_in_use import check_store_is_in_use
from ..checks.timelock_checks import find_proven_highest_timestamp
from ..facts import Findings, ServiceFacts
from ..namespace_owner import has_left_namespace_before, refuse_namespace_of_another
from ..nodes import HELD, TIMELOCK, Node
from ..service_plan import ServicePlan
from ..service_state import ServiceState
from ..sessions import visibility as session_visibility
from .migrate import NODE_CHECKS, RECORD_CHECKS

ONE_NODE_ONLY = (0, 910, 0)
"""From this version on, a client refuses a leader block with more than one node (release notes 0.910.0)."""


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """A service that is on TimeLock goes back. Only held nodes are stopped once one serves on the live bound.

    Until then all nodes are stopped: a configured node may have been started, and must be proved gone again. This also
    applies if the bound has to be raised before any node starts.
    """
    going_on, running = service.state is ServiceState.ROLLING_BACK, any(node.running for node in service.nodes)
    all_stop = not service.is_bound_live or (going_on and not running)
    held = [node.name for node in service.nodes if going_on and node.mode == HELD]
    resuming, lost = service.record.has_unfinished_run, service.request.rolls_back_without_timelock
    # The start of these nodes on TimeLock may hang. The probes saw them before the unfinished run stopped them.
    seen = service.record.document.get("sessions_seen", []) if resuming else []
    stop = tuple(service.node_names if all_stop else held)
    outside = _outside_election(service, stop)
    return ActionPlan(
        todo=NOTHING if is_back(service) else ROLL_BACK,
        stop=stop,
        watched=()
        if service.is_bound_live
        else tuple(name for name in service.timelock_node_names if name not in seen),
        changes_store=not is_back(service),
        held=resuming or lost,
        down=resuming or lost,
        left_out={**_to_stay_held(service, outside), **outside},
    )


def _count_nodes(service: ServiceFacts) -> int:
    """Return how many nodes may come to run with an embedded file, in the inventory or not."""
    return service.replica_count + len(service.awaited_node_names) + len(election_checks.list_unlisted(service))


def _without_former_file(service: ServiceFacts) -> list[str]:
    """Several nodes need a leader block, which only the file from before the migration has."""
    several = service.readable_nodes if _count_nodes(service) > 1 else []
    return [node.name for node in several if node.own_mode == TIMELOCK and not node.config["former"]]


def _list_nodes_with_embedded_file(service: ServiceFacts) -> list[Node]:
    """Return the nodes that have an embedded file, or have kept one."""
    lacking = _without_former_file(service)
    return [node for node in service.readable_nodes if node.name not in lacking]


def _to_stay_held(service: ServiceFacts, outside_election: Collection[str]) -> dict[str, Refusal]:
    """The nodes without a former file, if the others can elect a leader or the bound is live already."""
    without_file = set(_without_former_file(service))
    lacking = [node for node in service.nodes if node.name in without_file]
    if not service.is_bound_live and len(service.nodes) - len(lacking) < service.quorum:
        return {}
    models = [node for node in _list_nodes_with_embedded_file(service) if node.name not in outside_election]
    reasons = {}
    for node in lacking:
        steps = rejoining.advise_on_node_held_by_rollback(service, node, models)
        reasons[node.name] = Refusal("config-missing", _NO_COPY.format(node.name), f"{sentences.STAYS_HELD} {steps}")
    return reasons


def _outside_election(service: ServiceFacts, stop: tuple[str, ...]) -> dict[str, Refusal]:
    """Return the nodes that stay held so that one election covers the others, if a refusal would keep all down."""
    has_begun = service.state is ServiceState.ROLLING_BACK
    if not (has_begun or (service.record.has_unfinished_run and not has_served_on_timelock(service))):
        return {}
    voters = election_checks.list_voters_of_rollback(service, _without_former_file(service))
    left_out = election_checks.find_nodes_outside_election(service, voters, stop)
    return left_out if any(voter.name in stop and voter.name not in left_out for voter in voters) else {}


def check_one_election(service: ServiceFacts, course: ActionPlan) -> Findings:
    """Refuse to give nodes their embedded files unless one election covers all that may then run."""
    if course.todo != ROLL_BACK or service.is_restored_by(course):
        return []
    return election_checks.check_rollback_has_one_election(service, course, _list_voters(service, course))


def _list_voters(service: ServiceFacts, course: ActionPlan) -> list[Voter]:
    return election_checks.list_voters_of_rollback(service, {*course.left_out, *_without_former_file(service)})


def is_back(service: ServiceFacts) -> bool:
    """Whether an earlier run has taken the service back, and it still uses embedded timestamps."""
    ended = service.record.outcome == ROLLED_BACK and not service.record.has_unfinished_run
    return ended and service.store_state == ACTIVE and not service.timelock_node_names


def _on_record(service: ServiceFacts) -> str | None:
    """The recorded ``highest_issued`` with which an unfinished way back resumes.

    It is valid only if no node is configured for TimeLock, since such a node could have got higher timestamps.
    """
    return service.recorded_highest_issued if len(service.embedded_node_names) == len(service.nodes) else None


def proved_highest(service: ServiceFacts) -> str | None:
    """A number above all issued timestamps, if no node was ever on TimeLock. The operator then need not give one.

    An unfinished way back may have proved the number already.
    """
    named, before = service.request.highest_issued, _on_record(service)
    if before and service.record.document.get("highest_proved") and named in ("", before):
        return before
    highest = find_proven_highest_timestamp(service) if named == "" else None
    return None if highest is None else str(highest + 1)


def highest_issued(service: ServiceFacts) -> str | None:
    """The number that substitutes for the highest timestamp of a lost TimeLock."""
    named = service.request.highest_issued
    return named if named != "" else proved_highest(service) or _on_record(service) or named


def complete_plan(plan: ServicePlan, service: ServiceFacts, present: ServiceFacts) -> ServicePlan:
    """Return the ``plan`` with the fields that only a rollback has. ``present`` lacks the absent nodes."""
    return plan._replace(
        # This is the number that the checks have accepted, and they see only the nodes that are present.
        highest_issued=highest_issued(present),
        highest_proved=proved_highest(service) is not None,
        # The nodes elect a leader, and any of them may be the one that does not start.
        start_first=service.node_names,
    )


def without_timelock(service: ServiceFacts) -> ServiceFacts:
    """The service as an automatic rollback takes it: without TimeLock, if that fails and no node was on it."""
    is_away = service.request.procedure.reactivates_bound and service.why_timelock_is_away
    if not is_away or find_proven_highest_timestamp(service) is None:
        return service
    return replace(service, request=replace(service.request, highest_issued=""))


def timestamp_source(service: ServiceFacts, course: ActionPlan) -> list:
    """Refusals where the service is not on TimeLock, or some of its nodes are not."""
    if service.store_state is None:
        return []
    going_on = service.state is ServiceState.ROLLING_BACK
    if service.is_bound_invalidated:
        if service.is_restored_by(course):
            return []
        return [*_check_quorum_is_left(service), *_check_former_files(service, course)]
    if service.is_bound_live and service.timelock_node_names:
        return [timestamp_source_checks.refuse_live_bound_with_timelock(service, None if going_on else _AS_STATUS_SAYS)]
    if service.store_state == ACTIVE and service.all_nodes_readable and not (is_back(service) or going_on):
        found = f"The store of {service.name} is active, and no node is on TimeLock."
        do = _GIVE_UP if service.state.is_migrating else None
        return [Refusal("reverse-not-migrated", found, do)]
    return []


def _check_quorum_is_left(service: ServiceFacts) -> Findings:
    """Return a finding if too few nodes are left for the election that their former files describe."""
    count = service.replica_count
    awaited = [] if service.has_node_that_leads_alone else service.awaited_node_names
    majority = (count + len(awaited)) // 2 + 1
    if awaited and count < max(service.quorum, majority):
        # Smaller leader blocks are no way out while these may come back: they would elect a second leader.
        found = f"Without {', '.join(awaited)}, too few nodes of {service.name} are left to elect a leader."
        return [Refusal("node-unreachable", found, sentences.BRING_BACK)]
    if count < service.quorum:
        found = f"an election needs {service.quorum} nodes, and the service has {count}."
        outcome = "After the rollback no node serves until you change the leader blocks"
        return [build_note(f"{found} {outcome}: {sentences.SEE_LEADER_BLOCKS}")]
    return []


def _check_former_files(service: ServiceFacts, course: ActionPlan) -> list[Refusal]:
    """Refuse the nodes of a service with several, if they cannot get a leader block with which they would start."""
    if _count_nodes(service) <= 1:
        return []
    count = service.replica_count
    refusals = []
    without_file = set(_without_former_file(service))
    for node in service.readable_nodes:
        is_needed_without_file = node.name in without_file and node.name not in course.left_out
        if _allows_one_node_only(node) and count > 1:
            found = (
                f"The node {node.name} has AtlasDB {node.config['version']}, which runs only one embedded node. The"
                f" service {service.name} has {count} nodes."
            )
            refusals.append(Refusal(election_checks.ROLLBACK_CODE, found, _advise_on_keeping_one_node(service)))
        elif is_needed_without_file:
            refusals.append(Refusal("config-missing", _NO_COPY.format(node.name), _advise_on_no_copy(service, node)))
    return refusals


def _allows_one_node_only(node: Node) -> bool:
    version = node.config.get("version")
    return bool(version and parse_version(version) >= ONE_NODE_ONLY)


def _choose_node_to_keep(service: ServiceFacts) -> Node:
    """Return the node that is best rolled back alone: one that needs no other's vote, and has its former file."""
    with_file = _list_nodes_with_embedded_file(service)
    return max(service.readable_nodes, key=lambda node: (node.voter.leads_alone, node in with_file))


def _advise_on_keeping_one_node(service: ServiceFacts) -> str:
    """Return how the service gets down to one node with one process."""
    kept = _choose_node_to_keep(service)
    steps = [f"Stay on TimeLock, or roll back {kept.name} alone."]
    if others := [name for name in service.node_names if name != kept.name]:
        steps.append(election_checks.advise_on_leaving(others))
    if kept.replicas > 1:
        steps.append(f"Scale {kept.name} to 1, also in its chart, and keep any autoscaler from raising that.")
    if not kept.voter.leads_alone:
        steps.append(
            f"After the rollback, {kept.name} stays down until its leader block lists no other node:"
            f" {sentences.SEE_LEADER_BLOCKS}."
        )
    return " ".join(steps)


def list_nodes_to_leave(service: ServiceFacts) -> list[str]:
    """Return the nodes that must leave the service, by the advice of a rollback that is refused for having several."""
    if service.replica_count > 1 and any(map(_allows_one_node_only, service.readable_nodes)):
        kept = _choose_node_to_keep(service)
        return [name for name in service.node_names if name != kept.name]
    return election_checks.list_surplus(_list_voters(service, plan_actions(service)))


def _advise_on_no_copy(service: ServiceFacts, node: Node) -> str:
    """Return the steps for a ``node`` without a former file, without which the others cannot roll back."""
    models = _list_nodes_with_embedded_file(service)
    if node.workload:
        # The one to keep is one without a former file. It gets no leader block, and so needs no other's vote.
        lacking = [other for other in service.readable_nodes if other not in models]
        return election_checks.advise_scaling([*lacking, *models]) or sentences.ROLL_BACK_ONE_NODE
    if models:
        return rejoining.advise_on_node_needed_by_rollback(service, node, models)
    return sentences.ROLL_BACK_ONE_NODE


def _logins_that_would_stay(service: ServiceFacts, course: ActionPlan) -> list[Refusal]:
    """Return what a look for the rollback would refuse. The status weighs a rollback without such a look."""
    new = (service.store.get("fence") or {}).get("new")
    nodes = [node for node in service.readable_nodes if node.name not in course.left_out and not node.problems]
    return [
        node.refusal(refuse_new_login(new))
        for node in nodes
        if new and node.own_mode == TIMELOCK and node.config["login"] == new and not node.config["former"]
    ]


def timelock(service: ServiceFacts, _course: ActionPlan) -> list:
    """Refusals if TimeLock's last issued timestamp cannot be determined."""
    # TimeLock's timestamps do not matter for a service that never left its store.
    if service.store_state == ACTIVE and service.state is not ServiceState.ROLLING_BACK:
        return []
    if service.request.rolls_back_without_timelock:
        return _lost(service) if service.store_state else []
    return list(service.timelock.refusals) or (_can_tell(service) if service.store_state else [])


def _can_tell(service: ServiceFacts) -> list:
    """A refusal if TimeLock cannot give the timestamp to continue from."""
    namespace = service.namespace
    if service.record.has_unfinished_run and not service.uses_recorded_timelock_cluster:
        servers = ", ".join(service.record.document.get("servers") or ["no server"])
        return [
            Refusal(
                "config-other-timelock",
                f"The unfinished rollback of {service.name} began with the TimeLock servers {servers}.",
                "The inventory now lists another cluster. Set timelock_server_urls to those servers again.",
            )
        ]
    if namespace not in service.timelock.namespaces:
        found = f"TimeLock has no namespace {namespace}, so the service's highest timestamp is unknown."
        return [Refusal("reverse-timelock-lost", found)]
    if _would_claim_namespace_of_another(service):
        return [refuse_namespace_of_another(service)]
    named, fresh = service.recorded_highest_issued, service.fresh_timestamp
    is_settled = service.is_bound_live or service.record.document.get("highest_proved")
    if named and fresh is not None and not is_above(fresh, int(named)) and not is_settled:
        found = f"TimeLock answers again, but its timestamp {fresh} is not above timelock_highest_issued, {named}."
        return [Refusal("reverse-timelock-lost", found, _BRING_IT_ABOVE)]
    wrong = timelock_checks.check_timelock_ahead_of_store(service)
    if wrong and wrong.code == "timelock-behind-backup":
        return [Refusal("reverse-timelock-lost", wrong.found)]
    return [wrong] if wrong else []


def _would_claim_namespace_of_another(service: ServiceFacts) -> bool:
    """Return whether only the invalidated store links the nodes to their namespace, as in a copy of a migrated one.

    A rollback records the namespace that it leaves as the service's own.
    """
    if service.record.has_unfinished_run or service.absent:
        return False
    return len(service.embedded_node_names) == len(service.nodes) and not has_left_namespace_before(service)


def _lost(service: ServiceFacts) -> list:
    """Check the operator's claim that TimeLock is lost, and the number given instead.

    The claim is refused if TimeLock still issues timestamps for the namespace, since it can then be asked and watched.
    """
    found: list = []
    if service.fresh_timestamp is not None:
        words = f"timelock_lost is set, but TimeLock still issues timestamps of {service.namespace}"
        found.append(Refusal("reverse-timelock-lost", f"{words}: {service.fresh_timestamp}.", _ASK_IT))
    if "view" in service.store and (gaps := list_gaps(service.store["view"])):
        found.append(build_accepted_risk_note("timelock_lost", f"{_NO_CLIENT_LEFT} {' '.join(gaps)}"))
    return found + _number(service)


def _number(service: ServiceFacts) -> list:
    """``highest_issued`` must be a number above every timestamp known to be issued."""
    try:
        number = parse_number(highest_issued(service) or "", "timelock_highest_issued")
    except ValueError as error:
        return [Refusal("reverse-timelock-lost", f"timelock_lost is set, but {error}", _NAME_IT)]
    problem = out_of_range(number)
    if problem:
        return [Refusal("bound-out-of-range", problem, "Correct timelock_highest_issued.")]
    too_high = list_not_below(KnownNumbers.from_result(service.store, service.record.document), number)
    if too_high and not service.is_bound_live:
        above = ", ".join(f"{issued.source} is {issued.number}" for issued in too_high)
        found = f"timelock_highest_issued is {number}, which is too low: {above}."
        return [Refusal("reverse-timelock-lost", found, _NAME_IT)]
    if proved_highest(service):
        known = f"no node has used TimeLock, so the highest timestamp is known: at most {number - 1}"
        return [build_note(f"{known}. No action is needed", PROOF_BASIS)]
    return [build_accepted_risk_note("timelock_lost", f"TimeLock never issued a timestamp above {number}")]


def check_jump(service: ServiceFacts, course: ActionPlan) -> Findings:
    """Return what a far jump of the bound costs, and refuse a number for a lost TimeLock that is far too high."""
    if course.todo != ROLL_BACK or service.store_state is None or service.is_restored_by(course):
        return []
    if not service.request.rolls_back_without_timelock:
        return jumps.check_jump(service, (service.fresh_timestamp or 0) + service.request.reverse_margin)
    try:
        named = parse_number(highest_issued(service) or "", "")
    except ValueError:
        return []  # _number refuses that.
    return [] if out_of_range(named) else jumps.check_jump(service, named + service.request.reverse_margin, named)


_NAME_IT = (
    "Set timelock_highest_issued to a number that no timestamp exceeds: see 'TimeLock is lost' in the manual."
    f" {jumps.BOTH_SIDES}"
)
_NO_CLIENT_LEFT = "no forgotten client waits for TimeLock. It would get old timestamps once a new TimeLock answers."
_ASK_IT = (
    "Leave out timelock_lost. If TimeLock has lost data, fast-forward it above timelock_highest_issued first: see "
    "'TimeLock is lost' in the manual."
)
_BRING_IT_ABOVE = (
    "TimeLock may have lost data. Fast-forward it above that number: see 'TimeLock is lost' in the manual."
)
_AS_STATUS_SAYS = "Do not roll back yet: the store may be outdated. First fix what the status reports."
_GIVE_UP = "The service's migration is unfinished. Finish that first, or abort it."
_NO_COPY = "There is no copy of the configuration file that the node {} had before it was switched to TimeLock."

CHECKS = (
    *NODE_CHECKS,
    check_store_is_in_use,
    session_visibility.check_sessions_visible,
    *store_checks.COMMON_STORE_CHECKS,
    wall_clock_checks.check_nodes_write_to_store,
    wall_clock_checks.note_timelock_clock_skew,
    *RECORD_CHECKS,
    timestamp_source,
    _logins_that_would_stay,
    check_one_election,
    election_checks.check_nodes_can_elect,
    timelock,
    check_jump,
    fence.lets_the_old_login_in,
)
