# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the hold to the next file: what a node proves, and what it refuses at each rename."""

from __future__ import annotations

import base64
import socket
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.addresses import Endpoints
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.epochs import require_handover
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info, offline, online, staging
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import disk, hold, switching
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import is_hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.pid_command import PidCommand
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes import procfs as processes
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import (
    CONNECTED,
    LISTENING,
    OLD,
    OTHER,
    OWN,
    RUN,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

NEW = b"atlasdb: {timelock: {}}\n"
CONNECTED_TO = "127.0.0.1:5432"


def stage(beside, content: bytes = NEW, source: bytes = OLD, with_runtime: str | None = None) -> None:
    staging.stage(beside, staging.plan(beside, RUN, content, disk.sha256(source), None, with_runtime), content)


def switch_in(host, looked_at: dict | None = None, effects: bool = True) -> bool:
    return online.switch_in(host.node(), RUN, effects, looked_at)


def put_back(host, effects: bool = True) -> bool:
    return online.put_back(host.node(), RUN, effects)


def stage_both_files(host) -> None:
    host.runtime = host.config.with_name("runtime.yml")
    host.runtime.write_bytes(b"old")
    stage(host.node().runtime, b"new", b"old")
    stage(host.node().install, with_runtime=disk.sha256(b"new"))


def read_last_change(host) -> list[tuple[bytes, bytes]]:
    files = info.look(host.node(), [], [])["last_change"]["files"]
    return [(base64.b64decode(file["before_b64"]), base64.b64decode(file["after_b64"])) for file in files]


def prove(host, store: Endpoints | None = None) -> list[dict]:
    return offline.prove(host.node(), store)


def forget_sockets(host) -> None:
    (host.root / "self/net/tcp").write_text("\n")


@pytest.fixture
def staged(host):
    """A node that runs, with its new file staged."""
    host.start(OWN, "java", str(host.config), has=(LISTENING, CONNECTED))
    stage(host.node().install)
    return host


@pytest.fixture
def held(staged):
    """The same, held and gone."""
    staged.hold()
    staged.end(OWN)
    forget_sockets(staged)
    return staged


def test_a_node_that_is_not_held_proves_nothing_and_gets_no_file(host):
    stage(host.node().install)
    assert refused(prove, host).code == refused(switch_in, host).code == "proof-missing"
    assert host.config.read_bytes() == OLD


def test_a_file_that_has_changed_since_the_new_one_was_made_from_it_is_not_held(staged):
    staged.config.write_bytes(OLD + b"# edited\n")
    assert refused(staged.hold).code == refused(stage, staged.node().install).code == "config-changed"
    assert refused(offline.would_change, staged.node(), RUN, True, []).code == "config-changed"
    assert not is_hold(staged.config.read_bytes())


def test_an_outdated_file_that_an_earlier_run_has_staged_prevents_no_hold_and_is_never_switched_in(staged):
    staged.config.write_bytes(OLD + b"# edited\n")
    offline.go_offline(staged.node(), replace(RUN, epoch=RUN.epoch + 1), {"noticed": []}, False, [], None)
    staged.end(OWN)
    forget_sockets(staged)
    assert refused(switch_in, staged).code == "config-changed"
    assert is_hold(staged.config.read_bytes())


@pytest.mark.parametrize("ran", [True, False])
def test_only_a_node_that_was_seen_to_run_is_proved_gone_and_is_started_when_it_is_put_back(host, ran):
    host.start(OWN if ran else OTHER, "java", str(host.config))
    host.hold()
    host.end(OWN if ran else OTHER)
    assert prove(host)[1]["seen_before"] is ran
    assert put_back(host, effects=False) and is_hold(host.config.read_bytes())
    assert put_back(host) and host.config.read_bytes() == OLD
    assert online.wants_start(host.node(), "embedded") is ran
    assert not put_back(host)


def test_a_node_is_not_gone_while_anybody_listens_on_its_port_or_is_connected_to_the_store(held):
    store = Endpoints(["127.0.0.1"], [5432])
    proof = prove(held, store)[2]
    assert (proof["kind"], proof["seen_before"]) == ("kvs_sockets", True)
    assert not prove(held, Endpoints(["127.0.0.1"], [9160]))[2]["seen_before"]
    held.start(OTHER, "stranger", has=(CONNECTED,))
    assert refused(prove, held, store).code == "kvs-session-open"
    held.end(OTHER)
    held.start(OTHER, "stranger", has=(LISTENING, CONNECTED))
    refusal = refused(prove, held)
    assert refusal.code == "port-still-open" and f"{OTHER} (stranger)" in refusal.found


def test_it_is_gone_beside_a_program_on_its_port_that_is_proved_to_be_another(held, snapshot):
    held.start(OTHER, "stranger", has=(LISTENING,))
    assert prove(held)[1]["detail"].replace(str(held.folder), "DIR") == snapshot


def test_a_hold_that_is_overwritten_during_the_proof_is_no_proof(held, monkeypatch):
    node = held.node()
    monkeypatch.setattr(node.probe, "connected", lambda _store: held.config.write_bytes(OLD) and [])
    assert refused(offline.prove, node, Endpoints(["127.0.0.1"], [5432])).code == "hold-impossible"


def test_a_hold_that_was_overwritten_is_refused_at_every_step_unless_it_can_be_taken_again(held):
    held.config.write_bytes(b"atlasdb: from the agent\n")
    for step in (prove, switch_in, put_back, type(held).hold):
        assert refused(step, held).code == "hold-impossible"
    held.config.write_bytes(OLD)
    assert refused(prove, held).code == refused(switch_in, held).code == "hold-impossible"
    assert offline.would_change(held.node(), RUN, False, [])
    held.hold()
    assert prove(held) and not offline.would_change(held.node(), RUN, True, [])


def test_a_hold_whose_marker_is_gone_is_not_taken_for_the_original(held):
    staging.unstage(held.node().install)
    Path(held.node().install.marker).unlink()
    assert refused(held.hold).code == refused(put_back, held).code == "hold-impossible"


def test_a_link_is_not_held(host):
    host.config.symlink_to(host.config.rename(host.folder / "real.yml"))
    assert host.refuses_the_hold().code == "hold-impossible"


@pytest.mark.parametrize("step", [switch_in, put_back])
@pytest.mark.parametrize("effects", [True, False])
def test_a_held_node_gets_no_file_while_its_old_process_lives(staged, step, effects):
    staged.hold()
    assert refused(lambda: step(staged, effects=effects)).code == "node-still-running"
    assert is_hold(staged.config.read_bytes())


@pytest.mark.parametrize(("restarts", "is_old", "stopped"), [(True, False, True), (True, True, False), (False,) * 3])
def test_a_held_service_is_stopped_again_only_if_its_manager_has_started_it_anew(
    staged, monkeypatch, restarts, is_old, stopped
):
    monkeypatch.setattr(PidCommand, "restarts_while_held", restarts)
    staged.hold()
    pid = OWN if is_old else OTHER
    if not is_old:
        staged.end(OWN)
        staged.start(pid, "java", str(staged.config), start=processes.Processes().now() + 1)
        staged.names(pid)
    node = staged.node(stop_command=f"rm -r {staged.root / str(pid)}", stop_timeout=60)
    if stopped:
        assert online.switch_in(node, RUN, True)
    else:
        assert refused(online.switch_in, node, RUN, True).code == "node-still-running"
    assert (staged.root / str(pid)).exists() != stopped


@pytest.mark.parametrize("what", ["staged", "kept", "source"])
def test_the_new_file_must_be_what_was_staged_and_its_source_what_was_held(held, what):
    beside = held.node().install
    if what == "source":
        staging.stage(beside, {**staging.read_about(beside), "source_sha256": disk.sha256(b"another")}, NEW)
    else:
        Path(beside.staged if what == "staged" else beside.kept(disk.sha256(OLD))).write_bytes(b"altered")
    assert refused(switch_in, held).code == "config-changed"
    assert what != "kept" or refused(put_back, held).code == "config-changed"
    assert is_hold(held.config.read_bytes())


def test_a_runtime_file_is_switched_with_the_other_one_unless_it_has_changed(host):
    stage_both_files(host)
    for step in (type(host).hold, switch_in):
        host.runtime.write_bytes(b"edited")
        assert refused(step, host).code == "config-changed"
        host.runtime.write_bytes(b"old")
        step(host)
    assert (host.config.read_bytes(), host.runtime.read_bytes()) == (NEW, b"new")


def test_the_last_change_is_that_of_the_run_alone_and_counts_once_the_node_has_served(host):
    stage_both_files(host)
    host.hold()
    switch_in(host)
    assert info.look(host.node(), [], [])["last_change"] is None
    switching.note_served(host.node().install, RUN)
    assert read_last_change(host) == [(OLD, NEW), (b"old", b"new")]
    host.runtime.write_bytes(b"edited")
    assert read_last_change(host) == [(OLD, NEW)]
    # Another service's run keeps what it finds.
    hold.keep(host.node().runtime, b"new", disk.private())
    host.config.write_bytes(NEW + b"# edited\n")
    assert read_last_change(host) == [(b"old", b"new")]


def test_a_node_whose_switch_was_cut_short_gets_its_runtime_file_back_too(host):
    stage_both_files(host)
    host.hold()
    node = host.node()
    marker = hold.read_marker(node.install)
    planned = switching.plan_switch(node, marker)
    Path(node.install.next).mkdir()
    with pytest.raises((Refusal, OSError)):
        switching.switch(node, RUN, marker, *planned)
    Path(node.install.next).rmdir()
    assert host.runtime.read_bytes() == b"new" and put_back(host)
    assert (host.config.read_bytes(), host.runtime.read_bytes()) == (OLD, b"old")


def test_only_the_handover_of_its_own_run_and_epoch_lets_a_node_have_its_new_file():
    own = {"run_id": RUN.run_id, "epoch": RUN.epoch}
    require_handover(own, RUN.guard)
    for other in ({}, {**own, "epoch": RUN.epoch + 1}, {**own, "run_id": "another"}):
        assert refused(require_handover, other, RUN.guard).code == "proof-missing"


def test_an_earlier_switch_is_not_taken_for_the_one_that_is_staged_now(held):
    switch_in(held)
    beside = held.node().install
    assert switching.read_record(beside)["embedded"] == {"install": disk.sha256(OLD), "runtime": None}
    stage(beside, OLD, NEW)
    assert refused(switch_in, held).code == "proof-missing"
    staging.unstage(beside)
    held.hold()
    held.config.write_bytes(NEW)
    assert refused(switch_in, held).code == "hold-impossible"


def test_a_node_is_proved_configured_only_with_the_file_that_was_switched_in_and_is_not_put_back_then(held):
    assert refused(online.prove_configured, held.node()).code == "proof-missing"
    assert switch_in(held, effects=False) and is_hold(held.config.read_bytes())
    assert switch_in(held) and not switch_in(held)
    assert held.config.read_bytes() == NEW and switching.is_clear(held.node())
    assert online.prove_configured(held.node())["seen_before"]
    assert refused(put_back, held).code == "config-mixed-active"
    held.config.write_bytes(OLD)
    assert refused(online.prove_configured, held.node()).code == "proof-missing"


def test_a_switched_node_that_is_held_again_before_its_start_remembers_the_process_of_before(held):
    switch_in(held)
    held.hold()
    assert prove(held)[1]["seen_before"] and hold.read_marker(held.node().install)["was_running"]


def test_a_file_that_was_put_there_by_hand_must_be_the_one_that_the_plan_read_and_older_than_its_process(host):
    host.config.write_bytes(NEW)
    assert refused(switch_in, host, {"install": disk.sha256(OLD), "runtime": None}).code == "config-changed"
    assert not switch_in(host, {"install": disk.sha256(NEW), "runtime": None})
    host.start(OWN, has=(LISTENING,))
    assert refused(online.Starting(host.node(), []).is_needed).code == "node-still-running"


def started(held, has: tuple = (LISTENING, CONNECTED), **more) -> None:
    switch_in(held)
    held.start(OWN, "java", str(held.config), has=has, **{"start": processes.Processes().now() + 1, **more})
    held.names(OWN)


def serving(held, **service) -> dict:
    return online.Starting(held.node(**service), [CONNECTED_TO]).await_service(None)[0]


def test_a_node_serves_with_a_young_process_that_listens_and_is_connected_to_timelock(held):
    started(held)
    proof = serving(held)
    assert (proof["kind"], proof["listening"], proof["timelock"]) == ("serving", [8080], [CONNECTED_TO])


@pytest.mark.parametrize(
    ("process", "code"),
    [
        ({"start": 100}, "node-unhealthy"),
        ({"has": (CONNECTED,)}, "node-unhealthy"),
        ({"has": (LISTENING,)}, "node-not-on-timelock"),
        ({"state": "Z"}, "node-unhealthy"),
    ],
)
def test_that_a_node_has_started_proves_nothing(held, process, code, snapshot):
    started(held, **process)
    refusal = refused(serving, held)
    assert refusal.code == code and refusal.found.replace(str(held.folder), "DIR") == snapshot


def test_a_node_whose_health_check_fails_does_not_serve(held):
    started(held)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}/"
        assert refused(lambda: serving(held, health_url=url)).code == "node-unhealthy"


