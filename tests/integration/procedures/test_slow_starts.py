# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each procedure with the README's inventory, which has no health URL and no ports, and nodes that start slowly."""

from __future__ import annotations

import contextlib
import itertools
import json
import socket

import pytest

from lab import by_hand
from support.faults import failed_starts
from support.faults.samples import some
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("slow")

SECONDS = 30


@contextlib.contextmanager
def slow_fleet(lab, folder, nodes, listens=True):
    """A service whose nodes need 30 s to their first timestamp. Meanwhile each ``listens``, or does nothing."""
    with fleet(lab, folder, nodes, rate=2, names_health=False) as services:
        services.set(timelock_quiet_seconds=1)
        for node in services.nodes:
            failed_starts.slow_down(node, SECONDS, listens)
        yield services


def play(services, playbook, *arguments):
    """A run that ends well, and only once each node answers."""
    run = services.play(playbook, *arguments)
    assert run.ok, run.tail
    assert None not in services.modes().values(), run.tail
    assert read_end(services)["now"]["unverified"] == [], run.tail
    return run


def read_end(services):
    """How the last run has ended, by its report."""
    (service,) = services.report()[0]["services"].values()
    return service["end"]


@pytest.mark.parametrize("listens", some([False, True]))
def test_a_migration_and_a_rollback_wait_for_the_first_timestamp_and_give_the_true_outage(lab, tmp_path, listens):
    with slow_fleet(lab, tmp_path, 2, listens) as services:
        play(services, "migrate.yml")
        services.assert_migrated()
        play(services, "reverse.yml")
        assert read_end(services)["window_seconds"] >= read_end(services)["outage_seconds"] > SECONDS
        services.assert_as_before()


def the_automatic_rollback_waits(lab, tmp_path):
    with slow_fleet(lab, tmp_path, 1) as services:
        failed_starts.fail(services.nodes[0])
        run = services.play("migrate.yml")
        assert not run.ok, run.tail
        assert read_end(services)["turned_back"]
        assert read_end(services)["outage_seconds"] > SECONDS
        services.assert_as_before()


def a_rehearsal_the_clients_own_migration_and_a_rename_wait(lab, tmp_path):
    with slow_fleet(lab, tmp_path, 1) as services:
        for playbook, *arguments in (
            ("rehearse.yml",),
            ("migrate.yml", "-e", "timelock_migration=automated"),
            ("rename_namespace.yml", "-e", "timelock_rename_to=slow"),
        ):
            play(services, playbook, *arguments)
            assert read_end(services)["outage_seconds"] > SECONDS, playbook
        services.assert_migrated()


def abort_and_resume_wait(lab, tmp_path):
    with slow_fleet(lab, tmp_path, 1) as services:
        for way_out, check in (("abort.yml", services.assert_as_before), ("resume.yml", services.assert_migrated)):
            run = services.begin("migrate.yml", breakpoints=("begin-read",))
            run.wait_at("begin-read")
            run.kill_with_workers()
            play(services, way_out)
            check()


def a_repair_waits(lab, tmp_path):
    with slow_fleet(lab, tmp_path, 1) as services:
        (service,) = services.services
        service.stop()
        by_hand.store(lab, service.name).invalidate()
        play(services, "repair.yml", "-e", f"timelock_confirmed_down={service.nodes[0].name}")
        services.assert_migrated()


def assert_restarted_in_turn(services):
    """No node was stopped before the last one was back."""
    times = read_end(services)["node_times"].values()
    assert min(one["seconds"] for one in times) > SECONDS
    turns = sorted((one["stopped_at"], one["serving_at"]) for one in times)
    assert len(turns) == len(services.nodes)
    assert all(back < stopped for (_, back), (stopped, _) in itertools.pairwise(turns))


def a_rolling_rehearsal_waits_for_each_node(lab, tmp_path):
    with slow_fleet(lab, tmp_path, 3) as services:
        with services.pausing_less_than(SECONDS * 2 / 3):
            play(services, "rehearse.yml", "-e", "timelock_rehearse_rolling=true")
        assert_restarted_in_turn(services)
        services.assert_as_before()


def a_new_list_of_servers_waits_for_each_node(lab, tmp_path):
    with slow_fleet(lab, tmp_path, 2) as services, socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        servers = [*lab.settings.timelock_urls, f"http://127.0.0.1:{silent.getsockname()[1]}"]
        first = {"timelock_server_urls": servers, "timelock_start_together": True}
        play(services, "migrate.yml", "-e", json.dumps(first))
        with services.pausing_less_than(SECONDS * 2 / 3):
            play(services, "server_list.yml")
        assert_restarted_in_turn(services)
        services.assert_migrated()


OTHERS = (
    a_rehearsal_the_clients_own_migration_and_a_rename_wait,
    abort_and_resume_wait,
    the_automatic_rollback_waits,
    a_rolling_rehearsal_waits_for_each_node,
    a_new_list_of_servers_waits_for_each_node,
    a_repair_waits,
)


@pytest.mark.parametrize("story", some(OTHERS))
def test_the_other_procedures_wait_as_well(lab, tmp_path, story):
    story(lab, tmp_path)
