# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An action that runs a module's operation in the controller's own process, which saves a process and its start."""

from __future__ import annotations

from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING, Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.common.validation import check_type_list

from ...module_utils.printable import printable
from ...module_utils.refusal import Refusal
from ...module_utils.route import VIA_KUBERNETES_VARIABLE, KubernetesDnsViewpoint, NetworkRoute, use_route
from ...module_utils.run.operation import Call, Caller, Result, attempt
from ..output.call_secrets import mask_secrets_in_result
from .journalled import TaskJournal
from .node_action import COLLECTION
from .reconnecting import ReconnectingAction
from .ssh_route import SshRoute
from .task_caller import JournalingOperationCaller

if TYPE_CHECKING:
    from .kubernetes_route import KubernetesRoute


class OperationAction(ReconnectingAction):
    """Base of the actions whose module has the same name and operation, and of handover_step.

    If the task is delegated to ``timelock_via``, the operation still runs here, and connects through that host. For any
    other host or user, the module itself runs, unless ``needs_the_delegate`` is False: an operation that reads only its
    arguments always runs here. What runs here also takes the route of ``timelock_via_kubernetes``.
    """

    operation: Any = None
    needs_the_delegate = True

    _into_cluster: KubernetesRoute | None = None
    """All calls of a task share it, since it takes a start of kubectl."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        self._task.args = mask_secrets_in_result(self._task.args)
        try:
            result.update(self.perform(task_vars))
        finally:
            if self._into_cluster:
                self._into_cluster.close()
        return result

    def perform(self, task_vars: dict) -> dict:
        """The result of the operation with the task's arguments."""
        return attempt(type(self).operation, self._task.args, self.caller(task_vars))

    def caller(self, task_vars: dict) -> Caller:
        """The caller for this task's operations."""
        check_mode = bool(self._task.check_mode)
        journal = TaskJournal.of(task_vars, self._templar.template, check_mode)
        return JournalingOperationCaller(check_mode, journal, partial(self._run_call, task_vars))

    def viewpoint(self, task_vars: dict) -> KubernetesDnsViewpoint:
        """From where the task sees the names of a cluster."""
        context, namespace, manager = (
            str(self._variable(task_vars, f"atlasdb_{name}") or "")
            for name in ("kubernetes_context", "kubernetes_namespace", "service_manager")
        )
        return KubernetesDnsViewpoint(context, namespace if manager == "kubernetes" else None)

    def _variable(self, task_vars: dict, name: str) -> Any:
        return task_vars.get(name) and self._templar.template(task_vars[name])

    def _run_call(self, task_vars: dict, call: Call) -> Result:
        if not (self.needs_the_delegate and self._is_elsewhere()):
            return self._run_here(task_vars, NetworkRoute(), call)
        via = self._variable(task_vars, "timelock_via")
        is_via = via and via == self._task.delegate_to
        return self._run_through(task_vars, via, call) if is_via else self._on_the_delegate(task_vars, call)

    def _run_here(self, task_vars: dict, route: NetworkRoute, call: Call) -> Result:
        """Run the operation in this process. ``route`` leads to whatever is not in the cluster."""
        if not self._into_cluster and (namespaces := self._variable(task_vars, VIA_KUBERNETES_VARIABLE)):
            # No other run pays for these imports.
            from .kubectl_proxy import check_websocket_library
            from .kubernetes_route import KubernetesRoute

            if refusal := check_websocket_library():
                return refusal.result()
            named = [str(one).strip() for one in check_type_list(namespaces)]
            self._into_cluster = KubernetesRoute(named, self.viewpoint(task_vars))
        with use_route(self._into_cluster.copy_with_non_cluster_route(route) if self._into_cluster else route):
            return call.run(bool(self._task.check_mode))

    def _is_elsewhere(self) -> bool:
        """Whether the task runs on another host or as another user.

        An inventory's ``ansible_become`` for all hosts applies to the controller too, and overrides ``become: false``.
        So a delegated task is judged by its own ``become``.
        """
        as_another = self._play_context.become and (self._task.become or not self._task.delegate_to)
        return self._connection.transport != "local" or bool(as_another)

    def _run_through(self, task_vars: dict, host: str, call: Call) -> dict:
        """Run the operation here, with its connections forwarded through the delegate ``host``."""
        if self._connection.transport != "ssh":
            found = f"timelock_via is {host}, which Ansible reaches by {self._connection.transport}, and not by ssh."
            return Refusal("inventory-vars-invalid", found, "Name a host that is reached by ssh.").result()
        with ExitStack() as stack:
            try:
                route = stack.enter_context(SshRoute(self._connection, host))
            except AnsibleError as error:
                found = f"The run cannot connect through the host {host}: {printable(str(error)).rstrip('.')}."
                do = "Make that host reachable (timelock_via names it)."
                return Refusal("node-lost", found, do).result()
            return self._run_here(task_vars, route, call)

    def _on_the_delegate(self, task_vars: dict, call: Call) -> dict:
        """Run the module on the delegate.

        An unreachable delegate becomes a refusal with an unknown outcome. Otherwise Ansible would drop the host that
        has to put the service back.
        """
        try:
            return self._execute_module(f"{COLLECTION}.{call.module}", call.arguments, task_vars=task_vars)
        except AnsibleConnectionFailure as error:
            where = self._task.delegate_to or task_vars["inventory_hostname"]
            found = f"The delegate host {where} does not answer: {printable(str(error)).rstrip('.')}."
            lost = Refusal("node-lost", found, "Make that host reachable (timelock_delegate names it).")
            return {**lost.result(), "fate_unknown": True}
