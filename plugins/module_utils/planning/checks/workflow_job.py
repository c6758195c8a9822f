# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a job of an AWX workflow has the workflow's plan and services, and that the jobs before it succeeded.

outputs/workflow.py makes the workflow.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from ...refusal import Refusal
from ..plan_file import SavedPlan

JOB_VARIABLE = "timelock_workflow_job"
"""The name of the Ansible variable that describes a job of an AWX workflow to that job.

It has the run id of the ``plan``, the job's own ``services`` and ``name``, and the names of the jobs that it comes
``after``, if these are several.
"""

_REMAKE_ADVICE = "Create the workflow again from the approved plan, and launch it."


def check_awx_workflow_job(
    job: object, saved_plan: SavedPlan | None, services: Iterable[str], variables: Container[str] | None = None
) -> Refusal | None:
    """Return a refusal if an AWX ``job`` has the wrong plan or services, or a job before it has not succeeded.

    The ``saved_plan`` and the ``services`` must be the workflow's. ``variables`` are the names of the job's variables;
    None in check mode, in which no job hands on anything.

    A run's own plan, which each service is compared with at its turn, has no ``kind`` and has already passed this
    check.
    """
    if job is None or (saved_plan and "kind" not in saved_plan):
        return None
    if not isinstance(job, Mapping) or not {"plan", "services"} <= set(job):
        return Refusal("plan-stale", f"The workflow is incomplete: {JOB_VARIABLE} is {job}.", _REMAKE_ADVICE)
    given = saved_plan.get("run_id") if saved_plan else "none"
    if given != job["plan"]:
        return Refusal(
            "plan-stale",
            f"The workflow was made for the plan {job['plan']}, but the job's plan is {given}.",
            _REMAKE_ADVICE,
        )
    wanted, actual = (", ".join(sorted(map(str, names))) or "no service" for names in (job["services"], services))
    if wanted != actual:
        do = "Give the job the whole inventory, in one slice, and the limit of its node in the workflow."
        return Refusal("plan-stale", f"The job was planned for {wanted}, but has the hosts of {actual}.", do)
    if unfinished := [
        name
        for name in job.get("after", ())
        if variables is not None and _get_success_variable_name(name) not in variables
    ]:
        found = f"This job comes after the job {', '.join(unfinished)}, which was cancelled or failed."
        return Refusal(
            "plan-stale",
            found,
            "If that job failed, fix the cause that its output shows. Then launch the workflow again.",
        )
    return None


def build_job_success_artifact(job: object) -> dict[str, bool]:
    """Return the set_stats data that tells an AWX workflow's later jobs that ``job`` succeeded; empty without one."""
    return {_get_success_variable_name(job["name"]): True} if isinstance(job, Mapping) and "name" in job else {}


def _get_success_variable_name(name: str) -> str:
    """Return the name of the variable that marks the AWX job ``name`` as successful.

    Each job has a variable of its own, since AWX hands on only one value of a name.
    """
    return f"timelock_ended_{name.replace('-', '_')}"
