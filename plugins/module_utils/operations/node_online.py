# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_online, which gives a held node its new or its old configuration, and starts it."""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..gate.epochs import OWN, STAGED, is_denied, require_handover, require_permit
from ..node.commands import saved_environment
from ..node.files import disk, hold, switching
from ..node.files.epoch import Run, obey, require_current
from ..node.files.lock import WARNINGS
from ..node.files.rewriting import REWRITE_ADJECTIVES
from ..node.module_base import Operation, effect_arguments, locked, run_of
from ..node.moved_link import check_release_link_not_moved
from ..node.node import LocalNode
from ..node.offline import PAUSE_IT, Restarts
from ..node.online import Starting, prove_configured, put_back, switch_in, wants_start
from ..refusal import Refusal

ARGUMENT_SPEC = {
    **effect_arguments(),
    "state": {"type": "str", "choices": ["timelock", "embedded", "kept"], "required": True},
    "handover": {"type": "dict", "default": {}},
    "timelock_endpoints": {"type": "list", "elements": "str", "default": []},
    "looked_at": {
        "type": "dict",
        "options": {"install": {"type": "str", "required": True}, "runtime": {"type": "str"}},
    },
    "start": {"type": "bool", "default": True},
    "wait": {"type": "bool", "default": True},
    "log_path": {"type": "path"},
    "was_healthy": {"type": "bool", "default": False},
    "after_fence": {"type": "bool", "default": False},
}


def node_online(module: AnsibleModule, result: dict[str, Any]) -> None:
    """Give the held node its new or its old configuration, start it if asked, and wait until it serves."""
    began = time.monotonic()
    parameters = module.params
    node, run = LocalNode.from_parameters(parameters), run_of(parameters)
    if parameters["state"] == "timelock":
        require_handover(parameters["handover"], run.guard)
    if moved := check_release_link_not_moved(node, run.run_id):
        raise moved
    restarts = Restarts(node)
    if module.check_mode:
        require_current(node.install, run)
        result["switched"] = result["changed"] = _switch_or_restore_config(
            node, run, parameters, restarts, effects=False
        )
        result["started"] = parameters["start"] and result["switched"]
        return
    with locked(node.install, module, result):
        obey(node.install, run)
        try:
            result["switched"] = result["changed"] = _switch_or_restore_config(
                node, run, parameters, restarts, effects=True
            )
        except Refusal:
            marker = hold.read_marker(node.install)
            result["held"] = marker is not None and hold.is_intact(node.install, marker)
            raise
        result.update({"started": False, "proof": None, "proofs": [], WARNINGS: [*node.leftovers]})
        # A restore needs no permit for a node that it has not held, and leaves that as it is.
        is_left_alone = parameters["state"] != "timelock" and is_denied(parameters["handover"])
        if parameters["start"] and wants_start(node, parameters["state"]) and not is_left_alone:
            content = disk.read(node.install.path) or b""
            require_permit(parameters["handover"], run.guard, disk.sha256(content), OWN, STAGED)
            _start_and_await_service(node, parameters, began, result, restarts)
            with disk.cleaning_up(result[WARNINGS]):
                saved_environment.move_to_tmpfs(node)
            switching.note_served(node.install, run)
        elif parameters["state"] == "timelock":
            result["elapsed_at_proof"] = time.monotonic() - began
            result["proofs"] = [prove_configured(node, restarts)]
        elif not wants_start(node, parameters["state"]):
            with disk.cleaning_up(result[WARNINGS]):
                saved_environment.move_to_tmpfs(node)
        if restarts.pids:
            result["changed"] = True
            ended = "That process has ended, because it started while the node was held."
            result[WARNINGS].append(f"{restarts.found} {ended} {PAUSE_IT}")


def _switch_or_restore_config(
    node: LocalNode, run: Run, parameters: dict[str, Any], restarts: Restarts, effects: bool
) -> bool:
    if parameters["state"] == "timelock":
        return switch_in(node, run, effects, parameters["looked_at"], restarts, parameters["handover"])
    return put_back(node, run, effects, parameters["state"] == "kept", restarts, parameters["handover"])


def _start_and_await_service(
    node: LocalNode, parameters: dict[str, Any], began: float, result: dict[str, Any], restarts: Restarts
) -> None:
    endpoints = parameters["timelock_endpoints"] if parameters["state"] == "timelock" else []
    log_path = parameters["log_path"] or ""
    starting = Starting(
        node, endpoints, log_path, restarts, parameters["epoch"], parameters["was_healthy"], parameters["after_fence"]
    )
    is_down = starting.is_needed()
    if is_down or result["switched"]:
        starting.mark_logs()
    try:
        result["proof"], moment = starting.await_service(starting.start() if is_down else None)
    finally:
        result.update(started=starting.started, changed=result["changed"] or starting.started)
        result["rewritten"] = starting.rewritten
    if warning := starting.started and starting.other_user(result["proof"]):
        result[WARNINGS].append(warning)
    if starting.withheld:
        variables = f"its previous process's {', '.join(starting.withheld)}, which may be out of date"
        result[WARNINGS].append(f"{node.service.name} was started without {variables}. It serves: nothing to do.")
    for file in starting.rewritten:
        rewritten = f"has rewritten {file['path']}, with {REWRITE_ADJECTIVES[file['how']]} settings"
        result[WARNINGS].append(f"The start of {node.service.name} {rewritten}. Check what rewrites it.")
    result["elapsed_at_proof"] = moment - began
    result["proofs"] = [result["proof"]]


OPERATION = Operation(ARGUMENT_SPEC, node_online)
