# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller is where it has no way to the stores and to TimeLock, and one host has one, whose clock is wrong.

It is one story, told once; the tests are what must be true of it.
"""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from lab.hosts import network
from lab.hosts.host import Host
from support.fleets.fleet import Run
from support.fleets.host_fleet import HostFleet, host_fleet
from support.machine import cassandra_here

pytestmark = pytest.mark.long("hosts")

GATE = "gate"
LOST_IN = {"migrate.yml": ("fast_forward", "invalidate"), "reverse.yml": ("reverse_restore",)}
"""Steps that change something in TimeLock or the store. In each the gate is lost once, until that run has ended."""
SSHD = "etc/ssh/sshd_config.d/lab.conf"
WRONG_CLOCK = """\
[Service]
Environment=LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1 FAKETIME=-3h FAKETIME_DONT_FAKE_MONOTONIC=1
"""


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    cassandra_here.require()
    folder = tmp_path_factory.mktemp("hosts")
    services = {"orders": 2, "users": 2}
    with host_fleet(folder, services, rate=2, stores={"users": "cassandra"}, others=[GATE]) as fleet:
        lab = fleet.lab
        gate = lab.hosts[GATE]
        _make_gate(gate)
        beyond = [network.STORE_ADDRESS, *network.OTHER_ADDRESSES, *(host.address for host in lab.timelock.hosts)]
        remote = network.make_remote(lab.hosts.hub, len(lab.hosts.all) + 1, beyond)
        told = SimpleNamespace(fleet=fleet, gate=gate, lost={})
        with network.inside(remote):
            _write(fleet, timelock_timeout=3)
            told.without = fleet.play("plan.yml")
            _let_forward(gate, "no")
            _write(fleet, timelock_via=GATE, timelock_timeout=3)
            told.closed = fleet.play("plan.yml")
            _let_forward(gate, "yes")
            _write(fleet, timelock_via=GATE)
            told.migrated = _play_until_done("migrate.yml", told)
            told.modes = fleet.modes()
            told.status = fleet.play("status.yml")
            told.repaired = fleet.play("repair.yml")
            told.renamed = fleet.play("rename_namespace.yml", "--limit", "orders", "-e", "timelock_rename_to=shop")
            told.reversed = _play_until_done("reverse.yml", told)
        yield told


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

    fleet.write(change)


def _play_until_done(playbook: str, told: SimpleNamespace) -> Run:
    """The run that loses nothing, after those that lose the gate."""
    for step in LOST_IN[playbook]:
        run = told.lost[step] = told.fleet.begin(playbook, breakpoints=(f"begin-{step}",))
        try:
            run.wait_at(f"begin-{step}")
            told.gate.cut_off()
            run.go_on(f"begin-{step}")
            run.wait()
        finally:
            run.kill()
            told.gate.link_up()
    return told.fleet.play(playbook)


def test_without_a_way_the_plan_is_refused(story):
    assert not story.without.ok
    assert "kvs-unreachable" in " ".join(story.without.reasons), story.without.tail


def test_the_plan_says_that_the_host_forwards_nothing_and_what_to_change_there(story):
    assert not story.closed.ok
    said = " ".join(story.closed.reasons)
    assert f"{GATE} reaches {network.STORE_ADDRESS} port" in said, story.closed.tail
    assert "AllowTcpForwarding" in said and "systemctl reload ssh" in said


@pytest.mark.parametrize("step", [step for steps in LOST_IN.values() for step in steps])
def test_a_run_that_loses_the_host_in_the_window_fails_and_says_so(story, step):
    run = story.lost[step]
    assert not run.ok, run.tail
    assert GATE in " ".join(run.verdict), run.tail


def test_the_next_run_ends_it_on_both_stores(story):
    assert story.migrated.ok, story.migrated.tail
    assert set(story.modes.values()) == {"timelock"}


def test_status_looks_the_same_way(story):
    assert story.status.ok, story.status.tail
    assert len([line for line in story.status.said() if " migrated " in line]) == 2


def test_a_repair_looks_and_a_rename_goes_the_same_way(story):
    assert story.repaired.ok, story.repaired.tail
    assert story.renamed.verdict[0].startswith("orders: renamed, orders -> shop"), story.renamed.tail


def test_the_way_back_leads_there_as_well_and_no_timestamp_went_back(story):
    assert story.reversed.ok, story.reversed.tail
    story.fleet.assert_as_before()


def test_nothing_lies_on_that_host(story):
    assert not (story.gate.root / "home/ops/.ansible").exists()
