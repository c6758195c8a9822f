# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a history of the simulator happen in the lab, and reads both worlds in the same terms."""

from __future__ import annotations

import contextlib
import json
import re
import shlex
import subprocess
from pathlib import Path
from typing import NamedTuple

import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import is_hold

from histories.controller import simulating
from histories.history import Command, Event, History
from histories.simulation import Simulation
from histories.world import CLOSED, INVALIDATED, OPEN, OPTIONS, SERVICE, World, parse
from lab import by_hand, ports
from lab.node import configuration
from lab.service import Node
from support.faults import failed_starts
from support.faults.window_faults import behind_ssh
from support.fleets.fleet import Fleet, Run, requests_of, wait_for

HELD, EMBEDDED = "held", "embedded"
_STORE_BY_COLUMNS = {(by_hand.LIVE,): OPEN, (by_hand.LIVE, by_hand.BACKUP): CLOSED, (by_hand.BACKUP,): INVALIDATED}
_PRINTED = re.compile(r"(?m)(?:^ *|: )((?:.*\bansible-playbook -i \S+ \S*/)?\w+\.yml(?: -.*)?)$")


class State(NamedTuple):
    """What is compared of a world, with the simulator's names. A file is HELD, EMBEDDED or its namespace."""

    store: str
    record: dict
    files: dict[str, str]
    serving: set[str]


class Answer(NamedTuple):
    """The codes with which the plan has ``refused`` a command, and the commands that it has ``printed``."""

    refused: set[str]
    printed: list[str]


class Stage(NamedTuple):
    """An ``entry`` of a history, and what the simulator has made of it. Only a command has an ``answer``."""

    entry: Event | Command
    answer: Answer | None
    state: State


def simulate(history: History) -> list[Stage]:
    """Return a stage for each entry. Each must be possible, but for a release, which the held file may forbid."""
    stages = []
    with simulating():
        simulation = Simulation(history)
        for entry in history.entries:
            count, is_command = len(simulation.history.entries), isinstance(entry, Command)
            simulation.replay([entry])
            has_happened = simulation.history.entries[count:] == (entry,)
            assert has_happened or (not is_command and entry.fault == "release"), f"not possible: {entry}"
            answer = Answer(set(simulation.screen.refused), _playbooks_in(simulation.screen.text))
            stages.append(Stage(entry, answer if is_command else None, _state_of(simulation.world)))
    return stages


def _state_of(world: World) -> State:
    files = {host.name: (own.namespace or EMBEDDED) if (own := parse(host.content)) else HELD for host in world.hosts}
    serving = {host.name for host in world.hosts if world.serves(host)}
    return State(world.store, _compared(world.record.document if world.record else {}), files, serving)


def _compared(document: dict) -> dict:
    """Return the part of a record that has no timestamp and no address."""
    sides = {key: value for key, value in document.get("sides", {}).items() if key not in ("bound", "own_bound")}
    sides["voters"] = {name: _without_addresses(voter) for name, voter in sides.get("voters", {}).items()}
    return {**{key: document.get(key) for key in ("unfinished", "direction", "namespace")}, "sides": sides}


def _without_addresses(voter: dict) -> dict:
    block = voter["block"]
    seats = block and (block["quorum"], [url == block["local_server"] for url in block["leaders"]])
    return {**voter, "block": seats, "machine": None}


def _playbooks_in(text: str) -> list[str]:
    """Return the printed playbooks without their --limit, since the simulator's inventory has no group to name."""
    commands = [re.sub(r"^.*\bansible-playbook -i \S+ \S*/| --limit \S+", "", line) for line in _PRINTED.findall(text)]
    return [command for command in commands if command.split()[0].endswith(".yml")]


