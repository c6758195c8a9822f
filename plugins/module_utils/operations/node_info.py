# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_info, which reads a node's configuration, process and health, and changes nothing."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..node.info import look, resolve_as_service
from ..node.module_base import Operation, node_arguments
from ..node.node import LocalNode
from ..node.processes.health import leads

ARGUMENT_SPEC = {
    **node_arguments(),
    "library_paths": {"type": "list", "elements": "path", "default": []},
    "required_files": {"type": "list", "elements": "path", "default": []},
    "log_path": {"type": "path"},
    "local_server": {"type": "str"},
    "timelock_endpoints": {"type": "list", "elements": "str", "default": []},
    "timelock": {
        "type": "dict",
        "options": {
            "servers": {"type": "list", "elements": "str", "required": True},
            "ssl_json": {"type": "str", "required": True, "no_log": True},
            "connect": {"type": "bool", "default": True},
        },
    },
}


def node_info(module: AnsibleModule, result: dict[str, Any]) -> None:
    """Inspect the node's configuration files, process and health, and write the findings into ``result``."""
    parameters = module.params
    node = LocalNode.from_parameters(parameters)
    files = parameters["library_paths"], parameters["required_files"]
    result.update(look(node, *files, parameters["timelock"], parameters["log_path"] or ""))
    if parameters["local_server"]:
        result["leads"] = leads(parameters["local_server"], node.service.health_timeout)
    if parameters["timelock_endpoints"]:
        result["timelock_addresses"] = resolve_as_service(node, parameters["timelock_endpoints"])


OPERATION = Operation(ARGUMENT_SPEC, node_info)
