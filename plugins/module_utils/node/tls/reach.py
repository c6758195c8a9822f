# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the service would get through to TimeLock's servers: their names, the route, and the TLS handshake.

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
import threading
import time
from urllib.parse import SplitResult, urlsplit

from ...findings import NOTE, UNCHECKED, Finding
from ...look import Reach
from ...tls.context import CIPHERS_OF_JAVA, NO_AUTHORITY, NO_CHECK_TIME, PARTIAL_CHAIN, Decoded
from ..commands.as_service import OutOfReach, Place, run_in
from ..processes import linux_namespaces
from ..processes.health import port_of
from .client_ssl import STORE_CODE, Trust, read_stores
from .store_files import OnDisk

ROUTE_CODE, TLS_CODE = "timelock-unreachable", "timelock-tls"

CONNECT_SECONDS = 3
"""The client itself waits for half a second."""
_SERVER_SECONDS = 8
_PROBE_SECONDS = 40

_REJECTED = re.compile(r"ALERT_(CERTIFICATE_\w+|BAD_CERTIFICATE|UNKNOWN_CA)")
_PUBLIC_POLICY = re.compile(rb"\x06[\x05\x06]\x67\x81\x0c\x01")
"""A policy of the CA/Browser Forum (2.23.140.1), which a public authority must name in a server's certificate."""

_OPEN_THE_ROUTE = "Let the node resolve and reach these addresses, or correct timelock_server_urls."


def reach(place: Place, servers: list[str], settings: dict[str, str], connect: bool) -> Reach:
    """The result ``reach`` of node_info, for a client with the sslConfiguration ``settings``."""
    # These import at their first use.
    codecs.lookup("idna")
    codecs.lookup("utf-16-be")
    ssl.cert_time_to_seconds("Jan  1 00:00:00 2000 GMT")
    try:
        return run_in(place, lambda: _probe(place, servers, settings, connect), _PROBE_SECONDS)
    except OutOfReach as error:
        unchecked = Finding(
            ROUTE_CODE, f"the trust store, the key store and the route to TimeLock, since {error}", kind=UNCHECKED
        )
        return {"findings": [unchecked.as_reach()], "servers": {}}


def _probe(place: Place, servers: list[str], settings: dict[str, str], connect: bool) -> Reach:
    read = read_stores(settings, OnDisk(place))
    findings, trust, client = read.findings, read.trust, None
    if trust is not None and any(url.startswith("https:") for url in servers):
        try:
            client = _Client(trust, read.keys)
        except OSError as error:
            findings.append(
                Finding(STORE_CODE, f"the handshake: OpenSSL says {_describe(error)} of a store", kind=UNCHECKED)
            )
        if trust.hides and not connect:
            findings.append(Finding(STORE_CODE, trust.lacks, trust.do, NOTE))
    tried = _all_at_once(servers, client) if connect else {}
    return {
        "findings": [finding.as_reach() for finding in findings],
        "servers": {url: finding.as_reach() if finding else None for url, finding in tried.items()},
    }


def _all_at_once(servers: list[str], client: _Client | None) -> dict[str, Finding | None]:
    """What is wrong with each server. Nothing can interrupt a resolver, so a thread that waits for one is left."""
    late = Finding(ROUTE_CODE, f"no name or no answer within {_SERVER_SECONDS} s", _OPEN_THE_ROUTE, NOTE)
    found: dict[str, Finding | None] = dict.fromkeys(servers, late)

    def note(url: str) -> None:
        found[url] = _try(urlsplit(url), client)

    threads = [threading.Thread(target=note, args=(url,), daemon=True) for url in found]
    deadline = time.monotonic() + _SERVER_SECONDS
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0.0, deadline - time.monotonic()))
    return dict(found)


class _NoRoute(Exception):
    """No connection came about. The text says why."""


def _try(server: SplitResult, client: _Client | None) -> Finding | None:
    try:
        if client is not None and server.scheme == "https":
            return client.greet(server)
        _connected(server).close()
    except _NoRoute as error:
        return Finding(ROUTE_CODE, str(error), _OPEN_THE_ROUTE)
    except (OSError, ValueError) as error:
        return failed_handshake(error)
    return None


def failed_handshake(error: Exception) -> Finding:
    do = "Look at the server's log: it may want a client certificate, or another version of TLS."
    return Finding(TLS_CODE, f"the handshake did not end well ({_describe(error)})", do, NOTE)


def ping(server: SplitResult) -> bytes:
    return f"GET {server.path}/leader/ping HTTP/1.1\r\nHost: {server.netloc}\r\nConnection: close\r\n\r\n".encode()


def _connected(server: SplitResult) -> socket.socket:
    try:
        return socket.create_connection((server.hostname, port_of(server)), CONNECT_SECONDS)
    except (socket.gaierror, ValueError) as error:
        raise _NoRoute(f"the name does not resolve ({_describe(error)})") from None
    except OSError as error:
        why = f"({error.strerror})" if error.strerror else f"within {CONNECT_SECONDS} s"
        raise _NoRoute(f"no connection {why}") from None


def _describe(error: Exception) -> str:
    said = (getattr(error, name, None) for name in ("verify_message", "reason", "strerror"))
    return str(next(filter(None, said), error))


