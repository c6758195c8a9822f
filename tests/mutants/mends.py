# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For each known history, the edits that take its mend out of the product again."""

from __future__ import annotations

from histories.known import CASES
from histories.world import CASSANDRA, POOLED, STOPS_TWO, WENT_BACK

from .edits import Edit
from .mutant import Mutant, Replay

_RECONCILE, _SECOND, _PROOFS = "gate/reconcile.py", "gate/second_service.py", "gate/proof_rules.py"
NO_ONE_SOURCE = Edit("gate/starts.py", "if not elsewhere:", "if True:")
FORGETTING = (
    Edit(_RECONCILE, "name not in nodes and name not in confirmed"),
    Edit("gate/recording.py", 'set(before.get("nodes", ())) - set(nodes) - set(after.get("confirmed_down", ()))'),
)
_INSISTING_ON_THE_FENCE = Edit("planning/checks/fence.py", 'if state["enabled"] else _KNOWN', "if False else _KNOWN")
NO_SECOND_SERVICE = Edit(_SECOND, "if not has_unexplained_block(sources, store, seen.nodes):", "if True:")
NO_HEADCOUNT = Edit("gate/changes.py", "raise count.refusal", "pass")
_SERVING_WITHOUT_QUORUM = Edit(_SECOND, "not _have_quorum(sources, may_run)")
_SERVING_AFTER_A_STOP = Edit("procedures/permits.py", "and not was_task_sent(stop)", "")
_BELIEVING_OLD_SOCKETS = (
    Edit(_PROOFS, "or not _follows_present_bound(taken, store, seen)", "or not find_first_reading(store, seen)"),
    Edit("procedures/failure/recover.py", "seen.sessions != SESSIONS_NOT_READ"),
)