def test_a_process_from_before_the_switch_is_no_proof_that_the_node_is_configured(held):
    started(held, start=100)
    assert refused(online.prove_configured, held.node()).code == "node-still-running"


@pytest.mark.parametrize("has", [(LISTENING,), ()], ids=["it serves", "it does not"])
def test_a_start_that_brings_the_old_file_back_is_refused_and_its_service_is_stopped(held, has):
    started(held, has)
    starting = online.Starting(held.node(), [])
    held.config.write_bytes(OLD)
    assert refused(starting.await_service, None).code == "config-rewritten"
    assert held.signals


@pytest.mark.parametrize("release", [online.switch_in, online.put_back])
@pytest.mark.parametrize("stuck", ["staged", "staged_about", "marker", "barrier"])
def test_what_cannot_be_removed_after_the_hold_is_a_warning_and_keeps_no_node_down(held, monkeypatch, release, stuck):
    node, remove = held.node(), disk.remove
    path = getattr(node.install, stuck, str(held.folder / "barrier"))

    def remove_others(name):
        if name == path:
            raise PermissionError(1, "Operation not permitted")
        remove(name)

    monkeypatch.setattr(disk, "remove", remove_others)
    monkeypatch.setattr(PidCommand, "remove_barrier", lambda _manager: disk.discard(str(held.folder / "barrier")))
    assert release(node, RUN, True) and not is_hold(held.config.read_bytes())
    assert [path in warning for warning in node.leftovers] == [True]
    assert online.wants_start(node, "timelock" if release is online.switch_in else "embedded")
    assert bool(hold.read_marker(node.install)) == (stuck == "marker")
