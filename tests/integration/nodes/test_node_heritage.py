# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service that the collection starts itself comes back as its process was. Real processes, of another user."""

from __future__ import annotations

import hashlib
import os
import pwd
import shlex
import stat
import subprocess
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from lab import ports
from nodes.test_node_modules import done, make, refused, soon_gone
from nodes.test_node_start import before_start, held
from support.faults.samples import some
from support.node_parts.host import Host, wait_for
from support.node_parts.in_process import PATIENCE

__all__ = ["make", "soon_gone"]

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="not permitted: to run as another user")

USER = pwd.getpwnam("daemon")
AS_USER = f"setpriv --reuid {USER.pw_uid} --regid {USER.pw_gid} --groups 45678"
ENVIRONMENT = {"PATH": "/usr/bin:/bin:/opt/jdk/bin", "JAVA_HOME": "/opt/jdk", "ORDERS_ID": "top-s\udce9cret"}
SCRIPT = """#!/bin/sh
cd "$(dirname "$0")/../.." || exit 1
[ "$JAVA_HOME" ] || { echo JAVA_HOME is not set; exit 1; }
case "$1" in
start) @FIRST@
    @AS@ sh -c 'echo $$ >var/run/orders.pid; exec sleep 900' & ;;
stop) kill "$(cat var/run/orders.pid)" ;;
esac
"""


class Service:
    """A service whose script a person has run, as `by`, with variables, a limit and a umask that Ansible has not."""

    def __init__(self, folder: Path, manager: str, by: str, switch: str = "", first: str = "", **variables: str):
        self.host = Host(folder, manager, ports.free_port())
        self.script = folder / "service/bin/init.sh"
        self.script.write_text(SCRIPT.replace("@AS@", switch).replace("@FIRST@", first))
        os.chown(folder / "var/run", USER.pw_uid, USER.pw_gid)
        self.options = {"service": {"ports": [], "health_url": "", "stop_timeout": 600}}
        if manager == "command":
            self.options["service"] |= {f"{what}_command": f"{self.script} {what}" for what in ("start", "stop")}
        start = ["prlimit", "--nofile=700:900", *shlex.split(by), self.script, "start"]
        subprocess.run(start, check=True, env=ENVIRONMENT | variables, umask=0o027)
        self.was = self.process()

    def process(self) -> dict:
        def sleeps() -> bool:
            pid = self.host.pid_file.read_text().strip() if self.host.pid_file.exists() else ""
            return bool(pid) and Path(f"/proc/{pid}/cmdline").read_bytes().startswith(b"sleep")

        assert wait_for(sleeps, 60)
        folder = Path(f"/proc/{self.host.pid()}")
        status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
        entries = os.fsdecode((folder / "environ").read_bytes()).split("\0")
        return {
            **{key: status[key] for key in ("Uid", "Gid", "Groups", "Umask")},
            "limits": (folder / "limits").read_text(),
            "environment": dict(entry.split("=", 1) for entry in entries if entry and not entry.startswith("OLDPWD")),
        }

    def restart(self) -> dict:
        done(self.host.offline(**self.options))
        return done(self.host.online("embedded", **self.options))


def late_from(file: Path) -> SimpleNamespace:
    """A clock on which the timeout of a start is over as soon as the ``file`` exists."""
    return SimpleNamespace(sleep=time.sleep, monotonic=lambda: time.monotonic() + PATIENCE * file.exists())


@pytest.fixture
def service(monkeypatch):
    monkeypatch.delenv("JAVA_HOME", raising=False)
    made = []
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield lambda *words, **more: made.append(Service(Path(folder) / "orders", *words, **more)) or made[0]
        for one in made:
            one.host.close()


@pytest.mark.parametrize(("manager", "by"), [("sls", AS_USER), ("command", "")])
def test_a_service_comes_back_with_its_user_groups_limits_umask_and_environment(service, manager, by):
    orders = service(manager, by)
    assert done(orders.host.info(**orders.options))["not_carried"] == []
    result = orders.restart()
    assert orders.process() == orders.was
    assert not result.get("warnings") and not orders.host.beside("heritage").exists()


def test_a_script_that_changes_the_user_is_run_by_root_and_not_with_what_would_steer_root(service):
    orders = service("command", "", AS_USER, BASH_ENV="/tmp/of-the-user")
    (lost,) = done(orders.host.info(**orders.options))["not_carried"]
    assert "BASH_ENV" in lost
    orders.restart()
    now = orders.process()
    assert now | {"environment": None} == orders.was | {"environment": None}
    assert now["environment"]["JAVA_HOME"] == "/opt/jdk" and "BASH_ENV" not in now["environment"]
    assert now["environment"]["PATH"].endswith(":/opt/jdk/bin")


def test_a_start_that_hides_how_it_changes_the_user_is_run_by_root_once_it_has_asked_for_that(service):
    orders = service("command", "", "$SWITCH", '[ "$(id -u)" = 0 ] || { echo Must be root; exit 4; }', SWITCH=AS_USER)
    orders.restart()
    assert orders.process()["Uid"] == orders.was["Uid"]


def test_a_java_agent_that_the_script_appends_is_there_once_and_a_session_of_before_is_forgotten(service):
    first = 'export JAVA_OPTS="$JAVA_OPTS -javaagent:/jmx.jar"'
    orders = service("sls", AS_USER, first=first, JAVA_OPTS="-Xmx1g", SSH_AUTH_SOCK="/tmp/gone")
    assert done(orders.host.info(**orders.options))["not_carried"] == []
    orders.restart()
    now = orders.process()["environment"]
    assert now["JAVA_OPTS"] == "-Xmx1g -javaagent:/jmx.jar" and "SSH_AUTH_SOCK" not in now


