# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identifies who else writes to a workload: tools such as Argo CD or Flux, operators, and field managers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import FIELD_MANAGER, ApiObject, get_kind_and_name


class _ReconcilingTool(NamedTuple):
    """A tool such as Argo CD that undoes changes.

    It is known by its ``marks``: labels, annotations, managers and owner kinds.
    """

    title: str
    marks: tuple[str, ...]
    pause_advice: str


_RECONCILING_TOOLS = {
    "argocd": _ReconcilingTool(
        "Argo CD",
        ("argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance", "argocd-controller",
         "argocd-application-controller"),
        "Turn off the automated sync of its Application",
    ),
    "flux": _ReconcilingTool(
        "Flux",
        ("kustomize.toolkit.fluxcd.io/name", "helm.toolkit.fluxcd.io/name"),
        "Suspend its Kustomization or HelmRelease",
    ),
    "keda": _ReconcilingTool(
        "KEDA",
        ("scaledobject.keda.sh/name", "ScaledObject"),
        "Give its ScaledObject the annotation autoscaling.keda.sh/paused=true",
    ),
    "external-secrets": _ReconcilingTool(
        "External Secrets",
        ("reconcile.external-secrets.io/managed", "reconcile.external-secrets.io/data-hash", "ExternalSecret"),
        "Scale its controller to 0, because it undoes an edit whatever the refresh interval is",
    ),
    "config-sync": _ReconcilingTool(
        "Config Sync",
        ("configsync.gke.io/resource-id", "configmanagement.gke.io/managed", "configsync.gke.io"),
        "Stop its syncing",
    ),
}  # fmt: skip


def check_reconcilers_paused(objects: Sequence[ApiObject], paused: Sequence[str]) -> Iterator[Refusal]:
    """Yield a refusal for each tool, such as Argo CD, that manages one of the ``objects`` and is not ``paused``.

    Such a tool may wait minutes to act.
    """
    for name, tool in _RECONCILING_TOOLS.items():
        marked = [
            get_kind_and_name(manifest)
            for manifest in objects
            if _collect_ownership_markers(manifest["metadata"]).intersection(tool.marks)
        ]
        if marked and name not in paused:
            found = f"{tool.title} manages {', '.join(marked)}, and would undo the run's changes."
            yield Refusal(
                "workload-managed", found, f"{tool.pause_advice}. Then add {name} to atlasdb_kubernetes_paused."
            )


def check_owning_operators_paused(manifest: ApiObject, paused: Sequence[str]) -> Iterator[Refusal]:
    """Yield a refusal for each Kubernetes operator that owns the object and is not declared as ``paused``.

    ``paused`` names an owner as KIND/NAME or KIND. Known tools are left to ``check_reconcilers_paused``.
    """
    declared = {name.lower() for name in paused}
    for owner in manifest["metadata"].get("ownerReferences", []):
        name = f"{owner['kind']}/{owner['name']}".lower()
        is_known = any(owner["kind"] in tool.marks for tool in _RECONCILING_TOOLS.values())
        if not is_known and declared.isdisjoint({name, owner["kind"].lower()}):
            ownership = f"{get_kind_and_name(manifest)} belongs to {owner['kind']} {owner['name']}"
            do = f"Pause that operator, or scale it to 0. Then add {name} to atlasdb_kubernetes_paused."
            yield Refusal("workload-managed", f"{ownership}, whose operator would undo the run's changes.", do)


def _collect_ownership_markers(metadata: ApiObject) -> set[str]:
    managers = (entry.get("manager") for entry in metadata.get("managedFields", []))
    owners = (owner["kind"] for owner in metadata.get("ownerReferences", []))
    return {*metadata.get("labels", {}), *metadata.get("annotations", {}), *managers, *owners}


def describe_last_writer(manifest: ApiObject, field: str) -> str:
    """Return who else last wrote an object's ``field``, as words for a message: "The tool helm".

    The field lies one level down in the object.
    """
    managers = [
        manager
        for manager in manifest["metadata"].get("managedFields", [])
        if manager["manager"] != FIELD_MANAGER
        and any(f"f:{field}" in part for part in manager.get("fieldsV1", {}).values())
    ]
    last = max(managers, key=lambda manager: manager.get("time", ""), default=None)
    return f"The tool {last['manager']}" if last else "Something"
