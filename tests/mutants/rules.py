# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mutants that show the gate to be needed: each of its rules taken out, and bugs planted in it or in the plan."""

from __future__ import annotations

from collections.abc import Iterator

from histories.history import Command, Event, History
from histories.known import ABORT, MIGRATE, RENAME, STRAY, THREE
from histories.simulation import Simulation

from .edits import Edit
from .mends import FORGETTING, NO_ONE_SOURCE, NO_SECOND_SERVICE
from .mutant import Mutant, Replay, Sabotage, Search

_EPOCHS, _STARTS, _LIVE, _PROOFS = (f"gate/{name}.py" for name in ("epochs", "starts", "live_bound", "proof_rules"))
_RENAME_WITHOUT_A_NODE = Sabotage(
    History((MIGRATE, Event("die_and_drop", THREE), Command(RENAME), Event("come_back", THREE)))
)
_RULES = {
    "2: no start without a permit": Mutant([Edit(_EPOCHS, '"files" in handover')], Sabotage(History((MIGRATE,)))),
    "2: no node leaves the record unproved": Mutant(FORGETTING, _RENAME_WITHOUT_A_NODE),
    "3: one source": Mutant([NO_ONE_SOURCE], _RENAME_WITHOUT_A_NODE),
    "4: no other session": Mutant(
        [
            Edit(_STARTS, "if seen.sessions.clients:", "if False:"),
            Edit(_STARTS, "check_sessions_current(store, seen, proofs.now)", "None"),
            Edit("gate/second_service.py", 'evidence = store.record.get("fenced_service")', "evidence = None"),
            Edit(_PROOFS, "require_proof(proofs, SESSIONS)", "None"),
        ],
        Sabotage(History((MIGRATE, Event("start_stray_on_timelock"), Command("reverse.yml")))),
    ),
    "5: the new counter is above": Mutant(
        [
            Edit(_PROOFS, "require_above_bound(fresh, above)", "pass"),
            Edit(_LIVE, "not covers(at_least, issued)"),
            Edit(_STARTS, "in _list_namespaces_left(sources, source):", "in ():"),
        ],
        # A node that starts on TimeLock fast-forwards above the store's bound, but not above another namespace.
        Sabotage(History((MIGRATE, Command(RENAME)))),
    ),
    "5: no way back to a source that was left": Mutant(
        [
            Edit(_STARTS, "not is_in_use(sources, store, nodes, EMBEDDED)"),
            Edit(_STARTS, "if is_in_use(sources, store, nodes, source):", "if True:"),
        ],
        Sabotage(History((MIGRATE, Command(RENAME), Command("rename_namespace.yml -e timelock_rename_to=orders")))),
    ),
    "6: one election": Mutant(
        [Edit(_STARTS, "if name in wanted}", "if False}")],
        Sabotage(History((MIGRATE, Event("add"), MIGRATE, Command("reverse.yml")), nodes=1)),
    ),
    "6: no second service": Mutant([NO_SECOND_SERVICE], Sabotage(History((Command("migrate.yml", (STRAY,)), ABORT)))),
}
"""The edits that take each rule out, and a history in which the rule is needed."""

_PLANTED = {
    "a start does not ask for its permit": (
        Edit(
            "operations/node_online.py",
            'require_permit(parameters["handover"], run.guard, disk.sha256(content), OWN, STAGED)',
        ),
    ),
    "a record is trusted after a failover": (
        Edit("gate/reconcile.py", 'entry.get("timeline") != store.identity.get("timeline")'),
    ),
    "nodes start on a fallen bound": (
        Edit(_STARTS, "not covers(store.number, highest)"),
        # The gate has a second check for a fallen bound, and either one prevents the start.
        Edit("gate/restores.py", "covers(store.number, recorded)", "True"),
    ),
    "an old process is judged by its new file": (Edit("gate/reconcile.py", "node.may_use_former_file"),),
}
"""Bugs that a hostile search must find, by any of its oracles."""

_NO_EPOCH = (
    Edit(_EPOCHS, 'record and holder and Guard(holder.get("run_id", ""), record.epoch) == guard', "True"),
    Edit(_EPOCHS, "is_same_run or is_later_run", "True"),
)

RULES = {
    # Without this rule a stale run touches a node, but rule 2 still keeps every timestamp from going back.
    "1: the epoch": Mutant(_NO_EPOCH, Search(500)),
    **_RULES,
}


class _MoveWhileDown:
    """An entry of a history: the nodes stop, and the database is loaded from a dump."""

    def happen(self, simulation: Simulation) -> None:
        simulation.world.table_oid += 1
        simulation.world.was_restored = True
        for host in simulation.world.hosts:
            host.client = None

    def shorter(self) -> Iterator[_MoveWhileDown]:
        return iter(())


_ACCEPT = Command("repair.yml -e timelock_repair_action=accept")
_REPAIR = "planning/procedures/repair.py"
PLANTED = {
    **{name: Mutant(edits, Search(500)) for name, edits in _PLANTED.items()},
    "the plan records a move while the nodes are down": Mutant(
        [
            Edit(_REPAIR, "why := _explain_why_unsuitable(service)"),
            Edit(_REPAIR, " or backup.has_move_to_record(service),", " or True,"),
        ],
        Replay(
            History((Command("rehearse.yml"), _MoveWhileDown(), _ACCEPT)),
            "the gate refuses what the plan has accepted: bound-below-record",
        ),
    ),
}
