# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gathers the facts of a workload in the form that node_info returns for a host. Nothing here writes."""

from __future__ import annotations

import base64
import contextlib
import posixpath
import time
from collections.abc import Sequence
from typing import cast

from ..findings import NOTE, Finding
from ..node.files.disk import sha256
from ..node.files.switching import SWITCHED
from ..node.processes.java import parse_config_override_options
from ..refusal import Refusal
from ..snapshot import (
    ConfigFileInfo,
    HoldMarker,
    InitContainerTemplate,
    LastConfigSwitch,
    NodeInfo,
    PodRenderedConfig,
    PreMigrationFiles,
    ProcessInfo,
)
from .environment import (
    join_command_and_variables,
    list_unread_sources,
    read_config_renderer_variables,
    read_container_environment,
)
from .failure_cause import diagnose_failure
from .kubectl import ApiObject, format_patch_command
from .mounts import MountedKey
from .pods import GATE_AND_FINALIZER, parse_api_time
from .replaced_file import inspect_overwritten_config
from .saved_state import SavedState, Switch, get_known_record_fields, get_state_secret_name
from .sharing import count_ready_pods_sharing_config
from .stop_checks import check_stoppable
from .switching import get_last_switch_kind
from .timeouts import estimate_prestop_seconds, get_start_timeout
from .workload import HELD_BY_ANNOTATION, Workload

_MESH_SIDECAR_NAMES = ("istio-proxy", "linkerd-proxy", "consul-dataplane", "envoy-sidecar", "kuma-sidecar")
_PER_SIBLING_SETTINGS = ("path", "runtime_path", "container", "templates", "paused", "stop_timeout")
"""The settings in which workloads that share a file may differ. A call for one needs them to stop the others."""
_NO_READINESS_PROBE_NOTE = Finding(
    "probe-blind",
    "The container has no readinessProbe, so it counts as serving as soon as it runs.",
    "Add a readinessProbe. A run works without one, but may mistake a slow start for a failed one.",
    NOTE,
)


