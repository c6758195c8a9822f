# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All of it on hosts, over SSH: a TimeLock cluster is founded, and services on two kinds of store go there and back.

The inventory's secrets are in a vault. The login needs a password to become root, and has no more rights than
docs/privileges.md lists. Cassandra asks for a login and a certificate; TimeLock is reached by TLS.
"""

from __future__ import annotations

import contextlib
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from lab.hosts import image
from lab.hosts.fleet import SUDOERS
from lab.hosts.host import Host
from lab.playbooks import environment
from support.databases.documented_rights import STATEMENTS, taken_away
from support.fleets.host_fleet import HostFleet, host_fleet
from support.machine import cassandra_here

pytestmark = pytest.mark.long("hosts")

BECOME = "become-%s-2bfa41"
KEY_STORE = "key-store-7d10c9"
CLIENT_STORE = "/etc/atlasdb/client.pem"
"""What a node shows to TimeLock; the simulator does not ask."""
OF_ATLASDB = ("GRANT CREATE ON SCHEMA public TO orders", "GRANT INSERT ON _punch TO orders")
"""What the service itself needs besides. It asks at each start for its tables to be made, and punches each minute.

Seven minutes without a punch make the plan refuse the service, and a busy machine needs that long for this test.
"""
ALL_LIES_THERE = "begin-restart_others"
"""One node has its new configuration, and the others are held with theirs staged."""
SEARCHED = ("/etc", "/home", "/opt", "/root", "/run", "/srv", "/tmp", "/var")
WITH_A_PASSWORD = SUDOERS.replace("NOPASSWD: ", "")


@pytest.fixture
def fleet(tmp_path):
    cassandra_here.require()
    services, stores = {"orders": 3, "accounts": 1}, {"accounts": "cassandra-tls"}
    with host_fleet(tmp_path, services, rate=2, stores=stores, founded=False) as made:
        _leave_only_listed_rights(made)
        tls = made.lab.timelock.ca_path.parent
        for node in made.nodes:
            node.on.write(CLIENT_STORE, "".join((tls / name).read_text() for name in ("server.pem", "server.key")))
            node.on.run("chpasswd", stdin=f"{image.LOGIN}:{BECOME % node.name}\n")
            node.on.write(f"etc/sudoers.d/{image.LOGIN}", WITH_A_PASSWORD, 0o440)
        yield made


def _what_others_read(host: Host, secrets: list[str]) -> list[str]:
    """The files on the host with a secret that its other users may read; the search itself is seen to work."""
    host.write("/var/tmp/for-all", secrets[0])
    words = [word for secret in secrets for word in ("-e", secret)]
    found = []
    for user in ("nobody", image.LOGIN):
        search = ["grep", "-rlsFI", "--devices=skip", *words, *SEARCHED]
        found += host.run("runuser", "--user", user, "--", *search, check=False).stdout.splitlines()
    assert found.count("/var/tmp/for-all") == 2
    return sorted({*found} - {"/var/tmp/for-all"})


def _what_this_machine_shows(secrets: list[str]) -> list[str]:
    """The processes, of hosts too, whose arguments tell a secret."""
    shown = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            words = path.read_bytes().replace(b"\0", b" ").decode(errors="replace")
            shown += [words for secret in secrets if secret in words]
    return shown


def _leave_only_listed_rights(fleet: HostFleet) -> None:
    with fleet.lab.postgres.connect("orders") as session:
        for statement in (*taken_away("orders"), *STATEMENTS, *OF_ATLASDB):
            session.execute(statement)


def _by_the_vault(everything: dict) -> None:
    everything["vars"].update(timelock_waves=[2], timelock_quiet_seconds=1, timelock_idle_seconds=1)
    services = everything["children"]["atlasdb_services"]
    services["vars"]["ansible_become_password"] = "{{ vault_become[inventory_hostname] }}"
    services["vars"]["timelock_client_ssl"] |= {
        "keyStorePath": CLIENT_STORE, "keyStorePassword": "{{ vault_key_store_password }}",
    }  # fmt: skip
    services["vars"]["timelock_reach_unchecked"] = "the lab's nodes, unlike AtlasDB, take PEM with a password"
    services["children"]["orders"]["vars"]["atlasdb_kvs_overrides"] = {"password": "{{ vault_orders_password }}"}


def _lock(fleet: HostFleet) -> Path:
    """Write the vault; return the file with its key."""
    vault = fleet.inventory.parent / "group_vars/all/vault.yml"
    vault.parent.mkdir(parents=True, exist_ok=True)
    key = fleet.inventory.with_name("vault-key")
    key.write_text("open-sesame-59e1\n")
    secrets = {
        "vault_become": {node.name: BECOME % node.name for node in fleet.nodes},
        "vault_key_store_password": KEY_STORE, "vault_orders_password": fleet.services[0].settings.password,
    }  # fmt: skip
    vault.write_text(yaml.safe_dump(secrets))
    program = Path(sys.executable).parent / "ansible-vault"
    subprocess.run([program, "encrypt", "--vault-password-file", key, vault], env=environment(), check=True)
    assert vault.read_text().startswith("$ANSIBLE_VAULT;")
    return key


def _assert_unusable_hosts_are_refused(fleet: HostFleet, unlocked: str) -> None:
    lost, denied = (node.on for node in fleet.services[0].nodes[1:])
    lost.cut_off()
    denied.run("mv", f"/etc/sudoers.d/{image.LOGIN}", "/var/tmp/sudoers")
    run = fleet.play("migrate.yml", unlocked, "--limit", "orders", "-e", "ansible_timeout=5")
    denied.run("mv", "/var/tmp/sudoers", f"/etc/sudoers.d/{image.LOGIN}")
    lost.link_up()
    assert not run.ok and "stop" not in run.begun(), run.tail
    assert all(host.name in " ".join(run.reasons) for host in (lost, denied)), run.reasons

    for node in fleet.services[0].nodes:
        assert node.mode() == "leader"
        assert sorted(path.name for path in node.config_path.parent.iterdir()) == ["install.yml", "runtime.yml"]


def test_a_cluster_is_founded_and_services_move_there_and_back_with_the_listed_rights_and_no_secret_told(fleet):
    secrets = [KEY_STORE, fleet.lab.timelock.variables()["timelock_server_keystore_password"]]
    secrets += [service.settings.password for service in fleet.services]
    secrets += [BECOME % node.name for node in fleet.nodes]

    run = fleet.play("timelock_servers.yml")

    assert run.ok, run.tail
    for host in fleet.lab.timelock.hosts:
        assert (host.root / "srv/timelock/sqlite/sqliteData.db").exists()
        assert not (host.root / "opt/timelock/var/data/paxos").exists()

    fleet.write(_by_the_vault)
    unlocked = f"--vault-password-file={_lock(fleet)}"
    _assert_unusable_hosts_are_refused(fleet, unlocked)

    # With one fork the nodes stop and start in the background, behind ssh and sudo.
    with fleet.paused(ALL_LIES_THERE, unlocked, "--forks", "1") as run:
        assert [path for node in fleet.nodes for path in _what_others_read(node.on, secrets)] == []
        assert _what_this_machine_shows(secrets) == []

    assert run.ok, run.tail
    for node in fleet.nodes:
        assert KEY_STORE in node.runtime_path.read_text()
        for status in (node.config_path.stat(), node.runtime_path.stat()):
            assert (status.st_uid, status.st_gid, status.st_mode & 0o777) == (900, 900, 0o600), node.name
    rebooted = fleet.nodes[0]
    told = [rebooted.on.run("journalctl", "--no-pager").stdout]
    rebooted.on.power_off()
    rebooted.on.boot()
    rebooted.on.wait_booted()
    rebooted.wait_healthy()
    fleet.assert_migrated()

    run = fleet.play("reverse.yml", unlocked)

    assert run.ok, run.tail
    fleet.assert_as_before()
    outputs = list(fleet.inventory.parent.glob("run-*/output"))
    told += [path.read_text() for path in (*outputs, *fleet.reports.iterdir())]
    told += [node.on.run("journalctl", "--no-pager").stdout for node in fleet.nodes]
    assert len(outputs) == 4 and not [secret for secret in secrets for text in told if secret in text]
