# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proofs that an effect takes as arguments, their age, and whether they are enough.

A proof is a dictionary, so that it can travel as an Ansible variable. All have ``kind``, ``service``, ``run_id``,
``epoch`` and ``taken`` (a stamp of the controller); ``hold``, ``process``, ``kvs_sockets``,
``configured`` and ``serving`` have ``node``,
``sessions`` and ``timelock`` have ``kvs_identity``, ``timelock`` has ``namespace``, ``servers`` and
``fresh_timestamp``.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypedDict

from .identity import Identity, later_identity
from .refusal import Refusal

REASONS = ("accept_unproven", "accept_identity")
"""The options whose value must be a reason."""

_ANSWERS = ("true", "yes", "on", "y", "t", "1", "false", "no", "off", "n", "f", "0", "none", "null")
"""Words that YAML and Ansible read as a boolean or null. Passed as text by -e, even "no" would waive proofs."""

TAKE_AGAIN = "Nothing is to be fixed: the next run takes the proof anew."
"""The advice where timelock_accept_unproven would not help."""


def require_reason(variable: str, said: str | None) -> None:
    """Raise Refusal ``reason-missing`` if ``said`` is a yes or no instead of a reason."""
    if said and said.strip().lower() in _ANSWERS:
        raise Refusal("reason-missing", f"{variable} is {said.strip()}, which is no reason.")


NODE_KINDS = ("hold", "process")
SERVICE_KIND = "sessions"
UNCONNECTED = "kvs_sockets"
"""Proof that nothing on a node's host is connected to the store, for stores that do not report their sessions."""

CONFIGURED = "configured"
"""Proof that the staged file has replaced a node's configuration, and that no older process of the node runs."""

SERVING = "serving"
"""Proof that a node serves, with a process that is younger than its configuration."""


class Stamp(TypedDict):
    """A moment on the controller: by the ``wall`` clock, and in seconds since the ``boot`` with this ``boot_id``."""

    wall: float
    boot: float
    boot_id: str


@dataclass(frozen=True)
class Guard:
    """The lock that an effect must still hold when it happens: which run, and its epoch."""

    run_id: str
    epoch: int


def _boot_clock() -> float:
    """Seconds on a clock that counts through suspend and cannot be set."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic()


def boot_id() -> str:
    """The id of this machine's current boot; empty if the system has none."""
    try:
        with open("/proc/sys/kernel/random/boot_id", encoding="ascii") as source:
            return source.read().strip()
    except OSError:
        return ""


def stamp_now() -> Stamp:
    """The controller's time, on both clocks."""
    return {"wall": time.time(), "boot": _boot_clock(), "boot_id": boot_id()}


def later_stamp(stamp: Stamp, seconds: float) -> Stamp:
    """``stamp`` plus the ``seconds`` that a task begun at ``stamp`` took until its look, by the task's own clock."""
    return {**stamp, "wall": stamp["wall"] + seconds, "boot": stamp["boot"] + seconds}


def since(stamp: Stamp) -> float | None:
    """Seconds since ``stamp`` on the boot clock; None if the machine has rebooted since."""
    seconds = _boot_clock() - stamp["boot"]
    return None if stamp["boot_id"] != boot_id() or seconds < 0 else seconds


def age(taken: dict) -> float:
    """Seconds since the stamp ``taken``, by the larger of the two clocks; negative where either ran backwards."""
    differences = (time.time() - taken["wall"], _boot_clock() - taken["boot"])
    if taken.get("boot_id") != boot_id() or min(differences) < 0:
        return -1.0
    return max(differences)


def guard_of(proofs: list) -> Guard | None:
    """The lock under which all ``proofs`` were taken; None without proofs.

    Raises Refusal: ``operator-lock-lost`` if several runs took them, ``proof-missing`` if a proof names no run.
    """
    guards = set()
    for proof in proofs:
        try:
            guards.add(Guard(str(proof["run_id"]), int(proof["epoch"])))
        except (KeyError, TypeError, ValueError):
            found = f"{_name(proof)} does not say by which run it was taken."
            raise Refusal("proof-missing", found, TAKE_AGAIN) from None
    if len(guards) > 1:
        runs = ", ".join(sorted(f"{guard.run_id} (epoch {guard.epoch})" for guard in guards))
        raise Refusal("operator-lock-lost", f"The proofs belong to several runs: {runs}.")
    return guards.pop() if guards else None


_MEANINGS = {
    "hold": "that it cannot start",
    "process": "that its process is gone",
    SERVICE_KIND: "that no client is connected to its store",
    UNCONNECTED: "that it has no connection to the store",
}


def _name(proof: dict) -> str:
    kind = str(proof.get("kind"))
    meaning = f" ({_MEANINGS[kind]})" if kind in _MEANINGS else ""
    return f"The proof '{kind}' of {proof.get('node') or 'the service'}{meaning}"


