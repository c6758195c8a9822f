# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options meet: with each pair of their values a service comes to its end, or is refused as the documentation says."""

from __future__ import annotations

import contextlib
import itertools
import json
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml

from bench import ssh
from lab import by_hand, playbooks
from lab.lab import Lab
from lab.service import Service
from support.databases import fence_logins
from support.faults import failed_starts
from support.faults.samples import some
from support.fleets import option_pairs as drawn
from support.fleets.fleet import CASSANDRA, Fleet, Run, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

DRAWS = list(drawn.draws())
CHOSEN = [DRAWS[0], *some(DRAWS[1:])]
"""The first fleet, which tries the most pairs, and another."""

NODES = 3
GATE = "127.0.0.1"


class End(NamedTuple):
    """What the report must say of a service, and where its timestamps must come from then."""

    outcome: str
    on_timelock: bool


ENDS = {
    drawn.REHEARSAL: End("rehearsed", on_timelock=False),
    drawn.MIGRATE: End("migrated", on_timelock=True),
    drawn.AUTOMATED: End("migrated", on_timelock=True),
    drawn.FAILED_START: End("failed", on_timelock=False),
    drawn.SERVER_LIST: End("given the list", on_timelock=True),
    drawn.RENAME: End("renamed", on_timelock=True),
    drawn.ROLLBACK: End("reversed", on_timelock=False),
    drawn.REPAIR: End("migrated", on_timelock=True),
}

ONE_NODE_FIRST = (drawn.MIGRATE, drawn.AUTOMATED, drawn.RENAME, drawn.REPAIR)
"""The ways that start the nodes of these services in two steps, unless they are to start together."""


class Operator:
    """Does the runs of one draw, and checks after each what it has left. `servers`: TimeLock's, until a new list."""

    def __init__(self, services: Fleet, draw: drawn.Draw, servers: list[str]):
        self._lab, self._services, self._servers = services.lab, services.services, servers
        self._folder = services.inventory.parent
        self._fences = {
            service: fence_logins.for_a_fence(self._lab, service) if its.fence else {}
            for service, its in zip(self._services, draw.services, strict=True)
        }

    def do(self, play: drawn.Play) -> None:
        parts = {self._services[part.position]: part for part in play.parts}
        services = Fleet(self._lab, self._folder / play.playbook, list(parts))
        balancer = Balancer(services.inventory.parent)
        own = {service: self._prepare(service, part.way) for service, part in parts.items()}
        before = {node: node.process() for node in services.nodes}

        with _gate(services.inventory.parent) if play.via else contextlib.nullcontext() as gate:
            run = self._run(services, play, own, balancer, gate)

        assert list(services.reports.glob("*.json")), run.tail
        report = services.report()[0]["services"]
        for service, part in parts.items():
            end, told = report[service.name]["end"], f"{service.name}: {play.values(part)}{run.tail}"
            heard = [balancer.heard(node.name) for node in service.nodes]
            restarted = [node.process() != before[node] for node in service.nodes]
            if code := play.refusal(part):
                assert (end["outcome"], set(end["refused_for"])) == ("refused", {code}), told
                assert not any(restarted) and not any(heard), told
                continue
            assert end["outcome"] == ENDS[part.way].outcome, told
            assert end["turned_back"] == (part.way == drawn.FAILED_START), told
            assert ("own_migration" in [step["step"] for step in end["steps"]]) == (part.way == drawn.AUTOMATED), told
            assert all(restarted), told
            if part.way in ONE_NODE_FIRST:
                steps = {effect["step"] for effect in end["effects"] if effect["effect"] == "start"}
                assert (len(steps) == 1) == (play.start_together and part.way != drawn.AUTOMATED), told
            assert heard == [[] if part.hooks == drawn.NOWHERE else ["leave", "join"]] * NODES, told
            self._assert_serves(service, part)
        assert run.ok == all(not play.refusal(part) and part.way != drawn.FAILED_START for part in play.parts), run.tail
        by_themselves = any(event.get("file") == "side_by_side.yml" for event in run.events)
        assert by_themselves == (play.side_by_side and len(parts) > 1), run.tail

    def _prepare(self, service: Service, way: str) -> dict[str, object]:
        """Make what the way begins with; the service's variables for it."""
        variables: dict[str, object] = dict(self._fences[service])
        if way == drawn.AUTOMATED:
            variables["timelock_migration"] = "automated"
        elif way == drawn.FAILED_START:
            for node in service.nodes:
                failed_starts.fail(node)
        elif way == drawn.SERVER_LIST:
            self._servers = list(self._lab.settings.timelock_urls)
        elif way == drawn.REPAIR:
            service.stop()
            by_hand.store(self._lab, service.name).invalidate()
            variables["timelock_accept_unproven"] = "I have looked on every host"
        return variables

    def _run(self, services: Fleet, play: drawn.Play, own: dict, balancer: Balancer, gate: dict | None) -> Run:
        count = len(play.parts)

        def change(everything: dict) -> None:
            everything["vars"].update(
                timelock_server_urls=self._servers,
                timelock_quiet_seconds=1,
                timelock_max_failed_services=1,
                # Side by side, the last number does not count.
                timelock_waves=[count] if play.one_wave else [1, 1],
                timelock_side_by_side=count if play.side_by_side else 1,
                timelock_start_together=play.start_together,
            )
            if gate:
                everything["hosts"] = {"gate": gate}
                everything["vars"]["timelock_via"] = "gate"
            for service, part in zip(services.services, play.parts, strict=True):
                group = everything["children"]["atlasdb_services"]["children"][service.name]
                group["vars"] |= own[service] | (balancer.variables if part.hooks == drawn.INVENTORY else {})
                # On Cassandra a node that is down is known by this address alone.
                for node in service.nodes:
                    group["hosts"][node.name] |= {"ansible_host": node.address} if node.address else {}

        services.write(change)
        playbook, first = f"{play.playbook}.yml", play.parts[0]
        given = {"timelock_rename_to": _new_name(services.services[0])} if first.way == drawn.RENAME else {}
        if first.hooks == drawn.COMMAND_LINE:
            given |= balancer.variables
        elif first.hooks == drawn.PLAYBOOK:
            wrapper = services.inventory.with_name("site.yml")
            imported = {"import_playbook": f"atlasdb.timelock.{play.playbook}", "vars": balancer.variables}
            wrapper.write_text(yaml.safe_dump([imported]))
            playbook = str(wrapper)
        forks = [f"--forks={NODES - 1}"] if play.few_forks else []
        return services.play(playbook, "-e", json.dumps(given), *forks)

    def _assert_serves(self, service: Service, part: drawn.Part) -> None:
        """Every node takes timestamps where it should, none of which went back, and the fence is as it should be."""
        alone = Fleet(self._lab, self._folder / service.name, [service])
        on_timelock = ENDS[part.way].on_timelock
        (alone.assert_migrated if on_timelock else alone.assert_as_before)()
        assert fence_logins.old_may_log_in(self._lab, service) != (part.service.fence and on_timelock)
        for node in service.nodes if on_timelock else ():
            text = "".join(path.read_text() for path in (node.config_path, node.runtime_path) if path)
            runtime = yaml.safe_load((node.runtime_path or node.config_path).read_text())[node.runtime_root]
            assert runtime["timelockRuntime"]["serversList"]["servers"] == self._servers
            assert (_new_name(service) in text) == (part.way == drawn.RENAME)


