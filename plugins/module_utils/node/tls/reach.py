# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks whether the service would get through to TimeLock's servers: their names, the route and the TLS handshake.

A server is asked only whether it leads, which creates no namespace. OpenSSL stands in for Java here, so a failure
counts as sure only where both have the same rule.
"""

from __future__ import annotations

import codecs
import contextlib
import fnmatch
import functools
import ipaddress
import os
import re
import socket
import ssl
import tempfile
import threading
import time
from typing import IO
from urllib.parse import SplitResult, urlsplit

from ...findings import NOTE, UNCHECKED, Finding
from ...snapshot import TimelockReachability
from ...tls.context import JAVA_CIPHERS, NO_CHECK_TIME, PARTIAL_CHAIN, UNTRUSTED_CHAIN_CODES, DecodedCertificate
from ..commands.as_service import ExecutionContext, RunAsServiceError, run_in_service_context
from ..processes import linux_namespaces
from ..processes.health import port_of
from .client_ssl import STORE_FINDING_CODE, TrustedCertificates, read_tls_stores
from .store_files import LocalTlsStoreFiles

ROUTE_FINDING_CODE, TLS_FINDING_CODE = "timelock-unreachable", "timelock-tls"

CONNECT_TIMEOUT_SECONDS = 3
"""How long to wait for a connection to a TimeLock server. AtlasDB's client itself waits for half a second."""
_SERVER_TIMEOUT_SECONDS = 8
_TOTAL_TIMEOUT_SECONDS = 40

_CERTIFICATE_ALERT = re.compile(r"ALERT_(CERTIFICATE_\w+|BAD_CERTIFICATE|UNKNOWN_CA)")
_PUBLIC_CA_POLICY = re.compile(rb"\x06[\x05\x06]\x67\x81\x0c\x01")
"""A policy of the CA/Browser Forum (2.23.140.1), which a public authority must name in a server's certificate."""

_ROUTE_ADVICE = "Fix DNS or the network from the node to these addresses, or correct timelock_server_urls."


def check_timelock_access(
    context: ExecutionContext, servers: list[str], settings: dict[str, str], connect: bool
) -> TimelockReachability:
    """Check, as the service's user, that its TLS stores load and, with ``connect``, that each TimeLock server answers.

    ``settings`` is its sslConfiguration. This returns the result ``reach`` of node_info.
    """
    # These import at their first use.
    codecs.lookup("ascii")
    codecs.lookup("idna")
    codecs.lookup("utf-16-be")
    ssl.cert_time_to_seconds("Jan  1 00:00:00 2000 GMT")
    try:
        return run_in_service_context(
            context, lambda: _check_tls_stores_and_servers(context, servers, settings, connect), _TOTAL_TIMEOUT_SECONDS
        )
    except RunAsServiceError as error:
        unchecked = Finding(
            ROUTE_FINDING_CODE,
            f"the trust store, the key store and the route to TimeLock, since {error}",
            kind=UNCHECKED,
        )
        return {"findings": [unchecked.as_reachability_entry()], "servers": {}}


def _check_tls_stores_and_servers(
    context: ExecutionContext, servers: list[str], settings: dict[str, str], connect: bool
) -> TimelockReachability:
    stores = read_tls_stores(settings, LocalTlsStoreFiles(context))
    findings, trust, client = stores.findings, stores.trust, None
    if trust is not None and any(url.startswith("https:") for url in servers):
        try:
            client = _HandshakeClient(trust, stores.keys)
        except OSError as error:
            findings.append(
                Finding(
                    STORE_FINDING_CODE,
                    f"the TLS handshake, since OpenSSL cannot load the trust or key store ({_describe_error(error)})",
                    kind=UNCHECKED,
                )
            )
        if trust.has_hidden_certificates and not connect:
            findings.append(Finding(STORE_FINDING_CODE, trust.untrusted_message, trust.advice, NOTE))
    results = _check_servers_in_parallel(servers, client) if connect else {}
    return {
        "findings": [finding.as_reachability_entry() for finding in findings],
        "servers": {url: finding.as_reachability_entry() if finding else None for url, finding in results.items()},
    }


