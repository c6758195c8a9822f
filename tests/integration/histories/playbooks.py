# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the collection's playbooks and task files in this process, as Ansible's linear strategy would.

So the order of the steps, their conditions and their rescues are the roles' own. A keyword that is not known here is an
error, and never ignored.
"""

from __future__ import annotations

import functools
from pathlib import Path
from typing import NamedTuple

import jinja2
import yaml

from .templates import ASSIGNED, GLOBALS, OMIT, Scope, Undefined, compile_value, compile_variables

ROOT = Path(__file__).resolve().parents[3]
ROLES = ("atlasdb", "timelock")
SKIPPED = {"skipped": True, "changed": False}
_INHERITED = ("run_once", "ignore_errors", "ignore_unreachable", "any_errors_fatal")
_KEYWORDS = {
    *_INHERITED, "name", "vars", "when", "register", "loop", "loop_control", "delegate_to", "delegate_facts", "rescue",
    "always", "failed_when", "become", "no_log", "changed_when", "diff", "throttle",
}  # fmt: skip


@functools.cache
def _read(path):
    return yaml.load((ROOT / path).read_text(encoding="utf-8"), yaml.CSafeLoader)


def _conditions(when):
    return [compile_value(f"{{{{ {one} }}}}") for one in (when if isinstance(when, list) else [when])]


class Task:
    """A task, block or include, with what it inherits from its ``parent``. An import is a block."""

    def __init__(self, written, role, parent=None):
        [action] = written.keys() - _KEYWORDS
        self.action, self.given, self.role = action.rpartition(".")[2], written[action] or {}, role
        self.full_action, self.parent, self.register = action, parent, written.get("register")
        self.name = written.get("name")
        self.variables = {**(parent.variables if parent else {}), **compile_variables(written.get("vars"))}
        self.when = [*(parent.when if parent else []), *_conditions(written.get("when", []))]
        own = compile_variables({key: written[key] for key in _INHERITED if key in written})
        self.keywords = {**(parent.keywords if parent else {}), **own}
        self.loop = compile_value(written["loop"]) if "loop" in written else None
        self.loop_variable = written.get("loop_control", {}).get("loop_var", "item")
        self.facts_for = compile_value(written["delegate_to"]) if written.get("delegate_facts") else None
        self.never_fails = written.get("failed_when") is False
        ASSIGNED.update(
            self.variables, [self.register, self.loop_variable], self.given if self.action == "set_fact" else ()
        )
        self.block, self._included = None, {}
        self.is_include = self.action in ("include_tasks", "include_role")
        if self.action == "block":
            self.block = self._tasks(self.given)
        elif self.is_include or self.action in ("import_tasks", "import_role"):
            self._refer_to_file()
        elif self.action != "meta":  # Only a hook comes to one, and no history has a hook.
            self.arguments = list(compile_variables(self.given).items())
        self.rescue, self.always = self._tasks(written.get("rescue", [])), self._tasks(written.get("always", []))

    def _tasks(self, written):
        return [Task(task, self.role, self) for task in written]

    def _refer_to_file(self):
        self.given = {"file": self.given} if isinstance(self.given, str) else self.given
        file = self.given.get("file") or self.given["tasks_from"]
        self.role = self.given.get("name", self.role).rpartition(".")[2]
        self.file = compile_value(file.removeprefix("{{ role_path }}/tasks/"))
        if not self.is_include:
            self.block = self._tasks(_read(f"roles/{self.role}/tasks/{file}"))

    def included(self, file, item):
        """Return the tasks of ``file``. They get an include's variables, and none of its keywords."""
        if (file, item) not in self._included:
            around = Task({"block": [], **self.given.get("apply", {})}, self.role, self.parent)
            around.variables.update(self.variables, **{self.loop_variable: compile_value(item)} if self.loop else {})
            self._included[file, item] = around._tasks(_read(f"roles/{self.role}/tasks/{file}"))
        return self._included[file, item]

    def is_set(self, keyword, value_of):
        """Return whether the ``keyword`` is true for a host."""
        return keyword in self.keywords and self.keywords[keyword](value_of)


@functools.cache
def _variables_of_roles():
    for role in ROLES:  # Each assigned variable must be known before the first one is taken for a constant.
        for path in (ROOT / "roles" / role / "tasks").rglob("*.yml"):
            Task({"block": _read(path.relative_to(ROOT))}, role)
    for path in (ROOT / "playbooks").glob("*.yml"):
        ASSIGNED.update(name for play in _read(path) for name in play.get("vars", ()))
    ASSIGNED.update(("ansible_failed_result", "ansible_failed_task"))
    files = [_read(f"roles/{role}/{kind}/main.yml") for kind in ("defaults", "vars") for role in ROLES]
    return compile_variables({name: value for file in files for name, value in file.items()})


def _plays(playbook, imported_with, when):
    for play in _read(f"playbooks/{playbook}"):
        variables = {**play.get("vars", {}), **imported_with}
        if other := play.get("ansible.builtin.import_playbook"):
            yield from _plays(other, variables, [*when, *filter(None, [play.get("when")])])
        else:
            yield compile_value(play["hosts"]), Task({"block": play["tasks"], "vars": variables, "when": when}, None)


@functools.cache
def plays_of(playbook):
    """Return the pattern of hosts and the tasks of each play."""
    return list(_plays(playbook, {}, []))


class _Pending(NamedTuple):
    """A ``task`` that a ``host`` has not begun. The ``receivers`` get its result, and ``failed`` its failure."""

    task: Task
    host: str
    receivers: list
    failed: list


class _HostVars(dict):
    """The variables of each host, with Ansible's method that returns them unrendered."""

    raw_get = dict.__getitem__


class EndOfRun(Exception):
    """A failure has ended the playbook for all hosts."""


