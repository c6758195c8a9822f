# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report's text about a service, for a reader who did not see the run."""

from __future__ import annotations

from typing import NamedTuple

from ...module_utils.findings import ACCEPTED, NODE_REACH, NOTE, PROOF_BASIS
from ...module_utils.identity import Identity
from ...module_utils.planning.action_plan import RENAME, REPAIRS, ROLL_BACK, RUN_ACTIONS
from ...module_utils.planning.nodes import HELD
from ...module_utils.planning.outputs import verdict
from ...module_utils.planning.outputs.status import describe_state
from ...module_utils.planning.outputs.table import count_modes
from ...module_utils.planning.procedure import (
    BOUND_RAISE,
    MIGRATION,
    NAMESPACE_RENAME,
    NODE_START,
    REHEARSAL,
    RESTORATION,
    ROLLBACK,
    SERVER_LIST_CHANGE,
    Procedure,
)
from ...module_utils.planning.service_plan import ServicePlan
from ...module_utils.procedures.table import RECOVERY_STEP, list_procedure_steps
from ...module_utils.report.history import BOUND, FRESH
from ...module_utils.run import journal
from ...module_utils.stores.clients.sessions import HOSTS, NODES, STORE
from ...module_utils.stores.record import JournalEntrySummary

_SESSIONS = {
    STORE: "the database's own list of its sessions",
    HOSTS: "the established connections on every host of the store, from its kernel's table",
    NODES: "the established connections on the nodes' own hosts",
}
_HOW = {
    "hold": ("Held", "the file in the configuration's place, and its marker, on the node"),
    "process": ("Stopped", "the service manager, /proc and the ports on the node"),
    "kvs_sockets": ("Not connected to the store", "the connections of the node's host, from its kernel's table"),
    "sessions": ("No other client of the store", ""),
    "timelock": ("TimeLock is above the final bound", "a fresh timestamp through the leader, after the fast-forward"),
    "serving": ("Serves on TimeLock", "its processes, their ports, its health, and their connections, on the node"),
    "configured": ("Has its embedded configuration", "the file in its place, and the service manager, on the node"),
}
_HOW_BACK = {
    "timelock": ("TimeLock's highest timestamp is known", "a fresh timestamp through the leader"),
    "serving": ("Serves on its embedded timestamps", "its processes, their ports, and its health, on the node"),
}
_HOW_LEFT = ("The old namespace's highest timestamp is known", "a fresh timestamp of it, through the leader")
_HOW_PUT_BACK = ("Serves as before the run", "its processes, their ports, and its health, on the node")

_CONFIGURED_BEFORE = {"hold": "the node's own configuration", "configured": "held, with its configuration for TimeLock"}

_STORE_TYPES = {"postgres": "PostgreSQL", "cassandra": "Cassandra"}
_STORE_NAMES = {
    "database": "database", "keyspace": "keyspace", "cluster_name": "cluster", "system_identifier": "system",
}  # fmt: skip


class Reported(NamedTuple):
    """A service of a report: its ``plan``, with timestamps as text, its ``status`` then, and its ``end``."""

    plan: ServicePlan
    status: dict
    end: dict


def grouped(number: str | None) -> str:
    """A timestamp with its digits in groups."""
    return "–" if number is None else f"{int(number):,}"


def key_numbers(service: Reported, way_back: bool) -> list:
    """The two numbers that the run is about, each with its name."""
    end = service.end
    if way_back:
        said = None if service.plan.highest_proved else service.plan.highest_issued
        # The operator's input may not be a number, in which case it was refused.
        given_out = end["fresh_before_start"] or (said if said and said.isdecimal() else None)
        return [("New bound", grouped(end["restored_to"])), ("Last from TimeLock", grouped(given_out))]
    return [("Final bound", grouped(end["ts"])), ("Fresh timestamp", grouped(_first_after(end)))]


