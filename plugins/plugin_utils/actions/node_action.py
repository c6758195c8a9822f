# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An action that runs modules on the node, and adds what only the controller knows."""

from __future__ import annotations

import hashlib
import inspect
import os
import re
import secrets
import subprocess
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from ansible import constants

from ...module_utils.node import interpreter
from ...module_utils.node.commands.program import ProgramResult
from ...module_utils.node.files.disk import FREE_SPACE
from ...module_utils.refusal import Refusal
from ...modules.node_call import NODE_MODULES
from ..kubernetes_binding import (
    build_kubeconfig_option,
    find_pinned_workload_uid,
    pin_kubectl_context,
    pin_workload_uid,
)
from .reconnecting import ReconnectingAction

COLLECTION = "atlasdb.timelock"
_NO_ROOM_FOR_MODULE = re.compile(r"No space left on device|Disk quota exceeded|No usable temporary directory")
_NO_PREFERENCES = {"KUBERC": "off", "KUBECTL_KUBERC": "false"}
"""A kuberc changes the defaults of kubectl's options, so that a call may end with 0 and have done nothing."""
_MAIN = b'\nif __name__ == "__main__":\n'
"""Where the script begins to act that Ansible wraps around a module. A script without this line is left as it is."""
_PRELUDE = b"\nexec(%a, {})" % f"{inspect.getsource(interpreter)}\n{interpreter.speed_up_interpreter.__name__}()"


class CallsNode(ReconnectingAction):
    """Base of the actions that have a module's work done for a node."""

    def run(self, tmp: str | None = None, task_vars: dict | None = None) -> dict:
        result = super().run(tmp, task_vars)
        self._connection.exec_command = partial(_execute_with_prelude, self._connection.exec_command)
        return result

    def result_of(self, module: str, arguments: dict, task_vars: dict) -> dict:
        """The result of the collection's ``module`` on the host. For a workload the controller does that work."""
        if module in NODE_MODULES and is_workload(arguments):
            return call_workload(module, arguments, self._task.check_mode)
        result = self._execute_module(**call_of(module, arguments), task_vars=task_vars)
        printed = f"{result.get('module_stderr')} {result.get('module_stdout')}"
        if result.get("failed") and (full := _NO_ROOM_FOR_MODULE.search(printed)):
            found = f"Ansible cannot unpack its module in the host's temporary folder (TMPDIR, or /tmp): {full[0]}."
            return {**result, **Refusal("config-not-writable", found, FREE_SPACE).result()}
        return result


def _execute_with_prelude(execute: Callable, cmd: str, in_data: bytes | None = None, *more: Any, **named: Any) -> tuple:
    """Run a command. A module that is piped to it speeds up its interpreter before it imports Ansible's own code."""
    piped = in_data.replace(_MAIN, _PRELUDE + _MAIN, 1) if isinstance(in_data, bytes) else in_data
    return execute(cmd, piped, *more, **named)


class NodeAction(CallsNode):
    """Base of the actions that work on a node. It validates arguments, and turns refusals into failed results."""

    argument_spec: dict = {}

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(self.argument_spec)
        try:
            result.update(self.act(params, task_vars))
        except Refusal as refusal:
            result.update(refusal.result())
        return result

    def act(self, params: dict, task_vars: dict) -> dict:
        """Do the action's work. Return its result, or the node module's result if that failed."""
        raise NotImplementedError

    def on_node(self, module: str, arguments: dict, task_vars: dict) -> dict:
        """The result of the collection's ``module`` on the node; arguments that are None are left out."""
        given = {key: value for key, value in arguments.items() if value is not None}
        return self.result_of(module, given, task_vars)


def is_workload(arguments: Mapping) -> bool:
    """Whether the ``arguments`` of a node's module are for a workload of Kubernetes."""
    service = arguments.get("service")
    return isinstance(service, Mapping) and service.get("manager") == "kubernetes"


def call_workload(module: str, arguments: Mapping, check_mode: bool) -> dict:
    """Return the result of a node's ``module`` for the workload to which the run is bound."""
    from ...module_utils.operations.on_kubernetes import run_module_on_workload  # no host pays for this

    service = arguments["service"]
    try:
        context = pin_kubectl_context(str(service.get("context") or ""), run_on_controller)
    except Refusal as refusal:
        return {**refusal.result(), "changed": False}

    def run_kubectl(command: list[str], standard_input: str, seconds: float) -> ProgramResult:
        kubeconfig = build_kubeconfig_option(context, run_on_controller)
        return run_on_controller([command[0], *kubeconfig, *command[1:]], standard_input, seconds)

    namespace = service.get("namespace") or context.namespace
    key = f"{context.name}/{namespace}/{service.get('unit')}"
    bound = {**service, "context": context.name, "namespace": namespace, "uid": find_pinned_workload_uid(key)}
    digest = hashlib.sha256(str(arguments.get("service_name")).encode()).hexdigest()
    bound["lock_path"] = os.path.join(constants.DEFAULT_LOCAL_TMP, f"workloads-{digest}")
    bound["kubeconfig"] = os.environ.get("KUBECONFIG", "")
    result = run_module_on_workload(module, {**arguments, "service": bound}, check_mode, run_kubectl)
    if "workload" in result:
        pin_workload_uid(key, result["workload"]["uid"])
    return result


def run_on_controller(command: list[str], standard_input: str, seconds: float) -> ProgramResult:
    """Run ``command`` in the operator's folder and environment. Raises TimeoutError, or OSError if it cannot be run."""
    try:
        ended = subprocess.run(
            command, input=standard_input, capture_output=True, encoding="utf-8", errors="replace", timeout=seconds,
            check=False, env={**os.environ, **_NO_PREFERENCES},
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        raise TimeoutError from None
    return ProgramResult(ended.returncode, ended.stdout, ended.stderr)


def call_of(module: str, arguments: dict) -> dict:
    """What to send to a host so that it does the work of the collection's ``module``, for ``_execute_module``."""
    if module in NODE_MODULES:
        module, arguments = "node_call", {**arguments, "module": module, "call_id": secrets.token_hex(8)}
    return {"module_name": f"{COLLECTION}.{module}", "module_args": arguments}
