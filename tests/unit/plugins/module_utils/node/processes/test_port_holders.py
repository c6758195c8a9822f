# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who has the port of a service that was stopped."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import MASK
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info, offline
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import (
    CONNECTED,
    LISTENING,
    OTHER,
    OWN,
    WRAPPER,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


@pytest.fixture
def stopped(host):
    host.start(OWN, has=(LISTENING, CONNECTED))
    host.hold()
    host.end(OWN)
    return host


def read(host) -> dict:
    return info.look(host.node(health_url="http://127.0.0.1:0/"), [], [])


@pytest.mark.parametrize(
    ("command", "shown"),
    [
        ("/usr/bin/nc -l -p 8080", "nc -l -p 8080"),
        ("proxy --bind localhost:8080 --password hunter22", f"proxy --bind localhost:8080 --password {MASK}"),
        ("java -Dkey.password=hunter22", f"java -Dkey.password={MASK}"),
        ("tunnel -phunter22 -u me:hunter22", f"tunnel -p{MASK} -u me:{MASK}"),
        ("relay of-its-environment", f"relay {MASK}"),
    ],
)
def test_a_stranger_on_the_port_is_named_without_its_secrets_and_is_not_asked_for_its_health(stopped, command, shown):
    stopped.start(OTHER, *command.split(), has=(LISTENING,), environment="LICENCE=of-its-environment")
    found = read(stopped)
    assert f" {OTHER} ({shown}) " in found["cause"]["line"]
    assert (found["process"]["running"], found["process"]["lost_ports"]) == (False, [8080])
    assert not found["health"]["ok"] and "8080" in found["health"]["detail"]


@pytest.mark.parametrize("by", ["store", "child", "configuration", "folder", "command", "supervisor", "container"])
def test_what_may_be_a_copy_of_the_service_is_named_and_is_no_stranger(stopped, by):
    command = {
        "configuration": ("java", "-Xmx1g", str(stopped.config)), "command": ("java",), "supervisor": ("xinetd",),
        "container": ("/usr/bin/docker-proxy",),
    }.get(by, ("copy",))  # fmt: skip
    has = (LISTENING, CONNECTED) if by == "store" else (LISTENING,)
    stopped.start(OTHER, *command, has=has, cwd=stopped.config.parent if by == "folder" else "/srv")
    stopped.start(WRAPPER, "worker", has=(CONNECTED,) if by == "child" else (), parent=OTHER)
    process = info.look(stopped.node(), [], [])["process"]
    assert [(one["pid"], one["is_stranger"]) for one in process["port_holders"]] == [(OTHER, False)]
    assert not process["lost_ports"]


def test_nobody_is_a_stranger_to_a_service_that_no_run_has_seen(host):
    host.start(OTHER, "nc", has=(LISTENING,))
    assert not info.look(host.node(), [], [])["process"]["lost_ports"]


def test_a_start_that_hangs_beside_a_stranger_is_stopped_and_the_stranger_gets_no_signal(host):
    host.start(OWN, has=(LISTENING, CONNECTED))
    seen = host.seen()
    host.end(OWN)
    host.start(OTHER, "nc", has=(LISTENING,))
    host.start(WRAPPER, "java", str(host.config), start=200)
    host.names(WRAPPER)
    assert refused(offline.stop_service, host.node(stop_kill=True), seen).code == "node-still-running"
    assert {pid for pid, _signal in host.signals} == {WRAPPER}
