# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One request to one TimeLock server, and what its answer, or its silence, means."""

from __future__ import annotations

import http.client
import json
import os
import re
import ssl
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from email.utils import mktime_tz, parsedate_tz
from functools import lru_cache
from typing import Any

from ..bound import MAX_LONG
from ..refusal import Refusal
from ..tls.context import create_client_context
from .exchange import HttpReply, require_requests_library, send_http_request
from .servers import Server, parse_server

ANSWERED = "answered"
REDIRECTED = "redirected"
NOT_LEADING = "not leading"
FAILED = "failed"
NOT_TIMELOCK = "not TimeLock"
TLS = "TLS"
SILENT = "silent"

# TimeLock names the leader only if atlasdb-http-client is the second agent (ProtocolAwareness.java, 0.1175.0).
USER_AGENT = "atlasdb-timelock-ansible/1.0.0 atlasdb-http-client/2.0"

_INTEGER = re.compile(r"^-?(0|[1-9][0-9]{0,18})\Z")
_UUID = re.compile(r"^[0-9a-fA-F-]{36}\Z")
_ERROR_NAME = re.compile(r"^[A-Za-z.:]{1,80}\Z")
_MEDIA_TYPE = re.compile(r"^[a-z0-9.+-]{1,40}/[a-z0-9.+-]{1,40}\Z")


@dataclass(frozen=True)
class Request:
    """A request: ``path`` is below the server's base, ``success`` is the expected status, ``parse`` reads the body.

    ``parse`` takes the body's text and raises ValueError for one that TimeLock does not send.
    """

    method: str
    path: str
    success: int
    parse: Callable[[str], object]
    bearer: bool = False
    body: bytes = b""


@dataclass(frozen=True)
class Answer:
    """What ``server`` did with a request.

    ``kind`` is one of the constants above, ``words`` says it for a reader, ``value`` is what was asked for
    (ANSWERED), ``target`` the server that it points to (REDIRECTED), ``status`` the HTTP status or None.
    ``clock_ahead`` are the seconds by which its clock is ahead of this machine's, if the answer has a date.
    ``error`` is what ended a request that got no HTTP answer; None if the time ran out.
    """

    server: Server
    kind: str
    words: str
    value: Any = None
    target: Server | None = None
    status: int | None = None
    clock_ahead: int | None = None
    error: Exception | None = None


def parse_long(text: str) -> int:
    """The 64-bit integer that ``text`` spells; ValueError for a float, a string, a bool or more than 64 bits."""
    if not _INTEGER.match(text) or not -MAX_LONG - 1 <= int(text) <= MAX_LONG:
        raise ValueError("not a 64-bit integer")
    return int(text)


def parse_nothing(text: str) -> None:
    """Raise ValueError unless the body is empty."""
    if text:
        raise ValueError("not empty")


def parse_pong(text: str) -> str:
    """``pong``; ValueError for anything else."""
    if text != "pong":
        raise ValueError("no pong")
    return text


def parse_bool(text: str) -> bool:
    """JSON's true or false; ValueError for anything else."""
    if text not in ("true", "false"):
        raise ValueError("neither true nor false")
    return text == "true"


def parse_uuid(text: str) -> str:
    """A UUID; ValueError for anything else."""
    uuid = text.strip('"').lower()
    if not _UUID.match(uuid):
        raise ValueError("no UUID")
    return uuid


def parse_names(text: str) -> list[str]:
    """A JSON list of strings; ValueError for anything else."""
    names = _json(text)
    if not isinstance(names, list) or not all(isinstance(name, str) for name in names):
        raise ValueError("no list of names")
    return names


def parse_empty_map(text: str) -> None:
    """Raise ValueError unless ``text`` is an empty JSON object."""
    if _json(text) != {}:
        raise ValueError("no empty map")


