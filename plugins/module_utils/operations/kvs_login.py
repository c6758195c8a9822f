# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shut a login out of a key-value service, or let it in again."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS
from ..gate.bound_rules import require_embedded_service, require_stopped_before_fence
from ..gate.epochs import require_guard
from ..gate.proof_rules import Proofs
from ..proofs import Guard, stamp_now
from ..refusal import Refusal
from ..run.operation import Caller, Result, operation
from ..stores.bound_changes import read_for_gate
from ..stores.interface import LoginChange, Store
from ..stores.opening import open_store
from ..stores.session_names import describe_sessions

DISABLED = "disabled"

ARGUMENT_SPEC = {
    "kvs": KVS,
    "login": {"type": "str", "required": True},
    "state": {"type": "str", "required": True, "choices": [DISABLED, "enabled"]},
    "run_id": {"type": "str", "required": True},
    "epoch": {"type": "int", "required": True},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "node_proofs": {"type": "list", "elements": "dict", "default": []},
    "max_proof_age": {"type": "float", "default": 300.0},
}


@operation(ARGUMENT_SPEC)
def kvs_login(
    caller: Caller,
    *,
    kvs: Result,
    login: str,
    state: str,
    run_id: str,
    epoch: int,
    nodes: Sequence[str] = (),
    node_proofs: Sequence[Result] = (),
    max_proof_age: float = 300.0,
) -> Result:
    """Bring the login into ``state``; see the module's RETURN.

    Raises Refusal: ``proof-missing``, ``operator-lock-lost``, ``fence-login``, ``fence-denied``, ``fence-unsupported``,
    ``fence-open``, or as Store.put_login does.
    """
    guard, enabled = Guard(run_id, epoch), state != DISABLED
    if not enabled:
        require_stopped_before_fence(Proofs(nodes, node_proofs, None, None, max_proof_age, stamp_now()), guard)
    with closing(open_store(kvs)) as store:
        found = store.require_login(login)
        if found.own:
            raise Refusal(
                "fence-denied",
                f"The run cannot disable the login {login}, because it uses that login itself.",
            )
        if enabled and not found.enabled:
            require_embedded_service(read_for_gate(store), guard)
        if not caller.check_mode:
            return _result(login, store.put_login(login, enabled, guard))
        before = found.counts_as_enabled(enabled)
        return _result(login, _foreseen(store, login, before, enabled, guard))


def _foreseen(store: Store, login: str, before: bool, enabled: bool, guard: Guard) -> LoginChange:
    """The change that would be made to the login, for check mode."""
    require_guard(store.record(), guard)
    ends = store.ends_sessions and not enabled
    ended = [session for session in store.sessions() if session["user"] == login] if ends else []
    return LoginChange(before, enabled, ended)


def _result(login: str, change: LoginChange) -> dict:
    before, after = ({"login": login, "enabled": enabled} for enabled in (change.before, change.after))
    return {
        "changed": before != after or bool(change.ended),
        "before": before,
        "after": after,
        "sessions": change.ended,
        "ended": describe_sessions(change.ended),
        "diff": {"before": before, "after": after},
    }
