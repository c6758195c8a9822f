# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A deployment has replaced the file that a run gave a workload: which pods have which file, and how to put it right.

A process reads its file once. So a pod has the earlier file if it began before the key was last written.
"""

from __future__ import annotations

import shlex

from ..look import ReplacedFile
from ..node.files.switching import SWITCHED
from ..refusal import Refusal
from .mounts import Key, mounts
from .notes import Switch
from .pods import Pod, seconds_of
from .workload import Workload
from .writers import writer_of

_RECREATE = '--patch={"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}'


def describe_replacement(workload: Workload) -> ReplacedFile | None:
    """Return which pods have which file; None if the file is as a run has left it, or nothing tells.

    It is None too if a pod may live whose end the run has not seen, since that one is older than any switch.
    """
    switch, since = workload.notes.switch, find_replacement_time(workload)
    if switch is None or since is None:
        return None
    pods = [pod for pod in workload.live_pods if not pod.is_deleted]
    earlier = [pod for pod in pods if _is_earlier(workload, pod, since)]
    later = [pod.name for pod in pods if pod not in earlier]
    # In a stalled rollout the later pod would come up with the embedded file, beside the earlier one.
    ended_first = [pod.name for pod in earlier] if later and _may_add_embedded_pod(workload, switch) else []
    return {
        "earlier": [pod.name for pod in earlier],
        "serving": sum(pod.is_ready for pod in earlier),
        "later": later,
        "command": _make_command(workload, switch, ended_first, later),
        "costs_outage": bool(ended_first),
    }


def find_replacement_time(workload: Workload) -> float | None:
    """Return when the files of the last switch were replaced, by the API's clock; None as ``describe_replacement``."""
    notes, switch = workload.notes, workload.notes.switch
    if switch is None or switch.is_in_place(workload.files) or notes.hold or workload.is_gated or workload.unproved:
        return None
    if notes.is_restoring:
        return notes.replaced_at
    changed = [key for key, now, given in zip(workload.keys, workload.files, switch.new) if now != given]
    return min(filter(None, (_find_write_time(workload, key) for key in changed)), default=None)


def replace_later_pods(workload: Workload) -> None:
    """Delete the pods that began while the wrong file was in place. They hang, or keep a file made of it."""
    workload.read_back()
    if find_replacement_time(workload) is not None:
        writer = writer_of(workload.objects[workload.install.source], workload.install.key)
        found = f"{writer} has rewritten {workload.install} once more."
        raise Refusal("config-rewritten", found, "Pause whatever deploys it.")
    restored_at = _find_write_time(workload, workload.install) or float("inf")
    pods = [pod for pod in workload.live_pods if not _is_earlier(workload, pod, workload.notes.replaced_at)]
    if names := [pod.name for pod in pods if not pod.is_deleted and _find_start(workload, pod) <= restored_at]:
        workload.kubectl.delete(names)
        workload.changed = workload.is_stale = True


def replace_pods_with_hold(workload: Workload) -> bool:
    """Delete the pods that have made their file of the hold's text, and fail with it for ever. Return if any is left.

    Only a put-back meets them, of a workload that was held and not yet stopped.
    """
    switch, written_at = workload.notes.switch, _find_write_time(workload, workload.install)
    if not (workload.templates.renderers and switch and switch.hold.since and written_at) or switch.served:
        return False
    service, held_at = workload.container["name"], seconds_of(switch.hold.since)
    failed = [pod for pod in workload.live_pods if pod.failures(service) and not pod.started_at(service)]
    pods = [pod for pod in failed if held_at <= _find_start(workload, pod) <= written_at]
    workload.delete(pods)
    return bool(pods)


def _is_earlier(workload: Workload, pod: Pod, since: float) -> bool:
    """Return whether the service runs in the ``pod`` with a file from before ``since``, or from another object."""
    runs = pod.started_at(workload.container["name"]) is not None
    return runs and (_find_start(workload, pod) < since or not mounts(pod.spec, workload.install))


def _find_start(workload: Workload, pod: Pod) -> float:
    """Return when the ``pod`` has read the key, as late as any clock has it; when it was made if it has not."""
    readers = [one["name"] for one in workload.templates.renderers.values()] or [workload.container["name"]]
    states = [state for one in pod.containers if one["name"] in readers for state in one["state"].values()]
    times = [pod.found["metadata"]["creationTimestamp"], *(state.get("startedAt") for state in states)]
    return max(map(seconds_of, filter(None, times)))


def _find_write_time(workload: Workload, key: Key) -> float | None:
    """Return when the field manager of ``key`` has last changed its object. The earliest has written the text."""
    managers = workload.objects[key.source]["metadata"].get("managedFields", [])
    owners = [one for one in managers if any(f"f:{key.key}" in part for part in one.get("fieldsV1", {}).values())]
    return min((seconds_of(owner["time"]) for owner in owners if owner.get("time")), default=None)


def _may_add_embedded_pod(workload: Workload, switch: Switch) -> bool:
    """Return whether a rollout could start a second embedded pod, once the files of the ``switch`` are back."""
    return switch.how != SWITCHED and workload.can_surge


def _make_command(workload: Workload, switch: Switch, ended_first: list[str], later: list[str]) -> str:
    """Return a command that copies the files of the ``switch`` from the notes, and deletes the ``later`` pods."""
    kubectl, commands = shlex.join(workload.kubectl.command), []
    if _may_add_embedded_pod(workload, switch):
        commands.append(f"{kubectl} patch {workload.name} {shlex.quote(_RECREATE)}")
    if ended_first:
        commands.append(f"{kubectl} delete {' '.join(ended_first)} --wait --ignore-not-found")
    for key, now, given in reversed(list(zip(workload.keys, workload.files, switch.new))):
        if now != given:
            field, is_encoded = key.find_field(workload.objects[key.source])
            text = f'index .data "kept-{given}"{"" if is_encoded else " | base64decode"} | printf "%q"'
            patch = shlex.quote(f'--output=go-template={field}: {{"{key.key}": {{{{{text}}}}} }}')
            commands.append(
                f"{kubectl} get {workload.notes_name} {patch} | {kubectl} patch {key.source} --patch-file=/dev/stdin"
            )
    return " && ".join([*commands, *([f"{kubectl} delete {' '.join(later)}"] if later else [])])
