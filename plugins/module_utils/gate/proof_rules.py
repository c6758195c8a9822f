# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether the proofs that an effect was given are enough: of this run, young, and in the right order."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..identity import Identity, later_identity
from ..proofs import NAME_NODES, NODE_KINDS, ONE_RUN, SERVICE_KIND, TAKE_AGAIN, UNCONNECTED, Guard, Stamp, age
from ..refusal import Refusal

Proof = Mapping[str, Any]

_MEANINGS = {
    "hold": "that it cannot start",
    "process": "that its process is gone",
    SERVICE_KIND: "that no client is connected to its store",
    UNCONNECTED: "that it has no connection to the store",
}


class Proofs(NamedTuple):
    """The options of arguments.PROOFS, as they are judged ``now``.

    ``accept_unproven`` is the operator's reason to do without missing proofs. Those that are there are still checked.
    """

    nodes: Sequence[str]
    offline: Sequence[Proof]
    timelock: Proof | None
    accept_unproven: str | None
    max_age: float
    now: Stamp

    def find(self, kind: str, node: str | None = None) -> Proof | None:
        """Return the last proof of a ``kind``, for a ``node`` or else for the service."""
        found = [proof for proof in self.offline if proof.get("kind") == kind and node in (None, proof.get("node"))]
        return found[-1] if found else None


def guard_of(proofs: Sequence[Proof]) -> Guard | None:
    """Return the lock under which all ``proofs`` were taken; None without proofs. Refuse those of several runs."""
    guards = set()
    for proof in proofs:
        try:
            guards.add(Guard(str(proof["run_id"]), int(proof["epoch"])))
        except (KeyError, TypeError, ValueError):
            found = f"{_name(proof)} does not say which run made it."
            raise Refusal("proof-missing", found, TAKE_AGAIN) from None
    if len(guards) > 1:
        runs = ", ".join(sorted(f"{guard.run_id} (epoch {guard.epoch})" for guard in guards))
        raise Refusal("operator-lock-lost", f"The safety checks were made by several runs: {runs}.", ONE_RUN)
    return guards.pop() if guards else None


def _name(proof: Proof) -> str:
    kind = str(proof.get("kind"))
    meaning = f" ({_MEANINGS[kind]})" if kind in _MEANINGS else ""
    return f"The check '{kind}' of {proof.get('node') or 'the service'}{meaning}"


def _require_young(proof: Proof, proofs: Proofs) -> None:
    try:
        seconds = age(proof["taken"], proofs.now)
    except (KeyError, TypeError):
        raise Refusal("proof-missing", f"{_name(proof)} does not say when it was made.", TAKE_AGAIN) from None
    if seconds < 0:
        found = f"{_name(proof)} is from another machine or boot, or a clock went back since."
        raise Refusal("proof-missing", found, TAKE_AGAIN)
    if seconds > proofs.max_age:
        found = f"{_name(proof)} is {seconds:.0f} s old; at most {proofs.max_age:.0f} s are accepted."
        do = "If that happens in the next run too, move fewer services at once or raise timelock_max_proof_age."
        raise Refusal("proof-missing", found, do)


def require_proof(proofs: Proofs, kind: str, node: str | None = None) -> Proof | None:
    """Return the young proof of a ``kind``; None if it is missing and the operator has accepted that."""
    proof = proofs.find(kind, node)
    if proof:
        _require_young(proof, proofs)
    elif not proofs.accept_unproven:
        raise Refusal("proof-missing", f"{_name({'kind': kind, 'node': node})} is missing.")
    return proof


def require_each(proofs: Proofs, *kinds: str) -> None:
    """Refuse unless each node has a young proof of these ``kinds``."""
    for kind in kinds:
        for node in proofs.nodes:
            require_proof(proofs, kind, node)


def require_after_holds(proof: Proof, proofs: Proofs) -> None:
    """Refuse a ``proof`` that is older than the hold of its node, or of any node if it is for the service."""
    holds = [proofs.find("hold", node) for node in proofs.nodes if proof.get("node") in (None, node)]
    if any(hold and proof["taken"]["boot"] < hold["taken"]["boot"] for hold in holds):
        whose = "node's hold" if proof.get("node") else "last hold of a node"
        found = f"{_name(proof)} is older than the {whose}, and must be repeated."
        raise Refusal("proof-missing", found, TAKE_AGAIN)


def require_offline(proofs: Proofs, identity: Identity) -> None:
    """Rule 4: refuse unless each node is proved held and gone, and then nobody had a session at the store.

    The latter is proved for the service by ``sessions``, or by ``kvs_sockets`` of each node. A probe that never saw
    what it now misses proves nothing.
    """
    if not proofs.nodes and not proofs.accept_unproven:
        raise Refusal("proof-missing", "The option nodes is empty, so no node is known to be stopped.", NAME_NODES)
    by_nodes = proofs.nodes and not proofs.find(SERVICE_KIND) and proofs.find(UNCONNECTED)
    wanted: list[tuple[str, str | None]] = [(kind, node) for node in proofs.nodes for kind in NODE_KINDS]
    wanted += [(UNCONNECTED, node) for node in proofs.nodes] if by_nodes else [(SERVICE_KIND, None)]
    for proof in filter(None, (require_proof(proofs, kind, node) for kind, node in wanted)):
        if proof["kind"] != "hold" and not (proof.get("seen_before") or proofs.accept_unproven):
            found = f"{_name(proof)} does not count: it never saw the node running."
            raise Refusal("proof-missing", found)
        if proof["kind"] == SERVICE_KIND:
            later_identity(proof.get("kvs_identity") or {}, identity)
        if proof["kind"] not in NODE_KINDS:
            require_after_holds(proof, proofs)


def require_timelock(proofs: Proofs, identity: Identity, above: int) -> Proof:
    """Return the proof that TimeLock is ``above`` a number, for the store with this ``identity``; or refuse."""
    proof = proofs.timelock
    if not proof:
        raise Refusal("proof-missing", "The run has not checked that TimeLock is above the bound.", TAKE_AGAIN)
    try:
        fresh = int(proof["fresh_timestamp"])
    except (KeyError, TypeError, ValueError):
        raise Refusal("proof-missing", "The check of TimeLock returned no fresh timestamp.", TAKE_AGAIN) from None
    if fresh <= above:
        raise Refusal("timelock-behind", f"TimeLock's fresh timestamp {fresh} is not above the bound {above}.")
    _require_young(proof, proofs)
    later_identity(proof.get("kvs_identity") or {}, identity)
    return proof
