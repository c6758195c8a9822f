# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The script that a trial runs in a pod, in this machine's shells: it leads to the verdict that a host gives."""

from __future__ import annotations

import os
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, REFUSAL, UNCHECKED, Finding
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.preflight.handshake import RelayedHandshake
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.preflight.pod_files import (
    WITHHELD,
    PodTlsStoreFiles,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.preflight.script import (
    PRINT_ALL,
    PRINT_CERTIFICATES,
    build_preflight_script,
    parse_script_output,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.as_service import ExecutionContext
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.tls.client_ssl import read_tls_stores
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.tls.reach import check_timelock_access
from cryptography import x509

from support.tls.tls_parts import DAY, STORE_PASSWORD, Authority, authority, key_store, keytool, serve, trust_store

__all__ = ["authority", "serve"]

VERSIONS = [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3]


def run(stores, urls=(), path=os.environ["PATH"]):
    greetings = {url: RelayedHandshake(url) for url in urls}
    command = [shutil.which("sh"), "-c", build_preflight_script(stores, greetings)]
    output = subprocess.run(command, env={"PATH": path}, capture_output=True, text=True, check=True).stdout
    return parse_script_output(output, greetings)


def of_a_pod(settings, *urls):
    printed = run({path: PRINT_ALL for key, path in settings.items() if key.endswith("Path")}, urls)
    read = read_tls_stores(settings, PodTlsStoreFiles(printed.entries, printed.user, "unseen"))
    return [*read.findings, *(printed.attempts[url].find_failure(read) for url in urls)]


def in_short(finding: Finding | None) -> tuple | None:
    return finding and (finding.kind, finding.code, finding.found)


def of_a_host(settings, *urls):
    told = check_timelock_access(ExecutionContext(None, None, None), list(urls), settings, True)
    return [
        one and (Finding.from_data(one).kind, one["code"], one["found"])
        for one in (*told["findings"], *told["servers"].values())
    ]


@pytest.mark.parametrize("version", VERSIONS)
def test_one_round_of_the_handshake_shows_what_a_host_finds_of_each_certificate(authority, serve, tmp_path, version):
    certificates = (
        authority.issue("good"),
        Authority(tmp_path, "other").issue("strange"),
        authority.issue("expired", lifetime=-DAY),
        authority.issue("misnamed", [x509.DNSName("elsewhere.example.org")]),
    )
    urls, settings = [serve(one, newest=version) for one in certificates], {"trustStorePath": authority.path}

    found = of_a_pod(settings, *urls)

    assert [one and one.kind for one in found] == [None, REFUSAL, REFUSAL, REFUSAL]
    assert [in_short(one) for one in found] == of_a_host(settings, *urls)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_server_that_asks_for_a_client_certificate_is_noticed(authority, serve, tmp_path, version):
    url = serve(authority.issue("server"), clients=authority, newest=version)
    key_store(tmp_path / "key.p12", authority.issue("client"), "client")
    trust = {"trustStorePath": authority.path}
    keys = {"keyStorePath": str(tmp_path / "key.p12"), "keyStorePassword": STORE_PASSWORD}

    assert [one.kind for one in of_a_pod(trust, url)] == [NOTE]
    assert [one.kind for one in of_a_pod(trust | keys, url)] == [UNCHECKED]


def test_stores_are_judged_as_on_a_host(authority, tmp_path):
    folder = tmp_path / "a b'$HOME*"
    (folder / "certs").mkdir(parents=True)
    shutil.copy(authority.path, folder / "certs")
    (tmp_path / "empty.jks").touch()
    (tmp_path / "text.jks").write_text("no store")
    key_store(tmp_path / "key.p12", authority.issue("client"), "client")
    wrong = (
        {"trustStorePath": f"{tmp_path}/none/ca.pem"},
        {"trustStorePath": f"{tmp_path}/empty.jks"},
        {"trustStorePath": f"{tmp_path}/text.jks"},
        {"trustStorePath": str(folder)},
        {"trustStorePath": str(folder), "trustStoreType": "PEM"},
        {"trustStorePath": f"{folder}/certs", "trustStoreType": "PUPPET"},
        {"trustStorePath": authority.path, "keyStorePath": f"{tmp_path}/key.p12", "keyStorePassword": "wrong"},
    )
    for settings in wrong:
        assert [in_short(one) for one in of_a_pod(settings)] == of_a_host(settings) != []
    assert of_a_pod({"trustStorePath": str(folder), "trustStoreType": "PUPPET"}) == []


def test_only_certificates_are_printed_for_a_log(authority, tmp_path):
    certificate, key = issued = authority.issue("client")
    (tmp_path / "both.pem").write_text(Path(certificate).read_text() + Path(key).read_text())
    (tmp_path / "password").write_text(STORE_PASSWORD)
    trust_store(tmp_path / "trust.jks", authority.path, "-storetype", "JKS")
    key_store(tmp_path / "key.p12", issued, "client")
    passwords = ("-srcstorepass", STORE_PASSWORD, "-deststorepass", STORE_PASSWORD)
    into = ("-destkeystore", tmp_path / "key.jks", "-deststoretype", "JKS")
    keytool("-importkeystore", "-srckeystore", tmp_path / "key.p12", *into, *passwords)

    entries = run({str(tmp_path): PRINT_CERTIFICATES}).entries

    withheld = {Path(path).name for path, entry in entries.items() if entry == (WITHHELD, b"")}
    assert withheld == {"client.key", "both.pem", "password", "key.p12", "key.jks"}
    assert entries[f"{tmp_path}/trust.jks"].content == (tmp_path / "trust.jks").read_bytes()


def test_a_closed_port_fails_and_a_missing_tool_does_not(authority, tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"https://127.0.0.1:{closed.getsockname()[1]}"
        (found,) = of_a_pod({"trustStorePath": authority.path}, url)
        assert found.kind == REFUSAL and "Connection refused" in found.found

        tools = tmp_path / "bin"
        tools.mkdir()
        assert run({}, [url], str(tools)).missing_tool == "cat"
        for tool in ("cat", "dd", "head", "id", "ls", "od", "sleep", "tr"):
            (tools / tool).symlink_to(shutil.which(tool))
        printed = run({authority.path: PRINT_CERTIFICATES}, [url], str(tools))
        assert {"bash", "nc"} <= set(printed.missing_tool.split())
        assert (printed.attempts, list(printed.entries)) == ({}, [authority.path])
        (tools / "nc").symlink_to(shutil.which("ls"))
        assert run({}, [url], str(tools)).attempts[url].find_failure(None).kind == UNCHECKED
