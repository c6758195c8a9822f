# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the coordinator of a service does in the steps of a rollback and of a rename, operation by operation.

Both leave a TimeLock namespace, which unlike a bound cannot be invalidated.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..timelock.cluster import clocks_ahead
from .checks import rollback as reverse_checks
from .checks import start_proofs
from .checks.migration import are_young, proofs_of_nodes
from .coordinator import Do, ask_timelock, await_store, of_run, prove_alone, prove_gone, read_store, write_down
from .given import Given, Known, Result, Seen
from .migrate import evidence, see_handed_over


def quiet_stop(do: Do, given: Given, seen: Seen) -> None:
    """Prove that no client uses the store or takes timestamps from TimeLock once all nodes are gone.

    The whole quiet period passes here, so that an idle client too is found while the service can still be put back. A
    step that is taken again goes on with the period. ``young`` says whether the proofs will still count when the nodes
    are configured.
    """
    known = given.known
    gone = prove_gone(given)
    began = given.quiet if given.quiet.succeeded else _begin_quiet(do, known)
    seen.written, seen.proofs = began.written, gone + prove_alone(do, given)
    # A busy client does not cost the whole period.
    left = _ask_left(do, known, quiet_since=began.left, quiet_seconds=0)
    seen.left = _last_of_left(do, known, left, began.written)
    seen.young = are_young(seen.proofs, known.max_proof_age)


def _begin_quiet(do: Do, known: Known) -> Seen:
    began = Seen()
    began.left = _ask_left(do, known)
    if known.outage.may_miss_clients:
        ahead = list(clocks_ahead(began.left).values()) if began.left else []
        began.written = read_store(do, known, written=True, clocks_ahead=ahead)
    return began


def _ask_left(do: Do, known: Known, **more: Any) -> Result | None:
    """The namespace that the service leaves, with a fresh timestamp; None where TimeLock is lost, and not asked."""
    if known.plan.highest_issued is not None:
        return None
    return ask_timelock(do, known, known.left_namespace, kvs_identity=known.plan.identity, **of_run(known), **more)


def _last_of_left(do: Do, known: Known, left: Result | None, written: Result | None) -> Result | None:
    """The old namespace's last timestamp, taken after the quiet period. All that it issued before are lower."""
    last = _ask_left(do, known, quiet_since=left, quiet_seconds=known.outage.quiet_wait)
    if last and known.outage.may_miss_clients:
        read_store(do, known, written_before=written)
    return last


def _given_out(known: Known, timelock: Result | None) -> int:
    """The highest timestamp that TimeLock gave out: as it says itself, or as its operator names it."""
    return timelock["fresh_timestamp"] if timelock else int(str(known.plan.highest_issued))


def reverse_restore(do: Do, given: Given, seen: Seen) -> None:
    """Make the bound live above the last timestamp of TimeLock, once every node has its embedded configuration."""
    known, plan = given.known, given.plan
    with do.as_part_of("reverse_configure"):
        configured = proofs_of_nodes(plan.nodes_to_stop, given.configured)
    last = _last_of_left(do, known, given.quiet.left, given.quiet.written)
    at_least = reverse_checks.reverse_to(plan, _given_out(known, last), known.margin)
    seen.configured, seen.bound = configured, plan.bound
    if plan.live:
        read_store(do, known, await_standbys=True)
        return
    restored = _restore(do, given, configured, last, at_least=str(at_least), guarded=True)
    seen.bound, seen.accepted_unproven = restored["bound"], restored["accepted_unproven"]


def reverse_raise(do: Do, given: Given, seen: Seen) -> None:
    """Read the bound back, and raise it if further use of TimeLock has brought its counter close to the bound.

    A bound that an earlier run has opened stays open.
    """
    fresh = _ask_left(do, given.known)
    seen.fresh_timestamp = fresh["fresh_timestamp"] if fresh else None
    seen.given_out = str(_given_out(given.known, fresh))
    seen.set_to = str(given.restored.bound)
    raise_to = _read_back(do, given, seen, seen.set_to, raised=False)
    if raise_to is not None:
        guarded, configured = seen.store["guarded"], given.restored.configured
        raised = _restore(do, given, configured, fresh, at_least=str(raise_to), guarded=guarded, raise_only=not guarded)
        seen.set_to = str(raised["bound"])
        _read_back(do, given, seen, seen.set_to, raised=True)
        seen.accepted_unproven = raised["accepted_unproven"]
    seen.bound = str(seen.store["bound"])


