# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate the expressions of a hook's tasks without running a task.

A variable that gets its value only in the outage is *late*. An expression that reads one has an unknown value, and is
no fault. Lookups count as late, since they may have effects, or read what an earlier task writes.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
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
from ..inventory.variable_places import texts_in
from .containment import why_forbidden

if TYPE_CHECKING:
    from ansible.playbook.handler import Handler
    from ansible.playbook.task import Task

UNKNOWN = object()
"""The value of an expression that cannot be evaluated yet."""

_LATE = trust_as_template("{{ 1 / 0 }}")
"""The value of a late variable. An undefined value would not do, since ``default`` and ``is defined`` accept that."""

_ALWAYS_LATE = (
    "lookup", "query", "q", "vars", "ansible_failed_task", "ansible_failed_result", "ansible_loop", "ansible_loop_var",
    "ansible_index_var", "ansible_play_batch", "ansible_play_hosts", "ansible_play_hosts_all", "play_hosts",
    "ansible_play_name", "ansible_delegated_vars", "ansible_parent_role_names", "ansible_parent_role_paths", "_task",
)  # fmt: skip
_DEFINE_ANY_NAME = ("include_vars", "setup", "gather_facts", "getent", "hostname", "add_host", "group_by")


class Runs(IntEnum):
    """Whether a task will run. MAYBE is also for a task whose failure is ignored or rescued."""

    NEVER = 0
    MAYBE = 1
    SURELY = 2


class Turn(NamedTuple):
    """One item of a task's loop, or the whole of a task without a loop."""

    variables: Mapping[str, Any]
    runs: Runs


class Trial:
    """Takes the tasks of a node's hooks in their order.

    ``faults`` has a sentence for each task that will fail, and ``doubts`` for each that may.
    """

    def __init__(self, templar: Templar, around: Task, variables: Mapping[str, Any]):
        """``around`` is the task that looks at the node. The tasks inherit its conditions, which hold."""
        self.faults: list[str] = []
        self.doubts: list[str] = []
        self._templar = templar
        self._around = around
        self._late = {*_ALWAYS_LATE, *(name for name in internal_names() if name.startswith(PREFIXES))}
        # A task has the variables of its own connection, which may be to a delegate.
        self._late.update(constants.COMMON_CONNECTION_VARS - variables.keys())
        self._any_name_is_late = False
        self._limit = Runs.SURELY

    def make_late(self, names: Iterable[str] | None) -> None:
        """With None, any name may get a value from here on."""
        self._late.update(names or ())
        if names is None:
            self._any_name_is_late, self._limit = True, Runs.MAYBE

    def note(self, task: Task, runs: Runs, why: str) -> None:
        """Note that ``task`` fails where it runs."""
        found = self.faults if min(runs, self._limit) == Runs.SURELY else self.doubts
        found.append(printable(f"the task at {task.get_path()}: {brief(' '.join(why.split())).rstrip('.')}"))

    def turns(self, task: Task, outer: Turn) -> Iterator[Turn]:
        """The turns of ``task`` that its conditions do not rule out."""
        if not outer.runs:
            return
        if task.ignore_errors or _may_be_left_out(task, outer.variables):
            outer = outer._replace(runs=Runs.MAYBE)
        for turn in self._items(task, outer):
            if runs := self._by_conditions(task, turn):
                yield turn._replace(runs=runs)

    def value(self, task: Task, turn: Turn, template: object) -> Any:
        """The value of ``template``, or UNKNOWN. Notes a fault."""
        return self._evaluate(task, turn, template, lambda templar: templar.template(template))

    def try_task(self, task: Task, turn: Turn) -> None:
        """Evaluate what Ansible evaluates before it calls the task's module."""
        if _name(task) == "validate_argument_spec":
            return
        if not is_template(task.action) and _plugin_files(task) == []:
            self.note(task, turn.runs, f"there is no module {task.action}")
        for text in filter(is_template, texts_in([task.args, task.delegate_to, task.environment])):
            if self.value(task, turn, text) is UNKNOWN:
                for part in _expressions(text):
                    self.value(task, turn, part)
        if _name(task) == "assert":
            for claim in texts_in(task.args.get("that")):
                if not is_template(claim):
                    self._holds(task, turn, claim)
        self._try_notifications(task, turn)
        if why := why_forbidden(task):
            self.note(task, turn.runs, f"{why}. Skip its other tasks with when")
        elif _name(task) == "meta" and task.args.get("_raw_params") == "end_role":
            self._limit = Runs.MAYBE

    def pass_task(self, task: Task) -> None:
        """Make late what ``task`` defines, whether it runs on this node or not."""
        # From ansible-core 2.21 on, register may be a dictionary of names.
        self.make_late((task.register,) if isinstance(task.register, str) else task.register or ())
        if _name(task) == "set_fact":
            is_open = any(is_template(name) or name.startswith("_") for name in task.args)
            self.make_late(None if is_open else task.args)
        elif _defines_any_name(task):
            self.make_late(None)

    def _try_notifications(self, task: Task, turn: Turn) -> None:
        """Note each handler that ``task`` notifies, and that the play does not have by then."""
        if not task.notify or task.changed_when in (False, [False]):
            return
        handlers = [handler for block in task.get_play().handlers for handler in block.block]
        quiet = turn._replace(runs=Runs.NEVER)
        known = [self.value(task, quiet, name) for handler in handlers for name in _names_of(handler)]
        is_fatal = constants.ERROR_ON_MISSING_HANDLER and UNKNOWN not in known
        for name in texts_in(self.value(task, turn, task.notify)):
            if name not in known:
                why = f"there is no handler '{name}'. Only the roles that a hook includes give it handlers"
                self.note(task, turn.runs if is_fatal else Runs.MAYBE, why)

    def _items(self, task: Task, outer: Turn) -> list[Turn]:
        if task.loop is None:
            return [outer]
        control = task.loop_control
        late = dict.fromkeys(filter(None, (control.loop_var, control.index_var)), _LATE)
        unknown = Turn({**outer.variables, **late}, outer.runs)
        items = UNKNOWN
        # Ansible forgives the loop of a task that its conditions skip. Other lookups may take undefined terms.
        if task.loop_with in (None, "list", "items") and (runs := self._by_conditions(task, unknown, quietly=True)):
            items = self.value(task, outer._replace(runs=runs), task.loop)
        if not isinstance(items, list):
            return [unknown._replace(runs=Runs.MAYBE)]
        if task.loop_with == "items":
            items = [one for item in items for one in (item if isinstance(item, list) else [item])]
        return [unknown._replace(variables={**unknown.variables, control.loop_var: item}) for item in items]

    def _by_conditions(self, task: Task, turn: Turn, quietly: bool = False) -> Runs:
        for condition in task.when:
            if condition in self._around.when:
                continue
            holds = self._holds(task, turn._replace(runs=Runs.NEVER) if quietly else turn, condition)
            if holds is False:
                return Runs.NEVER
            if holds is UNKNOWN:
                turn = turn._replace(runs=Runs.MAYBE)
        return turn.runs

    def _holds(self, task: Task, turn: Turn, condition: Any) -> Any:
        return self._evaluate(task, turn, condition, lambda templar: templar.evaluate_conditional(condition))

    def _evaluate(self, task: Task, turn: Turn, source: object, evaluate: Callable[[Templar], Any]) -> Any:
        variables = {**turn.variables, **dict.fromkeys(self._late, _LATE), "ansible_check_mode": False}
        try:
            return evaluate(self._templar.copy_with_new_env(available_variables=variables))
        except AnsibleUndefinedVariable as error:
            said = str(error)
            if turn.runs and not self._any_name_is_late and self._late.isdisjoint(re.findall(r"'(\w+)'", said)):
                # The hook of another service may set it on that host.
                self.note(task, Runs.MAYBE if "hostvars" in f"{source} {said}".lower() else turn.runs, said)
        except (AnsibleTemplateSyntaxError, AnsibleBrokenConditionalError) as error:
            if turn.runs:
                self.note(task, turn.runs, str(error))
        except AnsibleError:
            pass
        return UNKNOWN


