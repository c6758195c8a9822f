# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proofs that an effect takes as arguments, and their age. The gate decides whether they are enough.

A proof is a dictionary, so that it can travel as an Ansible variable. All have ``kind``, ``service``, ``run_id``,
``epoch`` and ``taken`` (a stamp of the controller); ``hold``, ``process``, ``kvs_sockets``,
``configured`` and ``serving`` have ``node``,
``sessions`` and ``timelock`` have ``kvs_identity``, ``timelock`` has ``namespace``, ``servers`` and
``fresh_timestamp``. The ``process`` of a host has the time by that host's ``clock``.
"""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypedDict

from .refusal import Refusal, advise_on_lock

REASONS = ("accept_unproven", "accept_identity", "accept_start_risk", "accept_jump", "accept_old_namespace")
"""The options whose value must be a reason."""

_ANSWERS = ("true", "yes", "on", "y", "t", "1", "false", "no", "off", "n", "f", "0", "none", "null")
"""Words that YAML and Ansible read as a boolean or null. Passed as text by -e, even "no" would waive proofs."""

ONE_RUN = "If another run is active, let it finish. Otherwise type the printed command, which repeats the checks."
NAME_NODES = "List every node of the service in it."


def require_reason(variable: str, said: str | None) -> None:
    """Raise Refusal ``reason-missing`` if ``said`` is a yes or no instead of a reason."""
    if said and said.strip().lower() in _ANSWERS:
        raise Refusal("reason-missing", f"{variable} is {said.strip()}, but must be a reason in words.")


LOCK = "lock"
"""The kind of a proof that only names the run's lock."""
NODE_KINDS = ("hold", "process")
SESSIONS = "sessions"
KVS_SOCKETS = "kvs_sockets"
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


def age(taken: Stamp, now: Stamp) -> float:
    """Seconds since the stamp ``taken``, by the larger of the two clocks; negative where either ran backwards."""
    differences = (now["wall"] - taken["wall"], now["boot"] - taken["boot"])
    return -1.0 if taken.get("boot_id") != now["boot_id"] or min(differences) < 0 else max(differences)


def has_each(kind: str, nodes: Sequence[str | None], proofs: Sequence[Mapping[str, Any]]) -> bool:
    """Whether there are ``nodes``, and each has a proof of ``kind``. None stands for the whole service."""
    return bool(nodes) and set(nodes) <= {proof.get("node") for proof in proofs if proof.get("kind") == kind}


class OperatorLocked(Refusal):
    """Another run has the lock: ``holder`` says which."""

    def __init__(self, found: str, holder: Mapping[str, Any]):
        super().__init__("operator-locked", found, advise_on_lock(holder))
        self.holder = holder

    def result(self) -> dict[str, Any]:
        return {**super().result(), "holder": self.holder}


def describe(holder: Mapping[str, Any] | None) -> str:
    """Who holds the lock, as words."""
    if not holder:
        return "nobody"
    return (
        f"run {holder.get('run_id')} of {holder.get('user')} on {holder.get('host')}"
        f" (process {holder.get('pid')}) since {holder.get('since')}"
    )


_CLAIMS = {
    "hold": "{} cannot start",
    "process": "the process of {} is gone",
    SESSIONS: "no client is connected to the store",
    KVS_SOCKETS: "{} has no connection to the store",
    CONFIGURED: "{} has its new configuration",
    "serving": "{} serves",
    "timelock": "TimeLock's counter was read",
}


def name_of(proof: Mapping[str, Any]) -> str:
    """Return what a message calls the ``proof``. Its kind is there for those who pass proofs in tasks of their own."""
    kind, subject = str(proof.get("kind")), proof.get("node") or "the service"
    if kind not in _CLAIMS:
        return f"The proof '{kind}' of {subject}"
    return f"The proof that {_CLAIMS[kind].format(subject)} ('{kind}')"
