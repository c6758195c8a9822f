# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The object through which a step calls operations, and the proofs, queries and record updates that steps share."""

from __future__ import annotations

import time
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Callable

from ..announced_waits import announce_end_of_wait, announce_wait
from ..identity import Identity
from ..operations.handover_record import handover_record
from ..operations.kvs_sessions_info import kvs_sessions_info
from ..operations.timelock_info import timelock_info
from ..operations.timestamp_info import timestamp_info
from ..proofs import LOCK, stamp_now
from ..run.journal import EFFECTS
from ..run.operation import Call, Caller, Result, went_wrong
from ..stores.interface import STORE_AWAY
from ..stores.punch import PunchScan
from ..stores.record import RecordedRunState
from .call_waits import describe_wait_of_call
from .node_progress import prove_nodes_stopped
from .results import LockReleaseResult, SomeResult, StepResult
from .step_input import ServiceContext, StepInput

_MIN_RETRY_SECONDS, _MAX_RETRY_SECONDS = 0.5, 2.0


class StepModuleCaller(Caller):
    """Runs the module calls of one step, retries while the database is unavailable, and rejects unplanned changes.

    Calls are passed on to the caller of the ``task``. Of the modules that change something, only ``effect`` is allowed,
    and with it the record.
    An unavailable store is waited for, for ``store_timeout`` seconds in all. Its restart has cut off every client, so a
    forgotten one then gets ``reconnect_seconds`` to show its session again.

    In an outage, the first call that scans the store's punches does so for all later ones: see ``punch_scan``.
    """

    def __init__(self, task: Caller, effect: str | None) -> None:
        super().__init__(task.check_mode)
        self._task = task
        self._effect = effect
        self.store_timeout = 0.0
        self.reconnect_seconds = 0.0
        self.attributed_step: str | None = None
        self.changed = False
        self.diffs: list[Result] = []
        self.repeated: list[str] = []
        """A sentence for the operator on each check that the step has repeated."""
        self.result_so_far = StepResult()
        self.is_in_outage = False
        self.punch_scan: PunchScan | None = None

    def perform(self, call: Call) -> Result:
        if call.module in EFFECTS and call.module not in (self._effect, self._effect and handover_record.__name__):
            raise ValueError(f"{call.module} is not the effect of this step")
        result = self._retry_while_unavailable(self._add_punch_scan(call)._replace(step=self.attributed_step))
        if self.is_in_outage and result.get("punch_scan"):
            self.punch_scan = result["punch_scan"]
        if not went_wrong(result):
            self.changed = self.changed or bool(result.get("changed"))
            self.diffs += [result["diff"]] if result.get("diff") else []
        return result

    def _add_punch_scan(self, call: Call) -> Call:
        if not self.punch_scan or "kvs" not in call.arguments:
            return call
        kvs = {**call.arguments["kvs"], "punch_scan": self.punch_scan}
        return call._replace(arguments={**call.arguments, "kvs": kvs})

    def _retry_while_unavailable(self, call: Call) -> Result:
        """Perform the ``call``, and repeat it with backoff while the store is unavailable, up to the timeout.

        Each effect reads first and is conditional, so it may be repeated. The outcome of a call whose answer was lost
        stays unknown until a repetition succeeds.
        """
        lost: Result = {}
        pause, was_unavailable = _MIN_RETRY_SECONDS, False
        while True:
            began = time.monotonic()
            result = self._perform_once(call)
            is_unavailable = result.get("code") == STORE_AWAY
            if was_unavailable and not is_unavailable:
                announce_wait("the store's clients to connect again", self.reconnect_seconds)
                time.sleep(self.reconnect_seconds)
                announce_end_of_wait()
                if call.module == kvs_sessions_info.__name__:
                    was_unavailable = False
                    continue
            if not is_unavailable or self.store_timeout <= 0:
                return {**result, **lost} if went_wrong(result) else result
            was_unavailable = True
            lost = {"fate_unknown": True} if result.get("fate_unknown") else lost
            self.store_timeout -= time.monotonic() - began + pause
            announce_wait("the store, which is unavailable", self.store_timeout + pause)
            time.sleep(pause)
            pause = min(2 * pause, _MAX_RETRY_SECONDS)

    def _perform_once(self, call: Call) -> Result:
        """Perform the ``call`` once, and turn any exception, such as a driver's, into a failed result.

        That result has no code, so its outcome counts as unknown.
        """
        try:
            return self._perform_announced(call)
        except Exception as error:
            return {"failed": True, "msg": f"{call.module}: {error}", "exception": traceback.format_exc()}

    def _perform_announced(self, call: Call) -> Result:
        """Perform the ``call``, and let the screen say what it waits for meanwhile."""
        wait = describe_wait_of_call(call)
        if wait is None:
            return self._task.perform(call)
        announce_wait(wait.subject, wait.seconds)
        try:
            return self._task.perform(call)
        finally:
            announce_end_of_wait()

    def track_result(self, result: SomeResult) -> SomeResult:
        """Remember and return the ``result`` that the step fills in, so that it is reported even after a failure.

        What it holds by then decides the recovery.
        """
        self.result_so_far = result
        return result

    @contextmanager
    def attribute_to_step(self, step: str) -> Iterator[None]:
        """Attribute the calls and any failure inside the ``with`` block to the earlier ``step``.

        After a failure ``attributed_step`` still names that step.
        """
        self.attributed_step = step
        yield
        self.attributed_step = None


