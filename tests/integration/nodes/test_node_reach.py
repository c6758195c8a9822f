# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node finds on its way to TimeLock, with real handshakes and with stores that Java's keytool has made."""

from __future__ import annotations

import os
import re
import shutil
import socket
import ssl
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, REFUSAL, UNCHECKED, Finding
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.as_service import ExecutionContext
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.tls import reach
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa

from lab.node import tls
from lab.node.failures import ConfigurationRefused
from support.tls.store_samples import ANY_FILE, OPEN, TEXT, openssl
from support.tls.tls_parts import (
    DAY,
    STORE_PASSWORD,
    Authority,
    key_store,
    keytool,
    serve,
    trust_store,
    type_keytool_line,
)

__all__ = ["serve"]

CHANGING = re.compile(r"(?<![\w/])/(?:[^\s/]+/)+|(?<=127\.0\.0\.1:)\d+|\w{3} +\d+ [\d:]+ \d{4}|\w+_ALERT_\w+")
"""Folders, ports, dates, and OpenSSL's names of alerts."""


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    """An authority, a server and a client of it, and its certificate as a trust store in PEM."""
    folder = tmp_path_factory.mktemp("stores")
    authority = Authority(folder, "authority")
    return SimpleNamespace(
        folder=folder, authority=authority, other=Authority(folder, "other"), server=authority.issue("server"),
        client=authority.issue("client", key=rsa.generate_private_key(65537, 2048)),
        pem={"trustStorePath": authority.path},
    )  # fmt: skip


@pytest.fixture(scope="module")
def java(made):
    """The folder, with stores of keytool in it. Those of keys have two, of which TimeLock trusts ``ours``."""
    folder, password = made.folder, ("-srcstorepass", STORE_PASSWORD, "-deststorepass", STORE_PASSWORD)
    trust_store(folder / "trust.jks", made.authority.path, "-storetype", "JKS")
    trust_store(folder / "default.jks", made.authority.path)
    trust_store(folder / "open.p12", made.authority.path, *OPEN)
    key_store(folder / "ours.p12", made.client, "ours")
    key_store(folder / "keys.p12", made.other.issue("stranger"), "strange")
    keytool("-importkeystore", "-srckeystore", folder / "ours.p12", "-destkeystore", folder / "keys.p12", *password)
    into = ("-destkeystore", folder / "keys.jks", "-deststoretype", "JKS")
    keytool("-importkeystore", "-srckeystore", folder / "keys.p12", *into, *password)
    return folder


def found(settings, *urls, place=None, connect=True):
    """All findings, those of the stores first."""
    told = reach.check_timelock_access(place or ExecutionContext(None, None, None), list(urls), settings, connect)
    assert STORE_PASSWORD not in repr(told) and "PRIVATE KEY" not in repr(told)
    return [Finding.from_data(one) for one in (*told["findings"], *told["servers"].values()) if one]


@pytest.fixture
def only(snapshot):
    """Returns the one finding, which is of this kind. Its words, which alone tell the cause, are as recorded."""

    def check(kind, findings):
        assert [one.kind for one in findings] == [kind], findings
        assert CHANGING.sub("…", findings[0].found) == snapshot
        return findings[0]

    return check


def test_a_closed_port_and_a_name_that_does_not_resolve_are_sure_failures(made, monkeypatch, only):
    def unknown(*_arguments):
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        for scheme in ("http", "https"):
            url = f"{scheme}://127.0.0.1:{closed.getsockname()[1]}"
            assert only(REFUSAL, found(made.pem, url)).code == "timelock-unreachable"
    monkeypatch.setattr(socket, "getaddrinfo", unknown)
    only(REFUSAL, found(made.pem, "https://tl-1.invalid:8421"))


def test_servers_that_do_not_answer_are_waited_for_together_and_may_be_merely_slow(made, monkeypatch):
    monkeypatch.setattr(reach, "CONNECT_TIMEOUT_SECONDS", 3600)
    monkeypatch.setattr(reach, "_SERVER_TIMEOUT_SECONDS", 2)
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as two:
        findings = found(made.pem, *(f"https://127.0.0.1:{mute.getsockname()[1]}" for mute in (one, two)))
        assert [finding.kind for finding in findings] == [NOTE] * 2
        for mute in (one, two):
            mute.settimeout(120)
            mute.accept()[0].close()


