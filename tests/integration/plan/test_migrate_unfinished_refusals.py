# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is refused where an earlier run is on record: one that did not finish, or one that did."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import by_hand
from lab.layout import POSTGRES, NodeSettings, ServiceSettings
from support.faults.kills import kill_at
from support.faults.mistakes import replica
from support.faults.samples import some
from support.fleets.fleet import CASSANDRA, Fleet, dump, fleet, lab, wait_for

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


@pytest.fixture
def unfinished(lab, tmp_path) -> Iterator[Fleet]:
    """A service of which a run was killed before the invalidation."""
    with fleet(lab, tmp_path / "fleet", 1) as services:
        kill_at(services, "migrate.yml", "begin-invalidate")
        yield services


def _assert_refused(services: Fleet, code: str, fact: str) -> None:
    (service,), (node,) = services.services, services.nodes
    run, start = services.refused(asked=(service.name,)), f"{service.name}: {code}: "
    assert any(reason.startswith(start) and fact in reason for reason in run.reasons), run.tail
    assert node.process() is None


@pytest.mark.refuses("kvs-identity")
def test_a_standby_that_had_everything_and_was_promoted_is_refused_until_its_operator_says_so(lab, unfinished):
    promoted = replica(lab, Path(lab.settings.temporary) / "promoted")
    try:
        with promoted.connect() as session:
            session.execute("SELECT pg_promote()")
        unfinished.set(atlasdb_kvs_overrides={"port": promoted.port})
        before = dump("pg_dumpall", promoted)
        _assert_refused(unfinished, "kvs-identity", "timeline")
        assert dump("pg_dumpall", promoted) == before
        unfinished.migrate("-e", json.dumps({"timelock_accept_identity": "a failover, of which nothing was lost"}))
        assert (unfinished.nodes[0].mode(), unfinished.nodes[0].health()) == ("timelock", None)
    finally:
        promoted.stop()


@pytest.mark.refuses("bound-below-record")
def test_a_bound_that_went_down_is_raised_once_the_lock_of_the_dead_run_was_released(lab, unfinished):
    services, (service,) = unfinished, unfinished.services
    store = by_hand.store(lab, service.name)
    store.write_bound(store.bound() - 1)
    _assert_refused(services, "bound-below-record", str(store.bound()))
    with lab.postgres.connect(service.name) as session:
        elsewhere = json.dumps({"host": "ops-9", "boot_id": "that of ops-9"})
        moved = "UPDATE atlasdb_timelock.record SET holder = holder || %s::jsonb RETURNING holder"
        ((holder,),) = session.execute(moved, [elsewhere]).fetchall()
    locked = services.repair("raise")
    assert any("operator-locked" in reason for reason in locked.reasons), locked.tail

    freed = services.play("repair.yml", "--limit", service.name, "-e", f"timelock_release_lock={holder['run_id']}")
    assert freed.ok, freed.tail
    raised = services.repair("raise", timelock_highest_issued=987654321)
    assert raised.ok and services.store(service)[1] > 987654321, raised.tail
    services.migrate()
    services.assert_migrated()


