# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One node of three has a fault that lasts. The other two serve, and once it is mended one command starts it alone."""

from __future__ import annotations

import contextlib
import random
import shutil
import subprocess
import threading

import pytest

from lab.callback.breakpoints import moment_of
from lab.service import Node
from support.faults import failed_starts
from support.faults.kills import kill_at
from support.faults.timelock_proxy import proxies
from support.faults.window_faults import behind_ssh
from support.fleets.fleet import ACTIVE, Fleet, Run, fleet, lab
from support.machine.mounts import MAY_MOUNT, disk_of_its_own, filled

__all__ = ["lab"]

QUICK = {"timelock_quiet_seconds": 1}
long = pytest.mark.long("faults")
mounts = pytest.mark.skipif(not MAY_MOUNT, reason="not permitted: to mount a disk of its own")


def write(services: Fleet, node: Node, own: dict, **variables: object) -> None:
    def change(everything: dict) -> None:
        everything["vars"].update(QUICK, **variables)
        everything["children"]["atlasdb_services"]["children"][node.service.name]["hosts"][node.name].update(own)

    services.write(change)


def assert_costs_one_node(services: Fleet, run: Run, bad: Node, mode: str) -> None:
    """The run has failed and names the node, which does not run. All others give timestamps."""
    assert not run.ok and any(bad.name in line for line in run.verdict), run.tail
    others = [node for node in services.nodes if node is not bad]
    assert [(node.mode(), node.health()) for node in others] == [(mode, None)] * len(others), run.tail
    assert bad.process() is None and all(node.fresh() for node in others)


def start_alone(services: Fleet, run: Run, bad: Node) -> None:
    """Type the run's command, which must restart no other node."""
    others = {node: node.process() for node in services.nodes if node is not bad}
    typed = services.type(run.commands[0])
    assert typed.ok, typed.tail
    assert {node: node.process() for node in others} == others


def is_held(node: Node) -> bool:
    return node.config_path.read_text().startswith("# held by")


def remount(node: Node, how: str) -> None:
    subprocess.run(["mount", "-o", f"remount,bind,{how}", node.config_path.parent], check=True)


@contextlib.contextmanager
def with_own_disk(lab, folder, position: int):
    """A service of three, and its node whose configuration is on a small disk."""
    with contextlib.ExitStack() as mounted, fleet(lab, folder, 3, rate=2) as services:
        services.set(**QUICK)
        mounted.callback(disk_of_its_own(services.nodes[position].config_path.parent))
        yield services, services.nodes[position]


def test_a_stranger_on_the_first_nodes_port_lives_and_is_named_and_the_next_node_is_the_first(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2, names_health=True) as services, contextlib.ExitStack() as undone:
        bad = services.nodes[0]
        with services.paused("begin-restart_first") as run:
            stranger = undone.enter_context(failed_starts.listener(bad.port))
        assert stranger.poll() is None and f"process {stranger.pid} (" in " ".join(run.verdict), run.tail
        undone.close()
        assert_costs_one_node(services, run, bad, "timelock")
        start_alone(services, run, bad)
        services.assert_migrated()


@long
@mounts
@pytest.mark.parametrize(("migration", "step"), [("manual", "restart_first"), ("automated", "own_migration")])
def test_a_first_node_whose_disk_is_full_stays_held_and_the_others_serve_on_timelock(lab, tmp_path, migration, step):
    with with_own_disk(lab, tmp_path, 0) as (services, bad):
        services.set(timelock_migration=migration)
        with services.paused(f"begin-{step}") as run:
            make_room = filled(bad.config_path.parent)
        assert_costs_one_node(services, run, bad, "timelock")
        make_room()
        start_alone(services, run, bad)
        services.assert_migrated()


@long
def test_the_hook_of_a_held_node_that_is_lost_after_the_plan_keeps_no_other_down(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2) as services:
        bad, lost, hook = services.nodes[2], tmp_path / "lost", tmp_path / "leave.yml"
        hook.write_text("- ansible.builtin.ping:\n")
        write(services, bad, behind_ssh(lost), atlasdb_before_stop_tasks=str(hook))
        kill_at(services, "migrate.yml", "end-invalidate")
        staging = moment_of("before", "prepare", "Stage the new configuration beside the old one")
        with services.paused(staging, playbook="resume.yml") as run:
            lost.touch()
        assert_costs_one_node(services, run, bad, "timelock")


