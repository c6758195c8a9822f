# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Small services on one booted host, and the node modules as that host's own Python runs them."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import itertools
import json
from collections.abc import Iterator
from pathlib import Path

import ansible
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils import refusal

from lab.hosts import containers, image
from lab.hosts.fleet import Hosts
from lab.hosts.host import Bind, Host
from support.machine import hosts_here
from support.node_parts.host import HANDOVER, PARTS, RUN, wait_for

LIBRARY = "/opt/library"
SERVICE = "/opt/parts/service.py"
PATIENCE = 60
_PORTS = itertools.count(8100)


def or_skip(get, *arguments):
    """What ``get`` returns. If that cannot be had here, the test is skipped, and says what to install."""
    try:
        return get(*arguments)
    except image.NotAvailable as error:
        return pytest.skip(str(error))


@contextlib.contextmanager
def booted(docker: bool = False) -> Iterator[Host]:
    """``docker``: it has Docker's own engine, with both versions of compose."""
    hosts_here.require()
    compose = [or_skip(containers.compose_plugin)] if docker else []
    hosts = Hosts.make(["node"], owned=True, packages=containers.DOCKER_PACKAGES if docker else ())
    plugins = Path(refusal.__file__).resolve().parents[1]
    try:
        (containers.prepare_docker if docker else containers.prepare)(hosts["node"])
        hosts.boot(
            (
                Bind(str(Path(ansible.__file__).resolve().parent), f"{LIBRARY}/ansible"),
                Bind(str(plugins), f"{LIBRARY}/ansible_collections/atlasdb/timelock/plugins"),
                Bind(str(PARTS.resolve()), "/opt/parts"),
                *compose,
            )
        )
        yield hosts["node"]
    finally:
        hosts.down()


@pytest.fixture(scope="module")
def host():
    with booted() as made:
        yield made


class Node:
    """A node whose files are laid out. A test starts it, and says in ``service`` how it is managed."""

    def __init__(self, host: Host, extra: str = ""):
        self.host = host
        self.port = next(_PORTS)
        self.name = f"orders{self.port}"
        self.folder = f"/opt/{self.name}"
        self.path = f"{self.folder}/conf/install.yml"
        self.pid_file = f"{self.folder}/run/pid"
        self.command = f"/usr/bin/python3 -S {SERVICE} {self.path} {self.pid_file}"
        self.old, self.new = (
            f"atlasdb: {mode}\nport: {self.port}\nlisten: 0.0.0.0\nlives: 3600\n{extra}"
            for mode in ("embedded", "timelock")
        )
        self.config = host.write(self.path, self.old)
        host.write(self.pid_file, "", 0o666).parent.chmod(0o777)
        self.service = {
            "manager": "command", "unit": self.name, "ports": [self.port], "pid_file": self.pid_file,
            "start_command": self.command, "stop_command": "/bin/true", "stop_timeout": 2, "start_timeout": PATIENCE,
        }  # fmt: skip
        self.as_user: tuple[str, ...] = ()
        self.by_hand = ""
        """What a person types to start it."""

    def sh(self, script: str) -> str:
        return self.host.run("sh", "-c", script).stdout.strip()

    def spawn(self, command: str) -> int:
        """Start a process that belongs to nobody; its pid."""
        return int(self.sh(f"setsid {command} </dev/null >/dev/null 2>&1 & echo $!"))

    def lives(self, pid: int) -> bool:
        return self.host.run("grep", "-q", "^State:.[^ZX]", f"/proc/{pid}/status", check=False).returncode == 0

    def serves(self) -> bool:
        ask = f"exec 3<>/dev/tcp/{self.host.address}/{self.port}; echo GET >&3; cat <&3"
        return "200" in self.host.run("timeout", "20", "bash", "-c", ask, check=False).stdout

    def await_serving(self) -> Node:
        assert wait_for(self.serves, PATIENCE), "the test's own service did not start"
        return self

    def beside(self, name: str) -> Path:
        return self.config.with_name(f".install.yml.timelock-{name}")

    def call(self, module: str, **options) -> dict:
        service = {**self.service, **options.pop("service", {})}
        run = {} if module == "node_info" else RUN
        given = {"path": self.path, "service_name": self.name, "service": service, **run, **options}
        ran = self.host.run(
            *self.as_user, "env", f"PYTHONPATH={LIBRARY}", "PYTHONPYCACHEPREFIX=/var/tmp/compiled", "python3", "-m",
            f"ansible_collections.atlasdb.timelock.plugins.modules.{module}",
            stdin=json.dumps({"ANSIBLE_MODULE_ARGS": given}), check=False, timeout=5 * PATIENCE,
        )  # fmt: skip
        assert ran.stdout.strip(), ran.stderr
        return {"failed": False, **json.loads(ran.stdout)}

    def do(self, module: str, **options) -> dict:
        """The result of a module that must not refuse."""
        result = self.call(module, **options)
        assert not result["failed"], result["msg"]
        return result

    def stage(self, content: str, source: str, **options) -> dict:
        encoded, sha256 = base64.b64encode(content.encode()).decode(), hashlib.sha256(source.encode()).hexdigest()
        return self.do("node_stage", content_b64=encoded, source_sha256=sha256, **options)

    def online(self, state: str, **options) -> dict:
        return self.do("node_online", state=state, handover=HANDOVER, **options)

    def assert_refused(self, code: str, *facts: str, **options) -> None:
        """The plan would refuse it, and so does a stop without a plan, before it touches the node."""
        (objection,) = self.do("node_info", **options)["objections"]
        assert objection["is_grave"]
        for said in (objection, self.call("node_offline", **options)):
            assert said["code"] == code and all(fact in f"{said['found']} {said['do']}" for fact in facts), said
        assert self.config.read_text() == self.old and not self.beside("held").exists() and self.serves()
