# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a workload's revisions: the ReplicaSets or ControllerRevisions that keep its pod templates."""

from __future__ import annotations

from .kubectl import ApiObject, get_kind_and_name
from .pods import is_gated
from .workload import Workload


def get_revision_resource(workload: Workload) -> str:
    """Return the API resource that has the workload's revisions: ``replicasets`` or ``controllerrevisions``."""
    return "replicasets" if workload.manifest["kind"] == "Deployment" else "controllerrevisions"


def read_revisions(workload: Workload) -> list[ApiObject]:
    """Return the ReplicaSets or ControllerRevisions that the workload owns."""
    labels = workload.manifest["spec"]["selector"].get("matchLabels", {})
    selector = ",".join(f"{key}={value}" for key, value in labels.items())
    uid = workload.manifest["metadata"]["uid"]
    return [
        revision
        for revision in workload.kubectl.list_objects(get_revision_resource(workload), f"--selector={selector}")
        if any(owner["uid"] == uid for owner in revision["metadata"].get("ownerReferences", []))
    ]


def is_revision_gated(revision: ApiObject) -> bool:
    """Return whether the pod template of a revision has the run's scheduling gate."""
    return is_gated(revision.get("data", revision)["spec"]["template"]["spec"])


def find_ungated_replica_sets(workload: Workload) -> list[str]:
    """Return the ReplicaSets that may make a pod without the gate, although the Deployment's template has it.

    Those are the ones that want replicas, and the newest one of a paused Deployment, which gets any that are asked for.
    """
    replica_sets = read_revisions(workload) if workload.manifest["kind"] == "Deployment" else []
    # Of two that were made in the same second, the gated one is the later.
    newest = max(
        replica_sets,
        key=lambda revision: (revision["metadata"]["creationTimestamp"], is_revision_gated(revision)),
        default=None,
    )
    return [
        get_kind_and_name(replica_set)
        for replica_set in replica_sets
        if not is_revision_gated(replica_set)
        and (replica_set["spec"].get("replicas") or (workload.is_paused and replica_set is newest))
    ]