def _first_after(end: dict) -> str | None:
    """The timestamp that shows TimeLock above the final bound: that of the verdict, if the run came so far."""
    given = [proof["fresh_timestamp"] for proof in end["proofs"] if _forwarded(proof)]
    return end["fresh_before_start"] or next(iter(given), None)


def _forwarded(proof: dict) -> bool:
    return proof["kind"] == "timelock" and proof["step"] == "fast_forward"


def in_short(service: Reported) -> str:
    """A few sentences, each of which the journal of the run bears out."""
    end = service.end
    if end["already"]:
        where = "rolled back to embedded timestamps" if end["outcome"] == ROLLBACK.outcome else "on TimeLock"
        return f"It was {where} before this run, which changed nothing."
    if end["outcome"] == verdict.NOT_BEGUN:
        return "The run ended before it came to this service. Nothing was touched."
    if not end["steps"]:
        return "What was done is not known." if end["unchecked"] else "Nothing was touched."
    return " ".join([*_of_offline(service), *_of_numbers(service), *_of_the_end(service), *_of_test_of_hold(end)])


def _of_test_of_hold(end: dict) -> list[str]:
    """Why the outage of a rehearsal is not the one that later plans give."""
    was_tested = any(step["step"] == "try_hold" for step in end["steps"])
    if not was_tested or end["outcome"] != REHEARSAL.outcome:
        return []
    return [
        "The outage includes the test of the hold.",
        "A plan's estimate for the migration omits that test, and counts until all nodes serve.",
    ]


def _of_offline(service: Reported) -> list:
    end, nodes = service.end, service.plan.nodes_to_stop
    in_turns = any(step["step"] == "node_by_node" for step in end["steps"])
    if in_turns or not nodes or not all(set(nodes) <= _proved(end, kind) for kind in ("hold", "process")):
        return []
    if len(nodes) < len(service.plan.nodes):
        which = f"{', '.join(nodes)}, not yet on TimeLock, {'were' if len(nodes) > 1 else 'was'}"
    else:
        which = f"All {len(nodes)} nodes were" if len(nodes) > 1 else "Its only node was"
    alone = ", and no other client had a database session" if _proved(end, "sessions") else ""
    return [f"{which} proved held and stopped{alone}."]


def _proved(end: dict, kind: str) -> set:
    """The nodes with a proof of this kind. A proof of absence counts only if the same probe saw the node before."""
    return {proof["node"] for proof in end["proofs"] if proof["kind"] == kind and proof.get("seen_before", True)}


def _of_numbers(service: Reported) -> list:
    end, said = service.end, []
    if action := service.plan.repair_action:
        bound = [f"The new bound is {grouped(end['restored_to'])}."] if end["restored_to"] else []
        return [f"The repair was to {REPAIRS[action]}.", *bound]
    if service.plan.procedure.keeps_namespace or service.plan.procedure is RESTORATION:
        return []
    if service.plan.procedure.reactivates_bound:
        return [f"The store was reactivated at {grouped(end['restored_to'])}."] if end["restored_to"] else []
    if end["ts"] and service.plan.procedure.enters_new_namespace:
        said.append(f"The last timestamp of the namespace {service.plan.renamed_from} was {grouped(end['ts'])}.")
    elif end["ts"]:
        said.append(f"The final bound was {grouped(end['ts'])}: no timestamp above it had ever been issued.")
    given = _first_after(end)
    if given and end["ts"]:
        above = "which is higher" if int(given) > int(end["ts"]) else "which is not higher"
        said.append(f"After the fast-forward TimeLock issued {grouped(given)}, {above}.")
    effects: list[JournalEntrySummary] = end["effects"]
    came = [one["came"] for one in effects if one["effect"] == journal.EFFECTS["timestamp_invalidate"]]
    if journal.CHANGED in came:
        said.append("The run invalidated the bound, on condition that it had not changed.")
    elif journal.UNCHANGED in came:
        said.append("An earlier run had invalidated the bound.")
    return said


