# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes into the file `path` what the collection can do in a real worker without each private name in turn."""

from __future__ import annotations

import importlib
import json
import traceback
from pathlib import Path

from ansible import context
from ansible.plugins.action import ActionBase
from moved_names import FEATURES, NAMES, hide

PLUGINS = "ansible_collections.atlasdb.timelock.plugins"


def _import(name):
    return importlib.import_module(f"{PLUGINS}.{name}")


def _import_plugins():
    """Import each plugin but that of side by side, and return their names."""
    folder = Path(importlib.import_module(PLUGINS).__file__).parent
    files = [file for kind in ("action", "filter", "callback") for file in folder.glob(f"{kind}/*.py")]
    return [_import(f"{file.parent.name}.{file.stem}").__name__ for file in files if file.stem != "service_play"]


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        with hide(NAMES.values(), with_classes=True):
            found = {"imported": _import_plugins(), "all": self._use_features(task_vars)}
        found["none"] = self._use_features(task_vars)
        for text, name in NAMES.items():
            with hide([name]):
                found[text] = self._use_features(task_vars)
        Path(self._task.args["path"]).write_text(json.dumps(found))
        return {}

    def _use_features(self, task_vars):
        """Do what a plain run does with Ansible's insides."""
        commands = _import("plugin_utils.output.command_line")
        commands._read_playbook_options.cache_clear()
        try:
            _import("plugin_utils.hooks.containment").limit_hook_failures_to_host()
            patches = _import("plugin_utils.ansible_insides.patches")
            patches.install_template_cache(lambda _text, compile_anew: compile_anew())
            _import("plugin_utils.output.skipped_tasks").hide_skipped_tasks.__wrapped__()
            (node,) = _import("filter.fleet").fleet_nodes(["other"], task_vars["hostvars"])
            places = _import("plugin_utils.inventory.variable_origins").VariableOriginReader(
                self._task.get_play(), self._loader, task_vars["ansible_inventory_sources"]
            )
            return {
                "moved": {title: feature.find_missing_names() for title, feature in FEATURES.items()},
                "service": node["service"],
                "hosts": sorted(places.inventory.hosts),
                "command": commands.build_playbook_command(
                    _import("module_utils.playbook_command").PlaybookCommand("resume.yml")
                ),
                "to_add": commands.describe_omitted_options(context.CLIARGS),
            }
        except Exception:
            return {"error": traceback.format_exc()}
