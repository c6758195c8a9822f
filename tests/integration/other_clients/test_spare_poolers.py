# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A second real PgBouncer that no node uses, before a PostgreSQL that withholds what Aurora is reported to."""

from __future__ import annotations

import contextlib
import time
from types import SimpleNamespace

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.pgbouncer import (
    read_pgbouncer_connections,
)

from lab import poolers
from support.fleets.fleet import fleet, lab
from support.machine.programs_here import require

__all__ = ["lab"]


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """The node's PgBouncer adds addresses to names. The others keep no session for an idle client."""
    require("pgbouncer")
    with contextlib.ExitStack() as ending, fleet(lab, tmp_path_factory.mktemp("fleet"), 1, rate=3) as services:
        (service,), server = services.services, lab.postgres
        login = {service.name: service.settings.password}
        listing, forgetful = f"stats_users = {service.name}\n", "server_lifetime = 0\n"
        own, named, found = (
            ending.enter_context(poolers.pgbouncer(server.port, login, "transaction", more)).port
            for more in (listing + "application_name_add_host = 1", listing + forgetful, forgetful)
        )
        with server.connect(service.name) as session:
            session.execute("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name FROM PUBLIC")
        service.stop()
        path = service.nodes[0].config_path
        path.write_text(path.read_text().replace(f"port: {server.port}\n", f"port: {own}\n"))
        service.start()
        service.wait_healthy()

        def change(everything: dict, wait: int = 3) -> None:
            everything["vars"].update(timelock_session_wait=wait, timelock_kvs_poolers=[f"127.0.0.1:{named}"])
            everything["children"]["postgres_poolers"] = {"hosts": {"pooler-1": None}}

        def idle(port: int) -> psycopg.Connection:
            return psycopg.connect(
                host="127.0.0.1", port=port, dbname=service.name, user=service.name, password=login[service.name],
                application_name="PostgreSQL JDBC Driver", autocommit=True,
            )  # fmt: skip

        services.write(change)
        told = SimpleNamespace(fleet=services, found=found, named=named)
        with contextlib.ExitStack() as late, services.paused("begin-stop") as told.came_late:
            late.enter_context(idle(named))
            late.enter_context(idle(found))
        told.modes = services.modes()
        services.write(lambda everything: change(everything, wait=120))
        told.migrated = services.migrate()
        yield told


@pytest.mark.long("faults")
def test_idle_clients_of_poolers_that_no_node_uses_are_found_before_the_invalidation(story):
    said = " ".join(story.came_late.verdict)
    assert "kvs-session-open: " in said and "PostgreSQL JDBC Driver" in said, story.came_late.tail
    assert f"127.0.0.1:{story.found}" in said and set(story.modes.values()) == {"embedded"}


@pytest.mark.long("faults")
def test_without_them_the_service_is_migrated_and_plan_and_report_say_what_was_not_seen(story):
    story.fleet.assert_migrated()
    ((_name, service),) = story.fleet.report()[0]["services"].items()
    assert any("timelock_kvs_poolers" in sentence for sentence in service["end"]["unchecked"])
    for text in (" ".join(story.migrated.said()), " ".join(service["end"]["unchecked"])):
        assert "pg_walfile_name(pg_current_wal_lsn())" in text


def test_a_client_whose_login_was_slow_is_found_although_pgbouncer_lists_its_database_no_more(database):
    require("pgbouncer")
    login, listing = {database.name: database.password}, f"stats_users = {database.name}\n"
    with poolers.pgbouncer(database.server.port, login, "transaction", listing) as pooler:
        options = {"host": "127.0.0.1", "port": pooler.port, "user": database.name, "password": database.password}
        slow = psycopg.pq.PGconn.connect_start(
            psycopg.conninfo.make_conninfo(dbname=database.name, application_name="slow", **options).encode()
        )
        # PgBouncer looks for idle databases three times a second, and does not count a client that is logging in.
        while (state := slow.connect_poll()) != psycopg.pq.PollingStatus.OK:
            assert state != psycopg.pq.PollingStatus.FAILED, slow.error_message
            time.sleep(0.7)
        listed = read_pgbouncer_connections(database.kvs, f"127.0.0.1:{pooler.port}", database.name)
        slow.finish()
    assert [one["application"] for one in listed.clients] == ["slow"]
