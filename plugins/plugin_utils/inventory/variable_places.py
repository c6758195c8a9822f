# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The places that set a host's variables: inventory files, group_vars and host_vars, the play, and -e.

Ansible merges them, and keeps only the value with the highest precedence.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible import constants as C
from ansible.inventory.data import InventoryData
from ansible.inventory.group import Group
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import inventory_loader
from ansible.vars.plugins import get_vars_from_inventory_sources, get_vars_from_path

from ..ansible_insides.objects import find_inventory

if TYPE_CHECKING:
    from ansible.inventory.host import Host
    from ansible.playbook.play import Play

FILE_PLUGINS = ("yaml", "ini", "toml")
"""Inventory plugins that only read a file: it can be read again without asking a cloud, or running a script."""

_NO_INVENTORY = ("group_vars", "host_vars", "vars_plugins")

EXTRA, OF_THE_PLAY = "-e", "the variables of the play"


class Place(NamedTuple):
    """The ``variables`` that one place sets.

    ``of`` is their group or host, or None for all hosts of the run. ``within`` has the groups that contain ``of``.
    """

    where: str
    of: Group | Host | None
    within: Collection[Group]
    layer: int
    variables: Mapping[str, Any]

    def is_above(self, other: Place) -> bool:
        """Whether this place is more specific than ``other``, or overrides it.

        Two groups are unordered unless one contains the other. A host's lines in two groups are unordered too.
        """
        if self.of is other.of:
            return self.layer > other.layer
        return other.of is None or other.of in self.within


class _Lines(InventoryData):  # type: ignore[misc]  # Ansible has no types.
    """An inventory that keeps every value that a file gives a host, also where its line in another group differs."""

    def __init__(self) -> None:
        self.found: dict[tuple[str, str | None], dict[str, Any]] = {}
        self._group: str | None = None
        super().__init__()

    def add_host(self, host: str, group: str | None = None, port: int | str | None = None) -> str:
        self._group = group
        return str(super().add_host(host, group, port))

    def set_variable(self, entity: str, varname: str, value: Any) -> None:
        if entity not in self.groups:
            self.found.setdefault((entity, self._group), {})[varname] = value


class VariablePlaces:
    """The places of one run, as Ansible's variable manager for ``play`` reads them.

    ``sources`` are those of the inventory, as in ``ansible_inventory_sources``.
    """

    def __init__(self, play: Play, loader: DataLoader, sources: Sequence[str]):
        manager = play.get_variable_manager()
        self._loader = loader
        self._sources = sources
        self.inventory = find_inventory(manager)
        self._of_the_run = [
            Place(OF_THE_PLAY, None, (), 3, play.get_vars()),
            Place(EXTRA, None, (), 4, manager.extra_vars),
        ]
        self._lines: dict[str, list[tuple[str, Mapping[str, Any]]]] = {}
        self._known: dict[Group | Host, list[Place]] = {}
        if self._may_say_twice():
            for path in _list_files(sources):
                self._read_again(path)

    def of(self, *hosts: Host) -> list[Place]:
        """All places that give variables to these hosts."""
        entities = dict.fromkeys(entity for host in hosts for entity in (*host.get_groups(), host))
        return [place for entity in entities for place in self._places(entity)] + self._of_the_run

    def _may_say_twice(self) -> bool:
        """Whether a host stands in two groups: its later line may have replaced a value."""
        direct = [host.name for group in self.inventory.groups.values() for host in group.hosts]
        return len(set(direct)) < len(direct)

    def _read_again(self, path: str) -> None:
        for name in C.INVENTORY_ENABLED:
            if name.rpartition(".")[2] not in FILE_PLUGINS:
                continue
            plugin, lines = inventory_loader.get(name), _Lines()
            try:
                if not plugin.verify_file(path):
                    continue
                plugin.parse(lines, self._loader, path, cache=False)
            except Exception:  # Ansible also ignores the error and tries the next plugin.
                continue
            for (entity, group), variables in lines.found.items():
                where = "its line" if group is None else f"its line in group {group}"
                self._lines.setdefault(entity, []).append((f"{where} ({path})", variables))
            return

    def _places(self, entity: Group | Host) -> list[Place]:
        if entity not in self._known:
            within = entity.get_ancestors() if isinstance(entity, Group) else {*entity.get_groups()}
            found = [
                Place(where, entity, within, layer, given) for where, layer, given in self._layers(entity) if given
            ]
            self._known[entity] = found
        return self._known[entity]

    def _layers(self, entity: Group | Host) -> Iterator[tuple[str, int, Mapping[str, Any]]]:
        """Read the variables as ansible-inventory does, but keep each place separate."""
        where = f"group {entity.name}" if isinstance(entity, Group) else "its own variables"
        for line, variables in [] if isinstance(entity, Group) else self._lines.get(entity.name, []):
            yield line, 0, variables
        yield where, 0, entity.get_vars()
        for source in self._sources:
            found = get_vars_from_inventory_sources(self._loader, [source], [entity], "all")
            yield f"{where}, beside the inventory {source}", 1, found
        playbooks = self._loader.get_basedir()
        found = get_vars_from_path(self._loader, playbooks, [entity], "all")
        yield f"{where}, beside the playbook in {playbooks}", 2, found


def _list_files(sources: Sequence[str]) -> Iterator[str]:
    """Yield the inventory's ``sources`` in Ansible's order, with the files of a folder in its place."""
    for source in sources:
        if os.path.isdir(source):
            names = [name for name in sorted(os.listdir(source)) if not is_ignored_in_inventory(name)]
            yield from _list_files([os.path.join(source, name) for name in names])
        else:
            yield source


def is_ignored_in_inventory(name: str) -> bool:
    """Return whether Ansible skips a file or a folder of this name in the folder of an inventory."""
    by_pattern = any(re.search(pattern, name) for pattern in C.INVENTORY_IGNORE_PATTERNS)
    return by_pattern or name[0] == "." or name in _NO_INVENTORY or name.endswith((*C.INVENTORY_IGNORE_EXTS,))


def texts_in(value: Any) -> Iterator[str]:
    """All strings in ``value`` that may be templates. Vault values are not templates, and stay encrypted."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        for one in value.values():
            yield from texts_in(one)
    elif isinstance(value, (list, tuple)):
        for one in value:
            yield from texts_in(one)
