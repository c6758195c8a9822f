# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round: new services of a lab are restarted by a bare playbook, pinged, planned, migrated or brought back.

All by ansible-playbook as its user has it, and with the environment's own Python on the nodes: neither the tests'
controller (lab.controller_python) nor the lab's hosts' Python (lab.host_python), which both do less than that.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

import yaml

from bench import ssh
from bench.observed import Figures, Observer, beyond_one_restart, figures
from bench.usage import Usage, watch
from lab import inventory, playbooks, processes
from lab.lab import END_GRACE_SECONDS, Lab, services_named
from lab.layout import DEFAULT_VERSION, POSTGRES
from lab.service import Node, Service

BARE = Path(__file__).with_name("bare.yml")
PLAN = "playbooks/plan.yml"
PROGRAMS = Path(sys.executable).parent
RELEASE, RELEASE_VERSION = "ee6b7d4e", "1.1.0"
"""The last release. The bench prints a comparison with it, which is not part of the page."""
FORKS = 5
ADDRESSES = [f"127.0.1.{number}" for number in range(1, 4)]
NODES_OF_A_PLANNED_SERVICE = 4
TAIL_LINES = 40
SHARE_SECONDS = 5
"""The lab's share needs at least this much processor time, since that is read only once a second."""
UNWATCHED = Figures(0, 0, 0, {})

_NUMBERS = itertools.count(1)


class Shape(NamedTuple):
    """How many nodes there are, the seconds that each takes to stop and to start, and the lab's name of the store."""

    nodes: int
    stop: float = 0
    start: float = 0
    store: str = POSTGRES


class Measured(NamedTuple):
    """The seconds of a command, by the clock and of the processor; what the observer saw; the plan's estimate.

    `share_of_lab`: of the machine's processor time in `beyond_one_restart`, the part that is not the controller's.
    `host_looks`: the seconds of the outage in which a look at a host of the store was under way.
    """

    clock: float
    processor: float
    seen: Figures = UNWATCHED
    expected_outage: float = 0
    usage: Usage = Usage()
    share_of_lab: float | None = None
    host_looks: float = 0


Round = dict[str, Measured]
"""By what was played: `bare`, `ping`, `checkout`, `release`, `reverse`, `quarter`."""


