# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Does the work of node_info, node_stage, node_offline and node_online for a Kubernetes workload, on the controller."""

from __future__ import annotations

import base64
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from importlib import import_module
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..announced_waits import announce_wait
from ..client_config.patch import write_patch
from ..gate.epochs import OWN, STAGED, is_denied, require_handover, require_permit
from ..kubernetes import offline, online, switching
from ..kubernetes.chart_patch import list_chart_changes
from ..kubernetes.dry_run.admission import check_admission
from ..kubernetes.dry_run.recording import DryRunConfigChange
from ..kubernetes.info import inspect_workload
from ..kubernetes.kubectl import CommandRunner, RetryableRefusal, WriteBlockedInCheckMode
from ..kubernetes.preflight.reach import check_pods_reach_timelock
from ..kubernetes.replaced_file import delete_pods_with_wrong_config
from ..kubernetes.saved_state import Files
from ..kubernetes.sharing import link_workloads_sharing_config, lock_shared_config, refresh_config_siblings
from ..kubernetes.workload import Workload, WorkloadNotFound, WorkloadSettings
from ..node.files.epoch import Run
from ..node.files.switching import PUT_BACK
from ..node.module_base import run_of
from ..refusal import Refusal
from ..run.journal import patch_file
from ..run.operation import Result

_STR_OPTION, _BOOL_OPTION = {"type": "str", "default": ""}, {"type": "bool", "default": False}
_SERVICE_ARGUMENT_SPEC = {
    "unit": _STR_OPTION, "context": _STR_OPTION, "namespace": _STR_OPTION, "container": _STR_OPTION,
    "accept_unproven": _STR_OPTION, "host": _STR_OPTION, "uid": _STR_OPTION,
    "has_checker": _BOOL_OPTION, "fenced": _BOOL_OPTION, "may_try": _BOOL_OPTION,
    "stop_timeout": {"type": "int", "default": 120},
    "start_timeout": {"type": "int", "default": 300},
    "watch_seconds": {"type": "int", "default": 5},
    "paused": {"type": "list", "elements": "str", "default": []},
    "templates": {"type": "dict", "default": {}},
    "siblings": {"type": "list", "elements": "dict", "default": []},
    "lock_path": _STR_OPTION,
    "kubeconfig": _STR_OPTION,
    "reports": {"type": "path", "default": ""},
}  # fmt: skip
"""The argument spec of those keys of the option ``service`` that apply to a workload."""
RELEASE_PODS = "release_pods"
DRY_RUN = "dry_run"
_WORKLOAD_ONLY_CALLS = {RELEASE_PODS: {}, DRY_RUN: {"change": {"type": "dict", "required": True}}}
"""The calls that only workloads have, with their options besides node_info's. ``change`` is a DryRunConfigChange."""
_MAX_CONFLICT_RETRIES = 30
_UNAVAILABLE_RETRY_SECONDS = 2.0

ModuleParameters = Mapping[str, Any]


def run_module_on_workload(module: str, arguments: ModuleParameters, check_mode: bool, runner: CommandRunner) -> Result:
    """Do the work of a node ``module`` on a Kubernetes workload, and return its result. ``runner`` runs kubectl."""
    service = {
        key: value for key, value in arguments["service"].items() if key in _SERVICE_ARGUMENT_SPEC and value is not None
    }
    options = {
        **import_module(f"{__package__}.{'node_info' if module in _WORKLOAD_ONLY_CALLS else module}").ARGUMENT_SPEC,
        **_WORKLOAD_ONLY_CALLS.get(module, {}),
        "service": {"type": "dict", "options": _SERVICE_ARGUMENT_SPEC},
    }
    validated = ArgumentSpecValidator(options).validate({**arguments, "service": service})
    if validated.error_messages:
        return {"failed": True, "msg": " ".join(validated.error_messages)}
    parameters, result = validated.validated_parameters, {"changed": False}
    if not parameters.get("wait", True):  # The call that waits follows, and does it all.
        return {**result, "under_way": True}
    try:
        _dispatch_module(module, parameters, check_mode, runner, result)
    except WriteBlockedInCheckMode:
        result["changed"] = True
    except Refusal as refusal:
        return {
            **refusal.result(),
            **result,
            **({"fate_unknown": True} if isinstance(refusal, RetryableRefusal) else {}),
        }
    return result


