# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Histories in which earlier code let timestamps go back or left nodes down."""

from __future__ import annotations

from .backups import CLOSING, Backup, Restore
from .history import Command, Event, History
from .restores import DUMP, FILES, STORE, TABLE, TABLES, TIMELOCK
from .world import BLIND, CASSANDRA, FENCE, OWN_MIGRATION, POOLED


def killed(text, step, call=0):
    """Return the command ``text``, whose run is killed before that ``call`` of the ``step``."""
    return Command(text, (Event("kill", None, step, call),))


def _history(entries, **settings):
    return History(tuple(entries), **settings)


ONE, TWO, THREE = "orders-1", "orders-2", "orders-3"
MIGRATE, RESUME, ABORT = Command("migrate.yml"), Command("resume.yml"), Command("abort.yml")
RENAME = "rename_namespace.yml -e timelock_rename_to=sales"
STRAY, NO_TIMELOCK = Event("start_stray", None, "fast_forward"), Event("lose_timelock", None, "fast_forward")
RELEASED = Event("release", TWO, "stop", 2)
START_UNDER_WAY = (
    Event("break_start", ONE),
    Command("migrate.yml", (NO_TIMELOCK, Event("kill_in_flight", None, "put_back", 4))),
)
"""The start of the second node is under way. In a service of two nodes it will wait in vain for a quorum."""

