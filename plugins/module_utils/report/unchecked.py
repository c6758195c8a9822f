# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks that were not made for a service, although the reader of a successful report may assume them."""

from __future__ import annotations

from ..planning.grouping import group_by_key
from ..planning.nodes import HEALTH_URL, READINESS_PROBE, SERVICE_PORTS
from ..planning.outputs.unchecked import TimelockSettings, list_unchecked
from ..planning.outputs.verdict import FAILED
from ..planning.procedure import OUTCOMES
from ..planning.service_plan import ServicePlan
from ..procedures.table import get_step_title, infer_procedure, list_procedure_steps

UNPROVABLE = (
    "That no unknown client was cut off from the database during both checks. If it reconnects, it issues timestamps "
    "from its memory.",
    "That no client hides behind an unlisted pooler, or in a container whose processes the login cannot see. The plan "
    "refuses those that it notices. A fence (atlasdb_kvs_new_login) locks out all of them.",
    "That TimeLock stays above a fast-forward, also after a crash. TimeLock promises that, and a run only samples it.",
    "That the database keeps the change. A restored backup, or a failover to a server without the change, undoes it.",
)


def unchecked(plan: ServicePlan, end: dict, timelock: TimelockSettings) -> list:
    """The omitted checks, as sentences. ``plan`` is the service's plan, and ``end`` its outcome with its history."""
    if not end["steps"]:
        touched = end["outcome"] in (*OUTCOMES, FAILED) and not end["already"]
        return [_NOT_WRITTEN] if touched else []
    found = [one.text for one in list_unchecked(update_from_run(plan, end), timelock)]
    return [*found, *_not_reached(plan.todo, end)]


_NOT_WRITTEN = "Unknown: this page is made from the run's journal, which has no entry for this service."


def update_from_run(plan: ServicePlan, end: dict) -> ServicePlan:
    """Return the ``plan`` with what the run has seen since: the store's numbers, and the new processes."""
    if any(step["step"] == "read" for step in end["steps"]):
        plan = plan._replace(corroboration=end["witnesses"])
    last_proofs = {proof["node"]: proof for proof in end["proofs"] if proof["kind"] == "serving"}
    if not last_proofs:
        return plan
    unset = ((probe, node) for node, proof in sorted(last_proofs.items()) for probe in _list_unset_probes(proof))
    return plan._replace(unset_probes=group_by_key(unset))


def _list_unset_probes(proof: dict) -> list[str]:
    if proof.get("health"):
        return []
    if any(str(pid).startswith("pod/") for pid in proof.get("pids") or []):
        return [READINESS_PROBE]
    return [HEALTH_URL] if proof.get("answered") or proof.get("listening") else [HEALTH_URL, SERVICE_PORTS]


def _not_reached(todo: str, end: dict) -> list:
    reached = [step["step"] for step in end["steps"]]
    way = infer_procedure(todo, reached)
    missing = [get_step_title(step, way) for step in list_procedure_steps(way) if step not in reached]
    return [f"The steps that the run did not reach: {', '.join(missing)}."] if end["failure"] and missing else []
