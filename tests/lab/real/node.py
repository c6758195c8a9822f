# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose process is RealNode.java on the real client. Its folder and start script are those of any node."""

from __future__ import annotations

import functools
import shlex
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

from lab import java
from lab.layout import Layout, NodeSettings, ServiceSettings, write_whole
from lab.real import jars
from lab.service import Node

TRUST_STORE = "var/security/timelock.pem"
"""Each node has its own for TimeLock."""

FOR_FEIGN = "--add-opens=java.base/java.lang.invoke=ALL-UNNAMED"
"""Nodes with a leader block ask each other through Feign, which needs this on Java 17."""

DROPWIZARD = """\
server:
  applicationConnectors: [{{type: http, bindHost: {host}, port: {port}}}]
  adminConnectors: [{{type: http, bindHost: 127.0.0.1, port: 0}}]
  requestLog: {{appenders: []}}
"""


class RealNode(Node):
    """Its manager is `sls`, so the collection reads the client's version from the names of the jars."""

    def __init__(self, layout: Layout, lab_id: str, service: ServiceSettings, settings: NodeSettings):
        super().__init__(layout, lab_id, service, settings)
        self._classes = layout.folder / "classes"

    def write(self, key_value_service: str, service_urls: list[str], trust_store: Path, runtime: str = "") -> None:
        super().write(key_value_service, service_urls, trust_store, runtime)
        compile_service(self._classes)
        library = self.unit / "service/lib"
        shutil.rmtree(library)
        library.symlink_to(jars.folder(jars.CLIENT))
        (self.unit / TRUST_STORE).parent.mkdir()
        self.trust(trust_store.read_bytes())
        _own_server, root, atlasdb = self.config_path.read_text().partition(f"\n{self.root}:")
        write_whole(self.config_path, DROPWIZARD.format(host=self.host, port=self.port) + root + atlasdb, 0o600)

    def trust(self, authority: bytes) -> None:
        """From its next start on it trusts only this authority, in PEM, for TimeLock."""
        (self.unit / TRUST_STORE).write_bytes(authority)

    def start_slowly(self, seconds: int) -> None:
        """Each later start waits so long before it creates the client, as a service that has more to load."""
        (self.unit / "var/start-seconds").write_text(str(seconds))

    def load_slowly(self, seconds: int) -> None:
        """Each later start listens for so long before it accepts, as a service whose managed objects take time."""
        (self.unit / "var/load-seconds").write_text(str(seconds))

    def command(self, config_path: Path | None = None) -> str:
        facts = {"service": self.service.name, "node": self.name, "shared": self._shared, "journal": self._journal}
        class_path = f"{self._classes}:service/lib/*"
        arguments = list_java_arguments(facts, class_path, config_path or self.config_path)
        return shlex.join([str(java.find_older()), *arguments])


def list_java_arguments(facts: Mapping[str, object], class_path: str, config_path: str | Path) -> list[str]:
    """Those that start RealNode.java. The `facts` are its properties: service, node, shared and journal."""
    properties = [f"-Dlab.{name}={value}" for name, value in facts.items()]
    return [*jars.FRUGAL, FOR_FEIGN, *properties, "-cp", class_path, "lab.node.RealNode", "server", str(config_path)]


@functools.cache
def compile_service(classes: Path) -> None:
    """Raises CalledProcessError if the client's jars lack what the service uses."""
    sources = sorted(Path(__file__).parent.glob("*.java"))
    class_path = f"{jars.folder(jars.CLIENT)}/*"
    compiler = java.find_older().with_name("javac")
    subprocess.run([compiler, "-proc:none", "-cp", class_path, "-d", classes, *sources], check=True)
