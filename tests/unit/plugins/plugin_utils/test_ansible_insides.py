# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The private names of ansible-core that the collection uses are in one file, and this release still has them."""

from __future__ import annotations

import ast
import importlib
import inspect
import re
from pathlib import Path

import pytest
from ansible.release import __version__

PLUGINS = Path(__file__).parents[4] / "plugins"
INSIDES = PLUGINS / "plugin_utils" / "ansible_insides.py"

USED = {
    "ansible._internal._task": ["class TaskContext"],
    "ansible._internal._templating._jinja_bits": ["class AnsibleEnvironment(SandboxedEnvironment)"],
    "ansible.executor.play_iterator": ["self._play = ", "self.handlers = ", "self.all_tasks = ", "self.cur_task = "],
    "ansible.executor.process.worker": [
        "self._final_q = ", "self._play_context = ", "display.set_queue(", "def start(self)",
    ],
    "ansible.executor.stats": ["def increment(", "def set_custom_stats(", "def update_custom_stats("],
    "ansible.executor.task_executor": ["def _execute_internal(self", "self._task."],
    "ansible.executor.task_queue_manager": [
        "self._stats = ", "def load_callbacks(self)", "def send_callback(self, method_name, *args, **kwargs)",
        "def send_display(self, method, *args, **kwargs)", "def send_prompt(self, **kwargs)",
        "start_at_done=self._start_at_done",
    ],
    "ansible.inventory.data": ["self.processed_sources"],
    "ansible.inventory.manager": [
        "self._inventory = ", "self._sources = ", "def add_dynamic_host(", "def add_dynamic_group(",
    ],
    "ansible.module_utils.basic": ["def _load_params()"],  # in modules/node_call.py
    "ansible.playbook.base": [
        "self._uuid = get_unique_id()", "self._origin", "self._loader = ", "self._variable_manager = ",
        "def dump_attrs(", "def from_attrs(",
    ],
    "ansible.playbook.block": ["def filter_tagged_tasks(self", "self._play = "],
    "ansible.playbook.role": ["self._role_name", "self._role_path", "self._role_collection", "self._default_vars"],
    "ansible.playbook.role_include": ["self._role_name", "self._from_files"],
    "ansible.playbook.task": ["self._role = ", "self._parent = ", "self.implicit = "],
    "ansible.plugins.strategy": [
        "self._tqm = ", "Thread(target=results_thread_main, args=(self,))", "getattr(display, result.method)",
        "self._tqm.send_callback(", "def _queue_task(self", "self._workers = tqm._workers",
        "def search_handlers_by_notification(self, notification: str, iterator",
    ],
    "ansible.plugins.strategy.linear": ["new_block.filter_tagged_tasks(", "iterator.cur_task += 1"],
    "ansible.utils.display": [
        "self._final_q.send_display(", "self._final_q.send_prompt(", "seconds=seconds", "self.display(msg, color=",
    ],
    "ansible.utils.vars": ["random_int[0:4]"],
    "ansible.vars.manager": [
        "self._inventory = ", "_hosts_all", "_hosts=", "def set_host_facts(", "def set_nonpersistent_facts(",
        "def set_host_variable(", "def clear_facts(",
    ],
    "ansible._internal._rpc_host": ["class LocalManager", "cls._shared_instance = ", "_server_ready.set()"],
    "argparse": ["self._actions = "],
    "threading": ["self._args = args"],
}  # fmt: skip
"""For each module, the pieces of its source on which ansible_insides.py rests."""


@pytest.mark.parametrize("module", USED)
def test_this_release_has_what_the_collection_uses(module):
    if module.endswith("_rpc_host") and __version__.startswith(("2.19.", "2.20.")):
        return
    source = inspect.getsource(importlib.import_module(module))
    gone = [piece for piece in USED[module] if piece not in source]
    assert not gone, f"{module} has changed with ansible-core {__version__}. Adapt {INSIDES.name}, which needs {gone}."


def _private(path: Path) -> set[str]:
    """What a file imports from Ansible's private modules, and the private attributes that it reads of other objects."""
    found = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.ImportFrom) and re.match(r"ansible\.(.*\b_|executor\.process)", node.module or ""):
            found.add(node.module)
        elif isinstance(node, ast.Attribute) and re.match("_(?!_|replace$|asdict$|fields$)", node.attr):
            found |= set() if ast.unparse(node.value) in ("self", "cls", "super()", "os") else {node.attr}
    return found


def test_no_other_plugin_uses_a_private_name():
    folders = ("action", "callback", "filter", "plugin_utils")
    files = [path for folder in folders for path in (PLUGINS / folder).rglob("*.py") if path != INSIDES]
    assert {path.name: names for path in files if (names := _private(path))} == {}


def test_each_private_name_of_that_file_is_watched():
    known = " ".join([*USED, *(piece for pieces in USED.values() for piece in pieces)])
    quoted = re.findall(r'"(_[a-z_]+)"', INSIDES.read_text())
    assert [name for name in (*_private(INSIDES), *quoted) if name not in known] == []
