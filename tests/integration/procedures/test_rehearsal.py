# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""rehearse.yml one node at a time, and what it finds; as a user runs it, test_migrate.py tells it."""

from __future__ import annotations

import shutil

import pytest

from support.faults import failed_starts
from support.fleets.fleet import fleet, lab, wait_for

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

ROLLING = ("-e", "timelock_rehearse_rolling=true")


@pytest.mark.refuses("rehearsal-needs-outage")
def test_one_node_at_a_time_needs_a_node_to_spare_never_has_two_down_and_stops_the_leader_last(lab, tmp_path):
    with fleet(lab, tmp_path, 3, 2, rate=0) as services:
        three, two = services.services
        services.rest()
        (reason,) = services.refused(*ROLLING, playbook="rehearse.yml").reasons
        assert reason.startswith(f"{two.name}: rehearsal-needs-outage: ")

        services.load(2)
        seen, hook = tmp_path / "seen", tmp_path / "hook.yml"
        hook.write_text(f"- ansible.builtin.shell: echo {{{{ inventory_hostname }}}} >> {seen}\n")
        services.set(atlasdb_before_stop_tasks=str(hook), atlasdb_after_start_tasks=str(hook))
        first, second, third = three.nodes
        # The last node would stop last anyway.
        while (leader := three.leader()) == third:
            third.stop()
            wait_for(lambda: three.leader() != third, "no other node leads")
            third.start()
            third.wait_healthy()
        turns = [second if leader == first else first, third, leader]
        processes = {node.process() for node in three.nodes}
        run = services.play("rehearse.yml", *ROLLING, "--limit", three.name)

        assert run.ok, run.tail
        assert seen.read_text().split() == [node.name for node in turns for _hook in range(2)]
        assert not processes & {node.process() for node in three.nodes}
        assert services.report()[0]["services"][three.name]["end"]["outage_seconds"] is None
        services.assert_as_before()


def test_a_rehearsal_shows_a_start_that_writes_over_the_hold_and_one_that_reads_another_file(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1, rate=2) as services:
        rendering, elsewhere = services.nodes
        failed_starts.copy_over_configuration(rendering)
        copy = shutil.copy(elsewhere.config_path, elsewhere.config_path.with_name("other.yml"))
        elsewhere.script.write_text(elsewhere.script.read_text().replace(str(elsewhere.config_path), str(copy)))
        services.set(timelock_waves=[2])

        run = services.play("rehearse.yml")

        assert not run.ok
        for service, code in zip(services.services, ("config-rewritten", "hold-impossible"), strict=True):
            end = services.end_of(service)
            assert (end["outcome"], end["failure"]["code"]) == ("failed", code), run.tail
        services.assert_as_before()
