# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What tells one workload from another. Whatever a shape does not say is Kubernetes' default."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from lab.layout import POSTGRES

Manifest = dict[str, Any]
"""An object of Kubernetes, or a part of one, as JSON."""

DEPLOYMENT, STATEFUL_SET = "Deployment", "StatefulSet"
CONFIG_MAP, SECRET = "ConfigMap", "Secret"
RECREATE, ON_DELETE = "Recreate", "OnDelete"
PARALLEL = "Parallel"
PLAIN, NATIVE = "plain", "native"
MOUNTED, TEMPLATE, VARIABLE = "mounted", "template", "variable"
FINISHED, SUSPENDED, SCHEDULED = "finished", "suspended", "scheduled"

LABELS = {
    "argocd": "argocd.argoproj.io/instance",
    "flux": "kustomize.toolkit.fluxcd.io/name",
    "external-secrets": "reconcile.external-secrets.io/managed",
}
"""What each of these tools puts on the objects that it writes."""


@dataclass(frozen=True)
class Restarts:
    """A writer like Reloader: so many `seconds` after each change of the configuration, it sets a variable in the pod
    template. `annotated`: the workload has Reloader's annotation.
    """

    seconds: float = 1
    annotated: bool = True
    manager: str = "Reloader"


@dataclass(frozen=True)
class WritesBack:
    """A writer that undoes each change of the configuration so many `seconds` later, as the field `manager`.

    It applies the configuration, or replaces `everything`. What it writes has the label of its `tool`, one of LABELS,
    if it has one.
    """

    seconds: float = 1
    everything: bool = False
    tool: str = ""
    manager: str = "reconciler"


@dataclass(frozen=True)
class Quota:
    """A ResourceQuota with room for so many more than the workload has. It wants requests of each container."""

    spare_pods: int = 0
    spare_secrets: int = 5


@dataclass(frozen=True)
class Shape:
    """Several pods have a leader block: a StatefulSet's are named by `${POD_NAME}`, and others by their `seats`."""

    kind: str = DEPLOYMENT
    replicas: int = 2
    source: str = CONFIG_MAP
    """The kind of object with the configuration."""
    sub_path: bool = False
    origin: str = MOUNTED
    """How the container gets its file. An init container makes it of a TEMPLATE, in an emptyDir, and fills in the pod's
    name. Or the container's own start writes it, from a VARIABLE that has the text.
    """
    password_placeholder: bool = False
    """The template has a word in the place of the password, which the init container replaces."""
    worker: str = ""
    """The kind of a second workload of the service, with one replica. It mounts the same object."""
    worker_has_own_file: bool = False
    """It mounts a copy of that object."""
    job: str = ""
    """A Job that is FINISHED mounts the configuration too, or a CronJob that is SUSPENDED or SCHEDULED."""
    liveness: bool = False
    """The container has a startup probe and a liveness probe."""
    checksum: bool = False
    """The pod template has a hash of the configuration, so that a deployment of another one starts a rollout."""
    runtime_file: bool = False
    """The runtime block has a key of its own."""
    password_variable: bool = False
    """The file has `${DB_PASSWORD}`, which a Secret gives to the container's environment."""
    hashed_name: bool = False
    """The name of the source ends with a hash of its content, as Kustomize makes it."""
    leader: bool = False
    """Even a single replica has a leader block. That of a Deployment names only itself, as `${POD_IP}`."""
    strategy: str = ""
    """RECREATE for a Deployment, or ON_DELETE for a StatefulSet."""
    pod_policy: str = ""
    """PARALLEL, for a StatefulSet."""
    init_failures: int | None = None
    """Each pod has an init container, which fails so often before it succeeds, and while a file with the pod's name
    lies beside the trust store.
    """
    sidecar: str = ""
    """PLAIN is a container before that of the service. NATIVE is an init container that keeps running."""
    grace_seconds: int | None = None
    pre_stop_seconds: int = 0
    """For so long the service goes on after its pod was told to end."""
    start_seconds: int = 0
    restricted: bool = False
    """Its namespace enforces the Pod Security Standard `restricted`."""
    quota: Quota | None = None
    writer: Restarts | WritesBack | None = None
    store: str = POSTGRES
    """Or the name of a Cassandra cluster that the lab has."""
    hosts: tuple[tuple[str, str], ...] = ()
    """Names that its pods know, each with its address: the cluster has no DNS."""

    @property
    def pods(self) -> int:
        """How many serve, with the worker's."""
        return self.replicas + bool(self.worker)

    @property
    def has_leader_block(self) -> bool:
        return self.leader or self.pods > 1

    @property
    def seats(self) -> int:
        """How many names the leader block has for pods whose own names do not last; one is spare, for a rollout.

        Each pod takes a free one as `${SEAT}` at its start. The list is `${LEADERS}`.
        """
        return self.pods + 1 if self.pods > 1 and (self.kind == DEPLOYMENT or self.worker) else 0

    @property
    def is_ordered(self) -> bool:
        """Whether a pod is made only when those before it are ready."""
        return self.kind == STATEFUL_SET and self.pod_policy != PARALLEL

    @property
    def needs_own_namespace(self) -> bool:
        return self.restricted or self.quota is not None
