# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The templates that the cluster keeps of a workload: its ReplicaSets, or its ControllerRevisions."""

from __future__ import annotations

from .kubectl import Object, name_of
from .pods import is_gated
from .workload import Workload


def revisions_of(workload: Workload) -> str:
    """Return the resource in which the cluster keeps the workload's templates."""
    return "replicasets" if workload.found["kind"] == "Deployment" else "controllerrevisions"


def read_revisions(workload: Workload) -> list[Object]:
    """Return the revisions that the workload owns."""
    labels = workload.found["spec"]["selector"].get("matchLabels", {})
    selector = ",".join(f"{key}={value}" for key, value in labels.items())
    uid = workload.found["metadata"]["uid"]
    return [
        revision
        for revision in workload.kubectl.find(revisions_of(workload), f"--selector={selector}")
        if any(owner["uid"] == uid for owner in revision["metadata"].get("ownerReferences", []))
    ]


def has_gate(revision: Object) -> bool:
    """Return whether the pods of a revision are kept off every machine."""
    return is_gated(revision.get("data", revision)["spec"]["template"]["spec"])


def find_ungated_replica_sets(workload: Workload) -> list[str]:
    """Return the ReplicaSets that may make a pod without the gate, although the Deployment's template has it.

    Those are the ones that want replicas, and the newest one of a paused Deployment, which gets any that are asked for.
    """
    replica_sets = read_revisions(workload) if workload.found["kind"] == "Deployment" else []
    # Of two that were made in the same second, the gated one is the later.
    newest = max(replica_sets, key=lambda one: (one["metadata"]["creationTimestamp"], has_gate(one)), default=None)
    return [
        name_of(replica_set)
        for replica_set in replica_sets
        if not has_gate(replica_set)
        and (replica_set["spec"].get("replicas") or (workload.is_paused and replica_set is newest))
    ]
