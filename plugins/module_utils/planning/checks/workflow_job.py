# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a job of a workflow (outputs/workflow.py) has its plan and its services, and comes in its turn."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from ...refusal import Refusal
from ..plan_file import KeptPlan

JOB = "timelock_workflow_job"
"""The variable that gives a job the run id of its ``plan``, its own ``services`` and ``name``, and the names of the
jobs that it comes ``after``, if these are several."""

_AGAIN = "Make the workflow anew from the plan that is agreed, then launch it."


def refuse_job(
    job: object, kept: KeptPlan | None, services: Iterable[str], handed: Container[str] | None = None
) -> Refusal | None:
    """The Refusal of a workflow's ``job`` whose ``kept`` plan or whose ``services`` are not the workflow's, or which
    comes after one that has not ended well.

    ``handed`` are the names of the job's variables; None in check mode, in which no job hands on anything.

    A run's own plan, which each service is compared with at its turn, has no ``kind`` and has already passed this
    check.
    """
    if job is None or (kept and "kind" not in kept):
        return None
    if not isinstance(job, Mapping) or not {"plan", "services"} <= set(job):
        return Refusal("plan-stale", f"The workflow is incomplete: {JOB} is {job}.", _AGAIN)
    given = kept.get("run_id") if kept else "none"
    if given != job["plan"]:
        return Refusal(
            "plan-stale", f"The workflow was made for the plan {job['plan']}, but the job's plan is {given}.", _AGAIN
        )
    wanted, has = (", ".join(sorted(map(str, names))) or "no service" for names in (job["services"], services))
    if wanted != has:
        do = "Give the job the whole inventory, in one slice, and the limit of its node in the workflow."
        return Refusal("plan-stale", f"The job is to move {wanted}, but has the hosts of {has}.", do)
    if unended := [name for name in job.get("after", ()) if handed is not None and _ended(name) not in handed]:
        found = f"This job comes after the job {', '.join(unended)}, which was cancelled or did not end well."
        return Refusal(
            "plan-stale", found, "Fix what the output of that job says, if it failed. Then launch the workflow again."
        )
    return None


def success_statistic(job: object) -> dict[str, bool]:
    """The statistic by which a workflow's ``job`` tells the later ones that it has. Empty for any other run."""
    return {_ended(job["name"]): True} if isinstance(job, Mapping) and "name" in job else {}


def _ended(name: str) -> str:
    """Each job has a variable of its own, since AWX hands on only one value of a name."""
    return f"timelock_ended_{name.replace('-', '_')}"
