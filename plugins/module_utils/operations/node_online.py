# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_online: a held node gets its next configuration, or its old one, and serves."""

from __future__ import annotations

import time

from ansible.module_utils.basic import AnsibleModule

from ..node import heritage
from ..node.epoch import Run, obey, require_current
from ..node.lock import node_lock
from ..node.module_base import Operation, effect_arguments, run_of
from ..node.node import Node
from ..node.online import Starting, prove_configured, put_back, require_handover, switch_in, wants_start
from ..node.rewriting import SETTINGS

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
    "log_path": {"type": "path"},
}


def node_online(module: AnsibleModule, result: dict) -> None:
    began = time.monotonic()
    parameters = module.params
    node, run = Node.from_parameters(parameters), run_of(parameters)
    if parameters["state"] == "timelock":
        require_handover(parameters["handover"], run)
    if module.check_mode:
        require_current(node.install, run)
        result["switched"] = result["changed"] = _change(node, run, parameters, effects=False)
        result["started"] = parameters["start"] and result["switched"]
        return
    with node_lock(node.install, run.run_id, parameters["lock_timeout"]):
        obey(node.install, run)
        result["switched"] = result["changed"] = _change(node, run, parameters, effects=True)
        result.update(started=False, proof=None, proofs=[])
        if parameters["start"] and wants_start(node, parameters["state"]):
            _start(node, module, began, result)
            heritage.forget(node)
        elif parameters["state"] == "timelock":
            result["elapsed_at_proof"] = time.monotonic() - began
            result["proofs"] = [prove_configured(node)]
        elif not wants_start(node, parameters["state"]):
            heritage.forget(node)


def _change(node: Node, run: Run, parameters: dict, effects: bool) -> bool:
    if parameters["state"] == "timelock":
        return switch_in(node, run, effects, parameters["looked_at"])
    return put_back(node, run, effects, parameters["state"] == "kept")


def _start(node: Node, module: AnsibleModule, began: float, result: dict) -> None:
    parameters = module.params
    endpoints = parameters["timelock_endpoints"] if parameters["state"] == "timelock" else []
    starting = Starting(node, endpoints, parameters["log_path"] or "")
    command = None
    if starting.is_needed():
        result.update(started=True, changed=True)
        command = starting.start()
    try:
        result["proof"], moment = starting.await_service(command)
    finally:
        result["rewritten"] = [one._asdict() for one in starting.rewritten]
    if warning := command and starting.other_user(result["proof"]):
        module.warn(warning)
    for one in starting.rewritten:
        module.warn(f"The start of {node.service.name} has rewritten {one.path}, with {SETTINGS[one.how]} settings.")
    result["elapsed_at_proof"] = moment - began
    result["proofs"] = [result["proof"]]


OPERATION = Operation(ARGUMENT_SPEC, node_online)
