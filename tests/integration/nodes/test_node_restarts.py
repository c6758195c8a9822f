# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Something keeps starting a node that a run wants down: a watchdog, runit, an agent. Real processes."""

from __future__ import annotations

import contextlib
import os
import shlex
import signal
import socket
import subprocess
import sys
import time

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import online

from nodes.test_node_modules import done, make, refused, soon_gone
from nodes.test_node_start import held
from support.faults.samples import some
from support.node_parts.host import HANDOVER, PARTS, Host, wait_for
from support.node_parts.in_process import PATIENCE

__all__ = ["make", "soon_gone"]


@contextlib.contextmanager
def shell(script: str, **how):
    """A script that runs during the block, and ends with all that it has started."""
    process = subprocess.Popen(["/bin/sh", "-c", script], start_new_session=True, stderr=subprocess.DEVNULL, **how)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def slow_service(host: Host) -> str:
    """The service's command. With the hold it never gets as far as to fail, as a JVM that is still loading."""
    code = (
        "import runpy, sys, time\n"
        "while open(sys.argv[1]).read().startswith('# held'): time.sleep(0.05)\n"
        f"runpy.run_path({str(PARTS / 'service.py')!r})"
    )
    return shlex.join([sys.executable, "-S", "-E", "-c", code, str(host.config), str(host.pid_file)])


@contextlib.contextmanager
def supervised(host: Host, pause: float):
    """As under runit with sv term: the service is started again whenever it ends. Yields the modules' options."""
    tell = f"echo $! >{host.pid_file}.next; mv {host.pid_file}.next {host.pid_file}"
    with shell(f"while :; do {slow_service(host)} & {tell}; wait; sleep {pause}; done"):
        assert wait_for(host.is_serving)
        host.stage()
        yield {"service": {"start_command": "/bin/true"}}


def test_a_node_that_is_started_again_after_every_stop_is_called_that_and_is_put_back(make):
    host = make()
    # Its successor is there before a process has ended, so that the service is never seen gone.
    script = f"trap '/bin/sh $0 $1 & until [ $(cat {host.pid_file}) != $$ ]; do :; done; exit' TERM"
    (host.folder / "relay").write_text(
        f"{script}\necho $$ >{host.pid_file}.$$; mv {host.pid_file}.$$ {host.pid_file}\nwhile :; do sleep 0.05; done\n"
    )
    service = {"service": {"ports": [], "health_url": "", "start_command": "/bin/true"}}
    with shell(f"exec /bin/sh {host.folder}/relay {host.config}"):
        assert wait_for(host.pid_file.exists)
        result = refused(host.offline(**service), "node-still-running")
        assert "Restart=" in result["do"] and "atlasdb_stop_timeout" not in result["msg"]
        assert refused(host.offline(state="proved", **service), "node-still-running")["do"] == result["do"]

        back = done(host.online("embedded", **service))
        assert host.config.read_bytes() == host.old and back["warnings"]
        assert all(one["start"] >= back["proof"]["since_ticks"] for one in back["proof"]["pids"])


@pytest.mark.parametrize("state", some(["timelock", "embedded"]))
def test_a_node_under_a_supervisor_serves_with_a_process_that_began_after_it_got_its_file(make, state):
    host = make()
    with supervised(host, 0.5) as options:
        done(host.offline(**options))
        assert wait_for(lambda: host.info()["restarted_while_held"])
        again = done(host.offline(**options))
        assert again["noticed"]
        assert wait_for(lambda: host.info()["restarted_while_held"])
        stray = host.pid()
        assert done(host.online(state, check=True, **options))["changed"] and host.pid() == stray
        up = done(host.online(state, **options))
        (process,) = up["proof"]["pids"]
        assert process["pid"] != stray and process["start"] >= up["proof"]["since_ticks"] and host.is_serving()
        assert str(stray) in str(up["warnings"])


