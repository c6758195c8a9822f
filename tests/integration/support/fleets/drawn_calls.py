# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drawn ways in which a team calls a run, from a folder that has two environments."""

from __future__ import annotations

import configparser
import os
import random
import signal
from pathlib import Path
from typing import NamedTuple

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from lab import controller_python, playbooks
from support.fleets.fleet import NO_WAITS, Fleet, Run

OPTION, VARIABLE, FILE, NONE = "option", "variable", "file", "none"
BESIDE, INVENTORY, IMPORT = "beside", "inventory", "import"
PLAN = "plan"
"""In place of a moment: the team only plans, and types the migration that the plan prints."""

HOOKS = ("atlasdb_before_stop_tasks", "atlasdb_after_start_tasks")
HOOK_TAGS = {"plain": [], "page": ["page"], "rare": ["never", "rare"]}
_PASSWORD = "opens-production"


class Setting(NamedTuple):
    """The three ways to give Ansible one setting."""

    option: str
    variable: str
    section: str
    key: str
    value: str


_SETTINGS = {
    "inventory": Setting("-i", "ANSIBLE_INVENTORY", "defaults", "inventory", "production/hosts.yml"),
    "vault": Setting("--vault-password-file", "ANSIBLE_VAULT_PASSWORD_FILE", "defaults", "vault_password_file", "pass"),
    "collection": Setting("", "ANSIBLE_COLLECTIONS_PATH", "defaults", "collections_path", "installed"),
    "tags": Setting("--tags", "ANSIBLE_RUN_TAGS", "tags", "run", "timelock"),
    "skip_tags": Setting("--skip-tags", "ANSIBLE_SKIP_TAGS", "tags", "skip", "page"),
}


class Call(NamedTuple):
    """How a run is called and ended. A setting by FILE is in a configuration that ANSIBLE_CONFIG chooses."""

    seed: int
    playbook: str
    inventory: str
    vault: str
    collection: str
    tags: str
    skip_tags: str
    hook: str
    moment: str
    signal: str

    @classmethod
    def draw(cls, seed: int) -> Call:
        choose, ways = random.Random(f"call {seed}").choice, (OPTION, VARIABLE, FILE)
        is_imported = choose((True, True, False))
        moment = choose((PLAN, "begin-read", "begin-invalidate", "begin-read_back", "begin-restart_first"))
        return cls(
            seed, "imported" if is_imported else "bare", choose(ways), choose(ways),
            choose((VARIABLE, FILE, BESIDE, BESIDE) if is_imported else (VARIABLE, FILE)),
            choose((NONE, *ways)) if is_imported else NONE, choose((NONE, *ways)),
            choose((NONE, INVENTORY, IMPORT if is_imported else INVENTORY, OPTION)), moment,
            NONE if moment == PLAN else choose((signal.SIGINT, signal.SIGTERM, signal.SIGHUP)).name,
        )  # fmt: skip

    def __str__(self) -> str:
        return "-".join(map(str, self))

    @property
    def hook_tasks(self) -> set[str]:
        """The tasks of a hook that Ansible selects. The tag of an import is inherited, also by a task with never."""
        wanted = {"plain": True, "page": self.skip_tags == NONE, "rare": self.tags != NONE}
        return {task for task, runs in wanted.items() if runs and self.hook != NONE}