def prove_service_offline(caller: Caller, inputs: StepInput) -> list[Result]:
    """Return proofs that every node is held and stopped and no other client has a database session, or refuse.

    One of them names the run's lock, so that no effect is without it whatever the operator has waived.
    """
    stops, sessions = prove_nodes_stopped(inputs), require_no_other_sessions(caller, inputs)["proof"]
    return [*stops, sessions or build_lock_proof(inputs.context)]


def build_lock_proof(context: ServiceContext) -> Result:
    return {"kind": LOCK, **get_lock_arguments(context), "taken": stamp_now()}


def require_no_other_sessions(caller: Caller, inputs: StepInput) -> Result:
    """Return the result of kvs_sessions_info; refuse if a client has a session that cannot be a serving node's."""
    result = read_store_sessions(caller, inputs, refuse=inputs.context.outage_context.all_are_down)
    if result["sessions"] and _may_sessions_use_old_namespace(caller, inputs.context):
        result = read_store_sessions(caller, inputs, refuse=True)
    return result


def read_store_sessions(caller: Caller, inputs: StepInput, refuse: bool) -> Result:
    """Return the database's sessions from kvs_sessions_info, after those of stopped nodes have had time to end."""
    context = inputs.context
    return kvs_sessions_info(
        caller, kvs=context.kvs, ignore_sessions=context.ignore_sessions, host_looks=inputs.host_looks,
        known_clients=context.other_clients, wait=context.session_wait,
        seen_before=bool(context.prepared and context.prepared.all_were_seen), refuse=refuse,
        accept_unproven=context.accept_unproven, view=context.plan.view or None, **get_lock_arguments(context),
        confirmed_hosts=[host for host in inputs.confirmed_down if host in context.plan.confirmed_hosts],
    )  # fmt: skip


def _may_sessions_use_old_namespace(caller: Caller, context: ServiceContext) -> bool:
    """Return whether, during a namespace rename, remaining database clients may still use the old namespace.

    That is so if the rename has stopped every node that it reaches, and nobody is seen to use the new namespace.

    An absent node was allowed to start there. Only the namespace's own advance shows that a session is not of the old
    one. Even an idle client takes a timestamp within timelock_idle_seconds.
    """
    plan = context.plan
    if not context.procedure.enters_new_namespace or len(plan.nodes_to_stop) + len(plan.absent) < len(plan.nodes):
        return False
    before = query_timelock(caller, context)
    return not query_timelock(caller, context, moved_since=before, moved_seconds=context.idle_seconds)["moved"]


def query_timelock(caller: Caller, context: ServiceContext, namespace: str | None = None, **options: Any) -> Result:
    """Take a fresh timestamp from ``namespace``, by default the service's, and return timelock_info's result."""
    namespace = namespace or context.namespace
    return timelock_info(caller, namespace=namespace, fresh_timestamp=True, **options, **context.timelock)


def poll_store_until(
    caller: Caller, context: ServiceContext, condition: Callable[[Result], bool], subject: str
) -> Result:
    """Poll the store until ``condition`` holds, for as long as a start may take, and return its last state.

    The screen says that the run waits for ``subject``.
    """
    deadline = time.monotonic() + context.start_timeout
    while not condition(store := timestamp_info(caller, kvs=context.kvs)) and time.monotonic() < deadline:
        announce_wait(subject, deadline - time.monotonic())
        time.sleep(1)
    announce_end_of_wait()
    return store


def update_stored_run_state(
    caller: Caller, context: ServiceContext, changes: RecordedRunState, state: str = "noted", **options: Any
) -> Result:
    """Write ``changes`` into the service's handover record in its database, and return handover_record's result."""
    return handover_record(
        caller, kvs=context.kvs, state=state, changes=changes, **get_lock_arguments(context), **options
    )


def release_service_lock(
    caller: Caller, context: ServiceContext, changes: RecordedRunState, kvs_identity: Identity | None = None
) -> LockReleaseResult:
    """Write the run's outcome into the service's record, and release the service's lock.

    The store must be that of ``kvs_identity``, if given.
    """
    return LockReleaseResult.from_registered(
        update_stored_run_state(caller, context, changes, "released", kvs_identity=kvs_identity)
    )


def build_ending(context: ServiceContext, outcome: str) -> RecordedRunState:
    """Return the record's entry for a run whose ``outcome`` does not say where the service is."""
    return {"ending": {"epoch": context.epoch, "outcome": outcome}}


def get_lock_arguments(context: ServiceContext) -> dict[str, Any]:
    """Return the service, run id and lock epoch, as the arguments that tie an operation to this run."""
    return {"service": context.service, "run_id": context.run_id, "epoch": context.epoch}


def get_outage_seconds(context: ServiceContext) -> float:
    """Return for how many seconds the service has been down, counted from when all new files were staged."""
    return time.time() - context.outage_context.down_since
