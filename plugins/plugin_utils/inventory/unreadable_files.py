# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the variables of a host outside the run, without its unreadable files, such as another team's vault.

Ansible loads all files of a host or none. An ordinary playbook never asks for such a host, but the plan does.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from ansible.errors import AnsibleError
from ansible.inventory.helpers import get_group_vars
from ansible.parsing.dataloader import DataLoader
from ansible.vars.manager import VariableManager

from ..ansible_insides.objects import find_inventory

if TYPE_CHECKING:
    from ansible.inventory.host import Host
    from ansible.playbook.play import Play


class SkippingLoader(DataLoader):  # type: ignore[misc]  # Ansible has no types.
    """Loads files with the run's ``loader``, and lists in ``skipped`` those that it cannot decrypt, open or parse."""

    def __init__(self, loader: DataLoader):
        super().__init__()
        self._loader = loader
        self.skipped: list[str] = []
        self.set_basedir(loader.get_basedir())

    def load_from_file(self, file_name: str, *args: Any, **kwargs: Any) -> Any:
        try:
            return self._loader.load_from_file(file_name, *args, **kwargs)
        except (AnsibleError, OSError):
            self.skipped.append(str(file_name))
            return None


def read_host_variables(play: Play, host: Host, playbook_folder: str | None = None) -> dict[str, Any]:
    """Return the readable variables of ``host`` in ``play``, as if its playbook were in ``playbook_folder``."""
    loader = SkippingLoader(play.get_loader())
    loader.set_basedir(playbook_folder or loader.get_basedir())
    manager = VariableManager(loader, find_inventory(play.get_variable_manager()))
    try:
        return dict(manager.get_vars(play, host, include_hostvars=False))
    except AnsibleError:  # A vars plugin that opens its files by itself has failed.
        return {**get_group_vars(host.get_groups()), **host.get_vars()}
