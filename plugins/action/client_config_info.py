# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a node's client configuration: one module fetches it, and the controller parses it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import cast

from ..module_utils.client_config.node_facts import NodeConfig, describe
from ..module_utils.client_config.reading import TIMELOCK
from ..module_utils.client_config.transform import SSL_OPTIONS
from ..module_utils.findings import NOTE, UNCHECKED, Finding
from ..module_utils.operations.client_config_info import ARGUMENT_SPEC, CONFIG, TARGET, TIMELOCK_BLOCK
from ..module_utils.operations.kvs_login_info import check_login_from_node
from ..module_utils.operations.start_trial import NodeCalls, try_starts
from ..module_utils.planning.checks.client_migration import AUTOMATED
from ..module_utils.planning.reachability_request import build_default_reachability_request, get_or_retest_reachability
from ..module_utils.planning.timelock_use import list_endpoints_to_resolve
from ..module_utils.printable import key_name
from ..module_utils.proofs import stamp_now
from ..module_utils.refusal import Refusal
from ..module_utils.route import VIA_KUBERNETES_VARIABLE
from ..module_utils.run.operation import went_wrong
from ..module_utils.snapshot import NodeInfo, NodeSnapshot, RenderedTemplate
from ..module_utils.typed_values import to_numbers
from ..plugin_utils.actions.login_attempts import try_login_sparingly
from ..plugin_utils.actions.node_action import NodeAction, call_workload, is_workload
from ..plugin_utils.actions.preload import note_cassandra_in_use, preload_plugins
from ..plugin_utils.ansible_insides.features import describe_missing_private_apis
from ..plugin_utils.hooks.rendering import Rendering
from ..plugin_utils.hooks.task_files import HOOK_PAIR, find_moved_names, has_all_variables, runs_hooks, try_task_files
from ..plugin_utils.inventory.options import refuse_options
from ..plugin_utils.kubernetes_binding import start_pinning_for_new_run

preload_plugins("filter.fleet")

_AFTER_THE_PLAN = ("timelock_step", "timelock_to_read")


def _absolute_files(timelock: dict | None) -> list:
    """The files on the node that the new configuration will name; a relative path is the service's own affair."""
    ssl = timelock["ssl"] if timelock else {}
    paths = [ssl.get(key) for option, key in SSL_OPTIONS.items() if option.endswith("_path")]
    return [path for path in paths if path and path.startswith("/")]


def _require_known_options(timelock: object) -> None:
    """Refuse misspelt SSL options, which argument validation would not report under the inventory's name."""
    given = timelock.get("ssl") if isinstance(timelock, dict) else None
    known = TIMELOCK_BLOCK["options"]["ssl"]["options"]
    names = f"Correct it. The allowed keys are {', '.join(known)}. Each needs a colon and a space before its value."
    if given is not None and not isinstance(given, dict):
        raise Refusal("config-tls-missing", "timelock_client_ssl is not a dictionary.", names)
    unknown = [key_name(key) for key in given or {} if key not in known]
    if unknown:
        found = f"timelock_client_ssl has {', '.join(unknown)}, which AtlasDB does not know."
        raise Refusal("config-tls-missing", found, names)


def _require_login(new_login: object) -> None:
    """Refuse a fence login with the wrong keys, without showing its values."""
    if new_login is not None and not (isinstance(new_login, dict) and {*new_login} == {"username", "password"}):
        found = "atlasdb_kvs_new_login must have the keys username and password, and no others."
        raise Refusal("fence-login", found)


def _is_first_look(task_vars: dict) -> bool:
    """Whether a playbook reads the node for its plan, and neither in a step nor for its verdict."""
    return "timelock_direction" in task_vars and not any(name in task_vars for name in _AFTER_THE_PLAN)


def _find_change(params: dict, look: NodeSnapshot, probe: NodeInfo, rendered: str | None) -> dict | None:
    """Return the files that a run would give a workload that serves; None if it gives none."""
    if not probe["workload"]["ready"]:
        return None
    from_timelock = look["config"]["shared"]["mode"] == TIMELOCK
    new_list = bool(params["new_list"] and from_timelock)
    if not (look["planned"]["changed"] or new_list):
        return None
    node = NodeConfig(probe, {key: params[key] for key in CONFIG}, rendered)
    try:
        new = node.transformed(params["reverse"], params["rename_to"], new_list)
    except Refusal:  # The plan or the staging says why there is no new list.
        return None
    install, runtime = new.install_text.encode(), new.runtime_text.encode() if "runtime" in new.changed_files else None
    change = {"install": install, "runtime": runtime, "embedded": params["reverse"], "from_timelock": from_timelock}
    return change if new.changed_files else None


def _leaves_namespace(params: dict) -> bool:
    """Whether the look is for a rollback or a rename, which use neither the template nor the fence's login."""
    return bool(params["reverse"] or params["rename_to"])


