# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first round of a TLS handshake, which somebody else carries to the server and back.

That round shows the server's certificate, and that the server has its key. It needs no key of the client, and its
bytes tell nobody a secret. So a pod that has only a shell can carry it, and may write the answer to its log.
"""

from __future__ import annotations

import contextlib
import ssl
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

from ...findings import NOTE, UNCHECKED, Finding
from ...node.processes.health import port_of
from ...node.tls.client_ssl import ClientSsl, Trust
from ...node.tls.reach import TLS_CODE, client_context, failed_handshake, ping, unknown_authority, wrong_certificate
from ...tls.context import NO_AUTHORITY

FAREWELL = bytes([21, 3, 3, 0, 2, 2, 40])
"""The alert handshake_failure, on which a server that has answered closes the connection."""

_HEADER = 5
_HANDSHAKE, _ENCRYPTED = 22, 23
_CLIENT_HELLO, _CERTIFICATE = 1, 11


class Greeting:
    """``opening`` is to be sent to ``host`` at ``port``. A server without TLS is asked whether it leads."""

    def __init__(self, url: str) -> None:
        self._server = urlsplit(url)
        self.host, self.port = self._server.hostname or "", port_of(self._server)
        self._context, self._received, self._to_send = client_context(b"", ""), ssl.MemoryBIO(), ssl.MemoryBIO()
        self._client = self._context.wrap_bio(self._received, self._to_send, server_hostname=self.host)
        self.opening = self._reply_to(b"") if self._server.scheme == "https" else ping(self._server)

    def judge(self, answer: bytes, stores: ClientSsl) -> Finding | None:
        """What keeps a client with these ``stores`` from the server, whose ``answer`` this is. Ask only once."""
        if stores.trust is None or self._server.scheme != "https":
            return None
        try:
            return self._judge(answer, stores.trust, stores.keys)
        except ssl.SSLCertVerificationError as error:
            if error.verify_code not in NO_AUTHORITY:
                return failed_handshake(error)
            certificate = self._certificate()
            return unknown_authority(certificate and _encoded(certificate), stores.trust)
        except (OSError, ValueError) as error:
            return failed_handshake(error)

    def _judge(self, answer: bytes, trust: Trust, keys: list[str] | None) -> Finding | None:
        if trust.certificates:
            self._context.load_verify_locations(cadata=b"".join(trust.certificates))
        reply = list(_records(next(filter(None, map(self._reply_to, _records(answer))), b"")))
        if not reply:
            raise ConnectionError("the server's answer is cut short" if answer else "the server has not answered")
        messages = [record[_HEADER] for record in reply if record[0] == _HANDSHAKE]
        if messages[:1] == [_CLIENT_HELLO]:
            return Finding(TLS_CODE, "its certificate, which it shows only in a second round", kind=UNCHECKED)
        certificate = self._certificate()
        wrong = wrong_certificate(certificate.get_info(), self._server, _encoded(certificate) in trust.certificates)
        # In TLS 1.3 a client that is not asked for a certificate has only one thing left to say.
        is_asked = messages[:1] == [_CERTIFICATE] or sum(record[0] == _ENCRYPTED for record in reply) > 1
        if wrong or not is_asked:
            return wrong
        if keys == []:
            do = "If TimeLock needs one, name a key store that it trusts in timelock_client_ssl."
            return Finding(TLS_CODE, "the server asks for a client certificate, and the client has none", do, NOTE)
        return Finding(TLS_CODE, "whether the server takes the certificate in the key store", kind=UNCHECKED)

    def _reply_to(self, record: bytes) -> bytes:
        self._received.write(record)
        with contextlib.suppress(ssl.SSLWantReadError):
            self._client.do_handshake()
        return self._to_send.read()

    def _certificate(self) -> Any:
        """The server's, or None. Nothing public gives it before the handshake has ended, in Python before 3.13."""
        client: Any = self._client
        return next(iter(client._sslobj.get_unverified_chain() or []), None)


def _encoded(certificate: Any) -> bytes:
    return ssl.PEM_cert_to_DER_cert(certificate.public_bytes())


def _records(stream: bytes) -> Iterator[bytes]:
    while stream:
        end = _HEADER + int.from_bytes(stream[3:_HEADER], "big")
        yield stream[:end]
        stream = stream[end:]
