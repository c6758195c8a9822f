# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a workload does not serve, from a pod's logs and events: short, and without secrets."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import NamedTuple

from .. import masking
from ..node.failed_start.cause import Explanation, excerpt, find_logged_cause, weigh_end
from ..node.failed_start.entries import entries_of
from ..node.failed_start.kinds import NOT_SERVING, OUT_OF_MEMORY, Reason
from ..node.managers.interface import Ending, ended_by
from ..refusal import Refusal
from .environment import environment_of, read_renderer_variables
from .kubectl import Object
from .pods import Pod
from .workload import Workload

_OUT_OF_MEMORY = "OOMKilled"
_TELLING_LENGTH = 12
"""A shorter line of a Secret, such as a key without its value, is in any log."""


class WorkloadCause(NamedTuple):
    """The ``kind`` of cause, the cause in one ``line``, and all the ``evidence`` in sentences."""

    kind: str
    line: str
    evidence: str


def cause_of(workload: Workload) -> WorkloadCause:
    """One pod speaks for all: the one that has failed most often."""
    unready = [pod for pod in workload.live_pods if not pod.is_ready]
    pod = max(unready, key=lambda one: sum(each["restartCount"] for each in one.containers), default=None)
    container = _find_failing_container(workload, pod)
    logs = dict(_logs(workload, pod, container.get("name"))) if pod else {}
    said = "\n".join(_warnings(workload, pod))
    secrets = _secrets(workload)
    texts = {**logs, "The cluster says": said}
    evidence = [f"{where}: [{lines}]." for where, text in texts.items() if (lines := excerpt(text, secrets))]
    ended, entries = _describe_end(container), [entries_of(text) for text in logs.values()]
    # The error of a container that runs is newer than the end of the one before it.
    current = find_logged_cause(entries[:1], secrets, True) if "running" in container.get("state", {}) else None
    logged = current or find_logged_cause(entries, secrets, not (ended or container.get("restartCount")))
    reason = current or weigh_end(logged, ended)
    told = Explanation(reason, "", ended.words if ended else "", any(entries) and not logged)
    symptom = masking.hide_secrets(said, secrets).rpartition("\n")[2] or workload.readiness
    kind, line = told.name_cause(Reason(NOT_SERVING, symptom))
    line = f"{_OUT_OF_MEMORY}: {line}" if kind == OUT_OF_MEMORY else line
    return WorkloadCause(kind, line, " ".join([f"{workload.readiness}.", *evidence]))


def _find_failing_container(workload: Workload, pod: Pod | None) -> Object:
    """Return the status of the first container that has failed, or else of the service's; empty if there is none."""
    containers = pod.containers if pod else []
    failing = [one for one in containers if not one["ready"] and (one["restartCount"] or _describe_end(one))]
    return next(iter(failing or [one for one in containers if one["name"] == workload.container["name"]]), {})


def _describe_end(container: Object) -> Ending | None:
    """Return how a container that is not ready has last failed, in the words for a host's process; or nothing."""
    ended = container.get("state", {}).get("terminated") or container.get("lastState", {}).get("terminated")
    if not ended or container["ready"] or not (ended["exitCode"] or ended.get("reason") == _OUT_OF_MEMORY):
        return None
    return ended_by(ended["exitCode"], ended.get("reason") == _OUT_OF_MEMORY)


def _logs(workload: Workload, pod: Pod, container: str | None) -> Iterator[tuple[str, str]]:
    """In a crash loop either of the two logs may be gone."""
    for which, options in (("log", ()), ("previous log", ("--previous",))):
        with contextlib.suppress(Refusal):
            text = workload.kubectl.log(pod.name, container or workload.container["name"], *options)
            if not text.startswith("unable to retrieve container logs"):
                yield f"The {which} of {pod.name} has", text


def _warnings(workload: Workload, pod: Pod | None) -> Iterator[str]:
    conditions = workload.found.get("status", {}).get("conditions", [])
    yield from (one["message"] for one in conditions if one["type"] == "ReplicaFailure")
    with contextlib.suppress(Refusal):
        uid = pod.uid if pod else workload.found["metadata"]["uid"]
        events = workload.kubectl.find("events", f"--field-selector=involvedObject.uid={uid},type=Warning")
        yield from (f"{one.get('reason')}: {one.get('message')}" for one in events)
    for container in pod.containers if pod else []:
        ended = container["state"].get("terminated") or container.get("lastState", {}).get("terminated")
        if ended and ended["exitCode"]:
            yield f"{container['name']} has ended with status {ended['exitCode']} ({ended.get('reason')})"


def _secrets(workload: Workload) -> set[str]:
    """Those of the configuration in all its versions, and of the environment as far as the login may read it."""
    environment = {**environment_of(workload), **read_renderer_variables(workload)}
    files = [*map(workload.content, workload.keys), *workload.notes.kept.values()]
    texts = [content.decode(errors="replace") for content in files]
    variables = {name: one.value for name, one in environment.items()}
    secrets = masking.secrets_in_environment(variables).union(*map(masking.secrets_in, texts))
    if any(key.is_secret for key in workload.keys):  # a parser quotes the line that it refuses
        secrets |= {line.strip() for text in texts for line in text.splitlines() if len(line.strip()) > _TELLING_LENGTH}
    return secrets | {one.value for one in environment.values() if one.is_secret}