def inspect_workload(workload: Workload) -> NodeInfo:
    """Gather the facts of a Kubernetes workload, in the form in which the module node_info reports a host's.

    The result lacks ``reach``, and has the extra key ``workload``.
    """
    workload.read_waiting_pods()
    saved, settings, original = workload.saved, workload.settings, workload.original_config_hashes
    hold, switch, live = saved.hold, saved.switch, workload.live_pods
    cause = None if workload.is_fully_ready or (hold and not live) else diagnose_failure(workload)
    refusals, autoscalers, shared_with = check_stoppable(workload)
    findings = [*refusals, *([] if "readinessProbe" in workload.container else [_NO_READINESS_PROBE_NOTE])]
    environment = {name: variable.value for name, variable in read_container_environment(workload).items()}
    embedded = _find_saved_embedded_config(workload, shared_with)
    texts = b"".join(workload.get_file_by_hash(digest) for digest in original)
    texts += base64.b64decode(embedded["install_b64"] or "") if embedded else b""
    variables = {
        **environment,
        **{name: variable.value for name, variable in read_config_renderer_variables(workload).items()},
    }
    replaced = inspect_overwritten_config(workload)
    template, in_pod = _read_rendered_config(workload, environment, replaced["earlier"] if replaced else ())
    return {
        "files": {
            "install": _build_file_info(settings.path, workload.install, workload.get_config_content(workload.install)),
            "runtime": _build_file_info(
                str(settings.runtime_path), workload.runtime, workload.get_file_by_hash(original.runtime)
            )
            if original.runtime
            else None,
        },
        "same_file": _build_file_id(workload, workload.install),
        "same_runtime_file": workload.runtime and _build_file_id(workload, workload.runtime),
        "kept_content_b64": _encode_base64(workload.get_file_by_hash(hold.sha256)) if hold and hold.sha256 else None,
        "embedded": embedded,
        "in_pod": in_pod,
        "environment": {name: value for name, value in variables.items() if f"${{{name}".encode() in texts},
        "hold": cast(HoldMarker, get_known_record_fields(hold)) if hold else None,
        "hold_intact": bool(hold) and workload.is_hold_intact,
        "hold_undone": bool(hold) and not workload.is_hold_intact and workload.can_overwrite_config,
        "seen_before": workload.has_or_had_pods,
        "switched": _describe_switch(switch) if switch else None,
        "as_switched": get_last_switch_kind(workload) == SWITCHED,
        "epoch": saved.epoch,
        "process": _build_process_info(workload),
        "clock": time.time(),
        "start_timeout": get_start_timeout(workload.pod_spec, settings.start_timeout),
        "restarts": max((pod.count_failures(workload.container["name"]) for pod in live), default=0),
        "java_options": parse_config_override_options(
            join_command_and_variables(workload.container, environment.values())
        ),
        "objections": [finding.as_stop_check_entry() for finding in findings],
        "start_command": _format_start_command(workload),
        "manager_state": workload.readiness_text,
        "why_not_startable": None,
        "health": {"ok": workload.is_fully_ready, "detail": workload.readiness_text},
        "cause": cause and {"kind": cause.kind, "line": cause.line, "evidence": cause.evidence},
        "atlasdb_version": None,
        "missing_files": [],
        "unreadable_files": [],
        "workload": {
            "name": workload.name,
            "uid": workload.manifest["metadata"]["uid"],
            "replicas": workload.target_replicas,
            "addresses": [pod.ip_addresses for pod in live if pod.ip_addresses],
            "proxies": sorted(
                {status["name"] for pod in live for status in pod.container_statuses}.intersection(_MESH_SIDECAR_NAMES)
            ),
            "ready": len(workload.ready_pods),
            "is_probed": workload.is_probed,
            "stop_seconds": estimate_prestop_seconds(workload.pod_spec),
            "starts_in_turn": workload.starts_pods_in_order,
            "can_surge": workload.can_surge,
            "autoscalers": autoscalers,
            "rollout": workload.ongoing_rollout,
            "ending": [pod.name for pod in live if pod.is_terminating],
            "lost": sorted(
                name for uid, name in workload.pods_not_confirmed_ended.items() if uid not in {pod.uid for pod in live}
            ),
            "is_secret": any(key.is_secret for key in workload.config_keys),
            "unread_sources": list_unread_sources(workload, texts),
            "template": template,
            "replaced": replaced,
            "shared_with": list(shared_with),
            "ready_beside": count_ready_pods_sharing_config(workload, shared_with),
            "namespace_id": f"{settings.context}/{workload.manifest['metadata']['namespace']}",
            "settings": {
                **{name: getattr(settings, name) for name in _PER_SIBLING_SETTINGS},
                "unit": workload.name,
                "uid": workload.manifest["metadata"]["uid"],
            },
        },
    }


def _describe_switch(switch: Switch) -> LastConfigSwitch:
    was_running = switch.hold.replicas > 0
    return {"how": switch.how, "run_id": switch.run_id, "sha256": switch.new.install, "was_running": was_running}


def _format_start_command(workload: Workload) -> str:
    """Return the command that starts the workload by hand. ``kubectl scale`` would need a right of its own."""
    patch: ApiObject = {"spec": {"replicas": workload.target_replicas}}
    if workload.is_gated and not workload.saved.hold:
        patch["spec"]["template"] = {"spec": {"schedulingGates": [{"name": GATE_AND_FINALIZER, "$patch": "delete"}]}}
        patch["metadata"] = {"annotations": {HELD_BY_ANNOTATION: None}}
    return format_patch_command(workload.kubectl.command, [workload.name], patch, workload.settings.kubeconfig)


