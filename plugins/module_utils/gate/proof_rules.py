# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether an effect's proofs and readings are enough: of this run, young, and in the right order."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..identity import Identity, later_identity
from ..proofs import NAME_NODES, NODE_KINDS, ONE_RUN, SERVICE_KIND, TAKE_AGAIN, UNCONNECTED, Guard, Stamp, age, name_of
from ..readings import BoundReading, Observations, Readings, StoreReading
from ..refusal import Refusal

Proof = Mapping[str, Any]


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

    @classmethod
    def of_run(cls, seen: Observations, guard: Guard, now: Stamp) -> Proofs:
        """Return the proofs that were taken under the lock of ``guard``, for the nodes that they show stopped."""
        given = [proof for proof in (*seen.proofs, seen.timelock_proof) if proof]
        own = [proof for proof in given if (proof.get("run_id"), proof.get("epoch")) == (guard.run_id, guard.epoch)]
        timelock = seen.timelock_proof if seen.timelock_proof in own else None
        proofs = cls((), own, timelock, seen.accept_unproven, seen.max_proof_age, now)
        return proofs._replace(nodes=[name for name in seen.nodes if proofs.find("process", name)])

    def follows_holds(self, taken: Stamp, node: str | None = None) -> bool:
        """Return whether the time ``taken`` is after the hold of a ``node``, or else after that of every node."""
        holds = [self.find("hold", name) for name in self.nodes if node in (None, name)]
        return all(taken["boot"] >= hold["taken"]["boot"] for hold in holds if hold)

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
            found = f"{name_of(proof)} does not say which run made it."
            raise Refusal("proof-missing", found, TAKE_AGAIN) from None
    if len(guards) > 1:
        runs = ", ".join(sorted(f"{guard.run_id} (epoch {guard.epoch})" for guard in guards))
        raise Refusal("operator-lock-lost", f"The safety checks were made by several runs: {runs}.", ONE_RUN)
    return guards.pop() if guards else None


def check_age(name: str, taken: Any, max_age: float, now: Stamp) -> Refusal | None:
    """Return a refusal unless the observation with this ``name`` was ``taken`` recently."""
    try:
        seconds = age(taken, now)
    except (KeyError, TypeError):
        return Refusal("proof-missing", f"{name} does not say when it was made.", TAKE_AGAIN)
    if seconds < 0:
        found = f"{name} is from another machine or boot, or a clock went back since."
        return Refusal("proof-missing", found, TAKE_AGAIN)
    if seconds > max_age:
        do = "If that happens in the next run too, move fewer services at once or raise timelock_max_proof_age."
        return Refusal("proof-missing", f"{name} is {seconds:.0f} s old; at most {max_age:.0f} s are accepted.", do)
    return None


def _require_young(proof: Proof, proofs: Proofs) -> None:
    if refusal := check_age(name_of(proof), proof.get("taken"), proofs.max_age, proofs.now):
        raise refusal


def expire_readings(seen: Observations, now: Stamp) -> Readings:
    """Return the readings of the nodes. An old one shows neither that its node serves, nor that it is down."""
    old = {name: node for name, node in seen.nodes.items() if check_age(name, node.taken, seen.max_proof_age, now)}
    return {**seen.nodes, **{name: node._replace(serves=False, is_down=False) for name, node in old.items()}}


def find_first_reading(store: StoreReading, seen: Observations) -> BoundReading | None:
    """Return the run's first reading of the bound after which nobody has taken a block."""
    current = [one for one in seen.bounds if not store.has_moved_from(one.number)]
    return min(current, key=lambda one: one.taken["boot"], default=None)


def check_sessions_current(store: StoreReading, seen: Observations, now: Stamp) -> Refusal | None:
    """Return a refusal unless the sessions were read lately, and after the store was seen to have its present number.

    Only then is whoever has taken the last block either among them, or gone.
    """
    taken, bound = seen.sessions.taken, find_first_reading(store, seen)
    if not (taken and bound and taken["boot"] >= bound.taken["boot"]):
        found = f"The run has not checked the store's sessions since it read the bound {store.number}."
        return Refusal("proof-missing", found, TAKE_AGAIN)
    return check_age("The check of the store's sessions", taken, seen.max_proof_age, now)


def list_early_stops(store: StoreReading, seen: Observations) -> list[str]:
    """Return the nodes whose stop was proved before the store was seen to have its present number.

    Somebody may have released such a node since, and it may run with the last block.
    """
    bound = find_first_reading(store, seen)
    stops = {proof["node"]: proof["taken"] for proof in seen.proofs if proof.get("kind") == "process"}
    return [name for name, taken in stops.items() if not bound or taken["boot"] < bound.taken["boot"]]


def require_proof(proofs: Proofs, kind: str, node: str | None = None) -> Proof | None:
    """Return the young proof of a ``kind``; None if it is missing and the operator has accepted that."""
    proof = proofs.find(kind, node)
    if proof:
        _require_young(proof, proofs)
    elif not proofs.accept_unproven:
        raise Refusal("proof-missing", f"{name_of({'kind': kind, 'node': node})} is missing.")
    return proof


def require_each(proofs: Proofs, *kinds: str) -> list[Proof]:
    """Return the young proof of each node for each of these ``kinds``; or refuse."""
    return [proof for node in proofs.nodes for kind in kinds if (proof := require_proof(proofs, kind, node))]


def require_after_holds(proof: Proof, proofs: Proofs) -> None:
    """Refuse a ``proof`` that is older than the hold of its node, or of any node if it is for the service."""
    if not proofs.follows_holds(proof["taken"], proof.get("node")):
        whose = "node's hold" if proof.get("node") else "last hold of a node"
        found = f"{name_of(proof)} is older than the {whose}, and must be repeated."
        raise Refusal("proof-missing", found, TAKE_AGAIN)


def require_unconnected(proofs: Proofs, identity: Identity) -> list[Proof]:
    """Rule 4: return the proofs that nobody had a session at the store after the holds; or refuse.

    That is proved for the service by ``sessions``, or by ``kvs_sockets`` of each node.
    """
    by_nodes = proofs.nodes and not proofs.find(SERVICE_KIND) and proofs.find(UNCONNECTED)
    found = require_each(proofs, UNCONNECTED) if by_nodes else [*filter(None, [require_proof(proofs, SERVICE_KIND)])]
    for proof in found:
        if not by_nodes:
            later_identity(proof.get("kvs_identity") or {}, identity)
        require_after_holds(proof, proofs)
    return found


def require_offline(proofs: Proofs, store: StoreReading) -> None:
    """Rule 4: refuse unless each node is proved held, gone and unconnected, by probes that have seen it run."""
    if not proofs.nodes and not proofs.accept_unproven:
        raise Refusal("proof-missing", "The option nodes is empty, so no node is known to be stopped.", NAME_NODES)
    for proof in (*require_each(proofs, *NODE_KINDS), *require_unconnected(proofs, store.identity)):
        # A node that was released has forgotten the connections that it had.
        is_on_record = proof["kind"] == UNCONNECTED and proof["node"] in store.record.get("sessions_seen", ())
        if proof["kind"] != "hold" and not (proof.get("seen_before") or is_on_record or proofs.accept_unproven):
            raise Refusal("proof-missing", f"{name_of(proof)} does not count: it never saw the node running.")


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
