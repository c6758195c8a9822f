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
from .step_input import Given


def reverse_restore(caller: Coordinator, given: Given) -> Restored:
    """Make the bound live above the last timestamp of TimeLock, once each node has its embedded file or stays held."""
    known, plan = given.known, given.plan
    with caller.as_part_of("reverse_configure"):
        configured = _prove_configured(caller, given)
    last = take_last_timestamp(caller, known, given.idle)
    at_least = checks.reverse_to(plan, highest_issued(known, last), known.margin)
    restored = caller.begin(Restored(configured=configured, bound=plan.bound))
    if plan.live:
        timestamp_info(caller, kvs=known.kvs, await_standbys=True)
    else:
        made = _restore(caller, given, configured, last, at_least, guarded=True)
        restored.bound, restored.accepted_unproven = made["bound"], made["accepted_unproven"]
    return restored


def _prove_configured(caller: Coordinator, given: Given) -> list[Result]:
    """The proofs of the nodes that have their embedded file. Any other must be proved gone, and may only get that."""
    known, going = given.known, starts_at_goal(given).now
    stopped = taking_part(given, given.plan.nodes_to_stop)
    if not going and (failure := first_failure(given, given.configured)):
        raise failure
    if not given.plan.live and not set(stopped) <= set(going):
        identity = timestamp_info(caller, kvs=known.kvs)["identity"]
        require_offline(stopped, given.idle.proofs, identity, known.max_proof_age, bool(known.accept_unproven))
    return proofs_of(given, [node for node in stopped if node in going], given.configured)


def reverse_raise(caller: Coordinator, given: Given) -> Raised:
    """Read the bound back, and raise it if further use of TimeLock has brought its counter close to the bound.

    A bound that an earlier run has opened stays open.
    """
    fresh = ask_old_namespace(caller, given.known)
    found = caller.begin(Raised(set_to=str(given.restored.bound), given_out=str(highest_issued(given.known, fresh))))
    found.fresh_timestamp = fresh["fresh_timestamp"] if fresh else None
    raise_to = _read_back(caller, given, found, was_raised=False)
    if raise_to is not None:
        made = _restore(caller, given, given.restored.configured, fresh, raise_to, found.store["guarded"])
        found.set_to = str(made["bound"])
        _read_back(caller, given, found, was_raised=True)
        found.accepted_unproven = made["accepted_unproven"]
    found.bound, found.nodes = str(found.store["bound"]), starts_at_goal(given).now
    return found


def _restore(
    caller: Coordinator, given: Given, configured: list[Result], last: Result | None, at_least: int, guarded: bool
) -> Result:
    """Make the bound live, or raise it. ``last`` is TimeLock's last answer, or None if TimeLock is lost."""
    known = given.known
    return timestamp_restore(
        caller, kvs=known.kvs, at_least=str(at_least), guarded=guarded, raise_only=not guarded,
        nodes=starts_at_goal(given).now, node_proofs=configured, offline_proofs=given.idle.proofs,
        timelock_proof=last and last["timelock_proof"], timelock_lost=last is None,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )  # fmt: skip


def _read_back(caller: Coordinator, given: Given, found: Raised, was_raised: bool) -> int | None:
    """Read the store, and refuse it unless its bound is live. Returns a higher bound, if TimeLock is too close."""
    known = given.known
    found.store = timestamp_info(caller, kvs=known.kvs)
    checks.require_given_back(given.plan, found.store, found.set_to, (known.run_id, known.epoch))
    # A node that was lost at its stop may have been started on the live bound since.
    plan = given.plan._replace(nodes_to_stop=taking_part(given, given.plan.nodes_to_stop))
    return checks.raise_to(plan, found.store["bound"], int(found.given_out), known.margin, was_raised)


def reverse_start_first(caller: Coordinator, given: Given) -> NodeProofs:
    """Require that every node serves, and that they take timestamps from the bound."""
    known = given.known
    serving = NodeProofs(proofs=proofs_of_nodes(known.nodes, outcomes(given, given.started)))
    # Nodes that an earlier run has started have already taken their block of timestamps.
    if not given.plan.live:
        # A watchdog may have started them before the bound was read back.
        set_to = int(given.raised.set_to)
        checks.require_use(known.nodes[0], await_store(caller, known, lambda now: now["bound"] != set_to), set_to)
    return serving


def reverse_start_others(caller: Coordinator, given: Given) -> NodeProofs:
    """Require that every node serves. The proof of a node that started quickly is old if another one was slow."""
    proofs = proofs_of_nodes(given.known.nodes, given.started)
    return NodeProofs(proofs=proofs, young=are_young(proofs, given.known.max_proof_age))


def reverse_open(caller: Coordinator, given: Given) -> Opened:
    """Open the store to the client's own migration if the operator wants that, now that every node serves on it."""
    known = given.known
    if not known.reverse_opens_store:
        return Opened()
    opened = timestamp_restore(
        caller, kvs=known.kvs, at_least=given.raised.bound, nodes=given.plan.nodes, node_proofs=given.serving.proofs,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )  # fmt: skip
    return Opened.of(opened)


def reverse_report(caller: Coordinator, given: Given) -> Released:
    """Record the end, and release the lock."""
    numbers: Numbers = {"bound": given.raised.bound, "fresh": given.raised.given_out}
    end: Document = {"unfinished": False, "outcome": "reversed", "own_migration": False, "numbers": numbers}
    return release(caller, given.known, end, given.raised.store["identity"])