def _check_servers_in_parallel(servers: list[str], client: _HandshakeClient | None) -> dict[str, Finding | None]:
    """Connect to all TimeLock servers in parallel, and return each one's problem, or None, by URL.

    Nothing can interrupt a resolver, so a thread that waits for one is left.
    """
    late = Finding(ROUTE_FINDING_CODE, f"no DNS or TCP reply within {_SERVER_TIMEOUT_SECONDS} s", _ROUTE_ADVICE, NOTE)
    found: dict[str, Finding | None] = dict.fromkeys(servers, late)

    def check_and_record(url: str) -> None:
        found[url] = _check_server(urlsplit(url), client)

    threads = [threading.Thread(target=check_and_record, args=(url,), daemon=True) for url in found]
    deadline = time.monotonic() + _SERVER_TIMEOUT_SECONDS
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0.0, deadline - time.monotonic()))
    return dict(found)


class _ConnectError(Exception):
    """A server's name does not resolve, or no TCP connection to it came about. The text says which."""


def _check_server(server: SplitResult, client: _HandshakeClient | None) -> Finding | None:
    try:
        if client is not None and server.scheme == "https":
            return client.check_handshake(server)
        _open_connection(server).close()
    except _ConnectError as error:
        return Finding(ROUTE_FINDING_CODE, str(error), _ROUTE_ADVICE)
    except (OSError, ValueError) as error:
        return build_handshake_finding(error)
    return None


def build_handshake_finding(error: Exception) -> Finding:
    do = "Check the TimeLock server's log: it may require a client certificate, or another version of TLS."
    return Finding(TLS_FINDING_CODE, f"the TLS handshake failed ({_describe_error(error)})", do, NOTE)


def build_ping_request(server: SplitResult) -> bytes:
    return f"GET {server.path}/leader/ping HTTP/1.1\r\nHost: {server.netloc}\r\nConnection: close\r\n\r\n".encode()


def _open_connection(server: SplitResult) -> socket.socket:
    try:
        return socket.create_connection((server.hostname, port_of(server)), CONNECT_TIMEOUT_SECONDS)
    except (socket.gaierror, ValueError) as error:
        raise _ConnectError(f"the name does not resolve ({_describe_error(error)})") from None
    except OSError as error:
        reason = f"({error.strerror})" if error.strerror else f"within {CONNECT_TIMEOUT_SECONDS} s"
        raise _ConnectError(f"no connection {reason}") from None


def _describe_error(error: Exception) -> str:
    messages = (getattr(error, name, None) for name in ("verify_message", "reason", "strerror"))
    return str(next(filter(None, messages), error))


class _HandshakeClient:
    """A TLS client that tests handshakes with the service's trust store and ``keys`` (None if they are not known)."""

    def __init__(self, trust: TrustedCertificates, keys: list[str] | None):
        self._trust, self._keys, trusted = trust, keys, b"".join(trust.certificates)
        self._context = functools.lru_cache(maxsize=None)(functools.partial(build_client_context, trusted))
        for key in keys or [""]:
            self._context(key)

    def check_handshake(self, server: SplitResult) -> Finding | None:
        """Try a TLS handshake with ``server``, with each client key and then none; return the problem, or None.

        Java shows the key whose authority the server names, or else none.
        """
        rejections = []
        for key in [*(self._keys or []), ""]:
            try:
                return self._handshake_with_key(key, server)
            except ssl.SSLCertVerificationError as error:
                if error.verify_code not in UNTRUSTED_CHAIN_CODES:
                    raise
                return self._diagnose_untrusted_server(server)
            except ssl.SSLError as error:
                if not _CERTIFICATE_ALERT.search(error.reason or ""):
                    raise
                rejections.append(error.reason)
        if self._keys is None:
            return None
        if self._keys:
            found = f"the server rejects the certificate in the key store ({rejections[0]})"
        else:
            found = f"the server wants a client certificate, and the client has none ({rejections[0]})"
        return Finding(TLS_FINDING_CODE, found, "In timelock_client_ssl, name a key store that TimeLock trusts.")

    def _handshake_with_key(self, key: str, server: SplitResult) -> Finding | None:
        with self._context(key).wrap_socket(_open_connection(server), server_hostname=server.hostname) as connection:
            is_pinned = connection.getpeercert(binary_form=True) in self._trust.certificates
            wrong = check_server_certificate(connection.getpeercert() or {}, server, is_pinned)
            if wrong is not None:
                return wrong
            # In TLS 1.3 the server judges the client's certificate after the client's handshake has ended.
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # its alert may still be there to read
                connection.sendall(build_ping_request(server))
            if not connection.recv(4096):
                raise ConnectionError("the server closed the connection")
        return None

    def _diagnose_untrusted_server(self, server: SplitResult) -> Finding:
        context = build_client_context(b"", self._keys[0] if self._keys else "")
        context.verify_mode = ssl.CERT_NONE
        try:
            with context.wrap_socket(_open_connection(server), server_hostname=server.hostname) as connection:
                return build_unknown_ca_finding(connection.getpeercert(binary_form=True) or b"", self._trust)
        except ssl.SSLError:  # before TLS 1.3, a server that wants a client certificate
            return build_unknown_ca_finding(None, self._trust)


