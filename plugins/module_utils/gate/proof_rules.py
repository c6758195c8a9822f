# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether an effect's evidence is enough: of this run, recent, and taken in the right order.

A proof is what a probe returns when its check has passed. proofs.py lists all kinds. These matter most:

- ``hold``: a node cannot start;
- ``process``: its process is gone;
- ``sessions``: nobody is connected to the store, on any of its hosts but those that the operator vouches for;
- ``kvs_sockets``: nothing on a node's host is connected to the store;
- ``timelock``: a namespace has issued this ``fresh_timestamp``.

A proof that finds nothing says with ``seen_before`` whether the same probe found the node while it ran. A check that
fails gives no proof, and fails its step. ``Proofs.offline`` is the list of all proofs that an effect was given.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..identity import Identity, require_same_store
from ..proofs import KVS_SOCKETS, NAME_NODES, NODE_KINDS, ONE_RUN, SESSIONS, Guard, Stamp, age, name_of
from ..readings import BoundReading, Observations, Readings, StoreReading
from ..refusal import Refusal, Unproved
from ..sources import list_namespaces
from .numbers import require_above_bound

Proof = Mapping[str, Any]

ANY_TIMESTAMP = -1
"""The number that TimeLock must be above where it need only have answered."""


class Proofs(NamedTuple):
    """The proofs on which an effect rests, as they are judged ``now``. A module takes them as arguments.PROOFS."""

    nodes: Sequence[str]
    """The nodes that must be proved stopped."""
    offline: Sequence[Proof]
    """The proofs that those nodes are stopped, and that nobody else uses the store or the old namespace."""
    timelock: Proof | None
    """The proof of a fresh timestamp."""
    accept_unproven: str | None
    """The waiver: the operator's reason to do without missing proofs. Those that are there are still checked."""
    max_age: float
    now: Stamp

    @classmethod
    def of_run(cls, seen: Observations, guard: Guard, now: Stamp) -> Proofs:
        """Return the proofs that were taken under the lock of ``guard``, for the nodes that they show stopped.

        Any other proof is dropped, since another run may have started the node after it. Age, order and the hold are
        judged by whoever uses these proofs. A node without a proof does not become HELD, so rule 3 answers for it.
        """
        given = [proof for proof in (*seen.proofs, seen.timelock_proof) if proof]
        own = [proof for proof in given if (proof.get("run_id"), proof.get("epoch")) == (guard.run_id, guard.epoch)]
        timelock = seen.timelock_proof if seen.timelock_proof in own else None
        proofs = cls(
            nodes=(),
            offline=own,
            timelock=timelock,
            accept_unproven=seen.accept_unproven,
            max_age=seen.max_proof_age,
            now=now,
        )
        stopped = [name for name in seen.nodes if proofs.find("process", name)]
        return proofs._replace(nodes=stopped)

    def find(self, kind: str, node: str | None = None) -> Proof | None:
        """Return the last proof of a ``kind``; None if there is none. If a ``node`` is named, it must be that node's.

        The proofs are in the order in which they were taken, so a repeated check replaces the earlier one. The caller
        judges whether it counts.
        """
        for proof in reversed(self.offline):
            if proof.get("kind") == kind and node in (None, proof.get("node")):
                return proof
        return None

    def find_guard(self) -> Guard | None:
        """Return the lock under which all these proofs were taken; None if there are none. Refuse a mix of runs.

        The store applies the effect only while that lock is still held (rule 1). A user's own task may have waived all
        proofs. The store then applies its effect only while no run has the lock (``require_guard``).
        """
        if self.timelock:
            return guard_of([self.timelock, *self.offline])
        return guard_of(self.offline)

    def follows_holds(self, taken: Stamp, node: str | None = None) -> bool:
        """Return whether the time ``taken`` is no earlier than each proved hold; if a ``node`` is named, than its own.

        A node could still start before its hold, so an earlier observation does not cover it. This judges only the
        order. A node that has no hold is refused by ``require_offline``, or by rule 3.
        """
        names = [name for name in self.nodes if node in (None, name)]
        holds = [hold for name in names if (hold := self.find("hold", name))]
        return all(_is_at_or_after(taken, hold["taken"]) for hold in holds)


