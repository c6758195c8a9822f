# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts of the lab: they leave this machine as it was."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from lab.hosts import fleet, image, network
from lab.hosts.fleet import PLACES, Hosts, destroy_orphans
from lab.playbooks import environment
from support.machine import hosts_here

pytestmark = pytest.mark.long("lab")

TESTS = str(Path(__file__).resolve().parents[2])


def _traces(lab_id: str) -> dict[str, list[str]]:
    """What there is of a lab's hosts on this machine."""
    mounts = Path("/proc/self/mountinfo").read_text().splitlines()
    commands = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            commands.append(path.read_bytes().replace(b"\0", b" ").decode(errors="replace"))
        except OSError:
            continue
    return {
        "namespaces": network.namespaces(lab_id),
        "mounts": [line for line in mounts if lab_id in line],
        "folders": [str(path) for path in PLACES.glob(lab_id)],
        "groups": [str(path) for depth in ("", "*/") for path in Path("/sys/fs/cgroup").glob(depth + lab_id)],
        "processes": [line for line in commands if lab_id in line],
    }


def test_they_reach_nothing_of_this_machine_and_leave_no_trace_even_if_a_control_group_vanishes(monkeypatch):
    hosts_here.require()
    hosts = Hosts.up(["one"], owned=True)
    rmdir = os.rmdir

    def too_late(folder):
        if Path(folder) == image.control_groups() / hosts.hub / "one":
            rmdir(folder)
        rmdir(folder)

    try:
        there = _traces(hosts.hub)
        assert all(there.values()), there
        (route,) = hosts["one"].run("ip", "route").stdout.splitlines()
        assert route.startswith("10.77.0.0/16 dev eth0")
        monkeypatch.setattr(os, "rmdir", too_late)
    finally:
        hosts.down()
    assert not any(_traces(hosts.hub).values()), _traces(hosts.hub)


def test_the_kernel_s_limit_is_raised_for_the_hosts_of_all_labs_together_and_put_back_after_the_last(
    monkeypatch, tmp_path
):
    hosts_here.require()
    limit = tmp_path / "limit"
    limit.write_text("128\n")
    monkeypatch.setattr(fleet, "INOTIFY", limit)
    monkeypatch.setattr(fleet, "PLACES", tmp_path / "places")
    monkeypatch.setattr(fleet, "MANY", 1)
    first = Hosts.make(["five"], owned=True)
    assert limit.read_text() == "128\n"
    second = Hosts.make(["six"], owned=True)
    assert limit.read_text() == "1024"
    second.down()
    assert limit.read_text() == "1024"
    first.down()
    assert limit.read_text() == "128\n"
    assert not fleet.PLACES.exists()


def test_those_of_a_killed_run_are_destroyed_by_the_next_ones_that_begin_together():
    hosts_here.require()
    code = """if True:
        from lab.hosts.fleet import Hosts
        print(Hosts.up(["four"], owned=True).hub, flush=True)
        input()
    """
    owner = subprocess.Popen(
        [sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
        env=environment(PYTHONPATH=TESTS),
    )  # fmt: skip
    lab_id = owner.stdout.readline().strip()
    there = _traces(lab_id)
    destroy_orphans()
    assert there == _traces(lab_id)
    os.kill(owner.pid, signal.SIGKILL)
    owner.wait()
    with ThreadPoolExecutor() as runs:
        list(runs.map(lambda _: destroy_orphans(), range(4)))
    assert all(there.values()), there
    assert not any(_traces(lab_id).values()), _traces(lab_id)