@long
@mounts
def test_a_node_that_was_to_migrate_itself_and_cannot_be_held_again_keeps_no_other_down(lab, tmp_path):
    with with_own_disk(lab, tmp_path, 0) as (services, bad):
        services.set(timelock_migration="automated")
        with services.paused("begin-own_migration") as run:
            failed_starts.lose_disk(bad)
        assert_costs_one_node(services, run, bad, "timelock")
        failed_starts.mend(bad)
        remount(bad, "rw")
        start_alone(services, run, bad)
        services.assert_migrated()


@long
def test_a_held_node_that_has_lost_its_trust_store_keeps_no_other_down_after_a_run_was_killed(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2) as services:
        bad = random.choice(services.nodes)
        for node in services.nodes:
            shutil.copy(lab.layout.trust_store, node.unit / "trust.pem")
        own = {"timelock_client_ssl": {"trustStorePath": "trust.pem"}}
        services.write(lambda everything: everything["children"]["atlasdb_services"]["vars"].update(own))
        kill_at(services, "migrate.yml", "begin-read_back")
        (bad.unit / "trust.pem").unlink()
        run = services.play("resume.yml")
        assert_costs_one_node(services, run, bad, "timelock")
        shutil.copy(lab.layout.trust_store, bad.unit / "trust.pem")
        start_alone(services, run, bad)
        services.assert_migrated()


@long
@mounts
def test_a_rollback_goes_on_without_a_node_whose_disk_turns_read_only_once_it_is_held(lab, tmp_path):
    with with_own_disk(lab, tmp_path, random.randrange(3)) as (services, bad):
        services.migrate()
        with services.paused("begin-reverse_configure", "--forks", "2", playbook="reverse.yml") as run:
            remount(bad, "ro")
        assert_costs_one_node(services, run, bad, "leader")
        remount(bad, "rw")
        start_alone(services, run, bad)
        services.assert_as_before()


@long
def test_a_migration_rolls_back_if_timelock_answers_with_errors_before_any_node_was_on_it(lab, tmp_path):
    broken = threading.Event()

    def alter(target: str, status: int, body: bytes) -> tuple[int, bytes]:
        return (500, b"{}") if broken.is_set() and "/timestamp" in target else (status, body)

    with fleet(lab, tmp_path, 3, rate=2) as services, proxies(lab.settings.timelock_urls, alter) as urls:
        services.set(**QUICK, timelock_server_urls=urls, timelock_timeout=5)
        with services.paused("begin-read_back") as run:
            broken.set()
        assert "timelock-stuck" in run.codes and "the run has rolled back" in run.output, run.tail
        services.assert_as_before()


@long
def test_a_rollback_leaves_a_node_held_that_was_added_after_the_migration(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2) as services:
        services.set(**QUICK)
        added = random.choice(services.nodes)
        embedded = added.config_path.read_bytes()
        services.migrate()
        for note in added.config_path.parent.glob(".*.timelock-*"):
            note.unlink()
        added.stop()
        added.start()
        added.wait_healthy()

        run = services.play("reverse.yml")

        assert_costs_one_node(services, run, added, "leader")
        assert is_held(added) and "config-missing" in run.codes
        added.config_path.write_bytes(embedded)
        added.config_path.with_name(f".{added.config_path.name}.timelock-held").unlink()
        start_alone(services, run, added)
        services.assert_as_before()


@long
def test_a_cause_that_two_nodes_show_is_not_tried_on_the_third_which_may_even_be_lost(lab, tmp_path):
    with fleet(lab, tmp_path, 3, rate=2) as services:
        (service,), lost = services.services, tmp_path / "lost"
        *failing, third = service.nodes
        write(services, third, behind_ssh(lost))
        for node in failing:
            failed_starts.fail(node)
        with services.paused("begin-read_back") as run:
            lost.touch()
        assert_costs_one_node(services, run, third, "leader")
        assert services.store(service)[0] == ACTIVE and is_held(third)
        lost.unlink()
        start_alone(services, run, third)
        services.assert_as_before()
