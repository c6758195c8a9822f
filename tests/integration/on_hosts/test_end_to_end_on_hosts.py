# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All of it on hosts, over SSH: a TimeLock cluster is founded, three services on three kinds of store move there, and
go back.

The stores ask for a login, one of them for a certificate as well; TimeLock is reached by TLS.
"""

from __future__ import annotations

import pytest

from lab.hosts.lab import SERVICES, STORES
from support.fleets.host_fleet import host_fleet
from support.machine import cassandra_here

pytestmark = pytest.mark.long("hosts")

WAVES = [1, len(SERVICES) - 1]


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    cassandra_here.require()
    folder = tmp_path_factory.mktemp("hosts")
    with host_fleet(folder, SERVICES, rate=2, stores=STORES, founded=False) as made:
        made.set(timelock_waves=WAVES, timelock_quiet_seconds=1, timelock_idle_seconds=1)
        yield made


def test_a_cluster_is_founded_and_services_on_every_kind_of_store_move_there_and_back_without_a_secret_told(fleet):
    founded = fleet.play("timelock_servers.yml")
    assert founded.ok, founded.tail
    assert founded.said("Say what was proved")
    for host in fleet.lab.timelock.hosts:
        assert (host.root / "srv/timelock/sqlite/sqliteData.db").exists()
        assert not (host.root / "opt/timelock/var/data/paxos").exists()

    migrated = fleet.play("migrate.yml")
    assert migrated.ok, migrated.tail
    ends = [line.partition(" ")[0] for line in migrated.verdict if ": migrated" in line]
    assert sorted(ends) == sorted(f"{name}:" for name in SERVICES)
    fleet.assert_migrated()

    reversed_ = fleet.play("reverse.yml")
    assert reversed_.ok, reversed_.tail
    fleet.assert_as_before()

    secrets = [service.settings.password for service in fleet.services]
    secrets.append(fleet.lab.timelock.variables()["timelock_server_keystore_password"])
    told = [run.output for run in (founded, migrated, reversed_)]
    told += [path.read_text() for path in fleet.reports.iterdir()]
    assert len(told) > 3 and all(len(secret) == 24 for secret in secrets)
    assert not [secret for secret in secrets for text in told if secret in text]
