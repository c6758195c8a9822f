# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds every origin of a host's variables: inventory files, group_vars and host_vars, the play, and -e.

Ansible merges them, and keeps only the value with the highest precedence.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.inventory.data import InventoryData
from ansible.inventory.group import Group
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import inventory_loader
from ansible.vars.plugins import get_vars_from_inventory_sources

from ..ansible_insides.objects import find_inventory
from .unreadable_files import SkippingLoader

if TYPE_CHECKING:
    from ansible.inventory.host import Host
    from ansible.playbook.play import Play

STATIC_INVENTORY_PLUGINS = ("yaml", "ini", "toml")
"""Inventory plugins that only read a file: it can be read again without asking a cloud, or running a script."""

_NON_INVENTORY_FOLDERS = ("group_vars", "host_vars", "vars_plugins")

EXTRA_VARS_ORIGIN, PLAY_VARS_ORIGIN = "-e", "the variables of the play"


class VariableOrigin(NamedTuple):
    """One source of Ansible variables, such as a group's group_vars or -e, with the ``variables`` that it sets.

    ``entity`` is their group or host, or None for all hosts of the run. ``parent_groups`` has the groups that contain
    it.
    """

    where: str
    """The description of this source of variables, for messages."""
    entity: Group | Host | None
    parent_groups: Collection[Group]
    layer: int
    variables: Mapping[str, Any]

    def overrides(self, other: VariableOrigin) -> bool:
        """Return whether this source of Ansible variables takes precedence over the source ``other``.

        It does if it is more specific, or of a later layer. Two groups are unordered unless one contains the other. A
        host's lines in two groups are unordered too.
        """
        if self.entity is other.entity:
            return self.layer > other.layer
        return other.entity is None or other.entity in self.parent_groups


class _InventoryHostVarsRecorder(InventoryData):  # type: ignore[misc]  # Ansible has no types.
    """An Ansible inventory that records a host's inline variables separately for each group that lists the host."""

    def __init__(self) -> None:
        self.variables_by_line: dict[tuple[str, str | None], dict[str, Any]] = {}
        self._group: str | None = None
        super().__init__()

    def add_host(self, host: str, group: str | None = None, port: int | str | None = None) -> str:
        self._group = group
        return str(super().add_host(host, group, port))

    def set_variable(self, entity: str, varname: str, value: Any) -> None:
        if entity not in self.groups:
            self.variables_by_line.setdefault((entity, self._group), {})[varname] = value


