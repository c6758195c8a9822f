# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A procedure, a fault and a moment, drawn from a seed; and how each fault is made, and taken away."""

from __future__ import annotations

import contextlib
import random
import subprocess
import sys
import threading
from collections.abc import Callable
from typing import NamedTuple

from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import table as steps

from lab.service import Node
from support.faults import failed_starts
from support.faults.window_faults import behind_ssh
from support.fleets.fleet import Fleet, Run, seconds_by
from support.machine import mounts

STATUS_FILE = "status.json"
"""Beside the inventory."""


class Procedure(NamedTuple):
    playbook: str
    is_on_timelock: bool = False
    variables: tuple = ()


PROCEDURES = {
    "migrate": Procedure("migrate.yml"),
    "automated": Procedure("migrate.yml", variables=(("timelock_migration", "automated"),)),
    "rehearse": Procedure("rehearse.yml"),
    "rolling": Procedure("rehearse.yml", variables=(("timelock_rehearse_rolling", True),)),
    "reverse": Procedure("reverse.yml", True),
    "rename": Procedure("rename_namespace.yml", True),
    "new list": Procedure("server_list.yml", True),
}
_WEIGHTS = (5, 2, 2, 1, 3, 3, 1)


class Scene(NamedTuple):
    """What a fault can strike. ``node`` is the one that was drawn."""

    services: Fleet
    node: Node
    run: Run

    @property
    def folder(self):
        return self.services.inventory.parent


Undo = Callable[[], object]


def node_dies(scene: Scene) -> Undo:
    with contextlib.suppress(RuntimeError):  # It is down at this moment.
        scene.node.kill()
    return lambda: None


def _spoilt(nodes: list[Node], spoil: Callable[[Node], None]) -> Undo:
    for node in nodes:
        spoil(node)
    return lambda: [failed_starts.mend(node) for node in nodes]


def node_does_not_start(scene: Scene) -> Undo:
    return _spoilt([scene.node], failed_starts.break_start)


def no_node_starts(scene: Scene) -> Undo:
    return _spoilt(scene.services.nodes, failed_starts.break_start)


def no_node_starts_on_timelock(scene: Scene) -> Undo:
    return _spoilt(scene.services.nodes, failed_starts.fail)


def _flagged(scene: Scene, name: str) -> Undo:
    (scene.folder / name).touch()
    return (scene.folder / name).unlink


def hook_before_stop_fails(scene: Scene) -> Undo:
    return _flagged(scene, "before_stop.fails")


def hook_after_start_fails(scene: Scene) -> Undo:
    return _flagged(scene, "after_start.fails")


def connection_is_lost(scene: Scene) -> Undo:
    return _flagged(scene, "lost")


def store_is_away(scene: Scene) -> Undo:
    scene.services.lab.postgres.stop()
    return scene.services.lab.postgres.start


def store_restarts(scene: Scene) -> Undo:
    again = threading.Timer(3, store_is_away(scene))
    again.start()
    return again.join


def store_crashes(scene: Scene) -> Undo:
    scene.services.lab.postgres.kill()
    return scene.services.lab.postgres.start


def store_hangs(scene: Scene) -> Undo:
    scene.services.lab.postgres.pause()
    again = threading.Timer(20, scene.services.lab.postgres.resume)
    again.start()
    return again.join


def sessions_end(scene: Scene) -> Undo:
    with scene.services.lab.postgres.connect() as session:
        ending = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = %s"
        session.execute(ending, [scene.node.service.name])
    return lambda: None


def _killed(scene: Scene, servers: list[int]) -> Undo:
    timelock = scene.services.lab.timelock
    for index in servers:
        timelock.kill(index)
    return lambda: [timelock.start_node(index) for index in servers]


def timelock_is_away(scene: Scene) -> Undo:
    return _killed(scene, [0, 1, 2])


def timelock_loses_its_quorum(scene: Scene) -> Undo:
    return _killed(scene, [0, 1])


def timelock_loses_its_leader(scene: Scene) -> Undo:
    return _killed(scene, [scene.services.lab.timelock.leader() or 0])


def timelock_drops_answers(scene: Scene) -> Undo:
    """Each server does the work of its next three requests, and does not answer them."""
    for index in range(3):
        scene.services.lab.timelock.drop_answers(index, 3, f"/{scene.node.service.name}/timestamp")
    return lambda: None


def controller_is_killed(scene: Scene) -> Undo:
    scene.run.kill_with_workers()
    return lambda: None


FAULTS = (
    node_dies, node_does_not_start, no_node_starts, no_node_starts_on_timelock, hook_before_stop_fails,
    hook_after_start_fails, connection_is_lost, store_is_away, store_restarts, store_crashes, store_hangs,
    sessions_end, timelock_is_away, timelock_loses_its_quorum, timelock_loses_its_leader, timelock_drops_answers,
    controller_is_killed,
)  # fmt: skip


def host_dies(scene: Scene) -> Undo:
    node_dies(scene)
    return connection_is_lost(scene)


def node_dies_for_good(scene: Scene) -> Undo:
    undo = node_does_not_start(scene)
    node_dies(scene)
    return undo


def start_hangs(scene: Scene) -> Undo:
    has_hung = scene.folder / "has-hung"
    failed_starts.hang(scene.node, has_hung, text="")
    be_patient = _flagged(scene, "hangs")

    def undo() -> None:
        failed_starts.mend(scene.node)
        be_patient()
        if has_hung.exists():
            node_dies(scene)

    return undo


