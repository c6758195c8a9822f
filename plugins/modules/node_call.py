#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_call
short_description: For the roles only. Do the work of one of the modules of a node
version_added: 0.3.0
description:
  - The collection's actions send this module to a node in place of M(atlasdb.timelock.node_info),
    M(atlasdb.timelock.node_stage), M(atlasdb.timelock.node_offline), M(atlasdb.timelock.node_online) and
    M(atlasdb.timelock.kvs_login_info). Ansible takes a third of a second to pack a module at its first use. So it packs
    one, and none while a service is down.
  - The other options, and the results, are those of O(module).
options:
  call_id:
    description:
      - A name that is the same when Ansible repeats the call after a lost connection. A repeated call waits for the
        earlier attempt, and reports its changes too.
    type: str
    version_added: 0.4.0
  module:
    description: The module whose work is done.
    type: str
    required: true
    choices: [node_info, node_stage, node_offline, node_online, kvs_login_info]
extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.attributes.no_diff]
attributes:
  check_mode:
    description: As O(module).
    support: full
  platform:
    description: As O(module).
    platforms: posix
    support: full
"""

EXAMPLES = r"""
- name: Inspect a node
  atlasdb.timelock.node_call:
    module: node_info
    path: /etc/orders/install.yml
    service_name: orders
    service: {manager: systemd, unit: orders}
  no_log: true
"""

RETURN = r""" # """

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.node.interpreter import speed_up_interpreter

NODE_MODULES = ("node_info", "node_stage", "node_offline", "node_online", "kvs_login_info")
ARGUMENT_SPEC: dict[str, dict[str, object]] = {
    "module": {"type": "str", "required": True, "choices": NODE_MODULES},
    "call_id": {"type": "str"},
}


class _UnknownOptionsError(Exception):
    """Raised if a task passes options that the module node_call does not declare. It carries the task's arguments."""


class _TaskArgumentReader(AnsibleModule):  # type: ignore[misc]  # Ansible has no types.
    """An AnsibleModule that only reads the task's arguments, and raises an exception instead of failing the task.

    The options of the named module end its check, before any of them is logged.
    """

    def fail_json(self, *args: object, **kwargs: object) -> None:
        raise _UnknownOptionsError(self.params)


def _read_module_name() -> object:
    """Return the name of the node module to run, from the task's option ``module``; None if it is not given."""
    try:
        return _TaskArgumentReader(ARGUMENT_SPEC, supports_check_mode=True).params["module"]
    except _UnknownOptionsError as error:
        return error.args[0].get("module")


def main() -> None:
    speed_up_interpreter()
    # Only what is needed is imported. Ansible finds what to pack by these statements.
    module = _read_module_name()
    if module == "kvs_login_info":
        from ..module_utils.node.postgres.login_check import run_login_module

        run_login_module(**ARGUMENT_SPEC)
        return
    from ..module_utils.node.module_base import run_operation

    if module == "node_info":
        from ..module_utils.operations.node_info import OPERATION
    elif module == "node_stage":
        from ..module_utils.operations.node_stage import OPERATION
    elif module == "node_offline":
        from ..module_utils.operations.node_offline import OPERATION
    elif module == "node_online":
        from ..module_utils.operations.node_online import OPERATION
    else:
        AnsibleModule(ARGUMENT_SPEC, supports_check_mode=True)  # refuses, and names the choices
        return
    run_operation(OPERATION, **ARGUMENT_SPEC)


if __name__ == "__main__":
    main()
