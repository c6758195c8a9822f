# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Load and try a service's task files before the service stops.

No rescue catches an include that cannot be loaded: Ansible ends the run or drops the host, and nodes stay down.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from itertools import islice
from typing import TYPE_CHECKING

from ansible import context
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ...module_utils.findings import NOTE, REFUSAL, UNCHECKED, Finding
from ...module_utils.printable import printable
from ...module_utils.refusal import Refusal
from ..ansible_insides.features import BLOCK, HOOK_DRY_RUN, HOOKS, INCLUDE_ROLE, LOAD_BLOCKS, TASK_INCLUDE
from ..ansible_insides.objects import (
    copy_include_with_role_and_files,
    get_included_role_and_files,
    get_parent_block,
    get_role_path,
    get_task_role,
)
from .task_dry_run import UNKNOWN, HookDryRun, TaskIteration, WhetherTaskWillRun, is_template

if TYPE_CHECKING:
    from ansible.playbook.task import Task
    from ansible.playbook.task_include import TaskInclude

BEFORE_STOP, AFTER_START = "atlasdb_before_stop_tasks", "atlasdb_after_start_tasks"
OPTIONS = (BEFORE_STOP, AFTER_START)

HOOK_PAIR = "hook pair"
"""Marks the finding that an after-start task works only if the same run has run the before-stop hook."""

_MEND_IT = "Correct that task, or give the node the variable or file that the task needs."
_NOT_CARRIED_OVER = f"It depends on a variable from {BEFORE_STOP}, which a later run may skip"

_TURNS = 20
"""How many items of a loop are tried."""


def runs_hooks(variables: Mapping, templar: Templar) -> bool:
    """The status runs no hook, and a migrated service's task files may be gone."""
    return bool(templar.template(variables.get("timelock_starts_nodes", True)))


def has_all_variables(variables: Mapping, task: Task) -> bool:
    """Whether the hooks will have no more variables and handlers than ``task``. A user's own play may add some."""
    is_applied_by_collection = "timelock_applied_plan" in variables and _is_of_collection(task.get_play().get_path())
    called = context.CLIARGS.get("args") or ()
    return "timelock_step" in variables or is_applied_by_collection or all(map(_is_of_collection, called))


def _is_of_collection(playbook: str) -> bool:
    by_name = playbook.startswith("atlasdb.timelock.")
    return by_name or os.path.isfile(os.path.join(os.path.dirname(playbook), "../roles/atlasdb/tasks/look.yml"))


def find_moved_names(variables: Mapping, templar: Templar) -> list[str]:
    """Return the private names of ansible-core that a node's hooks need, and that this release lacks."""
    return HOOKS.find_missing_names() if _read_hook_options(variables, templar) else []


def _read_hook_options(variables: Mapping, templar: Templar) -> dict[str, object]:
    """Return the file of each hook that is set, by its option."""
    return {option: file for option in OPTIONS if (file := templar.template(variables.get(option, "")))}


def try_task_files(variables: Mapping, templar: Templar, task: Task, loader: DataLoader) -> list[Finding]:
    """Return the tasks of a node's hooks that will fail (refusals) or may (notes), and the includes left unchecked.

    Raises Refusal ``inventory-vars-invalid`` if Ansible cannot load a file named by OPTIONS, or its includes.
    ``templar`` has the node's ``variables``, and ``task`` belongs to the same role. A task outside of roles is a
    user's own call of the module, which no hook follows.
    """
    named = _read_hook_options(variables, templar)
    if not named or not HOOK_DRY_RUN.is_available() or get_task_role(task) is None:
        return []
    node = TaskIteration(variables, WhetherTaskWillRun.SURELY)
    trial, found = HookDryRun(templar, task, variables), []
    if BEFORE_STOP in named:
        found += _try_hook(BEFORE_STOP, named[BEFORE_STOP], trial, node, task, loader)
    if AFTER_START not in named:
        return found
    # A run that continues this one may only start the node, and then lacks what the first hook has set.
    alone = HookDryRun(templar, task, variables, lost_names=frozenset(trial.output_names))
    found += _try_hook(AFTER_START, named[AFTER_START], trial, node, task, loader)
    if BEFORE_STOP not in named:
        return found
    try:
        found_alone = _try_hook(AFTER_START, named[AFTER_START], alone, node, task, loader)
    except Refusal as refusal:
        found_alone = [refusal]
    known = {finding.found for finding in found}
    return found + [
        finding.copy_with(found=f"{finding.found.rstrip('.')}. {_NOT_CARRIED_OVER}", concerns=HOOK_PAIR)
        for finding in found_alone
        if finding.found not in known and finding.kind is not UNCHECKED
    ]


def _try_hook(
    option: str, file: object, trial: HookDryRun, node: TaskIteration, task: Task, loader: DataLoader
) -> list[Finding]:
    """Take one hook through the dry run ``trial``, which remembers the variables that the hook sets."""
    files = _TaskFiles(trial, task, loader)
    try:
        files.load(os.path.abspath(os.path.expanduser(str(file))), task, node, ())
    except AnsibleError as error:
        said = f"{option} names {file}, which cannot be loaded: {describe_load_error(error)}."
        raise Refusal("inventory-vars-invalid", said, "Correct that option, or the file.") from None
    unseen = (f"{option} includes {printable(name)}" for name in dict.fromkeys(files.unseen))
    found = [Finding("", include, kind=UNCHECKED) for include in unseen]
    for kind, noted in ((REFUSAL, trial.faults), (NOTE, trial.doubts)):
        tasks = (f"{option}, {one}" for one in dict.fromkeys(noted))
        found += [Finding("inventory-vars-invalid", failing, _MEND_IT, kind) for failing in tasks]
        noted.clear()
    return found


