# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""reverse.yml where something is out of the ordinary; as a user runs it, test_migrate.py tells it."""

from __future__ import annotations

import contextlib
import json
import threading
import time

import pytest

from lab import by_hand
from lab.callback.breakpoints import moment_of
from lab.journal import read_folder
from lab.lab import Lab
from lab.layout import POSTGRES
from lab.service import Node
from support.faults.kills import kill_around_giving_up, kill_at, kill_before, kill_past, moments_of, rare_effects
from support.fleets.fleet import ACTIVE, CASSANDRA, EACH_STORE, REVERSE_STEPS, STATE, Fleet, fleet, lab, new_lab

__all__ = ["lab"]

MARGIN = 10_000_000
CYCLES = 3

LOOKING = "Check that nobody uses the store, or takes timestamps of TimeLock"
STARTED = moment_of("before", "reverse_start_others", "Check that every node serves")

PROOF_SECONDS = 30
"""More than it takes from a proof until what it is for."""


REFUSED = {POSTGRES: "last_allocated column still exists", CASSANDRA: "both backup and active timestamp bounds"}
"""What a client says whose own migration does not go on with a closed store."""


@pytest.mark.long("faults")
@pytest.mark.parametrize("store", EACH_STORE)
def test_what_comes_up_on_timelock_before_every_node_serves_does_not_migrate_the_store_again(lab, tmp_path, store):
    """Out of a copy of a node's file. And what was changed in a node's own since its migration stays as it is."""
    with fleet(lab, tmp_path, 2, stores=(store,)) as services:
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        (service,) = services.services
        first, other = service.nodes
        copy, log = tmp_path / "install.yml", tmp_path / "copy.log"
        copy.write_bytes(other.config_path.read_bytes())
        ours = first.config_path.read_text()
        first.config_path.write_text(ours.replace("{level: INFO}", "{level: DEBUG}  # by hand"))
        with services.paused("begin-reverse_start_others", playbook="reverse.yml") as run:
            again = other.start_with(copy, log)
            assert again.wait(120) == 1
            assert REFUSED[store] in log.read_text()
            assert (services.store(service)[0], first.mode(), other.mode()) == (ACTIVE, "leader", "leader")
        assert run.ok, run.tail
        services.assert_as_before()
        now = first.config_path.read_text()
        assert "{level: DEBUG}  # by hand" in now and now.count("  leader:\n") == 1
        services.migrate()
        services.assert_migrated()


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
        status = services.play("status.yml", "-e", "timelock_fresh=true")
        assert status.ok and any("it began on TimeLock" in line for line in status.said()), status.tail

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


@pytest.mark.long("faults")
def test_several_nodes_of_which_no_old_configuration_is_kept_go_back_by_way_of_one(lab, tmp_path):
    """As the runbook has it, of a service that was migrated by hand."""
    with fleet(lab, tmp_path, 2) as services:
        (service,) = services.services
        first, other = service.nodes
        before = {node: node.config_path.read_bytes() for node in service.nodes}
        for node in service.nodes:
            node.stop()
            by_hand.switch_to_timelock(lab, node)
        by_hand.fast_forward(lab, service.name, by_hand.bound(lab, service.name))
        by_hand.store(lab, service.name).invalidate()
        service.start()
        service.wait_healthy()
        services.assert_migrated()
        reasons = services.play("reverse.yml").reasons
        assert any("config-missing" in reason and "only a single node" in reason for reason in reasons), reasons

        other.stop()
        other.config_path.rename(other.config_path.with_name("aside.yml"))

        def without_the_other(everything: dict) -> None:
            everything["vars"]["timelock_quiet_seconds"] = 1
            del everything["children"]["atlasdb_services"]["children"][service.name]["hosts"][other.name]

        services.write(without_the_other)
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        first.stop()
        for node in service.nodes:
            node.config_path.write_bytes(before[node])
        services.set()
        service.start()
        service.wait_healthy()
        services.assert_as_before()
        services.migrate()
        services.assert_migrated()


def _hurry_the_stop_of(services: Fleet, node: Node) -> None:
    """Only the node that will not stop gets a short timeout, since the others may be slow on a busy machine."""

    def change(everything: dict) -> None:
        everything["vars"]["timelock_quiet_seconds"] = 1
        group = everything["children"]["atlasdb_services"]["children"][node.service.name]
        group["hosts"][node.name]["atlasdb_stop_timeout"] = 2

    services.write(change)


