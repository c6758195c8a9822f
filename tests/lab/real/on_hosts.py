# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab on booted hosts whose TimeLock and nodes are the real ones, at the names and paths of the README."""

from __future__ import annotations

import shlex
import shutil
import subprocess
from collections.abc import Collection
from pathlib import Path

from lab import templates
from lab.hosts import programs
from lab.hosts.host import Host
from lab.hosts.lab import TIMELOCK_HOSTS, HostLab, HostService
from lab.hosts.node import JOURNAL, SHARED, UNIT, HostNode
from lab.hosts.timelock import Unfounded
from lab.layout import Layout, ServiceSettings
from lab.real import jars
from lab.real.node import DROPWIZARD, compile_service, list_java_arguments
from lab.timelock import package

TRUST_STORE = "/etc/pki/timelock-trust.jks"


class RealUnfounded(Unfounded):
    """Hosts with Debian's Java, and a package of the caller's jars for the role timelock_server."""

    NAMES = tuple(f"timelock-{number}.example.com" for number, _host in enumerate(TIMELOCK_HOSTS, 1))

    @property
    def version(self) -> str:
        return jars.server_version()

    def _write_programs(self) -> str:
        return package.pack_jars(self._package, self.version, list(jars.folder(jars.SERVER).glob("*.jar")), jars.FRUGAL)


class RealHostNode(HostNode):
    """RealNode.java as a unit of systemd, with one configuration file."""

    def __init__(self, layout: Layout, service: ServiceSettings, host: Host):
        super().__init__(layout, service, host)
        self.root, self.runtime_root = "atlasdb", "atlasdb-runtime"
        self.runtime_path = None
        self._classes = layout.folder / "classes"

    def lay_out(self, key_value_service: str, service_urls: list[str], stores: tuple[Path, Path] | None = None) -> None:
        service = self.service.name
        leader = templates.leader_block(service_urls, self.url, Path(TRUST_STORE)) if self.service.leader else ""
        install = templates.INSTALL.format(
            node=self.name, port=self.port, service=service, root=self.root, leader=leader,
            key_value_service=key_value_service,
        )  # fmt: skip
        _own_server, root, atlasdb = install.partition(f"\n{self.root}:")
        runtime = templates.RUNTIME.format(root=self.runtime_root)
        server = DROPWIZARD.format(host="0.0.0.0", port=self.port)
        self.on.write(self.install, f"{server}{root}{atlasdb}\n{runtime}", 0o600)

        compile_service(self._classes)
        folder = self.on.root / self.folder.lstrip("/")
        shutil.copytree(self._classes, folder / "service/classes")
        shutil.copytree(jars.folder(jars.CLIENT), folder / "service/lib")
        programs.give(self.on, self.folder, programs.add_user(self.on))
        unit = UNIT.format(
            service=service, user=programs.USER, folder=self.folder, environment="", command=self.command()
        )
        programs.add_unit(self.on, f"{service}.service", unit, "multi-user.target")

    def trust(self, authority: bytes) -> None:
        store = self.on.root / TRUST_STORE.lstrip("/")
        store.parent.mkdir(exist_ok=True)
        store.unlink(missing_ok=True)
        subprocess.run(
            ["keytool", "-importcert", "-noprompt", "-storetype", "JKS", "-storepass", "public", "-keystore", store],
            input=authority, check=True, capture_output=True,
        )  # fmt: skip

    def command(self, config_path: str | Path | None = None) -> str:
        service = self.service.name
        facts = {"service": service, "node": self.name, "shared": f"{SHARED}/{service}/shared", "journal": JOURNAL}
        class_path = "service/classes:service/lib/*"
        return shlex.join(["/usr/bin/java", *list_java_arguments(facts, class_path, config_path or self.install)])


class RealHostLab(HostLab):
    """Its TimeLock is not `founded`, and its services are units of systemd on PostgreSQL."""

    unfounded_class = RealUnfounded
    node_class = RealHostNode
    packages = ("openjdk-17-jre-headless",)

    @property
    def timelock_names(self) -> dict[Host, str]:
        """The name by which clients and the other servers know each server."""
        return dict(zip(self.timelock.hosts, RealUnfounded.NAMES, strict=True))

    @property
    def names_file(self) -> Path:
        """The /etc/hosts of every host, and of a controller."""
        return self.layout.folder / "hosts"

    def _make(self, small_disks: Collection[str]) -> None:
        names = (self.timelock.hosts[0].root / "etc/hosts").read_text()
        names += "".join(f"{host.address} {name}\n" for host, name in self.timelock_names.items())
        self.layout.folder.mkdir(parents=True)
        self.names_file.write_text(names)
        self.hosts.each(lambda host: host.write("etc/hosts", names))
        super()._make(small_disks)

    def _write(self, service: HostService) -> None:
        super()._write(service)
        # The lab hashes a password with few iterations, which the JDBC driver refuses.
        with self.postgres.connect() as session:
            session.execute(f"ALTER ROLE {service.name} PASSWORD '{service.settings.password}'")

    def keep_logs(self) -> None:
        """Copy the logs of all hosts into the lab's folder, which outlasts them."""
        for host in self.hosts.all.values():
            kept = self.layout.folder / "logs" / host.name
            kept.mkdir(parents=True)
            (kept / "systemd.log").write_text(host.run("journalctl", "--no-pager", "--output=short-precise").stdout)
            for log in host.root.glob("opt/timelock/var/log/*.log"):
                shutil.copy(log, kept)