_STRANGER = """
import socket, sys, time
while True:
    try:
        listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
        break
    except OSError:
        time.sleep(0.05)
while True:
    listener.accept()[0].close()
"""


def port_is_taken(scene: Scene) -> Undo:
    """By another program, as soon as it is free."""
    stranger = subprocess.Popen([sys.executable, "-c", _STRANGER, str(scene.node.port)], cwd="/")

    def undo() -> None:
        has_lived = stranger.poll() is None
        stranger.kill()
        stranger.wait()
        assert has_lived, "the run has ended a process that is not the service's"

    return undo


def disk_is_full(scene: Scene) -> Undo:
    return mounts.filled(scene.node.config_path.parent)


def disk_is_read_only(scene: Scene) -> Undo:
    return mounts.mounted(scene.node.config_path.parent, "ro")


OF_THE_CONNECTION = (connection_is_lost, host_dies)
OF_THE_DISK = (disk_is_full, disk_is_read_only)
OF_A_SERVING_NODE = (node_dies_for_good, *OF_THE_CONNECTION)
LASTING = (node_does_not_start, start_hangs, port_is_taken, *OF_THE_DISK, *OF_A_SERVING_NODE)
"""The faults of one node that last until somebody fixes them."""

SIMULATED = (
    node_dies, node_does_not_start, no_node_starts, no_node_starts_on_timelock, controller_is_killed, disk_is_full,
    *OF_A_SERVING_NODE,
)  # fmt: skip
"""The faults that the simulator of histories draws too. Its store and TimeLock are never away for the nodes."""


def moments_of(procedure: str) -> list[str]:
    taken = steps.list_procedure_steps(procedure)
    return [*(f"begin-{step}" for step in taken), f"end-{taken[-1]}"]


PLACES = [(procedure, moment) for procedure in PROCEDURES for moment in moments_of(procedure)]
random.Random(0).shuffle(PLACES)


class Draw(NamedTuple):
    seed: int
    procedure: str
    fault: Callable[[Scene], Undo]
    moment: str
    nodes: int
    node: int
    """The position of the node that a fault of one node strikes."""
    has_few_forks: bool
    """Whether the run that meets the fault has fewer forks than a service of three has nodes."""

    @classmethod
    def of(cls, seed: int) -> Draw:
        chance = random.Random(seed)
        (procedure,) = chance.choices(list(PROCEDURES), _WEIGHTS)
        moment = chance.choice(moments_of(procedure))
        nodes = 3 if procedure == "rolling" else chance.choice((1, 3, 3))
        return cls(seed, procedure, FAULTS[seed % len(FAULTS)], moment, nodes, chance.randrange(nodes), seed % 5 == 4)

    @classmethod
    def lasting(cls, seed: int) -> Draw:
        """A fault that lasts, of one node in three. Consecutive seeds go through every step of every procedure."""
        chance, (procedure, moment) = random.Random(seed), PLACES[seed % len(PLACES)]
        # After the last start, a fault of the start or of the disk would meet nothing.
        faults = OF_A_SERVING_NODE if moment.endswith(("report", "reverse_start_others")) else LASTING
        # The first node has most to do: it coordinates, and starts first.
        return cls(seed, procedure, chance.choice(faults), moment, 3, chance.choice((0, 0, 1, 2)), seed % 4 == 3)

    @property
    def needs_the_lab(self) -> bool:
        """Whether it has what the simulator lacks: its fault, or nodes that wait for a fork."""
        return self.fault not in SIMULATED or (self.has_few_forks and self.nodes > 1)

    @property
    def way_out(self) -> str:
        """What the operator types after the fault, if the run offers both."""
        return random.Random(f"way out {self.seed}").choice(("resume", "abort"))

    def __str__(self) -> str:
        parts = self.seed, self.procedure, self.fault.__name__, self.moment, f"node{self.node + 1}of{self.nodes}"
        return "-".join(map(str, (*parts, self.way_out))).replace(" ", "_")

    def write_inventory(self, services: Fleet) -> None:
        """The inventory with the procedure's options, and with what lets the fault be made."""
        folder, node = services.inventory.parent, services.nodes[self.node]
        common = {"timelock_quiet_seconds": 1, "timelock_store_timeout": 6}
        if self.fault in (store_is_away, store_crashes, timelock_is_away, timelock_loses_its_quorum):
            # Only these faults are waited out. With the others, what has a timeout is to succeed.
            common |= {"timelock_timeout": 15, "timelock_session_wait": 3, "atlasdb_start_timeout": 15}
        common.update(PROCEDURES[self.procedure].variables, timelock_status_file=str(folder / STATUS_FILE))
        if self.procedure == "new list":
            # The same three servers, one of them by another name: whichever leads is on the list.
            first, *others = services.lab.timelock.urls
            common["timelock_server_urls"] = [first.replace("127.0.0.1", "localhost"), *others]
        own = behind_ssh(folder / "lost") if self.fault in OF_THE_CONNECTION else {}
        if self.fault is start_hangs:
            own["atlasdb_start_timeout"] = seconds_by(folder / "hangs", 120, 5)
        for hook in ("before_stop", "after_start") if self.fault.__name__.startswith("hook") else ():
            (folder / f"{hook}.yml").write_text(
                f"- ansible.builtin.fail:\n  when: \"'{folder}/{hook}.fails' is file\"\n"
            )
            own[f"atlasdb_{hook}_tasks"] = str(folder / f"{hook}.yml")

        def change(everything: dict) -> None:
            everything["vars"].update(common)
            everything["children"]["atlasdb_services"]["children"][node.service.name]["hosts"][node.name].update(own)

        services.write(change)
