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
_SECONDS = 5.0
_PROTOCOL = 196608
_TLS_REQUEST = 80877103
_LONGEST_MESSAGE = 1 << 16
_MOST_ITERATIONS = 10_000_000
_OK, _CLEAR, _MD5, _SASL = 0, 3, 5, 10
_PASSING = ("53", "57")
"""The classes of SQLSTATE for a server that is full, or does not serve just now."""


class Login(NamedTuple):
    """``sslmode`` and ``ca_path`` are as the service's driver has them."""

    user: str
    password: str
    database: str
    sslmode: str
    ca_path: str | None


class Denied(Exception):
    """The server, or a pooler before it, has turned the login down. The text is its own."""


class Untried(Exception):
    """Nothing was learnt about the login. The text says why."""


def first_row(host: str, address: str, port: int, login: Login, query: str) -> list[str]:
    """The first row of ``query``, from ``address``, which is one of ``host``. Raises Denied or Untried."""
    try:
        return _row(host, address, port, login, query)
    except Denied as denied:
        if login.sslmode not in ("allow", "prefer"):
            raise
        # The driver tries both, since pg_hba.conf may allow only one.
        try:
            return _row(host, address, port, login._replace(sslmode="disable"), query)
        except (Denied, Untried):
            raise denied from None


def _row(host: str, address: str, port: int, login: Login, query: str) -> list[str]:
    try:
        with socket.create_connection((address, port), _SECONDS) as plain, _secured(plain, host, login) as wire:
            session = _Session(wire)
            session.log_in(login)
            return session.first_row(query)
    except OSError as error:
        raise Untried(error.strerror or str(error)) from None
    except (ValueError, KeyError, struct.error):
        raise Untried("it does not answer as PostgreSQL does") from None


def _secured(wire: socket.socket, host: str, login: Login) -> socket.socket:
    """The connection, as encrypted and as verified as the service's own."""
    if login.sslmode == "disable":
        return wire
    wire.sendall(struct.pack("!II", 8, _TLS_REQUEST))
    if wire.recv(1) != b"S":
        if login.sslmode in ("allow", "prefer"):
            return wire
        raise Untried(f"it offers no TLS, and sslmode is {login.sslmode}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = login.sslmode == "verify-full"
    if not login.sslmode.startswith("verify"):
        context.verify_mode = ssl.CERT_NONE
    elif login.ca_path:
        context.load_verify_locations(login.ca_path)
    else:
        context.load_default_certs()
    return context.wrap_socket(wire, server_hostname=host)


class _Session:
    def __init__(self, wire: socket.socket):
        self._wire = wire

    def log_in(self, login: Login) -> None:
        settings = ("user", login.user, "database", login.database, "application_name", APPLICATION_NAME, "")
        self._send(b"", struct.pack("!I", _PROTOCOL) + b"".join(one.encode() + b"\0" for one in settings))
        method, more = self._challenge()
        if method == _CLEAR:
            self._send(b"p", login.password.encode() + b"\0")
        elif method == _MD5:
            stored = hashlib.md5((login.password + login.user).encode()).hexdigest()
            self._send(b"p", b"md5" + hashlib.md5(stored.encode() + more).hexdigest().encode() + b"\0")
        elif method == _SASL and b"SCRAM-SHA-256" in more.split(b"\0"):
            self._scram(login.password)
        elif method != _OK:
            raise Untried("it asks for another proof than a password")
        self._await(b"Z")

    def _scram(self, password: str) -> None:
        first = b"n=,r=" + base64.b64encode(os.urandom(18))
        self._send(b"p", b"SCRAM-SHA-256\0" + struct.pack("!I", len(first) + 3) + b"n,," + first)
        _method, challenge = self._challenge()
        said = {part[:1]: part[2:] for part in challenge.split(b",")}
        if int(said[b"i"]) > _MOST_ITERATIONS:
            raise ValueError(said[b"i"])
        salted = hashlib.pbkdf2_hmac("sha256", _prepared(password), base64.b64decode(said[b"s"]), int(said[b"i"]))
        key = hmac.digest(salted, b"Client Key", "sha256")
        final = b"c=biws,r=" + said[b"r"]
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, challenge, final)), "sha256")
        self._send(b"p", final + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))))

    def first_row(self, query: str) -> list[str]:
        """No value of the row may be NULL."""
        self._send(b"Q", query.encode() + b"\0")
        rest, values = self._await(b"D")[2:], []
        while rest:
            end = 4 + struct.unpack("!I", rest[:4])[0]
            values.append(rest[4:end].decode(errors="replace"))
            rest = rest[end:]
        self._await(b"Z")
        self._send(b"X", b"")
        return values

    def _challenge(self) -> tuple[int, bytes]:
        body = self._await(b"R")
        return struct.unpack("!I", body[:4])[0], body[4:]

    def _await(self, wanted: bytes) -> bytes:
        """The body of the next message of that kind."""
        while True:
            kind, length = struct.unpack("!cI", self._read(5))
            if not 4 <= length <= _LONGEST_MESSAGE:
                raise ValueError(length)
            body = self._read(length - 4)
            if kind == b"E":
                raise _error(body)
            if kind == wanted:
                return body

    def _read(self, count: int) -> bytes:
        found = b""
        while len(found) < count:
            part = self._wire.recv(count - len(found))
            if not part:
                raise Untried("it has closed the connection")
            found += part
        return found

    def _send(self, kind: bytes, body: bytes) -> None:
        self._wire.sendall(kind + struct.pack("!I", len(body) + 4) + body)


def _error(body: bytes) -> Exception:
    fields = {part[:1]: part[1:] for part in body.decode(errors="replace").split("\0")}
    state, text = fields.get("C", ""), fields.get("M", "no reason given")
    # PgBouncer has one SQLSTATE for everything.
    passing = state.startswith(_PASSING) or "no more connections allowed" in text
    return Untried(text) if passing or fields.get("V") == "ERROR" else Denied(text)


def _prepared(password: str) -> bytes:
    """The password as SASLprep maps and normalises it (RFC 4013)."""
    kept = (" " if stringprep.in_table_c12(one) else one for one in password if not stringprep.in_table_b1(one))
    return unicodedata.normalize("NFKC", "".join(kept)).encode()
