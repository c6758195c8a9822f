# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What only hosts can have: full disks, clocks that are wrong, slow links, rights that are taken away, and a systemd
that waits for a process which does not end. Services with one of these each go through one run together, and then
through another without, whose controller's clock is behind that of the first.
"""

from __future__ import annotations

import sys
from collections.abc import Callable

import pytest

from lab import wrong_clock
from lab.hosts import image, programs, slow
from lab.hosts.node import HostNode
from lab.layout import DEAF
from support.fleets.fleet import ACTIVE, INVALIDATED, Run
from support.fleets.host_fleet import HostFleet, host_fleet

pytestmark = pytest.mark.long("hosts")

HOUR = 3600
CLOCKS = {"early": HOUR, "late": -HOUR}
"""Services whose hosts' clocks are so many seconds wrong."""
LINK_SECONDS = 0.2
UNHARMED = (*CLOCKS, "slow")
FULL, DENIED, STUBBORN = "full", "denied", "stubborn"
SERVICES = {FULL: 2, DENIED: 2, STUBBORN: 1, "early": 2, "late": 1, "slow": 1}
STOP_SECONDS = 8
WRONG_PYTHON = f"{programs.PYTHON}-wrong"


def _pass(run: Run, moment: str, act: Callable[[], object]) -> None:
    run.wait_at(moment)
    act()
    run.go_on(moment)


def _set_clock(node: HostNode, seconds: int) -> None:
    """For whatever Ansible runs there."""
    words = " ".join(f"{name}={value}" for name, value in wrong_clock.environment(seconds, programs.CODE).items())
    node.on.write(WRONG_PYTHON, f'#!/bin/sh\n{words} exec /usr/bin/python3 "$@"\n', 0o755)
    now = ("-c", "import time; print(int(time.time()))")
    wrong, right = (int(node.on.run(python, *now).stdout) for python in (WRONG_PYTHON, programs.PYTHON))
    assert abs(wrong - right - seconds) < 30


def _wait_for_ever(node: HostNode) -> None:
    """As its unit is, systemd kills what has not ended after 90 s by itself."""
    drop_in = f"{programs.UNITS}/{node.service.name}.service.d/stop.conf"
    node.on.write(drop_in, "[Service]\nTimeoutStopSec=infinity\n")
    node.on.run("systemctl", "daemon-reload")


def _as_they_are(fleet: HostFleet):
    proxy = f"{sys.executable} {slow.__file__} %h %p {LINK_SECONDS}"

    def change(everything: dict) -> None:
        everything["vars"] |= {
            "timelock_waves": [len(SERVICES)], "timelock_max_failed_services": len(SERVICES),
            "atlasdb_start_timeout": 60, "ansible_timeout": 20, "timelock_reverse_on_failure": False,
        }  # fmt: skip
        groups = everything["children"]["atlasdb_services"]["children"]
        for name in CLOCKS:
            groups[name]["vars"]["ansible_python_interpreter"] = WRONG_PYTHON
        groups[STUBBORN]["vars"]["atlasdb_stop_timeout"] = STOP_SECONDS
        groups["slow"]["vars"]["ansible_ssh_common_args"] = f"-o ProxyCommand='{proxy}'"

    return change


def _take_right_away(node: HostNode) -> None:
    node.on.run("mv", f"/etc/sudoers.d/{image.LOGIN}", "/var/tmp/sudoers")


def _give_right_back(node: HostNode) -> None:
    node.on.run("mv", "/var/tmp/sudoers", f"/etc/sudoers.d/{image.LOGIN}")


def _look(fleet: HostFleet) -> dict[str, tuple]:
    """Of each service its store, how its nodes serve, and which are held."""
    found = {}
    for service in fleet.services:
        first_lines = {node.name: node.on.run("head", "-n1", node.install).stdout for node in service.nodes}
        held = [name for name, line in first_lines.items() if line.startswith("# held by")]
        healthy = [node.mode() if node.health() is None else None for node in service.nodes]
        found[service.name] = (fleet.store(service)[0], healthy, held)
    return found


def test_a_fault_of_a_host_costs_at_most_its_node_and_the_next_run_ends_it_for_all(tmp_path):
    with host_fleet(tmp_path, SERVICES, rate=2, small_disks=[FULL]) as fleet:
        services = fleet.lab.services
        (stubborn,) = services[STUBBORN].nodes
        full, denied = (services[name].nodes[1] for name in (FULL, DENIED))
        for name, seconds in CLOCKS.items():
            for node in services[name].nodes:
                _set_clock(node, seconds)
        fleet.write(_as_they_are(fleet))

        deaf, undying = fleet.lab.layout.shared(STUBBORN) / DEAF, stubborn.process().pid
        moments = ("begin-stop", "begin-restart_others")
        run = fleet.begin("migrate.yml", breakpoints=moments)
        try:
            _pass(run, "begin-stop", lambda: (deaf.touch(), _wait_for_ever(stubborn)))
            _pass(run, "begin-restart_others", lambda: (full.fill_disk(), _take_right_away(denied)))
            run.wait()
        finally:
            run.kill()

        migrated = {name: (INVALIDATED, ["timelock"] * count, []) for name, count in SERVICES.items()}
        assert _look(fleet) == migrated | {
            FULL: (INVALIDATED, ["timelock", None], [full.name]),
            DENIED: (INVALIDATED, ["timelock", None], [denied.name]),
            STUBBORN: (ACTIVE, ["embedded"], [stubborn.name]),
        }, run.tail
        said = {name: " ".join(line for line in run.verdict if line.startswith(f"{name}:")) for name in SERVICES}
        reported = fleet.report()[0]["services"]
        assert {reported[name]["end"]["outcome"] for name in UNHARMED} == {"migrated"}, said
        assert all(node.name in said[node.service.name] for node in (full, denied)), said
        assert f"node-still-running: {stubborn.name}: " in said[STUBBORN] and str(undying) in said[STUBBORN]
        assert stubborn.process().pid == undying

        deaf.unlink()
        full.free_disk()
        _give_right_back(denied)
        run = fleet.play("migrate.yml", **wrong_clock.environment(-HOUR))

        assert run.ok, run.tail
        fleet.await_more_timestamps()
        assert _look(fleet) == migrated
        fleet.assert_clean()