def test_a_trust_store_without_the_authority_is_a_sure_failure_even_if_the_host_trusts_it(
    made, serve, monkeypatch, only
):
    monkeypatch.setenv("SSL_CERT_FILE", made.authority.path)
    finding = only(REFUSAL, found({"trustStorePath": made.other.path}, serve(made.server)))
    assert finding.code == "timelock-tls" and made.other.path in finding.do


def test_a_certificate_of_a_public_authority_needs_no_entry_and_is_not_checked(made, serve, only):
    policy = x509.CertificatePolicies([x509.PolicyInformation(x509.ObjectIdentifier("2.23.140.1.2.1"), None)])
    url = serve(made.authority.issue("public", more=[policy]))
    only(UNCHECKED, found({"trustStorePath": made.other.path}, url))


def test_a_servers_own_certificate_may_stand_for_its_authority_even_after_its_end(made, serve, only):
    assert found(made.pem, serve(made.server), serve(made.server, newest=ssl.TLSVersion.TLSv1_2)) == []
    expired = made.authority.issue("expired", lifetime=-DAY)
    url = serve(expired)
    assert found({"trustStorePath": expired[0]}, url) == []
    only(REFUSAL, found(made.pem, url))


def test_a_certificate_must_name_the_server(made, serve, only):
    url = serve(made.authority.issue("elsewhere", alternatives=[x509.DNSName("tl-1.example.com")]))
    only(REFUSAL, found(made.pem, url))
    only(NOTE, found(made.pem, serve(made.authority.issue("127.0.0.1", alternatives=[]))))
    wild = serve(made.authority.issue("wild", alternatives=[x509.DNSName("Local*")]))
    assert found(made.pem, wild.replace("127.0.0.1", "localhost")) == []


def test_the_printed_line_mends_a_trust_store_that_keytool_makes_by_default(made, java, serve, tmp_path, only):
    path, url = tmp_path / "it's $(mine).jks", serve(made.server)
    shutil.copyfile(java / "default.jks", path)
    settings = {"trustStorePath": str(path)}
    finding = only(REFUSAL, found(settings, url))
    assert found(settings, url.replace("https", "http")) == [], "it matters only at the handshake"
    only(NOTE, found(settings, url, connect=False))
    type_keytool_line(finding.do)
    mended = {"trustStorePath": str(tmp_path / "it's $(mine)-plain.jks")}
    assert mended["trustStorePath"] in finding.do and found(mended, url) == [] and tls.trusted(mended)


def test_the_printed_line_adds_the_authority_to_a_store(made, java, serve, tmp_path, only):
    settings = {"trustStorePath": shutil.copy(java / "trust.jks", tmp_path)}
    url = serve(made.other.issue("of-the-other"))
    finding = only(REFUSAL, found(settings, url))
    type_keytool_line(finding.do.replace("AUTHORITY.pem", made.other.path))
    assert found(settings, url) == []


def test_a_store_that_the_client_cannot_load_is_a_sure_failure_even_with_http(made, java, tmp_path, only):
    whole, pem = (java / "trust.jks").read_bytes(), Path(made.authority.path).read_bytes()
    for name, content in (
        ("pem.jks", pem),
        ("empty.jks", b""),
        ("short.jks", whole[:100]),
        ("short.p12", (java / "open.p12").read_bytes()[:100]),
        ("jks.pem", whole),
        ("words.pem", b"to do\n"),
    ):
        (tmp_path / name).write_bytes(content)
        assert only(REFUSAL, found({"trustStorePath": str(tmp_path / name)})).code == "config-tls-missing"
    (tmp_path / "stores").mkdir()
    only(REFUSAL, found({"trustStorePath": str(tmp_path / "stores")}))
    with pytest.raises(ConfigurationRefused):
        tls.trusted({"trustStorePath": str(tmp_path / "pem.jks")})