class Balancer:
    """Hooks that write down which node leaves and joins. They need a variable that is set in the same place."""

    def __init__(self, folder: Path):
        self._said = folder / "balancer.txt"
        self._said.touch()
        self.variables = {"balancer": str(self._said)}
        for hook, word in (("atlasdb_before_stop_tasks", "leave"), ("atlasdb_after_start_tasks", "join")):
            file = folder / f"{word}.yml"
            file.write_text("- ansible.builtin.shell: echo {{ inventory_hostname }} " + word + " >> {{ balancer }}\n")
            self.variables[hook] = str(file)

    def heard(self, node: str) -> list[str]:
        return [word for name, word in map(str.split, self._said.read_text().splitlines()) if name == node]


def _new_name(service: Service) -> str:
    return f"{service.name}_new"


@contextlib.contextmanager
def _gate(folder: Path) -> Iterator[dict]:
    """The variables of a host with an sshd, at which somebody must log in during the block."""
    # The name of a socket must be short.
    with tempfile.TemporaryDirectory() as sockets, ssh.server(folder, [GATE]) as login:
        try:
            yield login | {"ansible_host": GATE, "ansible_control_path_dir": sockets}
        finally:
            for kept in Path(sockets).iterdir():
                subprocess.run(["ssh", "-F", "none", "-S", kept, "-O", "exit", GATE], capture_output=True, check=False)
    assert "Accepted publickey" in (folder / "sshd.log").read_text()


def _require(draw: drawn.Draw) -> None:
    if any(service.store == CASSANDRA for service in draw.services):
        cassandra_here.require()
    if any(play.via for play in draw.plays) and (reason := ssh.why_not()):
        pytest.skip(reason)


@pytest.mark.long("pairs")
@pytest.mark.parametrize("draw", CHOSEN, ids=lambda draw: f"fleet{DRAWS.index(draw) + 1}")
def test_each_service_comes_to_its_end_or_is_refused_before_its_stop(lab: Lab, tmp_path: Path, draw: drawn.Draw):
    _require(draw)
    _fences, managers, stores = zip(*draw.services, strict=True)
    with (
        fleet(lab, tmp_path, *[NODES] * len(stores), managers=managers, stores=stores, rate=4) as services,
        socket.socket() as silent,
    ):
        # A server at which nobody listens, for a new list to drop.
        silent.bind(("127.0.0.1", 0))
        slip = [f"http://127.0.0.1:{silent.getsockname()[1]}" for play in draw.plays if play.playbook == "server_list"]
        operator = Operator(services, draw, [*lab.settings.timelock_urls, *slip])
        for play in draw.plays:
            operator.do(play)


def test_the_draws_try_every_pair_of_values():
    services = [(play.values(part), play.refusal(part)) for draw in DRAWS for play in draw.plays for part in play.parts]
    for one, other in itertools.combinations(drawn.OPTIONS, 2):
        for values in itertools.product(drawn.OPTIONS[one], drawn.OPTIONS[other]):
            pair = frozenset(zip((one, other), values, strict=True))
            assert drawn.REFUSED.get(pair) in [code for its, code in services if pair <= its.items()], dict(pair)


def test_the_documentation_of_each_refusal_names_the_pair_that_gets_it():
    words = {drawn.RENAME: "rename_namespace.yml", CASSANDRA: "Cassandra"}
    page = (playbooks.ROOT / "docs/refusals.md").read_text()
    for pair, code in drawn.REFUSED.items():
        causes = page.partition(f"### `{code}`")[2].partition("\n#")[0].split("\n\n")
        assert any(all(words[value] in cause for _option, value in pair) for cause in causes), causes
