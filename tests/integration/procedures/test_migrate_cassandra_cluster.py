# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks on a service whose Cassandra has three nodes, of which one is down all the time, or two at once."""

from __future__ import annotations

import itertools

import pytest

from lab.cassandra.cluster import Cassandra
from support.fleets.fleet import ACTIVE, INVALIDATED, STEPS, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("cassandra")

CLUSTER = "cassandra-x3"
BOTH = (1, 2)
ON_THE_BOUND = ("read", "invalidate", "read_back")


@pytest.fixture
def services(lab, tmp_path):
    """A service of two nodes under load, with all of its Cassandra up."""
    cassandra_here.require()
    if CLUSTER in lab.cassandra:
        lab.cassandra[CLUSTER].start()
    with fleet(lab, tmp_path, 2, stores=(CLUSTER,), rate=5) as made:
        yield made


@pytest.fixture
def cluster(lab, services) -> Cassandra:
    return lab.cassandra[CLUSTER]


def test_a_run_completes_while_in_each_step_that_needs_the_bound_another_node_is_down(services, cluster):
    down = itertools.cycle(range(3))
    cluster.kill(next(down))
    run = services.begin("migrate.yml", breakpoints=tuple(f"begin-{step}" for step in ON_THE_BOUND))
    try:
        for step in ON_THE_BOUND:
            run.wait_at(f"begin-{step}")
            cluster.start()
            cluster.kill(next(down))
            run.go_on(f"begin-{step}")
        run.wait()
    finally:
        run.kill()
    assert run.ok, run.tail
    assert run.begun() == STEPS
    # The lab reads without a second try, which a node that just died spoils.
    cluster.start()
    services.assert_migrated()


def test_two_nodes_killed_before_the_invalidation_stop_the_run_without_harm_and_the_next_completes(services, cluster):
    with services.paused("begin-invalidate") as run:
        for node in BOTH:
            cluster.kill(node)
    assert not run.ok
    assert "kvs-unreachable" in run.codes, run.tail
    assert any("no node was restored" in line for line in run.verdict), run.tail
    for node in services.nodes:
        assert node.process() is None
        assert node.config_path.read_text().startswith("# held by atlasdb.timelock")
    cluster.start()
    assert services.store(services.services[0])[0] == ACTIVE
    services.migrate()
    services.assert_migrated()
    assert services.store(services.services[0])[0] == INVALIDATED
