# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Leaves the patches of nodes on hosts at the end of a run, and names all patches of the run."""

from __future__ import annotations

import contextlib
import os
from base64 import b64decode
from collections.abc import Callable, Mapping, Sequence

from ..client_config.patch import FileChange, build_patch, write_patch
from ..node.files.switching import PUT_BACK
from ..planning.grouping import abbreviate_names, group_by_key
from ..planning.nodes import EMBEDDED_MODES
from ..planning.service_plan import RunPlan, ServicePlan, parse_service_plans
from ..run.journal import patch_file
from ..snapshot import LastConfigChange, NodeSnapshot
from .folder import find_newest_patches


def leave_patches(folder: str, plan: RunPlan, get_snapshot: Callable[[str], NodeSnapshot]) -> list[str]:
    """Write the patches of the hosts that the run has changed, and return the lines that name the run's patches.

    A host that a killed run has changed gets its patch now. A workload's was written when its pods were ready.
    """
    run_id, newest_patches = plan["run_id"], find_newest_patches(folder)
    of_hosts: list[str] = []
    of_workloads: list[str] = []
    hosts_without_patch: list[str] = []
    workloads_without_patch: list[str] = []
    undone: set[str] = set()
    unread: list[str] = []
    for service in () if plan.get("refused") else parse_service_plans(plan["services"]).values():
        holder = (service.record or {}).get("holder")
        changes: dict[str, list[FileChange]] = {}
        for node in service.nodes:
            path, snapshot = patch_file(folder, run_id, node), get_snapshot(node)
            if change := snapshot.get("content", {}).get("last_change"):
                changed_by = change["run_id"]
                is_known_run = os.path.exists(os.path.join(folder, f"{changed_by}.jsonl")) or (
                    holder and holder["run_id"] == changed_by
                )
                has_patch = newest_patches.get(os.path.basename(path).partition(".")[2], "") >= changed_by
                if changed_by == run_id or (is_known_run and not has_patch):
                    changes[node] = _list_file_changes(change)
                    is_embedded = (config := snapshot.get("config")) and config["mode"] in EMBEDDED_MODES
                    undone.add("the file for TimeLock" if is_embedded else "the old file")
            elif os.path.exists(path):
                of_workloads.append(path)
            elif service.diffs.get(node) and not (snapshot.get("config") or service.rehearsal):
                unread.append(node)
            elif _is_workload_without_patch(folder, run_id, service, node, snapshot):
                workloads_without_patch.append(node)
        written, failed = _write_shared_patches(folder, run_id, changes)
        of_hosts += written
        hosts_without_patch += failed
    danger = f"Configuration management would bring {' or '.join(sorted(undone))} back."
    no_patch = (
        f"No patch for {abbreviate_names(unread)}: its file could not be read at the end, and may have changed. Keep"
        " configuration management paused. The next run that reads the node leaves the patch."
    )
    host_warning = f"{danger} Keep it paused until it has"
    chart_warning = "The next deployment would undo this run's change, unless the chart gets"
    return [
        *([no_patch] if unread else []),
        *_name_nodes_without_patch(host_warning, hosts_without_patch),
        *_name_patches(host_warning, of_hosts),
        *_name_nodes_without_patch(chart_warning, workloads_without_patch),
        *_name_patches(chart_warning, of_workloads),
    ]


def _is_workload_without_patch(
    folder: str, run_id: str, service: ServicePlan, node: str, snapshot: NodeSnapshot
) -> bool:
    """Return whether the run has given a workload another file, and left no patch. Siblings share a patch."""
    probe = snapshot.get("probe")
    if not (probe and probe.get("workload") and (switch := probe.get("switched"))):
        return False
    has_new_file = switch["run_id"] == run_id and switch["how"] != PUT_BACK
    has_patch = node in service.siblings and any(
        os.path.exists(patch_file(folder, run_id, sibling)) for sibling in service.siblings
    )
    return has_new_file and snapshot["digest"] != service.digests.get(node) and not has_patch


def _write_shared_patches(
    folder: str, run_id: str, changes: Mapping[str, list[FileChange]]
) -> tuple[list[str], list[str]]:
    """Write one patch for all nodes with the same ``changes``. Return the paths, and the nodes for which that failed.

    The other nodes get a link to it, since programs and later runs look for a patch by the name of its node.
    """
    nodes_by_patch = group_by_key(
        (build_patch([file._replace(title="") for file in files]), node) for node, files in changes.items()
    )
    written, failed = [], []
    for patch, nodes in nodes_by_patch.items():
        path, *links = (patch_file(folder, run_id, node) for node in nodes)
        title = f"Only for {', '.join(nodes)}"
        write_patch(path, [file._replace(title=f"{title}: {file.title}") for file in changes[nodes[0]]])
        if os.path.exists(path):
            written.append(path)
            with contextlib.suppress(OSError):
                for link in links:
                    os.symlink(os.path.basename(path), link)
        elif patch:
            failed += nodes
    return written, failed


def _list_file_changes(change: LastConfigChange) -> list[FileChange]:
    """Return a host's changed files, named by their paths below the folder that they have in common."""
    paths = [os.path.join(os.sep, file["path"]) for file in change["files"]]
    common = os.path.commonpath([os.path.dirname(path) for path in paths] or [os.sep])
    return [
        FileChange(os.path.relpath(path, common), path, b64decode(file["before_b64"]), b64decode(file["after_b64"]))
        for path, file in zip(paths, change["files"])
    ]


def _name_nodes_without_patch(warning: str, nodes: Sequence[str]) -> list[str]:
    """Return one line for all ``nodes``, or none if there are none."""
    if not nodes:
        return []
    return [f"No patch was written for {abbreviate_names(nodes)}. {warning} the files that are in use now."]


def _name_patches(warning: str, paths: Sequence[str]) -> list[str]:
    """Return one line for all ``paths``, or none if there are none."""
    if len(paths) > 1:
        return [f"{warning} these patches: {paths[0]} and {len(paths) - 1} more beside it"]
    return [f"{warning} this patch: {path}" for path in paths]
