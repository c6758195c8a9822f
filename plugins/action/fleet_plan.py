# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module fleet_plan, in the controller's own process."""

from __future__ import annotations

import os
from collections.abc import Mapping

from ansible import context
from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ..module_utils.findings import NODE_REACH
from ..module_utils.operations.fleet_plan import fleet_plan, viewpoint_of
from ..module_utils.planning.checks.task_files import CLEANUP_OPTION
from ..module_utils.planning.checks.workflow_job import JOB_VARIABLE, check_awx_workflow_job
from ..module_utils.planning.grouping import group_by_key
from ..module_utils.planning.outputs.plan_lines import format_fleet_plan_table, format_hook_warnings
from ..module_utils.planning.plan_file import SavedPlan, get_saved_service_plan, parse_plan
from ..module_utils.planning.service_plan import PlanResult, ServicePlan, parse_service_plans
from ..module_utils.planning.waves import waves
from ..module_utils.printable import printable
from ..module_utils.proofs import boot_id
from ..module_utils.refusal import Refusal
from ..module_utils.route import KubernetesDnsViewpoint
from ..module_utils.run.operation import Call
from ..plugin_utils.actions.operation_action import OperationAction
from ..plugin_utils.ansible_insides.features import SIDE_BY_SIDE, describe_missing_private_apis
from ..plugin_utils.hooks.clean_up import refuse_unloadable_clean_up
from ..plugin_utils.hooks.task_files import has_all_variables
from ..plugin_utils.inventory.internal_variables import refuse_internal, refuse_left_in_the_inventory
from ..plugin_utils.inventory.misspelt_options import find_non_option_variables
from ..plugin_utils.inventory.option_types import convert_option
from ..plugin_utils.inventory.options import (
    OF_THE_PLAN,
    file_warnings,
    refuse_options,
    report_warnings,
    version_warnings,
)
from ..plugin_utils.inventory.service_names import annotate_nodes_with_services
from ..plugin_utils.inventory.task_variables import TaskVariables
from ..plugin_utils.inventory.unread_variables import UnreadVariables, find_team_folders
from ..plugin_utils.inventory.variable_origins import (
    EXTRA_VARS_ORIGIN,
    PLAY_VARS_ORIGIN,
    VariableOrigin,
    VariableOriginReader,
)
from ..plugin_utils.output.last_screen import save_warnings_for_exit

_HOST_GROUPS = ("atlasdb_services", "timelock_servers", "cassandra_nodes", "postgres_poolers")