class Team:
    """A team's folder. Its ansible.cfg leads to staging, whose group and host have the same names as production's."""

    def __init__(self, folder: Path, call: Call, production: Fleet, staging: Fleet):
        self._folder, self._call = folder, call
        self._options: list[str] = []
        self._variables: dict[str, str] = {}
        (folder / "done").mkdir(parents=True)
        (folder / "pass").write_text(_PASSWORD)
        installed = "collections" if call.collection == BESIDE else "installed"
        (folder / installed).symlink_to(os.environ["ANSIBLE_COLLECTIONS_PATH"])
        hooks = self._write_hooks()
        self._write_inventory("staging", staging, {})
        self._write_inventory("production", production, hooks if call.hook == INVENTORY else {})
        self._write_vault()
        self._write_settings()
        if call.hook == OPTION:
            self._options += [word for name, file in hooks.items() for word in ("-e", f"{name}={file}")]
        self._playbook = f"atlasdb.timelock.{'plan' if call.moment == PLAN else 'migrate'}"
        if call.playbook == "imported":
            motd = {"hosts": "all", "gather_facts": False, "tasks": [{"debug": {}, "tags": "motd"}]}
            own = hooks if call.hook == IMPORT else {}
            site = [motd, {"import_playbook": self._playbook, "tags": ["timelock"], "vars": own}]
            (folder / "site.yml").write_text(yaml.safe_dump(site))
            self._playbook = "site.yml"

    def begin(self) -> Run:
        """Start the drawn run, which waits at its moment."""
        watched = {
            "ANSIBLE_CALLBACK_PLUGINS": str(playbooks.CALLBACKS), "ANSIBLE_CALLBACKS_ENABLED": "breakpoints",
            "LAB_RUN": str(self._folder / "called"), "LAB_BREAKPOINTS": self._call.moment,
        }  # fmt: skip
        command = ["ansible-playbook", *self._options, self._playbook]
        return self._start("called", command, watched | self._variables)

    def type(self, command: str, name: str = "typed") -> Run:
        """Run a printed command in a new shell, which has no variable of Ansible."""
        return self._start(name, ["sh", "-c", command], {}).wait()

    def list_done(self, hook: str) -> set[str]:
        """Return the tasks of a hook that have run, and have read production's vault."""
        return {path.suffix[1:] for path in self._folder.glob(f"done/{hook}.production.*")}

    def _start(self, name: str, command: list[str], variables: dict[str, str]) -> Run:
        shell = {key: os.environ[key] for key in ("PATH", "LC_ALL", "PYTHONPYCACHEPREFIX", "PYTHONWARNINGS")}
        shell |= {"HOME": str(self._folder), **controller_python.environment(), **variables}
        words = ["env", "-i", "-C", str(self._folder), *map("=".join, shell.items()), *command]
        return Run(self._folder / name, words, (), {})

    def _write_hooks(self) -> dict[str, str]:
        for hook in HOOKS:
            done = f"{self._folder}/done/{hook}.{{{{ vaulted }}}}"
            tasks = [
                {"ansible.builtin.command": {"argv": ["touch", f"{done}.{task}"]}, "tags": tags}
                for task, tags in HOOK_TAGS.items()
            ]
            (self._folder / f"{hook}.yml").write_text(yaml.safe_dump(tasks))
        return {hook: str(self._folder / f"{hook}.yml") for hook in HOOKS}

    def _write_inventory(self, name: str, services: Fleet, variables: dict[str, str]) -> None:
        document = yaml.safe_load(services.inventory.read_text())
        document["all"]["vars"].update(NO_WAITS, timelock_quiet_seconds=1, **variables)
        fleet = document["all"]["children"]["atlasdb_services"]
        (group,) = fleet["children"].values()
        (host,) = group["hosts"].values()
        fleet["children"] = {"orders": {**group, "hosts": {"orders-1": host}}}
        (self._folder / name / "group_vars").mkdir(parents=True)
        (self._folder / name / "hosts.yml").write_text(yaml.safe_dump(document))

    def _write_vault(self) -> None:
        vault = VaultLib().encrypt("vaulted: production", VaultSecret(_PASSWORD.encode()))
        (self._folder / "production/group_vars/orders.yml").write_bytes(vault)

    def _write_settings(self) -> None:
        (self._folder / "ansible.cfg").write_text("[defaults]\ninventory = staging/hosts.yml\n")
        chosen = configparser.ConfigParser()
        chosen.read(self._folder / "ansible.cfg")
        for name, setting in _SETTINGS.items():
            way = getattr(self._call, name)
            if way == OPTION:
                self._options += [setting.option, setting.value]
            elif way == VARIABLE:
                self._variables[setting.variable] = setting.value
            elif way == FILE:
                chosen.read_dict({setting.section: {setting.key: setting.value}})
                self._variables["ANSIBLE_CONFIG"] = "production.cfg"
        with open(self._folder / "production.cfg", "w", encoding="utf-8") as file:
            chosen.write(file)
