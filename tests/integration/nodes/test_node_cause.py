# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a node does not serve: only what was logged since its start, and a remedy that fits. Real processes."""

from __future__ import annotations

import os
import shlex
import shutil
import socket
import subprocess
import time

import pytest
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.last_screen import wrap_lines

from nodes.test_node_modules import done, make, problems_of, refused, soon_gone
from nodes.test_node_start import before_start, held
from support.faults.samples import some
from support.machine import mounts
from support.node_parts.host import wait_for
from support.node_parts.in_process import Clock

__all__ = ["make", "soon_gone"]

pytestmark = pytest.mark.usefixtures("soon_gone")

OLD = "ERROR of yesterday\nINFO also of yesterday\n"
DAY = 86400


def failing(host, script: str, log) -> dict:
    start = {"start_command": shlex.join(["/bin/sh", "-c", f"cd {log.parent}; {script}; exit 3"])}
    return refused(host.online("timelock", service=start, log_path=str(log.parent)), "node-unhealthy")


def ended(host):
    host.down()
    assert wait_for(lambda: not host.info()["process"]["running"])
    return host


def test_a_node_that_dies_after_its_start_has_the_cause_from_its_log_without_older_lines_or_secrets(make, monkeypatch):
    monkeypatch.setenv("ORDERS_LICENCE", "of-the-environment")
    host = held(make("sls", "dbPassword: of-the-file\n"))
    monkeypatch.delenv("ORDERS_LICENCE")
    log = host.folder / "var/log/startup.log"
    log.write_text(OLD)
    assert done(host.info())["cause"] is None, "it is held, and down"
    done(host.online("timelock"))
    assert done(host.info())["cause"] is None, "it serves"
    assert host.pid_file.name in ended(host).info()["cause"]["line"]
    with log.open("a") as file:
        file.write(f"{'prefix ' * 30}ERROR no of-the-file, no of-the-environment {'x' * 300}\nINFO closing\n")
    cause = done(host.info())["cause"]
    assert cause["line"].startswith("ERROR no ********, no ********") and len(cause["line"]) <= 160
    assert "INFO closing" in cause["evidence"] and "yesterday" not in str(cause) and "of-the-" not in str(cause)


def test_a_link_that_a_deployment_moves_keeps_the_node_from_its_stop_and_is_named_at_its_start(make, tmp_path):
    host, link = make().up(), tmp_path / "current"
    through = {"path": str(link / host.config.name)}
    new = shutil.copytree(host.config.parent, host.config.parent.with_name("next"))

    def point(folder) -> None:
        link.unlink(missing_ok=True)
        link.symlink_to(folder)

    host.stage()
    point(new)
    assert str(link) in refused(host.offline(**through), "config-changed")["found"]
    assert done(host.info())["process"]["running"]
    point(host.config.parent)
    done(host.offline(**through))
    point(new)
    moved = refused(host.online("timelock", **through), "config-changed")
    assert str(host.config.parent) in moved["found"] and not moved.get("held")
    point(host.config.parent)
    (staged,) = host.config.parent.glob(f".{host.config.name}.timelock-staged")
    whole = staged.read_bytes()
    staged.write_text("damaged")
    assert refused(host.online("timelock", **through), "config-changed")["held"]
    staged.write_bytes(whole)
    assert done(host.online("timelock", **through))["started"]


def test_of_a_node_that_no_run_has_started_only_recent_lines_are_told(make, tmp_path):
    host, log = make(), tmp_path / "orders.log"
    log.write_text(OLD)
    os.utime(log, (time.time() - DAY,) * 2)
    assert "yesterday" not in str(done(host.info(log_path=str(log)))["cause"])
    then, now = (time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(time.time() - ago)) for ago in (DAY, 0))
    log.write_text(f"[{then}] ERROR of yesterday\nCaused by: yesterday\n[{now}] out of memory\n")
    cause = done(host.info(log_path=str(log)))["cause"]
    assert cause["line"].endswith("out of memory") and "yesterday" not in cause["evidence"]


CHANGES_OF_A_LOG = (
    "touch o.log", "truncate -s 25 o.log", "cp o.log o.log.1; : >o.log", "tail -n 1 o.log >a; mv a o.log",
)  # fmt: skip