@dataclass
class Bench:
    """A lab, and how Ansible reaches it.

    `login`: how it logs in to ADDRESSES, or empty for local connections. `via`: store and TimeLock are reached through
    the first of them. `release`: the collection of RELEASE, to compare with.
    """

    lab: Lab
    folder: Path
    login: dict = field(default_factory=dict)
    via: bool = False
    release: Path | None = None

    def migrations(self, shape: Shape) -> Generator[Round]:
        """In each round this version and the release migrate a new service each."""
        for versions in self._take_turns():
            yield {name: self._migrate(shape, collection) for name, collection in versions}

    def migrations_after_warming_up(self, shape: Shape) -> Generator[Round]:
        """As `migrations`, after one that is not counted: a new JVM is slow for whichever version comes first."""
        self._migrate(shape)
        yield from self.migrations(shape)

    def restart_and_migrations(self, shape: Shape) -> Generator[Round]:
        """As `migrations`, and the first round also has a service that is pinged and restarted."""
        with self._new_service(shape) as service:
            plain = {"ping": service.ping(), "bare": service.observe(BARE)}
        rounds = self.migrations(shape)
        yield {**plain, **next(rounds)}
        yield from rounds

    def there_and_back(self, shape: Shape) -> Round:
        with self._new_service(shape) as service:
            return {"checkout": service.migrate(), "reverse": service.observe("playbooks/reverse.yml")}

    def plans(self, shape: Shape) -> Generator[Round]:
        """In each round one fleet of running nodes is pinged and planned. In the first, so is a quarter of it alone."""
        count = shape.nodes // NODES_OF_A_PLANNED_SERVICE
        # One PostgreSQL has no room for eight sessions of each.
        with self._new_services(count, Shape(NODES_OF_A_PLANNED_SERVICE), sessions=1) as services:
            played = {"quarter": _Fleet(self, services[-max(count // 4, 1) :]).play(PLAN)}
            fleet = _Fleet(self, services)
            for versions in self._take_turns():
                played["ping"] = fleet.ping()
                yield played | {name: fleet.play(PLAN, collection) for name, collection in versions}
                played = {}

    def _take_turns(self) -> Iterator[list[tuple[str, Path | None]]]:
        """For each round the names and collections of the versions, which go first in turn."""
        versions = [("checkout", None), *([("release", self.release)] if self.release else [])]
        return itertools.cycle([versions, versions[::-1]])

    def _migrate(self, shape: Shape, collection: Path | None = None) -> Measured:
        with self._new_service(shape) as service:
            return service.migrate(collection)

    @contextlib.contextmanager
    def _new_services(self, count: int, shape: Shape, sessions: int = 0) -> Iterator[list[Service]]:
        names = [f"s{next(_NUMBERS)}" for _service in range(count)]
        for settings in services_named(names, shape.nodes, ["sls"], DEFAULT_VERSION, stores=[shape.store]):
            self.lab.add([replace(settings, sessions=sessions)])
        services = [self.lab.services[name] for name in names]
        try:
            yield services
        finally:
            nodes_running = (node.process() for service in services for node in service.nodes)
            processes.end(list(filter(None, nodes_running)), END_GRACE_SECONDS)

    @contextlib.contextmanager
    def _new_service(self, shape: Shape) -> Iterator[_WatchedService]:
        with self._new_services(1, shape) as (service,):
            # The first node of the bare playbook then serves alone, as that of a migration does.
            service.need_no_quorum()
            for node in service.nodes:
                slow_down(node, shape.stop, shape.start)
            yield _WatchedService(self, service, shape)


@contextlib.contextmanager
def new_bench(by_ssh: bool = False, via: bool = False, with_release: bool = False) -> Iterator[Bench]:
    """Raises RuntimeError if a part does not come up, as the rounds do if a playbook fails."""
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        login = stack.enter_context(ssh.server(folder, ADDRESSES)) if by_ssh else {}
        lab = Lab.up(folder / "lab", [])
        stack.callback(lab.down)
        release = playbooks.unpack_release(RELEASE, folder / "release") if with_release else None
        yield Bench(lab, folder, login, via, release)


def slow_down(node: Node, stop: float, start: float) -> None:
    """From now on the node's process takes so many seconds to end, and to begin to serve."""
    text = node.script.read_text()
    command, kill = node.command(), 'kill "$PID"'
    for part, slowly in ((command, f"{command} --start-seconds {start}"), (kill, f"sleep {stop}; {kill}")):
        assert part in text, f"{node.script} does not start and stop a node as the bench expects"
        text = text.replace(part, slowly)
    node.script.write_text(text)


class _Fleet:
    """Services with an inventory and a folder of their own."""

    def __init__(self, bench: Bench, services: list[Service]):
        self.folder = bench.folder / services[0].name
        self.folder.mkdir(parents=True, exist_ok=True)
        lab = bench.lab
        rendered = inventory.render(lab.layout, services, lab.settings.timelock_urls, lab.cassandra, names_health=True)
        self.all = yaml.safe_load(rendered)["all"]
        self.all["vars"] |= {"ansible_python_interpreter": sys.executable, "ansible_pipelining": True}
        nodes = [node for service in services for node in service.nodes]
        self.hosts = self.all["hosts"] = {
            node.name: {"ansible_host": address, **bench.login} if bench.login else {}
            for node, address in zip(nodes, itertools.cycle(ADDRESSES))
        }
        if bench.via:
            self.hosts["gate"] = {"ansible_host": ADDRESSES[0], **bench.login}
            self.all["vars"]["timelock_via"] = "gate"

    def ping(self) -> Measured:
        return self._run(["ansible", "atlasdb_services", "-m", "ansible.builtin.ping"])

    def play(self, playbook: Path | str, collection: Path | None = None) -> Measured:
        return self._run(["ansible-playbook", str(playbook)], collection)

    def _run(self, words: list[str], collection: Path | None = None) -> Measured:
        path, log = self.folder / "inventory.yml", self.folder / "log"
        path.write_text(yaml.safe_dump({"all": self.all}, sort_keys=False))
        command = [str(PROGRAMS / words[0]), *words[1:], "-i", str(path), "--forks", str(FORKS)]
        other = {"ANSIBLE_COLLECTIONS_PATH": str(collection.parents[2])} if collection else {}
        began, used = time.monotonic(), _processor_of_children()
        with log.open("wb") as output:
            run = subprocess.Popen(
                command, cwd=collection or playbooks.ROOT, env=playbooks.environment(**other),
                stdin=subprocess.DEVNULL, stdout=output, stderr=output,
            )  # fmt: skip
            with run:
                usage = watch(run)
        if run.returncode != 0:
            raise RuntimeError("\n".join(log.read_text(errors="replace").splitlines()[-TAIL_LINES:]))
        return Measured(time.monotonic() - began, _processor_of_children() - used, usage=usage)


def _processor_of_children() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class _WatchedService(_Fleet):
    """One service, with the observer."""

    def __init__(self, bench: Bench, service: Service, shape: Shape):
        super().__init__(bench, [service])
        self.service = service
        self.is_local = not bench.login
        store_hosts = self.all["children"].get("cassandra_nodes", {}).get("hosts", {})
        self.observer = Observer(service, self.folder, store_hosts)
        shells = self.observer.wrap()
        for node in service.nodes:
            self.hosts[node.name] |= {"ansible_shell_executable": shells[node.name], "bench_script": str(node.script)}
        for name, variables in store_hosts.items():
            variables["ansible_shell_executable"] = shells[name]
        if restart := shape.stop + shape.start:
            self.all["vars"]["atlasdb_restart_seconds"] = restart

    def observe(self, playbook: Path | str, collection: Path | None = None) -> Measured:
        with self.observer.watching():
            measured = self.play(playbook, collection)
        timelines = self.observer.timelines()
        machine = controller = 0.0
        for span in beyond_one_restart(timelines):
            busy, run = measured.usage.between(span)
            # On a local connection the workers wait for the modules, whose time then counts as theirs.
            modules = self.observer.processor_of_modules(span) if self.is_local else 0
            machine, controller = machine + busy, controller + max(run - modules, 0)
        seen = figures(timelines, self.service.nodes[0].name)
        began = min(line.stop_began for line in timelines.values())
        return measured._replace(
            seen=seen,
            share_of_lab=1 - controller / machine if machine > SHARE_SECONDS else None,
            host_looks=self.observer.seconds_on_store_hosts((began, began + seen.outage)),
        )

    def migrate(self, collection: Path | None = None) -> Measured:
        measured = self.observe("playbooks/migrate.yml", collection)
        (report,) = self.folder.glob("timelock-reports/*.json")
        end = json.loads(report.read_text())["services"][self.service.name]["end"]
        return measured._replace(expected_outage=end["expected_seconds"] or 0)
