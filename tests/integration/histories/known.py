# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Histories in which 0.5.0 let timestamps go back or left nodes down, each with the edits that take its mend out."""

from __future__ import annotations

from typing import NamedTuple

from .history import Command, Event, History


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


def _case(entries, *edits):
    return Case(History(tuple(entries)), edits)


ONE, TWO, THREE = "orders-1", "orders-2", "orders-3"
MIGRATE, RESUME, ABORT = Command("migrate.yml"), Command("resume.yml"), Command("abort.yml")
RENAME = "rename_namespace.yml -e timelock_rename_to=sales"
_UNLISTED = "planning/checks/unlisted_nodes.py"

CASES = {
    "a rename misses a node that has left the inventory": _case(
        [MIGRATE, Event("die_and_drop", THREE), Command(RENAME), Event("come_back", THREE)],
        Edit(_UNLISTED, "source != get_target_source(service)"),
    ),
    "a rename is renamed back though the node that served is gone": _case(
        [
            MIGRATE, killed(RENAME, "restart_others"), Event("destroy", ONE),
            *[Command(f"abort.yml -e timelock_confirmed_down={ONE}")] * 6,
        ],
        Edit("planning/facts.py", "or is_on_record", ""),
        Edit("planning/facts.py", 'bool(self.trusted_node_sources_record.get("renamed"))'),
    ),
    "a run that goes on forgets no node": _case(
        [
            killed("migrate.yml", "restart_others"), Event("isolate", ONE), Event("drop", ONE), ABORT,
            killed("resume.yml", "stop"), ABORT, Event("come_back", ONE),
        ],
        Edit(
            "procedures/node_progress.py", '"nodes": sources,',
            '"nodes": dict(zip(context.nodes, map(sources.get, context.nodes))),'
        ),
    ),
    "a held file allows nothing that is unsafe": _case(
        [MIGRATE, killed(RENAME, "restart_first"), Event("lose_ssh", THREE), Event("release", THREE), RESUME],
        Edit("node/files/hold.py", "playbook not in _AS_IT_WAS", "playbook == 'reverse.yml'"),
        Edit("node/files/hold.py", "_AS_IT_WAS[playbook]", "_AS_IT_WAS.get(playbook, 'has its new namespace yet')"),
        Edit("procedures/coordinator.py", "_may_sessions_use_old_namespace(caller, inputs.context)"),
    ),
    "a second timestamp service keeps the nodes held": _case(
        [Command("migrate.yml", (Event("start_stray", None, "fast_forward"),)), ABORT],
        Edit("planning/checks/second_service.py", "record.unfinished_direction not in (MIGRATE, ROLL_BACK)", "True"),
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
        Edit("planning/facts.py", "or is_untouched", ""),
    ),
    "a rename goes on when the only renamed node is lost": _case(
        [MIGRATE, killed(RENAME, "restart_others"), Event("wait"), Event("die", ONE), RESUME],
        Edit("planning/checks/numbers.py", "max(own, other)", "own"),
    ),
    "a run goes on with a host that has replaced another": _case(
        [killed("migrate.yml", "read_back"), Event("replace", THREE)],
        Edit(
            _UNLISTED, "if elsewhere:",
            "if elsewhere or (service.record.has_unfinished_run"
            " and set(service.node_names) - set(service.recorded_timestamp_sources)):",
        ),
        Edit(_UNLISTED, " or not unlisted", ""),
    ),
}  # fmt: skip
