# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the action plan of the repairs that timelock_repair_action asks for."""

from __future__ import annotations

from ...bound import out_of_range, parse_number
from ...findings import build_accepted_risk_note, build_note
from ...gate.numbers import covers
from ...gate.restores import find_sign_of_restore
from ...gate.starts import check_one_source
from ...refusal import Refusal
from ...sources import EMBEDDED, format_timelock_source, list_namespaces
from ...stores.clients.sessions import NODES
from ...stores.record import RecordedRunState
from .. import restored_backup as backup
from ..action_plan import (
    ACCEPT,
    FAST_FORWARD,
    INVALIDATE,
    LEFT_ALONE,
    MIGRATE,
    MIGRATED,
    OPEN,
    RAISE,
    RAISE_BOUND,
    REPAIR_ONLINE,
    REPAIRS,
    WAS_RESTORED,
    ActionPlan,
)
from ..checks import configuration_checks, election_checks, jumps, record_checks, second_service, store_checks
from ..checks.closed_store import find_unrecorded_invalidation
from ..checks.manual_migration import CONFIRM_ADVICE, refuse_nodes_never_seen_running
from ..checks.store_in_use import check_store_is_in_use
from ..checks.timestamp_source_checks import RESTART_ADVICE
from ..copied_store import may_have_record_of_original
from ..facts import Findings, ServiceFacts
from ..namespace_owner import has_left_namespace_before, is_on_own_namespace, refuse_namespace_of_another
from ..service_plan import ServicePlan
from ..sessions.visibility import check_sessions_visible, list_nodes_seen_with_session
from ..store_snapshot import is_locked_out

UNSUITABLE = "repair-unsuitable"
_NAME_NUMBER = (
    "Set timelock_highest_issued to a number that no timestamp exceeds: see 'A safe number' in the manual."
    f" {jumps.BOTH_SIDES}"
)
_NO_NAMESPACE: RecordedRunState = {"namespace": "", "servers": [], "renamed_from": None, "rename_to": None}


def _get_named_number(service: ServiceFacts) -> int:
    """Return timelock_highest_issued; 0 if it is not set, or is no number."""
    try:
        return parse_number(service.request.highest_issued or "", "")
    except ValueError:
        return 0


def _is_needed(service: ServiceFacts) -> bool:
    named, store = _get_named_number(service), service.store_reading
    return {
        RAISE: backup.is_bound_too_low(service) or store.number <= named or not store.is_live,
        INVALIDATE: backup.lacks_invalidation(service),
        FAST_FORWARD: backup.is_timelock_behind(service, named),
        OPEN: store.is_closed,
        ACCEPT: bool(find_unrecorded_invalidation(service)) or backup.has_move_to_record(service),
    }[str(service.request.repair_action)]


def _records_move(service: ServiceFacts) -> bool:
    return service.request.repair_action == ACCEPT and backup.has_move_to_record(service)


def plan_actions(service: ServiceFacts) -> ActionPlan:
    """Only a raise stops the nodes: one that ran on would keep its old block of timestamps."""
    is_needed = service.store_state is not None and _is_needed(service)
    stop = tuple(service.node_names) if is_needed and service.request.repair_action == RAISE else ()
    todo = RAISE_BOUND if stop else REPAIR_ONLINE if is_needed else LEFT_ALONE
    watched = tuple(node.name for node in service.nodes if node.name in stop and node.serves)
    return ActionPlan(todo=todo, stop=stop, watched=watched, changes_store=is_needed, held=True, down=True)


def needs_number(service: ServiceFacts) -> bool:
    """Return whether the repair rests on the operator's number, since nothing that can be read gives one."""
    is_undated = service.store.get("punches", {}).get("unread") and not _has_node_on_timelock(service)
    is_unknown = bool(is_undated) or not backup.can_read_highest(service)
    return service.request.repair_action in (RAISE, INVALIDATE, FAST_FORWARD) and is_unknown


def _has_node_on_timelock(service: ServiceFacts) -> bool:
    return any(node.timelock_use.is_proved for node in service.nodes)


def _choose_number(service: ServiceFacts) -> int:
    """Return the number to go above. A namespace on which nodes serve is above all, and stays where it is."""
    if service.request.repair_action == ACCEPT or _has_node_on_timelock(service):
        return service.store_reading.highest + 1
    return backup.find_safe_number(service, _get_named_number(service))


