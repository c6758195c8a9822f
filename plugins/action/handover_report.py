# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write a run's report as JSON and as a page, always on the controller."""

from __future__ import annotations

from ansible.plugins.action import ActionBase

from ..module_utils.planning.checks.workflow_job import JOB_VARIABLE, build_job_success_artifact
from ..module_utils.report.handover_report import ARGUMENT_SPEC, RULES, file_of, patches_of, summary, with_earlier
from ..module_utils.report.patches import leave_patches
from ..plugin_utils.output.last_screen import save_verdict_for_exit
from ..plugin_utils.output.run_reports import build_report, write_killed_runs_reports, write_report


class ActionModule(ActionBase):
    """See the module's documentation."""

    def run(self, tmp=None, task_vars=None):
        result = {**super().run(tmp, task_vars), "changed": False}
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC, **RULES)
        own = params["plan"] is not None
        if own:
            result.update(path=file_of(params, "json"), page=file_of(params, "html"))
            # An automation controller keeps these stats, while this machine's files vanish when the job ends.
            data = self._for_later_jobs(params, task_vars or {})
            result["ansible_stats"] = {"data": data, "per_host": False, "aggregate": False}
        screen = params["verdict"].get("last_screen", []) if own else []
        try:
            if own:
                save_verdict_for_exit(screen)
                told = summary(build_report(params) if self._task.check_mode else write_report(params))
                save_verdict_for_exit(screen and [f"The report of this run: {result['page']}", *screen])
                data["timelock_run"] = with_earlier(told, (task_vars or {}).get("timelock_run"))
                result["summary"] = told
            result["killed"] = [] if self._task.check_mode else write_killed_runs_reports(params["directory"])
        except OSError as error:
            result.update(failed=True, msg=f"{error.filename or params['directory']}: {error.strerror}")
        if own:
            # Configuration management must stay paused whatever has become of the report.
            result["patch_lines"] = [] if self._task.check_mode else self._leave_patches(params, task_vars)
            result["patches"] = patches_of(params)
        return result

    def _leave_patches(self, params: dict, task_vars: dict) -> list[str]:
        """Write the patches from the last snapshot of each node, and return the lines that name them."""
        hostvars = task_vars["hostvars"]

        def get_snapshot(node: str) -> dict:
            return hostvars.raw_get(node).get("atlasdb_look", {}) if node in hostvars else {}

        return leave_patches(params["directory"], params["plan"], get_snapshot)

    def _for_later_jobs(self, params: dict, task_vars: dict) -> dict:
        failed = params["plan"].get("refused") or params["verdict"].get("not_migrated")
        return {} if failed else build_job_success_artifact(self._templar.template(task_vars.get(JOB_VARIABLE)))
