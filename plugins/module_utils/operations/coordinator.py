# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a service's coordinator does in several steps of a handover: ask, prove, and write down."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, Protocol


class Do(Protocol):
    """Runs an operation of the collection as its module would, and returns its result. A failed one ends the step.

    ``of_step``: the step that it belongs to where that is another one. ``may_fail``: the result says so instead.
    """

    def __call__(self, module: str, of_step: str | None = None, may_fail: bool = False, **arguments: Any) -> dict: ...


def prove_offline(do: Do, given: dict, seen: dict, of_step: str | None = None) -> None:
    """Refuse unless every node is held and gone, and nobody else has a session; keep the proofs of both."""
    seen["proofs"] = prove_gone(do, given, of_step) + prove_alone(do, given, of_step)


def prove_gone(do: Do, given: dict, of_step: str | None = None) -> list:
    """The proofs that every node is held and gone. Refuses without them."""
    nodes = given["known"]["plan"]["nodes_to_stop"]
    return do("handover_check", of_step, that=["nodes"], nodes=nodes, results=given["stopped"])["proofs"]


def prove_alone(do: Do, given: dict, of_step: str | None = None) -> list:
    """The proof that nobody else has a session at the store, if any. Refuses while somebody has."""
    known = given["known"]
    sessions = do(
        "kvs_sessions_info", of_step, kvs=known["kvs"], ignore_sessions=known["ignore_sessions"],
        host_looks=given["host_looks"], known_clients=known["other_clients"], wait=known["session_wait"],
        seen_before=known["all_were_seen"], refuse=known["all_are_down"], accept_unproven=known["accept_unproven"],
        **of_run(known),
    )  # fmt: skip
    return [sessions["proof"]] if sessions["proof"] else []


def ask_timelock(do: Do, known: dict, namespace: str | None = None, **more: Any) -> dict:
    """TimeLock with a fresh timestamp of the service's ``namespace``."""
    return do(
        "timelock_info", namespace=namespace or known["namespace"], fresh_timestamp=True, **more, **known["timelock"]
    )  # fmt: skip


def await_store(do: Do, known: dict, come: Callable[[dict], bool]) -> dict:
    """The store once that has ``come``; as it still is where a started client has not brought it about in time."""
    for _second in range(15):
        store = do("timestamp_info", kvs=known["kvs"])
        if come(store):
            return store
        time.sleep(1)
    return do("timestamp_info", kvs=known["kvs"])


def write_down(do: Do, known: dict, state: str = "noted", **more: Any) -> dict:
    """The service's record, with what is to change in it."""
    return do("handover_record", kvs=known["kvs"], state=state, **of_run(known), **more)


def of_run(known: dict) -> dict:
    """What names the run and its lock, to whatever wants to know whose an effect or a proof is."""
    return {key: known[key] for key in ("service", "run_id", "epoch")}


def down_for(known: dict) -> float:
    """Seconds since the files were staged, when the window began."""
    return time.time() - float(known["down_since"])