def build_unknown_ca_finding(certificate: bytes | None, trust: TrustedCertificates) -> Finding:
    """Return the finding for a server certificate whose authority is not in the client's trust store.

    The client also trusts a list of public authorities. The node's own list will not do: it has private ones.
    """
    if certificate is None:
        return Finding(TLS_FINDING_CODE, f"{trust.untrusted_message}, unless that CA is public", trust.advice, NOTE)
    if _PUBLIC_CA_POLICY.search(certificate):
        found = "the server's certificate is from a public CA, which only the client's built-in list can verify"
        return Finding(TLS_FINDING_CODE, found, kind=UNCHECKED)
    return Finding(TLS_FINDING_CODE, trust.untrusted_message, trust.advice)


def build_client_context(trusted: bytes, key: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    # Java trusts any certificate of its store, and does not look at the dates of one.
    context.verify_flags |= PARTIAL_CHAIN | NO_CHECK_TIME
    context.set_ciphers(JAVA_CIPHERS)
    if trusted:
        context.load_verify_locations(cadata=trusted)
    if key:
        with _open_key_file() as file:
            file.write(key)
            file.flush()
            context.load_cert_chain(linux_namespaces.get_descriptor_path(file.fileno()))
    return context


def _open_key_file() -> IO[str]:
    """Open a file that has no name and is on no disk. OpenSSL takes a key only from a file."""
    if hasattr(os, "memfd_create"):
        return open(os.memfd_create("key"), "w", encoding="ascii")
    # A Python that was built for an old C library lacks that call, as conda's does.
    return tempfile.TemporaryFile("w", encoding="ascii", dir="/dev/shm")


def check_server_certificate(certificate: DecodedCertificate, server: SplitResult, is_pinned: bool) -> Finding | None:
    """Return a finding if a trusted server certificate has the wrong host name or dates, and else None.

    ``is_pinned``: the trust store has this very certificate, so its dates do not count.
    """
    return _check_host_name(certificate, server.hostname or "") or (
        None if is_pinned else _check_validity_dates(certificate)
    )


def _check_host_name(certificate: DecodedCertificate, host: str) -> Finding | None:
    names = [name for kind, name in certificate.get("subjectAltName", ()) if kind in ("DNS", "IP Address")]
    common = [name for part in certificate.get("subject", ()) for kind, name in part if kind == "commonName"]
    if any(_matches_host(name, host) for name in names):
        return None
    do = "List the server in timelock_server_urls by a name that its certificate has, or give it another certificate."
    if any(_matches_host(name, host) for name in common):
        return Finding(
            TLS_FINDING_CODE, "the server's name is only in the certificate's CN, which some clients reject", do, NOTE
        )
    return Finding(TLS_FINDING_CODE, f"the certificate is only for {', '.join(names or common) or 'no name'}", do)


def _matches_host(name: str, host: str) -> bool:
    try:
        return ipaddress.ip_address(name.strip()) == ipaddress.ip_address(host)
    except ValueError:
        name, host = name.lower().rstrip("."), host.rstrip(".")
        return name.count(".") == host.count(".") and fnmatch.fnmatchcase(host, name)


def _check_validity_dates(certificate: DecodedCertificate) -> Finding | None:
    begins, ends = certificate["notBefore"], certificate["notAfter"]
    do = "Correct the node's clock, or give the server another certificate."
    if ssl.cert_time_to_seconds(ends) < time.time():
        return Finding(TLS_FINDING_CODE, f"the server's certificate expired on {ends}, by the node's clock", do)
    if ssl.cert_time_to_seconds(begins) > time.time():
        return Finding(TLS_FINDING_CODE, f"the certificate is not valid until {begins} by the node's clock", do, NOTE)
    return None
