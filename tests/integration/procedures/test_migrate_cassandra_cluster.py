# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks on a service whose Cassandra has three nodes, of which one is down all the time, or two at once."""

from __future__ import annotations

import itertools

import pytest

from lab.cassandra.cluster import Cassandra
from support.fleets.fleet import STEPS, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("cassandra")

CLUSTER = "cassandra-x3"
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
