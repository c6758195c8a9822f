# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""reverse.yml where something is out of the ordinary; as a user runs it, test_migrate.py tells it."""

from __future__ import annotations

import contextlib
import threading
import time

import pytest

from lab import by_hand
from lab.callback.breakpoints import moment_of
from lab.journal import read_folder
from lab.lab import Lab
from support.faults.kills import kill_at, kill_before, kill_past, rare_effects
from support.faults.samples import some
from support.fleets.fleet import ACTIVE, fleet, lab, new_lab

__all__ = ["lab"]

MARGIN = 10_000_000
STARTED = moment_of("before", "reverse_start_others", "Check that every node serves")

PROOF_SECONDS = 30
"""More than it takes from a proof until what it is for."""


@pytest.mark.long("faults")
def test_a_service_that_began_on_timelock_is_renamed_and_goes_to_embedded_timestamps(lab, tmp_path):
    """On PostgreSQL its client has left a table without a row. Each run is killed once, and another one finishes."""
    with fleet(lab, tmp_path, 1) as services:
        services.set(timelock_quiet_seconds=1)
        (service,) = services.services
        (node,) = service.nodes
        node.stop()
        above = services.store(service)[1]
        by_hand.store(lab, service.name).forget()
        by_hand.fast_forward(lab, service.name, above)
        by_hand.switch_to_timelock(lab, node)
        node.start()
        node.wait_healthy()
        services.await_more_timestamps()

        renaming = ("-e", f"timelock_rename_to={service.name}_shop")
        kill_at(services, "rename_namespace.yml", "begin-rename_read", *renaming)
        run = services.play("rename_namespace.yml", *renaming)
        assert run.ok, run.tail
        services.await_more_timestamps()
        kill_at(services, "reverse.yml", "begin-reverse_configure")
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.store(service)[1] > above + MARGIN


@pytest.mark.long("kills")
@pytest.mark.kills_at("Switch the configuration, start the node, and prove that it serves")
def test_a_way_back_that_is_killed_when_it_has_seen_again_that_the_nodes_serve_is_finished_by_the_next(lab, tmp_path):
    seen_again = moment_of("before", "reverse_start_others", "Check that every node still serves")
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_max_proof_age=PROOF_SECONDS, timelock_quiet_seconds=1)
        services.migrate()
        kill_at(services, "reverse.yml", seen_again, meanwhile={STARTED: lambda: time.sleep(PROOF_SECONDS)})
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_a_node_that_has_its_old_file_and_does_not_stop_stays_held_and_the_others_go_on_with_timelock(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        first, drifted = services.nodes
        old = drifted.config_path.read_bytes()
        services.migrate()
        drifted.config_path.write_bytes(old)
        # Only the node that will not stop gets a short timeout, since the others may be slow on a busy machine.
        services.set_for(drifted, atlasdb_stop_timeout=2)
        pausing = services.paused("begin-quiet_stop", "-e", "timelock_quiet_seconds=1", playbook="reverse.yml")
        with contextlib.ExitStack() as ending, pausing as run:
            ending.callback(drifted.resume)
            drifted.pause()
        assert not run.ok and "node-still-running" in run.codes, run.tail
        assert first.mode() == "timelock", run.tail
        assert services.end_of(first.service)["failure"]["code"] == "node-still-running"
        assert drifted.config_path.read_text().startswith("# held by")
        services.set(timelock_quiet_seconds=1)
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.long("kills")
@pytest.mark.kills_at("Verify the bound, and raise it if TimeLock has come close")
@pytest.mark.kills_at("Open the store if timelock_reverse_opens_store is set")
def test_a_bound_that_timelock_comes_past_under_nodes_that_serve_is_raised_once_they_are_stopped(lab, tmp_path):
    """By elections of TimeLock's leader, say; while the bound is guarded, and when it is open again already."""
    (opened,) = (effect.moment("after") for effect in rare_effects("reverse_report"))
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_quiet_seconds=1, timelock_reverse_opens_store=True)
        services.migrate()
        (service,) = services.services
        for moment in ("begin-reverse_start_others", opened):
            kill_at(services, "reverse.yml", moment)
            past = services.store(service)[1] + 10 * MARGIN
            by_hand.fast_forward(lab, service.name, past)
            run = services.play("reverse.yml")
            assert not run.ok and "timelock-not-quiet" in run.codes, run.tail
            assert "resume.yml" in run.commands[0]
            service.stop()
        (raising,) = rare_effects("reverse_restore")
        for kill in (kill_before, kill_past):
            kill(services, "reverse.yml", raising)
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.store(service)[1] > past + MARGIN


