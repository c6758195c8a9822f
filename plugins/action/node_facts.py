# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action node_facts, which gathers Ansible's facts of a node that has a hook or a configuration template."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action.gather_facts import ActionModule as GatherFactsAction

from ..plugin_utils.actions.preload import preload_plugins
from ..plugin_utils.actions.reconnecting import ReconnectingAction
from ..plugin_utils.hooks.containment import limit_hook_failures_to_host
from ..plugin_utils.hooks.task_files import OPTIONS, runs_hooks

preload_plugins()
# The run's own process loads this file before any hook runs, and its workers inherit the change.
limit_hook_failures_to_host()


class ActionModule(ReconnectingAction, GatherFactsAction):  # type: ignore[misc]
    """The action that gathers a node's facts once, and only if a hook or a configuration template may need them."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        earlier = variables.get("atlasdb_facts_gathered")
        has_facts = isinstance(earlier, Mapping) and bool(earlier.get("has_facts"))
        if has_facts or not self._needs_facts(variables):
            return {"skipped": True, "changed": False, "has_facts": has_facts}
        result = super().run(tmp, task_vars)
        return {**result, "has_facts": not result.get("failed")}

    def _needs_facts(self, variables: Mapping[str, Any]) -> bool:
        hooks = OPTIONS if runs_hooks(variables, self._templar) else ()
        try:
            return any(self._templar.template(variables.get(name)) for name in ("atlasdb_config_template", *hooks))
        except AnsibleError:  # the file's name may be made of a fact
            return True
