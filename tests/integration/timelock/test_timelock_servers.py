# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""playbooks/timelock_servers.yml on three hosts of their own, with packages that hold the simulator."""

from __future__ import annotations

import re
import signal

import pytest

from support.fleets.fleet import wait_for
from support.fleets.timelock_hosts import NAMES, OPEN_FILES, bare_servers

pytestmark = pytest.mark.long("hosts")

OLD, NEW, NEWEST = "0.1174.0", "0.1175.0", "0.1176.0"


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    with bare_servers(tmp_path_factory.mktemp("servers")) as made:
        yield made


@pytest.fixture(scope="module")
def founded(servers):
    """How often each server had been started when the cluster had just been founded, with OLD."""
    run = servers.play(OLD)
    assert run.ok, run.tail
    journal = ("journalctl", "--unit=timelock", "--grep=Started")
    return [host.run(*journal).stdout.count("Started") for host in servers.hosts.all.values()]


@pytest.fixture
def cluster(servers, founded):
    """It serves, with OLD or NEW, and systemd counts no start of an earlier test against its limit."""
    for name in NAMES:
        servers.hosts[name].run("systemctl", "reset-failed", "timelock")
    return servers


def modes(host, *paths):
    found = host.run("stat", "--format=%a %U", *(f"/opt/timelock/{path}" for path in paths)).stdout.splitlines()
    return dict(zip(paths, found, strict=True))


def test_a_cluster_is_founded_and_has_been_started_again_as_one_that_is_not_new(servers, founded):
    assert founded == [2] * 3, "once as new, and once as what it is"
    for name in NAMES:
        assert servers.configuration(name)["install"]["paxos"]["is-new-service"] is False
        assert (servers.record(name)["state"], servers.record(name)["version"]) == ("serving", OLD)
        assert servers.file(name, "current").readlink().name == OLD


def test_the_run_ends_with_the_proof_that_they_are_one_cluster_whose_admin_port_is_on_loopback(cluster):
    (said,) = cluster.runs[0].said("Show the state of the cluster")
    assert "https://10.77.0." in said
    assert [cluster.admin_listeners(name) for name in NAMES] == [{"0100007F"}] * 3
    assert not re.search("WARNING.*8422", cluster.runs[0].output)


def test_a_server_runs_as_its_own_user_may_open_many_files_and_is_stopped_gracefully(cluster):
    host = cluster.hosts["tl-1"]
    assert cluster.open_files("tl-1") == [OPEN_FILES] * 2
    assert host.run("ps", "-o", "user=", "-p", cluster.process("tl-1")).stdout.strip() == "timelock"
    host.run("systemctl", "stop", "timelock")
    about = "--property=ActiveState,Result,ExecMainCode,ExecMainStatus"
    shown = host.run("systemctl", "show", about, "timelock").stdout
    host.run("systemctl", "start", "timelock")
    # It ended by itself (1), as Java does on SIGTERM.
    assert set(shown.split()) == {"ActiveState=inactive", "Result=success", "ExecMainCode=1", "ExecMainStatus=143"}
    cluster.await_all()


def test_a_server_waits_for_the_volumes_of_its_data(cluster):
    shown = cluster.hosts["tl-1"].run("systemctl", "show", "--value", "--property=RequiresMountsFor", "timelock").stdout
    assert {"/opt/timelock/var/data/paxos", "/opt/timelock/var/data/sqlitePaxos"} <= set(shown.split())


def test_a_server_comes_back_after_every_end_that_nobody_asked_for(cluster):
    """Its start script ends with status 0 after the first two, and is killed itself by the last."""
    host = cluster.hosts["tl-2"]
    for end in (["kill", "-KILL"], ["kill", "-TERM"], ["systemctl", "kill", "--signal=KILL", "timelock"]):
        before = cluster.process("tl-2")
        host.run(*end, *([before] if end[0] == "kill" else []))
        wait_for(lambda before=before: cluster.process("tl-2") not in ("0", before), f"it is back after {end}")
    cluster.await_all()


def test_secrets_are_the_server_s_own(cluster):
    assert modes(cluster.hosts["tl-1"], "var/conf/timelock.yml", "var/security/keystore.pkcs12", "cluster.json") == {
        "var/conf/timelock.yml": "600 timelock",
        "var/security/keystore.pkcs12": "600 timelock",
        "cluster.json": "600 root",
    }
    password = cluster.configuration("tl-1")["server"]["applicationConnectors"][0]["keyStorePassword"]
    assert len(password) == 24
    assert password not in "".join(run.output for run in cluster.runs)


