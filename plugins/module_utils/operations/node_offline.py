# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_offline, which holds a node against restarts, stops it, and proves that it has exited."""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..addresses import Endpoints
from ..node.files.epoch import MIGRATE, REHEARSE, RENAME, REPAIR, REVERSE, SERVER_LIST, obey, require_current
from ..node.files.lock import WARNINGS
from ..node.module_base import Operation, effect_arguments, locked, run_of
from ..node.moved_link import check_release_link_not_moved
from ..node.node import LocalNode
from ..node.offline import PAUSE_IT, Restarts, go_offline, prove, recall, would_change
from ..snapshot import ProcessOrPod

ARGUMENT_SPEC = {
    **effect_arguments(),
    "state": {"type": "str", "choices": ["offline", "proved", "held", "tried"], "default": "offline"},
    "wait": {"type": "bool", "default": True},
    "kvs_ports": {"type": "list", "elements": "int", "default": []},
    "kvs_addresses": {"type": "list", "elements": "str", "default": []},
    "planned": {"type": "list", "elements": "dict", "default": []},
    "atlasdb_version": {"type": "dict"},
    "playbook": {
        "type": "str",
        "choices": [MIGRATE, REVERSE, RENAME, REPAIR, SERVER_LIST, REHEARSE],
        "default": MIGRATE,
    },
}


def node_offline(module: AnsibleModule, result: dict[str, Any]) -> None:
    """Hold the node against restarts, stop it, and write the proofs that it has exited into ``result``.

    The option ``state`` can ask for less: only the hold, only the proofs, or a test that the hold blocks a start.
    """
    began = time.monotonic()
    parameters = module.params
    store = None
    if parameters["kvs_ports"]:
        try:
            store = Endpoints(parameters["kvs_addresses"], parameters["kvs_ports"])
        except ValueError as error:
            module.fail_json(msg=str(error))
    result["noticed"] = []
    node, run, state = LocalNode.from_parameters(parameters), run_of(parameters), parameters["state"]
    stop = state == "offline"
    planned = [ProcessOrPod(pid=process.get("pid"), start=process.get("start")) for process in parameters["planned"]]
    if moved := check_release_link_not_moved(node, run.run_id, is_staged_enough=True):
        raise moved
    if module.check_mode:
        require_current(node.install, run)
        result["changed"] = state == "tried" or (state != "proved" and would_change(node, run, stop, planned))
        return
    if state == "tried":
        # A stop would compile all that starts a node. And in the background the module's code is deleted already.
        from ..node.hold_check import verify_hold_blocks_start
    with locked(node.install, module, result) as is_done:
        obey(node.install, run, holds=state in ("offline", "held"))
        restarts = Restarts(node)
        if state in ("proved", "tried"):
            recall(node, result)
        else:
            go_offline(node, run, result, stop, planned, parameters["atlasdb_version"], restarts)
        if state == "tried" and not is_done:
            result["changed"] = True
            verify_hold_blocks_start(node)
        if state == "held":
            return
        elapsed = time.monotonic() - began
        result["proofs"] = prove(node, store, None if state == "proved" else restarts)
        result["elapsed_at_proof"] = elapsed
        if restarts.pids:
            result["changed"] = True
            result["noticed"].append(restarts.found)
            result[WARNINGS] = [f"{restarts.found} That process has ended, and the node is held. {PAUSE_IT}"]


OPERATION = Operation(ARGUMENT_SPEC, node_offline)