def is_template(text: object) -> bool:
    return "{{" in str(text) or "{%" in str(text)


def _expressions(text: str) -> list[str]:
    """Each ``{{ ... }}`` of ``text`` by itself, so that a late variable in one hides no fault in another."""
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
    return [trust_as_template(one) for one in found if one != text]


def _may_be_left_out(task: Task, variables: Mapping[str, Any]) -> bool:
    """Whether the tags of this call leave the task out. Those of the next call may not."""
    play = task.get_play()
    return not task.evaluate_tags(play.only_tags, play.skip_tags, variables)


def _names_of(handler: Handler) -> list[str]:
    """Return the names and topics by which ``handler`` can be notified."""
    return [handler.name, *(handler.get_name(include_role_fqcn=is_full) for is_full in (True, False)), *handler.listen]


def _name(task: Task) -> str:
    """The name of the task's module, without the collection for one of Ansible's own."""
    return re.sub(r"^ansible\.(builtin|legacy)\.", "", task.action)


def _plugin_files(task: Task) -> list[Path] | None:
    """The files of the task's module and action. None for a module of Ansible's own."""
    name = task.action.removeprefix("ansible.builtin.")
    module = module_loader.find_plugin(name, collection_list=task.collections)
    if module and Path(module).is_relative_to(Path(constants.__file__).parent):
        return None
    action = action_loader.find_plugin(name, collection_list=task.collections)
    return [Path(path) for path in (module, action) if path]


def _defines_any_name(task: Task) -> bool:
    """Whether the task reads a file of variables, changes the inventory, or may return facts."""
    if is_template(task.action) or _name(task) in _DEFINE_ANY_NAME or "facts" in task.action:
        return True
    return any(b"ansible_facts" in file.read_bytes() for file in _plugin_files(task) or ())
