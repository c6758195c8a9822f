# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Histories in which earlier code let timestamps go back or left nodes down, with the edits that take each mend out."""

from __future__ import annotations

from typing import NamedTuple

from .backups import CLOSING, Backup, Restore
from .history import Command, Event, History
from .restores import DUMP, FILES, STORE, TABLE, TABLES, TIMELOCK
from .world import BLIND, CASSANDRA, FENCE, OWN_MIGRATION, POOLED


class Edit(NamedTuple):
    """A piece of code in a ``file`` below plugins/module_utils, and what stands there ``instead``."""

    file: str
    condition: str
    instead: str = "False"


class Case(NamedTuple):
    history: History
    without_mend: tuple[Edit, ...]


def killed(text, step, call=0):
    """Return the command ``text``, whose run is killed before that ``call`` of the ``step``."""
    return Command(text, (Event("kill", None, step, call),))


def _case(entries, *edits, **settings):
    return Case(History(tuple(entries), **settings), edits)


ONE, TWO, THREE = "orders-1", "orders-2", "orders-3"
MIGRATE, RESUME, ABORT = Command("migrate.yml"), Command("resume.yml"), Command("abort.yml")
RENAME = "rename_namespace.yml -e timelock_rename_to=sales"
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
STRAY, NO_TIMELOCK = Event("start_stray", None, "fast_forward"), Event("lose_timelock", None, "fast_forward")
RELEASED = Event("release", TWO, "stop", 2)
_BELIEVING_OLD_SOCKETS = (
    Edit(_PROOFS, "or not _follows_present_bound(taken, store, seen)", "or not find_first_reading(store, seen)"),
    Edit("procedures/failure/recover.py", "seen.sessions != SESSIONS_NOT_READ"),
)
START_UNDER_WAY = (
    Event("break_start", ONE),
    Command("migrate.yml", (NO_TIMELOCK, Event("kill_in_flight", None, "put_back", 4))),
)
"""The start of the second node is under way. In a service of two nodes it will wait in vain for a quorum."""