def _is_at_or_after(moment: Stamp, other: Stamp) -> bool:
    """Return whether a ``moment`` is not before the ``other``, by the seconds since the controller's boot.

    Nobody can set that clock. A run makes all its stamps on one controller, and ``check_age`` refuses another's.

    Rule 4 orders holds, readings of the bound and checks of the sessions by this.
    """
    return moment["boot"] >= other["boot"]


def guard_of(proofs: Sequence[Proof]) -> Guard | None:
    """Return the lock under which all ``proofs`` were taken; None without proofs.

    Proofs of several runs are refused: each run may have undone what an earlier one has proved.
    """
    guards = set()
    for proof in proofs:
        try:
            guards.add(Guard(str(proof["run_id"]), int(proof["epoch"])))
        except (KeyError, TypeError, ValueError):
            found = f"{name_of(proof)} does not say which run made it."
            raise Unproved(found) from None

    if len(guards) > 1:
        runs = ", ".join(sorted(f"{guard.run_id} (epoch {guard.epoch})" for guard in guards))
        raise Refusal("operator-lock-lost", f"The safety checks were made by several runs: {runs}.", ONE_RUN)
    return guards.pop() if guards else None


def check_age(name: str, taken: Any, max_age: float, now: Stamp) -> Refusal | None:
    """Return a refusal unless the observation with this ``name`` was ``taken`` at most ``max_age`` seconds ago.

    The longer ago a look was, the likelier somebody has started a client since. An unknown age counts as too old.
    """
    try:
        seconds = age(taken, now)
    except (KeyError, TypeError):
        return Unproved(f"{name} does not say when it was made.")

    if seconds < 0:
        found = f"{name} is from another machine or boot, or a clock went back since."
        return Unproved(found)
    if seconds > max_age:
        found = f"{name} is {seconds:.0f} s old; at most {max_age:.0f} s are accepted."
        do = "If that happens in the next run too, move fewer services at once or raise timelock_max_proof_age."
        return Unproved(found, do=do)
    return None


def _require_recent(proof: Proof, proofs: Proofs) -> None:
    """Refuse a ``proof`` that is older than the ``proofs`` allow. No waiver makes an old proof count."""
    if refusal := check_age(name_of(proof), proof.get("taken"), proofs.max_age, proofs.now):
        raise refusal


def expire_readings(seen: Observations, now: Stamp) -> Readings:
    """Return the readings of the nodes, in which an old one shows neither that its node serves nor that it is down.

    Both would spare a check: a node that serves explains a block of the bound, and one that is down joins no election.

    Both of those checks are rule 6's. The other fields of a reading stay as they are.
    """
    readings = dict(seen.nodes)
    for name, node in seen.nodes.items():
        if check_age(name, node.taken, seen.max_proof_age, now):
            readings[name] = node._replace(serves=False, is_down=False)
    return readings


def find_first_reading(store: StoreReading, seen: Observations) -> BoundReading | None:
    """Return the run's earliest reading of the bound after which nobody has taken a block; None if there is none.

    A run's own raise by one is no block, so a reading outlasts that.

    Whoever has the last block took it before that reading. So a later check sees that client if it is connected.
    """
    current = [reading for reading in seen.bounds if not store.has_new_block_since(reading.number)]
    return min(current, key=lambda reading: reading.taken["boot"], default=None)


def _follows_present_bound(taken: Stamp, store: StoreReading, seen: Observations) -> bool:
    """Return whether a check was ``taken`` no earlier than the run's first sight of the bound at its present number.

    An earlier check may have missed a client that came later and took the last block.
    """
    reading = find_first_reading(store, seen)
    return reading is not None and _is_at_or_after(taken, reading.taken)