def test_an_upgrade_keeps_other_runs_out_loses_no_timestamp_and_keeps_a_backup_of_each_server(cluster):
    cluster.bring_to(OLD)
    earlier = {path for name in NAMES for path in cluster.file(name, "backups").glob("*")}
    before = cluster.fresh("orders")
    with cluster.load("orders") as taken:
        run = cluster.begin(NEW)
        wait_for(lambda: any(event.get("name") == "Stop the server" for event in run.events), "a server is stopped")
        other = cluster.play(NEW)
        assert run.process.poll() is None and other.codes[:1] == ["operator-locked"] and not other.changed, other.tail
        run.wait()
    assert run.ok, run.tail
    assert taken == sorted(set(taken)) and taken[0] > before
    assert cluster.fresh("orders") > taken[-1]
    for name in NAMES:
        assert (cluster.record(name)["version"], cluster.file(name, "current").readlink().name) == (NEW, NEW)
        (backup,) = set(cluster.file(name, "backups").glob(f"{OLD}-before-{NEW}-*.tar.gz")) - earlier
        packed = cluster.hosts[name].run("tar", "--list", "--file", f"/opt/timelock/backups/{backup.name}").stdout
        assert "opt/timelock/var/data/sqlitePaxos/./sqliteData.db\n" in packed
        assert "opt/timelock/var/data/paxos/./leaderPaxos/acceptor/-1\n" in packed
        assert modes(cluster.hosts[name], f"backups/{backup.name}", "backups") == {
            f"backups/{backup.name}": "600 root", "backups": "700 root",
        }  # fmt: skip


def untouched(cluster, *arguments, **settings):
    """A run that must change nothing, and restart no server."""
    before = cluster.processes()
    run = cluster.play(*arguments, **settings)
    assert not run.changed and cluster.processes() == before, (run.changed, run.tail)
    return run


def refused(cluster, code, *arguments, **settings):
    """What the run said, that must have refused and left every server alone."""
    run = untouched(cluster, *arguments, **settings)
    assert not run.ok and run.codes[:1] == [code], run.tail
    return run.output


@pytest.mark.parametrize("asked", ["timelock-server-0.1174.0.sls.tgz", "not-there.sls.tgz"])
def test_a_package_that_the_web_does_not_have_is_refused_and_no_login_is_told(cluster, asked):
    with cluster.web() as url:
        away = url.replace("//", "//reader:url-secret-71c2@")
        output = refused(cluster, "server-package", NEWEST, timelock_server_distribution=f"{away}/{asked}")
    assert ("404" in output or not asked.startswith("not")) and "url-secret-71c2" not in output


def test_no_other_cluster_is_founded_at_the_addresses_of_one_that_serves(cluster):
    other = {"timelock_server_root": "/srv/other", "timelock_server_unit": "other"}
    output = refused(cluster, "server-data-unknown", cluster.version, **other)
    assert "10.77.0.1:8421" in output


def test_a_newer_java_is_not_taken_unasked_and_a_server_that_a_change_breaks_is_restored(cluster):
    script = '#!/bin/sh\n[ "$1" = -version ] || { echo "Unrecognized VM option $1" >&2; exit 1; }\n'
    javas = [host.write("usr/lib/jvm/newer/bin/java", script) for host in cluster.hosts.all.values()]
    for java in javas:
        java.chmod(0o755)
    version = cluster.version
    assert untouched(cluster, version).ok
    said = refused(cluster, "server-java-missing", version, timelock_server_java_home="/usr/lib/jvm/newer")
    assert "UseBiasedLocking" in said

    before, processes = cluster.configuration("tl-1"), cluster.processes()
    run = cluster.play(NEWEST, timelock_server_settings={"runtime": {"misspelt": 1}}, timelock_server_start_timeout=20)
    assert not run.ok and cluster.process("tl-1") != "0", run.tail
    assert cluster.configuration("tl-1") == before and cluster.file("tl-1", "current").readlink().name == version
    assert all(cluster.process(name) == processes[name] for name in NAMES[1:])
    assert untouched(cluster, version).ok
    for host in cluster.hosts.all.values():
        host.run("rm", "-r", "/usr/lib/jvm/newer", f"/opt/timelock/versions/{NEWEST}")


