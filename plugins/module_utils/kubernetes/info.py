# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The facts of a workload, as node_info has those of a host. Nothing here writes."""

from __future__ import annotations

import base64
import contextlib
import posixpath
import shlex
import time
from collections.abc import Sequence
from typing import cast

from ..findings import NOTE, Finding
from ..look import File, FileInPod, FormerFiles, Marker, NodeInfo, ProcessInfo, TemplateInfo
from ..node.files.disk import sha256
from ..node.files.switching import SWITCHED
from ..node.processes.java import options_in
from ..refusal import Refusal
from .cause import cause_of
from .environment import environment_of, read_renderer_variables, words_of
from .mounts import Key
from .notes import Notes, known_fields, name_notes
from .objections import survey
from .pods import seconds_of
from .replaced_file import describe_replacement
from .sharing import count_ready_beside
from .switching import last_switch
from .waits import seconds_before_stop, seconds_to_start
from .workload import Workload

_PROXIES = ("istio-proxy", "linkerd-proxy", "consul-dataplane", "envoy-sidecar", "kuma-sidecar")
_OF_A_SIBLING = ("path", "runtime_path", "container", "templates", "paused", "stop_timeout")
"""The settings in which workloads with one file may differ, and by which the call for one reads and stops the other."""
_NO_PROBE = Finding(
    "probe-blind",
    "The container has no readinessProbe, so it counts as serving as soon as it runs.",
    "Give it one: a slow start may be taken for a failed one.",
    NOTE,
)


def look(workload: Workload) -> NodeInfo:
    """The result of node_info, but for ``reach``. ``workload`` in it has what only a workload has."""
    notes, settings, own = workload.notes, workload.settings, workload.own_files
    hold, switch, live = notes.hold, notes.switch, workload.live_pods
    cause = None if workload.serves or (hold and not live) else cause_of(workload)
    objections, autoscalers, shared_with = survey(workload)
    findings = [*objections, *([] if "readinessProbe" in workload.container else [_NO_PROBE])]
    environment = {name: one.value for name, one in environment_of(workload).items()}
    texts = b"".join(workload.text_of(one) for one in own)
    variables = {**environment, **{name: one.value for name, one in read_renderer_variables(workload).items()}}
    replaced = describe_replacement(workload)
    template, in_pod = _read_rendered(workload, environment, replaced["earlier"] if replaced else ())
    return {
        "files": {
            "install": _file(settings.path, workload.content(workload.install)),
            "runtime": _file(str(settings.runtime_path), workload.text_of(own.runtime)) if own.runtime else None,
        },
        "same_file": _which_file(workload, workload.install),
        "same_runtime_file": workload.runtime and _which_file(workload, workload.runtime),
        "kept_content_b64": _kept(workload, hold.sha256 if hold else None),
        "embedded": _find_former(workload, shared_with),
        "in_pod": in_pod,
        "environment": {name: value for name, value in variables.items() if f"${{{name}".encode() in texts},
        "hold": cast(Marker, known_fields(hold)) if hold else None,
        "hold_intact": bool(hold) and workload.is_hold_intact,
        "hold_undone": bool(hold) and not workload.is_hold_intact and workload.has_known_file,
        "seen_before": workload.was_seen,
        "switched": {"how": switch.how, "run_id": switch.run_id, "sha256": switch.new.install} if switch else None,
        "as_switched": last_switch(workload) == SWITCHED,
        "epoch": notes.epoch,
        "process": _process(workload),
        "clock": time.time(),
        "start_timeout": seconds_to_start(workload.spec, settings.start_timeout),
        "restarts": max((pod.failures(workload.container["name"]) for pod in live), default=0),
        "java_options": options_in(words_of(workload.container, environment.values())),
        "objections": [finding.as_objection() for finding in findings],
        "start_command": shlex.join(
            [*workload.kubectl.command, "scale", workload.name, f"--replicas={workload.replicas_to_serve}"]
        ),
        "manager_state": workload.readiness,
        "why_not_startable": None,
        "health": {"ok": workload.serves, "detail": workload.readiness},
        "cause": cause and {"kind": cause.kind, "line": cause.line, "evidence": cause.evidence},
        "atlasdb_version": None,
        "missing_files": [],
        "unreadable_files": [],
        "workload": {
            "name": workload.name,
            "uid": workload.found["metadata"]["uid"],
            "replicas": workload.replicas_to_serve,
            "addresses": [pod.addresses for pod in live if pod.addresses],
            "proxies": sorted({one["name"] for pod in live for one in pod.containers}.intersection(_PROXIES)),
            "ready": len(workload.ready_pods),
            "stop_seconds": seconds_before_stop(workload.spec),
            "starts_in_turn": workload.starts_in_turn,
            "can_surge": workload.can_surge,
            "autoscalers": autoscalers,
            "rollout": workload.rollout,
            "ending": [pod.name for pod in live if pod.is_deleted],
            "lost": sorted(name for uid, name in workload.unproved.items() if uid not in {pod.uid for pod in live}),
            "is_secret": any(key.is_secret for key in workload.keys),
            "template": template,
            "replaced": replaced,
            "shared_with": list(shared_with),
            "ready_beside": count_ready_beside(workload, shared_with),
            "namespace_id": f"{settings.context}/{workload.found['metadata']['namespace']}",
            "settings": {
                **{name: getattr(settings, name) for name in _OF_A_SIBLING},
                "unit": workload.name,
                "uid": workload.found["metadata"]["uid"],
            },
        },
    }


