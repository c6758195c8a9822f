# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the coordinator of a service does in the steps of a migration, operation by operation."""

from __future__ import annotations

from ..bound import ACTIVE
from ..planning.facts import RENAME
from .coordinator import Do, ask_timelock, await_store, down_for, of_run, prove_alone, prove_offline, write_down


def lock(do: Do, given: dict, seen: dict) -> None:
    """Take the service's lock, unless the plan that was just made anew refuses anything."""
    known, plan = given["known"], given["known"]["plan"]
    do("handover_check", that=["planned"], plan=plan)
    taken = write_down(
        do, known, "taken", take_over=known["take_over"], obeyed_epoch=known["obeyed_epoch"],
        planned_epoch=(plan["record"] or {}).get("epoch", 0),
    )  # fmt: skip
    seen.update({key: taken[key] for key in ("epoch", "holder", "document")})


def prepare(do: Do, given: dict, seen: dict) -> None:
    """Write down what is about to happen, and then see that TimeLock serves the namespace.

    It makes a namespace as soon as it is asked: one that a run leaves behind is told from another's by its record.
    """
    known, plan, taken = given["known"], given["known"]["plan"], given["lock"]
    do("handover_check", that=["one_way"], lock=taken, direction=known["direction"])
    renaming = known["direction"] == RENAME
    intent = {
        "unfinished": True,
        "direction": known["direction"],
        "service": known["service"],
        "namespace": known["left_namespace"],
        "rename_to": known["namespace"] if renaming else None,
        "servers": known["timelock"]["servers"],
        "nodes": plan["nodes"],
        "own_migration": plan["own_begun"],
        **{key: plan[key] for key in _INTENT},
    }
    seen["document"] = write_down(do, known, changes=intent)["document"]
    if plan["highest_issued"] is None:
        fresh = ask_timelock(do, known, known["left_namespace"])
        do("handover_check", that=["timelock_above"], plan=plan, fresh_timestamp=str(fresh["fresh_timestamp"]))
    if renaming:
        ask_timelock(do, known)


_INTENT = (
    "renamed_from", "identity", "sessions_seen", "repair", "fence", "highest_issued", "highest_proved",
)  # fmt: skip
"""What the plan of a service says that its record has as well."""


def read(do: Do, given: dict, seen: dict) -> None:
    """Prove that nobody uses the store; read TS, compare it with all that is known, and write it into the record."""
    known, plan = given["known"], given["known"]["plan"]
    prove_offline(do, given, seen, "stop")
    seen["store"] = store = do("timestamp_info", kvs=known["kvs"])
    bound = do(
        "handover_check", that=["in_time", "bound"], plan=plan, store=store, repairing=plan["repairing"],
        elapsed=down_for(known), limit=known["window_limit"],
    )  # fmt: skip
    seen.update(ts=bound["ts"], ts_above=bound["ts_above"])
    write_down(do, known, kvs_identity=store["identity"], changes={"numbers": {"bound": bound["ts"]}})


def fast_forward(do: Do, given: dict, seen: dict) -> None:
    """Bring TimeLock above TS, and compare its fresh timestamp with all that is known.

    ``young``: whether the proofs that the nodes are gone will still count at the next effect.
    """
    known, plan, ts = given["known"], given["known"]["plan"], given["read"]
    forwarded = do(
        "timelock_fast_forward", namespace=known["namespace"], timestamp=ts["ts"],
        kvs_identity=ts["store"]["identity"], **of_run(known), **known["timelock"],
    )  # fmt: skip
    seen.update({key: forwarded[key] for key in ("fresh_timestamp", "timelock_proof")})
    # TS of a rename is no number of the store, which may never have held one.
    that = ["young"] if plan["todo"] == RENAME else ["bound", "young"]
    judged = do(
        "handover_check", that=that, plan=plan, store=ts["store"], repairing=plan["repairing"],
        fresh_timestamp=str(forwarded["fresh_timestamp"]), proofs=ts["proofs"], max_proof_age=known["max_proof_age"],
    )  # fmt: skip
    seen["young"] = judged["young"]


def invalidate(do: Do, given: dict, seen: dict) -> None:
    """Invalidate the store at TS, right after another look at who else uses it.

    A client that came since the last look moves the bound only when it takes its first block.
    """
    known, plan, forwarded = given["known"], given["known"]["plan"], given["forwarded"]
    prove_offline(do, given, seen)
    # Of nodes that are on TimeLock already, over a store that has lost its invalidation.
    by_hand = known["accept_unproven"] and not known["all_are_down"]
    invalidated = do(
        "timestamp_invalidate", kvs=known["kvs"], expected_bound=given["read"]["ts"],
        repair=plan["repairing"] == "backup", elapsed=down_for(known),
        # What cannot be put back is not given up.
        limit=0 if plan["own_begun"] else known["window_limit"],
        nodes=plan["nodes"], offline_proofs=seen["proofs"], timelock_proof=forwarded["timelock_proof"],
        fresh_timestamp=str(forwarded["fresh_timestamp"]) if by_hand else None,
        accept_unproven=known["accept_unproven"], max_proof_age=known["max_proof_age"],
    )  # fmt: skip
    seen["accepted_unproven"] = invalidated["accepted_unproven"]