def _add_further_answers(
    look: NodeSnapshot, asks_leader: bool, servers: list[str], ask_node: Callable[..., NodeInfo]
) -> None:
    """Add to the ``look`` what the node can be asked only now that its configuration is known."""
    local_server = (look["config"] or {}).get("local_server")
    if asks_leader and local_server:
        look["probe"]["leads"] = bool(ask_node(local_server=local_server).get("leads"))
    if endpoints := list_endpoints_to_resolve(look, servers):
        look["probe"]["timelock_addresses"] = ask_node(timelock_endpoints=endpoints).get("timelock_addresses", [])


def _build_file_finder(
    first_paths: list[str], first_answer: NodeInfo, ask_node: Callable[..., NodeInfo]
) -> Callable[[list[str]], NodeInfo]:
    """Return a function that looks for files on the node, and makes no call for those that an earlier one has found."""
    answers = [(first_paths, first_answer)]

    def find_files(paths: list[str]) -> NodeInfo:
        for asked, answer in answers:
            were_all_found = answer.get("missing_files") == [] and answer.get("unreadable_files") == []
            if were_all_found and set(paths) <= set(asked):
                return answer
        answer = ask_node(required_files=paths)
        answers.append((paths, answer))
        return answer

    return find_files


class ActionModule(Rendering, NodeAction):
    """See the module's documentation."""

    argument_spec = ARGUMENT_SPEC

    def run(self, tmp=None, task_vars=None):
        try:
            _require_known_options(self._task.args.get("timelock"))
            _require_login(self._task.args.get("new_login"))
            refuse_options(task_vars, self._templar.template)
            hooks, moved = [], []
            if runs_hooks(task_vars, self._templar):
                hooks = try_task_files(task_vars, self._templar, self._task, self._loader)
                moved = find_moved_names(task_vars, self._templar)
        except Refusal as refusal:
            return refusal.result()
        if _is_first_look(task_vars) and (is_workload(self._task.args) or task_vars.get(VIA_KUBERNETES_VARIABLE)):
            start_pinning_for_new_run(
                task_vars["hostvars"].raw_get("localhost").get("timelock_plan", {}).get("run_id", "")
            )
        hooked = bool(self._templar.template(task_vars.get("atlasdb_before_stop_tasks", "")))
        look = cast("NodeSnapshot", {"taken": stamp_now(), **super().run(tmp, task_vars)})
        faults = [finding for finding in hooks if finding.is_refusal]
        warnings = [finding for finding in hooks if finding.kind is NOTE]
        are_sure = faults and has_all_variables(task_vars, self._task)
        if are_sure:  # Only the plan knows whether the run can wait for a better pair of hooks.
            look["hook_pair_faults"] = [finding.found for finding in faults if finding.concerns == HOOK_PAIR]
            faults = [finding for finding in faults if finding.concerns != HOOK_PAIR]
        look["hook_faults"] = [finding.found for finding in faults] if are_sure else []
        if look["hook_faults"] and self._would_stop(look, task_vars):
            failing = [one.copy_with(found=f"A hook would fail: {one.found}.").as_data() for one in faults]
            look["problems"] = [*look["problems"], *failing]
        else:
            warnings = faults + warnings
        look["unseen_tasks"] = [finding.found for finding in hooks if finding.kind is UNCHECKED]
        hook_warnings = [finding.found for finding in warnings]
        if moved and self._would_stop(look, task_vars) and not self._is_resume_or_abort(task_vars):
            found = f"{describe_missing_private_apis(moved)}. A failing hook could end the run with nodes down."
            refusal = Refusal("controller-requirements", found, "Install an earlier release of ansible-core.")
            look["problems"] = [*look["problems"], refusal.as_data()]
        elif moved:
            do = "To avoid that, install an earlier release of ansible-core"
            hook_warnings.append(f"{describe_missing_private_apis(moved)}, so its failure could end the run. {do}")
        return {**look, "hook_warnings": hook_warnings, "has_stop_hook": hooked}

    def _is_refused(self, findings: list, task_vars: dict) -> bool:
        """Whether further trials are idle. A refusal that the operator has lifted spares none."""
        refusals = [one for one in map(Finding.from_data, findings) if one.is_refusal]
        if refusals and all(one.predicts_start for one in refusals):
            return not self._templar.template(task_vars.get("timelock_accept_start_risk", ""))
        return bool(refusals)

    def _is_resume_or_abort(self, task_vars: dict) -> bool:
        return self._templar.template(task_vars.get("timelock_direction")) in ("resume", "abort")

    def _would_stop(self, look: NodeSnapshot, task_vars: dict) -> bool:
        """Whether the run would begin an outage of the node. A faulty hook must not keep a service down."""
        if not look.get("config") or task_vars.get("timelock_is_rolling_back"):
            return False
        moves = look["planned"]["changed"] or self._task.args.get("new_list")
        return bool(moves and look["probe"]["process"]["pids"])

    def _ask_cluster(self, params: dict, change: dict) -> list:
        """Return what dry runs in a workload's cluster find against the ``change``."""
        target = {key: params[key] for key in TARGET if params[key] is not None}
        answer = call_workload("dry_run", {**target, "change": change}, self._task.check_mode)
        if went_wrong(answer):
            return [Refusal.from_data(answer).as_stop_check_entry()]
        return answer["objections"]

    def act(self, params: dict, task_vars: dict) -> NodeSnapshot:
        """Read the node and its configuration, and then try what the run would need of it."""
        target = {key: params[key] for key in (*TARGET, "library_paths", "log_path")}
        target["required_files"] = _absolute_files(params["timelock"])

        def ask_node(**question: object) -> NodeInfo:
            return self.on_node("node_info", {**target, **question}, task_vars)

        def try_login(asked: dict) -> dict:
            call = partial(self.on_node, "kvs_login_info", asked, task_vars)
            return try_login_sparingly(asked, call) if _is_first_look(task_vars) else call()

        probe = ask_node(timelock=build_default_reachability_request(params))
        if went_wrong(probe):
            return probe

        look, rendered = self._read_configuration(params, probe, task_vars)
        if look["kvs"] and look["kvs"]["type"] == "cassandra":
            note_cassandra_in_use()
        servers = params["timelock"]["servers"] if params["timelock"] else []
        _add_further_answers(look, params["ask_leader"], servers, ask_node)

        # A node that is refused anyway is spared the trials.
        config = {key: params[key] for key in CONFIG}
        is_refused = self._is_refused(look["problems"], task_vars)
        if is_workload(params) and not is_refused:
            self._add_dry_runs(params, look, probe, rendered, task_vars)

        is_sound = not is_refused and not probe["hold"]
        if params["reach"] and is_sound and _is_first_look(task_vars) and self._would_stop(look, task_vars):
            calls = NodeCalls(try_login, _build_file_finder(target["required_files"], probe, ask_node))
            node = NodeConfig(probe, config, rendered)
            look["start_trials"], look["content"]["logins"] = try_starts(look, node, params, calls)

        if params["reach"] and _is_first_look(task_vars) and not (is_workload(params) or _leaves_namespace(params)):
            look["unreadable_client_log"] = self._find_unreadable_client_log(task_vars)

        reach = None
        if not is_refused:
            reach = get_or_retest_reachability(
                params, config, look, rendered, lambda question: ask_node(timelock=question).get("reach")
            )
        new_login = None if _leaves_namespace(params) else params["new_login"]
        return {
            "changed": False,
            "ports": to_numbers(params["service"].get("ports") or []),
            "unit": params["service"].get("unit") or "",
            "servers": servers,
            "reach": reach,
            "login_tried": check_login_from_node(look, new_login, try_login),
            **look,
        }

    def _find_unreadable_client_log(self, task_vars: dict) -> str:
        """Return timelock_client_log if an automated migration could not read that file on the node, and else ""."""
        if self._templar.template(task_vars.get("timelock_migration")) != AUTOMATED:
            return ""
        if not (path := self._templar.template(task_vars.get("timelock_client_log"))):
            return ""
        # The step reads the log on the host and as Ansible's user, whereas node_info sees files as the service does.
        asked = {"path": path, "follow": True, "get_checksum": False, "get_mime": False, "get_attributes": False}
        file = self._execute_module("ansible.legacy.stat", asked, task_vars=task_vars).get("stat", {})
        return "" if file.get("isreg") and file.get("readable") else str(path)

    def _read_configuration(self, params: dict, probe: NodeInfo, task_vars: dict) -> tuple[NodeSnapshot, str | None]:
        """Return what the node's files say and would become, and the text that its template gives, if it has one."""
        rendering = RenderedTemplate()
        unrendered = []
        if not _leaves_namespace(params):
            try:
                rendering = self.rendering(params, task_vars)
            except Refusal as refusal:  # The status still says how the node is.
                unrendered = [refusal.as_data()]

        rendered = rendering.get("text")
        look = describe(probe, {key: params[key] for key in (*CONFIG, "reverse", "rename_to", "new_list")}, rendered)
        look["content"]["rendering"] = rendering
        look["problems"] = [*unrendered, *look["problems"]]
        return look, rendered

    def _add_dry_runs(
        self, params: dict, look: NodeSnapshot, probe: NodeInfo, rendered: str | None, task_vars: dict
    ) -> None:
        """Add to a workload's ``look`` what its cluster has against the change that a run would make."""
        if self._is_refused(probe["objections"], task_vars):
            return
        if change := _find_change(params, look, probe, rendered):
            look["probe"]["objections"] = [*probe["objections"], *self._ask_cluster(params, change)]
