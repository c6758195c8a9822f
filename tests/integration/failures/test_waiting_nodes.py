# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that run and do not serve, with the README's inventory: no health URL shows it."""

from __future__ import annotations

import json

import pytest

from lab import by_hand
from lab.layout import write_whole
from support.faults import failed_starts
from support.fleets.fleet import fleet, lab, new_lab, wait_for

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


def initialize_async(node):
    write_whole(node.config_path, node.config_path.read_text().replace("Async: false", "Async: true"), 0o600)


def read_status(services, *arguments):
    """The run, and the plan and status of the only service."""
    file = services.inventory.with_name("status.json")
    run = services.play("status.yml", "-e", f"timelock_status_file={file}", *arguments)
    (service,) = json.loads(file.read_text())["services"].values()
    return run, service, service["status"]


def test_a_node_that_waits_on_a_closed_store_is_called_that_and_its_punches_are_no_regression(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2, names_health=False) as services:
        services.set(timelock_quiet_seconds=1)
        (node,) = services.nodes
        initialize_async(node)
        node.stop()
        node.start()
        services.await_more_timestamps()
        services.migrate()
        for_timelock = node.config_path.read_text()
        assert services.play("reverse.yml").ok
        embedded, store = node.config_path.read_text(), by_hand.store(lab, node.service.name)
        node.stop()
        # Half an hour has passed on embedded timestamps.
        with by_hand.tables(lab, node.service.name) as session:
            session.execute("DELETE FROM _punch")
        store.punch(store.bound() - 1000, seconds_ago=1800)
        write_whole(node.config_path, for_timelock, 0o600)
        node.start()
        wait_for(lambda: "Failed to initialize" in node.log(), "it waits")

        run, _plan, status = read_status(services)
        assert (status["up"], status["conditions"]) == ("0/1", {node.name: "waiting"}), run.tail
        assert status["codes"] == ["config-mixed-active"], run.tail
        assert "waits, and does not serve" in run.output and "Stop every node" not in run.output
        assert "timestamps from TimeLock in the table _punch" in run.output

        write_whole(node.config_path, embedded, 0o600)
        run, _plan, status = read_status(services)
        assert (status["up"], status["conditions"]) == ("0/1", {node.name: "waiting"}), run.tail
        assert "restart the node" in status["first"]["do"]

        node.stop()
        node.start()
        services.await_more_timestamps()
        for playbook in ("status.yml", "migrate.yml"):
            assert services.play(playbook).ok
            run, _plan, status = read_status(services, "-e", "timelock_history_hours=1")
            assert run.ok and (status["up"], status["unverified"]) == ("1/1", []), run.tail
        services.assert_migrated()


def test_a_second_node_that_waits_fails_the_run_with_the_cause_from_its_log(lab, tmp_path):
    with fleet(lab, tmp_path, 2, rate=2, names_health=False) as services:
        first, second = services.nodes
        for node in services.nodes:
            initialize_async(node)
            node.stop()
            node.start()
        services.await_more_timestamps()
        failed_starts.cut_off_from_timelock(second)
        services.set_for(second, atlasdb_start_timeout=25)
        run = services.play("migrate.yml")
        assert not run.ok, run.tail
        (service,) = services.report()[0]["services"].values()
        assert service["end"]["serving"] == [first.name], run.tail
        assert "Could not contact the TimeLock Server" in service["end"]["failure"]["found"], run.tail
        assert str(second.log_path) in service["end"]["failure"]["found"]
        services.assert_clean()


def test_a_node_that_waits_beside_serving_ones_raises_no_alarm_after_a_restart_of_timelock(tmp_path):
    with new_lab(tmp_path / "lab") as own, fleet(own, tmp_path / "fleet", 3, names_health=False) as services:
        node = services.nodes[-1]
        assert services.play("rehearse.yml", "-e", "timelock_rehearse_closes_store=true").ok
        store = by_hand.store(own, node.service.name)
        # Half an hour ago, the embedded nodes were at the beginning of their present block.
        with by_hand.tables(own, node.service.name) as session:
            session.execute("DELETE FROM _punch")
        store.punch(store.bound() - 1_000_000, seconds_ago=1800)
        by_hand.fresh_timestamp(own, node.service.name)
        own.timelock.stop()
        own.timelock.start()
        assert by_hand.fresh_timestamp(own, node.service.name) > 1_000_000
        node.stop()
        by_hand.switch_to_timelock(own, node)
        initialize_async(node)
        node.start()
        wait_for(lambda: "Failed to initialize" in node.log(), "it waits")

        run, _plan, status = read_status(services, "-e", "timelock_fresh=true")
        assert (status["up"], status["conditions"]) == ("2/3", {node.name: "waiting"}), run.tail
        assert set(status["codes"]) == {"config-mixed-active"}, run.tail
        assert f"{node.name} waits, and does not serve" in " ".join(run.said()), run.tail
        assert all(other.fresh() for other in services.nodes[:-1])
