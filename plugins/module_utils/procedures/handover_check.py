# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_check: the checks of the steps, by name and with a module's options."""

from __future__ import annotations

from typing import Any

from ..bound import ACTIVE, another_number
from ..gate.numbers import require_above_bound
from ..gate.proof_rules import Proofs, require_offline
from ..gate.starts import check_source_in_use, require_above
from ..planning.checks.client_migration import require_done, require_told, said_since
from ..planning.procedure import MIGRATION, get_procedure
from ..planning.service_plan import ServicePlan
from ..planning.service_state import MISPLACED_BACKUP_CODE
from ..proofs import ONE_RUN, Guard, stamp_now
from ..readings import StoreReading
from ..refusal import Refusal
from ..run.operation import Caller, Result, operation
from ..sources import EMBEDDED, HELD, Sources, format_timelock_source
from ..timelock.cluster import require_namespace_idle
from ..timelock.servers import in_order
from .checks import migration, rollback
from .failure import decision, messages
from .node_progress import was_task_sent
from .results import LockResult


def _fresh(params: dict) -> int:
    return int(params["fresh_timestamp"])


def _nodes(_plan: ServicePlan, params: dict) -> dict:
    proofs = migration.require_node_success_proofs(params["nodes"], params["results"])
    migration.require_namespace_used(next(iter(params["nodes"]), ""), params["moved"], params["later"])
    return {"proofs": proofs}


def _uses_bound(plan: ServicePlan, params: dict) -> dict:
    found = _nodes(plan, params)
    if params["store"] is not None:
        rollback.require_use(params["nodes"][0], params["store"], int(params["expected"]["bound"]))
    return found


def _bound(plan: ServicePlan, params: dict) -> dict:
    ts = migration.verify_handover_bound(plan, params["store"], _fresh(params) if params["fresh_timestamp"] else None)
    return {"ts": str(ts), "ts_above": str(ts + 1)}


def _prove_start(plan: ServicePlan, params: dict, is_offline: bool, ts: int) -> dict:
    """Return the ``handover`` with which a node may start: the plan's namespace is above ``ts``, and nodes are offline.

    Without ``is_offline`` an earlier run has used those proofs, and nodes may serve since. The roles ask the gate.
    """
    store, guard = StoreReading.from_result(params["store"]), Guard(params["run_id"], params["epoch"])
    given = params["proofs"], params["timelock_proof"], params["accept_unproven"], params["max_proof_age"]
    proofs = Proofs(plan.nodes, *given, stamp_now())
    if proofs.find_guard() != guard:
        found = f"Run {guard.run_id} (epoch {guard.epoch}) was given another run's checks of TimeLock and the nodes."
        raise Refusal("operator-lock-lost", found, ONE_RUN)
    if is_offline:
        require_offline(proofs, store)
    require_above(proofs, store, format_timelock_source(plan.namespace), ts)
    handover = {**vars(guard), "namespace": plan.namespace, "ts": str(ts)}
    return {"handover": handover, "accepted_unproven": proofs.accept_unproven if is_offline else None}


def _may_migrate_itself(plan: ServicePlan, params: dict) -> dict:
    """The client's invalidation takes no arguments from us, so this requires every proof that an invalidation does."""
    number, ts = migration.get_bound_or_backup(params["store"]), migration.get_bound_or_backup(params["expected"])
    if number != ts:
        raise another_number(number, ts)
    return _prove_start(plan, params, params["store"]["state"] == ACTIVE, ts)


def _migrated_itself(plan: ServicePlan, params: dict) -> dict:
    """The client must have invalidated and fast-forwarded as the collection would have. Nothing is taken on trust."""
    fresh, ts = _fresh(params), migration.get_bound_or_backup(params["expected"])
    rollback.require_answer(params["store"], "state", "kvs-unreachable")
    require_done(params["store"], ts)
    handover = migration.prove_timestamp_handover(plan, params["store"], params["expected"], fresh)
    if params["log"] is not None:
        require_told(said_since(params["log"], params["log_before"]), plan.version or "", plan.identity["type"], ts)
    return {"handover": handover}


def _renamed(plan: ServicePlan, params: dict) -> dict:
    """Nodes may start on the new namespace: its fresh timestamp is above TS, and nobody is on the old one.

    The options ``earlier`` (which is TS) and ``later`` are timestamps of the old namespace.
    """
    fresh, ts = _fresh(params), params["earlier"]["fresh_timestamp"]
    start = _prove_start(plan, params, True, ts)
    require_above_bound(fresh, ts, "final bound")
    require_namespace_idle(params["earlier"], params["later"])
    return start


def _rename_at(plan: ServicePlan, params: dict) -> dict:
    rollback.require_above_known(plan, _fresh(params), "timelock-behind-backup")
    return {"ts": str(_fresh(params))}


def _way(plan: ServicePlan, params: dict) -> dict:
    """Ask the gate about a failed migration, with the sources that the options show."""
    store, expected, raised = (params[key] or {} for key in ("store", "expected", "raised"))
    if not LockResult.from_registered(params["lock"]).succeeded:
        return {"way": decision.UNTOUCHED}
    if store.get("failed") or raised.get("failed") or store["code"] not in (None, MISPLACED_BACKUP_CODE):
        return {"way": decision.UNKNOWN}
    reading = StoreReading.from_result(store)
    has_left = any(map(was_task_sent, params["starts"])) or migration.was_any_node_on_timelock(plan)
    has_left = has_left or reading.record.get("own_migration")
    used = [EMBEDDED, format_timelock_source(plan.namespace)] if has_left else [EMBEDDED]
    read = max(int(number or 0) for number in (plan.bound, plan.backup, expected.get("bound"), expected.get("backup")))
    sources = Sources({}, used, {}, bound=read)
    refusal = check_source_in_use(sources, reading._replace(witnesses=(), record={}), {}, EMBEDDED)
    return {"way": decision.name_recovery(refusal, MIGRATION, reading.record)}


