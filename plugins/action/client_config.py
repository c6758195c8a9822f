# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write a node's client configuration: computed here, put in place by one module on the node."""

from __future__ import annotations

import base64

from ..module_utils.client_config.node_facts import NodeConfig, diff_to_show, info_of
from ..module_utils.client_config.reading import TIMELOCK
from ..module_utils.node.files.disk import sha256
from ..module_utils.operations.client_config_info import CONFIG, TARGET
from ..module_utils.refusal import Refusal
from ..module_utils.run.operation import went_wrong
from ..plugin_utils.actions.journalled import Journalled
from ..plugin_utils.actions.node_action import NodeAction
from ..plugin_utils.hooks.rendering import Rendering

RUN = {
    "epoch": {"type": "int", "required": True},
    "run_id": {"type": "str", "required": True},
    "operator": {"type": "str", "required": True},
}

ARGUMENT_SPEC = {
    **TARGET,
    **CONFIG,
    **RUN,
    "state": {"type": "str", "required": True, "choices": ["timelock", "embedded", "held"]},
    "stage": {"type": "bool", "default": False},
    "rename_to": {"type": "str"},
    "new_list": {"type": "bool", "default": False},
    "anew": {"type": "bool", "default": False},
    "validate": {"type": "str"},
    "looked": {"type": "dict"},
    "handover": {"type": "dict"},
}


def _encoded(text: str | None) -> str | None:
    return None if text is None else base64.b64encode(text.encode("utf-8")).decode("ascii")


class ActionModule(Journalled, Rendering, NodeAction):
    """See the module's documentation."""

    argument_spec = ARGUMENT_SPEC

    def act(self, params: dict, task_vars: dict) -> dict:
        target = {key: params[key] for key in (*TARGET, *RUN)}
        if params["state"] == "held":
            return self.on_node("node_offline", {**target, "state": "held"}, task_vars)
        if params["state"] == "embedded" and not params["stage"]:
            return self.on_node("node_online", {**target, "state": "embedded", "start": False}, task_vars)
        if not params["stage"]:
            arguments = {**target, "state": "timelock", "start": False, "handover": params["handover"] or {}}
            return self.on_node("node_online", arguments, task_vars)
        return self._stage(params, target, task_vars)

    def _stage(self, params: dict, target: dict, task_vars: dict) -> dict:
        if params["looked"]:
            probe = info_of(params["looked"])
        else:
            probe = self.on_node("node_info", {key: params[key] for key in TARGET}, task_vars)
        if went_wrong(probe):
            return probe
        embedded = params["state"] == "embedded"
        namespace = params["rename_to"]
        rendering = {} if embedded or namespace or params["new_list"] else self.rendering(params, task_vars)
        node = NodeConfig(probe, {key: params[key] for key in CONFIG}, rendering.get("text"))
        if node.why_unwritable:
            raise node.why_unwritable
        before = node.read()
        anew = params["anew"] and node.can_be_made_anew
        new = node.anew() if anew else node.transformed(embedded, namespace, params["new_list"])
        # For a step of the roles, the plan has decided whether the run can be refused for these.
        if "timelock_step" not in task_vars and (effects := node.list_side_effects(new)):
            raise Refusal.from_data(effects[0])
        files, after = probe["files"], node.read(new)
        arguments = {
            **target,
            "embedded": embedded,
            "validate": params["validate"],
            "from_timelock": before.mode == TIMELOCK,
            "content_b64": _encoded(new.install_text),
            "source_sha256": probe["hold"]["sha256"] if node.held else files["install"]["sha256"],
        }
        if new.runtime_text is not None and new.runtime_text != node.runtime:
            arguments["runtime_content_b64"] = _encoded(new.runtime_text)
            arguments["runtime_source_sha256"] = files["runtime"]["sha256"]
        staged = self.on_node("node_stage", arguments, task_vars)
        if went_wrong(staged):
            return staged
        return {
            "changed": staged["changed"],
            "diff": {"prepared": diff_to_show(new.diff_redacted, probe)},
            "before": {"mode": before.mode, "namespace": before.namespace},
            "after": {"mode": "timelock" if after.mode == TIMELOCK else "embedded", "namespace": after.namespace},
            "sha256": sha256(new.install_text.encode("utf-8")),
        }
