# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The README's service on booted hosts, with the inventory that is read from the README."""

from __future__ import annotations

import contextlib
import itertools
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import yaml
from real_fleet import RealFleet

from lab import playbooks
from lab.real import jars
from lab.real.on_hosts import RealHostLab
from support.fleets.fleet import Run
from support.machine import hosts_here

SERVICE = "orders"
RATE = 5
OF_SSH = ("ansible_ssh_private_key_file", "ansible_ssh_args", "ansible_control_path_dir", "ansible_remote_tmp")
"""What a user has in ~/.ssh, or by default."""
WITH_NAMES = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"')
"""Before a file and a command: only that command has the file as its /etc/hosts."""


class ReadmeFleet(RealFleet):
    """Its inventory has only what the manual says to add to the README's: TimeLock's hosts and their authority."""

    def write(self, change: Callable[[dict[str, Any]], object] = lambda everything: None) -> None:
        everything = _read_inventory()
        services = everything["children"]["atlasdb_services"]
        group = services["children"][SERVICE]
        group["hosts"] = {node.name: group["hosts"][node.name] for node in self.nodes}
        group["vars"]["atlasdb_version"] = ".".join(map(str, jars.client_version()))

        connection = self.lab.hosts.connection()
        everything["vars"] |= {name: connection[name] for name in OF_SSH}
        everything["vars"]["timelock_ca_path"] = str(self.lab.timelock.ca_path)
        everything["children"]["timelock_servers"] = {
            "hosts": {host.name: {"timelock_server_address": name} for host, name in self.lab.timelock_names.items()},
            "vars": services["vars"] | self.lab.timelock.variables(),
        }
        change(everything)
        self.inventory.write_text(yaml.safe_dump({"all": everything}, sort_keys=False))

    def begin(self, playbook: str, *arguments: str, breakpoints: tuple[str, ...] = (), **settings: str) -> Run:
        """On a controller that knows the hosts by their names."""
        number = next(n for n in itertools.count() if not (self._folder / f"run-{n}").exists())
        command = [*WITH_NAMES, str(self.lab.names_file), *playbooks.command(self.inventory, playbook, *arguments)]
        return Run(self._folder / f"run-{number}", command, breakpoints, settings)


def _read_inventory() -> dict[str, Any]:
    readme = (playbooks.ROOT / "README.md").read_text(encoding="utf-8")
    (listing,) = re.findall(r"^```yaml\n(.*?)^```", readme, re.MULTILINE | re.DOTALL)
    return yaml.safe_load(listing)["all"]


@contextlib.contextmanager
def readme_fleet(folder: Path) -> Iterator[ReadmeFleet]:
    """The service under load, and three hosts without TimeLock. The block runs inside the hosts' network.

    The service has the README's nodes, or only the first if its client cannot run embedded on several.
    """
    hosts_here.require()
    listed = _read_inventory()["children"]["atlasdb_services"]["children"][SERVICE]["hosts"]
    nodes = len(listed) if jars.allows_several_embedded_nodes() else 1
    lab = RealHostLab.up(folder / "lab", {SERVICE: nodes}, founded=False)
    with contextlib.ExitStack() as undo:
        undo.callback(lab.down)
        undo.callback(lab.keep_logs)
        undo.enter_context(lab.inside())
        made = ReadmeFleet(lab, folder / "fleet", list(lab.services.values()))
        made.load(RATE)
        made.await_more_timestamps()
        made.assert_clean()
        yield made
