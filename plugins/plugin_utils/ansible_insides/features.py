# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every private name of ansible-core that the collection uses, by the feature that needs it.

docs/architecture.md says what becomes of each feature when one of its names has moved.
"""

from __future__ import annotations

import multiprocessing
from collections.abc import Callable
from typing import Any

from ansible.release import __version__

from ...module_utils.planning.grouping import abbreviate_names
from .names import FeatureApiRequirements, PrivateApiName, find_in_call_stack


def describe_missing_private_apis(names: list[str]) -> str:
    """Return a message that says which private API ``names`` the installed ansible-core lacks."""
    return f"ansible-core {__version__} lacks {abbreviate_names(names)}"


def _instantiate(factory: Callable[[], object]) -> object:
    return factory()


def _declare_private_attributes(
    module: str, owner: str, *attributes: str, find_instance: Callable[[Any], object] | None = None
) -> list[PrivateApiName]:
    return [PrivateApiName(module, f"{owner}.{attribute}", find_instance) for attribute in attributes]


_QUEUE_MANAGER, _STRATEGY = "ansible.executor.task_queue_manager", "ansible.plugins.strategy"
_WORKER, _EXECUTOR = "ansible.executor.process.worker", "ansible.executor.task_executor"
_TASK, _BLOCK, _ROLE = "ansible.playbook.task", "ansible.playbook.block", "ansible.playbook.role"
_INCLUDE_ROLE, _VARIABLES = "ansible.playbook.role_include", "ansible.vars.manager"

BLOCK, TASK = PrivateApiName(_BLOCK, "Block"), PrivateApiName(_TASK, "Task")
TASK_INCLUDE = PrivateApiName("ansible.playbook.task_include", "TaskInclude")
_TASK_ID, _TASK_ROLE, _TASK_PARENT, _TASK_ORIGIN = _declare_private_attributes(
    _TASK, "Task", "_uuid", "_role", "_parent", "_origin", find_instance=_instantiate
)
_ROLE_PATH, _ROLE_COLLECTION = _declare_private_attributes(
    _ROLE, "Role", "_role_path", "_role_collection", find_instance=_instantiate
)

# Features that have a fallback.

TASK_CONTEXT = PrivateApiName("ansible._internal._task", "TaskContext.current")
CONTEXT_TASK = PrivateApiName("ansible._internal._task", "TaskContext.task", lambda kind: kind.current())
INVENTORY = PrivateApiName(_VARIABLES, "VariableManager._inventory", find_in_call_stack)
OTHER_HOSTS_OPTIONS = FeatureApiRequirements([TASK_CONTEXT, CONTEXT_TASK, INVENTORY])

INIT_PARSER = PrivateApiName("ansible.cli.playbook", "PlaybookCLI.init_parser")
PARSER_ACTIONS = PrivateApiName("argparse", "ArgumentParser._actions", _instantiate)
PRINTED_OPTIONS = FeatureApiRequirements([INIT_PARSER, PARSER_ACTIONS])

BECOME_WATCH = FeatureApiRequirements(
    _declare_private_attributes("ansible.plugins.become", "BecomeBase", "check_password_prompt", "check_success")
)

START_WORKER = PrivateApiName(_WORKER, "WorkerProcess.start")
HOST = PrivateApiName("ansible.inventory.host", "Host")
WAIT_LINES = FeatureApiRequirements([START_WORKER, TASK, HOST, _TASK_ID])

# Features that only save time or lines.

COMPILE_TEMPLATE = PrivateApiName("ansible._internal._templating._jinja_bits", "AnsibleEnvironment.compile")
SHARED_TEMPLATES = FeatureApiRequirements([COMPILE_TEMPLATE, TASK_CONTEXT, _TASK_ROLE, _ROLE_COLLECTION])

HIDDEN_SKIPS = FeatureApiRequirements(
    _declare_private_attributes(
        "ansible.plugins.callback.default", "CallbackModule", "v2_playbook_on_task_start",
        "v2_playbook_on_handler_task_start", "v2_playbook_on_include", "get_option", "get_option_and_origin",
    )
)  # fmt: skip

SHORT_FAILURES = FeatureApiRequirements(
    _declare_private_attributes(
        "ansible.plugins.callback.default", "CallbackModule", "v2_runner_on_failed", "_dump_results"
    )
)

# Features that an option needs.

INCLUDE_ROLE = PrivateApiName(_INCLUDE_ROLE, "IncludeRole")
LOAD_BLOCKS = PrivateApiName("ansible.playbook.helpers", "load_list_of_blocks")
HOOK_DRY_RUN = FeatureApiRequirements([
    BLOCK, TASK_INCLUDE, INCLUDE_ROLE, LOAD_BLOCKS, _TASK_ROLE, _TASK_PARENT, _ROLE_PATH,
    *_declare_private_attributes(_INCLUDE_ROLE, "IncludeRole", "_role_name", "_from_files", find_instance=_instantiate),
])  # fmt: skip

EXECUTE_TASK = PrivateApiName(_EXECUTOR, "TaskExecutor._execute_internal")
HOOK_UNREACHABLE = FeatureApiRequirements(
    [EXECUTE_TASK, PrivateApiName(_EXECUTOR, "TaskExecutor._task", find_in_call_stack)]
)

SEARCH_HANDLERS = PrivateApiName(_STRATEGY, "StrategyBase.search_handlers_by_notification")
HOOK_MISSING_HANDLER = FeatureApiRequirements([
    SEARCH_HANDLERS, BLOCK,
    *_declare_private_attributes(
        "ansible.executor.play_iterator", "PlayIterator", "_play", "all_tasks", "cur_task", "handlers",
        find_instance=find_in_call_stack,
    ),
])  # fmt: skip

FILTER_TASKS = PrivateApiName(_BLOCK, "Block.filter_tagged_tasks")
HOOK_REWRITING = FeatureApiRequirements([
    FILTER_TASKS, BLOCK, TASK, TASK_INCLUDE, _TASK_ID, _TASK_ROLE, _TASK_PARENT, _TASK_ORIGIN,
    PrivateApiName(_BLOCK, "Block._play", _instantiate),
])  # fmt: skip

HOOKS = FeatureApiRequirements([*HOOK_DRY_RUN, *HOOK_UNREACHABLE, *HOOK_MISSING_HANDLER, *HOOK_REWRITING])

STATE_CHANGES = {
    "variables": _declare_private_attributes(
        _VARIABLES, "VariableManager", "set_host_facts", "set_nonpersistent_facts", "set_host_variable", "clear_facts"
    ),
    "inventory": _declare_private_attributes(
        "ansible.inventory.manager", "InventoryManager", "add_dynamic_host", "add_dynamic_group"
    ),
    "recap": _declare_private_attributes(
        "ansible.executor.stats", "AggregateStats", "increment", "set_custom_stats", "update_custom_stats"
    ),
}
"""The methods by which a play changes what outlives it, for each part of the run's state."""