def _file(path: str, content: bytes) -> File:
    return {
        "path": path, "exists": True, "content_b64": _encode(content), "sha256": sha256(content),
        "is_symlink": False, "is_mount": False, "writable": {"ok": True, "detail": ""},
    }  # fmt: skip


def _kept(workload: Workload, wanted: str | None) -> str | None:
    return _encode(workload.text_of(wanted)) if wanted else None


def _find_former(workload: Workload, shared_with: Sequence[str]) -> FormerFiles | None:
    """Return the files from before the last switch to TimeLock. One that has joined since takes a sibling's."""
    found = [workload.notes]
    if shared_with and not (workload.notes.switch and workload.notes.switch.embedded):
        with contextlib.suppress(Refusal):
            secrets = workload.kubectl.get([name_notes(name) for name in shared_with])
            others = [Notes.of(secret) for secret in secrets.values()]
            found += [notes for notes in others if notes.switch and notes.switch.hold.key == str(workload.install)]
    for notes in found:
        if files := notes.switch and notes.switch.embedded:
            runtime = _encode(notes.kept[files.runtime]) if files.runtime else None
            return {"install_b64": _encode(notes.kept[files.install]), "runtime_b64": runtime}
    return None


def _encode(content: bytes) -> str:
    return base64.b64encode(content).decode()


def _read_rendered(
    workload: Workload, environment: dict[str, str], earlier: Sequence[str]
) -> tuple[TemplateInfo | None, FileInPod | None]:
    """Return what is known of a workload's template, and the files that a pod which serves has made of it.

    ``earlier`` are the pods that began before the file of a run was replaced. That run has had the proof.
    """
    renderers, settings = workload.templates.renderers, workload.settings
    if not renderers:
        return None, None
    paths = [posixpath.normpath(path) for path in (settings.path, settings.runtime_path) if path]
    key, renderer = next((key, renderers[path]) for key, path in zip(workload.keys, paths) if path in renderers)
    pod = next((pod.name for pod in workload.ready_pods if pod.name not in earlier), None)
    template: TemplateInfo = {"key": str(key), "container": renderer["name"], "pod": pod, "why_unread": None}
    if pod is None or workload.notes.hold:
        return {**template, "why_unread": None if workload.notes.epoch else "none serves."}, None
    try:
        install, *runtime = (workload.kubectl.read_file(pod, workload.container["name"], path) for path in paths)
    except Refusal as refusal:
        return {**template, "why_unread": refusal.found}, None
    named = {name: value for name, value in environment.items() if f"${{{name}" in "".join([install, *runtime])}
    return template, {"install": install, "runtime": next(iter(runtime), None), "environment": named}


def _which_file(workload: Workload, key: Key) -> str:
    return f"{workload.objects[key.source]['metadata']['uid']}:{key.key}"


def _process(workload: Workload) -> ProcessInfo:
    """Nothing tells which connections a pod has. The plan finds those to the store by the pod's address."""
    live, switch = workload.live_pods, workload.notes.switch
    starts = list(filter(None, (pod.started_at(workload.container["name"]) for pod in live)))
    metadata = workload.objects[workload.install.source]["metadata"]
    times = [metadata["creationTimestamp"], *(one.get("time") for one in metadata.get("managedFields", []))]
    # A run has seen the end of every pod from before its switch.
    is_switched = switch and switch.how == SWITCHED
    return {
        "running": bool(live),
        "pids": [{"pid": pod.name, "start": pod.uid} for pod in live],
        "started_at": max(starts, default=None),
        "older_than_file": bool(starts) and not is_switched and min(starts) < max(map(seconds_of, filter(None, times))),
        "listening_anywhere": bool(workload.ready_pods),
        "sockets": [],
        "connected": [],
    }
