# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store and TLS, on a real PostgreSQL: whom it trusts, what it shows, and what it says where that fails.

The lab's own server, out of a wheel, is built without TLS; so this is one that the system has.
"""

from __future__ import annotations

import datetime
import os
import pwd
import shutil
import tempfile
from contextlib import closing, contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.postgres.client import LoginParameters
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.postgres.login_check import check_login
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.tls import context
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from lab.cassandra import certificates
from lab.postgres import Postgres
from support.databases.jdbc import jdbc

__all__ = ["jdbc"]

SYSTEMS = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
pytestmark = pytest.mark.skipif(not SYSTEMS, reason="needs a PostgreSQL with TLS: Debian's package postgresql")

NAME = "orders"


class Server:
    """A server that requires TLS. The database ``strict`` asks clients for a certificate too."""

    def __init__(self, folder: Path, tls: Path):
        self.server = Postgres(folder, {"binaries": str(SYSTEMS[-1])})
        self.server.create(20)
        settings = f"ssl = on\nssl_ca_file = '{tls / certificates.AUTHORITY}'\n"
        settings += f"ssl_cert_file = '{tls / certificates.CLIENT}'\nssl_key_file = '{tls / certificates.CLIENT_KEY}'\n"
        with open(self.server.data / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write(settings)
        rules = ("host all postgres {}", "hostssl strict all {} clientcert=verify-ca", "hostssl all all {}")
        lines = [rule.format("127.0.0.1/32 scram-sha-256") for rule in rules]
        (self.server.data / "pg_hba.conf").write_text("\n".join(lines))
        self.server.start()
        self.password = self.server.create_database(NAME)
        with self.server.connect(NAME) as session:
            session.execute("CREATE TABLE _timestamp (last_allocated int8 NOT NULL)")
            session.execute("INSERT INTO _timestamp VALUES (1010001)")
            session.execute(f"ALTER TABLE _timestamp OWNER TO {NAME}")
            session.execute(f"GRANT CREATE ON SCHEMA public TO {NAME}")
        with self.server.connect() as session:
            session.execute(f"CREATE DATABASE strict TEMPLATE {NAME} OWNER {NAME}")

    def kvs(self, **more) -> dict:
        return {
            "type": "postgres", "hosts": ["127.0.0.1"], "port": self.server.port, "database": NAME, "user": NAME,
            "password": self.password, **more,
        }  # fmt: skip


@pytest.fixture(scope="module")
def folder():
    made = Path(tempfile.mkdtemp(prefix="pg-tls-"))
    made.chmod(0o755)
    yield made
    shutil.rmtree(made, ignore_errors=True)


@pytest.fixture(scope="module")
def tls(folder):
    """An authority, with one certificate for the server and its clients, good for 127.0.0.1 alone."""
    certificates.write(folder / "tls", ["127.0.0.1"])
    key = folder / "tls" / certificates.CLIENT_KEY
    key.chmod(0o600)
    if os.geteuid() == 0:
        shutil.copy(key, folder / "tls/clients.key")
        os.chown(key, pwd.getpwnam("nobody").pw_uid, -1)
    else:
        (folder / "tls/clients.key").symlink_to(key)
    return folder / "tls"


@pytest.fixture(scope="module")
def server(folder, tls):
    (folder / "server").mkdir(mode=0o755)
    made = Server(folder / "server", tls)
    yield made
    made.server.stop()


@pytest.fixture(scope="module")
def others(folder):
    """Certificates of an authority that no server knows."""
    certificates.write(folder / "others", ["127.0.0.1"])
    (folder / "others" / certificates.CLIENT_KEY).chmod(0o600)
    return folder / "others"


def _bound(kvs: dict) -> int:
    with closing(open_store(kvs)) as store:
        return store.read().bound


def _refused(kvs: dict) -> Refusal:
    with pytest.raises(Refusal) as raised:
        _bound(kvs)
    assert kvs["password"] not in str(raised.value)
    return raised.value


@pytest.mark.parametrize(
    ("sslmode", "authority", "known_name", "let_in"),
    [
        (None, "tls", True, True),
        (None, "tls", False, False),
        (None, "others", True, False),
        ("verify-full", "tls", False, False),
        ("verify-full", "tls", True, True),
        ("verify-ca", "tls", False, True),
        ("verify-ca", "others", True, False),
        ("require", "others", False, True),
        ("prefer", "others", False, True),
        ("disable", "tls", True, False),
    ],
)
def test_it_is_as_strict_as_the_service_itself(server, tls, others, sslmode, authority, known_name, let_in):
    folder = {"tls": tls, "others": others}[authority]
    ca_path, hosts = str(folder / certificates.AUTHORITY), ["127.0.0.1" if known_name else "localhost"]
    kvs = server.kvs(hosts=hosts, ca_path=ca_path, sslmode=sslmode)
    if let_in:
        assert _bound(kvs) == 1010001
        return
    refusal = _refused(kvs)
    assert "validate_certs" not in str(refusal) and ("sslmode" not in refusal.do or not sslmode)
    if sslmode != "disable":
        assert refusal.code == "kvs-unreachable" and ("ca_path" if known_name else "hosts") in refusal.do
        assert _bound({**kvs, "validate_certs": False}) == 1010001


@pytest.mark.parametrize("option", ["ca_path", "client_cert", "client_key"])
def test_a_file_of_the_node_that_the_controller_does_not_have_is_named_with_its_variable(server, tls, option):
    here = {"ca_path": str(tls / certificates.AUTHORITY), "client_cert": str(tls / certificates.CLIENT)}
    refusal = _refused(server.kvs(sslmode="verify-ca", **{**here, option: "/opt/orders/rds.pem"}))
    assert "/opt/orders/rds.pem" in refusal.found and "No such file" in refusal.found
    assert option in refusal.do and "atlasdb_kvs_overrides" in refusal.do
    assert "ca_path" in _refused(server.kvs(sslmode="verify-ca")).do


def test_a_server_that_asks_for_a_certificate_is_shown_one_and_takes_no_other(server, tls, others):
    def showing(folder: Path, key: str) -> dict:
        return {**kvs, "client_cert": str(folder / certificates.CLIENT), "client_key": str(folder / key)}

    kvs = server.kvs(database="strict", ca_path=str(tls / certificates.AUTHORITY))
    assert _bound(showing(tls, "clients.key")) == 1010001
    refusal = _refused(kvs)
    assert refusal.code == "kvs-denied" and "client certificate" in refusal.found
    refusal = _refused(showing(others, certificates.CLIENT_KEY))
    assert refusal.code in ("kvs-denied", "kvs-unreachable") and refusal.found


def test_a_server_without_tls_is_refused_where_it_is_to_be_trusted(database, tls):
    refusal = _refused({**database.kvs, "ca_path": str(tls / certificates.AUTHORITY)})
    assert refusal.code == "kvs-unreachable" and "does not support SSL" in refusal.found


def test_a_node_sends_a_new_login_only_to_a_server_that_its_service_would_trust(server, tls, others):
    def arrives(sslmode: str, authority: Path) -> bool:
        login = LoginParameters(NAME, server.password, NAME, sslmode, str(authority / certificates.AUTHORITY))
        tried = check_login([("127.0.0.1", server.server.port)], login)
        assert tried["denied"] == [] and bool(tried["unreached"]) != bool(tried["sessions"])
        return bool(tried["sessions"])

    assert arrives("verify-full", tls) and arrives("require", others) and not arrives("verify-ca", others)


@pytest.fixture(scope="module")
def issued(tls):
    """Certificates in PEM. Those whose names differ only in "old", which has expired, have one subject and key."""
    own = serialization.load_pem_private_key((tls / certificates.CLIENT_KEY).read_bytes(), None)
    root, middle, strange = (ec.generate_private_key(ec.SECP256R1()) for _authority in range(3))
    now, made = datetime.datetime.now(datetime.UTC), {}
    for name, subject, key, issuer, signer in (
        ("root", "root", root, "root", root), ("middle", "middle", middle, "root", root),
        ("leaf", "db", own, "root", root), ("lower leaf", "db", own, "middle", middle),
        ("self", "db", own, "db", own), ("other self", "db", strange, "db", strange),
    ):  # fmt: skip
        for prefix, days in (("", 1), ("old ", -1)):
            names = (x509.Name.from_rfc4514_string(f"CN={one}") for one in (issuer, subject))
            dates = (now + datetime.timedelta(days=count) for count in (-2, days))
            builder = x509.CertificateBuilder(*names, key.public_key(), x509.random_serial_number(), *dates)
            builder = builder.add_extension(x509.BasicConstraints("leaf" not in name, None), critical=True)
            builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
            made[prefix + name] = builder.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
    return made


@contextmanager
def showing(server, tls, issued, shown, trusted):
    """The server has the certificates ``shown``. Yields the path of a file with the ``trusted`` ones."""
    for file, names in (("shown.pem", shown), ("trusted.pem", trusted)):
        (tls / file).write_bytes(b"".join(issued[name] for name in names.split(", ")))
    server.server.configure(ssl_cert_file=str(tls / "shown.pem"))
    try:
        yield str(tls / "trusted.pem")
    finally:
        server.server.configure(ssl_cert_file=str(tls / certificates.CLIENT))


def _predict(server, ca_path):
    """Whether a node's trial expects the driver to log in; None if it predicts nothing."""
    login = LoginParameters(NAME, server.password, NAME, "verify-ca", ca_path)
    tried = check_login([("127.0.0.1", server.server.port)], login)
    return bool(tried["sessions"]) if tried["sessions"] or tried["unreached"] else None


