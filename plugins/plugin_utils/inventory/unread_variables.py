# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the variables that the team has set and that the run does not read. Ansible says nothing of them."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ...module_utils.planning.checks.inventory import FENCE_OPTION
from ...module_utils.planning.checks.task_files import TASK_FILE_OPTIONS
from ...module_utils.planning.grouping import abbreviate_names, group_by_key
from ...module_utils.printable import key_name, printable
from .internal_variables import COLLECTION
from .misspelt_options import find_misspelt_options, format_misspelling_warnings
from .option_kinds import OPTION_NAMES
from .task_variables import TaskVariables
from .unreadable_files import SkippingLoader, read_host_variables
from .variable_origins import (
    EXTRA_VARS_ORIGIN,
    VariableOrigin,
    VariableOriginReader,
    find_template_words,
    iterate_nested_strings,
)

if TYPE_CHECKING:
    from ansible.inventory.host import Host

_SAFEGUARDS = (FENCE_OPTION, *TASK_FILE_OPTIONS)
"""The options without which a run ends well, but leaves out a step that cannot be made up for."""
_RUN_OPTIONS = (
    "timelock_cleanup_tasks", "timelock_plan_file", "timelock_report_dir", "timelock_side_by_side",
    "timelock_skip_refused", "timelock_status_file", "timelock_waves",
)  # fmt: skip
"""The options that a run reads once, on its first node."""
_OUR_ROLE = re.compile(r"atlasdb\.timelock\.(atlasdb|timelock|timelock_server|timelock_workflow)")

_MOVE_ADVICE = "Move these variables into group_vars/ or host_vars/ beside the inventory."


class UnreadSafeguard(NamedTuple):
    """A fence, hook or clean-up that the run would leave out on a ``node``, with the two sentences of its refusal."""

    node: str
    option: str
    found: str
    do: str


class TeamFolders(NamedTuple):
    """The folders whose group_vars/ and host_vars/ a team may expect to count, and its own plays with their files."""

    paths: list[str]
    plays: list[tuple[str, Mapping[str, Any]]]


def find_team_folders(playbooks: Sequence[str], loader: DataLoader) -> TeamFolders:
    """Return the folders of the team's ``playbooks``, and of those through which they import the collection's.

    Without such a playbook, the working directory takes its place.
    """
    paths: list[str] = []
    plays: list[tuple[str, Mapping[str, Any]]] = []

    def follow(*chain: str) -> None:
        entries = SkippingLoader(loader).load_from_file(chain[-1])
        for entry in entries if isinstance(entries, list) else ():
            imported = next((str(entry[key]) for key in entry if key.endswith("import_playbook")), None)
            if imported is None:
                plays.append((chain[-1], entry))
            elif _is_team_playbook(path := os.path.join(os.path.dirname(chain[-1]), imported)):
                follow(*chain, path)
            else:
                paths.extend(map(os.path.dirname, chain))

    own = list(filter(_is_team_playbook, playbooks))
    for playbook in own:
        follow(os.path.abspath(playbook))
    return TeamFolders(paths if own else [os.getcwd()], plays)


def _is_team_playbook(path: str) -> bool:
    return os.path.isfile(path) and os.path.realpath(os.path.dirname(path)) != str(COLLECTION / "playbooks")