class ActionModule(OperationAction):
    """See the module's documentation."""

    operation = fleet_plan

    def perform(self, task_vars: dict) -> dict:
        """The plan, refused if an internal variable is set."""
        try:
            refuse_options(task_vars, self._value_of, OF_THE_PLAN)
            if isinstance(kept := self._task.args.get("kept"), str):
                self._task.args = {**self._task.args, "kept": parse_plan(kept, "timelock_plan_file")}
        except Refusal as refusal:
            return refusal.result()
        given, warnings = self._look_at_inventory(task_vars)
        result = super().perform(task_vars)
        if "services" not in result:
            return result
        if task_vars.get("timelock_step") == "prepare":
            _warn_of_trials(self._task.args.get("kept") or {}, result["services"])
        # Play variables are exempt: the playbook sets some of a role's internal variables there.
        left = find_non_option_variables(
            [place for place in given if place.where not in (EXTRA_VARS_ORIGIN, PLAY_VARS_ORIGIN)]
        )
        refusals = refuse_internal(self._loader), refuse_left_in_the_inventory(left)
        job = self._value_of(task_vars[JOB_VARIABLE]) if JOB_VARIABLE in task_vars else None
        handed = None if self._task.check_mode else task_vars
        astray = check_awx_workflow_job(job, self._task.args.get("kept"), result["services"], handed)
        for refusal in filter(None, (*refusals, astray)):
            result = _refused(result, refusal)
        if self._is_plan_before_steps(task_vars):
            result = self._check_side_by_side(result, task_vars)
            result = self._check_clean_up(result, task_vars)
        warnings += [*version_warnings(given), *file_warnings(task_vars, self._value_of)]
        save_warnings_for_exit(warnings)
        warnings += report_warnings(task_vars, self._value_of)
        warnings += format_hook_warnings(self._task.args.get("nodes") or [], result["services"])
        return {**result, "table": [*format_fleet_plan_table(result, bool(self._task.args.get("way_out"))), *warnings]}

    def viewpoint(self, task_vars: dict) -> KubernetesDnsViewpoint:
        """That of the first workload, whichever host runs the task."""
        return viewpoint_of(self._task.args.get("nodes") or []) or super().viewpoint(task_vars)

    def _is_plan_before_steps(self, task_vars: dict) -> bool:
        """Return whether a run's steps are to follow this plan. The status and the last reading have none."""
        is_first_plan = "timelock_direction" in task_vars and "timelock_step" not in task_vars
        return is_first_plan and bool(self._value_of(task_vars.get("timelock_starts_nodes", True)))

    def _check_clean_up(self, plan: dict, task_vars: dict) -> dict:
        """Return the ``plan``, refused if the run would fail at its end because it cannot load its clean-up."""
        try:
            name = self._value_of(task_vars.get(CLEANUP_OPTION, ""))
        except AnsibleError:
            return plan  # The look at each node has refused a variable that cannot be read.
        refusal = refuse_unloadable_clean_up(str(name), self._loader) if name else None
        if refusal is None:
            return plan
        if has_all_variables(task_vars, self._task):
            return _refused(plan, refusal)
        # A later play of the team's may name another file, or find this one in its own folder.
        return {**plan, "table": [*plan["table"], f"Warning: {refusal.found} {refusal.do}"]}

    def _check_side_by_side(self, plan: dict, task_vars: dict) -> dict:
        """Return the ``plan``, refused if services are to move side by side and this ansible-core cannot do that.

        resume.yml and abort.yml go on in waves instead, since a service may be down.
        """
        moved = SIDE_BY_SIDE.find_missing_names()
        wanted = convert_option("timelock_side_by_side", self._value_of(task_vars.get("timelock_side_by_side")))
        if not moved or waves(plan["services"], 1, wanted, task_vars.get("ansible_forks"))["at_once"] == 1:
            return plan
        found = f"timelock_side_by_side cannot be used, since {describe_missing_private_apis(moved)}."
        if self._task.args.get("way_out"):
            warning = f"Warning: {found} The services move in waves. No action is needed."
            return {**plan, "in_waves": True, "table": [*plan["table"], warning]}
        refusal = Refusal("controller-requirements", found, "Add -e timelock_side_by_side=1.")
        return _refused({**plan, "in_waves": True}, refusal)

    def _look_at_inventory(self, task_vars: dict) -> tuple[list[VariableOrigin], list[str]]:
        """Add to each node the services that it is assigned to, and the safeguards that the run would not read.

        Return the places that set the nodes' variables, and the warnings on those that are not read.
        This is done for the whole fleet only: when a service is planned again at its turn, none of it has changed.
        """
        groups, nodes = task_vars.get("groups", {}), self._task.args.get("nodes") or []
        fleet = groups.get("atlasdb_services")
        if not fleet or [isinstance(node, Mapping) and node.get("name") for node in nodes] != fleet:
            return [], []
        places = VariableOriginReader(
            self._task.get_play(), self._loader, task_vars.get("ansible_inventory_sources", [])
        )
        variables = TaskVariables(task_vars["hostvars"], self._task)
        named = annotate_nodes_with_services(nodes, places, variables, self._templar)
        unread = self._find_unread_variables(task_vars, places, variables)
        safeguards = group_by_key((one.node, one) for one in unread.safeguards)
        for node in named:
            node["unread_safeguards"] = {
                one.option: {"found": one.found, "do": one.do} for one in safeguards.get(node["name"], ())
            }
        # A host outside the run whose service may be named in an unreadable file counts as one outside the inventory.
        named = [node for node in named if node["service"] or not variables.is_read_in_part(node["name"])]
        self._task.args = {**self._task.args, "nodes": named}
        return places.list_origins(*map(places.inventory.get_host, fleet)), unread.warnings

    def _find_unread_variables(
        self, task_vars: dict, places: VariableOriginReader, variables: TaskVariables
    ) -> UnreadVariables:
        """Return what the team has set in vain. Only the plans before a run's first step look for it."""
        groups, get_host = task_vars["groups"], places.inventory.get_host
        fleet = set(groups["atlasdb_services"])
        nodes = [get_host(name) for name in self._task.args.get("playing") or () if name in fleet]
        unread = UnreadVariables(nodes, places, variables)
        if not nodes or "timelock_step" in task_vars or self._task.args.get("own_run"):
            return unread
        team = find_team_folders(context.CLIARGS.get("args") or (), self._loader)
        # After a mere plan, a play of the team's may take the steps, and that one reads its own folder.
        may_be_read_later = bool(team.plays) and "timelock_applied_plan" not in task_vars
        for folder in dict.fromkeys(map(os.path.realpath, team.paths)):
            unread.check_folder(folder, may_be_read_later)
        for file, play in team.plays:
            unread.check_play(file, play)
        unread.check_spelling()
        unread.check_run_options()
        unread.check_unreadable_files([get_host(name) for group in _HOST_GROUPS for name in groups.get(group, ())])
        return unread

    def _value_of(self, value):
        return self._templar.template(value)

    def _on_the_delegate(self, task_vars: dict, call: Call) -> dict:
        """The plan, refused if it was made on another machine.

        An effect there would reject the nodes' proofs as too old or from another boot, with the services already down.
        """
        result = super()._on_the_delegate(task_vars, call)
        if "services" not in result or (result.get("boot_id") and result["boot_id"] == boot_id()):
            return result
        where = printable(str(self._task.delegate_to or task_vars["inventory_hostname"]))
        found = f"timelock_delegate names another machine, {where}. Only status.yml can run its checks there."
        return _refused(result, Refusal("delegate-elsewhere", found))


def _warn_of_trials(first: SavedPlan, services: Mapping[str, PlanResult]) -> None:
    """Only the ``first`` plan is printed, and no pod has tried TimeLock for that one."""
    for name, service in parse_service_plans(services).items():
        printed = ServicePlan.from_result(get_saved_service_plan(first, name)).notes
        for note in service.notes_as_findings:
            if note.concerns == NODE_REACH and note.found not in printed:
                Display().warning(printable(f"{name}: {note.found}"))


def _refused(result: dict, refusal: Refusal) -> dict:
    """The plan with a fleet-wide refusal added to its other refusals."""
    refused = refusal.result()
    reasons, refusals = [refused["msg"], *result["reasons"]], [refused, *result["refusals"]]
    return {**result, "refused": True, "reasons": reasons, "refusals": refusals}
