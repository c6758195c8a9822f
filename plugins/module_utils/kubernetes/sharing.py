# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What else mounts a workload's configuration: other workloads, Jobs and CronJobs, and pods of nobody.

Workloads of one service that have the same file are *siblings*. Each has its own gate, pods and notes, but a write to
the file is a write for all. So the notes of every sibling are written before the file is: offline.hold and switching.py
see to that, whichever of them a call is for.
"""

from __future__ import annotations

import contextlib
import fcntl
import shlex
from collections.abc import Callable, Iterator, Sequence

from ..look import Sibling
from ..refusal import Refusal
from .kubectl import Object, name_of
from .pods import Pod
from .workload import Settings, Workload

_WORKLOADS, _JOBS = ("Deployment", "StatefulSet"), ("Job", "CronJob")
_SUSPEND = '--patch={"spec":{"suspend":true}}'


def link_siblings(workload: Workload, others: Sequence[Sibling], make: Callable[[Settings], Workload]) -> None:
    """Tell the ``workload`` of the ``others`` of its service that mount its file, as the plan has found them."""
    group = [workload]
    for other in others:
        if other["has_same_file"]:
            group.append(make(workload.settings._replace(**other["settings"])))
            group[-1].planned = {process["start"]: str(process["pid"]) for process in other["pods"]}
    for member in group:
        member.siblings = [other for other in group if other is not member]
        member.other_nodes = [workload.name, *(other["settings"]["unit"] for other in others)]


def read_siblings(workload: Workload) -> list[Workload]:
    """Read the siblings anew, and return them. Raises Refusal ``plan-stale`` if one has another file now."""
    for sibling in workload.siblings:
        sibling.read()
        if sibling.keys != workload.keys:
            raise Refusal("plan-stale", f"{workload.name} and {sibling.name} no longer have the same configuration.")
    return workload.siblings


@contextlib.contextmanager
def take_turn(workload: Workload) -> Iterator[None]:
    """Keep the calls of this run from switching the same file at once. The workload is read when its turn has come."""
    if not (workload.siblings and workload.settings.lock_path):
        yield
        return
    with open(workload.settings.lock_path, "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        workload.read()
        yield


def find_sharing_workloads(workload: Workload, neighbours: Sequence[Object]) -> list[str]:
    """Return the other Deployments and StatefulSets that mount the configuration. Only the plan can judge them."""
    return sorted(
        name_of(other)
        for other in neighbours
        if other["kind"] in _WORKLOADS and name_of(other) != workload.name and _mounts_it(workload, other)
    )


def refuse_other_readers(workload: Workload, neighbours: Sequence[Object]) -> Iterator[Refusal]:
    """Yield a refusal for what else has the configuration and may run, and can be no node of the service."""
    if jobs := _find_active_jobs(workload, neighbours):
        found = f"{workload.install.source} is also mounted by {', '.join(jobs)}, which may start a pod at any time."
        yield Refusal("config-shared", found, _advise_suspension(workload, jobs))
    sets = [name_of(other) for other in neighbours if other["kind"] == "DaemonSet" and _mounts_it(workload, other)]
    pods = _find_pods(workload, but=[*find_sharing_workloads(workload, neighbours), *jobs])
    if names := sorted([*sets, *(pod.name for pod in pods)]):
        yield Refusal("config-shared", f"{workload.install.source} is also mounted by {', '.join(names)}.")


def require_no_other_reader(workload: Workload) -> None:
    """Refuse unless all else that has the configuration is suspended and has no pod, or has proofs of its own."""
    if jobs := _find_active_jobs(workload, workload.kubectl.find("jobs.batch,cronjobs.batch")):
        found = f"{', '.join(jobs)} has the configuration of {workload.name}, and is no longer suspended."
        raise Refusal("hold-impossible", found, _advise_suspension(workload, jobs))
    _refuse_pods(workload, _find_pods(workload, but=workload.other_nodes))


def require_no_pod_of_job(workload: Workload) -> None:
    """Refuse if a Job has started a pod with the configuration since the last proof. Nobody knows what it has read."""
    _refuse_pods(workload, [pod for pod in _find_pods(workload, but=()) if _name_job(pod)])


def count_ready_beside(workload: Workload, sharing: Sequence[str]) -> int:
    """Return how many pods of the ``sharing`` workloads are ready."""
    return sum(pod.is_ready for pod in workload.other_pods if any(map(pod.belongs_to, sharing)))


def _refuse_pods(workload: Workload, pods: Sequence[Pod]) -> None:
    if names := ", ".join(sorted(pod.name for pod in pods)):
        found = f"Pods that are not those of {workload.name} have its configuration, and may run: {names}."
        raise Refusal("node-still-running", found, "Delete them, without --force, and wait until they are gone.")


def _find_pods(workload: Workload, but: Sequence[str]) -> list[Pod]:
    """Return the other pods that have the configuration and may run, ``but`` for those of these workloads and Jobs."""
    pods = [pod for pod in workload.other_pods if pod.may_run and workload.shares_with(pod.spec)]
    return [pod for pod in pods if _name_job(pod) not in but and not any(map(pod.belongs_to, but))]


def _name_job(pod: Pod) -> str | None:
    owners = pod.found["metadata"].get("ownerReferences", [])
    return next((f"job/{owner['name']}" for owner in owners if owner["kind"] == "Job"), None)


def _find_active_jobs(workload: Workload, objects: Sequence[Object]) -> list[str]:
    """Return the Jobs and CronJobs that mount the configuration, and are neither suspended nor over."""
    jobs = [job for job in objects if job["kind"] in _JOBS and not job["spec"].get("suspend") and not _is_over(job)]
    return sorted(name_of(job) for job in jobs if _mounts_it(workload, job))


def _is_over(job: Object) -> bool:
    conditions = job.get("status", {}).get("conditions", [])
    return any(each["status"] == "True" and each["type"] in ("Complete", "Failed") for each in conditions)


def _mounts_it(workload: Workload, other: Object) -> bool:
    return bool(workload.shares_with(other["spec"].get("jobTemplate", other)["spec"]["template"]["spec"]))


def _advise_suspension(workload: Workload, jobs: Sequence[str]) -> str:
    command = shlex.join([*workload.kubectl.command, "patch", *jobs, _SUSPEND])
    return f"Suspend that until the run is over, which ends the pods of a Job; or let a Job finish. Type: {command}"