CASES = {
    "a rename misses a node that has left the inventory": _case(
        [MIGRATE, Event("die_and_drop", THREE), Command(RENAME), Event("come_back", THREE)],
        NO_ONE_SOURCE,
    ),
    "a rename is renamed back though the node that served is gone": _case(
        [
            MIGRATE, killed(RENAME, "restart_others"), Event("destroy", ONE),
            *[Command(f"abort.yml -e timelock_confirmed_down={ONE}")] * 6,
        ],
        Edit("planning/facts.py", "or is_on_record", ""),
        Edit("gate/used_sources.py", 'read_used(store) or list_namespaces([store.entry.get("open")])', "[]"),
    ),
    "a run that goes on forgets no node": _case(
        [
            killed("migrate.yml", "restart_others"), Event("isolate", ONE), Event("drop", ONE), ABORT,
            killed("resume.yml", "stop"), ABORT, Event("come_back", ONE),
        ],
        *FORGETTING,
    ),
    "a held file allows nothing that is unsafe": _case(
        [MIGRATE, killed(RENAME, "restart_first"), Event("lose_ssh", THREE), Event("release", THREE), RESUME],
        Edit("node/files/hold.py", "playbook not in (MIGRATE, REHEARSE)", "playbook == 'reverse.yml'"),
        Edit("node/files/hold.py", "{_CHECKLIST}", "{_CHECKLIST * (playbook == MIGRATE)}# has its new namespace yet"),
        Edit("procedures/coordinator.py", "_may_sessions_use_old_namespace(caller, inputs.context)"),
        options=("starts all together",),
    ),
    "a second timestamp service keeps the nodes held": _case(
        [Command("migrate.yml", (STRAY,)), ABORT],
        NO_SECOND_SERVICE,
    ),
    "a rollback leaves the store closed": _case(
        [MIGRATE, Command("reverse.yml"), Event("deploy_for_timelock", THREE)],
        Edit("procedures/rollback.py", "not context.reverse_opens_store"),
    ),
    "a rollback that waits for a lost node turns around": _case(
        [killed("migrate.yml", "restart_others"), Command("abort.yml", (Event("lose_ssh", THREE, "quiet_stop"),))],
        Edit("planning/facts.py", "not is_undoing", "True"),
    ),
    "the sides outlive a run that has only taken the lock": _case(
        [killed("migrate.yml", "invalidate"), Event("lose_ssh", THREE), killed("resume.yml", "prepare", 5)],
        Edit("stores/lock.py", "claim is None", "True"),
        Edit("older_records.py", "or is_untouched", ""),
    ),
    "a rename goes on when the only renamed node is lost": _case(
        [MIGRATE, killed(RENAME, "restart_others"), Event("wait"), Event("die", ONE), RESUME],
        Edit("gate/numbers.py", "max(old, new)", "old"),
    ),
    "a run goes on with a host that has replaced another": _case(
        [killed("migrate.yml", "read_back"), Event("replace", THREE)],
        Edit(_RECONCILE, ", *nodes):", ", *(name for name in nodes if name in (recorded or nodes))):"),
    ),
    "a dead run's lock keeps no node down": _case(
        [killed("migrate.yml", "fast_forward"), Event("break_start", "orders-4"), ABORT, Event("repair", "orders-4"),
         Event("change_operator"), Event("lose_ssh", THREE)],
        Edit("planning/next_command.py", "refusals=refusals, take_over", "refusals=refusals, start=(), take_over"),
        nodes=5,
    ),
    **{
        f"sockets from before a foreign block prove nothing, on {setup}": _case(
            [Command("migrate.yml", (STRAY, NO_TIMELOCK))], *_BELIEVING_OLD_SOCKETS, setup=setup
        )
        for setup in (CASSANDRA, POOLED)
    },
    "a foreign block keeps the nodes held where no session shows": _case(
        [Command("migrate.yml", (STRAY,)), ABORT, RESUME],
        Edit(_SECOND, "return gaps", "return []"),
        setup=BLIND,
    ),
    "a node that is released during the stop is stopped again": _case(
        [Command("migrate.yml", (RELEASED, Event("kill", None, "put_back"))), Event("deploy_embedded", THREE)],
        Edit(_PROOFS, "if not _follows_present_bound(taken, store, seen)]", "if False]"),
        setup=BLIND,
    ),
    "a released node that the fence has cut off can be proved stopped": _case(
        [Command("migrate.yml", (Event("release", ONE, "stop", 1), Event("kill", None, "fast_forward")))],
        Edit(_PROOFS, 'proof["node"] in store.record.get("sessions_seen", ())'),
        setup=BLIND, options=(FENCE,),
    ),
    "a rollback that goes on watches a TimeLock that is back, for an idle client too": _case(
        [
            MIGRATE, Event("start_stray_on_timelock"), Event("destroy_timelock"),
            killed("reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER", "reverse_start_first"),
            Event("destroy", TWO),
        ],
        Edit("procedures/arguments.py", "or not shows_all", ""),
        setup=BLIND,
    ),
    "a block from before the first run is in doubt if no node serves": _case(
        [Event("die", ONE), Event("start_stray"), Event("replace", ONE), Command("reverse.yml", (), 891228137)],
        Edit("gate/locking.py", 'not store.record.get("epoch")'),
        nodes=1, waits=True, is_hostile=True,
    ),
    "a rollback whose write may land late is not undone without its nodes": _case(
        [
            MIGRATE, Command("reverse.yml", (Event("delay_write_and_lose_store", None, "reverse_restore", 2),)),
            Event("drop", ONE), Event("drop", TWO), Event("rebuild", THREE), ABORT,
        ],
        Edit(_RECONCILE, 'or store.unfinished == "reverse"', ""),
        setup=BLIND,
    ),
    "a client's own migration goes on behind its fence without a replica": _case(
        [Command("migrate.yml", (Event("kill_in_flight", None, "own_migration", 7),)), Event("stop_replica")],
        Edit("stores/cassandra/store.py", 'record.document.get("own_migration")'),
        setup=BLIND, options=(FENCE, OWN_MIGRATION),
    ),
    "a restore needs no look at a lost host of the store": _case(
        [killed("migrate.yml", "stop", 1), Event("lose_store_ssh"), Event("isolate", THREE)],
        Edit("planning/sessions/visibility.py", "service.is_restored_by(action_plan) or", ""),
        setup=CASSANDRA,
    ),
    "a rollback stops no node while the pooler's host is lost": _case(
        [Command("migrate.yml", (Event("lose_answer", None, "restart_first"),)), Event("lose_store_ssh"), ABORT],
        Edit("planning/sessions/route.py", 'set(recorded["ports"]) - answered'),
        setup=POOLED,
    ),
    "a node that serves with a full disk is no unknown client to a rollback": _case(
        [MIGRATE, Command("reverse.yml", (Event("isolate", TWO, "reverse_configure"),)), Event("come_back", TWO),
         Event("fill_disk", ONE)],
        Edit("planning/sessions/visibility.py", "or service.request.procedure.reactivates_bound", ""),
        setup=CASSANDRA,
    ),
    "the status names an unknown client if the fence cannot lock it out": _case(
        [Event("lose_replica"), Command("migrate.yml", (STRAY,)), Event("add_fence")],
        Edit("planning/next_command.py", "(unknown := find_second_timestamp_service(service))", "(unknown := [])"),
        _INSISTING_ON_THE_FENCE,
        setup=BLIND,
    ),
    "a command confirms an unknown client also if the held node was replaced": _case(
        [Command("migrate.yml", (STRAY,)), Event("lose_store_ssh"), Event("replace", ONE)],
        Edit("planning/next_command.py", " or service.confirmed_client):", "):"),
        nodes=1, setup=CASSANDRA,
    ),
    "the status offers the fence in place of a word for an unknown client": _case(
        [Command("rehearse.yml", (Event("start_stray", None, "stop", 2), Event("kill", None, "read", 2)))],
        Edit("planning/next_command.py", "if after.confirmed_client:", "if False:"),
        setup=BLIND, options=(FENCE,),
    ),
    "a rehearsal puts up no fence that it could not lift": _case(
        [killed("rehearse.yml", "try_hold", 2), Event("add_fence"), Event("start_stray")],
        Edit("planning/checks/second_service.py", "or _check_fence_hides_no_client(service)", ""),
        setup=POOLED,
    ),
    "a node joins those on TimeLock without a look at a lost host of the store": _case(
        [Command("migrate.yml", (Event("lose_ssh", ONE, "read"),)), Event("isolate", THREE), Event("lose_store_ssh"),
         Event("come_back", ONE)],
        Edit("planning/sessions/visibility.py", "or _joins_nodes_on_timelock(service, action_plan)", ""),
        nodes=5, setup=CASSANDRA,
    ),
    "a node is started by hand although another has left the inventory": _case(
        [Command("migrate.yml", (Event("lose_store", None, "stop", 6),)), Event("release", "orders-5"),
         Event("die_and_drop", ONE)],
        Edit("planning/next_command.py", "- _CODES_OF_A_MOVE", ""),
        nodes=5, setup=POOLED, options=(FENCE,),
    ),
    "a fence that lacks a replica can be given up": _case(
        [Event("invalidate_by_hand"), Event("stop_replica")],
        _INSISTING_ON_THE_FENCE,
        setup=CASSANDRA, options=(FENCE,),
    ),
    "the record remembers the sessions of a node that is confirmed to be down": _case(
        [Command("migrate.yml", (STRAY,)), Event("fail_over"), Event("replace", ONE)],
        Edit("procedures/prepare.py", "(*plan.sides, *plan.confirmed_down)", "plan.sides"),
        nodes=1, names_itself=True,
    ),
    "the plan asks again for the waiver of sessions that no run has seen": _case(
        [Event("lose_store_ssh"), killed("migrate.yml -e timelock_accept_unproven=checked", "read")],
        Edit("planning/checks/node_checks.py", "needs_session and node.name not in seen"),
        setup=POOLED,
    ),
    "the plan asks again for that waiver in a rollback": _case(
        [MIGRATE, Event("lose_store_ssh"), killed("reverse.yml -e timelock_accept_unproven=checked", "quiet_stop", 1)],
        Edit("planning/checks/node_checks.py", "needs_session and node.name not in seen"),
        setup=POOLED,
    ),
    "a released node with a full disk is no unknown client to a restore": _case(
        [killed("rehearse.yml", "start_as_before", 1), Event("fill_disk", THREE), Event("release", THREE)],
        Edit("planning/sessions/visibility.py", "node.is_running and service.is_restored_by(action_plan)"),
        setup=CASSANDRA,
    ),
    "the plan warns that a waiver does not cover a pooler's own sessions": _case(
        [MIGRATE, Event("lose_store_ssh"), Command("reverse.yml -e timelock_accept_unproven=checked")],
        Edit("planning/sessions/visibility.py", "is_unchecked and moves"),
        setup=POOLED,
    ),
    "a node that has missed the fence is not started with the disabled login": _case(
        [MIGRATE, Event("add_fence"), Event("die", TWO),
         *(Command(f"{name}.yml -e timelock_confirmed_down={TWO}") for name in ("reverse", "migrate"))],
        Edit("planning/checks/node_checks.py", "is_locked_out(service.store, login)"),
        setup=CASSANDRA,
    ),
    "the sessions of an unchecked pooler are not called a second timestamp service": _case(
        [Command("migrate.yml", (Event("reboot", ONE, "stop"), Event("lose_store_ssh", None, "invalidate")))],
        Edit(_SECOND, '"may be" if seen.sessions.gaps else "is"', '"is"'),
        nodes=2, setup=POOLED,
    ),
    "an abort asks again for the waiver of a node that has had a permit": _case(
        [MIGRATE, Event("rebuild", ONE),
         killed("reverse.yml -e timelock_accept_unproven=checked", "reverse_configure")],
        Edit("planning/checks/node_checks.py", "node.name in elsewhere and not node.was_seen"),
        nodes=1, names_itself=True,
    ),
    "a node behind an unchecked pooler is stopped if its session may be the unknown client's": _case(
        [MIGRATE, Event("break_start", THREE), Event("lose_store_ssh"), Event("die", TWO),
         Command(f"reverse.yml -e timelock_confirmed_down={TWO} -e timelock_accept_unproven=checked",
                 (STRAY._replace(step="reverse_start_first"),))],
        Edit(_SECOND, 'f"{CODES[SECOND_SERVICE_CODE]} If you find none, stop {may_run}."', "None"),
        waits=True, setup=POOLED, options=(FENCE,),
    ),
    "what an earlier run has staged does not keep a node that is left out from its hold": _case(
        [MIGRATE, Command("server_list.yml"), Event("deploy_current", ONE), Event("die_and_drop", ONE),
         Event("die_and_drop", TWO), Event("add"), Event("die_and_drop", THREE),
         Command(f"reverse.yml -e timelock_confirmed_down={ONE},{TWO},{THREE}",
                 (Event("lose_ssh", "orders-111", "quiet_stop", 6),)),
         *(Event(fault, name) for fault in ("come_back", "list_again") for name in (ONE, TWO, THREE, "orders-111")),
         Event("give_embedded_file", "orders-111")],
        Edit("node/offline.py", 'about["epoch"] != run.epoch'),
        waits=True,
    ),
    "a later run does not touch a node while a late start is at work there": _case(
        [*START_UNDER_WAY, Command("abort.yml", (Event("arrive", None, "prepare", 5),))],  # Before the first staging.
        Edit("operations/node_online.py", "with locked(node.install, module, result):", "if True:"),
        nodes=2,
    ),
    "a late start does nothing once a later run has staged its file": _case(
        [*START_UNDER_WAY, Command("abort.yml", (Event("arrive", None, "quiet_stop"),))],
        Edit("operations/node_online.py", "obey(node.install, run)", "pass"),
        nodes=2,
    ),
    "a planner that drops its refusals cannot fence out nodes that the inventory lacks": _case(
        [Event("drop", TWO), Event("drop", ONE), Command("migrate.yml", (), 715155715),
         Command("reverse.yml", (), 317558546)],
        NO_HEADCOUNT,
        _SERVING_WITHOUT_QUORUM,
        options=(FENCE,), setup=POOLED, is_hostile=True,
    ),
    "a killed run that has dropped its refusals leads no later run past nodes that the inventory lacks": _case(
        [Event("drop", THREE), Event("drop", ONE), killed("rehearse.yml", "stop")._replace(sabotage=673773183),
         Event("replace", TWO), Event("add_fence"), Event("replace", "orders-104"),
         Command(f"migrate.yml -e timelock_confirmed_down={TWO},orders-104"),
         Command(f"reverse.yml -e timelock_confirmed_down={TWO},orders-104", (), 789957512)],
        NO_HEADCOUNT,
        _SERVING_WITHOUT_QUORUM,
        is_hostile=True,
    ),
    "one node of two has no quorum, and explains no block of an unknown client": _case(
        [Command("migrate.yml", (Event("lose_ssh", TWO, "stop"), Event("start_stray", None, "put_back")))],
        _SERVING_WITHOUT_QUORUM,
        _SERVING_AFTER_A_STOP,
        nodes=2,
    ),
    "a planner that stops one node of two cannot restore it beside an unknown client": _case(
        [Command("migrate.yml", (Event("start_stray", None, "read"),), 165282715)],
        _SERVING_WITHOUT_QUORUM,
        nodes=2, is_hostile=True,
    ),
    "a node whose stop has lost its answer explains no block of an unknown client": _case(
        [Command("migrate.yml", (Event("lose_answer", None, "stop"), Event("start_stray", None, "put_back")))],
        _SERVING_AFTER_A_STOP,
        nodes=1,
    ),
    "a migration that could not end for a wrong port is refused": _case(
        [killed("migrate.yml", "report"), Event("name_a_port_too_many"), RESUME],
        Edit("planning/checks/node_checks.py", "goes_forward and node.answers_without_port"),
    ),
    "a port too many in the inventory does not stop a healthy service": _case(
        [MIGRATE, Event("name_a_port_too_many"), RESUME],
        Edit("planning/nodes.py", "self.is_verified and not self.may_be_starting"),
        Edit("planning/turns.py", "node.serving.may_be_stopped", "not node.serves"),
        Edit("procedures/rolling.py", 'bool(probe.get("may_be_stopped"))', 'not probe["serves"]'),
    ),
    "a rollback is not given up while its reactivation may still arrive": _case(
        [MIGRATE, Command("reverse.yml", (Event("delay_write_and_kill", None, "reverse_restore", 2),)),
         MIGRATE._replace(sabotage=768830784), Event("reimage_from_smaller", ONE)],
        Edit("gate/changes.py", "if gives_up_rollback and", "if False and"),
        setup=BLIND, is_hostile=True,
    ),
    "a block is foreign although the run that left the nodes held has called itself finished": _case(
        [Command(RENAME, sabotage=723183725), ABORT._replace(sabotage=245798167), Event("start_stray"),
         Command("rehearse.yml -e timelock_rehearse_rolling=true", sabotage=694672047)],
        Edit("gate/locking.py", "were_free and not store.unfinished", "not store.unfinished"),
        setup=BLIND, options=(FENCE,), waits=True, is_hostile=True,
    ),
    "no start is printed for tables that were restored beside the record": _case(
        [Backup("early"), Command(CLOSING), Restore(((TABLES, "early"),))],
        Edit("gate/restores.py", "if not store.is_live or not has_embedded_node:", "if True:"),
        Edit("gate/restores.py", "if not store.is_live or covers(store.number, recorded):", "if True:"),
        Edit("readings.py", 'max(int(record.get("seen_bound", 0)), int(entry.get("own_bound", 0)))', "0"),
        Edit("planning/next_command.py", "check_start_by_hand(service, by_hand)"),
        Edit("planning/checks/node_checks.py", "check_start_by_hand(service, [node.name])", "None"),
        nodes=1,
    ),
    "a repair that is refused is not followed by a start below its number": _case(
        [Backup("early", is_busy=True), Restore(((STORE, "early"),), has_read_runbook=True)],
        Edit("planning/next_command.py", "repetition := _advise_repair_asked_for(service, findings)"),
    ),
    "a raise that has died goes on although the restore has undone a rename": _case(
        [MIGRATE, Backup("early"), Command(RENAME), Command("reverse.yml"),
         Restore(((DUMP, "early"),), events=(Event("kill", None, "raise_bound", 1),))],
        Edit("planning/procedures/repair.py", "continues_raise and backup.has_number_of_repair(service)"),
    ),
    "no run starts nodes on an older store whose TimeLock may have been restored with it": _case(
        [MIGRATE, Backup("early", is_busy=True), Command("server_list.yml"),
         Restore(((STORE, "early"), (TIMELOCK, "early")), unasked="resume.yml")],
        Edit("planning/restored_backup.py", "choose_repair(service) != INVALIDATE", "True"),
    ),
    "no rollback is offered for tables from before a later migration, since TimeLock may be as old": _case(
        [MIGRATE, Backup("first"), Command("reverse.yml"), MIGRATE, Backup("second"),
         Restore(((TABLES, "first"), (TIMELOCK, "second")), is_month_later=True, prefers_alternative=True)],
        Edit("planning/restored_backup.py", "service.is_bound_invalidated and is_below_final_bound(store)"),
    ),
    "no run starts nodes on TimeLock below the bound that a later run has seen": _case(
        [MIGRATE, Backup("early"), killed("reverse.yml", "quiet_stop"), RESUME,
         Restore(((TABLES, "early"), (FILES, "early")), unasked="resume.yml")],
        Edit("gate/numbers.py", "not is_above(reached, known.recorded_bound)"),
    ),
    "embedded files on an older invalidated store are not sent to a migration that refuses it": _case(
        [MIGRATE, Backup("migrated"), Command("reverse.yml"), Backup("embedded"), MIGRATE,
         Restore(((TABLES, "migrated"), (FILES, "embedded")))],
        Edit("planning/checks/timestamp_source_checks.py", "is_below_final_bound(service.store_reading)"),
    ),
    "a rollback that fails starts no node on a TimeLock that has lost its data": _case(
        [Backup("early"), MIGRATE,
         Restore(((TIMELOCK, "early"),), events=(Event("time_out", None, "quiet_stop", 2),), prefers_alternative=True)],
        Edit("procedures/failure/recover.py", "_would_restore_onto_lost_timelock(inputs):", "False:"),
    ),
    "a second resume still counts a node that has left the inventory during the rollback": _case(
        [MIGRATE, killed("reverse.yml", "reverse_restore"), Event("add_embedded"), Event("die_and_drop", ONE)],
        Edit(_RECONCILE, "name in retired_before", "True"),
    ),
    "the held file of a repair offers no release": _case(
        [Backup("early", is_busy=True),
         Restore(((TABLE, "early"),), events=(Event("kill", None, "raise_bound"),), follows_held_files=True)],
        Edit("node/files/hold.py", "if playbook == REPAIR:", "if False:"),
        Edit("node/files/hold.py", "not in (MIGRATE, REHEARSE):", "not in (MIGRATE, REHEARSE, REPAIR):"),
    ),
}  # fmt: skip