def _json(text: str | bytes) -> Any:
    """The parsed JSON. Raises ValueError if it is invalid or nested too deeply."""
    try:
        return json.loads(text)
    except RecursionError:
        raise ValueError("nested too deeply") from None


def tls_context(
    ca_path: str | None, client_cert: str | None, client_key: str | None, validate_certs: bool
) -> ssl.SSLContext:
    """The TLS settings of all requests: the CAs of ``ca_path`` (a PEM file), and no others; without it the
    system's.

    Raises Refusal ``timelock-tls`` for files that are missing or cannot be used, among them a key under a
    passphrase: it would be asked for on the terminal of whoever runs Ansible.
    """
    do = (
        "Correct timelock_ca_path, timelock_client_cert or timelock_client_key. Each names a PEM file on the"
        " controller. A key needs its certificate, and must have no passphrase."
    )
    for option, path in (("ca_path", ca_path), ("client_cert", client_cert), ("client_key", client_key)):
        if path and not os.path.isfile(path):
            raise Refusal("timelock-tls", f"The file {path} ({option}) is missing where the task runs.", do)
    if client_key and not client_cert:
        raise Refusal("timelock-tls", f"client_key {client_key} is given without client_cert.", do)
    files = [path for path in (ca_path, client_cert, client_key) if path]
    try:
        return _context(ca_path, client_cert, client_key, validate_certs, tuple(map(os.path.getmtime, files)))
    except OSError as error:
        raise Refusal("timelock-tls", f"{', '.join(files)} cannot be used: {error.strerror or error}.", do) from error


@lru_cache(maxsize=1)
def _context(
    ca_path: str | None, client_cert: str | None, client_key: str | None, validate_certs: bool, _written: tuple
) -> ssl.SSLContext:
    """Made once for all clients of a task, unless a file is ``_written`` anew: the system's CAs are slow to load."""
    return create_client_context(ca_path, client_cert, client_key, validate_certs)


class Transport:
    """Sends requests, each over a connection of its own.

    Proxies, .netrc and certificate bundles of the environment are ignored: AtlasDB's nodes reach TimeLock
    directly, so an answer that came through a proxy of the controller's user would be no evidence of what
    they will find. Raises Refusal ``controller-requirements`` where the library ``requests`` is missing.
    """

    def __init__(self, context: ssl.SSLContext | None, request_timeout: float):
        require_requests_library()
        self._context = context
        self._request_timeout = request_timeout

    def ask(self, server: Server, request: Request, deadline: Deadline) -> Answer:
        """What ``server`` answers by ``deadline``, or within the time for one request where that ends sooner."""
        limit = deadline.cut(self._request_timeout)
        if not limit.left():
            return Answer(server, SILENT, "was not queried before the timeout")
        try:
            reply = self._exchange(server, request, limit)
        except (ssl.SSLEOFError, ssl.SSLZeroReturnError) as error:
            return Answer(server, SILENT, "closed the connection", error=error)
        except ssl.SSLError as error:
            reason = getattr(error, "verify_message", None) or error.reason or "handshake failed"
            return Answer(server, TLS, f"failed the TLS handshake ({reason})", error=error)
        except (OSError, http.client.IncompleteRead) as error:
            if isinstance(error, TimeoutError) or "timed out" in str(error):
                return Answer(server, SILENT, "did not answer in time")
            reason = getattr(error, "strerror", None) or type(error).__name__
            return Answer(server, SILENT, f"gave no answer ({reason})", error=error)
        except http.client.HTTPException as error:
            return Answer(server, NOT_TIMELOCK, f"does not speak HTTP ({type(error).__name__})", error=error)
        answer = _judge(server, request, reply.status, reply.headers, reply.body)
        return replace(answer, clock_ahead=_clock_ahead(reply.headers))

    def _exchange(self, server: Server, request: Request, limit: Deadline) -> HttpReply:
        headers = {"User-Agent": USER_AGENT, "Accept": "*/*"}
        if request.bearer:
            # TimeLock wants a token there, and does not look at it (ConjureTimelockResource.java, 0.1175.0).
            headers.update({"Authorization": "Bearer omitted", "Content-Type": "application/json"})
        reply = send_http_request(
            server, self._context, request.method, request.path, headers, request.body, limit.left
        )
        if reply.status == request.success and not reply.is_complete:
            raise http.client.IncompleteRead(reply.body)
        return reply


