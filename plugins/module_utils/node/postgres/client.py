# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Logs in to PostgreSQL and reads one row, on a node, where there is no library for that.

The messages are those of PostgreSQL's frontend protocol 3.0; SCRAM is that of RFC 5802 and RFC 7677.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import os
import socket
import ssl
import stringprep
import struct
import unicodedata
from collections.abc import Mapping
from typing import NamedTuple

from ...tls.context import OUT_OF_DATE_CODES
from .server_trust import ServerTrust

APPLICATION_NAME = "atlasdb.timelock"
_TIMEOUT_SECONDS = 5.0
_PROTOCOL_VERSION = 196608
_TLS_REQUEST = 80877103
_MAX_MESSAGE_BYTES = 1 << 16
_MAX_SCRAM_ITERATIONS = 10_000_000
_AUTH_OK, _AUTH_CLEARTEXT, _AUTH_MD5, _AUTH_SASL = 0, 3, 5, 10
_SELF_SIGNED, _UNKNOWN_AUTHORITY = 18, (19, 20)
"""OpenSSL's codes for a certificate that it does not trust."""
_ATTEMPTS_BY_MODE = {"allow": ("disable", "require"), "prefer": ("prefer", "disable")}
"""The driver tries with and without TLS if pg_hba.conf allows only one. A pooler's denial gets no second attempt."""
_NO_RULE_SQLSTATE = "28000"
_DRIVER_SETTINGS = {"client_encoding": "UTF8", "DateStyle": "ISO"}
"""Each JDBC driver begins a session with these. It adds the JVM's time zone, which a trial cannot know."""
_TRANSIENT_SQLSTATES = ("53", "57")
"""The classes of SQLSTATE for a server that is full, or does not serve just now."""


class LoginParameters(NamedTuple):
    """The credentials, database and TLS settings for a login to PostgreSQL, as the service's driver has them."""

    user: str
    password: str
    database: str
    sslmode: str
    ca_path: str | None
    application: str = APPLICATION_NAME
    session_settings: Mapping[str, object] = {}


class QueryAnswer(NamedTuple):
    """The first ``row`` of a query, and whether the server has asked for SCRAM at the login."""

    row: list[str]
    uses_scram: bool


class LoginDenied(Exception):
    """PostgreSQL, or a pooler before it, has rejected the login. The text is the server's own message."""


class _NoRuleAdmits(LoginDenied):
    """The server's rules do not admit the login by this kind of connection."""


class PasswordRejected(LoginDenied):
    """The server has rejected the password itself. Further attempts with it could lock the account."""


class LoginInconclusive(Exception):
    """A login attempt has shown neither that the credentials work nor that they are rejected. The text says why."""


class NoConnection(LoginInconclusive):
    """The server cannot be reached, or not with the TLS that is asked for. PostgreSQL's own driver would fail too."""


def query_first_row(host: str, address: str, port: int, login: LoginParameters, query: str) -> QueryAnswer:
    """Log in to PostgreSQL at ``address``, one of those of ``host``, and return the first row of ``query``.

    Raises LoginDenied or LoginInconclusive.
    """
    first, second = _ATTEMPTS_BY_MODE.get(login.sslmode, (login.sslmode, None))
    try:
        return _connect_and_query(host, address, port, login._replace(sslmode=first), query)
    except _NoRuleAdmits as denied:
        if not second:
            raise
        try:
            return _connect_and_query(host, address, port, login._replace(sslmode=second), query)
        except PasswordRejected:
            raise
        except (LoginDenied, LoginInconclusive):
            raise denied from None


def _connect_and_query(host: str, address: str, port: int, login: LoginParameters, query: str) -> QueryAnswer:
    try:
        with _open_wire(host, address, port, login) as wire:
            session = _WireSession(wire)
            method = session.log_in(login)
            return QueryAnswer(session.fetch_first_row(query), uses_scram=method == _AUTH_SASL)
    except OSError as error:
        raise LoginInconclusive(error.strerror or str(error)) from None
    except (ValueError, KeyError, struct.error):
        raise LoginInconclusive("the server does not speak PostgreSQL's protocol") from None


def _open_wire(host: str, address: str, port: int, login: LoginParameters) -> socket.socket:
    """Return a connection, with TLS negotiated and verified as the service's sslmode demands."""
    with _connect(address, port) as plain:
        if login.sslmode == "disable" or not request_tls(plain):
            if login.sslmode in ("disable", "prefer"):
                return plain.dup()  # which outlives this block, as a socket with TLS does
            raise NoConnection(f"the server offers no TLS, but sslmode is {login.sslmode}")
        trust = ServerTrust(login.sslmode, login.ca_path)
        try:
            return trust.shake_hands(plain, host)
        except ssl.SSLCertVerificationError as error:
            # Java matches names by other rules, and has other authorities by default.
            is_sure = login.ca_path and error.verify_code in (*OUT_OF_DATE_CODES, _SELF_SIGNED, *_UNKNOWN_AUTHORITY)
            # A self-signed certificate that was renewed with its old key is, to Java, issued by the old one.
            if is_sure and error.verify_code == _SELF_SIGNED:
                is_sure = not trust.has_key_of(_fetch_certificate(host, address, port))
            raise (NoConnection if is_sure else LoginInconclusive)(error.strerror) from None


def _connect(address: str, port: int) -> socket.socket:
    try:
        return socket.create_connection((address, port), _TIMEOUT_SECONDS)
    except OSError as error:
        raise NoConnection(error.strerror or str(error)) from None


