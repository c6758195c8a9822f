# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster without units, by init.sh alone, from the oldest shape of the configuration to the newest. The servers
fetch their packages from the web, and know each other by IPv6, spelt in capitals, where there is any. All of their data
lie outside of the installation, in a folder that is not theirs alone, and with one of them on another disk, by a link.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from support.fleets.fleet import Run
from support.fleets.timelock_hosts import NAMES, OPEN_FILES, Servers, bare_servers

pytestmark = pytest.mark.long("hosts")

OLD, NEW = VERSIONS = "0.408.0", "0.1175.0"
DATA = "/srv/shared/paxos"
SQLITE = "/srv/shared/sqlite/timelock"
BACKUPS = "/srv/shared"
DISK = "/srv/disk"


def _play(servers: Servers, url: str, version: str, **more: object) -> Run:
    return servers.play(
        version, timelock_server_manager="sls", timelock_server_accept_old_version="for a test",
        timelock_server_distribution=f"{url}/{servers.path(version).name}", timelock_server_data_directory=DATA,
        timelock_server_sqlite_directory=SQLITE, timelock_server_backup_directory=BACKUPS, **more,
    )  # fmt: skip


def _succeed(servers: Servers, url: str, version: str) -> Run:
    run = _play(servers, url, version)
    assert run.ok, run.tail
    assert servers.configuration("tl-1")["install"]["paxos"]["is-new-service"] is False
    return run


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


def _assert_upgraded_with_backups(servers: Servers) -> None:
    for name, host in servers.hosts.all.items():
        assert {folder.name for folder in servers.file(name, "versions").iterdir()} == {*VERSIONS}
        assert servers.file(name, "current").readlink().name == NEW
        assert [path.name for path in servers.file(name, "var/data").iterdir()] == ["tmp"], "only Java's own files"
        (backup,) = (host.root / BACKUPS.lstrip("/")).glob("*.tar.gz")
        assert backup.name.startswith(f"{OLD}-before-{NEW}-")
        assert (backup.stat().st_mode & 0o777, backup.stat().st_uid) == (0o600, 0), "others may read its folder"
        packed = host.run("tar", "--list", "--file", f"{BACKUPS}/{backup.name}").stdout
        assert "srv/shared/paxos/./leaderPaxos/acceptor/-1\n" in packed
        assert "srv/shared/sqlite/timelock/./sqliteData.db\n" in packed
    assert (servers.hosts["tl-1"].root / DATA.lstrip("/")).is_symlink()


def test_a_cluster_without_units_loses_no_timestamp_to_an_upgrade_a_boot_or_a_server_that_does_not_stop(tmp_path):
    with bare_servers(tmp_path, by_ipv6=True) as servers, servers.web() as url:
        hosts, shared = servers.hosts.all.values(), str(Path(DATA).parent)
        for host in hosts:
            host.run("install", "--directory", "--mode=1777", shared)
            host.write("/etc/environment", "JAVA_11_HOME=/usr/lib/jvm/gone\n", 0o644)
        servers.hosts["tl-3"].run("useradd", "--shell=/bin/sh", "--home-dir=/var/empty", "timelock")

        _succeed(servers, url, OLD)
        assert "cluster" in servers.configuration("tl-1")["install"]
        assert servers.configuration("tl-1")["logging"]["appenders"][0]["type"] == "file"
        seen = [servers.fresh("orders")]

        _move_to_another_disk(servers, "tl-1")
        with servers.load("orders") as taken:
            _succeed(servers, url, NEW)
        assert taken and "cluster-config-not-live-reloaded" in servers.configuration("tl-1")["runtime"]
        seen += [*taken, servers.fresh("orders")]
        assert not _succeed(servers, url, NEW).changed
        assert servers.open_files("tl-2") == [OPEN_FILES] * 2

        for host in hosts:
            host.power_off()
            host.boot()
            host.wait_booted()
        assert set(servers.processes().values()) == {"0"}, "nothing but a run starts a server"
        _succeed(servers, url, NEW)
        seen.append(servers.fresh("orders"))
        up = servers.processes()
        assert "0" not in up.values()

        run = _play_with_a_server_that_does_not_stop(servers, url)
        assert not run.ok and all(servers.process(name) == up[name] for name in NAMES[1:]), run.tail
        assert servers.lock()["holder"] is None, "others may work on the cluster"
        _succeed(servers, url, NEW)
        seen.append(servers.fresh("orders"))

        assert seen == sorted(set(seen))
        _assert_upgraded_with_backups(servers)
        # Neither a folder nor a user that was there is changed.
        assert {host.run("stat", "--format=%a %U", shared).stdout for host in hosts} == {"1777 root\n"}
        assert servers.hosts["tl-3"].run("getent", "passwd", "timelock").stdout.endswith(":/var/empty:/bin/sh\n")