def read_back(do: Do, given: dict, seen: dict) -> None:
    """Read the store back, and TimeLock. ``handover`` is what a node wants to be started on TimeLock."""
    seen["handover"] = see_handed_over(do, given, seen)


def see_handed_over(do: Do, given: dict, seen: dict) -> dict:
    """The handover, where the store is invalidated, TimeLock above it, and nobody else has a session."""
    known = given["known"]
    seen["store"] = store = do("timestamp_info", kvs=known["kvs"])
    fresh = ask_timelock(do, known)
    seen.update({key: fresh[key] for key in ("fresh_timestamp", "leader")})
    judged = do(
        "handover_check", that=["handed_over"], store=store, expected=given["read"]["store"],
        repairing=known["plan"]["repairing"], fresh_timestamp=str(fresh["fresh_timestamp"]),
    )  # fmt: skip
    seen["proofs"] = prove_alone(do, given)
    return judged["handover"]


def restart_first(do: Do, given: dict, seen: dict) -> None:
    """Refuse to start the other nodes unless the first one serves, and takes timestamps from TimeLock."""
    known, node = given["known"], {"nodes": given["known"]["plan"]["nodes"][:1], "results": given["started"]}
    do("handover_check", that=["nodes"], **node)
    fresh = ask_timelock(do, known, moved_since=given["read_back"])
    seen.update(fresh_timestamp=fresh["fresh_timestamp"], store=given["read_back"]["store"])
    do("handover_check", that=["nodes"], **node, later=fresh, moved=fresh["moved"])


def let_migrate(do: Do, given: dict, seen: dict) -> None:
    """Write down that a client may invalidate the store itself from now on, where we could. Until here the service can
    be put back.

    The client pings TimeLock, invalidates its store and fast-forwards, in this order. TimeLock is above TS already, so
    that no timestamp goes back even where the client does less than that. ``first_handover`` is what its node wants.
    """
    known, plan, before = given["known"], given["known"]["plan"], given["read"]["store"]
    prove_offline(do, given, seen)
    fresh = ask_timelock(do, known, kvs_identity=before["identity"], **of_run(known))
    seen.update({key: fresh[key] for key in ("fresh_timestamp", "leader")})
    # The position at which the sessions were looked at lies behind that of TS.
    seen["store"] = store = do("timestamp_info", kvs=known["kvs"])
    judged = do(
        "handover_check", that=["in_time", "may_migrate_itself"], plan=plan, elapsed=down_for(known),
        limit=known["window_limit"], store=store, expected=before, proofs=seen["proofs"],
        timelock_proof=fresh["timelock_proof"], max_proof_age=known["max_proof_age"],
        accept_unproven=known["accept_unproven"], run_id=known["run_id"], epoch=known["epoch"],
    )  # fmt: skip
    write_down(do, known, changes={"own_migration": True})
    seen.update(first_handover=judged["handover"], accepted_unproven=judged["accepted_unproven"])


def migrated(do: Do, given: dict, seen: dict) -> None:
    """Wait until the first node serves on TimeLock, and has invalidated the store; whether it has is judged later."""
    known = given["known"]
    restart_first(do, given, seen)
    seen["store"] = await_store(do, known, lambda store: store["state"] != ACTIVE)
    seen["fresh_timestamp"] = ask_timelock(do, known)["fresh_timestamp"]


def report(do: Do, given: dict, seen: dict) -> None:
    """Refuse to call it done unless every other node serves as well; write down the end, and give the lock back."""
    known, plan, serving = given["known"], given["known"]["plan"], given["serving"]
    do("handover_check", "restart_others", that=["nodes"], nodes=plan["nodes"][1:], results=given["started"])
    renamed = {"outcome": "renamed", "namespace": known["namespace"]}
    migrated_now = {"outcome": "migrated", "own_migration": False, "repair": None}
    end = {
        "unfinished": False,
        **(renamed if plan["todo"] == RENAME else migrated_now),
        "numbers": {"fresh": str(serving["fresh_timestamp"])},
    }
    released = write_down(do, known, "released", kvs_identity=serving["store"]["identity"], changes=end)
    seen["epoch"] = released["epoch"]