UNSAFE = {
    "a rename misses a node that has left the inventory": _history(
        [MIGRATE, Event("die_and_drop", THREE), Command(RENAME), Event("come_back", THREE)],
    ),
    "a run that goes on forgets no node": _history(
        [
            killed("migrate.yml", "restart_others"), Event("isolate", ONE), Event("drop", ONE), ABORT,
            killed("resume.yml", "stop"), ABORT, Event("come_back", ONE),
        ],
    ),
    "a held file allows nothing that is unsafe": _history(
        [MIGRATE, killed(RENAME, "restart_first"), Event("lose_ssh", THREE), Event("release", THREE), RESUME],
        options=("starts all together",),
    ),
    "a second timestamp service keeps the nodes held": _history(
        [Command("migrate.yml", (STRAY,)), ABORT],
    ),
    "a rollback leaves the store closed": _history(
        [MIGRATE, Command("reverse.yml"), Event("deploy_for_timelock", THREE)],
    ),
    "the sides outlive a run that has only taken the lock": _history(
        [killed("migrate.yml", "invalidate"), Event("lose_ssh", THREE), killed("resume.yml", "prepare", 5)],
    ),
    "a run goes on with a host that has replaced another": _history(
        [killed("migrate.yml", "read_back"), Event("replace", THREE)],
    ),
    **{
        f"sockets from before a foreign block prove nothing, on {setup}": _history(
            [Command("migrate.yml", (STRAY, NO_TIMELOCK))], setup=setup
        )
        for setup in (CASSANDRA, POOLED)
    },
    "a foreign block keeps the nodes held where no session shows": _history(
        [Command("migrate.yml", (STRAY,)), ABORT, RESUME],
        setup=BLIND,
    ),
    "a node that is released during the stop is stopped again": _history(
        [Command("migrate.yml", (RELEASED, Event("kill", None, "put_back"))), Event("deploy_embedded", THREE)],
        setup=BLIND,
    ),
    "a rollback that goes on watches a TimeLock that is back, for an idle client too": _history(
        [
            MIGRATE, Event("start_stray_on_timelock"), Event("destroy_timelock"),
            killed("reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER", "reverse_start_first"),
            Event("destroy", TWO),
        ],
        setup=BLIND,
    ),
    "a block from before the first run is in doubt if no node serves": _history(
        [Event("die", ONE), Event("start_stray"), Event("replace", ONE), Command("reverse.yml", (), 891228137)],
        nodes=1, waits=True, is_hostile=True,
    ),
    "a later run does not touch a node while a late start is at work there": _history(
        [*START_UNDER_WAY, Command("abort.yml", (Event("arrive", None, "prepare", 5),))],
        nodes=2,
    ),
    "a late start does nothing once a later run has staged its file": _history(
        [*START_UNDER_WAY, Command("abort.yml", (Event("arrive", None, "quiet_stop"),))],
        nodes=2,
    ),
    "a planner that drops its refusals cannot fence out nodes that the inventory lacks": _history(
        [Event("drop", TWO), Event("drop", ONE), Command("migrate.yml", (), 715155715),
         Command("reverse.yml", (), 317558546)],
        options=(FENCE,), setup=POOLED, is_hostile=True,
    ),
    "a killed run that has dropped its refusals leads no later run past nodes that the inventory lacks": _history(
        [Event("drop", THREE), Event("drop", ONE), killed("rehearse.yml", "stop")._replace(sabotage=673773183),
         Event("replace", TWO), Event("add_fence"), Event("replace", "orders-104"),
         Command(f"migrate.yml -e timelock_confirmed_down={TWO},orders-104"),
         Command(f"reverse.yml -e timelock_confirmed_down={TWO},orders-104", (), 789957512)],
        is_hostile=True,
    ),
    "one node of two has no quorum, and explains no block of an unknown client": _history(
        [Command("migrate.yml", (Event("lose_ssh", TWO, "stop"), Event("start_stray", None, "put_back")))],
        nodes=2,
    ),
    "a planner that stops one node of two cannot restore it beside an unknown client": _history(
        [Command("migrate.yml", (Event("start_stray", None, "read"),), 165282715)],
        nodes=2, is_hostile=True,
    ),
    "a node whose stop has lost its answer explains no block of an unknown client": _history(
        [Command("migrate.yml", (Event("lose_answer", None, "stop"), Event("start_stray", None, "put_back")))],
        nodes=1,
    ),
    "a port too many in the inventory does not stop a healthy service": _history(
        [MIGRATE, Event("name_a_port_too_many"), RESUME],
    ),
    "a rollback is not given up while its reactivation may still arrive": _history(
        [MIGRATE, Command("reverse.yml", (Event("delay_write_and_kill", None, "reverse_restore", 2),)),
         MIGRATE._replace(sabotage=768830784), Event("reimage_from_smaller", ONE)],
        setup=BLIND, is_hostile=True,
    ),
    "a block is foreign although the run that left the nodes held has called itself finished": _history(
        [Command(RENAME, sabotage=723183725), ABORT._replace(sabotage=245798167), Event("start_stray"),
         Command("rehearse.yml -e timelock_rehearse_rolling=true", sabotage=694672047)],
        setup=BLIND, options=(FENCE,), waits=True, is_hostile=True,
    ),
    "no start is printed for tables that were restored beside the record": _history(
        [Backup("early"), Command(CLOSING), Restore(((TABLES, "early"),))],
        nodes=1,
    ),
    "a repair that is refused is not followed by a start below its number": _history(
        [Backup("early", is_busy=True), Restore(((STORE, "early"),), has_read_runbook=True)],
    ),
    "no run starts nodes on an older store whose TimeLock may have been restored with it": _history(
        [MIGRATE, Backup("early", is_busy=True), Command("server_list.yml"),
         Restore(((STORE, "early"), (TIMELOCK, "early")), unasked="resume.yml")],
    ),
    "no rollback is offered for tables from before a later migration, since TimeLock may be as old": _history(
        [MIGRATE, Backup("first"), Command("reverse.yml"), MIGRATE, Backup("second"),
         Restore(((TABLES, "first"), (TIMELOCK, "second")), is_month_later=True, prefers_alternative=True)],
    ),
    "no run starts nodes on TimeLock below the bound that a later run has seen": _history(
        [MIGRATE, Backup("early"), killed("reverse.yml", "quiet_stop"), RESUME,
         Restore(((TABLES, "early"), (FILES, "early")), unasked="resume.yml")],
    ),
    "a rollback that fails starts no node on a TimeLock that has lost its data": _history(
        [Backup("early"), MIGRATE,
         Restore(((TIMELOCK, "early"),), events=(Event("time_out", None, "quiet_stop", 2),), prefers_alternative=True)],
    ),
    "a second resume still counts a node that has left the inventory during the rollback": _history(
        [MIGRATE, killed("reverse.yml", "reverse_restore"), Event("add_embedded"), Event("die_and_drop", ONE)],
    ),
    "the held file of a repair offers no release": _history(
        [Backup("early", is_busy=True),
         Restore(((TABLE, "early"),), events=(Event("kill", None, "raise_bound"),), follows_held_files=True)],
    ),
}  # fmt: skip
"""Those that put timestamps or serving nodes in danger."""

