# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose process it is, who gets a signal, and whether a process would see a hold."""

from __future__ import annotations

import os
import re
import signal

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import offline
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import is_hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Process
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import (
    CONNECTED,
    LISTENING,
    OTHER,
    OWN,
    RUN,
    SOCKETS,
    WRAPPER,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


@pytest.mark.parametrize("by", ["port", "argument", "environment", "open file"])
def test_a_process_is_the_services_own_by_its_port_or_its_configuration_and_so_are_its_children(host, by):
    host.start(
        OWN,
        *(("java", str(host.config)) if by == "argument" else ()),
        has={"port": (LISTENING,), "open file": (host.config,)}.get(by, ()),
        environment=f"CONFIG={host.config}" if by == "environment" else "",
    )
    host.start(OTHER, "worker", parent=OWN)
    assert host.proved() == [OWN, OTHER]


@pytest.mark.parametrize("sign", ["connection", "folder"])
def test_a_process_that_is_only_connected_or_works_there_must_be_the_one_that_the_plan_has_seen(host, sign):
    host.start(OWN, **{"has": (CONNECTED,)} if sign == "connection" else {"cwd": host.config.parent})
    assert host.proved() == host.proved([{"pid": OWN, "start": 99}]) == []
    assert host.proved([{"pid": OWN, "start": 100}]) == [OWN]


def said(host, refusal):
    """What the refusal has found, without what changes from run to run."""
    return re.sub(rf"\b{os.getpid()}\b", "PID", refusal.found.replace(str(host.folder), "DIR"))


def test_a_connection_that_the_service_closes_while_it_is_probed_is_not_another_processes(host):
    host.start(OWN, has=(LISTENING, CONNECTED))
    probe = host.node().probe
    look = probe.look(None)
    assert probe.describe(look)["connected"] == ["127.0.0.1:5432"]
    (host.root / f"{OWN}/fd/4").unlink()
    assert probe.connected_others(look) == ["127.0.0.1:5432"]
    (host.root / "self/net/tcp").write_text(f"\n{SOCKETS[LISTENING]}")
    assert probe.connected_others(look) == []


def test_a_process_with_the_arguments_and_the_user_of_one_that_was_proved_at_the_last_hold_is_proved(host):
    host.start(OWN, has=(LISTENING,))
    commands = host.seen()["commands"]
    host.end(OWN)
    host.start(OWN, start=200)
    assert (host.proved(), host.proved(commands=commands)) == ([], [OWN])
    (host.root / f"{OWN}/status").write_text("Uid: 8 8\nGid: 7 7\nGroups:\n")
    assert host.proved(commands=commands) == []


def test_a_wrapper_is_the_parent_of_the_service_and_of_nothing_else(host, snapshot):
    host.names(WRAPPER)
    host.start(WRAPPER, "sh")
    host.start(OWN, has=(LISTENING,), parent=WRAPPER)
    assert host.proved() == [OWN, WRAPPER]
    host.start(OTHER, "rotatelogs", parent=WRAPPER)
    assert said(host, host.refuses_the_hold()) == snapshot
    for end in (f"{OWN}/fd/1", f"{OTHER}/fd/0"):
        (host.root / end).symlink_to("pipe:[5]")
    assert host.proved() == [OWN, OTHER, WRAPPER]


def test_a_wrapper_gets_its_signal_before_its_child(host):
    host.names(WRAPPER)
    host.start(WRAPPER, "sh")
    host.start(OWN, has=(LISTENING,), parent=WRAPPER, start=101)
    refused(offline.stop_service, host.node(), host.seen())
    assert host.signals == [(WRAPPER, signal.SIGTERM), (OWN, signal.SIGTERM)]


@pytest.mark.parametrize(
    ("orphan", "is_ours", "is_found"),
    [("java", True, True), ("run.sh", True, True), ("java", False, False), ("vim", True, False)],
    ids=["the service", "its start script", "another service", "another program"],
)
def test_what_a_wrapper_forks_as_it_ends_is_found_if_it_is_the_service_or_starts_it(host, orphan, is_ours, is_found):
    ours, late = f"CONFIG={host.config}", WRAPPER + 1
    host.names(WRAPPER)
    host.start(WRAPPER, "sh")
    host.start(OTHER, "run.sh", parent=WRAPPER, environment=ours)
    host.start(OWN, "java", has=(LISTENING,), parent=OTHER, environment=ours)
    seen = host.seen()
    for pid in (WRAPPER, OTHER, OWN):
        host.end(pid)
    host.start(late, orphan, start=200, environment=ours if is_ours else "CONFIG=/other/install.yml")
    assert host.node().probe.look(seen).pids == ([late] if is_found else [])


@pytest.mark.parametrize("who", ["first process", "supervisor", "session"])
def test_some_processes_are_never_the_services_own_even_with_its_port(host, who, snapshot):
    pid = {"first process": 1, "supervisor": OTHER, "session": os.getpid()}[who]
    if who == "supervisor":
        host.start(OTHER, "supervisord")
    host.start(OWN, has=(LISTENING,), parent=pid)
    (host.root / f"{pid}/fd/3").symlink_to(LISTENING)
    host.names(pid)
    refusal = host.refuses_the_hold()
    assert refusal.code == "probe-blind" and said(host, refusal) == snapshot
    assert host.proved() == []


def test_a_pid_file_that_names_a_stranger_is_refused_before_the_hold_and_before_the_stop_command(host):
    host.start(OWN, has=(LISTENING,))
    host.start(OTHER, "billing")
    seen = host.seen()
    host.names(OTHER)
    assert host.refuses_the_hold().code == "probe-blind"
    assert refused(offline.stop_service, host.node(), seen).code == "probe-blind"
    assert not (host.folder / "stopped").exists() and not host.signals


@pytest.mark.parametrize(("stop_kill", "sent"), [(False, [signal.SIGTERM]), (True, [signal.SIGTERM, signal.SIGKILL])])
def test_what_outlives_the_stop_is_asked_to_end_and_is_killed_only_where_that_is_allowed(host, stop_kill, sent):
    host.start(OWN, has=(LISTENING,))
    assert refused(offline.stop_service, host.node(stop_kill=stop_kill), host.seen()).code == "node-still-running"
    assert host.signals == [(OWN, number) for number in sent]


def test_a_node_is_held_before_its_stop_and_says_so_if_the_stop_fails(host):
    host.start(OWN, has=(LISTENING,))
    progress = {"noticed": []}
    assert refused(offline.go_offline, host.node(), RUN, progress, True, [], None).code == "node-still-running"
    assert progress["held"] and progress["changed"] and is_hold(host.config.read_bytes())


def test_a_number_that_has_passed_to_another_process_since_the_look_gets_no_signal(host, monkeypatch):
    host.start(OWN, has=(LISTENING,))
    node, seen = host.node(), host.seen()
    monkeypatch.setattr(node.probe, "proved", lambda *_: [Process(OWN, parent=1, start=99)])
    refused(offline.stop_service, node, seen)
    assert not host.signals


def test_a_process_in_doubt_counts_as_alive_and_gets_no_signal(host, snapshot):
    host.start(OWN, has=(CONNECTED,))
    refusal = refused(offline.stop_service, host.node(stop_kill=True), host.seen())
    assert refusal.code == "node-still-running" and refusal.found.rpartition(". ")[2] == snapshot
    assert not host.signals


def test_a_stranger_that_the_pid_file_names_after_the_stop_is_no_restart_of_the_service(host, snapshot):
    host.start(OWN, has=(LISTENING,))
    host.hold()
    host.end(OWN)
    host.start(OTHER, "billing")
    host.names(OTHER)
    assert said(host, refused(offline.prove, host.node(), None)) == snapshot


def test_a_process_is_gone_by_its_number_and_its_start_and_no_other_like_it_may_be_there(host, snapshot):
    host.start(OWN, "java", str(host.config))
    host.hold()
    (host.folder / "pid").unlink()
    (host.root / f"{OWN}/cmdline").write_text("renamed")
    assert refused(offline.prove, host.node(), None).code == "node-still-running"
    host.end(OWN)
    host.start(OWN, "billing", start=200)
    assert [proof["kind"] for proof in offline.prove(host.node(), None)] == ["hold", "process"]
    host.start(OTHER, "java", str(host.config))
    assert said(host, refused(offline.prove, host.node(), None)) == snapshot


def test_a_service_that_reads_a_hard_link_is_not_held(host, snapshot):
    os.link(host.config, host.folder / "link.yml")
    host.start(OWN, "java", str(host.folder / "link.yml"), has=(LISTENING,))
    assert said(host, host.refuses_the_hold()) == snapshot


def test_a_service_with_mounts_of_its_own_is_held_only_if_its_next_start_sees_the_hold(host, snapshot):
    def in_a_container(pid: int, **more) -> None:
        host.start(pid, **more)
        (host.root / f"{pid}/root").unlink()
        (host.root / f"{pid}/root").mkdir()
        (host.root / f"{pid}/ns").mkdir()
        (host.root / f"{pid}/ns/mnt").symlink_to("mnt:[9]")
        (host.root / f"{pid}/mountinfo").write_text("")

    in_a_container(OWN, has=(LISTENING,))
    assert said(host, host.refuses_the_hold()) == snapshot
    (host.root / f"{OWN}/mountinfo").write_text(f"2 1 8:1 {host.config} /etc/install.yml rw\n")
    in_a_container(OTHER)
    assert said(host, host.refuses_the_hold()) == snapshot
    host.end(OTHER)
    host.hold()
