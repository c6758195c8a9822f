# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What to do about servers that do not answer as TimeLock. One code has several causes, and each has its remedy."""

from __future__ import annotations

import errno
import socket
import ssl
from collections import Counter

from ..findings import CLOSED_PORT
from ..refusal import CODES
from ..tls.context import NO_AUTHORITY
from . import transport
from .transport import Answer

TIMEOUT = "timelock_timeout"
"""The variable that the remedies name for a longer wait."""

SLOW = (
    f"Raise {TIMEOUT}: a TimeLock that has just started can take more than 30 s for its"
    " first namespace. If it stays silent, look at its servers' logs and load."
)
NOT_LISTENING = "Nothing listens there. Start TimeLock on those servers, or correct their port in the server list."
NO_NAME = "Correct the name in the server list, or make it resolve on the machine that asks TimeLock."
NO_ROUTE = (
    "Check that those hosts are up at the listed addresses, and that no firewall drops the port. If only other hosts"
    " may reach them, name one in timelock_via."
)
BEHIND_PROXY = "List the TimeLock servers by their own addresses, and not by that of a proxy or a login page."
WANTS_HTTPS = "If the servers have TLS, list them with https. Otherwise check their port, and look at their logs."
WANTS_HTTP = "That port speaks no TLS. List the servers with http, or correct the port."
HANGS_UP = (
    "Look in the servers' logs for why they close the connection. If they ask for a certificate, give"
    " timelock_client_cert and timelock_client_key."
)
OTHER_PATH = "Correct timelock_context_path, or the path in the server list. The port must not be the admin port."
OUT_OF_DATE = "Give the servers certificates that are valid now. If theirs are, correct the clock of this machine."
OTHER_NAME = "List each server by a name that its certificate has, or give it a certificate for the listed name."
OTHER_AUTHORITY = "Name the authority that has signed the servers' certificates in timelock_ca_path."
WANTS_CERTIFICATE = "Give a certificate that the servers trust in timelock_client_cert and timelock_client_key."

# The numbers are OpenSSL's X509_V_ERR_*.
_BY_VERIFY_CODE = {
    **dict.fromkeys((9, 10), OUT_OF_DATE),
    **dict.fromkeys((62, 64), OTHER_NAME),
    **dict.fromkeys(NO_AUTHORITY, OTHER_AUTHORITY),
}
_NO_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG")
_OF_A_PROXY = (301, 302, 303, 307, 308, 401, 403, 407, 502, 504)

_CODES = {
    transport.TLS: "timelock-tls",
    transport.NOT_TIMELOCK: "timelock-not-timelock",
    transport.SILENT: "timelock-unreachable",
}


def code_of(answers: list[Answer]) -> str:
    """The refusal code for ``answers`` that make no quorum."""
    kinds = {answer.kind for answer in answers}
    return next((code for kind, code in _CODES.items() if kind in kinds), "timelock-unreachable")


def remedy_of(answers: list[Answer], quorum: int) -> str:
    """The remedy for the most frequent cause of the code of ``answers``."""
    typical = _find_typical_failure(answers, quorum)
    return SLOW if typical is None else _remedy(typical) or CODES[code_of(answers)].do


def concern_of(answers: list[Answer], quorum: int) -> str:
    """Return what a refusal for ``answers`` concerns: CLOSED_PORT if that is their most frequent cause."""
    typical = _find_typical_failure(answers, quorum)
    return CLOSED_PORT if typical and isinstance(typical.error, ConnectionRefusedError) else ""


def _find_typical_failure(answers: list[Answer], quorum: int) -> Answer | None:
    """Return an answer with the most frequent cause; None if there is none, or if waiting would give a quorum."""
    code = code_of(answers)
    waited_for = [answer for answer in answers if answer.kind not in _CODES or is_late(answer)]
    failures = [answer for answer in answers if _CODES.get(answer.kind) == code and not is_late(answer)]
    if not failures or (code == "timelock-unreachable" and len(waited_for) >= quorum):
        return None
    counts = Counter(map(_remedy, failures))
    return max(failures, key=lambda answer: counts[_remedy(answer)])


def is_late(answer: Answer) -> bool:
    """Whether nothing went wrong but that the time ran out."""
    return answer.kind == transport.SILENT and answer.error is None and answer.status is None


def _remedy(answer: Answer) -> str | None:
    """The remedy for one failure; None if its cause is not known."""
    error = answer.error
    if error is None:
        return BEHIND_PROXY if answer.status in _OF_A_PROXY else OTHER_PATH if answer.status == 404 else None
    if answer.kind == transport.TLS and isinstance(error, ssl.SSLError):
        return _of_tls(error)
    if isinstance(error, socket.gaierror):
        return NO_NAME
    if isinstance(error, ConnectionRefusedError):
        return NOT_LISTENING
    if isinstance(error, OSError) and error.errno in (errno.EHOSTUNREACH, errno.ENETUNREACH, errno.EHOSTDOWN):
        return NO_ROUTE
    if answer.server.scheme == "http":
        return WANTS_HTTPS if answer.kind == transport.NOT_TIMELOCK or isinstance(error, ConnectionError) else None
    return HANGS_UP if isinstance(error, (ConnectionError, ssl.SSLError)) else None


def _of_tls(error: ssl.SSLError) -> str | None:
    if isinstance(error, ssl.SSLCertVerificationError):
        return _BY_VERIFY_CODE.get(error.verify_code)
    reason = error.reason or ""
    if reason in _NO_TLS:
        return WANTS_HTTP
    return WANTS_CERTIFICATE if "ALERT" in reason and ("CERTIFICATE" in reason or "UNKNOWN_CA" in reason) else None