class _Client:
    """A TLS client with the service's stores. ``keys`` is None if they are not known."""

    def __init__(self, trust: Trust, keys: list[str] | None):
        self._trust, self._keys, trusted = trust, keys, b"".join(trust.certificates)
        self._context = functools.lru_cache(maxsize=None)(functools.partial(client_context, trusted))
        for key in keys or [""]:
            self._context(key)

    def greet(self, server: SplitResult) -> Finding | None:
        """What keeps the client from ``server``. Java shows the key whose authority the server names, or else none."""
        rejections = []
        for key in [*(self._keys or []), ""]:
            try:
                return self._greet_with(key, server)
            except ssl.SSLCertVerificationError as error:
                if error.verify_code not in NO_AUTHORITY:
                    raise
                return self._without_authority(server)
            except ssl.SSLError as error:
                if not _REJECTED.search(error.reason or ""):
                    raise
                rejections.append(error.reason)
        if self._keys is None:
            return None
        if self._keys:
            found = f"the server rejects the certificate in the key store ({rejections[0]})"
        else:
            found = f"the server wants a client certificate, and the client has none ({rejections[0]})"
        return Finding(TLS_CODE, found, "Name a key store that TimeLock trusts in timelock_client_ssl.")

    def _greet_with(self, key: str, server: SplitResult) -> Finding | None:
        with self._context(key).wrap_socket(_connected(server), server_hostname=server.hostname) as connection:
            is_pinned = connection.getpeercert(binary_form=True) in self._trust.certificates
            wrong = wrong_certificate(connection.getpeercert() or {}, server, is_pinned)
            if wrong is not None:
                return wrong
            # In TLS 1.3 the server judges the client's certificate after the client's handshake has ended.
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # its alert may still be there to read
                connection.sendall(ping(server))
            if not connection.recv(4096):
                raise ConnectionError("the server closed the connection")
        return None

    def _without_authority(self, server: SplitResult) -> Finding:
        context = client_context(b"", self._keys[0] if self._keys else "")
        context.verify_mode = ssl.CERT_NONE
        try:
            with context.wrap_socket(_connected(server), server_hostname=server.hostname) as connection:
                return unknown_authority(connection.getpeercert(binary_form=True) or b"", self._trust)
        except ssl.SSLError:  # before TLS 1.3, a server that wants a client certificate
            return unknown_authority(None, self._trust)


def unknown_authority(certificate: bytes | None, trust: Trust) -> Finding:
    """The client also trusts a list of public authorities. The node's own list will not do: it has private ones."""
    if certificate is None:
        return Finding(TLS_CODE, f"{trust.lacks}, unless that is a public one", trust.do, NOTE)
    if _PUBLIC_POLICY.search(certificate):
        found = "its certificate is of a public authority, which only the client's own list of those can vouch for"
        return Finding(TLS_CODE, found, kind=UNCHECKED)
    return Finding(TLS_CODE, trust.lacks, trust.do)


def client_context(trusted: bytes, key: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    # Java trusts any certificate of its store, and does not look at the dates of one.
    context.verify_flags |= PARTIAL_CHAIN | NO_CHECK_TIME
    context.set_ciphers(CIPHERS_OF_JAVA)
    if trusted:
        context.load_verify_locations(cadata=trusted)
    if key:
        # OpenSSL takes a key only from a file, and this one is on no disk.
        with open(os.memfd_create("key"), "w", encoding="ascii") as file:
            file.write(key)
            file.flush()
            context.load_cert_chain(linux_namespaces.path_of_descriptor(file.fileno()))
    return context


def wrong_certificate(certificate: Decoded, server: SplitResult, is_pinned: bool) -> Finding | None:
    """What is wrong with one that the trust store vouches for. ``is_pinned``: the store has this very certificate."""
    return _wrong_name(certificate, server.hostname or "") or (None if is_pinned else _wrong_date(certificate))


def _wrong_name(certificate: Decoded, host: str) -> Finding | None:
    names = [name for kind, name in certificate.get("subjectAltName", ()) if kind in ("DNS", "IP Address")]
    common = [name for part in certificate.get("subject", ()) for kind, name in part if kind == "commonName"]
    if any(_is_for(name, host) for name in names):
        return None
    do = "List the server in timelock_server_urls by a name that its certificate has, or give it another certificate."
    if any(_is_for(name, host) for name in common):
        return Finding(TLS_CODE, "its certificate names it only in CN, which not every client accepts", do, NOTE)
    return Finding(TLS_CODE, f"its certificate is for {', '.join(names or common) or 'no name'}", do)


def _is_for(name: str, host: str) -> bool:
    try:
        return ipaddress.ip_address(name.strip()) == ipaddress.ip_address(host)
    except ValueError:
        name, host = name.lower().rstrip("."), host.rstrip(".")
        return name.count(".") == host.count(".") and fnmatch.fnmatchcase(host, name)


def _wrong_date(certificate: Decoded) -> Finding | None:
    begins, ends = certificate["notBefore"], certificate["notAfter"]
    do = "Set the node's clock, or give the server another certificate."
    if ssl.cert_time_to_seconds(ends) < time.time():
        return Finding(TLS_CODE, f"its certificate has expired by the node's clock, on {ends}", do)
    if ssl.cert_time_to_seconds(begins) > time.time():
        return Finding(TLS_CODE, f"its certificate is not valid until {begins} by the node's clock", do, NOTE)
    return None