def check_sessions_current(store: StoreReading, seen: Observations, now: Stamp) -> Refusal | None:
    """Return a refusal unless the sessions were read lately, and after the store was seen to have its present number.

    An earlier check may have missed the client that has taken the last block. This judges only the time of the check.
    The caller looks at who was connected, and at the check's gaps.
    """
    taken = seen.sessions.taken
    if not taken or not _follows_present_bound(taken, store, seen):
        found = f"The run has not checked the store's sessions since it read the bound {store.number}."
        return Unproved(found)
    return check_age("The check of the store's sessions", taken, seen.max_proof_age, now)


def list_early_stops(store: StoreReading, seen: Observations) -> list[str]:
    """Return the nodes whose stop was proved before the store was seen to have its present number.

    Somebody may have released such a node since, and it may run with the last block.
    """
    stopped_at = {proof["node"]: proof["taken"] for proof in seen.proofs if proof.get("kind") == "process"}
    return [name for name, taken in stopped_at.items() if not _follows_present_bound(taken, store, seen)]


def require_proof(proofs: Proofs, kind: str, node: str | None = None) -> Proof | None:
    """Return the recent proof of a ``kind``, for a ``node`` or for the service; None if it is missing and waived.

    An old proof is refused even with a waiver, and a missing one without. This is how rule 4 takes each piece of
    evidence.
    """
    proof = proofs.find(kind, node)
    if proof:
        _require_recent(proof, proofs)
        return proof
    if proofs.accept_unproven:
        return None  # The operator vouches for what the proof would have shown.
    raise Refusal("proof-missing", f"{name_of({'kind': kind, 'node': node})} is missing.")


def require_each(proofs: Proofs, *kinds: str) -> list[Proof]:
    """Return each node's recent proof of each of these ``kinds``. Refuse if one is old, or missing without a waiver.

    One node that is not covered is enough to keep the old source in use.
    """
    found = []
    for node in proofs.nodes:
        for kind in kinds:
            if proof := require_proof(proofs, kind, node):
                found.append(proof)
    return found


def require_after_holds(proof: Proof, proofs: Proofs) -> None:
    """Refuse a ``proof`` that is older than the hold of its node, or of any node if it is for the whole service.

    The node could have started, and connected, between that proof and its hold.
    """
    node = proof.get("node")
    if not proofs.follows_holds(proof["taken"], node):
        whose = "node's hold" if node else "last hold of a node"
        found = f"{name_of(proof)} is older than the {whose}, and must be repeated."
        raise Unproved(found)


def require_unconnected(proofs: Proofs, identity: Identity) -> list[Proof]:
    """Rule 4: return the proof that the store had no session after the holds, or each node's that it had no connection.

    Refuse if those are missing without a waiver, old, or of another store than that with this ``identity``.
    A client keeps connections to its store. So these proofs find a process that the probes for processes have missed.
    """
    # A store that cannot show its sessions gives no proof of them. Each node's own sockets then stand in. They cover no
    # other host, so they are not enough to leave a live bound (``require_other_hosts_covered``).
    has_only_sockets = proofs.find(KVS_SOCKETS) and not proofs.find(SESSIONS)
    if proofs.nodes and has_only_sockets:
        of_sockets = require_each(proofs, KVS_SOCKETS)
        for proof in of_sockets:
            require_after_holds(proof, proofs)
        return of_sockets

    of_sessions = require_proof(proofs, SESSIONS)
    if of_sessions is None:
        return []  # The operator has waived it.

    # This refuses the sessions of another store, or of this one before a failover or a reset. They are not its clients.
    require_same_store(of_sessions.get("kvs_identity") or {}, identity)
    require_after_holds(of_sessions, proofs)
    return [of_sessions]