def _explain_why_unsuitable(service: ServiceFacts) -> str | None:
    action, due = service.request.repair_action, backup.choose_repair(service)
    if action in (RAISE, OPEN) and not backup.is_embedded(service):
        return "a node has a file for TimeLock"
    if action in (RAISE, OPEN) and list_namespaces(service.sources.used):
        return "it has moved to TimeLock, and only a rollback takes it back"
    is_for_timelock = action == INVALIDATE or (action == ACCEPT and service.is_bound_invalidated)
    if is_for_timelock and not service.all_configs_use_timelock:
        return "not every node has a file for TimeLock"
    if action == FAST_FORWARD and not service.is_bound_invalidated:
        return "its store is not invalidated"
    if action in (INVALIDATE, OPEN, ACCEPT) and backup.has_run_to_finish(service):
        return "a run is unfinished"
    if action == INVALIDATE != due and service.store_reading.is_closed:
        return "a run has closed its store, and only a migration takes it to TimeLock"
    if due not in (None, ACCEPT, action) and action != RAISE:
        return f"the repair that it needs is to {REPAIRS[str(due)]}"
    if action == ACCEPT and not _is_needed(service) and find_sign_of_restore(service.store_reading, service.readings):
        return "its store may be from a backup, and no node is seen to work on it"
    is_mixed = backup.count_lost_runs(service) and action == FAST_FORWARD and not service.all_configs_use_timelock
    return "its store is an older copy, and not every node has a file for TimeLock" if is_mixed else None


def _check_number(service: ServiceFacts) -> Findings:
    named, highest = _get_named_number(service), service.store_reading.highest
    if needs_number(service) and not covers(named, max(highest, 1)):
        found = (
            f"Neither the store nor TimeLock shows the highest timestamp of {service.name}. It is at least {highest}."
        )
        return [Refusal("proof-missing", found, _NAME_NUMBER)]
    if problem := out_of_range(_choose_number(service) + 1):
        return [Refusal("bound-out-of-range", problem, _NAME_NUMBER)]
    vouched = build_accepted_risk_note("timelock_highest_issued", f"no timestamp has exceeded {named}")
    return [*([vouched] if needs_number(service) else []), *_check_jump(service)]


def _check_jump(service: ServiceFacts) -> Findings:
    if service.request.repair_action == ACCEPT or _has_node_on_timelock(service):
        return []  # The namespace stays where it is, whatever number is named.
    return jumps.check_jump(service, _choose_number(service), _get_named_number(service))


