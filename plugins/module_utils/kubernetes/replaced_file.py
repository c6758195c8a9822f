# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects and repairs a configuration file that a deployment has overwritten after a run switched it.

A process reads its file once. So a pod has the earlier file if it began before the key was last written. One that
began later may still have it, since the kubelet fetches the file before the start. The API only tells when the key's
writer last changed anything, such as a label. So an early start vouches only for a pod that serves.
"""

from __future__ import annotations

import shlex

from ..node.files.switching import SWITCHED
from ..refusal import Refusal
from ..snapshot import PodsAfterConfigOverwrite
from .kubectl import ApiObject, format_patch_command
from .mounts import MountedKey, is_key_mounted_in_pod
from .other_writers import describe_last_writer
from .pods import Pod, parse_api_time
from .saved_state import Switch
from .workload import RECREATE_SPEC, Workload


def inspect_overwritten_config(workload: Workload) -> PodsAfterConfigOverwrite | None:
    """Return which pods started before and after the run's configuration was overwritten, and a command to repair it.

    It is None if the file is as a run has left it, or nothing tells. It is None too if a pod may live whose end the run
    has not seen, since that one is older than any switch.
    """
    switch, since = workload.saved.switch, find_overwrite_time(workload)
    if switch is None or since is None:
        return None
    pods = [pod for pod in workload.live_pods if not pod.is_terminating]
    earlier = [pod for pod in pods if _runs_with_pre_overwrite_config(workload, pod, since)]
    later = [pod.name for pod in pods if pod not in earlier]
    unknown = [pod for pod in pods if pod not in earlier and _may_have_either_file(workload, pod, since)]
    # In a stalled rollout the later pod would come up with the embedded file, beside the earlier one.
    # An unknown pod may be embedded, and would serve beside its successor while it ends.
    may_overlap = "strategy" in _find_lost_limits(workload, switch) or (
        unknown and switch.how != SWITCHED and workload.is_single_pod_deployment
    )
    ended_first = [pod.name for pod in (*earlier, *unknown)] if later and may_overlap else []
    return {
        "earlier": [pod.name for pod in earlier],
        "serving": sum(pod in workload.ready_pods for pod in (*earlier, *unknown)),
        "later": later,
        "unknown": [pod.name for pod in unknown],
        "command": _build_repair_command(workload, switch, ended_first, later),
        "costs_outage": bool(ended_first),
    }


def find_overwrite_time(workload: Workload) -> float | None:
    """Return when the configuration of the last switch was overwritten, by the API's clock.

    It is None in the same cases as ``inspect_overwritten_config``.
    """
    saved, switch = workload.saved, workload.saved.switch
    if (
        switch is None
        or switch.is_config_still_in_place(workload.current_config_hashes)
        or saved.hold
        or workload.is_gated
        or workload.pods_not_confirmed_ended
    ):
        return None
    if saved.is_repairing_drift:
        return saved.replaced_at
    changed = [
        key
        for key, now, expected in zip(workload.config_keys, workload.current_config_hashes, switch.new)
        if now != expected
    ]
    return min(filter(None, (find_key_write_time(workload, key) for key in changed)), default=None)


def delete_pods_with_wrong_config(workload: Workload) -> None:
    """Delete the pods that started while the wrong configuration was in place.

    They hang, or keep a file that was rendered from it.
    """
    workload.refresh_if_stale()
    if find_overwrite_time(workload) is not None:
        writer = describe_last_writer(workload.objects[workload.install.source], workload.install.key)
        found = f"{writer} has overwritten {workload.install} again."
        raise Refusal("config-rewritten", found, "Pause the tool that deploys this file.")
    restored_at = find_key_write_time(workload, workload.install) or float("inf")
    workload.read_waiting_pods()
    since = workload.saved.replaced_at
    # The invalidated store gives no timestamp to a pod with the old file, so it is safe to keep one that is ready.
    kept = [pod for pod in workload.ready_pods if _may_have_either_file(workload, pod, since)]
    pods = [
        pod for pod in workload.live_pods if not (pod in kept or _runs_with_pre_overwrite_config(workload, pod, since))
    ]
    if names := [
        pod.name for pod in pods if not pod.is_terminating and _find_config_read_time(workload, pod) <= restored_at
    ]:
        workload.kubectl.delete(names)
        workload.changed = workload.is_stale = True


def delete_pods_stuck_on_hold(workload: Workload) -> bool:
    """Delete the failing pods that started with the start-blocking configuration. Return whether any still exists.

    They have rendered their file from the hold's text, and would fail for ever. Only a restore meets them, of a
    workload that was held and not yet stopped.
    """
    switch, written_at = workload.saved.switch, find_key_write_time(workload, workload.install)
    if not (workload.templates.renderers and switch and switch.hold.since and written_at) or switch.served:
        return False
    service, held_at = workload.container["name"], parse_api_time(switch.hold.since)
    failed = [pod for pod in workload.live_pods if pod.count_failures(service) and not pod.get_start_time(service)]
    pods = [pod for pod in failed if held_at <= _find_config_read_time(workload, pod) <= written_at]
    workload.delete_pods(pods)
    return bool(pods)


def _runs_with_pre_overwrite_config(workload: Workload, pod: Pod, since: float) -> bool:
    """Return whether the ``pod`` still runs with a configuration that it read before the time ``since``.

    A pod that mounts its configuration from another object counts too.
    """
    runs = pod.get_start_time(workload.container["name"]) is not None
    serves_from_before = pod in workload.ready_pods and _find_config_read_time(workload, pod) < since
    return runs and (serves_from_before or not is_key_mounted_in_pod(pod.spec, workload.install))


def _may_have_either_file(workload: Workload, pod: Pod, since: float) -> bool:
    """Return whether nothing shows which file a ``pod`` has, after the overwrite at ``since``.

    It began before, and does not serve. Or it was made by then, to the second, and has not failed. Or it passes its
    probe, although the file is the one from before the migration, with which it should not.
    """
    if pod.get_start_time(workload.container["name"]) and _find_config_read_time(workload, pod) < since:
        return True
    if pod.uid in workload.waiting_uids:
        return False
    if not pod.is_ready:
        return pod.created_at <= since and not pod.count_failures(workload.container["name"])
    switch = workload.saved.switch
    is_old_file = workload.saved.is_repairing_drift or (switch and switch.embedded == workload.current_config_hashes)
    return pod.created_at <= since or bool(is_old_file and workload.is_probed)


def _find_config_read_time(workload: Workload, pod: Pod) -> float:
    """Return when the ``pod`` read its configuration: the start of the container that reads or renders it.

    It is never earlier than the pod's creation time, which also stands in if that container has not started.
    """
    readers = [renderer["name"] for renderer in workload.templates.renderers.values()] or [workload.container["name"]]
    states = [
        state for status in pod.container_statuses if status["name"] in readers for state in status["state"].values()
    ]
    times = [pod.manifest["metadata"]["creationTimestamp"], *(state.get("startedAt") for state in states)]
    return max(map(parse_api_time, filter(None, times)))


def find_key_write_time(workload: Workload, key: MountedKey) -> float | None:
    """Return when a key of a ConfigMap or a Secret was last written, according to ``managedFields``.

    That is its field manager's last change. Of several managers, the earliest wrote the text.
    """
    managers = workload.objects[key.source]["metadata"].get("managedFields", [])
    owners = [
        manager for manager in managers if any(f"f:{key.key}" in part for part in manager.get("fieldsV1", {}).values())
    ]
    return min((parse_api_time(owner["time"]) for owner in owners if owner.get("time")), default=None)


def _find_lost_limits(workload: Workload, switch: Switch) -> ApiObject:
    """Return what the ``spec`` needs before the embedded files of the ``switch`` are written back.

    The deployment that has overwritten them may also have brought more replicas, or a rolling update.
    """
    if switch.how == SWITCHED:
        return {}
    spec: ApiObject = {"replicas": switch.replicas} if 0 < switch.replicas < workload.replicas else {}
    becomes_single = spec == {"replicas": 1} and workload.manifest["kind"] == "Deployment"
    return {**spec, **RECREATE_SPEC} if becomes_single or workload.can_surge else spec


def _build_repair_command(workload: Workload, switch: Switch, ended_first: list[str], later: list[str]) -> str:
    """Return a shell command that restores the overwritten configuration, and deletes the pods started since.

    It writes the saved files of the ``switch`` back, and deletes the ``later`` pods.
    """
    kubectl, commands = shlex.join(workload.kubectl.command), []
    if spec := _find_lost_limits(workload, switch):
        commands.append(format_patch_command(workload.kubectl.command, [workload.name], {"spec": spec}))
    if ended_first:
        commands.append(f"{kubectl} delete {' '.join(ended_first)} --wait --ignore-not-found")
    for key, now, expected in reversed(list(zip(workload.config_keys, workload.current_config_hashes, switch.new))):
        if now != expected:
            field, is_encoded = key.find_data_field(workload.objects[key.source])
            text = f'index .data "kept-{expected}"{"" if is_encoded else " | base64decode"} | printf "%q"'
            patch = shlex.quote(f'--output=go-template={field}: {{"{key.key}": {{{{{text}}}}} }}')
            commands.append(
                f"{kubectl} get {workload.state_secret} {patch} | {kubectl} patch {key.source} --patch-file=/dev/stdin"
            )
    if later:
        commands.append(f"{kubectl} delete {' '.join(later)}{' --ignore-not-found' if spec or ended_first else ''}")
    return " && ".join(commands)