def _of_the_end(service: Reported) -> list:
    end = service.end
    where = {
        MIGRATION.outcome: "on TimeLock",
        NAMESPACE_RENAME.outcome: f"on TimeLock with the namespace {service.plan.namespace}",
        ROLLBACK.outcome: "on their embedded timestamps",
        SERVER_LIST_CHANGE.outcome: "on TimeLock with the inventory's list of servers",
        REHEARSAL.outcome: "as before",
        RESTORATION.outcome: "as before",
        BOUND_RAISE.outcome: "as before",
        NODE_START.outcome: "on TimeLock",
    }
    if end.get("turned_back"):
        back = f"The store was reactivated at {grouped(end['restored_to'])}."
        return ["No node served with the new configuration.", back if end["restored_to"] else "It was renamed back."]
    if end.get("in_part"):
        return [f"{end['in_part']}."]
    if (end["failure"] or {}).get("step") in verdict.AFTER_THE_STEPS:
        return ["All its steps were done, but the service then failed the check at the end of the run."]
    if end.get("interrupted"):
        return ["The run ended before it had finished with the service."]
    if end["outcome"] not in where:
        return [f"The service is not {service.plan.procedure.participle}."]
    started = sorted(_proved(end, "serving") - _found_serving(end))
    served = sorted(_found_serving(end))
    verb = "run" if list_unverified(end) else "serve"
    said = [f"Only then did {', '.join(started)} start, and {verb} {where[end['outcome']]}."] if started else []
    return [*said, *([f"{', '.join(served)} served {where[end['outcome']]} already."] if served else [])]


def list_unverified(end: dict) -> list[str]:
    """The nodes that gave no answer, by the status that the last screen and the JSON have too."""
    return (end.get("now") or {}).get("unverified", [])


def _found_serving(end: dict) -> set:
    """The nodes that an earlier run had left serving, and that needed no start."""
    return {proof["node"] for proof in end["proofs"] if proof["kind"] == "serving" and not _was_started(proof)}


def _was_started(proof: dict) -> bool:
    return proof.get("started", True)


def caption(service: Reported) -> str:
    """The caption of the timestamp chart, about the old and new source; empty if the run did not get that far."""
    end = service.end
    if service.plan.procedure.reactivates_bound:
        above = "Every timestamp from TimeLock is below the new bound, and every later one is above it."
        return above if end["restored_to"] else ""
    if not end["ts"] or (service.plan.todo in RUN_ACTIONS and not service.plan.procedure.changes_timestamp_source):
        return ""
    if end["outcome"] == verdict.FAILED and not end.get("in_part"):
        # The old source may be in use again, and has then gone past the final bound.
        return ""
    is_rename = service.plan.procedure.enters_new_namespace
    old, new = ("old namespace", "the new one") if is_rename else ("embedded service", "TimeLock")
    return f"No timestamp from the {old} exceeds the final bound, and every one from {new} does."


def accepted(service: Reported) -> list:
    """What was accepted without a proof, and why."""
    reason = service.end["accepted_unproven"]
    at_the_plan = [note.found for note in service.plan.notes_as_findings if note.kind is ACCEPTED]
    where = "repair" if service.plan.repair_action else _ACCEPTED_AT.get(service.plan.todo, "invalidation")
    return [*at_the_plan, *([f"At the {where}: {reason}"] if reason else [])]


_ACCEPTED_AT = {ROLL_BACK: "reactivation of the bound", RENAME: "start on the new namespace"}


def noted(service: Reported) -> list:
    """The notes that hold at the end of the run. The plan's own are in the JSON."""
    notes = list(service.end.get("notes", ()))
    if service.end["outcome"] == verdict.FAILED:
        # Only a plan tries the way from the nodes to TimeLock, and its doubts may explain the failure.
        notes += [
            one.found for one in service.plan.notes_as_findings if one.kind is NOTE and one.concerns == NODE_REACH
        ]
    return _as_distinct_sentences(notes)


