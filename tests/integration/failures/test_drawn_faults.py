# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After any fault at any moment, a run says of each node what the lab knows, and its commands bring the service up."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator

import psutil
import pytest

from lab.service import Node
from support.faults.drawn_faults import (
    OF_THE_CONNECTION,
    OF_THE_DISK,
    PROCEDURES,
    STATUS_FILE,
    Draw,
    Scene,
    controller_is_killed,
    disk_is_full,
)
from support.fleets.fleet import PATIENCE_SECONDS, Fleet, Run, fleet, lab, wait_for
from support.machine import mounts

__all__ = ["lab"]

pytestmark = pytest.mark.long("draws")

SERVING, NOT_SERVING, DOWN, UNKNOWN = "serving", "not serving", "down", "unknown"


def drawn(by_seed: Callable[[int], Draw]) -> list[Draw]:
    """So many as DRAWS says, from FIRST_SEED on. A test's name begins with its seed."""
    draws = map(by_seed, itertools.count(int(os.environ["FIRST_SEED"])))
    return list(itertools.islice((draw for draw in draws if draw.needs_the_lab), int(os.environ.get("DRAWS", "2"))))


def truth(node: Node) -> str:
    """The state of a node as the lab knows it, by its name in the JSON of a status."""
    if node.process() is None:
        return DOWN
    return SERVING if node.health() is None else NOT_SERVING


def watch(services: Fleet, run: Run) -> dict[str, set[str]]:
    """Wait for the run's end. Returns the states that each node has had since the run last began to read the nodes."""
    samples = []
    while True:
        has_ended = run.process.poll() is not None
        samples.append((time.monotonic(), {node.name: truth(node) for node in services.nodes}))
        if has_ended:
            break
        time.sleep(0.3)
    looks = [event["at"] for event in run.events if event.get("name") == "Inspect the node and its configuration"]
    since = max([at for at, _states in samples if at < looks[-1]], default=0)
    return {node.name: {states[node.name] for at, states in samples if at >= since} for node in services.nodes}


def said_of_nodes(services: Fleet, run: Run) -> dict[str, str]:
    """What a run, or status.yml, has just written down of each node."""
    (service,) = services.services
    if run.verdict:
        return services.end_of(service)["now"]["nodes"]
    return json.loads(services.inventory.with_name(STATUS_FILE).read_text())["services"][service.name]["status"][
        "nodes"
    ]


def assert_true(services: Fleet, run: Run, may_be_unread: str | None = None) -> None:
    known, said = watch(services, run), said_of_nodes(services, run)
    assert said.keys() == known.keys(), run.tail
    for node, state in said.items():
        is_true = state in known[node] or (state, node) == (UNKNOWN, may_be_unread)
        assert is_true, f"{node}: {state}, not {known[node]}{run.tail}"


def printed(services: Fleet, run: Run, way_out: str = "resume") -> list[str]:
    """What a run or status.yml says to type: that ``way_out``, else its first playbook, or the start commands of nodes.

    No drawn TimeLock is lost for good.
    """
    if not run.verdict and not re.search(r"(?m)^\S+: .*:$", run.below_recap):
        return []  # The status of a service that is in no trouble shows only its next step, and not below its name.
    commands = run.commands
    if not commands and (verdict := "\n".join(run.verdict)):
        starts = services.end_of(services.services[0])["now"]["start"].values()
        commands = [one for one in dict.fromkeys(starts) if one in verdict]
        commands += re.findall(r"(?:\w+=\S+ )*ansible-playbook .*", verdict)
    commands = [one for one in commands if f"/{way_out}.yml " in one and "timelock_lost" not in one] or commands
    return commands[:1] if commands and "ansible-playbook " in commands[0] else commands


def all_serve(nodes: list[Node], seconds: float) -> bool:
    with contextlib.suppress(TimeoutError):
        return bool(wait_for(lambda: all(node.health() is None for node in nodes), "nodes", seconds))
    return False


def serves_without_session(node: Node, store_port: int) -> bool:
    """A node serves from memory, or from TimeLock, for seconds before its pool replaces what the store has ended."""
    if not ((process := node.process()) and node.health() is None):
        return False
    connections = psutil.Process(process.pid).net_connections()
    return not any(one.status == psutil.CONN_ESTABLISHED and one.raddr.port == store_port for one in connections)


@contextlib.contextmanager
def service_for(lab, folder, draw: Draw) -> Iterator[Fleet]:
    """A service under load that is ready for the drawn procedure."""
    with fleet(lab, folder, draw.nodes, rate=3) as services, contextlib.ExitStack() as disk:
        if draw.fault is disk_is_full:
            disk.callback(mounts.disk_of_its_own(services.nodes[draw.node].config_path.parent))
        if PROCEDURES[draw.procedure].is_on_timelock:
            services.migrate()
        draw.write_inventory(services)
        yield services


