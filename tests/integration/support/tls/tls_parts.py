# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Authorities, servers that speak TLS, and stores that Java's keytool makes."""

from __future__ import annotations

import datetime
import ipaddress
import shlex
import shutil
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import pkcs12
from cryptography.x509.oid import NameOID

from lab.node.tls import KEYTOOL

ADDRESS = x509.IPAddress(ipaddress.ip_address("127.0.0.1"))
DAY = datetime.timedelta(days=1)
STORE_PASSWORD = "store-canary"


class Authority:
    """Issues certificates into ``folder``."""

    def __init__(self, folder, name):
        self.folder = folder
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        self.path = self._write(f"{name}.pem", self._sign(self.name, self.key, [], DAY, authority=True))

    def issue(self, name, alternatives=(ADDRESS,), lifetime=DAY, passphrase=None, key=None, more=()):
        """The paths of a certificate and its key; ``more`` are further extensions."""
        key = key or ec.generate_private_key(ec.SECP256R1())
        subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        certificate = self._sign(subject, key, alternatives, lifetime, more=more)
        wrapping = serialization.BestAvailableEncryption(passphrase) if passphrase else serialization.NoEncryption()
        pem = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, wrapping)
        return self._write(f"{name}.pem", certificate), self._write(f"{name}.key", pem)

    def _sign(self, subject, key, alternatives, lifetime, authority=False, more=()):
        now = datetime.datetime.now(datetime.UTC)
        builder = (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self.name)
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - 2 * DAY)
            .not_valid_after(now + lifetime)
            .add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
        )
        if alternatives:
            builder = builder.add_extension(x509.SubjectAlternativeName(list(alternatives)), critical=False)
        for extension in more:
            builder = builder.add_extension(extension, critical=False)
        return builder.sign(self.key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)

    def _write(self, name, content):
        path = self.folder / name
        path.write_bytes(content)
        return str(path)


class Namespaces(BaseHTTPRequestHandler):
    """A TimeLock that has been asked for its namespaces."""

    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = b'["orders"]'
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        """Keep the test's output for the test."""


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path, "authority")


@pytest.fixture
def serve():
    """Serves over TLS with the certificate given, and returns the URL; ``clients`` is the authority of its clients."""
    servers = []

    def start(certificate, clients=None, newest=ssl.TLSVersion.TLSv1_3):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.maximum_version = newest
        context.set_ciphers("DEFAULT:@SECLEVEL=0")  # a weak certificate is the client's to refuse
        context.load_cert_chain(*certificate)
        if clients:
            context.load_verify_locations(clients.path)
            context.verify_mode = ssl.CERT_REQUIRED
        server = ThreadingHTTPServer(("127.0.0.1", 0), Namespaces)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        server.handle_error = lambda *_args: None
        servers.append(server)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        return f"https://127.0.0.1:{server.server_address[1]}"

    yield start
    for server in servers:
        server.shutdown()
        server.server_close()


def keytool(*arguments, typed=""):
    """Run Java's keytool. Without it the test is skipped."""
    if shutil.which("keytool") is None:
        pytest.skip("Java's keytool is not on the PATH")
    done = subprocess.run([*KEYTOOL, *map(str, arguments)], input=typed, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def trust_store(path, certificate, *options):
    """What keytool makes of a certificate, by default in PKCS12."""
    keytool("-importcert", "-noprompt", "-file", certificate, "-keystore", path, "-storepass", STORE_PASSWORD, *options)
    return str(path)


def type_keytool_line(advice):
    """Run the line of keytool at the end of ``advice``, and type the store's password wherever it asks."""
    keytool(*shlex.split(advice.rpartition(" keytool ")[2]), typed=f"{STORE_PASSWORD}\n" * 3)


def key_store(path, issued, alias, password=STORE_PASSWORD):
    """A key store in PKCS12 of a certificate and its key, as an authority hands it out."""
    certificate, key = (Path(one).read_bytes() for one in issued)
    parts = serialization.load_pem_private_key(key, None), x509.load_pem_x509_certificate(certificate), None
    locked = serialization.BestAvailableEncryption(password.encode())
    path.write_bytes(pkcs12.serialize_key_and_certificates(alias.encode(), *parts, locked))
    return str(path)
