# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After any fault at any moment, a run says of each node what the lab knows, and its commands bring the service up."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import time

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import is_hold

from lab.service import Node
from support.drawn_faults import PROCEDURES, Draw, Scene, connection_is_lost, controller_is_killed
from support.fleet import PATIENCE_SECONDS, Fleet, Run, fleet, lab, wait_for

__all__ = ["lab"]

FIRST = int(os.environ.get("FIRST_SEED", "0"))
IN_CI, IN_ALL = 2, 108
WITH_ENOUGH_FORKS = 86
"""In the later draws, the run that meets the fault has fewer forks than a service of three has nodes."""
DRAWS = [
    pytest.param(draw, id=str(draw), marks=() if draw.seed < FIRST + IN_CI else pytest.mark.long("draws"))
    for draw in map(Draw.of, range(FIRST, FIRST + IN_ALL))
]

UNREAD = "could not be read"


def truth(node: Node) -> str:
    """The state of a node as the lab knows it, in the words of a run."""
    runs = node.process() is not None
    if is_hold(node.config_path.read_bytes()):
        return "running, and kept from starting again" if runs else "down, and kept from starting"
    if not runs:
        return "down"
    if node.health() is not None:
        return "running, but not serving"
    return "serving on TimeLock" if node.mode() == "timelock" else "serving"


def watch(services: Fleet, run: Run) -> dict[str, set[str]]:
    """Wait for the run's end. Returns the states that each node has had since the run last began to read the nodes."""
    samples = []
    while True:
        has_ended = run.process.poll() is not None
        samples.append((time.monotonic(), {node.name: truth(node) for node in services.nodes}))
        if has_ended:
            break
        time.sleep(0.3)
    looks = [event["at"] for event in run.events if event.get("name") == "Look at the node and its configuration"]
    since = max([at for at, _states in samples if at < looks[-1]], default=0)
    return {node.name: {states[node.name] for at, states in samples if at >= since} for node in services.nodes}


def said_of_nodes(services: Fleet, run: Run) -> dict[str, str]:
    """What a run, or status.yml, says of each node. One that names no node says that all serve."""
    (service,) = services.services
    found = re.findall(rf"(?m)^(?:  Nodes|{service.name}): ({service.name}-\d.*: .*)\.$", run.output)
    listed = [line for line in found if re.search(r": (serving|down|running|could not)", line)]
    if not listed:
        assert run.ok or f"{service.name} is up." in "\n".join(run.last_screen), run.tail
        unread = re.findall(rf"(?m)^{service.name}: node-unreachable: (\S+) ", run.output)
        return {node.name: UNREAD if node.name in unread else "serving*" for node in service.nodes}
    groups = (group.split(": ") for group in listed[-1].split("; "))
    return {node: words for nodes, words in groups for node in nodes.split(", ")}


def assert_true(services: Fleet, run: Run, may_be_unread: str | None = None) -> None:
    known, said = watch(services, run), said_of_nodes(services, run)
    assert said.keys() == known.keys(), run.tail
    for node, words in said.items():
        is_true = any(one.startswith("serving") if words == "serving*" else one == words for one in known[node])
        assert is_true or (words, node) == (UNREAD, may_be_unread), f"{node}: {words}, not {known[node]}{run.tail}"


def printed(run: Run) -> list[str]:
    """What a run or status.yml says to type first: a playbook, or the start commands of some nodes."""
    commands = run.commands or re.findall(r"(?m)^\S+: .*, type: (.*)$", run.output)
    return commands[:1] if commands and commands[0].startswith("ansible-playbook") else commands


def all_serve(services: Fleet, seconds: float) -> bool:
    with contextlib.suppress(TimeoutError):
        return bool(wait_for(lambda: all(node.health() is None for node in services.nodes), "nodes", seconds))
    return False


@pytest.mark.parametrize("draw", DRAWS)
def test_a_run_ends_with_the_truth_and_two_printed_commands_bring_every_node_up(lab, tmp_path, draw):
    procedure = PROCEDURES[draw.procedure]
    with fleet(lab, tmp_path, draw.nodes, rate=3) as services:
        node, name = services.nodes[draw.node], services.services[0].name
        if procedure.is_on_timelock:
            services.migrate()
        draw.write_inventory(services)
        options = ("-e", f"timelock_rename_to=new-{name}") if draw.procedure == "rename" else ()
        forks = {} if draw.seed < FIRST + WITH_ENOUGH_FORKS else {"ANSIBLE_FORKS": "2"}
        run = services.begin(procedure.playbook, *options, breakpoints=(draw.moment,), **forks)
        with contextlib.ExitStack() as fault:
            fault.callback(run.kill)
            run.wait_at(draw.moment)
            fault.callback(draw.fault(Scene(services, node, run)))
            run.go_on(draw.moment)
            lost = node.name if draw.fault is connection_is_lost else None
            if draw.fault is not controller_is_killed:
                assert_true(services, run, lost)
            if not run.ok:
                status = services.begin("status.yml")
                assert_true(services, status, lost)
                # status.yml cannot know of a run that the store has never heard of.
                assert not (printed(run) and printed(status)) or printed(run) == printed(status), run.tail + status.tail
                run = status if draw.fault is controller_is_killed else run

        for _command in range(2):
            commands = printed(run)
            if not commands:
                break
            if not commands[0].startswith("ansible-playbook"):
                for command in commands:
                    subprocess.run(command, shell=True, check=True, stdin=subprocess.DEVNULL)
                break
            # Nodes that had lost their store or TimeLock find it again.
            all_serve(services, 3 if "running, but not serving" in map(truth, services.nodes) else 0)
            run = services.type(commands[0])
            assert not run.reasons, run.tail
        else:
            assert run.ok and not printed(run), run.tail
        assert all_serve(services, PATIENCE_SECONDS), run.tail
        services.await_more_timestamps(3)
        services.assert_clean()
