# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Explains why a workload's pods are not ready, from their logs and events: briefly, and without secrets."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from typing import NamedTuple

from .. import masking
from ..node.failed_start.cause import StartDiagnosis, choose_log_or_exit_cause, excerpt_log, find_logged_cause
from ..node.failed_start.entries import parse_log
from ..node.failed_start.kinds import NOT_SERVING, OUT_OF_MEMORY, FailureCause
from ..node.managers.interface import Ending, ended_by
from ..refusal import Refusal
from .environment import read_config_renderer_variables, read_container_environment
from .kubectl import ApiObject
from .mounts import find_mount
from .pods import Pod
from .workload import Workload

_OOM_KILLED = "OOMKilled"
_MAX_UNMASKED_LINE_LENGTH = 12
"""The longest line of a Secret that is not masked. So short a line, such as a bare key, is in any log."""


class WorkloadFailureCause(NamedTuple):
    """Why a workload is not ready: the ``kind`` of cause, a summary in one ``line``, and the ``evidence``."""

    kind: str
    line: str
    evidence: str


def diagnose_failure(workload: Workload) -> WorkloadFailureCause:
    """Return why the workload is not ready, judged by the unready pod that has been restarted most often."""
    unready = [pod for pod in workload.live_pods if pod not in workload.ready_pods]
    pod = max(
        unready,
        key=lambda candidate: sum(status["restartCount"] for status in candidate.container_statuses),
        default=None,
    )
    container = _find_failing_container(workload, pod)
    logs = dict(_read_logs(workload, pod, container.get("name"))) if pod else {}
    warnings = "\n".join(_read_cluster_warnings(workload, pod))
    secrets = _collect_secrets_to_mask(workload)
    texts = {**logs, "Kubernetes reports": warnings}
    evidence = [f"{where}: [{lines}]." for where, text in texts.items() if (lines := excerpt_log(text, secrets))]
    ended, entries = _find_last_failure(container), [parse_log(text) for text in logs.values()]
    # The error of a container that runs is newer than the end of the one before it.
    current = find_logged_cause(entries[:1], secrets, True) if "running" in container.get("state", {}) else None
    logged = current or find_logged_cause(entries, secrets, not (ended or container.get("restartCount")))
    reason = current or choose_log_or_exit_cause(logged, ended)
    explanation = StartDiagnosis(reason, "", ended.words if ended else "", any(entries) and not logged)
    symptom = masking.mask_known_and_likely_secrets(warnings, secrets).rpartition("\n")[2] or workload.readiness_text
    kind, line = explanation.choose_cause(FailureCause(NOT_SERVING, symptom))
    line = f"{_OOM_KILLED}: {line}" if kind == OUT_OF_MEMORY else line
    return WorkloadFailureCause(kind, line, " ".join([f"{workload.readiness_text}.", *evidence]))


def _find_failing_container(workload: Workload, pod: Pod | None) -> ApiObject:
    """Return the status of the first container that has failed, or else of the service's; empty if there is none."""
    containers = pod.container_statuses if pod else []
    failing = [
        status
        for status in containers
        if not status["ready"] and (status["restartCount"] or _find_last_failure(status))
    ]
    return next(iter(failing or [status for status in containers if status["name"] == workload.container["name"]]), {})


def _find_last_failure(container: ApiObject) -> Ending | None:
    """Return the exit status or OOM kill with which an unready container last failed, or None.

    It has the form that is used for a host's process.
    """
    ended = container.get("state", {}).get("terminated") or container.get("lastState", {}).get("terminated")
    if not ended or container["ready"] or not (ended["exitCode"] or ended.get("reason") == _OOM_KILLED):
        return None
    return ended_by(ended["exitCode"], ended.get("reason") == _OOM_KILLED)


def _read_logs(workload: Workload, pod: Pod, container: str | None) -> Iterator[tuple[str, str]]:
    """Yield a container's current and previous log, each with a heading. In a crash loop either may be missing."""
    for which, options in (("log", ()), ("previous log", ("--previous",))):
        with contextlib.suppress(Refusal):
            text = workload.kubectl.read_log(pod.name, container or workload.container["name"], *options)
            if not text.startswith("unable to retrieve container logs"):
                yield f"The {which} of {pod.name} has", text


def _read_cluster_warnings(workload: Workload, pod: Pod | None) -> Iterator[str]:
    conditions = workload.manifest.get("status", {}).get("conditions", [])
    yield from (condition["message"] for condition in conditions if condition["type"] == "ReplicaFailure")
    with contextlib.suppress(Refusal):
        uid = pod.uid if pod else workload.manifest["metadata"]["uid"]
        events = workload.kubectl.list_objects("events", f"--field-selector=involvedObject.uid={uid},type=Warning")
        yield from (f"{event.get('reason')}: {event.get('message')}" for event in events)
    for container in pod.container_statuses if pod else []:
        ended = container["state"].get("terminated") or container.get("lastState", {}).get("terminated")
        if ended and ended["exitCode"]:
            yield f"{container['name']} exited with status {ended['exitCode']} ({ended.get('reason')})"


def _collect_secrets_to_mask(workload: Workload) -> set[str]:
    """Return the secrets in all versions of the configuration, and in the variables that the login may read."""
    environment = {**read_container_environment(workload), **read_config_renderer_variables(workload)}
    files = [*map(workload.get_config_content, workload.config_keys), *workload.saved.kept.values()]
    texts = [content.decode(errors="replace") for content in files]
    variables = {name: one.value for name, one in environment.items() if not _is_known_path(workload, name, one.value)}
    secrets = masking.find_environment_secrets(variables).union(*map(masking.find_secrets, texts))
    if any(key.is_secret for key in workload.config_keys):  # a parser quotes the line that it refuses
        secrets |= {
            line.strip()
            for text in texts
            for line in text.splitlines()
            if len(line.strip()) > _MAX_UNMASKED_LINE_LENGTH
        }
    return secrets | {variable.value for variable in environment.values() if variable.is_secret}


def _is_known_path(workload: Workload, name: str, value: str) -> bool:
    """Return whether a variable has a path of the container, which the controller's own disk cannot show."""
    is_mounted = re.fullmatch(r"/[\w./-]+", value) and find_mount(workload.container, value)
    is_config = any(value in path for path in (workload.settings.path, workload.settings.runtime_path) if path)
    return bool(is_mounted or is_config) and not masking.is_secret_name(name)
