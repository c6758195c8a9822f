# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Accessors for the private attributes of Ansible's tasks, roles and managers.

The functions whose names begin with ``find`` work on any release. Call the others only for a feature that is available.
"""

from __future__ import annotations

import multiprocessing
from collections.abc import Iterable, Mapping
from itertools import dropwhile
from typing import TYPE_CHECKING, Any

from .features import CONTEXT_TASK, INIT_PARSER, INVENTORY, PARSER_ACTIONS, TASK, TASK_CONTEXT
from .names import PrivateApiMissing, iterate_caller_locals

if TYPE_CHECKING:
    from ansible.inventory.manager import InventoryManager
    from ansible.playbook.block import Block
    from ansible.playbook.role import Role
    from ansible.playbook.role_include import IncludeRole
    from ansible.playbook.task import Task
    from ansible.vars.manager import VariableManager


def find_running_task() -> Task | None:
    """Return the Ansible task that this worker process runs, or None in the main process."""
    try:
        running = TASK_CONTEXT.look_up()(optional=True)
        return CONTEXT_TASK.read_attribute_from(running) if running else None
    except PrivateApiMissing as missing:
        if not multiprocessing.parent_process():
            return None
        # The functions that the worker has called may hold other tasks. The one that has forked it holds its own.
        worker = multiprocessing.current_process()
        strategy_locals = dropwhile(lambda value: value is not worker, iterate_caller_locals())
        return _find_object_with_method(strategy_locals, "get_include_params", missing)


def find_inventory(manager: VariableManager) -> InventoryManager:
    """Return the inventory of the run that ``manager`` belongs to."""
    try:
        return INVENTORY.read_attribute_from(manager)
    except PrivateApiMissing as missing:
        return _find_object_with_method(iterate_caller_locals(), "parse_sources", missing)


def find_displayed_result() -> Mapping[str, Any]:
    """Return the task's result that the calling callback is about to show; nothing if it handles another event."""
    for value in iterate_caller_locals():
        if hasattr(type(value), "is_changed") and hasattr(type(value), "result"):
            return dict(value.result)
    return {}


def _find_object_with_method(values: Iterable[Any], method: str, missing: PrivateApiMissing) -> Any:
    """Return the first object in ``values`` that has the named ``method``, or else raise the error ``missing``.

    The method is a public one. A guess would be unsafe.
    """
    for value in values:
        if hasattr(type(value), method):
            return value
    raise missing


def find_playbook_options() -> dict[str, tuple[str, object]] | None:
    """Return the spelling and the default of each option of ansible-playbook, by its key in ``context.CLIARGS``.

    Defaults follow Ansible's settings. Returns None if this release does not expose them.
    """
    try:
        program = INIT_PARSER.look_up_class_or_module()(["ansible-playbook"])
        INIT_PARSER.read_attribute_from(program)()
        actions = PARSER_ACTIONS.read_attribute_from(program.parser)
    except PrivateApiMissing:
        return None
    defaults = vars(program.parser.parse_args(["playbook"]))
    spellings = {action.dest: action.option_strings for action in actions if action.option_strings}
    return {
        key: (min(options, key=lambda option: not option.startswith("--")), defaults.get(key))
        for key, options in spellings.items()
    }


def get_task_id(task: Task) -> str:
    """Return the UUID by which Ansible's callbacks identify ``task`` and its copies."""
    return str(task._uuid)


def get_task_role(task: Task) -> Role:
    """Return the role of ``task``, or None for a task outside of roles."""
    return task._role


def get_role_path(role: Role) -> str:
    """Return the folder of ``role``."""
    return str(role._role_path)


def get_parent_block(task: Task) -> Block:
    """Return the block that contains ``task``."""
    return task._parent


def create_task_in_same_block(task: Task, keywords: dict[str, Any]) -> Task:
    """Build a new task from ``keywords``, with the same block, role and source location as ``task``."""
    loaded = TASK.look_up().load(keywords, block=task._parent, role=task._role, loader=task.get_loader())
    loaded._origin = task._origin
    return loaded


def get_included_role_and_files(include: IncludeRole) -> list[str]:
    """Return the role name that an include_role task gives, followed by its file options, such as ``tasks_from``."""
    return [include._role_name, *include._from_files.values()]


def copy_include_with_role_and_files(include: IncludeRole, role: str, files: list[str]) -> IncludeRole:
    """Return a copy of the include_role task ``include`` that names another role and other files."""
    copied = include.copy()
    copied._role_name, copied._from_files = role, dict(zip(include._from_files, files, strict=False))
    return copied