def list_basis_of_proofs(service: Reported) -> list[str]:
    """The plan's notes on what the run's proofs rest on or leave out. No later reading repeats most of them."""
    if not service.end["steps"]:
        return []
    notes = [one.found for one in service.plan.notes_as_findings if one.kind is NOTE and one.concerns == PROOF_BASIS]
    still_noted = noted(service)
    return [sentence for sentence in _as_distinct_sentences(notes) if sentence not in still_noted]


def _as_distinct_sentences(notes: list[str]) -> list[str]:
    return list(dict.fromkeys(f"{note.rstrip('.')}." for note in notes))


def facts(service: Reported, way_back: bool) -> list:
    """Triples of a name, a value and how it is shown: ``num``, ``wide`` or nothing."""
    kept = service.end["ts"] if way_back else None
    found = [
        *((name, number, "num") for name, number in key_numbers(service, way_back)),
        ("Final bound of the migration", grouped(kept) if kept else "", ""),
        ("Other timestamps in the store", _witnesses(service), ""),
        ("Namespace", service.plan.namespace or "–", ""),
        ("Nodes", ", ".join(service.plan.nodes), ""),
        ("AtlasDB client", service.plan.version or "not known", ""),
        ("Store", _store(service.plan.identity), ""),
        ("Standbys", "; ".join(map(_standby, service.end.get("standbys") or [])), ""),
        ("Before the run", f"{describe_state(service.status)}; configuration: {count_modes(service.plan.modes)}", ""),
    ]
    return [fact for fact in found if fact[1] != ""]


_HAD = {True: "had the change", False: "did not have the change in time", None: "was not seen to have the change"}


def _standby(standby: dict) -> str:
    return f"{standby['name']} ({'' if standby['synchronous'] else 'a'}synchronous) {_HAD[standby['has_it']]}"


def _witnesses(service: Reported) -> str:
    found = [f"{one['source']} {grouped(one['number'])}" for one in service.end["witnesses"]]
    earlier = ((service.plan.record or {}).get("numbers") or {}).get("bound")
    found += [f"an earlier run's record {grouped(str(earlier))}"] if earlier else []
    return ", ".join(found) or "none"


def _store(identity: Identity) -> str:
    names = [f"{label} {identity[key]}" for key, label in _STORE_NAMES.items() if key in identity]
    return ", ".join([_STORE_TYPES.get(identity["type"], identity["type"]), *names]) if identity else "not read"


def proofs(service: Reported) -> list:
    """Every proof of the service: ``claim``, ``how`` it was obtained, and what was seen ``before`` and ``after``."""
    found = [{**_proof(service, proof), **_where(proof)} for proof in service.end["proofs"]]
    return [*found, *_moving(service)]


def _where(proof: dict) -> dict:
    return {"node": proof["node"], "time": proof["time"]}


def _moving(service: Reported) -> list:
    """The proof that the first node uses the right timestamp source: its number moved in the step that started it."""
    end = service.end
    started = [proof for proof in end["proofs"] if proof["kind"] == "serving" and proof["step"] != RECOVERY_STEP]
    if not started or (end["failure"] or {}).get("step") == started[0]["step"]:
        return []
    what = BOUND if service.plan.procedure.reactivates_bound else FRESH
    first, time = started[0]["step"], started[0]["time"]
    numbers = [one for one in end["numbers"] if one["what"] == what]
    before = [one["number"] for one in numbers if one["time"] <= time and one["step"] in _STEPS_BEFORE.get(first, ())]
    # In a rename, the later number belongs to the old namespace.
    before = before[-1:] if what == BOUND else before[:1]
    moved = [one for one in numbers if one["time"] > time and one["step"] == first and one["number"] not in before]
    if not before or not moved:
        return []
    claim, how = _MOVES[what]
    shown = {"claim": claim, "how": f"{how} before the first node was started, and after"}
    seen = {"before": grouped(before[0]), "after": grouped(moved[0]["number"])}
    return [{**shown, **seen, "node": None, "time": moved[0]["time"]}]


