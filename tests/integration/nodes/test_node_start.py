# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What node_online says of a start that fails or rewrites the configuration, with real processes."""

from __future__ import annotations

import shlex
from pathlib import Path

import pytest

from nodes.test_node_modules import done, make, refused, soon_gone
from support.node_parts.host import Host, wait_for
from support.node_parts.in_process import Clock

__all__ = ["make", "soon_gone"]


def before_start(host: Host, lines: str) -> None:
    """The SLS script of `host` begins its start with these lines."""
    script = host.folder / "service/bin/init.sh"
    script.write_text(script.read_text().replace("start)\n", f"start)\n{lines}\n", 1))


def held(host: Host) -> Host:
    host.up().stage()
    done(host.offline())
    return host


@pytest.mark.usefixtures("soon_gone")
def test_a_failed_start_is_told_with_what_its_script_printed_and_what_was_logged_since(make, monkeypatch):
    monkeypatch.setenv("ORDERS_LICENCE", "of-the-environment")
    host = held(make("sls", "dbPassword: of-the-file\n"))
    (host.folder / "var/log/startup.log").write_text("of last week\n")
    before_start(host, """echo "JAVA_HOME is not set $ORDERS_LICENCE" >&2
        echo "no login with of-the-file" >>var/log/startup.log; exit 1""")  # fmt: skip
    result = refused(host.online("embedded"), "node-unhealthy")
    for fact in ("status 1", "[JAVA_HOME is not set ********]", "var/log/startup.log", "[no login with ********]"):
        assert fact in result["found"]
    assert "of-the-" not in result["msg"]


@pytest.mark.usefixtures("soon_gone")
def test_a_log_that_the_inventory_names_is_read_from_its_beginning_if_the_start_has_emptied_it(make, tmp_path):
    host, log = held(make()), tmp_path / "orders.out"
    log.write_text("of last week\n")
    start = {"start_command": f"/bin/sh -c 'echo the trust store is not there >{log}'"}
    result = refused(host.online("timelock", service=start, log_path=str(log)), "node-unhealthy")
    assert str(log) in result["found"] and "[the trust store is not there]" in result["found"]


def test_a_service_that_keeps_the_output_of_its_start_can_write_to_it_for_ever_and_fills_no_disk(make):
    host = held(make("sls"))
    go, ended = host.folder / "go", host.folder / "ended"
    before_start(host, f"(until [ -e {go} ]; do sleep 0.05; done; head -c 9000000 /dev/zero && touch {ended}) &")
    try:
        done(host.online("timelock"))
    finally:
        go.touch()
    assert wait_for(ended.exists)


def test_a_start_command_that_hangs_is_ended_so_that_the_node_can_be_given_another_file(make, tmp_path):
    host = held(make())
    script = f"echo $$ >{tmp_path}/hangs; echo waiting for the mount; touch {tmp_path}/begun; sleep 900"
    start = {"start_command": shlex.join(["/bin/sh", "-c", script]), "start_timeout": 2}
    result = refused(host.online("timelock", service=start, clock=Clock((tmp_path / "begun").exists)), "node-unhealthy")
    assert "[waiting for the mount]" in result["found"]
    assert not Path("/proc", (tmp_path / "hangs").read_text().strip()).exists()
    done(host.offline(lock_timeout=5))


def rendering(host: Host, content: bytes) -> None:
    (host.folder / "template").write_bytes(content)
    before_start(host, "cat template >var/conf/install.yml")


@pytest.mark.parametrize("serves", [True, False])
def test_a_start_that_undoes_the_new_file_is_called_that_and_the_node_is_down_with_the_new_file(make, request, serves):
    if not serves:
        request.getfixturevalue("soon_gone")
    host = held(make("sls"))
    rendering(host, host.old if serves else host.old.replace(b"atlasdb", b"broken"))
    result = refused(host.online("timelock"), "config-rewritten")
    assert str(host.config) in result["found"]
    assert result["rewritten"] == [{"path": str(host.config), "how": "undone"}]
    assert done(host.info())["switched"]["rewritten"] == result["rewritten"]
    assert not host.is_serving() and host.config.read_bytes() == host.new


@pytest.mark.parametrize(("state", "more", "how"), [("embedded", b"", "same"), ("timelock", b"pool: 9\n", "changed")])
def test_a_start_that_writes_the_file_and_undoes_nothing_serves_and_is_told(make, state, more, how):
    host = held(make("sls"))
    rendering(host, (host.old if state == "embedded" else host.new) + more)
    result = done(host.online(state))
    assert result["rewritten"] == [{"path": str(host.config), "how": how}] and host.is_serving()
    assert str(host.config) in str(result["warnings"])


def test_a_start_that_only_sets_the_mode_of_the_file_has_not_rewritten_it(make):
    host = held(make("sls"))
    before_start(host, "chmod 600 var/conf/install.yml")
    assert done(host.online("embedded"))["rewritten"] == []