def _dispatch_module(
    module: str, parameters: ModuleParameters, check_mode: bool, runner: CommandRunner, result: Result
) -> None:
    paths = {key: parameters[key] for key in ("path", "runtime_path")}
    may_try = parameters["service"].pop("may_try") and not check_mode
    siblings = parameters["service"].pop("siblings")
    settings = WorkloadSettings(service=parameters["service_name"], **paths, **parameters["service"])
    run = run_of(dict(parameters)) if module in _CHANGING_OPERATIONS else None
    workload = Workload(settings, run, check_mode, runner)
    if run:
        # Only a stop asks what has become of the pods that the plan has seen.
        others: list[Any] = siblings if module == "node_offline" else [{**sibling, "pods": []} for sibling in siblings]
        link_workloads_sharing_config(
            workload, others, lambda sibling_settings: Workload(sibling_settings, run, check_mode, runner)
        )

    def run_attempt() -> None:
        if module == RELEASE_PODS:
            _remove_finalizers_if_workload_gone(workload)
            return
        workload.refresh()
        if module == DRY_RUN:
            result["objections"] = check_admission(workload, DryRunConfigChange(**parameters["change"]))
            return
        if run is None:
            question = parameters["timelock"]
            result.update(
                inspect_workload(workload), reach=question and check_pods_reach_timelock(workload, question, may_try)
            )
            return
        if not check_mode:
            workload.save_state(replace(workload.saved, epoch=run.noted()))
        _CHANGING_OPERATIONS[module](workload, run, parameters, result)

    try:
        _retry_on_conflict_or_outage(run_attempt, workload, parameters.get("lock_timeout", 0))
    finally:
        result.update(changed=workload.changed, elapsed_at_proof=workload.read_at - workload.began_at)
        # The start tries again whatever an earlier call could not clean up.
        leftovers = workload.leftovers.values() if parameters.get("start") else ()
        if warnings := [*leftovers, *workload.warnings]:
            result["warnings"] = list(dict.fromkeys(warnings))
        if module in ("node_offline", "node_online"):
            result["served_for"] = round(workload.served_for, 3)


def _retry_on_conflict_or_outage(attempt: Callable[[], None], workload: Workload, timeout: float) -> None:
    """Call ``attempt``, and repeat it after write conflicts, and for ``timeout`` seconds if the API is unavailable.

    Each attempt reads first, so it may be repeated.
    """
    conflicts = 0
    while True:
        try:
            return attempt()
        except RetryableRefusal as refusal:
            is_unavailable = refusal.code == "node-unreachable"
            conflicts += not is_unavailable
            timeout -= time.monotonic() - workload.read_at + _UNAVAILABLE_RETRY_SECONDS if is_unavailable else 0
            if conflicts > _MAX_CONFLICT_RETRIES or timeout < 0:
                raise
            if is_unavailable:
                announce_wait("the API of Kubernetes, which is unavailable", timeout)
                time.sleep(_UNAVAILABLE_RETRY_SECONDS)


def _remove_finalizers_if_workload_gone(workload: Workload) -> None:
    """Remove the run's finalizers from the pods of a workload that has been deleted.

    No later run would remove them. A pod that is lost stays on record.
    """
    try:
        workload.refresh()
    except WorkloadNotFound:
        if any(pod.has_finalizer for pod in workload.pods):
            if workload.saved.awaited:
                workload.prune_awaited_pods()
            workload.remove_finalizers_and_killed_pods()
            workload.changed = True


