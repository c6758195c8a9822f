# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock client's TLS: what it trusts, what it shows, and what it says when either is refused."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.client import TimeLock
from cryptography import x509

from support.tls.tls_parts import DAY, Authority, authority, serve

__all__ = ["authority", "serve"]

PASSPHRASE = b"hunter2"


def refusal(url, **options) -> Refusal:
    with pytest.raises(Refusal) as refused:
        TimeLock([url], **options).namespaces()
    assert refused.value.code == "timelock-tls"
    return refused.value


def test_without_ca_path_a_private_authority_is_not_trusted(authority, serve, snapshot):
    refused = refusal(serve(authority.issue("server")))
    assert "issuer certificate" in refused.found and refused.do == snapshot


def test_bundles_of_the_environment_are_not_used(authority, serve, monkeypatch):
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.setenv(name, authority.path)
    refusal(serve(authority.issue("server")))


def test_an_expired_certificate_is_refused(authority, serve, snapshot):
    url = serve(authority.issue("server", lifetime=-DAY))
    refused = refusal(url, ca_path=authority.path)
    assert "expired" in refused.found and refused.do == snapshot


def test_a_certificate_for_another_name_is_refused(authority, serve, snapshot):
    url = serve(authority.issue("server", alternatives=[x509.DNSName("tl-1.example.com")]))
    refused = refusal(url, ca_path=authority.path)
    assert "127.0.0.1" in refused.found and refused.do == snapshot


def test_nothing_of_this_is_checked_where_the_user_says_so(authority, serve):
    url = serve(authority.issue("server", alternatives=[], lifetime=-DAY))
    assert TimeLock([url], validate_certs=False).namespaces() == ["orders"]


def test_a_client_certificate_is_shown_where_it_is_asked_for(authority, serve):
    url = serve(authority.issue("server"), clients=authority)
    certificate, key = authority.issue("client")
    shown = TimeLock([url], ca_path=authority.path, client_cert=certificate, client_key=key)
    assert shown.namespaces() == ["orders"]


def test_a_certificate_and_its_key_may_be_one_file(authority, serve, tmp_path):
    url = serve(authority.issue("server"), clients=authority)
    both = tmp_path / "both.pem"
    both.write_bytes(b"".join(Path(path).read_bytes() for path in authority.issue("client")))
    assert TimeLock([url], ca_path=authority.path, client_cert=str(both)).namespaces() == ["orders"]


def test_a_missing_client_certificate_is_told(authority, serve, snapshot):
    assert refusal(serve(authority.issue("server"), clients=authority), ca_path=authority.path).do == snapshot


def test_a_client_certificate_that_the_server_does_not_trust_is_told(authority, serve, snapshot, tmp_path):
    certificate, key = Authority(tmp_path, "other").issue("client")
    url = serve(authority.issue("server"), clients=authority)
    assert refusal(url, ca_path=authority.path, client_cert=certificate, client_key=key).do == snapshot


def test_a_key_under_a_passphrase_is_refused_and_never_asked_for(authority, serve):
    certificate, key = authority.issue("client", passphrase=PASSPHRASE)
    found = refusal("https://127.0.0.1:1", ca_path=authority.path, client_cert=certificate, client_key=key).found
    assert key in found


def test_a_key_of_another_certificate_is_refused(authority):
    certificate, _key = authority.issue("client")
    _certificate, key = authority.issue("another")
    assert key in refusal("https://127.0.0.1:1", client_cert=certificate, client_key=key).found
