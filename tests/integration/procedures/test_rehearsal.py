# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""rehearse.yml: a migration up to its point of no return, and the service back as it was."""

from __future__ import annotations

import json
import shutil

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import table as steps

from support.faults import failed_starts
from support.faults.kills import kill_past, usual_effects
from support.fleets.fleet import STORES, fleet, lab, wait_for

__all__ = ["lab"]

ROLLING = ("-e", "timelock_rehearse_rolling=true")


def test_a_rehearsal_puts_services_back_leaves_timelock_alone_and_gives_the_plan_its_estimate(lab, tmp_path):
    with fleet(lab, tmp_path, 2, 1, managers=("sls", "command"), stores=STORES, rate=2) as services:
        names, plan_file = [service.name for service in services.services], tmp_path / "plan.json"
        before = [services.look_at(service) for service in services.services]
        processes = {node.process() for node in services.nodes}
        checked = services.play("rehearse.yml", "--check")
        assert checked.verdict == [f"{name}: would be rehearsed" for name in names], checked.tail
        assert {node.process() for node in services.nodes} == processes

        run = services.play("rehearse.yml")

        assert run.ok, run.tail
        assert not processes & {node.process() for node in services.nodes}
        assert [services.look_at(service) for service in services.services] == before
        assert not [call for call in lab.timelock.requests() if any(name in call["target"] for name in names)]
        services.assert_as_before()
        report, page = services.report()
        assert "2 services rehearsed" in page
        assert all(one["end"]["ts"] and one["end"]["outage_seconds"] for one in report["services"].values())

        planned = services.play("plan.yml", "-e", f"timelock_plan_file={plan_file}")
        plan = json.loads(plan_file.read_text())
        for name in names:
            last = plan["services"][name]["rehearsed"]
            assert f"{name}: rehearsed at {last['at']}, with an outage of {last['outage_seconds']} s." in planned.said()
            assert plan["expected"]["outage_seconds"][name] == last["outage_seconds"] > 0
        services.migrate("-e", f"timelock_plan_file={plan_file}")
        services.assert_migrated()


@pytest.mark.long("faults")
@pytest.mark.refuses("rehearsal-needs-outage")
def test_one_node_at_a_time_needs_a_node_to_spare_never_has_two_down_and_stops_the_leader_last(lab, tmp_path):
    with fleet(lab, tmp_path, 3, 2, rate=0) as services:
        three, two = services.services
        services.rest()
        (reason,) = services.refused(*ROLLING, playbook="rehearse.yml").reasons
        assert reason.startswith(f"{two.name}: rehearsal-needs-outage: The service {two.name} needs 2 of its 2 nodes")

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


@pytest.mark.long("faults")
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
            assert any(line.startswith(f"{service.name}: failed, and is up") for line in run.verdict), run.tail
            assert any(line.startswith(f"{service.name}: in step 'try_hold': {code}") for line in run.verdict), run.tail
        services.assert_as_before()


@pytest.mark.long("kills")
@pytest.mark.parametrize(("way", "nodes", "options"), [("rehearse", 1, ()), ("rolling", 3, ROLLING)])
def test_a_rehearsal_that_is_killed_past_each_effect_goes_on_by_what_status_names(lab, tmp_path, way, nodes, options):
    effects = [
        effect for effect in usual_effects(steps.list_procedure_steps(way)) if not effect.task.startswith("Switch ")
    ]
    with fleet(lab, tmp_path, nodes, rate=2) as services:
        for effect in effects[:-1]:
            kill_past(services, "rehearse.yml", effect, *options)
        assert failed_starts.follow_advice(services) == "resume.yml"
        services.assert_as_before()