@pytest.mark.parametrize(
    ("shown", "trusted", "connects", "predicted"),
    [
        ("old self", "old self", True, True),
        ("old leaf", "old leaf", True, True),
        ("old leaf, root", "old leaf", True, True),
        ("old leaf", "old leaf, root", True, True),
        ("leaf", "old root", True, True),
        ("leaf, old root", "root", True, True),
        ("lower leaf, old middle", "old middle, root", True, True),
        ("self", "old self", True, None),
        ("self", "other self", False, False),
        ("old leaf", "root", False, False),
        ("lower leaf, old middle", "root", False, False),
        ("lower leaf", "root", False, False),
    ],
)
def test_a_node_judges_a_certificate_as_the_driver_does(server, tls, issued, jdbc, shown, trusted, connects, predicted):
    url = f"jdbc:postgresql://127.0.0.1:{server.server.port}/{NAME}?user={NAME}&password={server.password}"
    with showing(server, tls, issued, shown, trusted) as ca_path:
        assert jdbc.connects(f"{url}&sslmode=verify-ca&sslrootcert={ca_path}") is connects
        assert _predict(server, ca_path) is predicted


@pytest.mark.parametrize(("trusted", "predicted"), [("old leaf", True), ("root", False)])
def test_a_node_whose_python_shows_no_chain_judges_the_servers_own_certificate(
    server, tls, issued, monkeypatch, trusted, predicted
):
    monkeypatch.setattr(context, "sys", SimpleNamespace(version_info=(3, 8)))
    with showing(server, tls, issued, "old leaf", trusted) as ca_path:
        assert _predict(server, ca_path) is predicted


@pytest.mark.parametrize(
    ("shown", "trusted", "fault"),
    [
        ("old self", "old self", "certificate has expired"),
        ("leaf", "old root", "certificate has expired"),
        ("lower leaf", "root", "unable to get local issuer"),
    ],
)
def test_the_controller_says_why_it_rejects_a_certificate(server, tls, issued, shown, trusted, fault, snapshot):
    with showing(server, tls, issued, shown, trusted) as ca_path:
        refusal = _refused(server.kvs(sslmode="verify-ca", ca_path=ca_path))
    assert refusal.code == "kvs-unreachable" and fault in refusal.found
    assert refusal.do.replace(ca_path, "CA_PATH") == snapshot
