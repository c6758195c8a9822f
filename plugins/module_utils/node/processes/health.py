# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a service answers on its own node."""

from __future__ import annotations

import http.client
import ssl
from urllib.parse import SplitResult, urlsplit, urlunsplit

_TIMEOUT_SECONDS = 5
_NO_URL = "atlasdb_health_url is no URL"


def health(url: str) -> dict | None:
    """``{"ok", "detail"}`` of one GET, which is ok only with status 200; None without ``url``.

    Proxies and redirects are ignored: a login page is not the service. Certificates are not checked: nothing is sent,
    and they seldom list the name that the node uses for itself. The detail omits the URL's login and query, which may
    be secret.
    """
    if not url:
        return None
    try:
        parts = urlsplit(url)
        if not parts.hostname:
            return {"ok": False, "detail": _NO_URL}
        ok, said = _ask(parts)
    except (ValueError, http.client.InvalidURL):  # the error message would quote the invalid part
        return {"ok": False, "detail": _NO_URL}
    shown = urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], parts.path, "", ""))
    return {"ok": ok, "detail": f"{shown}: {said}"}


def leads(local_server: str) -> bool:
    """Whether the node with this ``localServer`` in its leader block says that it leads. No answer counts as no."""
    try:
        parts = urlsplit(f"{local_server.rstrip('/')}/leader/ping")
        return bool(parts.hostname) and _get(parts, len(b"true")) == (200, b"true")
    except (ValueError, OSError, http.client.HTTPException):
        return False


def _ask(parts: SplitResult) -> tuple[bool, str]:
    try:
        status, _body = _get(parts, 0)
    except http.client.InvalidURL:
        raise
    except (OSError, http.client.HTTPException) as error:
        return False, str(error) or type(error).__name__
    return status == 200, f"status {status}"


def _get(parts: SplitResult, length: int) -> tuple[int, bytes]:
    """The status, and the first ``length`` bytes of the body."""
    if parts.scheme == "https":
        # The host's CA certificates are not loaded: they are unused, and loading takes longer than all the rest.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        connection = http.client.HTTPSConnection(parts.hostname, parts.port, timeout=_TIMEOUT_SECONDS, context=context)
    else:
        connection = http.client.HTTPConnection(parts.hostname, parts.port, timeout=_TIMEOUT_SECONDS)
    try:
        connection.request("GET", (parts.path or "/") + (f"?{parts.query}" if parts.query else ""))
        response = connection.getresponse()
        return response.status, response.read(length)
    finally:
        connection.close()