@pytest.mark.usefixtures("soon_gone")
def test_the_environment_outlasts_a_failed_start_and_is_in_no_result_and_no_file_that_others_can_read(service):
    orders = service("sls", AS_USER, ORDERS_ID="top-secret")
    host, whole = orders.host, orders.script.read_text()
    results = [done(host.info(**orders.options)), done(host.offline(**orders.options))]
    orders.script.write_text("#!/bin/sh\necho no use for $ORDERS_ID; exit 1\n")
    results += [refused(host.online("embedded", **orders.options), "node-unhealthy"), host.info(**orders.options)]
    assert "no use for ********" in results[2]["found"] and "top-secret" not in str(results)
    assert "ORDERS_ID" in results[2]["do"] and "JAVA_HOME" in results[2]["do"]
    having = {(path, stat.S_IMODE(found[1]), found[2]) for path, found in host.tree().items() if b"top-se" in found[0]}
    assert having == {(str(host.beside("heritage")), 0o600, 0)}
    orders.script.write_text(whole)
    done(host.online("embedded", **orders.options))
    assert orders.process() == orders.was


@pytest.mark.parametrize("rebooted", [False, True])
def test_a_service_that_has_gone_down_since_a_run_started_it_comes_back_as_it_was(service, rebooted):
    orders = service("command", AS_USER, ORDERS_ID="top-secret")
    host = orders.host
    orders.restart()
    orders.process()
    assert not [path for path, found in host.tree().items() if b"top-secret" in found[0]]
    assert "/opt/jdk" not in str(done(host.info(**orders.options)))
    in_memory = Path(f"/run/atlasdb-timelock-heritage-{hashlib.sha256(bytes(host.config)).hexdigest()[:16]}")
    assert stat.S_IMODE(in_memory.stat().st_mode) == 0o600
    host.down()
    assert wait_for(lambda: not host.info(**orders.options)["process"]["running"])
    if rebooted:
        in_memory.unlink()
        del orders.was["environment"]["ORDERS_ID"]
    host.pid_file.unlink()
    orders.restart()
    assert orders.process() == orders.was


WITHOUT_ITS_JDK = {
    "sets its own": (': "${JAVA_HOME:=/usr}"; [ -d "$JAVA_HOME" ] || sleep 900', 1),
    "exits": ('[ ! "$JAVA_HOME" ] || exit 1', 2),
    "hangs": ('[ ! "$JAVA_HOME" ] || { touch var/run/hangs; sleep 901; }', 2),
}
"""What a script does first, and how many starts that takes."""


@pytest.mark.parametrize("how", some(list(WITHOUT_ITS_JDK)))
def test_a_service_whose_jdk_was_replaced_starts_as_by_hand_and_keeps_its_other_variables(service, how):
    check, starts = WITHOUT_ITS_JDK[how]
    orders = service("sls", AS_USER, PROFILE="prod", JAVA_OPTS="-Ddw.atlasdb.namespace=orders")
    host = orders.host
    done(host.offline(**orders.options))
    script = orders.script.read_text().replace('[ "$JAVA_HOME" ]', f"echo >>var/run/starts; {check}; true")
    orders.script.write_text(script)
    result = done(host.online("embedded", clock=late_from(host.folder / "var/run/hangs"), **orders.options))
    assert "JAVA_HOME" in str(result["warnings"]) and (host.folder / "var/run/starts").read_text() == "\n" * starts
    now = orders.process()["environment"]
    assert now.get("JAVA_HOME") != "/opt/jdk"
    assert (now["PROFILE"], now["JAVA_OPTS"]) == ("prod", "-Ddw.atlasdb.namespace=orders")


@pytest.mark.parametrize(("variable", "is_restarted"), [("-Dstore=/gone/cacerts", True), ("-Xmx1g", False)])
def test_a_process_that_never_serves_is_replaced_only_if_a_variable_looks_outdated(
    make, monkeypatch, variable, is_restarted
):
    with monkeypatch.context() as patch:
        patch.setenv("JVM_OPTS", variable)
        host = held(make("sls"))
    hung = host.folder / "hung"
    hang = f"sh -c 'echo $$ >var/run/orders.pid; echo $$ >hung; exec sleep 900' {host.config} & wait; sleep 901"
    before_start(host, f'if [ "$JVM_OPTS" ]; then {hang}; fi; [ ! -e /proc/$(cat hung)/exe ] || exit 1')
    result = host.online("timelock", clock=late_from(hung))
    assert host.is_serving() == is_restarted != result["failed"], result.get("msg")
    assert "JVM_OPTS" in str(result["warnings" if is_restarted else "do"])
    assert Path(f"/proc/{hung.read_text().strip()}/exe").exists() != is_restarted


def test_a_program_and_a_key_store_that_are_gone_are_found_while_the_service_runs(service):
    orders = service("sls", "", first='cp /bin/sleep var/sleep; PATH="$PWD/var:$PATH"')
    program, asked = orders.script.parents[2] / "var/sleep", {**orders.options, "required_files": ["var/sleep"]}
    found = done(orders.host.info(**asked))
    assert (found["start_obstacles"], found["missing_files"]) == ([], [])
    program.unlink()
    found = done(orders.host.info(**asked))
    (note,) = found["start_obstacles"]
    assert (str(program) in note["found"], note["is_grave"], found["missing_files"]) == (True, False, [str(program)])


def test_a_java_agent_that_the_script_does_not_add_would_be_lost(service):
    orders = service("sls", AS_USER, JAVA_OPTS="-javaagent:/jmx.jar")
    (lost,) = done(orders.host.info(**orders.options))["not_carried"]
    assert "JAVA_OPTS" in lost
