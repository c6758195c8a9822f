# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A workload whose pod runs RealNode.java on the real client. Java is this machine's."""

from __future__ import annotations

import functools
import shutil
from pathlib import Path

from lab import java
from lab.kubernetes.pod import CONF, INSTALL, PORT, TRUST_STORE, PodTemplate
from lab.kubernetes.shape import Manifest
from lab.kubernetes.workload import Workload
from lab.processes import Process
from lab.real import jars
from lab.real.node import DROPWIZARD, compile_service, list_java_arguments


class RealPodTemplate(PodTemplate):
    def spec(self) -> Manifest:
        """Raises CalledProcessError if the client's jars lack what the service uses."""
        _pack(self._package)
        return super().spec()

    @property
    def _package(self) -> Path:
        return self.layout.folder / "package"

    @property
    def _read(self) -> set[str]:
        home = java.find_older().parents[1]
        # Debian keeps these settings outside of Java's home.
        settings = (home / "conf/security/java.security").resolve().parents[1]
        return {"/usr", *map(str, (home, settings, self._package))}

    def _program(self) -> list[str]:
        shared, journal = self.layout.shared(self.name), self.layout.journal
        facts = {"service": self.name, "node": "$(POD_NAME)", "shared": shared, "journal": journal}
        class_path = f"{self._package}/classes:{self._package}/lib/*"
        return [str(java.find_older()), *list_java_arguments(facts, class_path, f"{CONF}/{INSTALL}")]


class RealWorkload(Workload):
    """Its shape must have one replica, and one file without variables: Dropwizard fills in none."""

    template_class = RealPodTemplate

    def _files(self, key_value_service: str) -> dict[str, str]:
        _own_server, root, atlasdb = super()._files(key_value_service)[INSTALL].partition("\natlasdb:")
        return {INSTALL: DROPWIZARD.format(host="0.0.0.0", port=PORT) + root + atlasdb}

    def variables(self) -> dict[str, object]:
        return super().variables() | {
            "atlasdb_version": ".".join(map(str, jars.client_version() or ())),
            "timelock_client_ssl": {"trustStorePath": str(TRUST_STORE), "trustStoreType": "PEM"},
        }

    def processes(self) -> list[Process]:
        return self.cluster.processes(f"-Dlab.service={self.name}")


@functools.cache
def _pack(package: Path) -> None:
    """The jars are copied, since the caller's may be links, or lie in a folder that the cluster does not see."""
    shutil.copytree(jars.folder(jars.CLIENT), package / "lib")
    compile_service(package / "classes")