class VariableOriginReader:
    """Reads each source of a run's variables separately, where Ansible's variable manager would merge them.

    ``sources`` are those of the inventory, as in ``ansible_inventory_sources``. ``unreadable`` has the files that were
    skipped so far, by group or host.
    """

    def __init__(self, play: Play, loader: DataLoader, sources: Sequence[str]):
        manager = play.get_variable_manager()
        self._loader = loader
        self._sources = sources
        self.play = play
        self.unreadable: dict[Group | Host, list[str]] = {}
        self.inventory = find_inventory(manager)
        self._run_wide_origins = [
            VariableOrigin(PLAY_VARS_ORIGIN, None, (), 3, play.get_vars()),
            VariableOrigin(EXTRA_VARS_ORIGIN, None, (), 4, manager.extra_vars),
        ]
        self._host_lines: dict[str, list[tuple[str, Mapping[str, Any]]]] = {}
        self._cache: dict[Group | Host, list[VariableOrigin]] = {}
        if self._has_host_in_several_groups():
            for path in _list_inventory_files(sources):
                self._read_inline_host_vars(path)

    def list_origins(self, *hosts: Host) -> list[VariableOrigin]:
        """Return every source that sets variables for ``hosts``: their groups, themselves, the play and -e."""
        return [
            origin for entity in _list_with_groups(hosts) for origin in self._list_group_or_host_origins(entity)
        ] + self._run_wide_origins

    def list_folder_origins(self, folder: str, *hosts: Host) -> list[VariableOrigin]:
        """Return what group_vars/ and host_vars/ in ``folder`` set for ``hosts``, unless the run reads that folder."""
        read = [source if os.path.isdir(source) else os.path.dirname(source) for source in self._sources]
        if os.path.realpath(folder) in map(os.path.realpath, filter(None, [*read, self._loader.get_basedir()])):
            return []
        return [
            VariableOrigin(f"for {entity.name}, in {folder}", entity, (), 2, given)
            for entity in _list_with_groups(hosts)
            if (given := self._read_beside(folder, entity))
        ]

    def _read_beside(self, path: str, entity: Group | Host) -> Mapping[str, Any]:
        """Return what the vars plugins can read for ``entity`` beside an inventory or in a folder."""
        loader, found = SkippingLoader(self._loader), {}
        try:
            found = get_vars_from_inventory_sources(loader, [path], [entity], "all")
        except AnsibleError:
            loader.skipped.append(f"a file beside {path}")
        if loader.skipped:
            self.unreadable.setdefault(entity, []).extend(loader.skipped)
        return found

    def _has_host_in_several_groups(self) -> bool:
        """Return whether any host is listed in several groups, so that a later line may have replaced a value."""
        direct = [host.name for group in self.inventory.groups.values() for host in group.hosts]
        return len(set(direct)) < len(direct)

    def _read_inline_host_vars(self, path: str) -> None:
        for name in C.INVENTORY_ENABLED:
            if name.rpartition(".")[2] not in STATIC_INVENTORY_PLUGINS:
                continue
            plugin, recorder = inventory_loader.get(name), _InventoryHostVarsRecorder()
            try:
                if not plugin.verify_file(path):
                    continue
                plugin.parse(recorder, self._loader, path, cache=False)
            except Exception:  # Ansible also ignores the error and tries the next plugin.
                continue
            for (entity, group), variables in recorder.variables_by_line.items():
                where = "its line" if group is None else f"its line in group {group}"
                self._host_lines.setdefault(entity, []).append((f"{where} ({path})", variables))
            return

    def _list_group_or_host_origins(self, entity: Group | Host) -> list[VariableOrigin]:
        if entity not in self._cache:
            parents = entity.get_ancestors() if isinstance(entity, Group) else {*entity.get_groups()}
            found = [
                VariableOrigin(where, entity, parents, layer, given)
                for where, layer, given in self._read_variable_layers(entity)
                if given
            ]
            self._cache[entity] = found
        return self._cache[entity]

    def _read_variable_layers(self, entity: Group | Host) -> Iterator[tuple[str, int, Mapping[str, Any]]]:
        """Yield each source of Ansible variables for a group or a host: its description, precedence and variables.

        They are read as ansible-inventory does, but not merged.
        """
        where = f"group {entity.name}" if isinstance(entity, Group) else "its own variables"
        for line, variables in [] if isinstance(entity, Group) else self._host_lines.get(entity.name, []):
            yield line, 0, variables
        yield where, 0, entity.get_vars()
        for source in self._sources:
            yield f"{where}, beside the inventory {source}", 1, self._read_beside(source, entity)
        playbooks = self._loader.get_basedir()
        yield f"{where}, beside the playbook in {playbooks}", 2, self._read_beside(playbooks, entity)


def _list_with_groups(hosts: Sequence[Host]) -> list[Group | Host]:
    return list(dict.fromkeys(entity for host in hosts for entity in (*host.get_groups(), host)))


def _list_inventory_files(sources: Sequence[str]) -> Iterator[str]:
    """Yield the inventory files of ``sources`` in Ansible's order, with each folder expanded to its files."""
    for source in sources:
        if os.path.isdir(source):
            names = [name for name in sorted(os.listdir(source)) if not is_ignored_in_inventory(name)]
            yield from _list_inventory_files([os.path.join(source, name) for name in names])
        else:
            yield source


def is_ignored_in_inventory(name: str) -> bool:
    """Return whether Ansible ignores a file or a folder of this ``name`` inside an inventory directory."""
    by_pattern = any(re.search(pattern, name) for pattern in C.INVENTORY_IGNORE_PATTERNS)
    return by_pattern or name[0] == "." or name in _NON_INVENTORY_FOLDERS or name.endswith((*C.INVENTORY_IGNORE_EXTS,))


def find_template_words(value: Any) -> set[str]:
    """Return the words in the Jinja expressions of ``value``, among which are the variables that it uses."""
    expressions = (found for text in iterate_nested_strings(value) for found in re.findall(r"(?s)\{[{%].*[%}]\}", text))
    return {word for expression in expressions for word in re.findall(r"\w+", expression)}


def iterate_nested_strings(value: Any) -> Iterator[str]:
    """Yield all strings in ``value`` and its nested lists and mappings. Vault values are skipped, not decrypted."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        for inner in value.values():
            yield from iterate_nested_strings(inner)
    elif isinstance(value, (list, tuple)):
        for inner in value:
            yield from iterate_nested_strings(inner)