def _run_node_stage(workload: Workload, run: Run, parameters: ModuleParameters, _result: Result) -> None:
    runtime = parameters["runtime_content_b64"]
    switching.stage_config(
        workload, base64.b64decode(parameters["content_b64"]), runtime and base64.b64decode(runtime),
        Files(parameters["source_sha256"], parameters["runtime_source_sha256"]), parameters["embedded"],
        parameters["from_timelock"],
    )  # fmt: skip
    offline.take_over_gate(workload, run)


def _run_node_offline(workload: Workload, run: Run, parameters: ModuleParameters, result: Result) -> None:
    state, planned = parameters["state"], {process["start"]: process["pid"] for process in parameters["planned"]}
    if workload.saved.was_switched_by(run):
        planned = {}  # this run has stopped them before, and has noted each whose end it did not see
    if state == "held":
        offline.place_hold(workload, run, planned)
        return
    if state == "offline":
        try:
            offline.stop_workload(workload, run, planned)
        finally:
            result["still_serves"] = workload.stop_progress.began_at is None and bool(workload.ready_pods)
    elif state == "tried":
        offline.verify_hold_blocks_start(workload, run)
    proofs = offline.prove_workload_stopped(workload)
    if parameters["kvs_ports"]:
        detail = proofs[-1]["detail"] if workload.pods_not_confirmed_ended else "a pod that has ended has no connection"
        proofs.append({"kind": "kvs_sockets", "seen_before": proofs[-1]["seen_before"], "detail": detail})
    result.update(proofs=proofs, held=True, seen={"pids": parameters["planned"]})


def _run_node_online(workload: Workload, run: Run, parameters: ModuleParameters, result: Result) -> None:
    forward, was_held = parameters["state"] == "timelock", workload.saved.hold is not None
    permit, inspected = parameters["handover"], parameters["looked_at"] and Files(**parameters["looked_at"])
    with lock_shared_config(workload):
        if forward:
            require_handover(permit, run.guard)
            switching.switch_to_staged_config(workload, run, inspected, permit)
        else:
            switching.restore_config(workload, run, parameters["state"] == "kept", permit)
    is_restored = switching.get_last_switch_kind(workload) == PUT_BACK and not is_denied(permit)
    result.update(proof=None, proofs=[], started=result.get("started", False))
    was_held = was_held or bool(workload.siblings and workload.saved.was_switched_by(run))
    result["switched"] = result.get("switched") or was_held
    if forward and not parameters["start"]:
        result["proofs"] = [switching.prove_configured(workload)]
    elif parameters["start"] and (forward or is_restored):
        require_permit(permit, run.guard, workload.current_config_hashes.install, OWN, STAGED)
        result["started"] |= _start_pods(workload, at_least=int(forward))
        _wait_until_ready_and_clean_up(workload, run, result)
    else:
        workload.release_pods()


def _start_pods(workload: Workload, at_least: int) -> bool:
    """Start the pods of a workload and of those that share its configuration; return whether a start was needed.

    It may need the pods of the others (its siblings) for a quorum.
    """
    if workload.saved.is_repairing_drift:
        delete_pods_with_wrong_config(workload)
    is_started = online.ungate_and_scale_up(workload, at_least)
    for sibling in refresh_config_siblings(workload):
        if sibling.is_gated and not sibling.saved.hold and switching.get_last_switch_kind(sibling):
            online.ungate_and_scale_up(sibling, at_least)
    return is_started or bool(workload.siblings and workload.saved.switch and not workload.saved.switch.served)


def _wait_until_ready_and_clean_up(workload: Workload, run: Run, result: Result) -> None:
    try:
        proof = online.wait_until_ready(workload, run) if workload.replicas else None
    finally:
        result["serves_in_part"] = bool(workload.ready_pods)
    result.update(proof=proof, proofs=[proof] if proof else [])
    online.clean_up_after_start(workload)
    if workload.settings.reports:
        path = patch_file(workload.settings.reports, run.run_id, workload.settings.host)
        write_patch(path, list_chart_changes(workload))


_CHANGING_OPERATIONS = {
    "node_stage": _run_node_stage,
    "node_offline": _run_node_offline,
    "node_online": _run_node_online,
}