def _clock_ahead(headers: Mapping[str, str]) -> int | None:
    try:
        date = parsedate_tz(str(headers.get("Date", "")))
        return None if date is None else mktime_tz(date) - int(time.time())
    except (ValueError, OverflowError, IndexError):
        return None


def _judge(server: Server, request: Request, status: int, headers: Mapping[str, str], body: bytes) -> Answer:
    if status == request.success:
        try:
            value = request.parse(body.decode("utf-8").strip())
        except ValueError as error:
            words = f"answered {status} with a body that is not TimeLock's ({_body_words(error, headers)})"
            return Answer(server, NOT_TIMELOCK, words, status=status)
        return Answer(server, ANSWERED, f"answered {status}", value, status=status)
    if status == 308:
        return _judge_redirect(server, request, headers.get("Location", ""))
    if status in (429, 503):
        return Answer(server, NOT_LEADING, f"answered {status}", status=status)
    if status == 500:
        return Answer(server, FAILED, f"answered 500{_error_name(body)}", status=status)
    if status in (502, 504):
        return Answer(server, SILENT, f"is behind a proxy that answered {status}", status=status)
    words = f"answered {status}{_error_name(body)} ({_type(headers)})"
    return Answer(server, NOT_TIMELOCK, words, status=status)


def _judge_redirect(server: Server, request: Request, location: str) -> Answer:
    try:
        target = parse_server(location)
    except ValueError:
        return Answer(server, NOT_TIMELOCK, "answered 308 without naming another server", status=308)
    if target.path.endswith(request.path.partition("?")[0]):
        # TimeLock redirects to a server's base URL, whereas a proxy redirects to the full request path.
        return Answer(server, NOT_TIMELOCK, f"redirected (308) like a proxy, to {target.host}", status=308)
    return Answer(server, REDIRECTED, f"redirected to {target.url}", target=target, status=308)


def _body_words(error: ValueError, headers: Mapping[str, str]) -> str:
    words = "no UTF-8" if isinstance(error, UnicodeDecodeError) else None
    words = words or ("no JSON" if isinstance(error, json.JSONDecodeError) else str(error))
    return f"{words}, {_type(headers)}"


def _type(headers: Mapping[str, str]) -> str:
    if "Content-Type" not in headers:
        return "without a content type"
    found = headers["Content-Type"].partition(";")[0].strip().lower()
    return found if _MEDIA_TYPE.match(found) else "with an invalid content type"


def _error_name(body: bytes) -> str:
    """The errorName of a TimeLock error body, for a message, or "". The name contains nothing from the request."""
    try:
        name = _json(body)["errorName"]
    except (ValueError, TypeError, KeyError):
        return ""
    return f" {name}" if isinstance(name, str) and _ERROR_NAME.match(name) else ""


class Deadline:
    """The time by which an operation must end: ``seconds`` after the object is created."""

    def __init__(self, seconds: float):
        self._end = time.monotonic() + seconds

    def left(self) -> float:
        """Seconds that remain, 0.0 when there are none."""
        return max(0.0, self._end - time.monotonic())

    def cut(self, seconds: float) -> Deadline:
        """A deadline ``seconds`` from now, but not after this one."""
        return Deadline(min(seconds, self.left()))

    def pause(self, seconds: float) -> bool:
        """Sleep ``seconds``, or what remains where that is less; whether any time remains afterwards."""
        time.sleep(min(seconds, self.left()))
        return self.left() > 0
