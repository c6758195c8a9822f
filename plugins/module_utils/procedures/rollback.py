# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a rollback: from TimeLock to the embedded timestamps, with the counter."""

from __future__ import annotations

from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_restore import timestamp_restore
from ..proofs import require_offline
from ..run.operation import Result
from ..stores.record import Document, Numbers
from .checks import rollback as checks
from .checks.migration import are_young, proofs_of_nodes
from .coordinator import Coordinator, await_store, release
from .leave_namespace import ask_old_namespace, highest_issued, take_last_timestamp
from .results import NodeProofs, Opened, Raised, Released, Restored
from .standing import first_failure, outcomes, proofs_of, starts_at_goal, taking_part
from .step_input import StepInput


def reverse_restore(caller: Coordinator, inputs: StepInput) -> Restored:
    """Make the bound live above the last timestamp of TimeLock, once each node has its embedded file or stays held."""
    context, plan = inputs.context, inputs.plan
    with caller.as_part_of("reverse_configure"):
        configured = _prove_configured(caller, inputs)
    last = take_last_timestamp(caller, context, inputs.idle.proved())
    at_least = checks.reverse_to(plan, highest_issued(context, last), context.margin)
    restored = caller.begin(Restored(configured=configured, bound=plan.bound))
    if plan.live:
        timestamp_info(caller, kvs=context.kvs, await_standbys=True)
    else:
        made = _restore(caller, inputs, configured, last, at_least, guarded=True)
        restored.bound, restored.accepted_unproven = made["bound"], made["accepted_unproven"]
    return restored


def _prove_configured(caller: Coordinator, inputs: StepInput) -> list[Result]:
    """The proofs of the nodes that have their embedded file. Any other must be proved gone, and may only get that."""
    context, going = inputs.context, starts_at_goal(inputs).now
    stopped = taking_part(inputs, inputs.plan.nodes_to_stop)
    if not going and (failure := first_failure(inputs, inputs.configured)):
        raise failure
    if not inputs.plan.live and not set(stopped) <= set(going):
        identity = timestamp_info(caller, kvs=context.kvs)["identity"]
        proofs = inputs.idle.proved().proofs
        require_offline(stopped, proofs, identity, context.max_proof_age, bool(context.accept_unproven))
    return proofs_of(inputs, [node for node in stopped if node in going], inputs.configured)


def reverse_raise(caller: Coordinator, inputs: StepInput) -> Raised:
    """Read the bound back, and raise it if further use of TimeLock has brought its counter close to the bound.

    A bound that an earlier run has opened stays open.
    """
    fresh = ask_old_namespace(caller, inputs.context)
    given_out = highest_issued(inputs.context, fresh)
    found = caller.begin(Raised(set_to=str(inputs.restored.bound), given_out=str(given_out)))
    found.fresh_timestamp = fresh["fresh_timestamp"] if fresh else None
    raise_to = _read_back(caller, inputs, found, was_raised=False)
    if raise_to is not None:
        made = _restore(caller, inputs, inputs.restored.configured, fresh, raise_to, found.store["guarded"])
        found.set_to = str(made["bound"])
        _read_back(caller, inputs, found, was_raised=True)
        found.accepted_unproven = made["accepted_unproven"]
    found.bound, found.nodes = str(found.store["bound"]), starts_at_goal(inputs).now
    return found


def _restore(
    caller: Coordinator, inputs: StepInput, configured: list[Result], last: Result | None, at_least: int, guarded: bool
) -> Result:
    """Make the bound live, or raise it. ``last`` is TimeLock's last answer, or None if TimeLock is lost."""
    context = inputs.context
    return timestamp_restore(
        caller, kvs=context.kvs, at_least=str(at_least), guarded=guarded, raise_only=not guarded,
        nodes=starts_at_goal(inputs).now, node_proofs=configured, offline_proofs=inputs.idle.proved().proofs,
        timelock_proof=last and last["timelock_proof"], timelock_lost=last is None,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip


def _read_back(caller: Coordinator, inputs: StepInput, found: Raised, was_raised: bool) -> int | None:
    """Read the store, and refuse it unless its bound is live. Returns a higher bound, if TimeLock is too close."""
    context = inputs.context
    found.store = timestamp_info(caller, kvs=context.kvs)
    checks.require_given_back(inputs.plan, found.store, found.set_to, (context.run_id, context.epoch))
    # A node that was lost at its stop may have been started on the live bound since.
    plan = inputs.plan._replace(nodes_to_stop=taking_part(inputs, inputs.plan.nodes_to_stop))
    return checks.raise_to(plan, found.store["bound"], int(found.given_out), context.margin, was_raised)


def reverse_start_first(caller: Coordinator, inputs: StepInput) -> NodeProofs:
    """Require that every node serves, and that they take timestamps from the bound."""
    context = inputs.context
    serving = NodeProofs(proofs=proofs_of_nodes(context.nodes, outcomes(inputs, inputs.online)))
    # Nodes that an earlier run has started have already taken their block of timestamps.
    if not inputs.plan.live:
        # A watchdog may have started them before the bound was read back.
        set_to = int(inputs.raised.set_to)
        checks.require_use(context.nodes[0], await_store(caller, context, lambda now: now["bound"] != set_to), set_to)
    return serving


def reverse_start_others(caller: Coordinator, inputs: StepInput) -> NodeProofs:
    """Require that every node serves. The proof of a node that started quickly is old if another one was slow."""
    proofs = proofs_of_nodes(inputs.context.nodes, inputs.online)
    return NodeProofs(proofs=proofs, young=are_young(proofs, inputs.context.max_proof_age))


def reverse_open(caller: Coordinator, inputs: StepInput) -> Opened:
    """Open the store to the client's own migration if the operator wants that, now that every node serves on it."""
    context = inputs.context
    if not context.reverse_opens_store:
        return Opened()
    opened = timestamp_restore(
        caller, kvs=context.kvs, at_least=inputs.raised.bound, nodes=inputs.plan.nodes,
        node_proofs=inputs.serving.proofs, accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip
    return Opened.of(opened)


def reverse_report(caller: Coordinator, inputs: StepInput) -> Released:
    """Record the end, and release the lock."""
    numbers: Numbers = {"bound": inputs.raised.bound, "fresh": inputs.raised.given_out}
    end: Document = {"unfinished": False, "outcome": "reversed", "own_migration": False, "numbers": numbers}
    return release(caller, inputs.context, end, inputs.raised.store["identity"])
