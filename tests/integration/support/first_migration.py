# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows docs/first-migration.md in the lab. `tests/run.py support.first_migration` writes the page's screens anew.

A screen is a ``console`` block: a command after ``$``, and all that it prints with Ansible's default callback.
"""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from lab import controller_python, playbooks
from lab.lab import Lab
from lab.layout import NodeSettings, ServiceSettings

from .fleets.fleet import LONGEST_RUN_SECONDS, Fleet, new_lab

PAGE = playbooks.ROOT / "docs/first-migration.md"
SCREEN = re.compile(r"^```console\n\$ (?P<command>[^\n]+)\n(?P<output>.*?)^```$", re.MULTILINE | re.DOTALL)
GRANTS = re.compile(r"^```sql\n(.*?)^```$", re.MULTILINE | re.DOTALL)
SERVICE = "orders"

RUN_ID = re.compile(r"\d{8}T\d{6}Z-[0-9a-f]{6}")
NUMBER = re.compile(r"(?<![\d/])\d+(\.\d+)?(?![\d/])( (s|min)\b)?")
"""Matches a number or a duration, except in a count such as ``(1/9)`` or ``3/3``, which is the same in every run."""
WAIT = re.compile(r"\d\d:\d\d:\d\d UTC")
"""Is in the lines that a run prints only on a busy machine."""


def follow_page(page: str, folder: Path) -> str:
    """Grant what the ``page`` says and type its commands. Return the page with the screens that they have printed."""
    with new_lab(folder / "lab", tls=True) as lab:
        fleet = _start_service(lab, folder / "controller")
        _grant(lab, GRANTS.findall(page))
        names = _list_example_names(fleet)

        def take_screen(screen: re.Match[str]) -> str:
            output = _type(screen["command"], fleet.inventory.parent)
            for in_lab, in_example in names.items():
                output = output.replace(in_lab, in_example)
            assert str(folder) not in output and str(playbooks.ROOT) not in output, output
            lines = [line.rstrip() for line in output.strip().splitlines() if not WAIT.search(line)]
            return "\n".join(["```console", f"$ {screen['command']}", *lines, "```"])

        renewed = SCREEN.sub(take_screen, page)
        fleet.assert_migrated()
        return renewed


def list_lasting_lines(page: str) -> list[str]:
    """Return the lines of the screens of a ``page``, without the ids, numbers and padding that differ between runs."""
    screens = "\n".join(screen[0] for screen in SCREEN.finditer(page))
    masked = NUMBER.sub("N", RUN_ID.sub("RUN", screens))
    return [" ".join(line.rstrip("*").split()) for line in masked.splitlines()]


def _start_service(lab: Lab, folder: Path) -> Fleet:
    """Start the README's service, and write its inventory and an ansible.cfg into ``folder``."""
    nodes = [NodeSettings(f"{SERVICE}-{number}", 0) for number in (1, 2, 3)]
    lab.add([ServiceSettings(SERVICE, nodes=nodes)])
    fleet = Fleet(lab, folder, [lab.services[SERVICE]])
    fleet.names_health = False
    fleet.set(timelock_steady_seconds=2)
    fleet.load(2)
    fleet.await_more_timestamps(3)
    # A printed command repeats Ansible's environment variables, and a reader has none.
    settings = [f"{key} = {os.environ[f'ANSIBLE_{key.upper()}']}" for key in ("collections_path", "home", "remote_tmp")]
    (folder / "ansible.cfg").write_text("\n".join(["[defaults]", *settings, ""]))
    return fleet


def _grant(lab: Lab, statements: list[str]) -> None:
    """Leave the service's login only what AtlasDB needs, and then run the page's ``statements``."""
    with lab.postgres.connect(SERVICE) as session:
        session.execute(f"GRANT USAGE, CREATE ON SCHEMA public TO {SERVICE}")
        session.execute(f"ALTER DATABASE {SERVICE} OWNER TO postgres")
        for statement in statements:
            session.execute(statement)


def _list_example_names(fleet: Fleet) -> dict[str, str]:
    """Return what the page shows for each path and address of the lab: those of the README's inventory."""
    names = {
        str(fleet.inventory.parent): "/home/ops",
        str(fleet.lab.layout.trust_store): "/etc/pki/timelock-trust.jks",
    }
    for number, url in enumerate(fleet.lab.settings.timelock_urls, 1):
        names[url] = f"https://timelock-{number}.example.com:8421"
    for node in fleet.nodes:
        names[str(node.unit)] = f"/opt/{SERVICE}"
        names[node.url] = f"https://{node.name}.example.com:8443"
    return names


def _type(command: str, folder: Path) -> str:
    """Run a ``command`` in ``folder``, and return what it has printed. It must succeed."""
    environment = {
        name: value
        for name, value in playbooks.environment(**controller_python.environment()).items()
        if not name.startswith("ANSIBLE_")
    }
    run = subprocess.run(
        shlex.split(command), cwd=folder, env=environment, timeout=LONGEST_RUN_SECONDS, check=False, text=True,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip
    assert run.returncode == 0, run.stdout
    return run.stdout


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        PAGE.write_text(follow_page(PAGE.read_text(encoding="utf-8"), Path(temporary)), encoding="utf-8")
