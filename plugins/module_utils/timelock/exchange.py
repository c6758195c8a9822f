# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends one HTTP request with ``requests``, over a connection of its own, within a deadline.

It is sent by an adapter and not by a Session. So no proxy, .netrc or CA bundle of the environment is read, no redirect
is followed, and nothing is sent twice.
"""

from __future__ import annotations

import errno
import socket
import ssl
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from http.client import HTTPException
from typing import Any

from ..refusal import Refusal
from ..route import get_current_route
from .servers import Server

try:
    import requests
    import urllib3
    from requests.adapters import HTTPAdapter
except ImportError:
    # The adapter needs a base class, so that this file loads and require_requests_library can name what is missing.
    HTTPAdapter = object  # type: ignore[assignment,misc]

_CONNECT_SECONDS = 2.0
_CONNECT_TIME_FRACTION = 0.4
"""The fraction of a request's time that connecting may take, if above the fixed limit: a cold JVM is slow at TLS."""
_MAX_BODY_BYTES = 4 * 1024 * 1024


@dataclass(frozen=True)
class HttpReply:
    """An HTTP response: its status, headers and body, and whether the body has provably arrived in full.

    That matters, since half a number looks like a number.
    """

    status: int
    headers: Mapping[str, str]
    body: bytes
    is_complete: bool


def require_requests_library() -> None:
    """Raise Refusal ``controller-requirements`` unless a recent enough ``requests`` library is installed."""
    if HTTPAdapter is object:
        fault = "is missing"
    # An older one would bypass _ConnectedSocketAdapter, and connect by itself.
    elif not hasattr(HTTPAdapter, "get_connection_with_tls_context") or not hasattr(urllib3.HTTPResponse, "read1"):
        fault = f"is too old ({vars(requests)['__version__']}, with urllib3 {vars(urllib3)['__version__']})"
    else:
        return
    raise Refusal(
        "controller-requirements",
        f"The Python library requests {fault} on {socket.gethostname()}, so that host cannot query TimeLock.",
        f"Run there: {sys.executable} -m pip install --upgrade requests urllib3.",
    )


def send_http_request(
    server: Server,
    context: ssl.SSLContext | None,
    method: str,
    path: str,
    headers: Mapping[str, str],
    content: bytes,
    seconds_left: Callable[[], float],
) -> HttpReply:
    """Send one HTTP request for ``path``, below the base URL of ``server``, and return the reply.

    Raises OSError (ssl.SSLError is one) or HTTPException: the cause itself, and not what ``requests`` wraps it in.
    """

    def get_timeout() -> float:
        return max(seconds_left(), 0.001)

    connect_seconds = max(min(_CONNECT_SECONDS, get_timeout()), _CONNECT_TIME_FRACTION * get_timeout())
    with _open_socket(server, context, connect_seconds) as connected:
        try:
            request = requests.Request(method, server.url + path, dict(headers), data=content).prepare()
            with _ConnectedSocketAdapter(server, connected).send(
                request, stream=True, timeout=get_timeout()
            ) as response:
                raw, body = response.raw, b""
                raw.enforce_content_length = False
                # Response.content would wait for as long as bytes keep coming.
                while not raw.isclosed() and len(body) <= _MAX_BODY_BYTES:
                    connected.settimeout(get_timeout())
                    body += raw.read1(65536)
                chunked = response.headers.get("Transfer-Encoding", "").lower() == "chunked"
                is_complete = raw.isclosed() if chunked else raw.length_remaining == 0
                return HttpReply(response.status_code, response.headers, body, is_complete)
        except (requests.RequestException, urllib3.exceptions.HTTPError) as error:
            raise _unwrap_error(error) from None


def _open_socket(server: Server, context: ssl.SSLContext | None, seconds: float) -> socket.socket:
    """Open a TCP connection to ``server``, through any tunnel in use. With https, verify its certificate and name.

    ``requests`` would add its own CAs to ``context``, and change it while other threads use it.
    """
    try:
        connected = socket.create_connection(get_current_route().get_connect_address(server.host, server.port), seconds)
    except socket.timeout:
        if seconds < _CONNECT_SECONDS:
            raise
        # The kernel accepts connections for the slowest server, so they get lost on the way.
        raise OSError(errno.EHOSTUNREACH, f"no connection within {seconds:.0f} s") from None
    if server.scheme != "https":
        return connected
    return (context or ssl.create_default_context()).wrap_socket(connected, server_hostname=server.host)


class _ConnectedSocketAdapter(HTTPAdapter):
    """An adapter for ``requests`` that sends over a socket that is already connected to ``server``."""

    def __init__(self, server: Server, connected: socket.socket) -> None:
        super().__init__()
        self._server, self._connected = server, connected

    def get_connection_with_tls_context(self, *args: Any, **kwargs: Any) -> urllib3.HTTPConnectionPool:
        pool = urllib3.HTTPConnectionPool(self._server.host, self._server.port)
        # urllib3 only calls this, though it declares a class.
        pool.ConnectionCls = self._wrap_connected_socket  # type: ignore[assignment]
        return pool

    def cert_verify(self, *args: Any, **kwargs: Any) -> None:
        """Do nothing, since the certificate was checked in the socket's own TLS handshake."""

    def _wrap_connected_socket(self, **options: Any) -> urllib3.connection.HTTPConnection:
        connection = urllib3.connection.HTTPConnection(**options)
        connection.sock = self._connected
        connection.auto_open = 0
        return connection


def _unwrap_error(error: BaseException) -> BaseException:
    """Return the standard exception that an ``error`` of requests or urllib3 wraps, or else an HTTPException."""
    if not isinstance(error, (requests.RequestException, urllib3.exceptions.HTTPError)):
        return error
    wrapped = (getattr(error, "reason", None), *error.args, error.__cause__)
    inner = next((candidate for candidate in wrapped if isinstance(candidate, BaseException)), None)
    return HTTPException() if inner is None else _unwrap_error(inner)