def _check_age(proof: dict, max_age: float) -> None:
    try:
        seconds = age(proof["taken"])
    except (KeyError, TypeError):
        raise Refusal("proof-missing", f"{_name(proof)} does not say when it was taken.", TAKE_AGAIN) from None
    if seconds < 0:
        found = f"{_name(proof)} is from another machine or boot, or a clock went back since."
        raise Refusal("proof-missing", found, TAKE_AGAIN)
    if seconds > max_age:
        found = f"{_name(proof)} is {seconds:.0f} s old; at most {max_age:.0f} s are accepted."
        do = "If that happens in the next run too, move fewer services at once or raise timelock_max_proof_age."
        raise Refusal("proof-missing", found, do)


def require_offline(nodes: list, proofs: list, identity: Identity, max_age: float, waived: bool) -> None:
    """Refuse unless every one of ``nodes`` is proved held and gone, and then nobody had a session at the store.

    The latter is proved for the service by ``sessions``, or by ``kvs_sockets`` of each of ``nodes``. Where ``waived``
    is set a proof may be missing; one that is there is checked all the same.
    Raises Refusal: ``proof-missing`` for a node or kind without a proof, a stale one, one that never saw its node, or
    sessions looked for before the last node was held; ``kvs-identity`` for sessions looked for elsewhere.
    """
    if not nodes and not waived:
        raise Refusal("proof-missing", "No node is named, so none is proved offline.")
    given = [(proof.get("kind"), proof.get("node")) for proof in proofs]
    wanted = [(kind, node) for node in nodes for kind in NODE_KINDS]
    by_nodes = nodes and (SERVICE_KIND, None) not in given and any(kind == UNCONNECTED for kind, _node in given)
    wanted += [(UNCONNECTED, node) for node in nodes] if by_nodes else [(SERVICE_KIND, None)]
    held_at: dict = {}
    for kind, node in wanted:
        found = [proof for proof in proofs if proof.get("kind") == kind and (node is None or proof.get("node") == node)]
        if not found:
            if waived:
                continue
            raise Refusal("proof-missing", f"{_name({'kind': kind, 'node': node})} is missing.")
        proof = found[-1]
        if kind != "hold" and not proof.get("seen_before") and not waived:
            raise Refusal(
                "proof-missing", f"{_name(proof)} does not count: the check that took it never saw the node running."
            )
        _check_age(proof, max_age)
        taken = proof["taken"]["boot"]
        if kind == "hold":
            held_at[node] = taken
        if kind == UNCONNECTED and taken < held_at.get(node, taken):
            raise Refusal(
                "proof-missing",
                f"{_name(proof)} is older than the node's hold (what keeps it from starting), and must be taken again.",
            )
        if kind == SERVICE_KIND:
            later_identity(proof.get("kvs_identity") or {}, identity)
            if held_at and taken < max(held_at.values()):
                raise Refusal(
                    "proof-missing",
                    f"{_name(proof)} is older than the last hold (what keeps a node from starting), and must be"
                    " taken again.",
                )


def require_each(kind: str, nodes: list, proofs: list, max_age: float, waived: bool) -> None:
    """Refuse with ``proof-missing`` unless each of ``nodes`` has a young proof of ``kind`` among ``proofs``."""
    for node in nodes:
        found = [proof for proof in proofs if proof.get("kind") == kind and proof.get("node") == node]
        if found:
            _check_age(found[-1], max_age)
        elif not waived:
            raise Refusal("proof-missing", f"{_name({'kind': kind, 'node': node})} is missing.")


def has_each(kind: str, nodes: Sequence[str | None], proofs: Sequence[dict]) -> bool:
    """Whether there are ``nodes``, and each has a proof of ``kind``. None stands for the whole service."""
    return bool(nodes) and set(nodes) <= {proof.get("node") for proof in proofs if proof.get("kind") == kind}


def require_timelock(proof: dict | None, identity: Identity, above: int, max_age: float) -> None:
    """Refuse unless TimeLock is proved to be above ``above``.

    Raises Refusal: ``proof-missing``, ``timelock-behind`` where the fresh timestamp is not above it, or
    ``kvs-identity`` where TimeLock was fast-forwarded for another key-value service.
    """
    if not proof:
        raise Refusal("proof-missing", "There is no proof that TimeLock is above the bound.", TAKE_AGAIN)
    try:
        fresh = int(proof["fresh_timestamp"])
    except (KeyError, TypeError, ValueError):
        raise Refusal("proof-missing", "The proof of TimeLock has no fresh timestamp.", TAKE_AGAIN) from None
    if fresh <= above:
        raise Refusal("timelock-behind", f"TimeLock's fresh timestamp {fresh} is not above the bound {above}.")
    _check_age(proof, max_age)
    later_identity(proof.get("kvs_identity") or {}, identity)