@pytest.mark.parametrize(
    ("store", "edit"),
    [
        ("keyStore", "CRLF"),
        ("keyStore", "the first certificate twice"),
        ("keyStore", "indented"),
        ("keyStore", "UTF-16"),
        ("trustStore", "a byte order mark"),
        ("trustStore", "joined"),
        ("trustStore", "UTF-16"),
        ("trustStore", "indented"),
        ("trustStore", "blanks for line breaks"),
        ("trustStore", "escaped line breaks"),
    ],
)
def test_pem_that_only_openssl_would_read_is_refused_with_what_was_done_to_it(made, tmp_path, store, edit, only):
    files = made.client if store == "keyStore" else (made.other.path, made.authority.path)
    path, content = tmp_path / "store.pem", b"".join(Path(one).read_bytes() for one in files)
    path.write_bytes(content)
    assert found(made.pem | {f"{store}Path": str(path)}) == []
    path.write_bytes((ANY_FILE | TEXT)[edit](content))
    assert str(path) in only(REFUSAL, found(made.pem | {f"{store}Path": str(path)})).found


def test_an_authority_that_the_client_passes_over_is_not_said_to_be_missing(made, serve, tmp_path, only):
    path = tmp_path / "trust.pem"
    path.write_bytes(Path(made.other.path).read_bytes() + TEXT["indented"](Path(made.authority.path).read_bytes()))
    only(REFUSAL, found({"trustStorePath": str(path)}, serve(made.server)))


@pytest.mark.parametrize("options", ["", "-certpbe NONE"])
def test_the_printed_line_mends_a_trust_store_that_openssl_has_exported(made, serve, tmp_path, options, only):
    openssl(tmp_path, f"pkcs12 -export -nokeys -in {made.authority.path} -out t.p12 -passout pass:secret {options}")
    url = serve(made.server)
    finding = only(REFUSAL, found({"trustStorePath": str(tmp_path / "t.p12")}, url))
    openssl(tmp_path, f"{finding.do.rpartition(' openssl ')[2]} -passin pass:secret")
    assert f"{tmp_path}/t.pem" in finding.do and found({"trustStorePath": str(tmp_path / "t.pem")}, url) == []


def test_every_file_of_a_folder_counts_unless_it_is_hidden(made, serve, tmp_path, only):
    certs, url = tmp_path / "certs", serve(made.server)
    certs.mkdir()
    shutil.copyfile(made.other.path, certs / "a")
    (certs / "b").write_bytes(ssl.PEM_cert_to_DER_cert(Path(made.authority.path).read_text()))
    (certs / ".notes").write_text("hidden")
    folder = {"trustStorePath": str(certs), "trustStoreType": "PEM"}
    assert found(folder, url) == found({"trustStorePath": str(tmp_path), "trustStoreType": "PUPPET"}, url) == []
    (certs / "README").write_text("not hidden")
    only(REFUSAL, found(folder, url))


def test_a_relative_path_is_the_services_own_and_a_placeholder_is_not_checked(made, serve, only):
    settings, url = {"trustStorePath": "authority.pem"}, serve(made.server)
    assert found(settings, url, place=ExecutionContext(None, None, str(made.folder))) == []
    only(REFUSAL, found(settings, place=ExecutionContext(None, None, str(made.folder.parent))))
    only(UNCHECKED, found(settings, url))
    encrypted = made.pem | {"keyStorePath": "/key.jks", "keyStorePassword": "${enc:c2VjcmV0}"}
    only(UNCHECKED, found(encrypted, serve(made.server, clients=made.authority)))


