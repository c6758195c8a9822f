# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The caller of a step's operations, and the calls that several steps share: prove, ask, and record."""

from __future__ import annotations

import time
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Callable

from ..identity import Identity
from ..operations.handover_record import handover_record
from ..operations.kvs_sessions_info import kvs_sessions_info
from ..operations.timelock_info import timelock_info
from ..operations.timestamp_info import timestamp_info
from ..run.journal import EFFECTS
from ..run.operation import Call, Caller, Result, went_wrong
from ..stores.interface import STORE_AWAY
from ..stores.record import Document
from .results import Released, SomeResult, StepResult
from .standing import prove_gone
from .step_input import ServiceContext, StepInput

_FIRST_PAUSE_SECONDS, _LAST_PAUSE_SECONDS = 0.5, 2.0


class Coordinator(Caller):
    """Passes a step's calls on to the caller of its ``task``. Of those that change something, only its one ``effect``.

    A store that is away is waited for, for ``store_timeout`` seconds in all. Its restart has cut off every client, so a
    forgotten one then gets ``reconnect_seconds`` to show its session again.
    """

    def __init__(self, task: Caller, effect: str | None) -> None:
        super().__init__(task.check_mode)
        self._task = task
        self._effect = effect
        self.store_timeout = 0.0
        self.reconnect_seconds = 0.0
        self.part_of: str | None = None
        self.changed = False
        self.diffs: list[Result] = []
        self.so_far = StepResult()

    def perform(self, call: Call) -> Result:
        if call.module in EFFECTS and call.module != self._effect:
            raise ValueError(f"{call.module} is not the effect of this step")
        came = self._retry_while_unavailable(call._replace(step=self.part_of))
        if not went_wrong(came):
            self.changed = self.changed or bool(came.get("changed"))
            self.diffs += [came["diff"]] if came.get("diff") else []
        return came

    def _retry_while_unavailable(self, call: Call) -> Result:
        """Each effect reads first and is conditional, so it may be repeated. A lost answer stays unknown till then."""
        lost: Result = {}
        pause, was_away = _FIRST_PAUSE_SECONDS, False
        while True:
            began = time.monotonic()
            came = self._once(call)
            is_away = came.get("code") == STORE_AWAY
            if was_away and not is_away:
                time.sleep(self.reconnect_seconds)
                if call.module == kvs_sessions_info.__name__:
                    was_away = False
                    continue
            if not is_away or self.store_timeout <= 0:
                return {**came, **lost} if went_wrong(came) else came
            was_away = True
            lost = {"fate_unknown": True} if came.get("fate_unknown") else lost
            self.store_timeout -= time.monotonic() - began + pause
            time.sleep(pause)
            pause = min(2 * pause, _LAST_PAUSE_SECONDS)

    def _once(self, call: Call) -> Result:
        """An exception, such as a driver's, fails the call without a code. Its outcome then counts as unknown."""
        try:
            return self._task.perform(call)
        except Exception as error:
            return {"failed": True, "msg": f"{call.module}: {error}", "exception": traceback.format_exc()}

    def begin(self, result: SomeResult) -> SomeResult:
        """The ``result`` that the step fills in. It is returned even after a failure, since it decides what follows."""
        self.so_far = result
        return result

    @contextmanager
    def as_part_of(self, step: str) -> Iterator[None]:
        """What is done within belongs to the earlier ``step``. After a failure ``part_of`` still names that."""
        self.part_of = step
        yield
        self.part_of = None


def prove_offline(caller: Caller, inputs: StepInput) -> list[Result]:
    """The proofs that every node is held and gone, and that nobody else has a session. Refuses without them."""
    return prove_gone(inputs) + prove_alone(caller, inputs)


def prove_alone(caller: Caller, inputs: StepInput) -> list[Result]:
    """The proof, if available, that no other client has a session at the store. Refuses if one has."""
    found = read_sessions(caller, inputs, refuse=inputs.context.outage.all_are_down)
    if found["sessions"] and _may_be_on_old_namespace(caller, inputs.context):
        found = read_sessions(caller, inputs, refuse=True)
    return [found["proof"]] if found["proof"] else []


def read_sessions(caller: Caller, inputs: StepInput, refuse: bool) -> Result:
    """Return the result of kvs_sessions_info, once the sessions of the stopped nodes have had time to end."""
    context = inputs.context
    return kvs_sessions_info(
        caller, kvs=context.kvs, ignore_sessions=context.ignore_sessions, host_looks=inputs.host_looks,
        known_clients=context.other_clients, wait=context.session_wait,
        seen_before=bool(context.prepared and context.prepared.all_were_seen), refuse=refuse,
        accept_unproven=context.accept_unproven, view=context.plan.view or None, **lock_arguments(context),
    )  # fmt: skip


def _may_be_on_old_namespace(caller: Caller, context: ServiceContext) -> bool:
    """Return whether a rename has stopped every node that it reaches, and nobody is seen to use the new namespace.

    An absent node had leave to start there. Only the namespace's own movement shows that a session is not of the old
    one. Even an idle client takes a timestamp within timelock_idle_seconds.
    """
    plan = context.plan
    if not context.procedure.enters_new_namespace or len(plan.nodes_to_stop) + len(plan.absent) < len(plan.nodes):
        return False
    before = ask_timelock(caller, context)
    return not ask_timelock(caller, context, moved_since=before, moved_seconds=context.idle_seconds)["moved"]


def ask_timelock(caller: Caller, context: ServiceContext, namespace: str | None = None, **more: Any) -> Result:
    """The result of timelock_info, with a fresh timestamp of the service's ``namespace``."""
    namespace = namespace or context.namespace
    return timelock_info(caller, namespace=namespace, fresh_timestamp=True, **more, **context.timelock)


def await_store(caller: Caller, context: ServiceContext, has_come: Callable[[Result], bool]) -> Result:
    """Poll the store until ``has_come`` is true of it. Returns its state, even if the started client was too slow."""
    for _second in range(15):
        store = timestamp_info(caller, kvs=context.kvs)
        if has_come(store):
            return store
        time.sleep(1)
    return timestamp_info(caller, kvs=context.kvs)


def update_record(
    caller: Caller, context: ServiceContext, changes: Document, state: str = "noted", **more: Any
) -> Result:
    """Write ``changes`` into the service's record, and return it."""
    return handover_record(caller, kvs=context.kvs, state=state, changes=changes, **lock_arguments(context), **more)


def release(caller: Caller, context: ServiceContext, end: Document, kvs_identity: Identity | None = None) -> Released:
    """Record how the run has ended, and release the lock. The store must be that of ``kvs_identity``, if given."""
    return Released.of(update_record(caller, context, end, "released", kvs_identity=kvs_identity))


def lock_arguments(context: ServiceContext) -> dict[str, Any]:
    """The arguments that attribute an effect or a proof to this run and its lock."""
    return {"service": context.service, "run_id": context.run_id, "epoch": context.epoch}


def seconds_down(context: ServiceContext) -> float:
    """Seconds since the files were staged, when the window began."""
    return time.time() - context.outage.down_since
