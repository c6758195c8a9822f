# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A dry run of a hook: evaluates the Jinja expressions of its tasks without running any task.

A variable that gets its value only in the outage is *late*. An expression that reads one has an unknown value, and is
no fault. Lookups count as late, since they may have effects, or read what an earlier task writes.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from enum import IntEnum
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible import constants
from ansible.errors import (
    AnsibleBrokenConditionalError,
    AnsibleError,
    AnsibleTemplateSyntaxError,
    AnsibleUndefinedVariable,
)
from ansible.plugins.loader import action_loader, module_loader
from ansible.template import Templar, trust_as_template
from jinja2 import Environment, TemplateSyntaxError

from ...module_utils.printable import brief, printable
from ..inventory.internal_variables import PREFIXES, internal_names
from ..inventory.variable_origins import iterate_nested_strings
from .containment import describe_forbidden_task

if TYPE_CHECKING:
    from ansible.playbook.handler import Handler
    from ansible.playbook.task import Task

UNKNOWN = object()
"""The value of an expression that cannot be evaluated yet."""

_LATE_PLACEHOLDER = trust_as_template("{{ 1 / 0 }}")
"""The placeholder for a variable that has no value yet: a template that fails whenever it is read.

An undefined value would not do, since ``default`` and ``is defined`` accept that.
"""

_ALWAYS_LATE_NAMES = (
    "lookup", "query", "q", "vars", "ansible_failed_task", "ansible_failed_result", "ansible_loop", "ansible_loop_var",
    "ansible_index_var", "ansible_play_batch", "ansible_play_hosts", "ansible_play_hosts_all", "play_hosts",
    "ansible_play_name", "ansible_delegated_vars", "ansible_parent_role_names", "ansible_parent_role_paths", "_task",
)  # fmt: skip
_VARIABLE_DEFINING_MODULES = ("include_vars", "setup", "gather_facts", "getent", "hostname", "add_host", "group_by")


class WhetherTaskWillRun(IntEnum):
    """Whether a task will run: never, maybe or surely. MAYBE is also for a task whose failure is ignored or rescued."""

    NEVER = 0
    MAYBE = 1
    SURELY = 2


class TaskIteration(NamedTuple):
    """One iteration of a task's loop, or the whole of a task without one: its variables, and whether it will run."""

    variables: Mapping[str, Any]
    runs: WhetherTaskWillRun


