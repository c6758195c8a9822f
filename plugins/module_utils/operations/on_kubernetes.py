# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The work of the four node modules for a workload of Kubernetes. It is done on the controller."""

from __future__ import annotations

import base64
import contextlib
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from importlib import import_module
from pathlib import Path
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..kubernetes import offline, online, switching
from ..kubernetes.chart_patch import patch_of
from ..kubernetes.dry_run.admission import check_admission
from ..kubernetes.dry_run.recording import Change
from ..kubernetes.info import look
from ..kubernetes.kubectl import Runner, Unsettled, WouldChange
from ..kubernetes.notes import Files
from ..kubernetes.replaced_file import replace_later_pods
from ..kubernetes.sharing import link_siblings, read_siblings, take_turn
from ..kubernetes.trial.reach import reach
from ..kubernetes.workload import Deleted, Settings, Workload
from ..node.files.epoch import Run
from ..node.files.switching import PUT_BACK
from ..node.module_base import run_of
from ..node.online import require_handover
from ..refusal import Refusal
from ..run.journal import patch_file
from ..run.operation import Result

_TEXT, _SWITCH = {"type": "str", "default": ""}, {"type": "bool", "default": False}
_SERVICE = {
    "unit": _TEXT, "context": _TEXT, "namespace": _TEXT, "container": _TEXT, "accept_unproven": _TEXT,
    "host": _TEXT, "uid": _TEXT, "has_checker": _SWITCH, "fenced": _SWITCH, "may_try": _SWITCH,
    "stop_timeout": {"type": "int", "default": 120},
    "start_timeout": {"type": "int", "default": 300},
    "watch_seconds": {"type": "int", "default": 5},
    "paused": {"type": "list", "elements": "str", "default": []},
    "templates": {"type": "dict", "default": {}},
    "siblings": {"type": "list", "elements": "dict", "default": []},
    "lock_path": _TEXT,
    "reports": {"type": "path", "default": ""},
}  # fmt: skip
"""What counts for a workload of the option ``service``."""
RELEASE_PODS = "release_pods"
DRY_RUN = "dry_run"
_ONLY_FOR_WORKLOADS = {RELEASE_PODS: {}, DRY_RUN: {"change": {"type": "dict", "required": True}}}
"""The calls that no host has, with their options besides those of node_info. ``change`` has the fields of Change."""
_ATTEMPTS = 30
_AWAY_SECONDS = 2.0

Parameters = Mapping[str, Any]


def on_kubernetes(module: str, arguments: Parameters, check_mode: bool, runner: Runner) -> Result:
    """The result of the node's ``module``. ``runner`` runs kubectl."""
    service = {key: value for key, value in arguments["service"].items() if key in _SERVICE and value is not None}
    options = {
        **import_module(f"{__package__}.{'node_info' if module in _ONLY_FOR_WORKLOADS else module}").ARGUMENT_SPEC,
        **_ONLY_FOR_WORKLOADS.get(module, {}),
        "service": {"type": "dict", "options": _SERVICE},
    }
    validated = ArgumentSpecValidator(options).validate({**arguments, "service": service})
    if validated.error_messages:
        return {"failed": True, "msg": " ".join(validated.error_messages)}
    parameters, result = validated.validated_parameters, {"changed": False}
    if not parameters.get("wait", True):  # The call that waits follows, and does it all.
        return {**result, "under_way": True}
    try:
        _work(module, parameters, check_mode, runner, result)
    except WouldChange:
        result["changed"] = True
    except Refusal as refusal:
        return {**refusal.result(), **result, **({"fate_unknown": True} if isinstance(refusal, Unsettled) else {})}
    return result


def _work(module: str, parameters: Parameters, check_mode: bool, runner: Runner, result: Result) -> None:
    paths = {key: parameters[key] for key in ("path", "runtime_path")}
    may_try = parameters["service"].pop("may_try") and not check_mode
    siblings = parameters["service"].pop("siblings")
    settings = Settings(service=parameters["service_name"], **paths, **parameters["service"])
    run = run_of(dict(parameters)) if module in _EFFECTS else None
    workload = Workload(settings, run, check_mode, runner)
    if run:
        # Only a stop asks what has become of the pods that the plan has seen.
        others: list[Any] = siblings if module == "node_offline" else [{**one, "pods": []} for one in siblings]
        link_siblings(workload, others, lambda its: Workload(its, run, check_mode, runner))

    def attempt() -> None:
        if module == RELEASE_PODS:
            _release_pods(workload)
            return
        workload.read()
        if module == DRY_RUN:
            result["objections"] = check_admission(workload, Change(**parameters["change"]))
            return
        if run is None:
            question = parameters["timelock"]
            result.update(look(workload), reach=question and reach(workload, question, may_try))
            return
        if not check_mode:
            workload.note(replace(workload.notes, epoch=run.noted()))
        _EFFECTS[module](workload, run, parameters, result)

    try:
        _until_settled(attempt, workload, parameters.get("lock_timeout", 0))
    finally:
        result.update(changed=workload.changed, elapsed_at_proof=workload.read_at - workload.began)
        if workload.warnings:
            result["warnings"] = list(dict.fromkeys(workload.warnings))
        if module in ("node_offline", "node_online"):
            result["served_for"] = round(workload.served_for, 3)


