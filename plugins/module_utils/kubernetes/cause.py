# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a workload does not serve, from a pod's logs and events: short, and without secrets."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from .. import masking
from ..node.failed_start.cause import Explanation, excerpt, shorten, telling_line
from ..refusal import Refusal
from .environment import environment_of
from .pods import Pod
from .workload import Workload

_TELLING_LENGTH = 12
"""A shorter line of a Secret, such as a key without its value, is in any log."""


def cause_of(workload: Workload) -> Explanation:
    """One pod speaks for all: the one that has failed most often."""
    unready = [pod for pod in workload.live_pods if not pod.is_ready]
    pod = max(unready, key=lambda one: sum(each["restartCount"] for each in one.containers), default=None)
    logs = dict(_logs(workload, pod)) if pod else {}
    said = "\n".join(_warnings(workload, pod))
    secrets = _secrets(workload)
    texts = {**logs, "The cluster says": said}
    evidence = [f"{where}: [{lines}]." for where, text in texts.items() if (lines := excerpt(text, secrets))]
    has_crashed = bool(pod and any(one["restartCount"] and not one["ready"] for one in pod.containers))
    line = telling_line(list(logs.values()), secrets, not has_crashed) or telling_line([said], secrets, False)
    return Explanation(shorten(line or workload.readiness), " ".join([f"{workload.readiness}.", *evidence]), False)


def _logs(workload: Workload, pod: Pod) -> Iterator[tuple[str, str]]:
    """In a crash loop either of the two logs may be gone."""
    failing = (one["name"] for one in pod.containers if one["restartCount"] and not one["ready"])
    container = next(failing, workload.container["name"])
    for which, options in (("log", ()), ("previous log", ("--previous",))):
        with contextlib.suppress(Refusal):
            text = workload.kubectl.log(pod.name, container, *options)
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
    environment = environment_of(workload)
    files = [*map(workload.content, workload.keys), *workload.notes.kept.values()]
    texts = [content.decode(errors="replace") for content in files]
    variables = {name: one.value for name, one in environment.items()}
    secrets = masking.secrets_in_environment(variables).union(*map(masking.secrets_in, texts))
    if any(key.is_secret for key in workload.keys):  # a parser quotes the line that it refuses
        secrets |= {line.strip() for text in texts for line in text.splitlines() if len(line.strip()) > _TELLING_LENGTH}
    return secrets | {one.value for one in environment.values() if one.is_secret}