@pytest.mark.parametrize("script", some(CHANGES_OF_A_LOG, 2))
def test_a_failed_start_quotes_no_older_line_whatever_became_of_the_log(make, script):
    host = held(make())
    log = host.folder / "var/log/o.log"
    log.write_text(OLD)
    result = failing(host, script, log)
    assert "status 3" in result["found"] and "atlasdb_start_command" in result["do"] and "yester" not in str(result)
    assert "yester" not in str(done(host.info(log_path=str(log.parent)))["cause"])


def test_a_start_that_writes_its_log_anew_with_the_lines_of_the_last_one_is_quoted(make):
    host = held(make())
    log = host.folder / "var/log/o.log"
    log.write_text("FATAL no trust store\n")
    result = failing(host, "(sleep 3; echo FATAL no trust store) >o.log", log)
    assert result["found"].startswith("FATAL no trust store. ") and result["cause"] == "FATAL no trust store"


def test_a_failed_start_fits_on_a_screen_and_keeps_the_end_of_its_cause_whatever_the_logs_hold(make):
    host = held(make())
    error = f"java.io.IOException: {'cannot open it, ' * 90}permission denied"
    script = f"for n in 1 2 3 4; do seq -f '%0900g' 30 | tee $n.log; echo '{error}' >>$n.log; done"
    result = failing(host, script, host.folder / "var/log/o.log")
    assert result["cause"].startswith("IOException: cannot") and result["cause"].endswith("permission denied")
    assert result["found"].startswith(result["cause"]) and len(result["cause"]) <= 160
    assert max(map(len, wrap_lines([result["msg"]]))) < 1000


@pytest.mark.skipif(not mounts.MAY_MOUNT, reason="not permitted: a mount")
def test_a_full_disk_of_the_log_is_the_cause_and_not_what_the_log_had_before(make):
    host = held(make("sls"))
    folder = host.folder / "var/log"
    (folder / "startup.log").write_text(OLD.rjust(4096))
    before_start(host, "echo starting >>var/log/startup.log 2>/dev/null || exit 1")
    unmount = mounts.disk_of_its_own(folder)
    try:
        mounts.filled(folder)
        result, cause = refused(host.online("timelock"), "node-unhealthy"), done(host.info())["cause"]
    finally:
        unmount()
    assert result["cause_kind"] == "disk-full" and str(folder) in result["cause"]
    assert cause["kind"] == "disk-full"
    assert "yesterday" not in result["found"] + cause["evidence"]


@pytest.mark.parametrize("name", ["var/conf/install.yml", "var/conf"])
def test_an_immutable_file_or_folder_is_refused_by_the_plan_with_chattr(make, name):
    host = make().up()
    assert problems_of(host) == []
    if subprocess.run(["sh", "-c", 'chattr +i "$0"', host.folder / name], capture_output=True, check=False).returncode:
        pytest.skip("not permitted: immutable files")
    try:
        writable, late = done(host.info())["files"]["install"]["writable"], host.offline()
    finally:
        subprocess.run(["chattr", "-i", host.folder / name], check=True)
    assert not writable["ok"] and f"chattr -i {host.folder / name}." in writable["do"]
    assert "chattr -i" in refused(late, "config-not-writable")["do"]


def test_a_command_that_cannot_be_run_and_a_port_that_is_taken_have_their_own_remedies(make):
    host = held(make())
    start = {"start_command": "/bin/sh -c no-such-java"}
    result = refused(host.online("timelock", service=start), "node-unhealthy")
    assert result["cause_kind"] == "start-command" and "no-such-java" in result["cause"]

    script = f"echo $$ >{host.pid_file}; touch {host.folder}/begun; exec sleep 900"
    start = {"start_command": shlex.join(["/bin/sh", "-c", script]), "start_timeout": 1, "health_url": ""}
    clock = Clock((host.folder / "begun").exists)
    with socket.create_server(("127.0.0.1", host.port)):
        result = refused(host.online("timelock", service=start, clock=clock), "node-unhealthy")
    assert result["cause_kind"] == "port-taken" and str(os.getpid()) in result["found"]
