# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks that were not made for a service, although the reader of a successful report may assume them."""

from __future__ import annotations

from ..findings import NOT_CHECKED_PREFIX, STORE_USE, UNCHECKED
from ..planning.outputs.verdict import FAILED
from ..planning.procedure import OUTCOMES
from ..planning.service_plan import ServicePlan
from ..procedures.table import get_step_title, infer_procedure, list_procedure_steps
from ..stores.clients.sessions import HOSTS, NODES
from ..stores.opening import NONE, OFF, UNNAMED

UNPROVABLE = (
    "That no unknown client was cut off from the database during both checks. If it reconnects, it issues timestamps "
    "from its memory.",
    "That no client hides behind an unlisted pooler, or in a container whose processes the login cannot see. The plan "
    "refuses those that it notices. A fence (atlasdb_kvs_new_login) locks out all of them.",
    "That TimeLock stays above a fast-forward, also after a crash. TimeLock promises that, and a run only samples it.",
    "That the database keeps the change. A restored backup, or a failover to a server without the change, undoes it.",
)


def unchecked(plan: ServicePlan, end: dict, servers: list, settings: dict) -> list:
    """The omitted checks, as sentences.

    ``plan`` is the service's plan, ``end`` its outcome with its history, and ``servers`` TimeLock's URLs. ``settings``
    has ``server_version`` (TimeLock's, or None) and ``validate_certs``.
    """
    if not end["steps"]:
        touched = end["outcome"] in (*OUTCOMES, FAILED) and not end["already"]
        return [_NOT_WRITTEN] if touched else []
    of_service = [*_of_clients(plan), *_of_numbers(end), *_of_nodes(end), *_of_store(plan), *_of_notes(plan)]
    return [*of_service, *_of_timelock(servers, settings), *_not_reached(plan.todo, end)]


_NOT_WRITTEN = "Unknown: this page is made from the run's journal, which has no entry for this service."


def _of_clients(plan: ServicePlan) -> list:
    view = plan.view
    found = list(view.get("unseen") or [])
    if view.get("kind") == NODES:
        found.append("Whether a client runs on any other host: only the nodes' own hosts were checked.")
    if view.get("kind") == HOSTS:
        found.append("Whether a client of this service runs on a host of another service, or of a known client.")
    if view.get("pooler", {}).get("idle"):
        found.append("Which clients are connected to the pooler: the run has not queried it.")
    return found


def _of_numbers(end: dict) -> list:
    read = "read" in [step["step"] for step in end["steps"]]
    if not read or end["witnesses"]:
        return []
    return ["Whether the bound is plausible: the store has no other timestamp to compare it with (table _punch)."]


def _of_nodes(end: dict) -> list:
    found = []
    serving = [proof for proof in end["proofs"] if proof["kind"] == "serving"]
    of_pods = [proof for proof in serving if any(str(pid).startswith("pod/") for pid in proof.get("pids") or [])]
    on_hosts = [proof for proof in serving if proof not in of_pods]
    for proofs, key, what in (
        (on_hosts, "health", "are healthy: atlasdb_health_url"),
        ([proof for proof in on_hosts if not proof.get("answered")], "listening", "listen: atlasdb_service_ports"),
        (of_pods, "health", "are healthy: the container's readinessProbe"),
    ):
        names = sorted({proof["node"] for proof in proofs if not proof.get(key)})
        if names:
            found.append(f"Whether {', '.join(names)} {what} is not set.")
    return found


_UNVERIFIED = {
    UNNAMED: "its certificate's issuer was verified, but not its host name. The service does the same",
    OFF: "validate_certs of its connection is off",
    NONE: "the connection requests no certificate",
}


def _of_store(plan: ServicePlan) -> list:
    why, unseen = _UNVERIFIED.get(plan.trust), plan.use_unseen
    found = [f"The store's identity: {why}."] if why else []
    return found + ([f"Whether the running service writes to the store that was read. {unseen}"] if unseen else [])


def _of_notes(plan: ServicePlan) -> list:
    # _of_store has the note on the store's use.
    notes = [note for note in plan.notes_as_findings if not (plan.use_unseen and note.concerns == STORE_USE)]
    said = [note.found[len(NOT_CHECKED_PREFIX) :] for note in notes if note.kind is UNCHECKED]
    return [f"{one[0].upper()}{one[1:].rstrip('.')}." for one in said]


def _of_timelock(servers: list, settings: dict) -> list:
    found = []
    if not settings["server_version"]:
        found.append("TimeLock's version: the servers do not report it, and timelock_server_version is not set.")
    if any(server.startswith("http:") for server in servers):
        found.append("The TimeLock servers' identity: the run uses plain http.")
    elif not settings["validate_certs"]:
        found.append("The TimeLock servers' identity: timelock_validate_certs is off.")
    return found


def _not_reached(todo: str, end: dict) -> list:
    reached = [step["step"] for step in end["steps"]]
    way = infer_procedure(todo, reached)
    missing = [get_step_title(step, way) for step in list_procedure_steps(way) if step not in reached]
    return [f"The steps that the run did not reach: {', '.join(missing)}."] if end["failure"] and missing else []
