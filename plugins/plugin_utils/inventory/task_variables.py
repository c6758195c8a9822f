# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Other hosts' variables, as the running task would see them on those hosts.

Ansible's ``hostvars`` has only the inventory, facts and ``-e``. It lacks what a play, an import, an include or a role's
parameters set. Every option of another host is therefore read through ``as_seen_here``.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Mapping, cast

from ansible.vars.hostvars import HostVars, HostVarsVars

from ..ansible_insides.objects import find_inventory, find_running_task, get_role
from .internal_variables import COLLECTION, read_yaml

if TYPE_CHECKING:
    from ansible.playbook.task import Task

Variables = Mapping[str, Any]


def as_seen_here(hostvars: Mapping[str, Variables]) -> Mapping[str, Variables]:
    """``hostvars``, with the variables of the running task. Any other mapping of hosts is returned as it is."""
    task = find_running_task()
    return TaskVariables(hostvars, task) if task and isinstance(hostvars, HostVars) else hostvars


def parameters_of(task: Task) -> dict[str, Any]:
    """The variables that the user's roles, blocks and includes give ``task``, for a play that goes on in its place."""
    role = get_role(task)
    of_roles = role.get_vars(task.get_dep_chain()) if role else {}
    given = {**of_roles, **task.get_vars(), **task.get_include_params()}
    return {name: value for name, value in given.items() if name not in _VARS}


class TaskVariables(Mapping[str, Variables]):
    """Each host's variables for ``task``, in Ansible's own precedence.

    The collection's defaults are left out: which of them a task sees depends on the roles that ran before it. The
    roles' internal variables do not hide the inventory's of the same name.
    """

    def __init__(self, hostvars: HostVars, task: Task):
        self._hostvars = hostvars
        self._task = task
        self._known: dict[str, dict[str, Any]] = {}

    def raw_get(self, name: str) -> dict[str, Any]:
        """The variables of the host ``name``, with their templates unresolved."""
        if name not in self._known:
            play = self._task.get_play()
            manager = play.get_variable_manager()
            self._known[name] = manager.get_vars(play, find_inventory(manager).get_host(name), self._task)
        return self._known[name]

    def __getitem__(self, name: str) -> Variables:
        if name not in self._hostvars:
            return cast(Variables, self._hostvars[name])  # Undefined, which says so when it is used.
        variables, plain = self.raw_get(name), self._hostvars.raw_get(name)
        unset = {key for key, value in _DEFAULTS.items() if key not in plain and variables.get(key) == value}
        own = {key: plain[key] for key in _VARS if key in plain}
        return _Without(HostVarsVars({**variables, **own}, self._task.get_loader(), name), unset)

    def __iter__(self) -> Iterator[str]:
        yield from self._hostvars

    def __len__(self) -> int:
        return len(self._hostvars)


class _Without(Variables):
    """``variables`` without the ``hidden`` ones, which the templates of the others can still use."""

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


def _of_roles(folder: str) -> dict[str, Any]:
    """The ``defaults`` or the ``vars`` of all the collection's roles."""
    files = COLLECTION.glob(f"roles/*/{folder}/main.yml")
    return {name: value for file in files for name, value in read_yaml(file).items()}


# Read on import, which is once a run: see preload.py.
_DEFAULTS, _VARS = _of_roles("defaults"), _of_roles("vars")
