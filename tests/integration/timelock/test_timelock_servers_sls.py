# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster without units, by init.sh alone, from the oldest shape of the configuration to the newest. The servers
fetch their packages from the web, and know each other by IPv6, spelt in capitals, where there is any. All of their data
lie outside of the installation, in a folder that is not theirs alone, and with one of them on another disk, by a link.

It is one story, told once; the tests are what must be true of it.
"""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from lab.hosts import network
from lab.hosts.fleet import Hosts
from support.fleets.fleet import Run
from support.fleets.timelock_hosts import NAMES, OPEN_FILES, Servers
from support.machine import hosts_here

pytestmark = pytest.mark.long("hosts")

OLD, NEW = VERSIONS = "0.408.0", "0.1175.0"
DATA = "/srv/shared/paxos"
SQLITE = "/srv/shared/sqlite/timelock"
BACKUPS = "/srv/shared"
DISK = "/srv/disk"


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    hosts_here.require()
    hosts = Hosts.up(NAMES, owned=True)
    try:
        for host in hosts.all.values():
            host.run("install", "--directory", "--mode=1777", str(Path(DATA).parent))
        hosts["tl-3"].run("useradd", "--shell=/bin/sh", "--home-dir=/var/empty", "timelock")
        names = NAMES if network.HAS_IPV6 else ()
        addresses = {name: network.host_ipv6(hosts[name].number).upper() for name in names}
        yield _told(Servers(hosts, tmp_path_factory.mktemp("servers"), addresses))
    finally:
        hosts.down()


def _told(servers: Servers) -> SimpleNamespace:
    told = SimpleNamespace(servers=servers, runs={}, configurations={}, fresh=[])
    with servers.web() as url:
        told.runs[OLD] = _play(servers, url, OLD)
        told.configurations[OLD] = servers.configuration("tl-1")
        told.fresh.append(servers.fresh("orders"))
        _move_to_another_disk(servers, "tl-1")
        with servers.load("orders") as told.taken:
            told.runs[NEW] = _play(servers, url, NEW)
        told.configurations[NEW] = servers.configuration("tl-1")
        told.fresh.append(servers.fresh("orders"))
        told.runs["again"] = _play(servers, url, NEW)
        told.limits = servers.open_files("tl-2")
        for host in servers.hosts.all.values():
            host.power_off()
            host.boot()
            host.wait_booted()
        told.after_boot = servers.processes()
        told.runs["booted"] = _play(servers, url, NEW)
        told.fresh.append(servers.fresh("orders"))
        told.up = servers.processes()
        told.runs["deaf"] = _play_with_a_server_that_does_not_stop(servers, url)
        told.after_deaf, told.holder_after_deaf = servers.processes(), servers.lock()["holder"]
        told.runs["heard"] = _play(servers, url, NEW)
        told.fresh.append(servers.fresh("orders"))
    return told


def _play(servers: Servers, url: str, version: str, **more: object) -> Run:
    return servers.play(
        version, timelock_server_manager="sls", timelock_server_accept_old_version="for a test",
        timelock_server_distribution=f"{url}/{servers.path(version).name}", timelock_server_data_directory=DATA,
        timelock_server_sqlite_directory=SQLITE, timelock_server_backup_directory=BACKUPS, **more,
    )  # fmt: skip


def _play_with_a_server_that_does_not_stop(servers: Servers, url: str) -> Run:
    """The first to be stopped; it hears of that only after the run."""
    process = servers.process("tl-1")
    servers.hosts["tl-1"].run("kill", "-STOP", process)
    try:
        return _play(
            servers, url, NEW, timelock_server_settings={"runtime": {"max-number-of-clients": 900}},
            timelock_server_stop_timeout=5, timelock_server_start_timeout=10,
        )  # fmt: skip
    finally:
        servers.hosts["tl-1"].run("kill", "-CONT", process)


def _move_to_another_disk(servers: Servers, name: str) -> None:
    """As an operator does it whose disk is full: the server is stopped, and started again."""
    host = servers.hosts[name]
    init = "/opt/timelock/current/service/bin/init.sh"
    host.run("runuser", "--user=timelock", "--", init, "stop")
    host.run("mkdir", "-p", DISK)
    host.run("mv", DATA, f"{DISK}/paxos")
    host.run("ln", "-s", f"{DISK}/paxos", DATA)
    host.run("runuser", "--user=timelock", "--", "env", "JAVA_HOME=/usr/lib/jvm/lab", init, "start")
    servers.await_all()


@pytest.mark.parametrize("name", [*VERSIONS, "again", "booted", "heard"])
def test_every_run_succeeds(story, name):
    assert story.runs[name].ok, story.runs[name].tail


def test_the_configuration_has_the_shape_of_each_version(story):
    assert "cluster" in story.configurations[OLD]["install"]
    assert "cluster-config-not-live-reloaded" in story.configurations[NEW]["runtime"]
    for version in VERSIONS:
        assert story.configurations[version]["install"]["paxos"]["is-new-service"] is False


def test_every_version_lies_beside_the_others_and_the_last_one_runs(story):
    for name in NAMES:
        folders = story.servers.file(name, "versions").iterdir()
        assert {folder.name for folder in folders} == {*VERSIONS}
        assert story.servers.file(name, "current").readlink().name == NEW


def test_the_upgrade_lost_no_timestamp(story):
    assert story.taken
    seen = [story.fresh[0], *story.taken, *story.fresh[1:]]
    assert seen == sorted(set(seen))


def test_a_second_run_changes_nothing(story):
    assert not story.runs["again"].changed


def test_a_server_without_a_unit_may_open_as_many_files(story):
    assert story.limits == [OPEN_FILES] * 2


def test_nothing_but_a_run_starts_it_after_a_boot_and_then_as_what_it_is(story):
    assert set(story.after_boot.values()) == {"0"}
    assert "0" not in story.up.values()


def test_a_server_that_does_not_stop_ends_the_run_before_another_is_touched(story):
    assert not story.runs["deaf"].ok, story.runs["deaf"].tail
    assert [story.after_deaf[name] for name in NAMES[1:]] == [story.up[name] for name in NAMES[1:]]
    assert story.holder_after_deaf is None, "others may work on the cluster"


def test_nothing_but_java_s_temporary_files_lies_in_the_installation_s_own_data_folder(story):
    for name in NAMES:
        assert [path.name for path in story.servers.file(name, "var/data").iterdir()] == ["tmp"]


def test_the_backup_of_a_data_directory_that_is_a_link_has_the_data(story):
    host = story.servers.hosts["tl-1"]
    (backup,) = (host.root / BACKUPS.lstrip("/")).glob(f"{OLD}-before-{NEW}-*.tar.gz")
    packed = host.run("tar", "--list", "--file", f"{BACKUPS}/{backup.name}").stdout
    assert "srv/shared/paxos/./leaderPaxos/acceptor/-1\n" in packed
    assert "srv/shared/sqlite/timelock/./sqliteData.db\n" in packed
    assert (host.root / DATA.lstrip("/")).is_symlink()


def test_backups_in_a_folder_that_others_read_are_root_s_alone(story):
    for host in story.servers.hosts.all.values():
        found = [path.stat() for path in (host.root / BACKUPS.lstrip("/")).glob("*.tar.gz")]
        assert len(found) == 1 and {(stat.st_mode & 0o777, stat.st_uid) for stat in found} == {(0o600, 0)}


def test_neither_a_folder_nor_a_user_that_was_there_is_changed(story):
    for host in story.servers.hosts.all.values():
        assert host.run("stat", "--format=%a %U", str(Path(DATA).parent)).stdout == "1777 root\n"
    there = story.servers.hosts["tl-3"].run("getent", "passwd", "timelock").stdout
    assert there.endswith(":/var/empty:/bin/sh\n")
