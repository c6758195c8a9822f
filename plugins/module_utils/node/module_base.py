# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the node modules share: their options, their turn at the node, and how they return a result or a refusal."""

from __future__ import annotations

import contextlib
import importlib
import os
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule

from ..refusal import Refusal
from .files import disk
from .files.epoch import Run
from .files.lock import WARNINGS, NodeModuleCall, node_lock
from .files.names import Beside
from .managers.by_name import MANAGERS


class Operation(NamedTuple):
    """A node module: its options, and the work that fills in its result."""

    argument_spec: dict
    work: Callable[[AnsibleModule, dict], None]
    required_together: Sequence[Sequence[str]] = ()


def node_arguments() -> dict:
    """Options that identify the node."""
    return {
        "path": {"type": "path", "required": True},
        "runtime_path": {"type": "path"},
        "service_name": {"type": "str", "required": True},
        "service": {
            "type": "dict",
            "required": True,
            "options": {
                "manager": {"type": "str", "required": True, "choices": list(MANAGERS)},
                "unit": {"type": "str", "required": True},
                "start_command": {"type": "str"},
                "stop_command": {"type": "str"},
                "pid_file": {"type": "path"},
                "manager_user": {"type": "str"},
                "manager_command": {"type": "str"},
                "ports": {"type": "list", "elements": "int", "default": []},
                "health_url": {"type": "str", "default": ""},
                "health_ca_path": {"type": "path"},
                "health_timeout": {"type": "float", "default": 5},
                "health_secrets_b64": {"type": "str", "no_log": True},
                "stop_timeout": {"type": "int", "default": 120},
                "start_timeout": {"type": "int", "default": 300},
                "stop_kill": {"type": "bool", "default": False},
                "atlasdb_version": {"type": "str"},
            },
            "required_if": [["manager", "command", ["start_command", "stop_command", "pid_file"]]],
        },
    }


def effect_arguments() -> dict:
    """Options of the modules that change a node."""
    return {
        **node_arguments(),
        "epoch": {"type": "int", "required": True},
        "run_id": {"type": "str", "required": True},
        "operator": {"type": "str", "required": True},
        "lock_timeout": {"type": "int", "default": 60},
    }


def run_of(parameters: dict) -> Run:
    """The run that acts."""
    named = {"playbook": parameters["playbook"]} if "playbook" in parameters else {}
    return Run(parameters["service_name"], parameters["epoch"], parameters["run_id"], parameters["operator"], **named)


@contextlib.contextmanager
def locked(beside: Beside, module: AnsibleModule, result: dict) -> Iterator[bool]:
    """Do the block under the node's lock, and give the warnings that it has put into ``result``.

    With the option ``wait: false`` the module returns as soon as it has the lock, and the block runs in the background.
    Yields as ``node_lock`` does.
    """
    parameters, pid = module.params, os.getpid()
    work = " ".join(str(parameters.get(name)) for name in ("epoch", "state", "start"))
    detach = None if parameters.get("wait", True) else partial(_detach, module)
    run_id, epoch = parameters["run_id"], parameters["epoch"]
    call = NodeModuleCall(run_id, parameters["lock_timeout"], parameters.get("call_id"), work, detach, epoch)
    try:
        with node_lock(beside, call, result) as is_done:
            yield is_done
    finally:
        if os.getpid() != pid:
            os._exit(0)
        for warning in result.pop(WARNINGS, []):
            module.warn(warning)


def _detach(module: AnsibleModule) -> None:
    """Exit the module, and return in a process that has its lock, and outlives the connection."""
    # The probe imports this when it first asks a started node. By then Ansible has deleted the module's code.
    if module.params["state"] not in ("offline", "held", "proved"):
        importlib.import_module(".processes.health", __package__)
    if os.fork():
        module.exit_json(changed=False, under_way=True)
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in (0, 1, 2):
        os.dup2(null, descriptor)


def run_operation(operation: Operation, **more_options: dict) -> None:
    """Check the module's arguments, do its work, and exit."""
    options = {**operation.argument_spec, **more_options}
    module = AnsibleModule(options, required_together=operation.required_together, supports_check_mode=True)
    if {"@", "?"} & set(url := module.params["service"]["health_url"] or ""):  # its login or query may be secret
        module.no_log_values.add(url)
    run_module(module, partial(operation.work, module))


def run_module(module: AnsibleModule, work: Callable[[dict], None]) -> None:
    """Exit the module with the result that ``work`` fills in. A refusal also reports the work done before it."""
    result = {"changed": False}
    try:
        work(result)
    except Refusal as refusal:
        module.fail_json(**{**refusal.result(), **result})
    except OSError as error:
        module.fail_json(**{**disk.not_writable(str(error.filename), error).result(), **result})
    module.exit_json(**result)
