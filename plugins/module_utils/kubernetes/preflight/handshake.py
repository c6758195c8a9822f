# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds and judges the first round of a TLS handshake, whose bytes a pod relays to the server and back.

That round shows the server's certificate, and that the server has its key. It needs no key of the client, and its bytes
tell nobody a secret. So a pod that has only a shell can carry it, and may write the answer to its log.
"""

from __future__ import annotations

import contextlib
import ssl
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

from ...findings import NOTE, UNCHECKED, Finding
from ...node.processes.health import port_of
from ...node.tls.client_ssl import ClientTlsStores, TrustedCertificates
from ...node.tls.reach import (
    TLS_FINDING_CODE,
    build_client_context,
    build_handshake_finding,
    build_ping_request,
    build_unknown_ca_finding,
    check_server_certificate,
)
from ...tls.context import UNTRUSTED_CHAIN_CODES

TLS_ABORT_ALERT = bytes([21, 3, 3, 0, 2, 2, 40])
"""The TLS alert handshake_failure, on which a server that has answered closes the connection."""

_RECORD_HEADER_BYTES = 5
_HANDSHAKE_RECORD, _ENCRYPTED_RECORD = 22, 23
_CLIENT_HELLO_MESSAGE, _CERTIFICATE_MESSAGE = 1, 11


class RelayedHandshake:
    """The client's side of a TLS handshake with a TimeLock server, whose bytes a pod relays.

    ``request`` is to be sent to ``host`` at ``port``. A server without TLS is asked whether it leads.
    """

    def __init__(self, url: str) -> None:
        self._server = urlsplit(url)
        self.host, self.port = self._server.hostname or "", port_of(self._server)
        self._context, self._received, self._to_send = build_client_context(b"", ""), ssl.MemoryBIO(), ssl.MemoryBIO()
        self._client = self._context.wrap_bio(self._received, self._to_send, server_hostname=self.host)
        self.request = (
            self._advance_handshake(b"") if self._server.scheme == "https" else build_ping_request(self._server)
        )

    def check_server_answer(self, answer: bytes, stores: ClientTlsStores) -> Finding | None:
        """Return why a client with these ``stores`` would fail TLS with the server that sent ``answer``, or None.

        Call it only once.
        """
        if stores.trust is None or self._server.scheme != "https":
            return None
        try:
            return self._verify_handshake(answer, stores.trust, stores.keys)
        except ssl.SSLCertVerificationError as error:
            if error.verify_code not in UNTRUSTED_CHAIN_CODES:
                return build_handshake_finding(error)
            certificate = self._get_server_certificate()
            return build_unknown_ca_finding(certificate and _encode_as_der(certificate), stores.trust)
        except (OSError, ValueError) as error:
            return build_handshake_finding(error)

    def _verify_handshake(self, answer: bytes, trust: TrustedCertificates, keys: list[str] | None) -> Finding | None:
        if trust.certificates:
            self._context.load_verify_locations(cadata=b"".join(trust.certificates))
        reply = list(
            _split_tls_records(next(filter(None, map(self._advance_handshake, _split_tls_records(answer))), b""))
        )
        if not reply:
            raise ConnectionError("the server's answer is incomplete" if answer else "the server did not answer")
        messages = [record[_RECORD_HEADER_BYTES] for record in reply if record[0] == _HANDSHAKE_RECORD]
        if messages[:1] == [_CLIENT_HELLO_MESSAGE]:
            return Finding(TLS_FINDING_CODE, "TimeLock's certificate, which the test cannot fetch", kind=UNCHECKED)
        certificate = self._get_server_certificate()
        wrong = check_server_certificate(
            certificate.get_info(), self._server, _encode_as_der(certificate) in trust.certificates
        )
        # In TLS 1.3 a client that is not asked for a certificate has only one thing left to say.
        is_asked = messages[:1] == [_CERTIFICATE_MESSAGE] or sum(record[0] == _ENCRYPTED_RECORD for record in reply) > 1
        if wrong or not is_asked:
            return wrong
        if keys == []:
            do = "If TimeLock needs one, set a key store with a trusted certificate in timelock_client_ssl."
            return Finding(
                TLS_FINDING_CODE, "the server asks for a client certificate, and the client has none", do, NOTE
            )
        return Finding(TLS_FINDING_CODE, "whether TimeLock accepts the key store's certificate", kind=UNCHECKED)

    def _advance_handshake(self, record: bytes) -> bytes:
        self._received.write(record)
        with contextlib.suppress(ssl.SSLWantReadError):
            self._client.do_handshake()
        return self._to_send.read()

    def _get_server_certificate(self) -> Any:
        """Return the server's certificate, or None. No public API has its fields in mid-handshake."""
        client: Any = self._client
        return next(iter(client._sslobj.get_unverified_chain() or []), None)


def _encode_as_der(certificate: Any) -> bytes:
    return ssl.PEM_cert_to_DER_cert(certificate.public_bytes())


def _split_tls_records(stream: bytes) -> Iterator[bytes]:
    while stream:
        end = _RECORD_HEADER_BYTES + int.from_bytes(stream[3:_RECORD_HEADER_BYTES], "big")
        yield stream[:end]
        stream = stream[end:]
