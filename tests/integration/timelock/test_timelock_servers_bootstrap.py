# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bootstraps that fail, and the runs that finish them.

The story is told once: the first election is slow, the servers go down, and a patient run finishes the bootstrap. Its
cluster begins with an open admin port.
"""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from lab.hosts.fleet import Hosts
from lab.timelock.server import COLD
from support.fleets.timelock_hosts import NAMES, Servers
from support.machine import hosts_here

pytestmark = pytest.mark.long("hosts")

VERSION = "0.1175.0"


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    hosts_here.require()
    hosts = Hosts.up(NAMES, owned=True)
    try:
        yield _told(Servers(hosts, tmp_path_factory.mktemp("servers")))
    finally:
        hosts.down()


def _told(servers: Servers) -> SimpleNamespace:
    told = SimpleNamespace()
    for host in servers.hosts.all.values():
        host.write(COLD, "3600", 0o666)
    told.hasty = servers.play(VERSION, timelock_server_start_timeout=30, timelock_server_admin_address="0.0.0.0")
    for host in servers.hosts.all.values():
        host.run("systemctl", "stop", "timelock")
        host.write(COLD, "75", 0o666)
    told.patient = servers.play(VERSION, timelock_server_start_timeout=600)
    told.as_new = [servers.configuration(name)["install"]["paxos"]["is-new-service"] for name in NAMES]
    told.kept = [servers.admin_listeners(name) for name in NAMES]
    told.closing = servers.play(VERSION, timelock_server_admin_address="127.0.0.1")
    told.closed = [servers.admin_listeners(name) for name in NAMES]
    return told


def test_a_bootstrap_in_which_one_server_does_not_start_says_so_and_a_second_run_finishes_it(tmp_path):
    hosts_here.require()
    hosts = Hosts.up(NAMES, owned=True)
    try:
        servers = Servers(hosts, tmp_path)
        hosts["tl-2"].run("chmod", "000", "/usr/lib/jvm/lab/bin/openssl")
        run = servers.play(VERSION, timelock_server_start_timeout=15)
        assert not run.ok and run.codes[-2:] == ["server-not-serving", "server-bootstrap-unfinished"], run.tail
        (said,) = run.said("Say what the bootstrap has left")
        assert "tl-1 is up, with data and is-new-service: true; tl-2 is down, with no data" in said
        assert servers.lock()["holder"] is None
        hosts["tl-2"].run("chmod", "755", "/usr/lib/jvm/lab/bin/openssl")
        run = servers.play(VERSION)
        assert run.ok and "admin port" not in run.output, run.tail
        assert [servers.admin_listeners(name) for name in NAMES] == [{"0100007F"}] * 3
        assert not servers.play(VERSION).changed
    finally:
        hosts.down()


def test_a_run_that_gives_up_names_the_start_timeout(story):
    assert not story.hasty.ok and "aise timelock_server_start_timeout" in story.hasty.output, story.hasty.tail
    assert "Check addresses" not in story.hasty.output


def test_it_ends_with_what_it_has_left_and_that_a_second_run_finishes_it(story):
    assert story.hasty.codes[-1] == "server-bootstrap-unfinished", story.hasty.tail
    (said,) = story.hasty.said("Say what the bootstrap has left")
    assert all(f"{name} is up, with data and is-new-service: true" in said for name in NAMES)
    assert "the next run finishes the bootstrap" in said


def test_a_second_run_waits_for_the_election_and_finishes_though_all_servers_were_down(story):
    assert story.patient.ok, story.patient.tail
    assert story.as_new == [False] * 3


def test_an_open_admin_port_is_kept_with_a_warning_until_the_inventory_closes_it(story):
    assert story.kept == [{"00000000"}] * 3
    assert "[WARNING]: The admin port 8422 stays open" in story.patient.output
    assert story.closing.ok and story.closed == [{"0100007F"}] * 3, story.closing.tail
    assert "admin port" not in story.closing.output
