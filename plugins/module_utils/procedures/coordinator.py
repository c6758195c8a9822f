# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The coordinator's operations that several steps of a handover share: ask, prove, and record."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Callable, Optional

from ..run.journal import EFFECTS
from .checks.migration import proofs_of_nodes
from .given import Given, Known, Result

Run = Callable[[str, Result, Optional[str]], Result]
"""Runs a module with its arguments, and returns its result. The third argument is the step that the journal names, if
that is not the current one."""

STORE_AWAY = "kvs-unreachable"
_FIRST_PAUSE_SECONDS, _LAST_PAUSE_SECONDS = 0.5, 2.0


class Failed(Exception):
    """An operation of the step has failed, with this result."""

    def __init__(self, result: Result) -> None:
        super().__init__(result.get("msg"))
        self.result = result


class Do:
    """Runs a step's checks of the store and of TimeLock, and its one ``effect``. Each writes to the journal.

    A store that is away is waited for, for ``patience`` seconds in all. Its restart has cut off every client, so a
    forgotten one then gets ``reconnect_seconds`` to show its session again.
    """

    def __init__(self, run: Run, effect: str | None, patience: float = 0.0, reconnect_seconds: float = 0.0) -> None:
        self._run = run
        self._effect = effect
        self._patience = patience
        self._reconnect_seconds = reconnect_seconds
        self.part_of: str | None = None
        self.changed = False
        self.diffs: list[Result] = []

    def __call__(self, module: str, may_fail: bool = False, **arguments: Any) -> Result:
        """The module's result. A failure raises Failed, unless the module ``may_fail``."""
        if module in EFFECTS and module != self._effect:
            raise ValueError(f"{module} is not the effect of this step")
        came = self._patiently(module, {name: one for name, one in arguments.items() if one is not None})
        if came.get("failed") or came.get("unreachable"):
            if may_fail:
                return came
            raise Failed(came)
        self.changed = self.changed or bool(came.get("changed"))
        self.diffs += [came["diff"]] if came.get("diff") else []
        return came

    def _patiently(self, module: str, arguments: Result) -> Result:
        """Each effect reads first and is conditional, so it may be repeated. A lost answer stays unknown till then."""
        lost: Result = {}
        pause, was_away = _FIRST_PAUSE_SECONDS, False
        while True:
            began = time.monotonic()
            came = self._run(module, arguments, self.part_of)
            is_away = came.get("code") == STORE_AWAY
            if was_away and not is_away:
                time.sleep(self._reconnect_seconds)
                if module == "kvs_sessions_info":
                    was_away = False
                    continue
            if not is_away or self._patience <= 0:
                return {**came, **lost} if came.get("failed") else came
            was_away = True
            lost = {"fate_unknown": True} if came.get("fate_unknown") else lost
            self._patience -= time.monotonic() - began + pause
            time.sleep(pause)
            pause = min(2 * pause, _LAST_PAUSE_SECONDS)

    @contextmanager
    def as_part_of(self, step: str) -> Iterator[None]:
        """What is done within belongs to the earlier ``step``. After a failure ``part_of`` still names that."""
        self.part_of = step
        yield
        self.part_of = None


def prove_offline(do: Do, given: Given) -> list[Result]:
    """The proofs that every node is held and gone, and that nobody else has a session. Refuses without them."""
    return prove_gone(given) + prove_alone(do, given)


def prove_gone(given: Given) -> list[Result]:
    """The proofs that every node is held and gone. Refuses without them."""
    return proofs_of_nodes(given.plan.nodes_to_stop, given.stopped)


def prove_alone(do: Do, given: Given) -> list[Result]:
    """The proof, if available, that no other client has a session at the store. Refuses if one has."""
    known = given.known
    sessions = do(
        "kvs_sessions_info", kvs=known.kvs, ignore_sessions=known.ignore_sessions, host_looks=given.host_looks,
        known_clients=known.other_clients, wait=known.session_wait, seen_before=known.outage.all_were_seen,
        refuse=known.outage.all_are_down, accept_unproven=known.accept_unproven, view=known.plan.view or None,
        **of_run(known),
    )  # fmt: skip
    return [sessions["proof"]] if sessions["proof"] else []


def require_free_way(do: Do, known: Known) -> None:
    """Refuse while the nodes still serve, if sessions or locks of others that the plan has found do not go."""
    in_the_way = {
        what: [one for one in ones if one["user"] not in known.logins_in_wave]
        for what, ones in known.plan.in_the_way.items()
    }
    if any(in_the_way.values()):
        do(
            "kvs_sessions_info", kvs=known.kvs, ignore_sessions=known.ignore_sessions, view=known.plan.view,
            in_the_way=in_the_way, wait=known.session_wait, refuse=True,
        )  # fmt: skip


def read_store(do: Do, known: Known, **more: Any) -> Result:
    """The result of timestamp_info."""
    return do("timestamp_info", kvs=known.kvs, **more)


def ask_timelock(do: Do, known: Known, namespace: str | None = None, **more: Any) -> Result:
    """The result of timelock_info, with a fresh timestamp of the service's ``namespace``."""
    return do("timelock_info", namespace=namespace or known.namespace, fresh_timestamp=True, **more, **known.timelock)


def await_store(do: Do, known: Known, come: Callable[[Result], bool]) -> Result:
    """Poll the store until ``come`` is true of it. Returns its state, even if the started client was too slow."""
    for _second in range(15):
        store = read_store(do, known)
        if come(store):
            return store
        time.sleep(1)
    return read_store(do, known)


def write_down(do: Do, known: Known, state: str = "noted", **more: Any) -> Result:
    """Update the service's record, and return it."""
    return do("handover_record", kvs=known.kvs, state=state, **of_run(known), **more)


def of_run(known: Known) -> dict[str, Any]:
    """The arguments that attribute an effect or a proof to this run and its lock."""
    return {"service": known.service, "run_id": known.run_id, "epoch": known.epoch}


def down_for(known: Known) -> float:
    """Seconds since the files were staged, when the window began."""
    return time.time() - known.outage.down_since
