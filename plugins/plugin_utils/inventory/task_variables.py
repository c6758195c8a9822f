# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads other hosts' variables as the running task would see them on those hosts.

Ansible's ``hostvars`` has only the inventory, facts and ``-e``. It lacks what a play, an import, an include or a role's
parameters set. Every option of another host is therefore read through ``add_task_variables``.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, cast

from ansible.errors import AnsibleError
from ansible.vars.hostvars import HostVars, HostVarsVars

from ..ansible_insides.objects import find_inventory, find_running_task, get_task_role
from .internal_variables import COLLECTION, read_yaml
from .unreadable_files import read_host_variables

if TYPE_CHECKING:
    from ansible.playbook.task import Task

Variables = Mapping[str, Any]


def add_task_variables(hostvars: Mapping[str, Variables]) -> Mapping[str, Variables]:
    """Return a view of ``hostvars`` that also has the play, role and include variables of the running task.

    Any mapping of hosts other than Ansible's own is returned as it is.
    """
    task = find_running_task()
    return TaskVariables(hostvars, task) if task and isinstance(hostvars, HostVars) else hostvars


def read_without_task(hostvars: Mapping[str, Variables], name: str) -> Variables:
    """Return ``hostvars[name]``, or what can be read of that host if one of its files cannot."""
    try:
        return hostvars[name]
    except AnsibleError:
        return add_task_variables(hostvars)[name]


def collect_inherited_variables(task: Task) -> dict[str, Any]:
    """Return the variables that the user's roles, blocks and includes give ``task``, to pass on to a nested play."""
    role = get_task_role(task)
    role_vars = role.get_vars(task.get_dep_chain()) if role else {}
    given = {**role_vars, **task.get_vars(), **task.get_include_params()}
    return {name: value for name, value in given.items() if name not in _ROLE_VARS}


class TaskVariables(Mapping[str, Variables]):
    """A mapping like ``hostvars`` that has each host's variables as ``task`` sees them, in Ansible's precedence.

    The collection's defaults are left out: which of them a task sees depends on the roles that ran before it. The
    roles' internal variables do not hide the inventory's of the same name. Unreadable files are skipped: Ansible has
    ended the run before if one of its own hosts has any.
    """

    def __init__(self, hostvars: HostVars, task: Task):
        self._hostvars = hostvars
        self._task = task
        self._cache: dict[str, dict[str, Any]] = {}
        self._read_in_part: set[str] = set()

    def raw_get(self, name: str) -> dict[str, Any]:
        """Return the variables of the host ``name``, with their templates unresolved."""
        if name not in self._cache:
            play = self._task.get_play()
            manager = play.get_variable_manager()
            host = find_inventory(manager).get_host(name)
            try:
                self._cache[name] = manager.get_vars(play, host, self._task)
            except AnsibleError:
                self._cache[name] = read_host_variables(play, host)
                self._read_in_part.add(name)
        return self._cache[name]

    def is_read_in_part(self, name: str) -> bool:
        """Return whether a file of the host ``name`` cannot be read."""
        self.raw_get(name)
        return name in self._read_in_part

    def __getitem__(self, name: str) -> Variables:
        if name not in self._hostvars:
            return cast(Variables, self._hostvars[name])  # Undefined, which says so when it is used.
        variables = self.raw_get(name)
        plain = {} if name in self._read_in_part else self._hostvars.raw_get(name)
        unset = {key for key, value in _ROLE_DEFAULTS.items() if key not in plain and variables.get(key) == value}
        own = {key: plain[key] for key in _ROLE_VARS if key in plain}
        return _FilteredVariables(HostVarsVars({**variables, **own}, self._task.get_loader(), name), unset)

    def __iter__(self) -> Iterator[str]:
        yield from self._hostvars

    def __len__(self) -> int:
        return len(self._hostvars)


class _FilteredVariables(Variables):
    """A view of ``variables`` that leaves out the ``hidden`` names. Templates of the others can still use them."""

    def __init__(self, variables: Variables, hidden: set[str]):
        self._variables = variables
        self._hidden = hidden

    def __getitem__(self, name: str) -> Any:
        if name in self._hidden:
            raise KeyError(name)
        return self._variables[name]

    def __contains__(self, name: object) -> bool:
        return name in self._variables and name not in self._hidden

    def __iter__(self) -> Iterator[str]:
        return (name for name in self._variables if name not in self._hidden)

    def __len__(self) -> int:
        return len(self._variables.keys() - self._hidden)


def _read_role_variables(folder: str) -> dict[str, Any]:
    """Return the merged ``defaults`` or ``vars`` of all the collection's roles."""
    files = COLLECTION.glob(f"roles/*/{folder}/main.yml")
    return {name: value for file in files for name, value in read_yaml(file).items()}


# Read on import, which is once a run: see preload.py.
_ROLE_DEFAULTS, _ROLE_VARS = _read_role_variables("defaults"), _read_role_variables("vars")