def _restore(do: Do, given: Given, configured: Sequence[Result], last: Result | None, **more: Any) -> Result:
    """Make the bound live, or raise it. ``last`` is the last look at TimeLock, or None if TimeLock is lost."""
    known = given.known
    return do(
        "timestamp_restore", kvs=known.kvs, nodes=given.plan.nodes, node_proofs=configured,
        offline_proofs=given.quiet.proofs, timelock_proof=last["timelock_proof"] if last else None,
        timelock_lost=last is None, accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age, **more,
    )  # fmt: skip


def _read_back(do: Do, given: Given, seen: Seen, restored: int | str, raised: bool) -> int | None:
    """Read the store, and refuse it unless its bound is live. Returns a higher bound, if TimeLock is too close."""
    known = given.known
    seen.store = read_store(do, known)
    reverse_checks.require_given_back(given.plan, seen.store, restored, (known.run_id, known.epoch))
    return reverse_checks.raise_to(given.plan, seen.store["bound"], int(seen.given_out), known.margin, raised)


def reverse_start_first(do: Do, given: Given, seen: Seen) -> None:
    """Require that every node serves, and that they take timestamps from the bound."""
    known = given.known
    seen.proofs = proofs_of_nodes(known.nodes, given.started)
    # Nodes that an earlier run has started have already taken their block of timestamps.
    if not given.plan.live:
        # A watchdog may have started them before the bound was read back.
        set_to = int(given.read_back.set_to)
        reverse_checks.require_use(known.nodes[0], await_store(do, known, lambda now: now["bound"] != set_to), set_to)


def reverse_start_others(do: Do, given: Given, seen: Seen) -> None:
    """Require that every node serves. ``young`` says whether these proofs will still count when the store is opened.

    The proof of a node that started quickly is old if another one was slow.
    """
    seen.proofs = proofs_of_nodes(given.known.nodes, given.started)
    seen.young = are_young(seen.proofs, given.known.max_proof_age)


def reverse_open(do: Do, given: Given, seen: Seen) -> None:
    """Open the store for a later migration, now that every node serves on it."""
    known = given.known
    opened = do(
        "timestamp_restore", kvs=known.kvs, at_least=given.read_back.bound, nodes=given.plan.nodes,
        node_proofs=given.serving.proofs, accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )  # fmt: skip
    seen.accepted_unproven = opened["accepted_unproven"]


def reverse_report(do: Do, given: Given, seen: Seen) -> None:
    """Write down the end, and give the lock back."""
    after = given.read_back
    numbers = {"bound": after.bound, "fresh": after.given_out}
    end = {"unfinished": False, "outcome": "reversed", "own_migration": False, "numbers": numbers}
    seen.epoch = write_down(do, given.known, "released", kvs_identity=after.store["identity"], changes=end)["epoch"]


def rename_read(do: Do, given: Given, seen: Seen) -> None:
    """Take the last timestamp of the old namespace, which is TS, and write it into the record."""
    known, quiet = given.known, given.quiet
    seen.store = read_store(do, known)
    seen.left = _last_of_left(do, known, quiet.left, quiet.written)
    seen.ts, seen.proofs = str(start_proofs.rename_at(given.plan, _given_out(known, seen.left))), quiet.proofs
    write_down(do, known, changes={"numbers": {"fresh": seen.ts}})


def rename_read_back(do: Do, given: Given, seen: Seen) -> None:
    """Read the store and both namespaces.

    A node needs the resulting ``handover`` to start on the new namespace. It proves that the new namespace is above TS,
    and that the old one has issued no timestamp meanwhile.
    """
    known = given.known
    see_handed_over(do, given, seen)
    seen.proofs = [*seen.proofs, *prove_gone(given)]
    later = _ask_left(do, known)
    # The store is read again, since the sessions were checked at a later position than the previous read.
    seen.store = read_store(do, known)
    seen.handover, seen.accepted_unproven = start_proofs.renamed(
        given.plan, evidence(known, seen, given.forwarded.timelock_proof), seen.fresh_timestamp or 0,
        given.read.left or {}, later or {},
    )  # fmt: skip
