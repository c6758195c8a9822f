# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One real TimeLock server with TLS, in its own Dropwizard launcher, by default on loopback."""

from __future__ import annotations

import contextlib
import ssl
import subprocess
import time
import urllib.request
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import pkcs12

from lab import java, ports
from lab.real import jars
from lab.timelock import certificates

LAUNCHER = "com.palantir.atlasdb.timelock.TimeLockServerLauncher"
START_SECONDS = 300
KEY_STORE_PASSWORD = "lab"

CONFIGURATION = """\
install:
  paxos: {{data-directory: var/data/paxos, is-new-service: true}}
runtime:
  cluster-config-not-live-reloaded:
    cluster:
      uris: ["{address}:{port}"]
      security: {{trustStorePath: ca.pem, trustStoreType: PEM}}
    local-server: "{address}:{port}"
    enableNonstandardAndPossiblyDangerousTopology: true
server:
  applicationConnectors:
    - type: https
      bindHost: {address}
      port: {port}
      keyStorePath: server.p12
      keyStoreType: PKCS12
      keyStorePassword: {password}
  adminConnectors: [{{type: http, bindHost: 127.0.0.1, port: 0}}]
  requestLog:
    appenders: [{{type: file, currentLogFilename: request.log, archive: false}}]
"""


class RealTimeLock:
    """What a lab needs of its TimeLock. The process ends with the lab, whose variable it inherits."""

    def __init__(self, folder: Path, address: str = "127.0.0.1"):
        self._folder = folder
        self._address = address
        self._port = ports.free_port()
        self.urls = [f"https://{address}:{self._port}"]
        self.ca_path = folder / "ca.pem"

    def start(self) -> None:
        """Start it on an empty folder, and wait until it answers. Raises RuntimeError with the end of its log."""
        self._write_files()
        log_path = self._folder / "server.log"
        class_path = f"{jars.folder(jars.SERVER)}/*"
        with log_path.open("ab") as log:
            server = subprocess.Popen(
                [java.find_older(), *jars.FRUGAL, "-cp", class_path, LAUNCHER, "server", "timelock.yml"],
                cwd=self._folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
            )  # fmt: skip
        deadline = time.monotonic() + START_SECONDS
        while not self._answers():
            if server.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"TimeLock does not answer.\n{log_path.read_text(errors='replace')[-3000:]}")
            time.sleep(0.5)

    def _write_files(self) -> None:
        self._folder.mkdir()
        made = certificates.make(addresses=(self._address,))
        self.ca_path.write_bytes(made["ca.pem"])
        key = serialization.load_pem_private_key(made["server.key"], None)
        assert isinstance(key, ec.EllipticCurvePrivateKey)
        encryption = serialization.BestAvailableEncryption(KEY_STORE_PASSWORD.encode())
        certificate = x509.load_pem_x509_certificate(made["server.pem"])
        key_store = pkcs12.serialize_key_and_certificates(b"server", key, certificate, None, encryption)
        (self._folder / "server.p12").write_bytes(key_store)
        configuration = CONFIGURATION.format(address=self._address, port=self._port, password=KEY_STORE_PASSWORD)
        (self._folder / "timelock.yml").write_text(configuration)

    def _answers(self) -> bool:
        trusting = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca_path))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), trusting)
        with contextlib.suppress(OSError), opener.open(f"{self.urls[0]}/leader/ping", timeout=30):
            return True
        return False