def test_a_run_for_a_part_of_the_cluster_is_refused(cluster):
    output = refused(cluster, "server-cluster-split", cluster.version, "--limit=tl-1,localhost")
    assert "tl-2, tl-3" in output


def test_a_changed_setting_stops_a_server_and_an_interrupted_run_says_what_to_type(cluster):
    version, before = cluster.version, cluster.processes()
    run = cluster.begin(version, timelock_server_settings={"runtime": {"max-number-of-clients": 900}})
    wait_for(lambda: any(event.get("name") == "Configure the server" for event in run.events), "a server is stopped")
    run.process.send_signal(signal.SIGINT)
    assert run.wait().commands[0].endswith("/timelock_servers.yml") and cluster.processes() != before, run.tail

    again = cluster.play(version)
    assert again.ok and again.commands == [], again.tail
    assert "0" not in cluster.processes().values()
    assert "max-number-of-clients" not in cluster.configuration("tl-1")["runtime"]


def test_a_downgrade_is_told_by_check_mode_and_is_gone_on_with_after_a_kill_between_stop_and_start(cluster):
    cluster.bring_to(NEW)
    run = untouched(cluster, OLD, "--check")
    assert run.ok and any(re.match(f"tl-1: .*{NEW}.*{OLD}", line) for line in run.said("Show the plan"))

    before = cluster.fresh("orders")
    killed = cluster.begin(OLD)
    try:
        wait_for(
            lambda: any(event.get("name") == "Configure the server" for event in killed.events), "a server is stopped"
        )
    finally:
        killed.kill_with_workers()
    down = [name for name in NAMES if cluster.process(name) == "0"]
    assert len(down) == 1
    run = cluster.play(OLD)
    assert run.ok, run.tail
    assert {cluster.record(name)["version"] for name in NAMES} == {OLD}
    assert cluster.fresh("orders") > before
    run = untouched(cluster, OLD)
    assert run.ok, run.tail


def test_a_server_that_cannot_start_keeps_the_others_running_and_is_given_up_until_the_next_run(cluster):
    """Its key store cannot be read."""
    host = cluster.hosts["tl-2"]
    host.run("systemctl", "stop", "timelock")
    host.run("chmod", "000", "/usr/lib/jvm/lab/bin/openssl")
    hurried = host.write("etc/systemd/system/timelock.service.d/hurried.conf", "[Service]\nRestartSec=1ms\n")
    try:
        run = cluster.play(cluster.version, timelock_server_start_timeout=20)
        assert not run.ok and run.codes[-1:] == ["server-not-serving"], run.tail
        assert run.commands[0].endswith("/timelock_servers.yml"), run.tail
        assert cluster.process("tl-1") != "0" and cluster.process("tl-3") != "0"
        wait_for(lambda: "failed" in host.run("systemctl", "is-active", "timelock", check=False).stdout, "given up")
    finally:
        host.run("chmod", "755", "/usr/lib/jvm/lab/bin/openssl")
        hurried.unlink()
        host.run("systemctl", "daemon-reload")
    run = cluster.play(cluster.version)
    assert run.ok, run.tail
    assert cluster.process("tl-2") != "0"


@pytest.mark.parametrize(
    ("lost", "is_made_anew", "said"),
    [
        ("/var/data/paxos", False, "/opt/timelock/var/data/paxos"),
        ("/var/data/sqlitePaxos", True, "/opt/timelock/var/data/sqlitePaxos"),
        ("", False, "tl-3"),
    ],
    ids=["paxos", "sqlite", "everything"],
)
def test_a_server_that_misses_its_data_is_not_made_new(cluster, lost, is_made_anew, said):
    host, version, folder = cluster.hosts["tl-3"], cluster.version, f"/opt/timelock{lost}"
    host.run("systemctl", "stop", "timelock")
    host.run("mv", folder, "/opt/kept")
    try:
        if is_made_anew:
            host.run("mkdir", folder)
        assert said in refused(cluster, "server-data-lost", version).partition("server-data-lost")[2]
        assert (host.root / folder.lstrip("/")).exists() == is_made_anew
    finally:
        host.run("sh", "-c", f"rm -rf {folder} && mv /opt/kept {folder} && systemctl start timelock")
    cluster.await_all()