@pytest.mark.long("faults")
@pytest.mark.parametrize(("killed", "serving"), some([("others", 2), ("first", 0)]))
def test_no_node_starts_on_a_bound_that_is_live_already_while_somebody_takes_timestamps_of_timelock(
    lab, tmp_path, killed, serving
):
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        (service,) = services.services
        kill_at(services, "reverse.yml", f"begin-reverse_start_{killed}")
        over = threading.Event()

        def take() -> None:
            while not over.wait(0.05):
                by_hand.fresh_timestamp(lab, service.name)

        client = threading.Thread(target=take)
        client.start()
        try:
            run = services.play("reverse.yml")
        finally:
            over.set()
            client.join()
        assert not run.ok and run.codes[-1] == "timelock-not-quiet", run.tail
        assert len([node for node in services.nodes if node.process()]) == serving
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
@pytest.mark.parametrize("servers", some([3, 1]))
def test_a_rollback_ends_well_if_the_leader_is_killed_as_its_watch_ends(tmp_path, servers):
    """Of three servers another leads then. A single one restarts, and leads again."""
    with new_lab(tmp_path / "lab", nodes=servers) as own, fleet(own, tmp_path / "fleet", 1) as services:
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        with services.paused("begin-reverse_configure", playbook="reverse.yml") as run:
            own.timelock.kill(own.timelock.leader())
            if servers == 1:
                own.timelock.start()
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
@pytest.mark.parametrize(("nodes", "at_once"), some([((2, 1, 1), 1), ((1, 1), 2)]), ids=str)
def test_rollbacks_whose_proofs_expire_take_their_steps_again(lab, tmp_path, nodes, at_once):
    with fleet(lab, tmp_path, *nodes) as services:
        settings = {"timelock_quiet_seconds": 1, "timelock_waves": [2], "timelock_steady_seconds": 0}
        services.set(**settings)
        services.migrate()
        services.set(**settings, timelock_max_proof_age=PROOF_SECONDS, timelock_side_by_side=at_once)
        with services.paused("begin-reverse_configure", playbook="reverse.yml") as run:
            time.sleep(PROOF_SECONDS)
        assert run.ok and "proof-missing" in run.codes, run.tail
        services.assert_as_before()


def _lose_timelock(lab: Lab) -> int:
    """The largest timestamp that it had given out."""
    for index in range(lab.timelock.size):
        lab.timelock.kill(index)
    return max(max(requests.upper) for requests in read_folder(lab.layout.journal) if requests)


IMPATIENT = {"timelock_timeout": 3}
"""Each plan waits so long for a TimeLock that is lost."""


def _lost(number: int) -> tuple[str, ...]:
    return "-e", "timelock_lost=true", "-e", f"timelock_highest_issued={number}"


@pytest.mark.refuses("jump-too-large")
@pytest.mark.long("faults")
def test_a_far_jump_needs_a_reason_which_stays_in_the_printed_command(tmp_path):
    reason = 'timelock_accept_jump="the team\'s logs show $it"'
    with new_lab(tmp_path / "lab") as own, fleet(own, tmp_path / "fleet", 1) as services:
        services.migrate()
        _lose_timelock(own)
        services.set(**IMPATIENT)
        reasons = services.refused(*_lost(10**15), playbook="reverse.yml").reasons
        assert any("jump-too-large" in one for one in reasons), reasons

        interrupted = services.begin("reverse.yml", *_lost(10**15), "-e", reason, breakpoints=("begin-quiet_stop",))
        interrupted.wait_at("begin-quiet_stop")
        interrupted.process.terminate()
        command = interrupted.wait().commands[0]
        assert "resume.yml" in command and "timelock_accept_jump" in command, interrupted.tail
        checked = services.type(f"{command} --check")
        assert checked.ok, checked.tail


@pytest.mark.refuses("reverse-timelock-lost")
@pytest.mark.long("faults")
def test_from_a_timelock_that_is_lost_a_service_goes_back_by_a_number_that_its_operator_names(tmp_path):
    """One of its nodes has come down since, which its migration had seen."""
    with new_lab(tmp_path / "lab") as own, fleet(own, tmp_path / "fleet", 2) as services:
        services.migrate()
        services.assert_migrated()
        (service,) = services.services
        services.load(0)
        answers = services.refused(*_lost(10**9), playbook="reverse.yml", asked=(service.name,)).reasons
        assert any("reverse-timelock-lost" in reason for reason in answers), answers
        services.load()
        with services.paused("begin-prepare", *_lost(_lose_timelock(own) + MARGIN), playbook="reverse.yml") as run:
            own.timelock.start()
        assert not run.ok and "reverse-timelock-lost" in run.codes, run.tail
        services.assert_migrated()
        above = _lose_timelock(own) + 2 * MARGIN
        services.nodes[1].kill()
        services.set(**IMPATIENT)

        above_backup = services.store(service)[1] + 1
        reasons = services.refused(*_lost(above_backup), playbook="reverse.yml").reasons
        assert any("reverse-timelock-lost" in reason and str(above_backup) in reason for reason in reasons), reasons

        run = services.play("reverse.yml", *_lost(above))
        assert run.ok, run.tail
        assert "timelock_lost" in services.end_of(service)["accepted_unproven"]
        state, bound = services.store(service)
        assert state == ACTIVE and bound > above + MARGIN
        again = services.play("reverse.yml", *_lost(above))
        assert again.ok and again.changed == {}, again.tail
        services.assert_as_before()
