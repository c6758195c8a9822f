# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller is where it has no way to the stores and to TimeLock, and one host has one, whose clock is wrong."""

from __future__ import annotations

import pytest

from lab.hosts import network
from lab.hosts.host import Host
from support.fleets.host_fleet import HostFleet, host_fleet
from support.machine import cassandra_here

pytestmark = pytest.mark.long("hosts")

GATE = "gate"
SSHD = "etc/ssh/sshd_config.d/lab.conf"
WRONG_CLOCK = """\
[Service]
Environment=LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1 FAKETIME=-3h FAKETIME_DONT_FAKE_MONOTONIC=1
"""


@pytest.fixture
def fleet(tmp_path):
    cassandra_here.require()
    with host_fleet(tmp_path, {"orders": 1, "users": 1}, rate=2, stores={"users": "cassandra"}, others=[GATE]) as made:
        _make_gate(made.lab.hosts[GATE])
        yield made


def _make_gate(gate: Host) -> None:
    """It has no Python, so that nothing of the collection can run there, and its sshd lives three hours ago."""
    gate.run("sh", "-c", "rm /usr/bin/python3*")
    gate.write("etc/systemd/system/ssh.service.d/clock.conf", WRONG_CLOCK)
    gate.run("systemctl", "daemon-reload")


def _let_forward(gate: Host, word: str) -> None:
    gate.write(SSHD, f"AllowTcpForwarding {word}\n")
    gate.run("systemctl", "restart", "ssh")


def _write(fleet: HostFleet, **variables: object) -> None:
    def change(everything: dict) -> None:
        everything["vars"] |= {
            "ansible_timeout": 5, "timelock_waves": [2], "timelock_max_failed_services": 2, "timelock_session_wait": 5,
            "timelock_quiet_seconds": 1, "timelock_idle_seconds": 1, "ansible_ssh_retries": 1, **variables,
        }  # fmt: skip
        everything["hosts"] = {GATE: {"ansible_host": fleet.lab.hosts[GATE].address}}
        # They are where the controller has no way to.
        del everything["children"]["cassandra_nodes"]
        everything["vars"]["timelock_accept_unproven"] = "no other host has a client"

    fleet.write(change)


def _play_until_done(fleet: HostFleet, playbook: str, *steps: str) -> None:
    """One run for each of these steps, which change TimeLock or the store, loses the gate there. The last does not."""
    gate = fleet.lab.hosts[GATE]
    for step in steps:
        with fleet.paused(f"begin-{step}", playbook=playbook) as run:
            gate.cut_off()
        gate.link_up()
        assert not run.ok and GATE in " ".join(run.verdict), run.tail
    run = fleet.play(playbook)
    assert run.ok, run.tail


def test_each_procedure_goes_through_a_host_leaves_nothing_there_and_outlasts_its_loss(fleet):
    lab, gate = fleet.lab, fleet.lab.hosts[GATE]
    beyond = [network.STORE_ADDRESS, *network.OTHER_ADDRESSES, *(host.address for host in lab.timelock.hosts)]
    with network.inside(network.make_remote(lab.hosts.hub, len(lab.hosts.all) + 1, beyond)):
        _write(fleet, timelock_timeout=3)
        run = fleet.play("plan.yml")
        assert not run.ok and "kvs-unreachable" in " ".join(run.reasons), run.tail

        _let_forward(gate, "no")
        _write(fleet, timelock_via=GATE, timelock_timeout=3)
        run = fleet.play("plan.yml")
        said = " ".join(run.reasons)
        assert not run.ok and GATE in said and network.STORE_ADDRESS in said, run.tail
        assert "AllowTcpForwarding" in said and "systemctl reload ssh" in said

        _let_forward(gate, "yes")
        _write(fleet, timelock_via=GATE)
        _play_until_done(fleet, "migrate.yml", "invalidate")
        assert set(fleet.modes().values()) == {"timelock"}

        run = fleet.play("status.yml")
        assert run.ok and len([line for line in run.said() if " migrated " in line]) == 2, run.tail
        run = fleet.play("repair.yml")
        assert run.ok, run.tail
        run = fleet.play("rename_namespace.yml", "--limit", "orders", "-e", "timelock_rename_to=shop")
        assert run.verdict[0].startswith("orders: renamed, orders -> shop"), run.tail

        _play_until_done(fleet, "reverse.yml", "reverse_restore")

    fleet.assert_as_before()
    assert not (gate.root / "home/ops/.ansible").exists()
