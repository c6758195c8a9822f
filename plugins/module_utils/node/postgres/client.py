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
from typing import NamedTuple

APPLICATION_NAME = "atlasdb.timelock"
_TIMEOUT_SECONDS = 5.0
_PROTOCOL_VERSION = 196608
_TLS_REQUEST = 80877103
_MAX_MESSAGE_BYTES = 1 << 16
_MAX_SCRAM_ITERATIONS = 10_000_000
_AUTH_OK, _AUTH_CLEARTEXT, _AUTH_MD5, _AUTH_SASL = 0, 3, 5, 10
_OUT_OF_DATE, _UNKNOWN_AUTHORITY = (9, 10), (18, 19, 20)
"""OpenSSL's codes for a certificate that it does not accept."""
_VERIFY_PARTIAL_CHAIN = 0x80000
"""Makes OpenSSL trust an intermediate authority, as Java does. Python has a name for it only since 3.10."""
_ATTEMPTS_BY_MODE = {"allow": ("disable", "require"), "prefer": ("prefer", "disable")}
"""The driver tries with and without TLS, since pg_hba.conf may allow only one."""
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


class QueryAnswer(NamedTuple):
    """The first ``row`` of a query, and whether the server has asked for SCRAM at the login."""

    row: list[str]
    uses_scram: bool


class LoginDenied(Exception):
    """PostgreSQL, or a pooler before it, has rejected the login. The text is the server's own message."""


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
    except LoginDenied as denied:
        if not second or isinstance(denied, PasswordRejected):
            raise
        try:
            return _connect_and_query(host, address, port, login._replace(sslmode=second), query)
        except PasswordRejected:
            raise
        except (LoginDenied, LoginInconclusive):
            raise denied from None


def _connect_and_query(host: str, address: str, port: int, login: LoginParameters, query: str) -> QueryAnswer:
    try:
        plain = socket.create_connection((address, port), _TIMEOUT_SECONDS)
    except OSError as error:
        raise NoConnection(error.strerror or str(error)) from None
    try:
        with plain, _negotiate_tls(plain, host, login) as wire:
            session = _WireSession(wire)
            method = session.log_in(login)
            return QueryAnswer(session.fetch_first_row(query), uses_scram=method == _AUTH_SASL)
    except ssl.SSLCertVerificationError as error:
        # Java matches names by other rules, and has other authorities by default.
        is_sure = error.verify_code in _OUT_OF_DATE or (login.ca_path and error.verify_code in _UNKNOWN_AUTHORITY)
        raise (NoConnection if is_sure else LoginInconclusive)(error.strerror) from None
    except OSError as error:
        raise LoginInconclusive(error.strerror or str(error)) from None
    except (ValueError, KeyError, struct.error):
        raise LoginInconclusive("the server does not speak PostgreSQL's protocol") from None


def _negotiate_tls(wire: socket.socket, host: str, login: LoginParameters) -> socket.socket:
    """Return the connection, with TLS negotiated and verified as the service's sslmode demands."""
    if login.sslmode == "disable":
        return wire
    wire.sendall(struct.pack("!II", 8, _TLS_REQUEST))
    if wire.recv(1) != b"S":
        if login.sslmode == "prefer":
            return wire
        raise NoConnection(f"the server offers no TLS, but sslmode is {login.sslmode}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = login.sslmode == "verify-full"
    if not login.sslmode.startswith("verify"):
        context.verify_mode = ssl.CERT_NONE
    elif login.ca_path:
        context.verify_flags |= _VERIFY_PARTIAL_CHAIN
        context.load_verify_locations(login.ca_path)
    else:
        context.load_default_certs()
    return context.wrap_socket(wire, server_hostname=host)


class _WireSession:
    """A connection that speaks PostgreSQL's wire protocol."""

    def __init__(self, wire: socket.socket):
        self._wire = wire

    def log_in(self, login: LoginParameters) -> int:
        """Log in, and return the method of authentication that the server has asked for."""
        settings = ("user", login.user, "database", login.database, "application_name", login.application, "")
        self._send_message(
            b"", struct.pack("!I", _PROTOCOL_VERSION) + b"".join(setting.encode() + b"\0" for setting in settings)
        )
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
    return LoginInconclusive(text) if is_transient or fields.get("V") == "ERROR" else LoginDenied(text)


def _apply_saslprep(password: str) -> bytes:
    """Return the password as SASLprep maps and normalises it (RFC 4013)."""
    kept = (" " if stringprep.in_table_c12(char) else char for char in password if not stringprep.in_table_b1(char))
    return unicodedata.normalize("NFKC", "".join(kept)).encode()