class Interpreter:
    """One call of ansible-playbook, on one service. A subclass does what the modules do."""

    def __init__(self, inventory, groups):
        self.nodes, self.failed, self.pending, self.playbook = list(inventory), set(), [], None
        others = {name: {"group_names": [group]} for group, names in groups.items() for name in names}
        hosts = {**inventory, **others, "localhost": {}}
        self.hostvars = _HostVars({name: {**own, "inventory_hostname": name} for name, own in hosts.items()})
        self._of_roles = _variables_of_roles()
        common = {**GLOBALS, "groups": {"atlasdb_services": self.nodes, **groups}, "ansible_check_mode": False}
        self._constants = {
            host: {**common, **{name: value for name, value in own.items() if name not in ASSIGNED}}
            for host, own in self.hostvars.items()
        }
        for own in self.hostvars.values():
            own["hostvars"] = self.hostvars

    def perform(self, task, host, value_of):
        """Return the result of the module of ``task``."""
        raise NotImplementedError

    def play(self, playbook):
        """Run the ``playbook``, with a --limit to the service."""
        self.playbook = playbook
        for pattern, block in plays_of(playbook):
            hosts = pattern(self._scope(block, self.nodes[0]))
            hosts = [host for host in (self.nodes if isinstance(hosts, str) else hosts) if host in self.nodes]
            alive = [host for host in hosts if host not in self.failed]
            for own in self.hostvars.values():
                own.update(ansible_play_hosts=alive, ansible_play_batch=alive, ansible_play_hosts_all=hosts)
            try:
                self.failed |= set(alive) - set(self._run(block.block, alive))
            except EndOfRun:
                self.failed = set(self.nodes)
                return
            finally:
                self.pending.clear()  # A killed run begins no task, also while one of its calls is under way.

    def must_wait(self, task, host):
        """Return whether the ``host`` cannot begin the ``task`` before a call that is at work there has ended."""
        raise NotImplementedError

    def list_ready(self):
        """Return the hosts that have not begun the current task, and could."""
        return [one for one in self.pending if not self.must_wait(one.task, one.host)]

    def run_pending(self):
        """Give the current task to the hosts that are ready for it. A host that waits calls this, as forks overlap."""
        while ready := self.list_ready():
            self.pending.remove(ready[0])
            self._act_on(*ready[0])

    def _scope(self, task, host):
        return Scope(task.variables, self.hostvars[host], self._of_roles, self._constants[host]).value_of

    def _run(self, tasks, hosts):
        """Return the ``hosts`` that have not failed in the ``tasks``."""
        for task in tasks:
            if not hosts:
                break
            if task.block is not None:
                failed = self._run_block(task, hosts)
            else:
                once = "run_once" in task.keywords and task.is_set("run_once", self._scope(task, hosts[0]))
                failed = (
                    self._include(task, hosts[:1] if once else hosts)
                    if task.is_include
                    else self._act(task, hosts, once)
                )
            hosts = [host for host in hosts if host not in failed] if failed else hosts
        return hosts

    def _run_block(self, task, hosts):
        passed = self._run(task.block, hosts)
        failed = [host for host in hosts if host not in passed]
        rescued = self._run(task.rescue, failed) if task.rescue else []
        self._run(task.always, hosts)
        return [host for host in failed if host not in rescued]

    def _items(self, task, host, value_of):
        """Yield each item of the loop for which the conditions hold, or None if there is no loop."""
        for item in task.loop(value_of) if task.loop else (None,):
            self.hostvars[host][task.loop_variable] = item
            if all(condition(value_of) for condition in task.when):
                yield item

    def _include(self, task, hosts):
        wanted, failed = {}, set()
        for host in hosts:
            value_of = self._scope(task, host)
            for item in self._items(task, host, value_of):
                wanted.setdefault((task.file(value_of), item), []).append(host)
        for (file, item), its_hosts in wanted.items():
            failed |= set(its_hosts) - set(
                self._run(task.included(file, item), [one for one in its_hosts if one not in failed])
            )
        return failed

    def _act(self, task, hosts, once):
        failed = []
        for host in hosts[:1] if once else hosts:
            self.pending.append(_Pending(task, host, hosts if once else [host], failed))
        self.run_pending()
        if failed and (once or "any_errors_fatal" in task.keywords):
            raise EndOfRun
        return failed

    def _act_on(self, task, host, receivers, failed):
        value_of, result, of_items = self._scope(task, host), SKIPPED, []
        for item in self._items(task, host, value_of):
            if task.action == "set_fact":
                facts = {compile_value(name)(value_of): value for name, value in arguments_of(task, value_of).items()}
                for receiver in [task.facts_for(value_of)] if task.facts_for else receivers:
                    self.hostvars[receiver].update(facts)
            else:
                result = self.perform(task, host, value_of)
                of_items.append({**result, "item": item})
        result = {**result, "results": of_items} if task.loop else result
        for receiver in receivers if task.register else ():
            self.hostvars[receiver][task.register] = result
        if result.get("unreachable"):
            assert task.is_set("ignore_unreachable", value_of), f"{task.action} would drop {host} from the run"
        elif result.get("failed") and not (task.never_fails or task.is_set("ignore_errors", value_of)):
            self.hostvars[host].update(ansible_failed_result=result, ansible_failed_task={"action": task.full_action})
            failed.append(host)


def arguments_of(task, value_of):
    """Return the rendered arguments of ``task``, without the omitted ones. Ansible sends no undefined one."""
    arguments = {name: value for name, render in task.arguments if (value := render(value_of)) is not OMIT}
    if undefined := [name for name, value in arguments.items() if isinstance(value, Undefined)]:
        raise jinja2.UndefinedError(f"{task.action} has undefined arguments: {', '.join(undefined)}")
    return arguments