_EDITS = {
    "a rename misses a node that has left the inventory": [NO_ONE_SOURCE],
    "a rename is renamed back though the node that served is gone": [
        Edit("planning/facts.py", "or is_on_record", ""),
        Edit("gate/used_sources.py", 'read_used(store) or list_namespaces([store.entry.get("open")])', "[]"),
    ],
    "a run that goes on forgets no node": [*FORGETTING],
    "a held file allows nothing that is unsafe": [
        Edit("node/files/hold.py", "playbook not in (MIGRATE, REHEARSE)", "playbook == 'reverse.yml'"),
        Edit("node/files/hold.py", "{_CHECKLIST}", "{_CHECKLIST * (playbook == MIGRATE)}# has its new namespace yet"),
        Edit("procedures/coordinator.py", "_may_sessions_use_old_namespace(caller, inputs.context)"),
    ],
    "a second timestamp service keeps the nodes held": [NO_SECOND_SERVICE],
    "a rollback leaves the store closed": [Edit("procedures/rollback.py", "not context.reverse_opens_store")],
    "a rollback that waits for a lost node turns around": [Edit("planning/facts.py", "not is_undoing", "True")],
    "the sides outlive a run that has only taken the lock": [
        Edit("stores/lock.py", "claim is None", "True"),
        Edit("older_records.py", "or is_untouched", ""),
    ],
    "a rename goes on when the only renamed node is lost": [Edit("gate/numbers.py", "max(old, new)", "old")],
    "a run goes on with a host that has replaced another": [
        Edit(_RECONCILE, ", *nodes):", ", *(name for name in nodes if name in (recorded or nodes))):"),
    ],
    "a dead run's lock keeps no node down": [
        Edit("planning/next_command.py", "refusals=refusals, take_over", "refusals=refusals, start=(), take_over"),
    ],
    f"sockets from before a foreign block prove nothing, on {CASSANDRA}": [*_BELIEVING_OLD_SOCKETS],
    f"sockets from before a foreign block prove nothing, on {POOLED}": [*_BELIEVING_OLD_SOCKETS],
    "a foreign block keeps the nodes held where no session shows": [Edit(_SECOND, "return gaps", "return []")],
    "a node that is released during the stop is stopped again": [
        Edit(_PROOFS, "if not _follows_present_bound(taken, store, seen)]", "if False]"),
    ],
    "a released node that the fence has cut off can be proved stopped": [
        Edit(_PROOFS, 'proof["node"] in store.record.get("sessions_seen", ())'),
    ],
    "a rollback that goes on watches a TimeLock that is back, for an idle client too": [
        Edit("procedures/arguments.py", "or not shows_all", ""),
    ],
    "a block from before the first run is in doubt if no node serves": [
        Edit("gate/locking.py", 'not store.record.get("epoch")'),
    ],
    "a rollback whose write may land late is not undone without its nodes": [
        Edit(_RECONCILE, 'or store.unfinished == "reverse"', ""),
    ],
    "a client's own migration goes on behind its fence without a replica": [
        Edit("stores/cassandra/store.py", 'record.document.get("own_migration")'),
    ],
    "a restore needs no look at a lost host of the store": [
        Edit("planning/sessions/visibility.py", "service.is_restored_by(action_plan) or", ""),
    ],
    "a rollback stops no node while the pooler's host is lost": [
        Edit("planning/sessions/route.py", 'set(recorded["ports"]) - answered'),
    ],
    "a node that serves with a full disk is no unknown client to a rollback": [
        Edit("planning/sessions/visibility.py", "or service.request.procedure.reactivates_bound", ""),
    ],
    "the status names an unknown client if the fence cannot lock it out": [
        Edit("planning/next_command.py", "(unknown := find_second_timestamp_service(service))", "(unknown := [])"),
        _INSISTING_ON_THE_FENCE,
    ],
    "a command confirms an unknown client also if the held node was replaced": [
        Edit("planning/next_command.py", " or service.confirmed_client):", "):"),
    ],
    "the status offers the fence in place of a word for an unknown client": [
        Edit("planning/next_command.py", "if after.confirmed_client:", "if False:"),
    ],
    "a rehearsal puts up no fence that it could not lift": [
        Edit("planning/checks/second_service.py", "or _check_fence_hides_no_client(service)", ""),
    ],
    "a node joins those on TimeLock without a look at a lost host of the store": [
        Edit("planning/sessions/visibility.py", "or _joins_nodes_on_timelock(service, action_plan)", ""),
    ],
    "a node is started by hand although another has left the inventory": [
        Edit("planning/next_command.py", "- _CODES_OF_A_MOVE", ""),
    ],
    "a fence that lacks a replica can be given up": [_INSISTING_ON_THE_FENCE],
    "the record remembers the sessions of a node that is confirmed to be down": [
        Edit("procedures/prepare.py", "(*plan.sides, *plan.confirmed_down)", "plan.sides"),
    ],
    "the plan asks again for the waiver of sessions that no run has seen": [
        Edit("planning/checks/node_checks.py", "needs_session and node.name not in seen"),
    ],
    "the plan asks again for that waiver in a rollback": [
        Edit("planning/checks/node_checks.py", "needs_session and node.name not in seen"),
    ],
    "a released node with a full disk is no unknown client to a restore": [
        Edit("planning/sessions/visibility.py", "node.is_running and service.is_restored_by(action_plan)"),
    ],
    "the plan warns that a waiver does not cover a pooler's own sessions": [
        Edit("planning/sessions/visibility.py", "is_unchecked and moves"),
    ],
    "a node that has missed the fence is not started with the disabled login": [
        Edit("planning/checks/node_checks.py", "is_locked_out(service.store, login)"),
    ],
    "the sessions of an unchecked pooler are not called a second timestamp service": [
        Edit(_SECOND, "if seen.sessions.gaps else", "if False else"),
    ],
    "an abort asks again for the waiver of a node that has had a permit": [
        Edit("planning/checks/node_checks.py", "node.name in elsewhere and not node.was_seen"),
    ],
    "a node behind an unchecked pooler is stopped if its session may be the unknown client's": [
        Edit(_SECOND, 'f"{CODES[SECOND_SERVICE_CODE]} If you find none, stop {may_run}."', "None"),
    ],
    "what an earlier run has staged does not keep a node that is left out from its hold": [
        Edit("node/offline.py", 'about["epoch"] != run.epoch'),
    ],
    "a later run does not touch a node while a late start is at work there": [
        Edit("operations/node_online.py", "with locked(node.install, module, result):", "if True:"),
    ],
    "a late start does nothing once a later run has staged its file": [
        Edit("operations/node_online.py", "obey(node.install, run)", "pass"),
    ],
    "a planner that drops its refusals cannot fence out nodes that the inventory lacks": [
        NO_HEADCOUNT,
        _SERVING_WITHOUT_QUORUM,
    ],
    "a killed run that has dropped its refusals leads no later run past nodes that the inventory lacks": [
        NO_HEADCOUNT,
        _SERVING_WITHOUT_QUORUM,
    ],
    "one node of two has no quorum, and explains no block of an unknown client": [
        _SERVING_WITHOUT_QUORUM,
        _SERVING_AFTER_A_STOP,
    ],
    "a planner that stops one node of two cannot restore it beside an unknown client": [_SERVING_WITHOUT_QUORUM],
    "a node whose stop has lost its answer explains no block of an unknown client": [_SERVING_AFTER_A_STOP],
    "a migration that could not end for a wrong port is refused": [
        Edit("planning/checks/node_checks.py", "goes_forward and node.answers_without_port"),
    ],
    "a port too many in the inventory does not stop a healthy service": [
        Edit("planning/nodes.py", "self.is_verified and not self.may_be_starting"),
        Edit("planning/turns.py", "node.serving.may_be_stopped", "not node.serves"),
        Edit("procedures/rolling.py", 'bool(probe.get("may_be_stopped"))', 'not probe["serves"]'),
    ],
    "a rollback is not given up while its reactivation may still arrive": [
        Edit("gate/changes.py", "if gives_up_rollback and", "if False and"),
    ],
    "a block is foreign although the run that left the nodes held has called itself finished": [
        Edit("gate/locking.py", "were_free and not store.unfinished", "not store.unfinished"),
    ],
    "no start is printed for tables that were restored beside the record": [
        Edit("gate/restores.py", "if not store.is_live or not has_embedded_node:", "if True:"),
        Edit("gate/restores.py", "if not store.is_live or covers(store.number, recorded):", "if True:"),
        Edit("readings.py", 'max(int(record.get("seen_bound", 0)), int(entry.get("own_bound", 0)))', "0"),
        Edit("planning/next_command.py", "check_start_by_hand(service, by_hand)"),
        Edit("planning/checks/node_checks.py", "check_start_by_hand(service, [node.name])", "None"),
    ],
    "a repair that is refused is not followed by a start below its number": [
        Edit("planning/next_command.py", "repetition := _advise_repair_asked_for(service, findings)"),
    ],
    "a raise that has died goes on although the restore has undone a rename": [
        Edit("planning/procedures/repair.py", "continues_raise and backup.has_number_of_repair(service)"),
    ],
    "no run starts nodes on an older store whose TimeLock may have been restored with it": [
        Edit("planning/restored_backup.py", "choose_repair(service) != INVALIDATE", "True"),
    ],
    "no rollback is offered for tables from before a later migration, since TimeLock may be as old": [
        Edit("planning/restored_backup.py", "service.is_bound_invalidated and is_below_final_bound(store)"),
    ],
    "no run starts nodes on TimeLock below the bound that a later run has seen": [
        Edit("gate/numbers.py", "not is_above(reached, known.recorded_bound)"),
    ],
    "embedded files on an older invalidated store are not sent to a migration that refuses it": [
        Edit("planning/checks/timestamp_source_checks.py", "is_below_final_bound(service.store_reading)"),
    ],
    "a rollback that fails starts no node on a TimeLock that has lost its data": [
        Edit("procedures/failure/recover.py", "_would_restore_onto_lost_timelock(inputs):", "False:"),
    ],
    "a second resume still counts a node that has left the inventory during the rollback": [
        Edit(_RECONCILE, "name in retired_before", "True"),
    ],
    "the held file of a repair offers no release": [
        Edit("node/files/hold.py", "if playbook == REPAIR:", "if False:"),
        Edit("node/files/hold.py", "not in (MIGRATE, REHEARSE):", "not in (MIGRATE, REHEARSE, REPAIR):"),
    ],
}  # fmt: skip
_KINDS = {
    "no start is printed for tables that were restored beside the record": WENT_BACK,
    "a repair that is refused is not followed by a start below its number": WENT_BACK,
    "the held file of a repair offers no release": WENT_BACK,
    "a port too many in the inventory does not stop a healthy service": STOPS_TWO,
}
"""How a history must go wrong, where not just any violation shows that the simulator sees the fault."""

MENDS = {name: Mutant(edits, Replay(CASES[name], _KINDS.get(name, ""))) for name, edits in _EDITS.items()}
