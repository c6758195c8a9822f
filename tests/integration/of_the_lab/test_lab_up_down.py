# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's one command: up, load, check, status, down; and what a killed run leaves is ended by the next."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from lab import processes
from lab.lab import Lab, NoLab, services_named, take_down
from lab.layout import Layout
from support.fleets.fleet import wait_for
from support.machine import cassandra_here

pytestmark = pytest.mark.long("lab")

TESTS = Path(__file__).resolve().parents[2]


def command(*arguments, check=True, **environment):
    environment = {**os.environ, "PYTHONPATH": str(TESTS), **environment}
    return subprocess.run(
        [sys.executable, "-m", "lab", *arguments], check=check, capture_output=True, text=True, env=environment
    )


def test_up_load_check_status_down_with_both_kinds_of_store(tmp_path):
    cassandra_here.require()
    folder = str(tmp_path / "lab")
    up = command("up", "--dir", folder, "--nodes", "2", "--store", "postgres", "--store", "cassandra")
    try:
        lab = Lab.attach(folder)
        for url in lab.settings.timelock_urls:
            assert url in up.stdout
        status = command("status", "--dir", folder)
        assert status.stdout.count("healthy") == 4
        (address,) = lab.cassandra["cassandra"].addresses
        assert f"cassandra: {address}:9042" in up.stdout and f"cassandra: 1 of 1 nodes run, {address}" in status.stdout
        assert lab.layout.inventory.stat().st_mode & 0o777 == 0o600
        command("load", "on", "--dir", folder)
        wait_for(lambda: sum(report.timestamps for report in lab.check()) > 2000, "no load")
        command("load", "off", "--dir", folder)
        check = command("check", "--dir", folder)
        assert check.stdout.count(" 0 regressions, 0 duplicates") == 2
        report = json.loads(command("check", "--json", "--dir", folder).stdout)
        assert [service["processes"] for service in report["services"]] == [2, 2]
        owned = lab.processes()
        assert len(owned) >= 1 + 1 + 3 + 4 and lab.cassandra["cassandra"].processes()[0] in owned
    finally:
        command("down", "--dir", folder)
    assert [process for process in owned if processes.is_alive(process)] == []
    assert not Path(lab.settings.temporary).exists()
    assert list((tmp_path / "lab" / "journal").glob("*/*.journal")), "the evidence stays"
    with pytest.raises(NoLab):
        Lab.attach(folder)
    assert command("status", "--dir", folder, check=False).returncode == 1
    assert command("down", "--dir", folder).returncode == 0, "a second time"


def test_check_fails_on_a_wrong_history_and_on_a_service_without_any(tmp_path):
    lab = Lab.up(tmp_path, services_named(["orders"], 1, ["sls"], "0.905.0", leader=False))
    try:
        lab.node("orders-1").fresh()
        assert command("check", "--dir", str(tmp_path)).returncode == 0
        journal = next((lab.layout.journal / "orders").iterdir())
        lines = journal.read_text().splitlines()
        now = time.monotonic_ns()
        journal.with_name("other.journal").write_text(f"{lines[0]}\n{now} {now} 10001 10001\n")
        wrong = command("check", "--dir", str(tmp_path), check=False)
        assert wrong.returncode == 1
        assert "orders: regression: 10001 by orders-1" in wrong.stdout
        lab.node("orders-1").stop()
        for file in (lab.layout.journal / "orders").iterdir():
            file.write_text(lines[0] + "\n")
        silent = command("check", "--dir", str(tmp_path), check=False)
        assert silent.returncode == 1
        assert "orders: no timestamp taken, nothing checked" in silent.stdout
    finally:
        lab.down()


@pytest.mark.parametrize("what", [["demo"], ["up"]], ids=["demo", "up"])
def test_where_there_is_no_cassandra_one_line_says_so_and_nothing_is_left(tmp_path, what):
    refused = command(*what, "--dir", str(tmp_path), "--store", "cassandra", check=False, PATH="/nowhere")
    assert refused.returncode == 1
    assert refused.stdout == ""
    assert refused.stderr.startswith("No Cassandra 3.11 here: There is no Java")
    assert refused.stderr.count("\n") == 1
    assert not Layout(tmp_path).settings_file.exists()


@pytest.mark.parametrize("seconds", [0.3, 0.7, 1.2, 2.0, 3.0])
def test_what_a_killed_up_leaves_is_ended_by_down(tmp_path, seconds):
    folder = tmp_path / "lab"
    killed = subprocess.Popen(
        [sys.executable, "-m", "lab", "up", "--dir", folder],
        env={**os.environ, "PYTHONPATH": str(TESTS)}, stdout=subprocess.DEVNULL, start_new_session=True,
    )  # fmt: skip
    time.sleep(seconds)
    killed.send_signal(signal.SIGKILL)
    killed.wait()
    layout = Layout(folder)
    settings = layout.read_settings() if layout.settings_file.exists() else None
    take_down(folder)
    assert not layout.settings_file.exists()
    if settings is not None:
        assert processes.owned_by(settings.lab_id) == []
        assert not Path(settings.temporary).exists()


def test_a_second_up_ends_the_first_lab_and_begins_afresh(tmp_path):
    one_node = {"nodes": 1, "managers": ["sls"], "version": "0.905.0", "leader": False}
    first = Lab.up(tmp_path, services_named(["orders"], **one_node))
    stray = first.node("orders-1").start_with(first.node("orders-1").config_path, tmp_path / "stray.log")
    owned = first.processes()
    assert processes.identify(stray.pid) in owned, "one that no pid file names"
    first.timelock.kill(0)
    first.timelock.start_node(0)
    first.postgres.kill()
    first.postgres.start()
    server = first.postgres.process()
    first.layout.reports.mkdir()
    (first.layout.reports / "of-a-run.json").touch()
    second = Lab.up(tmp_path, services_named(["orders"], **one_node))
    try:
        assert [process for process in [*owned, server] if processes.is_alive(process)] == []
        assert [index for index in range(3) if first.timelock.urls[index] in second.timelock.urls] == []
        assert second.node("orders-1").fresh() < 10_010
        assert not second.layout.reports.exists(), "a run on the first lab says nothing of the second"
    finally:
        second.down()
