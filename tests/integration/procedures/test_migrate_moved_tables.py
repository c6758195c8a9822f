# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services whose timestamp table is not the first one that somebody else finds, there and back.

On PostgreSQL their clients have no migration of their own, which would repair at the next start what a run did to a
wrong table; and the controller's environment would lead each of PostgreSQL's own tools elsewhere.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import schemas
from lab.by_hand_cassandra import CassandraByHand
from lab.layout import DEFAULT_VERSION, NodeSettings, ServiceSettings, write_whole
from lab.postgres import SUPERUSER
from lab.service import Node
from support.fleets.fleet import CASSANDRA, Fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

OLD_CLIENT = "0.250.0"
MOVED = {"url": schemas.URL, "properties": schemas.PROPERTIES, "login": schemas.LOGIN, "role": schemas.ROLE}
"""Services by how they find their tables, beside old ones in `public`."""

BY_AN_ADMINISTRATOR = ("login", "role")
"""Those for which the collection is given another login than their own."""

LISTED = "listed"
"""A service that names two servers, the standby first."""

STANDBY = "127.0.0.2"


def test_services_are_migrated_by_the_tables_that_they_use_and_return_to_them(lab, tmp_path, tmp_path_factory):
    """An old table is left alone, and a standby may be named first."""
    lab.add(
        [
            ServiceSettings(name, "sls", OLD_CLIENT, False, [NodeSettings(f"{name}-1", 0)], schema_by=by)
            for name, by in {**MOVED, LISTED: ""}.items()
        ]
    )
    folder = Path(lab.settings.temporary) / "standby"
    folder.mkdir(mode=0o755)
    standby = lab.postgres.standby(folder, STANDBY)
    try:
        _name_both_servers(lab.services[LISTED].nodes[0])
        services = Fleet(lab, tmp_path, [lab.services[name] for name in (*MOVED, LISTED)])
        services.write(lambda everything: _give_logins(everything, lab.postgres.settings["password"]))
        services.load()
        services.await_more_timestamps(3)
        misleading = _misleading(tmp_path_factory.mktemp("home"))
        before = services.read_configurations()
        for playbook, check in (("migrate.yml", services.assert_migrated), ("reverse.yml", services.assert_as_before)):
            run = services.play(playbook, **misleading)
            assert run.ok, run.tail
            check()
            for name in MOVED:
                assert services.store(lab.services[name])[1] > schemas.MOVED
                assert _old_table(services, name) == [(schemas.OLD,)]
        assert services.read_configurations() == before
    finally:
        standby.stop()


def _old_table(services: Fleet, name: str) -> list:
    with services.lab.postgres.connect(name) as session:
        return session.execute("SELECT last_allocated FROM public._timestamp").fetchall()


def _name_both_servers(node: Node) -> None:
    """With what clients before 0.1133.0 need to find the primary."""
    node.stop()
    text = node.config_path.read_text()
    both = f"host: '{STANDBY},127.0.0.1'\n      connectionParameters: {{targetServerType: primary}}\n"
    write_whole(node.config_path, text.replace("host: 127.0.0.1\n", both), 0o600)
    node.start()
    node.wait_healthy()


def _give_logins(everything: dict, password: str) -> None:
    everything["vars"].update(timelock_waves=[len(MOVED) + 1], timelock_quiet_seconds=1)
    groups = everything["children"]["atlasdb_services"]["children"]
    for name in BY_AN_ADMINISTRATOR:
        groups[name]["vars"]["atlasdb_kvs_overrides"] = {"user": SUPERUSER, "password": password}


def _misleading(home: Path) -> dict[str, str]:
    """Variables that libpq heeds: another server, another schema, and TLS, which the lab's server does not speak."""
    (home / "services").write_text("[elsewhere]\noptions=-csearch_path=public\nuser=nobody\n")
    return {
        "PGHOSTADDR": STANDBY, "PGSERVICEFILE": str(home / "services"), "PGSERVICE": "elsewhere",
        "PGOPTIONS": "-csearch_path=public", "PGSSLMODE": "require",
    }  # fmt: skip


@pytest.mark.long("cassandra")
def test_a_service_on_cassandra_is_migrated_on_its_install_file_s_servers_and_not_on_its_runtime_file_s(lab, tmp_path):
    other = f"cassandra-{cassandra_here.require()}"
    nodes = [NodeSettings("rows-1", 0)]
    lab.add([ServiceSettings("rows", "sls", DEFAULT_VERSION, False, nodes, store=CASSANDRA, runtime_store=other)])
    services = Fleet(lab, tmp_path, [lab.services["rows"]])
    services.set(timelock_quiet_seconds=1)
    services.load()
    services.migrate()
    services.assert_migrated()
    assert CassandraByHand(lab.cassandra[other], "rows").bound() == schemas.OLD
    run = services.play("reverse.yml")
    assert run.ok, run.tail
    services.assert_as_before()