def require_other_hosts_covered(proofs: Proofs, store: StoreReading) -> None:
    """Rule 4: refuse to leave a live bound unless the proofs cover the clients on hosts that have no node.

    Such a client may have taken its block just as the last node stopped, and then only its session gives it away.
    """
    if proofs.find(SESSIONS) or proofs.accept_unproven:
        return
    if store.is_fenced:
        return  # The fence locks such a client out of the data.
    if not store.is_live or list_namespaces(store.entry.get("used", ())):
        return  # The source has changed already, so a refusal would only keep the service down.
    found = "The run has checked the connections of the nodes, but not those of other hosts."
    do = "Check the sessions on every host of the store (cassandra_nodes), or use a fence (atlasdb_kvs_new_login)."
    raise Refusal("proof-missing", found, do)


def require_offline(proofs: Proofs, store: StoreReading) -> None:
    """Rule 4: refuse unless each node is proved held, gone and unconnected, by probes that have seen it run.

    An old process would go on issuing timestamps from memory, whatever is done to the store. A waiver replaces a
    missing proof. The waiver, or a confirmation of that node, also replaces having seen it run.
    """
    if not proofs.nodes and not proofs.accept_unproven:
        # With no node named, every check below would pass.
        raise Refusal("proof-missing", "The option nodes is empty, so no node is known to be stopped.", NAME_NODES)

    of_nodes = require_each(proofs, *NODE_KINDS)  # Those are ``hold`` and ``process``.
    of_connections = require_unconnected(proofs, store.identity)
    for proof in (*of_nodes, *of_connections):
        if not is_probe_trusted(proof, proofs, store):
            raise Refusal("proof-missing", f"{name_of(proof)} does not count: it never saw the node running.")


def is_probe_trusted(proof: Proof, proofs: Proofs, store: StoreReading) -> bool:
    """Return whether a ``proof`` counts. A probe that looks in the wrong place finds nothing, even if a node runs.

    That is the part of rules 2 and 4 by which a stop counts only if its probe once saw the node, or the operator
    vouches.
    """
    if proof["kind"] == "hold":
        return True  # It has found the hold itself, and does not rest on finding nothing.
    if proof.get("seen_before"):
        return True  # The same probe found the node while it ran.
    if proof["kind"] == KVS_SOCKETS and proof["node"] in store.record.get("sessions_seen", ()):
        # The same, by the record: a run has seen this node's connections. ``seen_before`` comes from the node's marker,
        # which is gone once somebody has released the node.
        return True

    # No probe bears it out, so only the operator's word can.
    return _is_confirmed_down(proof, store) or bool(proofs.accept_unproven)


def _is_confirmed_down(proof: Proof, store: StoreReading) -> bool:
    """Return whether the operator has confirmed to the run of this ``proof`` that the proof's node is down.

    The gate records the confirmations when a run takes the lock, without the nodes that are seen to run. An entry of
    another epoch is another run's, and its node may have been started since.
    """
    is_entry_of_run = str(store.entry.get("epoch")) == str(proof.get("epoch"))
    return is_entry_of_run and proof.get("node") in store.entry.get("confirmed_down", ())


def require_timelock(proofs: Proofs, identity: Identity, above: int) -> Proof:
    """Rule 5: return the proof that TimeLock has lately issued a timestamp ``above`` a number; or refuse.

    TimeLock never goes back, so all its later timestamps are above that number too. No waiver replaces this proof.
    The caller checks that it is of the right namespace (``require_above``).
    """
    proof = proofs.timelock
    if not proof:
        raise Unproved("The run has not checked that TimeLock is above the bound.")
    try:
        fresh = int(proof["fresh_timestamp"])
    except (KeyError, TypeError, ValueError):
        raise Unproved("The check of TimeLock returned no fresh timestamp.") from None

    require_above_bound(fresh, above)
    _require_recent(proof, proofs)
    # This refuses a proof that names another store or none, which may be about another service's namespace. It also
    # refuses one from before a failover or a reset of this store, after which the bound may not be the one compared.
    require_same_store(proof.get("kvs_identity") or {}, identity)
    return proof
