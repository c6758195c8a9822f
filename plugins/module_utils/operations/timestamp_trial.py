# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests, while the nodes still serve, whether the database accepts the changes that a run will make.

Only a step calls this.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS
from ..bound import ACTIVE, INVALIDATED, LARGEST_BOUND, StoreState
from ..run.operation import Caller, Result, operation
from ..stores.interface import INVALIDATE, LET_IN, OPEN, RESTORE, SHUT_OUT, Trial, Untried
from ..stores.opening import open_store

_CHANGE_DESCRIPTIONS = {
    SHUT_OUT: "disable the old login",
    INVALIDATE: "invalidate the bound",
    RESTORE: "roll back, not even after a failed start",
    LET_IN: "enable the old login again",
    OPEN: "open the store to the client's own migration",
}
_CHANGE_LIST_OPTION = {"type": "list", "elements": "str", "choices": list(_CHANGE_DESCRIPTIONS), "required": True}

ARGUMENT_SPEC = {
    "kvs": KVS,
    "service": {"type": "str", "required": True},
    "changes": _CHANGE_LIST_OPTION,
    "needed": _CHANGE_LIST_OPTION,
    "bound": {"type": "int", "required": True},
    "login": {"type": "str"},
}


@operation(ARGUMENT_SPEC)
def timestamp_trial(
    caller: Caller,
    *,
    kvs: Result,
    service: str,
    changes: Sequence[str],
    needed: Sequence[str],
    bound: int,
    login: str | None = None,
) -> Result:
    """Test whether the database would accept those ``changes`` that are not made yet, without changing anything.

    ``bound`` and ``login`` are the values with which they are tested.

    Raises the store's Refusal of a change that is ``needed``. That of another one is among the result's ``cautions``.
    """
    try:
        with closing(open_store(kvs)) as store:
            pending = _select_pending_changes(changes, store.read(), login)
            should_test = pending and not caller.check_mode
            obstacle = store.try_changes(Trial(pending, min(bound, LARGEST_BOUND), login)) if should_test else None
    except Untried as untried:
        caution = f"{service}: not checked: whether the store accepts the run's statements. {untried.found}"
        return {"changed": False, "cautions": [f"{caution} The run continues, and no action is needed."]}
    if obstacle is None:
        return {"changed": False, "cautions": []}
    if obstacle.change in needed:
        raise obstacle.refusal
    caution = f"{service}: a run would not be able to {_CHANGE_DESCRIPTIONS[obstacle.change]}. {obstacle.refusal.found}"
    return {"changed": False, "cautions": [f"{caution} This does not stop the run. {obstacle.refusal.do}"]}


def _select_pending_changes(changes: Sequence[str], state: StoreState, login: str | None) -> tuple[str, ...]:
    """Return those of a run's planned database ``changes`` that are still possible in the store's current ``state``.

    They are taken to be made one after another.
    """
    possible = {SHUT_OUT, LET_IN} if login else set()
    if state.guarded:
        possible |= {OPEN}
    if state.empty_table or (state.state == INVALIDATED and not state.code):
        possible |= {RESTORE, OPEN}
    elif state.state == ACTIVE and not state.code and INVALIDATE in changes:
        possible |= {INVALIDATE, RESTORE, OPEN}
    return tuple(change for change in changes if change in possible)
