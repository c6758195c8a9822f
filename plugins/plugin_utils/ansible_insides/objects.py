# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read what Ansible's tasks, roles and managers keep private.

The functions whose names begin with ``find`` work on any release. Call the others only for a feature that is available.
"""

from __future__ import annotations

import multiprocessing
from collections.abc import Iterable
from itertools import dropwhile
from typing import TYPE_CHECKING, Any

from .features import CONTEXT_TASK, INIT_PARSER, INVENTORY, PARSER_ACTIONS, TASK, TASK_CONTEXT
from .names import NameMoved, iterate_caller_locals

if TYPE_CHECKING:
    from ansible.inventory.manager import InventoryManager
    from ansible.playbook.block import Block
    from ansible.playbook.role import Role
    from ansible.playbook.role_include import IncludeRole
    from ansible.playbook.task import Task
    from ansible.vars.manager import VariableManager


def find_running_task() -> Task | None:
    """Return the task of this worker, or None in the run's own process."""
    try:
        running = TASK_CONTEXT.look_up()(optional=True)
        return CONTEXT_TASK.read_from(running) if running else None
    except NameMoved as moved:
        if not multiprocessing.parent_process():
            return None
        # The functions that the worker has called may hold other tasks. The one that has forked it holds its own.
        worker = multiprocessing.current_process()
        of_strategy = dropwhile(lambda value: value is not worker, iterate_caller_locals())
        return _find_by_method(of_strategy, "get_include_params", moved)


def find_inventory(manager: VariableManager) -> InventoryManager:
    """Return the inventory of the run that ``manager`` belongs to."""
    try:
        return INVENTORY.read_from(manager)
    except NameMoved as moved:
        return _find_by_method(iterate_caller_locals(), "parse_sources", moved)


def _find_by_method(values: Iterable[Any], method: str, moved: NameMoved) -> Any:
    """Return the first of ``values`` that has the public ``method``, or raise ``moved``. A guess would be unsafe."""
    for value in values:
        if hasattr(type(value), method):
            return value
    raise moved


def find_playbook_options() -> dict[str, tuple[str, object]] | None:
    """Return the spelling and the default of each option of ansible-playbook, by its key in ``context.CLIARGS``.

    Defaults follow Ansible's settings. Returns None if this release does not tell them.
    """
    try:
        program = INIT_PARSER.look_up_owner()(["ansible-playbook"])
        INIT_PARSER.read_from(program)()
        actions = PARSER_ACTIONS.read_from(program.parser)
    except NameMoved:
        return None
    defaults = vars(program.parser.parse_args(["playbook"]))
    spellings = {action.dest: action.option_strings for action in actions if action.option_strings}
    return {
        key: (min(options, key=lambda option: not option.startswith("--")), defaults.get(key))
        for key, options in spellings.items()
    }


def get_task_id(task: Task) -> str:
    """Return the id by which callbacks know ``task`` and its copies."""
    return str(task._uuid)


def get_role(task: Task) -> Role:
    """Return the role of ``task``, or None for a task outside of roles."""
    return task._role


def get_role_path(role: Role) -> str:
    """Return the folder of ``role``."""
    return str(role._role_path)


def get_block(task: Task) -> Block:
    """Return the block that contains ``task``."""
    return task._parent


def load_task_beside(task: Task, keywords: dict[str, Any]) -> Task:
    """Return a new task with the block, the role and the place in a file that ``task`` has."""
    loaded = TASK.look_up().load(keywords, block=task._parent, role=task._role, loader=task.get_loader())
    loaded._origin = task._origin
    return loaded


def get_role_and_files(include: IncludeRole) -> list[str]:
    """Return the name of the role that is included, and then those of its files, such as ``tasks_from``."""
    return [include._role_name, *include._from_files.values()]


def copy_with_role_and_files(include: IncludeRole, role: str, files: list[str]) -> IncludeRole:
    """Return a copy of ``include`` that names another role and other files."""
    named = include.copy()
    named._role_name, named._from_files = role, dict(zip(include._from_files, files))
    return named
