# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_stage, which writes a node's next configuration file beside the one in use."""

from __future__ import annotations

import base64
import binascii
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..node import staging
from ..node.files import disk, hold
from ..node.files.epoch import Run, obey, require_current
from ..node.module_base import Operation, effect_arguments, locked, run_of
from ..node.node import LocalNode
from ..node.staging import NewConfigFiles

ARGUMENT_SPEC = {
    **effect_arguments(),
    "content_b64": {"type": "str", "required": True, "no_log": True},
    "source_sha256": {"type": "str", "required": True},
    "runtime_content_b64": {"type": "str", "no_log": True},
    "runtime_source_sha256": {"type": "str"},
    "embedded": {"type": "bool", "default": False},
    "from_timelock": {"type": "bool", "default": False},
    "validate": {"type": "str", "no_log": True},
}


def node_stage(module: AnsibleModule, result: dict[str, Any]) -> None:
    """Write the node's next configuration files beside those in use, without activating them."""
    parameters = module.params
    try:
        content = base64.b64decode(parameters["content_b64"], validate=True)
        runtime = parameters["runtime_content_b64"]
        runtime_content = None if runtime is None else base64.b64decode(runtime, validate=True)
    except binascii.Error:
        module.fail_json(msg="content_b64 and runtime_content_b64 must be Base64.")
    node, run = LocalNode.from_parameters(parameters), run_of(parameters)
    if runtime_content is not None and node.runtime is None:
        module.fail_json(msg="runtime_content_b64 needs runtime_path, which must differ from path.")
    if module.check_mode:
        require_current(node.install, run)
        _stage_config_files(module, node, run, NewConfigFiles(content, runtime_content), result)
        return
    with locked(node.install, module, result):
        obey(node.install, run)
        _stage_config_files(module, node, run, NewConfigFiles(content, runtime_content), result)


def _stage_config_files(
    module: AnsibleModule, node: LocalNode, run: Run, new: NewConfigFiles, result: dict[str, Any]
) -> None:
    parameters, effects, (content, runtime_content) = module.params, not module.check_mode, new
    marker = hold.read_marker(node.install)
    runtime_sha256 = None if runtime_content is None else disk.sha256(runtime_content)
    flags = (parameters["embedded"], parameters["from_timelock"])
    metadata = staging.plan(node.install, run, content, parameters["source_sha256"], marker, runtime_sha256, *flags)
    todo = [(node.install, metadata, content)]
    if runtime_content is not None and node.runtime is not None:
        expected = parameters["runtime_source_sha256"]
        runtime_metadata = staging.plan(node.runtime, run, runtime_content, expected, None, None, *flags)
        todo.insert(0, (node.runtime, runtime_metadata, runtime_content))
    if effects and parameters["validate"]:
        from ..node.validation import validate_new_config  # A node compiles what it imports at each call.

        validate_new_config(node, marker, parameters["validate"], new)
    for file, file_metadata, data in todo:
        if not staging.is_staged(file, file_metadata, data):
            if effects:
                staging.stage(file, file_metadata, data)
            result["changed"] = True
    if not node.manager.has_barrier(node.install.marker):
        if effects:
            node.manager.install_barrier(node.install.marker)
        result["changed"] = True
    result["staged"] = metadata


OPERATION = Operation(ARGUMENT_SPEC, node_stage, required_together=[("runtime_content_b64", "runtime_source_sha256")])