def _check_raise(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    seen = list_nodes_seen_with_session(service)
    unseen = [node.name for node in service.nodes if not (node.running or (node.was_seen and node.name in seen))]
    return [
        *refuse_nodes_never_seen_running(service, unseen),
        *check_sessions_visible(service, action_plan),
        *election_checks.check_restore_has_one_election(service, action_plan),
        *second_service.check_no_second_timestamp_service(service, action_plan),
    ]


def _check_running_nodes(service: ServiceFacts) -> Findings:
    """Refuse to repair a namespace or its store under a node whose timestamps may be going back."""
    running = ", ".join(node.name for node in service.nodes if node.running)
    if stale := ", ".join(node.name for node in service.nodes if node.timelock_use.may_use_former_file):
        return [Refusal("node-on-old-service", f"{stale} started before its file for TimeLock.", RESTART_ADVICE)]
    if running and (backup.is_timelock_behind(service, _get_named_number(service)) or needs_number(service)):
        do = "Stop every node now. If one has served since, see 'Timestamps went back' in the manual before a repair."
        return [Refusal("timelock-behind-backup", f"{running} runs, and TimeLock may repeat timestamps.", do)]
    if not service.store_reading.is_closed:
        return []
    if running:
        return [Refusal("kvs-session-open", f"The store is closed, and {running} runs.", "Stop every node first.")]
    found = "The store is closed, and without cassandra_nodes nobody sees whether an embedded client uses it."
    blind = Refusal("proof-missing", found, f"Check that no client is connected. Then {CONFIRM_ADVICE}")
    return [service.request.refuse_unless_accepted(blind)] if service.store["view"]["kind"] == NODES else []


def _check_namespace_is_own(service: ServiceFacts) -> Findings:
    """Refuse to move or to record a namespace that may be another installation's."""
    action = service.request.repair_action
    if action in (RAISE, OPEN):
        return []  # These move no counter, and a raise records only a namespace that is known to be the service's.
    if service.namespace not in service.timelock.namespaces:
        return []  # Nobody has it yet.
    if is_on_own_namespace(service):
        return []
    if _records_move(service):
        return []  # The nodes serve on it, and no refusal takes it from them.
    # A fast-forward records no namespace. And the original's would be above every timestamp in a copy of its store.
    if action == FAST_FORWARD and backup.is_timelock_behind(service) and not may_have_record_of_original(service):
        return []
    return [refuse_namespace_of_another(service)]


def _check_nodes_on_record(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    source = EMBEDDED if backup.is_embedded(service) else format_timelock_source(service.namespace)
    sources = service.foresee_stop(action_plan.stop)
    elsewhere = (sources if source == EMBEDDED else sources._replace(retired=())).find_elsewhere(source)
    if unlisted := ", ".join(name for name in elsewhere if name not in service.readings):
        return [Refusal("inventory-changed", f"The service's group lacks a recorded node: {unlisted}.")]
    return [*filter(None, [check_one_source(elsewhere)])]


def _may_record_lack_rename(service: ServiceFacts) -> bool:
    """Return whether a restore may have undone a rename, so that the files rightly name another namespace."""
    if backup.count_lost_runs(service):
        return True
    # The lock of a raise that has died hides the lost runs. But the number that it has recorded allows for them.
    continues_raise = service.request.repair_action == RAISE and service.record.has_unfinished_run
    return continues_raise and backup.has_number_of_repair(service)


def check_repair(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return why the repair is refused, or else a note on what it does."""
    action, store = str(service.request.repair_action), service.store
    if service.store_state is None or not service.all_nodes_readable:
        return []
    if service.request.highest_issued and not _get_named_number(service):
        return [Refusal(UNSUITABLE, "timelock_highest_issued is not a positive number of 64 bits.", _NAME_NUMBER)]
    if (code := store["code"]) and not store["empty_table"]:
        return [Refusal(code, store["reason"])]
    if why := _explain_why_unsuitable(service):
        return [Refusal(UNSUITABLE, f"The run does not {REPAIRS[action]} for {service.name}: {why}.")]
    if action == ACCEPT and service.is_bound_live and action_plan.todo != LEFT_ALONE:
        # The move of an embedded service's database needs no number, and so no TimeLock.
        return [*_check_nodes_on_record(service, action_plan), build_note(f"the repair is to {REPAIRS[action]}")]
    fresh = service.timelock.fresh.get(service.namespace)
    unread = [*service.timelock.refusals, *([fresh] if isinstance(fresh, Refusal) else [])]
    if unread and not (action == RAISE and _get_named_number(service)):
        return [*unread]
    if action_plan.todo == LEFT_ALONE:
        return [build_note(f"nothing that the run has read shows a need to {REPAIRS[action]}")]
    findings = _check_namespace_is_own(service)
    if action != FAST_FORWARD:
        findings += _check_nodes_on_record(service, action_plan)
    if not _may_record_lack_rename(service):
        findings += configuration_checks.check_namespace_matches_record(service, action_plan)
    if action != OPEN:
        findings += _check_raise(service, action_plan) if action == RAISE else _check_running_nodes(service)
        findings += _check_number(service)
    above = "" if action in (OPEN, ACCEPT) else f". Later timestamps will be above {_choose_number(service)}"
    return [*findings, build_note(f"the repair is to {REPAIRS[action]}{above}")]


def _claim_namespace(service: ServiceFacts) -> RecordedRunState:
    """Return what a repair records of the namespace, if it makes the record this installation's."""
    claim: RecordedRunState = {"namespace": str(service.namespace), "servers": list(service.request.servers)}
    if service.request.repair_action != RAISE:
        return claim  # The nodes are on it, and _check_namespace_is_own has passed.
    if service.fresh_timestamp and has_left_namespace_before(service):
        return claim  # The repair's number is above its counter, and the service may migrate to it again.
    if may_have_record_of_original(service):
        # The raise makes the record this installation's, so the original's namespace must not stay in it.
        return _NO_NAMESPACE
    return {}


def _build_intent(service: ServiceFacts, plan: ServicePlan) -> RecordedRunState:
    """Return what the repair records with its lock. If it dies, no later run starts a node below its number."""
    action = service.request.repair_action
    if action == ACCEPT and service.is_bound_live:
        # This makes the record this installation's, so an original's namespace must not stay in it.
        return {"identity": plan.identity, **(_NO_NAMESPACE if may_have_record_of_original(service) else {})}
    intent: RecordedRunState = {} if action == OPEN else {"numbers": {"repair": str(_choose_number(service))}}
    if action in (OPEN, FAST_FORWARD):
        return intent
    intent.update(_claim_namespace(service))
    if skipped := service.record.skipped_ranges:
        intent["skipped"] = skipped  # That of the last rollback is known only by its outcome, which this replaces.
    if action == RAISE:  # Both resume and abort then restore the nodes, as after any run that has only stopped them.
        intent["closed"] = service.store_reading.is_closed
    return {
        **intent, "service": service.name, "nodes": plan.nodes, "identity": plan.identity, "direction": MIGRATE,
        "unfinished": action == RAISE, "aborted": action == RAISE, "own_migration": False, "repair": None,
        "rehearsal": None, "renames_back": False, "sessions_seen": plan.sessions_seen,
        "outcome": WAS_RESTORED if action == RAISE else MIGRATED,
    }  # fmt: skip


def complete_plan(plan: ServicePlan, service: ServiceFacts) -> ServicePlan:
    """Return the ``plan`` with the fields of a repair, which gives no node another file and puts up no fence."""
    lifts_fence = is_locked_out(service.store, service.config.get("login"))
    return plan._replace(
        repair_action=service.request.repair_action,
        repair_intent=_build_intent(service, plan),
        fence=service.record.document.get("fence") if lifts_fence else None,
        diffs={}, corrected=[], accounted_for=[], repairing=None, has_left_source=False, is_open=False,
    )  # fmt: skip


CHECKS = (
    store_checks.check_store_was_read,
    check_repair,
    check_store_is_in_use,
    configuration_checks.check_node_configs_agree,
    configuration_checks.check_same_timelock,
    store_checks.check_login_rights,
    store_checks.check_replication,
    record_checks.check_service_not_locked,
)
