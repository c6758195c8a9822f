# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One HTTP request by ``requests``, over a connection of its own, within a deadline.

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
from ..route import current_route
from .servers import Server

try:
    import requests
    import urllib3
    from requests.adapters import HTTPAdapter
except ImportError:
    # _Over needs a base class, so that this file loads and require_requests can name what is missing.
    HTTPAdapter = object  # type: ignore[assignment,misc]

_CONNECT_SECONDS = 2.0
_CONNECT_SHARE = 0.4
"""The part of a request's time that connecting may take, if that is longer. A cold JVM is slow at its handshakes."""
_LARGEST_BODY = 4 * 1024 * 1024


@dataclass(frozen=True)
class Reply:
    """An HTTP response. ``is_whole`` says that its body has provably ended: half a number looks like a number."""

    status: int
    headers: Mapping[str, str]
    body: bytes
    is_whole: bool


def require_requests() -> None:
    """Raise Refusal ``controller-requirements`` unless this Python has a ``requests`` that can be used."""
    if HTTPAdapter is object:
        fault = "is missing"
    # An older one would go past _Over, and connect by itself.
    elif not hasattr(HTTPAdapter, "get_connection_with_tls_context") or not hasattr(urllib3.HTTPResponse, "read1"):
        fault = f"is too old ({vars(requests)['__version__']}, with urllib3 {vars(urllib3)['__version__']})"
    else:
        return
    raise Refusal(
        "controller-requirements",
        f"The Python library requests {fault} on {socket.gethostname()}, so TimeLock cannot be asked from there.",
        f"Run there: {sys.executable} -m pip install --upgrade requests urllib3.",
    )


def exchange(
    server: Server,
    context: ssl.SSLContext | None,
    method: str,
    path: str,
    headers: Mapping[str, str],
    seconds_left: Callable[[], float],
) -> Reply:
    """The reply of ``server`` to a request for ``path``, which is below its base.

    Raises OSError (ssl.SSLError is one) or HTTPException: the cause itself, and not what ``requests`` wraps it in.
    """

    def timeout() -> float:
        return max(seconds_left(), 0.001)

    to_connect = max(min(_CONNECT_SECONDS, timeout()), _CONNECT_SHARE * timeout())
    with _connect(server, context, to_connect) as connected:
        try:
            request = requests.Request(method, server.url + path, dict(headers)).prepare()
            with _Over(server, connected).send(request, stream=True, timeout=timeout()) as response:
                raw, body = response.raw, b""
                raw.enforce_content_length = False
                # Response.content would wait for as long as bytes keep coming.
                while not raw.isclosed() and len(body) <= _LARGEST_BODY:
                    connected.settimeout(timeout())
                    body += raw.read1(65536)
                chunked = response.headers.get("Transfer-Encoding", "").lower() == "chunked"
                is_whole = raw.isclosed() if chunked else raw.length_remaining == 0
                return Reply(response.status_code, response.headers, body, is_whole)
        except (requests.RequestException, urllib3.exceptions.HTTPError) as error:
            raise _cause(error) from None


def _connect(server: Server, context: ssl.SSLContext | None, seconds: float) -> socket.socket:
    """A connection by the route that is taken. The certificate is checked against the server's own name on any route.

    ``requests`` would add its own CAs to ``context``, and change it while other threads use it.
    """
    try:
        connected = socket.create_connection(current_route().end_of(server.host, server.port), seconds)
    except socket.timeout:
        if seconds < _CONNECT_SECONDS:
            raise
        # The kernel accepts connections for the slowest server, so they get lost on the way.
        raise OSError(errno.EHOSTUNREACH, f"no connection within {seconds:.0f} s") from None
    if server.scheme != "https":
        return connected
    return (context or ssl.create_default_context()).wrap_socket(connected, server_hostname=server.host)


class _Over(HTTPAdapter):
    """Sends a request to ``server`` over the socket ``connected``."""

    def __init__(self, server: Server, connected: socket.socket) -> None:
        super().__init__()
        self._server, self._connected = server, connected

    def get_connection_with_tls_context(self, *args: Any, **kwargs: Any) -> urllib3.HTTPConnectionPool:
        pool = urllib3.HTTPConnectionPool(self._server.host, self._server.port)
        # urllib3 only calls this, though it declares a class.
        pool.ConnectionCls = self._connection  # type: ignore[assignment]
        return pool

    def cert_verify(self, *args: Any, **kwargs: Any) -> None:
        """The handshake is over."""

    def _connection(self, **options: Any) -> urllib3.connection.HTTPConnection:
        connection = urllib3.connection.HTTPConnection(**options)
        connection.sock = self._connected
        connection.auto_open = 0
        return connection


def _cause(error: BaseException) -> BaseException:
    """The error of Python's own that ``error`` wraps; an HTTPException if the libraries found the fault themselves."""
    if not isinstance(error, (requests.RequestException, urllib3.exceptions.HTTPError)):
        return error
    wrapped = (getattr(error, "reason", None), *error.args, error.__cause__)
    inner = next((one for one in wrapped if isinstance(one, BaseException)), None)
    return HTTPException() if inner is None else _cause(inner)