def _build_file_info(path: str, key: MountedKey | None, content: bytes) -> ConfigFileInfo:
    return {
        "path": path, "exists": True, "content_b64": _encode_base64(content), "sha256": sha256(content),
        "is_symlink": False, "is_mount": False, "writable": {"ok": True, "detail": ""},
        "is_in_config_map": key is not None and not key.is_secret,
    }  # fmt: skip


def _find_saved_embedded_config(workload: Workload, shared_with: Sequence[str]) -> PreMigrationFiles | None:
    """Return the saved configuration files from before the last migration to TimeLock, or None.

    A workload that was added since then takes them from another workload that shares its configuration.
    """
    states = [workload.saved]
    if shared_with and not (workload.saved.switch and workload.saved.switch.embedded):
        with contextlib.suppress(Refusal):
            secrets = workload.kubectl.get([get_state_secret_name(name) for name in shared_with])
            others = [SavedState.from_secret(secret) for secret in secrets.values()]
            states += [saved for saved in others if saved.switch and saved.switch.hold.key == str(workload.install)]
    for saved in states:
        if files := saved.switch and saved.switch.embedded:
            runtime = _encode_base64(saved.kept[files.runtime]) if files.runtime else None
            return {"install_b64": _encode_base64(saved.kept[files.install]), "runtime_b64": runtime}
    return None


def _encode_base64(content: bytes) -> str:
    return base64.b64encode(content).decode()


def _read_rendered_config(
    workload: Workload, environment: dict[str, str], earlier: Sequence[str]
) -> tuple[InitContainerTemplate | None, PodRenderedConfig | None]:
    """Return facts about the configuration's template, and the files rendered from it in a ready pod.

    ``earlier`` are the pods that began before the file of a run was replaced. That run has had the proof.
    """
    renderers, settings = workload.templates.renderers, workload.settings
    if not renderers:
        return None, None
    paths = [posixpath.normpath(path) for path in (settings.path, settings.runtime_path) if path]
    key, renderer = next((key, renderers[path]) for key, path in zip(workload.config_keys, paths) if path in renderers)
    pod = next((pod.name for pod in workload.ready_pods if pod.name not in earlier), None)
    template: InitContainerTemplate = {"key": str(key), "container": renderer["name"], "pod": pod, "why_unread": None}
    if pod is None or workload.saved.hold:
        return {**template, "why_unread": None if workload.saved.epoch else "no pod is ready."}, None
    try:
        install, *runtime = (workload.kubectl.read_file(pod, workload.container["name"], path) for path in paths)
    except Refusal as refusal:
        return {**template, "why_unread": refusal.found}, None
    named = {name: value for name, value in environment.items() if f"${{{name}" in "".join([install, *runtime])}
    return template, {"install": install, "runtime": next(iter(runtime), None), "environment": named}


def _build_file_id(workload: Workload, key: MountedKey) -> str:
    return f"{workload.objects[key.source]['metadata']['uid']}:{key.key}"


def _build_process_info(workload: Workload) -> ProcessInfo:
    """Return the workload's live pods in the form of a host's process facts.

    Nothing shows which connections a pod has. The plan finds those to the store by the pod's address.
    """
    live, switch = workload.live_pods, workload.saved.switch
    starts = list(filter(None, (pod.get_start_time(workload.container["name"]) for pod in live)))
    metadata = workload.objects[workload.install.source]["metadata"]
    times = [metadata["creationTimestamp"], *(manager.get("time") for manager in metadata.get("managedFields", []))]
    # A run has seen the end of every pod from before its switch.
    is_switched = switch and switch.how == SWITCHED
    return {
        "running": bool(live),
        "pids": [{"pid": pod.name, "start": pod.uid} for pod in live],
        "started_at": max(starts, default=None),
        "older_than_file": bool(starts)
        and not is_switched
        and min(starts) < max(map(parse_api_time, filter(None, times))),
        "listening_anywhere": bool(workload.ready_pods),
        "sockets": [],
        "connected": [],
    }