@pytest.mark.long("faults")
def test_a_way_back_that_cannot_stop_a_node_lets_the_others_go_on_with_timelock(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        services.migrate()
        _first, other = services.nodes
        _hurry_the_stop_of(services, other)
        with contextlib.ExitStack() as ending, services.paused("begin-quiet_stop", playbook="reverse.yml") as run:
            ending.callback(other.resume)
            other.pause()
        assert not run.ok and "node-still-running" in run.codes, run.tail
        services.set(timelock_quiet_seconds=1)
        services.play("reverse.yml")
        services.assert_as_before()


@pytest.mark.long("faults")
def test_a_way_back_whose_nodes_were_long_in_stopping_and_in_starting_proves_again_what_it_needs(lab, tmp_path):
    """As in a large wave, which waits for its slowest: that the nodes are gone before it configures any, and that the
    first one serves before it opens the store.
    """
    stopped = moment_of("before", "quiet_stop", LOOKING)
    with fleet(lab, tmp_path, 2) as services, contextlib.ExitStack() as ending:
        services.set(timelock_max_proof_age=PROOF_SECONDS, timelock_quiet_seconds=1, timelock_reverse_opens_store=True)
        services.migrate()
        run = services.begin("reverse.yml", breakpoints=(stopped, STARTED))
        ending.callback(run.kill)
        for moment in (stopped, STARTED):
            run.wait_at(moment)
            time.sleep(PROOF_SECONDS)
            run.go_on(moment)
        assert run.wait().ok, run.tail
        services.assert_as_before()
        (end,) = [service["end"] for service in services.report()[0]["services"].values()]
        assert end["outage_seconds"] > PROOF_SECONDS


@pytest.mark.long("kills")
@pytest.mark.kills_at("Switch the configuration, start the node, and prove that it serves")
def test_a_way_back_that_is_killed_when_it_has_seen_again_that_the_nodes_serve_is_finished_by_the_next(lab, tmp_path):
    seen_again = moment_of("before", "reverse_start_others", "Check that every node serves still")
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_max_proof_age=PROOF_SECONDS, timelock_quiet_seconds=1)
        services.migrate()
        kill_at(services, "reverse.yml", seen_again, meanwhile={STARTED: lambda: time.sleep(PROOF_SECONDS)})
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_one_that_has_its_old_file_again_stays_held_then_and_the_others_go_on_with_timelock(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        first, drifted = services.nodes
        old = drifted.config_path.read_bytes()
        services.migrate()
        drifted.config_path.write_bytes(old)
        _hurry_the_stop_of(services, drifted)
        with contextlib.ExitStack() as ending, services.paused("begin-quiet_stop", playbook="reverse.yml") as run:
            ending.callback(drifted.resume)
            drifted.pause()
        assert not run.ok and "node-still-running" in run.codes, run.tail
        assert first.mode() == "timelock", run.tail
        assert any(f"put back, except {drifted.name}: " in line for line in run.verdict), run.verdict
        assert "Never release it by hand" in drifted.config_path.read_text()
        services.set(timelock_quiet_seconds=1)
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()


@pytest.mark.long("faults")
def test_three_times_forward_and_back_under_load_no_timestamp_goes_back(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_quiet_seconds=1)
        for _cycle in range(CYCLES):
            services.migrate()
            services.await_more_timestamps()
            run = services.play("reverse.yml")
            assert run.ok, run.tail
            services.await_more_timestamps()
        services.assert_as_before()


@pytest.mark.long("kills")
def test_ways_back_killed_past_each_effect_of_giving_up_leave_what_the_next_one_finishes(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        services.set(timelock_quiet_seconds=1, timelock_timeout=5)
        services.migrate()
        kill_around_giving_up(services, "reverse.yml")
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.play("reverse.yml").changed == {}


@pytest.mark.long("kills")
@pytest.mark.kills_at("Read it back, and raise it where TimeLock has come near to it meanwhile")
@pytest.mark.parametrize("store", EACH_STORE)
def test_a_bound_that_timelock_comes_near_to_meanwhile_is_raised(lab, tmp_path, store):
    """And runs that are killed before and after that are finished by the next."""
    live = moment_of("after", "reverse_restore", "Make the bound live, above all that TimeLock has given out")
    (raising,) = rare_effects("reverse_restore")
    with fleet(lab, tmp_path, 2, stores=(store,)) as services:
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        (service,) = services.services
        near = []

        def come_near() -> None:
            near.append(services.store(service)[1] - 10)
            by_hand.fast_forward(lab, service.name, near[0])

        kill_before(services, "reverse.yml", raising, meanwhile={live: come_near})
        assert services.store(service)[1] == near[0] + 10
        kill_past(services, "reverse.yml", raising)
        assert services.store(service)[1] > near[0] + MARGIN
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.store(service)[1] > near[0] + MARGIN
        assert services.play("reverse.yml").changed == {}


@pytest.mark.long("kills")
@pytest.mark.kills_at("Read it back, and raise it where TimeLock has come near to it meanwhile")
@pytest.mark.kills_at("Leave the store closed, or open it if that is wanted")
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
            assert "stop every node of the service" in run.tail and "resume.yml" in run.commands[0]
            service.stop()
        (raising,) = rare_effects("reverse_restore")
        kill_past(services, "reverse.yml", raising)
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.store(service)[1] > past + MARGIN
        assert services.play("reverse.yml").changed == {}


@pytest.mark.long("faults")
@pytest.mark.parametrize(("killed", "serving"), [("first", 0), ("others", 3)])
def test_no_node_starts_on_a_bound_that_is_live_already_while_somebody_takes_timestamps_of_timelock(
    lab, tmp_path, killed, serving
):
    with fleet(lab, tmp_path, 3) as services:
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
def test_a_node_whose_embedded_file_was_mended_is_started_beside_one_that_serves_on_the_live_bound(lab, tmp_path):
    with fleet(lab, tmp_path, 3) as services:
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        kill_at(services, "reverse.yml", "begin-reverse_start_others")
        *serving, other = services.nodes
        other.stop()
        before = [node.process() for node in serving]
        mended = other.config_path.read_text() + "# mended by hand\n"
        other.config_path.write_text(mended)
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        assert ([node.process() for node in serving], other.config_path.read_text()) == (before, mended)
        services.assert_as_before()
        assert services.play("reverse.yml").changed == {}


@pytest.mark.long("faults")
def test_of_one_who_goes_forward_and_one_who_goes_back_at_once_exactly_one_proceeds(lab, tmp_path):
    """Of a service that was left invalidated, so that both may."""
    locking = moment_of("before", "prepare", "Take the service's lock")
    invalidated = moment_of("after", "invalidate", "Invalidate the store at TS")
    with fleet(lab, tmp_path, 2, stores=(POSTGRES,)) as services, contextlib.ExitStack() as ending:
        services.set(timelock_quiet_seconds=1)
        killed = services.begin("migrate.yml", breakpoints=(invalidated,))
        ending.callback(killed.kill)
        killed.wait_at(invalidated)
        killed.kill()
        runs = [services.begin(playbook, breakpoints=(locking,)) for playbook in ("migrate.yml", "reverse.yml")]
        for run in runs:
            ending.callback(run.kill)
        for run in runs:
            run.wait_at(locking)
        for run in runs:
            run.go_on(locking)
        for run in runs:
            run.wait()
        assert sorted(run.ok for run in runs) == [False, True], "\n".join(run.tail for run in runs)
        (loser,) = (run for run in runs if not run.ok)
        assert loser.codes[0] in ("operator-locked", "reverse-unfinished"), loser.tail
        if runs[0].ok:
            services.assert_migrated()
        else:
            services.assert_as_before()


def _lose_timelock(lab: Lab) -> int:
    """The largest timestamp that it had given out."""
    for index in range(lab.timelock.size):
        lab.timelock.kill(index)
    return max(max(requests.upper) for requests in read_folder(lab.layout.journal) if requests)


def _make_timelock_anew(lab: Lab) -> None:
    """At its old addresses, without a namespace."""
    for file in lab.layout.timelock.rglob(f"{STATE}*"):
        file.unlink()
    lab.timelock.start()


IMPATIENT = {"timelock_timeout": 3}
"""Each plan waits so long for a TimeLock that is lost."""


def _lost(number: int) -> tuple[str, ...]:
    return "-e", "timelock_lost=true", "-e", f"timelock_highest_issued={number}"


@pytest.mark.refuses("reverse-timelock-lost")
@pytest.mark.long("faults")
def test_from_a_timelock_that_is_lost_a_service_goes_back_by_a_number_that_its_operator_names(tmp_path):
    """One of its nodes has come down since, which its migration had seen. Then it goes forward to a new TimeLock."""
    with new_lab(tmp_path / "lab") as own, fleet(own, tmp_path / "fleet", 2) as services:
        services.migrate()
        services.assert_migrated()
        (service,) = services.services
        services.load(0)
        answers = services.refused(*_lost(10**9), playbook="reverse.yml", asked=(service.name,)).reasons
        assert any(f"still issues timestamps of {service.name}" in reason for reason in answers), answers
        services.load()
        above = _lose_timelock(own) + 2 * MARGIN
        services.nodes[1].kill()
        services.set(**IMPATIENT)

        above_backup = services.store(service)[1] + 1
        reasons = services.refused(*_lost(above_backup), playbook="reverse.yml").reasons
        assert any("reverse-timelock-lost" in reason and "'fresh' on record" in reason for reason in reasons), reasons
        found = services.refused(*_lost(above), "-e", "timelock_lost=false", playbook="reverse.yml").reasons
        assert any("timelock-unreachable" in reason for reason in found), found

        run = services.play("reverse.yml", *_lost(above))
        assert run.ok, run.tail
        accepted = "accepted unproven: timelock_lost"
        assert any(accepted in line for line in run.verdict), run.verdict
        state, bound = services.store(service)
        assert state == ACTIVE and bound > above + MARGIN
        again = services.play("reverse.yml", *_lost(above))
        assert again.ok and again.changed == {}, again.tail
        services.assert_as_before()

        _make_timelock_anew(own)
        services.set()
        kill_at(services, "migrate.yml", "begin-stop")
        status = services.play("status.yml", "-e", "timelock_fresh=true")
        assert status.ok, status.tail
        services.migrate()
        services.assert_migrated()


@pytest.mark.long("faults")
def test_no_number_has_to_be_named_where_timelock_is_lost_before_any_node_was_on_it(tmp_path):
    """Also after a way back that was killed, by what its operator typed as by what status names."""
    without = ("-e", "timelock_lost=true")
    with new_lab(tmp_path / "lab") as own, fleet(own, tmp_path / "fleet", 2) as services:
        services.set(**IMPATIENT, timelock_reverse_on_failure=False)
        with services.paused("begin-read_back") as run:
            _lose_timelock(own)
        assert not run.ok and "timelock-unreachable" in run.codes, run.tail
        (service,) = services.services
        backup = services.store(service)[1]
        file = tmp_path / "status.json"
        status = services.play("status.yml", "-e", f"timelock_status_file={file}")
        assert run.commands[1].endswith(f"abort.yml --limit {service.name}"), run.tail
        assert run.commands[1] in status.output, status.tail

        kill_at(services, "abort.yml", "begin-reverse_configure")
        kill_at(services, "reverse.yml", "begin-reverse_restore", *without)
        services.play("status.yml", "-e", f"timelock_status_file={file}")
        do = json.loads(file.read_text())["services"][service.name]["status"]["do"]
        assert do == f"resume.yml --limit {service.name}"
        run = services.play(*do.split())
        assert run.ok, run.tail
        services.assert_as_before()
        state, bound = services.store(service)
        assert state == ACTIVE and bound > backup + MARGIN


@pytest.mark.long("kills")
def test_ways_back_from_a_lost_timelock_killed_past_each_effect_leave_what_the_next_one_finishes(tmp_path):
    with new_lab(tmp_path / "lab") as own, fleet(own, tmp_path / "fleet", 3) as services:
        services.migrate()
        services.assert_migrated()
        (service,) = services.services
        above = _lose_timelock(own) + 2 * MARGIN
        with services.paused("begin-prepare", *_lost(above), playbook="reverse.yml") as run:
            own.timelock.start()
        assert not run.ok and "reverse-timelock-lost" in run.codes, run.tail
        services.assert_migrated()
        above = _lose_timelock(own) + 2 * MARGIN
        services.set(**IMPATIENT)
        *moments, end = moments_of(REVERSE_STEPS[REVERSE_STEPS.index("reverse_configure") :])
        for moment in moments:
            kill_at(services, "reverse.yml", moment, *_lost(above))
        file = tmp_path / "status.json"
        services.play("status.yml", "-e", f"timelock_status_file={file}")
        playbook, *options = json.loads(file.read_text())["services"][service.name]["status"]["do"].split()
        kill_at(services, playbook, end, *options)
        run = services.play(playbook, *options)
        assert run.ok, run.tail
        services.assert_as_before()
        assert services.store(service)[1] > above + MARGIN
        assert services.play("reverse.yml", *_lost(above)).changed == {}