def unseen(host: Host) -> str:
    """A start that shows no sign of the service until there is a file go."""
    (host.folder / "late").write_text(f"until [ -e go ]; do sleep 0.05; done; exec {host.service['start_command']}")
    return f"cd {host.folder}; exec /bin/sh late"


@pytest.mark.parametrize("shows", ["before the start", "during the start"])
def test_a_process_that_began_unseen_while_the_node_was_held_is_ended_and_the_node_is_started(make, soon_gone, shows):
    host = held(make())
    time.sleep(0.3)  # a start at the very moment of the hold would count as before it
    with shell(unseen(host)) as stray:
        time.sleep(0.05)
        done(host.online("timelock", start=False))
        start = f"[ -e {host.folder}/go ] && exec {host.service['start_command']}; touch {host.folder}/go"
        start += f"; until [ $(cat {host.pid_file}) = {stray.pid} ]; do sleep 0.05; done"
        if shows == "before the start":
            (host.folder / "go").touch()
            assert wait_for(host.is_serving)
        up = done(host.online("timelock", service={"start_command": shlex.join(["/bin/sh", "-c", start])}))
        assert up["started"] and host.is_serving() and stray.poll() == -signal.SIGTERM
        assert str(stray.pid) in str(up["warnings"])


def test_a_process_that_began_unseen_before_the_hold_never_passes_for_a_new_one(make):
    host = make().up()
    with shell(unseen(host)) as old:
        host.stage()
        done(host.offline())
        done(host.online("timelock", start=False))
        (host.folder / "go").touch()
        assert wait_for(host.is_serving)
        result = refused(host.online("timelock"), "node-still-running")
        assert str(old.pid) in result["found"]


@pytest.mark.usefixtures("soon_gone")
def test_a_node_that_a_watchdog_has_started_with_its_new_file_serves_and_is_started_if_that_process_ends(make):
    host = held(make())
    done(host.online("timelock", start=False))
    up = done(host.up().online("timelock"))
    assert not up["started"] and not up["changed"] and not up.get("warnings")
    host.down()
    with shell(f"echo $$ >{host.pid_file}; exec sleep 900", cwd=host.folder):
        assert wait_for(lambda: host.info()["process"]["running"])
        with socket.create_server(("127.0.0.1", host.port)) as health:
            module = host.begin("node_online", state="timelock", handover=HANDOVER)
            health.settimeout(PATIENCE)
            health.accept()[0].close()  # the module has seen the process
    up = done(module.result())
    assert up["started"] and host.is_serving()


def test_a_node_that_fails_again_and_again_under_a_supervisor_has_its_cause_and_is_called_restarted(
    make, soon_gone, monkeypatch
):
    host = held(make())
    log = host.folder / "var/log/orders.log"
    # Each process ends when it has been seen: asked twice for its health, with a look in between.
    monkeypatch.setattr(online, "_LOOK_SECONDS", 0)
    code = f"import socket; s = socket.create_server(('127.0.0.1', {host.port})); s.accept(); s.accept()"
    one = shlex.join([sys.executable, "-S", "-E", "-c", code])
    loop = f"for try in 1 2 3; do {one} & echo $! >{host.pid_file}; wait; echo FATAL no route >>{log}; done"
    start = {"start_command": shlex.join(["/bin/sh", "-c", loop])}
    result = refused(host.online("timelock", service=start, log_path=str(log)), "node-unhealthy")
    assert result["cause"] == "FATAL no route" and "Restart=" in result["do"]


def test_a_node_that_an_agent_has_given_its_old_file_and_started_is_called_that(make):
    host = held(make())
    assert not done(host.info())["restarted_while_held"]
    host.config.write_bytes(host.old)
    info = done(host.up().info())
    assert info["restarted_while_held"] and info["hold_undone"] and not info["hold_intact"]
    for result in (host.offline(state="proved"), host.online("timelock")):
        assert str(host.pid()) in refused(result, "hold-impossible")["found"]
    assert host.config.read_bytes() == host.old
