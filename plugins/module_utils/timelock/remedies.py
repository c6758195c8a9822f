# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the refusal code and the advice for servers that fail to answer as TimeLock.

One code has several causes, and each has its remedy.
"""

from __future__ import annotations

import errno
import socket
import ssl
from collections import Counter

from ..findings import CLOSED_PORT
from ..refusal import CODES
from ..tls.context import UNTRUSTED_CHAIN_CODES
from . import transport
from .transport import Answer

TIMEOUT_VARIABLE = "timelock_timeout"
"""The name of the Ansible variable that the remedies tell the operator to raise for a longer wait."""

SLOW_SERVER_REMEDY = (
    f"Raise {TIMEOUT_VARIABLE}: a TimeLock that has just started can take more than 30 s for its first namespace. If"
    " it still does not answer, check its servers' logs and load."
)
CLOSED_PORT_REMEDY = "Nothing listens there. Start TimeLock on those servers, or correct their port in the server list."
UNRESOLVED_NAME_REMEDY = "Correct the name in the server list, or make it resolve on the machine that queries TimeLock."
NO_ROUTE_REMEDY = (
    "Check that those hosts are up at the listed addresses, and that no firewall drops the port. If only other hosts"
    " may reach TimeLock, name one in timelock_via."
)
PROXY_REMEDY = "List the TimeLock servers by their own addresses, and not by that of a proxy or a login page."
USE_HTTPS_REMEDY = "If the servers use TLS, list them with https. Otherwise check their port and their logs."
USE_HTTP_REMEDY = "That port does not use TLS. List the servers with http, or correct the port."
CLOSED_CONNECTION_REMEDY = (
    "Look in the servers' logs for why they close the connection. If they require a client certificate, set"
    " timelock_client_cert and timelock_client_key."
)
WRONG_PATH_REMEDY = (
    "Correct timelock_context_path, or the path in the server list. The port must not be the admin port."
)
CERTIFICATE_DATES_REMEDY = (
    "Check the dates of the servers' certificates, and renew them. If they are valid, correct the controller's clock."
)
CERTIFICATE_NAME_REMEDY = (
    "List each server by a name that its certificate has, or give it a certificate for the listed name."
)
UNKNOWN_CA_REMEDY = "Set timelock_ca_path to the CA that signed the servers' certificates."
WEAK_CERTIFICATE_REMEDY = (
    "Give the servers new certificates, with SHA-256 and RSA keys of 2048 bits, also for their CA."
)
CLIENT_CERTIFICATE_REMEDY = "Set timelock_client_cert and timelock_client_key to a certificate that the servers trust."

# The numbers are OpenSSL's X509_V_ERR_*.
_REMEDY_BY_VERIFY_CODE = {
    **dict.fromkeys((1, 66, 67, 68), WEAK_CERTIFICATE_REMEDY),
    **dict.fromkeys((9, 10), CERTIFICATE_DATES_REMEDY),
    **dict.fromkeys((62, 64), CERTIFICATE_NAME_REMEDY),
    **dict.fromkeys(UNTRUSTED_CHAIN_CODES, UNKNOWN_CA_REMEDY),
}
_PLAINTEXT_PORT_ERRORS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG")
_PROXY_STATUSES = (301, 302, 303, 307, 308, 401, 403, 407, 502, 504)

_CODE_BY_ANSWER_KIND = {
    transport.TLS: "timelock-tls",
    transport.NOT_TIMELOCK: "timelock-not-timelock",
    transport.SILENT: "timelock-unreachable",
}


def choose_no_quorum_error_code(answers: list[Answer]) -> str:
    """Return the error code that says why too few TimeLock servers gave usable ``answers`` to form a quorum."""
    kinds = {answer.kind for answer in answers}
    return next((code for kind, code in _CODE_BY_ANSWER_KIND.items() if kind in kinds), "timelock-unreachable")


def choose_failure_advice(answers: list[Answer], quorum: int) -> str:
    """Return the advice for the most frequent cause of failure among the servers' ``answers``."""
    typical = _find_most_common_failure(answers, quorum)
    return (
        SLOW_SERVER_REMEDY
        if typical is None
        else _find_advice_for_answer(typical) or CODES[choose_no_quorum_error_code(answers)]
    )


def detect_closed_port_cause(answers: list[Answer], quorum: int) -> str:
    """Return CLOSED_PORT if the TimeLock servers' commonest failure is a refused connection; otherwise empty.

    The result is for a refusal's ``concerns``.
    """
    typical = _find_most_common_failure(answers, quorum)
    return CLOSED_PORT if typical and isinstance(typical.error, ConnectionRefusedError) else ""


def _find_most_common_failure(answers: list[Answer], quorum: int) -> Answer | None:
    """Return one of the TimeLock servers' failed ``answers`` that has the most common cause of failure.

    Returns None if there is none, or if waiting would give a quorum.
    """
    code = choose_no_quorum_error_code(answers)
    waited_for = [answer for answer in answers if answer.kind not in _CODE_BY_ANSWER_KIND or has_timed_out(answer)]
    failures = [
        answer for answer in answers if _CODE_BY_ANSWER_KIND.get(answer.kind) == code and not has_timed_out(answer)
    ]
    if not failures or (code == "timelock-unreachable" and len(waited_for) >= quorum):
        return None
    counts = Counter(map(_find_advice_for_answer, failures))
    return max(failures, key=lambda answer: counts[_find_advice_for_answer(answer)])


def has_timed_out(answer: Answer) -> bool:
    """Return whether a request to a server merely timed out, without any error or HTTP status."""
    return answer.kind == transport.SILENT and answer.error is None and answer.status is None


def _find_advice_for_answer(answer: Answer) -> str | None:
    """Return the advice for one server's failed ``answer``, or None if its cause is not known."""
    error = answer.error
    if error is None:
        return PROXY_REMEDY if answer.status in _PROXY_STATUSES else WRONG_PATH_REMEDY if answer.status == 404 else None
    if answer.kind == transport.TLS and isinstance(error, ssl.SSLError):
        return _find_advice_for_tls_error(error)
    if isinstance(error, socket.gaierror):
        return UNRESOLVED_NAME_REMEDY
    if isinstance(error, ConnectionRefusedError):
        return CLOSED_PORT_REMEDY
    if isinstance(error, OSError) and error.errno in (errno.EHOSTUNREACH, errno.ENETUNREACH, errno.EHOSTDOWN):
        return NO_ROUTE_REMEDY
    if answer.server.scheme == "http":
        return USE_HTTPS_REMEDY if answer.kind == transport.NOT_TIMELOCK or isinstance(error, ConnectionError) else None
    return CLOSED_CONNECTION_REMEDY if isinstance(error, (ConnectionError, ssl.SSLError)) else None


def _find_advice_for_tls_error(error: ssl.SSLError) -> str | None:
    if isinstance(error, ssl.SSLCertVerificationError):
        return _REMEDY_BY_VERIFY_CODE.get(error.verify_code)
    reason = error.reason or ""
    if reason in _PLAINTEXT_PORT_ERRORS:
        return USE_HTTP_REMEDY
    return (
        CLIENT_CERTIFICATE_REMEDY if "ALERT" in reason and ("CERTIFICATE" in reason or "UNKNOWN_CA" in reason) else None
    )
