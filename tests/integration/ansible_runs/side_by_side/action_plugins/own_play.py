# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs any tasks for its host as service_play runs a service's steps."""

from __future__ import annotations

from ansible.plugins.action import ActionBase
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inner_play import (
    install_worker_call_receiver,
    run_inner_play,
)

install_worker_call_receiver()


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        tasks = [{"ansible.builtin.include_tasks": self._task.args["file"]}]
        told = {"hosts": [task_vars["inventory_hostname"]], "gather_facts": False, "tasks": tasks}
        return {"changed": run_inner_play(self._task.get_play(), told, {}, lambda task: None)}