@pytest.mark.parametrize("name", ["keys.jks", "keys.p12"])
def test_a_key_store_is_opened_with_its_password_and_shows_the_key_that_the_server_takes(made, java, serve, name, only):
    url = serve(made.server, clients=made.authority)
    settings = made.pem | {"keyStorePath": str(java / name), "keyStorePassword": STORE_PASSWORD}
    assert found(settings, url) == found(settings | {"keyStoreKeyAlias": "OURS"}, url) == []
    only(REFUSAL, found(settings | {"keyStoreKeyAlias": "strange"}, url))
    only(REFUSAL, found(settings | {"keyStoreKeyAlias": "theirs"}, url))
    only(REFUSAL, found(settings | {"keyStorePassword": f"{STORE_PASSWORD}!"}, url))


def test_a_key_with_a_password_of_its_own_is_a_sure_failure(made, java, tmp_path, only):
    path = shutil.copy(java / "keys.jks", tmp_path)
    keytool("-keypasswd", "-alias", "ours", "-keystore", path, "-storepass", STORE_PASSWORD, "-new", "another")
    settings = made.pem | {"keyStorePath": path, "keyStorePassword": STORE_PASSWORD}
    only(REFUSAL, found(settings))
    assert found(settings | {"keyStoreKeyAlias": "strange"}) == []


def test_the_key_store_of_java_8_is_opened_and_without_openssl_only_its_password_is_checked(
    made, java, serve, tmp_path, monkeypatch, only
):
    path, url = tmp_path / "old.p12", serve(made.server, clients=made.authority)
    old = ("-J-Dkeystore.pkcs12.legacy", "-importkeystore", "-srckeystore", java / "ours.p12", "-destkeystore", path)
    keytool(*old, "-srcstorepass", STORE_PASSWORD, "-deststorepass", STORE_PASSWORD)
    settings = made.pem | {"keyStorePath": str(path), "keyStorePassword": STORE_PASSWORD}
    assert found(settings, url) == []
    monkeypatch.setenv("PATH", str(tmp_path))
    only(UNCHECKED, found(settings, url))
    only(REFUSAL, found(settings | {"keyStorePassword": "another"}, url))


def test_a_server_that_wants_a_client_certificate_gets_one_in_pem_or_is_a_sure_failure(made, serve, tmp_path, only):
    url, both = serve(made.server, clients=made.authority), tmp_path / "both.pem"
    only(REFUSAL, found(made.pem, url))
    both.write_bytes(b"".join(Path(path).read_bytes() for path in made.client))
    settings = made.pem | {"keyStorePath": str(both)}
    assert found(settings, url) == []
    only(NOTE, found(settings | {"keyStorePassword": STORE_PASSWORD}, url))
    only(REFUSAL, found(made.pem | {"keyStorePath": made.client[0]}, url))
    for folder, source in zip(("certs", "private_keys"), made.client, strict=True):
        (tmp_path / folder).mkdir()
        shutil.copyfile(source, tmp_path / folder / "node.pem")
    puppet = {"keyStorePath": str(tmp_path), "keyStoreType": "PUPPET", "keyStoreKeyAlias": "node"}
    assert found(made.pem | puppet, url) == []


def test_a_python_without_memfd_create_shows_the_client_certificate_too(made, serve, tmp_path, monkeypatch):
    monkeypatch.delattr(os, "memfd_create", raising=False)
    both = tmp_path / "both.pem"
    both.write_bytes(b"".join(Path(path).read_bytes() for path in made.client))

    assert found(made.pem | {"keyStorePath": str(both)}, serve(made.server, clients=made.authority)) == []


@pytest.mark.skipif(os.geteuid() != 0, reason="not permitted: to run as another user")
def test_the_stores_are_read_with_the_rights_of_the_service(made, java, serve, only):
    url, user = serve(made.server, clients=made.authority), {"uid": 12345, "gid": 12345, "groups": []}
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        for source in (made.authority.path, java / "ours.p12"):
            os.chmod(shutil.copy(source, folder), 0o644)
        settings = {"trustStorePath": "authority.pem", "keyStorePath": "ours.p12", "keyStorePassword": STORE_PASSWORD}
        assert found(settings, url, place=ExecutionContext(None, user, folder)) == []
        os.chmod(f"{folder}/ours.p12", 0o600)
        only(REFUSAL, found(settings, url, place=ExecutionContext(None, user, folder)))