@contextlib.contextmanager
def struck(services: Fleet, draw: Draw) -> Iterator[Run]:
    """The drawn run, which has met its fault. The fault lasts until the end of the block."""
    options = ("-e", f"timelock_rename_to=new-{services.services[0].name}") if draw.procedure == "rename" else ()
    forks = {"ANSIBLE_FORKS": "2"} if draw.has_few_forks else {}
    run = services.begin(PROCEDURES[draw.procedure].playbook, *options, breakpoints=(draw.moment,), **forks)
    with contextlib.ExitStack() as fault:
        fault.callback(run.kill)
        run.wait_at(draw.moment)
        fault.callback(draw.fault(Scene(services, services.nodes[draw.node], run)))
        run.go_on(draw.moment)
        yield run


def status_after(services: Fleet, run: Run, lost: str | None) -> Run:
    """status.yml, which must be true, and name the command that the ``run`` has named."""
    status = services.begin("status.yml")
    assert_true(services, status, lost)
    # status.yml cannot know of a run that the store has never heard of, nor of that run's forks.
    own = [
        command.replace("ANSIBLE_FORKS=2 ", "") for command in printed(services, run) if "/status.yml" not in command
    ]
    assert not (own and printed(services, status)) or own == printed(services, status), run.tail + status.tail
    return status


def assert_two_commands_bring_all_up(services: Fleet, run: Run, draw: Draw) -> bool:
    """Returns whether one of them was abort.yml."""
    has_aborted, port = False, services.lab.postgres.port
    for _command in range(2):
        commands = printed(services, run, draw.way_out)
        if not commands:
            break
        if "ansible-playbook " not in commands[0]:
            for command in commands:
                subprocess.run(command, shell=True, check=True, stdin=subprocess.DEVNULL)
            break
        # Nodes that had lost their store or TimeLock find it again.
        all_serve(services.nodes, 3 if NOT_SERVING in map(truth, services.nodes) else 0)
        wait_for(lambda: not any(serves_without_session(node, port) for node in services.nodes), "the nodes' sessions")
        run = services.type(commands[0])
        assert not run.reasons, run.tail
        has_aborted |= "/abort.yml " in commands[0]
    else:
        assert run.ok and not printed(services, run), run.tail
    assert all_serve(services.nodes, PATIENCE_SECONDS), run.tail
    services.await_more_timestamps(3)
    services.assert_clean()
    if has_aborted:
        was_on_timelock = PROCEDURES[draw.procedure].is_on_timelock
        for node in services.nodes:
            assert (node.mode() == "timelock") == was_on_timelock, run.tail
            assert f"new-{node.service.name}" not in node.config_path.read_text(), run.tail
    return has_aborted


@pytest.mark.parametrize("draw", drawn(Draw.of), ids=str)
def test_a_run_ends_with_the_truth_and_two_printed_commands_bring_every_node_up(lab, tmp_path, draw):
    with service_for(lab, tmp_path, draw) as services:
        lost = services.nodes[draw.node].name if draw.fault in OF_THE_CONNECTION else None
        with struck(services, draw) as run:
            if draw.fault is controller_is_killed:
                last = status_after(services, run, lost)
            else:
                assert_true(services, last := run, lost)
                if not run.ok:
                    status_after(services, run, lost)
        assert_two_commands_bring_all_up(services, last, draw)


@pytest.mark.parametrize("draw", drawn(Draw.lasting), ids=str)
def test_a_lasting_fault_of_one_node_costs_that_node_and_the_printed_command_starts_it(lab, tmp_path, draw):
    if draw.fault in OF_THE_DISK and not mounts.MAY_MOUNT:
        pytest.skip("not permitted: a mount")
    with service_for(lab, tmp_path, draw) as services:
        node = services.nodes[draw.node]
        others = [other for other in services.nodes if other is not node]
        lost = node.name if draw.fault in OF_THE_CONNECTION else None
        with struck(services, draw) as run:
            assert_true(services, run, lost)
            end = services.end_of(node.service)
            if not run.ok and draw.seed % 5 == 0:
                status_after(services, run, lost)
            two_serve = all_serve(others, 30)
            serving = sum(truth(one) == SERVING for one in services.nodes)
            has_arrived = run.ok or bool(end["in_part"]) or end["failure"]["step"] in ("steady", "verdict")
            # Only a node that may live on the other side keeps the others down, and none of these faults makes one.
            assert two_serve, run.tail
            assert serving == 3 or not run.ok, run.tail
            before = [other.process() for other in others]
        has_aborted = assert_two_commands_bring_all_up(services, run, draw)
        are_untouched = [other.process() for other in others] == before
        assert are_untouched or has_aborted or not has_arrived, "another node was restarted"