@pytest.mark.refuses("invalidated-after-rollback")
def test_a_repair_opens_a_closed_store_and_ends_the_alarm_at_its_clients_own_migration(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (service,), (node,) = services.services, services.nodes
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        assert services.play("reverse.yml").ok
        opened = services.repair("open")
        assert opened.ok, opened.tail
        node.stop()
        by_hand.switch_to_timelock(lab, node)
        node.start()
        node.wait_healthy()
        before = services.look_at(service)
        status = services.play("status.yml")
        assert not status.ok and "see invalidated-after-rollback" in status.output, status.tail
        assert services.look_at(service) == before
        recorded = services.repair("accept")
        assert recorded.ok, recorded.tail
        status = services.play("status.yml")
        assert status.ok, status.tail
        services.assert_migrated()


@pytest.mark.refuses("kvs-client-waiting")
@pytest.mark.parametrize("store", some([pytest.param(CASSANDRA, marks=pytest.mark.long("cassandra")), POSTGRES]))
def test_a_repair_opens_no_store_until_the_node_that_waits_to_migrate_it_is_restarted(lab, tmp_path, store):
    """That node has its embedded file back, so only its process is wrong."""
    with fleet(lab, tmp_path, 3, stores=(store,)) as services:
        (service,), node = services.services, services.nodes[-1]
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        for_timelock = node.config_path.read_text().replace("initializeAsync: false", "initializeAsync: true")
        assert services.play("reverse.yml").ok
        embedded = node.config_path.read_text()
        node.stop()
        node.config_path.write_text(for_timelock)
        node.start()
        wait_for(lambda: "Failed to initialize" in node.log_path.read_text(), "the node to wait")
        node.config_path.write_text(embedded)
        before = services.look_at(service)
        refused = services.repair("open")
        assert not refused.ok and "kvs-client-waiting" in refused.codes, refused.tail
        assert services.look_at(service) == before
        node.stop()
        node.start()
        node.wait_healthy()
        opened = services.repair("open")
        assert opened.ok and any(opened.changed.values()), opened.tail
        services.assert_as_before()


@pytest.mark.refuses("store-copied")
@pytest.mark.parametrize("has_record", some([False, True]))
def test_staging_is_refreshed_from_production_before_and_after_its_own_migration(lab, tmp_path, has_record):
    with fleet(lab, tmp_path, 1, 1, rate=2) as services:
        production, staging = services.services
        services.migrate("--limit", production.name)
        copy = Fleet(lab, tmp_path / "staging", [staging])

        def refresh(issued: int) -> None:
            """With the first three steps of the runbook."""
            staging.stop()
            by_hand.fast_forward(lab, production.name, issued)
            production.stop()
            production.start()  # A node punches at its start.
            production.wait_healthy()
            options = ["--inserts", "--no-owner", "--clean", "--if-exists"]
            options += [] if has_record else ["--exclude-schema=atlasdb_timelock"]
            with lab.postgres.connect(production.name) as session:
                wait_for(lambda: session.execute("SELECT FROM _punch WHERE ts > %s", [issued]).rowcount, "a punch")
            dumped = dump("pg_dump", lab.postgres, *options, production.name)
            with lab.postgres.connect(staging.name) as session:
                session.execute(f"SET ROLE {staging.name}; {dumped}")
                before = copy.look_at(staging)
                status = copy.play("status.yml", "-e", "timelock_fresh=true")
                said = "\n".join(status.said())
                assert not status.ok and copy.look_at(staging) == before, said
                if has_record:
                    assert "store-copied" in said and production.name in said, said
                assert production.nodes[0].name not in said and f"namespace {production.name}" not in said, said
                for statement in re.findall("DELETE FROM .*?;", said):
                    session.execute(statement)

        refresh(500_000_000)
        raised = copy.repair("raise", timelock_confirmed_down=staging.nodes[0].name, timelock_highest_issued=987654321)
        assert raised.ok, raised.tail
        staging.start()
        staging.wait_healthy()
        assert staging.nodes[0].fresh() > production.nodes[0].fresh()
        copy.migrate()

        refresh(2_000_000_000)
        by_hand.fast_forward(lab, staging.name, production.nodes[0].fresh())
        staging.start()
        staging.wait_healthy()
        status = copy.play("status.yml", "-e", "timelock_fresh=true")
        assert status.ok, status.tail
        services.assert_migrated()


@pytest.mark.refuses("config-drifted")
def test_an_old_configuration_that_comes_back_after_the_migration_is_named_by_status_and_mended(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (service,), (node,) = services.services, services.nodes
        old = node.config_path.read_text()
        services.migrate()
        node.config_path.write_text(old)
        before = services.look_at(service), node.process()
        status = services.play("status.yml")
        said = f"{service.name}: config-drifted: "
        assert not status.ok and any(line.startswith(said) and node.name in line for line in status.said()), status.tail
        assert (services.look_at(service), node.process()) == before
        services.migrate()
        assert "timelock:" in node.config_path.read_text()
        services.assert_migrated()


@pytest.mark.refuses("timestamps-went-back")
def test_a_service_that_was_moved_by_another_table_than_its_own_is_an_alarm_that_names_both(lab, tmp_path, request):
    """Version 0.1.0 could do that, and an inventory that names the old table's schema does it now. The client has no
    migration of its own, which would repair it, and no check of _punch, which would stop it.
    """
    lab.add([ServiceSettings("astray", "sls", "0.79.0", False, [NodeSettings("astray-1", 0)])])
    service = lab.services["astray"]
    request.addfinalizer(service.stop)
    services = Fleet(lab, tmp_path, [service])
    services.load()
    services.await_more_timestamps(3)
    with lab.postgres.connect(service.name) as session:
        session.execute("CREATE SCHEMA old AUTHORIZATION astray")
        session.execute("CREATE TABLE old._timestamp AS SELECT 500::int8 AS last_allocated")
        session.execute("ALTER TABLE old._timestamp OWNER TO astray")
    services.set(atlasdb_kvs_overrides={"search_path": "old"})
    run = services.play("migrate.yml")
    assert run.ok, run.tail
    assert services.report()[0]["services"][service.name]["use_unseen"]
    services.write()
    services.load(0)
    status = services.refused(playbook="status.yml", asked=(service.name,))
    (found,) = [line for line in status.said() if "timestamps-went-back: " in line]
    assert "old._timestamp" in found and "500" in found
    assert "see timestamps-went-back" in status.output


@pytest.mark.refuses("internal-error")
def test_a_record_that_no_run_would_write_costs_only_its_own_service(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1) as services:
        damaged, sound = services.services
        services.set(timelock_waves=[2])
        kill_at(services, "migrate.yml", "end-stop")
        with lab.postgres.connect(damaged.name) as session:
            session.execute("""UPDATE atlasdb_timelock.record SET document = document || '{"nodes": 5}'""")

        run = services.play("abort.yml")

        assert not run.ok and "Traceback" not in run.output, run.tail
        assert (sound.nodes[0].mode(), sound.nodes[0].health()) == ("embedded", None), run.tail
        assert "internal-error" in " ".join(run.last_screen), run.tail

        run = services.refused(playbook="resume.yml", asked=(damaged.name, sound.name))

        assert "internal-error" in " ".join(run.reasons), run.tail