WORKER_QUEUE, WORKER_PLAY_CONTEXT = _declare_private_attributes(
    _WORKER, "WorkerProcess", "_final_q", "_play_context", find_instance=lambda _kind: multiprocessing.current_process()
)
RUN_QUEUE_MANAGER = PrivateApiName(_STRATEGY, "StrategyBase._tqm", find_in_call_stack)
SIDE_BY_SIDE = FeatureApiRequirements([
    START_WORKER, WORKER_QUEUE, WORKER_PLAY_CONTEXT, RUN_QUEUE_MANAGER, BLOCK, TASK, HOST,
    _TASK_ID, _TASK_ROLE, _TASK_ORIGIN, _ROLE_PATH, _ROLE_COLLECTION,
    *(method for methods in STATE_CHANGES.values() for method in methods),
    *_declare_private_attributes(_QUEUE_MANAGER, "TaskQueueManager", "load_callbacks", "send_callback"),
    *_declare_private_attributes(
        _QUEUE_MANAGER, "TaskQueueManager", "_stats", "_start_at_done", find_instance=find_in_call_stack
    ),
    *_declare_private_attributes(_QUEUE_MANAGER, "FinalQueue", "send_display", "send_prompt"),
    *_declare_private_attributes(_TASK, "Task", "dump_attrs", "from_attrs"),
    *_declare_private_attributes(_TASK, "Task", "_loader", "_variable_manager", "implicit", find_instance=_instantiate),
    *_declare_private_attributes(_ROLE, "Role", "_uuid", "_role_name", "_default_vars", find_instance=_instantiate),
    PrivateApiName("ansible.playbook.play", "Play._uuid", _instantiate),
    PrivateApiName("ansible.utils.display", "Display.set_queue"),
    PrivateApiName("ansible.utils.vars", "random_int"),
    PrivateApiName("ansible._internal._rpc_host", "LocalManager._shared_instance"),
    PrivateApiName("ansible._internal._rpc_host", "_server_ready"),
])  # fmt: skip
