# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No signal goes to a process that is not proved to be the service's own. Wrong pid files stay on a booted host."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.faults.samples import some
from support.node_parts import setups
from support.node_parts.booted import SERVICE, Node, host

__all__ = ["host"]

pytestmark = pytest.mark.long("hosts")

KILLING = {"stop_kill": True}
STOP_SECONDS = 20
"""The first half is waited out. In the second, the service is to end of SIGTERM."""


@pytest.fixture
def node(host):
    return Node(host)


def started(node: Node, command: str | None = None) -> int:
    pid = node.spawn(command or node.command)
    node.await_serving()
    return pid


def names(node: Node, pid: int) -> None:
    node.host.write(node.pid_file, f"{pid}\n")


def test_a_pid_file_that_names_the_first_process_is_refused(node):
    started(node)
    names(node, 1)
    node.assert_refused("probe-blind", node.pid_file, service=KILLING)
    assert node.sh("systemctl is-active ssh cron").split() == ["active", "active"]


def test_a_unit_that_the_login_runs_in_is_refused(node):
    started(node)
    node.as_user = ("systemd-run", "--quiet", "--pipe", "--wait", "--collect", f"--unit={node.name}")
    node.assert_refused("probe-blind", service={"manager": "systemd"})


def test_a_pid_file_that_names_another_service_after_the_plan_is_refused_before_the_stop_command(node):
    neighbour = Node(node.host)
    other = started(neighbour)
    started(node)
    service = {"stop_command": f"/bin/sh -c 'kill $(cat {node.pid_file})'"}
    planned = node.do("node_info", service=service)
    assert planned["objections"] == []
    names(node, other)
    result = node.call("node_offline", service=service, planned=planned["process"]["pids"])
    assert result["code"] == "probe-blind" and str(other) in result["found"]
    assert neighbour.serves() and node.serves() and not node.beside("held").exists()


def a_pid_file_that_changes_during_the_stop_leads_no_signal_to_the_other_process(node):
    pid, other = started(node), node.spawn("sleep 600")
    service = {"stop_command": f"/bin/sh -c 'echo {other} > {node.pid_file}'", "stop_timeout": STOP_SECONDS, **KILLING}
    result = node.call("node_offline", service=service)
    assert result["code"] == "node-still-running" and str(other) in result["found"]
    assert node.lives(other) and not node.lives(pid)


def test_a_unit_whose_drop_in_and_marker_cannot_be_removed_is_started_and_its_next_hold_counts(node):
    setups.systemd(node)
    node.await_serving().stage(node.new, node.old)
    node.do("node_offline")
    marker = f"{node.folder}/conf/{node.beside('held').name}"
    files = f"{marker} /etc/systemd/system/{node.name}.service.d/atlasdb-timelock-hold.conf"
    node.sh(f"for file in {files}; do mount --bind $file $file; done")
    assert f"rm {marker}" in str(node.online("timelock")["warnings"]) and node.serves()
    node.sh(f"umount {files}; rm {marker}")
    node.stage(node.old, node.new)
    node.do("node_offline")
    assert "Assertion failed" in node.sh(f"systemctl start {node.name} 2>&1; true")


@pytest.mark.parametrize("misled_by", some(["the first process", "a stranger"]))
def test_what_an_earlier_release_remembered_wrongly_gets_no_signal_and_keeps_no_node_held(node, misled_by):
    pid, other = started(node), node.spawn("sleep 600")
    node.do("node_offline", state="held")
    wrong = node.sh("ps -e -o pid=").split() if misled_by == "the first process" else [other]
    starts = node.sh(f"cd /proc; for p in {' '.join(map(str, wrong))}; do cut -d' ' -f1,22 $p/stat; done; true")
    marker = json.loads(node.beside("held").read_text())
    del marker["seen"]["proved"]
    marker["seen"]["pids"] = [
        {"pid": int(number), "start": int(start), "cmd0": ""} for number, start in map(str.split, starts.splitlines())
    ]
    node.beside("held").write_text(json.dumps(marker))
    node.do("node_offline", service=KILLING)
    assert not node.lives(pid) and node.lives(other)
    assert node.sh("systemctl is-active ssh cron").split() == ["active", "active"]
    assert node.online("embedded")["started"] and node.serves()


def a_wrapper_of_the_service_and_of_nothing_else_is_stopped_with_it(node, wrapper):
    script = started(node, f"sh -c '{wrapper.format(node.command)}'")
    names(node, script)
    assert node.do("node_info")["objections"] == []
    node.do("node_offline", service={"stop_timeout": STOP_SECONDS})
    assert not node.lives(script) and not node.serves()


def a_wrapper_that_keeps_restarting_the_service_is_stopped_after_a_trial_of_the_hold(node):
    loop = f"{node.folder}/loop"
    # The trial must see the service's process. A JVM runs for a while before it reads its file, and this one would not.
    node.host.write(f"{loop}.py", f"import runpy, time\ntime.sleep(2)\nrunpy.run_path({SERVICE!r})\n")
    as_a_jvm = node.command.replace(SERVICE, f"{loop}.py")
    node.host.write(loop, f"while :; do echo $$ > {loop}.pid; {as_a_jvm}; sleep 2; done\n")
    service = {"pid_file": f"{loop}.pid", "start_command": f"setsid -f sh {loop}", "stop_timeout": STOP_SECONDS}
    started(node, f"sh {loop}")
    node.do("node_offline", service=service)
    assert node.do("node_offline", service=service, state="tried")["proofs"]
    assert not node.lives(int(node.sh(f"cat {loop}.pid")))
    assert node.online("embedded", service=service)["started"] and node.serves()


def a_service_that_its_wrapper_forks_at_the_moment_of_the_stop_is_stopped_too(node):
    loop = f"{node.folder}/loop"
    # It reads no file for as long as the test lasts, like a JVM that is slow to start.
    slow = f"import os, runpy, time\nos.path.exists('{loop}.slow') and time.sleep(3600)\nrunpy.run_path({SERVICE!r})\n"
    node.host.write(f"{loop}.py", slow)
    command = node.command.replace(SERVICE, f"{loop}.py")
    fork = f"touch {loop}.slow; {command} & echo $! > {loop}.orphan; exit"
    node.host.write(loop, f"trap '{fork}' TERM; echo $$ > {loop}.pid; {command} & while :; do wait; done\n")
    started(node, f"sh {loop}")
    node.do("node_offline", service={"pid_file": f"{loop}.pid", "stop_timeout": STOP_SECONDS})
    assert not node.lives(int(node.sh(f"cat {loop}.orphan")))


def test_the_stops_that_wait_out_half_of_their_timeout_side_by_side(host):
    wrapped = a_wrapper_of_the_service_and_of_nothing_else_is_stopped_with_it
    with ThreadPoolExecutor(5) as pool:
        stories = [
            pool.submit(a_pid_file_that_changes_during_the_stop_leads_no_signal_to_the_other_process, Node(host)),
            pool.submit(wrapped, Node(host), "{} 2>&1 | cat | cat"),
            pool.submit(wrapped, Node(host), "{} & while sleep 1; do :; done"),
            pool.submit(a_wrapper_that_keeps_restarting_the_service_is_stopped_after_a_trial_of_the_hold, Node(host)),
            pool.submit(a_service_that_its_wrapper_forks_at_the_moment_of_the_stop_is_stopped_too, Node(host)),
        ]
    for story in stories:
        story.result()