def describe_load_error(error: AnsibleError) -> str:
    """Return the text of an ``error``. If Ansible cannot split a task's arguments, it quotes them, passwords too."""
    before, marker, _arguments = printable(" ".join(str(error).split())).partition(" block or quotes: ")
    return (before + marker.rstrip(": ")).rstrip(".")


class _TaskFiles:
    """Takes a task file with all its includes through a trial. ``unseen`` lists the includes that have no name yet.

    In each method, ``within`` are the files and roles that the tasks are included by.
    """

    def __init__(self, trial: HookDryRun, task: Task, loader: DataLoader):
        self.unseen: list[str] = []
        self._trial = trial
        self._play = task.get_play()
        self._own_role = get_task_role(task)
        self._loader = loader
        self._manager = self._play.get_variable_manager()

    def load(self, name: str, include: Task, turn: TaskIteration, within: tuple[str, ...]) -> None:
        """Load the file ``name`` as ``include`` would."""
        role = get_task_role(include)
        files = (include.get_path().rpartition(":")[0], *reversed(within)) if within else ()
        bases = (get_role_path(role), *map(os.path.dirname, filter(os.path.isabs, files)))
        found = [self._loader.path_dwim_relative(base, "tasks", name, is_role=True) for base in bases]
        path = next(filter(os.path.exists, found), found[0])
        if path in within:
            return
        tasks = self._loader.load_from_file(path, trusted_as_template=True)
        if tasks is not None and not isinstance(tasks, list):
            raise AnsibleError("it is not a list of tasks")
        around = {"role": role, "variable_manager": self._manager, "loader": self._loader}
        # Ansible finds a file's imports beside it through the parent include.
        keywords = {"ansible.builtin.include_tasks": {"file": path}}
        parent = TASK_INCLUDE.look_up().load(keywords, block=get_parent_block(include), **around).build_parent_block()
        self._walk(LOAD_BLOCKS.look_up()(tasks, play=self._play, parent_block=parent, **around), turn, (*within, path))

    def _walk(self, tasks: list, outer: TaskIteration, within: tuple[str, ...]) -> None:
        unsure = outer._replace(runs=min(outer.runs, WhetherTaskWillRun.MAYBE))
        for one in tasks:
            if isinstance(one, BLOCK.look_up()):
                self._walk(one.block, unsure if one.rescue else outer, within)
                self._walk(one.rescue, unsure, within)
                self._walk(one.always, outer, within)
                continue
            own = outer._replace(variables=self._variables(one, outer.variables))
            if isinstance(one, TASK_INCLUDE.look_up()):
                self._include(one, own, within)
            else:
                for turn in islice(self._trial.list_iterations(one, own), _TURNS):
                    self._trial.check_task(one, turn)
                self._trial.mark_task_outputs_unknown(one)

    def _variables(self, task: Task, outer: Mapping) -> dict:
        """The variables of ``task``. Those of a user's role become late, since their precedence is Ansible's affair."""
        role, of_role = get_task_role(task), {}
        if role is not self._own_role:
            chain = task.get_dep_chain()
            self._trial.mark_variables_unknown({**role.get_default_vars(chain), **role.get_vars(chain)})
            of_role = {"role_path": get_role_path(role), "role_name": role.get_name(include_role_fqcn=False)}
        return {**outer, **of_role, **task.get_vars(), **self._manager.extra_vars}

    def _include(self, include: TaskInclude, outer: TaskIteration, within: tuple[str, ...]) -> None:
        """A literal name in the hook's own files must be there, whatever the include's condition."""
        is_of_role = isinstance(include, INCLUDE_ROLE.look_up())
        names = get_included_role_and_files(include) if is_of_role else [include.args["_raw_params"]]
        is_literal = not any(map(is_template, names))
        is_required = is_literal and get_task_role(include) is self._own_role
        turns = list(islice(self._trial.list_iterations(include, outer), _TURNS if is_literal else None))
        for turn in turns or [outer._replace(runs=WhetherTaskWillRun.NEVER)] * is_required:
            resolved = [self._trial.render_template(include, turn, name) for name in names]
            if any(name is UNKNOWN for name in resolved):
                self.unseen.append(" ".join(map(str, names)))
                self._trial.mark_variables_unknown(None)
                continue
            applied = (
                turn._replace(runs=min(turn.runs, WhetherTaskWillRun.MAYBE)) if include.args.get("apply") else turn
            )
            self._trial.mark_variables_unknown((include.args.get("apply") or {}).get("vars", ()))
            try:
                self._follow(include, [str(name) for name in resolved], applied, within)
            except AnsibleError as error:
                if is_required or (turn.runs == WhetherTaskWillRun.SURELY and get_task_role(include) is self._own_role):
                    raise
                self._trial.record_failure(include, turn.runs, describe_load_error(error))
                self._trial.mark_variables_unknown(None)

    def _follow(self, include: TaskInclude, names: list[str], turn: TaskIteration, within: tuple[str, ...]) -> None:
        if not isinstance(include, INCLUDE_ROLE.look_up()):
            self.load(names[0], include, turn, within)
        elif repr(names) not in within:
            named = copy_include_with_role_and_files(include, names[0], names[1:])
            blocks, _handlers = named.get_block_list(self._play, self._manager, self._loader)
            self._walk(blocks, turn, (*within, repr(names)))