class Replay:
    """The only service of a fleet, in the part of the simulator's.

    A fault is made by the method with its name. Inside a run it can only come at the beginning of a step. A history
    with a fence cannot be replayed.
    """

    def __init__(self, services: Fleet, history: History):
        self._services, (self._service,) = services, services.services
        self._folder = services.inventory.parent
        self._variables = {name: value for option in history.options for name, value in OPTIONS[option].items()}
        self._nodes = {self._as_simulated(node.name): node for node in services.nodes}
        self._old_files = {node: node.config_path.read_text() for node in services.nodes}
        self._unlisted: set[Node] = set()
        self._dead: set[Node] = set()
        self._new_name: str | None = None
        self.run: Run | None = None

    def follow(self, stage: Stage) -> Answer | None:
        """Let the entry of ``stage`` happen. A new host gets the name that the simulator has given it."""
        if isinstance(stage.entry, Command):
            return self._type(stage.entry)
        self._new_name = next((name for name in stage.state.files if name not in self._nodes), None)
        self._happen(stage.entry)
        return None

    def state(self) -> State:
        (row,) = by_hand.read_store(self._services.lab, self._service.name)
        files = {name: self._file_of(node) for name, node in self._nodes.items()}
        return State(_STORE_BY_COLUMNS[tuple(sorted(row))], _compared(self._document()), files, self.serving())

    def serving(self) -> set[str]:
        return {name for name, node in self._nodes.items() if node.health() is None}

    def take_timestamps(self, names: set[str]) -> None:
        """Have these nodes take timestamps in turn, so that the checker sees it if their sources differ."""
        for name in sorted(names) * 2:
            self._nodes[name].fresh()

    # Names. The services of a lab share one TimeLock, so a new namespace carries the name of its service.

    def _as_in_lab(self, text: str) -> str:
        text = re.sub(rf"(timelock_rename_to=)(?!{SERVICE}\b)", rf"\1{SERVICE}_", text)
        return text.replace(SERVICE, self._service.name)

    def _as_simulated(self, text: str) -> str:
        return text.replace(f"{self._service.name}_", "").replace(self._service.name, SERVICE)

    # Reading.

    def _file_of(self, node: Node) -> str:
        if is_hold(node.config_path.read_bytes()):
            return HELD
        read = configuration.read(
            node.config_path, node.runtime_path, node.root, node.runtime_root, node.service.version, {}
        )
        return self._as_simulated(read.namespace) if read.servers else EMBEDDED

    def _document(self) -> dict:
        with self._services.lab.postgres.connect(self._service.name) as session:
            if session.execute("SELECT to_regclass('atlasdb_timelock.record')").fetchone() == (None,):
                return {}
            (text,) = session.execute("SELECT document::text FROM atlasdb_timelock.record").fetchone()
        return json.loads(self._as_simulated(text))

    # Runs.

    def _type(self, command: Command) -> Answer:
        assert not any(event.call for event in command.events), "the lab has no breakpoint at a later call of a step"
        self._services.write(self._describe_hosts)
        moments = {f"begin-{event.step}": event.step for event in command.events}
        self.run = run = self._services.begin(*shlex.split(self._as_in_lab(command.text)), breakpoints=tuple(moments))
        try:
            for moment, step in moments.items():
                run.wait_at(moment)
                for event in command.events:
                    if event.step == step:
                        self._happen(event)
                run.go_on(moment)
            run.wait()
        finally:
            run.kill()
        refused = set(re.findall(rf"(?m)^{self._service.name}: ([a-z-]+): ", "\n".join(run.reasons)))
        screen = run.output.rpartition("PLAY RECAP")[2] if run.commands else run.output
        return Answer(refused, _playbooks_in(self._as_simulated(screen)))

    def _describe_hosts(self, everything: dict) -> None:
        everything["vars"].update(self._variables, timelock_quiet_seconds=1)
        group = everything["children"]["atlasdb_services"]["children"][self._service.name]
        # A host that replaces another gets its address, as in the simulator.
        hosts = {name: {**own, "ansible_host": name} for name, own in group["hosts"].items()}
        group["hosts"] = {
            self._as_in_lab(name): hosts[node.name] | behind_ssh(self._lost_flag(node))
            for name, node in self._nodes.items()
            if node not in self._unlisted
        }

    def _lost_flag(self, node: Node) -> Path:
        (self._folder / node.name).mkdir(exist_ok=True)
        return self._folder / node.name / "lost"

    # Faults.

    def _happen(self, event: Event) -> None:
        getattr(self, event.fault)(*([self._nodes[event.host]] if event.host else []))

    def kill(self) -> None:
        self.run.kill_with_workers()

    def lose_ssh(self, node: Node) -> None:
        self._lost_flag(node).touch()

    def crash(self, node: Node) -> None:
        if node.process():
            node.kill()

    def die(self, node: Node) -> None:
        self.lose_ssh(node)
        self.crash(node)
        self._dead.add(node)

    def start(self, node: Node) -> None:
        with contextlib.suppress(subprocess.CalledProcessError):
            node.start()
        wait_for(lambda: node.mode() or not node.process(), f"{node.name} neither answers nor ends")

    def come_back(self, node: Node) -> None:
        self._lost_flag(node).unlink()
        if node in self._dead:
            self._dead.remove(node)
            self.start(node)

    def break_start(self, node: Node) -> None:
        failed_starts.break_start(node)

    def die_and_drop(self, node: Node) -> None:
        self.die(node)
        self._unlisted.add(node)

    def destroy(self, node: Node) -> None:
        self.die(node)
        self._nodes = {name: other for name, other in self._nodes.items() if other is not node}

    def replace(self, node: Node) -> None:
        self.destroy(node)
        for path in node.config_path.parent.glob(".*.timelock-*"):
            path.unlink()
        node.config_path.write_text(self._old_files[node])
        failed_starts.mend(node)
        self._nodes[self._new_name] = node
        self.come_back(node)

    def release(self, node: Node) -> None:
        """Type the held file's command, if it has one. Its conditions are the simulator's to judge."""
        if offer := re.search(r"(?m)^# +(mv .*)$", node.config_path.read_text()):
            subprocess.run(offer[1], shell=True, check=True)
            self.start(node)

    def start_stray(self) -> None:
        node, copy, lab = self._service.nodes[0], self._folder / "stray.yml", self._services.lab
        content, before = yaml.safe_load(self._old_files[node]), requests_of(lab, node)
        content["server"]["port"] = ports.free_port()
        content[node.root].pop("leader", None)
        copy.write_text(yaml.safe_dump(content))
        node.start_with(copy, copy.with_suffix(".log"))
        wait_for(lambda: requests_of(lab, node) > before + 3, "the stray client takes no timestamps")