class HookDryRun:
    """A dry run of a node's hooks, which evaluates their tasks in order and collects the errors that they would hit.

    ``faults`` has a sentence for each task that will fail, and ``doubts`` for each that may. ``output_names`` are the
    variables that the tasks register or set.
    """

    def __init__(
        self, templar: Templar, calling_task: Task, variables: Mapping[str, Any], lost_names: Collection[str] = ()
    ):
        """Start a dry run of a node's hook tasks, inside the Ansible task ``calling_task`` that inspects the node.

        The hook's tasks inherit its conditions, which hold. The ``lost_names`` are those of a hook that has not run. No
        task counts as setting them unless it names them.
        """
        self.faults: list[str] = []
        self.doubts: list[str] = []
        self.output_names: set[str] = set()
        self._lost_names = lost_names
        self._templar = templar
        self._calling_task = calling_task
        self._late_names = {*_ALWAYS_LATE_NAMES, *(name for name in internal_names() if name.startswith(PREFIXES))}
        # A task has the variables of its own connection, which may be to a delegate.
        self._late_names.update(constants.COMMON_CONNECTION_VARS - variables.keys())
        self._any_name_is_late = False
        self._max_certainty = WhetherTaskWillRun.SURELY

    def mark_variables_unknown(self, names: Iterable[str] | None) -> None:
        """Mark variables as getting their values only when the hook really runs, so that reading one is no error.

        With None, any name may get a value from here on.
        """
        self._late_names.update(names or ())
        if names is None:
            self._any_name_is_late, self._max_certainty = True, WhetherTaskWillRun.MAYBE

    def record_failure(self, task: Task, runs: WhetherTaskWillRun, reason: str) -> None:
        """Record that a hook's ``task`` would fail: as a sure failure if it surely runs, else as a possible one."""
        self._record(task, min(runs, self._max_certainty), reason)

    def _record(self, task: Task, runs: WhetherTaskWillRun, reason: str) -> None:
        messages = self.faults if runs == WhetherTaskWillRun.SURELY else self.doubts
        messages.append(printable(f"the task at {task.get_path()}: {brief(' '.join(reason.split())).rstrip('.')}"))

    def list_iterations(self, task: Task, outer: TaskIteration) -> Iterator[TaskIteration]:
        """Yield each loop iteration of ``task`` that its ``when`` conditions do not rule out."""
        if not outer.runs:
            return
        if task.ignore_errors or _is_skipped_by_tags(task, outer.variables):
            outer = outer._replace(runs=WhetherTaskWillRun.MAYBE)
        for iteration in self._expand_loop(task, outer):
            if runs := self._evaluate_when(task, iteration):
                yield iteration._replace(runs=runs)

    def render_template(self, task: Task, iteration: TaskIteration, template: object) -> Any:
        """Render a Jinja ``template`` with the variables of a task's loop iteration; UNKNOWN if that fails.

        A real error is recorded as a failure of ``task``.
        """
        return self._evaluate_and_record_errors(task, iteration, template, lambda templar: templar.template(template))

    def check_task(self, task: Task, iteration: TaskIteration) -> None:
        """Evaluate a task's module name, arguments and notifications without running it, and record any error."""
        if _get_module_name(task) == "validate_argument_spec":
            return
        if not is_template(task.action) and _find_plugin_files(task) == []:
            self.record_failure(task, iteration.runs, f"there is no module {task.action}")
        for text in filter(is_template, iterate_nested_strings([task.args, task.delegate_to, task.environment])):
            if self.render_template(task, iteration, text) is UNKNOWN:
                for part in _split_expressions(text):
                    self.render_template(task, iteration, part)
        if _get_module_name(task) == "assert":
            for claim in iterate_nested_strings(task.args.get("that")):
                if not is_template(claim):
                    self._evaluate_condition(task, iteration, claim)
        self._check_notified_handlers(task, iteration)
        if reason := describe_forbidden_task(task):
            self.record_failure(task, iteration.runs, f"{reason}. Skip its other tasks with when")
        elif _get_module_name(task) == "meta" and task.args.get("_raw_params") == "end_role":
            self._max_certainty = WhetherTaskWillRun.MAYBE

    def mark_task_outputs_unknown(self, task: Task) -> None:
        """Mark the variables that ``task`` registers or sets as not known yet, whether it runs on this node or not."""
        # register may be a dictionary of names.
        self.output_names.update((task.register,) if isinstance(task.register, str) else task.register or ())
        if _get_module_name(task) == "set_fact":
            self.output_names.update(task.args)
            is_open = any(is_template(name) or name.startswith("_") for name in task.args)
        else:
            is_open = _may_define_any_variable(task)
        self.mark_variables_unknown(self.output_names)
        if is_open:
            self.mark_variables_unknown(None)

    def _check_notified_handlers(self, task: Task, iteration: TaskIteration) -> None:
        """Record a failure for each handler that ``task`` notifies, but that the play does not have by then."""
        if not task.notify or task.changed_when in (False, [False]):
            return
        handlers = [handler for block in task.get_play().handlers for handler in block.block]
        quiet = iteration._replace(runs=WhetherTaskWillRun.NEVER)
        known = [
            self.render_template(task, quiet, name) for handler in handlers for name in _list_handler_names(handler)
        ]
        is_fatal = constants.ERROR_ON_MISSING_HANDLER and UNKNOWN not in known
        for name in iterate_nested_strings(self.render_template(task, iteration, task.notify)):
            if name not in known:
                reason = f"there is no handler '{name}'. Only the roles that a hook includes give it handlers"
                self.record_failure(task, iteration.runs if is_fatal else WhetherTaskWillRun.MAYBE, reason)

    def _expand_loop(self, task: Task, outer: TaskIteration) -> list[TaskIteration]:
        if task.loop is None:
            return [outer]
        control = task.loop_control
        late = dict.fromkeys(filter(None, (control.loop_var, control.index_var)), _LATE_PLACEHOLDER)
        unknown = TaskIteration({**outer.variables, **late}, outer.runs)
        items = UNKNOWN
        # Ansible forgives the loop of a task that its conditions skip. Other lookups may take undefined terms.
        if task.loop_with in (None, "list", "items") and (runs := self._evaluate_when(task, unknown, quietly=True)):
            items = self.render_template(task, outer._replace(runs=runs), task.loop)
        if not isinstance(items, list):
            return [unknown._replace(runs=WhetherTaskWillRun.MAYBE)]
        if task.loop_with == "items":
            items = [element for item in items for element in (item if isinstance(item, list) else [item])]
        return [unknown._replace(variables={**unknown.variables, control.loop_var: item}) for item in items]

    def _evaluate_when(self, task: Task, iteration: TaskIteration, quietly: bool = False) -> WhetherTaskWillRun:
        for condition in task.when:
            if condition in self._calling_task.when:
                continue
            holds = self._evaluate_condition(
                task, iteration._replace(runs=WhetherTaskWillRun.NEVER) if quietly else iteration, condition
            )
            if holds is False:
                return WhetherTaskWillRun.NEVER
            if holds is UNKNOWN:
                iteration = iteration._replace(runs=WhetherTaskWillRun.MAYBE)
        return iteration.runs

    def _evaluate_condition(self, task: Task, iteration: TaskIteration, condition: Any) -> Any:
        return self._evaluate_and_record_errors(
            task, iteration, condition, lambda templar: templar.evaluate_conditional(condition)
        )

    def _evaluate_and_record_errors(
        self, task: Task, iteration: TaskIteration, source: object, evaluate: Callable[[Templar], Any]
    ) -> Any:
        variables = {
            **iteration.variables,
            **dict.fromkeys(self._late_names, _LATE_PLACEHOLDER),
            "ansible_check_mode": False,
        }
        try:
            return evaluate(self._templar.copy_with_new_env(available_variables=variables))
        except AnsibleUndefinedVariable as error:
            message = str(error)
            names = set(re.findall(r"'(\w+)'", message))
            if iteration.runs and names.isdisjoint(self._late_names):
                # The hook of another service may set it on that host.
                runs = WhetherTaskWillRun.MAYBE if "hostvars" in f"{source} {message}".lower() else iteration.runs
                if not self._any_name_is_late:
                    self.record_failure(task, runs, message)
                elif names.intersection(self._lost_names):
                    self._record(task, runs, message)
        except (AnsibleTemplateSyntaxError, AnsibleBrokenConditionalError) as error:
            if iteration.runs:
                self.record_failure(task, iteration.runs, str(error))
        except AnsibleError:
            pass
        return UNKNOWN