class UnreadVariables:
    """The ``warnings`` on variables that a run does not read for its ``nodes``, and the ``safeguards`` among them."""

    def __init__(self, nodes: Sequence[Host], origins: VariableOriginReader, variables: TaskVariables):
        self._nodes = nodes
        self._origins = origins
        self._variables = variables
        self._unread_origins: list[VariableOrigin] = []
        self.warnings: list[str] = []
        self.safeguards: list[UnreadSafeguard] = []

    def check_folder(self, folder: str, may_be_read_later: bool) -> None:
        """Find what the nodes would get from ``folder``. Ansible reads only the folder of the play's own file."""
        given = self._origins.list_folder_origins(folder, *self._nodes)
        self._unread_origins += given
        found = f"The collection's plays do not read group_vars/ and host_vars/ in {folder}, which set"
        names: set[str] = set()
        for node in self._nodes if given else ():
            lost = self._find_lost_values(node, folder, {name for origin in given for name in origin.variables})
            names.update(lost)
            for option in () if may_be_read_later else filter(lost.get, _SAFEGUARDS):
                self.safeguards.append(UnreadSafeguard(node.name, option, f"{found} {option}.", _MOVE_ADVICE))
        if names:
            self._warn(f"{found} {', '.join(sorted(names))}. {_MOVE_ADVICE}")

    def _find_lost_values(self, node: Host, folder: str, names: set[str]) -> dict[str, Any]:
        """Return the options and Ansible's settings that the variables ``names`` in ``folder`` would change."""
        used = self._variables.raw_get(node.name)
        here, there = (read_host_variables(self._origins.play, node, place) for place in (None, folder))
        # What a task has set takes precedence in both places.
        lost = {name for name in names if _differ(name, there, here) and not _differ(name, here, used)}
        words = {name: find_template_words(value) for name, value in there.items() if name not in ("vars", "groups")}
        while users := {name for name in words.keys() - lost if words[name] & lost}:
            lost |= users
        return {name: there.get(name) for name in lost if name in OPTION_NAMES or name.startswith("ansible_")}

    def check_play(self, file: str, play: Mapping[str, Any]) -> None:
        """Find the options in ``vars`` and ``vars_files`` of a team's ``play`` in ``file``, which end with that play.

        The team may mean them only for that play, so none is refused. A play that runs one of the roles reads them.
        """
        if any(_OUR_ROLE.fullmatch(text) for text in iterate_nested_strings(play)):
            return
        loader, folder = SkippingLoader(self._origins.play.get_loader()), os.path.dirname(file)
        files = [
            loader.load_from_file(os.path.join(folder, name)) for name in iterate_nested_strings(play.get("vars_files"))
        ]
        names = {
            name
            for given in (play.get("vars"), *files)
            if isinstance(given, Mapping)
            for name in OPTION_NAMES.intersection(given)
            if all(_differ(name, given, self._variables.raw_get(node.name)) for node in self._nodes)
        }
        if names:
            self._warn(
                f"The run does not use {', '.join(sorted(names))} from a play in {file}: a play's variables apply only"
                " to that play. Set them in the inventory, or under vars of the import."
            )

    def check_spelling(self) -> None:
        """Find the near misses of options, also in the folders that were checked before."""
        origins = [*self._origins.list_origins(*self._nodes), *self._unread_origins]
        misspelt = find_misspelt_options(origins)
        self.warnings += format_misspelling_warnings(misspelt)
        extra = next(origin.variables for origin in origins if origin.where == EXTRA_VARS_ORIGIN)
        for name, (option, _where) in misspelt.items():
            for origin in origins if option in _SAFEGUARDS and option not in extra else ():
                if option not in origin.variables and _could_be_value_of(option, origin.variables.get(name)):
                    self.safeguards += self._refuse_near_miss(name, option, origin)

    def _refuse_near_miss(self, name: str, option: str, origin: VariableOrigin) -> Iterator[UnreadSafeguard]:
        found = f"{key_name(name)} ({origin.where}) is not a variable of this collection, and {option} is not set."
        empty = "{}" if option == FENCE_OPTION else '""'
        do = f"Rename it to {option}. If it is a variable of your own, set {option}: {empty} beside it."
        for node in self._nodes:
            if origin.entity in (None, node, *node.get_groups()) and not self._variables.raw_get(node.name).get(option):
                yield UnreadSafeguard(node.name, option, found, do)

    def check_run_options(self) -> None:
        """Find the options that are set for the controller, or for the whole run but not for its first node."""
        first, controller = self._nodes[0], self._origins.inventory.get_host("localhost")
        used, of_first = self._variables.raw_get(first.name), (None, first, *first.get_groups())
        places = group_by_key(
            (name, origin.entity.name)
            for origin in self._origins.list_origins(*self._nodes, controller)
            if origin.entity and origin.entity not in of_first
            for name in origin.variables
            if name in (_RUN_OPTIONS if origin.entity is not controller or controller in self._nodes else OPTION_NAMES)
            and _differ(name, origin.variables, used)
        )
        for name, entities in places.items():
            self._warn(
                f"{name} of {abbreviate_names(entities)} is ignored: the run uses the value of {first.name}. Set it"
                " for the group all."
            )

    def check_unreadable_files(self, others: Sequence[Host]) -> None:
        """Name the files that could not be read: those of the hosts ``others``, and of the folders checked before."""
        self._origins.list_origins(*others)
        if files := sorted({file for files in self._origins.unreadable.values() for file in files}):
            owners = abbreviate_names([entity.name for entity in self._origins.unreadable])
            self._warn(
                f"{abbreviate_names(files)} cannot be decrypted or read, so the run ignores those variables of"
                f" {owners}. Not checked: whether they name a node, a file, a unit or a server of this run. If they"
                " might, give the vault password or make the files readable. Otherwise no action is needed."
            )

    def _warn(self, text: str) -> None:
        self.warnings.append(printable(f"Warning: {text}"))


def _could_be_value_of(option: str, value: object) -> bool:
    """Return whether ``value`` asks for a fence or a task file. The name of a login, for example, does not."""
    if option == FENCE_OPTION and not isinstance(value, Mapping):
        return bool(find_template_words(value))
    return isinstance(value, (str, list, Mapping)) and bool(value)


def _differ(name: str, one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    try:
        return one.get(name) is not other.get(name) and bool(one.get(name) != other.get(name))
    except AnsibleError:  # A comparison decrypts a vaulted value.
        return True
