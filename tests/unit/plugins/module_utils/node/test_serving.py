# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a node shows that its process runs and does not serve, if the inventory has no health URL and no ports."""

from __future__ import annotations

import dataclasses
import os
import time
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info, online, serving
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Processes
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.serving import WAITING
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import (
    CONNECTED,
    JMX,
    LISTENING,
    OWN,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

TIMELOCK = ["127.0.0.1:5432"]
JVM = ("java", "GC Thread#0")
OLD_JVM = ("java", "java")
WAITING_JVM = (*JVM, "AsyncInitialize")

# The messages are those that AtlasDB 0.905.0 was seen to log.
LOGGER = "INFO  [{now}] com.palantir.async.initializer.AsyncInitializer: "
ATTEMPT = LOGGER + "Attempting to initialize TimeLockMigrator on the attempt 2. The amount of time elapsed since\n"
FAILURE = LOGGER + (
    "Failed to initialize TimeLockMigrator on the attempt 1\n"
    "! javax.net.ssl.SSLHandshakeException: PKIX path building failed\n"
    "! Causing: com.palantir.common.exception.AtlasDbDependencyException: Could not contact the TimeLock Server.\n"
)
CONSEQUENCE = LOGGER + (
    "Failed to initialize SweepProgressStore on the attempt 1\n"
    "! com.palantir.exception.NotInitializedException: The object is not yet initialized\n"
)
RETRY = (
    "INFO  [{now}] com.palantir.dialogue.core.RetryingChannel: Retrying call after failure 1/13 backoff: 8\n"
    "! javax.net.ssl.SSLHandshakeException: PKIX path building failed\n"
)
NOT_READY = "ERROR [{now}] shop.Orders: No order\n! com.palantir.exception.NotInitializedException: not yet\n"
REQUEST = "ERROR [{now}] shop.Orders: Error handling a request\n! java.lang.IllegalStateException: closed\n"
SUCCESS = LOGGER + "Initialized TimeLockMigrator on the attempt 2 in 10401 milliseconds\n"
AS_JSON = '{{"level":"INFO","time":"{now}","message":"{0} {{}} on the attempt {{}}","params":{{"className":"{1}"}}}}\n'


def json_line(words: str, part: str) -> str:
    return AS_JSON.replace("{0}", words).replace("{1}", part)


def format_time(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds")


def run(host, threads=JVM, log="", has=(LISTENING, CONNECTED), usual=(), **service):
    """The node of a process that began just now, and the path of its log."""
    host.start(OWN, "java", str(host.config), has=has, threads=len(threads), start=Processes().now() + 1)
    for number, name in enumerate(threads):
        (host.root / f"{OWN}/task/{OWN + number}/comm").write_text(f"{name}\n")
    path = host.folder / "orders.log"
    written, before = time.time() + 2, time.time() - 0.3
    path.write_text(log.format(now=format_time(written), before=format_time(before)))
    os.utime(path, (written, written))
    node = host.node(**{"ports": [], "start_command": "/bin/false", **service})
    return dataclasses.replace(node, before={"fixed_ports": list(usual)}), str(path)


@pytest.mark.parametrize(
    ("threads", "log", "version", "waits"),
    [
        (WAITING_JVM, "", "0.905.0", True),
        (WAITING_JVM, "", "", True),
        (JVM, FAILURE, "0.905.0", False),
        (WAITING_JVM, FAILURE + SUCCESS, "0.70.0", False),
        (WAITING_JVM, FAILURE, "0.70.0", True),
        (WAITING_JVM, "", "0.90.0", False),
        (WAITING_JVM, FAILURE + SUCCESS, "", False),
        (OLD_JVM, "", "0.905.0", False),
        (OLD_JVM, ATTEMPT, "0.905.0", True),
        (OLD_JVM, FAILURE + ATTEMPT + SUCCESS, "0.905.0", False),
        (OLD_JVM, CONSEQUENCE + FAILURE + SUCCESS, "0.905.0", True),
        (OLD_JVM, json_line("Failed to initialize", "A") + json_line("Initialized", "B"), "0.905.0", True),
        (OLD_JVM, json_line("Failed to initialize", "A") + json_line("Initialized", "A"), "0.905.0", False),
        (OLD_JVM, FAILURE.replace("{now}", "{before}"), "0.905.0", False),
    ],
)
def test_the_threads_say_whether_a_client_waits_or_else_the_log_of_this_process(host, threads, log, version, waits):
    node, path = run(host, threads, log, atlasdb_version=version)
    assert info.look(node, [], [], log_path=path)["obstacle"] == (WAITING if waits else None)


@pytest.mark.parametrize(
    "log", [FAILURE + CONSEQUENCE + REQUEST + ATTEMPT, ATTEMPT + RETRY, RETRY + CONSEQUENCE + NOT_READY], ids=range(3)
)
def test_a_start_fails_if_its_client_waits_and_the_cause_is_what_it_waits_for(host, log):
    node, path = run(host, WAITING_JVM, log)
    refusal = refused(online.Starting(node, TIMELOCK, path).await_service, None)
    cause = "javax.net.ssl.SSLHandshakeException: PKIX path building failed"
    assert refusal.code == "node-unhealthy" and refusal.found.startswith(cause)
    assert WAITING in refusal.found and path in refusal.found
    assert info.look(node, [], [], log_path=path)["cause"]["line"] == cause


def test_a_hold_remembers_the_ports_that_the_service_has_chosen(host):
    node, _path = run(host)
    assert node.probe.describe(node.probe.look(None))["fixed_ports"] == [8080]
    (host.root / "sys/net/ipv4").mkdir(parents=True)
    (host.root / "sys/net/ipv4/ip_local_port_range").write_text("8000\t9000\n")
    assert node.probe.describe(node.probe.look(None))["fixed_ports"] == []


@pytest.mark.parametrize("endpoints", [[], TIMELOCK])
def test_a_process_that_lacks_all_its_usual_ports_has_not_started(host, endpoints, snapshot):
    node, path = run(host, has=(), usual=[8080])
    refusal = refused(online.Starting(node, endpoints, path).await_service, None)
    assert refusal.code == "node-unhealthy" and "8080" in refusal.found
    young = dataclasses.replace(node, service=dataclasses.replace(node.service, start_timeout=300))
    assert info.look(young, [], [])["obstacle"] == snapshot


@pytest.mark.parametrize("served", [False, True])
def test_an_old_process_without_ports_serves_only_if_a_run_has_seen_it_serve_with_its_file(host, monkeypatch, served):
    node, _path = run(host, has=(CONNECTED,), usual=[8080], start_timeout=-5)
    monkeypatch.setattr(info.switching, "read_record", lambda _install: {"change": {"served": served}})
    look = node.probe.look(None)
    assert (info._describe_missing_ports(node, look, node.probe.describe(look)) is None) == served


@pytest.mark.parametrize(("has", "endpoints"), [((LISTENING,), []), ((CONNECTED,), TIMELOCK)])
def test_a_port_that_the_new_file_has_dropped_is_waited_for_and_fails_no_start(host, has, endpoints):
    node, path = run(host, has=has, usual=[8080, 8081], start_timeout=0.3)
    began = time.monotonic()
    proof, looked_at = online.Starting(node, endpoints, path).await_service(None)
    assert proof["kind"] == "serving" and looked_at - began > 0.3


def test_a_starting_node_has_most_of_the_time_to_itself_although_each_look_is_slow(host, monkeypatch):
    node, path = run(host, has=(), usual=[8080], start_timeout=10)
    look, looks, rests = type(node.probe).look, [], []
    clock = SimpleNamespace(monotonic=lambda: sum(looks + rests), sleep=rests.append, time=time.time)
    monkeypatch.setattr(online, "time", clock)
    monkeypatch.setattr(type(node.probe), "look", lambda *arguments: looks.append(0.3) or look(*arguments))
    assert refused(online.Starting(node, [], path).await_service, None).code == "node-unhealthy"
    assert sum(rests) > 2 * sum(looks)


@pytest.mark.parametrize(("log", "obstacle"), [("", None), (SUCCESS, None), (FAILURE, WAITING)])
def test_a_health_url_outweighs_a_threads_name_but_not_what_the_client_has_logged(host, log, obstacle):
    node, path = run(host, WAITING_JVM, log)
    assert serving.weigh_evidence(node, node.probe.look(None), {"ok": True}, path, "0.905.0").obstacle == obstacle


FILES = (
    "server:\n  applicationConnectors:\n\n# ours\n    - type: https\n      port: 8080\njmx:\n  port: 7199\n",
    "\ufeffserver:\r\n\r\n  connector: {port: '8080'}  # port: 7199\r\n",
    "atlasdb:\n  leader:\n    localServer: https://[::1]:8080/api\n",
)


@pytest.mark.parametrize(("file", "known"), [*((file, None) for file in FILES), ("a: 1\n", [7199, 8080])])
def test_a_node_that_listens_and_accepts_nobody_has_not_started_although_its_jmx_answers(host, file, known, snapshot):
    host.config.write_text(file)
    node, path = run(host, has=(LISTENING, JMX))
    node = dataclasses.replace(node, before={"answering_ports": known} if known else {})
    host.silent_ports = {8080}
    obstacle = info.look(node, [], [])["obstacle"]
    assert obstacle == snapshot and obstacle in refused(online.Starting(node, [], path).await_service, None).found
    host.silent_ports = set()
    assert online.Starting(node, [], path).await_service(None)[0]["answered"] and info.look(node, [], [])["answered"]


@pytest.mark.parametrize("silent", [{7199}, {7199, 8080}])
def test_a_port_that_was_silent_before_the_stop_fails_no_start(host, silent):
    node, path = run(host, has=(LISTENING, JMX))
    host.silent_ports = silent
    known = serving.list_answering_ports(node, node.probe.look(None))
    node = dataclasses.replace(node, before={"answering_ports": known})
    assert online.Starting(node, [], path).await_service(None)[0]["answered"] == (8080 not in silent)


@pytest.mark.parametrize(
    ("file", "has", "option"),
    [
        (FILES[0].replace("7199", "1"), (JMX,), "-Xmx1g"),
        ("server:\n  port: ${PORT}\n", (LISTENING, JMX), "-Xmx1g"),
        ("a: 1\n", (JMX,), "-Dcom.sun.management.jmxremote.port=7199"),
        ("a: 1\n", (JMX,), "-javaagent:exporter.jar=localhost:7199:exporter.yml"),
    ],
)
def test_a_node_that_no_run_has_seen_is_waited_for_and_unverified_while_only_its_jmx_answers(
    host, monkeypatch, file, has, option
):
    host.config.write_text(file)
    node, path = run(host, has=has, start_timeout=0.3)
    monkeypatch.setattr(type(node.probe), "started_at", lambda *_: time.time())
    (host.root / f"{OWN}/cmdline").write_text(f"java\0{option}\0{host.config}\0")
    host.silent_ports, began = {8080}, time.monotonic()
    proof, looked_at = online.Starting(node, [], path).await_service(None)
    assert not proof["answered"] and looked_at - began > 0.3
