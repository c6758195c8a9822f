# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks on a service whose Cassandra has three nodes, of which one fails, or a data centre besides."""

from __future__ import annotations

import contextlib
import itertools
import re

import pytest

from lab import ports
from lab.cassandra.configuration import DATACENTER
from support.databases.fence_logins import as_superuser, for_a_fence, old_may_log_in
from support.faults.samples import each_with_one
from support.fleets.fleet import REVERSE_STEPS, STEPS, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]
pytestmark = pytest.mark.long("cassandra")

CLUSTER = "cassandra-x3"


@pytest.fixture
def services(lab, tmp_path):
    """A service of two nodes under load, with all of its Cassandra up."""
    cassandra_here.require()
    if CLUSTER in lab.cassandra:
        lab.cassandra[CLUSTER].start()
    with fleet(lab, tmp_path, 2, stores=(CLUSTER,), rate=5) as made:
        yield made


DIES, HANGS, LOSES_SSH = FAULTS = "dies", "hangs", "loses its SSH"


class LastHost:
    """The machine of a cluster's last node. Ansible reaches it until it fails."""

    def __init__(self, services, **variables):
        self._services, self._lost = services, services.inventory.with_name("lost")
        self._cluster = services.lab.cassandra[services.services[0].settings.store]
        self._node = len(self._cluster.addresses) - 1

        def change(everything):
            everything["vars"] |= {"timelock_quiet_seconds": 1, **variables}
            *_others, host = everything["children"]["cassandra_nodes"]["hosts"].values()
            host["ansible_connection"] = f"{{{{ 'ssh' if '{self._lost}' is file else 'local' }}}}"
            host["ansible_port"] = ports.free_port()

        services.write(change)

    @contextlib.contextmanager
    def fails(self, fault, step, playbook="migrate.yml"):
        """The run in which it has failed after the ``step``. It is back after the block."""
        try:
            with self._services.paused(f"end-{step}", playbook=playbook) as run:
                if fault != LOSES_SSH:
                    (self._cluster.kill if fault == DIES else self._cluster.pause)(self._node)
                if fault != HANGS:
                    self._lost.touch()
            assert '"sockets"' not in run.output
            yield run
        finally:
            self._lost.unlink(missing_ok=True)
            self._cluster.resume(self._node)
            self._cluster.start()


def assert_serves_at_the_latest_by_the_last_command(services, run):
    if None in services.modes().values():
        again = services.type(run.commands[-1])
        assert again.ok, run.tail + again.tail
    services.await_more_timestamps(3)
    services.assert_clean()


def test_a_machine_that_dies_just_after_the_invalidation_costs_no_outage(services):
    with LastHost(services).fails(DIES, "invalidate") as run:
        assert run.ok, run.tail
    services.assert_migrated()


@pytest.mark.long("slow")
@pytest.mark.parametrize(
    ("fault", "steps"), each_with_one(FAULTS, [*itertools.zip_longest(STEPS[:-1], REVERSE_STEPS[:-1])]), ids=str
)
def test_one_replica_leaves_no_service_down_after_any_step_there_or_back(services, fault, steps):
    host, (there, back) = LastHost(services), steps
    if there:
        with host.fails(fault, there) as run:
            assert_serves_at_the_latest_by_the_last_command(services, run)
    if not (there and run.ok):
        services.migrate()
    if back:
        with host.fails(fault, back, "reverse.yml") as run:
            assert_serves_at_the_latest_by_the_last_command(services, run)


def test_a_fence_on_three_replicas_is_taken_down_without_one_of_them_on_the_operators_word(lab, services):
    (service,) = services.services
    with LastHost(services, **for_a_fence(lab, service)).fails(DIES, "invalidate") as run:
        assert run.ok and not old_may_log_in(lab, service), run.tail
        assert "timelock_confirmed_down" in str(services.play("reverse.yml").reasons)
        run = services.play("reverse.yml", "-e", f"timelock_confirmed_down={CLUSTER}-3")
        assert run.ok and f"{CLUSTER}-3" in services.end_of(service)["accepted_unproven"], run.tail
    services.assert_as_before()


def test_the_loss_of_another_services_data_centre_is_warned_of_and_the_printed_remedy_ends_the_outage(lab, tmp_path):
    cassandra_here.require()
    with fleet(lab, tmp_path, 1, stores=("cassandra-x2-far",), rate=5) as services:
        (service,) = services.services
        both = f"{{'class': 'NetworkTopologyStrategy', '{DATACENTER}': 1, 'far': 1}}"
        as_superuser(lab, service, f"CREATE KEYSPACE wide WITH replication = {both}")
        lab.cassandra[service.settings.store].create_timestamp_table("wide")
        assert any(re.search(r"atlasdb_timelock\b.*\bfar\b", line) for line in services.play("plan.yml").said())
        with LastHost(services, timelock_store_timeout=10).fails(DIES, "stop") as run:
            statement = re.search(r"ALTER KEYSPACE atlasdb_timelock [^;]*", " ".join(run.below_recap.split()))
            assert statement, run.tail
            as_superuser(lab, service, statement[0])
            assert_serves_at_the_latest_by_the_last_command(services, services.type(run.commands[0]))