def is_template(text: object) -> bool:
    return "{{" in str(text) or "{%" in str(text)


def _split_expressions(text: str) -> list[str]:
    """Return each ``{{ ... }}`` expression of ``text`` as a template of its own.

    So a late variable in one hides no fault in another.
    """
    try:
        tokens = list(Environment().lex(text))
    except TemplateSyntaxError:
        return []
    found: list[str] = []
    for _line, kind, token in tokens:
        if kind.startswith(("block", "raw")):
            return []
        if kind == "variable_begin":
            found.append(token)
        elif found and kind != "data" and not kind.startswith("comment"):
            found[-1] += token
    return [trust_as_template(expression) for expression in found if expression != text]


def _is_skipped_by_tags(task: Task, variables: Mapping[str, Any]) -> bool:
    """Return whether this run's --tags or --skip-tags skip ``task``. Those of the next run may not."""
    play = task.get_play()
    return not task.evaluate_tags(play.only_tags, play.skip_tags, variables)


def _list_handler_names(handler: Handler) -> list[str]:
    """Return the names and topics by which ``handler`` can be notified."""
    return [handler.name, *(handler.get_name(include_role_fqcn=is_full) for is_full in (True, False)), *handler.listen]


def _get_module_name(task: Task) -> str:
    """Return the name of the task's module, without the prefix ``ansible.builtin`` or ``ansible.legacy``."""
    return re.sub(r"^ansible\.(builtin|legacy)\.", "", task.action)


def _find_plugin_files(task: Task) -> list[Path] | None:
    """Return the source files of the task's module and action plugin; None for a module that comes with Ansible."""
    name = task.action.removeprefix("ansible.builtin.")
    module = module_loader.find_plugin(name, collection_list=task.collections)
    if module and Path(module).is_relative_to(Path(constants.__file__).parent):
        return None
    action = action_loader.find_plugin(name, collection_list=task.collections)
    return [Path(path) for path in (module, action) if path]


def _may_define_any_variable(task: Task) -> bool:
    """Return whether ``task`` may define arbitrary variables: by a vars file, a change of the inventory, or facts."""
    if is_template(task.action) or _get_module_name(task) in _VARIABLE_DEFINING_MODULES or "facts" in task.action:
        return True
    return any(b"ansible_facts" in file.read_bytes() for file in _find_plugin_files(task) or ())