_MOVES = {BOUND: ("Its bound rises", "the bound in the store"), FRESH: ("Its counter rises", "a fresh timestamp")}
_STEPS_BEFORE = {
    "restart_first": ("read_back", "rename_read_back"),
    "own_migration": ("own_migration",),
    "reverse_start_first": ("reverse_restore",),
}
"""For each step that starts the first node, the steps that last read the number before it."""


def _proof(service: Reported, proof: dict) -> dict:
    kind = proof["kind"]
    claim, how = _how(service.plan.procedure, proof)
    claim += " (unverified)" * (kind == "serving" and proof["node"] in list_unverified(service.end))
    before, after = {
        "sessions": lambda: (_seen(service), "only the run's own sessions, and the ignored ones"),
        "timelock": lambda: _timelock(service.end, proof),
        "serving": lambda: (_before_start(service, proof), _serving(proof)),
    }.get(kind, lambda: (_present(service, proof), proof.get("detail", "–")))()
    view = service.plan.view or {"kind": STORE}
    return {"claim": claim, "how": how or _SESSIONS[view["kind"]], "before": before, "after": after}


def _how(procedure: Procedure, proof: dict) -> tuple:
    kind = proof["kind"]
    if kind == "serving" and (proof["step"] == RECOVERY_STEP or procedure in (REHEARSAL, RESTORATION, BOUND_RAISE)):
        return _HOW_PUT_BACK
    if procedure.enters_new_namespace and kind == "timelock" and not _forwarded(proof):
        return _HOW_LEFT
    is_rollback_step = proof["step"] in list_procedure_steps(ROLL_BACK)[1:] and not procedure.enters_new_namespace
    back = procedure.reactivates_bound or is_rollback_step
    return (_HOW_BACK if back and kind in _HOW_BACK else _HOW).get(kind, (kind, "–"))


def _seen(service: Reported) -> str:
    seen = service.plan.sessions_seen
    return f"sessions of {', '.join(seen)}" if seen else "no session of a node was seen"


def _timelock(end: dict, proof: dict) -> tuple:
    earlier = [one["number"] for one in end["numbers"] if one["what"] == FRESH and one["time"] < proof["time"]]
    return grouped(earlier[-1] if earlier else None), grouped(proof["fresh_timestamp"])


def _present(service: Reported, proof: dict) -> str:
    if proof["kind"] == "hold" and service.plan.modes.get(proof["node"]) == HELD:
        return "held already, by an earlier run"
    if proof["kind"] in _CONFIGURED_BEFORE:
        return _CONFIGURED_BEFORE[proof["kind"]]
    before = proof.get("before") or {}
    parts = [f"process {', '.join(map(str, before['pids']))}"] if before.get("pids") else []
    parts += [f"listening on {', '.join(map(str, before['listening']))}"] if before.get("listening") else []
    parts += [f"connected to {', '.join(before['connected'])}"] if before.get("connected") else []
    return "; ".join(parts) or ("seen" if proof.get("seen_before") else "not seen, so this proves nothing")


def _before_start(service: Reported, proof: dict) -> str:
    if not _was_started(proof):
        return "it served already"
    return "held, with no process" if proof["node"] in service.plan.nodes_to_stop else "configured, with no process"


def _serving(proof: dict) -> str:
    parts = [f"process {', '.join(map(str, proof.get('pids') or []))}"]
    parts += [f"listening on {', '.join(map(str, proof['listening']))}"] if proof.get("listening") else []
    parts += [proof["health"]["detail"]] if proof.get("health") else []
    parts += [f"connected to TimeLock at {', '.join(proof['timelock'])}"] if proof.get("timelock") else []
    return "; ".join(parts)
