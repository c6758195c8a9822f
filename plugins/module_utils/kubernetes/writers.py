# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who else writes to a workload: the tools that are known by their marks, and whoever is seen to undo a hold."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import FIELD_MANAGER, Object, name_of


class _Tool(NamedTuple):
    """A tool that undoes changes. Its ``marks`` are labels, annotations, field managers or kinds of owners."""

    title: str
    marks: tuple[str, ...]
    pause: str


_TOOLS = {
    "argocd": _Tool(
        "Argo CD",
        ("argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance", "argocd-controller",
         "argocd-application-controller"),
        "Turn off the automated sync of its Application",
    ),
    "flux": _Tool(
        "Flux",
        ("kustomize.toolkit.fluxcd.io/name", "helm.toolkit.fluxcd.io/name"),
        "Suspend its Kustomization or HelmRelease",
    ),
    "keda": _Tool(
        "KEDA",
        ("scaledobject.keda.sh/name", "ScaledObject"),
        "Give its ScaledObject the annotation autoscaling.keda.sh/paused=true",
    ),
    "external-secrets": _Tool(
        "External Secrets",
        ("reconcile.external-secrets.io/managed", "reconcile.external-secrets.io/data-hash", "ExternalSecret"),
        "Scale its controller to 0, since no refresh interval keeps it from undoing an edit",
    ),
    "config-sync": _Tool(
        "Config Sync",
        ("configsync.gke.io/resource-id", "configmanagement.gke.io/managed", "configsync.gke.io"),
        "Stop its syncing",
    ),
}  # fmt: skip


def unpaused(objects: Sequence[Object], paused: Sequence[str]) -> Iterator[Refusal]:
    """A refusal for each known tool that manages one of the ``objects``. Such a tool may wait minutes to act."""
    for name, tool in _TOOLS.items():
        marked = [name_of(one) for one in objects if _marks(one["metadata"]).intersection(tool.marks)]
        if marked and name not in paused:
            found = f"{tool.title} manages {', '.join(marked)}, and would undo what the run does."
            yield Refusal("workload-managed", found, f"{tool.pause}. Then add {name} to atlasdb_kubernetes_paused.")


def unpaused_owners(found: Object, paused: Sequence[str]) -> Iterator[Refusal]:
    """Refuse each owner of the object that is no known tool, unless ``paused`` names it as KIND/NAME or KIND."""
    declared = {name.lower() for name in paused}
    for owner in found["metadata"].get("ownerReferences", []):
        name = f"{owner['kind']}/{owner['name']}".lower()
        is_known = any(owner["kind"] in tool.marks for tool in _TOOLS.values())
        if not is_known and declared.isdisjoint({name, owner["kind"].lower()}):
            whose = f"{name_of(found)} belongs to {owner['kind']} {owner['name']}"
            do = f"Pause that operator, or scale it to 0. Then add {name} to atlasdb_kubernetes_paused."
            yield Refusal("workload-managed", f"{whose}, whose operator would undo the hold.", do)


def _marks(metadata: Object) -> set[str]:
    managers = (one.get("manager") for one in metadata.get("managedFields", []))
    owners = (one["kind"] for one in metadata.get("ownerReferences", []))
    return {*metadata.get("labels", {}), *metadata.get("annotations", {}), *managers, *owners}


def writer_of(found: Object, field: str) -> str:
    """Who else has last written ``field``, which lies one level down in the object, as the subject of a sentence."""
    managers = [
        one
        for one in found["metadata"].get("managedFields", [])
        if one["manager"] != FIELD_MANAGER and any(f"f:{field}" in part for part in one.get("fieldsV1", {}).values())
    ]
    last = max(managers, key=lambda one: one.get("time", ""), default=None)
    return f"The field manager {last['manager']}" if last else "Somebody"