def _until_settled(attempt: Callable[[], None], workload: Workload, patience: float) -> None:
    """Each attempt reads first, so it may be repeated. A cluster that is away is waited for ``patience`` seconds."""
    conflicts = 0
    while True:
        try:
            return attempt()
        except Unsettled as refusal:
            is_away = refusal.code == "node-unreachable"
            conflicts += not is_away
            patience -= time.monotonic() - workload.read_at + _AWAY_SECONDS if is_away else 0
            if conflicts > _ATTEMPTS or patience < 0:
                raise
            time.sleep(_AWAY_SECONDS if is_away else 0)


def _release_pods(workload: Workload) -> None:
    """If the workload was deleted, no later run would remove the finalizers. A pod that is lost stays on record."""
    try:
        workload.read()
    except Deleted:
        if any(pod.has_finalizer for pod in workload.pods):
            if workload.notes.awaited:
                workload.forget_pods_in_sight()
            workload.let_pods_go()
            workload.changed = True


def _stage(workload: Workload, _run: Run, parameters: Parameters, _result: Result) -> None:
    runtime = parameters["runtime_content_b64"]
    switching.stage(
        workload, base64.b64decode(parameters["content_b64"]), runtime and base64.b64decode(runtime),
        Files(parameters["source_sha256"], parameters["runtime_source_sha256"]), parameters["embedded"],
        parameters["from_timelock"],
    )  # fmt: skip


def _offline(workload: Workload, run: Run, parameters: Parameters, result: Result) -> None:
    state, planned = parameters["state"], {one["start"]: one["pid"] for one in parameters["planned"]}
    if workload.notes.has_switch_by(run):
        planned = {}  # this run has stopped them before, and has noted each whose end it did not see
    if state == "held":
        offline.hold(workload, run, planned)
        return
    if state == "offline":
        try:
            offline.stop(workload, run, planned)
        finally:
            result["still_serves"] = workload.stop.began is None and bool(workload.ready_pods)
    elif state == "tried":
        offline.try_hold(workload, run)
    proofs = offline.prove(workload)
    if parameters["kvs_ports"]:
        detail = proofs[-1]["detail"] if workload.unproved else "a pod that has ended has no connection"
        proofs.append({"kind": "kvs_sockets", "seen_before": proofs[-1]["seen_before"], "detail": detail})
    result.update(proofs=proofs, held=True, seen={"pids": parameters["planned"]})


def _online(workload: Workload, run: Run, parameters: Parameters, result: Result) -> None:
    forward, was_held = parameters["state"] == "timelock", workload.notes.hold is not None
    with take_turn(workload):
        if forward:
            require_handover(parameters["handover"], run)
            switching.switch_in(workload, run, parameters["looked_at"] and Files(**parameters["looked_at"]))
        else:
            switching.put_back(workload, run, parameters["state"] == "kept")
    result.update(proof=None, proofs=[], started=result.get("started", False))
    was_held = was_held or bool(workload.siblings and workload.notes.has_switch_by(run))
    result["switched"] = result.get("switched") or was_held
    if forward and not parameters["start"]:
        result["proofs"] = [switching.prove_configured(workload)]
    elif parameters["start"] and (forward or switching.last_switch(workload) == PUT_BACK):
        result["started"] |= _start_pods(workload, at_least=int(forward))
        _await_service(workload, run, result)
    else:
        workload.let_pods_go()


def _start_pods(workload: Workload, at_least: int) -> bool:
    """Start the workload with its siblings, whose pods it may need for a quorum. Return whether that was needed."""
    if workload.notes.is_restoring:
        replace_later_pods(workload)
    is_started = online.release(workload, at_least)
    for sibling in read_siblings(workload):
        if sibling.is_gated and not sibling.notes.hold and switching.last_switch(sibling):
            online.release(sibling, at_least)
    return is_started or bool(workload.siblings and workload.notes.switch and not workload.notes.switch.served)


def _await_service(workload: Workload, run: Run, result: Result) -> None:
    try:
        proof = online.await_service(workload, run) if workload.replicas else None
    finally:
        result["serves_in_part"] = bool(workload.ready_pods)
    result.update(proof=proof, proofs=[proof] if proof else [])
    online.tidy(workload)
    _leave_patch(workload, run)


def _leave_patch(workload: Workload, run: Run) -> None:
    """A folder that cannot be written fails no start: the plan has warned of it, and the report says so."""
    if workload.settings.reports:
        path = Path(patch_file(workload.settings.reports, run.run_id, workload.settings.host))
        with contextlib.suppress(OSError):
            path.unlink(missing_ok=True)
            if text := patch_of(workload):
                path.touch(0o600)
                path.write_bytes(text.encode())


_EFFECTS = {"node_stage": _stage, "node_offline": _offline, "node_online": _online}
