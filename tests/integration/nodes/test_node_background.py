# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node that is told to stop or start (wait: false) does so while no module waits for it."""

from __future__ import annotations

import json
import os
import signal

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.lock import is_wanted
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside

from nodes.test_node_modules import MANAGERS, NEWER, done, make, refused, soon_gone
from support.faults.samples import some
from support.node_parts.host import RUN, wait_for

__all__ = ["make", "soon_gone"]

PATIENCE_SECONDS = 120


class Gate:
    """Lets the node's stop command wait until the test opens it, and counts the commands."""

    def __init__(self, host):
        self._closed, self._came = host.folder / "closed", host.folder / "came"
        self._closed.touch()
        self._came.touch()
        waits = f"echo >>{self._came}; while [ -e {self._closed} ]; do sleep 0.05; done"
        command = f"/bin/sh -c '{waits}; kill {host.pid()}'"
        self.options = {"service": {"stop_command": command, "stop_timeout": 2 * PATIENCE_SECONDS}}

    def commands(self) -> int:
        return self._came.read_text().count("\n")

    def open(self) -> None:
        self._closed.unlink()


def told_to_stop(host) -> Gate:
    gate = Gate(host)
    told = done(host.offline(wait=False, **gate.options))
    assert told["under_way"] and not told.get("proofs")
    assert wait_for(gate.commands, PATIENCE_SECONDS)
    return gate


def test_a_node_is_held_and_on_its_way_down_and_the_call_that_waits_reports_and_proves_that(make):
    host = make().up()
    pid, gate = host.pid(), told_to_stop(host)
    assert host.is_serving() and host.config.read_bytes().startswith(b"# held by")
    refused(host.offline(lock_timeout=0, **NEWER), "operator-locked")

    waiting = host.begin("node_offline", lock_timeout=0, **gate.options)
    assert wait_for(lambda: is_wanted(Beside(str(host.config)), RUN["epoch"] - 1)), "the call does not wait"
    gate.open()
    down = done(waiting.result())
    assert down["changed"] and [one["pid"] for one in down["seen"]["pids"]] == [pid] and gate.commands() == 1
    assert [proof["kind"] for proof in down["proofs"]] == ["hold", "process"] and not host.is_serving()
    assert not done(host.offline())["changed"]


@pytest.mark.parametrize("manager", some(MANAGERS))
def test_a_node_that_was_told_twice_is_started_once_and_a_second_run_changes_nothing(make, manager):
    host = make(manager).up()
    host.stage()
    host.offline()
    for _answer_was_lost in range(2):
        done(host.online("timelock", wait=False))
    up = done(host.online("timelock"))
    assert up["changed"] and up["switched"] and up["started"] and host.is_serving()
    done(host.online("timelock", wait=False))
    again = done(host.online("timelock"))
    assert not again["changed"] and again["proof"]["pids"] == up["proof"]["pids"]


@pytest.mark.usefixtures("soon_gone")
def test_a_start_that_fails_in_the_background_is_refused_with_its_cause_and_not_tried_again(make):
    host = make().up()
    host.stage()
    host.offline()
    starts = host.folder / "starts"
    failing = {"service": {"start_command": f"/bin/sh -c 'echo >>{starts}; echo ERROR no route to the vault; exit 3'"}}
    done(host.online("timelock", wait=False, **failing))
    failed = refused(host.online("timelock", **failing), "node-unhealthy")
    assert "no route to the vault" in failed["found"] and failed["switched"] and not failed.get("proofs")
    assert "no route to the vault" in failed["cause"]
    assert starts.read_text() == "\n"
    assert done(host.online("timelock"))["started"]


def test_a_wait_for_a_node_that_does_not_come_to_serve_gives_way_to_a_later_run_and_to_no_other(make):
    host = make().up()
    host.stage()
    host.offline()
    in_vain = {"service": {"ports": [1], "start_timeout": 2 * PATIENCE_SECONDS}}
    done(host.online("timelock", wait=False, **in_vain))
    assert wait_for(host.is_serving, PATIENCE_SECONDS)
    pid = host.pid()
    refused(host.offline(lock_timeout=2), "operator-locked")

    down = done(host.offline(lock_timeout=PATIENCE_SECONDS, **NEWER))

    assert [one["pid"] for one in down["seen"]["pids"]] == [pid] and not host.is_serving()


def test_the_call_that_waits_does_the_rest_of_what_was_killed_in_the_background(make):
    host = make().up()
    gate = told_to_stop(host)
    os.kill(json.loads(host.beside("lock").read_text())["pid"], signal.SIGKILL)
    gate.open()
    down = done(host.offline())
    assert down["changed"] and down["proofs"][1]["seen_before"] and not host.is_serving()


def test_a_run_that_has_lost_its_lock_has_no_effect_in_the_background_either(make):
    host = make().up()
    done(host.stage(**NEWER))
    done(host.offline(wait=False))
    refused(host.offline(), "operator-lock-lost")
    assert host.is_serving() and host.config.read_bytes() == host.old


def test_a_node_that_has_come_back_since_its_stop_in_the_background_is_not_proved_by_that_stop(make):
    host = make().up()
    done(host.offline(wait=False))
    assert wait_for(lambda: "succeeded" in host.beside("lock").read_text(), PATIENCE_SECONDS)
    host.config.write_bytes(host.old)
    host.up()
    done(host.offline())
    assert not host.is_serving() and host.config.read_bytes().startswith(b"# held by")