def request_tls(wire: socket.socket) -> bool:
    """Ask PostgreSQL for TLS on a new connection, and return whether it agrees."""
    wire.sendall(struct.pack("!II", 8, _TLS_REQUEST))
    return wire.recv(1) == b"S"


def _fetch_certificate(host: str, address: str, port: int) -> bytes:
    with _connect(address, port) as plain:
        request_tls(plain)
        with ServerTrust("require", None).shake_hands(plain, host) as wire:
            return wire.getpeercert(binary_form=True) or b""


class _WireSession:
    """A connection that speaks PostgreSQL's wire protocol."""

    def __init__(self, wire: socket.socket):
        self._wire = wire

    def log_in(self, login: LoginParameters) -> int:
        """Log in, and return the method of authentication that the server has asked for."""
        own = {"user": login.user, "database": login.database, "application_name": login.application}
        settings = {**login.session_settings, **_DRIVER_SETTINGS, **own}
        pairs = "".join(f"{name}\0{value}\0" for name, value in settings.items())
        self._send_message(b"", struct.pack("!I", _PROTOCOL_VERSION) + pairs.encode() + b"\0")
        method, payload = self._read_auth_request()
        if method != _AUTH_OK:
            try:
                self._authenticate(login, method, payload)
            except LoginDenied as denied:
                raise PasswordRejected(str(denied)) from None
        self._wait_for_message(b"Z")
        return method

    def _authenticate(self, login: LoginParameters, method: int, payload: bytes) -> None:
        if method == _AUTH_CLEARTEXT:
            self._send_message(b"p", login.password.encode() + b"\0")
        elif method == _AUTH_MD5:
            stored = hashlib.md5((login.password + login.user).encode()).hexdigest()
            self._send_message(b"p", b"md5" + hashlib.md5(stored.encode() + payload).hexdigest().encode() + b"\0")
        elif method == _AUTH_SASL and b"SCRAM-SHA-256" in payload.split(b"\0"):
            self._authenticate_by_scram(login.password)
        else:
            raise LoginInconclusive("the server requires an authentication method other than a password")
        self._read_auth_request()

    def _authenticate_by_scram(self, password: str) -> None:
        first = b"n=,r=" + base64.b64encode(os.urandom(18))
        self._send_message(b"p", b"SCRAM-SHA-256\0" + struct.pack("!I", len(first) + 3) + b"n,," + first)
        _method, challenge = self._read_auth_request()
        fields = {part[:1]: part[2:] for part in challenge.split(b",")}
        if int(fields[b"i"]) > _MAX_SCRAM_ITERATIONS:
            raise ValueError(fields[b"i"])
        salted = hashlib.pbkdf2_hmac(
            "sha256", _apply_saslprep(password), base64.b64decode(fields[b"s"]), int(fields[b"i"])
        )
        key = hmac.digest(salted, b"Client Key", "sha256")
        final = b"c=biws,r=" + fields[b"r"]
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, challenge, final)), "sha256")
        self._send_message(b"p", final + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))))

    def fetch_first_row(self, query: str) -> list[str]:
        """Run ``query``, return its first row as text, and end the session. No value of the row may be NULL."""
        self._send_message(b"Q", query.encode() + b"\0")
        rest, values = self._wait_for_message(b"D")[2:], []
        while rest:
            end = 4 + struct.unpack("!I", rest[:4])[0]
            values.append(rest[4:end].decode(errors="replace"))
            rest = rest[end:]
        self._wait_for_message(b"Z")
        self._send_message(b"X", b"")
        return values

    def _read_auth_request(self) -> tuple[int, bytes]:
        body = self._wait_for_message(b"R")
        return struct.unpack("!I", body[:4])[0], body[4:]

    def _wait_for_message(self, wanted: bytes) -> bytes:
        """Return the body of PostgreSQL's next message of the type ``wanted``; raise if the server reports an error."""
        while True:
            kind, length = struct.unpack("!cI", self._read_exactly(5))
            if not 4 <= length <= _MAX_MESSAGE_BYTES:
                raise ValueError(length)
            body = self._read_exactly(length - 4)
            if kind == b"E":
                raise _parse_error_response(body)
            if kind == wanted:
                return body

    def _read_exactly(self, count: int) -> bytes:
        found = b""
        while len(found) < count:
            part = self._wire.recv(count - len(found))
            if not part:
                raise LoginInconclusive("the server closed the connection")
            found += part
        return found

    def _send_message(self, kind: bytes, body: bytes) -> None:
        self._wire.sendall(kind + struct.pack("!I", len(body) + 4) + body)


def _parse_error_response(body: bytes) -> Exception:
    fields = {part[:1]: part[1:] for part in body.decode(errors="replace").split("\0")}
    state = fields.get("C", "")
    text = fields.get("M") or f"the server has sent an error without a message (SQLSTATE {state or 'not given'})"
    # PgBouncer has one SQLSTATE for everything.
    is_transient = state.startswith(_TRANSIENT_SQLSTATES) or "no more connections allowed" in text
    if is_transient or fields.get("V") == "ERROR":
        return LoginInconclusive(text)
    return _NoRuleAdmits(text) if state == _NO_RULE_SQLSTATE else LoginDenied(text)


def _apply_saslprep(password: str) -> bytes:
    """Return the password as SASLprep maps and normalises it (RFC 4013)."""
    kept = (" " if stringprep.in_table_c12(char) else char for char in password if not stringprep.in_table_b1(char))
    return unicodedata.normalize("NFKC", "".join(kept)).encode()
