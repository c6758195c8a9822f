# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a service answers on its own node."""

from __future__ import annotations

import base64
import http.client
import re
import socket
import ssl
import time
from typing import NamedTuple
from urllib.parse import SplitResult, unquote, urljoin, urlsplit, urlunsplit

from ...snapshot import HealthCheckResult

LOOPBACK = ("localhost", "127.0.0.1", "::1")
_NO_URL = "atlasdb_health_url is not a valid URL, or a header is not valid"
_MOVED = (301, 302, 303, 307, 308)
_MOST_REDIRECTS = 5
_LOGIN_PAGE = re.compile(r"log-?[io]n|sign[-_]?in|\b(sso|saml2?|o?auth2?|authorize)\b", re.IGNORECASE)
_REFUSED = (401, 403)
_PAUSE_SECONDS = 30
_PARTIAL_CHAIN = 0x80000
"""OpenSSL's flag by which an intermediate authority will do. Python names it from 3.10 on."""


class _HealthResponse(NamedTuple):
    status: int
    location: str
    body: bytes


class Health:
    """Asks the health URL. Certificates are checked only against ``ca_path``: they seldom list the node's own name.

    Proxies are ignored. ``headers`` and ``login`` are secret, and go to the URL's host alone. A login in the URL itself
    is sent if the service asks for one. Each answer is waited for ``timeout`` seconds.
    """

    def __init__(
        self, url: str, ca_path: str = "", headers: dict[str, str] | None = None, login: str = "", timeout: float = 5
    ):
        self._url, self._ca_path, self._timeout = url, ca_path, timeout
        self._headers = {**(headers or {}), **(_basic(login) if login else {})}
        self._refused_at: list[float] = []
        self._refusal: HealthCheckResult = {}

    def _may_send_login(self, is_last: bool, was_accepted: bool) -> bool:
        """Return whether to ask again. A third refusal of a wrong password would lock many an account.

        A service that starts may refuse a good login, so one attempt is saved for the end of the wait. Only a login
        that is known to be right gets another one before that.
        """
        refusals = len(self._refused_at)
        if not refusals or is_last:
            return refusals < 2 + was_accepted
        return was_accepted and refusals == 1 and time.monotonic() >= self._refused_at[0] + _PAUSE_SECONDS

    def ask(self, is_last: bool = False, was_accepted: bool = False) -> HealthCheckResult:
        """``ok``, only with status 200; a ``detail`` without any login or query; the ``status``, if one was given.

        ``is_last``: the caller gives up after this answer. ``was_accepted``: the service has accepted the login before.
        """
        if not self._may_send_login(is_last, was_accepted):
            return self._refusal
        try:
            parts = urlsplit(self._url)
            if not parts.hostname:
                return {"ok": False, "detail": _NO_URL}
            headers = self._headers
            status, said = self._follow(parts, headers)
            if status == 401 and parts.username and not headers:
                headers = _basic(unquote(parts.netloc.rpartition("@")[0]))
                status, said = self._follow(parts, headers)
        except (ValueError, http.client.InvalidURL):  # the error message would quote the invalid part
            return {"ok": False, "detail": _NO_URL}
        except socket.timeout:
            said = f"no answer within {self._timeout:g} s (atlasdb_health_timeout)"
            return {"ok": False, "detail": f"{_shown(parts)}: {said}", "timeout": self._timeout}
        if status in _REFUSED:
            said += ": it refuses the login" if headers else ": it may want a login"
        answer: HealthCheckResult = {"ok": status == 200, "detail": f"{_shown(parts)}: {said}"}
        if status:
            answer["status"] = status
        if status in _REFUSED and headers:
            answer["login_refused"] = True
            self._refusal = answer
            self._refused_at.append(time.monotonic())
        return answer

    def _follow(self, parts: SplitResult, headers: dict[str, str]) -> tuple[int | None, str]:
        """The last status, None without one, and the words for it."""
        way = ""
        for _redirect in range(_MOST_REDIRECTS + 1):
            try:
                answer = _get(parts, headers, self._ca_path, 0, self._timeout)
            except (http.client.InvalidURL, socket.timeout):
                raise
            except (OSError, http.client.HTTPException) as error:
                return None, way + (str(error) or type(error).__name__)
            said = f"status {answer.status}"
            if answer.status not in _MOVED or not answer.location:
                return answer.status, way + said
            target = urlsplit(urljoin(parts.geturl(), answer.location))
            way = f"{said} to {_shown(target)}"
            if why_not := _why_not_followed(parts, target, bool(headers)):
                return answer.status, f"{way}, which {why_not}"
            parts, way = target, f"{way}, then "
        return answer.status, f"{said}, more than {_MOST_REDIRECTS} times"


def _why_not_followed(source: SplitResult, target: SplitResult, has_secrets: bool) -> str:
    if target.hostname != source.hostname or target.scheme not in ("http", "https"):
        return "is on another host"
    if _LOGIN_PAGE.search(target.path) and not _LOGIN_PAGE.search(source.path):
        return "is a login page"  # its 200 would say nothing about the service
    is_weaker = (source.scheme, target.scheme) == ("https", "http")
    return "would get the login without TLS" if has_secrets and is_weaker else ""


def _basic(login: str) -> dict[str, str]:
    return {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"}


def _shown(parts: SplitResult) -> str:
    """Java puts a session's id after a semicolon."""
    return urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], parts.path.partition(";")[0], "", ""))


def leads(local_server: str, timeout: float) -> bool:
    """Whether the node with this ``localServer`` in its leader block says that it leads. No answer counts as no."""
    try:
        parts = urlsplit(f"{local_server.rstrip('/')}/leader/ping")
        return bool(parts.hostname) and _get(parts, {}, "", len(b"true"), timeout) == (200, "", b"true")
    except (ValueError, OSError, http.client.HTTPException):
        return False


def port_of(parts: SplitResult) -> int:
    """Raises ValueError for a port that is none."""
    return parts.port or (443 if parts.scheme == "https" else 80)


def _get(parts: SplitResult, headers: dict[str, str], ca_path: str, length: int, timeout: float) -> _HealthResponse:
    """The answer, with the first ``length`` bytes of its body."""
    # Without a port, the client would take the end of an IPv6 address for one.
    host, port = parts.hostname or "", port_of(parts)
    connection = http.client.HTTPConnection(host, port, timeout=timeout)
    if parts.scheme == "https":
        connection = http.client.HTTPSConnection(host, port, timeout=timeout, context=_context(host, ca_path))
    try:
        path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
        connection.request("GET", path, headers={name: value.encode() for name, value in headers.items()})
        response = connection.getresponse()
        return _HealthResponse(response.status, response.getheader("Location", ""), response.read(length))
    finally:
        connection.close()


def _context(host: str, ca_path: str) -> ssl.SSLContext:
    """The host's own authorities are not loaded, which would take longer than all the rest."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = bool(ca_path) and host not in LOOPBACK
    if not ca_path:
        context.verify_mode = ssl.CERT_NONE
        return context
    context.verify_flags |= _PARTIAL_CHAIN
    try:
        context.load_verify_locations(ca_path)
    except OSError as error:
        raise OSError(f"the CA certificate {ca_path} cannot be read: {error.strerror}") from error
    return context
