# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Somebody restores a backup of a service's store: what run and status say, and what the runbook gives to type."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import timestamp_restore

from lab import by_hand
from lab.by_hand_cassandra import TS, encode
from lab.postgres import Postgres
from lab.service import Service
from support.fleets.fleet import ACTIVE, CASSANDRA, INVALIDATED, Fleet, fleet, lab
from support.fleets.module_calls import call

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

FRESH = ("-e", "timelock_fresh=true")


def _kvs(service: Service) -> dict:
    """As a user writes it down, from the service's own configuration."""
    return read_config(service.nodes[0].config_path.read_text(), None, version=service.settings.version).kvs


def _says(services: Fleet, service: Service, *words: str) -> bool:
    """Whether status.yml ends well, having said of the service all of `words` in its row or its command."""
    run = services.play("status.yml", *FRESH)
    (row,) = [line for line in run.said("Show the state of every service") if line.startswith(f"{service.name} ")]
    said = " ".join([row, *run.commands])
    assert all(f" {word}" in said for word in words), run.tail
    return run.ok


@pytest.mark.long("cassandra")
def test_a_service_that_was_taken_back_by_hand_beside_its_backup_is_opened_and_goes_forward_again(lab, tmp_path):
    """On Cassandra, where the way back in AtlasDB's document empties the whole table, and this one did not."""
    with fleet(lab, tmp_path, 1, stores=(CASSANDRA,)) as services:
        (service,) = services.services
        (node,) = service.nodes
        embedded = node.config_path.read_bytes()
        services.migrate()
        service.stop()
        number = by_hand.fresh_timestamp(lab, service.name) + 10_000_000
        by_hand.store(lab, service.name).set(TS, encode(number))
        node.config_path.write_bytes(embedded)
        service.start()
        service.wait_healthy()
        services.await_more_timestamps()
        status = services.play("status.yml")
        assert status.ok and "bound-ambiguous" in status.output, status.tail
        opened = call(timestamp_restore, kvs=_kvs(service), at_least=str(number), accept_unproven="taken back by hand")
        assert (opened["changed"], opened["state"]) == (True, "active") and opened["bound"] >= number, opened
        assert _says(services, service, "embedded", "migrate")
        services.migrate()
        services.assert_migrated()


def _replace(server: Postgres, data: Path) -> Path:
    """The server with other data, on the same port; where its own lie now."""
    aside = data.with_name(f"{data.name}-before")
    server.stop()
    server.data.rename(aside)
    data.rename(server.data)
    server.start()
    return aside


@pytest.mark.refuses("kvs-identity")
def test_a_store_at_an_earlier_position_is_refused_and_no_node_comes_up_until_the_right_one_is_back(lab, tmp_path):
    """Its bound is the same. A lower one is refused for that alone."""
    with fleet(lab, tmp_path, 1, rate=3) as services:
        (service,), (node,) = services.services, services.nodes
        copy = lab.postgres.copy_to(Path(lab.settings.temporary) / "copy")
        with lab.postgres.connect() as session:
            # Nothing that the copy writes when it starts brings it to where the original is.
            session.execute("SELECT pg_switch_wal()")
            session.execute("CREATE TABLE moved ()")
            session.execute("SELECT pg_switch_wal()")
        with services.paused("begin-invalidate") as run:
            held, (_active, ts) = services.look_at(service), services.store(service)
            original = _replace(lab.postgres, copy)
        failure = services.end_of(service)["failure"]
        assert (failure["step"], failure["code"]) == ("invalidate", "kvs-identity"), run.tail
        assert (node.mode(), services.store(service)) == (None, (ACTIVE, ts))
        assert services.look_at(service) == held | {"holders": []}, "the copy knows of no lock"

        _replace(lab.postgres, original)
        services.migrate()
        services.assert_migrated()
        assert services.store(service) == (INVALIDATED, ts)