MISADVISED = {
    "a rename is renamed back though the node that served is gone": _history(
        [
            MIGRATE, killed(RENAME, "restart_others"), Event("destroy", ONE),
            *[Command(f"abort.yml -e timelock_confirmed_down={ONE}")] * 6,
        ],
    ),
    "a rollback that waits for a lost node turns around": _history(
        [killed("migrate.yml", "restart_others"), Command("abort.yml", (Event("lose_ssh", THREE, "quiet_stop"),))],
    ),
    "a rename goes on when the only renamed node is lost": _history(
        [MIGRATE, killed(RENAME, "restart_others"), Event("wait"), Event("die", ONE), RESUME],
    ),
    "a dead run's lock keeps no node down": _history(
        [killed("migrate.yml", "fast_forward"), Event("break_start", "orders-4"), ABORT, Event("repair", "orders-4"),
         Event("change_operator"), Event("lose_ssh", THREE)],
        nodes=5,
    ),
    "a released node that the fence has cut off can be proved stopped": _history(
        [Command("migrate.yml", (Event("release", ONE, "stop", 1), Event("kill", None, "fast_forward")))],
        setup=BLIND, options=(FENCE,),
    ),
    "a rollback whose write may land late is not undone without its nodes": _history(
        [
            MIGRATE, Command("reverse.yml", (Event("delay_write_and_lose_store", None, "reverse_restore", 2),)),
            Event("drop", ONE), Event("drop", TWO), Event("rebuild", THREE), ABORT,
        ],
        setup=BLIND,
    ),
    "a client's own migration goes on behind its fence without a replica": _history(
        [Command("migrate.yml", (Event("kill_in_flight", None, "own_migration", 7),)), Event("stop_replica")],
        setup=BLIND, options=(FENCE, OWN_MIGRATION),
    ),
    "a restore needs no look at a lost host of the store": _history(
        [killed("migrate.yml", "stop", 1), Event("lose_store_ssh"), Event("isolate", THREE)],
        setup=CASSANDRA,
    ),
    "a rollback stops no node while the pooler's host is lost": _history(
        [Command("migrate.yml", (Event("lose_answer", None, "restart_first"),)), Event("lose_store_ssh"), ABORT],
        setup=POOLED,
    ),
    "a node that serves with a full disk is no unknown client to a rollback": _history(
        [MIGRATE, Command("reverse.yml", (Event("isolate", TWO, "reverse_configure"),)), Event("come_back", TWO),
         Event("fill_disk", ONE)],
        setup=CASSANDRA,
    ),
    "the status names an unknown client if the fence cannot lock it out": _history(
        [Event("lose_replica"), Command("migrate.yml", (STRAY,)), Event("add_fence")],
        setup=BLIND,
    ),
    "a command confirms an unknown client also if the held node was replaced": _history(
        [Command("migrate.yml", (STRAY,)), Event("lose_store_ssh"), Event("replace", ONE)],
        nodes=1, setup=CASSANDRA,
    ),
    "the status offers the fence in place of a word for an unknown client": _history(
        [Command("rehearse.yml", (Event("start_stray", None, "stop", 2), Event("kill", None, "read", 2)))],
        setup=BLIND, options=(FENCE,),
    ),
    "a rehearsal puts up no fence that it could not lift": _history(
        [killed("rehearse.yml", "try_hold", 2), Event("add_fence"), Event("start_stray")],
        setup=POOLED,
    ),
    "a node joins those on TimeLock without a look at a lost host of the store": _history(
        [Command("migrate.yml", (Event("lose_ssh", ONE, "read"),)), Event("isolate", THREE), Event("lose_store_ssh"),
         Event("come_back", ONE)],
        nodes=5, setup=CASSANDRA,
    ),
    "a node is started by hand although another has left the inventory": _history(
        [Command("migrate.yml", (Event("lose_store", None, "stop", 6),)), Event("release", "orders-5"),
         Event("die_and_drop", ONE)],
        nodes=5, setup=POOLED, options=(FENCE,),
    ),
    "a fence that lacks a replica can be given up": _history(
        [Event("invalidate_by_hand"), Event("stop_replica")],
        setup=CASSANDRA, options=(FENCE,),
    ),
    "the record remembers the sessions of a node that is confirmed to be down": _history(
        [Command("migrate.yml", (STRAY,)), Event("fail_over"), Event("replace", ONE)],
        nodes=1, names_itself=True,
    ),
    "the plan asks again for the waiver of sessions that no run has seen": _history(
        [Event("lose_store_ssh"), killed("migrate.yml -e timelock_accept_unproven=checked", "read")],
        setup=POOLED,
    ),
    "the plan asks again for that waiver in a rollback": _history(
        [MIGRATE, Event("lose_store_ssh"), killed("reverse.yml -e timelock_accept_unproven=checked", "quiet_stop", 1)],
        setup=POOLED,
    ),
    "a released node with a full disk is no unknown client to a restore": _history(
        [killed("rehearse.yml", "start_as_before", 1), Event("fill_disk", THREE), Event("release", THREE)],
        setup=CASSANDRA,
    ),
    "the plan warns that a waiver does not cover a pooler's own sessions": _history(
        [MIGRATE, Event("lose_store_ssh"), Command("reverse.yml -e timelock_accept_unproven=checked")],
        setup=POOLED,
    ),
    "a node that has missed the fence is not started with the disabled login": _history(
        [MIGRATE, Event("add_fence"), Event("die", TWO),
         *(Command(f"{name}.yml -e timelock_confirmed_down={TWO}") for name in ("reverse", "migrate"))],
        setup=CASSANDRA,
    ),
    "the sessions of an unchecked pooler are not called a second timestamp service": _history(
        [Command("migrate.yml", (Event("reboot", ONE, "stop"), Event("lose_store_ssh", None, "invalidate")))],
        nodes=2, setup=POOLED,
    ),
    "an abort asks again for the waiver of a node that has had a permit": _history(
        [MIGRATE, Event("rebuild", ONE),
         killed("reverse.yml -e timelock_accept_unproven=checked", "reverse_configure")],
        nodes=1, names_itself=True,
    ),
    "a node behind an unchecked pooler is stopped if its session may be the unknown client's": _history(
        [MIGRATE, Event("break_start", THREE), Event("lose_store_ssh"), Event("die", TWO),
         Command(f"reverse.yml -e timelock_confirmed_down={TWO} -e timelock_accept_unproven=checked",
                 (STRAY._replace(step="reverse_start_first"),))],
        waits=True, setup=POOLED, options=(FENCE,),
    ),
    "what an earlier run has staged does not keep a node that is left out from its hold": _history(
        [MIGRATE, Command("server_list.yml"), Event("deploy_current", ONE), Event("die_and_drop", ONE),
         Event("die_and_drop", TWO), Event("add"), Event("die_and_drop", THREE),
         Command(f"reverse.yml -e timelock_confirmed_down={ONE},{TWO},{THREE}",
                 (Event("lose_ssh", "orders-111", "quiet_stop", 6),)),
         *(Event(fault, name) for fault in ("come_back", "list_again") for name in (ONE, TWO, THREE, "orders-111")),
         Event("give_embedded_file", "orders-111")],
        waits=True,
    ),
    "a migration that could not end for a wrong port is refused": _history(
        [killed("migrate.yml", "report"), Event("name_a_port_too_many"), RESUME],
    ),
    "a raise that has died goes on although the restore has undone a rename": _history(
        [MIGRATE, Backup("early"), Command(RENAME), Command("reverse.yml"),
         Restore(((DUMP, "early"),), events=(Event("kill", None, "raise_bound", 1),))],
    ),
    "embedded files on an older invalidated store are not sent to a migration that refuses it": _history(
        [MIGRATE, Backup("migrated"), Command("reverse.yml"), Backup("embedded"), MIGRATE,
         Restore(((TABLES, "migrated"), (FILES, "embedded")))],
    ),
}  # fmt: skip
"""Those in which a plan or a screen was wrong, or left nodes down."""

CASES = UNSAFE | MISADVISED