def _left(_plan: ServicePlan, params: dict) -> dict:
    results = (params[key] for key in ("stops", "results"))
    left = messages.describe_left(params["way"], params["nodes"], *results)
    return {"way": left.way, "as_it_was": left.as_it_was, "words": left.words}


def _retreat(plan: ServicePlan, params: dict) -> dict:
    """Judge a failed rollback or rename whose caller keeps no record of the nodes, by the step of the failure."""
    lock = LockResult.from_registered(params["lock"])
    seen, locked = (
        {key: value for key, value in record.items() if key not in ("epoch", "holder", "sides")}
        for record in (plan.record or {}, lock.document)
    )
    # Until every node obeys this run, all that is known of them is what the plan has seen.
    was_held = locked.get("unfinished") and HELD in plan.modes.values()
    is_stale = params["step"] == "prepare" and (seen != locked or was_held)
    was_begun = plan.resuming and (plan.embedded or not plan.has_served)
    has_begun = plan.live or plan.renamed or plan.may_be_renamed or was_begun
    may_restore = params["plan"] and params["step"] in _STEPS_BEFORE_NEW_FILES and not (is_stale or has_begun)
    refusal = None if may_restore else Refusal("plan-stale", "A node may have its new file.")
    way = decision.name_recovery(refusal, get_procedure(params["direction"]), lock.document)
    return {"way": way if lock.succeeded else decision.UNTOUCHED}


_STEPS_BEFORE_NEW_FILES = (
    "prepare", "quiet_stop", "rename_read", "fast_forward", "rename_read_back", "go_back", "back_report",
)  # fmt: skip


def _given_back(plan: ServicePlan, params: dict) -> dict:
    store, guard = params["store"], (params["run_id"], params["epoch"])
    rollback.require_given_back(plan, store, params["expected"]["bound"], guard)
    raise_to = rollback.raise_to(plan, store["bound"], _fresh(params), params["margin"], bool(params["raised"]))
    return {"bound": str(store["bound"]), "raise_to": raise_to and str(raise_to)}


_CHECKS = {
    "planned": lambda plan, _params: migration.require_plan_not_refused(plan),
    "timelock_above": lambda plan, params: migration.require_timelock_above_issued(plan, _fresh(params)),
    "nodes": _nodes,
    "in_time": lambda plan, params: migration.require_outage_within_limit(plan, params["elapsed"], params["limit"]),
    "bound": _bound,
    "young": lambda _plan, params: {"young": migration.are_proofs_recent(params["proofs"], params["max_proof_age"])},
    "handed_over": lambda plan, params: {
        "handover": migration.prove_timestamp_handover(plan, params["store"], params["expected"], _fresh(params))
    },
    "may_migrate_itself": _may_migrate_itself,
    "migrated_itself": _migrated_itself,
    "way": _way,
    "left": _left,
    "one_way": lambda _plan, params: rollback.require_same_procedure(params["lock"]["document"], params["direction"]),
    "retreat": _retreat,
    "reverse_to": lambda plan, params: {"at_least": str(rollback.reverse_to(plan, _fresh(params), params["margin"]))},
    "given_back": _given_back,
    "uses_bound": _uses_bound,
    "rename_at": _rename_at,
    "renamed": _renamed,
    "other_servers": lambda _plan, params: {"other_servers": in_order(params["used"]) != in_order(params["servers"])},
    "one_cluster": lambda _plan, params: migration.require_same_timelock_cluster(
        params["nodes"][0], params["used"], params["later"]
    ),
}

ARGUMENT_SPEC = {
    "that": {"type": "list", "elements": "str", "required": True, "choices": list(_CHECKS)},
    "plan": {"type": "dict"},
    "store": {"type": "dict"},
    "expected": {"type": "dict"},
    "fresh_timestamp": {"type": "str"},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "results": {"type": "list", "elements": "dict", "default": []},
    "stops": {"type": "list", "elements": "dict", "default": []},
    "starts": {"type": "list", "elements": "dict", "default": []},
    "proofs": {"type": "list", "elements": "dict", "default": []},
    "max_proof_age": {"type": "float", "default": 300.0},
    "elapsed": {"type": "float"},
    "limit": {"type": "float"},
    "moved": {"type": "bool", "default": True},
    "earlier": {"type": "dict"},
    "later": {"type": "dict"},
    "margin": {"type": "str"},
    "run_id": {"type": "str"},
    "epoch": {"type": "int"},
    "timelock_proof": {"type": "dict"},
    "direction": {"type": "str"},
    "step": {"type": "str"},
    "lock": {"type": "dict"},
    "raised": {"type": "dict"},
    "way": {"type": "str"},
    "playbook": {"type": "str", "default": "migrate.yml"},
    "accept_unproven": {"type": "str"},
    "repairing": {"type": "str"},
    "log": {"type": "list", "elements": "str"},
    "log_before": {"type": "list", "elements": "str", "default": []},
    "used": {"type": "list", "elements": "str", "default": []},
    "servers": {"type": "list", "elements": "str", "default": []},
}


@operation(ARGUMENT_SPEC)
def handover_check(caller: Caller, **params: Any) -> Result:
    """Run the checks in ``that`` in order; see the module's RETURN. Raises the first Refusal."""
    plan = ServicePlan.from_result(params["plan"])
    found = {"changed": False}
    for name in params["that"]:
        # The plan names its repair itself. The other checks are told of it by an option.
        of_check = plan if name == "timelock_above" else plan._replace(repairing=params["repairing"])
        found.update(_CHECKS[name](of_check, params) or {})
    return found
