# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Something is lost once the stores are invalidated. Of one service it is the first node, which is to start before the
other: it does not answer any more. Of another it is the invalidation, as after a failover to a standby that never got
it, while the first node runs on TimeLock already; and the second node cannot be started.
"""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from lab import by_hand
from support.fleets.fleet import ACTIVE, INVALIDATED, Fleet, but_questions, fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

SSH = """\
#!/bin/sh
[ -e {gone} ] && echo no route to host >&2 && exit 255
for command; do :; done
exec /bin/sh -c "$command"
"""


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    folder = tmp_path_factory.mktemp("fleet")
    ssh, gone = folder / "ssh", folder / "gone"
    ssh.write_text(SSH.format(gone=gone))
    ssh.chmod(0o755)
    with fleet(lab, folder, 2, 2, rate=3) as services:
        short, revived = services.services
        lost, left = short.nodes
        first, second = revived.nodes
        told = SimpleNamespace(fleet=services, short=short, lost=lost, left=left)
        told.revived, told.first, told.second = revived, first, second

        def inventory(without_lost: bool = False, **accepted: str) -> None:
            def change(everything: dict) -> None:
                everything["vars"]["timelock_waves"] = [2]
                groups = everything["children"]["atlasdb_services"]["children"]
                groups[revived.name]["vars"] |= accepted
                hosts = groups[short.name]["hosts"]
                hosts[lost.name] |= {
                    "ansible_connection": "ssh", "ansible_ssh_executable": str(ssh), "ansible_ssh_retries": 0
                }  # fmt: skip
                if without_lost:
                    del hosts[lost.name]

            services.write(change)

        inventory()
        run = services.begin("migrate.yml", breakpoints=("begin-restart_first", "begin-restart_others"))
        try:
            run.wait_at("begin-restart_first")
            gone.touch()
            run.go_on("begin-restart_first")
            run.wait_at("begin-restart_others")
            restored = by_hand.store(lab, revived.name)
            restored.put_back()
            restored.punch(by_hand.fresh_timestamp(lab, revived.name))
            second.config_path.with_name(f".{second.config_path.name}.timelock-staged").unlink()
            run.go_on("begin-restart_others")
            told.run = run.wait()
        finally:
            run.kill()
        services.load(0)
        told.stores = {service: services.store(service) for service in services.services}
        told.modes = services.modes()
        told.looks = [_look(services)]
        told.status = services.play("status.yml")
        told.looks.append(_look(services))
        told.again = services.play("migrate.yml")
        told.looks.append(_look(services))

        inventory(without_lost=True, timelock_accept_unproven="nothing runs but the first node")
        services.load(3)
        told.alone = services.play("migrate.yml")
        told.stores_alone = {service: services.store(service) for service in services.services}
        told.modes_alone = services.modes()
        gone.unlink()
        inventory()
        told.back = services.play("migrate.yml")
        yield told


def _look(services: Fleet) -> dict:
    """All that no status and no refused run may change; without what a node asks of TimeLock for its health too."""
    seen = but_questions(services.look(), *(service.name for service in services.services))
    calls = [target for target in seen["namespaced calls"] if not target.startswith("/tl/t")]
    return {**seen, "namespaced calls": calls}


@pytest.mark.refuses("node-unreachable")
def test_the_other_node_serves_and_the_next_run_waits_while_the_lost_one_is_in_the_group(story):
    assert not story.run.ok
    said = f"{story.short.name}: in step 'restart_first': node-lost: "
    assert any(line.startswith(said) for line in story.run.verdict), story.run.verdict
    assert story.stores[story.short][0] == INVALIDATED
    assert (story.modes[story.lost.name], story.modes[story.left.name]) == (None, "timelock")
    assert any(
        "node-unreachable" in reason and "name it in timelock_confirmed_down" in reason
        for reason in story.again.reasons
    ), story.again.reasons


def test_it_goes_on_alone_once_the_lost_one_is_taken_out(story):
    assert story.alone.ok, story.alone.tail
    assert f"{story.lost.name}: on record, and not in the group any more." in story.alone.output
    assert (story.modes_alone[story.lost.name], story.modes_alone[story.left.name]) == (None, "timelock")


def test_no_node_is_put_back_beside_one_on_timelock_though_the_store_is_active_again(story):
    assert story.stores[story.revived][0] == ACTIVE
    assert (story.modes[story.first.name], story.modes[story.second.name]) == ("timelock", None)
    assert any("no node was put back, since the store is active again" in line for line in story.run.verdict)
    nodes = f"  Nodes: {story.first.name}: serving on TimeLock; {story.second.name}: down, and kept from starting."
    assert nodes in story.run.last_screen and "In the way (config-mixed-active)" in story.run.tail, story.run.tail


@pytest.mark.refuses("config-mixed-active")
def test_status_alarms_and_another_run_is_refused_and_neither_changes_anything(story):
    assert not story.status.ok and not story.again.ok
    assert story.looks[0] == story.looks[1] == story.looks[2]
    assert any(line.startswith(f"{story.revived.name}: config-mixed-active: ") for line in story.status.said())
    assert any("config-mixed-active" in line and "set timelock_accept_unproven" in line for line in story.again.reasons)


def test_what_the_refusal_says_ends_it(story):
    assert (story.modes_alone[story.first.name], story.modes_alone[story.second.name]) == ("timelock", "timelock")
    assert story.stores_alone[story.revived] == (INVALIDATED, story.stores[story.revived][1])


def test_a_node_that_comes_back_is_taken_along_by_the_next_run_and_no_timestamp_went_back(story):
    assert story.back.ok, story.back.tail
    assert set(story.fleet.modes().values()) == {"timelock"}
    story.fleet.await_more_timestamps(3)
    story.fleet.assert_clean()
