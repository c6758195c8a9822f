# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what else mounts a workload's configuration: other workloads, Jobs, CronJobs and pods without an owner.

Workloads of one service that have the same file are *siblings*. Each has its own gate, pods and saved state, but a
write to the file is a write for all. So the state of every sibling is saved before the file is written:
offline.place_hold and switching.py see to that, whichever of them a call is for.
"""

from __future__ import annotations

import contextlib
import fcntl
from collections.abc import Callable, Iterator, Sequence

from ..refusal import Refusal
from ..snapshot import ConfigSharingWorkload
from .kubectl import ApiObject, format_patch_command, get_kind_and_name
from .pods import Pod
from .workload import Workload, WorkloadSettings

_WORKLOAD_KINDS, _JOB_KINDS = ("Deployment", "StatefulSet"), ("Job", "CronJob")


def link_workloads_sharing_config(
    workload: Workload, others: Sequence[ConfigSharingWorkload], make: Callable[[WorkloadSettings], Workload]
) -> None:
    """Register the workloads of a service that share one configuration file as each other's ``siblings``.

    ``others`` are the service's other workloads, as the plan has found them.
    """
    group = [workload]
    for other in others:
        if other["has_same_file"]:
            group.append(make(workload.settings._replace(**other["settings"])))
            group[-1].planned_pods = {process["start"]: str(process["pid"]) for process in other["pods"]}
    for member in group:
        member.siblings = [other for other in group if other is not member]
        member.other_nodes = [workload.name, *(other["settings"]["unit"] for other in others)]


def refresh_config_siblings(workload: Workload) -> list[Workload]:
    """Read and return the workloads that share this one's file. Raises Refusal ``plan-stale`` if one no longer does."""
    for sibling in workload.siblings:
        sibling.refresh()
        if sibling.config_keys != workload.config_keys:
            raise Refusal("plan-stale", f"{workload.name} and {sibling.name} no longer have the same configuration.")
    return workload.siblings


@contextlib.contextmanager
def lock_shared_config(workload: Workload) -> Iterator[None]:
    """Lock a configuration file that several workloads share, and read the workload again under that lock.

    So this run's parallel calls do not switch the file at once.
    """
    if not (workload.siblings and workload.settings.lock_path):
        yield
        return
    with open(workload.settings.lock_path, "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        workload.refresh()
        yield


def find_workloads_sharing_config(workload: Workload, neighbours: Sequence[ApiObject]) -> list[str]:
    """Return the other Deployments and StatefulSets that mount this workload's configuration.

    Only the plan can judge whether they may.
    """
    return sorted(
        get_kind_and_name(other)
        for other in neighbours
        if other["kind"] in _WORKLOAD_KINDS
        and get_kind_and_name(other) != workload.name
        and _mounts_same_config(workload, other)
    )


def check_other_config_readers(workload: Workload, neighbours: Sequence[ApiObject]) -> Iterator[Refusal]:
    """Yield refusals for active Jobs, DaemonSets and stray pods that mount the workload's configuration."""
    if jobs := _find_active_jobs(workload, neighbours):
        found = f"{workload.install.source} is also mounted by {', '.join(jobs)}, which may start a pod at any time."
        yield Refusal("config-shared", found, _format_suspend_advice(workload, jobs))
    daemon_sets = [
        get_kind_and_name(other)
        for other in neighbours
        if other["kind"] == "DaemonSet" and _mounts_same_config(workload, other)
    ]
    pods = _find_other_pods_with_config(
        workload, excluded=[*find_workloads_sharing_config(workload, neighbours), *jobs]
    )
    if names := sorted([*daemon_sets, *(pod.name for pod in pods)]):
        yield Refusal("config-shared", f"{workload.install.source} is also mounted by {', '.join(names)}.")


def require_no_other_config_reader(workload: Workload) -> None:
    """Refuse if an active Job, or a pod that belongs to no node of the service, mounts the configuration."""
    if jobs := _find_active_jobs(workload, workload.kubectl.list_objects("jobs.batch,cronjobs.batch")):
        found = f"{', '.join(jobs)} mounts the configuration of {workload.name}, and is no longer suspended."
        raise Refusal("hold-impossible", found, _format_suspend_advice(workload, jobs))
    _refuse_foreign_pods(workload, _find_other_pods_with_config(workload, excluded=workload.other_nodes))


def require_no_job_pod(workload: Workload) -> None:
    """Refuse if a Job's pod that mounts the workload's configuration may be running.

    It has started since the last proof, and nobody knows what it has read.
    """
    _refuse_foreign_pods(
        workload, [pod for pod in _find_other_pods_with_config(workload, excluded=()) if _get_owning_job(pod)]
    )


def count_ready_pods_sharing_config(workload: Workload, sharing: Sequence[str]) -> int:
    """Return how many ready pods the other workloads have that mount the same configuration."""
    return sum(pod.is_ready for pod in workload.other_pods if any(map(pod.belongs_to, sharing)))


def _refuse_foreign_pods(workload: Workload, pods: Sequence[Pod]) -> None:
    if names := ", ".join(sorted(pod.name for pod in pods)):
        found = f"Other pods mount the configuration of {workload.name}, and may be running: {names}."
        raise Refusal("node-still-running", found, "Delete them, without --force, and wait until they are gone.")


def _find_other_pods_with_config(workload: Workload, excluded: Sequence[str]) -> list[Pod]:
    """Return the other pods that mount the configuration and may run, except those of the ``excluded`` owners."""
    pods = [pod for pod in workload.other_pods if pod.may_run and workload.find_shared_config_key(pod.spec)]
    return [pod for pod in pods if _get_owning_job(pod) not in excluded and not any(map(pod.belongs_to, excluded))]


def _get_owning_job(pod: Pod) -> str | None:
    owners = pod.manifest["metadata"].get("ownerReferences", [])
    return next((f"job/{owner['name']}" for owner in owners if owner["kind"] == "Job"), None)


def _find_active_jobs(workload: Workload, objects: Sequence[ApiObject]) -> list[str]:
    """Return the Jobs and CronJobs that mount the configuration, and are neither suspended nor finished."""
    jobs = [
        job
        for job in objects
        if job["kind"] in _JOB_KINDS and not job["spec"].get("suspend") and not _is_job_finished(job)
    ]
    return sorted(get_kind_and_name(job) for job in jobs if _mounts_same_config(workload, job))


def _is_job_finished(job: ApiObject) -> bool:
    conditions = job.get("status", {}).get("conditions", [])
    return any(
        condition["status"] == "True" and condition["type"] in ("Complete", "Failed") for condition in conditions
    )


def _mounts_same_config(workload: Workload, other: ApiObject) -> bool:
    return bool(workload.find_shared_config_key(other["spec"].get("jobTemplate", other)["spec"]["template"]["spec"]))


def _format_suspend_advice(workload: Workload, jobs: Sequence[str]) -> str:
    command = format_patch_command(workload.kubectl.command, jobs, {"spec": {"suspend": True}})
    return f"Let a Job finish, or suspend it (which ends its pods) until the run is over. To suspend, type: {command}"
